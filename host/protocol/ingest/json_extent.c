/*
 * json_extent.c: follows the structure of a JSON object, line by line.
 *
 * Module: protocol/ingest.
 */
#include "json_extent.h"

#include "cell_form.h"
#include "json_token.h"

#define DEPTH_MAX 64

static bool add_token(struct json_extent *extent, enum json_token_kind kind) {
    bool in_array = (extent->arrays & 1) != 0;
    unsigned at = extent->next;

    switch (kind) {
    case JSON_TOKEN_OBJECT:
    case JSON_TOKEN_ARRAY:
        extent->arrays = extent->arrays << 1 | (kind == JSON_TOKEN_ARRAY);
        extent->next = kind == JSON_TOKEN_ARRAY ? JSON_AT_VALUE : JSON_AT_KEY;
        return at == JSON_AT_VALUE && ++extent->depth <= DEPTH_MAX;
    case JSON_TOKEN_OBJECT_END:
    case JSON_TOKEN_ARRAY_END:
        extent->arrays >>= 1;
        extent->next = JSON_AT_COMMA;
        return in_array == (kind == JSON_TOKEN_ARRAY_END) &&
               extent->depth-- != 0;
    case JSON_TOKEN_COLON:
        extent->next = JSON_AT_VALUE;
        return at == JSON_AT_COLON;
    case JSON_TOKEN_COMMA:
        extent->next = in_array ? JSON_AT_VALUE : JSON_AT_KEY;
        return at == JSON_AT_COMMA;
    case JSON_TOKEN_LITERAL:
    case JSON_TOKEN_STRING:
    case JSON_TOKEN_END:
    default:
        extent->next = at == JSON_AT_KEY ? JSON_AT_COLON : JSON_AT_COMMA;
        return at == JSON_AT_VALUE ||
               (at == JSON_AT_KEY && kind == JSON_TOKEN_STRING);
    }
}

enum json_extent_state json_extent_add(struct json_extent *extent,
                                       struct qres_cell line) {
    struct json_scanner scanner = {.input = line};

    for (;;) {
        struct qres_cell rest = {line.text + scanner.at,
                                 line.size - scanner.at};
        enum json_token_kind kind = json_token_next(&scanner).kind;

        if (kind == JSON_TOKEN_END) {
            if (!qres_cell_is_blank(rest)) { /* an unterminated string */
                return JSON_BROKEN;
            }
            return extent->depth != 0 ? JSON_OPEN : JSON_CLOSED;
        }
        if (!add_token(extent, kind)) {
            return JSON_BROKEN;
        }
    }
}

bool json_extent_is_fragment(struct qres_cell line) {
    struct json_scanner scanner = {.input = line};
    enum json_token_kind first = json_token_next(&scanner).kind;

    return first == JSON_TOKEN_OBJECT_END || first == JSON_TOKEN_ARRAY_END ||
           (first == JSON_TOKEN_STRING && line.text[0] != '"' &&
            json_token_next(&scanner).kind == JSON_TOKEN_COLON);
}
