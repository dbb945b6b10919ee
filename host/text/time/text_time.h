/*
 * text_time.h: parses and prints timestamps.
 *
 * Module: text/time. It covers formats that users specify, formats that are
 * stored in files, and the order of day and month.
 */
#ifndef QRES_HOST_TEXT_TIME_H
#define QRES_HOST_TEXT_TIME_H

#include "base_collections.h"
#include "text_table.h"

/* ==== Timestamp parsing (moment.c) ======================================== */

/*
 * Texts as times, by formats like those of strptime. Spec: spec/table.md 7.
 *
 * A shape (text_table.h) says how a column is coded; what its texts mean as
 * times is found here, for selection by time and for arrays. Both may differ:
 * the coder is free to take 06/01/2025 for the 6th of January.
 */

#define QRES_MOMENT_FORMAT_SIZE 64
#define QRES_MOMENT_TEXT_SIZE   40

/* Nanoseconds of what is outside the years 1678 to 2261; or its negative. */
#define QRES_MOMENT_FAR INT64_MAX

struct qres_moment {
    int64_t clock_ns; /* since 1970-01-01 00:00, as the clock shows it */
    int32_t offset_s; /* of the clock, east of Greenwich */
    bool has_zone;    /* the text says the offset; else it is 0 */
};

/*
 * Brings a format into the form that the others take; `out` gets it.
 *
 *   %Y %m %d  %y %b %j     year, month, day; of two digits, by name, of year
 *   %H %M %S  %I %p %f     24 hours; 12 hours and AM or PM; fraction
 *   %F %T %R %D %e %B %h   as strptime has them; so %a, which tells nothing
 *   %z                     zone: Z, +02:00, +0200, +02, UTC, CEST ...
 *   %s %3s %6s %9s         seconds, ms, us, ns since 1970
 *
 * and the extended directives:
 *
 *   %60o %1800n            a count of so many seconds, from 0 or from 1
 *   %K %P                  8.15 or 8h15; AM or PM after %H
 *   %E                     the end of an interval, which is ignored
 *   %1940C                 the first year that %y can denote
 *   %L                     00:00 is the last time of its date, like 24:00
 *
 * False if it is none, too long, or says neither day nor time.
 */
bool qres_moment_format(const char *format, char out[QRES_MOMENT_FORMAT_SIZE]);

/*
 * Reads a text, with or without quotes and spaces around it. Decimals of the
 * second and a zone at the end may be there or not; a text that ends with
 * its day is midnight. False, and *moment as it was, if it is no such time.
 */
bool qres_moment_read(const char *format, struct qres_cell cell,
                      struct qres_moment *moment);

/* The instant in microseconds since 1970: far years have none in ns. */
bool qres_moment_read_us(const char *format, struct qres_cell cell,
                         int64_t *time_us);

/* The same for the forms of ISO 8601, which have one reading. */
bool qres_moment_read_iso(struct qres_cell cell, struct qres_moment *moment);
/* The same for a text that has all that the format has. */
bool qres_moment_read_whole(const char *format, struct qres_cell cell,
                            struct qres_moment *moment);

/*
 * Formats that read the text whole, at most `most`; day first stands before
 * month first. Integers are times if they count from 1970 to a day between
 * 1990 and 2100. Returns how many.
 */
size_t qres_moment_guess(struct qres_cell cell,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE], size_t most);

#define QRES_READINGS_MAX 4

/* One way to read a text as a date or as a Unix time. */
struct qres_reading {
    char format[QRES_MOMENT_FORMAT_SIZE];
    struct qres_moment moment;
};

/*
 * Reads a text in up to `most` of those formats, unless it is only a time of
 * day. Files, streams and queries differ in the reading that they choose.
 */
size_t qres_moment_readings(struct qres_cell cell, struct qres_reading *out,
                            size_t most);
/* Reads a Unix time in the first unit that puts it in this inclusive range. */
bool qres_moment_read_epoch(struct qres_cell cell, int64_t first_s,
                            int64_t last_s, struct qres_reading *out);

static inline bool qres_moment_is_far(const struct qres_moment *moment) {
    return moment->clock_ns == QRES_MOMENT_FAR ||
           moment->clock_ns == -QRES_MOMENT_FAR;
}

/* The instant; without a zone as if the clock showed UTC. */
int64_t qres_moment_utc(const struct qres_moment *moment);

/* "2025-06-01 00:15:00+02:00"; decimals and zone if there are any. */
void qres_moment_write(const struct qres_moment *moment,
                       char out[QRES_MOMENT_TEXT_SIZE]);
/* The same with a T after the date. Returns the length. */
size_t qres_moment_write_iso(const struct qres_moment *moment,
                             char out[QRES_MOMENT_TEXT_SIZE]);
/* Writes "+02:00", or "Z" for 0, without a NUL byte. Returns the size. */
size_t qres_moment_write_zone(int32_t offset_s, char *out);

