/*
 * stream_snapshot.c: finds and opens the files of a stream.
 *
 * Module: engine.
 */
#include "stream_snapshot.h"

#include <stdlib.h>

#include "day_scan.h"
#include "hour_rollup.h"
#include "query_time.h"
#include "rollup_list.h"

#define PINNED_MAX 128 /* files that stay open */
#define OPEN_TRIES 100 /* each fails only if a file has just been replaced */

#define LOADED_SIZE_MAX ((size_t)1 << 20) /* of at most 32 summaries */
/* Reading a rollup takes about as long as reading so many rows per hour. */
#define ROWS_PER_HOUR_MIN 4

struct snapshot_opening {
    struct stream_snapshot *snapshot;
    struct rollup_list rollups;
    struct ns_range range;
    struct query_control *control;
    struct fault *fault;
};

/* A time zone can put a row into the file of the next or previous day. */
static struct ns_range times_of(const struct rollup_file *name) {
    int64_t margin = name->end_sequence == 0 ? DAY_NS : 0;

    return (struct ns_range){
        ns_add(segment_day_start_ns(name->first_day), -margin),
        ns_add(segment_day_start_ns(name->last_day), DAY_NS - 1 + margin)};
}

static bool is_in_range(const struct snapshot_opening *opening,
                        const struct rollup_file *name) {
    return !ns_range_is_empty(ns_range_clip(times_of(name), opening->range));
}

static int open_file(struct snapshot_opening *opening,
                     struct segment_reader *reader, char *path,
                     struct fault *fault) {
    struct stream_snapshot *snapshot = opening->snapshot;
    enum segment_hold hold =
        snapshot->pinned_count++ >= PINNED_MAX    ? SEGMENT_CLOSED
        : snapshot->loaded_size > LOADED_SIZE_MAX ? SEGMENT_PINNED
                                                  : SEGMENT_LOADED;

    RETURN_IF_ERROR(segment_reader_open(reader, path, hold, fault));
    snapshot->loaded_size += reader->summary_size + LOADED_SIZE_MAX / 32;
    return query_control_check(opening->control);
}

/* A damaged rollup is ignored, because its source has the rows. */
static void open_rollup(struct snapshot_opening *opening,
                        struct segment_reader *reader,
                        const struct rollup_file *source) {
    const struct rollup_file *file =
        rollup_list_match(&opening->rollups, source);
    struct fault ignored = {0};

    if (file != NULL && file->size != 0 &&
        rollup_is_intact(opening->rollups.directory, file) &&
        open_file(opening, reader,
                  rollup_path(opening->rollups.directory, file),
                  &ignored) != QRES_OK) {
        segment_reader_free(reader);
    }
}

static int open_segments(struct snapshot_opening *opening) {
    struct stream_snapshot *snapshot = opening->snapshot;
    const struct segment_list *list = &snapshot->contents.segments;
    uint32_t first_day = segment_day(series_seconds(opening->range.first));
    uint32_t last_day = segment_day(series_seconds(opening->range.last));
    size_t at;
    int result = QRES_OK;

    for (size_t i = 0; i < list->count; i++) {
        snapshot->series.count += list->segments[i].last_day >= first_day &&
                                  list->segments[i].first_day <= last_day;
    }
    at = snapshot->series.count;
    for (size_t i = list->count; i-- > 0 && result == QRES_OK;) {
        const struct segment *segment = &list->segments[i];
        struct segment_reader *reader;
        struct rollup_file name;

        if (segment->last_day < first_day || segment->first_day > last_day) {
            continue;
        }
        reader = &snapshot->series.readers[--at];
        result = open_file(opening, reader, segment_path(list, segment),
                           opening->fault);
        if (result != QRES_OK) {
            return result;
        }
        name = rollup_of_segment(list, i);
        open_rollup(opening, &snapshot->rollups[at], &name);
        if (snapshot->rollups[at].summary.row_count >
            reader->summary.row_count / ROWS_PER_HOUR_MIN) {
            segment_reader_free(&snapshot->rollups[at]);
        }
        time_ranges_add(&snapshot->times, segment_times(reader));
        result = summary_add_summary(&snapshot->schema, &reader->summary);
    }
    return result;
}

static int open_days(struct snapshot_opening *opening) {
    struct stream_snapshot *snapshot = opening->snapshot;
    int result = QRES_OK;

    for (size_t i = 0; i < snapshot->paths.count && result == QRES_OK; i++) {
        struct snapshot_day *day = &snapshot->days[snapshot->day_count++];
        struct rollup_file name;
        bool has_tail;

        day->path = snapshot->paths.paths[i];
        name = rollup_of_day(day->path, &has_tail);
        open_rollup(opening, &day->rollup, &name);
        if (has_tail) {
            segment_reader_free(&day->rollup);
        }
        day->times = times_of(&name);
        if (day->rollup.path != NULL) {
            day->times = ns_range_outer_hours(segment_times(&day->rollup));
            result = hour_rollup_fields(&day->rollup, &snapshot->schema);
        } else {
            result =
                day_scan_fields(day->path, &snapshot->schema, opening->fault);
        }
        time_ranges_add(&snapshot->times, day->times);
    }
    return result == QRES_OK ? query_control_check(opening->control) : result;
}

