/*
 * relate_keys.c: finds the columns that order or accompany another column.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * A key makes another column smoother when rows are sorted by it. That covers
 * message identifiers and sensor names, and also any function of one column.
 */
#include "relations.h"

#include <string.h>

#define KEY_WINDOWS  4
#define KEY_ROWS_MIN 256
#define KEY_ROWS_MAX 2048

struct key_search {
    struct column_block *block;
    struct scratch scratch;
    int64_t *values; /* [columns][count] */
    uint64_t changes[BLOCK_COLUMNS][KEY_ROWS_MAX / 64];
    uint32_t change_counts[BLOCK_COLUMNS];
    int32_t unsorted[BLOCK_COLUMNS]; /* Q8 bits per row */
    uint32_t count;
};

static const int64_t *column_values(const struct key_search *search,
                                    size_t column) {
    return search->values + column * search->count;
}

static void sample_column(struct key_search *search, size_t index) {
    struct related_column *column = &search->block->columns[index];
    size_t size = search->count / KEY_WINDOWS;
    size_t stride = (search->block->row_count - size) / (KEY_WINDOWS - 1);
    struct sequence sample = {.values = search->values + index * search->count,
                              .count = search->count};
    uint32_t bits = 0;

    for (size_t i = 0; i < KEY_WINDOWS; i++) {
        memcpy(sample.values + i * size, column->cells + i * stride,
               size * sizeof(int64_t));
    }
    (void)qres_estimate_integers(column->column, sample.values, sample.count);
    for (size_t i = 1; i < sample.count; i++) {
        uint32_t is_changed = sample.values[i] != sample.values[i - 1];

        search->changes[index][i / 64] |= (uint64_t)is_changed << i % 64;
        search->change_counts[index] += is_changed;
        bits += difference_bits(sample.values[i], sample.values[i - 1]);
    }
    search->unsorted[index] = (int32_t)(256 * bits / sample.count);
    column->cost =
        (int32_t)(256 * qres_estimate_bits(search->scratch, &sample) /
                  sample.count);
}

/* Inserts a relation into a list of the best `count`. */
static void rank_relation(struct relation *list, size_t count, int32_t gain,
                          unsigned first, unsigned second) {
    if (count > 1 && gain > list[0].gain) {
        list[1] = list[0];
    } else {
        list += count - 1;
    }
    if (gain > list->gain) {
        list->gain = gain;
        list->sources[0] = (uint8_t)first;
        list->sources[1] = (uint8_t)second;
    }
}

/* The Q8 bits per row that an order saves. Gives up early if it saves none. */
static int32_t weigh_order(const struct key_search *search, unsigned column,
                           const uint16_t *order) {
    enum { PARTS = 8 };
    const int64_t *values = column_values(search, column);
    int32_t unsorted = search->unsorted[column];
    int32_t cost = search->block->columns[column].cost;
    uint32_t bits = 0;
    int32_t sorted = 0;

    QRES_ASSERT(search->count >= KEY_ROWS_MIN);
    for (uint32_t part = 1; part <= PARTS; part++) {
        for (size_t i = part; i < search->count; i += PARTS) {
            bits += difference_bits(values[order[i]], values[order[i - 1]]);
        }
        sorted = (int32_t)(256 * PARTS * bits / (part * search->count));
        if (sorted >= unsorted) {
            return 0;
        }
    }
    return (unsorted - sorted) * (cost < unsorted ? cost : unsorted) / unsorted;
}

