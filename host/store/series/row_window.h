/*
 * row_window.h: orders the rows of a cursor across keys, in bounded memory.
 *
 * Module: store/series. A window keeps the rows with the lowest positions that
 * fit. The next window decodes the others again, so no temporary file is
 * written to the gateway's flash.
 */
#ifndef QRES_ROW_WINDOW_H
#define QRES_ROW_WINDOW_H

#include "row_set.h"
#include "series_cursor.h"

struct row_window {
    struct row_set *set;
    bool is_by_revision;       /* otherwise a position is a time */
    struct ns_range positions; /* the end is lowered until the rows fit */
    size_t size_max;           /* bytes; rows at one position may exceed it */
};

/* Adds the selected rows at the window's positions. */
int row_window_read(struct row_window *window,
                    struct series_selection selection, struct fault *fault);
/* Call it after adding rows to the set directly. */
void row_window_shrink(struct row_window *window);
/* Sorts by position, and then by sequence. */
void row_window_sort(const struct row_window *window);

#endif
