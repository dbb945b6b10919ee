/*
 * conform_model.c: conformance of the one model of a stream.
 *
 * Tests: conformance of room model. Spec: spec/arithmetic.md 5.
 */
#include "qres/model.h"

#include "conform.h"

#define COUNT 400

int64_t conform_sample(struct conform *c, unsigned kind, unsigned index) {
    int64_t noise = (int64_t)(conform_random(c) & 255) - 128;
    int64_t phase = (int64_t)(index & 63) - 32;

    switch (kind & 3) {
    case 0:
        return 32 * (1024 - phase * phase) * (index & 64 ? 1 : -1) + noise;
    case 1:
        return qres_int64(conform_wild(c));
    case 2:
        return 1000003 * (int64_t)index * (1 + (int64_t)kind) + noise / 64;
    default:
        return (conform_random(c) & 31) == 0 ? noise * 65536 : 7;
    }
}

/* Every field by its value: bytes of a struct have padding and an order. */
static void fold_state(struct conform *c, const struct qres_model *model) {
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        conform_i32(c, model->neuron.weights[i]);
        conform_i32(c, model->neuron.inputs[i]);
    }
    conform_u64(c, model->neuron.energy);
    conform_u32(c, model->neuron.shift);
    conform_u64(c, model->spread.slow);
    conform_u64(c, model->spread.fast);
    conform_i64(c, model->last);
    conform_i64(c, model->step);
    conform_i64(c, model->ahead);
    conform_i64(c, model->chosen);
    for (unsigned i = 0; i < QRES_CANDIDATE_COUNT; i++) {
        conform_u64(c, model->errors[i]);
    }
}

static void fold_model(struct conform *c) {
    struct qres_model model;
    int64_t samples[16];

    conform_section(c, "model.neuron");
    for (unsigned kind = 0; kind < 24; kind++) {
        unsigned scale;

        for (unsigned i = 0; i < 16; i++) {
            samples[i] = conform_sample(c, kind, i);
        }
        scale = qres_model_scale(samples, kind % 17);
        conform_u32(c, scale);
        qres_model_init(&model, samples[0],
                        kind < 20 ? scale : kind * 16 % (QRES_SCALE_MAX + 1));
        for (unsigned i = 0; i < COUNT; i++) {
            conform_i64(c, qres_model_predict(&model));
            qres_model_learn(&model, conform_sample(c, kind, i));
            conform_u64(c, qres_model_spread(&model));
        }
        fold_state(c, &model);
    }
}

/* Coefficients found, and what they predict: curves, steps, noise. */
static void fold_forward(struct conform *c) {
    static int64_t samples[COUNT];
    static uint64_t work[QRES_FORWARD_WORK_SIZE / 8];

    conform_section(c, "model.forward");
    for (unsigned kind = 0; kind < 12; kind++) {
        struct qres_forward_plan plan = {.order = (uint8_t)(1 + kind),
                                         .shift = (uint8_t)(57 - 4 * kind),
                                         .levels = kind & 1};
        struct qres_forward forward;

        for (unsigned i = 0; i < COUNT; i++) {
            int64_t phase = (int64_t)(i % 96) - 48;

            samples[i] = phase * (2304 - phase * phase) * 104729 * 4096;
            samples[i] += (int64_t)(i / 50 % 2 * kind) << 50;
            samples[i] += qres_asr64(conform_sample(c, kind, i), kind + 9);
        }
        conform_i32(c, qres_forward_fit(&plan, samples, COUNT, work));
        conform_u32(c, plan.shift);
        conform_u32(c, plan.scale);
        qres_forward_init(&forward, &plan, samples[0]);
        for (unsigned i = 0; i < COUNT; i++) {
            conform_i64(c, i < plan.order ? plan.coefficients[i] : 0);
            conform_i64(c, qres_forward_predict(&forward));
            conform_u64(c, qres_forward_spread(&forward));
            qres_forward_learn(&forward, samples[i], (int64_t)1 << 3 * kind);
        }
        conform_i64(c, forward.level);
        conform_i64(c, forward.ahead);
    }
}

