/*
 * slot_model.c: models on the common grid, within the norm.
 *
 * Room: trust. Spec: spec/protocol.md 4.3, 4.4.
 */
#include "slot_model.h"

#include "qres/fix.h"

enum {
    BLOCK = 32,
    MODEL_BITS = 15,
    SHORT_DROP = 8, /* from Q16.16 to Q8.8 */
    SCALED_MAX = (1 << SHORT_DROP) - 1,
    VALUE_MAX = INT16_MAX * 65536
};

/* size / 2^drop, to nearest, ties to even, or, if `cut`, towards 0. */
static uint32_t scale(uint32_t size, int drop, int cut) {
    uint32_t quotient;
    uint32_t rest;

    if (drop <= 0) {
        return size << -drop;
    }
    quotient = size >> drop;
    rest = size - (quotient << drop);
    return cut ? quotient
               : quotient + (rest + (quotient & 1) > (uint32_t)1 << (drop - 1));
}

static uint32_t largest_of(const int32_t *values, size_t count) {
    uint32_t largest = 0;

    for (size_t i = 0; i < count; i++) {
        uint32_t size = (uint32_t)qres_abs64(values[i]);

        largest = size > largest ? size : largest;
    }
    return largest;
}

static void write_numbers(const int32_t *values, size_t count, int drop,
                          int cut, uint8_t *out) {
    for (size_t i = 0; i < count; i++) {
        uint32_t size = scale((uint32_t)qres_abs64(values[i]), drop, cut);

        qres_store16(out + 2 * i, (uint16_t)(values[i] < 0 ? 0 - size : size));
    }
}

static void write_block(const int32_t *values, size_t count, int cut,
                        uint8_t *out) {
    uint32_t largest = largest_of(values, count);
    int drop = -16; /* zeros have exponent 0 */

    QRES_ASSERT(count >= 1 && count <= BLOCK);
    if (largest != 0) {
        drop = (int)qres_bit_length64(largest) - MODEL_BITS;
        drop += scale(largest, drop, cut) > INT16_MAX;
        out[0] = (uint8_t)(drop - 16);
    } else {
        out[0] = 0;
    }
    write_numbers(values, count, drop, cut, out + 1);
}

static void write_blocks(const int32_t *values, size_t count, int cut,
                         uint8_t *out) {
    for (size_t i = 0; i < count; i += BLOCK) {
        size_t part = count - i < BLOCK ? count - i : BLOCK;

        write_block(values + i, part, cut, out);
        out += QRES_BFP_SIZE(part);
    }
}

/* The model in the form that fits, and the flags that say which. */
static void write_model(const struct qres_swarm_policy *policy,
                        const struct qres_statement *statement, int cut,
                        uint8_t *slot) {
    const int32_t *values = statement->values;
    size_t count = policy->dimension;
    uint32_t largest = largest_of(values, count);

    if (!statement->is_short ||
        (policy->reserved & QRES_POLICY_SHORT_STORMS) == 0 ||
        scale(largest, SHORT_DROP, cut) > INT16_MAX) {
        slot[1] = 0;
        write_blocks(values, count, cut, slot + QRES_SLOT_MODEL);
    } else if (largest > SCALED_MAX) {
        slot[1] = QRES_SLOT_IS_SHORT;
        write_numbers(values, count, SHORT_DROP, cut, slot + QRES_SLOT_MODEL);
    } else { /* all would nearly vanish; in units of 2^-16 they are exact */
        slot[1] = QRES_SLOT_IS_SHORT | QRES_SLOT_IS_SCALED;
        write_numbers(values, count, 0, cut, slot + QRES_SLOT_MODEL);
    }
}

static int is_within(const uint8_t *slot, size_t count, uint32_t norm) {
    uint64_t room = (uint64_t)norm * norm;

    for (size_t i = 0; i < count && norm != 0; i++) {
        uint64_t size = qres_abs64(qres_slot_value(slot, i));

        if (size * size > room) {
            return 0;
        }
        room -= size * size;
    }
    return 1;
}

void qres_slot_model_write(const struct qres_swarm_policy *policy,
                           struct qres_statement *statement, uint8_t *slot) {
    int32_t *values = statement->values;
    size_t count = policy->dimension;
    unsigned scale_bits =
        qres_policy_length(policy) != 0 ? statement->scale : 0u;
    uint32_t norm = qres_policy_norm(policy, scale_bits);

    QRES_ASSERT(scale_bits % 8 == 0 && scale_bits <= QRES_SLOT_SCALE_MAX);
    for (size_t i = 0; i < count; i++) {
        values[i] = values[i] > VALUE_MAX    ? VALUE_MAX
                    : values[i] < -VALUE_MAX ? -VALUE_MAX
                                             : values[i];
    }
    /* Rounding a shard up could take the whole vector beyond the limit. */
    write_model(policy, statement, qres_policy_shards(policy) > 1, slot);
    if (!is_within(slot, count, norm)) {
        qres_clip(values, count, norm);
        write_model(policy, statement, 1, slot);
    }
    slot[1] |= (uint8_t)(scale_bits / 8 << 6);
    /* What is written is what readers take. */
    QRES_ASSERT(qres_slot_model_check(policy, slot));
}

/* Whole multiples of 2^-16 that fit 32 bits. */
static int is_on_grid(const struct qres_bfp *block) {
    int bits = -16 - block->exponent; /* that must be 0 */
    uint32_t all = 0;

    for (size_t i = 0; i < block->count; i++) {
        all |= (uint32_t)qres_abs64(block->mantissas[i]);
    }
    return block->exponent <= 0 &&
           (bits <= 0 ||
            (bits < MODEL_BITS && (all & (((uint32_t)1 << bits) - 1)) == 0));
}

/* As large as writers make it: each model has one form. */
static int is_short_model(const uint8_t *slot, size_t count) {
    uint32_t largest = 0;

    for (size_t i = 0; i < count; i++) {
        uint32_t size = (uint32_t)qres_abs64(qres_slot_value(slot, i));

        largest = size > largest ? size : largest;
    }
    return (slot[1] & QRES_SLOT_IS_SCALED) != 0
               ? largest <= SCALED_MAX
               : largest != 0 && largest >> SHORT_DROP <= INT16_MAX;
}

int qres_slot_model_check(const struct qres_swarm_policy *policy,
                          const uint8_t *slot) {
    const uint8_t *in = slot + QRES_SLOT_MODEL;
    uint32_t norm = qres_policy_norm(policy, qres_slot_scale(slot));
    struct qres_bfp block;

    if ((slot[1] & QRES_SLOT_IS_SHORT) != 0) {
        return is_short_model(slot, policy->dimension) &&
               is_within(slot, policy->dimension, norm);
    }
    for (size_t i = 0; i < policy->dimension; i += BLOCK) {
        size_t left = policy->dimension - i;
        size_t part = left < BLOCK ? left : BLOCK;

        if (qres_bfp_unpack(&block, part, in) != QRES_OK ||
            !is_on_grid(&block)) {
            return 0;
        }
        in += QRES_BFP_SIZE(part);
    }
    return is_within(slot, policy->dimension, norm);
}
