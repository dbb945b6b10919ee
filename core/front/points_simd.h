/*
 * points_simd.h: points of a lattice to floats of few digits, in vectors.
 *
 * Module: front. Spec: spec/format.md 5.8. Reference: points.c.
 *
 * The text asks for |t| f 2^g in 64 bits, rounded to D digits and then to the
 * nearest binary32. Here it is in the 53 bits of a binary64, each step off by
 * 2^-52 at most. Whatever lies so near to a border that this might matter is
 * left to the portable form: half a unit of the last digit, the middle between
 * two floats. A fused multiply-add only makes the error smaller.
 *
 * How many places a number has follows from its size. The largest of a segment
 * says where to begin, and numbers down to a thousandth of it are told apart by
 * three comparisons.
 */
#ifndef QRES_POINTS_SIMD_H
#define QRES_POINTS_SIMD_H

#include "power_simd.h"

#include "qres/front.h"

#define WIDE_DECADES 4

/* The same for all points of a segment. */
struct wide_lattice {
    simd_u64 first;  /* one k of the segment */
    simd_f64 origin; /* and its t */
    simd_f64 scale;
    simd_f64 factor;
    simd_f64 powers[WIDE_DECADES]; /* ten times the one before */
    simd_f64 parts[WIDE_DECADES];  /* 1 / power */
    simd_f64 bounds[WIDE_DECADES]; /* sizes below have that power */
    simd_f64 least;                /* of a size times its power */
};

static inline uint64_t wide_position(const struct qres_segment *segment,
                                     int64_t k) {
    return (uint64_t)segment->origin + (uint64_t)segment->scale * (uint64_t)k;
}

SIMD_INLINE simd_f64 wide_size(simd_f64 x) {
    return (simd_f64)((simd_u64)x & INT64_MAX);
}

/* The largest |t| of a segment; 0: none, or some are too far away for this. */
SIMD_INLINE uint64_t wide_reach(const struct qres_segment *segment,
                                const int64_t *values, size_t count) {
    simd_u32 ends[2] = {simd_load(values), simd_load(values)};
    simd_u64 far = {0};
    uint64_t reach = 0;

    for (size_t i = 0; i + WIDE_CELLS <= count; i += WIDE_CELLS) {
        simd_u32 k = simd_load(values + i);

        far |= (simd_u64)k + ((uint64_t)1 << 31);
        ends[0] = simd_min_signed(ends[0], k);
        ends[1] = simd_max_signed(ends[1], k);
    }
    /* The even lanes are the low halves. */
    for (unsigned i = 0; i < SIMD_LANES; i++) {
        int32_t k = qres_int32(ends[i % 2][i - i % 2]);
        uint64_t size = qres_abs64(qres_int64(wide_position(segment, k)));

        reach = size > reach ? size : reach;
    }
    return reach >> 50 == 0 && !simd_any((simd_u32)(far >> 32)) ? reach : 0;
}

/* Places of the decades from the largest size on; 0 if they are too many. */
SIMD_INLINE int wide_decades_init(struct wide_lattice *lattice,
                                  simd_f64 largest, unsigned digits) {
    int32_t exponent = (int32_t)(((simd_u64)largest)[0] >> 52) - 1023;
    /* 1233 / 4096 is log10(2), about: one too many at most. */
    int32_t places = (int32_t)digits - 1 - qres_asr32(exponent * 1233, 12);
    simd_f64 limit = wide_real(wide_ten_to(digits)) -
                     wide_real(0x3fe0000000000000); /* 10^digits - 1/2 */
    simd_f64 ten = wide_real(0x4024000000000000);
    simd_f64 power;

    if (places < 1 || places + WIDE_DECADES > WIDE_PLACES_MAX) {
        return 0;
    }
    power = wide_real(wide_ten_to((unsigned)places));
    if (simd_any((simd_u32)(largest * power >= limit))) {
        power /= ten;
    }
    for (unsigned i = 0; i < WIDE_DECADES; i++) {
        lattice->powers[i] = power;
        lattice->parts[i] = wide_real(0x3ff0000000000000) / power;
        lattice->bounds[i] = limit * lattice->parts[i];
        power *= ten;
    }
    lattice->least = limit / ten + wide_real(0x3ed0000000000000); /* 2^-18 */
    return 1;
}

