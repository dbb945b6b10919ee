/*
 * logged_rows.c: the logged rows that no segment has, sorted for the cursor.
 *
 * Module: store/series. Spec: spec/series.md 3.1. A counting sort by key leaves
 * the rows of most keys in time order.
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

struct counting_sort {
    struct logged_rows *out;
    struct u32_array places;  /* by key: its rows, and later its next place */
    struct u32_array counts;  /* of rows, by layout */
    struct u32_array layouts; /* in order of arrival */
    struct u32_array keys;    /* in the order of their texts */
};

static int count_logged_row(void *context, const struct logged_row *row) {
    struct counting_sort *sort = context;

    if (sort->out->summary.row_count == 0) {
        sort->out->first_sequence = row->sequence;
    }
    summary_add_time(&sort->out->summary, row->time_ns);
    sort->places.items[row->key]++;
    return sort->counts.items[row->layout]++ == 0
               ? ARRAY_PUSH(&sort->layouts, row->layout)
               : QRES_OK;
}

static int place_logged_row(void *context, const struct logged_row *row) {
    struct counting_sort *sort = context;

    sort->out->rows.items[sort->places.items[row->key]++] = *row;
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

static int lay_out_spans(struct counting_sort *sort) {
    struct logged_rows *out = sort->out;
    const struct name_table *keys = &out->stream->keys;
    struct key_span span = {0};

    RETURN_IF_ERROR(ARRAY_RESIZE(&sort->keys, keys->count));
    RETURN_IF_ERROR(name_table_order(keys, sort->keys.items));
    for (uint32_t i = 0; i < keys->count; i++) {
        span.key = sort->keys.items[i];
        span.row_count = sort->places.items[span.key];
        sort->places.items[span.key] = span.first_row;
        if (span.row_count != 0) {
            RETURN_IF_ERROR(ARRAY_PUSH(&out->spans, span));
            RETURN_IF_ERROR(
                summary_add_tags(&out->summary, name_table_at(keys, span.key)));
        }
        span.first_row += span.row_count;
    }
    return ARRAY_RESIZE(&out->rows, span.first_row);
}

static int compare_logged_rows(const void *left, const void *right) {
    const struct logged_row *a = left;
    const struct logged_row *b = right;

    return a->time_ns != b->time_ns ? compare_i64s(&a->time_ns, &b->time_ns)
           : a->key != b->key       ? compare_u32s(&a->key, &b->key)
                                    : compare_u64s(&a->sequence, &b->sequence);
}

static void sort_span(const struct logged_rows *all, struct key_span *span) {
    struct logged_row *rows = all->rows.items + span->first_row;
    uint32_t sorted = 1;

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
            rows[i].key = span->key;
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

    RETURN_IF_ERROR(ARRAY_PAD(&sort->places, out->stream->keys.count));
    RETURN_IF_ERROR(ARRAY_PAD(&sort->counts, out->stream->layouts.count));
    RETURN_IF_ERROR(logged_rows_visit(out->stream, range, stored,
                                      count_logged_row, sort, fault));
    if (out->summary.row_count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(summarise_layouts(sort));
    RETURN_IF_ERROR(lay_out_spans(sort));
    range.first_sequence = out->first_sequence;
    RETURN_IF_ERROR(logged_rows_visit(out->stream, range, stored,
                                      place_logged_row, sort, fault));
    for (size_t i = 0; i < out->spans.count; i++) {
        sort_span(out, &out->spans.items[i]);
    }
    return QRES_OK;
}

int logged_rows_sort(struct logged_rows *rows,
                     const struct logged_stream *stream,
                     struct logged_range range,
                     const struct segment_list *stored, struct fault *fault) {
    struct counting_sort sort = {.out = rows};
    int result;

    rows->stream = stream;
    result = run_counting_sort(&sort, range, stored, fault);
    ARRAY_FREE(&sort.places);
    ARRAY_FREE(&sort.counts);
    ARRAY_FREE(&sort.layouts);
    ARRAY_FREE(&sort.keys);
    return fault_code(fault, result);
}

void logged_rows_free(struct logged_rows *rows) {
    ARRAY_FREE(&rows->rows);
    ARRAY_FREE(&rows->spans);
    summary_free(&rows->summary);
}
