/*
 * pipeline.h: the interface between the pipeline and its stages.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 */
#ifndef QRES_PIPELINE_H
#define QRES_PIPELINE_H

#include "step_search.h"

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

/* pipeline_stages.c */
pipeline_stage qres_stage_key, qres_stage_period, qres_stage_nulls,
    qres_stage_usual, qres_stage_runs, qres_stage_held,
    qres_stage_decimal, qres_stage_divisor,
    qres_stage_dictionary, qres_stage_peaks, qres_stage_narrow, qres_stage_grid,
    qres_stage_formula, qres_stage_exact_formula, qres_stage_remainders, qres_stage_near_decimal, qres_stage_wrap, qres_stage_matches;

/* pipeline_predict.c */
pipeline_stage qres_stage_clock, qres_stage_columns, qres_stage_predict;

/* Estimates the bits of the sequence, with the best simple predictor. */
uint32_t qres_passage_bits(struct passage *passage);

/* Splits the sample, and the sequence if that saves 1 / `share` of its bits. */
int qres_passage_try(struct passage *passage, transform_split *split,
                     unsigned share);

/* Adds a child that takes over the memory of the sequence. */
struct sequence *qres_passage_reuse(struct passage *passage);

#endif
