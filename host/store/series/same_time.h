/*
 * same_time.h: merges the readings and points of one key and time.
 *
 * Module: store/series. Spec: spec/series.md 4.1.
 */
#ifndef QRES_HOST_SAME_TIME_H
#define QRES_HOST_SAME_TIME_H

#include "store_row.h"

/* It has no padding, because its bytes are hashed. */
struct same_time_value {
    uint32_t field;
    uint16_t type;        /* enum series_type; never SERIES_NULL */
    uint16_t is_returned; /* as passed with the last row that had the value */
    uint64_t bits;        /* of a string: its number in `strings` */
};

ARRAY_STRUCT(same_time_values, struct same_time_value);

struct same_time_row {
    struct series_row head;
    struct same_time_values values; /* sorted by field */
    bool is_removed;                /* a point has replaced all its values */
};

/* Zeroed is empty. Its functions return 0 or QRES_E_MEMORY. */
struct same_time {
    bool is_for_storage; /* see series_selection */
    size_t count;
    ARRAY(struct same_time_row) rows; /* `count` rows, then spare ones */
    struct same_time_values next;     /* of the row that is being added */
    struct name_table strings;
    struct name_table readings; /* the values of each distinct reading */
    struct u32_array places;    /* of those readings in `rows` */
};

/* Adds a value other than null to the next row. */
int same_time_add_value(struct same_time *all, uint32_t field,
                        const struct series_value *value);
/*
 * Merges the next row, whose sequence is the highest so far. Sets `place` to
 * the index of the row that now has its values, or to NAME_NONE for a retry.
 */
int same_time_add_row(struct same_time *all, const struct series_row *head,
                      bool is_returned, uint32_t *place);
/* A string is valid until `all` changes. */
struct series_value same_time_value(const struct same_time *all,
                                    const struct same_time_value *value);
/* Keeps most of its memory. */
void same_time_clear(struct same_time *all);
void same_time_free(struct same_time *all);

#endif
