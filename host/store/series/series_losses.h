/*
 * series_losses.h: the rows that a read of a stream would lack.
 *
 * Module: store/series. Spec: spec/damage.md 5.
 */
#ifndef QRES_HOST_SERIES_LOSSES_H
#define QRES_HOST_SERIES_LOSSES_H

#include "damage_report.h"
#include "series_snapshot.h"

/* The search for the days of a range. */
struct loss_search loss_search_of(const char *state, const char *stream,
                                  struct ns_range range);
/* Appends the missing segments of `list`. */
int segment_list_report(const struct segment_list *list,
                        const struct loss_search *search,
                        struct damage_list *found);
/*
 * Appends all losses that are known before rows are read, including the damage
 * of the snapshot. Fails if a file is unreadable for another reason.
 */
int series_losses_list(const struct series_snapshot *snapshot,
                       const struct loss_search *search,
                       struct damage_list *found, struct fault *fault);
/* Fails if a stream has such a loss on a day of the range. */
int series_losses_refuse(const char *state, const char *stream,
                         struct ns_range range, struct fault *fault);

#endif
