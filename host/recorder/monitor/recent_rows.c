/*
 * recent_rows.c: reads the last stored rows of a stream.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 5.
 */
#include "behaviour_table.h"

#include <stdlib.h>

#include "day_reader.h"
#include "day_files.h"
#include "series_scan.h"
#include "row_time.h"

#define TABLE_ROW_COUNT  4096
#define WINDOW_MIN_S     10
#define SCAN_MEMORY_SIZE ((size_t)4 << 20)
#define TABLE_DAY_COUNT  31

static int64_t find_start_s(const struct recent_rows *request) {
    return request->end_s -
           (request->span_s != 0 ? request->span_s : ALERT_EXPIRY_S);
}

/* ---- series ------------------------------------------------------------- */

/* The time that has about `row_count` rows, if they arrived evenly. */
static int64_t choose_window(const struct recent_rows *request,
                             const struct segment_list *list) {
    int64_t from_s = request->end_s - ALERT_EXPIRY_S;
    int64_t first_s = INT64_MAX;
    int64_t end_s = 0;
    double rows = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct segment *segment = &list->segments[i];
        int64_t begins_s = segment_day_start(segment->first_day);
        int64_t ends_s = segment_day_start(segment->last_day) + QUERY_DAY_S;

        if (ends_s > from_s && begins_s <= request->end_s) {
            rows += (double)(segment->end_sequence - segment->first_sequence);
            first_s = begins_s < first_s ? begins_s : first_s;
            end_s = ends_s > end_s ? ends_s : end_s;
        }
    }
    if (rows <= (double)request->row_count) {
        return ALERT_EXPIRY_S;
    }
    return WINDOW_MIN_S + (int64_t)((double)(end_s - first_s) *
                                    (double)request->row_count / rows);
}

static bool skip_damage(void *context, const char *reason) {
    (void)context;
    (void)reason; /* the hourly sensor check reports it */
    return true;
}

/* Returns 0, or the `end_s` with which to retry for a stream that has ended. */
static int64_t visit_recent_series(const struct recent_rows *request) {
    static const struct name_table no_fields;
    struct series_filter filter = {
        .from_ns = find_start_s(request) * SERIES_SECOND_NS,
        .to_ns = request->end_s * SERIES_SECOND_NS,
        .fields = request->has_fields ? NULL : &no_fields,
        .on_damage = skip_damage,
        .memory_max = SCAN_MEMORY_SIZE};
    const struct series_row *row;
    struct fault fault = {0};
    struct series_scan *scan;
    int64_t window_s;
    int64_t last_s;

    if (series_scan_open(&scan, request->state, request->stream, &filter,
                         &fault) != QRES_OK) {
        return 0;
    }
    last_s = series_seconds(scan->schema.last_ns);
    if (request->has_fields && request->span_s == 0 && last_s > 0 &&
        last_s < request->end_s - QUERY_DAY_S) {
        series_scan_close(scan);
        return last_s + 1;
    }
    window_s = choose_window(request, &scan->snapshot->list);
    if (window_s < ALERT_EXPIRY_S && request->span_s == 0) {
        int64_t last_ns = scan->schema.last_ns;

        scan->filter.from_ns =
            ns_add(last_ns < filter.to_ns ? last_ns : filter.to_ns,
                   -window_s * SERIES_SECOND_NS);
    }
    while (series_scan_next(scan, &row, &fault) == QRES_OK && row != NULL) {
        request->put(request->context, row, false);
    }
    series_scan_close(scan);
    return 0;
}

/* ---- tables ------------------------------------------------------------- */

/* `fields` has room for each column of the file. */
static void put_table_row(const struct recent_rows *request,
                          const struct day_reader *reader,
                          struct series_field *fields) {
    const struct day_file *file = reader->file;
    struct series_row row = {.time_ns = reader->clock.previous.utc_ns,
                             .key = qres_cell_of(""),
                             .fields = fields};
    struct qres_cell line = reader->line;
    struct qres_cell cell;

    for (size_t i = 0; fields != NULL && i < file->columns.count &&
                       qres_row_next_cell(&line, ',', &cell);
         i++) {
        if (i != 0) {
            fields[row.field_count++] = (struct series_field){
                qres_buffer_view(&file->columns.items[i].name),
                behaviour_value_of_cell(cell)};
        }
    }
    request->put(request->context, &row, true);
}

static void visit_recent_day(const struct recent_rows *request,
                             const char *path, uint64_t first_row,
                             const struct time_zone *zone) {
    const struct day_selection selection = {.is_time_only =
                                                !request->has_fields,
                                            .is_typed = !request->has_fields,
                                            .first_row = first_row};
    struct day_file file = {.path = path, .zone = zone};
    struct series_field *fields = NULL;
    struct day_reader reader;

    if (request->has_fields && day_file_describe(&file, false) &&
        file.columns.count != 0) {
        fields = calloc(file.columns.count, sizeof *fields);
    }
    (void)day_reader_open(&reader, &file, selection);
    while (day_reader_next(&reader)) {
        if (reader.has_time) {
            put_table_row(request, &reader, fields);
        }
    }
    day_reader_close(&reader);
    day_file_free(&file);
    free(fields);
}

static void visit_recent_table(const struct recent_rows *request) {
    char first_day[ARCHIVE_DAY_SIZE];
    char last_day[ARCHIVE_DAY_SIZE];
    struct time_zone *zone = NULL;
    struct fault ignored = {0};
    struct archive_list days;
    uint64_t wanted = request->table_row_count != 0 ? request->table_row_count
                                                    : TABLE_ROW_COUNT;
    uint64_t total = 0;
    size_t first;

    archive_day_of(
        request->has_fields && request->span_s == 0 ? 0 : find_start_s(request),
        first_day);
    archive_day_of(request->end_s, last_day);
    if (archive_list(&days, request->state, request->stream, first_day,
                     last_day, &ignored) != QRES_OK) {
        return;
    }
    (void)query_time_zone(&zone, request->state, request->stream, &ignored);
    for (first = request->span_s != 0 ? 0 : days.count;
         first > 0 && total < wanted && days.count - first < TABLE_DAY_COUNT;
         first--) {
        uint64_t rows = 0;

        (void)archive_count(days.paths[first - 1], &rows, &ignored);
        total += rows;
    }
    for (size_t i = first; i < days.count; i++) {
        bool is_partial = i == first && total > wanted;

        visit_recent_day(request, days.paths[i],
                         is_partial ? total - wanted : 0, zone);
    }
    time_zone_close(zone);
    archive_list_free(&days);
}

void recent_rows_visit(const struct recent_rows *request) {
    struct recent_rows earlier = *request;

    if (!request->skips_tables) {
        visit_recent_table(request);
    }
    earlier.end_s = visit_recent_series(request);
    if (earlier.end_s > 0) {
        (void)visit_recent_series(&earlier);
    }
}
