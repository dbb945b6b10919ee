/*
 * drawn_quick.h: seeded columns that use every feature of quick pages.
 *
 * Tests: support. Freestanding, because the conformance program uses it too.
 */
#ifndef QRES_TESTS_DRAWN_QUICK_H
#define QRES_TESTS_DRAWN_QUICK_H

#include "qres/quick.h"

enum quick_shape {
    DRAWN_WALK,    /* steps of 4 bits */
    DRAWN_NOISE,   /* 4 bits around a constant */
    DRAWN_WAVE,    /* a resonance */
    DRAWN_ECHO,    /* steps that repeat after seven rows */
    DRAWN_CLOCK,   /* a large step, and rare exceptions to it */
    DRAWN_HELD,    /* rare changes */
    DRAWN_LEVELS,  /* 64 uneven values, and nulls */
    DRAWN_GAPS,    /* a walk with runs of nulls */
    DRAWN_ULPS,    /* a walk with noise in the last bit */
    DRAWN_BURSTS,  /* zeros, and blocks of any magnitude */
    DRAWN_SPECIAL, /* a walk with extremes, subnormal numbers and NaNs */
    DRAWN_RANDOM,
    DRAWN_COUNT
};

static inline int64_t quick_drawn_integer(unsigned shape, uint64_t r,
                                          const int64_t *before, size_t i) {
    int64_t last = i >= 1 ? before[i - 1] : 0;
    int64_t step = (int64_t)(r % 15) - 7;

    switch (shape) {
    case DRAWN_NOISE:
        return 100 + step;
    case DRAWN_WAVE:
        return i < 2 ? 0 : (500 * last - 255 * before[i - 2]) / 256 + step;
    case DRAWN_ECHO:
        return i < 7 ? step : before[i - 7] * 63 / 64 + step;
    case DRAWN_CLOCK:
        return (int64_t)(i + i / 700) * 600 + (i % 3001 == 3000);
    case DRAWN_HELD:
        return last + (r >> 58 == 0 ? step : 0);
    case DRAWN_LEVELS:
        return (int64_t)(r % 64 * (r % 64) * 7 + r % 64 / 3);
    case DRAWN_BURSTS:
        return i / 32 % 3 == 0 ? 0 : qres_asr64(qres_int64(r), i / 32 * 7 % 64);
    default:
        return last + step;
    }
}

/* Floats are decimals with seed % 8 places. */
static inline void quick_draw(unsigned shape, enum qres_type type,
                              uint64_t seed, int64_t *cells, size_t count) {
    unsigned width = 8 * (unsigned)qres_type_width(type);
    struct qres_rng rng;

    qres_rng_init(&rng, seed, shape);
    for (size_t i = 0; i < count; i++) {
        cells[i] = quick_drawn_integer(shape, qres_rng_u64(&rng), cells, i);
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t r = qres_rng_u64(&rng);
        uint64_t bits = type == QRES_TYPE_F32
                            ? qres_decimal_to_float32(cells[i], seed % 8)
                        : type == QRES_TYPE_F64
                            ? qres_decimal_to_float64(cells[i], seed % 8)
                            : (uint64_t)cells[i];
        uint8_t sample[8];

        if ((shape == DRAWN_GAPS && i % 500 < 70) ||
            (shape == DRAWN_LEVELS && r % 50 == 0)) {
            bits = (uint64_t)qres_type_missing(type);
        } else if (shape == DRAWN_ULPS) {
            bits += r % 2;
        } else if (shape == DRAWN_SPECIAL && r % 23 == 0) {
            bits = (r >> 62 << (width - 1)) + (r >> 8) % 3 - 1;
        } else if (shape == DRAWN_RANDOM ||
                   (shape == DRAWN_SPECIAL && r % 23 == 1)) {
            bits = r;
        }
        qres_store64(sample, bits);
        qres_type_load(type, sample, 8, 1, cells + i);
    }
}

#endif
