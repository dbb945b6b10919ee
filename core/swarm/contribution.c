/*
 * contribution.c: weighs the contributors of a step, and combines their losses.
 *
 * Module: swarm. Spec: spec/change.md 5.
 *
 * Losses are IEEE 754 binary32 values, processed as integers. Every rounding
 * here is part of the protocol.
 */
#include "contribution.h"

#include "merge.h"
#include "qres/bits.h"
#include "qres/fix.h"

#define LOSS_SIGN   UINT32_C(0x80000000)
#define LOSS_HIDDEN UINT32_C(0x00800000) /* the implicit leading bit */

enum {
    LOSS_FRACTION_BITS = 23,
    LOSS_GUARD_BITS = 14 /* 24 + 14 bits, times 2^16 * 2^8, fit into int64_t */
};

void qres_contribution_fill(uint32_t *examples, size_t count) {
    uint64_t total = 0;
    uint32_t known = 0;

    for (size_t i = 0; i < count; i++) {
        total += examples[i];
        known += examples[i] != 0;
    }
    for (size_t i = 0; i < count; i++) {
        if (examples[i] == 0) {
            examples[i] = known == 0 ? 1 : (uint32_t)(total / known);
        }
    }
}

void qres_contribution_weigh(uint32_t *examples, size_t count) {
    uint32_t largest = UINT16_MAX;

    qres_contribution_fill(examples, count);
    for (size_t i = 0; i < count; i++) {
        largest = examples[i] > largest ? examples[i] : largest;
    }
    for (size_t i = 0; i < count; i++) {
        examples[i] =
            (uint32_t)(((uint64_t)examples[i] * UINT16_MAX + largest - 1) /
                       largest);
    }
}

static unsigned loss_exponent(uint32_t loss) {
    return loss >> LOSS_FRACTION_BITS & 0xff;
}

int qres_loss_is_finite(uint32_t loss) {
    return loss_exponent(loss) != 0xff;
}

/* Maps a loss to bits that sort in its order as int32_t, and back. */
static uint32_t flip_loss(uint32_t loss) {
    return (loss & LOSS_SIGN) != 0 ? loss ^ ~LOSS_SIGN : loss;
}

uint32_t qres_loss_median(uint32_t *losses, size_t count) {
    size_t known = 0;

    for (size_t i = 0; i < count; i++) {
        if (qres_loss_is_finite(losses[i])) {
            losses[known++] = flip_loss(losses[i]);
        }
    }
    if (2 * known <= count) {
        return QRES_LOSS_UNKNOWN; /* all reports may be Byzantine */
    }
    qres_merge_sort((int32_t *)losses, known);
    return flip_loss(losses[known / 2]);
}

/* The significand with guard bits, at its own or a higher exponent. */
static int64_t align_loss(uint32_t loss, unsigned exponent) {
    uint64_t significand = loss % LOSS_HIDDEN + LOSS_HIDDEN;
    unsigned shift = exponent - loss_exponent(loss);
    int64_t size = loss_exponent(loss) == 0 || shift >= 64
                       ? 0
                       : (int64_t)(significand << LOSS_GUARD_BITS >> shift);

    return (loss & LOSS_SIGN) != 0 ? -size : size;
}

/* The inverse of align_loss(), rounded towards zero. */
static uint32_t pack_loss(int64_t value, unsigned exponent) {
    uint64_t size = qres_abs64(value);

    for (; exponent != 0; exponent--, size *= 2) {
        uint32_t significand = (uint32_t)(size >> LOSS_GUARD_BITS);

        if (significand >= LOSS_HIDDEN) {
            return (value < 0 ? LOSS_SIGN : 0) |
                   (uint32_t)exponent << LOSS_FRACTION_BITS |
                   (significand - LOSS_HIDDEN);
        }
    }
    return 0;
}

uint32_t qres_loss_mean(const uint32_t *losses, const uint32_t *weights,
                        size_t count) {
    unsigned exponent = 0;
    uint64_t total = 0;
    int64_t sum = 0;

    for (size_t i = 0; i < count; i++) {
        if (qres_loss_is_finite(losses[i]) &&
            loss_exponent(losses[i]) > exponent) {
            exponent = loss_exponent(losses[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (qres_loss_is_finite(losses[i])) {
            sum += align_loss(losses[i], exponent) * weights[i];
            total += weights[i];
        }
    }
    return total == 0 ? QRES_LOSS_UNKNOWN
                      : pack_loss(qres_merge_divide(sum, total), exponent);
}
