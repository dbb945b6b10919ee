/*
 * qres/base.h: result codes, assertions, byte order and integer arithmetic.
 *
 * Module: base (layer 0). Spec: spec/arithmetic.md 1.
 *
 * A function of the core library that can fail returns 0 or one of the negative
 * codes below. On error, its outputs are unchanged unless stated otherwise. The
 * functions in this header do not allocate, read a clock or keep state, and are
 * thread-safe.
 */
#ifndef QRES_BASE_H
#define QRES_BASE_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Library version, for #if: major * 10000 + minor * 100 + patch. */
#define QRES_VERSION      800
#define QRES_VERSION_TEXT "0.8.0"

/* QRES_API exports a symbol; QRES_MUST_CHECK warns if a result is ignored. */
#if defined(__GNUC__) || defined(__clang__)
#ifndef QRES_API /* define it as empty to hide an embedded copy */
#define QRES_API __attribute__((visibility("default")))
#endif
#define QRES_MUST_CHECK __attribute__((warn_unused_result))
#else
#define QRES_API
#define QRES_MUST_CHECK
#endif

/*
 * All result codes, as X(name, value, text). The values are stable, because
 * they appear in exit messages, bindings and stored logs.
 */
#define QRES_RESULTS(X)                                                        \
    X(QRES_OK, 0, "no error")                                                  \
    X(QRES_E_ARG, -1, "an argument is outside its documented range")           \
    X(QRES_E_SPACE, -2, "the output buffer is too small")                      \
    X(QRES_E_DATA, -3, "the data is malformed")                                \
    X(QRES_E_CHECKSUM, -4, "a checksum does not match the data")               \
    X(QRES_E_VERSION, -5, "the format version or feature is not supported")    \
    X(QRES_E_LIMIT, -6, "the data asks for more than a stated limit")          \
    X(QRES_E_END, -7, "the data ends before it is complete")                   \
    X(QRES_E_STATE, -8, "the call does not fit the state of the object")       \
    X(QRES_E_RANGE, -9, "the value cannot be represented")                     \
    X(QRES_E_GAP, -10, "packets before this one are missing")                  \
    X(QRES_E_DUPLICATE, -11, "the packet came already")                        \
    X(QRES_E_LATE, -12, "the packet is older than one that came")              \
    X(QRES_E_IO, -20, "an input or output operation failed")                   \
    X(QRES_E_MEMORY, -21, "memory could not be allocated")                     \
    X(QRES_E_EXISTS, -22, "the file exists and may not be overwritten")        \
    X(QRES_E_FOUND, -23, "the named thing was not found")                      \
    X(QRES_E_CANCEL, -24, "the caller ended the work")

/* The result codes of QRES_RESULTS as constants. */
enum qres_result {
/* NOLINTNEXTLINE(bugprone-macro-parentheses): an enumerator takes none */
#define QRES_RESULT_ENUM(name, value, text) name = value,
    QRES_RESULTS(QRES_RESULT_ENUM)
#undef QRES_RESULT_ENUM
};

/*
 * Returns the name of a result code, such as "QRES_E_DATA", or "QRES_E_UNKNOWN"
 * for an unassigned value. The string is static.
 */
QRES_API const char *qres_result_name(int result);

/*
 * Returns a description of a result code, without a full stop. The string is
 * static and never NULL.
 */
QRES_API const char *qres_result_text(int result);

/* Returns the version of the linked library, in the form of QRES_VERSION. */
QRES_API uint32_t qres_base_version(void);

/*
 * QRES_ASSERT checks for programming errors, never for invalid data. To handle
 * a failure, define QRES_ASSERT_HOOK(text) before the first include. Otherwise
 * a failure traps if QRES_CHECKED is defined; with neither macro, assertions
 * are compiled out.
 */
