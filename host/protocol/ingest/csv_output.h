/*
 * csv_output.h: writes cells of the comma-separated rows that are recorded.
 *
 * Module: protocol/ingest. Functions append to `out` and return 0 or
 * QRES_E_MEMORY.
 */
#ifndef QRES_LINES_CSV_OUTPUT_H
#define QRES_LINES_CSV_OUTPUT_H

#include <stdbool.h>

#include "buffer.h"

/* Text that needs no quotes. */
int csv_output_plain(struct qres_buffer *out, const char *text);
/* A cell that is CSV already. */
int csv_output_raw(struct qres_buffer *out, struct qres_cell cell);
/* Adds a cell to a row with one of these functions, after a comma if needed. */
int csv_output_next(struct qres_buffer *out, bool is_first,
                    int (*put)(struct qres_buffer *, struct qres_cell),
                    struct qres_cell cell);
/* A string, in quotes if it needs them. */
int csv_output_string(struct qres_buffer *out, struct qres_cell string);
/* The same, but a cell that is already quoted stays as it is. */
int csv_output_cell(struct qres_buffer *out, struct qres_cell cell);
/* A cell with spaces for its line breaks, as the header is a single line. */
int csv_output_name(struct qres_buffer *out, struct qres_cell name);
/* A cell with a point for its decimal comma. */
int csv_output_number(struct qres_buffer *out, struct qres_cell cell);
/* Whether commas in the numbers of a row are decimal marks. */
bool csv_output_has_decimal_commas(struct qres_cell row, uint8_t separator);

/* Whether a string without quotes could be read as a number or null. */
bool csv_output_is_ambiguous(struct qres_cell string);
/* A quoted number without its quotes; any other cell as it is. */
struct qres_cell csv_output_bare_number(struct qres_cell cell);

/* From an offset on, line breaks become spaces. */
void csv_output_replace_breaks(struct qres_buffer *text, size_t from);
/* NUL bytes become '?': a write-ahead log ends at the first one. */
void csv_output_replace_nul(struct qres_buffer *text, size_t from);

#endif
