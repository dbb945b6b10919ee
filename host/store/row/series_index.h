/*
 * series_index.h: numbers the series of a stream, and limits their count.
 *
 * Module: store/row.
 */
#ifndef QRES_SERIES_INDEX_H
#define QRES_SERIES_INDEX_H

#include "name_table.h"
#include "series_row.h"

/* Shared by the indexes of all streams. */
struct series_budget {
    uint32_t count;
    uint32_t max;
};

/* Zeroed is empty. Series are numbered from 0, without gaps. */
struct series_index {
    struct name_table keys;
    struct name_table fields;
    struct name_table pairs;    /* the numbers of a key and a field */
    struct qres_buffer is_used; /* uint8_t per series, since the last sweep */
    struct u32_array numbers;   /* of the fields of the last row */
};

static inline uint32_t series_index_count(const struct series_index *index) {
    return index->pairs.count;
}

/*
 * Sets `numbers` to the series of each field of a row, valid until the next
 * call. `budget` may be NULL. Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT without
 * adding any series if the new ones exceed the budget.
 */
int series_index_add(struct series_index *index, struct series_budget *budget,
                     const struct series_row *row, const uint32_t **numbers,
                     struct fault *fault);
/* The numbers of a series in `keys` and `fields`. */
void series_index_at(const struct series_index *index, uint32_t number,
                     uint32_t *key, uint32_t *field);
/*
 * Removes the series that had no row since the last sweep. `moved` has an entry
 * for each series and receives its new number, never a higher one, or
 * NAME_NONE. Returns 0, or QRES_E_MEMORY and changes nothing.
 */
int series_index_sweep(struct series_index *index, struct series_budget *budget,
                       uint32_t *moved);
void series_index_free(struct series_index *index);

#endif
