/*
 * model_values.h: the values of a model under an exact policy, and their mean.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 2 and 5.
 *
 * A value is a little-endian bit pattern of its type.
 */
#ifndef QRES_HOST_MODEL_VALUES_H
#define QRES_HOST_MODEL_VALUES_H

#include "internal/wide_sum.h"
#include "model_layout.h"
#include "qres/bits.h"

/* Requires a floating-point type. */
static inline struct float_format value_float_format(enum value_type type) {
    return type == VALUE_F64   ? FLOAT_BINARY64
           : type == VALUE_F32 ? FLOAT_BINARY32
           : type == VALUE_F16 ? (struct float_format){5, 10}
                               : (struct float_format){8, 7};
}

static inline uint64_t value_load(enum value_type type, const uint8_t *values,
                                  size_t index) {
    size_t width = value_width(type);

    return width == 8   ? qres_load64(values + 8 * index)
           : width == 4 ? qres_load32(values + 4 * index)
                        : qres_load16(values + 2 * index);
}

static inline void value_store(enum value_type type, uint8_t *values,
                               size_t index, uint64_t bits) {
    size_t width = value_width(type);

    if (width == 8) {
        qres_store64(values + 8 * index, bits);
    } else if (width == 4) {
        qres_store32(values + 4 * index, (uint32_t)bits);
    } else {
        qres_store16(values + 2 * index, (uint16_t)bits);
    }
}

static inline uint64_t value_sign(enum value_type type) {
    return UINT64_C(1) << (8 * value_width(type) - 1);
}

/* Maps values to bits that sort like them as signed integers, and back. */
static inline uint64_t value_key(enum value_type type, uint64_t bits) {
    uint64_t sign = type == VALUE_I64 ? 0 : bits & value_sign(type);

    /* Signs are random, so a branch would be slow. */
    return bits ^ (sign - (sign >> (8 * value_width(type) - 1)));
}

/* Returns 0 for a finite value. A full exponent carries into the sign. */
static inline uint64_t value_overflow(enum value_type type, uint64_t bits) {
    uint64_t hidden = UINT64_C(1) << value_float_format(type).fraction_bits;
    uint64_t sign = type == VALUE_I64 ? 0 : value_sign(type);

    return ((bits & (sign - hidden)) + hidden) & sign;
}

/* Exact, except for integers beyond 2^53. */
double value_to_double(enum value_type type, uint64_t bits);
/* Returns value - base, rounded once. */
double value_subtract(enum value_type type, uint64_t value, uint64_t base);

/* Add to a wide sum, and take its quotient as a value. */
void value_add(struct exact_sum *sum, enum value_type type, uint64_t bits,
               int64_t weight);
uint64_t value_take(struct exact_sum *sum, enum value_type type,
                    uint64_t divisor);

/* Blocks of the same type and length, with their weights. */
struct value_rows {
    const uint8_t *const *rows;
    const uint32_t *weights; /* none is 0 */
    size_t count;            /* 1 to 257 */
};

/* Writes the exact mean of each column, rounded once. `out` may be a row. */
void value_rows_mean(const struct value_rows *rows,
                     const struct model_block *block, uint8_t *out);

#endif
