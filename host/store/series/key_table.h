/*
 * key_table.h: the keys of a segment, with their rows and times.
 *
 * Module: store/series. Spec: spec/series.md 3.3. Each distinct pair
 * NAME=VALUE is stored once, and a key is a list of their numbers.
 */
#ifndef QRES_KEY_TABLE_H
#define QRES_KEY_TABLE_H

#include "name_table.h"
#include "time_ranges.h"

/* The rows of one key in one row group. */
struct key_span {
    struct ns_range times; /* of its first and last row */
    uint32_t key;
    uint32_t row_count;
    uint32_t group;
    uint32_t first_row; /* in the row group */
};

ARRAY_STRUCT(key_spans, struct key_span);

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct key_table {
    struct name_table pairs;
    struct u32_array members; /* the pairs of one key after another */
    struct u32_array ends;    /* of each key in `members` */
    struct key_spans spans;   /* in the order of the rows */
    struct qres_buffer last;  /* the key that was added last */
};

/* Adds a key unless it equals the last one. */
int key_table_add(struct key_table *table, struct qres_cell key);
/* Adds rows of the last key, which continue its span in the same row group. */
int key_table_add_rows(struct key_table *table, uint32_t group,
                       struct ns_range times, uint32_t row_count);
/* Replaces the content of `out` with the text of a key. */
int key_table_text(const struct key_table *table, uint32_t key,
                   struct qres_buffer *out);
/* The number of a tag's pair, or NAME_NONE. */
uint32_t key_table_pair(const struct key_table *table,
                        const struct series_tag *tag);
bool key_table_has_pair(const struct key_table *table, uint32_t key,
                        uint32_t pair);
void key_table_free(struct key_table *table);

static inline uint32_t key_table_start(const struct key_table *table,
                                       uint32_t key) {
    return key == 0 ? 0 : table->ends.items[key - 1];
}

#endif
