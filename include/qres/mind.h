/*
 * qres/mind.h: all that a node knows of one sensor stream, and how it learns.
 *
 * Room: mind (layer 4). Spec: spec/mind.md.
 *
 * A mind predicts each sample by the better of two: the neuron, whose eight
 * weights a swarm merges, and a gene. It judges the regime of the stream and
 * keeps its last samples. In a storm it looks for a gene that can follow
 * what has changed, by mutation or from others; in calm it dreams. Nothing
 * is put to use that its own samples do not speak for.
 *
 * What it takes at most, whatever the samples: `push` learns one sample with
 * the neuron and with two genes, and may run one task, a child or a dream: a
 * look for a season and 5 passes over QRES_MIND_SAMPLES samples.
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

#define QRES_MIND_EPOCH     256  /* samples, unless said */
#define QRES_MIND_SAMPLES   1024 /* the last ones, on which genes are tried */
#define QRES_MIND_RING_SIZE 2048 /* bytes that hold them, packed */

/* Zeroed means defaults. */
struct qres_mind_config {
    uint64_t seed;         /* of mutations and dreams */
    uint32_t epoch;        /* samples, 64 and more; 0: QRES_MIND_EPOCH */
    uint32_t chance;       /* of mutations an epoch of storm, Q16; 0: 5 % */
    uint8_t is_unchanging; /* 1: no mutations */
    uint8_t is_dreamless;  /* 1: no dreams */
    uint8_t reserved[6];
};

/* What happened with a sample. */
enum qres_mind_event {
    QRES_MIND_REGIME = 1, /* the regime is another */
    QRES_MIND_SPIKE = 2,  /* the sample was far off */
    QRES_MIND_GENE = 4,   /* the gene in use is another */
    QRES_MIND_CURE = 8,   /* ask the neighbours: qres_mind_request */
    QRES_MIND_SAVE = 16,  /* there is something worth a qres_mind_pack */
    QRES_MIND_STILL = 32  /* the sensor stands still, or moves again */
};

/*
 * The state: plain memory without pointers, so a byte copy is a snapshot.
 * Fields belong to core/mind.
 */
struct qres_mind {
    struct qres_mind_config config;
    struct qres_model model;         /* the neuron */
    struct qres_evolution evolution; /* the gene */
    struct qres_detector detector;
    struct qres_spread spread; /* of the predictions that were given */
    struct qres_spike spike;
    struct qres_rng rng;
    struct qres_program memory; /* the gene of an earlier calm */
    uint64_t memory_spread;     /* mean |e| then, Q4 */
    int64_t memory_first;       /* a sample of that time */
    uint64_t errors[2];         /* decayed |e| of neuron and gene, Q8 */
    uint64_t cost_mean;         /* 16 x decayed |e|: scale of the cost */
    uint32_t cost;              /* bits a sample of late, Q16 */
    uint32_t calm_cost;         /* mean of blocks of calm samples, Q16 */
    uint32_t worst_cost;        /* the largest of them, forgotten slowly */
    uint32_t peak;              /* the highest cost of the storm, Q16 */
    uint32_t waiting;           /* the newest block */
    uint32_t block;             /* sum of the one that is being filled */
    uint32_t calm;              /* calm samples, saturating */
    uint32_t seen;              /* samples since it began, saturating */
    uint32_t storm;             /* samples since the storm began, 0: none */
    uint32_t rest;              /* samples of adapting that are left */
    uint32_t left;              /* samples until the epoch ends */
    uint32_t epoch;             /* epochs so far */
    uint8_t shift;              /* of inputs, 0..QRES_SHIFT_MAX */
    uint8_t regime;             /* enum qres_regime */
    uint8_t brood;              /* children to try, one a sample */
    uint8_t is_begun;           /* 0: the next sample is a start */
    uint8_t is_remedy;          /* a gene came in this storm */
    uint8_t is_proven;          /* the gene has stood a trial in a storm */
    uint8_t reserved[2];
    uint8_t parent[QRES_GENE_PARENT_SIZE]; /* of a gene that was fetched */
    struct qres_replay replay;
    uint64_t ring[QRES_MIND_RING_SIZE / 8];
    struct qres_still still;
};

/* Scratch, which all minds of a thread share; holds nothing between calls. */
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

/* config: NULL for the defaults. */
QRES_API void qres_mind_init(struct qres_mind *mind,
                             const struct qres_mind_config *config);

/*
 * The next sample of the stream: learned, judged, kept.
 *
 *   mind    inout
 *   desk    -      scratch
 *   sample  in     sample units, any int64
 *
 * Returns the events of it, QRES_MIND_*, or 0.
 */
QRES_API unsigned qres_mind_push(struct qres_mind *mind,
                                 struct qres_mind_desk *desk, int64_t sample);

/*
 * Samples were missed: the next one is a new place, not an error. What was
 * learned stays.
 */
QRES_API void qres_mind_pause(struct qres_mind *mind);

/* The next sample as it is expected, sample units, mod 2^64. */
QRES_API int64_t qres_mind_predict(const struct qres_mind *mind);

/* What samples cost, Q8.8 bits each (gene.md 6.2): the last 128 or so. */
static inline uint32_t qres_mind_cost(const struct qres_mind *mind) {
    return mind->cost >> 8;
}
/* And in calm, as it was before a storm. */
static inline uint32_t qres_mind_calm_cost(const struct qres_mind *mind) {
    return mind->calm_cost >> 8;
}

