/*
 * formula_fit.c: finds the coefficients of a formula by robust least squares.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * Modified Gram-Schmidt keeps the precision that normal equations would lose on
 * large, slowly changing values such as timestamps.
 */
#include "step_search.h"

#include <string.h>

#define FIT_ROWS_MAX     48
#define FIT_PASSES       4
#define OUTLIER_OCTAVES  3 /* above the median magnitude */
#define LEVERAGE_OCTAVES 5
#define SINGULAR_BITS    100 /* lost from a term's squared norm */

struct fit {
    soft_float columns[FORMULA_TERMS_MAX + 1][FIT_ROWS_MAX]; /* terms, target */
    soft_float upper[FORMULA_TERMS_MAX][FORMULA_TERMS_MAX + 1];
    struct formula trial;
    const struct sequence *sample;
    uint16_t indexes[FIT_ROWS_MAX]; /* of the sample; the inliers are first */
    int32_t octaves[FIT_ROWS_MAX];
    unsigned inlier_count;
    unsigned row_count;
};

static void load_columns(struct fit *fit, const struct formula *formula) {
    const struct sequence *sample = fit->sample;

    for (unsigned row = 0; row < fit->inlier_count; row++) {
        soft_float *target = &fit->columns[formula->term_count][row];
        size_t index = fit->indexes[row];

        for (unsigned i = 0; i < formula->term_count; i++) {
            fit->columns[i][row] = soft_make(1, 0);
            qres_formula_scale(&fit->columns[i][row], formula->terms[i], sample,
                               index);
        }
        *target = qres_number_value(sample->format, sample->values[index]);
        if (formula->is_integral) {
            *target = soft_subtract(
                *target,
                qres_number_value(sample->format, sample->values[index - 1]));
        }
    }
}

static soft_float dot(const struct fit *fit, unsigned a, unsigned b) {
    soft_float sum = soft_make(0, 0);

    for (unsigned row = 0; row < fit->inlier_count; row++) {
        sum = soft_add(
            sum, soft_multiply(fit->columns[a][row], fit->columns[b][row]));
    }
    return sum;
}

static void subtract_multiple(soft_float *from, const soft_float *values,
                              const soft_float *factor, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        from[i] = soft_subtract(from[i], soft_multiply(values[i], *factor));
    }
}

/* Leaves the residuals in the target column. */
static void solve(struct fit *fit, struct formula *formula) {
    unsigned count = formula->term_count;

    load_columns(fit, formula);
    for (unsigned i = 0; i < count; i++) {
        fit->octaves[i] = 2 * fit->columns[i][0].exponent + SOFT_BITS;
    }
    for (unsigned i = 0; i < count; i++) {
        soft_float norm = dot(fit, i, i);

        if (norm.exponent < fit->octaves[i] - SINGULAR_BITS) {
            norm = soft_make(0, 0);
        }
        for (unsigned j = i + 1; j <= count; j++) {
            fit->upper[i][j] = qres_soft_divide(dot(fit, i, j), norm);
            subtract_multiple(fit->columns[j], fit->columns[i],
                              &fit->upper[i][j], fit->inlier_count);
        }
    }
    for (unsigned i = count; i-- != 0;) {
        formula->coefficients[i] = fit->upper[i][count];
        for (unsigned j = i + 1; j < count; j++) {
            subtract_multiple(&formula->coefficients[i],
                              &formula->coefficients[j], &fit->upper[i][j], 1);
        }
    }
}

/* Excludes rows where a column is far above its median; returns 0 if none. */
static int drop_outliers(struct fit *fit, unsigned column, int32_t octaves) {
    const soft_float *values = fit->columns[column];
    unsigned count = fit->inlier_count;
    int32_t limit;

    for (unsigned i = 0; i < count; i++) {
        unsigned at = i;

        for (; at != 0 && fit->octaves[at - 1] > values[i].exponent; at--) {
            fit->octaves[at] = fit->octaves[at - 1];
        }
        fit->octaves[at] = values[i].exponent;
    }
    limit = fit->octaves[count / 2] + octaves;
    for (unsigned i = count; i-- != 0 && limit > SOFT_ZERO_EXPONENT / 2;) {
        if (values[i].exponent >= limit) {
            uint16_t index = fit->indexes[i];

            fit->indexes[i] = fit->indexes[--fit->inlier_count];
            fit->indexes[fit->inlier_count] = index;
        }
    }
    return fit->inlier_count != count;
}

