/*
 * json_member.h: members of an object that stands in one line.
 *
 * Room: host/table, inner header. Spec: spec/table.md 8.2.
 */
#ifndef QRES_JSON_MEMBER_H
#define QRES_JSON_MEMBER_H

#include <stdbool.h>

#include "buffer.h"

/* What stands between members; behind these gaps of a rewrite come the keys. */
enum qres_json_mark { MARK_OPEN, MARK_COLON, MARK_COMMA, MARK_CLOSE };

struct qres_member {
    struct qres_cell before; /* what stands before the key */
    struct qres_cell key;    /* with its quotes */
    struct qres_cell colon;
    struct qres_cell value;
};

/*
 * The next member, from behind the last or the start of the line on. False at
 * the end of the object, with what is left in `before`, or where it is none.
 */
bool qres_json_member(struct qres_cell line, size_t *at,
                      struct qres_member *member);
bool qres_json_same(struct qres_cell a, struct qres_cell b);

#endif
