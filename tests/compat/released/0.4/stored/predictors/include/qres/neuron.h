/*
 * qres/neuron.h: what a stream asks of its model, whichever kind it is.
 *
 * Room: model (layer 2). Spec: spec/arithmetic.md 7.
 *
 * Streams know their models by this table alone. The linear neuron with its
 * bank (qres/model.h) is the default; a gene of byte code is another. The state
 * is plain memory without pointers, so a byte copy is a snapshot, and a model
 * that two ends share is two such copies.
 */
#ifndef QRES_NEURON_H
#define QRES_NEURON_H

#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * A kind of neuron. `self` is `size` bytes aligned to 8, begun by init. Each
 * instant of the stream is one call of learn or of tick. Both ends of a
 * stream make the same calls and hold the same state.
 */
struct qres_neuron_ops {
    const char *name; /* "linear", "vm" */
    size_t size;      /* bytes of the state */
    size_t gene_max;  /* bytes that export_gene needs at most */

    /* Begins at a sample that both ends know; as qres_model_init. */
    void (*init)(void *self, int64_t first, unsigned scale);

    /* The next sample as it is expected, sample units, mod 2^64. */
    int64_t (*predict)(const void *self);

    /* Decayed mean |e|, Q4, as qres_model_spread. */
    uint64_t (*spread)(const void *self);

    /* An instant whose sample is known: learns it, predicts the next one. */
    void (*learn)(void *self, int64_t sample);

    /*
     * A silent instant: its own prediction is taken as the sample. Time goes
     * on, but nothing is learned: weights, errors and spread stay.
     */
    void (*tick)(void *self);

    /*
     * The body of a gene of this kind: what can be installed elsewhere.
     * QRES_E_SPACE if gene_size is below what it takes.
     */
    int (*export_gene)(const void *self, uint8_t *gene, size_t gene_size,
                       size_t *gene_written);

    /*
     * Installs a body as it decodes: who exported it must install it too, and
     * then both predict alike from the next sample on. What was learned of
     * the samples (last, spread, errors) stays. An error (QRES_E_DATA,
     * QRES_E_END, QRES_E_RANGE ...) leaves the state as it was.
     */
    int (*install_gene)(void *self, const uint8_t *gene, size_t gene_size);

    /* CRC-16 (arithmetic.md 3.1) of the state by value, over `sum`. */
    uint16_t (*digest)(const void *self, uint16_t sum);
};

/*
 * The version of that table. A shared library for `qresd --predictor` exports
 *
 *     const uint32_t qres_predictor_abi = QRES_NEURON_ABI;
 *     const struct qres_neuron_ops qres_predictor = {...};
 */
#define QRES_NEURON_ABI 1

/* The linear neuron: its state is a struct qres_model. */
QRES_API extern const struct qres_neuron_ops qres_neuron_linear;

/* ---- weights as they travel ------------------------------------------- */

#define QRES_WEIGHTS_SIZE    17 /* bytes: a block of BFP-16, the gene's body */
#define QRES_WEIGHTS_Q8_SIZE 16 /* bytes: Q8.8 */

/*
 * The 8 self weights as one block of BFP-16 (arithmetic.md 2.4).
 *
 *   weights  in   [QRES_LAG_COUNT]  Q16.16, -2^19 .. 2^19 - 1
 *   out      out  [QRES_WEIGHTS_SIZE]
 */
QRES_API void qres_weights_pack(const int32_t *weights, uint8_t *out);

/*
 * Back to Q16.16, ties to even; exactly 8.0 becomes 2^19 - 1.
 *
 * Returns 0, QRES_E_DATA if the bytes are no block, or QRES_E_RANGE if a
 * weight is outside -8..8; `weights` is untouched then.
 */
QRES_MUST_CHECK QRES_API int qres_weights_unpack(int32_t *weights,
                                                 const uint8_t *in);

/*
 * The short form, of a storm: Q8.8, with what rounding took away carried to
 * the next call, so that the sums of what was sent and of what was meant stay
 * within half a unit.
 *
 *   weights  in     [QRES_LAG_COUNT]
 *   errors   inout  [QRES_LAG_COUNT]  zero at first; units of 2^-16
 *   out      out    [QRES_WEIGHTS_Q8_SIZE]
 */
QRES_API void qres_weights_pack_q8(const int32_t *weights, int32_t *errors,
                                   uint8_t *out);

/* QRES_E_RANGE if a weight is outside -8..8; `weights` is untouched then. */
QRES_MUST_CHECK QRES_API int qres_weights_unpack_q8(int32_t *weights,
                                                    const uint8_t *in);

/*
 * Puts weights in use: the next prediction is made of them. Any such change
 * of a model that two ends share goes through here, on both of them.
 *
 *   model    inout
 *   weights  in     [QRES_LAG_COUNT]  Q16.16, -2^19 .. 2^19 - 1
 */
QRES_API void qres_weights_install(struct qres_model *model,
                                   const int32_t *weights);

/* ---- neighbours ------------------------------------------------------- */

#define QRES_NEIGHBOUR_MAX 64

/* What a neighbour says of its neuron, and what its word is worth here. */
struct qres_neighbour {
    int32_t weights[QRES_LAG_COUNT]; /* as unpacked */
    uint32_t reputation;             /* Q16: 0..65536 */
};

/*
 * Moves the weights towards those of neighbours: the mean by reputation, own
 * weights counting 1, each difference cut to 1/2 so that no one neighbour
 * moves a weight by more than 1/4. The order of neighbours does not matter.
 *
 *   model       inout
 *   neighbours  in     [count]
 *   count       in     0..QRES_NEIGHBOUR_MAX
 *
 * Cost: 8 additions a neighbour, 8 divisions. Formula: arithmetic.md 7.3.
 */
QRES_API void qres_neuron_adapt(struct qres_model *model,
                                const struct qres_neighbour *neighbours,
                                size_t count);

/* ---- spikes ----------------------------------------------------------- */

#define QRES_SPIKE_RATIO      16 /* |e| above 16 x spread */
#define QRES_SPIKE_REFRACTORY 10 /* ticks */

/*
 * A spike says that one sample was far off, and is followed by a refractory
 * period in which there is none. Zeroed is a start with the defaults.
 */
struct qres_spike {
    uint32_t count;      /* so far, saturating */
    uint16_t refractory; /* ticks behind a spike without one; 0: the default */
    uint16_t wait;       /* ticks that are left of it */
};

/*
 * One tick of a neuron; `sample` that came (or, if silent, the prediction).
 * To be called before learn.
 *
 *   spike       inout
 *   error       in     sample - prediction, int64
 *   spread      in     of the neuron, before it learns the sample
 *
 * Returns 1 for a spike, else 0. Cost: a comparison.
 */
QRES_API int qres_spike_step(struct qres_spike *spike, int64_t error,
                             uint64_t spread);

#ifdef __cplusplus
}
#endif

#endif
