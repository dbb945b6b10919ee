/*
 * lanes_curve_find.c: whether floats are a smooth curve, and its coefficients.
 *
 * Room: lanes. Spec: spec/format.md 5.14; what it chooses is no part of the
 * format.
 */
#include "lanes_curve.h"

#include <string.h>

#define TRIAL_VALUES 4096 /* by which orders are compared */
#define FIT_ROWS     1024 /* by which coefficients are found */
#define FIT_SHIFT    (QRES_FORWARD_BITS - CURVE_BITS)
#define START_STEPS  (QRES_ORDER_MAX + 1)
#define HEAD         (32 << 8) /* a coefficient, in units of 2^-8 bit */

#define FAR_OCTAVES 6  /* between numbers and markers, */
#define FAR_SHARE   16 /* which are fewer than one of so many */

/*
 * What is tried. Least squares from zero average the noise of rounding away;
 * from a line, with steps of the ground left out, they find the curve where
 * there are such steps, or a mean far from zero.
 */
static const struct shape {
    uint8_t order;
    uint8_t levels;
} shapes[] = {{2, 1}, {8, 0}, {8, 1}, {16, 0}};

#define SHAPES    (sizeof shapes / sizeof shapes[0])
#define LONG_ROWS 4096 /* fewer are not worth more than the first two */

/* What the fit works with. */
struct trial {
    struct qres_forward_plan plan;
    int64_t samples[FIT_ROWS];
    uint64_t work[QRES_FORWARD_WORK_SIZE / 8];
};
_Static_assert(sizeof(struct trial) <= sizeof(uint32_t) * LANES_SLOTS, "room");

/*
 * The largest exponent field, but for infinities and a few numbers far above
 * all others: those, such as -9999, stand for missing ones.
 */
static uint8_t find_top(struct lanes *lanes) {
    size_t size = lanes->steps * lanes->width;
    uint32_t *counts = lanes->sums; /* free by now */
    unsigned top = 0;
    unsigned last = CURVE_TOP_MAX; /* the field seen before */
    size_t above = 0;

    memset(counts, 0, sizeof lanes->sums);
    for (size_t i = 0; i < size; i++) {
        counts[curve_size(lanes->cells[i]) >> 23]++;
    }
    for (unsigned field = CURVE_TOP_MAX; field > 0; field--) {
        if (counts[field] == 0) {
            continue;
        }
        if (above >= size / FAR_SHARE) {
            break;
        }
        if (top == 0 || last - field > FAR_OCTAVES) {
            top = field;
        }
        last = field;
        above += counts[field];
    }
    return (uint8_t)(top != 0 ? top : 1);
}

/* Coefficients of 32 bits with the most fraction bits that there are. */
static int take_plan(struct lanes_curve *curve,
                     const struct qres_forward_plan *plan) {
    uint64_t most = 1;
    unsigned down;

    for (unsigned i = 0; i < plan->order; i++) {
        uint64_t size = qres_abs64(plan->coefficients[i]);

        most = size > most ? size : most;
    }
    down = qres_bit_length64(most);
    down = down > 31 ? down - 31 : 0;
    if (plan->shift > down + 32) {
        down = plan->shift - 32U;
    }
    if (plan->shift <= down) {
        return 0;
    }
    curve->order = plan->order;
    curve->shift = (uint8_t)(plan->shift - down);
    for (unsigned i = 0; i < plan->order; i++) {
        int64_t half = (int64_t)(((uint64_t)1 << down) >> 1);
        int64_t c = qres_asr64(plan->coefficients[i] + half, down);

        curve->coefficients[i] = (int32_t)(c > INT32_MAX ? INT32_MAX : c);
    }
    return 1;
}

/*
 * Where the rows to fit begin: in the middle, or where clearly more moves, as
 * a machine may stand still for a while.
 */
static size_t find_rows(const int64_t *values, size_t count, size_t rows) {
    static const uint8_t quarters[] = {2, 1, 3, 0, 4};
    size_t best = 0;
    size_t most = 0;

    for (unsigned i = 0; i < sizeof quarters; i++) {
        size_t start = (count - rows) * quarters[i] / 4;
        size_t moved = 1;

        for (size_t j = start + 1; j < start + rows; j++) {
            moved += values[j] != values[j - 1];
        }
        if (moved > most + most / 8) {
            most = moved;
            best = start;
        }
    }
    return best;
}

