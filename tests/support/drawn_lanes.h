/*
 * drawn_lanes.h: runs in lanes by plans that are drawn.
 *
 * Tests: support. The room lanes is compiled once more, without the kernels of
 * a CPU and under other names. Its encoder takes any plan that fits, so that
 * readers meet what a writer would not choose.
 */
#ifndef QRES_TESTS_DRAWN_LANES_H
#define QRES_TESTS_DRAWN_LANES_H

#include <stdlib.h>
#include <string.h>

#include "rows.h"

#ifndef LANES_VECTORS
#define LANES_VECTORS 0
#endif
#define qres_lanes_encode             portable_encode
#define qres_lanes_encode_curve       portable_encode_curve
#define qres_lanes_encode_brief       portable_encode_brief
#define qres_lanes_encode_curve_brief portable_encode_curve_brief
#define qres_lanes_decode             portable_decode
#define qres_lanes_decode_curve       portable_decode_curve
#define qres_lanes_arrange_references portable_arrange_references
#define qres_lanes_choose             portable_choose
#define qres_lanes_code               portable_code
#define qres_lanes_curve_choose       portable_curve_choose
#define qres_lanes_curve_get          portable_curve_get
#define qres_lanes_curve_predict      portable_curve_predict
#define qres_lanes_curve_put          portable_curve_put
#define qres_lanes_curve_restore      portable_curve_restore
#define qres_lanes_favourite_token    portable_favourite_token
#define qres_lanes_favourites_choose  portable_favourites_choose
#define qres_lanes_favourites_get     portable_favourites_get
#define qres_lanes_favourites_put     portable_favourites_put
#define qres_lanes_fit                portable_fit
#define qres_lanes_neuron_get         portable_neuron_get
#define qres_lanes_neuron_put         portable_neuron_put
#define qres_lanes_plan_get           portable_plan_get
#define qres_lanes_plan_put           portable_plan_put
#define qres_lanes_predict            portable_predict
#define qres_lanes_restore            portable_restore
#define qres_lanes_tables_choose      portable_tables_choose
#define qres_lanes_tables_get         portable_tables_get
#define qres_lanes_tables_put         portable_tables_put
#define qres_lanes_take               portable_take
#define qres_lanes_take32             portable_take32
#define qres_lanes_tokens_find        portable_tokens_find
#define qres_lanes_weigh              portable_weigh
#define qres_lanes_words_get          portable_words_get
#define qres_lanes_words_put          portable_words_put
#include "../../core/lanes/lanes.c"
#include "../../core/lanes/lanes_curve.c"
#include "../../core/lanes/lanes_favourites.c"
#include "../../core/lanes/lanes_head.c"
#include "../../core/lanes/lanes_predict.c"
#include "../../core/lanes/lanes_tables.c"
#include "../../core/lanes/lanes_take.c"
#include "../../core/lanes/lanes_tokens.c"
#include "../../core/lanes/lanes_words.c"
#include "../../core/lanes/lanes_words_put.c"
#undef qres_lanes_choose
#define qres_lanes_choose portable_choose_best
void portable_choose_best(struct lanes *lanes, const struct qres_lanes_run *run,
                          const int64_t *values);
#include "../../core/lanes/lanes_choose.c"
#undef qres_lanes_choose
#undef qres_lanes_encode
#undef qres_lanes_encode_curve
#undef qres_lanes_encode_brief
#undef qres_lanes_encode_curve_brief
#undef qres_lanes_decode
#undef qres_lanes_decode_curve
#undef qres_lanes_take
#undef qres_lanes_take32
#undef qres_lanes_tokens_find
#undef qres_lanes_words_put

#define DRAWN_MAX 6000

struct drawn_kind {
    const char *name;
    uint8_t predictor;
    uint8_t lane_bits;
    uint8_t has_references;
    uint8_t is_wide;
};

