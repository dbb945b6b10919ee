/*
 * parts.h: sources that tick together are columns of one table.
 *
 * Program: qresd. The stream `home` has the columns of its parts `home/north`
 * and `home/south`, as north.temp and south.temp. A row waits until the other
 * parts have passed its time, or two seconds.
 */
#ifndef QRESD_PARTS_H
#define QRESD_PARTS_H

#include "source.h"

/* What a part puts, as lines_put. */
int parts_put(void *context, bool is_text, struct qres_cell head,
              struct qres_cell row);
/* Once a second, after the parts have read. */
void parts_tick(struct source *table, uv_loop_t *loop);
/* Reads on while there is more, and joins what came. */
void parts_read(struct source *table);
/* Puts all rows that wait, whoever may still speak. */
void parts_end_rows(struct source *table);
/* Bytes of lines at the end that no row of the table stands for yet. */
uint64_t parts_waiting(const struct source *part);
/* Lines kept as text behind where that begins. */
uint64_t parts_texts(const struct source *part);
/* Rows of the table since `first` in which a part says something. */
uint64_t parts_count(const struct source *part, const char *path,
                     uint64_t first, struct fault *fault);

#endif
