/*
 * internal/encoder_borrow.h: encodes cells in the caller's memory.
 *
 * Module: file. Spec: spec/format.md 3.
 */
#ifndef QRES_INTERNAL_ENCODER_BORROW_H
#define QRES_INTERNAL_ENCODER_BORROW_H

#include "qres/file.h"

/*
 * Replaces qres_encoder_cells for a column, in this and all later row groups.
 * cells [count] are only read, and must stay until the commit's output has been
 * pulled. An encoder that gathers several row groups copies them.
 */
QRES_API void qres_encoder_borrow(struct qres_encoder *encoder, uint32_t column,
                                  int64_t *cells, uint32_t count);

/*
 * States whether the cells of a column are indices into a dictionary of text.
 * Queries select and group by such columns, so the search for relations gives
 * them no references to float or decimal columns, which decode slowly.
 */
QRES_API void qres_encoder_mark_text(struct qres_encoder *encoder,
                                     uint32_t column, int is_text);

#endif
