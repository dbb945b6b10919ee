/*
 * hash_table.h: finds the number of a byte string.
 *
 * Module: base/collections. The owner of the table stores the keys, numbered
 * from 0, and the table reads them through a callback. name_table.h is an owner
 * that stores copies. The functions are inline so that the callback is, too.
 */
#ifndef QRES_HASH_TABLE_H
#define QRES_HASH_TABLE_H

#include "buffer.h"

#define HASH_NONE       UINT32_MAX
#define HASH_MULTIPLIER UINT64_C(0x9e3779b97f4a7c15)

struct hash_keys {
    struct qres_cell (*at)(const void *owner, uint32_t number);
    const void *owner;
    uint32_t count;
};

/* Zeroed is empty. Open addressing with linear probing, at most half full. */
struct hash_table {
    uint32_t *slots;     /* [slot_count] the number of a key + 1; 0: free */
    uint32_t slot_count; /* a power of two */
};

/* Ensures that `capacity` keys fit. Returns 0 or QRES_E_MEMORY. */
QRES_MUST_CHECK int hash_table_reserve(struct hash_table *table,
                                       struct hash_keys keys, size_t capacity);
/* Enters the keys again, after the owner has removed or renumbered some. */
void hash_table_refill(struct hash_table *table, struct hash_keys keys);
void hash_table_free(struct hash_table *table);

/* Depends on the byte order, so it must not reach stored data. */
static inline uint32_t hash_bytes(uint64_t hash, struct qres_cell key) {
    for (size_t at = 0; at < key.size; at += sizeof hash) {
        uint64_t word = 0;

        if (key.size - at >= sizeof word) {
            memcpy(&word, key.text + at, sizeof word);
        } else {
            for (size_t i = at; i < key.size; i++) {
                word = word << 8 | key.text[i];
            }
        }
        hash = (hash ^ word) * HASH_MULTIPLIER;
        hash = (hash ^ hash >> 29) * HASH_MULTIPLIER;
        hash ^= hash >> 32;
    }
    return (uint32_t)(hash + key.size);
}

/* The slot of the key, or the free one that it would take. Requires slots. */
static inline uint32_t *hash_table_probe(const struct hash_table *table,
                                         struct hash_keys keys,
                                         struct qres_cell key) {
    /* A sender cannot know the address, so it cannot choose colliding keys. */
    uint64_t seed = (uintptr_t)table->slots * HASH_MULTIPLIER;

    for (uint32_t at = hash_bytes(seed, key);; at++) {
        uint32_t *slot = &table->slots[at & (table->slot_count - 1)];

        if (*slot == 0 || qres_cell_same(keys.at(keys.owner, *slot - 1), key)) {
            return slot;
        }
    }
}

/* The number of the key, or HASH_NONE. */
static inline uint32_t hash_table_find(const struct hash_table *table,
                                       struct hash_keys keys,
                                       struct qres_cell key) {
    return keys.count == 0 ? HASH_NONE
                           : *hash_table_probe(table, keys, key) - 1;
}

/*
 * The slot of a key that may be new, or NULL without memory. If the slot is 0,
 * the owner can store the key and then set the slot to its new count of keys.
 */
static inline uint32_t *hash_table_slot(struct hash_table *table,
                                        struct hash_keys keys,
                                        struct qres_cell key) {
    if (keys.count >= table->slot_count / 2 &&
        hash_table_reserve(table, keys, (size_t)keys.count + 1) != QRES_OK) {
        return NULL;
    }
    return hash_table_probe(table, keys, key);
}

#endif
