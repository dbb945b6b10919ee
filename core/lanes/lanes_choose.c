/*
 * lanes_choose.c: which predictor a run takes, and how its residuals are cut.
 *
 * Room: lanes. Spec: spec/format.md 5.14; what it chooses is no part of the
 * format.
 */
#include "lane_state.h"

#include "qres/fix.h"
#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "weigh_simd.h"
#endif

#define TRIAL_VALUES    4096 /* by which predictors are compared */
#define FIT_ROWS        LANES_FIT_ROWS
#define FIT_RUN         256 /* so many neighbours together */
#define FAVOURITE_SHARE 32  /* a brief search expects them to save 1/32 */
#define FILTER_ROWS_MIN 512
#define CUT_STEPS       128 /* by which low bits are cut, about */

/* Limits of a brief search. */
#define MEDIAN_PICKS       48
#define FAVOURITE_ROWS_MIN 2048
#define FILTER_SIZE_MIN    512  /* bytes from which it fits weights */
#define RATES_ROWS_MIN     8192 /* from which it compares learning rates */

/* Plans of one stage do not stand on the stack of the next. */
#if defined(__GNUC__)
#define LANES_STAGE static __attribute__((noinline))
#else
#define LANES_STAGE static
#endif

/*
 * What the first steps of all lanes take, about: the sum of the logarithms of
 * the errors, for an error costs a bit more with each octave.
 */
uint64_t qres_lanes_weigh(const struct lanes *lanes, size_t steps) {
    uint64_t sum = 0;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        return wide_weigh(lanes->residuals + lanes->width,
                          (steps - 1) * lanes->width);
    }
#endif
    for (size_t i = lanes->width; i < steps * lanes->width; i++) {
        uint32_t value = lanes->residuals[i];

        sum +=
            lanes_log(1 + (value < LANES_ERROR_MAX ? value : LANES_ERROR_MAX));
    }
    return sum;
}

static uint64_t weigh(struct lanes *lanes, size_t steps) {
    qres_lanes_predict(lanes, steps, lanes->residuals);
    return qres_lanes_weigh(lanes, steps);
}

/* Mean of the run, for the one number for all. */
static uint32_t find_center(const int64_t *values, size_t count) {
    int64_t sum = 0;

    QRES_ASSERT(count != 0);
    for (size_t i = 0; i < count; i++) {
        sum += qres_int32((uint32_t)(uint64_t)values[i]);
    }
    return (uint32_t)(uint64_t)(sum / (int64_t)count);
}

/* The median of evenly spread values, which outliers do not move. */
LANES_STAGE uint32_t find_median(const int64_t *values, size_t count) {
    int32_t picks[MEDIAN_PICKS];
    int32_t median = INT32_MIN;

    for (size_t i = 0; i < MEDIAN_PICKS; i++) {
        /* Steps of the golden ratio resonate with no period. */
        picks[i] = (int32_t)lanes_low_part(
            values[lanes_hash((uint32_t)i, 16) * count >> 16]);
    }
    for (size_t i = 0; i < MEDIAN_PICKS; i++) {
        unsigned below = 0;

        for (size_t j = 0; j < MEDIAN_PICKS; j++) {
            below += picks[j] < picks[i];
        }
        median =
            below <= MEDIAN_PICKS / 2 && picks[i] > median ? picks[i] : median;
    }
    return (uint32_t)median;
}

/* Shift that brings a mean size to about 2^9. */
static int shift_for(uint64_t sum, size_t count) {
    int length = (int)qres_bit_length64(16 * sum / (count | 1)) - 4;
    int up = 9 - length;

    return up > 9 ? 9 : up < -12 ? -12 : up;
}

static int16_t weight_from(int64_t coefficient, int shift) {
    int64_t weight = shift >= 0 ? coefficient * ((int64_t)1 << shift)
                                : qres_asr64(coefficient, (unsigned)-shift);

    weight = qres_asr64(weight + (1 << (LANES_COARSE - 1)), LANES_COARSE) *
             (1 << LANES_COARSE);
    return (int16_t)(weight > 32752    ? 32752
                     : weight < -32768 ? -32768
                                       : weight);
}

/* Some rows for least squares: runs of neighbours, evenly spread. */
struct sample {
    size_t count;
    size_t stride; /* from run to run */
};

static size_t sample_row(const struct sample *sample, size_t i) {
    return i / FIT_RUN * sample->stride + i % FIT_RUN;
}

static struct sample sample_of(size_t count) {
    struct sample sample = {count, FIT_RUN};

    if (count > FIT_ROWS) {
        sample.count = FIT_ROWS;
        sample.stride = (count - FIT_RUN) / (FIT_ROWS / FIT_RUN - 1);
    }
    return sample;
}

/* Estimates qres_model_scale from the most active run of the sample. */
static unsigned sample_scale(const struct sample *sample,
                             const int64_t *values) {
    unsigned most = 0;

    for (size_t i = 0; i + FIT_RUN <= sample->count; i += FIT_RUN) {
        unsigned scale =
            qres_model_scale(values + sample_row(sample, i), FIT_RUN);

        most = scale > most ? scale : most;
    }
    return most - (most != 0);
}

