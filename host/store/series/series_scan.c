/*
 * series_scan.c: reads the series of a stream in time order.
 *
 * Module: store/series. Spec: spec/series.md 4.
 */
#include "series_scan.h"
#include "store_series_private.h"

#define WINDOW_SIZE ((size_t)24 << 20)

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

static int report_missing_rows(const struct series_scan *scan,
                               struct fault *fault) {
    const struct series_filter *filter = &scan->filter;

    for (size_t i = 0; i < scan->snapshot->damage.count; i++) {
        const struct fault *damage = &scan->snapshot->damage.items[i];

        if (filter->on_damage != NULL
                ? !filter->on_damage(filter->context, damage->reason)
                : i != 0 || !scan->snapshot->is_log_damaged) {
            return fault_set(fault, damage->result, "%s", damage->reason);
        }
    }
    return QRES_OK;
}

/* ---- the schema --------------------------------------------------------- */

static int add_summary_times(struct segment_summary *summary,
                             const struct segment_summary *other) {
    const struct segment_summary times = {.row_count = other->row_count,
                                          .first_ns = other->first_ns,
                                          .last_ns = other->last_ns};

    return summary_add_summary(summary, &times);
}

/* Adds the times of the segments that have a day, and perhaps their columns. */
static int add_outer_day(struct series_scan *scan, uint32_t day,
                         bool adds_columns) {
    int64_t start_ns = segment_day_start_ns(day);
    const struct series_log no_log = {0};
    const struct snapshot_request request = {.state = scan->request.state,
                                             .stream = scan->request.stream,
                                             .range = {start_ns, start_ns},
                                             .log = &no_log};
    struct series_snapshot outer = {0};
    int result = QRES_OK;

    if (!ns_range_has(scan->request.range, start_ns) &&
        series_snapshot_open(&outer, &request, &(struct fault){0}) == QRES_OK) {
        result = adds_columns
                     ? summary_add_summary(&scan->schema, &outer.summary)
                     : add_summary_times(&scan->schema, &outer.summary);
    }
    series_snapshot_close(&outer);
    return result;
}

static int sort_tags(struct name_table *tags) {
    struct name_table given = *tags;
    uint32_t *order = calloc((size_t)given.count + 1, sizeof *order);
    int result = order == NULL ? QRES_E_MEMORY : name_table_order(tags, order);

    *tags = (struct name_table){0};
    for (uint32_t i = 0; i < given.count && result == QRES_OK; i++) {
        if (name_table_add(tags, name_table_at(&given, order[i])) ==
            NAME_NONE) {
            result = QRES_E_MEMORY;
        }
    }
    name_table_free(&given);
    free(order);
    return result;
}

