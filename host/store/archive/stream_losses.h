/*
 * stream_losses.h: the rows that a query of a stream cannot find any more.
 *
 * Module: store/archive. Spec: spec/damage.md 5.
 */
#ifndef QRES_STREAM_LOSSES_H
#define QRES_STREAM_LOSSES_H

#include "damage_report.h"
#include "series_snapshot.h"

/* Appends the missing segments of `list` and day files that overlap a range. */
int stream_losses_missing(const char *state, const char *stream,
                          const struct segment_list *list,
                          struct ns_range range, struct damage_list *found);
/* The same, and the losses that were not accepted. `series` may be NULL. */
int stream_losses_find(const char *state, const char *stream,
                       const struct series_snapshot *series,
                       struct ns_range range, struct damage_list *found);

#endif
