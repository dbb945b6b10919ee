/*
 * internal/transform_search.h: the searches of qres/transform.h with settings.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_INTERNAL_TRANSFORM_SEARCH_H
#define QRES_INTERNAL_TRANSFORM_SEARCH_H

#include "internal/page_choice.h"
#include "qres/transform.h"

/* Like qres_transform_relate. is_text [column_count] marks the columns that may
 * not refer to float or decimal columns; NULL: none. */
void qres_transform_relate_with(const struct qres_transform_table *table,
                                const struct effort *effort,
                                const uint8_t *is_text, void *work);

/* Like qres_transform_encode_priced. */
QRES_MUST_CHECK int
qres_transform_encode_with(const struct qres_transform_input *input,
                           const struct effort *effort, uint32_t price,
                           uint8_t *page, size_t size, size_t *written);

#define STEP_TREE_SIZE 510

/* The steps, parameters and leaf methods that a search chose for a page. */
struct step_tree {
    uint16_t size; /* 0: there is none */
    uint8_t bytes[STEP_TREE_SIZE];
};

/*
 * Like qres_transform_encode_with. If `tree` is empty, it searches, and stores
 * the tree of the page that it returns. Otherwise it applies that tree, which
 * must come from a column with the same type and references, and searches only
 * the sequences that its steps do not fit. Without a `tree`, it only searches.
 */
QRES_MUST_CHECK int
qres_transform_encode_tree(const struct qres_transform_input *input,
                           const struct effort *effort, struct step_tree *tree,
                           struct qres_writer *out);

#endif