/* Returns 0 if the segment needs the scalar form. count >= WIDE_CELLS. */
SIMD_INLINE int wide_lattice_init(struct wide_lattice *lattice,
                                  const struct qres_segment *from,
                                  const int64_t *values, size_t count,
                                  unsigned digits) {
    uint64_t reach = wide_reach(from, values, count);
    unsigned zeros = qres_clz64(from->factor | 1);
    int32_t exponent = from->exponent + 63 - (int32_t)zeros;

    if (reach == 0 || digits == 0 || from->factor == 0 || exponent < -500 ||
        exponent > 500 || from->scale != (int32_t)from->scale ||
        !simd_rounds_to_nearest()) {
        return 0;
    }
    lattice->first = simd_splat64((uint64_t)values[0]);
    lattice->origin =
        simd_f64_from_int(simd_splat64(wide_position(from, values[0])));
    lattice->scale = simd_f64_from_int(simd_splat64((uint64_t)from->scale));
    lattice->factor =
        wide_real(((uint64_t)(exponent + 1023) << 52) +
                  ((from->factor << zeros << 1) >> 12)); /* rounded down */
    return wide_decades_init(
        lattice, simd_f64_from_int(simd_splat64(reach)) * lattice->factor,
        digits);
}

/*
 * A vector of k to ordered floats. Returns 0, with nothing done, if one of them
 * needs the scalar form.
 */
SIMD_INLINE int wide_points(const struct wide_lattice *lattice,
                            int64_t *values) {
    const simd_f64 most = wide_real(0x3fdffff000000000); /* 1/2 - 2^-18 */
    simd_u64 k = (simd_u64)simd_load(values) - lattice->first;
    /* Exact, because all terms are integers below 2^51. */
    simd_f64 t = lattice->origin + simd_f64_from_int(k) * lattice->scale;
    simd_u64 is_used = (simd_u64)((simd_u64)t != 0);
    simd_f64 x = wide_size(t) * lattice->factor;
    simd_u32 power = (simd_u32)lattice->powers[0];
    simd_u32 part = (simd_u32)lattice->parts[0];
    simd_u64 is_unsure;
    simd_f64 whole;
    simd_u64 bits;

    SIMD_UNROLL
    for (unsigned i = 1; i < WIDE_DECADES; i++) {
        simd_u32 is_below = (simd_u32)(x < lattice->bounds[i]);

        power = simd_select(is_below, (simd_u32)lattice->powers[i], power);
        part = simd_select(is_below, (simd_u32)lattice->parts[i], part);
    }
    x *= (simd_f64)power;
    whole = simd_f64_from_int(simd_f64_to_int(x));
    bits = (simd_u64)(whole * (simd_f64)part);
    /* Nearer than 4 units to the middle between two floats. */
    is_unsure = (simd_u64)((simd_i64)((bits - 0x0ffffffc) & 0x1fffffff) < 9);
    is_unsure |= (simd_u64)(x < lattice->least) & is_used;
    is_unsure |= (simd_u64)(wide_size(x - whole) >= most);
    if (simd_any((simd_u32)is_unsure)) {
        return 0;
    }
    bits = ((bits + (1 << 28)) >> 29) - ((uint64_t)WIDE_BIAS_GAP << 23);
    /* Negative floats are ordered by the complement of their bits. */
    simd_store(values,
               (simd_u32)((bits & is_used) ^ (simd_u64)((simd_i64)t < 0)));
    return 1;
}

#endif
