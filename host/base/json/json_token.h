/*
 * json_token.h: the JSON tokeniser, which returns spans of its input.
 *
 * Module: base/json. Nothing is copied or allocated. The tokeniser finds where
 * values begin and end; it does not validate literals, so the NaN and +5 that
 * devices print are values too.
 */
#ifndef QRES_JSON_TOKEN_H
#define QRES_JSON_TOKEN_H

#include <stdbool.h>

#include "buffer.h"

enum json_token_kind {
    JSON_TOKEN_LITERAL, /* a number, true, null or any other bare word */
    JSON_TOKEN_END,     /* of the input; also a truncated string or container */
    JSON_TOKEN_STRING,  /* with its quotes and escapes */
    JSON_TOKEN_OBJECT,
    JSON_TOKEN_OBJECT_END,
    JSON_TOKEN_ARRAY,
    JSON_TOKEN_ARRAY_END,
    JSON_TOKEN_COLON,
    JSON_TOKEN_COMMA
};

struct json_token {
    enum json_token_kind kind;
    struct qres_cell span;
};

enum json_syntax {
    JSON_STRICT,
    JSON_TRAILING_COMMAS,
    JSON_LENIENT /* members may also lack a value or a comma */
};

/* The input also ends at a NUL byte, so a C string may have size SIZE_MAX. */
struct json_scanner {
    struct qres_cell input;
    size_t at; /* offset after the last token */
    enum json_syntax syntax;
};

/* Whether the first tokens of a text start with the bytes of `tokens`. */
bool json_begins(struct qres_cell text, const char *tokens);

/* Returns the next token, skipping white space. */
struct json_token json_token_next(struct json_scanner *scanner);

/*
 * Returns the next value. The span of an object or array includes its contents.
 * The kind is JSON_TOKEN_END if no complete value follows.
 */
struct json_token json_token_value(struct json_scanner *scanner);

/* Extends the last token to its whole value; false if that is incomplete. */
bool json_token_complete(struct json_scanner *scanner,
                         struct json_token *value);

/* The four spans are adjacent and together cover the scanned bytes. */
struct json_token_member {
    struct qres_cell before; /* "{" or "," with the white space around it */
    struct qres_cell key;    /* with its quotes */
    struct qres_cell colon;  /* with the white space around it */
    struct json_token value;
};

/*
 * Reads the next member or element of a container that ends with `end`, up to
 * the first token of its value. After the last, the value is that end. Returns
 * NULL, or a description of what was expected instead of item->value.
 */
const char *json_token_item(struct json_scanner *scanner,
                            enum json_token_kind end, bool is_first,
                            struct json_token_member *item);

/*
 * Reads the next member of the object that the input begins with. Returns
 * false, without advancing, after the last member or at a syntax error; the
 * next token tells which.
 */
bool json_token_member(struct json_scanner *scanner,
                       struct json_token_member *member);

/*
 * Decodes the escapes of a string into UTF-8 and returns the decoded size.
 *
 *   body  in   the bytes between the quotes
 *   out   out  [body.size]  may be body.text itself
 *
 * An unpaired surrogate becomes U+FFFD. An invalid escape is copied unchanged.
 */
size_t json_token_unescape(struct qres_cell body, uint8_t *out);

#endif
