/*
 * faces.c: what can be seen of members between their steps.
 *
 * Simulator.
 */
#include <stdlib.h>
#include <string.h>

#include "best_weights.h"
#include "lodging.h"

/* A member as it is, on the desk of its worker. */
struct packing *lodging_open(const struct sim_members *members, uint32_t host) {
    struct packing *packing = packing_of(members, host);

    packing_unpack(packing, members->members[host].packed);
    return packing;
}

/* All but its state. */
static void describe(const struct sim_members *members, uint32_t host,
                     const struct packing *packing, struct sim_face *face) {
    const struct qres_window *window = packing->window;
    const struct qres_node *node = &packing->own.node;

    memset(face, 0, sizeof *face);
    face->round = node->round;
    face->banned = (uint8_t)window->banned_count;
    face->join = node->join.state;
    face->attacks = members->attackers[host] != NULL;
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &node->links[i];

        if (link->state != 0) {
            uint32_t peer = sim_address_host(&link->peer);

            face->burdened |= peer < members->scenario->world.nodes &&
                              sim_is_wrong(members->scenario, peer) &&
                              !sim_is_wrong(members->scenario, host);
        }
    }
    if (members->minds != NULL) {
        const struct qres_mind *mind = &members->minds[host];
        const struct beginning *beginning = &members->beginnings[host];

        face->regime = (uint8_t)qres_mind_regime(mind);
        face->cost = qres_mind_cost(mind);
        face->calm_cost = qres_mind_calm_cost(mind);
        face->evolved = mind->is_proven;
        if (beginning->count != 0) {
            face->first_costs[SIM_FIRST_ALL] =
                (uint32_t)(beginning->cost / beginning->count);
            face->first_costs[SIM_FIRST_EARLY] =
                (uint32_t)(beginning->early / SIM_EARLY_SAMPLES);
        }
    }
}

void sim_members_look(struct sim_members *members, uint32_t host,
                      uint64_t round, struct sim_face *face) {
    const struct packing *packing = lodging_open(members, host);
    struct qres_state *state = &members->benches[0].work.state;

    describe(members, host, packing, face);
    if (qres_window_state(packing->window, round, state)) {
        memcpy(face->digest, state->digest, sizeof face->digest);
        face->authors = state->authors;
    }
}

void sim_members_glance(const struct sim_members *members, uint32_t host,
                        uint64_t round, struct sim_face *face) {
    const struct packing *packing = lodging_open(members, host);
    const struct qres_node *node = &packing->own.node;
    uint64_t back = node->round - round; /* a later one wraps */

    describe(members, host, packing, face);
    if (back < QRES_DIGESTS && (node->computed >> back & 1) != 0) {
        memcpy(face->digest, node->digests[round % QRES_DIGESTS],
               sizeof face->digest);
        face->authors = node->authors;
    }
}

uint32_t sim_members_forged(const struct sim_members *members, uint32_t host,
                            uint32_t *checked) {
    struct qres_window *window = lodging_open(members, host)->window;
    uint32_t forged = 0;

    for (uint32_t i = 0; i < window->count; i++) {
        const struct qres_held *held = qres_window_held(window, i);
        uint64_t author = held->author - 1;

        if (members->attackers[author] == NULL) {
            ++*checked;
            forged += !register_has(
                members->members[author].sayings, held->round,
                qres_window_bytes(window, held->place), held->size);
        }
    }
    return forged;
}

int sim_members_banned(const struct sim_members *members, uint32_t host,
                       uint32_t author) {
    const struct qres_window *window = lodging_open(members, host)->window;

    for (uint32_t i = 0; i < window->banned_count; i++) {
        if (window->banned[i].author == (uint64_t)author + 1) {
            return 1;
        }
    }
    return 0;
}

void sim_members_count_bans(const struct sim_members *members, uint32_t host,
                            uint32_t *bans) {
    const struct qres_window *window = lodging_open(members, host)->window;

    for (uint32_t i = 0; i < window->banned_count; i++) {
        bans[window->banned[i].author - 1]++;
    }
}

uint32_t sim_members_best_cost(const struct sim_members *members,
                               uint32_t host) {
    return members->firsts != NULL && members->beginnings != NULL
               ? best_weights_cost(members->firsts +
                                       (size_t)host * SIM_FIRST_SAMPLES,
                                   members->beginnings[host].count)
               : 0;
}

