/*
 * shortlist.h: a quick preselection of neighbours in a large network.
 *
 * Module: analysis/watch. Comparing every pair of sensors exactly takes too
 * long, so a sample of hours selects the candidates that are worth it.
 */
#ifndef QRES_SHORTLIST_H
#define QRES_SHORTLIST_H

#include "watcher.h"

#define SHORTLIST_COUNT 32

struct shortlist {
    const struct watcher *watcher;
    size_t width;     /* the number of sensors, rounded up */
    float *values;    /* [2][block][hour][lane] linear, then logarithmic */
    float *weights;   /* [block][hour][lane] 1 for a reading, else 0 */
    float *distances; /* [width] the result of shortlist_measure */
};

/* Returns 0 or QRES_E_MEMORY; close the list in any case. */
int shortlist_open(struct shortlist *list, const struct watcher *watcher);
void shortlist_close(struct shortlist *list);

/*
 * Estimates how far each sensor is from `own` in the first `hours` in which
 * that has readings: the mean absolute deviation of their difference, or
 * FLT_MAX if they have too few of these hours in common.
 */
void shortlist_measure(struct shortlist *list, size_t own, size_t hours);

#endif
