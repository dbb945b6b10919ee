/*
 * segment_scan.c: the merged rows of segments and the log, in any order.
 *
 * Module: engine. Spec: spec/series.md 4.
 */
#include "segment_scan.h"

#include <stdlib.h>
#include <string.h>

#include "row_window.h"
#include "segment_columns.h"

#define MERGE_SIZE_MAX ((size_t)16 << 20)

/* Remembers the last answer, because consecutive rows have similar times. */
struct time_test {
    struct time_ranges set;
    struct ns_range same;
    bool is_inside;
};

struct unordered_scan {
    const struct segment_sources *sources;
    const struct row_request *request;
    struct time_test direct; /* the requested times of rows that cannot merge */
    struct time_test merged; /* the other requested times */
    struct row_set set;      /* the rows at those times */
    bool has_overflowed;     /* they need a second pass */
    struct series_value *values;
};

static inline bool has_time(struct time_test *test, int64_t time_ns) {
    if (!ns_range_has(test->same, time_ns)) {
        test->is_inside = time_ranges_find(&test->set, time_ns, &test->same);
    }
    return test->is_inside;
}

/* Sparse values and long strings are stored apart from the rest of a row. */
static bool has_split_rows(const struct segment_summary *summary,
                           const struct name_table *fields) {
    bool has_strings = false;

    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const struct field_summary *field = summary_field(summary, i);

        has_strings |= field->counts[SERIES_STRING] != 0;
        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (field->counts[type] != 0 && field->columns[type] == 0 &&
                name_table_find(fields, name_table_at(&summary->fields, i)) !=
                    NAME_NONE) {
                return true;
            }
        }
    }
    return has_strings && fields->count > 1;
}

static int divide_times(struct unordered_scan *scan,
                        const struct time_ranges *times) {
    const struct segment_sources *sources = scan->sources;
    struct time_ranges covered = {0};
    struct time_ranges shared = {0};
    struct ns_range same = {.last = INT64_MIN};

    time_ranges_add_parts(&shared, ALL_TIME, &sources->logged_times, true);
    for (size_t i = 0; i < sources->count && scan->request->fields->count != 0;
         i++) {
        const struct segment_reader *reader = &sources->readers[i];

        time_ranges_add_parts(&shared, segment_times(reader), &covered, true);
        time_ranges_add(&covered, segment_times(reader));
        if (has_split_rows(&reader->summary, scan->request->fields)) {
            time_ranges_add(&shared, segment_times(reader));
        }
    }
    while (same.last != INT64_MAX) {
        bool is_shared = time_ranges_find(&shared, same.last + 1, &same);

        time_ranges_add_parts(is_shared ? &scan->merged.set : &scan->direct.set,
                              same, times, true);
    }
    time_ranges_free(&covered);
    time_ranges_free(&shared);
    return shared.lacks_memory || scan->merged.set.lacks_memory ||
                   scan->direct.set.lacks_memory
               ? QRES_E_MEMORY
               : QRES_OK;
}

static inline void clear_values(const struct unordered_scan *scan) {
    for (uint32_t i = 0; i < scan->request->fields->count; i++) {
        scan->values[i].type = SERIES_NULL;
    }
}

/* ---- rows that cannot merge --------------------------------------------- */

static int pass_floats(struct unordered_scan *scan,
                       const struct segment_batch *batch, size_t first,
                       size_t end) {
    struct row_sink *sink = scan->request->sink;
    const struct qres_cells cells = batch->cells[0];
    const int64_t *times = batch->times->values;
    int result = QRES_OK;

    while (first < end && result == QRES_OK) {
        bool is_inside = has_time(&scan->direct, times[first]);
        const struct ns_range same = scan->direct.same;
        size_t row = first;

        while (row < end && ns_range_has(same, times[row]) &&
               batch_is_present(&cells, row)) {
            row++;
        }
        if (is_inside && row != first) {
            result = sink->put_floats(sink, times + first,
                                      (const double *)cells.values + first,
                                      row - first);
        }
        first = row + (row == first);
    }
    return result;
}

