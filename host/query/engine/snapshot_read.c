/*
 * snapshot_read.c: reads a snapshot from rows and rollups, in the requested
 * order.
 *
 * Module: query/engine. An ordered read sorts one period at a time, and adapts
 * the length of the periods so that their rows fit in memory.
 */
#include "query_engine_private.h"
#include "stream_snapshot.h"

#define PERIOD_SIZE       ((double)ROW_QUEUE_BUDGET * 0.75) /* bytes of rows */
#define PERIOD_GROWTH_MAX 8.0

static bool accepts_rollups(const struct row_request *request) {
    for (uint32_t i = 0; i < request->fields->count; i++) {
        if (name_table_at(request->fields, i).size > ROLLUP_NAME_MAX) {
            return false;
        }
    }
    return request->rollup_parts != 0;
}

/* A range to read, and its hours for which rollups may stand in. */
struct read_plan {
    struct ns_range range;
    struct ns_range hours;
    bool is_descending;
    const struct row_request *request;
};

/* Reads one file, or the series if it is NULL. */
static int read_source(struct stream_snapshot *snapshot,
                       struct snapshot_file *file, struct read_plan plan) {
    struct segment_reader *rollups = snapshot->rollups.items;
    size_t count = snapshot->rollups.count;
    struct time_ranges hours = {0};
    struct time_ranges rows = {0};
    int result;

    if (file == NULL) {
        time_ranges_add_parts(&hours, plan.hours, &snapshot->row_hours, false);
    } else {
        rollups = &file->rollup;
        count = rollups->path != NULL;
        plan.range = ns_range_clip(plan.range, file->times);
        time_ranges_add(&hours, count != 0
                                    ? ns_range_clip(plan.hours, plan.range)
                                    : NO_SPAN);
    }
    time_ranges_add_parts(&rows, plan.range, &hours, false);
    result = rows.lacks_memory ? QRES_E_MEMORY : QRES_OK;
    for (size_t i = 0; i < count && hours.list.size != 0 && result == QRES_OK;
         i++) {
        result = hour_rollup_scan(&rollups[i], &hours, plan.request);
    }
    if (result == QRES_OK && file == NULL) {
        result = segment_scan(&snapshot->series.sources, &rows,
                              plan.is_descending, plan.request);
    } else if (result == QRES_OK && rows.list.size != 0) {
        snapshot->omits_expired |= file->path == NULL;
        result = file->path == NULL ? QRES_OK
                                    : day_scan(file->path, snapshot->zone,
                                               &rows, plan.request);
    }
    time_ranges_free(&hours);
    time_ranges_free(&rows);
    return result;
}

/* Without fields, the keys of a segment serve as well as its rollup. */
static int read_snapshot_series(struct stream_snapshot *snapshot,
                                struct read_plan plan) {
    if (plan.request->fields->count == 0) {
        plan.hours = NO_SPAN;
    } else if (!ns_range_is_empty(plan.hours)) {
        RETURN_IF_ERROR(
            stream_snapshot_open_rollups(snapshot, plan.request->control));
    }
    return read_source(snapshot, NULL, plan);
}

static int read_unordered(struct stream_snapshot *snapshots, size_t count,
                          struct read_plan plan) {
    for (size_t k = 0; k < count; k++) {
        struct stream_snapshot *snapshot = &snapshots[k];

        for (size_t i = 0; i < snapshot->paths.count; i++) {
            RETURN_IF_ERROR(
                read_source(snapshot, &snapshot->files.items[i], plan));
        }
        RETURN_IF_ERROR(read_snapshot_series(snapshot, plan));
    }
    return QRES_OK;
}

static int read_expired(struct stream_snapshot *snapshot,
                        struct read_plan plan) {
    for (size_t i = snapshot->paths.count; i < snapshot->files.count; i++) {
        RETURN_IF_ERROR(read_source(snapshot, &snapshot->files.items[i], plan));
    }
    return QRES_OK;
}

/* ---- in order ----------------------------------------------------------- */

