/*
 * rollup_writer.c: computes and writes the rollup of one source.
 *
 * Module: engine. Spec: spec/rollups.md 2.
 */
#include "rollup_writer.h"

#include <stdlib.h>
#include <string.h>

#include "day_scan.h"
#include "hour_rollup.h"
#include "query_time.h"
#include "rollup_list.h"
#include "row_sorter.h"
#include "row_window.h"
#include "segment_writer.h"

#define WINDOW_SIZE ((size_t)4 << 20)
/* With fewer rows per key and hour, a rollup costs more than it saves. */
#define ROWS_PER_HOUR_MIN 30

struct rollup_builder {
    struct row_sink sink; /* for the rows of a daily file */
    const char *path;
    bool is_required;
    bool is_abandoned; /* the source has too few rows per hour */
    struct fault *fault;
    const struct segment_summary *source;
    struct segment_summary summary; /* of the rollup */
    struct segment_writer *writer;  /* opened by the first flush */
    struct row_set set;             /* its last row is the current hour */
    struct ns_range hour;
    uint64_t row_count;
    uint64_t hour_count;
    struct hour_rollup *rollups; /* [source fields] */
    uint32_t *touched;           /* [touched_count] fields of the hour */
    uint32_t touched_count;
};

/* ---- output ------------------------------------------------------------- */

/* The number of a part in the rollup; NAME_NONE without memory. */
static uint32_t add_part(struct rollup_builder *builder, uint32_t field,
                         unsigned part) {
    char name[SERIES_NAME_MAX + 1];

    return summary_add_field(
        &builder->summary,
        hour_rollup_name(name_table_at(&builder->source->fields, field), part,
                         name));
}

static bool has_rollups(const struct rollup_builder *builder, uint32_t field) {
    return name_table_at(&builder->source->fields, field).size <=
           ROLLUP_NAME_MAX;
}

/* Declares the parts that so many values of a type can produce. */
static int declare_parts(struct rollup_builder *builder, uint32_t field,
                         enum series_type type, uint64_t count) {
    struct series_value parts[ROLLUP_PART_COUNT];
    struct hour_rollup example = {0};

    hour_rollup_add(&example, &(struct series_value){.type = type});
    hour_rollup_split(&example, parts);
    for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
        uint32_t number;

        if (parts[part].type == SERIES_NULL) {
            continue;
        }
        number = add_part(builder, field, part);
        if (number == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        summary_field(&builder->summary, number)->counts[parts[part].type] +=
            count;
    }
    return QRES_OK;
}

static int open_writer(struct rollup_builder *builder) {
    const struct segment_summary *source = builder->source;
    const struct segment_summary outline = {.row_count = source->row_count,
                                            .oldest_day = source->oldest_day,
                                            .tags = source->tags};
    int result = summary_add_summary(&builder->summary, &outline);

    for (uint32_t i = 0; i < source->fields.count; i++) {
        const uint64_t *counts = summary_field(source, i)->counts;

        for (unsigned type = SERIES_FLOAT;
             type < SERIES_TYPE_COUNT && result == QRES_OK; type++) {
            if (counts[type] != 0 && has_rollups(builder, i)) {
                result = declare_parts(builder, i, (enum series_type)type,
                                       counts[type]);
            }
        }
    }
    return result == QRES_OK
               ? segment_writer_open(&builder->writer, builder->path,
                                     &builder->summary, builder->fault)
               : result;
}

static int flush_hours(struct rollup_builder *builder) {
    int result = QRES_OK;

    if (builder->writer == NULL) {
        builder->is_abandoned =
            !builder->is_required &&
            builder->row_count < ROWS_PER_HOUR_MIN * builder->hour_count;
        result = builder->is_abandoned ? QRES_OK : open_writer(builder);
    }
    if (result == QRES_OK && !builder->is_abandoned) {
        result =
            segment_writer_put(builder->writer, &builder->set, 0,
                               row_set_count(&builder->set), builder->fault);
    }
    row_set_clear(&builder->set);
    return result;
}

static int end_hour(struct rollup_builder *builder) {
    for (uint32_t i = 0; i < builder->touched_count; i++) {
        uint32_t field = builder->touched[i];
        struct series_value parts[ROLLUP_PART_COUNT];

        hour_rollup_split(&builder->rollups[field], parts);
        builder->rollups[field] = (struct hour_rollup){0};
        for (unsigned part = 0; part < ROLLUP_PART_COUNT; part++) {
            uint32_t number;

            if (parts[part].type == SERIES_NULL ||
                !has_rollups(builder, field)) {
                continue;
            }
            number = add_part(builder, field, part);
            if (number == NAME_NONE ||
                row_set_add_value(&builder->set, number, &parts[part]) !=
                    QRES_OK) {
                return QRES_E_MEMORY;
            }
        }
    }
    builder->touched_count = 0;
    return QRES_OK;
}

