/*
 * cell_text.h: trims, splits and quotes text.
 *
 * Module: base/collections.
 */
#ifndef QRES_CELL_TEXT_H
#define QRES_CELL_TEXT_H

#include "buffer.h"

/* Without the bytes of `leading` at its start, and of `trailing` at its end. */
struct qres_cell qres_cell_trim(struct qres_cell cell, const char *leading,
                                const char *trailing);
/* Without a leading UTF-8 byte order mark. */
struct qres_cell qres_line_unmarked(struct qres_cell line);
/* The line at *at without LF or CRLF; advances *at. Empty at the end. */
struct qres_cell qres_text_next_line(struct qres_cell text, size_t *at);
/* Copies up to `size` bytes from *used on, which advances; returns how many. */
size_t qres_buffer_drain(const struct qres_buffer *buffer, size_t *used,
                         uint8_t *out, size_t size);
/* Appends the text in quotes, with its own quotes doubled. QRES_E_MEMORY. */
int qres_cell_put_quoted(struct qres_buffer *out, struct qres_cell text);
/* Decodes %XX in place, except %00. In a query, '+' becomes a space. */
void qres_percent_decode(char *text, bool is_query);

#endif
