/*
 * cell_class.h: counts numbers that differ only in the values of their digits.
 *
 * Module: text/shape. The cells of a class have the same sign, marks, exponent,
 * and numbers of digits, leading zeros and trailing zeros. A column has few
 * classes, so statistics on its format need to examine only one cell of each.
 */
#ifndef QRES_CELL_CLASS_H
#define QRES_CELL_CLASS_H

#include "byte_mask.h"
#include "cell_run.h"

#define CELL_CLASS_BITS  8
#define CELL_CLASS_COUNT (1u << CELL_CLASS_BITS)

/* An entry of a direct-mapped cache. Zeroed is free. */
struct cell_class {
    uint64_t key;
    uint32_t example; /* the index of one cell */
    uint32_t repeats; /* cells that the statistics do not include yet */
};

/* The text with 0x7f for the digits 1 to 9; 0 if it has letters. */
static inline uint64_t cell_class_short_key(struct qres_cell cell) {
    unsigned shift = 64 - 8 * (unsigned)cell.size;
    uint64_t word = (qres_load64(cell.text) ^ EIGHT_BYTES('0')) << shift;
    uint64_t digits = (word + EIGHT_BYTES(0x7f)) & ~(word + EIGHT_BYTES(0x76)) &
                      EIGHT_BYTES(0x80);

    return (word & EIGHT_BYTES(0xc0)) != 0
               ? 0
               : word | (digits - (digits >> 7)) | EIGHT_BYTES(0x80) << shift;
}

/* Positions, and up to four bytes after the digits. The top bit is clear. */
static inline uint64_t cell_class_long_key(struct qres_cell cell,
                                           uint8_t mark) {
    uint64_t negative = cell.text[0] == '-';
    uint64_t others = (~byte_mask(cell.text, 32, '0', 9) ^ negative) |
                      UINT64_MAX << cell.size;
    unsigned point = byte_mask_first(others);
    unsigned end = point < cell.size && cell.text[point] == mark
                       ? byte_mask_first(others & (others - 1))
                       : point;
    uint64_t figures = ~(others | negative | byte_mask(cell.text, 32, '0', 0)) &
                       (((uint64_t)1 << end) - 1);
    uint64_t key = negative << 5 | cell.size;

    /* Only its digits show whether a longer integer fits 64 bits. */
    if (cell.size - end > 4 || point > 18) {
        return 0;
    }
    key = (key << 5 | point) << 5 | end;
    key = key << 5 | byte_mask_first(figures | (uint64_t)1 << 31);
    key = key << 6 | qres_clz64(figures << 1 | 1);
    return key << 32 | (qres_load32(cell.text + end) &
                        (((uint64_t)1 << 8 * (cell.size - end)) - 1));
}

/* 0: the cell has no class. QRES_CELL_RUN_SLACK bytes must follow it. */
SPECIALISED uint64_t cell_class_key(struct qres_cell cell, uint8_t mark) {
    return cell.size - 1 < 8    ? cell_class_short_key(cell)
           : cell.size - 1 < 31 ? cell_class_long_key(cell, mark)
                                : 0;
}

static inline size_t cell_class_index(uint64_t key) {
    return (size_t)((key ^ key >> 29) * UINT64_C(0x9e3779b97f4a7c15) >>
                    (64 - CELL_CLASS_BITS));
}

/* The cells of a column are a row apart, so each is in another cache line. */
static inline void cell_class_prefetch(const struct qres_cell *cells,
                                       size_t index, size_t count) {
#if defined(__GNUC__)
    __builtin_prefetch(cells[index + 16 < count ? index + 16 : index].text);
#else
    (void)cells, (void)index, (void)count;
#endif
}

#endif
