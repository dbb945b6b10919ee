/*
 * masked_lanes.c: masks a member's change in 64-bit lanes, and adds them up.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 6.
 */
#include "aggregation.h"

#include <math.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "model_values.h"
#include "qres/fix.h"

enum {
    STREAM_BLOCK_SIZE = 64, /* of ChaCha20 */
    DITHER_BITS = 16
};

/* ---- masking ------------------------------------------------------------- */

struct masking_job {
    const struct payload_masking *masking;
    int lane_bits;
    size_t position; /* bytes of lanes so far */
    struct exact_sum sum;
    uint8_t lanes[MODEL_BLOCK_SIZE];
    uint8_t stream[STREAM_BLOCK_SIZE + MODEL_BLOCK_SIZE];
};

/* Returns the part of a key stream that lies beside the current lanes. */
static const uint8_t *draw_stream(struct masking_job *job, const uint8_t *key,
                                  size_t count) {
    static const uint8_t nonce[crypto_stream_chacha20_ietf_NONCEBYTES];
    size_t skip = job->position % STREAM_BLOCK_SIZE;

    memset(job->stream, 0, skip + 8 * count);
    (void)crypto_stream_chacha20_ietf_xor_ic(
        job->stream, job->stream, skip + 8 * count, nonce,
        (uint32_t)(job->position / STREAM_BLOCK_SIZE), key);
    return job->stream + skip;
}

/* Spreads a value evenly over the numbers that round to it. */
static void add_dither(struct masking_job *job, enum value_type type,
                       uint64_t value, uint16_t random) {
    const struct float_format format = value_float_format(type);
    const uint64_t size = value & ~value_sign(type);
    /* The gap below a power of two is the smaller one. */
    const int biased =
        size == 0 ? 0 : (int)((size - 1) >> format.fraction_bits);
    const int gap = (biased == 0 ? 1 : biased) + 1 -
                    (1 << (format.exponent_bits - 1)) - format.fraction_bits;

    qres_wide_add_integer(&job->sum, 2 * random + 1 - (1 << DITHER_BITS),
                          gap - DITHER_BITS - 1, (int64_t)job->masking->weight);
}

static void weigh_block(struct masking_job *job,
                        const struct model_block *block, const uint8_t *values,
                        const uint8_t *base) {
    const enum value_type type = block->type;
    const int64_t weight = (int64_t)job->masking->weight;
    const uint8_t *random =
        draw_stream(job, job->masking->dither, block->count);

    for (size_t i = 0; i < block->count; i++) {
        uint64_t value = value_load(type, values, i);
        int64_t lane = 0;

        if (value != value_load(type, base, i)) {
            value_add(&job->sum, type, value, weight);
            value_add(&job->sum, type, value_load(type, base, i), -weight);
            if (value_width(type) < 8) {
                add_dither(job, type, value, qres_load16(random + 8 * i));
            }
            lane = qres_wide_take_integer(&job->sum, job->masking->total,
                                          -job->lane_bits);
        }
        qres_store64(job->lanes + 8 * i, (uint64_t)lane);
    }
}

static void pad_block(struct masking_job *job, unsigned mate, size_t count) {
    const uint8_t *pad = draw_stream(job, job->masking->keys[mate], count);
    const uint64_t negation = mate > job->masking->position ? 0 : UINT64_MAX;

    for (size_t at = 0; at < 8 * count; at += 8) {
        qres_store64(job->lanes + at, qres_load64(job->lanes + at) - negation +
                                          (qres_load64(pad + at) ^ negation));
    }
}

static int mask_blocks(struct masking_job *job, struct difference_base *base,
                       const struct payload_spool *difference,
                       struct payload_spool *out) {
    struct difference_reader reader = {difference, 0};

    for (struct model_block block = {0};
         model_layout_next(&base->layout, &block);) {
        const uint8_t *values;

        RETURN_IF_ERROR(
            difference_read(base, &reader, &block, base->values, &values));
        weigh_block(job, &block, values, base->model + block.offset);
        for (unsigned mate = 0; mate < job->masking->size; mate++) {
            if (mate != job->masking->position) {
                pad_block(job, mate, block.count);
            }
        }
        if (!spool_write(out, job->position, job->lanes, 8 * block.count)) {
            return QRES_E_IO;
        }
        job->position += 8 * block.count;
    }
    return QRES_OK;
}

