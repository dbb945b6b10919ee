/*
 * batch_column.h: a growable column of values.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_COLUMN_H
#define QRES_BATCH_COLUMN_H

#include "batch_type.h"
#include "qres/bits.h"

/* Zeroed before it is reset. Its functions return 0 or QRES_E_MEMORY. */
struct batch_column {
    uint64_t kind; /* enum qres_kind */
    unsigned width;
    struct qres_buffer values;
    ARRAY(int64_t) ends;      /* of strings: [rows + 1] */
    struct qres_buffer marks; /* uint8_t [rows]; 0: null */
    struct qres_buffer bits;  /* `marks` as the bitmap that was lent last */
};

/* Empties the column and sets its kind; it keeps its memory. */
int batch_column_reset(struct batch_column *column, uint64_t kind);
void batch_column_free(struct batch_column *column);

static inline size_t batch_column_rows(const struct batch_column *column) {
    return column->marks.size;
}

static inline void batch_column_swap(struct batch_column *a,
                                     struct batch_column *b) {
    struct batch_column held = *a;

    *a = *b;
    *b = held;
}

/* The value must be null or fit the column's kind. */
int batch_column_put(struct batch_column *column,
                     const struct series_value *value);
/* Appends `count` copies of the last row. */
int batch_column_repeat(struct batch_column *column, size_t count);
/* Appends rows of the same kind. */
int batch_column_append(struct batch_column *column,
                        const struct qres_cells *cells, uint64_t first,
                        size_t count);
/* Drops all rows but `count` from `first` on. */
void batch_column_keep(struct batch_column *column, size_t first, size_t count);
/* The first `count` rows, valid until the column changes or is lent again. */
int batch_column_lend(struct batch_column *column, size_t count,
                      struct qres_cells *cells);

/* Appends rows in the byte layout of spec/table.md 10.4. */
int batch_cells_pack(uint64_t kind, const struct qres_cells *cells,
                     uint64_t first, size_t count, struct qres_buffer *out);
/* The inverse; also returns QRES_E_DATA or QRES_E_END. */
int batch_column_unpack(struct batch_column *column, struct qres_reader *in,
                        size_t count);

/* An array of columns that are lent together. Zeroed before it is opened. */
struct batch_columns {
    struct batch_column *of;  /* [count] */
    struct qres_cells *cells; /* [count], after batch_columns_lend */
    uint32_t count;
};

/* Allocates on the first call, and resets each column to its field's kind. */
int batch_columns_reset(struct batch_columns *columns,
                        const struct qres_field *fields, uint32_t count);
int batch_columns_lend(struct batch_columns *columns, size_t row_count);
void batch_columns_free(struct batch_columns *columns);

#endif
