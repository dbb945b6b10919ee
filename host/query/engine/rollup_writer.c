/*
 * rollup_writer.c: computes and writes the rollup of one source.
 *
 * Module: query/engine. Spec: spec/rollups.md 2.
 */
#include "query_engine_private.h"

#include <stdlib.h>

#include "rollup_list.h"
#include "row_sink.h"
#include "series_cursor.h"
#include "series_run.h"

/* With fewer rows per key and hour, a rollup costs more than it saves. */
#define ROWS_PER_HOUR_MIN 30

struct rollup_builder {
    const struct segment_summary *source;
    struct fault *fault;
    struct segment_summary outline;
    struct u32_array parts; /* their numbers, by source field and part */
    struct segment_writer *writer;
    struct run_builder hours; /* of one key */
    uint64_t hour_count;
    ARRAY(struct hour_rollup) rollups; /* of the last hour, by field */
    struct u32_array touched;          /* the fields that have values in it */
    bool has_times; /* only a rollup that will outlive its rows needs them */
    uint64_t seen_sequence;
};

/* ---- output ------------------------------------------------------------- */

static bool has_rollups(const struct rollup_builder *builder, uint32_t field) {
    return name_table_at(&builder->source->fields, field).size <=
           ROLLUP_NAME_MAX;
}

/* Declares the parts that so many values of a type can produce. */
static int declare_parts(struct rollup_builder *builder, uint32_t field,
                         enum series_type type, uint64_t count) {
    struct series_value parts[ROLLUP_PART_COUNT];
    struct hour_rollup example = {.times.end_s = builder->has_times,
                                  .seen_sequence = builder->seen_sequence};
    char name[SERIES_NAME_MAX + 1];

    hour_rollup_add(&example, &(struct series_value){.type = type});
    hour_rollup_split(&example, parts);
    for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
        uint32_t number;

        if (parts[part].type == SERIES_NULL) {
            continue;
        }
        number = summary_add_field(
            &builder->outline,
            hour_rollup_name(name_table_at(&builder->source->fields, field),
                             part, name));
        if (number == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        builder->parts.items[field * ROLLUP_PART_COUNT + part] = number;
        summary_field(&builder->outline, number)->counts[parts[part].type] +=
            count;
    }
    return QRES_OK;
}

static int open_builder(struct rollup_builder *builder, const char *path) {
    const struct segment_summary *source = builder->source;
    const struct segment_summary outline = {.row_count = source->row_count,
                                            .oldest_day = source->oldest_day,
                                            .tags = source->tags};

    RETURN_IF_ERROR(summary_add_summary(&builder->outline, &outline));
    RETURN_IF_ERROR(ARRAY_PAD(&builder->rollups, source->fields.count));
    RETURN_IF_ERROR(ARRAY_PAD(&builder->parts, (size_t)source->fields.count *
                                                   ROLLUP_PART_COUNT));
    for (uint32_t i = 0; i < source->fields.count; i++) {
        const uint64_t *counts = summary_field(source, i)->counts;

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (counts[type] == 0 || !has_rollups(builder, i)) {
                continue;
            }
            RETURN_IF_ERROR(declare_parts(builder, i, (enum series_type)type,
                                          counts[type]));
        }
    }
    RETURN_IF_ERROR(
        run_builder_open(&builder->hours, builder->outline.fields.count));
    return segment_writer_open(&builder->writer, path, &builder->outline,
                               builder->fault);
}

/* Moves the rollup of a field to the hour that was begun last. */
static int put_rollup(struct rollup_builder *builder, uint32_t field,
                      struct hour_rollup *rollup) {
    struct series_value parts[ROLLUP_PART_COUNT];

    rollup->seen_sequence = builder->seen_sequence;
    if (!builder->has_times || hour_rollup_is_empty(rollup)) {
        rollup->times = (struct hour_times){0};
    }
    hour_rollup_split(rollup, parts);
    *rollup = (struct hour_rollup){0};
    for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
        if (parts[part].type != SERIES_NULL && has_rollups(builder, field)) {
            RETURN_IF_ERROR(run_builder_set(
                &builder->hours,
                builder->parts.items[field * ROLLUP_PART_COUNT + part],
                &parts[part]));
        }
    }
    return QRES_OK;
}

