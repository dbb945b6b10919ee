/*
 * qres/fix.h: exact decimal, floating-point and fixed-point arithmetic.
 *
 * Module: fix (layer 1). Spec: spec/arithmetic.md 2.
 *
 * IEEE 754 binary32 and binary64 values are passed as their bits, in uint32_t
 * and uint64_t: the core library uses no floating-point operations. No function
 * allocates. All are thread-safe, but threads must not share a qres_rng.
 */
#ifndef QRES_FIX_H
#define QRES_FIX_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

/* 5^27 is the largest power of five that fits 64 bits. */
#define QRES_DECIMAL_PLACES_MAX 27

/*
 * For |k| below these limits, each k / 10^places rounds to a different float,
 * because 10^-places exceeds the spacing of adjacent floats.
 */
#define QRES_DECIMAL_UNIQUE32 ((int64_t)1 << 23)
#define QRES_DECIMAL_UNIQUE64 ((int64_t)1 << 52)

/*
 * Conversion constants for a number of decimal places. Obtain them from
 * qres_decimal_at, or from qres_divisor_init for other divisors.
 */
struct qres_decimal {
    uint64_t reciprocal; /* floor(2^127 / (power << shift)), below 2^64 */
    uint64_t power;      /* 5^places */
    int32_t shift;       /* leading zero bits of power */
    int32_t places;      /* 0..QRES_DECIMAL_PLACES_MAX */
};

/* Returns static constants, or NULL if places > QRES_DECIMAL_PLACES_MAX. */
QRES_API const struct qres_decimal *qres_decimal_at(unsigned places);

/*
 * Returns the binary32 nearest to k / 10^places, with ties to even.
 *
 *   decimal  in  from qres_decimal_at(places)
 *   k        in  any value; 0 gives +0.0
 *
 * The result is always zero or normal, since 10^-27 and 2^63 are in the normal
 * range. Cost: one 64 x 64-bit product, and a 128-bit division for ties. See
 * spec/arithmetic.md 2.1.
 */
QRES_API uint32_t qres_decimal_round32(const struct qres_decimal *decimal,
                                       int64_t k);

/*
 * Like qres_decimal_round32, for binary64. About one k in 700 also requires the
 * division.
 */
QRES_API uint64_t qres_decimal_round64(const struct qres_decimal *decimal,
                                       int64_t k);

/* Like qres_decimal_round32, given `places`. Returns 0 if that is too large. */
QRES_API uint32_t qres_decimal_to_float32(int64_t k, unsigned places);

/* Like qres_decimal_round64, given `places`. Returns 0 if that is too large. */
QRES_API uint64_t qres_decimal_to_float64(int64_t k, unsigned places);

/*
 * Converts `count` integers like qres_decimal_to_float32. Returns 0, or
 * QRES_E_ARG if `places` exceeds QRES_DECIMAL_PLACES_MAX.
 */
QRES_MUST_CHECK QRES_API int qres_decimal_to_float32_array(const int64_t *k,
                                                           size_t count,
                                                           unsigned places,
                                                           uint32_t *bits);

/* Like qres_decimal_to_float32_array, for binary64. */
QRES_MUST_CHECK QRES_API int qres_decimal_to_float64_array(const int64_t *k,
                                                           size_t count,
                                                           unsigned places,
                                                           uint64_t *bits);

/*
 * Finds an integer k for which qres_decimal_round32 returns exactly `bits`.
 *
 *   decimal  in   from qres_decimal_at(places)
 *   bits     in   any binary32 value
 *   k        out  the integer nearest to value * 10^places, ties away from 0
 *
 * Returns 0, or QRES_E_RANGE if that integer exceeds int64 or does not restore
 * the value, as for NaN, infinity, -0.0 or a value with more decimal places.
 *
 * If |value * 10^places| < QRES_DECIMAL_UNIQUE32, k is unique, and QRES_E_RANGE
 * proves that none exists. Above that limit, other integers may round to the
 * same bits. Cost: one 64 x 64-bit product and no division.
 */
