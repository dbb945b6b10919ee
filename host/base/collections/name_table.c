/*
 * name_table.c: numbers byte strings, and stores a copy of each.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

#define TEXT_SIZE_MAX ((size_t)1 << 30)

static inline struct qres_cell stored_name_at(const void *owner,
                                              uint32_t number) {
    const struct name_table *table = owner;
    uint32_t start = number == 0 ? 0 : table->ends.items[number - 1];

    return (struct qres_cell){table->text.data + start,
                              table->ends.items[number] - start - 1};
}

static struct hash_keys stored_names(const struct name_table *table) {
    return (struct hash_keys){stored_name_at, table, table->count};
}

struct qres_cell name_table_at(const struct name_table *table,
                               uint32_t number) {
    QRES_ASSERT(number < table->count);
    return stored_name_at(table, number);
}

uint32_t name_table_find(const struct name_table *table,
                         struct qres_cell name) {
    return hash_table_find(&table->index, stored_names(table), name);
}

uint32_t name_table_guess(const struct name_table *table, struct qres_cell name,
                          uint32_t guess) {
    return guess < table->count &&
                   qres_cell_same(stored_name_at(table, guess), name)
               ? guess
               : name_table_find(table, name);
}

uint32_t name_table_add(struct name_table *table, struct qres_cell name) {
    uint32_t *slot = hash_table_slot(&table->index, stored_names(table), name);
    size_t before = table->text.size;

    if (slot == NULL) {
        return name_table_find(table, name);
    }
    if (*slot == 0) {
        if (name.size >= TEXT_SIZE_MAX - before ||
            qres_buffer_put(&table->text, name.text, name.size) != QRES_OK ||
            qres_buffer_put(&table->text, "", 1) != QRES_OK ||
            ARRAY_PUSH(&table->ends, (uint32_t)table->text.size) != QRES_OK) {
            table->text.size = before;
            return NAME_NONE;
        }
        *slot = ++table->count;
    }
    return *slot - 1;
}

struct numbered_name {
    struct qres_cell text;
    uint32_t number;
};

static int compare_numbered_names(const void *a, const void *b) {
    return qres_cell_compare(((const struct numbered_name *)a)->text,
                             ((const struct numbered_name *)b)->text);
}

int name_table_order(const struct name_table *table, uint32_t *order) {
    struct numbered_name *names =
        calloc((size_t)table->count + 1, sizeof *names);

    if (names == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < table->count; i++) {
        names[i] = (struct numbered_name){name_table_at(table, i), i};
    }
    qsort(names, table->count, sizeof *names, compare_numbered_names);
    for (uint32_t i = 0; i < table->count; i++) {
        order[i] = names[i].number;
    }
    free(names);
    return QRES_OK;
}

void name_table_free(struct name_table *table) {
    qres_buffer_free(&table->text);
    ARRAY_FREE(&table->ends);
    hash_table_free(&table->index);
    table->count = 0;
}
