/*
 * value_scans.c: single passes over arrays of values.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * A kernel does the whole vectors, and the scalar loop does the remainder.
 */
#include "value_scans.h"

#include "scan_simd.h"
#include "step_search.h"

#include <string.h>

#define DECIMAL_LIMIT ((uint64_t)1 << 50)

#ifdef SCAN_SIMD
#define BOUNDS_BLOCK 64

/* Compares 32-bit offsets from the first value, for as long as they fit. */
QRES_SIMD static size_t scan_near_bounds(const int64_t *values, size_t count,
                                         int64_t *least, int64_t *most) {
    uint64_t origin = (uint64_t)values[0] - (1u << 30);
    simd_u32 low = simd_splat(1u << 30);
    simd_u32 high = low;
    size_t i = 0;

    if (qres_abs64(values[0]) > INT64_MAX - (1 << 30)) {
        return 0;
    }
    for (; i + BOUNDS_BLOCK <= count; i += BOUNDS_BLOCK) {
        simd_u32 lower = low;
        simd_u32 higher = high;
        simd_u64 any = {0};

        SIMD_UNROLL
        for (size_t j = 0; j < BOUNDS_BLOCK; j += SCAN_LANES) {
            simd_u64 offset = scan_load(values + i + j) - origin;

            any |= offset;
            lower = simd_min_signed(lower, (simd_u32)offset);
            higher = simd_max_signed(higher, (simd_u32)offset);
        }
        if (simd_any((simd_u32)(any >> 31))) {
            break;
        }
        low = lower;
        high = higher;
    }
    for (size_t j = 0; j < SIMD_LANES; j += 2) {
        int64_t lower = qres_int64(origin + low[j]);
        int64_t higher = qres_int64(origin + high[j]);

        *least = lower < *least ? lower : *least;
        *most = higher > *most ? higher : *most;
    }
    return i;
}

/* Stops before the first vectors that contain the value. */
QRES_SIMD static size_t scan_others(const int64_t *values, size_t count,
                                    uint64_t value) {
    size_t i = 0;

    while (
        i + SIMD_LANES <= count &&
        !simd_any((simd_u32)((scan_load(values + i) == value) |
                             (scan_load(values + i + SCAN_LANES) == value)))) {
        i += SIMD_LANES;
    }
    return i;
}

QRES_SIMD static size_t scan_equal(const int64_t *values, size_t count,
                                   uint64_t value, size_t *equal) {
    simd_u64 counts = {0};
    size_t i = 0;

    for (; i + SCAN_LANES <= count; i += SCAN_LANES) {
        counts -= (simd_u64)(scan_load(values + i) == value);
    }
    *equal = simd_sum((simd_u32)counts);
    return i;
}

QRES_SIMD static size_t scan_edges(const int64_t *values, size_t count,
                                   uint64_t usual, uint16_t *edges,
                                   size_t *edge_count) {
    uint64_t last = 1;
    size_t found = 0;
    size_t i = 0;

    for (; i + 64 <= count; i += 64) {
        uint64_t equal = 0;

        SIMD_UNROLL
        for (size_t j = 0; j < 64; j += SIMD_LANES) {
            const int64_t *at = values + i + j;
            simd_u32 halves[2];

            simd_unzip((simd_u32)(scan_load(at) == usual),
                       (simd_u32)(scan_load(at + SCAN_LANES) == usual), halves);
            equal |= (uint64_t)simd_mask((simd_i32)halves[0]) << j;
        }
        for (uint64_t left = equal ^ (equal << 1 | last); left != 0;
             left &= left - 1) {
            edges[found++] = (uint16_t)(i + (size_t)__builtin_ctzll(left));
        }
        last = equal >> 63;
    }
    *edge_count = found;
    return i;
}