static int pass_rows(struct unordered_scan *scan,
                     const struct segment_batch *batch, uint64_t first,
                     uint64_t end) {
    struct row_sink *sink = scan->request->sink;
    int result = QRES_OK;

    if (sink->put_floats != NULL && batch->column_count == 1 &&
        batch->columns[0].type == SERIES_FLOAT) {
        return pass_floats(scan, batch, (size_t)first, (size_t)end);
    }
    for (uint64_t row = first; row < end && result == QRES_OK; row++) {
        int64_t time_ns = segment_integer_at(batch->times, row);
        bool has_value = scan->request->fields->count == 0;

        if (!has_time(&scan->direct, time_ns)) {
            continue;
        }
        clear_values(scan);
        for (uint32_t i = 0; i < batch->column_count; i++) {
            has_value |=
                segment_value_at(&batch->cells[i], batch->columns[i].type, row,
                                 &scan->values[batch->columns[i].field]);
        }
        if (has_value) {
            result = sink->put_row(sink, time_ns, scan->values);
        }
    }
    return result;
}

/* Keys are sorted, so bisection finds the end of the rows with one key. */
static uint64_t find_key_end(const struct segment_batch *batch,
                             uint64_t first) {
    struct qres_cell key = segment_text_at(batch->keys, first);
    uint64_t end = batch->row_count;

    while (end - first > 1) {
        uint64_t middle = first + (end - first) / 2;

        if (qres_cell_compare(segment_text_at(batch->keys, middle), key) == 0) {
            first = middle;
        } else {
            end = middle;
        }
    }
    return end;
}

static int pass_batch(void *context, const struct segment_batch *batch) {
    struct unordered_scan *scan = context;
    struct row_sink *sink = scan->request->sink;
    int result = QRES_OK;

    if (batch->keys == NULL) { /* read_group() has selected the only key */
        return pass_rows(scan, batch, 0, batch->row_count);
    }
    for (uint64_t first = 0, end; first < batch->row_count && result == QRES_OK;
         first = end) {
        struct qres_cell key = segment_text_at(batch->keys, first);
        bool is_wanted = false;

        end = find_key_end(batch, first);
        result = key.size > SERIES_KEY_MAX
                     ? QRES_E_DATA
                     : sink->select_key(sink, key, &is_wanted);
        if (result == QRES_OK && is_wanted) {
            result = pass_rows(scan, batch, first, end);
        }
    }
    return result;
}

/* ---- rows that may merge ------------------------------------------------ */

static bool may_merge(void *context, const struct series_row *head) {
    return has_time(&((struct unordered_scan *)context)->merged, head->time_ns);
}

static int pass_set(struct unordered_scan *scan, const struct row_set *set) {
    struct row_sink *sink = scan->request->sink;
    uint32_t key = NAME_NONE;
    bool is_wanted = false;
    int result = query_control_check(scan->request->control);

    for (size_t i = 0; i < row_set_count(set) && result == QRES_OK; i++) {
        const struct set_row *row = &row_set_rows(set)[i];

        if (row->key != key) {
            key = row->key;
            result = sink->select_key(sink, name_table_at(&set->keys, key),
                                      &is_wanted);
        }
        if (result != QRES_OK || !is_wanted ||
            !has_time(&scan->merged, row->time_ns)) {
            continue;
        }
        clear_values(scan);
        for (uint32_t k = 0; k < row->value_count; k++) {
            const struct set_value *value =
                &row_set_values(set)[row->first_value + k];

            scan->values[value->field] = row_set_value(set, value);
        }
        result = sink->put_row(sink, row->time_ns, scan->values);
    }
    return result;
}

