/*
 * quick_dictionary.c: lists the distinct cells of a page in ascending order.
 *
 * Module: quick. Spec: spec/quick.md 1 and 5.
 */
#include "quick_encoder.h"

#include <string.h>

#define DICTIONARY_ROWS_MIN 128
#define ROWS_PER_ENTRY_MIN  3
#define FIRST_IDENTIFIER    2
#define SEEN_TWICE          0x80000000u

/*
 * A dictionary pays if values recur and leave gaps between them. Without gaps,
 * a sample finds a value's successor as often as it finds the value again.
 */
static int has_recurring_values(struct quick_encoder *encoder,
                                const struct quick_sequence *sequence,
                                size_t limit) {
    size_t count =
        quick_padded(3 * (size_t)qres_square_root64(sequence->count));
    unsigned bits = qres_bit_length64(count) + 2;
    uint32_t stride = (uint32_t)(sequence->count * 256 / count);
    uint32_t *seen = encoder->residuals;
    size_t repeats = 0;
    size_t seconds = 0;
    size_t successors = 0;

    QRES_ASSERT((size_t)1 << bits <= QUICK_TILE);
    for (size_t i = 0; i < count; i++) {
        encoder->cells[i] = sequence->cells[i * stride / 256];
    }
    (void)qres_quick_tile_map(encoder, &sequence->header, encoder->cells,
                              count);
    memset(seen, 0x55, sizeof *seen << bits);
    for (size_t i = 0; i < count; i++) {
        uint64_t n = quick_integer(encoder, &sequence->header, i);
        uint32_t x = (uint32_t)n + quick_high(n) * 0x85ebca6bu;
        uint32_t *slot = &seen[x * 0x9e3779b1u >> (32 - bits)];
        uint32_t is_repeat = ((*slot ^ x) & ~SEEN_TWICE) == 0;

        repeats += is_repeat;
        seconds += *slot == x;
        successors += seen[(x + 1) * 0x9e3779b1u >> (32 - bits)] == x + 1;
        *slot = x ^ is_repeat * SEEN_TWICE;
    }
    /* With `limit` equally likely values, count^2 / (2 limit) would repeat. */
    return 2 * repeats * limit >= count * count &&
           (sequence->has_outliers || seconds > 2 * successors + 2);
}

static size_t slot_of(int64_t cell, unsigned bits) {
    uint64_t x = (uint64_t)cell;

    return (size_t)((x ^ x >> 32) * 0x9e3779b97f4a7c15u >> (64 - bits));
}

/* Numbers the distinct cells; returns 0 if there are more than `limit`. */
static size_t number_cells(struct quick_dictionary *dictionary,
                           const struct quick_sequence *sequence,
                           size_t limit) {
    const int64_t *cells = sequence->cells;
    size_t rows = sequence->count;
    unsigned bits = qres_bit_length64(limit - 1) + 3;
    size_t mask = ((size_t)1 << bits) - 1;
    size_t next = FIRST_IDENTIFIER;
    size_t collisions = 0;

    /* The null takes its slot first, so it never matches an empty one. */
    memset(dictionary->slots, 0, sizeof *dictionary->slots << bits);
    dictionary->keys[0] = dictionary->keys[1] = sequence->header.null;
    dictionary->slots[slot_of(sequence->header.null, bits)] = 1;
    for (size_t i = 0; i < rows; i++) {
        int64_t cell = cells[i];
        size_t slot = slot_of(cell, bits);

        while (dictionary->keys[dictionary->slots[slot]] != cell) {
            if (next - FIRST_IDENTIFIER == limit || collisions > 2 * rows) {
                return 0;
            }
            if (dictionary->slots[slot] == 0) {
                dictionary->keys[next] = cell;
                dictionary->slots[slot] = (uint16_t)next++;
                break;
            }
            slot = (slot + 1) & mask;
            collisions++;
        }
        dictionary->identifiers[i] = dictionary->slots[slot];
    }
    return next - FIRST_IDENTIFIER;
}

/* One stable pass of a radix sort, by the byte at `shift`. */
static void sort_by_byte(const uint64_t *from, size_t count, unsigned shift,
                         uint16_t buckets[256], uint64_t *to) {
    unsigned start = 0;

    memset(buckets, 0, 256 * sizeof *buckets);
    for (size_t i = 0; i < count; i++) {
        buckets[from[i] >> shift & 255]++;
    }
    for (size_t i = 0; i < 256; i++) {
        unsigned size = buckets[i];

        buckets[i] = (uint16_t)start;
        start += size;
    }
    for (size_t i = 0; i < count; i++) {
        to[buckets[from[i] >> shift & 255]++] = from[i];
    }
}

/* Sorts by the top 32 bits of the range. The order affects only the size. */
static void rank_entries(struct quick_dictionary *dictionary,
                         enum qres_type type, size_t count) {
    int64_t *orders = dictionary->entries;
    int64_t min = INT64_MAX;
    int64_t max = INT64_MIN;
    unsigned pass = 0;
    unsigned bits;
    unsigned drop;

    for (size_t i = 0; i < count; i++) {
        (void)qres_type_order(type, dictionary->keys[FIRST_IDENTIFIER + i],
                              &orders[i]);
        min = orders[i] < min ? orders[i] : min;
        max = orders[i] > max ? orders[i] : max;
    }
    bits = qres_bit_length64((uint64_t)max - (uint64_t)min);
    drop = bits > 32 ? bits - 32 : 0;
    for (size_t i = 0; i < count; i++) {
        dictionary->sorting[0][i] =
            ((uint64_t)orders[i] - (uint64_t)min) >> drop |
            (uint64_t)(FIRST_IDENTIFIER + i) << 32;
    }
    for (; 8 * pass < bits - drop; pass++) {
        sort_by_byte(dictionary->sorting[pass % 2], count, 8 * pass,
                     dictionary->buckets, dictionary->sorting[1 - pass % 2]);
    }
    dictionary->ranks[1] = INT32_MIN;
    for (size_t i = 0; i < count; i++) {
        size_t identifier = (size_t)(dictionary->sorting[pass % 2][i] >> 32);

        dictionary->entries[i] = dictionary->keys[identifier];
        dictionary->ranks[identifier] = (int32_t)i;
    }
}

size_t qres_quick_dictionary_build(struct quick_encoder *encoder,
                                   const struct quick_sequence *sequence) {
    size_t limit = sequence->count / ROWS_PER_ENTRY_MIN;
    size_t count;

    limit = limit < QUICK_DICTIONARY_MAX ? limit : QUICK_DICTIONARY_MAX;
    if (sequence->count < DICTIONARY_ROWS_MIN ||
        sequence->estimate < sequence->count / 64 ||
        !has_recurring_values(encoder, sequence, limit)) {
        return 0;
    }
    count = number_cells(&encoder->dictionary, sequence, limit);
    rank_entries(&encoder->dictionary, (enum qres_type)sequence->header.type,
                 count);
    return count;
}
