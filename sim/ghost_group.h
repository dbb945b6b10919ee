/*
 * ghost_group.h: one masked round of one group, with those who vanish or lie.
 *
 * Simulator. Needs libsodium. The machines are those of host/swarm/masking.
 */
#ifndef SIM_GHOST_GROUP_H
#define SIM_GHOST_GROUP_H

#include "mask_aggregator.h"
#include "mask_member.h"
#include "signer.h"
#include "swarm_proof.h"
#include "world.h"

/* What members do before they vanish, or all of it. */
enum ghost_step { GHOST_KEYS, GHOST_UPLOAD, GHOST_ANSWER, GHOST_STEPS };

/* Who vanishes in a round, and what is a lie in it. */
struct ghost_plan {
    uint32_t vanishing; /* by position */
    uint32_t barred;    /* who owe a proof of an earlier round */
    enum ghost_step before;
    uint32_t lie; /* index in ghost_lies; 0: none */
    uint8_t liar;
};

struct ghost_lie {
    const char *name;
    uint8_t type;         /* of the message that is changed */
    uint8_t is_traceable; /* 1: somebody can tell who it was */
    uint8_t is_fatal;     /* 1: there is no sum then */
    uint8_t costs;        /* messages or shares that are missing by it */
    uint8_t is_left_out;  /* 1: the liar's update is not in the sum */
    uint8_t is_second;    /* 1: it goes out behind the honest message */
};
extern const struct ghost_lie ghost_lies[];
extern const uint32_t ghost_lie_count; /* the next one is told in audits only */

/* Bytes of a message that was sent, as they go to `to`. */
struct ghost_message {
    const struct mask_round *round;
    uint8_t *bytes;
    size_t size;
    uint8_t to;
};

/* Changes a message; its sender then signs it anew. */
void ghost_lie_tell(uint32_t lie, struct ghost_message *message);

struct ghost_host {
    struct ghost_group *group;
    struct sim_signer signer;
    struct mask_ports ports;
    struct mask_member member;
    struct mask_mark mark; /* on its disk, from round to round */
    uint8_t position;
    uint8_t is_here;
    uint8_t has_sum;
    uint8_t count; /* updates in it */
    int32_t sums[MASK_MODEL_DIMENSION_MAX];
    enum mask_reason reason;
    uint32_t blamed;     /* members, for whatever */
    uint64_t sent_bytes; /* with what each datagram takes */
    size_t size;         /* of what it says in this step; 0: nothing */
    uint8_t said[MASK_KEYS_SIZE(MASK_GROUP_MAX)];
};

struct ghost_group {
    const struct sim_scenario *scenario;
    const struct generators *generators;
    struct mask_round round;
    struct mask_round lax; /* as the liar has it who takes a step too long */
    struct ghost_plan plan;
    struct ghost_host hosts[MASK_GROUP_MAX];
    /* The aggregator's second machine, whose bytes count apart. */
    struct ghost_host collector;
    struct mask_aggregator aggregator;
    int32_t values[MASK_GROUP_MAX][MASK_MODEL_DIMENSION_MAX];
    struct sim_tally tally;
    uint64_t refused;        /* messages that changed nothing */
    struct qres_blake3 hash; /* of all that is said */
    uint8_t changed[MASK_MESSAGE_MAX];
    uint8_t manifest[MASK_MESSAGE_MAX]; /* the aggregator's last one */
    uint8_t result[MASK_RESULT_SIZE(MASK_MODEL_DIMENSION_MAX)];
    size_t manifest_size;
    size_t result_size;
};

/*
 * Plays a round. `round`, `plan`, `values` and the hosts' signers and marks are
 * there; the rest of the hosts is what came of it.
 */
void ghost_group_run(struct ghost_group *group);
/* Counts a message that a host sent. */
void ghost_count_bytes(struct ghost_host *host, const uint8_t *bytes,
                       size_t size);
/* What a host drew its secrets of this round from. */
void ghost_fresh(const struct ghost_group *group, uint8_t position,
                 uint8_t fresh[32]);

#endif
