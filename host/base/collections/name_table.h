/*
 * name_table.h: numbers byte strings in the order of their first appearance.
 *
 * Module: base/collections.
 */
#ifndef QRES_NAME_TABLE_H
#define QRES_NAME_TABLE_H

#include "hash_table.h"

#define NAME_NONE HASH_NONE

/* Zeroed is empty. */
struct name_table {
    uint32_t count;
    struct qres_buffer text; /* the names, each followed by a NUL byte */
    struct u32_array ends;   /* offsets in `text` */
    struct hash_table index;
};

/* The number of a name, or NAME_NONE. */
uint32_t name_table_find(const struct name_table *table, struct qres_cell name);
/* The same, and faster if the name has the number `guess`, which may be any. */
uint32_t name_table_guess(const struct name_table *table, struct qres_cell name,
                          uint32_t guess);
/* As name_table_find(), but adds a new name; NAME_NONE only without memory. */
uint32_t name_table_add(struct name_table *table, struct qres_cell name);
/* NUL-terminated, and valid until the next name is added. */
struct qres_cell name_table_at(const struct name_table *table, uint32_t number);
/* Lists the numbers in the order of the names. Returns 0 or QRES_E_MEMORY. */
int name_table_order(const struct name_table *table, uint32_t *order);
/* Leaves it empty. */
void name_table_free(struct name_table *table);

#endif
