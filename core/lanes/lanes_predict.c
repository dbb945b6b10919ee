/*
 * lanes_predict.c: each integer from those before it in its lane.
 *
 * Room: lanes. Spec: spec/arithmetic.md 5.11.
 *
 *     center     x[t] = c + e[t]
 *     last       x[t] = x[t-1] + e[t]
 *     line       x[t] = 2 x[t-1] - x[t-2] + e[t]
 *     adaptive   x[t] = x[t-1] + (sum of w[i] u[i]) / 2^(13 + up) + e[t]
 *
 * The inputs u are the last differences of the lane and those of other
 * columns. The weights begin as the page says and follow the sign of the error
 * (sign-error least mean squares; Sayed, Adaptive Filters, 12), so that a
 * step is no more than a shift and an addition of 16 bits.
 */
#include "lane_state.h"

#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "restore_simd.h"
#endif
#if LANES_VECTORS && defined(QRES_AVX2)
#include "restore_sse2.h"
#endif

/*
 * Two inputs of a lane, or two weights, are one number of 64 bits:
 *
 *     weights, and what is added to them   newer + older * 2^32
 *     inputs                               older + newer * 2^32
 *
 * The product of both, mod 2^64, has the sum of the two products that are
 * wanted in its upper half.
 */
#define PAIRS (LANES_LAGS / 2)
#define RUN   16 /* steps at a time */

static inline uint64_t join(int32_t low, int32_t high) {
    return (uint64_t)(int64_t)low + ((uint64_t)(int64_t)high << 32);
}

/*
 * Sums of products begin here: lower halves are below 2^31 in size, and so
 * borrow nothing from upper ones.
 */
#define MIDDLE ((uint64_t)1 << 31)

_Static_assert((uint64_t)LANES_INPUT << 15 < (uint64_t)1 << 28, "each product");
_Static_assert(PAIRS <= 8 && QRES_TAP_COUNT_MAX <= 8, "eight of them");

struct pair {
    uint64_t inputs;
    uint64_t moves[3]; /* of weights, for an error below, at and above 0 */
};

/* What a page says, as each step needs it. */
struct rule {
    uint64_t half; /* of the prediction's last place, and MIDDLE */
    unsigned shift;
    unsigned left; /* differences become inputs */
    unsigned right;
    int32_t most;
    unsigned rate; /* moves: see there */
    uint64_t rest;
    uint64_t more;
    uint64_t less;
    uint64_t reach; /* how far both weights of a pair may move in a run */
    unsigned references;
};

/* What a lane knows, and RUN steps of it. */
struct neuron {
    uint64_t weights[PAIRS];
    uint64_t reference_weights[QRES_TAP_COUNT_MAX];
    int32_t input;                           /* the last */
    struct pair track[LANES_LAGS - 1 + RUN]; /* the newest inputs last */
    uint32_t errors[RUN];
    int64_t signs[RUN];
    uint64_t sums[RUN]; /* of products, from other columns */
};

_Static_assert(sizeof(struct neuron) <= sizeof(uint32_t) * LANES_SLOTS, "room");

/* Shifts are below 32, which a compiler sees by the remainders. */
static inline struct rule rule_of(const struct lanes_plan *plan) {
    int32_t half = (int32_t)((1u << plan->rate) >> 1);
    int32_t reach = RUN * ((int32_t)((uint32_t)LANES_INPUT >> plan->rate) + 1);
    int up = plan->up;
    struct rule rule;

    rule.shift = (unsigned)(LANES_WEIGHT + up) % 32;
    rule.half = MIDDLE + ((uint64_t)1 << (rule.shift + 31));
    rule.left = (up > 0 ? (unsigned)up : 0) % 32;
    rule.right = (up < 0 ? (unsigned)-up : 0) % 32;
    rule.most = lanes_input_most(rule.left);
    rule.rate = plan->rate % 32u;
    rule.rest = plan->rate == 0 ? 0 : UINT32_MAX >> plan->rate;
    rule.rest |= rule.rest << 32;
    rule.more = join(half + 32768, half + 32768);
    rule.less = join(32768, 32768) >> rule.rate & rule.rest;
    rule.reach = plan->rate == 0 ? 0 : join(reach, reach);
    rule.references = plan->references;
    return rule;
}

