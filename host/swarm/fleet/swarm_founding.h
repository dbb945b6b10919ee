/*
 * swarm_founding.h: creates a swarm and its roster.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_FOUNDING_H
#define QRES_HOST_SWARM_FOUNDING_H

#include <stdbool.h>
#include <stdint.h>

#include "internal/committee_masks.h"
#include "join_file.h"
#include "swarm_privacy.h"
#include "traffic_model.h"

/* ==== Roster creation (roster_founding.c) ================================= */

/* Who takes part in the masked rounds of a swarm. Spec: spec/masking.md 2. */

enum { ROSTER_PERIOD_S = 86400, ROSTER_PERIOD_MIN_S = 4, ROSTER_GROUP = 17 };

struct roster_founding {
    const char *folder; /* of swarm_found() */
    uint32_t period_s;  /* length of a masked round; 0: ROSTER_PERIOD_S, or
 the step of a committee swarm */
    uint16_t share;     /* of 256 updates are proved on demand; 0: each comes
                           with its proof */
    /* Of shared noise. A field that is 0 keeps the value of the previous
     * roster, or has its default; the default epsilon is none. */
    struct privacy_terms noise;
    bool removes_noise; /* or confirms that a first roster has none */
    uint8_t most; /* members of a group; 0: the same rule as for `noise` */
};

/* What came of it. */
struct roster_summary {
    bool binds_parent; /* the swarm has transition proofs */
    uint32_t period_s;
    uint16_t members;
    uint16_t groups;
    uint16_t least;             /* members of the smallest group */
    struct privacy_fleet fleet; /* its epsilon is 0 without shared noise */
};

/*
 * Makes FOLDER/masked.roster, or a new one in its place. Members are the
 * machines whose join files are there, and those of the roster before whose
 * files are not; without who is revoked or replaced. Returns 0, or an error
 * with `fault`; then the old one stays.
 */
QRES_MUST_CHECK int roster_found(const struct roster_founding *founding,
                                 struct roster_summary *summary,
                                 struct fault *fault);

/* ==== Swarm creation (swarm_founding.c) =================================== */

/*
 * A new swarm: its authority, its rules, a file a machine. Spec:
 * spec/protocol.md 1 and 2, spec/join_file.md.
 */

enum swarm_network { SWARM_WIFI, SWARM_RADIO, SWARM_BAD, SWARM_RELIABLE };

enum swarm_aggregation {
    SWARM_AGGREGATION_DEFAULT, /* clipped for a vector, otherwise trimmed */
    SWARM_AGGREGATION_TRIMMED,
    SWARM_AGGREGATION_CLIPPED,
    SWARM_AGGREGATION_MEAN
};

enum {
    SWARM_NODES_MAX = 1000,
    SWARM_ALL_NODES_MAX = 2 * QRES_SPEAKERS_MAX, /* if all publish */
    SWARM_PERIOD_S = 5,
    SWARM_STEP_S = 10, /* default round of a committee swarm */
    SWARM_NETWORK_STEP_MIN_US = 1000000, /* less suits only one machine */
    SWARM_STEP_MAX_S = 365 * 86400,
    SWARM_HOUR_S = 3600, /* neighbours speak each hour, or after some */
    SWARM_KINDS = 16,
    SWARM_GROUP_SIZE = 5, /* by default, unless the swarm is smaller */
    SWARM_GROUP_MAX = (GROUP_SIZE_MAX + 1) / 2 /* leaves room for a remainder */
};

#define SWARM_MODEL_NAME     "initial.npz"
#define SWARM_PUBLISHERS_ALL UINT32_MAX

