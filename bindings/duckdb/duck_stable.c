/*
 * duck_stable.c: connects read_qres and 'FILE.qres' to DuckDB's V1 interface.
 *
 * Module: duckdb. V1 is stable, but passes no filters to a scan and no column
 * names to a copy function. Before DUCK_CONTEXT_VERSION, calls have no context.
 */
#include <stdlib.h>
#include <string.h>

#include "duck_extension.h"
#include "duck_stable_api.h"

#define RELEASE(major, minor, patch)                                           \
    ((major)*1000000L + (minor)*1000L + (patch))

/* A bound call. Only binding is offered the context, so it is kept. */
struct stable_table {
    struct duck_table *table;
    duck_context context;
};

/* The slot of a call. */
struct stable_error {
    duck_info info;
    void (*report)(duck_info info, const char *text);
    bool is_set;
};

/* These two are set when the extension is first loaded. */
static struct duck_stable_functions v1;
static long duck_release;

static _Thread_local bool is_load_guarded;

#define STABLE_TYPE(name) [DUCK_TYPE_##name] = DUCK_V1_TYPE_##name
static const uint8_t stable_types[] = {
    STABLE_TYPE(ANY),          STABLE_TYPE(BOOLEAN),
    STABLE_TYPE(TINYINT),      STABLE_TYPE(SMALLINT),
    STABLE_TYPE(INTEGER),      STABLE_TYPE(BIGINT),
    STABLE_TYPE(UTINYINT),     STABLE_TYPE(USMALLINT),
    STABLE_TYPE(UINTEGER),     STABLE_TYPE(UBIGINT),
    STABLE_TYPE(FLOAT),        STABLE_TYPE(DOUBLE),
    STABLE_TYPE(DECIMAL),      STABLE_TYPE(VARCHAR),
    STABLE_TYPE(BLOB),         STABLE_TYPE(DATE),
    STABLE_TYPE(TIME),         STABLE_TYPE(TIME_NS),
    STABLE_TYPE(TIMESTAMP),    STABLE_TYPE(TIMESTAMP_NS),
    STABLE_TYPE(TIMESTAMP_TZ), STABLE_TYPE(TIMESTAMP_TZ_NS),
    STABLE_TYPE(LIST)};

static bool has_contexts(void) {
    return duck_release >= RELEASE(1, 5, 6);
}

/* ---- values -------------------------------------------------------------- */

static duck_value stable_get_argument(duck_info info,
                                      enum duck_parameter parameter) {
    return parameter == PARAMETER_PATH
               ? v1.bind_get_parameter(info, 0)
               : v1.bind_get_named_parameter(info,
                                             duck_parameters[parameter].name);
}

static uint32_t stable_value_type(duck_value value) {
    uint32_t id;

    if (value == NULL || v1.is_null_value(value)) {
        return DUCK_TYPE_SQLNULL;
    }
    id = v1.get_type_id(v1.get_value_type(value)); /* a borrowed type */
    for (uint32_t type = 0; type < sizeof stable_types; type++) {
        if (stable_types[type] == id) {
            return type;
        }
    }
    return DUCK_TYPE_ANY;
}

static char *stable_value_text(struct duck_call call, duck_value value) {
    char *text = v1.get_varchar(value);
    char *copy;

    if (text == NULL) {
        duck_fail(call, DUCK_ERROR_RESOURCE_OUT_OF_MEMORY,
                  "qres: out of memory");
        return NULL;
    }
    copy = duck_strdup(call, duck_str_of(text));
    v1.free(text);
    return copy;
}

static uint64_t stable_list_size(duck_value list) {
    return v1.get_list_size(list);
}

static duck_value stable_list_item(duck_value list, uint64_t index) {
    return v1.get_list_child(list, index);
}

static void stable_free_value(duck_value value) {
    v1.destroy_value(&value);
}

/* ---- errors, settings and paths ------------------------------------------ */

static bool stable_has_failed(struct duck_call call) {
    return ((const struct stable_error *)call.error)->is_set;
}

static void stable_fail(struct duck_call call, uint32_t code,
                        const char *text) {
    struct stable_error *error = call.error;

    (void)code; /* DuckDB chooses it by the callback */
    error->is_set = true;
    error->report(error->info, text);
}

/* V1 cannot write to the log. */
static bool stable_log_warning(struct duck_call call, const char *text) {
    if (duck_setting_is(call, "warnings_as_errors", "true")) {
        duck_fail(call, DUCK_ERROR_INPUT_INVALID, "%s", text);
    }
    return false;
}

