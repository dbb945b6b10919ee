/*
 * drawn_pipeline.h: seeded columns for the stages and leaves of pipeline pages.
 *
 * Tests: support. Freestanding, so that the platform digest can use it.
 */
#ifndef QRES_TESTS_DRAWN_PIPELINE_H
#define QRES_TESTS_DRAWN_PIPELINE_H

#include "drawn_steps.h"

/* These follow the shapes of drawn_steps.h. */
enum {
    PIPELINE_ONE_VALUE = STEPS_SHAPE_COUNT, /* all other rows are null */
    PIPELINE_HALF_NULL,
    PIPELINE_OUTAGES,
    PIPELINE_KEYS, /* the operand of shape QRES_TRANSFORM_KEY */
    PIPELINE_NULL_KEYS,
    PIPELINE_OPERAND, /* that of shape QRES_TRANSFORM_FORMULA */
    PIPELINE_CLOCK,
    PIPELINE_IDLE,
    PIPELINE_WAVE,
    PIPELINE_BURSTS,
    PIPELINE_MAGNITUDES,
    PIPELINE_LIMITS,
    PIPELINE_NANS,
    PIPELINE_WIDENED, /* float32 numbers, in a column of type f64 */
    PIPELINE_SHAPE_COUNT
};

/* Two parabolas per period, whose differences change smoothly. */
static inline uint64_t pipeline_wave(uint64_t row) {
    uint64_t height = 500 * (row % 23) * (23 - row % 23);

    return row / 23 % 2 != 0 ? 0 - height : height;
}

static inline uint64_t pipeline_bits(unsigned shape, unsigned type,
                                     uint64_t seed, uint64_t row) {
    uint64_t null = (uint64_t)qres_type_missing((enum qres_type)type);
    uint64_t sign = (uint64_t)1
                    << (8 * qres_type_width((enum qres_type)type) - 1);
    uint64_t key = steps_operand(QRES_TRANSFORM_KEY, seed, row);
    uint64_t noise = steps_hash(seed, row);

    switch (shape) {
    case PIPELINE_ONE_VALUE:
        return row == seed % 16 ? noise : null;
    case PIPELINE_HALF_NULL:
        return row % 2 == seed % 2 ? row + noise % 8 : null;
    case PIPELINE_OUTAGES:
        return steps_hash(seed, row / 9) % 3 == 0 ? null : row + noise % 8;
    case PIPELINE_KEYS:
        return key;
    case PIPELINE_NULL_KEYS:
        return key == 0 ? null : key;
    case PIPELINE_OPERAND:
        return steps_operand(QRES_TRANSFORM_FORMULA, seed, row);
    case PIPELINE_CLOCK:
        return 1700000000000 + 1000 * (row + row / 97) + (noise % 32 == 0);
    case PIPELINE_IDLE:
        return row / 40 % 3 == 0 ? noise % 1000 : 0;
    case PIPELINE_WAVE:
        return pipeline_wave(row) + noise % 4;
    case PIPELINE_BURSTS:
        return noise % ((uint64_t)2 << steps_hash(seed, row / 32) % 4 * 4);
    case PIPELINE_MAGNITUDES:
        return (noise >> steps_hash(seed + 2, row) % 64) ^ (0 - row % 2);
    case PIPELINE_LIMITS:
        return (noise % 2 != 0 ? sign : 0) - noise / 2 % 2;
    case PIPELINE_NANS: /* with payloads, and both zeros */
        return (noise % 2 != 0 ? sign : 0) |
               (noise % 3 == 0 ? 0 : null | noise >> 56);
    case PIPELINE_WIDENED:
        return 0x4030000000000000 + ((row * 50 + noise % 999) << 29);
    default:
        return steps_cell(shape, seed, row);
    }
}

static inline int64_t pipeline_cell(unsigned shape, unsigned type,
                                    uint64_t seed, uint64_t row) {
    return steps_narrow(type, pipeline_bits(shape, type, seed, row));
}

static inline uint8_t pipeline_type(unsigned shape) {
    return shape == PIPELINE_WIDENED ? QRES_TYPE_F64 : steps_type(shape);
}

#endif
