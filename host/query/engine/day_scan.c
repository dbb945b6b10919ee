/*
 * day_scan.c: the rows of a daily file as typed values.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <unistd.h>

#include "rollup_list.h"
#include "row_sink.h"
#include "series_run.h"
#include "text_csv.h"

struct scanned_day {
    struct day_file *file;
    struct query_columns columns; /* for their titles */
    struct day_reader reader;
    struct u32_array selected; /* columns of the file */
    struct u32_array fields;   /* the number of each in the request */
    uint32_t time_field; /* the same for the timestamp column; or NAME_NONE */
    struct row_queue queue;
    ARRAY(struct run_column) run_columns;
    ARRAY(struct series_value) values; /* of the requested fields */
};

/* As for a segment, the message names the file from its stream on. */
static int report_day_damage(const struct day_file *file, struct fault *fault) {
    const char *name = strrchr(file->path, '/');

    while (name != file->path && name[-1] != '/') {
        name--;
    }
    return file->damage.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, file->damage.result, "%s: %s", name,
                           file->damage.reason);
}

/* An empty tail without a file has neither columns nor rows. */
static int report_unopened_day(const struct day_file *file,
                               struct fault *fault) {
    bool has_tail;

    (void)rollup_of_day(file->path, &has_tail);
    return !has_tail && access(file->path, F_OK) != 0
               ? fault_set(fault, QRES_E_FOUND, "%s: no such file", file->path)
               : report_day_damage(file, fault);
}

static int open_day(struct scanned_day *day, struct fault *fault) {
    if (!day_file_describe(day->file, true)) {
        return report_unopened_day(day->file, fault);
    }
    RETURN_IF_ERROR(query_columns_open(&day->columns));
    query_columns_next_source(&day->columns);
    query_columns_name_time(&day->columns, qres_cell_of("time"),
                            qres_cell_of(""));
    query_columns_add_day(&day->columns, day->file);
    return query_columns_finish(&day->columns, NULL, "", fault);
}

static void close_day(struct scanned_day *day) {
    day_reader_close(&day->reader);
    ARRAY_FREE(&day->selected);
    ARRAY_FREE(&day->fields);
    ARRAY_FREE(&day->values);
    ARRAY_FREE(&day->run_columns);
    row_queue_free(&day->queue);
    query_columns_free(&day->columns);
}