struct swarm_founding {
    const char *name;  /* path of its new directory, which names it */
    uint32_t nodes;    /* 1..SWARM_NODES_MAX */
    uint32_t network;  /* enum swarm_network: what its links lose */
    uint32_t period_s; /* length of a round, 1 or more; 0: SWARM_PERIOD_S, or
                          SWARM_HOUR_S */
    uint64_t start_us; /* of round 0, microseconds since 1970; neighbours begin
                          with the hour in which that is */
    uint64_t validity_s;  /* of the certificates; 0: ISSUER_VALIDITY_S */
    uint8_t column_count; /* not 0: a neighbourhood, of 3 to 16 nodes */
    struct join_column columns[JOIN_COLUMNS];
    /*
     * Machines whose sensors are of one kind: the first ones, the next ones.
     * Their members judge each other's weights. 0 ends the list. If it is
     * empty, all nodes have the kind QRES_KIND_UNSPECIFIED.
     */
    uint32_t kinds[SWARM_KINDS];
    struct contact_list contacts;
    uint32_t length;      /* weights of a vector swarm; 0: any other swarm */
    uint32_t norm;        /* limit on their L2 norm, Q16.16; 0: the default */
    uint32_t aggregation; /* enum swarm_aggregation */
    bool no_freshness;    /* old updates weigh as much as new ones */
    bool is_forecast;     /* the vector holds forecast weights */
    bool is_masked;       /* secure aggregation with transition proofs */
    bool short_storms;    /* members in a storm publish in Q8.8 */
    /*
     * Updates per round of the built-in model: 1 to QRES_SPEAKERS_MAX, or
     * SWARM_PUBLISHERS_ALL; 0: the default.
     */
    uint32_t publishers;
    /*
     * With coefficients, this is a committee swarm, to which `network` and the
     * fields from `length` to `publishers`, except `is_masked`, do not apply.
     */
    struct qres_training training;
    struct join_privacy privacy;
    struct traffic_masks masks; /* of its roster or its groups */
    size_t packed_size; /* of a model under an exact policy; otherwise 0 */
    uint32_t groups;    /* their number, with QRES_MASKED_BITS; otherwise 0 */
    /*
     * With seats, the policy is chained, only that many of the nodes aggregate,
     * and step_us replaces period_s.
     */
    uint32_t seats;
    uint64_t step_us;
    /* With metrics, it is also extended, and the next two fields apply. */
    uint32_t metrics; /* per update, up to QRES_METRICS_MAX */
    bool has_early_steps;
    struct qres_policy_limits limits;
    const uint8_t *model; /* the contents of SWARM_MODEL_NAME, or NULL */
    size_t model_size;
};

/*
 * Computes the policy that swarm_found() signs, without its authority and
 * identifier. Returns 0, or QRES_E_RANGE if no such swarm is possible.
 */
QRES_MUST_CHECK int swarm_founding_policy(const struct swarm_founding *founding,
                                          struct qres_swarm_policy *policy);

/*
 * The number of nodes for which swarm_founding_policy() made `policy`. It
 * exceeds policy->fleet if more than 64 nodes publish in every round.
 */
uint32_t swarm_policy_nodes(const struct qres_swarm_policy *policy);

/* The default step of a committee swarm, which leaves time for norm proofs. */
uint32_t swarm_default_step_s(const struct qres_training *training);

/* Returns the place of a founder in a swarm with masked groups. */
struct mate_place swarm_founding_place(const struct swarm_founding *founding,
                                       uint32_t number);

/* Digits of a machine's number in the names of files, 2 or more. */
int swarm_founding_digits(uint32_t nodes);

/*
 * Makes NAME/authority.key, NAME/node-01.join and on, and their records
 * (issuer.h). Returns 0, or an error with `fault`; then there is nothing.
 * QRES_E_EXISTS: NAME is there.
 */
QRES_MUST_CHECK int swarm_found(const struct swarm_founding *founding,
                                struct fault *fault);
/* Deletes the files that swarm_found() has just created. */
void swarm_founding_undo(const struct swarm_founding *founding);

/* ==== Swarm budget (swarm_budget.c) ======================================= */

/* Fits a new swarm to a limit on its daily traffic. */

/* The share of swarms that have their first model within the stated time. */
#define SWARM_CONFIDENCE 0.99

/*
 * Chooses the round length and the number of publishers that give the earliest
 * first model while each node sends at most `daily_bytes` (traffic_model.h). A
 * committee swarm gets the shortest step with which each node's mean over a
 * rotation is within the budget.
 *
 *   founding  in, out  period_s, publishers and start_us are replaced
 *   smallest  out      the smallest budget that this swarm can meet
 *
 * Returns 0, or QRES_E_RANGE if `daily_bytes` is smaller; then `founding` is
 * unchanged.
 */
QRES_MUST_CHECK int swarm_fit_budget(struct swarm_founding *founding,
                                     uint64_t daily_bytes, uint64_t *smallest);

#endif
