/*
 * series_value.h: one value of a table, a series or a query.
 *
 * Module: base/collections. Spec: spec/series.md 1. In a table, the type of the
 * column determines whether an integer is a timestamp or a decimal.
 */
#ifndef QRES_SERIES_VALUE_H
#define QRES_SERIES_VALUE_H

#include "byte_view.h"

/* The values are part of the format. */
enum series_type {
    SERIES_NULL,
    SERIES_FLOAT,
    SERIES_INTEGER,
    SERIES_UNSIGNED,
    SERIES_BOOLEAN,
    SERIES_STRING,
    SERIES_TYPE_COUNT
};

struct series_value {
    enum series_type type;
    union {
        struct qres_cell text; /* first, so that an initialiser clears all */
        double real;
        int64_t integer;  /* also a Boolean, as 0 or 1 */
        uint64_t natural; /* SERIES_UNSIGNED */
    };
};

#define NUMERIC_TYPES                                                          \
    (1u << SERIES_FLOAT | 1u << SERIES_INTEGER | 1u << SERIES_UNSIGNED)
#define NULL_VALUE ((struct series_value){.type = SERIES_NULL})

static inline bool value_is_number(const struct series_value *value) {
    return (NUMERIC_TYPES >> value->type & 1) != 0;
}

static inline double value_to_real(const struct series_value *value) {
    return value->type == SERIES_FLOAT      ? value->real
           : value->type == SERIES_UNSIGNED ? (double)value->natural
                                            : (double)value->integer;
}

static inline struct series_value value_of_integer(int64_t integer) {
    return (struct series_value){SERIES_INTEGER, {.integer = integer}};
}

static inline struct series_value value_of_boolean(bool is_true) {
    return (struct series_value){SERIES_BOOLEAN, {.integer = is_true}};
}

static inline struct series_value value_of_text(struct qres_cell text) {
    return (struct series_value){SERIES_STRING, {.text = text}};
}

#endif
