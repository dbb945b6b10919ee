/*
 * qres/mix.h: the context-mixing coder of level 2.
 *
 * Module: mix (layer 3). Spec: spec/format.md 5.12, spec/arithmetic.md 6.
 *
 * Each sample is encoded as a sequence of binary decisions that starts at the
 * previous sample. Experts (predictions with a residual scale), a histogram and
 * counters in several contexts estimate the probability of each decision. An
 * adaptive mixer weights the estimates, and a final stage calibrates the result
 * against past outcomes. The encoder and decoder update identical state.
 *
 * No function allocates. Threads must not share a coder.
 */
#ifndef QRES_MIX_H
#define QRES_MIX_H

#include "qres/range.h"
#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_MIX_SIZE 2883584 /* bytes of memory, aligned to 8 */

/* Limits of `references`, `raw` and `period` in qres_mix_plan. */
#define QRES_MIX_REFERENCES_MAX 6
#define QRES_MIX_RAW_MAX        60
#define QRES_MIX_PERIOD_MIN     2
#define QRES_MIX_PERIOD_MAX     512

/*
 * Maps the encoded integers to the number line on which they are predicted. The
 * mapping is increasing, but not necessarily linear.
 */
enum qres_line {
    QRES_LINE_INTEGER, /* the integer itself */
    QRES_LINE_LIST,    /* list[integer], ascending */
    QRES_LINE_FLOAT32, /* the binary32 with this ordered integer */
    QRES_LINE_FLOAT64  /* the binary64 with this ordered integer */
};

/* The parameters of a run, which must match in the encoder and decoder. */
struct qres_mix_plan {
    int64_t first;       /* the sample before the first encoded one */
    const int64_t *list; /* [list_count] of QRES_LINE_LIST */
    size_t list_count;
    uint32_t count;     /* samples, or an upper bound; sizes the tables */
    uint8_t line;       /* enum qres_line */
    uint16_t period;    /* samples, QRES_MIX_PERIOD_MIN.._MAX; 0: none */
    uint16_t exponent;  /* biased, of the largest finite |float| */
    uint8_t scale;      /* qres_model_scale of the integers */
    uint8_t reach;      /* qres_model_scale on the line */
    uint8_t raw;        /* low bits of large steps that are not modelled */
    uint8_t references; /* 0..QRES_MIX_REFERENCES_MAX */
};

struct qres_mix; /* a coder, in the caller's memory */

/*
 * Creates and returns a coder in `memory`, which has QRES_MIX_SIZE bytes and
 * needs no cleanup. plan->list must outlive the coder. Cost: clears about 8
 * bytes of tables per sample, and at least 0.6 MB.
 */
QRES_API struct qres_mix *qres_mix_init(void *memory,
                                        const struct qres_mix_plan *plan);

/*
 * Encodes one sample to `out`.
 *
 *   signals  in  [references]  the change of each referenced column since the
 *                              previous sample
 *
 * Cost: 3 to 15 decisions of about 150 multiplications each, and 900
 * multiplications for the experts.
 */
QRES_API void qres_mix_encode(struct qres_mix *mix, const int16_t *signals,
                              int64_t sample, struct qres_range_encoder *out);

/* Decodes and returns one sample. `signals` must match those of the encoder. */
QRES_API int64_t qres_mix_decode(struct qres_mix *mix, const int16_t *signals,
                                 struct qres_range_decoder *in);

/*
 * Returns the position of b minus that of a on the plan's number line, shifted
 * right if `reach` requires it, and saturated to -2^40..2^40.
 */
QRES_API int64_t qres_mix_distance(const struct qres_mix_plan *plan, int64_t a,
                                   int64_t b);

#ifdef __cplusplus
}
#endif

#endif
