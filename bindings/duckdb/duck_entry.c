/*
 * duck_entry.c: connects read_qres and 'FILE.qres' to DuckDB's V2 interface.
 *
 * Module: duckdb.
 */
#include <stdlib.h>
#include <string.h>

#include "duck_extension.h"

#define STRING_PREFIX_SIZE 4

struct duck_functions duck;

/* ---- errors, settings and paths ------------------------------------------ */

static bool has_failed(struct duck_call call) {
    uint32_t code = 0;

    duck.error_info_get_code(*(duck_error *)call.error, &code);
    return code != 0;
}

static void set_error(struct duck_call call, uint32_t code, const char *text) {
    struct duck_str message = duck_str_of(text);

    duck.error_info_set_code(*(duck_error *)call.error, code);
    duck.error_info_set_text(*(duck_error *)call.error, &message);
}

/* With warnings_as_errors, this fails the query. */
static bool log_warning(struct duck_call call, const char *text) {
    struct duck_str type = duck_str_of("");
    struct duck_str message = duck_str_of(text);

    duck.context_log(call.context, DUCK_LOG_LEVEL_WARNING, &type, &message,
                     call.error);
    return !duck_setting_is(call, "logging_sink", "memory");
}

static duck_value get_setting(struct duck_call call, const char *name) {
    struct duck_str key = duck_str_of(name);
    duck_config config = NULL;
    duck_value value = NULL;
    uint32_t scope;

    duck.context_get_config(call.context, &config, NULL);
    duck.config_get_option_value(config, &key, &value, &scope, NULL);
    return value;
}

static void on_expanded_path(const struct duck_str *text, void *copy,
                             duck_error *error) {
    *(char **)copy = duck_strdup(duck_call_of(NULL, error), *text);
}

static char *expand_path(struct duck_call call, const char *path) {
    struct duck_str given = duck_str_of(path);
    duck_file_system files = NULL;
    char *expanded = NULL;

    duck.context_get_file_system(call.context, &files, call.error);
    duck.file_system_path_expand(files, &given, on_expanded_path, &expanded,
                                 call.error);
    return expanded;
}

static void probe_path(struct duck_call call, const char *path) {
    struct duck_str name = duck_str_of(path);
    duck_file_system files = NULL;
    bool exists;

    duck.context_get_file_system(call.context, &files, call.error);
    duck.file_system_path_exists(files, &name, &exists, call.error);
}

/* ---- values -------------------------------------------------------------- */

static duck_value get_argument(duck_info info, enum duck_parameter parameter) {
    duck_value value = NULL;

    duck.function_bind_get_arg_value(info, parameter, &value, NULL);
    return value;
}

static uint32_t value_type(duck_value value) {
    bool is_null = true;

    duck.value_is_null(value, &is_null, NULL);
    return is_null ? DUCK_TYPE_SQLNULL : duck_value_type(value);
}

static char *value_text(struct duck_call call, duck_value value) {
    duck_factory factory = NULL;
    duck_logical_type type = NULL;
    duck_value cast = NULL;
    struct duck_str text;
    char *copy = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    duck.factory_create_type_from_id(factory, DUCK_TYPE_VARCHAR, NULL, NULL, 0,
                                     &type, call.error);
    if (duck.value_cast(factory, value, type, &cast, call.error) == 0 &&
        duck.value_get_varchar(cast, &text, call.error) == 0) {
        if (text.size != 0 && memchr(text.text, 0, (size_t)text.size) != NULL) {
            duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                      "qres: an argument contains a NUL character");
        } else {
            copy = duck_strdup(call, text);
        }
    }
    duck.value_destroy(&cast);
    duck.logical_type_destroy(&type);
    return copy;
}

static uint64_t list_size(duck_value list) {
    uint64_t count = 0;

    duck.value_get_child_count(list, &count, NULL);
    return count;
}

