/*
 * page_ranks.c: base integers to their ranks in the alphabet.
 *
 * Room: codec. Spec: spec/format.md 4.4, 5.1.
 *
 * A hash table guesses each rank, and a binary search corrects wrong guesses.
 */
#include "page.h"

#include <string.h>

#define SLOTS_PER_VALUE 8 /* at least, if there are enough rows */

struct rank_table {
    uint16_t *guesses; /* [2^bits] in `trial` */
    unsigned bits;
};

static inline uint16_t *guess_of(struct rank_table table, int64_t value) {
    return table.guesses +
           (size_t)((uint64_t)value * 0x9e3779b97f4a7c15u >> (64 - table.bits));
}

/* Enters the values from rank `first` on. */
static void index_alphabet(const struct qres_alphabet *alphabet, size_t first,
                           struct rank_table table) {
    for (size_t i = first; i < alphabet->count; i++) {
        *guess_of(table, alphabet->values[i]) = (uint16_t)i;
    }
}

/* Adds a value if it is new. Returns 0 if the alphabet has no room for it. */
static int join_alphabet(struct page *page, struct rank_table table,
                         int64_t value, uint64_t *rank) {
    struct qres_alphabet added = {page->added, page->added_count,
                                  QRES_ADDED_MAX};
    int found;

    *rank = qres_alphabet_search(&page->alphabet, value, &found);
    if (!found) {
        if (qres_alphabet_is_full(&page->alphabet)) {
            return 0;
        }
        qres_alphabet_insert(&page->alphabet, (size_t)*rank, value);
        index_alphabet(&page->alphabet, (size_t)*rank, table);
        qres_alphabet_insert(
            &added, qres_alphabet_search(&added, value, &found), value);
        page->added_count++;
    }
    *guess_of(table, value) = (uint16_t)*rank;
    return 1;
}

/* Writes the ranks to `packed`. */
static size_t rank_rows(struct page *page, struct rank_table table) {
    const int64_t *alphabet = page->alphabet.values;
    const int64_t *values = page->values;
    uint64_t *ranks = page->packed;
    uint8_t *nearness = page->marks;
    size_t refused = 0;

    for (size_t i = 0, count = page->count; i < count; i++) {
        size_t rank;

        if (nearness[i] == QRES_NEARNESS_NONE) {
            continue;
        }
        rank = *guess_of(table, values[i]);
        if (alphabet[rank] == values[i]) {
            ranks[i] = rank;
        } else if (!join_alphabet(page, table, values[i], &ranks[i])) {
            nearness[i] = QRES_NEARNESS_NONE;
            refused++;
        }
    }
    return refused;
}

size_t qres_page_ranks_find(struct page *page) {
    size_t wanted = page->alphabet.count * SLOTS_PER_VALUE;
    /* At most four slots per row, so the table fits `trial`. */
    struct rank_table table = {
        (void *)page->trial,
        qres_bit_length64(wanted < 2 * page->count ? wanted : 2 * page->count)};
    size_t refused;

    memset(table.guesses, 0, sizeof *table.guesses << table.bits);
    index_alphabet(&page->alphabet, 0, table);
    refused = rank_rows(page, table);
    if (page->added_count != 0) {
        (void)rank_rows(page, table); /* new values have shifted the ranks */
    }
    memcpy(page->values, page->packed, page->count * sizeof *page->values);
    return refused;
}
