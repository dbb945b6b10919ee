/*
 * exact.h: combines IEEE 754 binary64 numbers in integer arithmetic.
 *
 * Module: swarm. Spec: spec/change.md 6.
 *
 * Numbers are bit patterns. Encoded vectors are little-endian.
 */
#ifndef QRES_EXACT_H
#define QRES_EXACT_H

#include "internal/exact_clipping.h"
#include "qres/change.h"

#define EXACT_SIZE      8
#define EXACT_WORK_SIZE 32 /* bytes of scratch memory per member */

static inline int exact_is_finite(uint64_t number) {
    return (number >> 52 & 0x7ff) != 0x7ff;
}

uint64_t qres_exact_from_units(int32_t units, unsigned fraction_bits);
/* Rounds to the nearest unit, and saturates. */
int32_t qres_exact_to_units(uint64_t number, unsigned fraction_bits);

/* The weights must not all be 0. */
uint64_t qres_exact_mean(const uint64_t *numbers, const uint32_t *weights,
                         size_t count);

/*
 * Writes the parent's coefficients plus the aggregate of the changes to `out`.
 * changes->work has EXACT_WORK_SIZE bytes per change, is aligned for uint64_t,
 * and begins with their weights as uint32_t, which only the plain mean uses.
 */
void qres_exact_aggregate(const struct qres_training *training,
                          const struct qres_changes *changes,
                          const uint8_t *parent, uint8_t *out);

#endif
