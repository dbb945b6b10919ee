/*
 * parts.h: joins the rows of several sources into one table.
 *
 * Module: recorder/source. The stream `home` has the columns of its parts
 * `home/north` and `home/south`, as north.temp and south.temp. A row waits
 * until the other parts have passed its time, or for two seconds.
 */
#ifndef QRESD_PARTS_H
#define QRESD_PARTS_H

#include "source.h"

/*
 * Makes `source` the first part of `table`, whose type is parts_source. Neither
 * is open yet, and `name` outlives both. Returns 0 or QRES_E_MEMORY.
 */
int parts_add(struct source *table, struct source *source, const char *name);
/* `part` may be NULL. */
void parts_free(struct part *part);
const char *parts_name(const struct part *part);

/* Queues a row of the part. Returns 0 or QRES_E_MEMORY. */
int parts_put(struct part *part, struct qres_cell head, struct qres_cell row);
/* The part has read a line that fits no table. */
void parts_count_text(struct part *part);
/* Joins the queued rows of this part and all others without further waiting. */
void parts_join_all(const struct part *part);

/* Bytes at the end of the part's input that are in no row of the table yet. */
uint64_t parts_waiting(const struct part *part);
/* Lines of text among those bytes. */
uint64_t parts_texts(const struct part *part);
/* Rows of a file of the table, from `first` on, with a value of the part. */
uint64_t parts_count(const struct part *part, const char *path, uint64_t first,
                     struct fault *fault);

#endif
