/*
 * pipeline_predict.c: the stages that predict a value from earlier ones, and
 * from other columns.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#include "pipeline_stages.h"

#include "tokens.h"
#include "value_scans.h"

#include <string.h>

#define PROBES_MAX    512
#define FIT_COUNT_MIN 128  /* values: fewer do not pay for weights */
#define SMOOTH_WEIGHT 1500 /* of the last difference, in a smooth sequence */
#define WEIGHT_PRICE  24   /* bits */
#define TERMS_MAX     FILTER_TAPS
#define SCALED_BITS   22 /* of a usual difference in the normal equations */

/* Differences at some probes, which are to predict those of the last term. */
struct regression {
    int64_t terms[TERMS_MAX + 1][PROBES_MAX];
    int64_t residuals[PROBES_MAX];
    int64_t sums[TERMS_MAX][TERMS_MAX + 1]; /* of products */
    soft_float normal[TERMS_MAX][TERMS_MAX + 1];
    size_t term_count;
    size_t count;
};

/* ---- least squares ------------------------------------------------------- */

/* The power of two nearest to the geometric mean of some magnitudes. */
static uint64_t usual_size(const int64_t *values, size_t count) {
    uint32_t lengths = 0;

    for (size_t i = 0; i < count; i += 4) {
        lengths += qres_bit_length64(qres_abs64(values[i]));
    }
    lengths = (uint32_t)(4 * lengths / (count + 3));
    return (uint64_t)1 << (lengths < 40 ? lengths : 40);
}

/* Large probes weigh less, so that outliers do not decide. */
static void sum_products(struct regression *fit) {
    size_t last = fit->term_count;
    uint64_t usual = usual_size(fit->terms[last], fit->count);

    memset(fit->sums, 0, sizeof fit->sums);
    for (size_t i = 0; i < fit->count; i++) {
        int64_t scaled[TERMS_MAX + 1] = {0};
        uint64_t size = 4 * usual;
        int64_t factor;

        for (size_t j = 0; j <= last; j++) {
            uint64_t term = qres_abs64(fit->terms[j][i]);

            size += term < (uint64_t)1 << 50 ? term / 2 : (uint64_t)1 << 50;
        }
        if (size >> 44 != 0) {
            continue;
        }
        factor = (int64_t)(((uint64_t)1 << 60) / size);
        for (size_t j = 0; j <= last; j++) {
            scaled[j] = qres_asr64(fit->terms[j][i] * factor, 60 - SCALED_BITS);
        }
        for (size_t j = 0; j < last; j++) {
            for (size_t k = j; k <= last; k++) {
                fit->sums[j][k] += scaled[j] * scaled[k];
            }
        }
    }
    for (size_t j = 0; j < last; j++) {
        for (size_t k = 0; k <= last; k++) {
            fit->normal[j][k] = soft_make(
                (k < j ? fit->sums[k][j] : fit->sums[j][k]) + (j == k) * 4096,
                0);
        }
    }
}

/* Gauss-Jordan elimination. Weight j ends up in normal[j][term_count]. */
static void solve_weights(struct regression *fit) {
    size_t last = fit->term_count;

    sum_products(fit);
    for (size_t j = 0; j < last; j++) {
        soft_float inverse =
            qres_soft_divide(soft_make(1, 0), fit->normal[j][j]);

        for (size_t k = j; k <= last; k++) {
            fit->normal[j][k] = soft_multiply(fit->normal[j][k], inverse);
        }
        for (size_t row = 0; row < last; row++) {
            soft_float factor = fit->normal[row][j];

            for (size_t k = j; row != j && k <= last; k++) {
                fit->normal[row][k] =
                    soft_subtract(fit->normal[row][k],
                                  soft_multiply(fit->normal[j][k], factor));
            }
        }
    }
}

static struct regression *begin_regression(struct passage *passage,
                                           size_t term_count) {
    struct regression *fit =
        SCRATCH_ARRAY(&passage->search->frame.scratch, struct regression, 1);
    size_t count = passage->sequence.count - FILTER_TAPS - 1;
    size_t most = count < 32768 ? PROBES_MAX / 2 : PROBES_MAX;

    most = count < 4096 ? most / 2 : most;
    fit->term_count = term_count;
    fit->count = count < most ? count : most;
    return fit;
}

/* The index of a probe, which has FILTER_TAPS differences before its own. */
static size_t probe_index(const struct passage *passage,
                          const struct regression *fit, size_t probe) {
    size_t count = passage->sequence.count - FILTER_TAPS - 1;

    return FILTER_TAPS + 1 +
           (count == fit->count ? probe : spread_index(probe, count));
}

static uint32_t weigh_probes(const struct passage *passage,
                             const struct regression *fit,
                             const int64_t *probes) {
    return qres_tokens_estimate(probes, fit->count, passage->sequence.count,
                                passage->search->frame.page_work);
}

/* ---- other columns ------------------------------------------------------- */

