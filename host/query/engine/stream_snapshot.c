/*
 * stream_snapshot.c: finds and opens the files of a stream.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include "row_time.h"
#include "stream_catalog.h"
#include "stream_snapshot.h"

/* Reading a rollup takes about as long as reading so many rows per hour. */
#define ROWS_PER_HOUR_MIN 4

struct snapshot_opening {
    struct stream_snapshot *snapshot;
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

/* A damaged rollup is ignored, because its source has the rows. */
static bool open_rollup(struct stream_snapshot *snapshot,
                        struct segment_reader *reader,
                        const struct rollup_file *source) {
    const char *directory = snapshot->rollup_files.directory;
    const struct rollup_file *file =
        rollup_list_match(&snapshot->rollup_files, source);

    return file != NULL && file->size != 0 &&
           rollup_is_intact(directory, file) &&
           series_snapshot_pin(&snapshot->series, reader,
                               rollup_path(directory, file),
                               &(struct fault){0}) == QRES_OK;
}

static void add_segment_rollup(struct stream_snapshot *snapshot, size_t index) {
    const struct series_snapshot *series = &snapshot->series;
    const struct segment_reader *reader = &series->sources.readers[index];
    const struct rollup_file name =
        rollup_of_segment(&series->list, series->places[index]);
    struct segment_reader rollup = {0};

    if (!open_rollup(snapshot, &rollup, &name) ||
        rollup.summary.row_count >
            reader->summary.row_count / ROWS_PER_HOUR_MIN ||
        ARRAY_INSERT(&snapshot->rollups, 0, rollup) != QRES_OK) {
        segment_reader_free(&rollup);
        time_ranges_add(&snapshot->row_hours,
                        ns_range_outer_hours(segment_times(reader)));
    }
}

int stream_snapshot_open_rollups(struct stream_snapshot *snapshot,
                                 struct query_control *control) {
    if (snapshot->has_rollups) {
        return QRES_OK;
    }
    for (size_t i = snapshot->series.sources.count; i-- > 0;) {
        add_segment_rollup(snapshot, i);
        RETURN_IF_ERROR(query_control_check(control));
    }
    snapshot->has_rollups = true;
    return QRES_OK;
}

/* Either a day file or a rollup of expired rows. */
static int add_snapshot_file(struct snapshot_opening *opening, const char *path,
                             const struct rollup_file *retained) {
    struct stream_snapshot *snapshot = opening->snapshot;
    bool has_tail = false;
    const struct rollup_file name =
        retained != NULL ? *retained : rollup_of_day(path, &has_tail);
    struct snapshot_file *file;
    struct fault damage = {0};

    RETURN_IF_ERROR(ARRAY_PAD(&snapshot->files, snapshot->files.count + 1));
    file = &snapshot->files.items[snapshot->files.count - 1];
    file->path = path;
    file->name = name;
    if (path == NULL &&
        series_snapshot_pin(
            &snapshot->series, &file->rollup,
            rollup_path(snapshot->rollup_files.directory, &name),
            &damage) != QRES_OK) {
        snapshot->files.count--;
        return query_control_skip(opening->control, &damage);
    }
    if (path == NULL ||
        (open_rollup(snapshot, &file->rollup, &name) && !has_tail)) {
        file->times = ns_range_outer_hours(segment_times(&file->rollup));
        RETURN_IF_ERROR(hour_rollup_fields(&file->rollup, &snapshot->schema));
    } else {
        segment_reader_free(&file->rollup);
        file->times = times_of(&name);
        (void)fault_code(&damage,
                         day_scan_fields(path, &snapshot->schema, &damage));
        RETURN_IF_ERROR(query_control_skip(opening->control, &damage));
    }
    time_ranges_add(&snapshot->times, path != NULL ? file->times : NO_SPAN);
    snapshot->span = ns_range_join(snapshot->span, file->times);
    return query_control_check(opening->control);
}

static void add_logged_hours(struct stream_snapshot *snapshot) {
    const struct logged_rows *logged = &snapshot->series.logged;
    struct time_ranges *hours = &snapshot->row_hours;
    struct ns_range known = NO_SPAN;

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
}

static void add_snapshot_series(struct stream_snapshot *snapshot) {
    const struct series_snapshot *series = &snapshot->series;

    add_logged_hours(snapshot);
    for (size_t i = 0; i < series->sources.count; i++) {
        const struct segment *segment =
            &series->list.segments[series->places[i]];
        const struct rollup_file any_version = {
            .first_day = segment->first_day,
            .last_day = segment->last_day,
            .first_sequence = segment->first_sequence,
            .end_sequence = segment->end_sequence};

        time_ranges_add(&snapshot->times,
                        segment_times(&series->sources.readers[i]));
        /* A rollup does not count as retained while its rows exist. */
        (void)rollup_list_match(&snapshot->rollup_files, &any_version);
    }
}

void stream_snapshot_add_rollups(struct stream_snapshot *snapshot,
                                 const char *state, const char *stream) {
    (void)rollup_list_read(&snapshot->rollup_files, state, stream,
                           &(struct fault){0});
    add_snapshot_series(snapshot);
}

static int list_files(struct snapshot_opening *opening,
                      struct snapshot_request request) {
    const char *state = request.state;
    const char *stream = request.stream;
    const struct ns_range range = request.range;
    struct stream_snapshot *snapshot = opening->snapshot;
    struct fault *fault = opening->fault;
    /* As with segments, the schema includes the rest of the range's days. */
    const struct ns_range days = {ns_add(range.first, -DAY_NS),
                                  ns_add(range.last, DAY_NS)};
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];