/* Differences with 16 bits after a shift; returns the sum of their sizes. */
static uint64_t take_steps(const struct sample *sample, const int64_t *values,
                           unsigned shift, int16_t *steps) {
    uint64_t sum = 0;

    steps[0] = 0;
    for (size_t i = 1; i < sample->count; i++) {
        size_t at = sample_row(sample, i);
        int64_t step =
            qres_asr64(qres_sub64_wrap(values[at], values[at - 1]), shift);

        steps[i] = (int16_t)(step > INT16_MAX   ? INT16_MAX
                             : step < INT16_MIN ? INT16_MIN
                                                : step);
        sum += qres_abs64(steps[i]);
    }
    return sum;
}

static uint64_t take_signals_of(const struct sample *sample,
                                const int16_t *signals, int16_t *taken) {
    uint64_t sum = 0;

    for (size_t i = 0; i < sample->count; i++) {
        taken[i] = signals[sample_row(sample, i)];
        sum += qres_abs64(taken[i]);
    }
    return sum;
}

/*
 * Weights by least squares. The terms there are differences and signals of 16
 * bits, a shift apart from the inputs here.
 */
void qres_lanes_fit(struct lanes_plan *plan, const struct qres_lanes_run *run,
                    const int64_t *values, const struct lanes_fit *space) {
    struct sample sample = sample_of(run->count);
    int16_t *own = space->own;
    int16_t *references = space->references;
    struct qres_squares_input input = {own, references, sample.count};
    struct qres_fixed_plan fixed;
    unsigned scale = space->is_brief ? sample_scale(&sample, values)
                                     : qres_model_scale(values, run->count);
    unsigned shift = scale > 11 ? scale - 11 : 0;
    uint64_t sum = take_steps(&sample, values, shift < 63 ? shift : 63, own);

    memset(&fixed, 0, sizeof fixed);
    plan->references = (uint8_t)run->reference_count;
    plan->up = (int16_t)(shift_for(sum, sample.count) - (int)shift);
    plan->up = plan->up < -12 ? -12 : plan->up;
    for (unsigned r = 0; r < run->reference_count; r++) {
        uint64_t size = take_signals_of(&sample, run->references[r],
                                        references + r * sample.count);
        int up = shift_for(size, sample.count);

        plan->reference_up[r] = (uint8_t)(up > 0 ? up : 0);
    }
    fixed.references = (uint8_t)run->reference_count;
    fixed.before = run->reference_count != 0;
    fixed.lags = (uint8_t)(run->reference_count > 4 ? 4 : 8);
    (space->is_brief ? qres_fixed_plan_fit_brief
                     : qres_fixed_plan_fit)(&fixed, &input, space->squares);
    for (unsigned i = 0; i < fixed.lags; i++) {
        plan->weights[i] =
            weight_from(fixed.coefficients[i], 13 - fixed.fraction);
    }
    for (unsigned r = 0; r < run->reference_count; r++) {
        int up =
            13 + plan->up - plan->reference_up[r] + (int)shift - fixed.fraction;
        const int32_t *now = fixed.coefficients + fixed.lags;

        plan->weights[LANES_LAGS + 2 * r] = weight_from(now[r], up);
        plan->weights[LANES_LAGS + 2 * r + 1] =
            weight_from(now[run->reference_count + r], up);
    }
}

/* The best plan so far, by the first steps. */
struct contest {
    struct lanes_plan best;
    uint64_t least;
    size_t steps;
};

static uint64_t try_plan(struct lanes *lanes, struct contest *contest) {
    uint64_t bits = weigh(lanes, contest->steps);

    if (bits < contest->least) {
        contest->least = bits;
        contest->best = lanes->plan;
    }
    return bits;
}

static uint64_t try_rate(struct lanes *lanes, struct contest *contest,
                         uint8_t rate) {
    lanes->plan.rate = rate;
    return try_plan(lanes, contest);
}

static void fit_adaptive(struct lanes *lanes, const struct qres_lanes_run *run,
                         const int64_t *values) {
    const struct lanes_fit space = {(void *)lanes->residuals,
                                    lanes->references[0], &lanes->squares,
                                    lanes->is_brief};

    lanes->plan.predictor = LANES_ADAPTIVE;
    qres_lanes_fit(&lanes->plan, run, values, &space);
    qres_lanes_arrange_references(lanes, run);
}

static void try_adaptive(struct lanes *lanes, const struct qres_lanes_run *run,
                         const int64_t *values, struct contest *contest) {
    static const uint8_t rates[] = {0, 5, 4, 6, 7, 8};

    fit_adaptive(lanes, run, values);
    if (lanes->is_brief && run->count < RATES_ROWS_MIN) {
        (void)try_rate(lanes, contest, 6);
        return;
    }
    if (lanes->is_brief) {
        uint64_t slow = try_rate(lanes, contest, 7);

        (void)try_rate(lanes, contest,
                       try_rate(lanes, contest, 5) < slow ? 4 : 0);
        return;
    }
    for (unsigned i = 0; i < sizeof rates; i++) {
        (void)try_rate(lanes, contest, rates[i]);
    }
}

