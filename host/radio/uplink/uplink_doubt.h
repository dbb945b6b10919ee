/*
 * uplink_doubt.h: bounds the error of timestamps, and reports doubtful rows.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.4.
 */
#ifndef QRES_UPLINK_DOUBT_H
#define QRES_UPLINK_DOUBT_H

#include "uplink_timeline.h"

/* The doubtful rows of a device that are not reported yet. */
struct uplink_doubts {
    const struct uplink_receiver *receiver;
    struct uplink_device *device;
    struct uplink_doubt range;
};

/*
 * The error that a decision leaves possible for the frame at `index` of the
 * boot, if its last row gets the time `last_ns`.
 */
double uplink_doubt_bound(const struct uplink_pending *pending,
                          const struct uplink_decision *decision, size_t index,
                          int64_t last_ns);

/*
 * Notes the uncertainty of a placed frame that has just been stored, and raises
 * that of the earlier frames that it calls into question.
 */
void uplink_doubt_note(struct uplink_doubts *doubts, size_t index,
                       double uncertainty_ns);

/* After the frames of a decision are stored. */
void uplink_doubt_note_jump(struct uplink_doubts *doubts,
                            const struct uplink_pending *pending,
                            const struct uplink_decision *decision);

void uplink_doubt_report(struct uplink_doubts *doubts);

#endif