/* Sets a term to the differences of an operand, and returns their exponent. */
static int32_t load_operand(const struct passage *passage,
                            struct regression *fit, size_t term) {
    const struct sequence *sequence = &passage->sequence;
    const int64_t *cells = sequence->operands->cells[term];
    unsigned format = sequence->operands->formats[term];
    int32_t *exponents = (int32_t *)(void *)fit->residuals;
    int64_t *mantissas = fit->terms[term];
    int32_t sum = 0;
    int32_t used = 0;
    int32_t exponent;

    for (size_t i = 0; i < fit->count; i++) {
        const uint16_t *row = sequence->rows + probe_index(passage, fit, i);
        int64_t now = cells[row[0]];
        int64_t before = cells[row[-1]];
        soft_float change = soft_make(0, 0);

        if (now != before && !operand_is_null(format, now) &&
            !operand_is_null(format, before)) {
            change = soft_subtract(
                qres_number_value(format, number_from_cell(format, now)),
                qres_number_value(format, number_from_cell(format, before)));
            sum += change.mantissa != 0 ? change.exponent : 0;
            used++;
        }
        mantissas[i] = change.mantissa;
        exponents[i] = change.exponent;
    }
    /* As large as the differences that they predict. */
    exponent = (used != 0 ? sum / used : 0) + SOFT_BITS -
               (int32_t)qres_bit_length64(
                   usual_size(fit->terms[fit->term_count], fit->count));
    for (size_t i = 0; i < fit->count; i++) {
        mantissas[i] =
            exponents[i] > exponent
                ? INT64_MAX
                : soft_align((soft_float){mantissas[i], exponents[i]},
                             exponent);
    }
    return exponent;
}

/* Subtracts multiples of the columns whose changes resemble this one's. */
int qres_stage_columns(struct passage *passage) {
    enum { EXTRA_BITS = 8, WEIGHT_BITS = 13 };
    const struct sequence *sequence = &passage->sequence;
    size_t count = passage->search->input->plan.signal_count;
    struct regression *fit;
    struct formula *formula;

    if (count == 0 || sequence->count < FIT_COUNT_MIN ||
        !has_column_operands(passage->search, sequence)) {
        return 0;
    }
    if (sequence->format != NUMBER_INTEGER) {
        return qres_detect_sum(passage->search, sequence,
                               &passage->candidate) &&
               qres_passage_try(passage, qres_split_formula, LEAVES_FORMULA);
    }
    fit = begin_regression(passage, count < TERMS_MAX ? count : TERMS_MAX);
    formula = SCRATCH_ARRAY(&passage->search->frame.scratch, struct formula, 1);
    for (size_t i = 0; i < fit->count; i++) {
        const int64_t *at = sequence->values + probe_index(passage, fit, i);

        fit->terms[fit->term_count][i] =
            qres_int64(((uint64_t)at[0] - (uint64_t)at[-1]) << EXTRA_BITS);
    }
    memset(formula, 0, sizeof *formula);
    for (size_t j = 0; j < fit->term_count; j++) {
        formula->coefficients[j].exponent = load_operand(passage, fit, j);
    }
    solve_weights(fit);
    for (size_t j = 0; j < fit->term_count; j++) {
        soft_float weight = fit->normal[j][fit->term_count];
        int32_t dropped = SOFT_BITS - WEIGHT_BITS;
        int32_t exponent = weight.exponent + dropped - EXTRA_BITS -
                           formula->coefficients[j].exponent;

        /* A column with a weight below 1/16 is not worth decoding. */
        if (weight.exponent + SOFT_BITS > -4) {
            formula->coefficients[formula->term_count] = soft_make(
                soft_round((soft_float){weight.mantissa, -dropped}), exponent);
            formula->terms[formula->term_count++] =
                TERM(FACTOR(j + 1, FACTOR_VALUE), 0);
        }
    }
    passage->candidate.operands =
        qres_formula_store(formula, &passage->candidate.step);
    return passage->candidate.operands != 0 &&
           qres_passage_try(passage, qres_split_formula, LEAVES_MOST);
}

/* ---- earlier values ------------------------------------------------------ */

/* Replaces values by their differences. The first repeats the second. */
static void split_differences(struct passage *passage) {
    struct sequence *child = qres_passage_reuse(passage);
    int64_t *values = child->values;
    int64_t first = values[0];

    child->format = NUMBER_INTEGER;
    child->places = 0;
    qres_scan_subtract(values, child->count);
    values[0] = values[1];
    passage->candidate.step.parameters[0] = qres_sub64_wrap(first, values[0]);
}

/* Most steps of a clock or a counter are equal, and need no further stage. */
int qres_stage_clock(struct passage *passage) {
    enum { PROBES = 64, MISSES_END = 8 };
    const struct sequence *sample = passage->candidate.sample;
    const int64_t *values = sample->values;
    size_t equal = 0;

    for (size_t i = 0; i < PROBES && i - equal < MISSES_END; i++) {
        const int64_t *at = values + spread_index(i + 1, sample->count - 2);
        int64_t step = qres_sub64_wrap(at[1], at[0]);

        equal += step != 0 && step == qres_sub64_wrap(at[2], at[1]);
    }
    if (equal <= PROBES - MISSES_END) {
        return 0;
    }
    split_differences(passage);
    return 1;
}

