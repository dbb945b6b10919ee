/*
 * qres/mind.h: the stream learner, which adapts to one sensor stream.
 *
 * Module: mind (layer 4). Spec: spec/mind.md.
 *
 * A stream learner (`mind` in names) predicts each sample with the better of
 * two predictors: the NLMS predictor, whose eight weights a swarm aggregates,
 * and a gene (qres/gene.h). It also tracks the stream's regime and keeps recent
 * samples, on which it tests candidates before installing them. In a storm (a
 * sustained anomaly), it seeks a better gene by mutation or from peers. In the
 * calm regime, it runs generative replay (qres/dream.h).
 *
 * A cost is a mean code length in bits per sample (spec/gene.md 6.2). No
 * function allocates. Threads must not share a learner or its scratch memory,
 * `desk`.
 */
#ifndef QRES_MIND_H
#define QRES_MIND_H

#include "qres/cure.h"
#include "qres/dream.h"
#include "qres/neuron.h"
#include "qres/regime.h"
#include "qres/replay.h"
#include "qres/still.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_MIND_EPOCH     256  /* default samples per epoch */
#define QRES_MIND_SAMPLES   1024 /* recent samples kept for testing genes */
#define QRES_MIND_RING_SIZE 2048 /* bytes for those samples, compressed */

/* Settings for a learner. Zero selects the default. */
struct qres_mind_config {
    uint64_t seed;   /* for mutations and generative replay */
    uint32_t epoch;  /* samples, at least 64; 0: QRES_MIND_EPOCH */
    uint32_t chance; /* mutation probability per storm epoch, Q16; 0: 5% */
    uint8_t is_unchanging; /* 1: no mutations */
    uint8_t is_dreamless;  /* 1: no generative replay */
    uint8_t reserved[6];
};

/* The flags that qres_mind_push returns. */
enum qres_mind_event {
    QRES_MIND_REGIME = 1, /* the regime changed */
    QRES_MIND_SPIKE = 2,  /* the sample was far from its prediction */
    QRES_MIND_GENE = 4,   /* the active gene changed */
    QRES_MIND_CURE = 8,   /* request a gene from peers: qres_mind_request */
    QRES_MIND_SAVE = 16,  /* there is new state to save: qres_mind_pack */
    QRES_MIND_STILL = 32  /* the sensor became stuck, or recovered */
};

/*
 * A stream learner. It has no pointers, so a byte copy is a snapshot. The
 * fields are private.
 */
struct qres_mind {
    struct qres_mind_config config;
    struct qres_model model;         /* the NLMS predictor */
    struct qres_evolution evolution; /* the gene */
    struct qres_detector detector;
    struct qres_spread spread; /* residual scale of the predictions used */
    struct qres_spike spike;
    struct qres_rng rng;
    struct qres_program memory; /* the gene of an earlier calm period */
    uint64_t memory_spread;     /* mean |error| in that period, Q4 */
    int64_t memory_first;       /* a sample from that period */
    uint64_t errors[2];         /* recent mean |error| of NLMS and gene, Q8 */
    uint64_t cost_mean;         /* `mean` of struct qres_cost */
    uint32_t cost;              /* recent cost, Q16 */
    uint32_t calm_cost;         /* mean cost of calm blocks, Q16 */
    uint32_t worst_cost;        /* their slowly decaying maximum */
    uint32_t peak;              /* the highest cost of the storm, Q16 */
    uint32_t waiting;           /* cost of the newest complete block */
    uint32_t block;             /* total cost of the current block */
    uint32_t calm;              /* calm samples, saturating */
    uint32_t seen;              /* all samples, saturating */
    uint32_t storm;             /* samples since the storm began, 0: none */
    uint32_t rest;              /* samples left in the adapting regime */
    uint32_t left;              /* samples until the epoch ends */
    uint32_t epoch;             /* epochs so far */
    uint8_t shift;              /* of inputs, 0..QRES_SHIFT_MAX */
    uint8_t regime;             /* enum qres_regime */
    uint8_t brood;              /* children left to test, one per sample */
    uint8_t is_begun;           /* 0: the next sample starts a run */
    uint8_t is_remedy;          /* 1: a gene was installed in this storm */
    uint8_t is_proven;          /* 1: the gene passed a trial in a storm */
    uint8_t reserved[2];
    uint8_t parent[QRES_GENE_PARENT_SIZE]; /* id prefix of a fetched gene */
    struct qres_replay replay;
    uint64_t ring[QRES_MIND_RING_SIZE / 8];
    struct qres_still still;
};