static int end_hour(struct rollup_builder *builder) {
    while (builder->touched.count != 0) {
        uint32_t field = builder->touched.items[--builder->touched.count];

        RETURN_IF_ERROR(
            put_rollup(builder, field, &builder->rollups.items[field]));
    }
    return QRES_OK;
}

static int flush_hours(struct rollup_builder *builder, struct qres_cell key) {
    const struct series_run run = run_builder_view(&builder->hours, key);

    if (run.end != 0) {
        RETURN_IF_ERROR(
            segment_writer_put(builder->writer, &run, builder->fault));
    }
    run_builder_clear(&builder->hours);
    return QRES_OK;
}

static int begin_hour(struct rollup_builder *builder, struct qres_cell key,
                      int64_t start_ns) {
    const struct series_row head = {.time_ns =
                                        start_ns + (start_ns == INT64_MIN),
                                    .sequence = builder->hour_count,
                                    .revision = builder->hour_count,
                                    .has_own_time = true,
                                    .is_point = key.size != 0};

    if (run_builder_is_full(&builder->hours)) {
        RETURN_IF_ERROR(flush_hours(builder, key));
    }
    run_builder_add(&builder->hours, &head);
    builder->hour_count++;
    return QRES_OK;
}

/* Commits the file if `result` is 0. It is empty if it was not opened. */
static int close_builder(struct rollup_builder *builder, const char *path,
                         int result) {
    struct output empty = {.fd = -1};
    uint64_t size;

    if (result == QRES_OK && builder->writer != NULL) {
        result = segment_writer_finish(builder->writer, &size, builder->fault);
    } else if (result == QRES_OK) {
        result = output_open(&empty, path, true, builder->fault);
        result = output_finish(&empty, result, builder->fault);
    }
    segment_writer_close(builder->writer);
    summary_free(&builder->outline);
    run_builder_free(&builder->hours);
    ARRAY_FREE(&builder->parts);
    ARRAY_FREE(&builder->rollups);
    ARRAY_FREE(&builder->touched);
    return fault_code(builder->fault, result);
}

/* ---- segments ----------------------------------------------------------- */

static void add_marked_times(struct hour_times *times, const int64_t *times_ns,
                             const uint8_t *marks, size_t count) {
    for (size_t row = 0; row < count; row++) {
        if (marks[row] != 0) {
            hour_times_add(times, times_ns[row]);
        }
    }
}

static int add_run(struct rollup_builder *builder, struct ns_range *hour,
                   const struct series_run *run) {
    for (size_t first = run->first, end = first; first < run->end;
         first = end) {
        int64_t time_ns = run->times_ns[first];

        if (!ns_range_has(*hour, time_ns)) {
            RETURN_IF_ERROR(end_hour(builder));
            *hour = ns_range_outer_hours((struct ns_range){time_ns, time_ns});
            RETURN_IF_ERROR(begin_hour(builder, run->key, hour->first));
        }
        while (end < run->end && run->times_ns[end] <= hour->last) {
            end++;
        }
        for (size_t i = 0; i < run->column_count; i++) {
            const struct run_column *column = &run->columns[i];
            struct hour_rollup *rollup = &builder->rollups.items[column->field];
            bool was_empty = hour_rollup_is_empty(rollup);

            hour_rollup_add_cells(rollup, column, first, end);
            add_marked_times(&rollup->times, run->times_ns + first,
                             column->marks + first,
                             builder->has_times ? end - first : 0);
            if (was_empty && !hour_rollup_is_empty(rollup) &&
                ARRAY_PUSH(&builder->touched, column->field) != QRES_OK) {
                return QRES_E_MEMORY;
            }
        }
    }
    return QRES_OK;
}

static int add_key(struct rollup_builder *builder, struct qres_cell key,
                   struct series_cursor *cursor) {
    struct ns_range hour = NO_SPAN;
    const struct series_run *run;

    while ((run = series_cursor_run(cursor)) != NULL) {
        RETURN_IF_ERROR(add_run(builder, &hour, run));
    }
    RETURN_IF_ERROR(end_hour(builder));
    return flush_hours(builder, key);
}