QRES_MUST_CHECK QRES_API int
qres_decimal_match32(const struct qres_decimal *decimal, uint32_t bits,
                     int64_t *k);

/* Like qres_decimal_match32, for binary64 and QRES_DECIMAL_UNIQUE64. */
QRES_MUST_CHECK QRES_API int
qres_decimal_match64(const struct qres_decimal *decimal, uint64_t bits,
                     int64_t *k);

/*
 * Like qres_decimal_match32, given `places`. Also returns QRES_E_ARG if
 * `places` exceeds QRES_DECIMAL_PLACES_MAX.
 */
QRES_MUST_CHECK QRES_API int
qres_float32_to_decimal(uint32_t bits, unsigned places, int64_t *k);

/* Like qres_float32_to_decimal, for binary64. */
QRES_MUST_CHECK QRES_API int
qres_float64_to_decimal(uint64_t bits, unsigned places, int64_t *k);

/*
 * Converts a binary64 to the binary32 with the same value, sign and NaN
 * payload. Returns 0, or QRES_E_RANGE if qres_float32_widen cannot produce
 * `bits`.
 */
QRES_MUST_CHECK QRES_API int qres_float64_narrow(uint64_t bits, uint32_t *out);

/* Converts a binary32 to binary64 exactly, including subnormals and NaNs. */
QRES_API uint64_t qres_float32_widen(uint32_t bits);

/*
 * Returns the binary32 nearest to x * 2^exponent, with ties to even. All
 * arguments are valid: x = 0 gives +0.0, overflow gives an infinity, and
 * underflow gives a subnormal or zero, each with the sign of x.
 *
 * Cost: a few shifts. See spec/arithmetic.md 2.2, equation (4a).
 */
QRES_API uint32_t qres_float32_from_fixed(int64_t x, int32_t exponent);

/* Like qres_float32_from_fixed, for binary64. */
QRES_API uint64_t qres_float64_from_fixed(int64_t x, int32_t exponent);

/*
 * Maps a binary32 one-to-one to its ordered integer, so that -NaN < -inf < ...
 * < -0.0 (-1) < +0.0 (0) < ... < +inf < +NaN. On bit patterns, the map is its
 * own inverse.
 */
static inline int32_t qres_float32_order(uint32_t bits) {
    return qres_int32(bits >> 31 != 0 ? bits ^ 0x7fffffff : bits);
}

/* The inverse of qres_float32_order. */
static inline uint32_t qres_float32_unorder(int32_t order) {
    return order < 0 ? (uint32_t)order ^ 0x7fffffff : (uint32_t)order;
}

/* Like qres_float32_order, for binary64. */
static inline int64_t qres_float64_order(uint64_t bits) {
    return qres_int64(bits >> 63 != 0 ? bits ^ INT64_MAX : bits);
}

/* The inverse of qres_float64_order. */
static inline uint64_t qres_float64_unorder(int64_t order) {
    return order < 0 ? (uint64_t)order ^ INT64_MAX : (uint64_t)order;
}

/*
 * The fixed-point types Q16.16 and Q8.8, with the values raw / 2^16 and raw /
 * 2^8. They are structs so that `a * b` does not compile. Arithmetic saturates.
 * Products and quotients are rounded once, half up: floor(exact + 1/2). See
 * spec/arithmetic.md 2.3.
 */
typedef struct {
    int32_t raw;
} qres_q16;

typedef struct {
    int16_t raw;
} qres_q8;

/* The raw values of 1. */
#define QRES_Q16_ONE ((int32_t)65536)
#define QRES_Q8_ONE  ((int16_t)256)

/* Returns raw / 2^16 as a Q16.16, saturated. */
static inline qres_q16 qres_q16_saturate(int64_t raw) {
    qres_q16 x = {raw > INT32_MAX   ? INT32_MAX
                  : raw < INT32_MIN ? INT32_MIN
                                    : (int32_t)raw};
    return x;
}