/* What a format says, as bits. */
#define QRES_MOMENT_DAY   1u
#define QRES_MOMENT_CLOCK 2u
#define QRES_MOMENT_EPOCH 4u
unsigned qres_moment_parts(const char *format);

/* The first directive with one of these letters; or NULL. */
const char *qres_moment_find(const char *format, const char *letters);
/* Begins a stored format, in place of that of the first column. */
#define QRES_MOMENT_ANY_DATE "%*"
/* Whether it has an extended directive (spec/table.md 7.1). */
static inline bool qres_moment_is_extended(const char *format) {
    return qres_moment_find(format, "onKPECL*") != NULL;
}

/* ==== Date order (date_order.c) =========================================== */

/*
 * Dates such as 06/11/25, whose order of fields is not evident. Rules:
 * spec/inference.md. An order is QRES_ORDER_DMY, QRES_ORDER_MDY or,
 * for a two-digit year, QRES_ORDER_YMD. QRES_ORDER_NONE stands for a format
 * that has only one reading, such as ISO 8601.
 */

#define QRES_DATE_ORDER_COUNT 4

/* From the most common order to the least, with QRES_ORDER_NONE first. */
extern const uint8_t qres_date_orders[QRES_DATE_ORDER_COUNT];

/* "dmy", "mdy" or "ymd"; and the reverse, QRES_ORDER_NONE for other names. */
const char *qres_date_order_name(uint8_t order);
uint8_t qres_date_order_of_name(const char *name);

/* Two digits denote 1950 to 2049, unless a format has %YYYYC. */
static inline int qres_date_full_year(int year) {
    return year + (year < 50 ? 2000 : 1900);
}

struct qres_short_date {
    uint16_t fields[3];
    uint8_t mark; /* '/', '-' or '.' */
    bool has_century;
};

/* Reads the date that begins a cell, after any spaces and quotes. */
bool qres_date_scan(struct qres_cell cell, struct qres_short_date *date);
/* Finds the first such date in any text, and advances *text beyond it. */
bool qres_date_find(struct qres_cell *text, struct qres_short_date *date);
/* Whether a cell is 0000-00-00, 00/00/00 or 00000000, with any time of day. */
bool qres_date_is_zero(struct qres_cell cell);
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

/*
 * Reads a cell that does not match the format of its column. It must have only
 * one reading, or a date with the order and the mark of `format`.
 */
bool qres_moment_read_related(const char *format, struct qres_cell cell,
                              struct qres_moment *moment);
/* Tries qres_moment_read, qres_moment_read_iso and the above, in this order. */
bool qres_moment_read_cell(const char *format, struct qres_cell cell,
                           struct qres_moment *moment);

/* ==== Stored timestamp formats (written.c) ================================ */

/*
 * Times by a format that says how each field is spelled. Spec: spec/table.md
 * 3.3.
 *
 * "%-m/%-d/%y %I:%M %p" is to the byte what it reads: one number, one text.
 * "Timestamp parsing" reads formats as people mean them; here they are spelled
 * exactly.
 */

/* Whether a format has known fields only, and tells a time. */
bool qres_written_check(const char *format);
/* Whether its texts count from a day of the calendar, and its first field. */
uint8_t qres_written_order(const char *format);

/* A text to 10^-scale s since 1970 (or midnight, or nothing); QRES_E_RANGE if
 * that time is spelled otherwise. */
int qres_written_read(const struct qres_shape *shape, struct qres_cell cell,
                      int64_t *time);
/*
 * The same for spans [count] of a text, with INT64_MIN for those that are not
 * accepted. Returns false if all are accepted.
 */
bool qres_written_read_all(const struct qres_shape *shape, const uint8_t *text,
                           const struct qres_span *spans, size_t count,
                           int64_t *times);
/* Prints a time; 0 if the format has no text for it. */
size_t qres_written_write(const struct qres_shape *shape, int64_t time,
                          uint8_t out[QRES_SHAPE_CELL_MAX]);
/*
 * Prints cells [count] with their affixes, `stride` bytes apart. The last byte
 * of each stride is the size, or 0 for nulls and for texts that do not fit. The
 * last cell needs QRES_SHAPE_CELL_MAX bytes.
 */
void qres_written_write_all(const struct qres_shape *shape,
                            const int64_t *cells, size_t count, size_t stride,
                            uint8_t *out);

/*
 * The shapes that a cell suggests, without what only other cells can tell:
 * "10/12" does not say how 9 is written. Returns how many.
 */
#define QRES_WRITTEN_GUESSES 8
size_t qres_written_guess(struct qres_cell cell,
                          struct qres_shape shapes[QRES_WRITTEN_GUESSES]);
/* The `variant`th way to spell the shape's fields, which others cells may
 * have; false if there is none. */
bool qres_written_vary(const struct qres_shape *shape, unsigned variant,
                       struct qres_shape *out);
#define QRES_WRITTEN_VARIANTS 24

#endif
