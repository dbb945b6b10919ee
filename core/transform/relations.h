/*
 * relations.h: the search for relations between the columns of a row group.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_RELATIONS_H
#define QRES_RELATIONS_H

#include "step_search.h"

/* Columns are related within blocks of this many. */
#define BLOCK_COLUMNS (2 * QRES_LINK_COLUMNS)

/* A column keeps its best relations of each kind. */
enum relation_kind {
    RELATION_FORMULA,
    RELATION_OTHER_FORMULA,
    RELATION_INTEGRAL,
    RELATION_KEY,
    RELATION_OTHER_KEY,
    RELATION_KEY_PAIR,
    RELATION_CHANGES, /* the columns change in the same rows */
    RELATION_OTHER_CHANGES,
    RELATION_COUNT
};

struct relation {
    int32_t gain;       /* Q8 bits per row; 0: there is no such relation */
    uint8_t sources[2]; /* columns of the block; equal if there is one */
    uint16_t terms[2];  /* in which the sources are operands 1 and 2 */
};

struct related_column {
    struct relation relations[RELATION_COUNT];
    const int64_t *cells;
    struct qres_column *column;
    struct qres_transform_plan *plan;
    int32_t cost;   /* Q8 bits per row without relations */
    uint16_t index; /* in the schema */
    uint16_t predictors[QRES_REFERENCES_MAX]; /* from qres_columns_link */
    uint8_t predictor_count;
    uint8_t depth; /* of references, with only the predictors */
};

/* The numeric columns of a block that are not constant. */
struct column_block {
    struct related_column columns[BLOCK_COLUMNS];
    struct scratch scratch;
    uint32_t row_count;
    unsigned count;
    const struct effort *effort;
};

#define KEY_COLUMNS_MAX 4

/* The columns that together name a series. */
struct key_columns {
    uint16_t of[KEY_COLUMNS_MAX];
    uint16_t count;
};

/* The one key of a row group, and what a sample shows of each column. */
struct shared_key {
    const int32_t *costs;    /* [columns] as in related_column */
    const uint8_t *is_keyed; /* [columns] it gains from the key's order */
    const struct key_columns *columns;
};

/* Also sets the costs of the columns, which the search for formulas uses. */
void qres_relate_keys(struct column_block *block);
void qres_relate_formulas(struct column_block *block);

/* Like qres_transform_relate_with. With a `key`, no other keys are sought. */
void qres_relate_by_key(const struct qres_transform_table *table,
                        const struct effort *effort, const uint8_t *is_text,
                        const struct shared_key *key, struct scratch scratch);

#endif
