/*
 * segment_columns.h: the columns of a segment, and their decoded cells.
 *
 * Module: series/store. Spec: spec/series.md 3.2.
 */
#ifndef QRES_SEGMENT_COLUMNS_H
#define QRES_SEGMENT_COLUMNS_H

#include <string.h>

#include "batch_type.h"
#include "qres-files.h"
#include "series_row.h"

enum segment_column {
    COLUMN_TIME,
    COLUMN_KEY,
    COLUMN_SEQUENCE,
    COLUMN_REVISION, /* less the sequence; -1: the time is that of arrival */
    /* Only with sparse fields: a name, then a column for each type of value. */
    COLUMN_FIELD,
    COLUMN_SPARSE_END = COLUMN_FIELD + SERIES_TYPE_COUNT
};

static inline uint64_t segment_kind_of(unsigned type) {
    static const uint8_t kinds[SERIES_TYPE_COUNT] = {
        QRES_TEXT, QRES_F64, QRES_I64, QRES_U64, QRES_U8, QRES_TEXT};

    return kinds[type];
}

/* For a column below COLUMN_SPARSE_END. */
static inline uint64_t segment_fixed_kind(unsigned column) {
    return column == COLUMN_TIME   ? QRES_TIME
           : column == COLUMN_KEY  ? QRES_TEXT
           : column < COLUMN_FIELD ? QRES_I64
                                   : segment_kind_of(column - COLUMN_FIELD);
}

static inline struct qres_cell segment_text_at(const struct qres_cells *cells,
                                               uint64_t row) {
    int64_t size = cells->offsets[row + 1] - cells->offsets[row];

    return (struct qres_cell){size == 0 ? (const uint8_t *)""
                                        : (const uint8_t *)cells->values +
                                              cells->offsets[row],
                              (size_t)size};
}

static inline int64_t segment_integer_at(const struct qres_cells *cells,
                                         uint64_t row) {
    int64_t integer;

    memcpy(&integer, (const uint8_t *)cells->values + row * sizeof integer,
           sizeof integer);
    return integer;
}

/* Returns false, and leaves `value` unchanged, for a null. */
static inline bool segment_value_at(const struct qres_cells *cells,
                                    enum series_type type, uint64_t row,
                                    struct series_value *value) {
    if (!batch_is_present(cells, row)) {
        return false;
    }
    value->type = type;
    if (type == SERIES_STRING) {
        value->text = segment_text_at(cells, row);
    } else if (type == SERIES_BOOLEAN) {
        value->integer = ((const uint8_t *)cells->values)[row] != 0;
    } else {
        value->integer = segment_integer_at(cells, row);
    }
    return true;
}

#endif
