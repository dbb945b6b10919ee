/*
 * real_cache.h: remembers the results of parsing a column's long numbers.
 *
 * Module: text/shape. Sensors repeat their values, and converting a float costs
 * several times as much as looking it up. Entries contain the whole text, so
 * they outlive their row group.
 */
#ifndef QRES_HOST_REAL_CACHE_H
#define QRES_HOST_REAL_CACHE_H

#include "text_shape.h"

#define REAL_CACHE_TEXT_MAX 23
#define REAL_CACHE_BITS_MIN 6
#define REAL_CACHE_BITS_MAX 10
#define REAL_CACHE_PAUSE    16 /* cells that bypass the cache per miss */

/* Zeroed is free. */
struct real_cache_entry {
    uint64_t key[3]; /* the text, zeros, and its size + 1 in the last byte */
    int64_t value;
};

struct qres_real_cache {
    unsigned shift;
    /* Hits add to it and misses subtract. Below zero, the cache is bypassed. */
    ptrdiff_t credit;
    struct real_cache_entry entries[];
};

/*
 * Finds the entry of a cell that QRES_CELL_RUN_SLACK bytes follow. On a miss,
 * the entry gets the cell's key, and the caller must set its value.
 */
static inline bool real_cache_find(struct qres_real_cache *cache,
                                   const uint8_t *text, size_t size,
                                   struct real_cache_entry **entry) {
    static const uint64_t ones_then_zeros[6] = {UINT64_MAX, UINT64_MAX,
                                                UINT64_MAX};
    const uint8_t *mask = (const uint8_t *)ones_then_zeros + 24 - size;
    uint64_t first = qres_load64(text) & qres_load64(mask);
    uint64_t middle = qres_load64(text + 8) & qres_load64(mask + 8);
    uint64_t last = (qres_load64(text + 16) & qres_load64(mask + 16)) |
                    (uint64_t)(size + 1) << 56;
    uint64_t *key;

    *entry = &cache->entries[(first + (middle << 5)) * HASH_MULTIPLIER >>
                             cache->shift];
    key = (*entry)->key;
    if (((key[0] ^ first) | (key[1] ^ middle) | (key[2] ^ last)) == 0) {
        return true;
    }
    key[0] = first;
    key[1] = middle;
    key[2] = last;
    return false;
}

/* The cache pays if about half of the cells hit it. */
static inline void real_cache_rate(struct qres_real_cache *cache,
                                   ptrdiff_t hits, ptrdiff_t misses) {
    ptrdiff_t credit = cache->credit + hits - misses;
    ptrdiff_t most = (ptrdiff_t)1 << REAL_CACHE_BITS_MAX;

    cache->credit = credit < 0      ? -REAL_CACHE_PAUSE * misses
                    : credit < most ? credit
                                    : most;
}

/* Whether to look up the next `count` cells. */
static inline bool real_cache_pays(struct qres_real_cache *cache,
                                   size_t count) {
    if (cache->credit >= 0) {
        return true;
    }
    cache->credit += (ptrdiff_t)count;
    return false;
}

#endif