static duck_value stable_get_setting(struct duck_call call, const char *name) {
    return has_contexts()
               ? v1.client_context_get_config_option(call.context, name, NULL)
               : NULL;
}

static char *expand_home(struct duck_call call, const char *rest) {
    duck_value setting = stable_get_setting(call, "home_directory");
    char *text = stable_value_type(setting) == DUCK_TYPE_VARCHAR
                     ? stable_value_text(call, setting)
                     : NULL;
    const char *home =
        text != NULL && *text != '\0' ? text : platform_getenv("HOME");
    char *path = duck_concat(call, home != NULL ? home : "~", rest);

    free(text);
    stable_free_value(setting);
    return path;
}

static char *stable_expand_path(struct duck_call call, const char *path) {
    static const char scheme[] = "file://";

    if (strncmp(path, scheme, strlen(scheme)) == 0) {
        path += strlen(scheme);
        if (*path == '/' && platform_root_size(path + 1) > 1) {
            path++; /* file:///C:/data */
        }
    }
    return *path == '~' ? expand_home(call, path + 1)
                        : duck_strdup(call, duck_str_of(path));
}

/* Opening is the only test. The library reports all other errors itself. */
static void stable_check_access(struct duck_call call, const char *path) {
    duck_file_open_options options;
    duck_file_handle file = NULL;
    duck_file_system files;

    if (!has_contexts()) {
        return; /* see qres_duckdb_set_guarded */
    }
    files = v1.client_context_get_file_system(call.context);
    options = v1.create_file_open_options();
    v1.file_open_options_set_flag(options, DUCK_V1_FILE_FLAG_READ, true);
    if (v1.file_system_open(files, path, options, &file) != 0) {
        duck_error_data error = v1.file_system_error_data(files);

        if (v1.error_data_error_type(error) == DUCK_V1_ERROR_PERMISSION) {
            duck_fail(call, DUCK_ERROR_CONFIGURATION_PERMISSION, "%s",
                      v1.error_data_message(error));
        }
        v1.destroy_error_data(&error);
    }
    v1.destroy_file_handle(&file);
    v1.destroy_file_open_options(&options);
    v1.destroy_file_system(&files);
}

/* ---- columns and vectors ------------------------------------------------- */

static bool lacks_type(uint32_t id) {
    duck_logical_type type = v1.create_logical_type(id);
    bool is_unknown = v1.get_type_id(type) != id;

    v1.destroy_logical_type(&type);
    return is_unknown;
}

static void stable_declare_column(struct duck_call call, duck_info result,
                                  const struct duck_column *column) {
    duck_logical_type type =
        column->type == DUCK_TYPE_DECIMAL
            ? v1.create_decimal_type((uint8_t)column->precision,
                                     (uint8_t)column->scale)
            : v1.create_logical_type(stable_types[column->type]);

    /* DuckDB would silently omit a column of an unknown type. */
    if (v1.get_type_id(type) == stable_types[column->type]) {
        v1.bind_add_result_column(result, column->label, type);
    } else {
        duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                  "read_qres: DuckDB %s lacks the type of column \"%s\"; "
                  "upgrade DuckDB",
                  v1.library_version(), column->label);
    }
    v1.destroy_logical_type(&type);
}

static uint64_t stable_output_column(duck_info info, uint64_t output) {
    return v1.init_get_column_index(info, output);
}

static duck_vector stable_get_vector(duck_data_chunk chunk, uint64_t output) {
    return v1.data_chunk_get_vector(chunk, output);
}

static void *stable_vector_data(struct duck_call call, duck_vector vector,
                                size_t count) {
    (void)call;
    (void)count; /* the chunk has the size */
    return v1.vector_get_data(vector);
}

static uint64_t *stable_vector_validity(struct duck_call call,
                                        duck_vector vector) {
    (void)call;
    v1.vector_ensure_validity_writable(vector);
    return v1.vector_get_validity(vector);
}

static bool stable_store_string(struct duck_call call, duck_vector vector,
                                struct duck_bytes *data, size_t row,
                                struct duck_str text) {
    (void)call;
    (void)data;
    v1.vector_assign_string_element_len(vector, row, text.text, text.size);
    return true;
}

static const struct duck_interface stable_api = {
    .has_failed = stable_has_failed,
    .fail = stable_fail,
    .log_warning = stable_log_warning,
    .get_setting = stable_get_setting,
    .expand_path = stable_expand_path,
    .check_access = stable_check_access,
    .get_argument = stable_get_argument,
    .value_type = stable_value_type,
    .value_text = stable_value_text,
    .list_size = stable_list_size,
    .list_item = stable_list_item,
    .free_value = stable_free_value,
    .declare_column = stable_declare_column,
    .output_column = stable_output_column,
    .get_vector = stable_get_vector,
    .vector_data = stable_vector_data,
    .vector_validity = stable_vector_validity,
    .store_string = stable_store_string,
};

