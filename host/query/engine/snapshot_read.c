/*
 * snapshot_read.c: reads a snapshot from rows and rollups, in the requested
 * order.
 *
 * Module: query/engine. An ordered read sorts one period at a time, and adapts
 * the length of the periods so that their rows fit in memory. Day files join an
 * ascending read through day_merge.c.
 */
#include "query_engine_private.h"
#include "analysis_hourly.h"
#include "rollup_overlap.h"
#include "series_scan.h"
#include "stream_snapshot.h"

#define PERIOD_SIZE        ((double)ROW_QUEUE_BUDGET * 0.75) /* bytes of rows */
#define PERIOD_GROWTH_MAX  8.0
#define OVERLAP_CELL_COUNT 32768.0 /* hours of a series, compared at a time */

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
    const struct time_ranges *skipped; /* or NULL */
};

static void remove_skipped(struct time_ranges *set,
                           const struct time_ranges *skipped) {
    struct time_ranges kept = {.lacks_memory = set->lacks_memory};
    struct ns_range rest = time_ranges_span(set);

    while (!ns_range_is_empty(rest)) {
        struct ns_range same;
        bool is_inside = time_ranges_find(set, rest.first, &same);

        same = ns_range_take(&rest, (uint64_t)same.last - (uint64_t)rest.first,
                             false);
        time_ranges_add_parts(&kept, is_inside ? same : NO_SPAN, skipped,
                              false);
    }
    time_ranges_free(set);
    *set = kept;
}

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
    if (plan.skipped != NULL && plan.skipped->list.size != 0) {
        remove_skipped(&hours, plan.skipped);
        remove_skipped(&rows, plan.skipped);
    }
    result = rows.lacks_memory || hours.lacks_memory ? QRES_E_MEMORY : QRES_OK;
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

static bool have_key_tables(const struct series_sources *sources) {
    for (size_t i = 0; i < sources->count; i++) {
        if (!sources->readers[i].summary.has_key_table) {
            return false;
        }
    }
    return true;
}

/* Without fields, the key table of a segment serves as well as its rollup. */
static int read_snapshot_series(struct stream_snapshot *snapshot,
                                struct read_plan plan) {
    if (plan.request->fields->count == 0 &&
        have_key_tables(&snapshot->series.sources)) {
        plan.hours = NO_SPAN;
    } else if (!ns_range_is_empty(plan.hours)) {
        RETURN_IF_ERROR(
            stream_snapshot_open_rollups(snapshot, plan.request->control));
    }
    return read_source(snapshot, NULL, plan);
}

/* Removes the next part that is all inside or all outside a set from `rest`. */
static bool take_uniform_part(struct ns_range *rest,
                              const struct time_ranges *set,
                              struct read_plan *plan) {
    struct ns_range same;
    bool is_inside = time_ranges_find(set, rest->first, &same);

    plan->range =
        ns_range_take(rest, (uint64_t)same.last - (uint64_t)rest->first, false);
    plan->hours = ns_range_clip(plan->hours, plan->range);
    return is_inside;
}

static bool is_merging_pair(const struct stream_snapshot *snapshots,
                            size_t count) {
    return count == 2 && snapshots[0].is_preferred != snapshots[1].is_preferred;
}

/* Rollups serve only for the times at which one of the two has no rows. */
static int read_pair_series(struct stream_snapshot *pair,
                            struct read_plan plan) {
    struct stream_snapshot *newer = &pair[pair[1].is_preferred];
    struct stream_snapshot *older = &pair[pair[0].is_preferred];
    struct row_request merged = *plan.request;
    struct time_ranges common = {0};
    int result;

    merged.older = &older->series.sources;
    for (struct ns_range rest = plan.range; !ns_range_is_empty(rest);) {
        struct read_plan part = plan;

        if (take_uniform_part(&rest, &newer->times, &part) &&
            time_ranges_overlap(&older->times, part.range)) {
            time_ranges_add(&common,
                            ns_range_outer_hours(ns_range_clip(
                                part.range, time_ranges_span(&older->times))));
        }
    }
    result = common.lacks_memory ? QRES_E_MEMORY : QRES_OK;
    for (struct ns_range rest = plan.range;
         !ns_range_is_empty(rest) && result == QRES_OK;) {
        struct read_plan part = plan;

        if (take_uniform_part(&rest, &common, &part)) {
            part.hours = NO_SPAN;
            part.request = &merged;
        } else {
            result = read_snapshot_series(older, part);
        }
        result = result == QRES_OK ? read_snapshot_series(newer, part) : result;
    }
    time_ranges_free(&common);
    return result;
}