static int merge_in_windows(struct unordered_scan *scan) {
    const struct row_request *request = scan->request;
    const struct segment_summary numbers = {.fields = *request->fields};
    struct ns_range span = time_ranges_span(&scan->merged.set);
    struct row_window window = {.size_max = MERGE_SIZE_MAX,
                                .readers = scan->sources->readers,
                                .reader_count = scan->sources->count,
                                .logged = scan->sources->logged,
                                .summary = &numbers,
                                .filter = {.from_ns = span.first,
                                           .to_ns = ns_add(span.last, 1),
                                           .tags = request->tags,
                                           .tag_count = request->tag_count},
                                .end_sequence = UINT64_MAX};
    int result = QRES_OK;

    while (result == QRES_OK && !window.is_done) {
        result = row_window_next(&window, &request->control->fault);
        if (result == QRES_OK) {
            result = pass_set(scan, &window.set);
        }
    }
    row_set_free(&window.set);
    return result;
}

static int merge_in_memory(struct unordered_scan *scan,
                           const struct segment_selection *selection) {
    const struct logged_rows *logged = scan->sources->logged;

    if ((logged != NULL &&
         logged_rows_copy(logged, selection, &scan->set) != QRES_OK) ||
        row_set_merge(&scan->set, selection->numbers->count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    return pass_set(scan, &scan->set);
}

/* ---- the scan ----------------------------------------------------------- */

static int read_group(struct unordered_scan *scan,
                      struct segment_reader *reader,
                      const struct group_summary *group,
                      const struct segment_selection *selection) {
    const struct ns_range times = {group->first_ns, group->last_ns};
    struct row_sink *sink = scan->request->sink;
    bool needs_set =
        !scan->has_overflowed && time_ranges_overlap(&scan->merged.set, times);
    bool is_wanted = needs_set || time_ranges_overlap(&scan->direct.set, times);
    int result = query_control_check(scan->request->control);

    if (result == QRES_OK && is_wanted && group->first_key == group->last_key) {
        result = sink->select_key(
            sink, name_table_at(&reader->summary.keys, group->first_key),
            &is_wanted);
    }
    if (result != QRES_OK || !is_wanted) {
        return result;
    }
    result = segment_reader_group(reader, group, selection,
                                  needs_set ? &scan->set : NULL,
                                  &scan->request->control->fault);
    if (row_set_size(&scan->set) > MERGE_SIZE_MAX) {
        scan->has_overflowed = true;
        row_set_free(&scan->set);
    }
    return result;
}

int segment_scan(const struct segment_sources *sources,
                 const struct time_ranges *times,
                 const struct row_request *request) {
    struct unordered_scan scan = {
        .sources = sources,
        .request = request,
        .direct.same = {1, 0},
        .merged.same = {1, 0},
        .values =
            calloc((size_t)request->fields->count + 1, sizeof *scan.values)};
    const struct segment_selection selection = {.numbers = request->fields,
                                                .tags = request->tags,
                                                .tag_count = request->tag_count,
                                                .keeps = may_merge,
                                                .context = &scan,
                                                .on_batch = pass_batch};
    int result =
        scan.values == NULL ? QRES_E_MEMORY : divide_times(&scan, times);

    for (size_t i = 0; i < sources->count && result == QRES_OK; i++) {
        struct segment_reader *reader = &sources->readers[i];
        const struct group_summary *groups =
            (const void *)reader->summary.groups.data;
        size_t count = reader->summary.groups.size / sizeof *groups;

        for (size_t k = 0; k < count && result == QRES_OK; k++) {
            result = read_group(&scan, reader, &groups[k], &selection);
        }
        segment_reader_rest(reader);
    }
    if (result == QRES_OK && scan.merged.set.list.size != 0) {
        result = scan.has_overflowed ? merge_in_windows(&scan)
                                     : merge_in_memory(&scan, &selection);
    }
    time_ranges_free(&scan.direct.set);
    time_ranges_free(&scan.merged.set);
    row_set_free(&scan.set);
    free(scan.values);
    return result;
}