/* ---- callbacks ----------------------------------------------------------- */

static void free_stable_table(void *state) {
    struct stable_table *bound = state;

    if (bound->table != NULL) {
        duck_table_free(bound->table);
    }
    if (bound->context != NULL) {
        v1.destroy_client_context(&bound->context);
    }
    free(bound);
}

static void on_stable_bind(duck_info info) {
    struct stable_error error = {info, v1.bind_set_error, false};
    struct duck_call call = {&stable_api, NULL, &error};
    struct stable_table *bound = duck_calloc(call, 1, sizeof *bound);

    if (bound == NULL) {
        return;
    }
    v1.bind_set_bind_data(info, bound, free_stable_table);
    if (has_contexts()) {
        v1.table_function_get_client_context(info, &bound->context);
        call.context = bound->context;
    }
    bound->table = duck_calloc(call, 1, sizeof *bound->table);
    if (bound->table == NULL) {
        return;
    }
    bound->table->lacks_zoned_ns = lacks_type(DUCK_V1_TYPE_TIMESTAMP_TZ_NS);
    bound->table->lacks_clock_ns = lacks_type(DUCK_V1_TYPE_TIME_NS);
    if (duck_table_bind(bound->table, call, info, info)) {
        v1.bind_set_cardinality(
            info,
            qres_dataset_describe(bound->table->source->dataset)->row_count,
            false);
    }
}

/* DuckDB uses one thread where the order of the rows matters. */
static void on_stable_execution(duck_info info) {
    const struct stable_table *bound = v1.init_get_bind_data(info);
    struct stable_error error = {info, v1.init_set_error, false};
    const struct duck_call call = {&stable_api, bound->context, &error};
    struct duck_execution *execution = duck_execution_open(
        bound->table, call, info, v1.init_get_column_count(info));

    if (execution != NULL) {
        v1.init_set_init_data(info, execution, duck_execution_free);
        v1.init_set_max_threads(info, duck_execution_threads_max(execution));
    }
}

static void on_stable_worker(duck_info info) {
    struct stable_error error = {info, v1.init_set_error, false};
    struct duck_worker *worker =
        duck_worker_open((struct duck_call){&stable_api, NULL, &error});

    if (worker != NULL) {
        v1.init_set_init_data(info, worker, duck_worker_free);
    }
}

static void on_stable_chunk(duck_info info, duck_data_chunk chunk) {
    const struct stable_table *bound = v1.function_get_bind_data(info);
    struct stable_error error = {info, v1.function_set_error, false};
    const struct duck_call call = {&stable_api, bound->context, &error};
    size_t count = duck_worker_fill(v1.function_get_local_init_data(info),
                                    v1.function_get_init_data(info), call,
                                    chunk, v1.vector_size());

    v1.data_chunk_set_size(chunk, count);
}

static void on_stable_table(duck_info info, const char *name, void *unused) {
    (void)unused;
    if (duck_path_ends_with(duck_str_of(name), ".qres")) {
        duck_value path = v1.create_varchar(name);

        v1.replacement_scan_set_function_name(info, DUCK_FUNCTION_NAME);
        v1.replacement_scan_add_parameter(info, path);
        v1.destroy_value(&path);
    }
}

static const char copy_refusal[] =
    "COPY can write .qres files only with qres.duckdb_extension in "
    "DuckDB " DUCK_VERSION
    "; in Python, use qres.write(path, connection.sql(query))";

static void on_stable_copy(duck_info info) {
    v1.copy_function_bind_set_error(info, copy_refusal);
}

static void on_stable_copy_chunk(duck_info info, duck_data_chunk chunk) {
    (void)chunk;
    v1.copy_function_sink_set_error(info, copy_refusal);
}

/* ---- loading ------------------------------------------------------------- */

static bool register_stable_function(duck_connection connection) {
    duck_table_function function = v1.create_table_function();
    uint32_t result;

    v1.table_function_set_name(function, DUCK_FUNCTION_NAME);
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
        duck_logical_type type =
            v1.create_logical_type(stable_types[duck_parameters[i].type]);

        if (i == PARAMETER_PATH) {
            v1.table_function_add_parameter(function, type);
        } else {
            v1.table_function_add_named_parameter(
                function, duck_parameters[i].name, type);
        }
        v1.destroy_logical_type(&type);
    }
    v1.table_function_set_bind(function, on_stable_bind);
    v1.table_function_set_init(function, on_stable_execution);
    v1.table_function_set_local_init(function, on_stable_worker);
    v1.table_function_set_function(function, on_stable_chunk);
    v1.table_function_supports_projection_pushdown(function, true);
    result = v1.register_table_function(connection, function);
    v1.destroy_table_function(&function);
    return result == 0;
}