/* Before step 1. */
static void neuron_init(struct neuron *neuron, const struct lanes_plan *plan) {
    const int16_t *weights = plan->weights;

    memset(neuron, 0, sizeof *neuron);
    for (unsigned i = 0; i < PAIRS; i++, weights += 2) {
        neuron->weights[i] = join(weights[0], weights[1]);
    }
    for (unsigned r = 0; r < plan->references; r++, weights += 2) {
        neuron->reference_weights[r] = join(weights[0], weights[1]);
    }
}

/*
 * By how much two weights move: +-inputs / 2^rate, rounded half up. With 2^15
 * more both are above 0, so that one shift does for them.
 */
static inline uint64_t moves_of(const struct rule *rule, uint64_t inputs) {
    return ((inputs + rule->more) >> rule->rate & rule->rest) - rule->less;
}

static inline uint64_t saturate(uint64_t weights) {
    int32_t low = qres_int32((uint32_t)weights);

    return join(
        lanes_adapt(0, low, 0, 0),
        lanes_adapt(0, qres_int32((uint32_t)((weights + MIDDLE) >> 32)), 0, 0));
}

/* Not 0 if one of a pair is outside of 16 bits. */
static inline uint64_t leaves(uint64_t weights) {
    return (weights + join(32768, 32768)) & 0xffff0000ffff0000;
}

static inline uint64_t may_leave(uint64_t weights, const struct rule *rule) {
    return leaves(weights + rule->reach) | leaves(weights - rule->reach);
}

/* Whether weights have to be looked at in each step of a run. */
static int is_near_end(const struct neuron *neuron, const struct rule *rule) {
    uint64_t far = 0;

    for (unsigned i = 0; i < PAIRS; i++) {
        far |= may_leave(neuron->weights[i], rule);
    }
    for (unsigned r = 0; r < rule->references; r++) {
        far |= may_leave(neuron->reference_weights[r], rule);
    }
    return far != 0;
}

/*
 * What other columns say of `count` steps from cell `at` on, whose signs of
 * errors are known. This step and the one before are a pair.
 */
static inline void hear(struct neuron *neuron, const struct lanes *lanes,
                        const struct rule *rule, size_t at, size_t count,
                        int is_near) {
    size_t width = lanes->width;

    for (size_t i = 0; i < count; i++) {
        neuron->sums[i] = MIDDLE;
    }
    for (unsigned r = 0; r < rule->references; r++) {
        const int16_t *signal = lanes->references[r] + at;
        uint64_t weights = neuron->reference_weights[r];
        int32_t older = *(signal - width);

        for (size_t i = 0; i < count; i++, signal += width) {
            int32_t newer = *signal;

            neuron->sums[i] += weights * join(older, newer);
            weights +=
                moves_of(rule, (uint64_t)neuron->signs[i] * join(newer, older));
            if (is_near && leaves(weights) != 0) {
                weights = saturate(weights);
            }
            older = newer;
        }
        neuron->reference_weights[r] = weights;
    }
}

/* The next difference, by the pairs of inputs up to `newest`. */
static inline uint32_t expect(const uint64_t *weights,
                              const struct pair *newest, uint64_t others,
                              const struct rule *rule) {
    uint64_t sum = rule->half;

    for (unsigned i = 0; i < PAIRS; i++) {
        sum += weights[i] * (newest - 2 * i)->inputs;
    }
    return (uint32_t)qres_asr32(
        qres_int32((uint32_t)(sum >> 32) + (uint32_t)(others >> 32)),
        rule->shift);
}