/* Coefficients by least squares. */
static int fit(struct lanes *lanes, const struct shape *shape,
               const int64_t *values, size_t count, size_t rows_max) {
    struct trial *trial = (void *)lanes->slots; /* free by now */
    size_t rows = count < rows_max ? count : rows_max;

    values += find_rows(values, count, rows);
    for (size_t i = 0; i < rows; i++) {
        uint32_t base = (uint32_t)(uint64_t)values[i];
        int64_t sample =
            curve_sample(base, curve_depth(lanes->curve.top, base));

        trial->samples[i] = sample * ((int64_t)1 << FIT_SHIFT);
    }
    trial->plan.order = shape->order;
    trial->plan.levels = shape->levels;
    trial->plan.shift = QRES_FORWARD_SHIFT_MAX;
    return qres_forward_fit(&trial->plan, trial->samples, rows, trial->work) ==
               QRES_OK &&
           take_plan(&lanes->curve, &trial->plan);
}

/*
 * What all steps take by the errors of the first. A lane takes more until it
 * has a history, which the others do not repeat.
 */
static uint64_t weigh(const struct lanes *lanes, size_t steps) {
    uint64_t all = qres_lanes_weigh(lanes, steps);
    uint64_t begin;

    if (steps <= START_STEPS) {
        return all;
    }
    begin = qres_lanes_weigh(lanes, START_STEPS);
    return begin +
           (all - begin) * (lanes->steps - START_STEPS) / (steps - START_STEPS);
}

/* What a predictor for integers leaves. */
static uint64_t weigh_integers(struct lanes *lanes, unsigned predictor,
                               size_t steps) {
    lanes->plan.predictor = (uint8_t)predictor;
    qres_lanes_predict(lanes, steps, lanes->residuals);
    return weigh(lanes, steps);
}

static size_t trial_steps(const struct lanes *lanes) {
    size_t most = TRIAL_VALUES / lanes->width;

    return most < lanes->steps ? most : lanes->steps;
}

/* Keeps the best curve that takes less than `least`, and returns what it takes.
 */
static uint64_t try_shapes(struct lanes *lanes, const int64_t *values,
                           size_t count, size_t rows, uint64_t least,
                           struct lanes_curve *best) {
    size_t steps = trial_steps(lanes);
    size_t tried = count < LONG_ROWS || rows < FIT_ROWS ? 2 : SHAPES;

    for (size_t i = 0; i < tried; i++) {
        uint64_t bits = (uint64_t)HEAD * shapes[i].order;

        if (fit(lanes, &shapes[i], values, count, rows)) {
            qres_lanes_curve_predict(lanes, steps, lanes->residuals);
            bits += weigh(lanes, steps);
            if (bits < least) {
                least = bits;
                *best = lanes->curve;
            }
        }
    }
    return least;
}

int qres_lanes_curve_choose(struct lanes *lanes, const int64_t *values,
                            size_t count) {
    size_t steps = trial_steps(lanes);
    struct lanes_curve best;
    uint64_t least;
    uint64_t line;

    if (lanes->plan.is_wide) {
        return QRES_E_RANGE;
    }
    lanes->plan.mantissa = 2;
    lanes->favourite_count = 0;
    best.order = 0;
    /* Noise is nearer to the sample before than to a line. */
    line = weigh_integers(lanes, LANES_LINE, steps);
    least = line;
    if (weigh_integers(lanes, LANES_LAST, steps) <= least) {
        return QRES_E_RANGE;
    }
    lanes->curve.top = find_top(lanes);
    if (lanes->is_brief) {
        least = try_shapes(lanes, values, count, FIT_ROWS / 4, least, &best);
    }
    /* A precise fit rarely rescues a curve that is barely better than a line.
     */
    if (!lanes->is_brief || least < line - line / 8) {
        (void)try_shapes(lanes, values, count, FIT_ROWS, least, &best);
    }
    if (best.order == 0) {
        return QRES_E_RANGE;
    }
    lanes->curve = best;
    qres_lanes_curve_predict(lanes, lanes->steps, lanes->residuals);
    (void)qres_lanes_code(lanes);
    return QRES_OK;
}