static void split_filter(struct passage *passage, const int64_t *given) {
    const int64_t weights[FILTER_TAPS] = {given[0], given[1], given[2]};
    struct tree_step *step = &passage->candidate.step;
    struct sequence *child = qres_passage_reuse(passage);
    int64_t *values = child->values;
    uint64_t last[FILTER_TAPS] = {0};
    int64_t before = values[0];

    child->format = NUMBER_INTEGER;
    child->places = 0;
    step->kind = QRES_TRANSFORM_FILTER;
    step->parameters[0] = before;
    memcpy(step->parameters + 1, weights, sizeof weights);
    for (size_t i = 0, count = child->count; i < count; i++) {
        uint64_t difference = (uint64_t)values[i] - (uint64_t)before;

        before = values[i];
        values[i] =
            qres_int64(difference - (uint64_t)filter_predict(weights, last));
        for (size_t j = FILTER_TAPS - 1; j != 0; j--) {
            last[j] = last[j - 1];
        }
        last[0] = difference;
    }
}

static uint32_t weigh_filter(const struct passage *passage,
                             struct regression *fit, const int64_t *weights) {
    for (size_t i = 0; i < fit->count; i++) {
        uint64_t last[FILTER_TAPS];

        for (size_t j = 0; j < FILTER_TAPS; j++) {
            last[j] = (uint64_t)fit->terms[j][i];
        }
        fit->residuals[i] = qres_sub64_wrap(fit->terms[FILTER_TAPS][i],
                                            filter_predict(weights, last));
    }
    return weigh_probes(passage, fit, fit->residuals);
}

/*
 * Interpolated and computed values need the exact weights of a line, a parabola
 * or a cubic. Replaces `weights` if one beats them. Returns the fewest bits.
 */
static uint32_t try_polynomials(const struct passage *passage,
                                struct regression *fit, uint32_t least,
                                uint32_t of_steps, int64_t *weights) {
    enum { ONE = 1 << FILTER_BITS };
    static const int64_t polynomials[FILTER_TAPS][FILTER_TAPS] = {
        {ONE}, {2 * ONE, -ONE}, {3 * ONE, -3 * ONE, ONE}};
    uint32_t before = of_steps;

    for (unsigned i = 0; i < FILTER_TAPS; i++) {
        uint32_t bits =
            weigh_filter(passage, fit, polynomials[i]) + WEIGHT_PRICE * (i + 1);

        if (bits < least) {
            least = bits;
            memcpy(weights, polynomials[i], sizeof polynomials[i]);
        }
        if (bits + 2 * passage->sequence.count > before) {
            break;
        }
        before = bits;
    }
    return least;
}

/* A filter is slower than differences, so it must save 1/16 bit per value
 * against the `least` bits without it. Quiet values gain more from contexts. */
static int try_filter(struct passage *passage, struct regression *fit,
                      uint32_t of_steps, uint32_t least) {
    size_t count = passage->sequence.count;
    int64_t weights[FILTER_TAPS];
    uint32_t bits;

    if (count < FIT_COUNT_MIN || least <= count * 3 / 2) {
        return 0;
    }
    solve_weights(fit);
    for (size_t j = 0; j < FILTER_TAPS; j++) {
        soft_float weight = fit->normal[j][FILTER_TAPS];

        weight.exponent += FILTER_BITS;
        weights[j] = soft_round(weight);
    }
    bits = weigh_filter(passage, fit, weights) + WEIGHT_PRICE * FILTER_TAPS;
    if (weights[0] > SMOOTH_WEIGHT) {
        bits = try_polynomials(passage, fit, bits, of_steps, weights);
    }
    if (bits + count / 16 >= least) {
        return 0;
    }
    split_filter(passage, weights);
    return 1;
}

/* Chooses between the values, their differences and a filter. */
int qres_stage_predict(struct passage *passage) {
    struct regression *fit = begin_regression(passage, FILTER_TAPS);
    uint32_t of_values;
    uint32_t of_steps;

    for (size_t i = 0; i < fit->count; i++) {
        const int64_t *at =
            passage->sequence.values + probe_index(passage, fit, i);

        fit->residuals[i] = at[0];
        fit->terms[FILTER_TAPS][i] = qres_sub64_wrap(at[0], at[-1]);
        for (size_t j = 0; j < FILTER_TAPS; j++) {
            fit->terms[j][i] = qres_sub64_wrap(*(at - j - 1), *(at - j - 2));
        }
    }
    of_values = weigh_probes(passage, fit, fit->residuals);
    of_steps =
        weigh_probes(passage, fit, fit->terms[FILTER_TAPS]) + WEIGHT_PRICE;
    if (try_filter(passage, fit, of_steps,
                   of_values < of_steps ? of_values : of_steps)) {
        return 1;
    }
    if (of_values <= of_steps) {
        return 0;
    }
    split_differences(passage);
    return 1;
}