/* Rows come by key and time. The set is flushed beyond `size_max` bytes. */
static int begin_row(struct rollup_builder *builder, struct series_row head,
                     size_t size_max) {
    struct row_set *set = &builder->set;
    int result;

    builder->row_count++;
    if (set->keys.count != 0 && ns_range_has(builder->hour, head.time_ns) &&
        qres_cell_compare(name_table_at(&set->keys, set->keys.count - 1),
                          head.key) == 0) {
        return QRES_OK;
    }
    result = end_hour(builder);
    if (result == QRES_OK && row_set_size(set) > size_max) {
        result = flush_hours(builder);
    }
    builder->hour =
        ns_range_outer_hours((struct ns_range){head.time_ns, head.time_ns});
    head.time_ns = builder->hour.first + (builder->hour.first == INT64_MIN);
    head.sequence = head.revision = builder->hour_count++;
    head.has_own_time = true;
    return result == QRES_OK ? row_set_add(set, &head) : result;
}

static void add_value(struct rollup_builder *builder, uint32_t field,
                      const struct series_value *value) {
    struct hour_rollup *rollup = &builder->rollups[field];

    if (rollup->count + rollup->boolean_count + rollup->string_count == 0) {
        builder->touched[builder->touched_count++] = field;
    }
    hour_rollup_add(rollup, value);
}

static int open_builder(struct rollup_builder *builder,
                        const struct segment_summary *source) {
    size_t count = (size_t)source->fields.count + 1;

    builder->source = source;
    builder->rollups = calloc(count, sizeof *builder->rollups);
    builder->touched = calloc(count, sizeof *builder->touched);
    return builder->rollups == NULL || builder->touched == NULL ? QRES_E_MEMORY
                                                                : QRES_OK;
}

static int commit(struct rollup_builder *builder) {
    struct output empty = {.fd = -1};
    uint64_t size;
    int result = end_hour(builder);

    if (result == QRES_OK && !builder->is_abandoned) {
        result = flush_hours(builder);
    }
    if (result != QRES_OK) {
        return result;
    }
    if (builder->is_abandoned) {
        result = output_open(&empty, builder->path, true, builder->fault);
        return output_finish(&empty, result, builder->fault);
    }
    builder->summary.row_count = builder->hour_count;
    return segment_writer_finish(builder->writer, &size, builder->fault);
}

/* Commits the file if `result` is 0. */
static int close_builder(struct rollup_builder *builder, int result) {
    result = result == QRES_OK ? commit(builder) : result;
    segment_writer_close(builder->writer);
    summary_free(&builder->summary);
    row_set_free(&builder->set);
    free(builder->rollups);
    free(builder->touched);
    return fault_code(builder->fault, result);
}

/* ---- segments ----------------------------------------------------------- */

/* Reads some segments row by row, by key and time. */
struct key_cursor {
    struct row_window window;
    size_t next;
};

/* `*row` is NULL at the end and after an error. */
static int peek_row(struct key_cursor *cursor, const struct set_row **row,
                    struct fault *fault) {
    struct row_window *window = &cursor->window;
    int result = QRES_OK;

    while (result == QRES_OK && !window->is_done &&
           cursor->next == row_set_count(&window->set)) {
        cursor->next = 0;
        result = row_window_next(window, fault);
    }
    *row = cursor->next < row_set_count(&window->set)
               ? &row_set_rows(&window->set)[cursor->next]
               : NULL;
    return result;
}

/* Finds the row that merges with `head`, or NULL. */
static int find_update(struct key_cursor *later, const struct series_row *head,
                       const struct set_row **update, struct fault *fault) {
    int result;

    while ((result = peek_row(later, update, fault)) == QRES_OK &&
           *update != NULL) {
        struct series_row other = row_set_head(&later->window.set, *update);
        int order = qres_cell_compare(other.key, head->key);

        if (order > 0 || (order == 0 && other.time_ns > head->time_ns)) {
            *update = NULL;
            break;
        }
        if (order == 0 && other.time_ns == head->time_ns &&
            other.has_own_time) {
            break;
        }
        later->next++;
    }
    return result;
}

static bool has_field(const struct row_set *set, const struct set_row *row,
                      uint32_t field) {
    for (uint32_t i = 0; i < row->value_count; i++) {
        if (row_set_values(set)[row->first_value + i].field == field) {
            return true;
        }
    }
    return false;
}

static int add_series_row(struct rollup_builder *builder,
                          const struct row_set *set, const struct set_row *row,
                          struct key_cursor *later) {
    const struct series_row head = row_set_head(set, row);
    const struct set_row *update = NULL;
    int result = begin_row(builder, head, WINDOW_SIZE / 4);

    if (result == QRES_OK && series_row_can_merge(&head)) {
        result = find_update(later, &head, &update, builder->fault);
    }
    for (uint32_t i = 0; i < row->value_count && result == QRES_OK; i++) {
        const struct set_value *stored =
            &row_set_values(set)[row->first_value + i];
        const struct series_value value = row_set_value(set, stored);

        if (update == NULL ||
            !has_field(&later->window.set, update, stored->field)) {
            add_value(builder, stored->field, &value);
        }
    }
    return result;
}

