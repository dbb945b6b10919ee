/*
 * day_scan.c: the rows of a daily file as typed values.
 *
 * Module: engine.
 */
#include "day_scan.h"

#include <stdlib.h>
#include <unistd.h>

#include "day_rows.h"
#include "rollup_list.h"
#include "value_math.h"

struct scanned_day {
    struct query_range range;
    struct day_rows rows;
    struct query_columns columns;
    struct row_queue queue;
    struct qres_buffer cells;
    struct series_value *values; /* [requested fields] */
    uint32_t *fields;            /* [columns.count] numbers, or NAME_NONE */
    struct qres_buffer *strings; /* [columns.count] */
};

static int report_damage(const struct day_file *file, struct fault *fault) {
    return file == NULL || file->damage.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, file->damage.result, "%s: %s",
                           strrchr(file->path, '/') + 1, file->damage.reason);
}

static bool is_deleted(const struct day_file *file) {
    bool has_tail;

    if (file->is_open) {
        return false;
    }
    (void)rollup_of_day(file->path, &has_tail);
    return !has_tail && access(file->path, F_OK) != 0;
}

static int open_day(struct scanned_day *day, struct day_file file,
                    struct ns_range range, struct fault *fault) {
    *day = (struct scanned_day){
        .range = {{range.first, true}, {ns_add(range.last, 1), true}},
        .rows = {.range = &day->range, .with_types = true}};
    if (day_rows_add(&day->rows, file) != QRES_OK ||
        query_columns_open(&day->columns) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (is_deleted(day_rows_file(&day->rows, 0))) {
        return fault_set(fault, QRES_E_FOUND, "%s: no such file", file.path);
    }
    query_columns_next_source(&day->columns);
    query_columns_name_time(&day->columns, qres_cell_of("time"),
                            qres_cell_of(""));
    if (day_rows_add_columns(day_rows_file(&day->rows, 0), &day->columns) !=
        QRES_OK) {
        return QRES_E_MEMORY;
    }
    day_rows_begin(&day->rows);
    return query_columns_finish(&day->columns, NULL, "", fault);
}

static void close_day(struct scanned_day *day) {
    for (uint32_t i = 0; day->strings != NULL && i < day->columns.count; i++) {
        qres_buffer_free(&day->strings[i]);
    }
    free(day->strings);
    free(day->fields);
    free(day->values);
    qres_buffer_free(&day->cells);
    row_queue_free(&day->queue);
    query_columns_free(&day->columns);
    day_rows_free(&day->rows);
}

static struct qres_cell title_of(const struct query_column *column) {
    return (struct qres_cell){column->title.data, column->title.size};
}

int day_scan_fields(const char *path, struct segment_summary *schema,
                    struct fault *fault) {
    struct scanned_day day;
    int result =
        open_day(&day, (struct day_file){.path = path}, ALL_TIME, fault);

    if (result == QRES_OK && day.columns.count == 1) {
        result = report_damage(day_rows_file(&day.rows, 0), fault);
    }
    for (uint32_t i = 1; i < day.columns.count && result == QRES_OK; i++) {
        const struct query_column *column = &day.columns.of[i];
        uint32_t field = summary_add_field(schema, title_of(column));
        unsigned type = (column->types & NUMERIC_TYPES) != 0 ? SERIES_FLOAT
                        : column->types == 1u << SERIES_NULL ? SERIES_NULL
                                                             : SERIES_STRING;

        if (field == NAME_NONE) {
            result = QRES_E_MEMORY;
        } else {
            summary_field(schema, field)->counts[type]++;
        }
    }
    close_day(&day);
    return result;
}

/* ---- rows --------------------------------------------------------------- */

static int parse_row(struct scanned_day *day, struct qres_cell line,
                     uint32_t field_count) {
    const struct query_cell *cells;
    int result;

    day->cells.size = 0;
    result = day_rows_cells(day_rows_file(&day->rows, 0), &day->columns, line,
                            &day->cells);
    cells = (const void *)day->cells.data;
    memset(day->values, 0, field_count * sizeof *day->values);
    for (size_t i = 1; i < day->cells.size / sizeof *cells && result == QRES_OK;
         i++) {
        uint32_t column = cells[i].column;

        result = query_cell_value(&cells[i], &day->strings[column],
                                  &day->values[day->fields[column]]);
    }
    return result;
}

static int select_columns(struct scanned_day *day,
                          const struct name_table *fields) {
    day->values = calloc((size_t)fields->count + 1, sizeof *day->values);
    day->fields = calloc(day->columns.count, sizeof *day->fields);
    day->strings = calloc(day->columns.count, sizeof *day->strings);
    if (day->values == NULL || day->fields == NULL || day->strings == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 1; i < day->columns.count; i++) {
        day->fields[i] = name_table_find(fields, title_of(&day->columns.of[i]));
        day->columns.of[i].is_needed = day->fields[i] != NAME_NONE;
    }
    return QRES_OK;
}

static int pass_group(struct scanned_day *day, const struct time_ranges *times,
                      const struct row_request *request) {
    struct fault *fault = &request->control->fault;
    const struct day_file *damaged;
    const struct queued_row *row;
    const uint8_t *bytes;
    int result =
        day_rows_load(&day->rows, &day->columns, &day->queue, &damaged, fault);

    while (result == QRES_OK &&
           (row = row_queue_peek(&day->queue, &bytes)) != NULL) {
        struct ns_range same;

        if (time_ranges_find(times, row->time_ns, &same)) {
            result = parse_row(day, (struct qres_cell){bytes, row->size},
                               request->fields->count);
            if (result == QRES_OK) {
                result = request->sink->put_row(request->sink, row->time_ns,
                                                day->values);
            }
        }
        if (result == QRES_OK) {
            result = row_queue_pop(&day->queue, fault);
        }
    }
    return result == QRES_OK ? report_damage(damaged, fault) : result;
}

int day_scan(const char *path, const struct time_zone *zone,
             const struct time_ranges *times,
             const struct row_request *request) {
    struct scanned_day day;
    bool is_wanted = false;
    int result =
        request->sink->select_key(request->sink, qres_cell_of(""), &is_wanted);

    if (result != QRES_OK || !is_wanted) {
        return result;
    }
    result = open_day(&day, (struct day_file){.path = path, .zone = zone},
                      time_ranges_span(times), &request->control->fault);
    if (result == QRES_OK) {
        result = select_columns(&day, request->fields);
    }
    while (result == QRES_OK && day_rows_has_more(&day.rows)) {
        result = pass_group(&day, times, request);
    }
    close_day(&day);
    return result == QRES_OK ? query_control_check(request->control) : result;
}
