/*
 * telemetry_trial.h: both ends of a stream, and a link that loses frames.
 *
 * Module: radio/telemetry. Each row the sender pushes it, both ends exchange
 * frames twice at most, and the receiver's clock says that the row was due.
 */
#ifndef QRES_HOST_TELEMETRY_TRIAL_H
#define QRES_HOST_TELEMETRY_TRIAL_H

#include "telemetry.h"

#define TRIAL_STATUSES 4 /* of enum qres_status */

/* Filled in are link, set and ends; the rest is 0. */
struct telemetry_trial {
    const struct telemetry_link *link;
    const struct sample_set *set;
    struct telemetry_ends ends;

    uint64_t frames;
    uint64_t frame_bytes;
    uint64_t asks;
    uint64_t ask_bytes;
    uint64_t lost;     /* of both */
    uint64_t recovery; /* rows from the last loss until all was known again;
                          0: none was lost, or it never was */
    uint64_t samples[TRIAL_STATUSES];    /* as known at last */
    uint64_t regimes[QRES_REGIME_COUNT]; /* rows of the sender in each */
    uint64_t still;     /* samples of columns that stand still too long */
    double worst;       /* error of what is confirmed or exact */
    double worst_share; /* of its bound */
    uint64_t broken;    /* samples beyond their bound, or not exact */
    bool ends_agree;    /* on the shared model */
};

/*
 * Sends all rows of the set. The link loses a share of the frames from 0 to 1,
 * chosen by the seed; in the last two heartbeats it loses none. The result is
 * 0 or QRES_E_MEMORY.
 */
int telemetry_trial_run(struct telemetry_trial *trial, double loss,
                        uint64_t seed, struct fault *fault);

#endif
