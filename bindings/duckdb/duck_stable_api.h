/*
 * duck_stable_api.h: the part of DuckDB's stable C interface, V1, that is used.
 *
 * Module: duckdb. tests/check_duck_api.py compares it with DuckDB's headers.
 */
#ifndef QRES_DUCK_STABLE_API_H
#define QRES_DUCK_STABLE_API_H

#include "duck_api.h" /* the handles */

#define DUCK_STABLE_VERSION "v1.2.0"
/* Adds copy functions, settings and the file system, from this position on. */
#define DUCK_CONTEXT_VERSION  "v1.5.6"
#define DUCK_CONTEXT_POSITION 404

typedef struct duck_connection *duck_connection;
typedef struct duck_database *duck_database;
typedef struct duck_error_data *duck_error_data;
typedef struct duck_file_handle *duck_file_handle;
typedef struct duck_file_open_options *duck_file_open_options;

enum {
    DUCK_V1_TYPE_BOOLEAN = 1,
    DUCK_V1_TYPE_TINYINT = 2,
    DUCK_V1_TYPE_SMALLINT = 3,
    DUCK_V1_TYPE_INTEGER = 4,
    DUCK_V1_TYPE_BIGINT = 5,
    DUCK_V1_TYPE_UTINYINT = 6,
    DUCK_V1_TYPE_USMALLINT = 7,
    DUCK_V1_TYPE_UINTEGER = 8,
    DUCK_V1_TYPE_UBIGINT = 9,
    DUCK_V1_TYPE_FLOAT = 10,
    DUCK_V1_TYPE_DOUBLE = 11,
    DUCK_V1_TYPE_TIMESTAMP = 12,
    DUCK_V1_TYPE_DATE = 13,
    DUCK_V1_TYPE_TIME = 14,
    DUCK_V1_TYPE_VARCHAR = 17,
    DUCK_V1_TYPE_BLOB = 18,
    DUCK_V1_TYPE_DECIMAL = 19,
    DUCK_V1_TYPE_TIMESTAMP_NS = 22,
    DUCK_V1_TYPE_LIST = 24,
    DUCK_V1_TYPE_TIMESTAMP_TZ = 31,
    DUCK_V1_TYPE_ANY = 34,
    DUCK_V1_TYPE_TIME_NS = 39,
    DUCK_V1_TYPE_TIMESTAMP_TZ_NS = 42
};

enum { DUCK_V1_ERROR_PERMISSION = 34, DUCK_V1_FILE_FLAG_READ = 1 };

struct duck_access {
    void (*set_error)(duck_info info, const char *text);
    duck_database *(*get_database)(duck_info info);
    const void *(*get_api)(duck_info info, const char *version);
};

typedef bool duck_stable_entry(duck_info info,
                               const struct duck_access *access);
typedef void (*duck_step)(duck_info);
typedef void (*duck_chunk_step)(duck_info, duck_data_chunk);
typedef void (*duck_replacer)(duck_info, const char *, void *);
typedef void (*duck_destructor)(void *);

