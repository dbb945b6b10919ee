/*
 * duck_api.h: the part of DuckDB's V2 C interface that the extension uses.
 *
 * Module: duckdb. See bindings/duckdb/README.md. The declarations hold
 * only for DUCK_VERSION; tests/check_duck_api.py compares them with DuckDB's.
 */
#ifndef QRES_DUCK_API_H
#define QRES_DUCK_API_H

#include <stdbool.h>
#include <stdint.h>

#define DUCK_VERSION "v2.0.1"

struct ArrowArray;
struct ArrowSchema;

typedef struct duck_arena *duck_arena;
typedef struct duck_arrow_exporter *duck_arrow_exporter;
typedef struct duck_arrow_importer *duck_arrow_importer;
typedef struct duck_collection *duck_collection;
typedef struct duck_collection_shared_scan_state
    *duck_collection_shared_scan_state;
typedef struct duck_collection_worker_scan_state
    *duck_collection_worker_scan_state;
typedef struct duck_config *duck_config;
typedef struct duck_context *duck_context;
typedef struct duck_copy_function *duck_copy_function;
typedef struct duck_data_chunk *duck_data_chunk;
typedef struct duck_error *duck_error;
typedef struct duck_expression *duck_expression;
typedef struct duck_extension *duck_extension;
typedef struct duck_factory *duck_factory;
typedef struct duck_file *duck_file;
typedef struct duck_file_open_options *duck_file_open_options;
typedef struct duck_file_system *duck_file_system;
typedef struct duck_function_signature *duck_function_signature;
typedef struct duck_logical_type *duck_logical_type;
typedef struct duck_qname *duck_qname;
typedef struct duck_replacement_scan *duck_replacement_scan;
typedef struct duck_table_function *duck_table_function;
typedef struct duck_value *duck_value;
typedef struct duck_vector *duck_vector;
typedef struct duck_info *duck_info; /* the arguments of any callback */

enum {
    DUCK_TYPE_SQLNULL = 1,
    DUCK_TYPE_ANY = 3,
    DUCK_TYPE_BOOLEAN = 10,
    DUCK_TYPE_TINYINT = 11,
    DUCK_TYPE_SMALLINT = 12,
    DUCK_TYPE_INTEGER = 13,
    DUCK_TYPE_BIGINT = 14,
    DUCK_TYPE_DATE = 15,
    DUCK_TYPE_TIME = 16,
    DUCK_TYPE_TIMESTAMP_SEC = 17,
    DUCK_TYPE_TIMESTAMP_MS = 18,
    DUCK_TYPE_TIMESTAMP = 19,
    DUCK_TYPE_TIMESTAMP_NS = 20,
    DUCK_TYPE_DECIMAL = 21,
    DUCK_TYPE_FLOAT = 22,
    DUCK_TYPE_DOUBLE = 23,
    DUCK_TYPE_VARCHAR = 25,
    DUCK_TYPE_BLOB = 26,
    DUCK_TYPE_UTINYINT = 28,
    DUCK_TYPE_USMALLINT = 29,
    DUCK_TYPE_UINTEGER = 30,
    DUCK_TYPE_UBIGINT = 31,
    DUCK_TYPE_TIMESTAMP_TZ = 32,
    DUCK_TYPE_TIMESTAMP_TZ_NS = 33,
    DUCK_TYPE_TIME_NS = 35,
    DUCK_TYPE_HUGEINT = 50,
    DUCK_TYPE_UUID = 54,
    DUCK_TYPE_STRUCT = 100,
    DUCK_TYPE_LIST = 101,
    DUCK_TYPE_ENUM = 104,
    DUCK_TYPE_ARRAY = 108
};

