/*
 * bottleneck_gene.c: a model of vectors as a gene, and what it is worth.
 *
 * Module: analysis/training.
 */
#include "analysis_training_private.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "bottleneck_gene.h"
#include "qres/bits.h"

enum {
    MODEL_BLOCK_BITS = 176, /* of all codes of a block, at most */
    MODEL_CODE_BITS_MAX = 11,
    MODEL_EXAMPLES = 100000, /* blocks that training visits, with repeats, */
    MODEL_PASSES_MIN = 10    /* in addition to these passes over all */
};

/* Every third vector is not learned from. */
static bool is_held(size_t row) {
    return row % 3 == 2;
}

/* Differences to the row before, each column with its best parameter. */
static uint64_t delta_bits(const int32_t *vectors, size_t count, size_t inputs,
                           size_t column) {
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
                       const int32_t *vector, size_t used,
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
    for (unsigned i = 0; result == QRES_OK && i < used; i++) {
        double deviation = qres_load32(model->body + QRES_BOTTLENECK_HEAD_SIZE +
                                       9 * (size_t)i + 4);
        double error = ((double)vector[i] - back[i]) / deviation;

        figures->error += error * error;
    }
    return result;
}

static int measure_vector(const struct qres_bottleneck *model,
                          const int32_t *vector, size_t length,
                          struct bottleneck_figures *figures) {
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && i < bottleneck_block_count(length);
         i++) {
        int32_t block[QRES_BOTTLENECK_INPUTS_MAX];
        size_t left = length - i * model->inputs;

        bottleneck_block_get(vector, length, 16, i, block);
        result = measure_row(
            model, block, left < model->inputs ? left : model->inputs, figures);
    }
    return result;
}

static int measure(const struct qres_bottleneck *model,
                   const struct bottleneck_vectors *vectors,
                   struct bottleneck_figures *figures) {
    size_t length = vectors->length;
    uint64_t bits = 0;
    int result = QRES_OK;

    memset(figures, 0, sizeof *figures);
    for (size_t row = 0; result == QRES_OK && row < vectors->count; row++) {
        if (is_held(row)) {
            result = measure_vector(model, vectors->values + row * length,
                                    length, figures);
            figures->held++;
        }
    }
    for (size_t i = 0; i < length; i++) {
        bits += delta_bits(vectors->values, vectors->count, length, i);
    }
    figures->delta_bytes = (bits + 7) / 8;
    figures->error =
        sqrt(figures->error / (double)figures->held / (double)length);
    return result;
}

/* The `count` blocks of the training vectors; NULL without memory. */
static int32_t *choose_learned(const struct bottleneck_vectors *vectors,
                               size_t *count) {
    size_t blocks = bottleneck_block_count(vectors->length);
    size_t width = bottleneck_block_width(vectors->length);
    int32_t *learned =
        malloc(vectors->count * blocks * width * sizeof *learned + 1);

    *count = 0;
    for (size_t row = 0; learned != NULL && row < vectors->count; row++) {
        for (size_t i = 0; !is_held(row) && i < blocks; i++) {
            bottleneck_block_get(vectors->values + row * vectors->length,
                                 vectors->length, 16, i,
                                 learned + (*count)++ * width);
        }
    }
    return learned;
}

/*
 * A training run yields anything from a few blocks to many thousands, so the
 * number of passes is derived from their count.
 */
static struct qres_autoencoder_config
choose_config(const struct bottleneck_vectors *vectors, size_t block_count) {
    struct qres_autoencoder_config config = {
        .inputs = bottleneck_block_width(vectors->length), .seed = 1};

    if (vectors->is_model) {
        config.hidden = QRES_BOTTLENECK_HIDDEN_MAX;
        config.codes = config.inputs < QRES_BOTTLENECK_CODES_MAX
                           ? config.inputs
                           : QRES_BOTTLENECK_CODES_MAX;
        config.bits = MODEL_BLOCK_BITS / config.codes < MODEL_CODE_BITS_MAX
                          ? MODEL_BLOCK_BITS / config.codes
                          : MODEL_CODE_BITS_MAX;
        config.passes =
            MODEL_PASSES_MIN + (unsigned)(MODEL_EXAMPLES / (block_count + 1));
    }
    return config;
}

int bottleneck_gene_train(const struct bottleneck_vectors *vectors,
                          uint8_t *gene, size_t *gene_size,
                          struct bottleneck_figures *figures) {
    size_t count;
    int32_t *learned = choose_learned(vectors, &count);
    const struct qres_autoencoder_config config = choose_config(vectors, count);
    uint8_t *body = malloc(QRES_BOTTLENECK_BODY_MAX);
    struct qres_gene whole = {.body = body,
                              .kind = QRES_GENE_BOTTLENECK,
                              .fitness = QRES_GENE_UNMEASURED};
    struct qres_bottleneck model;
    size_t size = 0;
    int result = vectors->count / 3 < 2            ? QRES_E_DATA
                 : body != NULL && learned != NULL ? QRES_OK
                                                   : QRES_E_MEMORY;

    if (result == QRES_OK) {
        result = qres_autoencoder_train(&config, learned, count, body, &size);
    }
    if (result == QRES_OK) {
        result = qres_bottleneck_open(&model, body, size);
    }
    if (result == QRES_OK) {
        result = measure(&model, vectors, figures);
    }
    if (result == QRES_OK) {
        whole.body_size = (uint16_t)size;
        result = qres_gene_pack(&whole, gene, BOTTLENECK_GENE_MAX, gene_size);
    }
    free(learned);
    free(body);
    return result;
}
