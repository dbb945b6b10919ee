/*
 * row_sorter.h: a stage that sorts rows by time, in bounded memory.
 *
 * Module: query/engine. Rows of equal time keep their order.
 */
#ifndef QRES_ROW_SORTER_H
#define QRES_ROW_SORTER_H

#include "row_queue.h"
#include "row_sink.h"

struct row_sorter {
    struct row_sink sink;
    struct row_request output;
    bool is_descending;
    size_t
        value_count; /* of a row; the caller sets it if there are no fields */
    uint64_t size;   /* bytes of the rows since the last flush */
    struct row_queue queue;
    struct name_table keys;
    uint32_t key;
    uint64_t key_row_count; /* since it was selected */
    struct qres_buffer record;
};

/* Returns `output` with the sorter as its sink. */
struct row_request row_sorter_open(struct row_sorter *sorter,
                                   const struct row_request *output,
                                   bool is_descending);
/*
 * Arranges the rows by key, then by time. `order` lists the numbers of `keys`.
 */
int row_sorter_group(struct row_sorter *sorter, const uint32_t *order);
/* Passes on the rows so far. */
int row_sorter_flush(struct row_sorter *sorter);
void row_sorter_close(struct row_sorter *sorter);

#endif
