/*
 * json_extent.h: finds where a JSON object of several lines ends.
 *
 * Module: protocol/ingest. It checks enough of the grammar to notice that an
 * object was truncated and something else has begun.
 */
#ifndef QRES_JSON_EXTENT_H
#define QRES_JSON_EXTENT_H

#include <stdbool.h>

#include "buffer.h"

enum json_extent_state { JSON_BROKEN, JSON_OPEN, JSON_CLOSED };

/* Zeroed before the opening brace. */
struct json_extent {
    uint64_t arrays; /* a bit for each open container, the innermost lowest */
    unsigned depth;
    enum { JSON_AT_VALUE, JSON_AT_KEY, JSON_AT_COLON, JSON_AT_COMMA } next;
};

/* Takes the next line. */
enum json_extent_state json_extent_add(struct json_extent *extent,
                                       struct qres_cell line);
/* Whether a line can only be the inside or end of such an object. */
bool json_extent_is_fragment(struct qres_cell line);

#endif
