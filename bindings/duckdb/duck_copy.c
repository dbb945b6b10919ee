/*
 * duck_copy.c: COPY ... TO 'FILE.qres'.
 *
 * Module: duckdb. DuckDB converts the rows to Arrow, so the file has the types
 * that qres_arrow_write gives to the same result.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "arrow_data.h"
#include "duck_extension.h"
#include "files_arrow.h"

#define COPY_BATCH_ROWS     16384
#define COPY_THREADS_MAX    64
#define COPY_STAGING_PREFIX "tmp_"

enum copy_option { COPY_LEVEL, COPY_MAX_ERROR, COPY_TIME, COPY_OPTION_COUNT };

/* A bound statement. */
struct copy_statement {
    atomic_bool has_warned; /* once for all partitions */
    char *target;           /* a file, or the directory of several */
    char *options[COPY_OPTION_COUNT];
    duck_logical_type *types;
    char **names;
    struct duck_str *name_views;
    size_t column_count;
};

/* One output file. DuckDB calls for it on one thread at a time. */
struct copy_file {
    struct copy_statement *statement;
    char *path;
    bool is_staged; /* DuckDB will rename it to the target */
    duck_arrow_exporter exporter;
    struct arrow_import *import; /* NULL after an error */
    uint64_t row_count;
    struct qres_error notice; /* the first; or empty */
};

/* ---- binding ------------------------------------------------------------- */

static void free_statement(void *state) {
    struct copy_statement *statement = state;

    for (size_t i = 0; i < statement->column_count; i++) {
        duck.logical_type_destroy(&statement->types[i]);
        free(statement->names[i]);
    }
    for (size_t i = 0; i < COPY_OPTION_COUNT; i++) {
        free(statement->options[i]);
    }
    free(statement->types);
    free(statement->names);
    free(statement->name_views);
    free(statement->target);
    free(statement);
}

static bool bind_target(struct copy_statement *statement, struct duck_call call,
                        duck_info info) {
    struct duck_str path;

    if (duck.copy_to_bind_get_file_path(info, &path, call.error) != 0) {
        return false;
    }
    statement->target = duck_strdup(call, path);
    if (statement->target == NULL) {
        return false;
    }
    if (duck_path_ends_with(path, ".gz") || duck_path_ends_with(path, ".zst")) {
        return duck_fail(
            call, DUCK_ERROR_INPUT_INVALID,
            "%s: a .qres file is already compressed; remove the last extension",
            statement->target);
    }
    return duck_path_expand(call, &statement->target);
}

static bool bind_option(struct copy_statement *statement, struct duck_call call,
                        duck_info info, uint64_t index) {
    static const char *const names[COPY_OPTION_COUNT] = {[COPY_LEVEL] = "level",
                                                         [COPY_MAX_ERROR] =
                                                             "max_error",
                                                         [COPY_TIME] = "time"};
    duck_value value = NULL;
    struct duck_str name;

    if (duck.copy_to_bind_get_option_name(info, index, &name, call.error) !=
        0) {
        return false;
    }
    for (size_t i = 0; i < COPY_OPTION_COUNT; i++) {
        if (name.size == strlen(names[i]) &&
            strncasecmp(name.text, names[i], (size_t)name.size) == 0) {
            duck.copy_to_bind_get_option_value(info, index, &value, call.error);
            statement->options[i] = call.api->value_text(call, value);
            duck.value_destroy(&value);
            return statement->options[i] != NULL;
        }
    }
    return duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                     "%s: unknown option %.*s; the format qres accepts LEVEL, "
                     "MAX_ERROR and TIME",
                     statement->target, (int)name.size, name.text);
}