static const struct drawn_kind drawn_kinds[] = {
    {"center, 8 lanes", LANES_CENTER, 0, 0, 0},
    {"center, 16 lanes", LANES_CENTER, 1, 0, 0},
    {"center, 32 lanes", LANES_CENTER, 2, 0, 0},
    {"last, 8 lanes", LANES_LAST, 0, 0, 0},
    {"last, 16 lanes", LANES_LAST, 1, 0, 0},
    {"last, 32 lanes", LANES_LAST, 2, 0, 0},
    {"line, 8 lanes", LANES_LINE, 0, 0, 0},
    {"line, 16 lanes", LANES_LINE, 1, 0, 0},
    {"line, 32 lanes", LANES_LINE, 2, 0, 0},
    {"adaptive, 8 lanes", LANES_ADAPTIVE, 0, 0, 0},
    {"adaptive, 16 lanes", LANES_ADAPTIVE, 1, 0, 0},
    {"adaptive, 32 lanes", LANES_ADAPTIVE, 2, 0, 0},
    {"references, 8 lanes", LANES_ADAPTIVE, 0, 1, 0},
    {"references, 16 lanes", LANES_ADAPTIVE, 1, 1, 0},
    {"references, 32 lanes", LANES_ADAPTIVE, 2, 1, 0},
    {"wide and last, 8 lanes", LANES_LAST, 0, 0, 1},
    {"wide and adaptive, 16 lanes", LANES_ADAPTIVE, 1, 1, 1},
    {"wide and line, 32 lanes", LANES_LINE, 2, 0, 1},
};

static const struct drawn_kind *drawn_kind; /* of what is drawn next */
static uint64_t drawn_seed;
static int64_t drawn_values[DRAWN_MAX];
static int16_t drawn_signals[QRES_TAP_COUNT_MAX][DRAWN_MAX];

static uint32_t draw(uint32_t end) {
    return (uint32_t)(random_u64(&drawn_seed) >> 32) % end;
}

static void draw_neuron(struct lanes_plan *plan, unsigned references) {
    plan->rate = (uint8_t)(draw(2) * draw(16));
    plan->up = (int8_t)((int)draw(UP_MAX - UP_MIN + 1) + UP_MIN);
    plan->references = (uint8_t)(drawn_kind->has_references ? references : 0);
    for (unsigned r = 0; r < plan->references; r++) {
        plan->reference_up[r] = (uint8_t)draw(UP_MAX + 1);
    }
    for (unsigned i = 0; i < LANES_LAGS + 2u * plan->references; i++) {
        int32_t weight = (int32_t)draw(4096) - 2048;

        plan->weights[i] = (int16_t)(draw(4) ? weight / 4 * 16 : weight * 16);
    }
}

/* Values that come, in their order and each once. */
static void draw_favourites(struct lanes *lanes) {
    unsigned wanted = draw(3) ? 0 : draw(LANES_FAVOURITES + 1);

    for (unsigned i = 0; i < wanted && lanes->steps > 1; i++) {
        size_t cells = (lanes->steps - 1) * lanes->width;
        uint32_t value = lanes->residuals[lanes->width + draw((uint32_t)cells)];

        value >>= lanes->plan.cut;
        if (portable_favourite_token(lanes, value) < LANES_REGULAR) {
            insert(lanes, value);
        }
    }
}

/* How residuals are cut; their lengths allow it. */
static void draw_coding(struct lanes *lanes) {
    /* Bits of a value whose tokens all are regular. */
    static const uint8_t lengths[] = {32, 32, 32, 18, 11, 8, 7, 7};
    struct lanes_plan *plan = &lanes->plan;

    plan->mantissa = (uint8_t)(draw(2) ? 2 : draw(8));
    plan->cut = (uint8_t)(32 - lengths[plan->mantissa]);
    plan->cut = (uint8_t)(plan->cut + draw(2) * draw(32u - plan->cut));
    plan->spread = (uint8_t)draw(24);
    lanes->favourite_count = 0;
    draw_favourites(lanes);
    (void)portable_tables_choose(lanes);
}

