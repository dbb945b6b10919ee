/*
 * unconverted.h: counts the cells that do not fit their column's type.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_UNCONVERTED_H
#define QRES_HOST_UNCONVERTED_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"

/* Part of each report. */
#define UNCONVERTED_OPTION "--column-types"

struct printer;
struct unconverted_column;

/* Zeroed: no cells. */
struct unconverted {
    struct unconverted_column *columns; /* [count], as chosen; or NULL */
    uint32_t count;
};

/*
 * Whether a cell that could not be converted is worth reporting. Markers for
 * null and repeated header rows are not. `index` is in printer->chosen.
 */
bool unconverted_is_notable(const struct printer *printer, uint32_t index,
                            struct qres_cell cell);
/* Counts one such cell. Returns 0 or QRES_E_MEMORY. */
int unconverted_add(struct unconverted *cells, const struct printer *printer,
                    uint32_t index, struct qres_cell cell, bool is_time);
/*
 * The same for a value that must not become null, unless the user declared the
 * type. Returns QRES_E_RANGE otherwise, and sets the printer's fault.
 */
int unconverted_add_declared(struct unconverted *cells,
                             const struct printer *printer, uint32_t index,
                             struct qres_cell cell);
/*
 * Sees a cell that is returned as text, and keeps the first one that makes a
 * column of numbers text. Returns 0 or QRES_E_MEMORY.
 */
int unconverted_add_text(struct unconverted *cells,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell);

/*
 * Moves the cells of column `index` of `from` to column `target` of `to`, which
 * has `count` columns. Returns 0 or QRES_E_MEMORY.
 */
int unconverted_move(struct unconverted *to, uint32_t count, uint32_t target,
                     struct unconverted *from, uint32_t index);

/*
 * Passes one sentence per column to `report`, and forgets the cells. `fate` is
 * what became of them, such as "read as null".
 */
void unconverted_report(struct unconverted *cells, const char *fate,
                        void (*report)(const void *context, const char *text),
                        const void *context);
void unconverted_free(struct unconverted *cells);

#endif
