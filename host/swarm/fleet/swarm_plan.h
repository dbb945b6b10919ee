/*
 * swarm_plan.h: derives a training policy from facts about the members.
 *
 * Module: swarm/fleet. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_PLAN_H
#define QRES_HOST_SWARM_PLAN_H

#include "swarm_founding.h"

enum {
    PLAN_DEVICE_MEMBERS_MAX = 16, /* that a device with 64 KB of RAM can know */
    PLAN_LINK_BITS_PER_S = 10000000 /* assumed between machines */
};

struct swarm_facts {
    uint32_t members;      /* 2 to QRES_TRAINING_MEMBERS_MAX */
    uint32_t always_on;    /* 1 to `members`; at least 4 if is_untrusted */
    uint64_t daily_bytes;  /* that a member may send; 0: no limit */
    uint64_t step_us;      /* 0: derive it */
    uint32_t deadline_s;   /* for training; 0: it follows the usual time */
    uint32_t bits;         /* per coefficient: 4, 8, 24 or 64; 0: derive them */
    uint32_t coefficients; /* at most; 0: as many as the other facts allow */
    uint32_t group_size;   /* least members of a masked group; 0: no masks */
    bool has_early_steps;
    bool is_untrusted;
    bool has_microcontrollers;
    bool is_one_machine;
};

/* Whether no fact asks for rounding. With masks, a budget costs only time. */
bool swarm_plan_is_exact(const struct swarm_founding *founding,
                         const struct swarm_facts *facts);

/*
 * Sets the size, the step and the training parameters of `founding`, whose
 * training.weights, training.projection, packed_size and privacy must be set.
 * The policy is extended unless it is for microcontrollers or class sums.
 * Returns 0, or QRES_E_RANGE if daily_bytes is too small; `founding` is then
 * the last plan that exceeded it.
 */
QRES_MUST_CHECK int swarm_plan(struct swarm_founding *founding,
                               const struct swarm_facts *facts);

/* The shortest step that leaves a planned swarm time for its work. */
uint64_t swarm_plan_step_us(const struct swarm_founding *founding,
                            const struct swarm_facts *facts);

struct step_traffic swarm_plan_traffic(const struct swarm_founding *founding);

/* The bytes of memory in which an always-on member combines the changes. */
size_t swarm_plan_memory(const struct swarm_founding *founding);

#define PLAN_TRAFFIC_RESERVE 1.2

/*
 * The most that a member sends per day, with a reserve for retransmissions. If
 * a rotation of the seats lasts longer than a day, this is its daily mean.
 */
double swarm_plan_daily_bytes(const struct swarm_founding *founding);

#endif
