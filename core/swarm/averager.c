/*
 * averager.c: follows a submission from its first shard to the global model.
 *
 * Module: swarm. Spec: spec/vector.md 3 and 5.
 */
#include "averager_memory.h"
#include "node.h"

#define CONFIRMATIONS_MIN 2 /* links that show the node's own digest */

size_t qres_averager_size(const struct qres_swarm_policy *policy) {
    size_t values = 2 * (size_t)qres_policy_length(policy) + policy->dimension;
    size_t member = sizeof(struct qres_contributor) +
                    (1 + qres_policy_shards(policy)) * sizeof(uint16_t);

    return sizeof(struct qres_averager) + (values + 1) * sizeof(int32_t) +
           policy->authors * member;
}

void qres_averager_init(struct qres_averager *averager,
                        const struct qres_swarm_policy *policy) {
    QRES_ASSERT(qres_policy_length(policy) != 0);
    memset(averager, 0, qres_averager_size(policy));
    averager->policy = *policy;
}

const struct qres_contributor *
qres_averager_contributors(const struct qres_averager *averager) {
    return (const struct qres_contributor *)(averager + 1);
}

const int32_t *qres_averager_weights(const struct qres_averager *averager) {
    return (const int32_t *)(qres_averager_contributors(averager) +
                             averager->policy.authors);
}

/* ---- publishing --------------------------------------------------------- */

/* Whether the weights, scaled as the monitor has chosen, are within a norm. */
static int is_within_norm(struct qres_monitor monitor, const int32_t *weights,
                          size_t count, unsigned fraction, uint32_t norm) {
    uint64_t room = (uint64_t)norm * norm;

    monitor.is_fixed = 1;
    for (size_t i = 0; i < count; i++) {
        int32_t value;
        uint64_t square;

        qres_monitor_scale(&monitor, &weights[i], 1, fraction, 0, &value);
        square = qres_abs64(value) * qres_abs64(value);
        if (square > room || qres_abs64(value) > (uint32_t)INT16_MAX << 16) {
            return 0;
        }
        room -= square;
    }
    return 1;
}

int qres_averager_submit(struct qres_averager *averager, const int32_t *weights,
                         size_t count, unsigned fraction, uint16_t error) {
    struct qres_monitor monitor = averager->monitor;

    if (count != qres_policy_length(&averager->policy) || fraction > 62) {
        return QRES_E_ARG;
    }
    qres_monitor_scale(&monitor, weights, count, fraction, QRES_SLOT_SCALE_MAX,
                       NULL);
    QRES_ASSERT(monitor.scale % 8 == 0 && monitor.scale <= QRES_SLOT_SCALE_MAX);
    if (!is_within_norm(monitor, weights, count, fraction,
                        qres_policy_norm(&averager->policy, monitor.scale))) {
        return QRES_E_RANGE;
    }
    qres_monitor_scale(&averager->monitor, weights, count, fraction,
                       QRES_SLOT_SCALE_MAX, averager_submission(averager));
    averager->error = error;
    averager->submission = QRES_SUBMISSION_PENDING;
    averager->is_publishing = 0; /* the shards of two vectors must not mix */
    return QRES_OK;
}

static void load_shard(struct qres_averager *averager, uint32_t index) {
    size_t dimension = averager->policy.dimension;
    size_t first = index * dimension;
    size_t left = qres_policy_length(&averager->policy) - first;
    int32_t *shard = averager_shard(averager);

    memset(shard, 0, dimension * sizeof *shard);
    memcpy(shard, averager_submission(averager) + first,
           (left < dimension ? left : dimension) * sizeof *shard);
    shard[dimension] =
        (int32_t)((uint32_t)averager->error |
                  (uint32_t)averager->monitor.scale << QRES_SHARD_SCALE_SHIFT |
                  (averager->is_storm ? (uint32_t)QRES_SHARD_IS_SHORT : 0u));
}

