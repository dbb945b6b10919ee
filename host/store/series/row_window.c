/*
 * row_window.c: orders the rows of a cursor across keys, in bounded memory.
 *
 * Module: store/series.
 */
#include "series_cursor.h"
#include "series_run.h"

#define WINDOW_SAMPLE_COUNT 128

static int64_t window_position(const struct row_window *window,
                               const struct series_row *head) {
    return window->is_by_revision ? (int64_t)head->revision : head->time_ns;
}

static bool is_in_window(void *context, const struct series_row *head) {
    const struct row_window *window = context;

    return ns_range_has(window->positions, window_position(window, head));
}

/* Each step lowers the end so that about two thirds of the rows remain. */
void row_window_shrink(struct row_window *window) {
    struct row_set *set = window->set;

    while (row_set_size(set) > window->size_max) {
        int64_t sample[WINDOW_SAMPLE_COUNT] = {0};
        size_t step = set->rows.count / WINDOW_SAMPLE_COUNT + 1;
        size_t count = 0;
        int64_t last;

        for (size_t i = 0; i < set->rows.count; i += step) {
            struct series_row head = row_set_head(set, &set->rows.items[i]);

            sample[count++] = window_position(window, &head);
        }
        qsort(sample, count, sizeof *sample, compare_i64s);
        last = sample[2 * count / 3];
        last -= last != sample[0];
        if (last == window->positions.last) {
            window->size_max += row_set_size(set);
        }
        window->positions.last = last;
        row_set_filter(set, is_in_window, window);
    }
}

static int add_window_rows(struct row_window *window,
                           const struct series_run *run) {
    for (size_t row = run->first; row < run->end; row++) {
        const struct series_row head = run_head(run, row);

        if (!is_in_window(window, &head)) {
            continue;
        }
        RETURN_IF_ERROR(row_set_add(window->set, &head));
        for (size_t i = 0; i < run->column_count; i++) {
            const struct run_column *column = &run->columns[i];
            struct series_value value;

            if (column->marks[row] == 0) {
                continue;
            }
            value = run_value(column, row);
            RETURN_IF_ERROR(
                row_set_add_value(window->set, column->field, &value));
        }
        row_window_shrink(window);
    }
    return QRES_OK;
}

int row_window_read(struct row_window *window,
                    struct series_selection selection, struct fault *fault) {
    const struct ns_range *times =
        window->is_by_revision ? &ALL_TIME : &window->positions;
    const struct series_run *run;
    struct series_cursor *cursor;

    selection.range = *times;
    selection.has_sequences = true;
    (void)series_cursor_open(&cursor, &selection, fault);
    while (series_cursor_key(cursor) != NULL) {
        series_cursor_seek(cursor, *times);
        while ((run = series_cursor_run(cursor)) != NULL &&
               run->times_ns[run->first] <= times->last) {
            (void)fault_code(fault, add_window_rows(window, run));
        }
    }
    series_cursor_close(cursor);
    return fault->result;
}

static int compare_by_time(const void *left, const void *right) {
    const struct set_row *a = left;
    const struct set_row *b = right;

    return a->time_ns != b->time_ns ? (a->time_ns < b->time_ns ? -1 : 1)
                                    : compare_u64s(&a->sequence, &b->sequence);
}

static int compare_by_revision(const void *left, const void *right) {
    return compare_u64s(&((const struct set_row *)left)->revision,
                        &((const struct set_row *)right)->revision);
}

/* The rows of a single key are often in order already. */
void row_window_sort(const struct row_window *window) {
    int (*compare)(const void *, const void *) =
        window->is_by_revision ? compare_by_revision : compare_by_time;
    struct set_row *rows = window->set->rows.items;

    for (size_t i = 1; i < window->set->rows.count; i++) {
        if (compare(&rows[i - 1], &rows[i]) > 0) {
            qsort(rows, window->set->rows.count, sizeof *rows, compare);
            return;
        }
    }
}