/* The length of a period that the densest segment would fill. */
static double estimate_period_ns(const struct stream_snapshot *snapshot,
                                 size_t field_count) {
    double row_count =
        PERIOD_SIZE / (double)(sizeof(struct queued_row) +
                               field_count * sizeof(struct series_value));
    double period_ns =
        (double)(snapshot->paths.count != 0 ? DAY_NS : 32 * DAY_NS);

    for (size_t i = 0; i < snapshot->series.sources.count; i++) {
        const struct segment_summary *summary =
            &snapshot->series.sources.readers[i].summary;
        double span_ns = (double)summary->last_ns - (double)summary->first_ns +
                         (double)HOUR_NS;
        double fitting_ns =
            span_ns * row_count / ((double)summary->row_count + 1);

        period_ns = fitting_ns < period_ns ? fitting_ns : period_ns;
    }
    return period_ns;
}

/* Removes the next period that may have rows from one end of `rest`. */
static struct ns_range take_period(const struct time_ranges *times,
                                   struct ns_range *rest, double period_ns,
                                   bool is_descending) {
    struct ns_range gap;

    if (!time_ranges_find(times, is_descending ? rest->last : rest->first,
                          &gap)) {
        gap = ns_range_clip(gap, *rest);
        (void)ns_range_take(rest, (uint64_t)gap.last - (uint64_t)gap.first,
                            is_descending);
    }
    return ns_range_take(rest,
                         period_ns < 0x1p62 ? (uint64_t)period_ns : UINT64_MAX,
                         is_descending);
}

static int read_periods(struct stream_snapshot *snapshots, size_t count,
                        struct ns_range range, enum read_order order,
                        const struct row_request *request) {
    bool is_descending = order == ROWS_DESCENDING || order == ROWS_NEWEST_FIRST;
    bool is_sorted = order == ROWS_ASCENDING || order == ROWS_DESCENDING;
    double period_ns = 0;
    struct time_ranges times = {0};
    struct row_sorter sorter;
    const struct row_request sorted =
        row_sorter_open(&sorter, request, is_descending);
    int result;

    for (size_t k = 0; k < count; k++) {
        double share_ns =
            estimate_period_ns(&snapshots[k], request->fields->count) /
            (double)count;

        period_ns = k == 0 || share_ns < period_ns ? share_ns : period_ns;
        time_ranges_add_parts(&times, range, &snapshots[k].times, true);
    }
    result = times.lacks_memory ? QRES_E_MEMORY : QRES_OK;
    while (result == QRES_OK && !request->sink->is_complete &&
           time_ranges_overlap(&times, range)) {
        double growth;

        result = read_unordered(
            snapshots, count,
            (struct read_plan){
                take_period(&times, &range, period_ns, is_descending), NO_SPAN,
                is_descending, is_sorted ? &sorted : request});
        growth = PERIOD_SIZE / ((double)sorter.size + 1);
        period_ns *= growth < PERIOD_GROWTH_MAX ? growth : PERIOD_GROWTH_MAX;
        if (result == QRES_OK) {
            result = row_sorter_flush(&sorter);
        }
    }
    row_sorter_close(&sorter);
    time_ranges_free(&times);
    return result;
}

int stream_snapshot_read(struct stream_snapshot *snapshot,
                         struct ns_range range, enum read_order order,
                         const struct row_request *request) {
    return stream_snapshot_read_all(snapshot, 1, range, order, request);
}

int stream_snapshot_read_all(struct stream_snapshot *snapshots, size_t count,
                             struct ns_range range, enum read_order order,
                             const struct row_request *request) {
    bool uses_rollups = order == ROWS_UNORDERED && accepts_rollups(request);
    struct read_plan plan = {
        range, uses_rollups ? ns_range_inner_hours(range) : NO_SPAN, false,
        request};
    int result = order == ROWS_UNORDERED
                     ? read_unordered(snapshots, count, plan)
                     : read_periods(snapshots, count, range, order, request);
    bool needs_oldest = !request->sink->is_complete ||
                        order == ROWS_ASCENDING || order == ROWS_OLDEST_FIRST;

    /* Calendar ranges end at 23:59:59, and no rows can complete that hour. */
    range.last = ns_add(range.last, SERIES_SECOND_NS - 1);
    plan.hours = uses_rollups ? ns_range_inner_hours(range) : NO_SPAN;
    for (size_t k = 0; k < count; k++) {
        snapshots[k].omits_expired = false;
        if (needs_oldest && result == QRES_OK) {
            result = read_expired(&snapshots[k], plan);
        }
    }
    if (result == QRES_E_FOUND && request->damage == NULL) {
        request->control->fault = (struct fault){0};
        return fault_set(&request->control->fault, QRES_E_IO,
                         "compaction or retention replaced a file during the "
                         "query; try again");
    }
    return fault_code(&request->control->fault, result);
}
