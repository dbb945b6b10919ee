/*
 * post_batch.h: collects the series rows of a request, to store all or none.
 *
 * Module: recorder/source.
 */
#ifndef QRESD_POST_BATCH_H
#define QRESD_POST_BATCH_H

#include "source.h"

/* Zeroed is empty. */
struct post_batch {
    struct row_batch rows;
    struct series_index series; /* of these rows */
    uint64_t row_count;
};

/* A series_row_put whose context is the batch. */
int post_batch_add(void *context, const struct series_row *row,
                   struct fault *fault);
/*
 * Puts the rows into a stream. Returns 0, QRES_E_LIMIT without putting any if
 * they would exceed max-series, or QRES_E_MEMORY.
 */
int post_batch_commit(const struct post_batch *batch, struct source *source,
                      struct fault *fault);
void post_batch_free(struct post_batch *batch);

#endif
