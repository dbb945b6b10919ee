/*
 * tick.h: what several names said at a time, as one row.
 *
 * Module: protocol/ingest. The first value of "north" is the column north,
 * others are north.2 and so on. A name that is new makes the table wider.
 */
#ifndef QRES_INGEST_TICK_H
#define QRES_INGEST_TICK_H

#include "name_table.h"
#include "table.h"

#define TICK_COLUMNS_MOST 1000 /* a sender may be wild */

/* Zeroed is a start. */
struct tick {
    struct name_table names;           /* as in CSV */
    ARRAY(struct qres_buffer) columns; /* the cells of the row */
    bool has_cells;
    struct qres_buffer time; /* of the row */
};

/* Whether the row has anything yet, be it only a time. */
bool tick_is_begun(const struct tick *tick);
/* "north.2", between quotes if the name is; the first is "north". */
int tick_number_name(struct qres_buffer *out, struct qres_cell name,
                     size_t number);
/* Whether the table has a column of this name. */
bool tick_knows(const struct tick *tick, struct qres_cell name);
/* Sets the cell of a column, which is added if necessary. Both are CSV. */
int tick_put(struct tick *tick, struct qres_cell name, struct qres_cell value);
/* Columns of former rows below "time,north,south"; those without names not. */
int tick_know(struct tick *tick, struct qres_cell head);
/* Writes the row and the names above it, and begins another one. */
int tick_end(struct tick *tick, struct qres_buffer *head,
             struct qres_buffer *row);
/* Leaves it empty. */
void tick_free(struct tick *tick);

#endif