/* Decides once per round what the node may sign in it. */
static void begin_round(struct qres_averager *averager, uint64_t round) {
    uint32_t phase =
        (uint32_t)(round % qres_policy_step_rounds(&averager->policy));

    if (phase == 0) {
        averager->signed_shards = 0;
        averager->is_publishing =
            averager->submission == QRES_SUBMISSION_PENDING ||
            averager->submission == QRES_SUBMISSION_PUBLISHED;
    } else if (round != averager->round || averager->signed_shards != phase ||
               phase == qres_policy_shards(&averager->policy)) {
        averager->is_publishing = 0; /* finished, or a round was missed */
    }
    averager->round = round + 1;
    averager->is_offered = averager->is_publishing;
    if (averager->is_offered) {
        load_shard(averager, phase);
    }
}

void qres_averager_prepare(struct qres_averager *averager,
                           struct qres_node_config *config,
                           struct qres_node_parts *parts, uint64_t now_us) {
    uint64_t round = qres_node_round(&averager->policy, now_us);

    /* The node tolerates a clock that steps back into the previous round. */
    if (round + 1 != averager->round && round + 2 != averager->round) {
        begin_round(averager, round);
    }
    config->relays = !averager->is_offered;
    parts->model = averager_shard(averager);
}

static void count_signed(struct qres_averager *averager,
                         const struct qres_node *node) {
    if (!averager->is_publishing || node->spoken != averager->round) {
        return;
    }
    averager->signed_shards++;
    if (averager->signed_shards == qres_policy_shards(&averager->policy) &&
        averager->submission == QRES_SUBMISSION_PENDING) {
        averager->submission = QRES_SUBMISSION_PUBLISHED;
        averager->first_step =
            node->round / qres_policy_step_rounds(&averager->policy);
    }
}

/* ---- the result --------------------------------------------------------- */

/* Whether enough peers hold the same final updates as this node. */
static int is_confirmed(const struct qres_node *node, const uint8_t *digest) {
    unsigned open = 0;
    unsigned same = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &node->links[i];

        if (link->state == LINK_OPEN) {
            open++;
            same += (link->flags & LINK_SHOWN) != 0 &&
                    link->shown == qres_load32(digest);
        }
    }
    return same >= CONFIRMATIONS_MIN || (same != 0 && same == open);
}

/*
 * Finds the round whose window digest is confirmed. Peers whose clocks are a
 * round behind only ever show the previous one. Returns 0 if there is none.
 */
static int find_confirmed(const struct qres_averager *averager,
                          const struct qres_node *node, uint64_t *round) {
    *round = node->round;
    if (node->authors != 0 &&
        is_confirmed(node, node->digests[*round % QRES_DIGESTS])) {
        return 1;
    }
    /* A model that became final in this round must not give way to an older. */
    if ((node->computed & 2) == 0 || averager->model.round >= node->round) {
        return 0;
    }
    *round = node->round - 1;
    return is_confirmed(node, node->digests[*round % QRES_DIGESTS]);
}

static int includes_submission(const struct qres_averager *averager,
                               uint64_t own) {
    const struct qres_contributor *all = qres_averager_contributors(averager);

    for (unsigned i = 0; i < averager->model.members; i++) {
        if (all[i].author == own) {
            return all[i].step >= averager->first_step;
        }
    }
    return 0;
}

unsigned qres_averager_update(struct qres_averager *averager,
                              const struct qres_node *node,
                              const struct qres_node_parts *parts,
                              uint32_t store_size) {
    int was_converged = averager->model.is_converged;
    unsigned events = QRES_AVERAGER_MODEL;
    uint64_t round;

    if (store_size != 0) {
        count_signed(averager, node);
    }
    if (!find_confirmed(averager, node, &round) ||
        memcmp(node->digests[round % QRES_DIGESTS], averager->state_digest,
               8) == 0) {
        return 0;
    }
    memcpy(averager->state_digest, node->digests[round % QRES_DIGESTS], 8);
    if (!qres_averager_compute(averager, parts, round)) {
        return 0;
    }
    if (averager->submission == QRES_SUBMISSION_PUBLISHED &&
        includes_submission(averager, parts->config->certificate.serial)) {
        averager->submission = QRES_SUBMISSION_INCLUDED;
        events |= QRES_AVERAGER_INCLUDED;
    }
    if (averager->model.is_converged && !was_converged) {
        events |= QRES_AVERAGER_CONVERGED;
    }
    return events;
}
