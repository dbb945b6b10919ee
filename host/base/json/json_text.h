/*
 * json_text.h: texts as JSON spells them.
 *
 * Module: base/json.
 */
#ifndef QRES_JSON_TEXT_H
#define QRES_JSON_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "buffer.h"

/*
 * Escapes the character or invalid byte at `text` into at most 7 bytes of
 * `out`. Returns the number of bytes consumed.
 */
size_t json_escape_next(const uint8_t *text, size_t rest, char *out,
                        size_t *written);
/*
 * Text with quotes, escaped, into `out`; returns its size, at most
 * JSON_QUOTE_BOUND.
 */
#define JSON_QUOTE_BOUND(size) (6 * (size) + 2)
size_t json_quote(const uint8_t *text, size_t size, char *out);
/* Appends the same. Returns 0 or QRES_E_MEMORY. */
int json_put_quoted(struct qres_buffer *out, struct qres_cell text);
/* Whether the text is a number as JSON spells them. */
int json_is_number(const uint8_t *text, size_t size);

#endif
