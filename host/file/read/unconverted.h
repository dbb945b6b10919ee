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

/* Ends each report. The command and the bindings substitute their own. */
#define UNCONVERTED_REMEDY "; select the column with QRES_AS_TEXT to read them"

struct printer;
struct unconverted_column;

/* What a cell adds to the report each time that it occurs. */
enum cell_effect {
    CELL_EFFECT_NONE,
    CELL_EFFECT_LOST,  /* it counts as unconverted */
    CELL_EFFECT_TEXT,  /* a total before it is not in the last row */
    CELL_EFFECT_CLASS, /* plus an enum text_class: it also counts as that */
    CELL_EFFECT_VARIES = CELL_EFFECT_CLASS + 8 /* it must be added again */
};

/* Zeroed: no cells. */
struct unconverted {
    struct unconverted_column *columns; /* [count], as chosen; or NULL */
    uint32_t count;
    uint8_t effect; /* enum cell_effect of the cell that was added last */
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
 * Sees a cell that is returned as text, and reports its column if that was
 * probably not intended; see column_numbers.h. Returns 0 or QRES_E_MEMORY.
 */
int unconverted_add_text(struct unconverted *cells,
                         const struct printer *printer, uint32_t index,
                         struct qres_cell cell);
/*
 * Like adding earlier cells of the column again, but without examining them.
 * `repeats` has their numbers by effect, and is cleared. Returns how many cells
 * the next call may have in all, which is at least 1.
 */
uint64_t unconverted_repeat(struct unconverted *cells, uint32_t index,
                            uint32_t repeats[CELL_EFFECT_VARIES]);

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
