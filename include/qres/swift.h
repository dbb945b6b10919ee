/*
 * qres/swift.h: a single-lane integer coder that decodes quickly.
 *
 * Module: lanes (layer 3). Spec: spec/format.md 5.15.
 *
 * Its output is nearly as small as that of the level 1 model, and decodes more
 * than twice as fast. It predicts like qres/lanes.h with one lane, and encodes
 * each residual with one adaptive 16-way decision.
 *
 * No function allocates. Threads must not share working memory.
 */
#ifndef QRES_SWIFT_H
#define QRES_SWIFT_H

#include "qres/lanes.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Bytes of working memory, aligned to 8. */
#define QRES_SWIFT_SIZE 800768

/*
 * Chooses the predictor for a run of integers, and stores it in `work`.
 *
 *   values  in   [run->count]
 *   work    out  [QRES_SWIFT_SIZE]
 *   errors  out  [count]  the first residuals; errors[0] is 0
 *   count   in   1..run->count
 *
 * Cost: a least-squares fit to 2,048 values, and up to four passes over `count`
 * values.
 */
QRES_API void qres_swift_plan(const struct qres_lanes_run *run,
                              const int64_t *values, void *work,
                              int64_t *errors, size_t count);

/*
 * Appends run->count values to `bits`.
 *
 *   work  inout  from qres_swift_plan for the same run
 *   bits  inout  ends on a byte boundary, and records any error
 *
 * Returns 0, or QRES_E_SPACE if `bits` is too small.
 */
QRES_MUST_CHECK QRES_API int qres_swift_encode(const struct qres_lanes_run *run,
                                               const int64_t *values,
                                               void *work,
                                               struct qres_bit_writer *bits);

/*
 * After qres_swift_encode, returns the approximate bytes of the first `count`
 * residuals. `count` is a power of two from 256 to 4,096, below run->count.
 */
QRES_API size_t qres_swift_size_of(const void *work, size_t count);

/*
 * Decodes a run, consuming the rest of `bits`.
 *
 *   work    scratch  [QRES_SWIFT_SIZE]
 *   values  out      [run->count]
 *
 * Returns 0, or QRES_E_DATA or QRES_E_END if the data is malformed or
 * truncated.
 */
QRES_MUST_CHECK QRES_API int qres_swift_decode(const struct qres_lanes_run *run,
                                               void *work,
                                               struct qres_bit_reader *bits,
                                               int64_t *values);

#ifdef __cplusplus
}
#endif

#endif
