/*
 * bottleneck_gene.c: a model of vectors as a gene, and what it is worth.
 *
 * Host room: autoencoder.
 */
#include "bottleneck_gene.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "autoencoder.h"
#include "qres/bits.h"

/* Every third vector is not learned from. */
static bool is_held(size_t row) {
    return row % 3 == 2;
}

/* Differences to the row before, each column with its best parameter. */
static uint64_t delta_bits(const int32_t *vectors, size_t count,
                           unsigned inputs, unsigned column) {
    uint64_t learned[32] = {0};
    uint64_t cost[32] = {0};
    unsigned best = 0;

    for (size_t row = 1; row < count; row++) {
        const int32_t *now = vectors + row * inputs + column;
        uint64_t z = qres_zigzag((int64_t)now[0] - *(now - inputs));

        for (unsigned k = 0; k < 32; k++) {
            uint64_t bits = z >> k < QRES_RICE_QUOTIENT_MAX
                                ? (z >> k) + 1 + k
                                : QRES_RICE_BITS_MAX;

            if (!is_held(row)) {
                learned[k] += bits;
            } else {
                cost[k] += bits;
            }
        }
    }
    for (unsigned k = 1; k < 32; k++) {
        best = learned[k] < learned[best] ? k : best;
    }
    return cost[best];
}

static int measure_row(const struct qres_bottleneck *model,
                       const int32_t *vector,
                       struct bottleneck_figures *figures) {
    uint8_t coded[QRES_BOTTLENECK_EXACT_MAX(QRES_BOTTLENECK_INPUTS_MAX)];
    int32_t back[QRES_BOTTLENECK_INPUTS_MAX];
    size_t size = 0;
    int result =
        qres_bottleneck_pack(model, vector, 1, coded, sizeof coded, &size);

    figures->exact_bytes += size;
    if (result == QRES_OK) {
        result = qres_bottleneck_unpack(model, coded, size, back);
    }
    if (result == QRES_OK &&
        memcmp(back, vector, model->inputs * sizeof back[0]) != 0) {
        result = QRES_E_STATE;
    }
    if (result == QRES_OK) {
        result =
            qres_bottleneck_pack(model, vector, 0, coded, sizeof coded, &size);
    }
    if (result == QRES_OK) {
        figures->lossy_bytes += size;
        result = qres_bottleneck_unpack(model, coded, size, back);
    }
    for (unsigned i = 0; result == QRES_OK && i < model->inputs; i++) {
        double deviation = qres_load32(model->body + QRES_BOTTLENECK_HEAD_SIZE +
                                       9 * (size_t)i + 4);
        double error = ((double)vector[i] - back[i]) / deviation;

        figures->error += error * error;
    }
    return result;
}

static int measure(const struct qres_bottleneck *model, const int32_t *vectors,
                   size_t count, struct bottleneck_figures *figures) {
    unsigned inputs = model->inputs;
    uint64_t bits = 0;
    int result = QRES_OK;

    memset(figures, 0, sizeof *figures);
    for (size_t row = 0; result == QRES_OK && row < count; row++) {
        if (is_held(row)) {
            result = measure_row(model, vectors + row * inputs, figures);
            figures->held++;
        }
    }
    for (unsigned i = 0; i < inputs; i++) {
        bits += delta_bits(vectors, count, inputs, i);
    }
    figures->delta_bytes = (bits + 7) / 8;
    figures->error = sqrt(figures->error / (double)figures->held / inputs);
    return result;
}

/* The vectors that are learned from; NULL without memory. */
static int32_t *choose_learned(const int32_t *vectors, size_t count,
                               unsigned inputs) {
    int32_t *learned = malloc(count * inputs * sizeof *learned);

    for (size_t row = 0, at = 0; learned != NULL && row < count; row++) {
        if (!is_held(row)) {
            memcpy(learned + at++ * inputs, vectors + row * inputs,
                   inputs * sizeof *learned);
        }
    }
    return learned;
}

int bottleneck_gene_train(const int32_t *vectors, size_t count, unsigned inputs,
                          uint8_t *gene, size_t *gene_size,
                          struct bottleneck_figures *figures) {
    const struct qres_autoencoder_config config = {.inputs = inputs, .seed = 1};
    uint8_t *body = malloc(QRES_BOTTLENECK_BODY_MAX);
    int32_t *learned = choose_learned(vectors, count, inputs);
    struct qres_gene whole = {.body = body,
                              .kind = QRES_GENE_BOTTLENECK,
                              .fitness = QRES_GENE_UNMEASURED};
    struct qres_bottleneck model;
    size_t size = 0;
    int result = count / 3 < 2                     ? QRES_E_DATA
                 : body != NULL && learned != NULL ? QRES_OK
                                                   : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = qres_autoencoder_train(&config, learned, count - count / 3,
                                        body, &size);
    }
    if (result == QRES_OK) {
        result = qres_bottleneck_open(&model, body, size);
    }
    if (result == QRES_OK) {
        result = measure(&model, vectors, count, figures);
    }
    if (result == QRES_OK) {
        whole.body_size = (uint16_t)size;
        result = qres_gene_pack(&whole, gene, BOTTLENECK_GENE_MAX, gene_size);
    }
    free(learned);
    free(body);
    return result;
}
