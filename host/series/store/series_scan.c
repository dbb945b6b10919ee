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
    struct segment_list list;
    struct logged_rows logged;
    struct segment_summary summary; /* of the first load */
    struct series_schema schema;
    struct qres_buffer types;
    struct row_window window;
    size_t next; /* row of the window */
    struct series_row row;
    struct qres_buffer fields;
};

/* ---- segments ----------------------------------------------------------- */

static void unload(struct series_scan *scan) {
    struct row_window *window = &scan->window;

    for (size_t i = 0; i < window->reader_count; i++) {
        segment_reader_free(&window->readers[i]);
    }
    free(window->readers);
    window->readers = NULL;
    window->reader_count = 0;
    logged_rows_free(&scan->logged);
    segment_list_free(&scan->list);
}

static int open_reader(struct series_scan *scan, const struct segment *segment,
                       struct fault *fault) {
    struct row_window *window = &scan->window;
    const struct series_filter *filter = &window->filter;
    struct segment_reader *reader = &window->readers[window->reader_count];
    struct fault damage = {0};
    int result = segment_reader_open(reader, &scan->list, segment, &damage);

    if (result == QRES_OK) {
        window->reader_count++;
        return QRES_OK;
    }
    segment_reader_free(reader);
    return result != QRES_E_FOUND && result != QRES_E_MEMORY &&
                   filter->on_damage != NULL &&
                   filter->on_damage(filter->context, damage.reason)
               ? QRES_OK
               : fault_set(fault, result, "%s", damage.reason);
}

static bool is_in_range(const struct series_scan *scan,
                        const struct segment *segment) {
    const struct series_filter *filter = &scan->window.filter;

    return segment->last_day >= segment_day(series_seconds(filter->from_ns)) &&
           segment->first_day <= segment_day(series_seconds(filter->to_ns));
}

static int load_once(struct series_scan *scan, struct fault *fault) {
    const struct segment_list *list = &scan->list;
    int result = logged_rows_read(&scan->logged, &scan->list, scan->state,
                                  scan->stream, fault);

    if (result != QRES_OK) {
        return result;
    }
    scan->window.readers =
        calloc(list->count + 1, sizeof(struct segment_reader));
    if (scan->window.readers == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (size_t i = 0; i < list->count && result == QRES_OK; i++) {
        if (is_in_range(scan, &list->segments[i])) {
            result = open_reader(scan, &list->segments[i], fault);
        }
    }
    return result;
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
    const struct segment_list *list = &scan->list;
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
            segment_reader_open(&reader, list, segment, &ignored) == QRES_OK) {
            add_range(&scan->schema, &reader.summary);
            if (scan->window.reader_count == 0 &&
                segment->last_day == last_day) {
                result = summary_add_summary(&scan->summary, &reader.summary);
            }
        }
        segment_reader_free(&reader);
    }
    return result;
}

static int compare_names(const void *a, const void *b) {
    return qres_cell_compare(*(const struct qres_cell *)a,
                             *(const struct qres_cell *)b);
}

static int sort_tags(struct series_scan *scan) {
    const struct name_table *tags = &scan->summary.tags;
    struct qres_cell *names = calloc((size_t)tags->count + 1, sizeof *names);
    int result = QRES_OK;

    if (names == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < tags->count; i++) {
        names[i] = name_table_at(tags, i);
    }
    qsort(names, tags->count, sizeof *names, compare_names);
    for (uint32_t i = 0; i < tags->count; i++) {
        if (name_table_add(&scan->schema.tags, names[i]) == NAME_NONE) {
            result = QRES_E_MEMORY;
        }
    }
    free(names);
    return result;
}

static int make_schema(struct series_scan *scan) {
    struct segment_summary *summary = &scan->summary;
    int result = add_outer_segments(scan);

    for (size_t i = 0; i < scan->window.reader_count && result == QRES_OK;
         i++) {
        result = summary_add_summary(summary, &scan->window.readers[i].summary);
    }
    if (result == QRES_OK) {
        result = summary_add_summary(summary, &scan->logged.summary);
    }
    for (uint32_t i = 0; i < summary->fields.count && result == QRES_OK; i++) {
        uint8_t types = 0;

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (summary_field(summary, i)->counts[type] != 0) {
                types |= (uint8_t)(1u << type);
            }
        }
        result = qres_buffer_put(&scan->types, &types, 1);
    }
    add_range(&scan->schema, summary);
    scan->schema.fields = summary->fields;
    scan->schema.types = scan->types.data;
    scan->schema.time_digits = summary->time_digits;
    return result == QRES_OK ? sort_tags(scan) : result;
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
    made->window.size_max =
        filter->memory_max != 0 ? filter->memory_max : WINDOW_SIZE;
    made->window.filter = *filter;
    made->window.logged = &made->logged;
    made->window.summary = &made->summary;
    result = made->state == NULL || made->stream == NULL ? QRES_E_MEMORY
                                                         : load(made, fault);
    if (result == QRES_OK && made->logged.damage.result != QRES_OK &&
        filter->on_damage != NULL &&
        !filter->on_damage(filter->context, made->logged.damage.reason)) {
        result =
            fault_set(fault, QRES_E_DATA, "%s", made->logged.damage.reason);
    }
    if (result == QRES_OK) {
        result = make_schema(made);
    }
    if (result != QRES_OK) {
        series_scan_close(made);
        return fault_code(fault, result);
    }
    made->window.end_sequence =
        made->list.end_sequence > made->logged.end_sequence
            ? made->list.end_sequence
            : made->logged.end_sequence;
    *scan = made;
    return QRES_OK;
}

const struct series_schema *series_scan_schema(const struct series_scan *scan) {
    return &scan->schema;
}

/* ---- rows --------------------------------------------------------------- */

static int advance(struct series_scan *scan, struct fault *fault) {
    scan->next = 0;
    for (unsigned i = 0;; i++) {
        struct fault step = {0};
        int result = row_window_next(&scan->window, &step);

        if (result == QRES_OK) {
            return QRES_OK;
        }
        if (result != QRES_E_FOUND || i == LOAD_TRIES) {
            return fault_set(fault, result, "%s", step.reason);
        }
        result = load(scan, fault);
        if (result != QRES_OK) {
            return result;
        }
    }
}

int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault) {
    const struct row_set *set = &scan->window.set;
    const struct set_row *stored;
    struct series_field *fields;
    size_t count = 0;

    *row = NULL;
    while (scan->next >= row_set_count(set)) {
        int result;

        if (scan->window.is_done) {
            return QRES_OK;
        }
        result = advance(scan, fault);
        if (result != QRES_OK) {
            return result;
        }
    }
    stored = &row_set_rows(set)[scan->next++];
    scan->fields.size = 0;
    if (qres_buffer_put(&scan->fields, NULL,
                        stored->value_count * sizeof *fields) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    fields = (void *)scan->fields.data;
    for (uint32_t i = 0; i < stored->value_count; i++) {
        const struct set_value *value =
            &row_set_values(set)[stored->first_value + i];

        /* An update after the scan began may have another type. */
        if ((scan->schema.types[value->field] >> value->type & 1) != 0) {
            fields[count++] = (struct series_field){
                name_table_at(&scan->summary.fields, value->field),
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
    row_set_free(&scan->window.set);
    summary_free(&scan->summary);
    name_table_free(&scan->schema.tags);
    qres_buffer_free(&scan->types);
    qres_buffer_free(&scan->fields);
    free(scan->state);
    free(scan->stream);
    free(scan);
}
