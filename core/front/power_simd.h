/*
 * power_simd.h: powers of ten as floats, for kernels that divide by them.
 *
 * Room: front. Spec: spec/arithmetic.md 2.1.
 */
#ifndef QRES_POWER_SIMD_H
#define QRES_POWER_SIMD_H

#include "qres/fix.h"
#include "qres/simd.h"

#define WIDE_CELLS      (SIMD_LANES / 2) /* of 64 bits in a vector */
#define WIDE_PLACES_MAX 22               /* 10^22 is a binary64 */
#define WIDE_BIAS_GAP   (1023u - 127u)   /* between binary64 and binary32 */

/* power * 2^places as a float with `place` bits behind the leading one. */
static inline uint64_t wide_divisor(const struct qres_decimal *decimal,
                                    unsigned place, unsigned bias) {
    unsigned length = qres_bit_length64(decimal->power);
    uint64_t mantissa = decimal->power << (place + 1 - length);

    return ((uint64_t)((unsigned)decimal->places + length - 2 + bias)
            << place) +
           mantissa;
}

/* 10^places as a binary64, up to WIDE_PLACES_MAX. */
static inline uint64_t wide_ten_to(unsigned places) {
    return wide_divisor(qres_decimal_at(places), 52, 1023);
}

SIMD_INLINE simd_f64 wide_real(uint64_t bits) {
    return (simd_f64)simd_splat64(bits);
}

#endif
