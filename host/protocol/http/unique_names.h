/*
 * unique_names.h: names as distinct UTF-8 strings, for labels and JSON.
 *
 * Host room: api. Prometheus rejects a whole scrape for one label that is not
 * UTF-8, and drops a series whose labels repeat those of another.
 */
#ifndef UNIQUE_NAMES_H
#define UNIQUE_NAMES_H

#include "table.h"

/* Zeroed is empty. */
struct unique_names {
    struct qres_buffer *names; /* [count] */
    size_t count;
};

/*
 * Appends a name; one that is not UTF-8 is decoded as Windows-1252. Both
 * functions return false if memory runs out.
 */
bool unique_names_add(struct unique_names *list, const void *text, size_t size);

/*
 * Call after the last name. A name that repeats an earlier one gets its index
 * as a suffix: "temp", "temp_1". Underscores follow while that name is taken.
 */
bool unique_names_finish(struct unique_names *list);

void unique_names_free(struct unique_names *list);

#endif
