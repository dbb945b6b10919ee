/*
 * stream_dialect.h: the facts about a stream's text that one row cannot show.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 3.2. A setting gives each
 * fact, or else the rows and their arrival decide it once. The source stores
 * the result, so that the next request or run reads its rows in the same way.
 */
#ifndef QRES_HOST_STREAM_DIALECT_H
#define QRES_HOST_STREAM_DIALECT_H

#include "row_time.h"
#include "store_row.h"

/* Zeroed: UTC, and nothing is known. A copy can try an input without effect. */
struct stream_dialect {
    const struct time_zone *zone; /* of timestamps without an offset */
    /* Replaces UTC if the first such timestamp is its present time; or NULL. */
    const struct time_zone *machine_zone;
    uint8_t date_order; /* of dates such as 06/11/25; or QRES_ORDER_NONE */
    uint8_t mark;       /* the decimal mark; or 0 */
    /* The member with the timestamp of JSON, if its name does not tell. */
    char time_field[SERIES_NAME_MAX + 1];
    bool is_order_given;
    bool is_mark_given;
    bool seeks_time_field;   /* no JSON has had a time source yet */
    bool accepts_open_marks; /* as the release did that began the stream */
    bool has_changed;        /* since it was stored; the source resets it */
    uint64_t refusal_count;  /* of rows that allow two readings */

    int64_t last_day; /* of the stream, in days since 1970; or 0 */
    bool is_surveyed; /* the dates of the rows at hand have been examined */
    struct qres_short_date date; /* of the last row; no mark: there is none */
    uint8_t order;               /* in which that was read */
    struct row_course course;
};

/*
 * Sets `order` for the short date that begins `cell`, or to QRES_ORDER_NONE if
 * there is none. Returns false if nothing decides between two days.
 */
bool stream_dialect_order(struct stream_dialect *dialect, struct qres_cell cell,
                          int64_t now_s, uint8_t *order);
/* The order by the stream and the arrival alone; or none. */
uint8_t stream_dialect_weigh(struct stream_dialect *dialect,
                             const struct qres_short_date *date, int64_t now_s);
/* Whether the rows that arrived with this cell should be surveyed first. */
bool stream_dialect_needs_survey(const struct stream_dialect *dialect,
                                 struct qres_cell cell);
/*
 * Adopts the order that the rules of files prove for a table of one column,
 * with a header row. Returns 0 or QRES_E_MEMORY.
 */
int stream_dialect_survey(struct stream_dialect *dialect,
                          struct qres_cell table);
/* The same for the values that follow `name` in JSON or key-value pairs. */
int stream_dialect_survey_named(struct stream_dialect *dialect,
                                struct qres_cell name, struct qres_cell text);
/* Explains why the date in `cell` has no order. Returns QRES_E_DATA. */
int stream_dialect_refuse_date(struct stream_dialect *dialect,
                               struct qres_cell cell, struct fault *fault);

/* The instant of the stream's next row, which arrives at `now_s`. */
int64_t stream_dialect_place(struct stream_dialect *dialect,
                             const struct qres_moment *moment, int64_t now_s);

#endif