/* Weights follow the sign of the error. */
static inline void adapt(uint64_t *weights, const struct pair *newest,
                         int64_t sign, int is_near) {
    uint64_t far = 0;

    for (unsigned i = 0; i < PAIRS; i++) {
        weights[i] += (newest - 2 * i)->moves[sign + 1];
    }
    if (!is_near) {
        return;
    }
    for (unsigned i = 0; i < PAIRS; i++) {
        far |= leaves(weights[i]);
    }
    for (unsigned i = 0; far != 0 && i < PAIRS; i++) {
        weights[i] = saturate(weights[i]);
    }
}

/* A difference is an input of the next steps. */
static inline int32_t keep(struct pair *pair, const struct rule *rule,
                           uint32_t difference, int32_t older) {
    int32_t input = qres_asr32(qres_int32(difference), rule->right);
    uint64_t both;

    input = input < rule->most ? input : rule->most;
    input = input > -rule->most ? input : -rule->most;
    input *= 1 << rule->left;
    both = join(input, older);
    pair->inputs = join(older, input);
    pair->moves[0] = moves_of(rule, 0 - both);
    pair->moves[2] = moves_of(rule, both);
    return input;
}

static inline int64_t sign_of(uint32_t error) {
    return (error != 0) - 2 * (int64_t)(error >> 31);
}

/* The last inputs go to the front. */
static inline void turn_back(struct neuron *neuron, size_t count) {
    memmove(neuron->track, neuron->track + count,
            (LANES_LAGS - 1) * sizeof *neuron->track);
}

/* The error of a cell: what others say is asked for before it is known. */
static uint32_t predict_step(struct neuron *neuron, const struct lanes *lanes,
                             const struct rule *rule, size_t at) {
    struct pair *newest = neuron->track + LANES_LAGS - 2;
    uint32_t difference = lanes->cells[at] - lanes->cells[at - lanes->width];
    uint32_t error;

    neuron->signs[0] = 0;
    hear(neuron, lanes, rule, at, 1, 0);
    error = difference - expect(neuron->weights, newest, neuron->sums[0], rule);
    neuron->signs[0] = sign_of(error);
    hear(neuron, lanes, rule, at, 1, 1);
    adapt(neuron->weights, newest, neuron->signs[0], 1);
    neuron->input = keep(newest + 1, rule, difference, neuron->input);
    turn_back(neuron, 1);
    return error;
}

static void predict_adaptive(struct lanes *lanes, size_t steps, uint32_t *out) {
    /* NOLINTBEGIN(clang-analyzer-deadcode.DeadStores): read without SIMD */
    struct neuron *neuron = (void *)lanes->slots; /* free by now */
    struct rule rule = rule_of(&lanes->plan);
    size_t width = lanes->width;
    /* NOLINTEND(clang-analyzer-deadcode.DeadStores): as above */

#if LANES_VECTORS && defined(QRES_AVX2)
    if (simd_is_available()) {
        wide_predict(lanes, steps, out);
    } else {
        quad_predict(lanes, steps, out);
    }
    return;
#elif LANES_VECTORS && defined(QRES_SIMD)
    wide_predict(lanes, steps, out);
    return;
#endif

    for (size_t l = 0; l < width; l++) {
        neuron_init(neuron, &lanes->plan);
        for (size_t t = 1; t < steps; t++) {
            out[t * width + l] =
                lanes_zigzag(predict_step(neuron, lanes, &rule, t * width + l));
        }
    }
}

/* RUN steps of a lane or fewer, from cell `at` on. */
static inline void restore_run(struct neuron *neuron, struct lanes *lanes,
                               const struct rule *rule, size_t at,
                               size_t count) {
    struct pair *newest = neuron->track + LANES_LAGS - 2;
    int is_near = is_near_end(neuron, rule);
    uint32_t *cell = lanes->cells + at;
    uint32_t last = *(cell - lanes->width);
    int32_t input = neuron->input;
    uint64_t weights[PAIRS];

    for (size_t i = 0; i < count; i++) {
        neuron->errors[i] = lanes_unzigzag(cell[i * lanes->width]);
        neuron->signs[i] = sign_of(neuron->errors[i]);
    }
    hear(neuron, lanes, rule, at, count, is_near);
    memcpy(weights, neuron->weights, sizeof weights);
    for (size_t i = 0; i < count; i++, cell += lanes->width) {
        uint32_t difference =
            expect(weights, newest, neuron->sums[i], rule) + neuron->errors[i];

        last += difference;
        *cell = last;
        adapt(weights, newest, neuron->signs[i], is_near);
        input = keep(++newest, rule, difference, input);
    }
    memcpy(neuron->weights, weights, sizeof weights);
    neuron->input = input;
    turn_back(neuron, count);
}

