/*
 * pipeline_stages.h: the interface between the pipeline and its stages.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#ifndef QRES_PIPELINE_STAGES_H
#define QRES_PIPELINE_STAGES_H

#include "step_search.h"

/* The shares of a sequence's bits that a step may leave, in Q8. A step that is
 * slow, or that would hide a better one, must save more. */
#define LEAVES_MOST       248
#define LEAVES_GRID       240
#define LEAVES_FORMULA    224
#define LEAVES_PARTITION  208
#define LEAVES_REMAINDERS 171
#define LEAVES_EXACT      32

/* A sequence on its way through the stages. */
struct passage {
    struct step_search *search;
    struct sequence sequence;   /* a stage may overwrite its values */
    struct candidate candidate; /* has a sample of the sequence */
    uint32_t bits;              /* its estimate; 0: not known yet */
};

/* Returns 1 if a stage applies, and then sets the candidate's parameters and
 * children. Otherwise it leaves the values unchanged. */
typedef int pipeline_stage(struct passage *passage);

/* pipeline_repeats.c */
pipeline_stage qres_stage_more_keys, qres_stage_outliers, qres_stage_period,
    qres_stage_nulls, qres_stage_usual, qres_stage_runs, qres_stage_held,
    qres_stage_matches, qres_stage_dictionary, qres_stage_peaks;

/* pipeline_numbers.c */
pipeline_stage qres_stage_decimal, qres_stage_near_decimal, qres_stage_divisor,
    qres_stage_remainders, qres_stage_narrow, qres_stage_grid,
    qres_stage_exact_formula, qres_stage_formula, qres_stage_wrap;

/* pipeline_predict.c */
pipeline_stage qres_stage_clock, qres_stage_columns, qres_stage_predict;

/* Estimates the bits of the sequence, with the best simple predictor. */
uint32_t qres_passage_bits(struct passage *passage);

/* Splits the sample, and the sequence if that leaves at most a share of its
 * bits. Returns whether it did. */
int qres_passage_try(struct passage *passage, transform_split *split,
                     unsigned share_q8);

/* Adds a child that takes over the memory of the sequence. */
struct sequence *qres_passage_reuse(struct passage *passage);

/* Adds a child whose values do not correspond to rows. */
struct sequence *qres_passage_list(struct passage *passage, size_t count);

#endif
