/*
 * date_order.h: dates such as 06/11/25, whose order of fields is not evident.
 *
 * Module: text/time. Rules: docs/reference/text-tables.md. An order is
 * QRES_ORDER_DMY, QRES_ORDER_MDY or, for a two-digit year, QRES_ORDER_YMD.
 * QRES_ORDER_NONE stands for a format that has only one reading, such as ISO
 * 8601.
 */
#ifndef QRES_DATE_ORDER_H
#define QRES_DATE_ORDER_H

#include "moment.h"

#define QRES_DATE_ORDER_COUNT 4

/* From the most common order to the least, with QRES_ORDER_NONE first. */
extern const uint8_t qres_date_orders[QRES_DATE_ORDER_COUNT];

/* "dmy", "mdy" or "ymd"; and the reverse, QRES_ORDER_NONE for other names. */
const char *qres_date_order_name(uint8_t order);
uint8_t qres_date_order_of_name(const char *name);

struct qres_short_date {
    uint16_t fields[3];
    uint8_t mark; /* '/', '-' or '.' */
    bool has_century;
};

/* Reads the date that begins a cell, after any spaces and quotes. */
bool qres_date_scan(struct qres_cell cell, struct qres_short_date *date);
/* Finds the first such date in any text, and advances *text beyond it. */
bool qres_date_find(struct qres_cell *text, struct qres_short_date *date);
/* Days since 1970; false if the date does not exist in this order. */
bool qres_date_days(const struct qres_short_date *date, uint8_t order,
                    int64_t *days);
/* Whether the order is in use with this mark: 06.11.2025 is not in June. */
bool qres_date_is_usual(uint8_t mark, uint8_t order);

/* The order of the date that begins a time format. */
uint8_t qres_date_order(const char *format);
/* Changes that order. False, and no change, if the format cannot have it. */
bool qres_date_reorder(char format[QRES_MOMENT_FORMAT_SIZE], uint8_t order);
/* The order that a text states, as in "Date (MM/DD/YYYY)", if only one. */
uint8_t qres_date_hint(struct qres_cell text);
/* Whether it has AM or PM as written in the United States, unlike "p. m.". */
bool qres_date_has_am_pm(struct qres_cell cell);

/*
 * Reads a cell that does not match the format of its column. It must have only
 * one reading, or a date with the order and the mark of `format`.
 */
bool qres_moment_read_related(const char *format, struct qres_cell cell,
                              struct qres_moment *moment);
/* Tries qres_moment_read, qres_moment_read_iso and the above, in this order. */
bool qres_moment_read_cell(const char *format, struct qres_cell cell,
                           struct qres_moment *moment);

#endif