/* Tries `second` as a key, within the key `first` if that is another column. */
static void try_key(struct key_search *search, unsigned first,
                    unsigned second) {
    struct scratch scratch = search->scratch;
    int64_t *keys = SCRATCH_ARRAY(&scratch, int64_t, search->count);
    const uint16_t *order;

    for (size_t i = 0; i < search->count; i++) {
        keys[i] = column_values(search, second)[i];
        if (first != second) {
            keys[i] = combine_keys(column_values(search, first)[i], keys[i]);
        }
    }
    order = qres_sequence_sort(&scratch, keys, search->count);
    for (unsigned i = 0; i < search->block->count; i++) {
        struct relation *relations = search->block->columns[i].relations;
        const struct relation *single = &relations[RELATION_KEY];

        if (i == first || i == second) {
            continue;
        }
        if (first == second) {
            rank_relation(&relations[RELATION_KEY], 2,
                          weigh_order(search, i, order), first, first);
        } else if (single->gain != 0 && single->sources[0] == first) {
            rank_relation(&relations[RELATION_KEY_PAIR], 1,
                          weigh_order(search, i, order) - single->gain, first,
                          second);
        }
    }
}

/* Only the table's most useful key is combined with the other columns. */
static void try_key_pairs(struct key_search *search) {
    const struct column_block *block = search->block;
    unsigned best = 0;
    int32_t most = 0;
    int32_t cost = 0;

    for (unsigned key = 0; key < block->count; key++) {
        int32_t gain = 0;

        for (unsigned i = 0; i < block->count; i++) {
            const struct relation *relation =
                &block->columns[i].relations[RELATION_KEY];

            gain += relation->sources[0] == key ? relation->gain : 0;
        }
        best = gain > most ? key : best;
        most = gain > most ? gain : most;
        cost += block->columns[key].cost;
    }
    for (unsigned i = 0; most > cost / 16 && i < block->count; i++) {
        if (i != best) {
            try_key(search, best, i);
        }
    }
}

static int32_t weighted_log(uint32_t count) {
    return count != 0 ? (int32_t)(count * log2_q8(count)) : 0;
}

/* Q8 bits to say which `part` of `whole` rows have a property. */
static int32_t choice_bits(uint32_t part, uint32_t whole) {
    return weighted_log(whole) - weighted_log(part) -
           weighted_log(whole - part);
}

static uint32_t count_ones(uint64_t x) {
    x -= x >> 1 & 0x5555555555555555;
    x = (x & 0x3333333333333333) + (x >> 2 & 0x3333333333333333);
    return (uint32_t)(((x + (x >> 4)) & 0x0f0f0f0f0f0f0f0f) *
                          0x0101010101010101 >>
                      56);
}

/* The mutual information between the changes of two columns. */
static void compare_changes(struct key_search *search, unsigned a, unsigned b) {
    struct related_column *columns = search->block->columns;
    const uint32_t *counts = search->change_counts;
    uint32_t both = 0;
    int32_t gain;

    for (size_t i = 0; i < (search->count + 63) / 64; i++) {
        both += count_ones(search->changes[a][i] & search->changes[b][i]);
    }
    gain =
        (choice_bits(counts[a], search->count) - choice_bits(both, counts[b]) -
         choice_bits(counts[a] - both, search->count - counts[b])) /
        (int32_t)search->count;
    rank_relation(&columns[a].relations[RELATION_CHANGES], 2, gain, b, b);
    rank_relation(&columns[b].relations[RELATION_CHANGES], 2, gain, a, a);
}

void qres_relate_keys(struct column_block *block) {
    struct scratch scratch = block->scratch;
    struct key_search *search = SCRATCH_ARRAY(&scratch, struct key_search, 1);
    uint32_t count =
        block->row_count / block->effort->key_share / KEY_WINDOWS * KEY_WINDOWS;

    memset(search, 0, sizeof *search);
    search->block = block;
    search->count = count < KEY_ROWS_MIN   ? KEY_ROWS_MIN
                    : count > KEY_ROWS_MAX ? KEY_ROWS_MAX
                                           : count;
    search->values =
        SCRATCH_ARRAY(&scratch, int64_t, (size_t)block->count * search->count);
    search->scratch = scratch;
    for (unsigned i = 0; i < block->count; i++) {
        sample_column(search, i);
    }
    for (unsigned i = 0; i < block->count; i++) {
        try_key(search, i, i);
        for (unsigned j = 0; block->effort->uses_contexts && j < i; j++) {
            compare_changes(search, i, j);
        }
    }
    try_key_pairs(search);
}
