/*
 * moment.h: texts as times, by formats like those of strptime.
 *
 * Module: text/time. Spec: spec/table.md 7.
 *
 * A shape (table.h) says how a column is coded; what its texts mean as times
 * is found here, for selection by time and for arrays. Both may differ: the
 * coder is free to take 06/01/2025 for the 6th of January.
 */
#ifndef QRES_MOMENT_H
#define QRES_MOMENT_H

#include "table.h"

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
/* Whether a text begins as the format says; *rest is what follows. */
bool qres_moment_take(const char *format, struct qres_cell cell,
                      struct qres_cell *rest);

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

#endif