/* Of each key. Only the timestamps are decoded. */
static uint64_t count_hours(const struct series_sources *sources,
                            struct fault *fault) {
    const struct series_selection times = {.sources = *sources,
                                           .range = ALL_TIME,
                                           .fields = &(struct name_table){0}};
    const struct series_run *run;
    struct series_cursor *cursor;
    uint64_t count = 0;

    (void)series_cursor_open(&cursor, &times, fault);
    while (series_cursor_key(cursor) != NULL) {
        int64_t hour = INT64_MIN;

        while ((run = series_cursor_run(cursor)) != NULL) {
            for (size_t row = run->first; row < run->end; row++) {
                count += run->times_ns[row] / HOUR_NS != hour;
                hour = run->times_ns[row] / HOUR_NS;
            }
        }
    }
    series_cursor_close(cursor);
    return count;
}

/* `sources` has the segment and then those that overlap it. */
static int add_segment(struct rollup_builder *builder,
                       const struct series_sources *sources) {
    const struct series_selection selection = {
        .sources = *sources,
        .range = segment_times(sources->readers),
        .fields = &builder->source->fields,
        .is_first_only = true};
    const struct series_key *key;
    struct series_cursor *cursor;

    (void)series_cursor_open(&cursor, &selection, builder->fault);
    while ((key = series_cursor_key(cursor)) != NULL) {
        (void)fault_code(builder->fault, add_key(builder, key->text, cursor));
    }
    series_cursor_close(cursor);
    return builder->fault->result;
}

/* Opens the successors of a segment, or else those whose successor it is. */
static int open_overlapping(const struct segment_list *list,
                            const struct segment *source, bool are_later,
                            struct series_sources *sources,
                            struct fault *fault) {
    for (size_t i = 0; i < list->count; i++) {
        const struct segment *other = &list->segments[i];

        if (are_later ? rollup_is_successor(other, source)
                      : rollup_is_successor(source, other)) {
            struct segment_reader *reader = &sources->readers[sources->count++];

            RETURN_IF_ERROR(segment_reader_open(
                reader, segment_path(list, other), SEGMENT_CLOSED, fault));
            segment_reader_hide_deleted(reader, list, other);
        }
    }
    return QRES_OK;
}

static int summarise_segment(struct rollup_builder *builder, const char *path,
                             const struct segment_list *list, size_t index,
                             bool is_required, struct series_sources *sources) {
    const struct segment *source = &list->segments[index];
    struct segment_reader *readers = sources->readers;
    bool has_readings = false;

    RETURN_IF_ERROR(segment_reader_open(&readers[sources->count++],
                                        segment_path(list, source),
                                        SEGMENT_LOADED, builder->fault));

    if (!is_required &&
        readers->summary.row_count <
            ROWS_PER_HOUR_MIN * count_hours(sources, builder->fault)) {
        return builder->fault->result;
    }
    RETURN_IF_ERROR(
        open_overlapping(list, source, true, sources, builder->fault));
    builder->source = &readers->summary;
    builder->has_times = is_required;
    builder->seen_sequence =
        is_required && sources->count > 1 ? list->end_sequence : 0;
    /* Earlier rows decide how readings merge. */
    for (size_t i = 0; i < sources->count; i++) {
        has_readings |= readers[i].summary.has_readings;
    }
    if (has_readings) {
        RETURN_IF_ERROR(
            open_overlapping(list, source, false, sources, builder->fault));
    }
    /* A search pays only for a rollup that will outlive its rows. */
    builder->outline.is_quick = !is_required;
    RETURN_IF_ERROR(open_builder(builder, path));
    return add_segment(builder, sources);
}

int rollup_write_segment(const char *path, const struct segment_list *list,
                         size_t index, bool is_required, struct fault *fault) {
    struct rollup_builder builder = {.fault = fault};
    struct series_sources sources = {
        .readers = calloc(list->count, sizeof *sources.readers)};
    int result = sources.readers == NULL
                     ? QRES_E_MEMORY
                     : summarise_segment(&builder, path, list, index,
                                         is_required, &sources);

    while (sources.count != 0) {
        segment_reader_free(&sources.readers[--sources.count]);
    }
    free(sources.readers);
    return close_builder(&builder, path, result);
}

