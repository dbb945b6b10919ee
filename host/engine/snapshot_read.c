/*
 * snapshot_read.c: reads a snapshot from rows and rollups, in the requested
 * order.
 *
 * Module: engine. An ordered read sorts one period at a time, and adapts the
 * length of the periods so that their rows fit in memory.
 */
#include "day_scan.h"
#include "hour_rollup.h"
#include "row_sorter.h"
#include "stream_snapshot.h"

#define PERIOD_SIZE       ((double)ROW_QUEUE_BUDGET * 0.75) /* bytes of rows */
#define PERIOD_GROWTH_MAX 8.0

/* The parts of a time range that rollups and rows answer. */
struct read_plan {
    struct time_ranges hours;
    struct time_ranges rows;
};

static void free_plan(struct read_plan *plan) {
    time_ranges_free(&plan->hours);
    time_ranges_free(&plan->rows);
}

static bool accepts_rollups(const struct row_request *request) {
    for (uint32_t i = 0; i < request->fields->count; i++) {
        if (name_table_at(request->fields, i).size > ROLLUP_NAME_MAX) {
            return false;
        }
    }
    return request->rollup_parts != 0;
}

/* An hour needs rows if the log, or a segment without a rollup, overlaps it. */
static int read_series(struct stream_snapshot *snapshot, struct ns_range range,
                       struct ns_range hours, bool is_descending,
                       const struct row_request *request) {
    const struct series_sources *series = &snapshot->series;
    struct time_ranges unsummarised = {0};
    struct read_plan plan = {0};
    int result;

    time_ranges_add_parts(&unsummarised, hours, &snapshot->logged_hours, true);
    for (size_t i = 0; i < series->count; i++) {
        if (snapshot->rollups[i].path == NULL) {
            time_ranges_add(&unsummarised, ns_range_outer_hours(segment_times(
                                               &series->readers[i])));
        }
    }
    time_ranges_add_parts(&plan.hours, hours, &unsummarised, false);
    time_ranges_add_parts(&plan.rows, range, &plan.hours, false);
    result = plan.rows.lacks_memory ? QRES_E_MEMORY : QRES_OK;
    for (size_t i = 0; i < series->count && result == QRES_OK; i++) {
        if (snapshot->rollups[i].path != NULL && plan.hours.list.size != 0) {
            result =
                hour_rollup_scan(&snapshot->rollups[i], &plan.hours, request);
        }
    }
    if (result == QRES_OK) {
        result = segment_scan(series, &plan.rows, is_descending, request);
    }
    time_ranges_free(&unsummarised);
    free_plan(&plan);
    return result;
}

/* Reads a file whose rows never merge with others. `path` may be NULL. */
static int read_file(struct stream_snapshot *snapshot, const char *path,
                     struct segment_reader *rollup, struct ns_range range,
                     struct ns_range hours, const struct row_request *request) {
    struct read_plan plan = {0};
    int result;

    if (rollup->path != NULL) {
        time_ranges_add(&plan.hours, ns_range_clip(hours, range));
    }
    time_ranges_add_parts(&plan.rows, range, &plan.hours, false);
    result = plan.rows.lacks_memory ? QRES_E_MEMORY : QRES_OK;
    if (result == QRES_OK && plan.hours.list.size != 0) {
        result = hour_rollup_scan(rollup, &plan.hours, request);
    }
    if (result == QRES_OK && plan.rows.list.size != 0 && path != NULL) {
        result = day_scan(path, snapshot->zone, &plan.rows, request);
    }
    free_plan(&plan);
    return result;
}

static int read_unordered(struct stream_snapshot *snapshot,
                          struct ns_range range, struct ns_range hours,
                          bool is_descending,
                          const struct row_request *request) {
    int result = QRES_OK;

    for (size_t i = 0; i < snapshot->day_count && result == QRES_OK; i++) {
        struct snapshot_day *day = &snapshot->days[i];

        result = read_file(snapshot, day->path, &day->rollup,
                           ns_range_clip(range, day->times), hours, request);
    }
    return result == QRES_OK
               ? read_series(snapshot, range, hours, is_descending, request)
               : result;
}

/* ---- in order ----------------------------------------------------------- */

