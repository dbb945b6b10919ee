/*
 * log_gaps.h: finds rows that have left the log and are in no segment.
 *
 * Module: store/archive. Spec: spec/damage.md 3.
 */
#ifndef QRES_LOG_GAPS_H
#define QRES_LOG_GAPS_H

#include "damage_report.h"

/*
 * Appends a report for each stream with a gap. If it `settles` them, it also
 * records each report and moves the stream's sequence past the gap.
 */
int log_gaps_find(const char *state, bool settles, struct damage_list *found,
                  struct fault *fault);

#endif
