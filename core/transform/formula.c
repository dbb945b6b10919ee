/*
 * formula.c: evaluates sums of products of operands.
 *
 * Module: transform. Spec: spec/transforms.md 4.3.
 */
#include "sequence.h"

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