#if defined(QRES_ASSERT_HOOK)
#define QRES_ASSERT(condition)                                                 \
    ((condition) ? (void)0 : QRES_ASSERT_HOOK(#condition))
#elif defined(QRES_CHECKED)
#define QRES_ASSERT(condition) ((condition) ? (void)0 : __builtin_trap())
#else
#define QRES_ASSERT(condition) ((void)sizeof((condition) ? 1 : 0))
#endif

/* Reads 16 little-endian bits. No load or store requires `p` to be aligned. */
static inline uint16_t qres_load16(const uint8_t p[2]) {
    return (uint16_t)(p[0] | (uint16_t)(p[1] << 8));
}

/* Writes 16 little-endian bits. */
static inline void qres_store16(uint8_t p[2], uint16_t value) {
    p[0] = (uint8_t)value;
    p[1] = (uint8_t)(value >> 8);
}

/* On little-endian targets, a copy is one instruction and can be vectorised. */
#if defined(__GNUC__) &&                                                       \
    (defined(__x86_64__) || defined(__AARCH64EL__) || defined(__wasm__))

/* Reads 32 little-endian bits. */
static inline uint32_t qres_load32(const uint8_t p[4]) {
    uint32_t value;

    __builtin_memcpy(&value, p, sizeof value);
    return value;
}

/* Reads 64 little-endian bits. */
static inline uint64_t qres_load64(const uint8_t p[8]) {
    uint64_t value;

    __builtin_memcpy(&value, p, sizeof value);
    return value;
}

/* Writes 32 little-endian bits. */
static inline void qres_store32(uint8_t p[4], uint32_t value) {
    __builtin_memcpy(p, &value, sizeof value);
}

/* Writes 64 little-endian bits. */
static inline void qres_store64(uint8_t p[8], uint64_t value) {
    __builtin_memcpy(p, &value, sizeof value);
}

#else

/* Reads 32 little-endian bits. */
static inline uint32_t qres_load32(const uint8_t p[4]) {
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 |
           (uint32_t)p[3] << 24;
}

/* Reads 64 little-endian bits. */
static inline uint64_t qres_load64(const uint8_t p[8]) {
    return (uint64_t)qres_load32(p) | (uint64_t)qres_load32(p + 4) << 32;
}

/* Writes 32 little-endian bits. */
static inline void qres_store32(uint8_t p[4], uint32_t value) {
    p[0] = (uint8_t)value;
    p[1] = (uint8_t)(value >> 8);
    p[2] = (uint8_t)(value >> 16);
    p[3] = (uint8_t)(value >> 24);
}

/* Writes 64 little-endian bits. */
static inline void qres_store64(uint8_t p[8], uint64_t value) {
    qres_store32(p, (uint32_t)value);
    qres_store32(p + 4, (uint32_t)(value >> 32));
}

#endif

/* Interprets bits as two's complement, without implementation-defined casts. */
static inline int32_t qres_int32(uint32_t bits) {
    return bits <= INT32_MAX ? (int32_t)bits
                             : -(int32_t)(UINT32_MAX - bits) - 1;
}

/* Like qres_int32, for 64 bits. */
static inline int64_t qres_int64(uint64_t bits) {
    return bits <= INT64_MAX ? (int64_t)bits
                             : -(int64_t)(UINT64_MAX - bits) - 1;
}

/* Arithmetic right shift: returns floor(x / 2^n), for n < 32. */
static inline int32_t qres_asr32(int32_t x, unsigned n) {
    QRES_ASSERT(n < 32);
    return x < 0 ? ~(~x >> n) : x >> n;
}

/* Arithmetic right shift: returns floor(x / 2^n), for n < 64. */
static inline int64_t qres_asr64(int64_t x, unsigned n) {
    QRES_ASSERT(n < 64);
    return x < 0 ? ~(~x >> n) : x >> n;
}

/* Returns a + b modulo 2^64. */
static inline int64_t qres_add64_wrap(int64_t a, int64_t b) {
    return qres_int64((uint64_t)a + (uint64_t)b);
}

/* Returns a - b modulo 2^64. */
static inline int64_t qres_sub64_wrap(int64_t a, int64_t b) {
    return qres_int64((uint64_t)a - (uint64_t)b);
}

/* Returns |x|, which is 2^63 for INT64_MIN. */
static inline uint64_t qres_abs64(int64_t x) {
    uint64_t sign = 0u - ((uint64_t)x >> 63); /* avoids a branch */

    return ((uint64_t)x ^ sign) - sign;
}

/* Returns the greatest common divisor, or the other argument if one is 0. */
static inline uint64_t qres_gcd64(uint64_t a, uint64_t b) {
    while (b != 0) {
        uint64_t rest = a % b;

        a = b;
        b = rest;
    }
    return a;
}

/* Returns the number of leading zero bits; 32 for 0. */
static inline unsigned qres_clz32(uint32_t x) {
#if defined(__GNUC__) || defined(__clang__)
    return x != 0 ? (unsigned)__builtin_clz(x) : 32u;
#else
    unsigned n = 32;
    while (x != 0) {
        x >>= 1;
        n--;
    }
    return n;
#endif
}

/* Returns the number of leading zero bits; 64 for 0. */
static inline unsigned qres_clz64(uint64_t x) {
#if (defined(__GNUC__) || defined(__clang__)) &&                               \
    (UINTPTR_MAX > UINT32_MAX || defined(__wasm__))
    return x != 0 ? (unsigned)__builtin_clzll(x) : 64u;
#else
    uint32_t high = (uint32_t)(x >> 32);

    return high != 0 ? qres_clz32(high) : 32u + qres_clz32((uint32_t)x);
#endif
}

/* Returns a + b, saturated to the range of int64_t. */
static inline int64_t qres_add64_sat(int64_t a, int64_t b) {
    return b < 0 ? (a < INT64_MIN - b ? INT64_MIN : a + b)
                 : (a > INT64_MAX - b ? INT64_MAX : a + b);
}

/* Returns a - b, saturated to the range of int64_t. */
static inline int64_t qres_sub64_sat(int64_t a, int64_t b) {
    return b < 0 ? (a > INT64_MAX + b ? INT64_MAX : a - b)
                 : (a < INT64_MIN + b ? INT64_MIN : a - b);
}

/* Returns the bit length of x: 0 for 0, and 64 for 2^63 and above. */
static inline unsigned qres_bit_length64(uint64_t x) {
#ifdef __x86_64__
    /* The x86-64 instruction yields the index of the highest set bit. */
    return (63u ^ qres_clz64(x | 1)) + (x != 0);
#else
    return 64u - qres_clz64(x);
#endif
}

/* Sets `*out` to a + b. Returns 0, or QRES_E_LIMIT on overflow. */
QRES_MUST_CHECK static inline int qres_size_add(size_t a, size_t b,
                                                size_t *out) {
    if (a > SIZE_MAX - b) {
        return QRES_E_LIMIT;
    }
    *out = a + b;
    return QRES_OK;
}

/* Sets `*out` to a * b. Returns 0, or QRES_E_LIMIT on overflow. */
QRES_MUST_CHECK static inline int qres_size_multiply(size_t a, size_t b,
                                                     size_t *out) {
    if (b != 0 && a > SIZE_MAX / b) {
        return QRES_E_LIMIT;
    }
    *out = a * b;
    return QRES_OK;
}

/* An unsigned 128-bit value in two halves. */
typedef struct {
    uint64_t high;
    uint64_t low;
} qres_u128;

/* Returns the exact 128-bit product of a and b. */
static inline qres_u128 qres_multiply64(uint64_t a, uint64_t b) {
#if defined(__SIZEOF_INT128__) && !defined(__wasm__) /* wasm: a call */
    __extension__ typedef unsigned __int128 whole;
    whole x = (whole)a * b;
    qres_u128 product;

    product.high = (uint64_t)(x >> 64);
    product.low = (uint64_t)x;
    return product;
#else
    uint64_t a0 = (uint32_t)a;
    uint64_t a1 = a >> 32;
    uint64_t b0 = (uint32_t)b;
    uint64_t b1 = b >> 32;
    uint64_t low = a0 * b0;
    /* (2^32-1)^2 + 2 * (2^32-1) = 2^64 - 1: neither sum can wrap. */
    uint64_t middle = a1 * b0 + (low >> 32);
    uint64_t cross = a0 * b1 + (uint32_t)middle;
    qres_u128 product;

    product.high = a1 * b1 + (middle >> 32) + (cross >> 32);
    product.low = cross << 32 | (uint32_t)low;
    return product;
#endif
}

/*
 * Returns floor((high * 2^64 + low) / divisor). Requires high < divisor, so
 * that the quotient fits in 64 bits. Also sets `*remainder` unless it is NULL.
 */
QRES_API uint64_t qres_divide128(uint64_t high, uint64_t low, uint64_t divisor,
                                 uint64_t *remainder);

/* Returns floor(sqrt(x)). */
QRES_API uint32_t qres_square_root64(uint64_t x);

/* Returns floor(sqrt(x)). */
QRES_API uint64_t qres_square_root128(qres_u128 x);

/* ---- significant digits ----------------------------------------------- */

#define QRES_FIGURES_MAX 16 /* decimal digits: numbers below 10^16 */

/* The powers of ten from 10^0 to 10^19. */
QRES_API extern const uint64_t qres_figures_powers[QRES_FIGURES_MAX + 4];

/* Returns the number of decimal digits of the magnitude `size`; 0 for 0. */
static inline unsigned qres_figures_length(uint64_t size) {
    /* 1233 / 4096 approximates log10(2): gives the length, or one less. */
    unsigned length = qres_bit_length64(size) * 1233 >> 12;

    return length + (size >= qres_figures_powers[length]);
}

/* Like qres_figures_length, but does not count trailing zeros. */
QRES_API unsigned qres_figures_significant(uint64_t size);

/*
 * Returns the number of significant digits that suffices for all but one in
 * 1,024 of the `count` values, or 0 if the largest values have no more digits
 * than that.
 */
QRES_API unsigned qres_figures_find(const int64_t *values, size_t count);

#ifdef __cplusplus
}
#endif

#endif