/* Returns raw / 2^8 as a Q8.8, saturated. */
static inline qres_q8 qres_q8_saturate(int32_t raw) {
    qres_q8 x = {(int16_t)(raw > INT16_MAX   ? INT16_MAX
                           : raw < INT16_MIN ? INT16_MIN
                                             : raw)};
    return x;
}

/* Returns a + b, saturated. */
static inline qres_q16 qres_q16_add(qres_q16 a, qres_q16 b) {
    return qres_q16_saturate((int64_t)a.raw + b.raw);
}

/* Returns a - b, saturated. */
static inline qres_q16 qres_q16_sub(qres_q16 a, qres_q16 b) {
    return qres_q16_saturate((int64_t)a.raw - b.raw);
}

/* Returns -a, saturated. */
static inline qres_q16 qres_q16_neg(qres_q16 a) {
    return qres_q16_saturate(-(int64_t)a.raw);
}

/* Returns |a|, saturated. */
static inline qres_q16 qres_q16_abs(qres_q16 a) {
    return a.raw < 0 ? qres_q16_neg(a) : a;
}

/* Returns a * b, rounded and saturated. The raw product is at most 2^62. */
static inline qres_q16 qres_q16_mul(qres_q16 a, qres_q16 b) {
    return qres_q16_saturate(
        qres_asr64((int64_t)a.raw * b.raw + (QRES_Q16_ONE / 2), 16));
}

/* Returns a + b, saturated. */
static inline qres_q8 qres_q8_add(qres_q8 a, qres_q8 b) {
    return qres_q8_saturate(a.raw + b.raw);
}

/* Returns a - b, saturated. */
static inline qres_q8 qres_q8_sub(qres_q8 a, qres_q8 b) {
    return qres_q8_saturate(a.raw - b.raw);
}

/* Returns -a, saturated. */
static inline qres_q8 qres_q8_neg(qres_q8 a) {
    return qres_q8_saturate(-a.raw);
}

/* Returns |a|, saturated. */
static inline qres_q8 qres_q8_abs(qres_q8 a) {
    return a.raw < 0 ? qres_q8_neg(a) : a;
}

/* Returns a * b, rounded and saturated. The raw product is at most 2^30. */
static inline qres_q8 qres_q8_mul(qres_q8 a, qres_q8 b) {
    return qres_q8_saturate(
        qres_asr32((int32_t)a.raw * b.raw + (QRES_Q8_ONE / 2), 8));
}

/*
 * Returns a / b, rounded and saturated. Division by zero saturates with the
 * sign of a, except that 0 / 0 is 0.
 */
QRES_API qres_q16 qres_q16_div(qres_q16 a, qres_q16 b);

/* Like qres_q16_div, for Q8.8. */
QRES_API qres_q8 qres_q8_div(qres_q8 a, qres_q8 b);

/* Converts an integer to Q16.16, saturating. */
static inline qres_q16 qres_q16_from_int(int32_t x) {
    return qres_q16_saturate((int64_t)x * QRES_Q16_ONE);
}

/* Rounds down to an integer. */
static inline int32_t qres_q16_floor(qres_q16 x) {
    return qres_asr32(x.raw, 16);
}

/* Rounds to the nearest integer, half up. */
static inline int32_t qres_q16_round(qres_q16 x) {
    return (int32_t)qres_asr64((int64_t)x.raw + QRES_Q16_ONE / 2, 16);
}

/* Converts Q8.8 to Q16.16 exactly. */
static inline qres_q16 qres_q16_from_q8(qres_q8 x) {
    qres_q16 wide = {x.raw * 256};
    return wide;
}

/*
 * Rounds Q16.16 to Q8.8, half up, with error feedback, so that the sum of the
 * results tracks the sum of the inputs.
 *
 *   error  inout  added to x, then replaced by the rounding error: -128..127
 *                 in units of 2^-16; initially 0
 *
 * Error caused by saturation is not carried over.
 */
QRES_API qres_q8 qres_q8_from_q16(qres_q16 x, int32_t *error);

