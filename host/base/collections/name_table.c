/*
 * name_table.c: a hash table with linear probing.
 *
 * Module: base/collections.
 */
#include "name_table.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define SLOT_COUNT_MIN 16
#define TEXT_SIZE_MAX  ((size_t)1 << 30)
#define MULTIPLIER     UINT64_C(0x9e3779b97f4a7c15)

static uint32_t hash_name(uint64_t hash, struct qres_cell name) {
    for (size_t at = 0; at < name.size; at += sizeof hash) {
        uint64_t word = 0;

        if (name.size - at >= sizeof word) {
            memcpy(&word, name.text + at, sizeof word);
        } else {
            for (size_t i = at; i < name.size; i++) {
                word = word << 8 | name.text[i];
            }
        }
        hash = (hash ^ word) * MULTIPLIER;
        hash = (hash ^ hash >> 29) * MULTIPLIER;
        hash ^= hash >> 32;
    }
    return (uint32_t)(hash + name.size);
}

struct qres_cell name_table_at(const struct name_table *table,
                               uint32_t number) {
    const uint32_t *ends = (const void *)table->ends.data;
    uint32_t start = number == 0 ? 0 : ends[number - 1];

    QRES_ASSERT(number < table->count);
    return (struct qres_cell){table->text.data + start,
                              ends[number] - start - 1};
}

static inline bool has_number(const struct name_table *table,
                              struct qres_cell name, uint32_t number) {
    struct qres_cell other = name_table_at(table, number);

    return other.size == name.size &&
           (name.size == 0 || memcmp(other.text, name.text, name.size) == 0);
}

/* The slot of the name, or the free one that it would take. */
static uint32_t *find_slot(const struct name_table *table,
                           struct qres_cell name) {
    for (uint32_t at = hash_name(table->seed, name);; at++) {
        uint32_t *slot = &table->slots[at & (table->slot_count - 1)];

        if (*slot == 0 || has_number(table, name, *slot - 1)) {
            return slot;
        }
    }
}

uint32_t name_table_find(const struct name_table *table,
                         struct qres_cell name) {
    return table->count == 0 ? NAME_NONE : *find_slot(table, name) - 1;
}

uint32_t name_table_guess(const struct name_table *table, struct qres_cell name,
                          uint32_t guess) {
    return guess < table->count && has_number(table, name, guess)
               ? guess
               : name_table_find(table, name);
}

static int grow_slots(struct name_table *table) {
    uint32_t count =
        table->slot_count == 0 ? SLOT_COUNT_MIN : 2 * table->slot_count;
    uint32_t *slots = calloc(count, sizeof *slots);

    if (slots == NULL) {
        return QRES_E_MEMORY;
    }
    free(table->slots);
    table->slots = slots;
    table->slot_count = count;
    /* A sender cannot know the address, so it cannot choose colliding names. */
    table->seed = (uintptr_t)slots * MULTIPLIER;
    for (uint32_t i = 0; i < table->count; i++) {
        *find_slot(table, name_table_at(table, i)) = i + 1;
    }
    return QRES_OK;
}

uint32_t name_table_add(struct name_table *table, struct qres_cell name) {
    uint32_t number = name_table_find(table, name);
    size_t before = table->text.size;
    uint32_t end = (uint32_t)(before + name.size + 1);

    if (number != NAME_NONE) {
        return number;
    }
    if (name.size >= TEXT_SIZE_MAX - before ||
        (table->count >= table->slot_count / 2 &&
         grow_slots(table) != QRES_OK) ||
        qres_buffer_put(&table->text, name.text, name.size) != QRES_OK ||
        qres_buffer_put(&table->text, "", 1) != QRES_OK ||
        qres_buffer_put(&table->ends, &end, sizeof end) != QRES_OK) {
        table->text.size = before;
        return NAME_NONE;
    }
    *find_slot(table, name) = ++table->count;
    return table->count - 1;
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
    qres_buffer_free(&table->ends);
    free(table->slots);
    *table = (struct name_table){0};
}
