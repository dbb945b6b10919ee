/*
 * hash_table.c: the memory of a hash table.
 *
 * Module: base/collections.
 */
#include "base_collections.h"

#define SLOT_COUNT_MIN 16
#define KEY_COUNT_MAX  ((size_t)1 << 30)

static void enter_hash_keys(struct hash_table *table, struct hash_keys keys) {
    QRES_ASSERT(keys.count <= table->slot_count / 2);
    for (uint32_t i = 0; i < keys.count; i++) {
        *hash_table_probe(table, keys, keys.at(keys.owner, i)) = i + 1;
    }
}

int hash_table_reserve(struct hash_table *table, struct hash_keys keys,
                       size_t capacity) {
    struct hash_table grown = {NULL, SLOT_COUNT_MIN};

    if (capacity <= table->slot_count / 2) {
        return QRES_OK;
    }
    if (capacity > KEY_COUNT_MAX) {
        return QRES_E_MEMORY;
    }
    while (grown.slot_count / 2 < capacity) {
        grown.slot_count *= 2;
    }
    grown.slots = calloc(grown.slot_count, sizeof *grown.slots);
    if (grown.slots == NULL) {
        return QRES_E_MEMORY;
    }
    free(table->slots);
    *table = grown;
    enter_hash_keys(table, keys);
    return QRES_OK;
}

void hash_table_refill(struct hash_table *table, struct hash_keys keys) {
    if (table->slots != NULL) {
        memset(table->slots, 0, table->slot_count * sizeof *table->slots);
        enter_hash_keys(table, keys);
    }
}

void hash_table_free(struct hash_table *table) {
    free(table->slots);
    *table = (struct hash_table){0};
}
