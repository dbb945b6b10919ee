/*
 * qres/neuron.h: the predictor interface, weight exchange and spike detection.
 *
 * Module: model (layer 2). Spec: spec/arithmetic.md 7.
 *
 * Streams use a predictor (`neuron`) only through a table of functions. The
 * default is the NLMS predictor with its bank (qres/model.h); qres/vm.h
 * provides another. The state has no pointers, so a byte copy is a snapshot,
 * and a shared model is two such copies.
 *
 * No function allocates. Threads must not share a predictor or a qres_spike.
 */
#ifndef QRES_NEURON_H
#define QRES_NEURON_H

#include "qres/model.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The functions of one kind of predictor. `self` is the caller's state of
 * `size` bytes, aligned to 8. After init, each time step is one call of learn
 * or tick. Both ends of a stream make the same calls and have the same state.
 */
struct qres_neuron_ops {
    const char *name; /* "linear", "vm" */
    size_t size;      /* bytes of the state */
    size_t gene_max;  /* the maximum bytes that export_gene writes */

    /* Starts at a sample that both ends know, like qres_model_init. */
    void (*init)(void *self, int64_t first, unsigned scale);

    /* Returns the prediction of the next sample, modulo 2^64. */
    int64_t (*predict)(const void *self);

    /* Returns the residual scale, Q4, like qres_model_spread. */
    uint64_t (*spread)(const void *self);

    /* Learns a sample and predicts the next one. */
    void (*learn)(void *self, int64_t sample);

    /*
     * Advances over a suppressed sample, using the prediction in its place. The
     * weights, errors and residual scale do not change.
     */
    void (*tick)(void *self);

    /*
     * Writes a gene body of `*gene_written` bytes for install_gene. Returns 0,
     * or QRES_E_SPACE if `gene_size` is too small.
     */
    int (*export_gene)(const void *self, uint8_t *gene, size_t gene_size,
                       size_t *gene_written);

    /*
     * Installs a gene body. The exporter must install it too; both then predict
     * identically from the next sample. The last sample, residual scale and
     * errors are kept. Returns 0 or, with the state unchanged, an error such as
     * QRES_E_DATA, QRES_E_END or QRES_E_RANGE.
     */
    int (*install_gene)(void *self, const uint8_t *gene, size_t gene_size);

    /*
     * Returns the CRC-16 (spec/arithmetic.md 3.1) of the state's values,
     * continuing from `sum`.
     */
    uint16_t (*digest)(const void *self, uint16_t sum);
};

/*
 * The version of that table. A shared library for `qresd --predictor` exports
 *
 *     const uint32_t qres_predictor_abi = QRES_NEURON_ABI;
 *     const struct qres_neuron_ops qres_predictor = {...};
 */
#define QRES_NEURON_ABI 1

/* The NLMS predictor with its bank. Its state is a struct qres_model. */
QRES_API extern const struct qres_neuron_ops qres_neuron_linear;

/* ---- serialised weights -------------------------------------------------- */

#define QRES_WEIGHTS_SIZE    17 /* bytes: a block of BFP-16, the gene's body */
#define QRES_WEIGHTS_Q8_SIZE 16 /* bytes: Q8.8 */

/*
 * Serialises the eight NLMS weights as a BFP-16 block (spec/arithmetic.md 2.4).
 *
 *   weights  in   [QRES_LAG_COUNT]  Q16.16, -2^19 .. 2^19 - 1
 *   out      out  [QRES_WEIGHTS_SIZE]
 */
QRES_API void qres_weights_pack(const int32_t *weights, uint8_t *out);

/*
 * Restores Q16.16 weights from QRES_WEIGHTS_SIZE bytes, rounding ties to even.
 * Exactly 8.0 becomes 2^19 - 1.
 *
 * Returns 0, QRES_E_DATA if the block is invalid, or QRES_E_RANGE if a weight
 * is outside -8..8. On error `weights` is unchanged.
 */
QRES_MUST_CHECK QRES_API int qres_weights_unpack(int32_t *weights,
                                                 const uint8_t *in);

/*
 * Serialises weights as Q8.8, the short form for storms. Rounding errors carry
 * over to the next call, so the sums of the sent and the true values stay
 * within half a unit.
 *
 *   weights  in     [QRES_LAG_COUNT]  Q16.16
 *   errors   inout  [QRES_LAG_COUNT]  initially zero; in units of 2^-16
 *   out      out    [QRES_WEIGHTS_Q8_SIZE]
 */
QRES_API void qres_weights_pack_q8(const int32_t *weights, int32_t *errors,
                                   uint8_t *out);

/*
 * Restores Q16.16 weights from QRES_WEIGHTS_Q8_SIZE bytes. Returns 0, or
 * QRES_E_RANGE, with `weights` unchanged, if one is outside -8..8.
 */
QRES_MUST_CHECK QRES_API int qres_weights_unpack_q8(int32_t *weights,
                                                    const uint8_t *in);

/*
 * Installs weights, effective from the next prediction. To replace the weights
 * of a shared model, call this at both ends.
 *
 *   weights  in  [QRES_LAG_COUNT]  Q16.16, -2^19 .. 2^19 - 1
 */
QRES_API void qres_weights_install(struct qres_model *model,
                                   const int32_t *weights);

/* ---- neighbours ------------------------------------------------------- */

#define QRES_NEIGHBOUR_MAX 64 /* per call of qres_neuron_adapt */

/* A neighbour's published weights, and its local reputation. */
struct qres_neighbour {
    int32_t weights[QRES_LAG_COUNT]; /* Q16.16 */
    uint32_t reputation;             /* Q16: 0..65536 */
};

/*
 * Moves the weights towards those of neighbours (spec/arithmetic.md 7.3). The
 * mean is weighted by reputation, with 1 for the model itself. Differences are
 * clamped to 1/2, so no single neighbour moves a weight by more than 1/4.
 *
 *   neighbours  in  [count]  0..QRES_NEIGHBOUR_MAX, in any order
 *
 * Cost: 8 additions per neighbour, and 8 divisions.
 */
QRES_API void qres_neuron_adapt(struct qres_model *model,
                                const struct qres_neighbour *neighbours,
                                size_t count);

/* ---- spikes ----------------------------------------------------------- */

#define QRES_SPIKE_RATIO      16 /* threshold of |error| / residual scale */
#define QRES_SPIKE_REFRACTORY 10 /* default refractory period, in samples */

/*
 * Detects spikes: single samples far from their prediction. None is reported in
 * the refractory period after a spike. Zero it to start with the defaults.
 */
struct qres_spike {
    uint32_t count;      /* spikes so far, saturating */
    uint16_t refractory; /* refractory period in samples; 0: the default */
    uint16_t wait;       /* samples left in that period */
};

/*
 * Tests one sample, before the predictor learns it. Cost: one comparison.
 *
 *   error   in  sample - prediction; 0 for a suppressed sample
 *   spread  in  the predictor's residual scale, Q4
 *
 * Returns 1 for a spike, or else 0.
 */
QRES_API int qres_spike_step(struct qres_spike *spike, int64_t error,
                             uint64_t spread);

#ifdef __cplusplus
}
#endif

#endif
