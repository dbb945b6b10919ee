/*
 * row_set.h: rows in memory.
 *
 * Module: store/row. Fields are numbers in a table that the caller keeps.
 */
#ifndef QRES_ROW_SET_H
#define QRES_ROW_SET_H

#include "name_table.h"
#include "series_row.h"

/* A series_value and the number of its field in 16 bytes, without pointers. */
struct packed_value {
    uint32_t field;
    uint32_t type; /* enum series_type; in a set never SERIES_NULL */
    uint64_t bits; /* of a string: its offset << 32 | its size */
};

/* The caller copies a string to that offset of the text. */
static inline struct packed_value
value_pack(uint32_t field, const struct series_value *value, size_t offset) {
    return (struct packed_value){field, value->type,
                                 value->type == SERIES_STRING
                                     ? (uint64_t)offset << 32 | value->text.size
                                     : value->natural};
}

static inline struct series_value value_unpack(const struct packed_value *value,
                                               const uint8_t *text) {
    struct series_value out = {.type = (enum series_type)value->type};

    if (value->type != SERIES_STRING) {
        out.natural = value->bits;
    } else if ((uint32_t)value->bits == 0) {
        out.text = (struct qres_cell){(const uint8_t *)"", 0};
    } else {
        out.text = (struct qres_cell){text + (value->bits >> 32),
                                      (uint32_t)value->bits};
    }
    return out;
}

struct set_row {
    int64_t time_ns;
    uint64_t sequence;
    uint64_t revision;
    uint32_t key; /* in `keys` */
    uint32_t first_value;
    uint32_t value_count;
    bool has_own_time;
    bool is_point;
};

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct row_set {
    ARRAY(struct set_row) rows;
    ARRAY(struct packed_value) values;
    struct qres_buffer text;
    struct name_table keys;
};

/* Bytes that its contents take. */
size_t row_set_size(const struct row_set *set);
/* Adds a row without values; only its time, numbers and key are used. */
int row_set_add(struct row_set *set, const struct series_row *row);
/* Adds a value to the last row, which has none of that field yet. */
int row_set_add_value(struct row_set *set, uint32_t field,
                      const struct series_value *value);
/* A string is valid until the set changes. */
static inline struct series_value
row_set_value(const struct row_set *set, const struct packed_value *value) {
    return value_unpack(value, set->text.data);
}

/* The same for a key; `fields` stays NULL. */
struct series_row row_set_head(const struct row_set *set,
                               const struct set_row *row);

/* Removes the rows for which `keeps` is false. */
void row_set_filter(struct row_set *set,
                    bool (*keeps)(void *context, const struct series_row *head),
                    void *context);
/* Keeps most of its memory. */
void row_set_clear(struct row_set *set);
void row_set_free(struct row_set *set);

#endif
