/*
 * archive_query.c: merges the rows of a query in time order.
 *
 * Module: query/engine. The series of the last part drive the merge, because
 * they come in time order. All other rows pass through a priority queue: series
 * rows at once, and table rows when the merge reaches their row group.
 */
#include "query_engine_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "row_delivery.h"

#include "archive_query.h"
#include "open_file.h"
#include "row_time.h"
#include "series_scan.h"
#include "store_row.h"
#include "text_csv.h"

/* In the origin of a table row: its time is that of the row before it. */
#define DAY_ROW_TIMELESS (UINT32_C(1) << 31)

bool query_report_damage(struct archive_query *query,
                         const struct qres_error *error) {
    if (query->damage_result == QRES_OK) {
        query->damage_result = error->code;
    }
    /* The caller may react differently once it has received rows. */
    return query_writer_flush(&query->writer) == QRES_OK &&
           query->request.on_damage(query->request.context, error);
}

/* ---- one row ------------------------------------------------------------ */

static int begin_cells(struct archive_query *query,
                       const struct query_part *part) {
    const struct query_cell cell = {
        .column = query->measurement_column,
        .value = value_of_text(qres_cell_of(part->measurement))};

    query->cells.count = 0;
    return part->measurement[0] != '\0' ? ARRAY_PUSH(&query->cells, cell)
                                        : QRES_OK;
}

static int write_cells(struct archive_query *query, int64_t time_ns) {
    const struct query_cell *cells = query->cells.items;
    size_t count = query->cells.count;
    bool is_wanted = !query_columns_need_value(&query->columns);
    int result = QRES_OK;

    for (size_t i = 0; i < count && !is_wanted; i++) {
        is_wanted = query_columns_is_value(&query->columns, cells[i].column);
    }
    if (is_wanted) {
        result = query_conditions_match(query, &is_wanted);
    }
    return result == QRES_OK && is_wanted
               ? query_writer_row(&query->writer, time_ns, cells, count)
               : result;
}

/* The surplus cells of a malformed row are dropped. */
static int write_table_row(struct archive_query *query,
                           const struct queued_row *row,
                           struct qres_cell line) {
    const struct query_day *day =
        &query->days.items[row->origin & ~DAY_ROW_TIMELESS];
    const struct u32_array *selected = &day->selection.columns;
    struct query_cell cell = {.value.type = SERIES_STRING};

    if (day->is_prefix && query->request.form == QRES_CSV &&
        !query->request.escapes_formulas && query->request.where_count == 0 &&
        day->part == 0) {
        return query_writer_line(&query->writer, line,
                                 (uint32_t)selected->count);
    }
    RETURN_IF_ERROR(begin_cells(query, &query->parts.items[day->part]));
    for (size_t i = 0; i < selected->count &&
                       qres_row_next_cell(&line, ',', &cell.value.text);
         i++) {
        cell.column = day->file.columns.items[selected->items[i]].column;
        cell.format = &day->file.columns.items[selected->items[i]].format;
        RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    }
    return write_cells(query, (row->origin & DAY_ROW_TIMELESS) != 0
                                  ? INT64_MIN
                                  : row->time_ns);
}

static int write_series_row(struct archive_query *query, int64_t time_ns,
                            struct qres_cell rest) {
    query->cells.count = 0;
    while (rest.size != 0) {
        struct packed_value head;
        struct query_cell cell = {0};

        memcpy(&head, rest.text, sizeof head);
        rest = qres_cell_after(rest, sizeof head);
        cell.column = head.field;
        cell.value = value_unpack(&head, rest.text);
        if (head.type == SERIES_STRING) {
            rest = qres_cell_after(rest, cell.value.text.size);
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&query->cells, cell));
    }
    return write_cells(query, time_ns);
}

/* ---- the merge ---------------------------------------------------------- */

static int queue_table_rows(struct archive_query *query, uint32_t day) {
    struct day_reader *reader = &query->reader;
    const struct query_instant *time = &reader->clock.previous;

    while (day_reader_row(reader)) {
        const struct queued_row row = {
            .time_ns = time->utc_ns,
            .origin = day | (reader->has_time ? 0 : DAY_ROW_TIMELESS),
            .size = (uint32_t)reader->line.size};

        if (query_range_overlaps(&query->range, *time, *time)) {
            RETURN_IF_ERROR(row_queue_add(&query->queue, row, reader->line.text,
                                          query->fault));
        } else {
            query->timeless_rows += !reader->has_time;
        }
    }
    return QRES_OK;
}

