/*
 * node_split.c: reconnects a calm swarm that has split into closed groups.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 7.7.
 */
#include "node.h"

#define SPLIT_SAMPLE   16u /* updates to expect if publishers are random */
#define SPLIT_REQUESTS 2u  /* per group and round */
#define SPLIT_PATIENCE 4u  /* rounds, and the factor by which requests slow */
#define SPLIT_WARM_UP  2u  /* rounds before a started node publishes */

static uint32_t count_recent_updates(const struct step *step, uint32_t rounds) {
    uint32_t total = 0;

    for (uint32_t back = 1; back <= rounds; back++) {
        uint32_t count;

        (void)qres_window_find(step->window, step->node->round - back, &count);
        total += count;
    }
    return total;
}

static int has_spare_link(const struct step *step) {
    int has_spare = 0;

    for (unsigned i = 0; i < link_limit(step); i++) {
        has_spare |= step->node->links[i].state == LINK_FREE;
    }
    return has_spare;
}

/* Requests a link that even a peer without spare capacity grants. */
static void request_bridge(struct step *step) {
    struct qres_node *node = step->node;
    struct qres_gossip_link *link;
    struct qres_address peer;

    if (!qres_links_draw(step, &peer)) {
        return;
    }
    if (!has_spare_link(step)) {
        link = &node->links[qres_rng_below(&node->rng, link_limit(step))];
        qres_links_refuse(step, &link->peer);
        qres_links_remember(step, &link->peer);
        qres_links_close(step, link);
    }
    qres_links_found(step, &peer);
    link = qres_links_find(step, &peer);
    QRES_ASSERT(link != NULL);
    link->guest_us = step->now_us;
    sooner(&node->tend_us, step->now_us + idle_us(step));
}

void qres_split_check(struct step *step) {
    const struct qres_swarm_policy *policy = step->policy;
    struct qres_node *node = step->node;
    uint8_t *missing = &node->reserved[NODE_SPLIT_ROUNDS];
    int is_all = policy->speakers >= policy->fleet;
    uint32_t publishers = is_all ? policy->fleet : policy->speakers;
    uint32_t rounds = is_all ? 1 : (SPLIT_SAMPLE - 1) / publishers + 1;
    uint64_t members =
        node->authors > policy->fleet ? node->authors : policy->fleet;
    uint64_t group;

    rounds = rounds < policy->history ? rounds : policy->history - 1u;
    if (!is_calm(step) || is_vector_swarm(step) || step->parts->config->fixed ||
        node->round < node->begun + SPLIT_WARM_UP + rounds ||
        qres_links_open(node) == 0) {
        return;
    }
    QRES_ASSERT(rounds != 0);
    /* The number of nodes from which that many updates would come. */
    group = (uint64_t)count_recent_updates(step, rounds) * policy->fleet /
            rounds / publishers;
    if (4 * group > (is_all ? 3u : 2u) * members ||
        (group == 0 && node->authors == 0)) {
        *missing = 0;
        return;
    }
    group = group > SPLIT_REQUESTS ? group : SPLIT_REQUESTS;
    if (*missing < SPLIT_PATIENCE) {
        (*missing)++;
    } else {
        group *= SPLIT_PATIENCE;
    }
    if (qres_rng_below(&node->rng, group) < SPLIT_REQUESTS) {
        request_bridge(step);
    }
}