/* A division of exact operands rounds as the specification requires. */
QRES_SIMD static size_t scan_decimals(int64_t *values, size_t count,
                                      unsigned places) {
    simd_f64 power = (simd_f64)simd_splat64(
        qres_float64_from_fixed((int64_t)qres_figures_powers[places], 0));
    size_t i = 0;

    for (; i + SCAN_LANES <= count; i += SCAN_LANES) {
        simd_u64 ordinals = scan_load(values + i);
        simd_u64 cells = ordinals ^ (simd_u64)((simd_i64)ordinals < 0) >> 1;
        simd_u64 k = simd_f64_to_int((simd_f64)cells * power);

        if (simd_any(
                (simd_u32)(((simd_u64)(simd_f64_from_int(k) / power) ^ cells) |
                           (k + DECIMAL_LIMIT) / (2 * DECIMAL_LIMIT)))) {
            break;
        }
        simd_store(values + i, (simd_u32)k);
    }
    return i;
}

/* Works from the end, and returns how many values it has done there. */
QRES_SIMD static size_t scan_subtract(int64_t *values, size_t count) {
    size_t end = count;

    for (; end > SCAN_LANES; end -= SCAN_LANES) {
        simd_store(values + end - SCAN_LANES,
                   (simd_u32)scan_steps(values + end - SCAN_LANES));
    }
    return count - end;
}

QRES_SIMD static size_t scan_leaps(const int64_t *values, size_t count,
                                   uint64_t limit, size_t *leaps) {
    simd_u64 counts = {0};
    size_t i = 0;

    /* Shifted by the limit, the small differences are one unsigned range. */
    for (; i + SCAN_LANES < count; i += SCAN_LANES) {
        counts -= (simd_u64)((simd_i64)(scan_steps(values + i + 1) +
                                        (limit + ((uint64_t)1 << 63))) >
                             qres_int64(2 * limit + ((uint64_t)1 << 63)));
    }
    *leaps = simd_sum((simd_u32)counts);
    return i;
}

QRES_SIMD static size_t scan_step_bits(const int64_t *values, size_t count,
                                       uint32_t *bits) {
    simd_u32 sums = {0};
    size_t i = 0;

    for (; i + SIMD_LANES < count; i += SIMD_LANES) {
        sums += scan_code_lengths(scan_steps(values + i + 1),
                                  scan_steps(values + i + 1 + SCAN_LANES));
    }
    *bits = simd_sum(sums);
    return i;
}

QRES_SIMD static size_t scan_run_starts(const int64_t *values, size_t count,
                                        size_t limit, uint16_t *starts,
                                        size_t *runs) {
    size_t found = *runs;
    size_t i = 0;

    for (; i + 64 < count && found <= limit; i += 64) {
        uint64_t equal = 0;

        SIMD_UNROLL
        for (size_t j = 0; j < 64; j += SIMD_LANES) {
            const int64_t *at = values + i + j + 1;
            simd_u32 halves[2];

            simd_unzip((simd_u32)(scan_steps(at) == 0),
                       (simd_u32)(scan_steps(at + SCAN_LANES) == 0), halves);
            equal |= (uint64_t)simd_mask((simd_i32)halves[0]) << j;
        }
        for (uint64_t left = ~equal; left != 0; left &= left - 1) {
            starts[found++] = (uint16_t)(i + 1 + (size_t)__builtin_ctzll(left));
        }
    }
    *runs = found;
    return i;
}

QRES_SIMD static size_t scan_marks(const uint8_t *marks, value_bounds bounds,
                                   int64_t *sorted) {
    size_t found = 0;

    for (size_t i = 0; i <= bounds.span; i += 64) {
        uint64_t left = 0;

        SIMD_UNROLL
        for (size_t j = 0; j < 64; j += SIMD_SIZE) {
            left |= (uint64_t)simd_mask8((simd_i8)simd_load(marks + i + j))
                    << j;
        }
        for (; left != 0; left &= left - 1) {
            sorted[found++] = bounds.least + (int64_t)i + __builtin_ctzll(left);
        }
    }
    return found;
}
#endif

