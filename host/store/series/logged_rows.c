/*
 * logged_rows.c: the logged rows that no segment has, sorted for the cursor.
 *
 * Module: store/series. Spec: spec/series.md 3.1. A counting sort by key leaves
 * the rows of most keys in time order. Later records extend the result, so a
 * process that answers many queries sorts each row once.
 */
#include "series_log.h"
#include "store_series_private.h"

struct unstored_filter {
    const struct segment_list *stored;
    struct ns_range month; /* of the last row that might have been stored */
    uint64_t stored_end;   /* of that month */
    logged_row_put *put;
    void *context;
};

static int put_if_unstored(void *context, const struct logged_row *row) {
    struct unstored_filter *filter = context;

    if (row->sequence < filter->stored->end_sequence &&
        !ns_range_has(filter->month, row->time_ns)) {
        uint32_t month = segment_month_at(row->time_ns);

        filter->month = segment_month_times(month, month);
        filter->stored_end = segment_list_stored(filter->stored, month);
    }
    return row->sequence < filter->stored_end
               ? QRES_OK
               : filter->put(filter->context, row);
}

int logged_rows_visit(const struct logged_stream *stream,
                      struct logged_range range,
                      const struct segment_list *stored, logged_row_put *put,
                      void *context, struct fault *fault) {
    struct unstored_filter filter = {stored, NO_SPAN, 0, put, context};
    int result = logged_stream_rows(stream, range, put_if_unstored, &filter);

    return result == QRES_E_DATA ? fault_set(fault, result, LOGGED_MALFORMED)
                                 : fault_code(fault, result);
}

/* ---- sorting ------------------------------------------------------------ */

struct logged_key {
    uint32_t span;        /* 1 + its index; 0: the key has no rows */
    uint32_t room;        /* for so many rows, from the span's first on */
    uint32_t added_count; /* of rows by the current sort */
    uint32_t next;        /* the place of the next of them */
};

struct counting_sort {
    struct logged_rows *out;
    struct ns_range hour;     /* that `out->hours` has */
    struct u32_array counts;  /* of rows, by layout */
    struct u32_array layouts; /* in order of arrival */
    struct u32_array keys;    /* likewise */
};

static int count_logged_row(void *context, const struct logged_row *row) {
    struct counting_sort *sort = context;
    struct logged_rows *out = sort->out;

    if (out->summary.row_count == 0) {
        out->first_sequence = row->sequence;
    }
    summary_add_time(&out->summary, row->time_ns);
    if (!ns_range_has(sort->hour, row->time_ns) &&
        !time_ranges_find(&out->hours, row->time_ns, &sort->hour)) {
        sort->hour =
            ns_range_outer_hours((struct ns_range){row->time_ns, row->time_ns});
        time_ranges_add(&out->hours, sort->hour);
    }
    if (out->places.items[row->key].added_count++ == 0) {
        RETURN_IF_ERROR(ARRAY_PUSH(&sort->keys, row->key));
    }
    return sort->counts.items[row->layout]++ == 0
               ? ARRAY_PUSH(&sort->layouts, row->layout)
               : QRES_OK;
}

static int place_logged_row(void *context, const struct logged_row *row) {
    struct logged_rows *out = context;

    out->rows.items[out->places.items[row->key].next++] = *row;
    return QRES_OK;
}

static int summarise_layouts(const struct counting_sort *sort) {
    const struct logged_stream *stream = sort->out->stream;
    struct segment_summary *summary = &sort->out->summary;

    for (size_t i = 0; i < sort->layouts.count; i++) {
        uint32_t number = sort->layouts.items[i];
        const struct logged_layout *layout = &stream->layouts.items[number];

        summary->has_readings |= layout->class == CLASS_READING;
        for (uint32_t k = 0; k < layout->field_count; k++) {
            uint32_t field = summary_add_field(
                summary,
                name_table_at(&stream->fields, layout->fields[k].field));

            if (field == NAME_NONE) {
                return QRES_E_MEMORY;
            }
            summary_field(summary, field)->counts[layout->fields[k].type] +=
                sort->counts.items[number];
        }
    }
    return QRES_OK;
}

