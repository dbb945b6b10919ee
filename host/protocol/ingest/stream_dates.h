/*
 * stream_dates.h: the order of day and month in a live stream.
 *
 * Module: protocol/ingest. A row must be stored at once in the file of its day,
 * so each new date is decided from what has been received so far. The rules are
 * in docs/reference/text-tables.md.
 */
#ifndef QRES_LINES_STREAM_DATES_H
#define QRES_LINES_STREAM_DATES_H

#include "date_order.h"

/* Zeroed at the start of a stream. */
struct stream_dates {
    struct qres_short_date date; /* of the last row; no mark: there is none */
    uint8_t order;               /* in which it was read */
    bool is_certain;
    bool is_guess_stored; /* rows were stored in an order that is a guess */
};

struct date_context {
    uint8_t setting;         /* the configured order, or QRES_ORDER_NONE */
    struct qres_cell header; /* may state the order */
    struct qres_cell ahead;  /* lines that were received with the row */
    int64_t now_s;
    int64_t recorded_s; /* the last day of the stream; or 0 */
};

enum date_event {
    DATE_EVENT_NONE,
    DATE_EVENT_GUESSED, /* the first of a run of ambiguous rows */
    DATE_EVENT_CHANGED  /* earlier rows were read in another order */
};

/* Updates dates->order for the next row, whose timestamp `cell` has `date`. */
enum date_event stream_dates_add(struct stream_dates *dates,
                                 const struct qres_short_date *date,
                                 struct qres_cell cell,
                                 const struct date_context *context);

#endif
