/*
 * qres/lanes.h: a run of integers coded in lanes, for archives that are read
 * at the speed of memory.
 *
 * Room: lanes (layer 3). Spec: spec/format.md 5.14.
 *
 * A run is cut into 8, 16 or 32 *lanes* of neighbouring integers, which a
 * vector of the processor decodes side by side. Each lane has its own recent
 * past, so that prediction and contexts adapt as they do in a single one.
 */
#ifndef QRES_LANES_H
#define QRES_LANES_H

#include "qres/bits.h"
#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_LANES_ROWS_MIN 768 /* below, level 1 is a tenth smaller */
#define QRES_LANES_ROWS_MAX 65536
/* Bytes of working memory, aligned to 8. */
#define QRES_LANES_SIZE 2359296

/*
 * What both ends know of a run: its length, and what other columns did at the
 * same samples (qres_model_signal).
 */
struct qres_lanes_run {
    const int16_t *references[QRES_TAP_COUNT_MAX]; /* each [count] */
    size_t count;                                  /* 1..QRES_LANES_ROWS_MAX */
    unsigned reference_count;
};

/*
 * Writes a run behind what `bits` holds already.
 *
 *   run     in
 *   values  in     [run->count]
 *   work    -      [QRES_LANES_SIZE]
 *   bits    inout  ends on a whole byte; its error says what was wrong
 *
 * Returns 0, QRES_E_SPACE, or QRES_E_RANGE if neighbours are more than 2^31
 * apart: such runs are for other methods.
 */
QRES_MUST_CHECK QRES_API int qres_lanes_encode(const struct qres_lanes_run *run,
                                               const int64_t *values,
                                               void *work,
                                               struct qres_bit_writer *bits);

/* The same with less search, for slightly more bytes. */
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_brief(const struct qres_lanes_run *run, const int64_t *values,
                        void *work, struct qres_bit_writer *bits);

/*
 * The way back: takes all that is left of `bits`.
 *
 *   values  out  [run->count], or NULL: then they wait in `work`
 *
 * Returns 0, QRES_E_DATA or QRES_E_END.
 */
QRES_MUST_CHECK QRES_API int qres_lanes_decode(const struct qres_lanes_run *run,
                                               void *work,
                                               struct qres_bit_reader *bits,
                                               int64_t *values);

/*
 * As above, for ordered integers of binary32 (spec/format.md 4.3) that are a
 * smooth curve: they are predicted as the numbers they mean. References are
 * not looked at.
 *
 * Encoding returns QRES_E_RANGE too if this does not promise to be smaller.
 */
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_curve(const struct qres_lanes_run *run, const int64_t *values,
                        void *work, struct qres_bit_writer *bits);
QRES_MUST_CHECK QRES_API int
qres_lanes_encode_curve_brief(const struct qres_lanes_run *run,
                              const int64_t *values, void *work,
                              struct qres_bit_writer *bits);
QRES_MUST_CHECK QRES_API int
qres_lanes_decode_curve(const struct qres_lanes_run *run, void *work,
                        struct qres_bit_reader *bits, int64_t *values);

/*
 * Takes the integers of the run that was decoded last from where they wait.
 *
 *   work    in
 *   count   in   of that run
 *   values  out  [count]
 *
 * Into 32 bits it may be QRES_E_RANGE: they need more.
 */
QRES_API void qres_lanes_take(const void *work, size_t count, int64_t *values);
QRES_MUST_CHECK QRES_API int qres_lanes_take32(const void *work, size_t count,
                                               int32_t *values);

#ifdef __cplusplus
}
#endif

#endif