int lanes_mask(struct difference_base *base,
               const struct payload_spool *difference,
               const struct payload_masking *masking, int lane_bits,
               struct payload_spool *out) {
    struct masking_job *job = calloc(1, sizeof *job);
    int result;

    if (job == NULL) {
        return QRES_E_MEMORY;
    }
    job->masking = masking;
    job->lane_bits = lane_bits;
    result = mask_blocks(job, base, difference, out);
    sodium_memzero(job->stream, sizeof job->stream);
    free(job);
    return result;
}

/* ---- summing ------------------------------------------------------------- */

struct group_sum {
    uint32_t group;
    uint64_t examples;
    uint64_t lanes[MODEL_BLOCK_COUNT];
};

struct summing_job {
    const struct aggregation *step;
    int lane_bits;
    double error_max; /* of a group's sum, from the rounding of its lanes */
    uint64_t examples;
    size_t group_count;
    size_t groups_of[QRES_TRAINING_MEMBERS_MAX]; /* by contributor */
    struct exact_sum sum;
    struct group_sum groups[];
};

static void index_groups(struct summing_job *job) {
    for (size_t i = 0; i < job->step->count; i++) {
        const struct payload_term *term = &job->step->terms[i];
        size_t at = 0;

        while (at < job->group_count && job->groups[at].group != term->group) {
            at++;
        }
        job->group_count += at == job->group_count;
        job->groups_of[i] = at;
        job->groups[at].group = term->group;
        job->groups[at].examples += term->examples;
        job->examples += term->examples;
    }
}

static int sum_block(struct summing_job *job, size_t position, size_t count) {
    uint8_t *buffer = job->step->base->values;

    for (size_t i = 0; i < job->group_count; i++) {
        memset(job->groups[i].lanes, 0, 8 * count);
    }
    for (size_t i = 0; i < job->step->count; i++) {
        uint64_t *lanes = job->groups[job->groups_of[i]].lanes;

        if (!spool_read(job->step->payloads[i], position, buffer, 8 * count)) {
            return QRES_E_IO;
        }
        for (size_t k = 0; k < count; k++) {
            lanes[k] += qres_load64(buffer + 8 * k);
        }
    }
    return QRES_OK;
}

static uint64_t apply_sums(struct summing_job *job, enum value_type type,
                           size_t index, uint64_t parent) {
    bool is_changed = false;
    uint64_t value;

    for (size_t i = 0; i < job->group_count; i++) {
        const struct group_sum *group = &job->groups[i];

        is_changed |= group->lanes[index] != 0;
        qres_wide_add_integer(&job->sum, qres_int64(group->lanes[index]),
                              -job->lane_bits, (int64_t)group->examples);
    }
    if (!is_changed) {
        return parent;
    }
    value_add(&job->sum, type, parent, (int64_t)job->examples);
    value = value_take(&job->sum, type, job->examples);
    /* Otherwise a probability that all members set to 0 could be negative. */
    return type != VALUE_I64 &&
                   fabs(value_to_double(type, value)) <= job->error_max
               ? 0
               : value;
}

static int sum_blocks(struct summing_job *job, uint8_t *model) {
    const struct difference_base *base = job->step->base;
    size_t position = 0;

    for (struct model_block block = {0};
         model_layout_next(&base->layout, &block);
         position += 8 * block.count) {
        RETURN_IF_ERROR(sum_block(job, position, block.count));
        for (size_t i = 0; i < block.count; i++) {
            uint64_t parent =
                value_load(block.type, base->model + block.offset, i);

            value_store(block.type, model + block.offset, i,
                        apply_sums(job, block.type, i, parent));
        }
    }
    return QRES_OK;
}

int aggregate_masked(const struct aggregation *step, int lane_bits,
                     uint8_t *model) {
    struct summing_job *job = calloc(
        1, sizeof *job + step->count / GROUP_SIZE_MIN * sizeof *job->groups);
    int result;

    if (job == NULL) {
        return QRES_E_MEMORY;
    }
    job->step = step;
    job->lane_bits = lane_bits;
    job->error_max = ldexp(GROUP_SIZE_MAX, -lane_bits - 1);
    index_groups(job);
    result = sum_blocks(job, model);
    free(job);
    return result;
}
