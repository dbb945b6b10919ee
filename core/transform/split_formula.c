/*
 * split_formula.c: predicts a column by a formula of other columns.
 *
 * Module: transform. Spec: spec/transforms.md 4.3.
 */
#include "step_search.h"

#include <string.h>

static int fit_terms(struct step_search *search, const uint16_t *terms,
                     size_t count, struct candidate *candidate) {
    struct formula *formula =
        SCRATCH_ARRAY(&search->frame.scratch, struct formula, 1);
    const struct sequence *sample = candidate->sample;

    memset(formula, 0, sizeof *formula);
    formula->is_integral = (uint8_t)candidate->step.parameters[0];
    formula->term_count = 1;
    for (size_t i = 0;
         i < count && terms[i] != 0 && qres_term_is_valid(terms[i], sample);
         i++) {
        formula->terms[formula->term_count++] = terms[i];
    }
    if (!sample->is_main || formula->term_count == 1 ||
        qres_formula_fit(search->frame.scratch, formula, sample) <= 0) {
        return 0;
    }
    candidate->operands = qres_formula_store(formula, &candidate->step);
    return 1;
}

int qres_detect_formula(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    const struct qres_transform_plan *plan = &search->input->plan;

    (void)sequence;
    candidate->step.parameters[0] = plan->is_integral;
    return fit_terms(search, plan->terms,
                     sizeof plan->terms / sizeof *plan->terms, candidate);
}

/* An adaptive filter approximates a sum of columns; a formula can be exact. */
int qres_detect_sum(struct step_search *search, const struct sequence *sequence,
                    struct candidate *candidate) {
    static const uint16_t terms[QRES_REFERENCES_MAX] = {1, 2, 3, 4, 5, 6};

    (void)sequence;
    return fit_terms(search, terms, search->input->plan.signal_count,
                     candidate);
}

void qres_split_formula(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    struct formula *formula =
        SCRATCH_ARRAY(&search->frame.scratch, struct formula, 1);
    int64_t *corrections =
        qres_child_add(search, candidate, sequence, sequence->count, 0)->values;
    int error = qres_formula_parse(formula, &candidate->step, sequence);

    QRES_ASSERT(error == QRES_OK);
    (void)error;
    qres_formula_subtract(formula, sequence, search->frame.page_work,
                          corrections);
}
