/*
 * qres/series.h: recovers integers from separately normalised series.
 *
 * Module: front (layer 3). Spec: spec/format.md 5.8, 8.8.
 *
 * Samples normalised to mean 0 and variance 1 equal (n k - S) f 2^g for
 * integers k. Their count n, the sum S of all k and the sum of their squares
 * determine f and g, even if only part of the series is available.
 *
 * No function allocates, and all are thread-safe for distinct outputs and
 * scratch memory.
 */
#ifndef QRES_SERIES_H
#define QRES_SERIES_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The count, sum and sum of squares of k, relative to any one sample. */
struct qres_sums {
    uint64_t count;
    int64_t sum;
    uint64_t squares;
};

/* Computes the sums of k = values[i] - values[0] over `count` values. */
QRES_API void qres_sums_take(struct qres_sums *sums, const int64_t *values,
                             size_t count);

/*
 * Sets the origin, scale, factor and exponent of a segment from `sums`. Its
 * kind must be QRES_SEGMENT_SAMPLE or QRES_SEGMENT_STANDARD.
 */
QRES_API void qres_segment_set(struct qres_segment *segment,
                               const struct qres_sums *sums);

/* The properties that all series of a column share. */
struct qres_series_form {
    uint32_t length; /* usual rows per series, 1..QRES_ROWS_MAX; 0: none */
    uint8_t kind;    /* QRES_SEGMENT_SAMPLE or _STANDARD */
    uint8_t digits;  /* for qres_point_round */
};

/* How a stretch relates to a series. */
enum qres_stretch_kind {
    QRES_STRETCH_PLAIN, /* no series */
    QRES_STRETCH_OLD,   /* continues the previous series */
    QRES_STRETCH_SERIES /* a new series, or the remainder of one */
};
/* A stretch: consecutive rows that belong to one series, or to none. */
struct qres_stretch {
    struct qres_sums sums; /* for QRES_STRETCH_SERIES */
    uint32_t rows;
    uint8_t kind;  /* enum qres_stretch_kind */
    uint8_t exact; /* 1: requires no corrections */
};

/*
 * The arguments of qres_series_find.
 *
 *   map        in       with QRES_BASE_ORDERED or QRES_BASE_DIGITS
 *   form       in       the form of the column's series
 *   current    in       the series before the first value, or NULL
 *   values     inout    [count]  base integers; those in a series become k,
 *                       relative to the first sample of the stretch or to the
 *                       origin of `current`
 *   scratch    scratch  [count]
 *   stretches  out      [QRES_SEGMENTS_MAX(count)]
 *   work       scratch  [QRES_SEGMENTS_WORK_SIZE]  aligned to 8
 */
struct qres_series_search {
    const struct qres_front_map *map;
    const struct qres_series_form *form;
    const struct qres_segment *current;
    int64_t *values;
    size_t count;
    int64_t *scratch;
    struct qres_stretch *stretches;
    void *work;
};
/*
 * Splits floats into stretches. Returns their number, or 0 if none is a series.
 */
QRES_API size_t qres_series_find(const struct qres_series_search *search);

#ifdef __cplusplus
}
#endif

#endif