/* A filter gains little on small pages, least on noise around a constant. */
static int may_need_filter(const struct lanes *lanes,
                           const struct contest *contest) {
    uint64_t size = (contest->least >> 8) * lanes->steps / contest->steps / 8;

    return size >=
           FILTER_SIZE_MIN * (contest->best.predictor == LANES_CENTER ? 4 : 1);
}

LANES_STAGE void choose_predictor(struct lanes *lanes,
                                  const struct qres_lanes_run *run,
                                  const int64_t *values) {
    struct contest contest = {lanes->plan, UINT64_MAX,
                              TRIAL_VALUES / lanes->width};
    uint64_t last;
    uint64_t saved = 0;

    if (lanes->is_brief && run->count < 4 * TRIAL_VALUES) {
        contest.steps /= 2;
    }
    contest.steps = contest.steps < lanes->steps ? contest.steps : lanes->steps;
    lanes->plan.spread = 10;
    lanes->plan.predictor = LANES_CENTER;
    lanes->plan.center = lanes->is_brief ? find_median(values, run->count)
                                         : find_center(values, run->count);
    (void)try_plan(lanes, &contest);
    lanes->plan.center = 0;
    lanes->plan.predictor = LANES_LAST;
    last = try_plan(lanes, &contest);
    lanes->favourite_count = 0;
    if (!lanes->is_brief || run->count >= FAVOURITE_ROWS_MIN) {
        saved = qres_lanes_favourites_choose(lanes, contest.steps);
    }
    lanes->plan.predictor = LANES_LINE;
    (void)try_plan(lanes, &contest);
    if (run->count >= FILTER_ROWS_MIN &&
        (!lanes->is_brief || run->reference_count != 0 ||
         may_need_filter(lanes, &contest))) {
        try_adaptive(lanes, run, values, &contest);
    }
    if (lanes->is_brief &&
        last + last / FAVOURITE_SHARE > contest.least + 2 * saved) {
        lanes->favourite_count = 0;
    }
    lanes->plan = contest.best;
}

static void find_spread(struct lanes *lanes) {
    size_t rows = lanes->steps - 1 < 8 ? lanes->steps - 1 : 8;
    uint64_t sum = 0;

    for (size_t i = 0; i < rows * lanes->width; i++) {
        uint32_t value = lanes->residuals[lanes->width + i] >> lanes->plan.cut;

        sum += value < LANES_SIZE_MAX ? value : LANES_SIZE_MAX;
    }
    lanes->plan.spread = (uint8_t)qres_bit_length64(2 * sum / lanes->width);
    lanes->plan.spread = lanes->plan.spread < 23 ? lanes->plan.spread : 23;
}

/* The low bits below which a sixteenth of the errors lie; looks at some. */
static uint8_t find_cut(const struct lanes *lanes) {
    size_t stride =
        (lanes->steps - 1) / (lanes->is_brief ? CUT_STEPS / 4 : CUT_STEPS) + 1;
    size_t lengths[33] = {0};
    size_t count = 0;
    size_t below = 0;
    unsigned cut = 0;

    for (size_t t = 1; t < lanes->steps; t += stride) {
        for (size_t l = 0; l < lanes->width; l++) {
            uint32_t value = lanes->residuals[t * lanes->width + l];

            lengths[qres_bit_length64(value)]++;
        }
        count += lanes->width;
    }
    while (cut < 31 && below + lengths[cut] <= count / 16) {
        below += lengths[cut++];
    }
    return (uint8_t)(cut != 0 ? cut - 1 : 0);
}

/* The plan keeps its low bits if there are no favourites. */
uint64_t qres_lanes_code(struct lanes *lanes) {
    lanes->plan.cut = lanes->favourite_count == 0 ? find_cut(lanes) : 0;
    find_spread(lanes);
    return qres_lanes_tables_choose(lanes);
}

/* Codes by the plan; what that takes. */
LANES_STAGE uint64_t code_with(struct lanes *lanes,
                               const struct lanes_plan *plan) {
    lanes->plan = *plan;
    qres_lanes_predict(lanes, lanes->steps, lanes->residuals);
    return qres_lanes_code(lanes);
}

void qres_lanes_choose(struct lanes *lanes, const struct qres_lanes_run *run,
                       const int64_t *values) {
    struct lanes_plan best;
    struct lanes_plan last; /* what favourites are for */
    unsigned favourite_count;
    uint64_t bits;

    lanes->plan.mantissa = 2;
    last = lanes->plan;
    last.predictor = LANES_LAST;
    choose_predictor(lanes, run, values);
    best = lanes->plan;
    favourite_count = lanes->favourite_count;
    lanes->favourite_count = 0;
    bits = code_with(lanes, &best);
    lanes->favourite_count = favourite_count;
    if (favourite_count != 0 && code_with(lanes, &last) >= bits) {
        lanes->favourite_count = 0;
        (void)code_with(lanes, &best);
    }
}
