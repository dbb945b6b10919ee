/*
 * segment_columns.h: the columns that every segment begins with.
 *
 * Module: series/store. Spec: spec/series.md 3.2.
 */
#ifndef QRES_SEGMENT_COLUMNS_H
#define QRES_SEGMENT_COLUMNS_H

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

#endif
