/*
 * uplink_row_times.h: the timestamps of the rows of one frame.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4 and 7.5.
 */
#ifndef QRES_UPLINK_ROW_TIMES_H
#define QRES_UPLINK_ROW_TIMES_H

#include "uplink_timeline.h"

struct uplink_row_times {
    double uncertainty_ns;
    int64_t times_ns[UPLINK_ROW_COUNT_MAX]; /* [the frame's count] */
};

/*
 * Times the rows between two lines: `before` goes through an earlier row, or
 * is NULL, and `after` normally goes through a later one.
 */
void uplink_row_times_between(const struct uplink_entry *frame,
                              const struct uplink_line *before,
                              struct uplink_line after,
                              struct uplink_row_times *out);

/* Times the rows by their clock column; false if it has no plausible value. */
bool uplink_row_times_from_clock(const struct uplink_entry *frame,
                                 const struct uplink_schema *schema,
                                 const struct uplink_rows *rows,
                                 struct uplink_row_times *out);

/*
 * Makes the times of the placed frame at `index` distinct from those of the
 * stored rows, and rounds them. Returns false if no time is left for the rows.
 */
bool uplink_row_times_fit(const struct uplink_device *device, size_t index,
                          double period_ns, struct uplink_row_times *times);

#endif
