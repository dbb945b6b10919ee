/*
 * submission_record.h: remembers a member's last submission across restarts.
 *
 * Module: swarm/history. Spec: spec/model_history.md 3.
 */
#ifndef QRES_HOST_SUBMISSION_RECORD_H
#define QRES_HOST_SUBMISSION_RECORD_H

#include "swarm_model.h"

/* The values are stored. */
enum submission_outcome {
    OUTCOME_NONE,     /* there is no submission that a client could repeat */
    OUTCOME_OPEN,     /* the checked model does not include it */
    OUTCOME_INCLUDED, /* in the checked model */
    OUTCOME_UNKNOWN,
    OUTCOME_EXPIRED,
    OUTCOME_COUNT
};

struct submission_record {
    uint8_t fingerprint[QRES_BLAKE3_SIZE];
    uint32_t first_step;      /* in which it could be sent */
    uint32_t checked_height;  /* of the last result that was examined */
    uint32_t checked_results; /* its applied steps plus evaluations */
    enum qres_submission_kind kind;
    enum submission_outcome outcome;
};

enum { SUBMISSION_RECORD_SIZE = 56 };

void submission_record_encode(const struct submission_record *record,
                              uint8_t out[SUBMISSION_RECORD_SIZE]);
/* Returns false, with `record` unchanged, if the bytes are invalid. */
bool submission_record_decode(struct submission_record *record,
                              const uint8_t in[SUBMISSION_RECORD_SIZE]);

/* Sets the outcome as of a model. */
void submission_record_settle(struct submission_record *record,
                              const struct swarm_model *model,
                              enum submission_outcome outcome);

/* Whether the member has yet to fetch the checked model again. */
bool submission_record_is_ahead(const struct submission_record *record,
                                const struct swarm_model *model);

/*
 * Examines a model for an open submission that the member no longer sends.
 *
 *   author        in  the member's node number
 *   expiry_steps  in  age from which the swarm's progress outdates it
 */
void submission_record_follow(struct submission_record *record,
                              const struct swarm_model *model, uint64_t author,
                              uint32_t expiry_steps);

#endif