/* ---- daily files -------------------------------------------------------- */

struct day_hour {
    int64_t start_ns;
    size_t first; /* of its rollups */
};

/* Rows come in any order, and only their values reveal all types. */
struct day_hours {
    struct row_sink sink;
    struct segment_summary schema;
    ARRAY(struct day_hour) hours;      /* in order */
    ARRAY(struct hour_rollup) rollups; /* one per hour and field */
    uint64_t row_count;
};

static int accept_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    (void)sink;
    (void)key;
    *is_wanted = true;
    return QRES_OK;
}

static int add_table_row(struct row_sink *sink, int64_t time_ns,
                         const struct series_value *values) {
    struct day_hours *day = (struct day_hours *)sink;
    uint32_t count = day->schema.fields.count;
    struct day_hour hour = {
        ns_range_outer_hours((struct ns_range){time_ns, time_ns}).first,
        day->rollups.count};
    size_t at = day->hours.count;

    while (at != 0 && day->hours.items[at - 1].start_ns >= hour.start_ns) {
        at--;
    }
    if (at == day->hours.count ||
        day->hours.items[at].start_ns != hour.start_ns) {
        RETURN_IF_ERROR(ARRAY_PAD(&day->rollups, hour.first + count));
        RETURN_IF_ERROR(ARRAY_INSERT(&day->hours, at, hour));
    }
    for (uint32_t i = 0; values != NULL && i < count; i++) {
        struct hour_rollup *rollup =
            &day->rollups.items[day->hours.items[at].first + i];

        summary_field(&day->schema, i)->counts[values[i].type]++;
        hour_rollup_add(rollup, &values[i]);
        if (values[i].type != SERIES_NULL) {
            hour_times_add(&rollup->times, time_ns);
        }
    }
    day->row_count++;
    return QRES_OK;
}

static int read_day(struct day_hours *day, const char *source,
                    const struct time_zone *zone, struct fault *fault) {
    struct query_control control = {0};
    const struct row_request request = {
        .sink = &day->sink, .control = &control, .fields = &day->schema.fields};
    struct time_ranges times = {0};
    int result;

    RETURN_IF_ERROR(day_scan_fields(source, &day->schema, fault));
    time_ranges_add(&times, ALL_TIME);
    result = times.lacks_memory ? QRES_E_MEMORY
                                : day_scan(source, zone, &times, &request);
    time_ranges_free(&times);
    *fault = control.fault;
    /* The format requires a row. */
    return result == QRES_OK && day->row_count == 0
               ? add_table_row(&day->sink, 0, NULL)
               : result;
}

static int add_day(struct rollup_builder *builder, const char *path,
                   struct day_hours *day) {
    RETURN_IF_ERROR(open_builder(builder, path));
    for (size_t i = 0; i < day->hours.count; i++) {
        const struct day_hour *hour = &day->hours.items[i];

        RETURN_IF_ERROR(begin_hour(builder, qres_cell_of(""), hour->start_ns));
        for (uint32_t k = 0; k < day->schema.fields.count; k++) {
            RETURN_IF_ERROR(
                put_rollup(builder, k, &day->rollups.items[hour->first + k]));
        }
    }
    return flush_hours(builder, qres_cell_of(""));
}

int rollup_write_day(const char *path, const char *source,
                     const struct time_zone *zone, bool is_required,
                     struct fault *fault) {
    struct day_hours day = {
        .sink = {.select_key = accept_key, .put_row = add_table_row},
        .schema = {.row_count = 1,
                   .oldest_day = segment_day(query_time_day(source))}};
    struct rollup_builder builder = {
        .source = &day.schema, .fault = fault, .has_times = is_required};
    int result = read_day(&day, source, zone, fault);

    if (result == QRES_OK &&
        (is_required ||
         day.row_count >= (uint64_t)ROWS_PER_HOUR_MIN * day.hours.count)) {
        result = add_day(&builder, path, &day);
    }
    summary_free(&day.schema);
    ARRAY_FREE(&day.hours);
    ARRAY_FREE(&day.rollups);
    return close_builder(&builder, path, result);
}