int day_scan_fields(const char *path, struct segment_summary *schema,
                    struct fault *fault) {
    struct day_file file = {.path = path};
    struct scanned_day day = {.file = &file};
    int result = open_day(&day, fault);

    /* Without fields no scan follows that would report damage. */
    if (result == QRES_OK && day.columns.count == 1) {
        (void)day_reader_open(&day.reader, &file, (struct day_selection){0});
        while (day_reader_bounds(&day.reader, &(struct day_bounds){0})) {
        }
        day_reader_close(&day.reader);
        result = report_day_damage(&file, fault);
    }
    for (uint32_t i = 1; i < day.columns.count && result == QRES_OK; i++) {
        const struct query_column *column = &day.columns.of[i];
        uint32_t field =
            summary_add_field(schema, qres_buffer_view(&column->title));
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
    day_file_free(&file);
    return result;
}

/* The timestamp column's own name, unless that is `time` or repeats. */
static bool find_time_name(const struct scanned_day *day,
                           struct qres_cell *name) {
    if (day->file->columns.count == 0) {
        return false;
    }
    *name = qres_buffer_view(&day->file->columns.items[0].name);
    return name->size != 0 &&
           name_table_find(&day->columns.titles, *name) == NAME_NONE;
}

enum series_type day_scan_time_type(const char *path, struct qres_cell name) {
    struct day_file file = {.path = path};
    struct scanned_day day = {.file = &file};
    enum series_type type = SERIES_NULL;
    struct qres_cell own;

    if (open_day(&day, &(struct fault){0}) == QRES_OK &&
        find_time_name(&day, &own) && qres_cell_same(own, name)) {
        unsigned types = query_cell_types(&file.columns.items[0].format);

        type = (types & NUMERIC_TYPES) != 0 ? SERIES_FLOAT : SERIES_STRING;
    }
    close_day(&day);
    day_file_free(&file);
    return type;
}

/* ---- rows --------------------------------------------------------------- */

static int pass_day_row(struct scanned_day *day, const struct queued_row *row,
                        const uint8_t *bytes, struct row_sink *sink) {
    struct qres_cell line = {bytes, row->size};

    if (day->time_field != NAME_NONE) {
        struct qres_cell rest = line;
        struct qres_cell text = qres_cell_of("");

        (void)qres_row_next_cell(&rest, ',', &text);
        RETURN_IF_ERROR(query_cell_value(&day->file->columns.items[0].format,
                                         text, &day->reader.cells.items[0].room,
                                         &day->values.items[day->time_field]));
    }
    for (uint32_t i = 1; i < day->fields.count; i++) {
        RETURN_IF_ERROR(
            day_reader_value(&day->reader, row->origin, i, &line,
                             &day->values.items[day->fields.items[i]]));
    }
    return sink->put_row(sink, row->time_ns, day->values.items);
}

static int pass_day_runs(struct scanned_day *day, const int64_t *times_ns,
                         const struct time_ranges *times,
                         struct row_sink *sink) {
    size_t count = day->reader.numeric_rows;
    struct series_run run = {.key = qres_cell_of(""),
                             .times_ns = times_ns,
                             .column_count = day->fields.count - 1};

    RETURN_IF_ERROR(ARRAY_RESIZE(&day->run_columns, run.column_count));
    run.columns = day->run_columns.items;
    for (size_t i = 1; i < day->fields.count; i++) {
        const struct day_cells *cells = &day->reader.cells.items[i];

        day->run_columns.items[i - 1] =
            (struct run_column){.field = day->fields.items[i],
                                .type = SERIES_FLOAT,
                                .marks = cells->marks.items,
                                .values = cells->reals.items};
    }
    for (; run.first < count; run.first = run.end) {
        struct ns_range same;
        bool is_wanted = time_ranges_find(times, times_ns[run.first], &same);

        while (run.end < count && times_ns[run.end] <= same.last) {
            run.end++;
        }
        RETURN_IF_ERROR(is_wanted ? sink->put_run(sink, &run) : QRES_OK);
    }
    return QRES_OK;
}

/* In time order, on which the rounding of sums depends. */
static int pass_group(struct scanned_day *day, const struct time_ranges *times,
                      const struct row_request *request) {
    struct fault *fault = &request->control->fault;
    struct day_reader *reader = &day->reader;
    const struct queued_row *first;
    const uint8_t *bytes;

    while (day_reader_row(reader)) {
        const struct queued_row row = {.time_ns = reader->clock.previous.utc_ns,
                                       .origin = reader->next - 1,
                                       .size = (uint32_t)reader->line.size};
        struct ns_range same;

        if (time_ranges_find(times, row.time_ns, &same)) {
            RETURN_IF_ERROR(
                row_queue_add(&day->queue, row, reader->line.text, fault));
        }
    }
    while ((first = row_queue_peek(&day->queue, &bytes)) != NULL) {
        RETURN_IF_ERROR(pass_day_row(day, first, bytes, request->sink));
        RETURN_IF_ERROR(row_queue_pop(&day->queue, fault));
    }
    return QRES_OK;
}

static int select_day_fields(struct scanned_day *day,
                             const struct row_request *request) {
    struct qres_cell time_name;

    day->time_field = find_time_name(day, &time_name)
                          ? name_table_find(request->fields, time_name)
                          : NAME_NONE;
    RETURN_IF_ERROR(ARRAY_PAD(&day->values, request->fields->count + 1));
    for (uint32_t i = 0; i < day->columns.count; i++) {
        uint32_t field = name_table_find(
            request->fields, qres_buffer_view(&day->columns.of[i].title));

        if (i == 0 || field != NAME_NONE) {
            RETURN_IF_ERROR(ARRAY_PUSH(&day->selected, i));
            RETURN_IF_ERROR(ARRAY_PUSH(&day->fields, field));
        }
    }
    return QRES_OK;
}

static int pass_day(struct scanned_day *day, const struct time_ranges *times,
                    const struct row_request *request) {
    struct ns_range span = time_ranges_span(times);
    const struct query_range range = {{span.first, true},
                                      {ns_add(span.last, 1), true}};

    RETURN_IF_ERROR(select_day_fields(day, request));
    (void)day_reader_open(
        &day->reader, day->file,
        (struct day_selection){.columns = day->selected,
                               .is_typed = day->time_field == NAME_NONE,
                               .skips_damage = true,
                               .range = &range});
    while (day_reader_group(&day->reader)) {
        const int64_t *times_ns = request->sink->put_run != NULL
                                      ? day_reader_times(&day->reader)
                                      : NULL;

        RETURN_IF_ERROR(times_ns != NULL
                            ? pass_day_runs(day, times_ns, times, request->sink)
                            : pass_group(day, times, request));
    }
    day_reader_close(&day->reader);
    return QRES_OK;
}

int day_scan(const char *path, const struct time_zone *zone,
             const struct time_ranges *times,
             const struct row_request *request) {
    struct day_file file = {.path = path, .zone = zone};
    struct scanned_day day = {.file = &file};
    bool is_wanted = false;
    struct fault damage = {0};
    int result =
        request->sink->select_key(request->sink, qres_cell_of(""), &is_wanted);

    if (result != QRES_OK || !is_wanted) {
        return result;
    }
    if (fault_code(&damage, open_day(&day, &damage)) == QRES_OK &&
        file.columns.count != 0) {
        result = pass_day(&day, times, request);
        (void)report_day_damage(&file, &damage);
    }
    if (result == QRES_OK) {
        const struct query_range range =
            query_range_of(time_ranges_span(times));

        result = query_check_error(request->control, &damage, zone, &range);
    }
    close_day(&day);
    day_file_free(&file);
    return result == QRES_OK ? query_control_check(request->control) : result;
}

/* ---- one row group at a time -------------------------------------------- */

static int add_day_steps(struct day_plan *plan, struct day_reader *reader) {
    size_t step_count = 0;      /* up to the last one in the range */
    uint64_t timeless_rows = 0; /* after that one */
    struct day_bounds next;
    bool has_next = day_reader_bounds(reader, &next);

    while (has_next) {
        struct day_bounds group = next;
        struct query_instant last = reader->clock.previous;
        bool is_inside;

        while ((has_next = day_reader_bounds(reader, &next)) &&
               next.needs_previous) {
            day_bounds_join(&group, &next);
            last = reader->clock.previous;
        }
        is_inside = query_range_overlaps(&plan->range, group.first, group.last);
        if (!is_inside && step_count == 0) {
            plan->first_row = group.end_row;
            plan->before = last;
            plan->timeless_rows += group.timeless_rows;
            continue;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(
            &plan->steps,
            (struct day_step){group.end_row,
                              is_inside ? group.first.utc_ns : INT64_MAX}));
        step_count = is_inside ? plan->steps.count : step_count;
        timeless_rows = is_inside ? 0 : timeless_rows + group.timeless_rows;
    }
    plan->steps.count = step_count;
    plan->timeless_rows += timeless_rows;
    for (size_t i = step_count; i-- > 1;) {
        struct day_step *step = &plan->steps.items[i];

        if (step->floor_ns < step[-1].floor_ns) {
            step[-1].floor_ns = step->floor_ns;
        }
    }
    return QRES_OK;
}

void day_plan_make(struct day_plan *plan) {
    struct day_reader reader;
    bool is_open = day_reader_open(
        &reader, &plan->file,
        (struct day_selection){
            .is_time_only = true, .is_typed = true, .skips_damage = true});
    const struct day_step all = {day_reader_count(&reader), INT64_MIN};

    plan->before = reader.clock.previous;
    /* A single row group has no index, so its times would be decoded twice. */
    (void)fault_code(&reader.fault,
                     is_open && plan->is_tight &&
                             reader.printer.index.places.count == 1
                         ? ARRAY_PUSH(&plan->steps, all)
                         : add_day_steps(plan, &reader));
    day_reader_close(&reader);
}

void day_plan_suspend(struct day_plan *plan) {
    if (plan->first_row == 0 || plan->steps.count == 0) {
        day_file_close(&plan->file);
    }
}

/* The reader stays closed if the file is unreadable. */
static int start_day_steps(struct day_plan *plan, struct scanned_day *day,
                           const struct row_request *request) {
    struct day_selection selection = {
        .columns = plan->columns,
        .is_typed = request->sink->put_original == NULL,
        .skips_damage = true,
        .first_row = plan->first_row,
        .end_row = plan->steps.items[plan->steps.count - 1].end_row};

    day->file = &plan->file;
    if (selection.is_typed) {
        int result = open_day(day, &(struct fault){0});

        if (result != QRES_OK || day->columns.count == 0) {
            return result == QRES_E_MEMORY ? result : QRES_OK;
        }
        RETURN_IF_ERROR(select_day_fields(day, request));
        selection.is_typed = day->time_field == NAME_NONE;
        selection.range = &plan->range;
        selection.columns = day->selected;
    }
    (void)day_reader_open(&day->reader, day->file, selection);
    day_reader_check_header(&day->reader);
    day->reader.clock.previous = plan->before;
    return QRES_OK;
}

static int pass_planned_rows(struct day_plan *plan, struct scanned_day *day,
                             struct original_row source,
                             struct row_sink *sink) {
    struct day_reader *reader = &day->reader;
    const struct query_instant *time = &reader->clock.previous;

    while (day_reader_row(reader)) {
        if (!query_range_overlaps(&plan->range, *time, *time)) {
            plan->timeless_rows += !reader->has_time;
        } else if (sink->put_original != NULL) {
            const struct original_row row = {
                time->utc_ns, source.snapshot,
                source.origin | (reader->has_time ? 0 : ORIGINAL_TIMELESS),
                reader->line};

            RETURN_IF_ERROR(sink->put_original(sink, &row));
        } else {
            const struct queued_row row = {.time_ns = time->utc_ns,
                                           .origin = reader->next - 1,
                                           .size = (uint32_t)reader->line.size};

            RETURN_IF_ERROR(pass_day_row(day, &row, reader->line.text, sink));
        }
    }
    return QRES_OK;
}

int day_plan_check(const struct day_plan *plan, struct query_control *control) {
    struct fault damage = {0};

    (void)report_day_damage(&plan->file, &damage);
    return query_check_error(control, &damage, plan->file.zone, &plan->range);
}

/* Compaction may have changed the row groups since the plan was made. */
int day_plan_step(struct day_plan *plan, struct scanned_day **day,
                  struct original_row source,
                  const struct row_request *request) {
    uint64_t end_row = plan->steps.items[plan->next_step++].end_row;
    struct day_reader *reader;

    if (*day == NULL) {
        *day = calloc(1, sizeof **day);
        if (*day == NULL) {
            return QRES_E_MEMORY;
        }
        RETURN_IF_ERROR(start_day_steps(plan, *day, request));
    }
    reader = &(*day)->reader;
    while (reader->file != NULL &&
           reader->printer.group_row + reader->printer.group_rows < end_row &&
           day_reader_group(reader)) {
        RETURN_IF_ERROR(pass_planned_rows(plan, *day, source, request->sink));
    }
    /* The sorter must not pass on the rows around a skipped row group. */
    RETURN_IF_ERROR(day_plan_check(plan, request->control));
    return query_control_check(request->control);
}

int day_plan_end(struct day_plan *plan, struct scanned_day **day,
                 const struct row_request *request) {
    struct fault damage = {0};

    if (*day != NULL) {
        close_day(*day);
        free(*day);
        *day = NULL;
    }
    if (request == NULL || plan->file.path == NULL) {
        return QRES_OK;
    }
    /* A read of originals may take long, and goes on after retention. */
    (void)(plan->file.is_open || request->sink->put_original != NULL
               ? report_day_damage(&plan->file, &damage)
               : report_unopened_day(&plan->file, &damage));
    day_file_close(&plan->file);
    return query_check_error(request->control, &damage, plan->file.zone,
                             &plan->range);
}

void day_plan_free(struct day_plan *plan) {
    day_file_free(&plan->file);
    ARRAY_FREE(&plan->steps);
    ARRAY_FREE(&plan->columns);
}
