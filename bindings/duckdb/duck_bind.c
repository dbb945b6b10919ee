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

const struct duck_declaration duck_parameters[PARAMETER_COUNT] = {
    [PARAMETER_PATH] = {"path", DUCK_TYPE_ANY},
    [PARAMETER_START] = {"start", DUCK_TYPE_ANY},
    [PARAMETER_STOP] = {"stop", DUCK_TYPE_ANY},
    [PARAMETER_TIME] = {"time", DUCK_TYPE_VARCHAR},
    [PARAMETER_TIME_FORMAT] = {"time_format", DUCK_TYPE_VARCHAR},
    [PARAMETER_PRIOR] = {"prior", DUCK_TYPE_VARCHAR},
    [PARAMETER_FILENAME] = {"filename", DUCK_TYPE_ANY},
    [PARAMETER_NANOSECONDS] = {"nanoseconds", DUCK_TYPE_BOOLEAN},
    [PARAMETER_HIVE_PARTITIONING] = {"hive_partitioning", DUCK_TYPE_BOOLEAN},
    [PARAMETER_PARTIAL] = {"partial", DUCK_TYPE_BOOLEAN},
    [PARAMETER_AGGREGATE] = {"aggregate", DUCK_TYPE_VARCHAR},
    [PARAMETER_COLUMN_TYPES] = {"column_types", DUCK_TYPE_VARCHAR}};

void duck_table_free(void *state) {
    struct duck_table *table = state;

    duck_source_close(table->source);
    for (size_t i = 0; table->paths != NULL && table->paths[i] != NULL; i++) {
        free(table->paths[i]);
    }
    for (size_t i = 0; i < PARAMETER_COUNT; i++) {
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

bool duck_table_has_flag(const struct duck_table *table,
                         enum duck_parameter parameter) {
    return table->texts[parameter] != NULL &&
           strcmp(table->texts[parameter], "true") == 0;
}

static bool read_text(struct duck_call call, duck_value value, char **text) {
    *text = call.api->value_text(call, value);
    return *text != NULL &&
           (**text != '\0' || duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                                        "read_qres: an argument is empty"));
}

static bool read_path(struct duck_call call, duck_value value, bool allows_url,
                      char **path) {
    if (call.api->value_type(value) != DUCK_TYPE_VARCHAR) {
        return duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                         "read_qres: expected a path or a list of paths, such "
                         "as 'logs/*.qres'");
    }
    return read_text(call, value, path) &&
           ((allows_url && duck_path_is_url(*path)) ||
            duck_path_expand(call, path));
}

static void read_paths(struct duck_table *table, struct duck_call call,
                       duck_value value) {
    uint64_t count = 0;

    if (call.api->value_type(value) == DUCK_TYPE_LIST) {
        count = call.api->list_size(value);
    }
    table->paths = duck_calloc(call, count + 2, sizeof *table->paths);
    if (table->paths == NULL) {
        return;
    }
    if (count == 0) {
        read_path(call, value, call.api->reads_urls, table->paths);
    }
    for (uint64_t i = 0; i < count && !duck_has_failed(call); i++) {
        duck_value item = call.api->list_item(value, i);

        read_path(call, item, call.api->reads_urls, &table->paths[i]);
        call.api->free_value(item);
    }
}

static bool read_aggregate(struct duck_table *table, struct duck_call call) {
    static const char *const names[] = {[DATASET_MIN] = "min",
                                        [DATASET_MAX] = "max",
                                        [DATASET_MIN_MAX] = "minmax",
                                        [DATASET_COUNT] = "count"};
    const char *text = table->texts[PARAMETER_AGGREGATE];

    if (text == NULL) {
        return true;
    }
    for (enum dataset_aggregate i = DATASET_MIN; i <= DATASET_COUNT; i++) {
        if (strcasecmp(text, names[i]) == 0) {
            table->aggregate = i;
            return true;
        }
    }
    return duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                     "read_qres: invalid aggregate '%s'; expected 'min', "
                     "'max', 'minmax' or 'count'",
                     text);
}

static bool read_arguments(struct duck_table *table, struct duck_call call,
                           duck_info arguments) {
    for (enum duck_parameter i = PARAMETER_PATH;
         i < PARAMETER_COUNT && !duck_has_failed(call); i++) {
        duck_value value = call.api->get_argument(arguments, i);
        bool is_given = call.api->value_type(value) != DUCK_TYPE_SQLNULL;

        if (i == PARAMETER_PATH) {
            read_paths(table, call, value);
        } else if (is_given && i == PARAMETER_PRIOR) {
            read_path(call, value, false, &table->texts[i]);
        } else if (is_given) {
            read_text(call, value, &table->texts[i]);
        }
        call.api->free_value(value);
    }
    return !duck_has_failed(call) && read_aggregate(table, call);
}

/* ---- columns ------------------------------------------------------------- */

/*
 * Whether the first row group has timestamps finer than a microsecond. Errors
 * are left to the scan, which may not need this row group.
 */
static bool starts_with_nanoseconds(const struct qres_dataset *dataset,
                                    uint32_t field) {
    const char *const names[] = {
        qres_dataset_describe(dataset)->fields[field].name, NULL};
    const struct qres_query query = {.names = names};
    const struct qres_batch *batch;
    struct qres_scan *scan;
    bool is_finer = false;

    if (dataset_starts_in_microseconds(dataset, field) ||
        qres_scan_open(dataset, &query, &scan, NULL) != QRES_OK) {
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
    end = label + strlen(name);
    memcpy(label, name, strlen(name) + 1);
    (void)duck_str_repair(label);
    for (size_t number = 1; has_label(table, label); number++) {
        (void)snprintf(end, SUFFIX_SIZE, "_%zu", number);
    }
    return label;
}

static void declare_columns(struct duck_table *table, struct duck_call call,
                            duck_info result) {
    const struct qres_dataset *dataset = table->source->dataset;
    const struct qres_dataset_info *info = qres_dataset_describe(dataset);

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
                        (duck_table_has_flag(table, PARAMETER_NANOSECONDS) ||
                         starts_with_nanoseconds(dataset, (uint32_t)i));

        *column = duck_column_of(table, field, &info->types[i], keeps_ns);
        column->name = duck_strdup(call, duck_str_of(field->name));
        column->label = make_label(table, call, field->name);
        if (column->label != NULL) {
            call.api->declare_column(call, result, column);
        }
    }
}

bool duck_table_bind(struct duck_table *table, struct duck_call call,
                     duck_info arguments, duck_info result) {
    if (read_arguments(table, call, arguments)) {
        table->source = duck_source_open(table, call);
    }
    if (table->source != NULL) {
        declare_columns(table, call, result);
    }
    table->is_bound = true;
    return !duck_has_failed(call);
}