/* Stops once the bits exceed `limit`. */
static uint32_t weigh_formula(const struct fit *fit,
                              const struct formula *formula, uint32_t limit) {
    uint32_t bits = 0;

    for (unsigned row = 0; row < fit->row_count && bits <= limit; row++) {
        size_t index = fit->indexes[row];

        bits +=
            difference_bits(fit->sample->values[index],
                            qres_formula_predict(formula, fit->sample, index));
    }
    return bits;
}

static int keep_if_better(const struct fit *fit, struct formula *formula,
                          uint32_t *least) {
    uint32_t limit = *least + *least / 128;
    uint32_t bits = weigh_formula(fit, &fit->trial, limit);

    if (bits <= limit) {
        *least = bits;
        *formula = fit->trial;
    }
    return bits <= limit;
}

/* Exact relations have no constant and round coefficients. */
static uint32_t simplify(struct fit *fit, struct formula *formula,
                         uint32_t least) {
    static const uint8_t precisions[] = {10, 24, 40};
    struct formula *trial = &fit->trial;

    *trial = *formula;
    trial->terms[0] = trial->terms[--trial->term_count];
    solve(fit, trial);
    (void)keep_if_better(fit, formula, &least);
    for (unsigned p = 0; p < sizeof precisions; p++) {
        int32_t dropped = SOFT_BITS - precisions[p];

        *trial = *formula;
        for (unsigned i = 0; i < trial->term_count; i++) {
            soft_float *c = &trial->coefficients[i];

            *c = soft_make(soft_round((soft_float){c->mantissa, -dropped}),
                           c->exponent + dropped);
        }
        if (keep_if_better(fit, formula, &least)) {
            break;
        }
    }
    return least;
}

int32_t qres_formula_fit(struct scratch scratch, struct formula *formula,
                         const struct sequence *sample) {
    struct fit *fit = SCRATCH_ARRAY(&scratch, struct fit, 1);
    const int64_t *values = sample->values;
    int32_t bits = 0;
    uint32_t limit;
    uint32_t least;

    QRES_ASSERT(formula->term_count > 1 && formula->terms[0] == 0);
    fit->sample = sample;
    fit->row_count = 0;
    for (size_t i = 1; i < sample->count && fit->row_count < FIT_ROWS_MAX;
         i++) {
        if (i % WINDOW_SIZE != 0 && values[i] != values[i - 1]) {
            bits += (int32_t)difference_bits(values[i], values[i - 1]);
            fit->indexes[fit->row_count++] = (uint16_t)i;
            i += (sample->count - 1) / FIT_ROWS_MAX;
        }
    }
    if (fit->row_count < 3u * formula->term_count) {
        return 0;
    }
    fit->inlier_count = fit->row_count;
    for (unsigned i = formula->term_count - 1u;
         formula->is_integral && i <= formula->term_count; i++) {
        load_columns(fit, formula);
        (void)drop_outliers(fit, i, LEVERAGE_OCTAVES);
    }
    solve(fit, formula);
    for (unsigned pass = 1;
         pass < FIT_PASSES &&
         drop_outliers(fit, formula->term_count, OUTLIER_OCTAVES);
         pass++) {
        solve(fit, formula);
    }
    limit = (uint32_t)(bits + bits / 16); /* simplifying rarely gains more */
    least = weigh_formula(fit, formula, limit);
    return least > limit ? 0
                         : (bits - (int32_t)simplify(fit, formula, least)) *
                               256 / (int32_t)fit->row_count;
}

unsigned qres_formula_store(const struct formula *formula,
                            struct tree_step *step) {
    int64_t *fields = step->parameters + 1;
    unsigned operands = 0;

    for (unsigned i = 0; i < formula->term_count; i++) {
        soft_float c = formula->coefficients[i];
        unsigned term = formula->terms[i];

        if (qres_abs64(c.exponent) > COEFFICIENT_EXPONENT_MAX - SOFT_BITS) {
            continue;
        }
        for (; c.mantissa % 2 == 0; c.mantissa /= 2) {
            c.exponent++;
        }
        *fields++ = term;
        *fields++ = c.mantissa;
        *fields++ = c.exponent;
        operands |= 1u << (term & 7) | 1u << (term >> FACTOR_BITS & 7);
    }
    return operands >> 1;
}
