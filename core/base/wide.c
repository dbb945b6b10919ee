/*
 * wide.c: 128 by 64 bit division and integer square root.
 *
 * Room: base. Spec: spec/arithmetic.md 1.
 */
#include "qres/base.h"

/* 0: the portable form, for tests. */
#ifndef WIDE_VECTORS
#define WIDE_VECTORS 1
#endif

#if WIDE_VECTORS && defined(__x86_64__) && defined(__SSE2__) &&                \
    defined(__GNUC__)
#define HAS_ROOT
#include "root_sse2.h"
#endif

/*
 * Two steps of schoolbook division with 32-bit digits (Knuth, The Art of
 * Computer Programming, vol. 2, 4.3.1, algorithm D).
 */
static uint64_t divide_step(uint64_t *rest, uint32_t digit, uint64_t divisor) {
    uint64_t d1 = divisor >> 32;
    uint64_t d0 = (uint32_t)divisor;
    uint64_t q = *rest / d1;
    uint64_t r = *rest % d1;

    while (q > UINT32_MAX || q * d0 > (r << 32 | digit)) {
        q--;
        r += d1;
        if (r > UINT32_MAX) {
            break;
        }
    }
    /* The true remainder is below divisor, so the wrap cancels. */
    *rest = (*rest << 32 | digit) - q * divisor;
    QRES_ASSERT(q <= UINT32_MAX && *rest < divisor);
    return q;
}

uint64_t qres_divide128(uint64_t high, uint64_t low, uint64_t divisor,
                        uint64_t *remainder) {
    unsigned shift;
    uint64_t rest;
    uint64_t quotient;

    QRES_ASSERT(divisor != 0);
    QRES_ASSERT(high < divisor);
#if WIDE_VECTORS && defined(__x86_64__) && defined(__GNUC__)
    if (high < divisor) { /* otherwise the instruction traps */
        __asm__ volatile("divq %2"
                         : "+a"(low), "+d"(high)
                         : "r"(divisor)
                         : "cc");
        if (remainder != NULL) {
            *remainder = high;
        }
        return low;
    }
#endif
    shift = qres_clz64(divisor);
    if (shift != 0) {
        high = high << shift | low >> (64 - shift);
        low <<= shift;
        divisor <<= shift;
    }
    rest = high;
    quotient = divide_step(&rest, (uint32_t)(low >> 32), divisor) << 32;
    quotient |= divide_step(&rest, (uint32_t)low, divisor);
    if (remainder != NULL) {
        *remainder = rest >> shift;
    }
    return quotient;
}

#ifdef HAS_ROOT

static uint32_t square_root32(uint32_t x) {
    return wide_root32(x);
}

#else

/* Bit by bit, without a branch: none of them is likelier. */
static uint32_t square_root32(uint32_t x) {
    uint32_t root = 0;

    for (uint32_t bit = (uint32_t)1 << 30; bit != 0; bit >>= 2) {
        uint32_t fits = 0 - (uint32_t)(x >= root + bit);

        x -= (root + bit) & fits;
        root = (root >> 1) + (bit & fits);
    }
    return root;
}

#endif

/*
 * The upper half of the root, then the lower one by a division, which gives
 * one too many at most (Zimmermann, Karatsuba Square Root, 1999). x is moved
 * up by an even number of bits, so that 63 or all are in use.
 */
uint32_t qres_square_root64(uint64_t x) {
    unsigned shift = qres_clz64(x) & 62;
    uint32_t upper;
    uint64_t rest;
    uint64_t lower;

    if (x == 0) {
        return 0;
    }
    x <<= shift;
    upper = square_root32((uint32_t)(x >> 32));
    rest = ((x >> 32) - upper * upper) << 16 | (x >> 16 & 0xffff);
    lower = rest / (2 * upper);
    rest = (rest - lower * 2 * upper) << 16 | (x & 0xffff);
    lower -= rest < lower * lower;
    return (uint32_t)((((uint64_t)upper << 16) + lower) >> (shift / 2));
}

/* In the same way; what would take 65 bits is halved. */
uint64_t qres_square_root128(qres_u128 x) {
    unsigned zeros = x.high != 0 ? qres_clz64(x.high) : 64 + qres_clz64(x.low);
    unsigned shift = zeros & 62;
    uint64_t upper;
    uint64_t rest;
    uint64_t lower;
    uint64_t left;

    if (zeros >= 64) {
        x.high = x.low;
        x.low = 0;
    }
    if (x.high == 0) {
        return 0;
    }
    if (shift != 0) {
        x.high = x.high << shift | x.low >> (64 - shift);
        x.low <<= shift;
    }
    upper = qres_square_root64(x.high);
    QRES_ASSERT(upper >> 31 == 1);
    rest = x.high - upper * upper;
    /* (rest 2^32 + the next 32 bits) / (2 upper), all of it halved. */
    lower = rest << 31 | x.low >> 33;
    left = lower % upper << 1 | (x.low >> 32 & 1);
    lower /= upper;
    /* One less if left 2^32 + the last 32 bits is below lower^2. */
    if (left >> 32 < lower >> 32 ||
        (left >> 32 == lower >> 32 &&
         (left << 32 | (uint32_t)x.low) < lower * lower)) {
        lower--;
    }
    return ((upper << 32) + lower) >> (shift / 2 + (zeros >= 64 ? 32 : 0));
}
