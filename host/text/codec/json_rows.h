/*
 * json_rows.h: finds the cells of a JSON object that is a malformed row.
 *
 * Module: text/codec. Spec: spec/table.md 8.6. An object with a new key, or
 * with an order or spacing that the rewrite record lacks, is stored verbatim.
 * Readers still return the members that are columns.
 */
#ifndef QRES_JSON_ROWS_H
#define QRES_JSON_ROWS_H

#include "row_reader.h"

#define QRES_JSON_ESCAPE 0x1b /* in the verbatim lines of an array */

/* Appends the text of an array's verbatim line with its escapes decoded. */
QRES_MUST_CHECK int qres_json_line_unescape(struct qres_cell line,
                                            struct qres_buffer *out);
/* Turns a value into its cell in place, as rows have it; returns its size. */
size_t qres_json_to_cell(uint8_t *value, size_t size);
/* The number of leading bytes that are white space or commas. */
size_t qres_json_lead_size(struct qres_cell text);

/*
 * Finds the cells of a malformed row.
 *
 *   text   out  replaced by the text that the spans refer to
 *   spans  out  [dialect->columns]  empty for an absent member
 *
 * Returns QRES_E_RANGE unless the dialect has a json_depth and the row is one
 * complete object. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_row_cut(const struct qres_dialect *dialect,
                                      struct qres_cell row,
                                      struct qres_buffer *text,
                                      struct qres_span *spans);

#endif
