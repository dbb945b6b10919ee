/*
 * series_review.h: the hourly sensor check of the series of one stream.
 *
 * Module: recorder/monitor. Each field is compared across devices, in groups of
 * neighbouring keys. Fields that only one device has are compared with each
 * other, like the columns of a table.
 */
#ifndef QRESD_SERIES_REVIEW_H
#define QRESD_SERIES_REVIEW_H

#include "series_index.h"
#include "verdicts.h"

#define REVIEW_GROUP_MAX   24 /* series that are compared with each other */
#define REVIEW_MEMORY_SIZE ((size_t)9 << 20)

/* The caller fills in the first five, and `findings.clock`. */
struct series_review {
    const char *state;
    const char *stream;
    int64_t now_s;
    size_t memory_size; /* for summaries; more are read in several passes */
    struct series_budget budget; /* further series are not checked */
    struct findings findings;    /* numbered as in `index` */
    bool is_predictive; /* predicted values repeat, so none counts as stuck */
    struct series_index index;
    struct qres_buffer series; /* one entry for each in `index` */
};

/* Returns 0, or an error of hour_cache_read(). Free the review in any case. */
int series_review_run(struct series_review *review, struct fault *fault);
/* A device whose series are all offline is one finding. */
void series_review_report(const struct series_review *review,
                          struct verdicts *verdicts);
void series_review_free(struct series_review *review);

#endif
