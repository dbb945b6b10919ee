/*
 * formula.c: evaluates sums of products of operands.
 *
 * Module: transform. Spec: spec/transforms.md 4.3.
 */
#include "sequence.h"

#include "qres/simd.h"

#include <string.h>

#define MEMO_BITS 12

#if defined(QRES_SIMD) && !defined(QRES_SMALL)
#include "formula_simd.h"
#endif

int qres_term_is_valid(int64_t term, const struct sequence *sequence) {
    if ((uint64_t)term >> 2 * FACTOR_BITS != 0) {
        return 0;
    }
    while (operand_cells(sequence, term & 7) != NULL) {
        term = qres_asr64(term, FACTOR_BITS);
    }
    return term == 0;
}

int qres_formula_parse(struct formula *formula, const struct tree_step *step,
                       const struct sequence *sequence) {
    formula->term_count = 0;
    formula->is_integral =
        step->kind == QRES_TRANSFORM_FORMULA && step->parameters[0] != 0;
    for (size_t i = 0; i < FORMULA_TERMS_MAX; i++) {
        const int64_t *fields = step->parameters + 1 + 3 * i;

        if (fields[1] == 0) {
            break;
        }
        if (!qres_term_is_valid(fields[0], sequence) ||
            qres_abs64(fields[2]) > COEFFICIENT_EXPONENT_MAX) {
            return QRES_E_DATA;
        }
        formula->terms[i] = (uint16_t)fields[0];
        formula->coefficients[i] = soft_make(fields[1], (int32_t)fields[2]);
        formula->term_count++;
    }
    return QRES_OK;
}

static soft_float operand_value(const struct sequence *sequence,
                                unsigned number, size_t index) {
    unsigned format = sequence->operands->formats[number - 1];
    int64_t cell = sequence->operands->cells[number - 1][sequence->rows[index]];

    return qres_number_value(format, operand_is_null(format, cell)
                                         ? 0
                                         : number_from_cell(format, cell));
}

void qres_formula_scale(soft_float *product, unsigned term,
                        const struct sequence *sequence, size_t index) {
    for (; term != 0; term >>= FACTOR_BITS) {
        unsigned view = term >> 3 & 3;
        soft_float factor = operand_value(sequence, term & 7, index);

        if (view >= FACTOR_DIFFERENCE) {
            soft_float before =
                operand_value(sequence, term & 7, index - (index != 0));

            before.mantissa *= view == FACTOR_DIFFERENCE ? -1 : 1;
            factor = soft_add(factor, before);
        }
        *product = view == FACTOR_RECIPROCAL
                       ? qres_soft_divide(*product, factor)
                       : soft_multiply(*product, factor);
    }
}

int64_t qres_formula_predict(const struct formula *formula,
                             const struct sequence *sequence, size_t index) {
    soft_float sum = {0, SOFT_ZERO_EXPONENT};

    if (formula->is_integral && index != 0) {
        sum = qres_number_value(sequence->format, sequence->values[index - 1]);
    }
    for (unsigned i = 0; i < formula->term_count; i++) {
        soft_float product = formula->coefficients[i];

        qres_formula_scale(&product, formula->terms[i], sequence, index);
        sum = soft_add(sum, product);
    }
    return qres_number_nearest(sequence->format, sum);
}

/* ---- whole sequences ----------------------------------------------------- */

/* The following two return the number of values that they restored. */
#if defined(QRES_SIMD) && !defined(QRES_SMALL)
static size_t restore_by_tiles(const struct formula *formula,
                               const struct sequence *sequence, void *work) {
    int64_t *sums = work;
    struct formula_tile *tile = (void *)(sums + FORMULA_TILE);
    int64_t *values = sequence->values;
    int is_integral = formula->is_integral;
    int64_t before = 0;
    size_t i = 0;

    if (sequence->format != NUMBER_INTEGER || !simd_is_available() ||
        !simd_rounds_to_nearest()) {
        return 0;
    }
    while (i + FORMULA_TILE <= sequence->count &&
           tile_evaluate(tile, formula, sequence, i, sums)) {
        for (size_t j = 0; j < FORMULA_TILE; j++, i++) {
            values[i] = qres_add64_wrap(
                values[i],
                sums[j] != UNDECIDED && qres_abs64(before) < INTEGRAL_MAX
                    ? before + sums[j]
                    : qres_formula_predict(formula, sequence, i));
            before = is_integral ? values[i] : 0;
        }
    }
    return i;
}
#else
#define restore_by_tiles(formula, sequence, work) 0
#endif

#ifndef QRES_SMALL
/* The operand whose current cell alone determines a prediction, or 0. */
static unsigned find_sole_operand(const struct formula *formula) {
    unsigned number = 0;

    for (unsigned i = 0; i < formula->term_count; i++) {
        for (unsigned term = formula->terms[i]; term != 0;
             term >>= FACTOR_BITS) {
            if ((term >> 3 & 3) >= FACTOR_DIFFERENCE ||
                (number != 0 && number != (term & 7))) {
                return 0;
            }
            number = term & 7;
        }
    }
    return formula->is_integral ? 0 : number;
}

/* A sensor repeats its readings, so most predictions of a grid recur. */
static size_t restore_by_memo(const struct formula *formula,
                              const struct sequence *sequence, void *work) {
    const int64_t *cells = operand_cells(sequence, find_sole_operand(formula));
    unsigned bits = qres_bit_length64(sequence->count);
    struct memo {
        int64_t cell;
        int64_t prediction;
    } *memos = work;

    _Static_assert(sizeof *memos << MEMO_BITS <= QRES_DIRECT_WORK_SIZE,
                   "work size");
    if (cells == NULL) {
        return 0;
    }
    bits = bits < MEMO_BITS ? bits : MEMO_BITS;
    memos[0].cell = cells[sequence->rows[0]];
    memos[0].prediction = qres_formula_predict(formula, sequence, 0);
    for (size_t i = 1; i >> bits == 0; i++) {
        memos[i] = memos[0];
    }
    for (size_t i = 0; i < sequence->count; i++) {
        int64_t cell = cells[sequence->rows[i]];
        struct memo *memo =
            &memos[(uint64_t)hash_value((uint64_t)cell) >> (32 - bits)];

        if (memo->cell != cell) {
            memo->cell = cell;
            memo->prediction = qres_formula_predict(formula, sequence, i);
        }
        sequence->values[i] =
            qres_add64_wrap(sequence->values[i], memo->prediction);
    }
    return sequence->count;
}
#else
#define restore_by_memo(formula, sequence, work) ((void)(work), 0)
#endif

void qres_formula_restore(const struct formula *formula,
                          const struct sequence *sequence, void *work) {
    size_t i = restore_by_tiles(formula, sequence, work);

    if (i == 0) {
        i = restore_by_memo(formula, sequence, work);
    }
    for (; i < sequence->count; i++) {
        sequence->values[i] = qres_add64_wrap(
            sequence->values[i], qres_formula_predict(formula, sequence, i));
    }
}
