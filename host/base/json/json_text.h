/*
 * json_text.h: texts as JSON spells them.
 *
 * Host room: io.
 */
#ifndef QRES_JSON_TEXT_H
#define QRES_JSON_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/*
 * Text with quotes, escaped, into `out`; returns its size, at most
 * JSON_QUOTE_BOUND.
 */
#define JSON_QUOTE_BOUND(size) (6 * (size) + 2)
size_t json_quote(const uint8_t *text, size_t size, char *out);
/* The same to a file. */
void json_write_text(FILE *out, const void *text, size_t size);
/* Whether the text is a number as JSON spells them. */
int json_is_number(const uint8_t *text, size_t size);

#endif
