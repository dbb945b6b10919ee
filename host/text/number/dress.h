/*
 * dress.h: what stands round the digits of a number.
 *
 * Module: text/number. Spec: spec/table.md 3.4.
 *
 *   -1234.5  ->  -1,234.5  ->  "  -1,234.5"  ->  with affixes and quotes
 *    bare         marks          padded
 */
#ifndef QRES_DRESS_H
#define QRES_DRESS_H

#include "table.h"

/* Marks of thousands that are more than one byte in UTF-8. */
enum qres_dress_mark {
    QRES_MARK_SPACE = 1,  /* U+00A0, no-break space */
    QRES_MARK_NARROW = 2, /* U+202F, narrow no-break space */
    QRES_MARK_QUOTE = 3   /* U+2019, as in Switzerland */
};
#define QRES_MARK_SIZE 4

#define QRES_DRESS_WIDTH_MAX 64
#define QRES_PRINT_MAX       40 /* digits */

bool qres_dress_is_plain(const struct qres_dress *dress);
/* The bytes of a mark, as a string. */
void qres_dress_mark_text(uint8_t mark, char text[QRES_MARK_SIZE]);
/*
 * Takes everything round the number off, affixes too. What is left is in the
 * cell itself or in `room`. False, if the shape would dress it another way.
 */
bool qres_dress_off(const struct qres_shape *shape, struct qres_cell *cell,
                    uint8_t room[QRES_SHAPE_CELL_MAX]);
/* Puts it on again; returns the size, or 0 if that is above the limit. */
size_t qres_dress_on(const struct qres_shape *shape, const uint8_t *bare,
                     size_t size, uint8_t out[QRES_SHAPE_CELL_MAX]);

/* Counts over the numbers among the cells of a column. */
#define QRES_DRESS_MARKS 7 /* that may part thousands */
struct qres_dress_looks {
    uint32_t cells;
    uint32_t quoted;
    uint32_t before;   /* with spaces before the number */
    uint32_t behind;   /* or behind it */
    uint32_t zeros;    /* with a zero before other digits */
    uint32_t negative; /* of these, with a minus */
    uint32_t points;   /* the last mark is a point */
    uint32_t commas;
    uint32_t mark[QRES_DRESS_MARKS + 1];
    uint32_t sizes[QRES_DRESS_WIDTH_MAX + 1]; /* of padded cells */
};
void qres_dress_look(struct qres_dress_looks *looks,
                     const struct qres_cell *cells, size_t count);
/*
 * Ways in which such numbers may be dressed, affixes as those of `probe`;
 * returns how many. None if nothing but affixes is there.
 */
#define QRES_DRESS_FRAMES 6
size_t qres_dress_guess(struct qres_cell probe,
                        const struct qres_dress_looks *looks,
                        struct qres_shape frames[QRES_DRESS_FRAMES]);

/* A float as printf spells it, with more digits than name it. */
int qres_print_read(const struct qres_shape *shape, struct qres_cell cell,
                    uint64_t *bits);
size_t qres_print_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t out[QRES_SHAPE_CELL_MAX]);

/* The formats of printf that may have given a text of many digits. */
#define QRES_PRINT_GUESSES 4
size_t qres_print_guess(struct qres_cell probe,
                        struct qres_shape shapes[QRES_PRINT_GUESSES]);

#endif
