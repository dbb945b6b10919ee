/*
 * series_scan.c: reads the series of a stream in time order.
 *
 * Module: series/store. Spec: spec/series.md 4.
 */
#include "series_scan.h"

#include <stdlib.h>
#include <string.h>

#include "row_window.h"

#define WINDOW_SIZE ((size_t)24 << 20)
#define LOAD_TRIES  100 /* each fails only if a compaction has just ended */

struct series_scan {
    char *state;
    char *stream;
    struct series_filter filter;
    struct stream_contents contents;
    struct series_selection selection;
    uint64_t end_sequence; /* of the first load, as are the next three */
    struct segment_summary summary;
    struct series_schema schema;
    struct qres_buffer types;
    struct name_table selected; /* the fields that are decoded */
    struct qres_buffer selected_types;
    struct ns_range rest; /* the times after the window */
    uint64_t width;       /* of the next window, at most */
    struct row_set set;
    size_t next; /* row of the window */
    struct series_row row;
    struct qres_buffer fields;
};

/* ---- segments ----------------------------------------------------------- */

static void unload(struct series_scan *scan) {
    struct series_sources *sources = &scan->selection.sources;

    for (size_t i = 0; i < sources->count; i++) {
        segment_reader_free(&sources->readers[i]);
    }
    free(sources->readers);
    *sources = (struct series_sources){.logged = &scan->contents.logged};
    stream_contents_free(&scan->contents);
}

/* Reports each segment once. */
static bool skip_damaged(void *context, struct segment_reader *reader,
                         const struct fault *damage, uint64_t row_count) {
    const struct series_filter *filter = context;

    (void)row_count;
    reader->is_damaged = reader->is_damaged ||
                         (filter->on_damage != NULL &&
                          filter->on_damage(filter->context, damage->reason));
    return reader->is_damaged;
}

static int open_reader(struct series_scan *scan, const struct segment *segment,
                       struct fault *fault) {
    struct series_sources *sources = &scan->selection.sources;
    struct segment_reader *reader = &sources->readers[sources->count];
    struct fault damage = {0};
    int result = segment_reader_open(
        reader, segment_path(&scan->contents.segments, segment), SEGMENT_CLOSED,
        &damage);

    if (result == QRES_OK) {
        sources->count++;
        return QRES_OK;
    }
    segment_reader_free(reader);
    return result != QRES_E_FOUND && result != QRES_E_MEMORY &&
                   skip_damaged(&scan->filter, reader, &damage, 0)
               ? QRES_OK
               : fault_set(fault, result, "%s", damage.reason);
}

static bool is_in_range(const struct series_scan *scan,
                        const struct segment *segment) {
    const struct series_filter *filter = &scan->filter;

    return segment->last_day >= segment_day(series_seconds(filter->from_ns)) &&
           segment->first_day <= segment_day(series_seconds(filter->to_ns));
}

static int load_once(struct series_scan *scan, struct fault *fault) {
    const struct segment_list *list = &scan->contents.segments;
    struct series_sources *sources = &scan->selection.sources;

    RETURN_IF_ERROR(stream_contents_read(&scan->contents, scan->state,
                                         scan->stream, ALL_TIME, fault));
    sources->readers = calloc(list->count + 1, sizeof *sources->readers);
    if (sources->readers == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (size_t i = 0; i < list->count; i++) {
        if (is_in_range(scan, &list->segments[i])) {
            RETURN_IF_ERROR(open_reader(scan, &list->segments[i], fault));
        }
    }
    return QRES_OK;
}

static int load(struct series_scan *scan, struct fault *fault) {
    struct fault last = {.result = QRES_E_FOUND};

    for (unsigned i = 0; i < LOAD_TRIES && last.result == QRES_E_FOUND; i++) {
        last = (struct fault){0};
        unload(scan);
        (void)load_once(scan, &last);
    }
    return last.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, last.result, "%s", last.reason);
}

/* ---- the schema --------------------------------------------------------- */

static void add_range(struct series_schema *schema,
                      const struct segment_summary *summary) {
    if (summary->row_count == 0) {
        return;
    }
    if (!schema->has_rows || summary->first_ns < schema->first_ns) {
        schema->first_ns = summary->first_ns;
    }
    if (!schema->has_rows || summary->last_ns > schema->last_ns) {
        schema->last_ns = summary->last_ns;
    }
    schema->has_rows = true;
}

