/*
 * uplink_arrival.h: compares the row numbers of frames with their arrival.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.1.
 */
#ifndef QRES_UPLINK_ARRIVAL_H
#define QRES_UPLINK_ARRIVAL_H

#include "uplink_boot.h"

#define UPLINK_DELAY_FRAMES_MAX 16 /* by which a link may reorder a frame */
#define UPLINK_GAP_FRAMES_MAX   4  /* between two frames that are near */

/* How two frames without a position confirm each other. */
enum uplink_relation { UPLINK_UNRELATED, UPLINK_ADJACENT, UPLINK_ON_TIME };

/* Whether it has row 0, as far as its row number tells. */
static inline bool uplink_is_first_frame(const struct uplink_entry *entry) {
    return entry->number == 0;
}

/* Whether it is certain to be a frame of its schema. */
static inline bool uplink_is_confirmed(const struct uplink_entry *entry) {
    return uplink_has(entry, UPLINK_PAIRED) ||
           ((uplink_has(entry, UPLINK_MARKED) ||
             (uplink_has(entry, UPLINK_VERIFIED) &&
              uplink_is_first_frame(entry))) &&
            !uplink_has(entry, UPLINK_ECHO));
}

/* Finds the position that agrees with its arrival time, if that is evidence. */
bool uplink_fit_on_time(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit);

/* The latest time at which the boot of a frame can have begun. */
double uplink_latest_start_ns(const struct uplink_entry *entry,
                              double period_ns);

/* The first or last frame with a meaningful arrival time, if there is one. */
const struct uplink_entry *uplink_timed_edge(const struct uplink_boot *boot,
                                             bool is_last);

/* When a boot's last frame was sent, allowing for delay of the last frames. */
double uplink_sent_tail_ns(const struct uplink_boot *boot);

/* False for a file or backlog, whose arrival times mean nothing. */
bool uplink_has_times(const struct uplink_schema *schema,
                      const struct uplink_list *placed, size_t end);

/* Later than its position predicts, but by no more than a link reorders. */
bool uplink_fit_delayed(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit);

/* Whether both begin a boot, with time for all rows of the later one. */
bool uplink_is_next_wake(const struct uplink_schema *schema,
                         const struct uplink_entry *earlier,
                         const struct uplink_entry *later);

/* Uses the `slot` of `first` as scratch memory. */
enum uplink_relation uplink_relate(const struct uplink_schema *schema,
                                   double period_ns, struct uplink_entry *first,
                                   const struct uplink_entry *second,
                                   bool has_doubts);

/* The rows between two frames by their numbers; negative if none can be. */
int64_t uplink_gap_between(const struct uplink_entry *earlier,
                           const struct uplink_entry *later);

#endif
