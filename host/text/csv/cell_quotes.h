/*
 * cell_quotes.h: removes the quoting of a CSV cell.
 *
 * Module: text/csv.
 */
#ifndef QRES_CELL_QUOTES_H
#define QRES_CELL_QUOTES_H

#include "buffer.h"

/* Unlike qres_row_is_quoted, this accepts undoubled quotes inside the cell. */
static inline bool cell_has_quotes(struct qres_cell cell) {
    return cell.size >= 2 && cell.text[0] == '"' &&
           cell.text[cell.size - 1] == '"';
}

/* A cell in quotes is written to `out`, which may be its own text. */
static inline struct qres_cell cell_unquote(struct qres_cell cell,
                                            uint8_t *out) {
    size_t size = 0;

    if (!cell_has_quotes(cell)) {
        return cell;
    }
    for (size_t i = 1; i + 1 < cell.size; i++) {
        out[size++] = cell.text[i];
        i += cell.text[i] == '"' && cell.text[i + 1] == '"';
    }
    return (struct qres_cell){out, size};
}

/* The result may point into `room`. Returns 0 or QRES_E_MEMORY. */
static inline int cell_unquote_into(struct qres_cell *cell,
                                    struct qres_buffer *room) {
    if (cell_has_quotes(*cell)) {
        room->size = 0;
        if (qres_buffer_put(room, NULL, cell->size) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        *cell = cell_unquote(*cell, room->data);
    }
    return QRES_OK;
}

#endif
