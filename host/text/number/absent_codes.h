/*
 * absent_codes.h: error codes that stand for a missing value, such as -999.9.
 *
 * Module: text/number. Rules: spec/sensor_check.md 1, spec/inference.md 8.
 */
#ifndef QRES_HOST_ABSENT_CODES_H
#define QRES_HOST_ABSENT_CODES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ABSENT_EXTREME_COUNT 4 /* up to three codes, and one reading */

struct absent_extreme {
    double value;
    uint8_t count;     /* of occurrences, up to 2 */
    uint8_t run_count; /* of separate runs of them, up to 2 */
};

/* The lowest distinct values, in ascending order. */
struct absent_end {
    struct absent_extreme extremes[ABSENT_EXTREME_COUNT];
    uint8_t extreme_count;
    uint8_t code_count; /* the first so many extremes are codes */
};

/* The extremes of a column; zeroed at first. */
struct absent {
    struct absent_end ends[2]; /* of the values, and of their negations */
    double last;
};

/* Adds the column's next value. Ignores NaN and infinities. */
void absent_look(struct absent *absent, double value);
/*
 * Identifies the codes among the values seen so far. A code is further from
 * the readings than these are from each other. The code of one column also
 * counts in the others of its table, unless they have readings near it.
 */
void absent_decide(struct absent *columns, size_t count);
bool absent_is(const struct absent *absent, double value);
/*
 * Like absent_decide() for one column, but also accepts a usual code that is
 * nearer to the readings, or has none beside it.
 */
void absent_suspect(struct absent *column);

#endif
