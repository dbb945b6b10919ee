/*
 * cells_forward.c: converts many cells to the integers of a front end.
 *
 * Module: front. Spec: spec/format.md 4.3.
 *
 * qres_nudge_forward defines the result. Vectors guess each integer and verify
 * it; a cell that is not certain to give the same result goes to that function.
 */
#include "qres/cells.h"

#include "qres/nudge.h"
#include "qres/simd.h"

#include <string.h>

/* The arguments and the result of qres_cells_forward. */
struct conversion {
    const struct qres_front_map *map;
    const int64_t *cells;
    int64_t *integers;
    uint8_t *nearness;
    int64_t null;
    size_t inexact;
};

static void convert_cell(struct conversion *job, size_t i) {
    job->nearness[i] =
        (uint8_t)(job->cells[i] == job->null
                      ? QRES_NEARNESS_NONE
                      : qres_nudge_forward(job->map, job->cells[i],
                                           &job->integers[i]));
    job->inexact += job->nearness[i] != QRES_NEARNESS_EXACT;
}

#if defined(QRES_SIMD) && !defined(QRES_SMALL)

#define CELL_LANES   (SIMD_SIZE / 8)
#define MAGNITUDE    0x7fffffffffffffffu
#define FRACTION     0x000fffffffffffffu
#define FLOAT32_ULP  ((uint64_t)1 << 29) /* in ULPs of a binary64 */
#define PRODUCT_ULPS 8 /* more than the error of two roundings */

SIMD_INLINE simd_f64 splat_real(uint64_t mantissa, int32_t exponent) {
    return (simd_f64)simd_splat64(
        qres_float64_from_fixed((int64_t)mantissa, exponent));
}

SIMD_INLINE simd_u64 is_within(simd_f64 x, simd_f64 limit) {
    return (simd_u64)((simd_f64)((simd_u64)x & MAGNITUDE) < limit);
}

/* Stores the guesses for cells from `at`, and corrects the uncertain ones. */
SIMD_INLINE void store_guesses(struct conversion *job, size_t at,
                               simd_u64 guesses, simd_u64 is_certain) {
    simd_u64 cells = (simd_u64)simd_load(job->cells + at);
    uint32_t doubts = simd_mask(
        (simd_i32)(~is_certain | (simd_u64)(cells == (uint64_t)job->null)));

    simd_store(job->integers + at, (simd_u32)guesses);
    for (; __builtin_expect(doubts != 0, 0); doubts >>= 2, at++) {
        if (doubts & 1) {
            convert_cell(job, at);
        }
    }
}

/* Integers, and floats as ordered bits. */
QRES_SIMD static void convert_bits(struct conversion *job, size_t count) {
    const struct qres_front_map *map = job->map;
    int is_ordered = map->base == QRES_BASE_ORDERED;
    unsigned spare = is_ordered && !map->wide ? 32 : 0;
    uint64_t flipped = is_ordered ? ~(uint64_t)0 : 0;
    uint64_t kept = is_ordered ? MAGNITUDE >> spare : ~(uint64_t)0;

    for (size_t i = 0; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_u64 sign = (simd_u64)((simd_i64)(cells << spare) < 0);

        store_guesses(job, i, (cells & kept) ^ (sign & flipped),
                      ~simd_splat64(0));
    }
}

/* Multiples of a step. Products below 2^50 are exact. */
QRES_SIMD static void convert_multiples(struct conversion *job, size_t count) {
    simd_f64 rounder = (simd_f64)simd_splat64(SIMD_F64_BIAS);
    simd_f64 step = splat_real(job->map->step, 0);
    simd_f64 scale = splat_real(1, 0) / step;
    simd_f64 limit = splat_real(1, 50);

    for (size_t i = 0; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_f64 x = (simd_f64)(cells + SIMD_F64_BIAS) - rounder;
        simd_f64 guess = x * scale + rounder; /* may be fused: it is verified */

        store_guesses(job, i, (simd_u64)guess - SIMD_F64_BIAS,
                      is_within(x, limit) &
                          (simd_u64)((guess - rounder) * step == x));
    }
}

/* A division of exact operands rounds as the specification requires. */
QRES_SIMD static void convert_float64(struct conversion *job, size_t count) {
    const struct qres_decimal *decimal = job->map->decimal;
    simd_f64 rounder = (simd_f64)simd_splat64(SIMD_F64_BIAS);
    simd_f64 divisor = splat_real(decimal->power, decimal->places);
    simd_f64 step = splat_real(job->map->step, 0);
    simd_f64 scale = divisor / step;
    simd_f64 limit = splat_real(1, 50);

    for (size_t i = 0; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_f64 guess = (simd_f64)cells * scale + rounder;
        simd_f64 base = (guess - rounder) * step;

        store_guesses(job, i, (simd_u64)guess - SIMD_F64_BIAS,
                      is_within(base, limit) &
                          (simd_u64)((simd_u64)(base / divisor) == cells));
    }
}

