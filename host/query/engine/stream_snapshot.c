/*
 * stream_snapshot.c: finds and opens the files of a stream.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include "analysis_hourly.h"
#include "row_time.h"
#include "series_losses.h"
#include "series_scan.h"
#include "series_store.h"
#include "state_file.h"
#include "stream_snapshot.h"

/* Reading a rollup takes about as long as reading so many rows per hour. */
#define ROWS_PER_HOUR_MIN 4

#define FIRST_DAY "0000-00-00"
#define LAST_DAY  "9999-99-99"

struct snapshot_opening {
    struct stream_snapshot *snapshot;
    struct query_control *control;
    struct fault *fault;
    const struct original_request *originals; /* or NULL */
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

/* Damage fails only the reads whose range it touches. */
static int note_unreadable(struct snapshot_opening *opening,
                           const struct fault *error) {
    struct damage_report report;

    return damage_report_of_error(error, &report)
               ? ARRAY_PUSH(&opening->snapshot->losses, report)
               : query_check_error(opening->control, error, NULL, NULL);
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
        return note_unreadable(opening, &damage);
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
        RETURN_IF_ERROR(note_unreadable(opening, &damage));
    }
    time_ranges_add(&snapshot->times, path != NULL ? file->times : NO_SPAN);
    snapshot->span = ns_range_join(snapshot->span, file->times);
    return query_control_check(opening->control);
}