/* ---- across streams ----------------------------------------------------- */

#define OUTLOOK_COUNT 700

struct outlook {
    struct qres_squares squares;
    int16_t own[OUTLOOK_COUNT];
    int16_t references[QRES_TAP_COUNT_MAX * OUTLOOK_COUNT];
    int8_t levels[2048];
};

/* Walks that follow the first of the references, each kind otherwise. */
static void fill_outlook(struct conform *c, struct outlook *outlook,
                         unsigned kind) {
    unsigned reach = 1 + (kind * 37 & 1023);

    for (unsigned i = 0; i < OUTLOOK_COUNT; i++) {
        int32_t sum = (int32_t)(i % (7 + kind)) * 3;

        for (unsigned r = 0; r < QRES_TAP_COUNT_MAX; r++) {
            int32_t signal = kind == 5
                                 ? INT16_MIN
                                 : (int32_t)(conform_random(c) % (2 * reach)) -
                                       (int32_t)reach;

            outlook->references[r * OUTLOOK_COUNT + i] = (int16_t)signal;
            sum += r < 2 ? 2 * signal / (int32_t)(r + 1) : signal & 1;
        }
        outlook->own[i] = (int16_t)(sum > INT16_MAX   ? INT16_MAX
                                    : sum < INT16_MIN ? INT16_MIN
                                                      : sum);
    }
}

static void follow_outlook(struct conform *c, const struct outlook *outlook,
                           const struct qres_fixed_plan *plan) {
    struct qres_model model;
    struct qres_cross cross;
    struct qres_fixed fixed;
    int64_t at = 0;

    qres_model_init(&model, 0, 4);
    qres_cross_init(&cross, plan->references);
    qres_fixed_init(&fixed, plan);
    for (unsigned i = 0; i < OUTLOOK_COUNT; i++) {
        int16_t signals[QRES_TAP_COUNT_MAX];

        for (unsigned r = 0; r < plan->references; r++) {
            signals[r] = outlook->references[r * OUTLOOK_COUNT + i];
        }
        qres_cross_predict(&cross, &model, signals);
        qres_fixed_predict(&fixed, &model, signals, outlook->own[i / 2]);
        conform_i64(c, qres_model_predict(&model));
        at += (int64_t)outlook->own[i] * (i == 600 ? 1 << 20 : 1);
        qres_fixed_learn(&fixed, &cross, &model, at);
    }
    for (unsigned r = 0; r < plan->references; r++) {
        conform_i32(c, cross.weights[r]);
    }
    conform_u64(c, cross.energy);
    conform_u64(c, fixed.error);
}

static void fold_outlook(struct conform *c) {
    static struct outlook outlook;

    conform_section(c, "model.outlook");
    for (unsigned kind = 0; kind < 12; kind++) {
        struct qres_fixed_plan plan = {.lags = (uint8_t)(kind % 5),
                                       .references = (uint8_t)(1 + kind % 5),
                                       .before = kind & 1};
        struct qres_squares_input input = {outlook.own, outlook.references,
                                           OUTLOOK_COUNT};

        fill_outlook(c, &outlook, kind);
        plan.period =
            qres_season_find(outlook.own, OUTLOOK_COUNT, 6, outlook.levels);
        conform_u32(c, plan.period);
        qres_fixed_plan_fit(&plan, &input, &outlook.squares);
        conform_u32(c, plan.fraction);
        for (unsigned i = 0; i < qres_fixed_plan_count(&plan); i++) {
            conform_i32(c, plan.coefficients[i]);
        }
        follow_outlook(c, &outlook, &plan);
    }
}

void conform_model(struct conform *c) {
    fold_model(c);
    fold_forward(c);
    fold_outlook(c);
}
