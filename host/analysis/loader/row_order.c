/*
 * row_order.c: the timestamps of a table's rows, and their order in time.
 *
 * Module: analysis/loader.
 */
#include "row_order.h"

#include <stdlib.h>

#include "qres/base.h"

struct sort_entry {
    int64_t time_s;
    uint32_t fraction_ns;
    uint32_t rank; /* the row, or its complement if ties are reversed */
};

double row_order_gap(const struct row_order *order, uint32_t from,
                     uint32_t to) {
    const struct row_stamp *a = &order->stamps[from];
    const struct row_stamp *b = &order->stamps[to];

    return (double)(b->time_s - a->time_s) +
           ((double)b->fraction_ns - (double)a->fraction_ns) / 1e9;
}

static int compare_entries(const void *left, const void *right) {
    const struct sort_entry *a = left;
    const struct sort_entry *b = right;

    if (a->time_s != b->time_s) {
        return a->time_s < b->time_s ? -1 : 1;
    }
    if (a->fraction_ns != b->fraction_ns) {
        return a->fraction_ns < b->fraction_ns ? -1 : 1;
    }
    return (a->rank > b->rank) - (a->rank < b->rank);
}

static int sort_rows(struct row_order *order, bool reverses_ties) {
    struct sort_entry *entries = calloc(order->count, sizeof *entries);
    uint32_t mask = reverses_ties ? UINT32_MAX : 0;

    if (entries == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < order->count; i++) {
        const struct row_stamp *stamp = &order->stamps[order->rows[i]];

        entries[i] = (struct sort_entry){stamp->time_s, stamp->fraction_ns,
                                         order->rows[i] ^ mask};
    }
    qsort(entries, order->count, sizeof *entries, compare_entries);
    for (size_t i = 0; i < order->count; i++) {
        order->rows[i] = entries[i].rank ^ mask;
    }
    free(entries);
    return QRES_OK;
}

int row_order_sort(struct row_order *order) {
    size_t rises = 0;
    size_t falls = 0;

    QRES_ASSERT(order->rows == NULL);
    order->rows = calloc(order->row_count + 1, sizeof *order->rows);
    if (order->rows == NULL) {
        return QRES_E_MEMORY;
    }
    order->count = 0;
    for (size_t row = 0; row < order->row_count; row++) {
        if (order->stamps[row].time_s != NO_TIME) {
            order->rows[order->count++] = (uint32_t)row;
        }
    }
    for (size_t i = 1; i < order->count; i++) {
        double gap = row_order_gap(order, order->rows[i - 1], order->rows[i]);

        rises += gap > 0;
        falls += gap < 0;
    }
    order->is_sorted = falls == 0;
    return order->is_sorted ? QRES_OK : sort_rows(order, falls > rises);
}

void row_order_free(struct row_order *order) {
    free(order->stamps);
    free(order->rows);
}
