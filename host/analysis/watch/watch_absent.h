/*
 * watch_absent.h: numbers that stand for a missing value, such as -9999.
 *
 * Host room: watch.
 */
#ifndef QRES_WATCH_ABSENT_H
#define QRES_WATCH_ABSENT_H

#include <stdbool.h>
#include <stddef.h>

/* The two least and the two largest values of a column; zeroed at first. */
struct absent {
    double low;
    double next_low;
    double next_high;
    double high;
    size_t lows; /* how often the least came */
    size_t highs;
    size_t values; /* different ones, up to 2 */
    bool has_low;  /* the least stands for a missing value */
    bool has_high;
};

void absent_look(struct absent *absent, const double *values, size_t count);
/*
 * A number that came several times and is further from the others than these
 * are from each other is none. If it is that in one column of a table, it is
 * in all where nothing lies beyond it.
 */
void absent_decide(struct absent *columns, size_t count);
bool absent_is(const struct absent *absent, double value);

#endif
