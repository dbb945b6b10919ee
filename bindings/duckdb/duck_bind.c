/*
 * duck_bind.c: reads the arguments of read_qres and declares its columns.
 *
 * Module: duckdb.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "duck_extension.h"

#define SUFFIX_SIZE 22 /* "_", a 64-bit number and the terminator */

static void free_table(void *state) {
    struct duck_table *table = state;

    qres_dataset_close(table->dataset);
    for (size_t i = 0; table->paths != NULL && table->paths[i] != NULL; i++) {
        free(table->paths[i]);
    }
    for (size_t i = 0; i < PARAMETER_FILENAME; i++) {
        free(table->texts[i]);
    }
    for (size_t i = 0; i < table->column_count; i++) {
        free(table->columns[i].name);
        free(table->columns[i].label);
    }
    free(table->paths);
    free(table->columns);
    free(table);
}

/* ---- arguments ----------------------------------------------------------- */

static bool is_null_value(duck_value value) {
    bool is_null = true;

    duck.value_is_null(value, &is_null, NULL);
    return is_null;
}

/* Returns a copy of the value as text, or NULL after an error. */
static char *copy_as_text(struct duck_call call, duck_value value) {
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
        if (text.size == 0 || memchr(text.text, 0, (size_t)text.size) != NULL) {
            duck_fail(
                call, DUCK_ERROR_INPUT_INVALID,
                "read_qres: an argument is empty or contains a NUL character");
        } else {
            copy = duck_strdup(call, text);
        }
    }
    duck.value_destroy(&cast);
    duck.logical_type_destroy(&type);
    return copy;
}

static bool read_path(struct duck_call call, duck_value value, char **path) {
    if (is_null_value(value) || duck_value_type(value) != DUCK_TYPE_VARCHAR) {
        return duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                         "read_qres: expected a path or a list of paths, such "
                         "as 'logs/*.qres'");
    }
    *path = copy_as_text(call, value);
    return *path != NULL && duck_path_expand(call, path);
}

static void read_paths(struct duck_table *table, struct duck_call call,
                       duck_value value) {
    uint64_t count = 0;

    if (!is_null_value(value) && duck_value_type(value) == DUCK_TYPE_LIST) {
        duck.value_get_child_count(value, &count, call.error);
    }
    table->paths = duck_calloc(call, count + 2, sizeof *table->paths);
    if (table->paths == NULL) {
        return;
    }
    if (count == 0) {
        read_path(call, value, table->paths);
    }
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        duck_value item = NULL;

        duck.value_get_child(value, i, &item, call.error);
        read_path(call, item, &table->paths[i]);
        duck.value_destroy(&item);
    }
}

static void read_option(struct duck_table *table, struct duck_call call,
                        uint64_t parameter, duck_value value) {
    if (parameter == PARAMETER_PRIOR) {
        read_path(call, value, &table->texts[parameter]);
    } else if (parameter < PARAMETER_FILENAME) {
        table->texts[parameter] = copy_as_text(call, value);
    } else if (parameter == PARAMETER_FILENAME) {
        duck.value_get_bool(value, &table->has_filename, call.error);
    } else {
        duck.value_get_bool(value, &table->has_nanoseconds, call.error);
    }
}

static bool read_arguments(struct duck_table *table, struct duck_call call,
                           duck_info arguments) {
    for (uint64_t i = 0; i < PARAMETER_COUNT && !duck_has_failed(call); i++) {
        duck_value value = NULL;

        duck.function_bind_get_arg_value(arguments, i, &value, call.error);
        if (i == PARAMETER_PATH) {
            read_paths(table, call, value);
        } else if (!is_null_value(value)) {
            read_option(table, call, i, value);
        }
        duck.value_destroy(&value);
    }
    return !duck_has_failed(call);
}

/* ---- columns ------------------------------------------------------------- */

/*
 * Whether the first row group has timestamps finer than a microsecond. Errors
 * are left to the scan, which may not need this row group.
 */
static bool starts_with_nanoseconds(const struct qres_dataset *dataset,
                                    const char *name) {
    const char *const names[] = {name, NULL};
    const struct qres_query query = {.names = names};
    const struct qres_batch *batch;
    struct qres_scan *scan;
    bool is_finer = false;

    if (qres_scan_open(dataset, &query, &scan, NULL) != QRES_OK) {
        return false;
    }
    if (qres_scan_next(scan, &batch, NULL) == QRES_OK &&
        batch->row_count != 0) {
        const int64_t *times = batch->cells[0].values;

        for (uint64_t i = 0; i < batch->row_count && !is_finer; i++) {
            is_finer = times[i] % 1000 != 0 && times[i] != INT64_MIN;
        }
    }
    qres_scan_close(scan);
    return is_finer;
}

