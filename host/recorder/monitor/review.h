/*
 * review.h: which column left its neighbours, judged by the last weeks.
 *
 * Module: recorder/monitor. It runs in a process of its own, which ends when
 * that is said: what it needs for weeks of hours is no memory of the recorder.
 */
#ifndef QRESD_REVIEW_H
#define QRESD_REVIEW_H

#include "settings.h"

/*
 * Prints a line for each event that lasts, and for each that has ended since
 * the last review, which STATE/watched/STREAM tells:
 *
 *     new suspect oven: temp_c reads 2.60 too high since 2026-12-01 05:00 UTC
 *     old missing hut: ...
 *     end healthy oven: temp_c is as its neighbours again
 *
 * It covers the configured streams and all streams with series in `state`.
 */
int review(const struct settings *settings, const char *state);

#endif
