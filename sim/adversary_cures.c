/*
 * adversary_cures.c: genes that exist, and do not help.
 *
 * Simulator. Whoever is in a storm fetches and tries them, as it believes no
 * claim; meanwhile it has no cure.
 */
#include <string.h>

#include "adversary.h"

#define CLAIM 1 /* bits a sample that it is said to cost, Q8.8 */

/* A linear gene of chance, the same one whenever it is asked for. */
static void make_gene(const struct sim_attacker *attacker,
                      struct qres_cures *cures, struct qres_mind_desk *desk) {
    struct qres_gene gene = {.kind = QRES_GENE_LINEAR, .fitness = CLAIM};
    uint8_t body[QRES_GENE_LINEAR_SIZE];
    struct qres_linear linear;
    struct qres_rng rng;
    size_t size;
    int result;

    qres_linear_init(&linear);
    qres_rng_init(&rng, attacker->scenario->world.seed, attacker->host);
    for (unsigned i = 0; i < QRES_GENE_LINEAR_LAGS; i++) {
        linear.weights[i] = (int32_t)qres_rng_below(&rng, 8 << 16) - (4 << 16);
    }
    result = qres_linear_pack(&linear, body);
    QRES_ASSERT(result == QRES_OK);
    gene.body = body;
    gene.body_size = sizeof body;
    result = qres_gene_pack(&gene, cures->gene, sizeof cures->gene, &size);
    QRES_ASSERT(result == QRES_OK);
    (void)result;
    qres_gene_id(&desk->work.hash, cures->gene, size, cures->own.id);
    cures->gene_size = (uint16_t)size;
    cures->own.size = (uint16_t)size;
    cures->own.fitness = CLAIM;
    cures->is_carried = 0;
}

/* It has this gene for others, and none that it uses itself. */
static void exchange(struct sim_attacker *attacker,
                     struct qres_node_event *event) {
    const struct qres_node_parts *parts = attacker->parts;

    attacker->was_proven = 0;
    if (attacker->is_active && parts->mind != NULL &&
        event->kind == QRES_EVENT_DATAGRAM) {
        make_gene(attacker, parts->cures, parts->desk);
        attacker->was_proven = parts->mind->is_proven;
        parts->mind->is_proven = 0;
    }
}

static void restore(struct sim_attacker *attacker,
                    const struct qres_node_event *event,
                    struct qres_effects *effects) {
    if (attacker->parts->mind != NULL) {
        attacker->parts->mind->is_proven |= attacker->was_proven;
    }
    adversary_equivocation.after(attacker, event, effects);
}

const struct sim_adversary adversary_bad_cures = {
    "bad-cures", "sends useless genes to nodes in a storm, and equivocates",
    exchange, restore, NULL};
