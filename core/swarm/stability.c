/*
 * stability.c: the Schur-Cohn test of a linear predictor, in integers.
 *
 * Module: swarm. Spec: spec/mind.md 8.3.
 */
#include "stability.h"

#include "qres/trust.h"

#define STABLE_NORM_MAX (2u << 16)
#define STABLE_ONE      (INT64_C(1) << 24)
/* No coefficient of a stable polynomial of degree 8 exceeds (8 choose 4). */
#define STABLE_COEFFICIENT_MAX (70 * STABLE_ONE)

/* Multiplies weight i by (15/16)^(i+1), and thus each root by 15/16. */
static void contract_roots(int32_t weights[QRES_LAG_COUNT]) {
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        for (unsigned k = i; k < QRES_LAG_COUNT; k++) {
            weights[k] = 15 * weights[k] / 16;
        }
    }
}

static int is_within_stable_norm(const int32_t weights[QRES_LAG_COUNT]) {
    int64_t left = (int64_t)STABLE_NORM_MAX * STABLE_NORM_MAX;

    for (unsigned i = 0; i < QRES_LAG_COUNT && left >= 0; i++) {
        left -= (int64_t)weights[i] * weights[i];
    }
    return left >= 0;
}

/* Lowers the order of a predictor in Q8.24 by one. Returns 0 if unstable. */
static int step_down(int32_t *weights, unsigned order) {
    int64_t reflection = weights[order - 1];
    int32_t lower[QRES_LAG_COUNT];
    int64_t divisor;

    if (reflection >= STABLE_ONE || reflection <= -STABLE_ONE) {
        return 0;
    }
    divisor = STABLE_ONE - reflection * reflection / STABLE_ONE;
    for (unsigned i = 0; i + 1 < order; i++) {
        int64_t next =
            (weights[i] * STABLE_ONE + reflection * weights[order - 2 - i]) /
            divisor;

        if (next > STABLE_COEFFICIENT_MAX || next < -STABLE_COEFFICIENT_MAX) {
            return 0;
        }
        lower[i] = (int32_t)next;
    }
    for (unsigned i = 0; i + 1 < order; i++) {
        weights[i] = lower[i];
    }
    return 1;
}

int qres_weights_are_stable(const int32_t weights[QRES_LAG_COUNT]) {
    int32_t scaled[QRES_LAG_COUNT];
    unsigned order = QRES_LAG_COUNT;

    if (!is_within_stable_norm(weights)) {
        return 0;
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        scaled[i] = 256 * weights[i];
    }
    contract_roots(scaled);
    while (order != 0 && step_down(scaled, order)) {
        order--;
    }
    return order == 0;
}

static void round_for_encoding(int32_t weights[QRES_LAG_COUNT], int is_short) {
    uint64_t magnitudes = 0;
    int32_t unit = is_short ? 256 : 1;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        magnitudes |= qres_abs64(weights[i]);
    }
    while (magnitudes / (uint32_t)unit > INT16_MAX) {
        unit *= 2;
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        weights[i] -= weights[i] % unit;
    }
}

void qres_weights_stabilise(int32_t weights[QRES_LAG_COUNT], uint32_t norm,
                            int is_short) {
    qres_clip(weights, QRES_LAG_COUNT,
              norm != 0 && norm < STABLE_NORM_MAX ? norm : STABLE_NORM_MAX);
    /* Each pass moves every weight towards 0, and zeros are stable. */
    for (;;) {
        round_for_encoding(weights, is_short);
        if (qres_weights_are_stable(weights)) {
            return;
        }
        contract_roots(weights);
    }
}
