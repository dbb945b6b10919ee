/*
 * formula.c: evaluates sums of products of operands.
 *
 * Module: transform. Spec: spec/transforms.md 4.3.
 */
#include "sequence.h"

#include "scan_simd.h"

#include <string.h>

#define MEMO_BITS 12

#ifdef SCAN_SIMD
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
        sum = sum.mantissa != 0 ? soft_add(sum, product) : product;
    }
    return qres_number_nearest(sequence->format, sum);
}

/* ---- whole sequences ----------------------------------------------------- */

/* Adds predictions to the values of a sequence, or subtracts them. */
struct formula_pass {
    const struct formula *formula;
    const struct sequence *sequence;
    int64_t *out; /* the values themselves, if the sign is positive */
    void *work;
    int sign;
};

static inline void apply_prediction(const struct formula_pass *pass, size_t i,
                                    int64_t prediction) {
    pass->out[i] =
        qres_add64_wrap(pass->sequence->values[i],
                        soft_signed((uint64_t)prediction, pass->sign));
}

#ifdef SCAN_SIMD
const int64_t *qres_formula_tile(const struct formula *formula,
                                 const struct sequence *sequence, size_t first,
                                 void *work) {
    unsigned format = sequence->format;
    int64_t *sums = (int64_t *)work + -(uintptr_t)work % SIMD_SIZE / 8;

    if (first + FORMULA_TILE > sequence->count || format == NUMBER_FLOAT64 ||
        formula->term_count == 0 ||
        (formula->is_integral && format != NUMBER_INTEGER) ||
        !scan_has_floats() ||
        !tile_evaluate((void *)(sums + FORMULA_TILE), formula, sequence, first,
                       sums)) {
        return NULL;
    }
    /* Rounding twice is safe, as the ties of longer numbers are integers. */
    if (format != NUMBER_INTEGER && format <= NUMBER_DIGITS_MAX) {
        for (size_t i = 0; i < FORMULA_TILE; i++) {
            sums[i] = number_round_digits(format, sums[i]);
        }
    }
    return sums;
}

/* Applies predictions up to the first vector that has an undecided one. */
QRES_SIMD static size_t apply_decided(const struct formula_pass *pass,
                                      size_t first, const int64_t *sums) {
    const int64_t *values = pass->sequence->values + first;
    uint64_t mask = pass->sign < 0 ? UINT64_MAX : 0;
    int64_t *out = pass->out + first;
    size_t i = 0;

    for (; i < FORMULA_TILE &&
           !simd_any((simd_u32)((simd_i64)scan_load(sums + i) == UNDECIDED));
         i += SCAN_LANES) {
        simd_store(out + i, (simd_u32)(scan_load(values + i) +
                                       (scan_load(sums + i) ^ mask) - mask));
    }
    return i;
}

/* Stops if most rows are undecided. Returns the index of the next value. */
static size_t apply_by_tiles(const struct formula_pass *pass) {
    const struct formula *formula = pass->formula;
    const struct sequence *sequence = pass->sequence;
    int is_integral = formula->is_integral;
    size_t undecided = 0;
    int64_t before = 0;
    size_t i = 0;

    for (; undecided <= i / 2 + FORMULA_TILE; i += FORMULA_TILE) {
        const int64_t *sums =
            qres_formula_tile(formula, sequence, i, pass->work);

        if (sums == NULL) {
            break;
        }
        for (size_t j = is_integral ? 0 : apply_decided(pass, i, sums);
             j < FORMULA_TILE; j++) {
            if (sums[j] != UNDECIDED && qres_abs64(before) < INTEGRAL_MAX) {
                apply_prediction(pass, i + j, before + sums[j]);
            } else {
                apply_prediction(
                    pass, i + j,
                    qres_formula_predict(formula, sequence, i + j));
                undecided++;
            }
            before = is_integral ? sequence->values[i + j] : 0;
        }
    }
    return i;
}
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
static size_t apply_by_memo(const struct formula_pass *pass, size_t first) {
    const struct formula *formula = pass->formula;
    const struct sequence *sequence = pass->sequence;
    const int64_t *cells = operand_cells(sequence, find_sole_operand(formula));
    unsigned bits = qres_bit_length64(sequence->count - first);
    struct memo {
        int64_t cell;
        int64_t prediction;
    } *memos = pass->work;

    _Static_assert(sizeof *memos << MEMO_BITS <= FORMULA_WORK_SIZE,
                   "work size");
    if (cells == NULL || first == sequence->count) {
        return first;
    }
    bits = bits < MEMO_BITS ? bits : MEMO_BITS;
    memos[0].cell = cells[sequence->rows[0]];
    memos[0].prediction = qres_formula_predict(formula, sequence, 0);
    for (size_t i = 1; i >> bits == 0; i++) {
        memos[i] = memos[0];
    }
    for (size_t i = first; i < sequence->count; i++) {
        int64_t cell = cells[sequence->rows[i]];
        struct memo *memo =
            &memos[(uint64_t)hash_value((uint64_t)cell) >> (32 - bits)];

        if (memo->cell != cell) {
            memo->cell = cell;
            memo->prediction = qres_formula_predict(formula, sequence, i);
        }
        apply_prediction(pass, i, memo->prediction);
    }
    return sequence->count;
}
#else
#define apply_by_memo(pass, first) (first)
#endif

static void apply_formula(const struct formula_pass *pass) {
    for (size_t i = apply_by_memo(pass, SCAN_VECTORS(apply_by_tiles(pass)));
         i < pass->sequence->count; i++) {
        apply_prediction(
            pass, i, qres_formula_predict(pass->formula, pass->sequence, i));
    }
}

void qres_formula_restore(const struct formula *formula,
                          const struct sequence *sequence, void *work) {
    apply_formula(
        &(struct formula_pass){formula, sequence, sequence->values, work, 1});
}

void qres_formula_subtract(const struct formula *formula,
                           const struct sequence *sequence, void *work,
                           int64_t *corrections) {
    apply_formula(
        &(struct formula_pass){formula, sequence, corrections, work, -1});
}
