/*
 * internal/effort.h: the settings of the encoder's searches.
 *
 * Module: codec. Spec: spec/transforms.md 7 (informative).
 *
 * A setting named `share` is a divisor: 32 stands for 1/32.
 */
#ifndef QRES_INTERNAL_EFFORT_H
#define QRES_INTERNAL_EFFORT_H

#include "qres/codec.h"

enum effort_kind {
    EFFORT_BEST,
    EFFORT_EDGE,     /* levels fast, edge and quick */
    EFFORT_ARRAY,    /* level archive, without side data */
    EFFORT_RECORDER, /* level archive, for tables that favour speed */
    EFFORT_TABLE,    /* level archive, for other tables */
    EFFORT_LARGE,    /* replaces EFFORT_TABLE where reading time matters */
    EFFORT_COUNT
};

struct effort {
    uint16_t large_kind; /* the settings for a large table; 0: the same */

    /* Pages. */
    uint16_t lanes_rows_min; /* shorter pages use the coders of level edge */
    uint16_t quick_share; /* that a slower coder must save; 0: no quick pages */

    /* Relations between columns. */
    uint16_t key_share;      /* of the rows that are sampled for keys */
    uint16_t reach_rows;     /* per column of a formula's reach; 0: no limit */
    uint16_t strong_share;   /* saved by one that precedes linear predictors */
    uint16_t relation_share; /* of its column that any relation must save */
    uint16_t predictor_max;  /* linear predictors of a column */
    uint16_t predicted_cost_min; /* Q8 bits per row of a column with any */
    uint16_t predictor_share;    /* saved per page that one reads; 0: any */
    uint16_t uses_contexts;      /* which only symbol leaves read */

    /* The steps of a transformed page. */
    uint16_t budget;        /* values that may be split, per row */
    uint16_t reserve_share; /* of the budget, kept for alternatives; 0: none */
    uint16_t step_share;    /* that a step must be estimated to save */
    uint16_t page_share;    /* that the page must save */
    uint16_t match_share;   /* of the values that must start a repeat */
    uint16_t match_bits;    /* that a match must replace */
    uint16_t small_share;   /* of the mean page: smaller ones are left alone */
    uint16_t leaf_rows_min; /* shorter leaves use Rice codes */
    uint16_t is_thorough;   /* as in struct qres_transform_input */
    uint16_t screens;       /* a sample must show structure first */
};

extern const struct effort qres_efforts[EFFORT_COUNT];

/* The settings that the flags of the public interface select. */
static inline const struct effort *effort_from_flags(int is_thorough,
                                                     int is_brief) {
    return &qres_efforts[is_thorough ? EFFORT_BEST
                         : is_brief  ? EFFORT_RECORDER
                                     : EFFORT_EDGE];
}

/* Like qres_page_encode. */
QRES_MUST_CHECK int qres_page_encode_with(const struct qres_page_input *input,
                                          const struct effort *effort,
                                          void *work, uint8_t *page,
                                          size_t size,
                                          struct qres_page_summary *summary);

#endif
