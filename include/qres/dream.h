/*
 * qres/dream.h: generative replay, validated on real samples.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 7.
 *
 * A dream is one run of generative replay: a predictor is trained on synthetic
 * samples from an earlier predictor, so that it does not forget earlier
 * patterns. The terms and conventions of qres/evolve.h apply.
 */
#ifndef QRES_DREAM_H
#define QRES_DREAM_H

#include "qres/evolve.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Settings for generative replay. */
struct qres_dream {
    /* The stream's current or earlier gene; NULL: use only real samples. */
    const struct qres_program *generator;
    uint64_t spread; /* mean |error| when the generator was in use, Q4 */
    int64_t first;   /* starting value: a sample from that period */
    uint32_t length; /* synthetic samples; 0: 512 */
    uint32_t margin; /* required saving in bits per sample, Q8.8; may be 0 */
};

/*
 * Fits a candidate to synthetic samples and to the trial's training samples.
 * Accepts it if it lowers the cost of the held-out samples by at least the
 * margin. Intended for the calm regime.
 *
 *   lab      scratch
 *   program  inout    with its current weights (qres_vm_export); replaced only
 *                     if the candidate is accepted
 *   rng      inout    the source of the synthetic noise
 *
 * Returns 1 if the candidate was accepted, or else 0.
 */
QRES_API int qres_dream_try(struct qres_lab *lab, struct qres_program *program,
                            const struct qres_trial *trial,
                            const struct qres_dream *dream,
                            struct qres_rng *rng);

#ifdef __cplusplus
}
#endif

#endif