static bool has_label(const struct duck_table *table, const char *label) {
    for (size_t i = 0; i < table->column_count; i++) {
        if (table->columns[i].label != NULL &&
            strcasecmp(table->columns[i].label, label) == 0) {
            return true;
        }
    }
    return false;
}

/* SQL ignores case, so "t" after "T" becomes "t_1", as it does in Parquet. */
static char *make_label(const struct duck_table *table, struct duck_call call,
                        const char *name) {
    char *label = duck_calloc(call, strlen(name) + SUFFIX_SIZE, 1);
    char *end;

    if (label == NULL) {
        return NULL;
    }
    end = stpcpy(label, name);
    (void)duck_str_repair(label);
    for (size_t number = 1; has_label(table, label); number++) {
        (void)snprintf(end, SUFFIX_SIZE, "_%zu", number);
    }
    return label;
}

static void declare_column(const struct duck_column *column,
                           struct duck_call call, const char *name,
                           duck_info result) {
    const int32_t numbers[] = {column->precision, column->scale};
    size_t count = column->type == DUCK_TYPE_DECIMAL ? 2 : 0;
    duck_value parameters[2] = {NULL, NULL};
    duck_factory factory = NULL;
    duck_logical_type type = NULL;

    duck.context_get_factory(call.context, &factory, call.error);
    for (size_t i = 0; i < count; i++) {
        duck.value_create_int(factory, numbers[i], &parameters[i], call.error);
    }
    if (name != NULL && duck.factory_create_type_from_id(
                            factory, column->type, NULL, parameters, count,
                            &type, call.error) == 0) {
        struct duck_str label = duck_str_of(name);

        duck.bind_add_result_column(result, &label, type, call.error);
    }
    for (size_t i = 0; i < count; i++) {
        duck.value_destroy(&parameters[i]);
    }
    duck.logical_type_destroy(&type);
}

static void declare_columns(struct duck_table *table, struct duck_call call,
                            duck_info result) {
    const struct qres_dataset_info *info =
        qres_dataset_describe(table->dataset);
    const struct duck_column filename = {.type = DUCK_TYPE_VARCHAR};

    if (info->field_count == 0) {
        duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                  "%s: the table has no columns", info->paths[0]);
    }
    table->columns =
        duck_calloc(call, info->field_count, sizeof *table->columns);
    if (table->columns == NULL) {
        return;
    }
    for (size_t i = 0; i < info->field_count; i++) {
        const struct qres_field *field = &info->fields[i];
        struct duck_column *column = &table->columns[table->column_count++];
        bool keeps_ns = field->kind == QRES_TIME &&
                        info->types[i].time_unit == QRES_TIME_UNIT_NONE &&
                        (table->has_nanoseconds ||
                         starts_with_nanoseconds(table->dataset, field->name));

        *column = duck_column_of(field, &info->types[i], keeps_ns);
        column->name = duck_strdup(call, duck_str_of(field->name));
        column->label = make_label(table, call, field->name);
        declare_column(column, call, column->label, result);
    }
    if (table->has_filename && has_label(table, "filename")) {
        duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                  "read_qres: the table already has a column \"filename\"; "
                  "remove filename=true");
    } else if (table->has_filename) {
        declare_column(&filename, call, "filename", result);
    }
    /* Not exact: a prepared statement may find more rows later. */
    duck.bind_set_cardinality(result, info->row_count, false, call.error);
}

/* Opening a scan reports doubts about the range. Errors are left to later. */
static void check_time_range(const struct duck_table *table,
                             struct duck_call call) {
    static const char *const no_names[] = {NULL};
    const struct qres_query query = {.names = no_names,
                                     .start = table->texts[PARAMETER_START],
                                     .stop = table->texts[PARAMETER_STOP]};
    struct qres_scan *scan = NULL;

    if (query.start != NULL || query.stop != NULL) {
        duck_notices_route(&call);
        (void)qres_scan_open(table->dataset, &query, &scan, NULL);
        duck_notices_route(NULL);
        qres_scan_close(scan);
    }
}

void duck_on_bind(duck_info arguments, duck_info result, duck_context context,
                  duck_error *error) {
    const struct duck_call call = {context, error};
    struct duck_table *table = duck_calloc(call, 1, sizeof *table);
    struct duck_opaque owner = {table, free_table, NULL};

    if (table == NULL ||
        duck.function_bind_set_bind_data(arguments, &owner, error) != 0) {
        free(table);
        return;
    }
    if (read_arguments(table, call, arguments)) {
        table->dataset = duck_table_open(table, call);
    }
    if (table->dataset != NULL) {
        declare_columns(table, call, result);
        check_time_range(table, call);
    }
    table->is_bound = true;
}
