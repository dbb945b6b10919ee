/*
 * pattern_encoder.h: splits strings into patterns and series of numbers.
 *
 * Module: text/shape. Spec: spec/table.md 4.4.
 */
#ifndef QRES_PATTERN_ENCODER_H
#define QRES_PATTERN_ENCODER_H

#include "text_coder.h"

#define QRES_SERIES_GAIN_MIN 32 /* bytes that justify format 1.3 */

/*
 * Like qres_text_pack, but appends a pattern page if `forms` allows it and it
 * is smaller. A quick writer does not compare the two.
 * Returns 0 or QRES_E_MEMORY.
 */
int qres_strings_pack(const struct qres_cell *cells, size_t count,
                      struct qres_text_forms *forms, struct qres_buffer *out);

/*
 * Replaces the bytes of `out` after `from` with `candidate`, which requires
 * format 1.3, if that saves enough.
 */
void qres_text_forms_offer(struct qres_text_forms *forms,
                           const struct qres_buffer *candidate, size_t from,
                           struct qres_buffer *out);

#endif