/* A span that outgrows its room moves to the end, and gets some to spare. */
static int extend_span(struct logged_rows *out, uint32_t key) {
    struct logged_key *place = &out->places.items[key];
    struct key_span *span;

    if (place->span == 0) {
        struct qres_cell text = name_table_at(&out->stream->keys, key);

        RETURN_IF_ERROR(key_table_add(&out->keys, text));
        RETURN_IF_ERROR(summary_add_tags(&out->summary, text));
        RETURN_IF_ERROR(key_table_add_rows(&out->keys, 0, NO_SPAN, 0));
        place->span = (uint32_t)out->keys.spans.count;
    }
    span = &out->keys.spans.items[place->span - 1];
    if (span->row_count + place->added_count > place->room) {
        uint32_t first_row = (uint32_t)out->rows.count;

        place->room =
            span->row_count + span->row_count / 2 + place->added_count;
        RETURN_IF_ERROR(ARRAY_EXTEND(&out->rows, place->room));
        memcpy(out->rows.items + first_row, out->rows.items + span->first_row,
               span->row_count * sizeof(struct logged_row));
        span->first_row = first_row;
    }
    place->next = span->first_row + span->row_count;
    span->row_count += place->added_count;
    return QRES_OK;
}

static int compare_logged_rows(const void *left, const void *right) {
    const struct logged_row *a = left;
    const struct logged_row *b = right;

    return a->time_ns != b->time_ns ? compare_i64s(&a->time_ns, &b->time_ns)
           : a->key != b->key       ? compare_u32s(&a->key, &b->key)
                                    : compare_u64s(&a->sequence, &b->sequence);
}

static void sort_span(const struct logged_rows *all, struct logged_key *place) {
    struct key_span *span = &all->keys.spans.items[place->span - 1];
    struct logged_row *rows = all->rows.items + span->first_row;
    uint32_t sorted = span->row_count - place->added_count;
    uint32_t key = rows[0].key;

    sorted += sorted == 0;
    place->added_count = 0;
    while (sorted < span->row_count &&
           rows[sorted - 1].time_ns < rows[sorted].time_ns) {
        sorted++;
    }
    if (sorted < span->row_count) {
        /* qsort() has no context, so the key lends its place to the class. */
        for (uint32_t i = 0; i < span->row_count; i++) {
            const struct logged_layout *layout =
                logged_rows_layout(all, &rows[i]);

            rows[i].key = series_class_rank(layout->class);
        }
        qsort(rows, span->row_count, sizeof *rows, compare_logged_rows);
        for (uint32_t i = 0; i < span->row_count; i++) {
            rows[i].key = key;
        }
    }
    span->times =
        (struct ns_range){rows[0].time_ns, rows[span->row_count - 1].time_ns};
}

