/*
 * rewrite_nested.h: decides whether inner JSON objects become columns.
 *
 * Module: text/table. Spec: spec/table.md 8.3. A flat rewrite accepts any inner
 * object as one cell, whereas a nested one has to know all inner keys. So the
 * nested one is chosen only if it covers every line that the flat one covers.
 */
#ifndef QRES_REWRITE_NESTED_H
#define QRES_REWRITE_NESTED_H

#include "rewrite.h"

struct qres_json_nesting {
    struct qres_rewrite *flat;
    struct qres_rewrite nested;
    bool is_possible; /* false: further text changes nothing */
    bool skips_line;  /* the current line is too long to be a row */
    bool is_repeated;
    uint32_t revisions;
    struct qres_buffer sample; /* the lines that the keys are taken from */
    struct qres_buffer rest;   /* an incomplete line */
    struct qres_json_layout layout;
    struct qres_buffer cells;
    struct qres_buffer joined;
};

/* `flat` was detected in `start`, the first bytes of the text. */
QRES_MUST_CHECK int qres_json_nesting_begin(struct qres_json_nesting *nesting,
                                            struct qres_rewrite *flat,
                                            struct qres_cell start);
/* Checks the text, from its first byte on, and adds keys that appear late. */
QRES_MUST_CHECK int qres_json_nesting_put(struct qres_json_nesting *nesting,
                                          struct qres_cell text);
/* Ends the last line of the text. */
QRES_MUST_CHECK int
qres_json_nesting_end_line(struct qres_json_nesting *nesting);
/*
 * Whether the text has to be put once more: new keys can change the order and
 * spacing that earlier lines relied on. The second pass adds no keys.
 */
bool qres_json_nesting_repeat(struct qres_json_nesting *nesting);
/*
 * Replaces the flat rewrite if the nested one covered all complete lines, and
 * frees `nesting`. Call it after errors too.
 */
void qres_json_nesting_end(struct qres_json_nesting *nesting);

#endif