/*
 * Scratch memory. It keeps no state between calls, so all learners of one
 * thread may share it.
 */
struct qres_mind_desk {
    union qres_mind_work {
        struct qres_lab lab;
        struct qres_blake3 hash;
        struct qres_mind mind;
    } work;
    struct qres_program program;
    int64_t samples[QRES_MIND_SAMPLES];
    uint8_t gene[QRES_GENE_SIZE_MAX];
};

/* Initialises a learner. `config` is copied; NULL selects the defaults. */
QRES_API void qres_mind_init(struct qres_mind *mind,
                             const struct qres_mind_config *config);

/*
 * Learns and stores the next sample, which may be any int64, and updates the
 * regime. Returns a set of enum qres_mind_event, or 0.
 *
 * One call updates the NLMS predictor and up to two genes, and runs at most one
 * mutation or replay task. A task requires at most a period search and 5 passes
 * over QRES_MIND_SAMPLES samples.
 */
QRES_API unsigned qres_mind_push(struct qres_mind *mind,
                                 struct qres_mind_desk *desk, int64_t sample);

/*
 * Reports a gap in the stream. Prediction resumes at the next sample, which
 * does not count as a prediction error. The learned state is kept.
 */
QRES_API void qres_mind_pause(struct qres_mind *mind);

/* Returns the prediction of the next sample, modulo 2^64. */
QRES_API int64_t qres_mind_predict(const struct qres_mind *mind);

/* Returns the cost over about the last 128 samples, Q8.8. */
static inline uint32_t qres_mind_cost(const struct qres_mind *mind) {
    return mind->cost >> 8;
}
/* Returns the cost in the calm regime, before any current storm, Q8.8. */
static inline uint32_t qres_mind_calm_cost(const struct qres_mind *mind) {
    return mind->calm_cost >> 8;
}

/* Returns the current regime of the stream. */
static inline enum qres_regime qres_mind_regime(const struct qres_mind *mind) {
    return (enum qres_regime)mind->regime;
}

/* Returns 1 if the sensor is stuck: constant for longer than ever before. */
static inline int qres_mind_is_still(const struct qres_mind *mind) {
    return mind->still.is_still;
}

/*
 * Returns the recent mean |error|, measured before each sample is learned,
 * divided by the mean absolute deviation of calm samples. See
 * qres/singularity.h.
 */
QRES_API qres_q16 qres_mind_relative_error(const struct qres_mind *mind);

/* ---- genes ---------------------------------------------------------------*/

/*
 * Serialises the active gene with its learned weights. If that gene is on
 * trial, exports its predecessor instead.
 *
 *   out          out  [out_size]  QRES_GENE_SIZE_MAX always suffices
 *   out_written  out  the size in bytes
 *   id           out  [QRES_BLAKE3_SIZE]  the gene's id
 *
 * Returns 0, or QRES_E_SPACE, with the outputs unchanged, if `out` is too
 * small.
 */
QRES_MUST_CHECK QRES_API int
qres_mind_export_gene(const struct qres_mind *mind, struct qres_mind_desk *desk,
                      uint8_t *out, size_t out_size, size_t *out_written,
                      uint8_t *id);

/*
 * Makes a gene the initial program of a learner that has seen no sample. The
 * caller vouches for it, so it counts as proven and is offered to peers.
 *
 *   gene  in  [size]
 *
 * Returns 0, or with the learner unchanged QRES_E_STATE if it has seen a
 * sample, or the error of qres_gene_unpack or qres_gene_program.
 */
QRES_MUST_CHECK QRES_API int qres_mind_start_gene(struct qres_mind *mind,
                                                  struct qres_mind_desk *desk,
                                                  const uint8_t *gene,
                                                  size_t size);