/* Only segments with the first or the last day can extend the time range. */
static int add_outer_segments(struct series_scan *scan) {
    const struct segment_list *list = &scan->contents.segments;
    uint32_t first_day = UINT32_MAX;
    uint32_t last_day = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < list->count; i++) {
        const struct segment *segment = &list->segments[i];

        first_day =
            segment->first_day < first_day ? segment->first_day : first_day;
        last_day = segment->last_day > last_day ? segment->last_day : last_day;
    }
    for (size_t i = 0; i < list->count && result == QRES_OK; i++) {
        const struct segment *segment = &list->segments[i];
        struct segment_reader reader = {0};
        struct fault ignored = {0};

        if (!is_in_range(scan, segment) &&
            (segment->first_day == first_day ||
             segment->last_day == last_day) &&
            segment_reader_open(&reader, segment_path(list, segment),
                                SEGMENT_CLOSED, &ignored) == QRES_OK) {
            add_range(&scan->schema, &reader.summary);
            if (scan->selection.sources.count == 0 &&
                segment->last_day == last_day) {
                result = summary_add_summary(&scan->summary, &reader.summary);
            }
        }
        segment_reader_free(&reader);
    }
    return result;
}

static int sort_tags(struct series_scan *scan) {
    const struct name_table *tags = &scan->summary.tags;
    uint32_t *order = calloc((size_t)tags->count + 1, sizeof *order);
    int result = order == NULL ? QRES_E_MEMORY : name_table_order(tags, order);

    for (uint32_t i = 0; i < tags->count && result == QRES_OK; i++) {
        if (name_table_add(&scan->schema.tags, name_table_at(tags, order[i])) ==
            NAME_NONE) {
            result = QRES_E_MEMORY;
        }
    }
    free(order);
    return result;
}

static int add_scan_field(struct series_scan *scan, uint32_t field) {
    struct qres_cell name = name_table_at(&scan->summary.fields, field);
    const struct name_table *wanted = scan->filter.fields;
    uint8_t types = 0;

    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        if (summary_field(&scan->summary, field)->counts[type] != 0) {
            types |= (uint8_t)(1u << type);
        }
    }
    if (wanted == NULL || name_table_find(wanted, name) != NAME_NONE) {
        RETURN_IF_ERROR(
            name_table_add(&scan->selected, name) == NAME_NONE
                ? QRES_E_MEMORY
                : qres_buffer_put(&scan->selected_types, &types, 1));
    }
    return qres_buffer_put(&scan->types, &types, 1);
}

static int make_schema(struct series_scan *scan) {
    struct segment_summary *summary = &scan->summary;
    const struct series_sources *sources = &scan->selection.sources;

    RETURN_IF_ERROR(add_outer_segments(scan));
    for (size_t i = 0; i < sources->count; i++) {
        RETURN_IF_ERROR(
            summary_add_summary(summary, &sources->readers[i].summary));
    }
    RETURN_IF_ERROR(summary_add_summary(summary, &sources->logged->summary));
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        RETURN_IF_ERROR(add_scan_field(scan, i));
    }
    add_range(&scan->schema, summary);
    scan->schema.fields = summary->fields;
    scan->schema.types = scan->types.data;
    scan->schema.time_digits = summary->time_digits;
    return sort_tags(scan);
}

