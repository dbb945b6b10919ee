/*
 * estimate_simd.h: the histograms of size_estimate.c in vectors.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * Each residual becomes a byte: twice its bit length, plus 1 if the previous
 * residual is 0. Few lengths occur, so comparing all bytes with each of them is
 * faster than incrementing counters.
 */
#ifndef QRES_ESTIMATE_SIMD_H
#define QRES_ESTIMATE_SIMD_H

#include "scan_simd.h"
#include "step_search.h"

#ifdef SCAN_SIMD

/* Both arrays begin with a spare vector, as each pass reads one value back. */
struct sample_residuals {
    int64_t wide[SIMD_LANES + SAMPLE_MAX];
    uint32_t narrow[SIMD_LANES + SAMPLE_MAX];
    uint8_t symbols[SAMPLE_MAX]; /* in any order; 255: not counted */
    size_t count;
    size_t padded; /* to whole windows */
    int is_narrow; /* all residuals are within 2^24 */
};

/* Sets the residuals to the windows of `values` minus `center`. */
QRES_SIMD static void residuals_load(struct sample_residuals *residuals,
                                     const int64_t *values, size_t count,
                                     size_t stride, int64_t center) {
    int64_t *wide = residuals->wide + SIMD_LANES;
    uint32_t *narrow = residuals->narrow + SIMD_LANES;
    simd_u64 any = {0};
    size_t i = 0;

    wide[-1] = narrow[-1] = 0;
    for (; i < count; i += WINDOW_SIZE) {
        const int64_t *from = values + i / WINDOW_SIZE * stride;

        if (count - i < WINDOW_SIZE) {
            for (size_t j = 0; j < WINDOW_SIZE; j++) {
                wide[i + j] = j < count - i ? from[j] : center;
            }
            from = wide + i;
        }
        for (size_t j = 0; j < WINDOW_SIZE; j += SIMD_LANES) {
            simd_u64 a = scan_load(from + j) - (uint64_t)center;
            simd_u64 b = scan_load(from + j + SCAN_LANES) - (uint64_t)center;
            simd_u32 halves[2];

            any |= (a + (1u << 22)) | (b + (1u << 22));
            simd_unzip((simd_u32)a, (simd_u32)b, halves);
            simd_store(narrow + i + j, halves[0]);
            simd_store(wide + i + j, (simd_u32)a);
            simd_store(wide + i + j + SCAN_LANES, (simd_u32)b);
        }
    }
    residuals->count = count;
    residuals->padded = i;
    residuals->is_narrow = !simd_any((simd_u32)(any >> 23));
}

/* Returns the symbols from `at`, and replaces the residuals by their
 * differences, which are the residuals of the next predictor. */
SIMD_INLINE simd_u32 residuals_advance(struct sample_residuals *residuals,
                                       size_t at, int is_narrow) {
    uint32_t *narrow = residuals->narrow + SIMD_LANES + at;
    int64_t *wide = residuals->wide + SIMD_LANES + at;
    simd_u32 follows_zero[2];
    simd_u32 lengths;

    if (is_narrow) {
        lengths = scan_short_lengths(simd_load(narrow));
        follows_zero[0] = (simd_u32)(simd_load(narrow - 1) == 0);
        simd_store(narrow, simd_load(narrow) - simd_load(narrow - 1));
    } else {
        simd_u64 steps = scan_steps(wide);

        lengths = scan_lengths(scan_load(wide), scan_load(wide + SCAN_LANES));
        simd_unzip((simd_u32)(scan_load(wide - 1) == 0),
                   (simd_u32)(scan_load(wide + SCAN_LANES - 1) == 0),
                   follows_zero);
        simd_store(wide + SCAN_LANES, (simd_u32)scan_steps(wide + SCAN_LANES));
        simd_store(wide, (simd_u32)steps);
    }
    return lengths + lengths - follows_zero[0];
}