/* Arrow would silently drop the offset of TIMETZ, or turn BIT into bytes. */
static bool is_storable(uint32_t type) {
    return (type >= DUCK_TYPE_BOOLEAN && type <= DUCK_TYPE_BLOB) ||
           (type >= DUCK_TYPE_UTINYINT && type <= DUCK_TYPE_TIMESTAMP_TZ_NS) ||
           type == DUCK_TYPE_TIME_NS || type == DUCK_TYPE_HUGEINT ||
           type == DUCK_TYPE_UUID || type == DUCK_TYPE_ENUM ||
           type == DUCK_TYPE_SQLNULL;
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as DuckDB's own types */
static void check_type(const struct copy_statement *statement,
                       struct duck_call call, const char *column,
                       duck_logical_type type) {
    struct duck_str name = {0};
    uint64_t count = 0;
    uint32_t id = 0;

    duck.logical_type_get_id(type, &id, call.error);
    if (id == DUCK_TYPE_STRUCT) {
        duck.logical_type_get_param_count(type, &count, call.error);
    } else if (id == DUCK_TYPE_ARRAY) {
        count = 1; /* the second parameter is its size */
    } else if (!is_storable(id)) {
        duck.logical_type_get_name(type, &name, call.error);
        duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                  "%s: column \"%s\" has the unsupported type %.*s; cast, "
                  "flatten or drop the column",
                  statement->target, column, (int)name.size, name.text);
    } else if ((id == DUCK_TYPE_BOOLEAN || id == DUCK_TYPE_HUGEINT ||
                id == DUCK_TYPE_UUID) &&
               duck_setting_is(call, "arrow_lossless_conversion", "true")) {
        duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                  "%s: column \"%s\" would be stored as raw bytes; SET "
                  "arrow_lossless_conversion = false",
                  statement->target, column);
    }
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        duck_logical_type part = NULL;
        duck_value value = NULL;

        duck.logical_type_get_param(type, i, &name, &value, call.error);
        if (duck.value_get_type(value, &part, call.error) == 0) {
            check_type(statement, call, column, part);
        }
        duck.logical_type_destroy(&part);
        duck.value_destroy(&value);
    }
}

static void bind_column(struct copy_statement *statement, struct duck_call call,
                        duck_info info) {
    size_t i = statement->column_count++;
    struct duck_str name = {0};

    duck.copy_to_bind_get_column_name(info, i, &name, call.error);
    statement->names[i] = duck_strdup(call, name);
    statement->name_views[i] =
        (struct duck_str){statement->names[i], name.size};
    duck.copy_to_bind_get_column_type(info, i, &statement->types[i],
                                      call.error);
    check_type(statement, call, statement->names[i], statement->types[i]);
}

static bool open_exporter(const struct copy_statement *statement,
                          struct duck_call call, duck_arrow_exporter *exporter,
                          struct ArrowSchema *schema) {
    return duck.arrow_exporter_create(call.context, statement->types,
                                      statement->name_views,
                                      statement->column_count, COPY_BATCH_ROWS,
                                      exporter, call.error) == 0 &&
           duck.arrow_exporter_get_schema(*exporter, schema, call.error) == 0;
}

static struct qres_plan plan_copy(const struct copy_statement *statement,
                                  enum qres_mode mode) {
    return (struct qres_plan){.mode = mode,
                              .level = statement->options[COPY_LEVEL],
                              .max_error = statement->options[COPY_MAX_ERROR]};
}

/* With OVERWRITE, DuckDB empties a directory before it opens the first file. */
static void check_statement(const struct copy_statement *statement,
                            struct duck_call call) {
    const struct qres_plan plan = plan_copy(statement, QRES_NEW);
    const struct qres_options options = {.time = statement->options[COPY_TIME]};
    duck_arrow_exporter exporter = NULL;
    struct ArrowSchema schema;
    struct qres_error error;

    if (!duck_has_failed(call) &&
        open_exporter(statement, call, &exporter, &schema)) {
        if (arrow_import_check(statement->target, &schema, &plan, &options,
                               &error) != QRES_OK) {
            duck_fail_library(call, &error);
        }
        schema.release(&schema);
    }
    duck.arrow_exporter_destroy(&exporter);
}

