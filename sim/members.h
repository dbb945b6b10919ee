/*
 * members.h: the shipped node on every host of a world.
 *
 * Simulator. Each host has its own keys, certificate, window, mind and list of
 * known certificates. Signatures are modelled or real (host/swarm/crypto):
 * nobody in the world can forge them.
 */
#ifndef SIM_MEMBERS_H
#define SIM_MEMBERS_H

#include "arrival.h"
#include "drift.h"
#include "qres/neighbourhood.h"
#include "wire.h"
#include "world.h"

#define SIM_FIRST_ROUND 100 /* the round at world time 0 */

/* Of how many first samples the cost is kept. */
#define SIM_EARLY_SAMPLES 50
#define SIM_FIRST_SAMPLES 500
enum sim_first { SIM_FIRST_EARLY, SIM_FIRST_ALL, SIM_FIRSTS };

/* What can be seen of a member. */
struct sim_face {
    uint8_t digest[8]; /* of the state that was asked for, its first bytes */
    uint64_t round;    /* by its clock */
    uint32_t cost;     /* bits a sample, Q8.8 */
    uint32_t calm_cost;
    uint32_t first_costs[SIM_FIRSTS]; /* mean of its first samples, Q8.8 */
    uint16_t authors;                 /* in that state; 0: it has none */
    uint8_t banned;                   /* authors that it holds proof against */
    uint8_t join;                     /* enum qres_join_state */
    uint8_t regime;                   /* enum qres_regime */
    uint8_t evolved;                  /* 1: a gene is in use */
    uint8_t attacks;                  /* 1: it is no honest one */
    uint8_t burdened;                 /* 1: a link's clock is wrong */
};

struct sim_members;

/* NULL if there is no memory. `scenario` must live on. */
struct sim_members *sim_members_open(const struct sim_scenario *scenario,
                                     uint32_t worker_count);
void sim_members_close(struct sim_members *members);
struct sim_program sim_members_program(struct sim_members *members);

/* QRES_E_MEMORY if there was not enough for a step; the run is void. */
int sim_members_result(const struct sim_members *members);

/* That all of them have in common. */
const struct qres_swarm_policy *
sim_members_policy(const struct sim_members *members);

/*
 * Between two runs of the world: a deed of the kind LIARS is done. Returns 0 or
 * QRES_E_MEMORY.
 */
QRES_MUST_CHECK int sim_members_act(struct sim_members *members,
                                    const struct sim_deed *deed);

/* Between two runs of the world only. */
void sim_members_look(struct sim_members *members, uint32_t host,
                      uint64_t round, struct sim_face *face);
/* The same by what the node itself has computed, 20 times as fast. */
void sim_members_glance(const struct sim_members *members, uint32_t host,
                        uint64_t round, struct sim_face *face);
/* Whether `host` holds proof that `author` said two things. */
int sim_members_banned(const struct sim_members *members, uint32_t host,
                       uint32_t author);
/* Adds 1 to [author] for each that `host` holds such proof against. */
void sim_members_count_bans(const struct sim_members *members, uint32_t host,
                            uint32_t *bans);
/*
 * Slots in its window that an honest author never said; adds to `checked` how
 * many were looked at.
 */
uint32_t sim_members_forged(const struct sim_members *members, uint32_t host,
                            uint32_t *checked);
/* What best_weights_cost() says of its first samples, if check.gain is set. */
uint32_t sim_members_best_cost(const struct sim_members *members,
                               uint32_t host);
/* NULL if nodes do not learn. */
/* What a host thinks of others, by serial: host + 1. NULL: it never judges. */
const struct qres_reputation *
sim_members_reputation(const struct sim_members *members, uint32_t host);
/* What a host knows of the sensors around it; NULL: nothing. */
const struct qres_neighbourhood *
sim_members_hood(const struct sim_members *members, uint32_t host);
/*
 * What a node's own weights and the merged ones cost on its last samples, in
 * thousandths of what none would. Returns 0 if nothing can be said.
 */
int sim_members_costs(struct sim_members *members, uint32_t host,
                      uint64_t round, uint32_t *own, uint32_t *merged);
/* How far attackers move what a node merges; 0: none of them is in it. */
int sim_members_drift(struct sim_members *members, uint32_t host,
                      uint64_t round, struct drift *drift);
/* From whom it fetches a gene; zeros if it never did. */
void sim_members_healer(const struct sim_members *members, uint32_t host,
                        struct qres_address *healer);
const struct qres_mind *sim_members_mind(const struct sim_members *members,
                                         uint32_t host);
/* Bytes that all of them sent, by kind. */
void sim_members_kinds(const struct sim_members *members,
                       uint64_t kinds[WIRE_KINDS]);
/* How it came in, when its power came last. */
const struct sim_arrival *sim_members_arrival(const struct sim_members *members,
                                              uint32_t host);
int sim_members_attacks(const struct sim_members *members, uint32_t host);

/* Bytes that one member takes: protocol, window, mind. */
struct sim_member_sizes {
    size_t node;
    size_t window;
    size_t mind;
    size_t config;
    size_t packed; /* node and window between two steps, mean */
};
void sim_members_sizes(const struct sim_members *members,
                       struct sim_member_sizes *sizes);

/* The round at a time of the world. */
static inline uint64_t sim_round(const struct sim_scenario *scenario,
                                 uint64_t time_us) {
    return SIM_FIRST_ROUND + time_us / scenario->swarm.period_us;
}

#endif
