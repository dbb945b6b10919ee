/*
 * batch_type.h: the type of a column, and single values of that type.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_TYPE_H
#define QRES_BATCH_TYPE_H

#include <stdbool.h>

#include "buffer.h"
#include "qres-schema.h"
#include "qres/front.h"
#include "series_value.h"

/* What conversions need to know of a field and its logical type. */
struct batch_type {
    uint8_t kind;      /* enum qres_kind */
    uint8_t logical;   /* enum qres_logical_type */
    uint8_t time_unit; /* enum qres_time_unit */
    uint8_t precision;
    uint8_t scale;
    bool has_nan;
    bool has_zone;
    bool is_local;    /* the zone is not UTC */
    bool has_comma;   /* numbers in its strings use a decimal comma */
    bool is_general;  /* floats are printed as by %g, as samples are */
    int32_t offset_s; /* of a zone such as +02:00; 0 for a named zone */
};

/* `logical` may be NULL for a plain column. */
struct batch_type batch_type_of(const struct qres_field *field,
                                const struct qres_logical *logical);
/* Whether every value of `from` is the same value, bit for bit, in `to`. */
bool batch_type_fits(const struct batch_type *from,
                     const struct batch_type *to);
/* "int16", "timestamp[us]", "decimal(9, 2)". */
#define BATCH_TYPE_NAME_SIZE 32
const char *batch_type_name(const struct batch_type *type,
                            char out[BATCH_TYPE_NAME_SIZE]);
/* Decimal digits of a second that one unit of the values stands for. */
unsigned batch_time_digits(const struct batch_type *type);

/* Bytes of a value; 0 for strings. */
unsigned batch_width(uint64_t kind);
/* The page type that stores a kind; a string is stored as an integer. */
enum qres_type batch_page_type(uint64_t kind);
uint64_t batch_kind_of_page(enum qres_type type);

static inline bool batch_is_time(uint64_t kind) {
    return kind == QRES_TIME || kind == QRES_TIME_US;
}
static inline bool batch_is_real(uint64_t kind) {
    return kind == QRES_F64 || kind == QRES_F32;
}
static inline bool batch_is_integer(uint64_t kind) {
    return kind >= QRES_I8 && kind <= QRES_U64;
}
static inline bool batch_is_present(const struct qres_cells *cells,
                                    uint64_t row) {
    return cells->present == NULL ||
           (cells->present[row / 8] >> (row % 8) & 1) != 0;
}

/* An integer is SERIES_UNSIGNED only above INT64_MAX, and never a Boolean. */
struct series_value batch_value_at(const struct batch_type *type,
                                   const struct qres_cells *cells,
                                   uint64_t row);

/*
 * Convert between values in host byte order and the cells of pages
 * (spec/format.md 4.1).
 */
void batch_load(uint64_t kind, const void *values, size_t count,
                int64_t *cells);
void batch_store(uint64_t kind, const int64_t *cells, size_t count,
                 void *values);

#endif