/* The length of a period that the densest segment would fill. */
static double estimate_period_ns(const struct stream_snapshot *snapshot,
                                 size_t field_count) {
    double row_count =
        PERIOD_SIZE / (double)(sizeof(struct queued_row) +
                               field_count * sizeof(struct series_value));
    double period_ns =
        (double)(snapshot->day_count != 0 ? DAY_NS : 32 * DAY_NS);

    for (size_t i = 0; i < snapshot->series.count; i++) {
        const struct segment_summary *summary =
            &snapshot->series.readers[i].summary;
        double span_ns = (double)summary->last_ns - (double)summary->first_ns +
                         (double)HOUR_NS;
        double fitting_ns =
            span_ns * row_count / ((double)summary->row_count + 1);

        period_ns = fitting_ns < period_ns ? fitting_ns : period_ns;
    }
    return period_ns;
}

/* Removes the next period that may have rows from one end of `rest`. */
static struct ns_range take_period(const struct stream_snapshot *snapshot,
                                   struct ns_range *rest, double period_ns,
                                   bool is_descending) {
    struct ns_range gap;

    if (!time_ranges_find(&snapshot->times,
                          is_descending ? rest->last : rest->first, &gap)) {
        gap = ns_range_clip(gap, *rest);
        (void)ns_range_take(rest, (uint64_t)gap.last - (uint64_t)gap.first,
                            is_descending);
    }
    return ns_range_take(rest,
                         period_ns < 0x1p62 ? (uint64_t)period_ns : UINT64_MAX,
                         is_descending);
}

static int read_periods(struct stream_snapshot *snapshot, struct ns_range range,
                        enum read_order order,
                        const struct row_request *request) {
    bool is_descending = order == ROWS_DESCENDING || order == ROWS_NEWEST_FIRST;
    bool is_sorted = order == ROWS_ASCENDING || order == ROWS_DESCENDING;
    double period_ns = estimate_period_ns(snapshot, request->fields->count);
    struct row_sorter sorter;
    const struct row_request sorted =
        row_sorter_open(&sorter, request, is_descending);
    int result = QRES_OK;

    while (result == QRES_OK && !request->sink->is_complete &&
           time_ranges_overlap(&snapshot->times, range)) {
        double growth;

        result = read_unordered(
            snapshot, take_period(snapshot, &range, period_ns, is_descending),
            NO_TIME, is_descending, is_sorted ? &sorted : request);
        growth = PERIOD_SIZE / ((double)sorter.size + 1);
        period_ns *= growth < PERIOD_GROWTH_MAX ? growth : PERIOD_GROWTH_MAX;
        if (result == QRES_OK) {
            result = row_sorter_flush(&sorter);
        }
    }
    row_sorter_close(&sorter);
    return result;
}

int stream_snapshot_read(struct stream_snapshot *snapshot,
                         struct ns_range range, enum read_order order,
                         const struct row_request *request) {
    bool uses_rollups = order == ROWS_UNORDERED && accepts_rollups(request);
    /* Calendar ranges end at 23:59:59, and no rows can complete that hour. */
    struct ns_range hours =
        uses_rollups
            ? ns_range_inner_hours((struct ns_range){
                  range.first, ns_add(range.last, SERIES_SECOND_NS - 1)})
            : NO_TIME;
    int result = order == ROWS_UNORDERED
                     ? read_unordered(snapshot, range,
                                      uses_rollups ? ns_range_inner_hours(range)
                                                   : NO_TIME,
                                      false, request)
                     : read_periods(snapshot, range, order, request);
    bool needs_oldest = !request->sink->is_complete ||
                        order == ROWS_ASCENDING || order == ROWS_OLDEST_FIRST;

    snapshot->omits_expired = false;
    for (size_t i = 0;
         i < snapshot->retained_count && needs_oldest && result == QRES_OK;
         i++) {
        struct ns_range expired = ns_range_clip(
            range, ns_range_outer_hours(segment_times(&snapshot->retained[i])));

        result = read_file(snapshot, NULL, &snapshot->retained[i], range, hours,
                           request);
        snapshot->omits_expired |=
            !ns_range_is_empty(expired) &&
            (expired.first < hours.first || expired.last > hours.last);
    }
    if (result == QRES_E_FOUND) {
        request->control->fault = (struct fault){0};
        return fault_set(&request->control->fault, QRES_E_IO,
                         "compaction or retention replaced a file during the "
                         "query; try again");
    }
    return fault_code(&request->control->fault, result);
}
