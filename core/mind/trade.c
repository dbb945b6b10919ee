/*
 * trade.c: genes and weights that come from others, or go to them.
 *
 * Room: mind. Spec: spec/mind.md 5, 6.
 */
#include "task.h"

#include <string.h>

#define MERGE_SAMPLES 256
#define MERGE_MARGIN  13        /* 0.05 bits, as of a gene */
#define MERGE_CREDIT  (64 << 8) /* bits, Q8: what the weights begin with */

/* ---- genes ----------------------------------------------------------------*/

int qres_mind_export_gene(const struct qres_mind *mind,
                          struct qres_mind_desk *desk, uint8_t *out,
                          size_t out_size, size_t *out_written, uint8_t *id) {
    struct qres_gene gene = {.kind = QRES_GENE_CODE,
                             .body = desk->program.body,
                             .fitness = (uint16_t)qres_mind_cost(mind),
                             .epoch = mind->epoch};
    int result;

    qres_mind_present(mind, &desk->program);
    gene.body_size = desk->program.layout.size;
    QRES_ASSERT(gene.body_size != 0);
    memcpy(gene.parent, mind->parent, sizeof gene.parent);
    result = qres_gene_pack(&gene, out, out_size, out_written);
    if (result == QRES_OK) {
        qres_gene_id(&desk->work.hash, out, *out_written, id);
    }
    return result;
}

int qres_mind_start_gene(struct qres_mind *mind, struct qres_mind_desk *desk,
                         const uint8_t *gene, size_t size) {
    struct qres_gene read;
    uint8_t id[QRES_BLAKE3_SIZE];
    int result =
        mind->seen != 0 ? QRES_E_STATE : qres_gene_unpack(&read, gene, size);

    if (result == QRES_OK) {
        result = qres_gene_program(&read, &desk->program);
    }
    if (result != QRES_OK) {
        return result;
    }
    qres_mind_restart(mind, &desk->program, 0, 0);
    qres_gene_id(&desk->work.hash, gene, size, id);
    memcpy(mind->parent, id, sizeof mind->parent);
    mind->is_proven = 1;
    return QRES_OK;
}

void qres_mind_request(const struct qres_mind *mind,
                       struct qres_mind_desk *desk,
                       struct qres_cure_request *request) {
    size_t size;
    int result = qres_mind_export_gene(mind, desk, desk->gene,
                                       sizeof desk->gene, &size, request->id);

    QRES_ASSERT(result == QRES_OK);
    (void)result;
    request->epoch = mind->epoch;
    request->fitness = (uint16_t)qres_mind_cost(mind);
    request->size = QRES_GENE_SIZE_MAX;
}

int qres_mind_offer(const struct qres_mind *mind, struct qres_mind_desk *desk,
                    const struct qres_cure_request *request,
                    struct qres_cure_offer *offer, uint8_t *gene) {
    struct qres_cure_offer own = {{0}, mind->epoch, 0, 0};
    size_t size;

    if (!mind->is_proven ||
        qres_mind_export_gene(mind, desk, desk->gene, sizeof desk->gene, &size,
                              own.id) != QRES_OK) {
        return 0;
    }
    own.fitness = (uint16_t)qres_mind_cost(mind);
    own.size = (uint16_t)size;
    if (!qres_cure_answers(request, &own)) {
        return 0;
    }
    *offer = own;
    memcpy(gene, desk->gene, size);
    return 1;
}

int qres_mind_try_gene(struct qres_mind *mind, struct qres_mind_desk *desk,
                       const uint8_t *gene, size_t size, uint32_t *cost) {
    struct qres_gene read;
    struct qres_trial trial;
    uint8_t id[QRES_BLAKE3_SIZE];
    int result = qres_gene_unpack(&read, gene, size);

    if (result == QRES_OK) {
        result = qres_gene_program(&read, &desk->program);
    }
    if (result != QRES_OK) {
        return result;
    }
    /* What was before the storm would make it forget what it knows of it. */
    trial = qres_mind_trial(mind, desk,
                            mind->storm != 0 ? mind->storm : QRES_MIND_SAMPLES);
    trial.held = trial.count / 2;
    if (trial.held < MIND_JUDGED_MIN) {
        return QRES_E_STATE;
    }
    *cost = qres_evolution_offer(&mind->evolution, &desk->work.lab, &trial,
                                 &desk->program);
    if (*cost != 0) {
        qres_gene_id(&desk->work.hash, gene, size, id);
        memcpy(mind->parent, id, sizeof mind->parent);
        qres_mind_watch(mind, 1);
    }
    return QRES_OK;
}

/* ---- weights --------------------------------------------------------------*/

void qres_mind_weights(const struct qres_mind *mind,
                       int32_t weights[QRES_LAG_COUNT]) {
    uint8_t block[QRES_WEIGHTS_SIZE];
    int result;

    qres_weights_pack(mind->model.neuron.weights, block);
    result = qres_weights_unpack(weights, block);
    QRES_ASSERT(result == QRES_OK);
    (void)result;
}

int qres_mind_install_weights(struct qres_mind *mind,
                              struct qres_mind_desk *desk,
                              const int32_t weights[QRES_LAG_COUNT]) {
    struct qres_trial trial = qres_mind_trial(mind, desk, MERGE_SAMPLES);
    uint32_t cost;

    if (qres_mind_neuron(&desk->program, weights) != QRES_OK) {
        return 0;
    }
    if (trial.held < MIND_JUDGED_MIN) { /* a newcomer knows nothing better */
        qres_weights_install(&mind->model, weights);
        mind->model.neuron.credit = MERGE_CREDIT;
        return 1;
    }
    /*
     * From the first sample on: what they cost until they have learned. Without
     * a margin members would soon say what they were told, and the swarm would
     * stay with what it knew first.
     */
    trial.held = trial.count - 1;
    cost = qres_lab_cost(&desk->work.lab, &desk->program, &trial);
    if (qres_mind_neuron(&desk->program, mind->model.neuron.weights) !=
            QRES_OK ||
        cost + MERGE_MARGIN >
            qres_lab_cost(&desk->work.lab, &desk->program, &trial)) {
        return 0;
    }
    qres_weights_install(&mind->model, weights);
    return 1;
}