    request.logged_range = days;
    archive_day_of(series_seconds(range.first) - QUERY_DAY_S, first);
    archive_day_of(series_seconds(range.last) + QUERY_DAY_S, last);
    if (archive_list(&snapshot->paths, state, stream, first, last, fault) ==
        QRES_E_FOUND) {
        *fault = (struct fault){0};
        return QRES_OK;
    }
    RETURN_IF_ERROR(fault->result);
    RETURN_IF_ERROR(series_snapshot_open(&snapshot->series, &request, fault));
    for (size_t i = 0; i < snapshot->series.damage.count; i++) {
        RETURN_IF_ERROR(query_control_skip(opening->control,
                                           &snapshot->series.damage.items[i]));
    }
    RETURN_IF_ERROR(
        rollup_list_read(&snapshot->rollup_files, state, stream, fault));
    return query_time_zone(&snapshot->zone, state, stream, fault);
}

static int open_files(struct snapshot_opening *opening, struct ns_range range) {
    struct stream_snapshot *snapshot = opening->snapshot;

    add_snapshot_series(snapshot);
    snapshot->span = time_ranges_span(&snapshot->times);
    for (size_t i = 0; i < snapshot->paths.count; i++) {
        RETURN_IF_ERROR(
            add_snapshot_file(opening, snapshot->paths.paths[i], NULL));
    }
    for (size_t i = 0; i < snapshot->rollup_files.count; i++) {
        const struct rollup_file *file = &snapshot->rollup_files.files[i];

        if (rollup_is_retained(file) &&
            !ns_range_is_empty(ns_range_clip(times_of(file), range))) {
            RETURN_IF_ERROR(add_snapshot_file(opening, NULL, file));
        }
    }
    return snapshot->times.lacks_memory
               ? QRES_E_MEMORY
               : summary_add_summary(&snapshot->schema,
                                     &snapshot->series.summary);
}

/* An earlier loss is final, so it does not make the read incomplete. */
static int report_losses(const struct series_snapshot *series,
                         const char *state, const char *stream,
                         struct ns_range range, struct query_control *control) {
    struct damage_list losses = {0};
    int result = stream_losses_find(
        state, stream, series->list.directory != NULL ? series : NULL, range,
        &losses);

    for (size_t i = 0; i < losses.count; i++) {
        const struct damage_report *loss = &losses.items[i];

        if (loss->kind == DAMAGE_MISSING) {
            (void)fault_set(&control->damage, QRES_E_GAP, "%s: %s", loss->file,
                            loss->reason);
        }
        if (control->on_damage != NULL) {
            control->on_damage(control->context, NULL, loss);
        }
    }
    ARRAY_FREE(&losses);
    return result;
}

int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control) {
    const struct snapshot_request request = {
        .state = state, .stream = stream, .range = range, .pins_files = true};

    return stream_snapshot_open_as(snapshot, request, control);
}

int stream_snapshot_open_as(struct stream_snapshot *snapshot,
                            struct snapshot_request request,
                            struct query_control *control) {
    int result = QRES_E_FOUND;

    QRES_ASSERT(control->fault.result == QRES_OK);
    *snapshot = (struct stream_snapshot){0};
    for (unsigned i = 0; i < SNAPSHOT_TRIES && result == QRES_E_FOUND; i++) {
        struct snapshot_opening opening = {
            .snapshot = snapshot, .control = control, .fault = &control->fault};

        stream_snapshot_close(snapshot);
        control->fault = (struct fault){0};
        result = list_files(&opening, request);
        if (result == QRES_OK) {
            result = open_files(&opening, request.range);
        }
    }
    if (result == QRES_OK) {
        result = report_losses(&snapshot->series, request.state, request.stream,
                               request.range, control);
    }
    return fault_code(&control->fault, result);
}

void stream_snapshot_close(struct stream_snapshot *snapshot) {
    for (size_t i = 0; i < snapshot->rollups.count; i++) {
        segment_reader_free(&snapshot->rollups.items[i]);
    }
    for (size_t i = 0; i < snapshot->files.count; i++) {
        segment_reader_free(&snapshot->files.items[i].rollup);
    }
    ARRAY_FREE(&snapshot->rollups);
    rollup_list_free(&snapshot->rollup_files);
    ARRAY_FREE(&snapshot->files);
    summary_free(&snapshot->schema);
    time_ranges_free(&snapshot->times);
    time_ranges_free(&snapshot->row_hours);
    time_zone_close(snapshot->zone);
    series_snapshot_close(&snapshot->series);
    archive_list_free(&snapshot->paths);
    *snapshot = (struct stream_snapshot){0};
}
