/*
 * internal/pipeline.h: pages that pass through one fixed series of steps.
 *
 * Module: transform. Spec: spec/pipeline.md.
 */
#ifndef QRES_INTERNAL_PIPELINE_H
#define QRES_INTERNAL_PIPELINE_H

#include "internal/effort.h"
#include "qres/transform.h"

/* The rows of a row group in the order of a key. Its pages share it, so that
 * they are sorted once. One thread uses it at a time. */
struct key_order {
    uint16_t *rows;   /* [count] sorted */
    uint16_t *places; /* [count] of each row in `rows` */
    uint32_t key;     /* names its columns; set to 0 for a new row group */
};

#define KEY_ORDER_SIZE(rows) ((size_t)(rows)*2 * sizeof(uint16_t))

/* An order of up to `rows` rows, in KEY_ORDER_SIZE(rows) bytes. */
static inline struct key_order key_order_at(void *memory, size_t rows) {
    struct key_order order = {(uint16_t *)memory, (uint16_t *)memory + rows, 0};

    return order;
}

/* Like qres_transform_decode; `order` may be NULL. */
QRES_MUST_CHECK QRES_API int
qres_transform_decode_ordered(const struct qres_page_output *output,
                              const struct qres_transform_context *context,
                              struct key_order *order, const uint8_t *page,
                              size_t size);

/*
 * Replaces the references and plans of all columns by those that a sample
 * shows: one key for the row group, linear predictors and formulas. `is_text`
 * is as for qres_transform_relate_with. context->work has
 * QRES_TRANSFORM_ENCODE_SIZE(row_count) bytes, and context->page_work half of
 * QRES_DIRECT_WORK_SIZE.
 */
void qres_pipeline_relate(const struct qres_transform_table *table,
                          const struct effort *effort, const uint8_t *is_text,
                          const struct qres_transform_context *context);

/* Appends the pipeline page of a column. `order` may be NULL if its plan has
 * no key. QRES_E_SPACE: it does not fit. */
QRES_MUST_CHECK int
qres_pipeline_encode(const struct qres_transform_input *input,
                     const struct effort *effort, struct key_order *order,
                     struct qres_writer *out);

/* Estimates how many cells differ from their predecessors. */
size_t qres_pipeline_changes(const int64_t *cells, size_t count);

#endif
