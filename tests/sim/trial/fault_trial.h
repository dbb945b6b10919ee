/*
 * fault_trial.h: runs a committee swarm through a list of faults, and audits
 * its models.
 *
 * Tests. Spec: spec/committee.md 4.
 *
 * Unlike the scenarios of committee_swarm.h, a trial has no Noise links and no
 * attackers. It is cheap enough to run a thousand seeds. Times are in ticks of
 * 1/128 step, and sets of members have one bit per member.
 */
#ifndef SIM_FAULT_TRIAL_H
#define SIM_FAULT_TRIAL_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "internal/committee_masks.h"

enum { TRIAL_STEP = 128, TRIAL_MEMBERS_MAX = 16, TRIAL_FAULTS_MAX = 32 };

enum trial_policy {
    TRIAL_RELEASED, /* that of release 0.5 */
    TRIAL_TRUSTING,
    TRIAL_UNTRUSTING,
    TRIAL_POLICY_COUNT
};

enum trial_fault_kind {
    /* These affect the datagrams from `members` to `others`. */
    TRIAL_LOSS,       /* `amount` percent are lost */
    TRIAL_LARGE_LOSS, /* those above `amount` bytes are lost */
    TRIAL_DELAY,      /* by `amount` ticks */
    TRIAL_RATE,       /* they share `amount` bytes per step */
    /* These affect `members`. */
    TRIAL_CLOCK,   /* is `amount` ticks ahead */
    TRIAL_CRASH,   /* they start again at the end */
    TRIAL_WIPE,    /* the same, without their stored state */
    TRIAL_REPLACE, /* `others` have the revocation at once, the rest later */
    TRIAL_FAULT_COUNT
};

struct trial_fault {
    enum trial_fault_kind kind;
    uint32_t members;
    uint32_t others;
    uint32_t start;
    uint32_t end;
    int32_t amount;
};

/* The options of an extended policy. Zeros select the policy without them. */
struct trial_extension {
    bool is_on; /* trainers also abstain, evaluate and hang */
    bool has_early_steps;
    bool is_exact;
    uint32_t deadline_s;
    uint32_t over_budget; /* members, from hang_start to hang_end */
    uint32_t hanging;     /* members whose trainer does nothing in that time */
    uint32_t hang_start;
    uint32_t hang_end;
};

enum trial_training {
    TRIAL_RANDOM,
    TRIAL_DETERMINISTIC, /* the same model gives the same change */
    TRIAL_CLOSED_FORM,   /* a change is a fixed optimum minus the model */
    TRIAL_TRAINING_COUNT
};

/* Masked groups, which require a trusting, extended policy. */
struct trial_groups {
    uint32_t count; /* 0: no masks. Member i is in group i % count */
    enum trial_training training;
    uint32_t uncounted;  /* members that report no examples */
    uint32_t save_ticks; /* by which the saved state lags */
    /*
     * Adds duplicates, restarts, failed steps, zeros, retraining, abstentions
     * and evaluations, and examines the members' views.
     */
    bool is_erratic;
    bool has_known_leaks; /* those of spec/masked_groups.md 7 */
};

struct trial_plan {
    uint32_t seed;
    enum trial_policy policy;
    uint32_t members;
    uint32_t seats;        /* held by the first members */
    uint32_t coefficients; /* at least one per change */
    uint32_t datagram_size;
    uint32_t queue_size; /* bytes at a TRIAL_RATE; 0: those of half a step */
    uint32_t training[TRIAL_MEMBERS_MAX]; /* ticks for one change */
    uint32_t recovery; /* each member must contribute after this time */
    uint32_t end;
    struct trial_extension extension;
    struct trial_groups groups;
    uint32_t fault_count;
    struct trial_fault faults[TRIAL_FAULTS_MAX];
};

enum trial_violation {
    TRIAL_COUNTED_TWICE, /* a change, in the ancestry of one model */
    TRIAL_COUNTED_LATE,  /* after its withdrawal or age limit */
    TRIAL_FALSE_RECEIPT, /* a change is reported as included, and is not */
    TRIAL_SILENT_DISCARD,
    TRIAL_TWO_RESULTS,      /* of one step */
    TRIAL_FORK,             /* in a trusting swarm */
    TRIAL_FROM_ZERO,        /* training began again beside a trained model */
    TRIAL_STALL,            /* a member did not contribute after the recovery */
    TRIAL_WRONG_EVALUATION, /* it changed the model, or is of another one */
    TRIAL_WRONG_UPLOAD,     /* it is not the weighted change plus the pads */
    TRIAL_WRONG_MEAN,
    TRIAL_FALSE_FAULT, /* a wrong key or a corrupt upload was reported */
    TRIAL_EXPOSED,     /* a secret, pad or unmasked change was sent or stored */
    TRIAL_VIOLATION_COUNT
};

/* The most that a view determines about the changes of one other member. */
enum trial_leak { TRIAL_LEAK_NONE, TRIAL_LEAK_FUNCTION, TRIAL_LEAK_CHANGE };

struct trial_outcome {
    uint32_t violations; /* one bit per enum trial_violation */
    uint32_t models;
    uint32_t evaluations; /* among the models */
    uint32_t discards;
    uint32_t counted[TRIAL_MEMBERS_MAX]; /* changes of each member */
    uint32_t leak;           /* enum trial_leak, to any one member */
    uint32_t collusion_leak; /* to member 0 and its first mate together */
    uint64_t sent_bytes;
};

/* Draws a swarm and its faults. Consecutive seeds alternate the policies. */
void sim_trial_draw(uint32_t seed, struct trial_plan *plan);

/* The same for masked groups. Consecutive seeds alternate the training. */
void sim_trial_draw_masked(uint32_t seed, struct trial_plan *plan);

struct mate_place sim_trial_place(const struct trial_plan *plan,
                                  uint32_t member);

/* Adds a network fault in both directions. */
void sim_trial_add_mutual(struct trial_plan *plan, struct trial_fault fault);

void sim_trial_print(const struct trial_plan *plan, FILE *out);
void sim_trial_print_violations(uint32_t seed, uint32_t violations, FILE *out);

/* Returns 0 or QRES_E_MEMORY. Events go to `trace` unless it is NULL. */
int sim_trial_run(const struct trial_plan *plan, FILE *trace,
                  struct trial_outcome *outcome);

#endif
