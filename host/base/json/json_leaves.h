/*
 * json_leaves.h: flattens a JSON object into the columns of a row.
 *
 * Module: base/json. A leaf is a member whose value is not an object with
 * members. Its column name is its path, joined by dots: {"a":{"b":1}} has the
 * column a.b. Arrays are leaves.
 */
#ifndef QRES_JSON_LEAVES_H
#define QRES_JSON_LEAVES_H

#include "json_token.h"

#define JSON_DEPTH_MAX 8 /* keys of a path; deeper objects are leaves */

struct json_leaves {
    /* The current leaf is path[depth], inside the members before it. */
    struct json_token_member path[JSON_DEPTH_MAX];
    struct json_scanner scanners[JSON_DEPTH_MAX];
    unsigned depth;
    unsigned depth_max;
};

/* With `depth_max` 1 every member of the object is a leaf. */
void json_leaves_begin(struct json_leaves *leaves, struct json_scanner object,
                       unsigned depth_max);

/* Advances to the next leaf; false after the last or at a syntax error. */
bool json_leaves_next(struct json_leaves *leaves);

/*
 * After the last leaf: whether the object was complete. If so, `rest` receives
 * what follows its closing brace.
 */
bool json_leaves_end(struct json_leaves *leaves, struct json_token *rest);

#endif
