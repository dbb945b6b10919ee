/*
 * internal/transform_search.h: the searches of qres/transform.h with settings.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#ifndef QRES_INTERNAL_TRANSFORM_SEARCH_H
#define QRES_INTERNAL_TRANSFORM_SEARCH_H

#include "internal/effort.h"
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

#endif
