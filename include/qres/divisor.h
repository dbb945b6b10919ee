/*
 * qres/divisor.h: exact float conversion for arbitrary odd divisors.
 *
 * Module: fix (layer 1). Spec: spec/arithmetic.md 2.1.
 *
 * Firmware often converts integer readings to floats, as in `reading / 131.0f`
 * or `reading * 0.01f`. This header extends the decimal conversions of
 * qres/fix.h to all numbers of the form k / (divisor * 2^places).
 */
#ifndef QRES_DIVISOR_H
#define QRES_DIVISOR_H

#include "qres/fix.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Computes the constants for qres_decimal_round32 and related functions.
 *
 *   divisor  in  must be odd
 *   places   in  may be negative
 *
 * Returns 0, or QRES_E_DATA, with `*decimal` unchanged, if the divisor is even
 * or results could leave the range of binary32. Thread-safe.
 */
QRES_MUST_CHECK static inline int
qres_divisor_init(struct qres_decimal *decimal, uint64_t divisor,
                  int32_t places) {
    const uint64_t highest = (uint64_t)1 << 63;
    int32_t size = places + (int32_t)qres_bit_length64(divisor);
    unsigned zeros;

    if (divisor % 2 == 0 || size < -63 || size > 126) {
        return QRES_E_DATA;
    }
    zeros = qres_clz64(divisor);
    decimal->reciprocal =
        divisor == 1 ? UINT64_MAX
                     : qres_divide128(highest, 0, divisor << zeros, NULL);
    decimal->power = divisor;
    decimal->shift = (int32_t)zeros;
    decimal->places = places;
    return QRES_OK;
}

#ifdef __cplusplus
}
#endif

#endif
