/*
 * row_order.h: the timestamps of a table's rows, and their order in time.
 *
 * Module: analysis/loader.
 */
#ifndef QRES_ROW_ORDER_H
#define QRES_ROW_ORDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NO_TIME INT64_MIN

struct row_stamp {
    int64_t time_s; /* since 1970 UTC, or NO_TIME */
    uint32_t fraction_ns;
    int32_t offset_s; /* of the row's zone */
};

struct row_order {
    struct row_stamp *stamps; /* [row_count], in the order of the file */
    size_t row_count;         /* at most UINT32_MAX */
    uint32_t *rows;           /* [count] that have a time, oldest first */
    size_t count;
    bool is_sorted; /* `rows` is in the order of the file */
};

/*
 * Fills in the last three fields. Rows with equal timestamps keep their order,
 * or reverse it if the table is mostly newest first. Returns 0 or
 * QRES_E_MEMORY.
 */
int row_order_sort(struct row_order *order);
void row_order_free(struct row_order *order);

/* The seconds from one row to another; both must have a time. */
double row_order_gap(const struct row_order *order, uint32_t from, uint32_t to);

#endif
