/*
 * row_batch.h: rows that are stored together.
 *
 * Module: store/series. Spec: spec/series.md 2.3.
 */
#ifndef QRES_HOST_ROW_BATCH_H
#define QRES_HOST_ROW_BATCH_H

#include "store_row.h"

/* Zeroed is empty. */
struct row_batch {
    struct row_numbering numbering;
    struct numbered_block block;
};

/* A series_row_put whose context is the batch. */
int row_batch_put(void *context, const struct series_row *row,
                  struct fault *fault);
/* Appends the stored form. Returns 0 or QRES_E_MEMORY. */
int row_batch_encode(const struct row_batch *batch, struct qres_buffer *out);
/* Both return 0, QRES_E_DATA, QRES_E_MEMORY or the result of `put`. */
int row_batch_decode(struct qres_cell bytes, series_row_put *put, void *context,
                     struct fault *fault);
int row_batch_visit(const struct row_batch *batch, series_row_put *put,
                    void *context, struct fault *fault);
/* Leaves it empty. */
void row_batch_free(struct row_batch *batch);

#endif
