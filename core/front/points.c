/*
 * points.c: many points of a lattice to their floats at once.
 *
 * Room: front. Spec: spec/format.md 5.8.
 */
#include "qres/cells.h"
#include "qres/simd.h"

/* 0: the portable form, for tests. */
#ifndef POINTS_VECTORS
#define POINTS_VECTORS 1
#endif

#if POINTS_VECTORS && defined(QRES_SIMD)
#include "points_simd.h"
#endif

static void round_points(const struct qres_lattice *lattice, int64_t *values,
                         size_t count) {
    for (size_t i = 0; i < count; i++) {
        values[i] = qres_point_round(
            lattice->map, qres_segment_point(lattice->segment, values[i]),
            lattice->digits);
    }
}

#if POINTS_VECTORS && defined(QRES_SIMD)

/* What a kernel leaves is for the portable form. */
QRES_SIMD static size_t round_vectors(const struct qres_lattice *lattice,
                                      int64_t *values, size_t count) {
    const struct qres_segment *segment = lattice->segment;
    struct wide_lattice wide;
    size_t i = 0;

    if (lattice->map->wide || lattice->map->base != QRES_BASE_ORDERED ||
        count < WIDE_CELLS ||
        !wide_lattice_init(&wide, segment, values, count, lattice->digits)) {
        return 0;
    }
    for (; i + WIDE_CELLS <= count; i += WIDE_CELLS) {
        if (!wide_points(&wide, values + i)) {
            round_points(lattice, values + i, WIDE_CELLS);
        }
    }
    return i;
}

#endif

void qres_points_round(const struct qres_lattice *lattice, int64_t *values,
                       size_t count, uint8_t *octaves) {
    size_t done = 0;

    QRES_ASSERT(lattice->map->base == QRES_BASE_ORDERED ||
                lattice->map->base == QRES_BASE_DIGITS);
    QRES_ASSERT(lattice->digits <= QRES_BASE_DIGITS_MAX);
    for (size_t i = 0; octaves != NULL && i < count; i++) {
        octaves[i] =
            (uint8_t)((uint32_t)qres_segment_point(lattice->segment, values[i])
                          .exponent %
                      16);
    }
#if POINTS_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        done = round_vectors(lattice, values, count);
    }
#endif
    round_points(lattice, values + done, count - done);
}