static int read_unordered(struct stream_snapshot *snapshots, size_t count,
                          struct read_plan plan) {
    bool is_pair = is_merging_pair(snapshots, count);

    for (size_t k = 0; k < count; k++) {
        struct stream_snapshot *snapshot = &snapshots[k];

        for (size_t i = 0; i < snapshot->paths.count; i++) {
            RETURN_IF_ERROR(
                read_source(snapshot, &snapshot->files.items[i], plan));
        }
        RETURN_IF_ERROR(is_pair ? QRES_OK
                                : read_snapshot_series(snapshot, plan));
    }
    return is_pair ? read_pair_series(snapshots, plan) : QRES_OK;
}

/* ---- with expired rows (spec/rollups.md 5) ------------------------------ */

static int read_expired(struct stream_snapshot *snapshots, size_t count,
                        struct read_plan plan) {
    for (struct stream_snapshot *each = snapshots; each < snapshots + count;
         each++) {
        for (size_t i = each->paths.count; i < each->files.count; i++) {
            RETURN_IF_ERROR(read_source(each, &each->files.items[i], plan));
        }
    }
    return QRES_OK;
}

struct retained_source {
    struct stream_snapshot *snapshot;
    struct snapshot_file *file;
    struct hour_origin origin;
};

/* One snapshot, or a pair whose rows merge. */
struct hourly_read {
    struct stream_snapshot *snapshots;
    size_t count;
    struct ns_range range;                  /* of the rows */
    ARRAY(struct retained_source) retained; /* in the order of arrival */
    struct time_ranges overlaps; /* the hours that they share with any source */
    double key_count;            /* in an hour of the densest of them */
};

static int compare_arrivals(const void *left, const void *right) {
    const struct retained_source *a = left;
    const struct retained_source *b = right;

    if (a->snapshot != b->snapshot) {
        return a->origin.is_preferred - b->origin.is_preferred;
    }
    if (a->origin.end_sequence != b->origin.end_sequence) {
        return a->origin.end_sequence < b->origin.end_sequence ? -1 : 1;
    }
    if (a->origin.last_day != b->origin.last_day) {
        return a->origin.last_day < b->origin.last_day ? -1 : 1;
    }
    return (a->file > b->file) - (a->file < b->file);
}

static int list_retained(struct hourly_read *read,
                         struct stream_snapshot *snapshot) {
    for (size_t i = snapshot->paths.count; i < snapshot->files.count; i++) {
        struct snapshot_file *file = &snapshot->files.items[i];
        const struct rollup_file *name = &file->name;
        const struct retained_source source = {
            snapshot,
            file,
            {name->end_sequence,
             name->end_sequence != 0 ? file->rollup.summary.oldest_day
                                     : name->retained_day,
             name->retained_day, snapshot->is_preferred}};
        double key_count =
            (double)file->rollup.summary.row_count * (double)HOUR_NS /
            ((double)file->times.last - (double)file->times.first);

        read->key_count =
            key_count > read->key_count ? key_count : read->key_count;
        RETURN_IF_ERROR(ARRAY_PUSH(&read->retained, source));
    }
    return QRES_OK;
}

