/*
 * planner_replay.h: sends rows through the real sender, link and receiver.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5 and 7.
 *
 * A real sensor does not stop, so the rows continue backwards and forwards
 * until parity covers the last of them. That continuation is not counted.
 */
#ifndef QRES_PLANNER_REPLAY_H
#define QRES_PLANNER_REPLAY_H

#include "planner_radio.h"

struct planner_replay {
    const struct uplink_schema *schema;
    const struct planner_rows *rows;
    ARRAY(struct recorded_frame) frames;
    size_t frame_count; /* that are counted */
    size_t row_count;   /* that are counted */
    size_t sent_count;  /* of these; the sender dropped the others */
    unsigned ring_needed;
};

/*
 * Records the frames of the sender. `schema` and `rows` must outlive the
 * replay. Returns 0 or QRES_E_MEMORY; free the replay in either case.
 */
int planner_replay_record(struct planner_replay *replay,
                          const struct uplink_schema *schema,
                          const struct planner_rows *rows,
                          const struct planner_firmware *firmware);
void planner_replay_free(struct planner_replay *replay);

struct planner_cost planner_replay_cost(const struct planner_replay *replay,
                                        unsigned spreading_factor);

/* Totals over any number of trials; zeroed at first. */
struct planner_tally {
    uint64_t rows;
    uint64_t delivered_rows;
    uint64_t wrong_rows; /* with other values or another time, or repeated */
    uint64_t delay_sum;  /* in periods */
    uint64_t delay_max;
};

/* Adds one trial with a new receiver. Returns 0 or an error of the receiver. */
int planner_replay_deliver(const struct planner_replay *replay,
                           struct planner_link *link,
                           struct planner_tally *tally, struct fault *fault);

#endif
