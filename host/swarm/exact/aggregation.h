/*
 * aggregation.h: computes the model of a step from spooled payloads, in blocks.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 5 and 6.
 *
 * Functions return 0, QRES_E_MEMORY, or an error of difference.h.
 */
#ifndef QRES_HOST_AGGREGATION_H
#define QRES_HOST_AGGREGATION_H

#include "difference.h"
#include "internal/committee_payloads.h"

/* The counted contributors of a step. */
struct aggregation {
    struct difference_base *base;
    const struct payload_term *terms;
    const struct payload_spool *payloads[QRES_TRAINING_MEMBERS_MAX];
    size_t count;
};

/* These three write the values of a model, after its header. */
int aggregate_plain(const struct aggregation *step, uint8_t *model);
int aggregate_clipped(const struct aggregation *step, uint8_t *model);
int aggregate_masked(const struct aggregation *step, int lane_bits,
                     uint8_t *model);

/* Writes the masked lanes of a difference, 8 bytes per value, to a spool. */
int lanes_mask(struct difference_base *base,
               const struct payload_spool *difference,
               const struct payload_masking *masking, int lane_bits,
               struct payload_spool *out);

#endif