static void add_snapshot_series(struct stream_snapshot *snapshot) {
    const struct series_snapshot *series = &snapshot->series;
    const struct logged_rows *logged = &series->logged;

    time_ranges_add_parts(&snapshot->row_hours, ALL_TIME, &logged->hours, true);
    time_ranges_add_parts(
        &snapshot->times,
        (struct ns_range){logged->summary.first_ns, logged->summary.last_ns},
        &logged->hours, true);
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

/* Lists the day files that may have rows in the range, and finds their zone. */
static int list_days(struct snapshot_opening *opening,
                     const struct snapshot_request *request) {
    struct stream_snapshot *snapshot = opening->snapshot;
    struct archive_list *list = &snapshot->paths;
    struct fault *fault = opening->fault;
    bool is_original = opening->originals != NULL;
    char first[ARCHIVE_DAY_SIZE] = FIRST_DAY;
    char last[ARCHIVE_DAY_SIZE] = LAST_DAY;

    /* Only text can show the years that nanoseconds cannot represent. */
    if (!is_original || request->range.first > 1 - INT64_MAX) {
        archive_day_of(series_seconds(request->range.first) - QUERY_DAY_S,
                       first);
    }
    if (!is_original || request->range.last != INT64_MAX) {
        archive_day_of(series_seconds(request->range.last) + QUERY_DAY_S, last);
    }
    if (archive_list(list, request->state, request->stream, first, last,
                     fault) == QRES_OK &&
        is_original && list->count == 0) {
        (void)archive_list(list, request->state, request->stream, FIRST_DAY,
                           LAST_DAY, fault);
        for (; list->count > 1; list->count--) { /* keeps the latest */
            free(list->paths[list->count - 2]);
            list->paths[list->count - 2] = list->paths[list->count - 1];
        }
    }
    snapshot->is_missing = fault->result == QRES_E_FOUND;
    if (snapshot->is_missing) {
        *fault = (struct fault){0};
        return QRES_OK;
    }
    RETURN_IF_ERROR(fault->result);
    return query_time_zone(&snapshot->zone, request->state, request->stream,
                           fault);
}

/* Call it after opening `series`, which a missing stream does not have. */
static int list_losses(struct snapshot_opening *opening,
                       const struct snapshot_request *request) {
    struct stream_snapshot *snapshot = opening->snapshot;
    struct loss_search search =
        loss_search_of(request->state, request->stream,
                       (struct ns_range){ns_add(request->range.first, -DAY_NS),
                                         ns_add(request->range.last, DAY_NS)});
    struct series_snapshot own = {0};
    const struct series_snapshot *series = &snapshot->series;
    int result = QRES_OK;

    search.needs_rollups = opening->originals == NULL;
    for (size_t i = snapshot->paths.count; i-- > 0 && !search.has_tails;) {
        search.has_tails =
            platform_exists(STATE_PATH("%s-tail", snapshot->paths.paths[i]));
    }
    if (series->list.directory == NULL) {
        series = &own;
        result = series_snapshot_open(&own, request, opening->fault);
    }
    if (result == QRES_OK) {
        result = series_losses_list(series, &search, &snapshot->losses,
                                    opening->fault);
    }
    series_snapshot_close(&own);
    return result;
}

static int check_losses(const struct stream_snapshot *snapshot,
                        const struct query_range *range,
                        struct query_control *control) {
    for (size_t i = 0; i < snapshot->losses.count; i++) {
        RETURN_IF_ERROR(query_check_loss(control, &snapshot->losses.items[i],
                                         snapshot->zone, range));
    }
    return QRES_OK;
}

int stream_snapshot_require(const struct stream_snapshot *snapshot,
                            struct ns_range range,
                            struct query_control *control) {
    const struct query_range bounds = query_range_of(range);

    return ns_range_is_empty(range) ? QRES_OK
                                    : check_losses(snapshot, &bounds, control);
}

static int open_files(struct snapshot_opening *opening,
                      struct snapshot_request request) {
    struct stream_snapshot *snapshot = opening->snapshot;
    const struct ns_range range = request.range;

    /*
     * As with segments, the schema includes the rest of the range's days. Whole
     * hours let a sliding range reuse the index of the log.
     */
    request.logged_range = ns_range_outer_hours((struct ns_range){
        ns_add(range.first, -DAY_NS), ns_add(range.last, DAY_NS)});
    if (!snapshot->is_missing) {
        RETURN_IF_ERROR(
            series_snapshot_open(&snapshot->series, &request, opening->fault));
        RETURN_IF_ERROR(rollup_list_read(&snapshot->rollup_files, request.state,
                                         request.stream, opening->fault));
    }
    RETURN_IF_ERROR(list_losses(opening, &request));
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

static int plan_original_days(struct snapshot_opening *opening) {
    const struct original_request *originals = opening->originals;
    struct stream_snapshot *snapshot = opening->snapshot;

    snapshot->plans =
        calloc(snapshot->paths.count + 1, sizeof *snapshot->plans);
    if (snapshot->plans == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < snapshot->paths.count; i++) {
        struct day_plan *plan = &snapshot->plans[i];

        if (i >= OPEN_PLAN_COUNT) {
            day_plan_suspend(&snapshot->plans[i - OPEN_PLAN_COUNT]);
        }
        plan->file.path = snapshot->paths.paths[i];
        plan->file.zone = snapshot->zone;
        plan->range = *originals->range;
        if (day_file_describe(&plan->file, originals->infers_types)) {
            day_plan_make(plan);
        }
        RETURN_IF_ERROR(day_plan_check(plan, opening->control));
    }
    return QRES_OK;
}

static bool refuse_original_damage(void *control, const char *reason) {
    struct fault damage = {0};

    (void)fault_set(&damage, QRES_E_DATA, "%s", reason);
    return query_check_error(control, &damage, NULL, NULL) == QRES_OK;
}

static int open_originals(struct snapshot_opening *opening,
                          struct snapshot_request request) {
    struct stream_snapshot *snapshot = opening->snapshot;
    const struct series_filter filter = {.from_ns = request.range.first,
                                         .to_ns = request.range.last,
                                         .on_damage = refuse_original_damage,
                                         .context = opening->control};
    const struct segment_summary *rows;
    bool has_series;

    RETURN_IF_ERROR(plan_original_days(opening));
    if (opening->originals->summarised != NULL) {
        RETURN_IF_ERROR(list_losses(opening, &request));
        request.stream = opening->originals->summarised;
    }
    has_series = series_store_exists(request.state, request.stream);
    if (has_series) {
        request.logged_range = ALL_TIME;
        RETURN_IF_ERROR(
            series_snapshot_open(&snapshot->series, &request, opening->fault));
    }
    RETURN_IF_ERROR(list_losses(opening, &request));
    RETURN_IF_ERROR(
        check_losses(snapshot, opening->originals->range, opening->control));
    if (!has_series) {
        return QRES_OK;
    }
    snapshot->series.damage.count = 0; /* it is outside the range */
    RETURN_IF_ERROR(series_scan_attach(&snapshot->scan, &snapshot->series,
                                       &request, &filter, opening->fault));
    rows = &snapshot->scan->schema;
    snapshot->is_missing = false;
    snapshot->is_hourly = opening->originals->summarised != NULL;
    snapshot->has_series_in_range =
        rows->row_count != 0 && rows->last_ns >= filter.from_ns &&
        ns_add(rows->first_ns, snapshot->is_hourly ? -HOUR_NS : 0) <
            filter.to_ns;
    return snapshot->is_hourly ? series_hours_schema(&snapshot->schema)
                               : summary_add_summary(&snapshot->schema, rows);
}

int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control) {
    const struct snapshot_request request = {
        .state = state, .stream = stream, .range = range, .pins_files = true};

    RETURN_IF_ERROR(stream_snapshot_open_as(snapshot, request, control));
    return stream_snapshot_require(snapshot, range, control);
}

int stream_snapshot_open_as(struct stream_snapshot *snapshot,
                            struct snapshot_request request,
                            struct query_control *control) {
    int result = QRES_E_FOUND;

    QRES_ASSERT(control->fault.result == QRES_OK);
    *snapshot = (struct stream_snapshot){0};
    control->state = request.state;
    for (unsigned i = 0; i < SNAPSHOT_TRIES && result == QRES_E_FOUND; i++) {
        struct snapshot_opening opening = {
            .snapshot = snapshot, .control = control, .fault = &control->fault};

        stream_snapshot_close(snapshot);
        control->fault = (struct fault){0};
        result = list_days(&opening, &request);
        if (result == QRES_OK) {
            result = open_files(&opening, request);
        }
    }
    return fault_code(&control->fault, result);
}

int stream_snapshot_open_originals(struct stream_snapshot *snapshot,
                                   struct snapshot_request request,
                                   const struct original_request *originals,
                                   struct query_control *control) {
    struct snapshot_opening opening = {snapshot, control, &control->fault,
                                       originals};

    *snapshot = (struct stream_snapshot){0};
    control->state = request.state;
    request.range = (struct ns_range){originals->range->from.time_ns,
                                      originals->range->to.time_ns};
    RETURN_IF_ERROR(list_days(&opening, &request));
    return fault_code(&control->fault, open_originals(&opening, request));
}

enum series_type
stream_snapshot_time_type(const struct stream_snapshot *snapshot,
                          struct qres_cell name) {
    const struct snapshot_file *files = snapshot->files.items;
    size_t count = snapshot->files.count;
    enum series_type type;

    while (count != 0 && files[count - 1].path == NULL) {
        count--;
    }
    type = count != 0 ? day_scan_time_type(files[0].path, name) : SERIES_NULL;
    return type == SERIES_NULL && count > 1
               ? day_scan_time_type(files[count - 1].path, name)
               : type;
}

void stream_snapshot_close(struct stream_snapshot *snapshot) {
    for (size_t i = 0; snapshot->plans != NULL && i < snapshot->paths.count;
         i++) {
        day_plan_free(&snapshot->plans[i]);
    }
    free(snapshot->plans);
    series_scan_close(snapshot->scan);
    for (size_t i = 0; i < snapshot->rollups.count; i++) {
        segment_reader_free(&snapshot->rollups.items[i]);
    }
    for (size_t i = 0; i < snapshot->files.count; i++) {
        segment_reader_free(&snapshot->files.items[i].rollup);
    }
    ARRAY_FREE(&snapshot->rollups);
    rollup_list_free(&snapshot->rollup_files);
    ARRAY_FREE(&snapshot->files);
    ARRAY_FREE(&snapshot->losses);
    summary_free(&snapshot->schema);
    time_ranges_free(&snapshot->times);
    time_ranges_free(&snapshot->row_hours);
    time_zone_close(snapshot->zone);
    series_snapshot_close(&snapshot->series);
    archive_list_free(&snapshot->paths);
    *snapshot = (struct stream_snapshot){0};
}