/* Fills the symbols. Returns a length that none of them exceeds. */
SIMD_INLINE uint32_t residuals_classify(struct sample_residuals *residuals,
                                        int is_narrow) {
    const simd_i8 places = /* of each byte's residual */
        (simd_i8)((simd_prefix_sum(simd_splat(1)) - 1) * 0x01010101 +
                  0x03020100 * SIMD_LANES);
    simd_u32 largest = {0};
    uint32_t most = 0;

    for (size_t at = residuals->padded; at != 0;) {
        simd_u32 symbols = {0};
        ptrdiff_t left;

        SIMD_UNROLL
        for (unsigned k = 0; k < 4; k++) {
            simd_u32 next;

            at -= SIMD_LANES;
            next = residuals_advance(residuals, at, is_narrow);
            largest = simd_max_signed(largest, next);
            symbols = symbols << 8 | next;
        }
        left = (ptrdiff_t)residuals->count - (ptrdiff_t)at;
        if (at % WINDOW_SIZE == 0) {
            symbols |= (simd_u32)(places < 2);
        }
        if (left < SIMD_SIZE) {
            symbols |= (simd_u32)(places >= (int8_t)left);
        }
        simd_store(residuals->symbols + at, symbols);
    }
    for (size_t j = 0; j < SIMD_LANES; j++) {
        most = largest[j] > most ? largest[j] : most;
    }
    return most / 2;
}

/* Counts a length in both contexts, which get 16 bits of the result each. */
SIMD_INLINE uint32_t residuals_count(const struct sample_residuals *residuals,
                                     uint32_t length) {
    const simd_u8 symbol = (simd_u8)simd_splat(length * 0x02020202);
    simd_u8 counts[2] = {{0}, {0}};
    simd_u32 sums[2];

    _Static_assert(SAMPLE_MAX / SIMD_SIZE < 128, "two counters fit a byte");
    for (size_t i = 0; i < residuals->padded; i += WINDOW_SIZE) {
        SIMD_UNROLL
        for (size_t j = 0; j < WINDOW_SIZE; j += SIMD_SIZE) {
            simd_u8 symbols = (simd_u8)simd_load(residuals->symbols + i + j);

            counts[0] -= (simd_u8)(symbols == symbol);
            counts[1] -= (simd_u8)(symbols == symbol + 1);
        }
    }
    sums[0] = ((simd_u32)counts[0] + ((simd_u32)counts[0] >> 16)) & 0xffff;
    sums[1] = ((simd_u32)counts[1] + ((simd_u32)counts[1] >> 16)) << 16;
    sums[0] |= sums[1];
    return simd_sum((sums[0] & 0xff00ff) + (sums[0] >> 8 & 0xff00ff));
}

/* The sum of n log2(n) over two such counts, in Q8. */
static inline uint32_t residuals_log_sum(uint32_t counts) {
    uint32_t low = counts & 0xffff;
    uint32_t high = counts >> 16;

    return (low > 1 ? low * log2_q8(low) : 0) +
           (high > 1 ? high * log2_q8(high) : 0);
}

/* Returns the Q8 bits of the `counted` residuals of the next predictor. */
QRES_SIMD static uint32_t residuals_weigh(struct sample_residuals *residuals,
                                          size_t counted, int is_line) {
    uint32_t totals = 0;
    uint32_t bits = 0;
    uint32_t length;

    for (size_t i = 1; is_line && i < residuals->padded; i += WINDOW_SIZE) {
        residuals->wide[SIMD_LANES + i] = residuals->narrow[SIMD_LANES + i] = 0;
    }
    length = residuals->is_narrow ? residuals_classify(residuals, 1)
                                  : residuals_classify(residuals, 0);
    /* Zeros are first, as they may lie far below the other lengths. */
    for (uint32_t next = 0; counted != 0; next = length--) {
        uint32_t counts = residuals_count(residuals, next);
        uint32_t both = (counts & 0xffff) + (counts >> 16);

        bits += both * 256 * next - residuals_log_sum(counts);
        totals += counts;
        counted -= both;
    }
    return bits + residuals_log_sum(totals);
}

#endif
#endif