/* Compaction may have changed the row groups since the steps were planned. */
static int load_table_rows(struct archive_query *query) {
    const struct query_step *step = &query->steps.items[query->next_step];
    struct query_day *day = &query->days.items[step->day];
    struct day_reader *reader = &query->reader;
    struct qres_error error = {0};
    int result;

    if (step->end_row <= day->selection.end_row) {
        if (reader->file == NULL) {
            (void)day_reader_open(reader, &day->file, day->selection);
            reader->clock.previous = day->before;
        }
        while (reader->printer.group_row < step->end_row &&
               day_reader_group(reader)) {
            RETURN_IF_ERROR(queue_table_rows(query, step->day));
        }
        if (reader->fault.result == QRES_OK) {
            query->next_step++;
            return QRES_OK;
        }
    }
    while (query->steps.items[query->next_step++].end_row != UINT64_MAX) {
    }
    day_reader_close(reader);
    day_file_close(&day->file);
    result = files_fail(day->file.path, &day->file.damage, &error);
    return result == QRES_OK || query_report_damage(query, &error) ? QRES_OK
                                                                   : result;
}

static int write_queued(struct archive_query *query,
                        const struct queued_row *row, const uint8_t *bytes) {
    const struct qres_cell text = {bytes, row->size};
    int result = row->rank == 0 ? write_table_row(query, row, text)
                                : write_series_row(query, row->time_ns, text);

    return result == QRES_OK ? row_queue_pop(&query->queue, query->fault)
                             : fault_code(query->fault, result);
}

/* Writes all table rows and queued rows up to and including a time. */
static int write_until(struct archive_query *query, int64_t time_ns) {
    int result = QRES_OK;

    while (result == QRES_OK) {
        const uint8_t *bytes = NULL;
        const struct queued_row *row = row_queue_peek(&query->queue, &bytes);
        bool is_due = row != NULL && row->time_ns <= time_ns;
        const struct query_step *step =
            query->next_step < query->steps.count
                ? &query->steps.items[query->next_step]
                : NULL;

        if (step != NULL && step->floor_ns <= time_ns &&
            (!is_due || step->floor_ns < row->time_ns ||
             (step->floor_ns == row->time_ns && row->rank != 0))) {
            result = load_table_rows(query);
        } else if (is_due) {
            result = write_queued(query, row, bytes);
        } else {
            break;
        }
    }
    return result;
}

/* The bytes of a string follow its packed value. */
static int queue_cells(struct archive_query *query, int64_t time_ns) {
    struct queued_row row = {.time_ns = time_ns, .rank = 1};

    query->room.size = 0;
    for (size_t i = 0; i < query->cells.count; i++) {
        const struct series_value *value = &query->cells.items[i].value;
        const struct packed_value head =
            value_pack(query->cells.items[i].column, value, 0);

        RETURN_IF_ERROR(qres_buffer_put(&query->room, &head, sizeof head));
        if (value->type == SERIES_STRING) {
            RETURN_IF_ERROR(qres_buffer_put(&query->room, value->text.text,
                                            value->text.size));
        }
    }
    row.size = (uint32_t)query->room.size;
    return row_queue_add(&query->queue, row, query->room.data, query->fault);
}

/* The context for the series rows of one part. */
struct part_rows {
    struct archive_query *query;
    struct query_part *part;
    bool is_last;
};

static int merge_series_row(void *context, const struct series_row *row,
                            struct fault *fault) {
    const struct part_rows *rows = context;
    struct archive_query *query = rows->query;

    RETURN_IF_ERROR(rows->is_last ? write_until(query, row->time_ns) : QRES_OK);
    if (begin_cells(query, rows->part) != QRES_OK ||
        query_series_cells(query, rows->part, row) != QRES_OK) {
        return fault_memory(fault);
    }
    return fault_code(fault, rows->is_last ? write_cells(query, row->time_ns)
                                           : queue_cells(query, row->time_ns));
}

