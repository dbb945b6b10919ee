/*
 * privacy_blocks.c: where a budget per block applies, and what it means for a
 * whole member.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 9.
 */
#include "swarm_privacy.h"

#include <math.h>
#include <stdio.h>

#include "fault.h"
#include "qres/training.h"

enum { BLOCK_FRACTION_BITS_MIN = 16, GAIN_ONE = 256 };

int privacy_blocks_check(uint32_t blocks, const struct qres_training *training,
                         struct fault *fault) {
    if (blocks == 0) {
        return QRES_OK;
    }
    if (training == NULL ||
        training->weights != qres_training_coefficients(training) ||
        training->gain != GAIN_ONE || training->weights > CHANGE_LANES_MAX) {
        return fault_set(
            fault, QRES_E_RANGE,
            "privacy-blocks requires a swarm for class sums: rotating "
            "aggregators, at most %d weights, one coefficient per weight and a "
            "gain of 1; see `qres swarm create --help`",
            CHANGE_LANES_MAX);
    }
    if (training->fraction_bits < BLOCK_FRACTION_BITS_MIN) {
        return fault_set(
            fault, QRES_E_RANGE,
            "this swarm rounds values too coarsely for privacy-blocks; create "
            "it with a --range of at most 16000");
    }
    if (ldexp(blocks, training->fraction_bits) > training->norm) {
        return fault_set(
            fault, QRES_E_RANGE,
            "privacy-blocks %u exceeds the swarm's norm limit of %g; lower it, "
            "or create the swarm with a larger --range or --norm",
            blocks, ldexp(training->norm, -training->fraction_bits));
    }
    return QRES_OK;
}

double privacy_member_epsilon(uint64_t loss, uint64_t odds, uint32_t blocks,
                              uint32_t honest) {
    uint64_t factor = (uint64_t)blocks * blocks * honest;
    double rho = (double)loss * (double)factor / (double)QRES_LOSS_ONE;

    QRES_ASSERT(factor != 0);
    if (loss <= QRES_LOSS_MAX / factor) {
        return (double)qres_loss_epsilon(loss * factor, odds) /
               (double)QRES_LOSS_ONE;
    }
    /* Beyond the range of the exact conversion, a simpler bound is as good. */
    return rho + 2 * sqrt(rho * log((double)odds));
}

double privacy_member_budget(const struct privacy_terms *terms,
                             uint32_t honest) {
    double odds = ceil(1 / terms->delta);
    uint64_t loss;

    if (terms->blocks == 0) {
        return terms->epsilon;
    }
    if (!(odds >= 2 && odds < 9e18)) {
        return HUGE_VAL;
    }
    loss = qres_loss_allowed((uint64_t)(terms->epsilon * (double)QRES_LOSS_ONE),
                             (uint64_t)odds);
    return privacy_member_epsilon(loss, (uint64_t)odds, terms->blocks, honest);
}

struct privacy_phrase privacy_describe(const struct privacy_terms *terms,
                                       uint32_t honest) {
    struct privacy_phrase phrase;

    if (terms->blocks == 0) {
        (void)snprintf(phrase.text, sizeof phrase.text, "epsilon %g",
                       terms->epsilon);
    } else {
        (void)snprintf(phrase.text, sizeof phrase.text,
                       "epsilon %g per block (%.12g per member)",
                       terms->epsilon,
                       ceil(privacy_member_budget(terms, honest)));
    }
    return phrase;
}
