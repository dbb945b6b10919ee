/*
 * autoencoder.c: training of a bottleneck, in floating point.
 *
 * Module: analysis/training. Spec: spec/gene.md 10.
 */
#include "analysis_training_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "qres/fix.h"
#include "qres/summary.h"

#define LAYERS    4
#define WIDTH_MAX QRES_BOTTLENECK_INPUTS_MAX
#define BATCH     16
#define RATE      0.003
#define FIRST     0.9   /* decay of the gradient's mean */
#define SECOND    0.999 /* of its square's */
#define NORM_SIZE 9
#define RANGE     7.9 /* what 16 bits of 12 fraction bits hold */

struct layer {
    unsigned from;
    unsigned to;
    double *values; /* rows of weights, then biases */
    double *slopes;
    double *means;
    double *squares;
};

struct net {
    struct layer layers[LAYERS];
    double *memory;
    double out[LAYERS + 1][WIDTH_MAX];
    double back[LAYERS + 1][WIDTH_MAX];
    double mean[WIDTH_MAX];
    double deviation[WIDTH_MAX];
    double steps;
};

static size_t parameters(const struct layer *layer) {
    return (size_t)layer->to * (layer->from + 1);
}

/* A number of -1..1. */
static double draw(struct qres_rng *rng) {
    return (double)(int64_t)qres_rng_below(rng, 2000001) / 1e6 - 1.0;
}

static int net_open(struct net *net,
                    const struct qres_autoencoder_config *config) {
    const unsigned widths[LAYERS + 1] = {config->inputs, config->hidden,
                                         config->codes, config->hidden,
                                         config->inputs};
    size_t total = 0;
    struct qres_rng rng;
    double *at;

    memset(net, 0, sizeof *net);
    for (unsigned i = 0; i < LAYERS; i++) {
        net->layers[i].from = widths[i];
        net->layers[i].to = widths[i + 1];
        total += parameters(&net->layers[i]);
    }
    net->memory = calloc(4 * total, sizeof *net->memory);
    if (net->memory == NULL) {
        return QRES_E_MEMORY;
    }
    qres_rng_init(&rng, config->seed, 0);
    at = net->memory;
    for (unsigned i = 0; i < LAYERS; i++) {
        struct layer *layer = &net->layers[i];
        size_t count = parameters(layer);
        double reach = sqrt(6.0 / (layer->from + layer->to));

        layer->values = at;
        layer->slopes = at + count;
        layer->means = at + 2 * count;
        layer->squares = at + 3 * count;
        at += 4 * count;
        for (size_t k = 0; k < count - layer->to; k++) {
            layer->values[k] = reach * draw(&rng);
        }
    }
    return QRES_OK;
}

static void measure(struct net *net, const int32_t *vectors, size_t count) {
    unsigned width = net->layers[0].from;

    for (unsigned i = 0; i < width; i++) {
        double sum = 0;
        double square = 0;

        for (size_t row = 0; row < count; row++) {
            sum += vectors[row * width + i];
        }
        net->mean[i] = floor(sum / (double)count + 0.5);
        for (size_t row = 0; row < count; row++) {
            double x = vectors[row * width + i] - net->mean[i];

            square += x * x;
        }
        net->deviation[i] = floor(sqrt(square / (double)count) + 1);
    }
}

static void forward(struct net *net, const int32_t *vector) {
    for (unsigned i = 0; i < net->layers[0].from; i++) {
        double x = (vector[i] - net->mean[i]) / net->deviation[i];

        net->out[0][i] = x < -RANGE ? -RANGE : x > RANGE ? RANGE : x;
    }
    for (unsigned l = 0; l < LAYERS; l++) {
        const struct layer *layer = &net->layers[l];
        const double *biases = layer->values + (size_t)layer->to * layer->from;

        for (unsigned i = 0; i < layer->to; i++) {
            const double *row = layer->values + (size_t)i * layer->from;
            double sum = biases[i];

            for (unsigned k = 0; k < layer->from; k++) {
                sum += row[k] * net->out[l][k];
            }
            net->out[l + 1][i] = l % 2 == 0 && sum < 0 ? 0 : sum;
        }
    }
}

static void backward(struct net *net) {
    for (unsigned i = 0; i < net->layers[0].from; i++) {
        net->back[LAYERS][i] = net->out[LAYERS][i] - net->out[0][i];
    }
    for (unsigned l = LAYERS; l-- > 0;) {
        struct layer *layer = &net->layers[l];
        double *biases = layer->slopes + (size_t)layer->to * layer->from;

        memset(net->back[l], 0, sizeof net->back[l]);
        for (unsigned i = 0; i < layer->to; i++) {
            double slope = net->back[l + 1][i];
            size_t row = (size_t)i * layer->from;

            if (l % 2 == 0 && net->out[l + 1][i] <= 0) {
                continue;
            }
            biases[i] += slope;
            for (unsigned k = 0; k < layer->from; k++) {
                layer->slopes[row + k] += slope * net->out[l][k];
                net->back[l][k] += slope * layer->values[row + k];
            }
        }
    }
}

static void adjust(struct net *net, double rate) {
    net->steps += 1;
    for (unsigned l = 0; l < LAYERS; l++) {
        struct layer *layer = &net->layers[l];

        for (size_t k = 0; k < parameters(layer); k++) {
            double slope = layer->slopes[k] / BATCH;

            layer->means[k] += (1 - FIRST) * (slope - layer->means[k]);
            layer->squares[k] +=
                (1 - SECOND) * (slope * slope - layer->squares[k]);
            layer->values[k] -=
                rate * layer->means[k] / (1 - pow(FIRST, net->steps)) /
                (sqrt(layer->squares[k] / (1 - pow(SECOND, net->steps))) +
                 1e-8);
            layer->slopes[k] = 0;
        }
    }
}

