/*
 * number_symbols.h: units and separators of numbers in legacy encodings.
 *
 * Module: text/encoding. Next to digits these bytes have only one plausible
 * reading, so the types of columns do not depend on the table's encoding.
 */
#ifndef QRES_NUMBER_SYMBOLS_H
#define QRES_NUMBER_SYMBOLS_H

#include "buffer.h"

#define NUMBER_SYMBOLS_BOUND(size) (3 * (size))

/*
 * Returns the cell in UTF-8, in `room` [NUMBER_SYMBOLS_BOUND(cell.size)], if
 * all its bytes beyond ASCII are such symbols in Windows-1252 or Shift-JIS.
 * Returns any other cell, including all of UTF-8, unchanged.
 */
struct qres_cell number_symbols_to_utf8(struct qres_cell cell, uint8_t *room);

#endif
