/*
 * json_leaves.h: flattens JSON into the columns of a row.
 *
 * Module: base/json. The name of a column is a path of keys and indices:
 * {"a":{"b":[1]}} has the column a.b, or a.b.0 if the caller enters the array.
 */
#ifndef QRES_JSON_LEAVES_H
#define QRES_JSON_LEAVES_H

#include "json_token.h"

#define JSON_DEPTH_MAX  8 /* keys of a path; deeper objects are leaves */
#define JSON_LEVELS_MAX (2 * JSON_DEPTH_MAX)
#define JSON_INDEX_SIZE 12

struct json_leaves {
    struct json_scanner scanner;
    /* The current item is path[depth], inside the items before it. */
    struct json_token_member path[JSON_LEVELS_MAX];
    unsigned counts[JSON_LEVELS_MAX]; /* of the items so far */
    unsigned arrays;                  /* bit n: path[n] is an element */
    unsigned depth;
    unsigned depth_max;
    const char *expected; /* instead of the current value; NULL: no error */
};

/*
 * Begins at the scanner's next value, an object. `depth_max` limits the paths
 * of json_leaves_next(). With 0, the caller checks the value in path[0], and
 * may step through an array too.
 */
void json_leaves_begin(struct json_leaves *leaves, struct json_scanner scanner,
                       unsigned depth_max);
/*
 * Advances to the first token of the next value; false after the last or at a
 * syntax error. The caller then enters the value, completes it, or both.
 */
bool json_leaves_step(struct json_leaves *leaves);
bool json_leaves_complete(struct json_leaves *leaves);
void json_leaves_enter(struct json_leaves *leaves);
/* Advances to the next complete value that is not an object with members. */
bool json_leaves_next(struct json_leaves *leaves);

/* The key of path[level] with its escapes, or its index written to `digits`. */
struct qres_cell json_leaves_key(const struct json_leaves *leaves,
                                 unsigned level, char digits[JSON_INDEX_SIZE]);
/* After a walk without error: the text that follows the last value. */
struct qres_cell json_leaves_rest(const struct json_leaves *leaves);
/* The elements after an opening bracket, up to most + 1; -1 if malformed. */
int json_count_elements(struct json_scanner scanner, int most);

#endif