static void on_copy_bind(duck_info info, duck_context context,
                         duck_error *error) {
    const struct duck_call call = duck_call_of(context, error);
    struct copy_statement *statement = duck_calloc(call, 1, sizeof *statement);
    struct duck_opaque owner = {statement, free_statement, NULL};
    uint64_t count = 0;

    if (statement == NULL ||
        duck.copy_to_bind_set_bind_data(info, &owner, error) != 0) {
        free(statement);
        return;
    }
    bind_target(statement, call, info);
    duck.copy_to_bind_get_option_count(info, &count, error);
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        bind_option(statement, call, info, i);
    }
    duck.copy_to_bind_get_column_count(info, &count, error);
    statement->types = duck_calloc(call, count, sizeof(duck_logical_type));
    statement->names = duck_calloc(call, count, sizeof *statement->names);
    statement->name_views =
        duck_calloc(call, count, sizeof *statement->name_views);
    while (statement->column_count < count && !duck_has_failed(call)) {
        bind_column(statement, call, info);
    }
    check_statement(statement, call);
}

static void on_copy_batch_size(duck_info info, duck_context context,
                               duck_error *error) {
    (void)context;
    duck.copy_to_batch_size_set_target(info, COPY_BATCH_ROWS, error);
}

/* ---- replacing a file ---------------------------------------------------- */

/*
 * To replace DIRECTORY/NAME, DuckDB asks for DIRECTORY/tmp_NAME. It may change
 * the separators of DIRECTORY.
 */
static bool is_staging_path(const char *path, const char *target) {
    const char *name = platform_base_name(path);
    size_t size = strlen(COPY_STAGING_PREFIX);

    return strncmp(name, COPY_STAGING_PREFIX, size) == 0 &&
           strcmp(name + size, platform_base_name(target)) == 0;
}

/*
 * DuckDB's rename would add the rows of a write-ahead log to the new file and
 * ignore its lock. With USE_TMP_FILE false, the library replaces the file.
 */
static bool check_staging(const struct copy_file *file, struct duck_call call) {
    const char *target = file->statement->target;
    char *tail = duck_concat(call, target, "-tail");
    const char *problem = NULL;
    struct platform_status status;

    if (tail == NULL) {
        return false;
    }
    if (platform_lstat(tail, &status) == 0) {
        problem = "the file has a write-ahead log";
    } else if (platform_lstat(target, &status) == 0 &&
               status.kind == PLATFORM_LINK) {
        problem = "the file is a symbolic link";
    } else if (platform_lstat(file->path, &status) == 0) {
        problem = "DuckDB would overwrite the file of this name with the "
                  "prefix " COPY_STAGING_PREFIX;
    }
    free(tail);
    return problem == NULL ||
           duck_fail(call, DUCK_ERROR_IO_GENERAL,
                     "%s: %s; add the option (USE_TMP_FILE false)", target,
                     problem);
}

static void keep_permissions(const struct copy_file *file) {
    int fd = platform_open(file->path, PLATFORM_READ);
    struct permissions permissions;
    struct platform_status old;

    if (fd < 0) {
        return; /* DuckDB's rename fails too */
    }
    if (platform_stat(file->statement->target, &old) == 0) {
        permissions_init(&permissions);
        permissions_limit(&permissions, &old);
        permissions_give(&permissions, fd, NULL);
    }
    (void)platform_close(fd);
}

/* ---- files --------------------------------------------------------------- */

static void free_copy_file(void *state) {
    struct copy_file *file = state;

    arrow_import_close(file->import);
    duck.arrow_exporter_destroy(&file->exporter);
    free(file->path);
    free(file);
}

/* DuckDB feeds a copy function from one thread, so its others are idle. */
static uint64_t count_idle_threads(struct duck_call call) {
    duck_value value = call.api->get_setting(call, "threads");
    int64_t count = 1;

    duck.value_get_bigint(value, &count, NULL);
    duck.value_destroy(&value);
    count = count < COPY_THREADS_MAX ? count : COPY_THREADS_MAX;
    return count > 1 ? (uint64_t)count - 1 : 0;
}