const struct qres_mind *sim_members_mind(const struct sim_members *members,
                                         uint32_t host) {
    return members->minds != NULL ? &members->minds[host] : NULL;
}

void sim_members_healer(const struct sim_members *members, uint32_t host,
                        struct qres_address *healer) {
    memset(healer, 0, sizeof *healer);
    if (members->cures != NULL) {
        *healer = members->cures[host].from;
    }
}

const struct qres_reputation *
sim_members_reputation(const struct sim_members *members, uint32_t host) {
    return members->judges != NULL ? &members->judges[host].reputation : NULL;
}

const struct qres_neighbourhood *
sim_members_hood(const struct sim_members *members, uint32_t host) {
    return members->hoods != NULL ? hood_of(members, host) : NULL;
}

int sim_members_costs(struct sim_members *members, uint32_t host,
                      uint64_t round, uint32_t *own, uint32_t *merged) {
    struct bench *bench = &members->benches[0];
    struct qres_measure measure;
    int32_t weights[QRES_LAG_COUNT];

    if (members->minds == NULL ||
        members->scenario->swarm.dimension != QRES_LAG_COUNT ||
        !qres_window_state(lodging_open(members, host)->window, round,
                           &bench->work.state)) {
        return 0;
    }
    qres_mind_measure(&members->minds[host], &bench->desk, &measure);
    if (measure.none == 0) {
        return 0;
    }
    qres_mind_weights(&members->minds[host], weights);
    *own =
        (uint32_t)(1000 * qres_measure_cost(&measure, weights) / measure.none);
    *merged = (uint32_t)(1000 *
                         qres_measure_cost(&measure, bench->work.state.values) /
                         measure.none);
    return 1;
}

int sim_members_drift(struct sim_members *members, uint32_t host,
                      uint64_t round, struct drift *drift) {
    struct qres_window *window = lodging_open(members, host)->window;
    struct qres_state *state = &members->benches[0].work.state;
    struct drift_words *words = calloc(1, sizeof *words);
    int is_known = 0;

    if (words != NULL && qres_window_state(window, round, state)) {
        words->count = state->authors;
        words->dimension = members->scenario->swarm.dimension;
        for (unsigned k = 0; k < words->count; k++) {
            const struct qres_held *held = drift_held(window, state, k);
            const uint8_t *bytes = qres_window_bytes(window, held->place);

            words->is_lie[k] = members->attackers[held->author - 1] != NULL;
            words->lies += words->is_lie[k];
            for (size_t i = 0; i < words->dimension; i++) {
                words->values[k][i] = qres_slot_value(bytes, i);
            }
        }
        for (size_t i = 0; i < words->dimension; i++) {
            words->merged[i] = state->values[i];
        }
        is_known = drift_measure(words, drift);
    }
    free(words);
    return is_known;
}

void sim_members_kinds(const struct sim_members *members,
                       uint64_t kinds[WIRE_KINDS]) {
    memset(kinds, 0, WIRE_KINDS * sizeof *kinds);
    for (uint32_t i = 0; i < members->worker_count; i++) {
        for (unsigned k = 0; k < WIRE_KINDS; k++) {
            kinds[k] += members->benches[i].kinds[k];
        }
    }
}

const struct sim_arrival *sim_members_arrival(const struct sim_members *members,
                                              uint32_t host) {
    return &members->arrivals[host];
}

int sim_members_attacks(const struct sim_members *members, uint32_t host) {
    return members->attackers[host] != NULL;
}

void sim_members_sizes(const struct sim_members *members,
                       struct sim_member_sizes *sizes) {
    uint32_t nodes = members->scenario->world.nodes;
    size_t packed = 0;

    for (uint32_t i = 0; i < nodes; i++) {
        packed += packing_size(members->members[i].packed);
    }
    sizes->packed = nodes != 0 ? packed / nodes : 0;
    sizes->node = sizeof(struct qres_node);
    sizes->window = qres_window_size(sim_members_policy(members));
    sizes->mind = members->minds != NULL
                      ? sizeof(struct qres_mind) + sizeof(struct qres_cures)
                      : 0;
    sizes->config = sizeof(struct qres_node_config);
}