static int find_overlaps(struct hourly_read *read, struct ns_range hours) {
    struct time_ranges covered = {0};

    for (size_t k = 0; k < read->count; k++) {
        RETURN_IF_ERROR(list_retained(read, &read->snapshots[k]));
    }
    ARRAY_SORT(&read->retained, compare_arrivals);
    for (size_t k = 0; k < read->count && read->retained.count != 0; k++) {
        for (struct ns_range rest = hours; !ns_range_is_empty(rest);) {
            struct read_plan part = {0};

            if (take_uniform_part(&rest, &read->snapshots[k].times, &part)) {
                time_ranges_add(&covered, ns_range_outer_hours(part.range));
            }
        }
    }
    for (size_t i = 0; i < read->retained.count; i++) {
        struct ns_range times =
            ns_range_clip(read->retained.items[i].file->times, hours);

        time_ranges_add_parts(&read->overlaps, times, &covered, true);
        time_ranges_add(&covered, times);
    }
    read->overlaps.lacks_memory |= covered.lacks_memory;
    time_ranges_free(&covered);
    return read->overlaps.lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

/* That of the latest segment with the hour, unless other rows may be in it. */
static struct hour_origin find_row_origin(void *context, int64_t hour_ns) {
    const struct hourly_read *read = context;
    const struct ns_range hour = {hour_ns, ns_add(hour_ns, HOUR_NS - 1)};
    const struct hour_origin unknown = {UINT64_MAX, UINT32_MAX, 0, true};
    struct hour_origin latest = {0};

    for (size_t k = 0; k < read->count; k++) {
        const struct series_snapshot *series = &read->snapshots[k].series;
        const struct segment_summary *logged = &series->logged.summary;

        if (logged->row_count != 0 && logged->first_ns <= hour.last &&
            logged->last_ns >= hour.first) {
            return unknown;
        }
        for (size_t i = 0; i < series->sources.count; i++) {
            const struct segment_reader *reader = &series->sources.readers[i];
            uint64_t end =
                series->list.segments[series->places[i]].end_sequence;

            if (ns_range_is_empty(ns_range_clip(segment_times(reader), hour))) {
                continue;
            }
            latest.is_preferred |= read->snapshots[k].is_preferred;
            if (end > latest.end_sequence) {
                latest.end_sequence = end;
                latest.first_day = reader->summary.oldest_day;
            }
        }
    }
    return latest.end_sequence != 0 ? latest : unknown;
}

static int read_overlap(struct hourly_read *read, struct ns_range hours,
                        const struct row_request *output) {
    struct rollup_overlap overlap;
    const struct row_request request = rollup_overlap_open(&overlap, output);
    struct read_plan plan = {hours, hours, .request = &request};
    int result = QRES_OK;

    for (size_t i = 0; i < read->retained.count && result == QRES_OK; i++) {
        const struct retained_source *source = &read->retained.items[i];

        overlap.origin = source->origin;
        result = read_source(source->snapshot, source->file, plan);
    }
    plan.range = ns_range_clip(hours, read->range);
    plan.hours = NO_SPAN;
    if (result == QRES_OK) {
        result = read_unordered(read->snapshots, read->count, plan);
    }
    if (result == QRES_OK) {
        result = rollup_overlap_flush(&overlap, find_row_origin, read);
    }
    read->snapshots->repeats_expired |= overlap.is_doubtful;
    rollup_overlap_close(&overlap);
    return result;
}

/* `plan` has the hours for which retained rollups count. */
static int read_hourly_parts(struct hourly_read *read, struct read_plan plan) {
    struct read_plan rows = plan;
    struct read_plan expired = plan;
    uint64_t hour_count = 1;

    if (plan.request->fields->count != 0) {
        RETURN_IF_ERROR(find_overlaps(read, plan.hours));
        hour_count += (uint64_t)(OVERLAP_CELL_COUNT / (read->key_count + 1) /
                                 plan.request->fields->count);
    }
    rows.hours = ns_range_inner_hours(plan.range);
    rows.skipped = expired.skipped = &read->overlaps;
    RETURN_IF_ERROR(read_unordered(read->snapshots, read->count, rows));
    RETURN_IF_ERROR(read_expired(read->snapshots, read->count, expired));
    for (struct ns_range rest = plan.hours; !ns_range_is_empty(rest);) {
        struct read_plan part = plan;
        bool is_overlap = take_uniform_part(&rest, &read->overlaps, &part);

        while (is_overlap && !ns_range_is_empty(part.range)) {
            RETURN_IF_ERROR(read_overlap(
                read,
                ns_range_take(&part.range, hour_count * HOUR_NS - 1, false),
                plan.request));
        }
    }
    return QRES_OK;
}

static int read_with_rollups(struct stream_snapshot *snapshots, size_t count,
                             struct read_plan plan) {
    size_t step = is_merging_pair(snapshots, count) ? 2 : 1;
    int result = QRES_OK;

    /* Calendar ranges end at 23:59:59, and no rows can complete that hour. */
    plan.hours = ns_range_inner_hours((struct ns_range){
        plan.range.first, ns_add(plan.range.last, SERIES_SECOND_NS - 1)});
    for (size_t k = 0; k < count && result == QRES_OK; k += step) {
        struct hourly_read read = {&snapshots[k], step, .range = plan.range};

        result = read_hourly_parts(&read, plan);
        ARRAY_FREE(&read.retained);
        time_ranges_free(&read.overlaps);
    }
    return result;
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

/* At equal times, the series of a snapshot follow its day files. */
static int read_ranked_series(struct stream_snapshot *snapshots, size_t count,
                              struct read_plan plan,
                              struct row_sorter *sorter) {
    if (is_merging_pair(snapshots, count)) {
        sorter->rank = RANK_SERIES;
        return read_pair_series(snapshots, plan);
    }
    for (uint32_t k = 0; k < count; k++) {
        sorter->rank = 2 * k + 1;
        RETURN_IF_ERROR(read_snapshot_series(&snapshots[k], plan));
    }
    return QRES_OK;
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
    struct day_merge days = {&sorter, &sorted, .range = range};
    bool is_merged = order == ROWS_ASCENDING;
    int result;

    for (size_t k = 0; k < count; k++) {
        double share_ns =
            estimate_period_ns(&snapshots[k], request->fields->count) /
            (double)count;

        period_ns = k == 0 || share_ns < period_ns ? share_ns : period_ns;
        time_ranges_add_parts(&times, range, &snapshots[k].times, true);
    }
    result = times.lacks_memory
                 ? QRES_E_MEMORY
                 : day_merge_open(&days, snapshots, is_merged ? count : 0);
    while (result == QRES_OK && !request->sink->is_complete &&
           time_ranges_overlap(&times, range)) {
        const struct read_plan plan = {
            take_period(&times, &range, period_ns, is_descending), NO_SPAN,
            is_descending, is_sorted ? &sorted : request, NULL};
        uint64_t held_size = sorter.size;
        double growth;

        result = is_merged ? read_ranked_series(snapshots, count, plan, &sorter)
                           : read_unordered(snapshots, count, plan);
        growth = PERIOD_SIZE / ((double)(sorter.size - held_size) + 1);
        period_ns *= growth < PERIOD_GROWTH_MAX ? growth : PERIOD_GROWTH_MAX;
        if (result == QRES_OK) {
            result = is_merged ? day_merge_pass(&days, plan.range.last)
                               : row_sorter_flush(&sorter);
        }
    }
    if (result == QRES_OK) {
        result = day_merge_pass(&days, INT64_MAX);
    }
    result = day_merge_close(&days, result);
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
    const struct read_plan plan = {range, NO_SPAN, .request = request};
    int result;

    for (size_t k = 0; k < count; k++) {
        snapshots[k].omits_expired = snapshots[k].repeats_expired = false;
    }
    if (order == ROWS_UNORDERED && accepts_rollups(request)) {
        result = read_with_rollups(snapshots, count, plan);
    } else {
        result = order == ROWS_UNORDERED
                     ? read_unordered(snapshots, count, plan)
                     : read_periods(snapshots, count, range, order, request);
        if (result == QRES_OK &&
            (!request->sink->is_complete || order == ROWS_ASCENDING ||
             order == ROWS_OLDEST_FIRST)) {
            result = read_expired(snapshots, count, plan);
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

/* ---- originals ---------------------------------------------------------- */

/*
 * A scan yields series in their final order, so those of the last snapshot
 * bypass the sorter.
 */
struct original_read {
    struct day_merge days;
    struct stream_snapshot *snapshot;
    uint32_t index; /* of that snapshot */
    bool is_last;
    ARRAY(uint8_t) bytes;
};

static inline uint8_t *pack_original(uint8_t *out, uint32_t field,
                                     const struct series_value *value) {
    const struct packed_value head = value_pack(field, value, 0);

    memcpy(out, &head, sizeof head);
    out += sizeof head;
    if (value->type == SERIES_STRING && value->text.size != 0) {
        memcpy(out, value->text.text, value->text.size);
        out += value->text.size;
    }
    return out;
}

static int pass_original_series(void *context, const struct series_row *row,
                                struct fault *fault) {
    struct original_read *read = context;
    struct row_sorter *sorter = read->days.sorter;
    struct row_sink *sink = read->is_last ? sorter->output.sink : &sorter->sink;
    const struct name_table *fields = &read->snapshot->schema.fields;
    const struct series_value key = value_of_text(row->key);
    size_t size =
        (row->field_count + 1) * sizeof(struct packed_value) + row->key.size;
    uint8_t *out;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;

        size += value->type == SERIES_STRING ? value->text.size : 0;
    }
    if (ARRAY_RESIZE(&read->bytes, size) != QRES_OK) {
        return fault_memory(fault);
    }
    out = pack_original(read->bytes.items, 0, &key);
    for (size_t i = 0; i < row->field_count; i++) {
        out = pack_original(out, name_table_find(fields, row->fields[i].name),
                            &row->fields[i].value);
    }
    RETURN_IF_ERROR(read->is_last ? day_merge_pass(&read->days, row->time_ns)
                                  : QRES_OK);
    return sink->put_original(
        sink, &(struct original_row){row->time_ns,
                                     read->index,
                                     ORIGINAL_SERIES,
                                     {read->bytes.items, size}});
}

static int read_original_series(struct original_read *read,
                                struct fault *fault) {
    struct series_scan *scan = read->snapshot->scan;
    const struct series_row *row;

    if (read->snapshot->is_hourly) {
        return series_hours_read(scan, pass_original_series, read, fault);
    }
    while (series_scan_next(scan, &row, fault) == QRES_OK && row != NULL) {
        RETURN_IF_ERROR(pass_original_series(read, row, fault));
    }
    return fault->result;
}

int stream_snapshot_read_originals(struct stream_snapshot *snapshots,
                                   size_t count,
                                   const struct row_request *request) {
    struct fault *fault = &request->control->fault;
    struct row_sorter sorter;
    const struct row_request sorted = row_sorter_open(&sorter, request, false);
    struct original_read read = {.days = {&sorter, .request = &sorted}};
    int result = day_merge_open(&read.days, snapshots, count);

    while (count != 0 && !snapshots[count - 1].has_series_in_range) {
        count--;
    }
    for (; read.index < count && result == QRES_OK; read.index++) {
        read.snapshot = &snapshots[read.index];
        read.is_last = read.index + 1 == count;
        if (read.snapshot->has_series_in_range) {
            result = read_original_series(&read, fault);
        }
        /* The next scan needs the memory. */
        series_scan_close(read.snapshot->scan);
        series_snapshot_close(&read.snapshot->series);
        read.snapshot->scan = NULL;
    }
    if (result == QRES_OK) {
        result = day_merge_pass(&read.days, INT64_MAX);
    }
    result = day_merge_close(&read.days, result);
    row_sorter_close(&sorter);
    ARRAY_FREE(&read.bytes);
    return fault_code(fault, result);
}
