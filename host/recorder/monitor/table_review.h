/*
 * table_review.h: the hourly sensor check of the columns of all tables.
 *
 * Module: recorder/monitor. Columns of all configured streams are compared, as
 * by qres watch, using their stored hourly summaries.
 */
#ifndef QRESD_TABLE_REVIEW_H
#define QRESD_TABLE_REVIEW_H

#include "settings.h"
#include "verdicts.h"

/* The caller fills in the first two, and `findings.clock`. */
struct table_review {
    const struct settings *settings;
    int64_t now_s;
    struct findings findings;   /* numbered like the columns */
    struct qres_buffer columns; /* of all streams, by stream */
    /* The stream that is being read. */
    size_t stream;
    uint32_t first_column;
    struct name_table names; /* of its columns */
    struct qres_buffer line; /* incomplete */
    bool is_past_head;
};

/* Returns 0 or QRES_E_MEMORY. Free the review in any case. */
int table_review_run(struct table_review *review, const char *state);
/* A stream whose columns are all offline is one finding. */
void table_review_report(const struct table_review *review, size_t stream,
                         struct verdicts *verdicts);
void table_review_free(struct table_review *review);

#endif
