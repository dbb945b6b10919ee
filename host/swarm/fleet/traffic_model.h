/*
 * traffic_model.h: predicts a swarm's traffic and its first global model.
 *
 * Module: swarm/fleet. Requires libsodium. Spec: spec/protocol.md 3, 6.1, 7 and
 * 8; spec/link.md.
 *
 * The predictions apply when all nodes are running, calm and joined, and the
 * network loses nothing. They include the headers of IPv4, UDP and the link.
 * bench/results/swarm_recorders.md has their accuracy.
 */
#ifndef QRES_HOST_TRAFFIC_MODEL_H
#define QRES_HOST_TRAFFIC_MODEL_H

#include <stdint.h>

#include "qres/training.h"

/* Bytes that one node sends in a day. */
struct daily_traffic {
    double mean; /* over all nodes and days */
    double peak; /* the busiest node on a busy day */
};

/* `nodes` is the number of members, 1 or more. */
struct daily_traffic traffic_per_day(const struct qres_swarm_policy *policy,
                                     uint32_t nodes);

/*
 * Seconds until the first global model, with at least that probability, counted
 * from when the nodes are running and have weights to publish. Returns 0 for
 * fewer than five members.
 */
double traffic_first_model_s(const struct qres_swarm_policy *policy,
                             uint32_t nodes, double probability);

/* The choices of a roster, or the fixed groups, that affect the traffic. */
struct traffic_masks {
    uint32_t group_max; /* in a roster, at least PRIVACY_GROUP_MIN */
    uint16_t share;     /* as in struct mask_rules */
};

/* Bytes that a seat holder sends per step if all members submit. */
struct step_traffic {
    double mean;     /* over all seats and steps */
    double rotation; /* highest mean of a seat over policy->fleet steps */
    double busiest;  /* highest single step */
    double unseated; /* mean of a member without a seat */
};

/*
 * For a committee swarm with at least policy->fleet members. Under an exact
 * policy, models have `packed_size` bytes, and count as incompressible.
 */
struct step_traffic traffic_per_step(const struct qres_swarm_policy *policy,
                                     const struct qres_training *training,
                                     const struct traffic_masks *masks,
                                     size_t packed_size, uint32_t members);

#endif