static int merge(struct archive_query *query) {
    size_t end = query->parts.count;

    while (end != 0 && !query->parts.items[end - 1].is_in_range) {
        end--;
    }
    for (size_t i = 0; i < end; i++) {
        struct part_rows rows = {query, &query->parts.items[i], i + 1 == end};

        if (rows.part->is_in_range) {
            RETURN_IF_ERROR(
                query_series_read(query, rows.part, merge_series_row, &rows));
        }
    }
    return write_until(query, INT64_MAX);
}

/* ---- the query ---------------------------------------------------------- */

int archive_query_open(struct archive_query **query,
                       const struct query_request *request,
                       const char **parameter, struct fault *fault) {
    QRES_ASSERT(request->write != NULL && request->on_damage != NULL);
    QRES_ASSERT(request->from == NULL || request->last_s == 0);
    (void)row_delivery_sync(request->state, &(struct fault){0});
    *query = malloc(sizeof **query);
    if (*query == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    **query = (struct archive_query){.request = *request,
                                     .measurement_column = QUERY_NO_COLUMN,
                                     .last_series_ns = INT64_MIN,
                                     .fault = fault};
    return fault_code(fault, query_plan(*query, parameter));
}

int archive_query_run(struct archive_query *query, struct query_counts *counts,
                      struct fault *fault) {
    struct query_writer *writer = &query->writer;
    int result;

    query->fault = fault;
    *writer = (struct query_writer){.columns = &query->columns,
                                    .form = query->request.form,
                                    .escapes_formulas =
                                        query->request.escapes_formulas,
                                    .time_digits = query->time_digits,
                                    .write = query->request.write,
                                    .context = query->request.context,
                                    .fault = fault};
    result = query_writer_open(writer);
    if (result == QRES_OK) {
        result = merge(query);
    }
    if (result == QRES_OK && query->has_columns &&
        (query->damage_result == QRES_OK || writer->row_count != 0)) {
        result = query_writer_finish(writer);
    }
    *counts = (struct query_counts){writer->row_count, query->timeless_rows};
    return result != QRES_OK ? result : query->damage_result;
}

bool archive_query_latest(const struct archive_query *query, char *out,
                          size_t size) {
    char printed[BATCH_TEXT_SIZE];
    struct query_latest latest;
    struct qres_cell text;

    query_time_latest(&latest, query->request.state,
                      query->parts.items[0].stream);
    text = (struct qres_cell){latest.text.data, latest.text.size};
    if (query->last_series_ns != INT64_MIN &&
        (latest.format[0] == '\0' ||
         qres_moment_utc(&latest.moment) < query->last_series_ns)) {
        text = (struct qres_cell){
            (const uint8_t *)printed,
            query_print_time(query->last_series_ns, 0, printed)};
    }
    if (text.size != 0) {
        (void)snprintf(out, size, "%.*s", (int)text.size,
                       (const char *)text.text);
    }
    qres_buffer_free(&latest.text);
    return text.size != 0;
}

static void free_part(struct query_part *part) {
    time_zone_close(part->zone);
    archive_list_free(&part->files);
    series_scan_close(part->scan);
    ARRAY_FREE(&part->columns);
}

void archive_query_close(struct archive_query *query) {
    if (query == NULL) {
        return;
    }
    series_log_free(&query->log);
    summary_free(&query->hours_schema);
    query_writer_close(&query->writer);
    row_queue_free(&query->queue);
    day_reader_close(&query->reader);
    for (size_t i = 0; i < query->days.count; i++) {
        day_file_free(&query->days.items[i].file);
        ARRAY_FREE(&query->days.items[i].selection.columns);
    }
    ARRAY_FREE(&query->days);
    ARRAY_FREE(&query->steps);
    query_columns_free(&query->columns);
    for (size_t i = 0; i < query->parts.count; i++) {
        free_part(&query->parts.items[i]);
    }
    ARRAY_FREE(&query->cells);
    ARRAY_FREE(&query->texts);
    qres_buffer_free(&query->room);
    ARRAY_FREE(&query->parts);
    free(query);
}