/*
 * The usual binary32 column, with twice as many lanes: below 2^22, only one
 * integer rounds to each cell. Returns the cells done when too many have
 * failed.
 */
QRES_SIMD static size_t convert_small_float32(struct conversion *job,
                                              size_t count) {
    const struct qres_front_map *map = job->map;
    const int64_t *cells = job->cells;
    int64_t *integers = job->integers;
    uint32_t null = (uint32_t)job->null;
    simd_u32 rounder = simd_splat(0x4b400000); /* 1.5 * 2^23 */
    simd_f32 step = simd_f32_from_int(simd_splat((uint32_t)map->step));
    simd_f32 divisor;
    simd_f32 scale;
    size_t failures = 0;
    size_t i = 0;

    if (map->narrow || (map->decimal->power | map->step) >> 24 != 0) {
        return 0;
    }
    divisor = (simd_f32)simd_splat(qres_float32_from_fixed(
        (int64_t)map->decimal->power, map->decimal->places));
    scale = divisor / step;
    for (; i + SIMD_LANES <= count && failures <= 16 + i / 16;
         i += SIMD_LANES) {
        simd_u32 halves[2];
        simd_f32 guess;
        simd_f32 base;
        simd_u32 k;
        uint32_t doubts;

        simd_unzip(simd_load(cells + i), simd_load(cells + i + CELL_LANES),
                   halves);
        guess = (simd_f32)halves[0] * scale + (simd_f32)rounder;
        base = (guess - (simd_f32)rounder) * step;
        k = (simd_u32)guess - rounder;
        doubts = simd_mask(((simd_u32)(base / divisor) != halves[0]) |
                           (halves[0] == null) |
                           (((simd_i32)base & INT32_MAX) >= (127 + 22) << 23));
        simd_zip(k, simd_asr(k, 31), halves);
        simd_store(integers + i, halves[0]);
        simd_store(integers + i + CELL_LANES, halves[1]);
        for (; doubts != 0; doubts &= doubts - 1, failures++) {
            convert_cell(job, i + (size_t)__builtin_ctz(doubts));
        }
    }
    return i;
}

/* Exact for +0 and normal numbers. No integer matches the other results. */
SIMD_INLINE simd_u64 widen_float32(simd_u64 cells) {
    simd_u64 size =
        ((cells & 0x7fffffff) << 29) + ((uint64_t)(1023 - 127) << 52);

    return (size | cells >> 31 << 63) & (simd_u64)(cells != 0);
}

/*
 * Several integers may round to one binary32, so the guess must be clearly the
 * nearest. Its value must be clearly within half a ULP of the cell, or a
 * quarter at a power of two, where the gap below is narrower.
 */
QRES_SIMD static void convert_float32(struct conversion *job, size_t start,
                                      size_t count) {
    const struct qres_front_map *map = job->map;
    int32_t room = 62 - (int32_t)qres_bit_length64(map->step);
    int is_wide = map->narrow;
    simd_f64 rounder = (simd_f64)simd_splat64(SIMD_F64_BIAS);
    simd_f64 unit = (simd_f64)simd_splat64(
        qres_decimal_round64(map->decimal, (int64_t)map->step));
    simd_f64 scale = splat_real(1, 0) / unit;
    simd_f64 limit = splat_real(1, room < 40 ? room : 40);
    simd_f64 near = splat_real(127, map->step == 1 ? -8 : -9);

    for (size_t i = start; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_u64 x = is_wide ? cells : widen_float32(cells);
        simd_f64 scaled = (simd_f64)x * scale;
        simd_f64 guess = scaled + rounder;
        simd_f64 k = guess - rounder;
        simd_u64 reach = FLOAT32_ULP / 2 - PRODUCT_ULPS -
                         ((simd_u64)((x & FRACTION) == 0) & FLOAT32_ULP / 4);

        store_guesses(
            job, i, (simd_u64)guess - SIMD_F64_BIAS,
            is_within(k, limit) & is_within(scaled - k, near) &
                (simd_u64)((x & (FLOAT32_ULP - 1)) == 0) &
                (simd_u64)((simd_u64)(k * unit) - x + reach < 2 * reach));
    }
}

