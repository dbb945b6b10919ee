/*
 * model_values.c: the values of a model under an exact policy, and their mean.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 5.
 *
 * The members' values of one weight usually have similar magnitudes, so their
 * sum fits into 64 bits. Any other sum takes the wide path, with equal results.
 */
#include "model_values.h"

#include <math.h>
#include <string.h>

#include "qres/fix.h"

double value_to_double(enum value_type type, uint64_t bits) {
    uint32_t single = (uint32_t)(type == VALUE_BF16 ? bits << 16 : bits);
    double wide;
    float narrow;

    if (type == VALUE_I64) {
        return (double)qres_int64(bits);
    }
    if (type == VALUE_F64) {
        memcpy(&wide, &bits, sizeof wide);
        return wide;
    }
    if (type == VALUE_F16) {
        int exponent = (int)(single >> 10 & 31);

        wide = exponent == 0 ? ldexp(single & 1023, -24)
                             : ldexp(1024 + (single & 1023), exponent - 25);
        return single >> 15 != 0 ? -wide : wide;
    }
    memcpy(&narrow, &single, sizeof narrow);
    return (double)narrow;
}

double value_subtract(enum value_type type, uint64_t value, uint64_t base) {
    if (type != VALUE_I64) {
        return value_to_double(type, value) - value_to_double(type, base);
    }
    return qres_int64(value) >= qres_int64(base) ? (double)(value - base)
                                                 : -(double)(base - value);
}

void value_add(struct exact_sum *sum, enum value_type type, uint64_t bits,
               int64_t weight) {
    if (type == VALUE_I64) {
        qres_wide_add_integer(sum, qres_int64(bits), 0, weight);
    } else {
        qres_wide_add_float(sum, bits, value_float_format(type), weight);
    }
}

uint64_t value_take(struct exact_sum *sum, enum value_type type,
                    uint64_t divisor) {
    return type == VALUE_I64
               ? (uint64_t)qres_wide_take_integer(sum, divisor, 0)
               : qres_wide_take_float(sum, divisor, value_float_format(type));
}

/* ---- the mean ------------------------------------------------------------ */

struct mean_job {
    struct value_rows all;
    uint64_t total;
    int slack; /* by which a significand can be shifted in a sum of 63 bits */
    struct exact_sum sum;
};

/* Rounds sum / total, whose unit is the last bit at a biased exponent. */
static inline bool pack_narrow_mean(enum value_type type, int64_t sum,
                                    uint64_t total, int exponent,
                                    uint64_t *out) {
    const int fraction_bits = value_float_format(type).fraction_bits;
    const unsigned zeros = qres_clz64(qres_abs64(sum));
    const uint64_t dividend = qres_abs64(sum) << zeros;
    const uint64_t quotient = dividend / total;
    const int excess = (int)qres_bit_length64(quotient) - fraction_bits - 1;
    uint64_t size = quotient | (dividend % total != 0);

    exponent += excess - (int)zeros;
    if (excess < 2 || exponent < 1) { /* too few bits to round, or subnormal */
        return false;
    }
    size = (size >> excess) +
           ((size & ((UINT64_C(1) << excess) - 1)) + (size >> excess & 1) >
            UINT64_C(1) << (excess - 1));
    *out = (((uint64_t)(exponent - 1) << fraction_bits) + size) |
           (sum < 0 ? value_sign(type) : 0);
    return true;
}

/* Returns false unless the exponents are close to that of the first row. */
static inline bool find_narrow_mean(const struct mean_job *job,
                                    enum value_type type, size_t index,
                                    uint64_t *out) {
    const int fraction_bits = value_float_format(type).fraction_bits;
    const uint64_t hidden = UINT64_C(1) << fraction_bits;
    const uint64_t sign = value_sign(type);
    const uint64_t first = value_load(type, job->all.rows[0], index);
    const int least = (int)((first & ~sign) >> fraction_bits) - job->slack / 2;
    bool is_close = true;
    uint64_t sum = 0;

    for (size_t i = 0; i < job->all.count; i++) {
        uint64_t bits = value_load(type, job->all.rows[i], index);
        int exponent = (int)((bits & ~sign) >> fraction_bits);
        unsigned shift = (unsigned)(exponent - least);
        uint64_t negation = 0 - (uint64_t)((bits & sign) != 0);
        uint64_t term = ((bits & (hidden - 1)) + hidden) * job->all.weights[i]
                        << shift % 64;

        is_close &= (exponent != 0) & (shift <= (unsigned)job->slack);
        sum += (term ^ negation) - negation;
    }
    return is_close && sum != 0 &&
           pack_narrow_mean(type, qres_int64(sum), job->total, least, out);
}

static uint64_t find_wide_mean(struct mean_job *job, enum value_type type,
                               size_t index) {
    const uint64_t first = value_load(type, job->all.rows[0], index);
    size_t equal = 1;

    while (equal < job->all.count &&
           value_load(type, job->all.rows[equal], index) == first) {
        equal++;
    }
    if (equal == job->all.count) {
        return first;
    }
    for (size_t i = 0; i < job->all.count; i++) {
        value_add(&job->sum, type, value_load(type, job->all.rows[i], index),
                  job->all.weights[i]);
    }
    return value_take(&job->sum, type, job->total);
}

static inline void average_columns(struct mean_job *job, enum value_type type,
                                   size_t count, uint8_t *out) {
    const bool may_be_narrow = type != VALUE_I64 && job->slack >= 0;

    for (size_t index = 0; index < count; index++) {
        uint64_t mean;

        if (!may_be_narrow || !find_narrow_mean(job, type, index, &mean)) {
            mean = find_wide_mean(job, type, index);
        }
        value_store(type, out, index, mean);
    }
}

void value_rows_mean(const struct value_rows *rows,
                     const struct model_block *block, uint8_t *out) {
    struct mean_job job = {.all = *rows};
    bool is_one_row = true;

    for (size_t i = 0; i < rows->count; i++) {
        job.total += rows->weights[i];
        is_one_row &= rows->rows[i] == rows->rows[0];
    }
    job.slack = 62 - (int)qres_bit_length64(job.total) -
                value_float_format(block->type).fraction_bits;
    if (is_one_row) {
        memmove(out, rows->rows[0], block->size);
    } else if (block->type == VALUE_F32) { /* a constant type is faster */
        average_columns(&job, VALUE_F32, block->count, out);
    } else {
        average_columns(&job, block->type, block->count, out);
    }
}
