/*
 * trial_audit.h: checks the models of a trial by their coefficients.
 *
 * Tests. Spec: spec/committee.md 4.
 *
 * Change i moves only coefficient i, and there is no momentum. A model's
 * coefficients therefore show which changes it contains, whatever the protocol
 * lists. Its parent is the model that its first voter held. Masked groups have
 * other changes, which trial_masks.h follows.
 */
#ifndef SIM_TRIAL_AUDIT_H
#define SIM_TRIAL_AUDIT_H

#include "base_collections.h"
#include "qres/committee.h"
#include "fault_trial.h"

struct audit_change {
    uint32_t author;
    uint32_t submitted; /* tick */
    uint32_t deadline;  /* last tick for a first vote on it */
    uint32_t depth;     /* of its author's model at the submission */
    /* Only with masked groups: */
    uint32_t base;     /* the applied step from which it was trained */
    uint32_t height;   /* the sent_height of a retry */
    uint32_t erasures; /* of its author's state until then */
    uint32_t examples;
    uint32_t symbol;
    uint64_t seed; /* of its values; 0: zeros */
};

struct audit_model {
    uint8_t digest[QRES_BLAKE3_SIZE];
    int32_t *coefficients; /* NULL until a member adopts it */
    uint32_t parent;       /* index */
    uint32_t proposed;     /* tick */
    uint32_t step;
    uint32_t depth;                      /* its number of ancestors */
    uint32_t changes[TRIAL_MEMBERS_MAX]; /* that its masked groups count */
    uint32_t change_count;
    bool has_child;
};

/* Models are identified by their index. The initial model has index 0. */
struct trial_audit {
    const struct trial_plan *plan;
    struct trial_masks *masks; /* NULL without masked groups */
    ARRAY(struct audit_change) changes;
    ARRAY(struct audit_model) models;
    struct trial_outcome outcome;
    uint32_t recovered; /* members that have contributed since the recovery */
    bool may_fork;
    bool is_incomplete; /* out of memory */
};

void sim_audit_open(struct trial_audit *audit, const struct trial_plan *plan);
void sim_audit_close(struct trial_audit *audit);

void sim_audit_require(struct trial_audit *audit, bool condition,
                       enum trial_violation violation);

/* Records that the holder of model `held` signed a digest. */
void sim_audit_vote(struct trial_audit *audit, const uint8_t *digest,
                    uint32_t held, uint32_t tick);

/* Checks that a new model may count a change. */
void sim_audit_count(struct trial_audit *audit, const struct audit_model *model,
                     uint32_t index, bool is_repeated);

/* Whether a model or one of its ancestors counts a masked change. */
bool sim_audit_has_counted(const struct trial_audit *audit, uint32_t model,
                           uint32_t change);

/* Returns the index of a member's model, and checks it if it is new. */
uint32_t sim_audit_model(struct trial_audit *audit,
                         const struct qres_committee *member);

/* Checks that a member may go from one model to another. */
void sim_audit_adoption(struct trial_audit *audit, uint32_t from, uint32_t to,
                        bool is_discard_reported);

/* Returns the value that members report when they evaluate such a model. */
uint64_t sim_audit_metric(uint32_t depth);

#endif