/* Appends those fields of a segment that are `wanted`, without their types. */
static int rank_fields(struct segment_summary *ranked,
                       const struct segment_summary *segment,
                       const struct name_table *wanted) {
    for (uint32_t i = 0; i < segment->fields.count; i++) {
        struct qres_cell name = name_table_at(&segment->fields, i);

        if (name_table_find(wanted, name) != NAME_NONE &&
            summary_add_field(ranked, name) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return add_summary_times(ranked, segment);
}

/*
 * Compaction keeps the order in which the list of all segments first names the
 * fields, but not that of the segments in a range. The first segment usually
 * decides the order.
 */
static int order_fields(struct series_scan *scan) {
    const struct series_snapshot *snapshot = scan->snapshot;
    const struct segment_list *list = &snapshot->list;
    struct segment_summary given = scan->schema;
    size_t source = 0;
    int result = QRES_OK;

    scan->schema = (struct segment_summary){0};
    for (size_t i = 0; i < list->count && result == QRES_OK &&
                       (scan->schema.row_count == 0 ||
                        scan->schema.fields.count + 1 < given.fields.count);
         i++) {
        const struct segment *segment = &list->segments[i];
        struct segment_reader outer = {0};

        if (source < snapshot->sources.count && snapshot->places[source] == i) {
            result = rank_fields(&scan->schema,
                                 &snapshot->sources.readers[source++].summary,
                                 &given.fields);
        } else if (segment_deleted_part(list, segment) != DELETED_ALL &&
                   segment_reader_open(&outer, segment_path(list, segment),
                                       SEGMENT_CLOSED,
                                       &(struct fault){0}) == QRES_OK) {
            result = rank_fields(&scan->schema, &outer.summary, &given.fields);
        }
        segment_reader_free(&outer);
    }
    if (result == QRES_OK) {
        result = summary_add_summary(&scan->schema, &given);
    }
    summary_free(&given);
    return result;
}

static int make_schema(struct series_scan *scan, struct fault *fault) {
    struct series_snapshot *snapshot = scan->snapshot;
    bool is_own = snapshot == &scan->own_snapshot;

    if (is_own) {
        RETURN_IF_ERROR(series_snapshot_open(snapshot, &scan->request, fault));
    }
    scan->end_sequence = snapshot->end_sequence;
    if (snapshot->list.count != snapshot->sources.count) {
        struct segment all = snapshot->list.segments[0];

        for (size_t i = 1; i < snapshot->list.count; i++) {
            all = segment_join(&all, &snapshot->list.segments[i]);
        }
        RETURN_IF_ERROR(is_own ? add_outer_day(scan, all.first_day, false)
                               : QRES_OK);
        RETURN_IF_ERROR(
            add_outer_day(scan, all.last_day, snapshot->sources.count == 0));
    }
    RETURN_IF_ERROR(summary_add_summary(&scan->schema, &snapshot->summary));
    RETURN_IF_ERROR(is_own ? QRES_OK : order_fields(scan));
    RETURN_IF_ERROR(sort_tags(&scan->schema.tags));
    return scan->filter.on_damage == NULL ? report_missing_rows(scan, fault)
                                          : QRES_OK;
}

int series_scan_open(struct series_scan **scan, const char *state,
                     const char *stream, const struct series_filter *filter,
                     struct fault *fault) {
    const struct snapshot_request request = {state,
                                             stream,
                                             {filter->from_ns, filter->to_ns},
                                             .logged_range = ALL_TIME};

    return series_scan_attach(scan, NULL, &request, filter, fault);
}

int series_scan_attach(struct series_scan **scan,
                       struct series_snapshot *snapshot,
                       const struct snapshot_request *request,
                       const struct series_filter *filter,
                       struct fault *fault) {
    int result = QRES_E_MEMORY;

    *scan = calloc(1, sizeof **scan);
    if (*scan != NULL) {
        (*scan)->filter = *filter;
        (*scan)->request = *request;
        (*scan)->snapshot =
            snapshot != NULL ? snapshot : &(*scan)->own_snapshot;
        result = make_schema(*scan, fault);
    }
    if (result != QRES_OK) {
        series_scan_close(*scan);
        *scan = NULL;
    }
    return fault_code(fault, result);
}

/* ---- rows --------------------------------------------------------------- */

static int start_scan(struct series_scan *scan, struct fault *fault) {
    const struct series_filter *filter = &scan->filter;

    scan->has_started = true;
    scan->rest = (struct ns_range){
        filter->from_ns,
        ns_add(filter->to_ns, filter->to_ns == INT64_MAX ? 0 : -1)};
    scan->width = UINT64_MAX;
    for (uint32_t i = 0; i < scan->schema.fields.count; i++) {
        struct qres_cell name = name_table_at(&scan->schema.fields, i);

        if ((filter->fields == NULL ||
             name_table_find(filter->fields, name) != NAME_NONE) &&
            (name_table_add(&scan->selected, name) == NAME_NONE ||
             ARRAY_PUSH(&scan->types, summary_types(&scan->schema, i)) !=
                 QRES_OK)) {
            return fault_memory(fault);
        }
    }
    return report_missing_rows(scan, fault);
}

static int read_window(struct series_scan *scan, struct fault *fault) {
    size_t size_max =
        scan->filter.memory_max != 0 ? scan->filter.memory_max : WINDOW_SIZE;
    const struct series_selection selection = {
        .sources = scan->snapshot->sources,
        .fields = &scan->selected,
        .tags = scan->filter.tags,
        .tag_count = scan->filter.tag_count,
        .on_damage = skip_damaged,
        .context = &scan->filter};
    struct ns_range rest = scan->rest;
    struct ns_range period =
        series_take_period(&selection.sources, &rest, false);
    struct row_window window = {.set = &scan->set,
                                .positions =
                                    ns_range_take(&period, scan->width, false),
                                .size_max = size_max};

    row_set_clear(&scan->set);
    if (row_window_read(&window, selection, fault) != QRES_OK) {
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
        if (step.result != QRES_E_FOUND || i == SNAPSHOT_TRIES) {
            return fault_set(fault, step.result, "%s", step.reason);
        }
        step = (struct fault){0};
        RETURN_IF_ERROR(
            series_snapshot_open(scan->snapshot, &scan->request, fault));
        RETURN_IF_ERROR(report_missing_rows(scan, fault));
    }
    return QRES_OK;
}

int series_scan_next(struct series_scan *scan, const struct series_row **row,
                     struct fault *fault) {
    const struct row_set *set = &scan->set;
    const struct set_row *stored;
    size_t count = 0;

    *row = NULL;
    RETURN_IF_ERROR(scan->has_started ? QRES_OK : start_scan(scan, fault));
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
    RETURN_IF_ERROR(
        fault_code(fault, ARRAY_RESIZE(&scan->fields, stored->value_count)));
    for (uint32_t i = 0; i < stored->value_count; i++) {
        const struct packed_value *value =
            &set->values.items[stored->first_value + i];

        /* An update after the scan began may have another type. */
        if ((scan->types.items[value->field] >> value->type & 1) != 0) {
            scan->fields.items[count++] = (struct series_field){
                name_table_at(&scan->selected, value->field),
                row_set_value(set, value)};
        }
    }
    scan->row = row_set_head(set, stored);
    scan->row.fields = scan->fields.items;
    scan->row.field_count = count;
    *row = &scan->row;
    return QRES_OK;
}

void series_scan_close(struct series_scan *scan) {
    if (scan == NULL) {
        return;
    }
    series_snapshot_close(&scan->own_snapshot);
    row_set_free(&scan->set);
    summary_free(&scan->schema);
    name_table_free(&scan->selected);
    ARRAY_FREE(&scan->types);
    ARRAY_FREE(&scan->fields);
    free(scan);
}
