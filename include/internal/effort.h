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
    EFFORT_EDGE, /* levels fast and edge */
    EFFORT_QUICK,
    EFFORT_ARRAY, /* level archive, without side data */
    EFFORT_BRIEF, /* level archive, for lone pages and sequences */
    EFFORT_TABLE, /* level archive, for tables */
    EFFORT_STANDARD,
    EFFORT_COUNT
};

struct effort {
    /* Pages. */
    uint8_t is_brief;        /* as in struct qres_page_input */
    uint16_t lanes_rows_min; /* shorter pages use the coders of level edge */
    uint8_t quick_share; /* that a slower coder must save; 0: no quick pages */

    /* Relations between columns. */
    uint8_t
        doubts_segments;    /* links ignore them, and a sample must show them */
    uint8_t key_share;      /* of the rows, sampled for a column's own key */
    uint16_t reach_rows;    /* per column of a formula's reach; 0: no limit */
    uint8_t strong_share;   /* saved by one that precedes linear predictors */
    uint8_t relation_share; /* of its column that any relation must save */
    uint8_t predictor_max;  /* linear predictors of a column */
    uint8_t predicted_cost_min; /* Q8 bits per row of a column with any */
    uint8_t uses_contexts;      /* which only symbol leaves read */

    /* The steps of a transformed page. */
    uint8_t search_bits;   /* per value: costlier pipeline pages get a search */
    uint8_t budget;        /* values that may be split, per row */
    uint8_t reserve_share; /* of the budget, kept for alternatives; 0: none */
    uint8_t step_share;    /* that a step must be estimated to save */
    uint8_t hope_share;    /* of an estimate, that further steps may save */
    uint8_t page_share;    /* that the page must save */
    uint16_t match_share;  /* of the values that must start a repeat */
    uint8_t match_bits;    /* that a match must replace */
    uint16_t leaf_rows_min;  /* shorter leaves use Rice codes */
    uint8_t tiny_size;       /* bytes: smaller short leaves are range pages */
    uint16_t range_rows_end; /* longer leaves are not range pages */
    uint8_t range_bits_max;  /* per value of a longer range leaf; 0: any */
    uint8_t grid_bits_min;   /* per value that may lie on a grid */
    uint8_t rises_per_fall;  /* of a sequence that is worth differencing */
    uint8_t uses_symbols;    /* 0: no symbol leaves, and one coder per leaf */
    uint8_t regroups;        /* idle values and dictionaries of floats */
    uint8_t folds;           /* dictionaries in order of frequency */
    uint8_t prefers_ranks;   /* over grids, in columns with a dictionary */
    uint8_t trusts_samples;  /* detectors skip passes over all values */
    uint8_t prunes;          /* steps that are unlikely to pay for their time */
    uint8_t is_thorough;     /* as in struct qres_transform_input */
    uint8_t screens;         /* a sample must show structure first */

    /* Text, which the host parses. */
    uint16_t unsampled_rows;  /* shapes of more come from a sample; 0: never */
    uint16_t long_run_rows;   /* from which the runs of that sample double */
    uint8_t run_length;       /* of each of those runs */
    uint8_t trusts_shapes;    /* a shape that fits most cells is kept */
    uint8_t trusts_parser;    /* parsed cells are not printed for comparison */
    uint8_t parses_apart;     /* columns do not depend on each other's forms */
    uint8_t prefers_patterns; /* the context model is the last resort */
    uint8_t pattern_uses_min; /* rarer patterns get no series */
    uint16_t join_rows;       /* sampled to join fields; 0: no joining */
    uint16_t raw_text_max;    /* bytes of strings that are not compressed */
    uint8_t samples_model;    /* large patterns must beat the context model */
};

extern const struct effort qres_efforts[EFFORT_COUNT];

/* The settings for a table at a level. */
QRES_API const struct effort *qres_effort_from_level(unsigned level);

/* The settings that the flags of the public interface select. */
static inline const struct effort *effort_from_flags(int is_thorough,
                                                     int is_brief) {
    return &qres_efforts[is_thorough ? EFFORT_BEST
                         : is_brief  ? EFFORT_BRIEF
                                     : EFFORT_EDGE];
}

/* Like qres_page_encode. */
QRES_MUST_CHECK int qres_page_encode_with(const struct qres_page_input *input,
                                          const struct effort *effort,
                                          void *work, uint8_t *page,
                                          size_t size,
                                          struct qres_page_summary *summary);

/* Like qres_page_signal, but only for the choice of references. */
QRES_MUST_CHECK int qres_page_signal_with(const struct qres_page_input *input,
                                          const struct effort *effort,
                                          void *work, int16_t *signal);

#endif
