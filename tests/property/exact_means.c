/*
 * exact_means.c: runs one step of an exact swarm for exact_means.py.
 *
 * Usage: exact_means plain|clipped|masked DIRECTORY WEIGHTS EXAMPLES...
 *
 * Reads the parent's model and one trained model per member from standard
 * input. Writes the new model, and its difference against the parent. With
 * masks, each three members form a group. Exits with 4 if a model is refused.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "aggregation.h"

enum { LANE_BITS = 42, INPUT_MAX = 16 << 20 };

static struct difference_base base;
static struct payload_term terms[QRES_TRAINING_MEMBERS_MAX];
static uint8_t input[INPUT_MAX];
static uint8_t output[INPUT_MAX];
static const char *directory;

static void require(bool condition, int status) {
    if (!condition) {
        _Exit(status);
    }
}

static struct payload_spool *encode(const uint8_t *model) {
    struct payload_spool *spool =
        spool_open(directory, difference_bound(&base.layout));

    require(spool != NULL, 1);
    require(difference_encode(&base, model, spool) == QRES_OK, 4);
    return spool;
}

static struct payload_spool *mask(struct payload_spool *difference,
                                  size_t member, size_t weights) {
    struct payload_spool *lanes = spool_open(directory, 8 * weights);
    struct payload_masking masking = {.dither = {(uint8_t)member},
                                      .weight = terms[member].examples,
                                      .size = 3,
                                      .position = (uint8_t)(member % 3)};

    for (size_t mate = 0; mate < masking.size; mate++) {
        masking.total += terms[member - member % 3 + mate].examples;
        masking.keys[mate][0] = (uint8_t)(mate + masking.position);
    }
    require(lanes != NULL && lanes_mask(&base, difference, &masking, LANE_BITS,
                                        lanes) == QRES_OK,
            1);
    spool_close(difference);
    return lanes;
}

int main(int argc, char **argv) {
    static struct aggregation step = {.base = &base, .terms = terms};
    static struct payload_spool *result;
    size_t total = fread(input, 1, sizeof input, stdin);
    uint32_t weights = argc > 4 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0;
    size_t size;
    int status;

    require(weights != 0 && sodium_init() >= 0 &&
                model_layout_read(&base.layout, input, total, weights),
            2);
    directory = argv[2];
    base.model = input;
    size = model_layout_offset(&base.layout, VALUE_TYPE_COUNT);
    step.count = (size_t)argc - 4;
    require(total == (step.count + 1) * size, 2);
    for (uint32_t i = 0; i < step.count; i++) {
        terms[i] = (struct payload_term){
            i + 1, (uint32_t)strtoul(argv[4 + i], NULL, 10), i / 3};
    }
    for (size_t i = 0; i < step.count; i++) {
        struct payload_spool *difference = encode(input + (i + 1) * size);

        step.payloads[i] =
            argv[1][0] == 'm' ? mask(difference, i, weights) : difference;
    }
    memcpy(output, input, MODEL_HEADER_SIZE);
    status = argv[1][0] == 'm'   ? aggregate_masked(&step, LANE_BITS, output)
             : argv[1][0] == 'c' ? aggregate_clipped(&step, output)
                                 : aggregate_plain(&step, output);
    require(status == QRES_OK, 1);
    result = encode(output);
    require(spool_read(result, 0, output + size, spool_size(result)), 1);
    size += spool_size(result);
    return fwrite(output, 1, size, stdout) == size ? 0 : 1;
}
