/*
 * column_numbers.h: reads the columns of a text table as numbers.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_COLUMN_NUMBERS_H
#define QRES_HOST_COLUMN_NUMBERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct printer;
struct qres_meaning;
struct qres_shape;

/* ==== Column numbers (column_numbers.c) =================================== */

/*
 * The numbers of a column of a table without their texts. A value is what its
 * text says, and most texts are a stored integer and a shape. The text of one
 * cell is read to compare.
 */

/* Parses a cell; *mark = 0: it is null. QRES_E_RANGE: it is not a number. */
typedef int column_text(void *context, uint32_t index, struct qres_cell cell,
                        int64_t *value, uint8_t *mark);

struct column_numbers {
    struct printer *printer;
    uint32_t index; /* in printer->chosen */
    uint64_t kind;  /* QRES_F64, QRES_I64 or QRES_TIME */
    column_text *read;
    void *context;
    const struct qres_meaning *meaning; /* NULL: unknown */
};

/*
 * The rows of the group that printer->mask chooses.
 *
 *   values  out  [rows of the group]  int64, ns since 1970, bits of a float64
 *   marks   out  [rows of the group]  0: there is no value
 *   count   out                       how many there are
 *
 * QRES_E_RANGE: only the texts can tell; QRES_E_MEMORY.
 */
int column_numbers_take(const struct column_numbers *numbers, int64_t *values,
                        uint8_t *marks, uint32_t *count);

/* Parses the text of one cell with `read`. */
int column_numbers_parse(const struct column_numbers *numbers,
                         const uint8_t *text, size_t size, int64_t *value,
                         uint8_t *mark);
/*
 * Converts the range of an INDEX record to values as above, without ULP
 * offsets. Returns false unless they bound all numbers in between.
 */
bool column_numbers_bound(const struct column_numbers *numbers,
                          const struct qres_shape *shape, int64_t ends[2]);

#endif
