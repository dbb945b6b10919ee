/*
 * qres/lanes.h: the vectorised integer coder of the archive level.
 *
 * Module: lanes (layer 3). Spec: spec/format.md 5.14.
 *
 * A run of integers is split into 8, 16 or 32 lanes of consecutive values,
 * which SIMD instructions decode in parallel. Each lane has its own history, so
 * prediction and contexts adapt as in a sequential coder.
 *
 * No function allocates. `work` is QRES_LANES_SIZE bytes of the caller's
 * memory, which threads must not share.
 */
#ifndef QRES_LANES_H
#define QRES_LANES_H

#include "qres/bits.h"
#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LANES_ROWS_MIN 768 /* for fewer, level 1 is 10% smaller */
#define QRES_LANES_ROWS_MAX 65536
/* Bytes of working memory, aligned to 8. */
#define QRES_LANES_SIZE 2359296

/*
 * The length of a run, and the signals of the columns that help to predict it
 * (see qres_model_signal). The encoder and decoder must use the same values.
 */
struct qres_lanes_run {
    const int16_t *references[QRES_TAP_COUNT_MAX]; /* each [count] */
    size_t count;                                  /* 1..QRES_LANES_ROWS_MAX */
    unsigned reference_count;                      /* 0..QRES_TAP_COUNT_MAX */
};

/*
 * Encodes run->count values and appends them to `bits`, ending on a byte
 * boundary. A write error is also recorded in bits->error.
 *
 * Returns 0, QRES_E_SPACE if the output is too small, or QRES_E_RANGE if
 * adjacent values differ by more than 2^31, which requires another method.
 */
QRES_MUST_CHECK QRES_API int qres_lanes_encode(const struct qres_lanes_run *run,
                                               const int64_t *values,
                                               void *work,
                                               struct qres_bit_writer *bits);

/* Like qres_lanes_encode, with a shorter search and slightly larger output. */
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_brief(const struct qres_lanes_run *run, const int64_t *values,
                        void *work, struct qres_bit_writer *bits);

/*
 * Decodes a run, consuming the rest of `bits`.
 *
 *   values  out  [run->count]  NULL: keep them in `work` for qres_lanes_take
 *
 * Returns 0, QRES_E_DATA if the input is malformed, or QRES_E_END if it is
 * truncated.
 */
QRES_MUST_CHECK QRES_API int qres_lanes_decode(const struct qres_lanes_run *run,
                                               void *work,
                                               struct qres_bit_reader *bits,
                                               int64_t *values);

/*
 * Like qres_lanes_encode, for ordered integers of binary32 values
 * (spec/format.md 4.3) that form a smooth curve. Predicts them as real numbers,
 * and ignores references. Also returns QRES_E_RANGE if it expects no reduction
 * in size.
 */
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_curve(const struct qres_lanes_run *run, const int64_t *values,
                        void *work, struct qres_bit_writer *bits);

/* Like qres_lanes_encode_curve, with a shorter search. */
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_curve_brief(const struct qres_lanes_run *run,
                              const int64_t *values, void *work,
                              struct qres_bit_writer *bits);

/* Like qres_lanes_decode, for a run that was encoded as a curve. */
QRES_MUST_CHECK QRES_API int
qres_lanes_decode_curve(const struct qres_lanes_run *run, void *work,
                        struct qres_bit_reader *bits, int64_t *values);

/*
 * Copies the most recently decoded run from `work` to `values`. `count` must be
 * the length of that run.
 */
QRES_API void qres_lanes_take(const void *work, size_t count, int64_t *values);

/*
 * Like qres_lanes_take, for 32-bit values. Returns 0, or QRES_E_RANGE if the
 * run requires more bits.
 */
QRES_MUST_CHECK QRES_API int qres_lanes_take32(const void *work, size_t count,
                                               int32_t *values);

#ifdef __cplusplus
}
#endif

#endif