/* Without a copy function of this name, DuckDB would write CSV to FILE.qres. */
static bool register_copy_refusal(duck_connection connection) {
    duck_copy_function function = v1.create_copy_function();
    uint32_t result;

    v1.copy_function_set_name(function, "qres");
    /* Binding precedes any change to the file. DuckDB requires a sink. */
    v1.copy_function_set_bind(function, on_stable_copy);
    v1.copy_function_set_sink(function, on_stable_copy_chunk);
    result = v1.register_copy_function(connection, function);
    v1.destroy_copy_function(&function);
    return result == 0;
}

/* Converts "v1.5.6" or "v2.1.0-dev7" as RELEASE does. */
static long parse_release(const char *text) {
    long release = 0;

    for (int part = 0; part < 3 && *text != '\0'; part++) {
        char *end;

        release = release * 1000 + strtol(text + 1, &end, 10) % 1000;
        text = end;
    }
    return release;
}

#define STABLE_SLOT(position, result, name, ...) {position, &v1.name},

static void copy_stable_functions(const char *table, size_t end) {
    static const struct {
        size_t position;
        void *member;
    } slots[] = {DUCK_STABLE_FUNCTIONS(STABLE_SLOT)};

    for (size_t i = 0; i < sizeof slots / sizeof *slots; i++) {
        size_t offset = slots[i].position * sizeof(duck_step);

        if (slots[i].position < end) {
            memcpy(slots[i].member, &table[offset], sizeof(duck_step));
        }
    }
}

/* Asking for a version that DuckDB lacks would fail the whole load. */
static bool import_stable_api(duck_info info,
                              const struct duck_access *access) {
    const char *table = access->get_api(info, DUCK_STABLE_VERSION);

    if (table == NULL) {
        return false;
    }
    copy_stable_functions(table, DUCK_CONTEXT_POSITION);
    duck_release = parse_release(v1.library_version());
    if (has_contexts()) {
        table = access->get_api(info, DUCK_CONTEXT_VERSION);
        if (table == NULL) {
            return false;
        }
        copy_stable_functions(table, SIZE_MAX);
    }
    return true;
}

/* Each database of a process loads the extension, while others run queries. */
static bool import_stable_api_once(duck_info info,
                                   const struct duck_access *access) {
    struct platform_mutex *lock = platform_static_mutex();
    static bool is_imported;
    bool result;

    platform_mutex_lock(lock);
    is_imported = is_imported || import_stable_api(info, access);
    result = is_imported;
    platform_mutex_unlock(lock);
    return result;
}

/*
 * Before DUCK_CONTEXT_VERSION, an extension can neither refuse COPY nor see the
 * access settings. It then loads only on a thread that has declared that it
 * checks the statements itself, as the Python package does.
 */
DUCK_EXPORT void qres_duckdb_set_guarded(int is_guarded);

void qres_duckdb_set_guarded(int is_guarded) {
    is_load_guarded = is_guarded != 0;
}

/* Called by loader/duck_loader.c. */
DUCK_EXPORT
duck_stable_entry qres_duckdb_init_stable;

bool qres_duckdb_init_stable(duck_info info, const struct duck_access *access) {
    duck_database *database = access->get_database(info);
    duck_connection connection = NULL;
    bool is_registered;

    if (database == NULL || !import_stable_api_once(info, access)) {
        return false; /* DuckDB reports the reason */
    }
    if (!has_contexts() && !is_load_guarded) {
        access->set_error(
            info,
            "before DuckDB " DUCK_CONTEXT_VERSION
            ", the extension cannot stop COPY from writing CSV over .qres "
            "files; upgrade DuckDB, or use qres.connect_duckdb() in Python");
        return false;
    }
    is_registered = v1.connect(*database, &connection) == 0 &&
                    (!has_contexts() || register_copy_refusal(connection)) &&
                    register_stable_function(connection);
    v1.disconnect(&connection);
    if (!is_registered) {
        access->set_error(info, "cannot register read_qres; load only one of "
                                "the two QRES extensions");
        return false;
    }
    v1.add_replacement_scan(*database, on_stable_table, NULL, NULL);
    return true;
}
