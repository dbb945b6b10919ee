/*
 * column_union.h: matches the columns of several tables by name.
 *
 * Module: base/collections. Columns are numbered in the order in which they are
 * added. One table at a time takes columns, each at most once, so names that
 * repeat are matched in their order.
 */
#ifndef QRES_COLUMN_UNION_H
#define QRES_COLUMN_UNION_H

#include "name_table.h"

#define COLUMN_NONE UINT32_MAX

/* The differences between two names that are ignored. */
enum name_rule {
    NAMES_EXACT,
    NAMES_IGNORE_CASE,    /* of ASCII letters */
    NAMES_IGNORE_PADDING, /* case, surrounding spaces and a leading '#' */
    NAMES_IGNORE_BLANKS,  /* spaces, tabs and quotes anywhere, but not case */
    NAMES_IGNORE_FORM     /* case, spaces, '.', '_', accents and width */
};

bool column_names_match(struct qres_cell a, struct qres_cell b,
                        enum name_rule rule);

/* Zeroed is empty. */
struct column_union {
    uint32_t count;
    uint32_t table; /* the number of the current one */
    struct name_table names;
    struct u32_array firsts; /* the first column of each name */
    ARRAY(struct union_entry) entries;
};

/* Begins a table, which has taken no column yet. */
static inline void column_union_next_table(struct column_union *all) {
    all->table++;
}

/* Adds the column all->count, as taken. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int column_union_add(struct column_union *all,
                                     struct qres_cell name);
/* The first column with this name, else with a similar one, or COLUMN_NONE. */
uint32_t column_union_find(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule);
/* The same among the columns that the current table has not taken. */
uint32_t column_union_peek(const struct column_union *all,
                           struct qres_cell name, enum name_rule rule);
/* Takes the column that column_union_peek() returns, if there is one. */
uint32_t column_union_take(struct column_union *all, struct qres_cell name,
                           enum name_rule rule);
/*
 * Begins a table and takes its columns, those with exact names first. Sets
 * `columns` [count], to COLUMN_NONE for new names. Returns the number of these.
 */
uint32_t column_union_match(struct column_union *all,
                            const struct qres_cell *names, uint32_t count,
                            enum name_rule rule, uint32_t *columns);
/* NUL-terminated, and valid until the next column is added. */
struct qres_cell column_union_name(const struct column_union *all,
                                   uint32_t column);
/* Leaves it empty. */
void column_union_free(struct column_union *all);

/*
 * Inserts each column of `own` that `order` lacks after the one that it follows
 * in `own`. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int column_list_merge(struct u32_array *order,
                                      const struct u32_array *own);
/* The position of a column, which is likely `hint`; else the count. */
size_t column_list_find(const struct u32_array *order, uint32_t column,
                        size_t hint);

#endif