/* `readers` has the source and then its successors. */
static int add_segment(struct rollup_builder *builder,
                       struct segment_reader *readers, size_t count) {
    const struct segment_summary *source = &readers[0].summary;
    struct key_cursor own = {
        .window = {.is_by_key = true,
                   .size_max = WINDOW_SIZE,
                   .readers = readers,
                   .reader_count = 1,
                   .summary = source,
                   .filter = {.from_ns = source->first_ns,
                              .to_ns = ns_add(source->last_ns, 1)},
                   .end_sequence = UINT64_MAX}};
    struct key_cursor later = own;
    const struct set_row *row;
    int result = open_builder(builder, source);

    later.window.readers = readers + 1;
    later.window.reader_count = count - 1;
    while (result == QRES_OK && !builder->is_abandoned &&
           (result = peek_row(&own, &row, builder->fault)) == QRES_OK &&
           row != NULL) {
        result = add_series_row(builder, &own.window.set, row, &later);
        own.next++;
    }
    row_set_free(&own.window.set);
    row_set_free(&later.window.set);
    return result;
}

int rollup_write_segment(const char *path, const struct segment_list *list,
                         size_t index, bool is_required, struct fault *fault) {
    struct rollup_builder builder = {
        .path = path, .is_required = is_required, .fault = fault};
    struct segment_reader *readers = calloc(list->count, sizeof *readers);
    int result = readers == NULL ? QRES_E_MEMORY : QRES_OK;
    size_t count = 0;

    for (size_t i = index; i < list->count && result == QRES_OK; i++) {
        const struct segment *segment = &list->segments[i];

        if (i == index ||
            rollup_is_successor(segment, &list->segments[index])) {
            result =
                segment_reader_open(&readers[count++], list, segment, fault);
        }
    }
    if (result == QRES_OK) {
        result = add_segment(&builder, readers, count);
    }
    result = close_builder(&builder, result);
    while (count != 0) {
        segment_reader_free(&readers[--count]);
    }
    free(readers);
    return result;
}

/* ---- daily files -------------------------------------------------------- */

static int accept_key(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted) {
    (void)sink;
    (void)key;
    *is_wanted = true;
    return QRES_OK;
}

/* Only the values reveal all types, so nothing is flushed before the end. */
static int add_table_row(struct row_sink *sink, int64_t time_ns,
                         const struct series_value *values) {
    struct rollup_builder *builder = (struct rollup_builder *)sink;
    const struct series_row head = {.time_ns = time_ns,
                                    .key = {(const uint8_t *)"", 0}};
    int result = begin_row(builder, head, SIZE_MAX);

    for (uint32_t i = 0; values != NULL && i < builder->source->fields.count;
         i++) {
        if (values[i].type != SERIES_NULL) {
            summary_field(builder->source, i)->counts[values[i].type]++;
            add_value(builder, i, &values[i]);
        }
    }
    return result;
}

static int add_day(struct rollup_builder *builder, const char *source,
                   const struct time_zone *zone) {
    struct query_control control = {0};
    struct row_sorter sorter;
    const struct row_request request = row_sorter_open(
        &sorter,
        &(struct row_request){.sink = &builder->sink,
                              .control = &control,
                              .fields = &builder->source->fields},
        false);
    struct time_ranges times = {0};
    int result;

    time_ranges_add(&times, ALL_TIME);
    result = times.lacks_memory ? QRES_E_MEMORY
                                : day_scan(source, zone, &times, &request);
    if (result == QRES_OK) {
        result = row_sorter_flush(&sorter);
    }
    row_sorter_close(&sorter);
    time_ranges_free(&times);
    *builder->fault = control.fault;
    /* The format requires a row. */
    return result == QRES_OK && builder->row_count == 0
               ? add_table_row(&builder->sink, 0, NULL)
               : result;
}

int rollup_write_day(const char *path, const char *source,
                     const struct time_zone *zone, bool is_required,
                     struct fault *fault) {
    struct rollup_builder builder = {
        .sink = {.select_key = accept_key, .put_row = add_table_row},
        .path = path,
        .is_required = is_required,
        .fault = fault};
    struct segment_summary schema = {
        .row_count = 1, .oldest_day = segment_day(query_time_day(source))};
    int result = day_scan_fields(source, &schema, fault);

    if (result == QRES_OK) {
        result = open_builder(&builder, &schema);
    }
    if (result == QRES_OK) {
        result = add_day(&builder, source, zone);
    }
    result = close_builder(&builder, result);
    summary_free(&schema);
    return result;
}