static void on_copy_notice(void *context, const struct qres_error *notice) {
    struct copy_file *file = context;

    if (file->notice.text[0] == '\0') {
        file->notice = *notice;
    }
}

static void open_copy_file(struct copy_file *file, struct duck_call call) {
    const struct copy_statement *statement = file->statement;
    bool is_single =
        file->is_staged || strcmp(file->path, statement->target) == 0;
    const struct qres_plan plan =
        plan_copy(statement, file->is_staged ? QRES_NEW : QRES_REPLACE);
    const struct qres_options options = {
        .time = statement->options[COPY_TIME],
        .notice = on_copy_notice,
        .context = file,
        .memory_max = 1, /* the first batch has all categories of an ENUM */
        .threads = is_single ? count_idle_threads(call) : 0};
    struct ArrowSchema schema;
    struct qres_error error;

    if (open_exporter(statement, call, &file->exporter, &schema) &&
        arrow_import_open(&file->import, file->path, &schema, &plan, &options,
                          &error) != QRES_OK) {
        duck_fail_library(call, &error);
    }
}

static void on_copy_file(duck_info info, duck_context context,
                         duck_error *error) {
    const struct duck_call call = duck_call_of(context, error);
    struct copy_file *file = duck_calloc(call, 1, sizeof *file);
    struct duck_opaque owner = {file, free_copy_file, NULL};
    struct duck_str path;
    void *statement;

    if (file == NULL ||
        duck.copy_to_init_get_bind_data(info, &statement, error) != 0 ||
        duck.copy_to_init_get_file_path(info, &path, error) != 0 ||
        duck.copy_to_init_set_init_data(info, &owner, error) != 0) {
        free(file);
        return;
    }
    file->statement = statement;
    file->path = duck_strdup(call, path);
    if (file->path == NULL) {
        return;
    }
    file->is_staged = is_staging_path(file->path, file->statement->target);
    call.api->check_access(call, file->path);
    if (!duck_has_failed(call) &&
        (!file->is_staged || check_staging(file, call))) {
        open_copy_file(file, call);
    }
}

/* ---- rows ---------------------------------------------------------------- */

static void free_collection(void *state) {
    duck_collection rows = state;

    duck.collection_destroy(&rows);
}

/* Batches may be prepared in any order, so the work is left to the flush. */
static void on_copy_batch(duck_info info, duck_context context,
                          duck_error *error) {
    duck_collection rows = NULL;

    (void)context;
    if (duck.copy_to_batch_take_input(info, &rows, error) == 0) {
        struct duck_opaque owner = {rows, free_collection, NULL};

        if (duck.copy_to_batch_set_batch_data(info, &owner, error) != 0) {
            duck.collection_destroy(&rows);
        }
    }
}

/* Writes the arrays that a chunk completes, or for NULL the remaining rows. */
static void write_chunk(struct copy_file *file, struct duck_call call,
                        duck_data_chunk *chunk) {
    struct ArrowArray array;
    struct qres_error error;

    duck.arrow_exporter_append(file->exporter, chunk, false, chunk == NULL,
                               call.error);
    while (!duck_has_failed(call) &&
           duck.arrow_exporter_next_array(file->exporter, &array, call.error) ==
               0 &&
           array.release != NULL) {
        file->row_count += (uint64_t)array.length;
        if (arrow_import_push(file->import, &array, &error) != QRES_OK) {
            duck_fail_library(call, &error);
        }
    }
}

