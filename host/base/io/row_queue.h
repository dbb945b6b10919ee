/*
 * row_queue.h: a priority queue of rows by time, in bounded memory.
 *
 * Module: base/io. Rows over the budget go to a temporary file as sorted runs,
 * each of which needs a read buffer of 16 KiB. Rows that are added in order
 * cost constant time.
 */
#ifndef QRES_HOST_ROW_QUEUE_H
#define QRES_HOST_ROW_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "output.h"

#define ROW_QUEUE_BUDGET ((size_t)8 << 20)

/* Rows leave in the order of time, rank and arrival. */
struct queued_row {
    int64_t time_ns;
    uint64_t arrival; /* set by the queue */
    uint32_t rank;
    uint32_t origin; /* for the caller */
    uint32_t size;
    uint32_t place; /* set by the queue */
};

ARRAY_STRUCT(queued_rows, struct queued_row);

/* Zeroed is empty. */
struct row_queue {
    size_t budget; /* bytes; 0: ROW_QUEUE_BUDGET */
    bool is_batch; /* set by the caller, who calls row_queue_sort to peek */
    uint64_t arrivals;
    struct queued_rows rows; /* `place` is in `bytes` */
    size_t first;            /* the rows before it have left; 0 in a heap */
    bool is_heap;            /* otherwise they are sorted */
    struct qres_buffer bytes;
    size_t live_size; /* of the rows in memory, with their bytes */
    ARRAY(struct queue_run) runs;
    struct queued_rows heads; /* heap of their first rows; `place` is the run */
    struct output file;
    bool has_file;
};

/* Copies `row.size` bytes. Returns 0, QRES_E_MEMORY or QRES_E_IO. */
int row_queue_add(struct row_queue *queue, struct queued_row row,
                  const uint8_t *bytes, struct fault *fault);
/* Is faster than a heap if all rows will leave. Returns 0 or QRES_E_MEMORY. */
int row_queue_sort(struct row_queue *queue);
/* The first row or NULL, valid with its `bytes` until the queue changes. */
const struct queued_row *row_queue_peek(const struct row_queue *queue,
                                        const uint8_t **bytes);
/* Removes the first row, which must exist. */
int row_queue_pop(struct row_queue *queue, struct fault *fault);
void row_queue_free(struct row_queue *queue);

/* output_scratch(), with an error that names the remedy. */
int row_queue_scratch(struct output *file, struct fault *fault);

#endif
