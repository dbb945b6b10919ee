/*
 * unique_names.h: makes names distinct, for fields, JSON keys and labels.
 *
 * Module: base/io. A repeated name hides a column in JSON, NumPy refuses it,
 * and Prometheus drops a series whose labels repeat those of another.
 */
#ifndef QRES_HOST_UNIQUE_NAMES_H
#define QRES_HOST_UNIQUE_NAMES_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"

/* Each rule is released. The examples number "s", "t", "a", "a". */
enum unique_rule {
    /* "a", "a_2": the second of that name. Fields of qres-files.h. */
    UNIQUE_BY_OCCURRENCE,
    /* "a", "a_3": the index from 0. Labels and JSON of the recorder. */
    UNIQUE_BY_INDEX,
    /* "a_2", "a_3": the same for the first too. JSON Lines and NumPy. */
    UNIQUE_ALL_BY_INDEX
};

/*
 * Appends a suffix to the names that repeat. While the result is taken, an
 * occurrence counts on and an index gets underscores. Returns 0 or
 * QRES_E_MEMORY.
 *
 *   names  in, out  [count]  not terminated
 */
int unique_names_number(struct qres_buffer *names, size_t count,
                        enum unique_rule rule);

/* A list of UTF-8 names; zeroed is empty. */
ARRAY_STRUCT(unique_names, struct qres_buffer);

/*
 * Appends a name; one that is not UTF-8 is decoded as Windows-1252. Both
 * functions return false if memory runs out.
 */
bool unique_names_add(struct unique_names *list, const void *text, size_t size);
/* Call after the last name: applies UNIQUE_BY_INDEX. */
bool unique_names_finish(struct unique_names *list);
void unique_names_free(struct unique_names *list);

#endif