static void write_collection(struct copy_file *file, struct duck_call call,
                             duck_collection rows) {
    duck_collection_shared_scan_state shared = NULL;
    duck_collection_worker_scan_state own = NULL;
    duck_data_chunk chunk = NULL;
    duck_factory factory = NULL;
    bool has_rows = true;

    duck.context_get_factory(call.context, &factory, call.error);
    duck.data_chunk_create(factory, file->statement->types,
                           file->statement->column_count, &chunk, call.error);
    duck.collection_shared_scan_state_create(rows, &shared, call.error);
    duck.collection_worker_scan_state_create(rows, &own, call.error);
    while (has_rows && !duck_has_failed(call) &&
           duck.collection_scan(rows, shared, own, chunk, &has_rows,
                                call.error) == 0) {
        write_chunk(file, call, has_rows ? &chunk : NULL);
    }
    duck.data_chunk_destroy(&chunk);
    duck.collection_worker_scan_state_destroy(&own);
    duck.collection_shared_scan_state_destroy(&shared);
}

/* Other threads may reach a file before they learn of the failure. */
static bool check_intact(const struct copy_file *file, struct duck_call call) {
    return file->import != NULL ||
           duck_fail(call, DUCK_ERROR_IO_GENERAL,
                     "%s: not written because of an earlier error", file->path);
}

static void on_copy_flush(duck_info info, duck_context context,
                          duck_error *error) {
    const struct duck_call call = duck_call_of(context, error);
    struct copy_file *file;
    void *state;
    void *rows;

    if (duck.copy_to_flush_get_init_data(info, &state, error) != 0 ||
        duck.copy_to_flush_get_batch_data(info, &rows, error) != 0 ||
        !check_intact(state, call)) {
        return;
    }
    file = state;
    write_collection(file, call, rows);
    if (duck_has_failed(call)) {
        arrow_import_close(file->import);
        file->import = NULL;
    }
}

static void on_copy_finish(duck_info info, duck_context context,
                           duck_error *error) {
    const struct duck_call call = duck_call_of(context, error);
    struct qres_error failure;
    struct copy_file *file;
    void *state;

    if (duck.copy_to_finalize_get_init_data(info, &state, error) != 0 ||
        !check_intact(state, call)) {
        return;
    }
    file = state;
    if (file->is_staged && !check_staging(file, call)) {
        return; /* an appender has started meanwhile */
    }
    if (arrow_import_finish(file->import, &failure) != QRES_OK) {
        duck_fail_library(call, &failure);
    } else if (file->is_staged) {
        keep_permissions(file);
    }
    if (file->notice.text[0] != '\0' &&
        !atomic_exchange(&file->statement->has_warned, true)) {
        duck_warn(call, &file->notice);
    }
}

static void on_copy_statistics(duck_info info, duck_context context,
                               duck_error *error) {
    struct platform_status status;
    void *state;

    (void)context;
    if (duck.copy_to_statistics_get_init_data(info, &state, error) == 0) {
        const struct copy_file *file = state;

        duck.copy_to_statistics_set_row_count(info, file->row_count, error);
        if (platform_stat(file->path, &status) == 0) {
            duck.copy_to_statistics_set_file_size(info, status.size, error);
        }
    }
}

void duck_copy_register(duck_extension extension, duck_factory factory,
                        duck_error *error) {
    struct duck_str name = duck_str_of("qres");
    duck_copy_function function = NULL;

    duck.copy_function_create(factory, &function, error);
    duck.copy_function_set_name(function, &name, error);
    duck.copy_function_set_file_extension(function, &name, error);
    duck.copy_to_set_bind_callback(function, on_copy_bind, error);
    duck.copy_to_set_batch_size_callback(function, on_copy_batch_size, error);
    duck.copy_to_set_init_callback(function, on_copy_file, error);
    duck.copy_to_set_batch_callback(function, on_copy_batch, error);
    duck.copy_to_set_flush_callback(function, on_copy_flush, error);
    duck.copy_to_set_finalize_callback(function, on_copy_finish, error);
    duck.copy_to_set_statistics_callback(function, on_copy_statistics, error);
    duck.extension_register_copy_function(extension, function, error);
    duck.copy_function_destroy(&function);
}
