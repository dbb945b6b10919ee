/*
 * base_json_private.h: declarations that only this module uses.
 *
 * Module: base/json. Other modules include base_json.h.
 */
#ifndef QRES_HOST_BASE_JSON_PRIVATE_H
#define QRES_HOST_BASE_JSON_PRIVATE_H

#include "base_json.h"

/* ==== JSON token (json_token.c) =========================================== */

/* Extends the last token to its whole value; false if that is incomplete. */
bool json_token_complete(struct json_scanner *scanner,
                         struct json_token *value);

/*
 * Reads the next member or element of a container that ends with `end`, up to
 * the first token of its value. After the last, the value is that end. Returns
 * NULL, or a description of what was expected instead of item->value.
 */
const char *json_token_item(struct json_scanner *scanner,
                            enum json_token_kind end, bool is_first,
                            struct json_token_member *item);

/* ==== JSON text (json_text.c) ============================================= */

/*
 * Escapes the character or invalid byte at `text` into at most 7 bytes of
 * `out`. Returns the number of bytes consumed.
 */
size_t json_escape_next(const uint8_t *text, size_t rest, char *out,
                        size_t *written);

#endif