int series_scan_open(struct series_scan **scan, const char *state,
                     const char *stream, const struct series_filter *filter,
                     struct fault *fault) {
    struct series_scan *made = calloc(1, sizeof *made);
    int result;

    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    made->state = strdup(state);
    made->stream = strdup(stream);
    made->filter = *filter;
    made->selection = (struct series_selection){.fields = &made->selected,
                                                .tags = filter->tags,
                                                .tag_count = filter->tag_count,
                                                .on_damage = skip_damaged,
                                                .context = &made->filter};
    made->rest = (struct ns_range){
        filter->from_ns,
        ns_add(filter->to_ns, filter->to_ns == INT64_MAX ? 0 : -1)};
    made->width = UINT64_MAX;
    result = made->state == NULL || made->stream == NULL ? QRES_E_MEMORY
                                                         : load(made, fault);
    if (result == QRES_OK && made->contents.log.damage.result != QRES_OK &&
        filter->on_damage != NULL &&
        !filter->on_damage(filter->context, made->contents.log.damage.reason)) {
        result = fault_set(fault, QRES_E_DATA, "%s",
                           made->contents.log.damage.reason);
    }
    if (result == QRES_OK) {
        result = make_schema(made);
    }
    if (result != QRES_OK) {
        series_scan_close(made);
        return fault_code(fault, result);
    }
    made->end_sequence = made->contents.end_sequence;
    *scan = made;
    return QRES_OK;
}

const struct series_schema *series_scan_schema(const struct series_scan *scan) {
    return &scan->schema;
}

/* ---- rows --------------------------------------------------------------- */

static int read_window(struct series_scan *scan, struct fault *fault) {
    size_t size_max =
        scan->filter.memory_max != 0 ? scan->filter.memory_max : WINDOW_SIZE;
    struct ns_range rest = scan->rest;
    struct ns_range period =
        series_take_period(&scan->selection.sources, &rest, false);
    struct row_window window = {.set = &scan->set,
                                .positions =
                                    ns_range_take(&period, scan->width, false),
                                .size_max = size_max};

    row_set_clear(&scan->set);
    if (row_window_read(&window, scan->selection, fault) != QRES_OK) {
        row_set_clear(&scan->set);
        return fault->result;
    }
    row_window_sort(&window);
    scan->width =
        (uint64_t)window.positions.last - (uint64_t)window.positions.first;
    (void)ns_range_take(&scan->rest, scan->width, false);
    if (row_set_size(&scan->set) <= size_max / 2) {
        scan->width = UINT64_MAX;
    }
    return QRES_OK;
}

/* Repeats the step with a new list of segments if one has been replaced. */
static int advance(struct series_scan *scan, struct fault *fault) {
    struct fault step = {0};

    scan->next = 0;
    for (unsigned i = 0; read_window(scan, &step) != QRES_OK; i++) {
        if (step.result != QRES_E_FOUND || i == LOAD_TRIES) {
            return fault_set(fault, step.result, "%s", step.reason);
        }
        step = (struct fault){0};
        RETURN_IF_ERROR(load(scan, fault));
    }
    return QRES_OK;
}

int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault) {
    const struct row_set *set = &scan->set;
    const struct set_row *stored;
    struct series_field *fields;
    size_t count = 0;

    *row = NULL;
    /* A reload brings rows that arrived after the scan began. */
    do {
        while (scan->next >= set->rows.count) {
            if (ns_range_is_empty(scan->rest)) {
                return QRES_OK;
            }
            RETURN_IF_ERROR(advance(scan, fault));
        }
        stored = &set->rows.items[scan->next++];
    } while (stored->sequence >= scan->end_sequence);
    scan->fields.size = 0;
    if (qres_buffer_put(&scan->fields, NULL,
                        stored->value_count * sizeof *fields) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    fields = (void *)scan->fields.data;
    for (uint32_t i = 0; i < stored->value_count; i++) {
        const struct set_value *value =
            &set->values.items[stored->first_value + i];

        /* An update after the scan began may have another type. */
        if ((scan->selected_types.data[value->field] >> value->type & 1) != 0) {
            fields[count++] = (struct series_field){
                name_table_at(&scan->selected, value->field),
                row_set_value(set, value)};
        }
    }
    scan->row = row_set_head(set, stored);
    scan->row.fields = fields;
    scan->row.field_count = count;
    *row = &scan->row;
    return QRES_OK;
}

void series_scan_close(struct series_scan *scan) {
    if (scan == NULL) {
        return;
    }
    unload(scan);
    row_set_free(&scan->set);
    summary_free(&scan->summary);
    name_table_free(&scan->schema.tags);
    qres_buffer_free(&scan->types);
    name_table_free(&scan->selected);
    qres_buffer_free(&scan->selected_types);
    qres_buffer_free(&scan->fields);
    free(scan->state);
    free(scan->stream);
    free(scan);
}