static inline enum qres_regime qres_mind_regime(const struct qres_mind *mind) {
    return (enum qres_regime)mind->regime;
}

/* Whether the sensor stands still for longer than it ever did. */
static inline int qres_mind_is_still(const struct qres_mind *mind) {
    return mind->still.is_still;
}

/*
 * Mean |error| of late, each of a sample that was not learned yet, by the
 * mean distance of calm samples from their mean: qres/singularity.h.
 */
QRES_API qres_q16 qres_mind_relative_error(const struct qres_mind *mind);

/* ---- genes ---------------------------------------------------------------*/

/*
 * The gene in use with what it has learned, and its id; of one on trial, that
 * which it replaced.
 *
 *   out          out  [out_size]  QRES_GENE_SIZE_MAX always suffices
 *   out_written  out  bytes
 *   id           out  [QRES_BLAKE3_SIZE]
 *
 * Returns 0, or QRES_E_SPACE with the outputs untouched.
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

/* What to ask the neighbours for. */
QRES_API void qres_mind_request(const struct qres_mind *mind,
                                struct qres_mind_desk *desk,
                                struct qres_cure_request *request);

/*
 * Whether one's own gene answers a request: it has ended a storm here, and
 * costs less than what is claimed there.
 *
 *   request  in
 *   offer    out
 *   gene     out  [QRES_GENE_SIZE_MAX]  offer->size bytes with that id, to be
 *                 kept until they are fetched: the next export is another
 *
 * Returns 1, or 0 with the outputs untouched.
 */
QRES_API int qres_mind_offer(const struct qres_mind *mind,
                             struct qres_mind_desk *desk,
                             const struct qres_cure_request *request,
                             struct qres_cure_offer *offer, uint8_t *gene);

/*
 * Tries a gene that was fetched on one's own samples, as it came and fitted to
 * them. It is put to use if it costs less than the present one by the margin,
 * and goes back if the next window says otherwise. A long season shows late:
 * what did not help when a storm was young may be tried again an epoch later.
 *
 *   gene    in   [size]
 *   cost    out  of a sample with it, Q8.8 bits, if it is in use now; else 0
 *
 * Returns 0, or with the outputs untouched
 *   QRES_E_STATE  there are too few samples to judge by: ask again later
 *   what qres_gene_unpack finds wrong with it, or qres_gene_program
 *
 * Cost: 5 passes of QRES_MIND_SAMPLES.
 */
QRES_MUST_CHECK QRES_API int qres_mind_try_gene(struct qres_mind *mind,
                                                struct qres_mind_desk *desk,
                                                const uint8_t *gene,
                                                size_t size, uint32_t *cost);

/* ---- weights --------------------------------------------------------------*/

/* The neuron's self weights as they travel: Q16.16, rounded to BFP-16. */
QRES_API void qres_mind_weights(const struct qres_mind *mind,
                                int32_t weights[QRES_LAG_COUNT]);

/*
 * Merged weights: used if on one's own last 256 samples a neuron that begins
 * with them costs 0.05 bits less than one that begins with those in use; with
 * fewer than 64 samples to judge by, as they come.
 *
 *   weights  in  [QRES_LAG_COUNT]  Q16.16; any others than -8..8 are not used
 *
 * Returns 1 if they are in use now, else 0.
 */
QRES_API int qres_mind_install_weights(struct qres_mind *mind,
                                       struct qres_mind_desk *desk,
                                       const int32_t weights[QRES_LAG_COUNT]);

/* ---- persistence ----------------------------------------------------------*/

#define QRES_MIND_PACKED_MAX 2816 /* bytes */

/*
 * What was learned, for qres/store.h: weights, genes, calm; not samples, and
 * not `still`, which qres_still_pack saves.
 *
 *   out          out  [out_size]  QRES_MIND_PACKED_MAX always suffices
 *   out_written  out  bytes
 *
 * Returns 0, or QRES_E_SPACE with the outputs untouched.
 */
QRES_MUST_CHECK QRES_API int qres_mind_pack(const struct qres_mind *mind,
                                            uint8_t *out, size_t out_size,
                                            size_t *out_written);

/*
 * Takes up what was packed, bit for bit: packed again, it is the same bytes.
 * The next sample is a new place, as behind qres_mind_pause.
 *
 *   mind  out  config and all; begun or not
 *   in    in   [size]
 *
 * Returns 0, or with the mind untouched
 *   QRES_E_END       fewer bytes than they say
 *   QRES_E_DATA      no mind, bytes behind it, or a value out of range
 *   QRES_E_VERSION   of a later version
 *   QRES_E_CHECKSUM  a wrong sum
 */
QRES_MUST_CHECK QRES_API int qres_mind_unpack(struct qres_mind *mind,
                                              struct qres_mind_desk *desk,
                                              const uint8_t *in, size_t size);

/*
 * CRC-16 (arithmetic.md 3.1) of all of the state by value but `still`, over
 * `sum`.
 */
QRES_API uint16_t qres_mind_digest(const struct qres_mind *mind, uint16_t sum);

#ifdef __cplusplus
}
#endif

#endif