static int run_counting_sort(struct counting_sort *sort,
                             struct logged_range range,
                             const struct segment_list *stored,
                             struct fault *fault) {
    struct logged_rows *out = sort->out;

    RETURN_IF_ERROR(ARRAY_PAD(&out->places, out->stream->keys.count));
    RETURN_IF_ERROR(ARRAY_PAD(&sort->counts, out->stream->layouts.count));
    RETURN_IF_ERROR(logged_rows_visit(out->stream, range, stored,
                                      count_logged_row, sort, fault));
    if (sort->keys.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(summarise_layouts(sort));
    for (size_t i = 0; i < sort->keys.count; i++) {
        RETURN_IF_ERROR(extend_span(out, sort->keys.items[i]));
    }
    if (range.first_sequence < out->first_sequence) {
        range.first_sequence = out->first_sequence;
    }
    RETURN_IF_ERROR(logged_rows_visit(out->stream, range, stored,
                                      place_logged_row, out, fault));
    for (size_t i = 0; i < sort->keys.count; i++) {
        sort_span(out, &out->places.items[sort->keys.items[i]]);
    }
    return out->hours.lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

/* Lists all that put_if_unstored() depends on. */
static int describe_covered(const struct segment_list *stored,
                            uint64_t first_sequence, struct u64_array *out) {
    RETURN_IF_ERROR(ARRAY_PUSH(out, stored->end_sequence));
    RETURN_IF_ERROR(ARRAY_PUSH(out, stored->tombstones.floor));
    for (size_t i = 0; i < stored->count; i++) {
        const struct segment *segment = &stored->segments[i];
        const uint64_t numbers[] = {segment->first_day, segment->last_day,
                                    segment->end_sequence};

        if (segment->end_sequence > first_sequence) {
            RETURN_IF_ERROR(ARRAY_APPEND(out, numbers, 3));
        }
    }
    return QRES_OK;
}

int logged_rows_sort(struct logged_rows *rows,
                     const struct logged_stream *stream,
                     struct logged_range range,
                     const struct segment_list *stored, struct fault *fault) {
    const struct ns_range times = {range.first_ns, range.last_ns};
    const struct ns_range earlier = ns_range_clip(times, rows->times);
    struct counting_sort sort = {rows, .hour = NO_SPAN};
    struct u64_array covered = {0};
    int result = describe_covered(stored, stream->first_sequence, &covered);

    /* A new sort would select the same rows from the earlier records. */
    if (result == QRES_OK && rows->covered.count == covered.count &&
        memcmp(rows->covered.items, covered.items,
               covered.count * sizeof(uint64_t)) == 0 &&
        earlier.first == rows->selected.first &&
        earlier.last == rows->selected.last) {
        range.first_sequence = rows->end_sequence;
        ARRAY_FREE(&covered);
    } else {
        logged_rows_free(rows);
        rows->covered = covered;
    }
    rows->stream = stream;
    rows->end_sequence = stream->end_sequence;
    rows->times = stream->times;
    rows->selected = ns_range_clip(times, stream->times);
    if (result == QRES_OK) {
        result = run_counting_sort(&sort, range, stored, fault);
    }
    if (result != QRES_OK) {
        logged_rows_free(rows);
    }
    ARRAY_FREE(&sort.counts);
    ARRAY_FREE(&sort.layouts);
    ARRAY_FREE(&sort.keys);
    return fault_code(fault, result);
}

void logged_rows_free(struct logged_rows *rows) {
    ARRAY_FREE(&rows->rows);
    key_table_free(&rows->keys);
    summary_free(&rows->summary);
    time_ranges_free(&rows->hours);
    ARRAY_FREE(&rows->places);
    ARRAY_FREE(&rows->covered);
    *rows = (struct logged_rows){0};
}

/* ---- selecting ---------------------------------------------------------- */

struct named_span {
    struct qres_cell key;
    uint32_t span;
};

static int compare_named_spans(const void *left, const void *right) {
    return qres_cell_compare(((const struct named_span *)left)->key,
                             ((const struct named_span *)right)->key);
}

int logged_rows_select(struct logged_rows *rows, const struct series_tag *tags,
                       size_t tag_count, struct u32_array *spans) {
    ARRAY(struct named_span) named = {0};

    RETURN_IF_ERROR(key_table_select(&rows->keys, tags, tag_count, spans));
    RETURN_IF_ERROR(ARRAY_RESIZE(&named, spans->count));
    for (size_t i = 0; i < named.count; i++) {
        uint32_t row = rows->keys.spans.items[spans->items[i]].first_row;

        named.items[i] = (struct named_span){
            name_table_at(&rows->stream->keys, rows->rows.items[row].key),
            spans->items[i]};
    }
    ARRAY_SORT(&named, compare_named_spans);
    for (size_t i = 0; i < named.count; i++) {
        spans->items[i] = named.items[i].span;
    }
    ARRAY_FREE(&named);
    return QRES_OK;
}
