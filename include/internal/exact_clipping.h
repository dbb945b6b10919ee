/*
 * internal/exact_clipping.h: the parts of the clipped mean in binary64.
 *
 * Module: swarm. Spec: spec/change.md 6.
 *
 * Numbers are bit patterns, and vectors are little-endian.
 */
#ifndef QRES_INTERNAL_EXACT_CLIPPING_H
#define QRES_INTERNAL_EXACT_CLIPPING_H

#include <stddef.h>
#include <stdint.h>

#define EXACT_CLIPPING_ITERATIONS 2

/* Sorts the numbers, and returns the upper median. */
uint64_t qres_exact_median(uint64_t *numbers, size_t count);
/* The Euclidean distance of two vectors of `size` bytes, at most 2^23. */
uint64_t qres_exact_distance(const uint8_t *row, const uint8_t *centre,
                             size_t size);
/* Returns 0 to QRES_UNCLIPPED. */
uint32_t qres_exact_clipping_factor(uint64_t distance, uint64_t radius);

#endif