static void restore_adaptive(struct lanes *lanes) {
    struct neuron *neuron = (void *)lanes->slots; /* free by now */
    struct rule rule = rule_of(&lanes->plan);
    size_t width = lanes->width;

    for (size_t l = 0; l < width; l++) {
        neuron_init(neuron, &lanes->plan);
        for (size_t t = 1; t < lanes->steps; t += RUN) {
            size_t left = lanes->steps - t;

            restore_run(neuron, lanes, &rule, t * width + l,
                        left < RUN ? left : RUN);
        }
    }
}

void qres_lanes_predict(struct lanes *lanes, size_t steps, uint32_t *out) {
    const uint32_t *cells = lanes->cells;
    unsigned predictor = lanes->plan.predictor;
    uint32_t center = lanes->plan.center;
    uint32_t mask = predictor == LANES_CENTER ? 0 : UINT32_MAX;
    size_t width = lanes->width;
    /* A line has no slope before the second step. */
    size_t flat = (predictor == LANES_LINE && steps > 2 ? 2 : steps) * width;

    QRES_ASSERT(steps <= lanes->steps);
    if (predictor == LANES_ADAPTIVE) {
        predict_adaptive(lanes, steps, out);
        return;
    }
#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        wide_subtract(lanes, flat, steps * width, out);
        return;
    }
#endif
    for (size_t i = width; i < flat; i++) {
        out[i] = lanes_zigzag(cells[i] - center - (cells[i - width] & mask));
    }
    for (size_t i = flat; i < steps * width; i++) {
        out[i] = lanes_zigzag(cells[i] - center - 2 * cells[i - width] +
                              cells[i - 2 * width]);
    }
}

static inline void add_up(uint32_t *cells, size_t count, size_t width) {
    for (size_t i = width; i < count; i++) {
        cells[i] += cells[i - width];
    }
}

/* Sums of each lane: a width that a compiler knows lets it take vectors. */
static void sum_lanes(uint32_t *cells, size_t count, size_t width) {
    if (width == LANES_GROUP) {
        add_up(cells, count, LANES_GROUP);
    } else if (width == 2 * LANES_GROUP) {
        add_up(cells, count, 2 * LANES_GROUP);
    } else {
        add_up(cells, count, width);
    }
}

static void restore_fixed(struct lanes *lanes) {
    enum lanes_predictor predictor =
        (enum lanes_predictor)lanes->plan.predictor;
    uint32_t center = lanes->plan.center;
    uint32_t *cells = lanes->cells;
    size_t width = lanes->width;
    size_t count = lanes->steps * width;

    for (size_t i = width; i < count; i++) {
        cells[i] = lanes_unzigzag(cells[i]) + center;
    }
    if (predictor == LANES_LINE && count > width) {
        sum_lanes(cells + width, count - width, width); /* to slopes */
    }
    if (predictor != LANES_CENTER) {
        sum_lanes(cells, count, width);
    }
}

void qres_lanes_restore(struct lanes *lanes) {
#if LANES_VECTORS && defined(QRES_AVX2)
    if (simd_is_available()) {
        wide_restore(lanes);
    } else {
        quad_restore(lanes);
    }
    return;
#elif LANES_VECTORS && defined(QRES_SIMD)
    wide_restore(lanes);
    return;
#endif

    if (lanes->plan.predictor == LANES_ADAPTIVE) {
        restore_adaptive(lanes);
        return;
    }
    restore_fixed(lanes);
}
