/*
 * drawn_steps.h: seeded columns with the structure that each step exploits.
 *
 * Tests: support. Freestanding, so that the platform digest can use it.
 */
#ifndef QRES_TESTS_DRAWN_STEPS_H
#define QRES_TESTS_DRAWN_STEPS_H

#include "qres/transform.h"

/* The kinds of step in a transformed page. */
#define STEPS_KIND_COUNT (QRES_TRANSFORM_WRAP + 1)

/* Shapes are numbered like those kinds; these follow. */
enum { STEPS_NOISE = STEPS_KIND_COUNT, STEPS_EXTREME, STEPS_SHAPE_COUNT };

static inline uint64_t steps_hash(uint64_t seed, uint64_t index) {
    uint64_t x = ((seed << 32) + index + 1) * 0x9e3779b97f4a7c15u;

    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
    x = (x ^ x >> 27) * 0x94d049bb133111ebu;
    return x ^ x >> 31;
}

static inline uint64_t steps_operand(unsigned shape, uint64_t seed,
                                     uint64_t row) {
    return steps_hash(seed + 1, row) % (shape == QRES_TRANSFORM_KEY ? 3 : 9999);
}

static inline uint64_t steps_extreme(uint64_t choice) {
    /* Zero, infinity, NaN and the least normal of both widths; the sign. */
    static const uint64_t edges[] = {0,
                                     0x7ff0000000000000,
                                     0x7ff8000000000000,
                                     0xfff0000000000000,
                                     0x0010000000000000,
                                     0x8000000000000000,
                                     0x7f800000,
                                     0x7fc00000,
                                     0xff800000,
                                     0x00800000,
                                     0x80000000};

    return edges[choice / 3 % (sizeof edges / sizeof *edges)] + choice % 3 - 1;
}

static inline uint64_t steps_cell(unsigned shape, uint64_t seed, uint64_t row) {
    uint64_t noise = steps_hash(seed, row);
    uint64_t operand = steps_operand(shape, seed, row);

    switch (shape) {
    case QRES_TRANSFORM_CONSTANT:
        return seed;
    case QRES_TRANSFORM_PAGE:
        return (row * row + noise % 4096) * 7;
    case QRES_TRANSFORM_SYMBOLS:
        return noise % 8 == 0 ? noise >> 62 : row % 4;
    case QRES_TRANSFORM_PARTITION:
        return noise % 5 == 0 ? (uint64_t)1 << 63 : row;
    case QRES_TRANSFORM_KEY:
        return (steps_hash(seed, operand) >> 30) + row * (operand + 1) +
               noise % 4;
    case QRES_TRANSFORM_PERIOD:
        return (steps_hash(seed, row % 5) >> 30) + row * (row % 5 + 1);
    case QRES_TRANSFORM_DECIMAL: /* the float32 1024 + k / 10 */
        return 0x44800000 + (noise % 9999 * 8192 + 5) / 10;
    case QRES_TRANSFORM_GRID:
        return (noise % 3000 * 1234567 + 500) / 1000;
    case QRES_TRANSFORM_FORMULA:
        return 3 * operand * operand + noise % 2;
    case QRES_TRANSFORM_DIVIDE:
        return noise % 99999 * 1000 + 7;
    case QRES_TRANSFORM_DICTIONARY:
        return steps_hash(seed, noise % 100) >> 20;
    case QRES_TRANSFORM_RUNS:
        return steps_hash(seed, row / 20) >> 20;
    case QRES_TRANSFORM_MATCHES:
        return steps_hash(seed, row % 211) >> 50;
    case QRES_TRANSFORM_DELTA:
        return row * row;
    case QRES_TRANSFORM_WRAP:
        return (row * 3571 + noise % 64) % 65536;
    case STEPS_NOISE:
        return noise;
    default:
        return steps_extreme(noise);
    }
}

static inline uint8_t steps_type(unsigned shape) {
    return shape == QRES_TRANSFORM_DECIMAL ? QRES_TYPE_F32 : QRES_TYPE_I64;
}

static inline struct qres_transform_plan steps_plan(unsigned shape) {
    struct qres_transform_plan plan = {0};

    plan.keys[0] = shape == QRES_TRANSFORM_KEY;
    /* Operand 1, squared. */
    plan.terms[0] = shape == QRES_TRANSFORM_FORMULA ? 1 | 1 << 5 : 0;
    return plan;
}

/* Drops the bits that a type lacks. */
static inline int64_t steps_narrow(unsigned type, uint64_t value) {
    int64_t cell = qres_int64(value);
    uint8_t sample[8];

    qres_type_store((enum qres_type)type, &cell, 1, sample, 8);
    qres_type_load((enum qres_type)type, sample, 8, 1, &cell);
    return cell;
}

static inline uint8_t steps_base(unsigned type) {
    return type >= QRES_TYPE_F32 ? QRES_BASE_ORDERED : QRES_BASE_NATIVE;
}

#endif