static duck_value list_item(duck_value list, uint64_t index) {
    duck_value item = NULL;

    duck.value_get_child(list, index, &item, NULL);
    return item;
}

static void free_value(duck_value value) {
    duck.value_destroy(&value);
}

/* ---- columns and vectors ------------------------------------------------- */

static void declare_column(struct duck_call call, duck_info result,
                           const struct duck_column *column) {
    const int32_t numbers[] = {column->precision, column->scale};
    size_t count = column->type == DUCK_TYPE_DECIMAL ? 2 : 0;
    duck_value parameters[2] = {NULL, NULL};
    duck_factory factory = NULL;
    duck_logical_type type = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    for (size_t i = 0; i < count; i++) {
        duck.value_create_int(factory, numbers[i], &parameters[i], call.error);
    }
    if (duck.factory_create_type_from_id(factory, column->type, NULL,
                                         parameters, count, &type,
                                         call.error) == 0) {
        struct duck_str label = duck_str_of(column->label);

        duck.bind_add_result_column(result, &label, type, call.error);
    }
    for (size_t i = 0; i < count; i++) {
        duck.value_destroy(&parameters[i]);
    }
    duck.logical_type_destroy(&type);
}

static uint64_t output_column(duck_info info, uint64_t output) {
    uint64_t index = UINT64_MAX;

    duck.init_global_get_column_index(info, output, &index, NULL);
    return index;
}

static duck_vector get_vector(duck_data_chunk chunk, uint64_t output) {
    duck_vector vector = NULL;

    duck.data_chunk_get_vector(chunk, output, &vector, NULL);
    return vector;
}

static void *vector_data(struct duck_call call, duck_vector vector,
                         size_t count) {
    void *data = NULL;

    if (duck.vector_set_size(vector, count, call.error) == 0) {
        duck.vector_get_data_mutable(vector, &data, call.error);
    }
    return data;
}

static uint64_t *vector_validity(struct duck_call call, duck_vector vector) {
    uint64_t *validity = NULL;

    duck.vector_flat_get_validity_mutable(vector, &validity, call.error);
    return validity;
}

static bool store_string(struct duck_call call, duck_vector vector,
                         struct duck_bytes *data, size_t row,
                         struct duck_str text) {
    duck_arena arena = NULL;
    uint8_t *copy;

    duck.vector_get_arena(vector, &arena, call.error);
    if (duck.arena_allocate(arena, text.size, &copy, call.error) != 0) {
        return false;
    }
    memcpy(copy, text.text, (size_t)text.size);
    data[row].size = (uint32_t)text.size; /* a batch has at most 1 GiB */
    memcpy(data[row].head, copy, STRING_PREFIX_SIZE);
    memcpy(data[row].head + STRING_PREFIX_SIZE, &copy, sizeof copy);
    return true;
}

struct duck_call duck_call_of(duck_context context, duck_error *error) {
    static const struct duck_interface api = {
        .has_failed = has_failed,
        .fail = set_error,
        .log_warning = log_warning,
        .get_setting = get_setting,
        .expand_path = expand_path,
        .check_access = probe_path,
        .get_argument = get_argument,
        .value_type = value_type,
        .value_text = value_text,
        .list_size = list_size,
        .list_item = list_item,
        .free_value = free_value,
        .declare_column = declare_column,
        .output_column = output_column,
        .get_vector = get_vector,
        .vector_data = vector_data,
        .vector_validity = vector_validity,
        .store_string = store_string,
        .has_dictionaries = true,
        .reads_urls = true,
    };

    return (struct duck_call){&api, context, error};
}

/* ---- callbacks of read_qres ---------------------------------------------- */

static void on_bind(duck_info arguments, duck_info result, duck_context context,
                    duck_error *error) {
    const struct duck_call call = duck_call_of(context, error);
    struct duck_table *table = duck_calloc(call, 1, sizeof *table);
    struct duck_opaque owner = {table, duck_table_free, NULL};

    if (table == NULL ||
        duck.function_bind_set_bind_data(arguments, &owner, error) != 0) {
        free(table);
    } else if (duck_table_bind(table, call, arguments, result)) {
        /* Not exact: a prepared statement may find more rows later. */
        duck.bind_set_cardinality(
            result, qres_dataset_describe(table->source->dataset)->row_count,
            false, error);
    }
}