/* Normal binary32 numbers in binary64 cells, as ordered bits. */
QRES_SIMD static void convert_narrow_bits(struct conversion *job,
                                          size_t count) {
    for (size_t i = 0; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_u64 size =
            ((cells & MAGNITUDE) >> 29) - ((uint64_t)(1023 - 127) << 23);

        store_guesses(job, i, size ^ (simd_u64)((simd_i64)cells < 0),
                      (simd_u64)(size - 0x800000 < 0x7f000000) &
                          (simd_u64)((cells & (FLOAT32_ULP - 1)) == 0));
    }
}

/* Significant digits. Each lane selects its places as qres_significant_round
 * does. */
QRES_SIMD static void convert_digits(struct conversion *job, size_t count) {
    enum { EXACT_PLACES = 22 };
    int32_t digits = job->map->decimal->places;
    uint64_t lowest = qres_figures_powers[digits - 1];
    simd_f64 rounder = (simd_f64)simd_splat64(SIMD_F64_BIAS);
    simd_f64 limit = splat_real(10 * lowest, 0);
    simd_f64 ten = splat_real(10, 0);
    simd_f64 power = splat_real(1, 0);
    uint64_t tens[EXACT_PLACES];

    for (size_t i = 0; i < EXACT_PLACES; i++, power *= ten) {
        tens[i] = ((simd_u64)power)[0];
    }
    for (size_t i = 0; i < count; i += CELL_LANES) {
        simd_u64 cells = (simd_u64)simd_load(job->cells + i);
        simd_u64 sign = (simd_u64)((simd_i64)cells < 0);
        simd_f64 x = (simd_f64)(cells & MAGNITUDE);
        /* One too few, or correct. The bias of 4096 keeps the exponent
         * positive. */
        simd_u64 places = (uint64_t)digits - 2 + 1233 -
                          ((((simd_u64)x >> 52) + 4096 - 1023) * 1233 >> 12);
        simd_u64 is_exact = (simd_u64)(places < EXACT_PLACES);
        simd_u64 coarse = places & is_exact;
        simd_u64 is_short;
        simd_u64 rank;
        simd_f64 guess;

        SIMD_UNROLL
        for (unsigned l = 0; l < CELL_LANES; l++) {
            coarse[l] = tens[coarse[l]];
        }
        power = (simd_f64)coarse * ten;
        is_short = (simd_u64)(x * power < limit);
        power = (simd_f64)(((simd_u64)power & is_short) | (coarse & ~is_short));
        guess = x * power + rounder;
        rank = (simd_u64)guess - SIMD_F64_BIAS - lowest;
        is_exact &= (simd_u64)(rank - 1 < 9 * lowest - 1) &
                    (simd_u64)((guess - rounder) / power == x);
        rank +=
            (QRES_DECIMAL_PLACES_MAX - places + is_short) * (9 * lowest) + 1;
        store_guesses(job, i, (rank ^ sign) - sign, is_exact);
    }
}

/* Returns the number of cells converted. */
static size_t convert_vectors(struct conversion *job, size_t count) {
    const struct qres_front_map *map = job->map;

    if (!simd_is_available() || !simd_rounds_to_nearest()) {
        return 0;
    }
    count -= count % CELL_LANES;
    memset(job->nearness, QRES_NEARNESS_EXACT, count);
    if (map->base == QRES_BASE_DECIMAL && !map->wide) {
        convert_float32(job, convert_small_float32(job, count), count);
    } else if (map->base == QRES_BASE_DECIMAL &&
               map->decimal->power >> 53 == 0) {
        convert_float64(job, count);
    } else if (map->base == QRES_BASE_NATIVE && map->step != 1) {
        convert_multiples(job, count);
    } else if (map->base == QRES_BASE_DIGITS) {
        convert_digits(job, count);
    } else if (map->narrow) {
        convert_narrow_bits(job, count);
    } else if (map->base != QRES_BASE_DECIMAL) {
        convert_bits(job, count);
    } else {
        return 0;
    }
    return count;
}

#else

static size_t convert_vectors(const struct conversion *job, size_t count) {
    (void)job;
    (void)count;
    return 0;
}

#endif

size_t qres_cells_forward(const struct qres_front_map *map, int64_t null,
                          const int64_t *cells, size_t count, int64_t *integers,
                          uint8_t *nearness) {
    struct conversion job = {.map = map, .cells = cells, .null = null};

    QRES_ASSERT(map->step != 0 && integers != cells);
    job.integers = integers;
    job.nearness = nearness;
    for (size_t i = convert_vectors(&job, count); i < count; i++) {
        convert_cell(&job, i);
    }
    return job.inexact;
}