static void train(struct net *net, const struct qres_autoencoder_config *config,
                  const int32_t *vectors, size_t count) {
    struct qres_rng rng;

    qres_rng_init(&rng, config->seed, 1);
    for (unsigned pass = 0; pass < config->passes; pass++) {
        double left = 1.0 - (double)pass / config->passes;

        for (size_t i = 0; i < count; i++) {
            size_t row = (size_t)qres_rng_below(&rng, count);

            forward(net, vectors + row * config->inputs);
            backward(net);
            if (i % BATCH == BATCH - 1 || i == count - 1) {
                adjust(net, RATE * left);
            }
        }
    }
}

/* ---- to integers -------------------------------------------------------- */

static void put16(uint8_t **at, double x) {
    double rounded = floor(x + 0.5);

    rounded = rounded < -32768 ? -32768 : rounded > 32767 ? 32767 : rounded;
    qres_store16(*at, (uint16_t)(int16_t)rounded);
    *at += 2;
}

/* Weights of 8 bits with as many fraction bits as the largest allows. */
static uint8_t put_layer(uint8_t **at, const struct layer *layer) {
    size_t weights = (size_t)layer->to * layer->from;
    double most = 0;
    int shift = 14;

    for (size_t k = 0; k < weights; k++) {
        double size = fabs(layer->values[k]);

        most = size > most ? size : most;
    }
    while (shift > 0 && floor(most * (1 << shift) + 0.5) > 127) {
        shift--;
    }
    for (unsigned i = 0; i < layer->to; i++) {
        put16(at, layer->values[weights + i] * 4096);
    }
    for (size_t k = 0; k < weights; k++) {
        double rounded = floor(layer->values[k] * (1 << shift) + 0.5);

        rounded = rounded < -128 ? -128 : rounded > 127 ? 127 : rounded;
        *(*at)++ = (uint8_t)(int8_t)rounded;
    }
    return (uint8_t)shift;
}

static size_t put_body(const struct net *net,
                       const struct qres_autoencoder_config *config,
                       uint8_t *body) {
    uint8_t *at = body + QRES_BOTTLENECK_HEAD_SIZE;

    body[0] = (uint8_t)config->inputs;
    body[1] = (uint8_t)config->hidden;
    body[2] = (uint8_t)config->codes;
    body[3] = (uint8_t)config->bits;
    for (unsigned i = 0; i < config->inputs; i++) {
        double deviation =
            net->deviation[i] < INT32_MAX ? net->deviation[i] : INT32_MAX;

        qres_store32(at, (uint32_t)(int32_t)net->mean[i]);
        qres_store32(at + 4, (uint32_t)deviation);
        at[8] = 0;
        at += NORM_SIZE;
    }
    for (unsigned l = 0; l < LAYERS; l++) {
        body[4 + l] = put_layer(&at, &net->layers[l]);
    }
    return (size_t)(at - body);
}

/* Rice parameters of what the integers lose. */
static int choose_parameters(const int32_t *vectors, size_t count,
                             uint8_t *body, size_t size) {
    uint64_t bits[32][WIDTH_MAX] = {{0}};
    struct qres_bottleneck own;
    int result = qres_bottleneck_open(&own, body, size);

    for (size_t row = 0; result == QRES_OK && row < count; row++) {
        const int32_t *vector = vectors + row * own.inputs;
        uint8_t coded[64];
        int32_t near[WIDTH_MAX];
        size_t written;

        result = qres_bottleneck_pack(&own, vector, 0, coded, sizeof coded,
                                      &written);
        if (result == QRES_OK) {
            result = qres_bottleneck_unpack(&own, coded, written, near);
        }
        for (unsigned i = 0; result == QRES_OK && i < own.inputs; i++) {
            uint64_t z = qres_zigzag((int64_t)vector[i] - near[i]);

            for (unsigned k = 0; k < 32; k++) {
                bits[k][i] += z >> k < QRES_RICE_QUOTIENT_MAX
                                  ? (z >> k) + 1 + k
                                  : QRES_RICE_BITS_MAX;
            }
        }
    }
    for (unsigned i = 0; result == QRES_OK && i < own.inputs; i++) {
        uint8_t best = 0;

        for (uint8_t k = 1; k < 32; k++) {
            best = bits[k][i] < bits[best][i] ? k : best;
        }
        body[QRES_BOTTLENECK_HEAD_SIZE + NORM_SIZE * (i + 1) - 1] = best;
    }
    return result;
}

int qres_autoencoder_train(const struct qres_autoencoder_config *config,
                           const int32_t *vectors, size_t count, uint8_t *body,
                           size_t *body_size) {
    struct qres_autoencoder_config own = *config;
    struct net net;
    int result;

    own.hidden = own.hidden != 0 ? own.hidden : (own.inputs + 1) / 2;
    own.codes = own.codes != 0 ? own.codes : 16;
    own.bits = own.bits != 0 ? own.bits : 11;
    own.passes = own.passes != 0 ? own.passes : 600;
    if (own.inputs < 1 || own.inputs > QRES_BOTTLENECK_INPUTS_MAX ||
        own.hidden > QRES_BOTTLENECK_HIDDEN_MAX ||
        own.codes > QRES_BOTTLENECK_CODES_MAX || own.bits < 2 ||
        own.bits > 16 || count == 0) {
        return QRES_E_ARG;
    }
    result = net_open(&net, &own);
    if (result != QRES_OK) {
        return result;
    }
    measure(&net, vectors, count);
    train(&net, &own, vectors, count);
    *body_size = put_body(&net, &own, body);
    free(net.memory);
    return choose_parameters(vectors, count, body, *body_size);
}