static int open_retained(struct snapshot_opening *opening) {
    struct stream_snapshot *snapshot = opening->snapshot;
    int result = QRES_OK;

    for (size_t i = 0; i < opening->rollups.count && result == QRES_OK; i++) {
        const struct rollup_file *file = &opening->rollups.files[i];
        struct segment_reader *reader =
            &snapshot->retained[snapshot->retained_count];

        if (!rollup_is_retained(file) || !is_in_range(opening, file)) {
            continue;
        }
        snapshot->retained_count++;
        result = open_file(opening, reader,
                           rollup_path(opening->rollups.directory, file),
                           opening->fault);
        if (result == QRES_OK) {
            result = hour_rollup_fields(reader, &snapshot->schema);
        }
    }
    return result;
}

static int add_logged(struct stream_snapshot *snapshot) {
    const struct logged_rows *logged = &snapshot->contents.logged;
    struct time_ranges *hours = &snapshot->logged_hours;
    struct ns_range known = NO_TIME;

    for (size_t i = 0; i < logged->rows.count; i++) {
        int64_t time_ns = logged->rows.items[i].time_ns;

        if (!ns_range_has(known, time_ns) &&
            !time_ranges_find(hours, time_ns, &known)) {
            known = ns_range_outer_hours((struct ns_range){time_ns, time_ns});
            time_ranges_add(hours, known);
        }
    }
    time_ranges_add_parts(
        &snapshot->times,
        (struct ns_range){logged->summary.first_ns, logged->summary.last_ns},
        hours, true);
    snapshot->series.logged = logged;
    return snapshot->times.lacks_memory
               ? QRES_E_MEMORY
               : summary_add_summary(&snapshot->schema, &logged->summary);
}

static int list_files(struct snapshot_opening *opening, const char *state,
                      const char *stream) {
    struct stream_snapshot *snapshot = opening->snapshot;
    struct fault *fault = opening->fault;
    /* As with segments, the schema includes the rest of the range's days. */
    const struct ns_range days = {ns_add(opening->range.first, -DAY_NS),
                                  ns_add(opening->range.last, DAY_NS)};
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];

    archive_day_of(series_seconds(opening->range.first) - QUERY_DAY_S, first);
    archive_day_of(series_seconds(opening->range.last) + QUERY_DAY_S, last);
    if (archive_list(&snapshot->paths, state, stream, first, last, fault) ==
        QRES_E_FOUND) {
        *fault = (struct fault){0};
        return QRES_OK;
    }
    if (fault->result != QRES_OK ||
        stream_contents_read(&snapshot->contents, state, stream, days, fault) !=
            QRES_OK ||
        rollup_list_read(&opening->rollups, state, stream, fault) != QRES_OK) {
        return fault->result;
    }
    if (snapshot->contents.log.damage.result != QRES_OK) {
        return fault_set(fault, QRES_E_DATA, "%s",
                         snapshot->contents.log.damage.reason);
    }
    return query_time_zone(&snapshot->zone, state, stream, fault);
}

static int open_files(struct snapshot_opening *opening) {
    struct stream_snapshot *snapshot = opening->snapshot;
    size_t count = snapshot->contents.segments.count;
    struct segment_reader *readers =
        calloc(2 * count + opening->rollups.count + 1, sizeof *readers);
    int result;

    snapshot->series.readers = readers;
    snapshot->days = calloc(snapshot->paths.count + 1, sizeof *snapshot->days);
    if (readers == NULL || snapshot->days == NULL) {
        return QRES_E_MEMORY;
    }
    snapshot->rollups = readers + count;
    snapshot->retained = readers + 2 * count;
    result = open_segments(opening);
    if (result == QRES_OK) {
        result = open_days(opening);
    }
    if (result == QRES_OK) {
        result = open_retained(opening);
    }
    return result == QRES_OK ? add_logged(snapshot) : result;
}

int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control) {
    int result = QRES_E_FOUND;

    QRES_ASSERT(control->fault.result == QRES_OK);
    *snapshot = (struct stream_snapshot){0};
    for (unsigned i = 0; i < OPEN_TRIES && result == QRES_E_FOUND; i++) {
        struct snapshot_opening opening = {.snapshot = snapshot,
                                           .range = range,
                                           .control = control,
                                           .fault = &control->fault};

        stream_snapshot_close(snapshot);
        control->fault = (struct fault){0};
        result = list_files(&opening, state, stream);
        if (result == QRES_OK) {
            result = open_files(&opening);
        }
        rollup_list_free(&opening.rollups);
    }
    return fault_code(&control->fault, result);
}

struct ns_range stream_snapshot_span(const struct stream_snapshot *snapshot) {
    struct ns_range span = time_ranges_span(&snapshot->times);

    for (size_t i = 0; i < snapshot->retained_count; i++) {
        struct ns_range hours =
            ns_range_outer_hours(segment_times(&snapshot->retained[i]));

        span.first = hours.first < span.first ? hours.first : span.first;
        span.last = hours.last > span.last ? hours.last : span.last;
    }
    return span;
}

void stream_snapshot_close(struct stream_snapshot *snapshot) {
    for (size_t i = 0; i < snapshot->series.count; i++) {
        segment_reader_free(&snapshot->series.readers[i]);
        segment_reader_free(&snapshot->rollups[i]);
    }
    for (size_t i = 0; i < snapshot->retained_count; i++) {
        segment_reader_free(&snapshot->retained[i]);
    }
    for (size_t i = 0; i < snapshot->day_count; i++) {
        segment_reader_free(&snapshot->days[i].rollup);
    }
    free(snapshot->series.readers);
    free(snapshot->days);
    summary_free(&snapshot->schema);
    time_ranges_free(&snapshot->times);
    time_ranges_free(&snapshot->logged_hours);
    time_zone_close(snapshot->zone);
    stream_contents_free(&snapshot->contents);
    archive_list_free(&snapshot->paths);
    *snapshot = (struct stream_snapshot){0};
}