/*
 * Returns 2^x, which saturates for x >= 15. It is monotonic, and its error is
 * at most 2^-17 plus 2^-29 of the value.
 *
 * Cost: three 32-bit products. This function and qres_q16_log2 use 512 bytes of
 * tables in total. See spec/arithmetic.md 2.5.
 */
QRES_API qres_q16 qres_q16_exp2(qres_q16 x);

/*
 * Returns log2(x), or the lowest Q16.16 for x <= 0. It is monotonic, and its
 * error is at most 0.5001 * 2^-16. Cost: four 32-bit products.
 */
QRES_API qres_q16 qres_q16_log2(qres_q16 x);

/* Returns sqrt(x) to within 2^-17, or 0 for x < 0. It is monotonic. */
QRES_API qres_q16 qres_q16_sqrt(qres_q16 x);

/* Returns log2 of an integer, 0 to 64, or the lowest Q16.16 for x = 0. */
QRES_API qres_q16 qres_q16_log2_u64(uint64_t x);

/*
 * Buffer sizes for text: a sign, 5 digits, a point, 16 digits and a NUL. Q8.8
 * has 3 and 8 digits.
 */
#define QRES_Q16_TEXT_SIZE 24
#define QRES_Q8_TEXT_SIZE  14

/*
 * Writes the exact decimal value, such as "-0.5", and a NUL. Returns the length
 * without the NUL.
 */
QRES_API size_t qres_q16_to_text(qres_q16 x, char text[QRES_Q16_TEXT_SIZE]);

/* Like qres_q16_to_text, for Q8.8. */
QRES_API size_t qres_q8_to_text(qres_q8 x, char text[QRES_Q8_TEXT_SIZE]);

/*
 * Parses `[+-]digits[.digits]`, with at least one digit and no length limit.
 *
 *   text  in   [size]  requires no NUL; must not contain spaces
 *   x     out          the nearest value, correctly rounded half up
 *
 * Returns 0, QRES_E_DATA for invalid syntax, or QRES_E_RANGE if the rounded
 * value is out of range.
 */
QRES_MUST_CHECK QRES_API int qres_q16_from_text(const char *text, size_t size,
                                                qres_q16 *x);

/* Like qres_q16_from_text, for Q8.8. */
QRES_MUST_CHECK QRES_API int qres_q8_from_text(const char *text, size_t size,
                                               qres_q8 *x);

/* Limits of a BFP-16 block, and its serialised size in bytes. */
#define QRES_BFP_BLOCK_MAX    32
#define QRES_BFP_FRACTION_MAX 64
#define QRES_BFP_EXPONENT_MIN (-78)
#define QRES_BFP_EXPONENT_MAX 49
#define QRES_BFP_SIZE(count)  (1 + 2 * (size_t)(count))

/*
 * A block of BFP-16 (block floating point): 1 to 32 values that share an
 * exponent, each mantissa * 2^exponent. The largest |mantissa| is 16384 to
 * 32767, except in a block of zeros, whose exponent is 0. See
 * spec/arithmetic.md 2.4.
 */
struct qres_bfp {
    int8_t exponent;
    uint8_t count; /* 1..QRES_BFP_BLOCK_MAX */
    int16_t mantissas[QRES_BFP_BLOCK_MAX];
};

/*
 * Rounds values to the nearest block, with ties to even. No value is clamped:
 * if a mantissa rounds up to 32768, the block uses the next exponent.
 *
 *   values         in  [count]  in units of 2^-fraction_bits
 *   count          in           1 to QRES_BFP_BLOCK_MAX
 *   fraction_bits  in           0 to QRES_BFP_FRACTION_MAX
 *
 * Returns 0, or QRES_E_ARG if an argument is out of range.
 */
QRES_MUST_CHECK QRES_API int qres_bfp_encode(struct qres_bfp *block,
                                             const int64_t *values,
                                             size_t count,
                                             unsigned fraction_bits);