enum {
    DUCK_NODE_OPERATOR_CAST = 12,
    DUCK_NODE_OPERATOR_NOT = 13,
    DUCK_NODE_OPERATOR_IS_NULL = 14,
    DUCK_NODE_OPERATOR_IS_NOT_NULL = 15,
    DUCK_NODE_COMPARE_EQUAL = 25,
    DUCK_NODE_COMPARE_NOTEQUAL = 26,
    DUCK_NODE_COMPARE_LESSTHAN = 27,
    DUCK_NODE_COMPARE_GREATERTHAN = 28,
    DUCK_NODE_COMPARE_LESSTHANOREQUALTO = 29,
    DUCK_NODE_COMPARE_GREATERTHANOREQUALTO = 30,
    DUCK_NODE_COMPARE_IN = 35,
    DUCK_NODE_COMPARE_NOT_IN = 36,
    DUCK_NODE_COMPARE_BETWEEN = 38,
    DUCK_NODE_COMPARE_NOT_DISTINCT_FROM = 40,
    DUCK_NODE_CONJUNCTION_AND = 50,
    DUCK_NODE_CONJUNCTION_OR = 51,
    DUCK_NODE_VALUE_CONSTANT = 75,
    DUCK_NODE_BOUND_COLUMN_REF = 228
};

enum {
    DUCK_ERROR_IO_GENERAL = 1004,
    DUCK_ERROR_INPUT_INVALID = 2001,
    DUCK_ERROR_RESOURCE_OUT_OF_MEMORY = 3002,
    DUCK_ERROR_CONFIGURATION_PERMISSION = 7003
};

enum { DUCK_PARAMETER_STANDARD = 1, DUCK_PARAMETER_NAMED_ONLY = 3 };

enum { DUCK_LOG_LEVEL_WARNING = 40 };

enum { DUCK_FLAG_READ = 1 };

struct duck_str {
    const char *text;
    uint64_t size;
};

struct duck_hugeint {
    uint64_t low;
    int64_t high;
};

/* A string in a vector: up to 12 bytes in place, or 4 bytes and a pointer. */
struct duck_bytes {
    uint32_t size;
    char head[12];
};

/* State that DuckDB keeps for the extension. */
struct duck_opaque {
    void *state;
    void (*release)(void *state);
    bool (*equals)(void *left, void *right);
};

struct duck_extension_input {
    const void *(*get_api)(duck_extension extension, const char *build);
    duck_extension extension;
    duck_context context;
    duck_error *error;
};

typedef void (*duck_callback)(duck_info, duck_context, duck_error *);
typedef void (*duck_binder)(duck_info, duck_info, duck_context, duck_error *);
typedef void (*duck_sink)(const struct duck_str *, void *, duck_error *);

/*
 * The position in DuckDB's function table, the name and the parameters. Names
 * omit "duckdb_v2_", "column_data_", and in most cases "table_function_".
 *
 * Each function returns 0 or an error code, and rejects null handles. An error
 * stays in the slot despite later successes, so one test of duck_has_failed
 * suffices for a sequence of calls. The slot may be NULL.
 */