/* The position, the result, the name without "duckdb_", and the parameters. */
#define DUCK_STABLE_FUNCTIONS(X)                                               \
    X(3, uint32_t, connect, duck_database, duck_connection *)                  \
    X(6, void, disconnect, duck_connection *)                                  \
    X(7, const char *, library_version, void)                                  \
    X(25, void, free, void *)                                                  \
    X(26, uint64_t, vector_size, void)                                         \
    X(92, void, destroy_value, duck_value *)                                   \
    X(93, duck_value, create_varchar, const char *)                            \
    X(136, duck_logical_type, get_value_type, duck_value)                      \
    X(142, char *, get_varchar, duck_value)                                    \
    X(149, bool, is_null_value, duck_value)                                    \
    X(151, uint64_t, get_list_size, duck_value)                                \
    X(152, duck_value, get_list_child, duck_value, uint64_t)                   \
    X(156, duck_logical_type, create_logical_type, uint32_t)                   \
    X(165, duck_logical_type, create_decimal_type, uint8_t, uint8_t)           \
    X(166, uint32_t, get_type_id, duck_logical_type)                           \
    X(184, void, destroy_logical_type, duck_logical_type *)                    \
    X(190, duck_vector, data_chunk_get_vector, duck_data_chunk, uint64_t)      \
    X(192, void, data_chunk_set_size, duck_data_chunk, uint64_t)               \
    X(194, void *, vector_get_data, duck_vector)                               \
    X(195, uint64_t *, vector_get_validity, duck_vector)                       \
    X(196, void, vector_ensure_validity_writable, duck_vector)                 \
    X(198, void, vector_assign_string_element_len, duck_vector, uint64_t,      \
      const char *, uint64_t)                                                  \
    X(242, duck_table_function, create_table_function, void)                   \
    X(243, void, destroy_table_function, duck_table_function *)                \
    X(244, void, table_function_set_name, duck_table_function, const char *)   \
    X(245, void, table_function_add_parameter, duck_table_function,            \
      duck_logical_type)                                                       \
    X(246, void, table_function_add_named_parameter, duck_table_function,      \
      const char *, duck_logical_type)                                         \
    X(248, void, table_function_set_bind, duck_table_function, duck_step)      \
    X(249, void, table_function_set_init, duck_table_function, duck_step)      \
    X(250, void, table_function_set_local_init, duck_table_function,           \
      duck_step)                                                               \
    X(251, void, table_function_set_function, duck_table_function,             \
      duck_chunk_step)                                                         \
    X(252, void, table_function_supports_projection_pushdown,                  \
      duck_table_function, bool)                                               \
    X(253, uint32_t, register_table_function, duck_connection,                 \
      duck_table_function)                                                     \
    X(255, void, bind_add_result_column, duck_info, const char *,              \
      duck_logical_type)                                                       \
    X(257, duck_value, bind_get_parameter, duck_info, uint64_t)                \
    X(258, duck_value, bind_get_named_parameter, duck_info, const char *)      \
    X(259, void, bind_set_bind_data, duck_info, void *, duck_destructor)       \
    X(260, void, bind_set_cardinality, duck_info, uint64_t, bool)              \
    X(261, void, bind_set_error, duck_info, const char *)                      \
    X(263, void *, init_get_bind_data, duck_info)                              \
    X(264, void, init_set_init_data, duck_info, void *, duck_destructor)       \
    X(265, uint64_t, init_get_column_count, duck_info)                         \
    X(266, uint64_t, init_get_column_index, duck_info, uint64_t)               \
    X(267, void, init_set_max_threads, duck_info, uint64_t)                    \
    X(268, void, init_set_error, duck_info, const char *)                      \
    X(270, void *, function_get_bind_data, duck_info)                          \
    X(271, void *, function_get_init_data, duck_info)                          \
    X(272, void *, function_get_local_init_data, duck_info)                    \
    X(273, void, function_set_error, duck_info, const char *)                  \
    X(274, void, add_replacement_scan, duck_database, duck_replacer, void *,   \
      duck_destructor)                                                         \
    X(275, void, replacement_scan_set_function_name, duck_info, const char *)  \
    X(276, void, replacement_scan_add_parameter, duck_info, duck_value)        \
    X(431, duck_value, client_context_get_config_option, duck_context,         \
      const char *, uint32_t *)                                                \
    X(432, duck_copy_function, create_copy_function, void)                     \
    X(433, void, copy_function_set_name, duck_copy_function, const char *)     \
    X(435, uint32_t, register_copy_function, duck_connection,                  \
      duck_copy_function)                                                      \
    X(436, void, destroy_copy_function, duck_copy_function *)                  \
    X(437, void, copy_function_set_bind, duck_copy_function, duck_step)        \
    X(438, void, copy_function_bind_set_error, duck_info, const char *)        \
    X(452, void, copy_function_set_sink, duck_copy_function, duck_chunk_step)  \
    X(453, void, copy_function_sink_set_error, duck_info, const char *)        \
    X(469, void, destroy_error_data, duck_error_data *)                        \
    X(470, uint32_t, error_data_error_type, duck_error_data)                   \
    X(471, const char *, error_data_message, duck_error_data)                  \
    X(477, duck_file_system, client_context_get_file_system, duck_context)     \
    X(478, void, destroy_file_system, duck_file_system *)                      \
    X(479, uint32_t, file_system_open, duck_file_system, const char *,         \
      duck_file_open_options, duck_file_handle *)                              \
    X(480, duck_error_data, file_system_error_data, duck_file_system)          \
    X(481, duck_file_open_options, create_file_open_options, void)             \
    X(482, uint32_t, file_open_options_set_flag, duck_file_open_options,       \
      uint32_t, bool)                                                          \
    X(483, void, destroy_file_open_options, duck_file_open_options *)          \
    X(484, void, destroy_file_handle, duck_file_handle *)                      \
    X(501, void, destroy_client_context, duck_context *)                       \
    X(531, void, table_function_get_client_context, duck_info, duck_context *)

/* NOLINTBEGIN(bugprone-macro-parentheses): a type and a declarator */
#define DUCK_STABLE_MEMBER(position, result, name, ...)                        \
    result (*name)(__VA_ARGS__);
/* NOLINTEND(bugprone-macro-parentheses) */
struct duck_stable_functions {
    DUCK_STABLE_FUNCTIONS(DUCK_STABLE_MEMBER)
};

#endif