value_bounds qres_scan_bounds(const int64_t *values, size_t count) {
    int64_t least = values[0];
    int64_t most = values[0];
    size_t i = SCAN_VECTORS(scan_near_bounds(values, count, &least, &most));

    for (; i < count; i++) {
        least = values[i] < least ? values[i] : least;
        most = values[i] > most ? values[i] : most;
    }
    return (value_bounds){least, (uint64_t)most - (uint64_t)least};
}

size_t qres_scan_find(const int64_t *values, size_t count, int64_t value) {
    size_t i = SCAN_VECTORS(scan_others(values, count, (uint64_t)value));

    while (i < count && values[i] != value) {
        i++;
    }
    return i;
}

size_t qres_scan_equal(const int64_t *values, size_t count, int64_t value) {
    size_t equal = 0;
    size_t i = SCAN_VECTORS(scan_equal(values, count, (uint64_t)value, &equal));

    for (; i < count; i++) {
        equal += values[i] == value;
    }
    return equal;
}

size_t qres_scan_edges(const int64_t *values, size_t count, int64_t usual,
                       uint16_t *edges) {
    size_t found = 0;
    size_t i =
        SCAN_VECTORS(scan_edges(values, count, (uint64_t)usual, edges, &found));

    for (; i < count; i++) {
        edges[found] = (uint16_t)i;
        found += (values[i] != usual) != found % 2;
    }
    return found;
}

size_t qres_scan_decimals(int64_t *values, size_t count, unsigned places) {
    const struct qres_decimal *decimal = qres_decimal_at(places);
    size_t i = SCAN_FLOATS(scan_decimals(values, count, places));
    int64_t k;

    for (; i < count &&
           qres_decimal_match64(decimal, qres_float64_unorder(values[i]), &k) ==
               QRES_OK &&
           (uint64_t)k + DECIMAL_LIMIT < 2 * DECIMAL_LIMIT;
         i++) {
        values[i] = k;
    }
    return i;
}

void qres_scan_subtract(int64_t *values, size_t count) {
    for (size_t i = count - SCAN_VECTORS(scan_subtract(values, count));
         --i != 0;) {
        values[i] = qres_sub64_wrap(values[i], values[i - 1]);
    }
}

size_t qres_scan_leaps(const int64_t *values, size_t count, uint64_t limit) {
    size_t leaps = 0;
    size_t i = SCAN_VECTORS(scan_leaps(values, count, limit, &leaps));

    while (++i < count) {
        leaps += qres_abs64(qres_sub64_wrap(values[i], values[i - 1])) > limit;
    }
    return leaps;
}

uint32_t qres_scan_step_bits(const int64_t *values, size_t count) {
    uint32_t bits = 0;
    size_t i = SCAN_FLOATS(scan_step_bits(values, count, &bits));

    while (++i < count) {
        bits += difference_bits(values[i], values[i - 1]);
    }
    return bits;
}

size_t qres_scan_runs(const int64_t *values, size_t count, size_t limit,
                      uint16_t *starts) {
    size_t runs = 1;
    size_t i =
        SCAN_VECTORS(scan_run_starts(values, count, limit, starts, &runs));

    starts[0] = 0;
    while (++i < count && runs <= limit) {
        starts[runs] = (uint16_t)i;
        runs += values[i] != values[i - 1];
    }
    return runs;
}

size_t qres_scan_dense(struct scratch scratch, const int64_t *values,
                       size_t count, int64_t *sorted) {
    value_bounds bounds = qres_scan_bounds(values, count);
    size_t size = (size_t)bounds.span + 64;
    size_t found = 0;
    uint8_t *marks;

    if (bounds.span >= DENSE_SPAN(count)) {
        return 0;
    }
    marks = memset(scratch_take(&scratch, size), 0, size);
    for (size_t i = 0; i < count; i++) {
        marks[values[i] - bounds.least] = UINT8_MAX;
    }
#ifdef SCAN_SIMD
    if (simd_is_available()) {
        return scan_marks(marks, bounds, sorted);
    }
#endif
    for (size_t i = 0; i <= bounds.span; i++) {
        sorted[found] = bounds.least + (int64_t)i;
        found += marks[i] != 0;
    }
    return found;
}