/*
 * Converts a block to block->count integers in units of 2^-fraction_bits,
 * rounding to nearest with ties to even. The result is exact if fraction_bits +
 * exponent >= 0.
 *
 * Returns 0, QRES_E_ARG as for qres_bfp_encode, or QRES_E_RANGE if a value
 * exceeds int64.
 */
QRES_MUST_CHECK QRES_API int qres_bfp_decode(const struct qres_bfp *block,
                                             unsigned fraction_bits,
                                             int64_t *values);

/*
 * Writes a block as QRES_BFP_SIZE(count) bytes: an i8 exponent and i16
 * mantissas. The count is not stored.
 */
QRES_API void qres_bfp_pack(const struct qres_bfp *block, uint8_t *out);

/*
 * Reads a block from QRES_BFP_SIZE(count) bytes. Returns 0, QRES_E_ARG if
 * `count` is out of range, or QRES_E_DATA if the exponent is out of range or
 * the mantissas are not normalised.
 */
QRES_MUST_CHECK QRES_API int qres_bfp_unpack(struct qres_bfp *block,
                                             size_t count, const uint8_t *in);

/* The layout of a serialised vector: u16 count, u8 block_log2, the blocks. */
struct qres_bfp_layout {
    uint16_t count;        /* values; the last block may be shorter */
    uint8_t block_log2;    /* 3, 4 or 5: blocks of 8, 16 or 32 values */
    uint8_t fraction_bits; /* of the integer values; not serialised */
};

/*
 * Serialises layout->count values, and sets `*out_written` to the size in
 * bytes. Returns 0, QRES_E_ARG if the layout is invalid, or QRES_E_SPACE if
 * `out` is too small.
 */
QRES_MUST_CHECK QRES_API int
qres_bfp_pack_vector(const struct qres_bfp_layout *layout,
                     const int64_t *values, uint8_t *out, size_t out_size,
                     size_t *out_written);

/*
 * Reads a vector that occupies exactly `in_size` bytes.
 *
 *   layout  inout         reads fraction_bits; sets count and block_log2
 *   values  out    [max]  in units of 2^-fraction_bits
 *
 * Returns 0 or one of these errors, after which `values` may be partly written:
 *
 *   QRES_E_ARG    fraction_bits is out of range
 *   QRES_E_DATA   invalid block size, exponent or mantissas, or trailing bytes
 *   QRES_E_END    the input is truncated
 *   QRES_E_LIMIT  there are more than `max` values
 *   QRES_E_RANGE  a value exceeds int64
 */
QRES_MUST_CHECK QRES_API int
qres_bfp_unpack_vector(struct qres_bfp_layout *layout, const uint8_t *in,
                       size_t in_size, int64_t *values, size_t max);

/*
 * A counter-based pseudorandom generator: each draw depends only on the key and
 * the counter, so the sequence allows random access. It is not
 * cryptographically secure. A zeroed generator is valid. See spec/arithmetic.md
 * 2.6.
 */
struct qres_rng {
    uint64_t key;
    uint64_t counter; /* index of the next draw */
};

/* Seeds a generator. Distinct (seed, stream) pairs give unrelated sequences. */
QRES_API void qres_rng_init(struct qres_rng *rng, uint64_t seed,
                            uint64_t stream);

/* Returns 64 uniformly distributed bits, using one draw. */
QRES_API uint64_t qres_rng_u64(struct qres_rng *rng);

/* Returns 32 uniformly distributed bits, using one draw. */
QRES_API uint32_t qres_rng_u32(struct qres_rng *rng);
/*
 * Returns an unbiased integer from 0 to bound - 1, for bound >= 1. Uses one
 * draw, or rarely more.
 */
QRES_API uint64_t qres_rng_below(struct qres_rng *rng, uint64_t bound);

/* Skips `draws` draws. The counter wraps modulo 2^64, so it can also rewind. */
static inline void qres_rng_skip(struct qres_rng *rng, uint64_t draws) {
    rng->counter += draws;
}

#ifdef __cplusplus
}
#endif

#endif