#define DUCK_FUNCTIONS(X)                                                      \
    X(21, arena_allocate, duck_arena, uint64_t, uint8_t **, duck_error *)      \
    X(29, collection_destroy, duck_collection *)                               \
    X(32, collection_scan, duck_collection, duck_collection_shared_scan_state, \
      duck_collection_worker_scan_state, duck_data_chunk, bool *,              \
      duck_error *)                                                            \
    X(33, collection_shared_scan_state_create, duck_collection,                \
      duck_collection_shared_scan_state *, duck_error *)                       \
    X(34, collection_shared_scan_state_destroy,                                \
      duck_collection_shared_scan_state *)                                     \
    X(35, collection_worker_scan_state_create, duck_collection,                \
      duck_collection_worker_scan_state *, duck_error *)                       \
    X(36, collection_worker_scan_state_destroy,                                \
      duck_collection_worker_scan_state *)                                     \
    X(45, data_chunk_create, duck_factory, const duck_logical_type *,          \
      uint64_t, duck_data_chunk *, duck_error *)                               \
    X(46, data_chunk_destroy, duck_data_chunk *)                               \
    X(48, data_chunk_get_vector, duck_data_chunk, uint64_t, duck_vector *,     \
      duck_error *)                                                            \
    X(54, error_info_get_code, duck_error, uint32_t *)                         \
    X(57, error_info_set_code, duck_error, uint32_t)                           \
    X(58, error_info_set_text, duck_error, const struct duck_str *)            \
    X(59, factory_create_type_from_id, duck_factory, uint32_t,                 \
      const struct duck_str *, const duck_value *, uint64_t,                   \
      duck_logical_type *, duck_error *)                                       \
    X(70, logical_type_destroy, duck_logical_type *)                           \
    X(71, logical_type_get_id, duck_logical_type, uint32_t *, duck_error *)    \
    X(72, logical_type_get_name, duck_logical_type, struct duck_str *,         \
      duck_error *)                                                            \
    X(73, logical_type_get_param, duck_logical_type, uint64_t,                 \
      struct duck_str *, duck_value *, duck_error *)                           \
    X(74, logical_type_get_param_count, duck_logical_type, uint64_t *,         \
      duck_error *)                                                            \
    X(101, value_cast, duck_factory, duck_value, duck_logical_type,            \
      duck_value *, duck_error *)                                              \
    X(113, value_create_int, duck_factory, int32_t, duck_value *,              \
      duck_error *)                                                            \
    X(117, value_create_null, duck_factory, duck_logical_type, duck_value *,   \
      duck_error *)                                                            \
    X(138, value_create_varchar, duck_factory, const struct duck_str *,        \
      duck_value *, duck_error *)                                              \
    X(139, value_destroy, duck_value *)                                        \
    X(140, value_get_bigint, duck_value, int64_t *, duck_error *)              \
    X(141, value_get_blob, duck_value, struct duck_str *, duck_error *)        \
    X(143, value_get_child, duck_value, uint64_t, duck_value *, duck_error *)  \
    X(144, value_get_child_count, duck_value, uint64_t *, duck_error *)        \
    X(146, value_get_decimal, duck_value, struct duck_hugeint *, uint8_t *,    \
      uint8_t *, duck_error *)                                                 \
    X(147, value_get_double, duck_value, double *, duck_error *)               \
    X(152, value_get_logical_type, duck_value, duck_logical_type *,            \
      duck_error *)                                                            \
    X(154, value_get_time, duck_value, int64_t *, duck_error *)                \
    X(155, value_get_time_ns, duck_value, int64_t *, duck_error *)             \
    X(157, value_get_timestamp, duck_value, int64_t *, duck_error *)           \
    X(159, value_get_timestamp_ns, duck_value, int64_t *, duck_error *)        \
    X(161, value_get_timestamp_tz, duck_value, int64_t *, duck_error *)        \
    X(162, value_get_timestamp_tz_ns, duck_value, int64_t *, duck_error *)     \
    X(164, value_get_type, duck_value, duck_logical_type *, duck_error *)      \
    X(165, value_get_ubigint, duck_value, uint64_t *, duck_error *)            \
    X(171, value_get_varchar, duck_value, struct duck_str *, duck_error *)     \
    X(172, value_is_null, duck_value, bool *, duck_error *)                    \
    X(175, vector_flat_get_validity_mutable, duck_vector, uint64_t **,         \
      duck_error *)                                                            \
    X(177, vector_get_arena, duck_vector, duck_arena *, duck_error *)          \
    X(180, vector_get_data_mutable, duck_vector, void **, duck_error *)        \
    X(188, vector_reference, duck_vector, duck_vector, duck_error *)           \
    X(190, vector_set_size, duck_vector, uint64_t, duck_error *)               \
    X(193, context_log, duck_context, uint32_t, const struct duck_str *,       \
      const struct duck_str *, duck_error *)                                   \
    X(195, function_signature_add_parameter, duck_function_signature,          \
      const struct duck_str *, duck_logical_type, duck_value, uint32_t,        \
      duck_error *)                                                            \
    X(261, extension_register_table_function, duck_extension,                  \
      duck_table_function, duck_error *)                                       \
    X(262, bind_add_result_column, duck_info, const struct duck_str *,         \
      duck_logical_type, duck_error *)                                         \
    X(263, bind_set_cardinality, duck_info, uint64_t, bool, duck_error *)      \
    X(264, table_function_create, duck_factory, duck_table_function *,         \
      duck_error *)                                                            \
    X(265, table_function_destroy, duck_table_function *)                      \
    X(267, exec_get_global_state, duck_info, void **, duck_error *)            \
    X(268, exec_get_local_state, duck_info, void **, duck_error *)             \
    X(269, exec_get_output_chunk, duck_info, duck_data_chunk *, duck_error *)  \
    X(271, table_function_get_signature, duck_table_function,                  \
      duck_function_signature *, duck_error *)                                 \
    X(272, init_global_get_bind_data, duck_info, void **, duck_error *)        \
    X(274, init_global_set_global_state, duck_info, struct duck_opaque *,      \
      duck_error *)                                                            \
    X(275, init_global_set_max_threads, duck_info, uint64_t, duck_error *)     \
    X(279, init_local_set_local_state, duck_info, struct duck_opaque *,        \
      duck_error *)                                                            \
    X(281, progress_get_global_state, duck_info, void **, duck_error *)        \
    X(283, progress_set_progress, duck_info, double, duck_error *)             \
    X(284, set_bind_callback, duck_table_function, duck_binder, duck_error *)  \
    X(285, set_exec_callback, duck_table_function, duck_callback,              \
      duck_error *)                                                            \
    X(286, set_init_global_callback, duck_table_function, duck_callback,       \
      duck_error *)                                                            \
    X(287, set_init_local_callback, duck_table_function, duck_callback,        \
      duck_error *)                                                            \
    X(288, table_function_set_name, duck_table_function,                       \
      const struct duck_str *, duck_error *)                                   \
    X(289, set_progress_callback, duck_table_function, duck_callback,          \
      duck_error *)                                                            \
    X(307, context_get_file_system, duck_context, duck_file_system *,          \
      duck_error *)                                                            \
    X(314, extension_register_replacement_scan, duck_extension,                \
      duck_replacement_scan, duck_error *)                                     \
    X(316, file_destroy, duck_file *)                                          \
    X(317, file_open_options_create, duck_file_system,                         \
      duck_file_open_options *, duck_error *)                                  \
    X(318, file_open_options_destroy, duck_file_open_options *)                \
    X(319, file_open_options_set_flag, duck_file_open_options, uint32_t,       \
      duck_error *)                                                            \
    X(322, file_read_at, duck_file, void *, uint64_t, uint64_t, duck_error *)  \
    X(324, file_size, duck_file, uint64_t *, duck_error *)                     \
    X(326, file_system_open, duck_file_system, const struct duck_str *,        \
      duck_file_open_options, duck_file *, duck_error *)                       \
    X(331, qname_create, const struct duck_str *, uint64_t, duck_qname *,      \
      duck_error *)                                                            \
    X(332, qname_destroy, duck_qname *)                                        \
    X(334, qname_get_part, duck_qname, uint64_t, struct duck_str *,            \
      duck_error *)                                                            \
    X(335, qname_get_part_count, duck_qname, uint64_t *, duck_error *)         \
    X(339, replacement_scan_add_argument, duck_info, duck_value, duck_error *) \
    X(341, replacement_scan_create, duck_factory, duck_replacement_scan *,     \
      duck_error *)                                                            \
    X(342, replacement_scan_destroy, duck_replacement_scan *)                  \
    X(343, replacement_scan_get_name, duck_info, duck_qname *, duck_error *)   \
    X(345, replacement_scan_set_alias, duck_info, const struct duck_str *,     \
      duck_error *)                                                            \
    X(346, replacement_scan_set_callback, duck_replacement_scan,               \
      duck_callback, duck_error *)                                             \
    X(348, replacement_scan_set_function_name, duck_info, duck_qname,          \
      duck_error *)                                                            \
    X(351, arrow_exporter_append, duck_arrow_exporter, duck_data_chunk *,      \
      bool, bool, duck_error *)                                                \
    X(352, arrow_exporter_create, duck_context, const duck_logical_type *,     \
      const struct duck_str *, uint64_t, uint64_t, duck_arrow_exporter *,      \
      duck_error *)                                                            \
    X(353, arrow_exporter_destroy, duck_arrow_exporter *)                      \
    X(354, arrow_exporter_get_schema, duck_arrow_exporter,                     \
      struct ArrowSchema *, duck_error *)                                      \
    X(355, arrow_exporter_next_array, duck_arrow_exporter,                     \
      struct ArrowArray *, duck_error *)                                       \
    X(356, arrow_importer_append, duck_arrow_importer, struct ArrowArray *,    \
      bool, bool, duck_error *)                                                \
    X(357, arrow_importer_create, duck_context, struct ArrowSchema *,          \
      uint64_t, duck_arrow_importer *, duck_error *)                           \
    X(358, arrow_importer_destroy, duck_arrow_importer *)                      \
    X(360, arrow_importer_next_chunk, duck_arrow_importer, duck_data_chunk *,  \
      duck_error *)                                                            \
    X(400, copy_function_create, duck_factory, duck_copy_function *,           \
      duck_error *)                                                            \
    X(401, copy_function_destroy, duck_copy_function *)                        \
    X(402, copy_function_set_name, duck_copy_function,                         \
      const struct duck_str *, duck_error *)                                   \
    X(407, copy_to_batch_set_batch_data, duck_info, struct duck_opaque *,      \
      duck_error *)                                                            \
    X(410, copy_to_batch_size_set_target, duck_info, uint64_t, duck_error *)   \
    X(411, copy_to_batch_take_input, duck_info, duck_collection *,             \
      duck_error *)                                                            \
    X(412, copy_to_bind_get_column_count, duck_info, uint64_t *, duck_error *) \
    X(413, copy_to_bind_get_column_name, duck_info, uint64_t,                  \
      struct duck_str *, duck_error *)                                         \
    X(414, copy_to_bind_get_column_type, duck_info, uint64_t,                  \
      duck_logical_type *, duck_error *)                                       \
    X(415, copy_to_bind_get_file_path, duck_info, struct duck_str *,           \
      duck_error *)                                                            \
    X(416, copy_to_bind_get_option_count, duck_info, uint64_t *, duck_error *) \
    X(417, copy_to_bind_get_option_name, duck_info, uint64_t,                  \
      struct duck_str *, duck_error *)                                         \
    X(418, copy_to_bind_get_option_value, duck_info, uint64_t, duck_value *,   \
      duck_error *)                                                            \
    X(420, copy_to_bind_set_bind_data, duck_info, struct duck_opaque *,        \
      duck_error *)                                                            \
    X(422, copy_to_finalize_get_init_data, duck_info, void **, duck_error *)   \
    X(424, copy_to_flush_get_batch_data, duck_info, void **, duck_error *)     \
    X(426, copy_to_flush_get_init_data, duck_info, void **, duck_error *)      \
    X(428, copy_to_init_get_bind_data, duck_info, void **, duck_error *)       \
    X(429, copy_to_init_get_file_path, duck_info, struct duck_str *,           \
      duck_error *)                                                            \
    X(431, copy_to_init_set_init_data, duck_info, struct duck_opaque *,        \
      duck_error *)                                                            \
    X(432, copy_to_set_batch_callback, duck_copy_function, duck_callback,      \
      duck_error *)                                                            \
    X(433, copy_to_set_batch_size_callback, duck_copy_function, duck_callback, \
      duck_error *)                                                            \
    X(434, copy_to_set_bind_callback, duck_copy_function, duck_callback,       \
      duck_error *)                                                            \
    X(435, copy_to_set_finalize_callback, duck_copy_function, duck_callback,   \
      duck_error *)                                                            \
    X(436, copy_to_set_flush_callback, duck_copy_function, duck_callback,      \
      duck_error *)                                                            \
    X(437, copy_to_set_init_callback, duck_copy_function, duck_callback,       \
      duck_error *)                                                            \
    X(439, expression_column_ref_get_index, duck_expression, uint64_t *,       \
      duck_error *)                                                            \
    X(440, expression_constant_get_value, duck_expression, duck_value *,       \
      duck_error *)                                                            \
    X(443, expression_get_child, duck_expression, uint64_t, duck_expression *, \
      duck_error *)                                                            \
    X(444, expression_get_child_count, duck_expression, uint64_t *,            \
      duck_error *)                                                            \
    X(446, expression_get_type, duck_expression, uint32_t *, duck_error *)     \
    X(447, extension_register_copy_function, duck_extension,                   \
      duck_copy_function, duck_error *)                                        \
    X(461, filter_pushdown_get_bind_data, duck_info, void **, duck_error *)    \
    X(463, filter_pushdown_get_column_index, duck_info, uint64_t, uint64_t *,  \
      duck_error *)                                                            \
    X(464, filter_pushdown_get_filter, duck_info, uint64_t, duck_expression *, \
      duck_error *)                                                            \
    X(465, filter_pushdown_get_filter_count, duck_info, uint64_t *,            \
      duck_error *)                                                            \
    X(467, init_global_get_column_count, duck_info, uint64_t *, duck_error *)  \
    X(468, init_global_get_column_index, duck_info, uint64_t, uint64_t *,      \
      duck_error *)                                                            \
    X(471, set_filter_pushdown_callback, duck_table_function, duck_callback,   \
      duck_error *)                                                            \
    X(472, set_projection_pushdown, duck_table_function, bool, duck_error *)   \
    X(487, partition_data_get_local_state, duck_info, void **, duck_error *)   \
    X(493, partition_data_set_batch_index, duck_info, uint64_t, duck_error *)  \
    X(500, set_partition_data_callback, duck_table_function, duck_callback,    \
      duck_error *)                                                            \
    X(504, copy_to_set_statistics_callback, duck_copy_function, duck_callback, \
      duck_error *)                                                            \
    X(506, copy_to_statistics_get_init_data, duck_info, void **, duck_error *) \
    X(508, copy_to_statistics_set_file_size, duck_info, uint64_t,              \
      duck_error *)                                                            \
    X(509, copy_to_statistics_set_row_count, duck_info, uint64_t,              \
      duck_error *)                                                            \
    X(510, data_chunk_get_capacity, duck_data_chunk, uint64_t *, duck_error *) \
    X(528, function_bind_get_arg_value, duck_info, uint64_t, duck_value *,     \
      duck_error *)                                                            \
    X(530, function_bind_set_bind_data, duck_info, struct duck_opaque *,       \
      duck_error *)                                                            \
    X(551, context_get_factory, duck_context, duck_factory *, duck_error *)    \
    X(554, config_get_option_value, duck_config, const struct duck_str *,      \
      duck_value *, uint32_t *, duck_error *)                                  \
    X(560, context_get_config, duck_context, duck_config *, duck_error *)      \
    X(603, file_system_path_exists, duck_file_system, const struct duck_str *, \
      bool *, duck_error *)                                                    \
    X(604, file_system_path_expand, duck_file_system, const struct duck_str *, \
      duck_sink, void *, duck_error *)                                         \
    X(626, copy_function_set_file_extension, duck_copy_function,               \
      const struct duck_str *, duck_error *)                                   \
    X(628, file_system_path_glob, duck_file_system, const struct duck_str *,   \
      duck_sink, void *, duck_error *)

/* NOLINTNEXTLINE(bugprone-macro-parentheses): `name` is a declarator */
#define DUCK_MEMBER(position, name, ...) uint32_t (*name)(__VA_ARGS__);
struct duck_functions {
    DUCK_FUNCTIONS(DUCK_MEMBER)
};

/* Set when the extension is first loaded. */
extern struct duck_functions duck;

#endif