static int drawn_is_best; /* plans are those of lanes_choose.c, not drawn */

/* What the encoder calls. */
void portable_choose(struct lanes *lanes, const struct qres_lanes_run *run,
                     const int64_t *from) {
    struct lanes_plan *plan = &lanes->plan;

    if (drawn_is_best) {
        portable_choose_best(lanes, run, from);
        return;
    }
    plan->lane_bits = drawn_kind->lane_bits;
    set_size(lanes, run->count);
    if (find_leaps(lanes, from, run->count) != QRES_OK) {
        abort(); /* draw_run has few */
    }
    arrange(lanes, run, from);
    plan->predictor = drawn_kind->predictor;
    if (plan->predictor == LANES_CENTER) {
        plan->center = (uint32_t)random_u64(&drawn_seed);
    } else if (plan->predictor == LANES_ADAPTIVE) {
        draw_neuron(plan, run->reference_count);
        portable_arrange_references(lanes, run);
    }
    portable_predict(lanes, lanes->steps, lanes->residuals);
    draw_coding(lanes);
}

/* The same of curves: coefficients of any size, or those of a line. */
int portable_curve_choose(struct lanes *lanes, const int64_t *from,
                          size_t count) {
    struct lanes_curve *curve = &lanes->curve;
    struct qres_lanes_run run = {{NULL}, count, 0};
    unsigned size = draw(32);

    lanes->plan.lane_bits = drawn_kind->lane_bits;
    lanes->plan.predictor = LANES_LAST;
    set_size(lanes, count);
    arrange(lanes, &run, from);
    curve->top = (uint8_t)(1 + draw(CURVE_TOP_MAX));
    for (size_t i = 0; i < count && draw(8) != 0; i++) {
        uint32_t field = curve_size(lanes->cells[i]) >> 23;

        curve->top = field - 1 < CURVE_TOP_MAX ? (uint8_t)field : curve->top;
    }
    curve->order = (uint8_t)(1 + draw(QRES_ORDER_MAX));
    curve->shift = (uint8_t)(1 + draw(32));
    for (unsigned i = 0; i < curve->order; i++) {
        uint32_t c = (uint32_t)(random_u64(&drawn_seed) >> 32);

        curve->coefficients[i] = qres_asr32(qres_int32(c), size);
    }
    if (draw(2)) {
        curve->shift = 30;
        curve->coefficients[0] = INT32_MAX;
        curve->coefficients[curve->order > 1] = -(1 << 30);
    }
    portable_curve_predict(lanes, lanes->steps, lanes->residuals);
    draw_coding(lanes);
    return QRES_OK;
}

static struct qres_lanes_run draw_run(uint32_t most) {
    struct qres_lanes_run run = {{NULL}, 1 + draw(most), 0};
    unsigned size = draw(33);
    int64_t x = draw(1000);

    run.count = draw(4) ? run.count : 1 + draw(100);
    run.reference_count = drawn_kind->has_references ? 1 + draw(6) : 0;
    for (size_t i = 0; i < run.count; i++) {
        int64_t step = (int64_t)(random_u64(&drawn_seed) >> 32 >> (32 - size));

        x += step - (int64_t)(((uint64_t)1 << size) / 2);
        if (!drawn_kind->is_wide) {
            x = qres_int32((uint32_t)x);
        } else if (i % 64 == 63) {
            x = qres_int64(random_u64(&drawn_seed));
        }
        drawn_values[i] = x;
    }
    for (unsigned r = 0; r < run.reference_count; r++) {
        unsigned shift = draw(16);

        run.references[r] = drawn_signals[r];
        for (size_t i = 0; i < run.count; i++) {
            drawn_signals[r][i] =
                (int16_t)qres_asr32((int16_t)random_u64(&drawn_seed), shift);
        }
    }
    return run;
}

#endif