static void on_execution(duck_info info, duck_context context,
                         duck_error *error) {
    struct duck_opaque owner = {NULL, duck_execution_free, NULL};
    uint64_t count;
    void *table;

    if (duck.init_global_get_bind_data(info, &table, error) == 0 &&
        duck.init_global_get_column_count(info, &count, error) == 0) {
        owner.state = duck_execution_open(table, duck_call_of(context, error),
                                          info, count);
    }
    if (owner.state == NULL) {
        return;
    }
    duck.init_global_set_max_threads(
        info, duck_execution_threads_max(owner.state), error);
    if (duck.init_global_set_global_state(info, &owner, error) != 0) {
        duck_execution_free(owner.state);
    }
}

static void on_progress(duck_info info, duck_context context,
                        duck_error *error) {
    void *execution;

    (void)context;
    if (duck.progress_get_global_state(info, &execution, error) == 0 &&
        execution != NULL) {
        duck.progress_set_progress(info, duck_execution_progress(execution),
                                   error);
    }
}

static void on_worker(duck_info info, duck_context context, duck_error *error) {
    struct duck_opaque owner = {duck_worker_open(duck_call_of(context, error)),
                                duck_worker_free, NULL};

    if (owner.state != NULL &&
        duck.init_local_set_local_state(info, &owner, error) != 0) {
        duck_worker_free(owner.state);
    }
}

static void on_chunk(duck_info info, duck_context context, duck_error *error) {
    duck_data_chunk chunk;
    uint64_t capacity;
    void *execution;
    void *worker;

    if (duck.exec_get_global_state(info, &execution, error) == 0 &&
        duck.exec_get_local_state(info, &worker, error) == 0 &&
        duck.exec_get_output_chunk(info, &chunk, error) == 0 &&
        duck.data_chunk_get_capacity(chunk, &capacity, error) == 0) {
        (void)duck_worker_fill(worker, execution, duck_call_of(context, error),
                               chunk, capacity);
    }
}

/* DuckDB restores the order of the rows from this index. */
static void on_batch_index(duck_info info, duck_context context,
                           duck_error *error) {
    void *worker;

    (void)context;
    if (duck.partition_data_get_local_state(info, &worker, error) == 0) {
        duck.partition_data_set_batch_index(info, duck_worker_group(worker),
                                            error);
    }
}

/* ---- loading ------------------------------------------------------------- */

#define COPY_FUNCTION(position, name, ...)                                     \
    memcpy(&duck.name, table + (position) * sizeof duck.name, sizeof duck.name);

/* Each database of a process loads the extension, while others run queries. */
static void copy_functions(const char *table) {
    struct platform_mutex *lock = platform_static_mutex();

    platform_mutex_lock(lock);
    if (duck.context_log == NULL) {
        DUCK_FUNCTIONS(COPY_FUNCTION)
    }
    platform_mutex_unlock(lock);
}

static void add_parameters(duck_function_signature signature,
                           duck_factory factory, duck_error *error) {
    duck_logical_type type = NULL;
    duck_value null = NULL;

    duck.factory_create_type_from_id(factory, DUCK_TYPE_VARCHAR, NULL, NULL, 0,
                                     &type, error);
    duck.value_create_null(factory, type, &null, error);
    duck.logical_type_destroy(&type);
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
        struct duck_str name = duck_str_of(duck_parameters[i].name);
        bool is_named = i != PARAMETER_PATH;

        duck.factory_create_type_from_id(factory, duck_parameters[i].type, NULL,
                                         NULL, 0, &type, error);
        duck.function_signature_add_parameter(
            signature, &name, type, is_named ? null : NULL,
            is_named ? DUCK_PARAMETER_NAMED_ONLY : DUCK_PARAMETER_STANDARD,
            error);
        duck.logical_type_destroy(&type);
    }
    duck.value_destroy(&null);
}

