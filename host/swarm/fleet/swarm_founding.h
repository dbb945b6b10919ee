/*
 * swarm_founding.h: a new swarm: its authority, its rules, a file a machine.
 *
 * Module: swarm/fleet. Spec: spec/protocol.md 1 and 2, spec/join_file.md.
 */
#ifndef SWARM_FOUNDING_H
#define SWARM_FOUNDING_H

#include "fault.h"
#include "join_file.h"
#include "traffic_model.h"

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
    SWARM_STEP_MAX_S = 365 * 86400,
    SWARM_HOUR_S = 3600, /* neighbours speak each hour, or after some */
    SWARM_KINDS = 16
};

#define SWARM_PUBLISHERS_ALL UINT32_MAX

struct swarm_founding {
    const char *name;  /* also of its folder, which is made */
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
    uint8_t contact_count;
    struct qres_address contacts[JOIN_CONTACTS];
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
    struct traffic_masks masks; /* of its roster, if it is masked */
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

#endif