/* Fills in a request for a better gene, to be sent to peers. */
QRES_API void qres_mind_request(const struct qres_mind *mind,
                                struct qres_mind_desk *desk,
                                struct qres_cure_request *request);

/*
 * Offers this learner's gene in response to a request, if the gene is proven
 * (it ended a storm, or came from qres_mind_start_gene) and satisfies
 * qres_cure_answers.
 *
 *   gene  out  [QRES_GENE_SIZE_MAX]  receives offer->size bytes; keep them
 *              until the peer fetches them, because a later export differs
 *
 * Returns 1 if there is an offer, or else 0 with the outputs unchanged.
 */
QRES_API int qres_mind_offer(const struct qres_mind *mind,
                             struct qres_mind_desk *desk,
                             const struct qres_cure_request *request,
                             struct qres_cure_offer *offer, uint8_t *gene);

/*
 * Tests a fetched gene on recent samples, both as received and refitted, in 5
 * passes over up to QRES_MIND_SAMPLES samples. Installs it if it beats the
 * active gene by the margin, and rolls it back if it performs worse in the next
 * window. Long periods take time to appear, so a gene that fails early in a
 * storm may be retried an epoch later.
 *
 *   gene  in   [size]
 *   cost  out  the gene's cost, Q8.8, if it was installed; otherwise 0
 *
 * Returns 0, QRES_E_STATE if there are too few samples yet, or an error of
 * qres_gene_unpack or qres_gene_program. On error the outputs are unchanged.
 */
QRES_MUST_CHECK QRES_API int qres_mind_try_gene(struct qres_mind *mind,
                                                struct qres_mind_desk *desk,
                                                const uint8_t *gene,
                                                size_t size, uint32_t *cost);

/* ---- weights --------------------------------------------------------------*/

/* Gets the NLMS weights as they are published: Q16.16, rounded to BFP-16. */
QRES_API void qres_mind_weights(const struct qres_mind *mind,
                                int32_t weights[QRES_LAG_COUNT]);

/*
 * Installs aggregated NLMS weights if starting from them costs at least 0.05
 * bits per sample less on the last 256 samples than starting from the current
 * weights. With fewer than 64 samples to score, installs them untested.
 *
 *   weights  in  Q16.16; rejected if any is outside -8..8
 *
 * Returns 1 if they were installed, or else 0.
 */
QRES_API int qres_mind_install_weights(struct qres_mind *mind,
                                       struct qres_mind_desk *desk,
                                       const int32_t weights[QRES_LAG_COUNT]);

/* ---- persistence ----------------------------------------------------------*/

#define QRES_MIND_PACKED_MAX 2816 /* bytes */

/*
 * Serialises the weights, genes and calm statistics, for qres/store.h. Omits
 * the recent samples, and `still`, which qres_still_pack saves.
 *
 *   out          out  [out_size]  QRES_MIND_PACKED_MAX always suffices
 *   out_written  out  the size in bytes
 *
 * Returns 0, or QRES_E_SPACE, with the outputs unchanged, if `out` is too
 * small.
 */
QRES_MUST_CHECK QRES_API int qres_mind_pack(const struct qres_mind *mind,
                                            uint8_t *out, size_t out_size,
                                            size_t *out_written);

/*
 * Restores a learner and its configuration from `size` bytes; packing it again
 * gives the same bytes. `mind` need not be initialised. The stream resumes as
 * after qres_mind_pause.
 *
 * Returns 0 or one of these errors, with `mind` unchanged:
 *
 *   QRES_E_END       the data is truncated
 *   QRES_E_DATA      not a learner, trailing bytes, or a value out of range
 *   QRES_E_VERSION   the format is newer than this library
 *   QRES_E_CHECKSUM  checksum mismatch
 */
QRES_MUST_CHECK QRES_API int qres_mind_unpack(struct qres_mind *mind,
                                              struct qres_mind_desk *desk,
                                              const uint8_t *in, size_t size);

/*
 * Returns the CRC-16 (spec/arithmetic.md 3.1) of the values of all state except
 * `still`, continuing from the checksum `sum`.
 */
QRES_API uint16_t qres_mind_digest(const struct qres_mind *mind, uint16_t sum);

#ifdef __cplusplus
}
#endif

#endif