static void register_function(duck_extension extension, duck_factory factory,
                              duck_error *error) {
    struct duck_str name = duck_str_of(DUCK_FUNCTION_NAME);
    duck_function_signature signature = NULL;
    duck_table_function function = NULL;

    duck.table_function_create(factory, &function, error);
    duck.table_function_set_name(function, &name, error);
    duck.table_function_get_signature(function, &signature, error);
    add_parameters(signature, factory, error);
    duck.set_bind_callback(function, on_bind, error);
    duck.set_filter_pushdown_callback(function, duck_on_filters, error);
    duck.set_init_global_callback(function, on_execution, error);
    duck.set_init_local_callback(function, on_worker, error);
    duck.set_exec_callback(function, on_chunk, error);
    duck.set_partition_data_callback(function, on_batch_index, error);
    duck.set_progress_callback(function, on_progress, error);
    duck.set_projection_pushdown(function, true, error);
    duck.extension_register_table_function(extension, function, error);
    duck.table_function_destroy(&function);
}

static void replace_table(duck_info info, struct duck_call call,
                          struct duck_str path) {
    struct duck_str name = duck_str_of(DUCK_FUNCTION_NAME);
    struct duck_str stem = {path.text + path.size, 0};
    duck_factory factory = NULL;
    duck_qname function = NULL;
    duck_value argument = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    duck.qname_create(&name, 1, &function, call.error);
    duck.value_create_varchar(factory, &path, &argument, call.error);
    duck.replacement_scan_set_function_name(info, function, call.error);
    duck.replacement_scan_add_argument(info, argument, call.error);
    duck.value_destroy(&argument);
    duck.qname_destroy(&function);

    /* As with Parquet, the table 'logs/oven.qres' is called oven. */
    while (stem.text != path.text && !platform_is_separator(stem.text[-1])) {
        stem.text--;
    }
    while (strchr(".*?[", stem.text[stem.size]) == NULL) {
        stem.size++;
    }
    if (stem.size != 0 && stem.text[stem.size] == '.') {
        duck.replacement_scan_set_alias(info, &stem, call.error);
    }
}

static void on_unknown_table(duck_info info, duck_context context,
                             duck_error *error) {
    duck_qname name = NULL;
    struct duck_str path;
    uint64_t count = 0;

    duck.replacement_scan_get_name(info, &name, error);
    duck.qname_get_part_count(name, &count, error);
    if (count == 1 && duck.qname_get_part(name, 0, &path, error) == 0 &&
        duck_path_ends_with(path, ".qres")) {
        replace_table(info, duck_call_of(context, error), path);
    }
    duck.qname_destroy(&name);
}

/* DuckDB derives this name from that of the file, qres.duckdb_extension. */
DUCK_EXPORT void qres_init_c_api_v2(const struct duck_extension_input *input);

void qres_init_c_api_v2(const struct duck_extension_input *input) {
    const void *table = input->get_api(
        input->extension, DUCK_BUILD_TAG(DUCK_VERSION, "C_STRUCT_UNSTABLE"));
    duck_replacement_scan scan = NULL;
    duck_factory factory = NULL;

    if (table == NULL) {
        return; /* DuckDB reports the reason */
    }
    copy_functions(table);
    duck.context_get_factory(input->context, &factory, input->error);
    register_function(input->extension, factory, input->error);
    duck_copy_register(input->extension, factory, input->error);
    duck.replacement_scan_create(factory, &scan, input->error);
    duck.replacement_scan_set_callback(scan, on_unknown_table, input->error);
    duck.extension_register_replacement_scan(input->extension, scan,
                                             input->error);
    duck.replacement_scan_destroy(&scan);
}
