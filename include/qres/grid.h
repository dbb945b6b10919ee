/*
 * qres/grid.h: range-codes a float relative to a fixed-point prediction.
 *
 * Module: grid (layer 3). Spec: spec/format.md 5.7.
 *
 * Floats lie on a grid that becomes finer towards zero. The residual is
 * therefore counted in bins (`cell` in names) of equal width: the spacing of
 * floats near the prediction, or a quarter to a half of the mean residual if
 * that is larger. No bin spans a power of two, so all floats in a bin require
 * the same number of bits. The exceptions are the two bins at zero, which are
 * subdivided by octave.
 *
 * `base` is the ordered integer of a float (qres/fix.h), and a sample is its
 * fixed-point value. No function allocates. Threads must not share a coder.
 */
#ifndef QRES_GRID_H
#define QRES_GRID_H

#include "qres/residual.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_GRID_SPREAD_BITS 6  /* residual scale in bins, Q4, is below 2^6 */
#define QRES_GRID_OCTAVES     24 /* bit models for the bins at zero */

/* The float format of a page, and the models for the bins at zero. */
struct qres_grid {
    int digits; /* significant bits of a float: 24 or 53 */
    int floor;  /* exponent of a subnormal's lowest bit */
    int bits;   /* samples are below 2^bits */
    struct qres_bit_model zero;
    struct qres_bit_model octaves[QRES_GRID_OCTAVES];
};

/* A finite float as mantissa * 2^exponent in sample units. */
struct qres_grid_float {
    uint64_t mantissa;
    int exponent;
};

/* The prediction for a float and its residual scale, in sample units. */
struct qres_grid_hint {
    int64_t prediction;
    uint64_t spread; /* mean |error|, Q4 */
};

/*
 * Initialises a grid.
 *
 *   wide  in  1: binary64; 0: binary32
 *   top   in  the largest biased exponent of the floats
 *   bits  in  samples are scaled to magnitudes below 2^bits
 *
 * Returns 1, or 0 if `top` is not the exponent of a normal float.
 */
QRES_API int qres_grid_init(struct qres_grid *grid, int wide, uint64_t top,
                            unsigned bits);

/* Returns the bits of a float without the sign, given its ordered integer. */
static inline uint64_t qres_grid_size(int64_t base) {
    return (uint64_t)(base < 0 ? ~base : base);
}

/* Splits the magnitude of a float into its mantissa and exponent. */
static inline struct qres_grid_float
qres_grid_split(const struct qres_grid *grid, int64_t base) {
    unsigned fraction = (unsigned)grid->digits - 1;
    uint64_t size = qres_grid_size(base);
    uint64_t field = size >> fraction;
    struct qres_grid_float result = {size, grid->floor};

    if (field != 0) {
        result.mantissa =
            (size & (((uint64_t)1 << fraction) - 1)) | (uint64_t)1 << fraction;
        result.exponent += (int)field - 1;
    }
    return result;
}

/* Returns a float in sample units, truncated towards zero. */
static inline int64_t qres_grid_sample(const struct qres_grid *grid,
                                       int64_t base) {
    struct qres_grid_float x = qres_grid_split(grid, base);
    uint64_t size = x.exponent >= 0    ? x.mantissa << x.exponent
                    : x.exponent > -64 ? x.mantissa >> -x.exponent
                                       : 0;

    QRES_ASSERT(size >> grid->bits == 0);
    return base < 0 ? -(int64_t)size : (int64_t)size;
}

/* Returns half the distance to the next float, in sample units. */
static inline int64_t qres_grid_slack(const struct qres_grid *grid,
                                      int64_t base) {
    struct qres_grid_float x = qres_grid_split(grid, base);

    return x.exponent > 0 ? (int64_t)1 << (x.exponent - 1) : 0;
}

/* Returns log2 of the bin width for a prediction. */
static inline unsigned qres_grid_width(const struct qres_grid *grid,
                                       struct qres_grid_hint hint) {
    uint64_t size = qres_abs64(hint.prediction);
    int width = (int)qres_bit_length64(size) - grid->digits;
    int coarse = (int)qres_bit_length64(hint.spread) - QRES_GRID_SPREAD_BITS;

    width = width > grid->floor ? width : grid->floor;
    width = width > coarse ? width : coarse;
    width = width < grid->bits ? width : grid->bits;
    return width > 0 ? (unsigned)width : 0;
}

/*
 * Returns the bin nearest to a prediction, for bins of width 2^width. For a
 * negative prediction, it is the bitwise complement of the magnitude's bin.
 */
static inline int64_t qres_grid_cell(int64_t prediction, unsigned width) {
    uint64_t size = qres_abs64(prediction);
    int64_t cell = (int64_t)((size + (((uint64_t)1 << width) >> 1)) >> width);

    return prediction < 0 ? ~cell : cell;
}

/* Encodes the float `base` to `out`, and adapts `grid` and `coder`. */
QRES_API void qres_grid_put(struct qres_grid *grid,
                            struct qres_residual_coder *coder,
                            struct qres_range_encoder *out, int64_t base,
                            struct qres_grid_hint hint);
/* Decodes a float to `*base`. Returns 1, or 0 if it is not on the grid. */
QRES_API int qres_grid_get(struct qres_grid *grid,
                           struct qres_residual_coder *coder,
                           struct qres_range_decoder *in,
                           struct qres_grid_hint hint, int64_t *base);

/* ---- decimal grids ------------------------------------------------------- */

/*
 * The decimal counterpart of qres_grid, for numbers with a fixed number of
 * significant digits, such as 0.71051757 and 1.1833204. When they are scaled to
 * integers by the column's decimal places, larger numbers have more trailing
 * zeros. Bin widths are powers of ten.
 */
struct qres_tens {
    unsigned digits; /* significant digits, 1..QRES_FIGURES_MAX */
    struct qres_bit_model zero;
    struct qres_bit_model decades[QRES_FIGURES_MAX];
};

/* Initialises a grid for 1 to QRES_FIGURES_MAX significant digits. */
QRES_API void qres_tens_init(struct qres_tens *tens, unsigned digits);

/* Returns half a unit in the last significant digit of x, rounded down. */
static inline int64_t qres_tens_slack(const struct qres_tens *tens, int64_t x) {
    unsigned length = qres_figures_length(qres_abs64(x));

    return length > tens->digits
               ? (int64_t)(qres_figures_powers[length - tens->digits] / 2)
               : 0;
}

/*
 * Returns 1 if |x| < 10^16 and x has at most tens->digits significant digits,
 * or else 0.
 */
QRES_API int qres_tens_fit(const struct qres_tens *tens, int64_t x);

/* Like qres_grid_put, for an x that qres_tens_fit accepts. */
QRES_API void qres_tens_put(struct qres_tens *tens,
                            struct qres_residual_coder *coder,
                            struct qres_range_encoder *out, int64_t x,
                            struct qres_grid_hint hint);

/* Decodes a number to `*x`. Returns 1, or 0 if it is not on the grid. */
QRES_API int qres_tens_get(struct qres_tens *tens,
                           struct qres_residual_coder *coder,
                           struct qres_range_decoder *in,
                           struct qres_grid_hint hint, int64_t *x);

#ifdef __cplusplus
}
#endif

#endif
