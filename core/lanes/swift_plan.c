/*
 * swift_plan.c: how a run in one lane is predicted.
 *
 * Room: lanes. Spec: spec/format.md 5.15; what it chooses is no part of the
 * format.
 */
#include "swift_state.h"

#include <string.h>

#define WEIGHT_BITS 10  /* of a weight in the page, about */
#define FIT_LEAST   512 /* values that weights are found by */

/* What the errors take, about, and their share of the weights; 2^-8 bit. */
static uint64_t weigh(const struct swift *swift, const int64_t *errors,
                      size_t count, size_t total) {
    unsigned weights = LANES_LAGS + 2u * swift->plan.references;
    uint64_t sum = 0;

    for (size_t i = 1; i < count; i++) {
        uint64_t size = 2 * qres_abs64(errors[i]);

        sum += lanes_log(
            1 + (uint32_t)(size < LANES_ERROR_MAX ? size : LANES_ERROR_MAX));
    }
    return swift->plan.predictor == LANES_ADAPTIVE
               ? sum + ((uint64_t)WEIGHT_BITS << 8) * weights * count / total
               : sum;
}

void qres_swift_plan(const struct qres_lanes_run *run, const int64_t *values,
                     void *work, int64_t *errors, size_t count) {
    static const uint8_t rates[] = {0, 6};
    struct swift *swift = work;
    struct lanes_fit space = {swift->space.fit.own, swift->space.fit.references,
                              &swift->space.fit.squares, 0};
    struct lanes_plan best;
    uint64_t least;

    QRES_ASSERT(count >= 1 && count <= run->count);
    memset(&swift->plan, 0, sizeof swift->plan);
    swift->plan.predictor = LANES_LAST;
    qres_swift_predict(swift, run, values, count, errors);
    least = weigh(swift, errors, count, run->count);
    best = swift->plan;
    if (run->count < FIT_LEAST) {
        return;
    }
    swift->plan.predictor = LANES_ADAPTIVE;
    qres_lanes_fit(&swift->plan, run, values, &space);
    for (unsigned i = 0; i < sizeof rates; i++) {
        uint64_t bits;

        swift->plan.rate = rates[i];
        qres_swift_predict(swift, run, values, count, errors);
        bits = weigh(swift, errors, count, run->count);
        if (bits < least) {
            least = bits;
            best = swift->plan;
        }
    }
    swift->plan = best;
    qres_swift_predict(swift, run, values, count, errors);
}
