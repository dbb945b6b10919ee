/*
 * page_ranks.c: base integers to their ranks in the alphabet.
 *
 * Room: codec. Spec: spec/format.md 4.4, 5.1.
 *
 * A table of stretches leaves one or two values to compare with where a
 * search through all of them takes a dozen steps.
 */
#include "page.h"

#include <string.h>

#define STRETCH_BITS 4 /* up to 16 to 32 stretches per value */

static void index_alphabet(struct page *page) {
    const struct qres_alphabet *alphabet = &page->alphabet;
    struct page_ranks *ranks = &page->ranks;
    uint64_t span = (uint64_t)alphabet->values[alphabet->count - 1] -
                    (uint64_t)alphabet->values[0];
    unsigned length = qres_bit_length64(span);
    size_t wanted = alphabet->count << STRETCH_BITS;
    /* At most two stretches per row, so the table fits `trial`. */
    unsigned bits = qres_bit_length64(
        (wanted < page->count / 2 ? wanted : page->count / 2) | 1);
    uint32_t stretch = 0;

    ranks->starts = (uint16_t *)(void *)page->trial;
    ranks->shift = length > bits ? length - bits : 0;
    ranks->stretches = (uint32_t)(span >> ranks->shift) + 1;
    ranks->least = alphabet->values[0];
    for (size_t i = 0; i < alphabet->count; i++) {
        uint64_t away = (uint64_t)alphabet->values[i] - (uint64_t)ranks->least;

        while (stretch <= away >> ranks->shift) {
            ranks->starts[stretch++] = (uint16_t)i;
        }
    }
    QRES_ASSERT(stretch == ranks->stretches && stretch <= 1u << bits);
    ranks->starts[stretch] = (uint16_t)alphabet->count;
}

static size_t find_rank(const struct page *page, int64_t value, int *found) {
    const struct page_ranks *ranks = &page->ranks;
    uint64_t stretch =
        ((uint64_t)value - (uint64_t)ranks->least) >> ranks->shift;

    if (value >= ranks->least && stretch < ranks->stretches) {
        size_t start = ranks->starts[stretch];

        return start + qres_alphabet_rank(page->alphabet.values + start,
                                          ranks->starts[stretch + 1] - start,
                                          value, found);
    }
    return qres_alphabet_search(&page->alphabet, value, found);
}

/* Puts a new value at its rank; the stretches behind it begin one later. */
static void insert(struct page *page, size_t rank, int64_t value) {
    const struct page_ranks *ranks = &page->ranks;
    uint64_t stretch =
        ((uint64_t)value - (uint64_t)ranks->least) >> ranks->shift;

    stretch = value < ranks->least ? 0 : stretch + 1;
    qres_alphabet_insert(&page->alphabet, rank, value);
    for (; stretch <= ranks->stretches; stretch++) {
        ranks->starts[stretch]++;
    }
}

/* Adds a value if it is new. Returns 0 if the alphabet has no room for it. */
static int join_alphabet(struct page *page, int64_t value, uint64_t *rank) {
    struct qres_alphabet added = {page->added, page->added_count,
                                  QRES_ADDED_MAX};
    int found;

    *rank = find_rank(page, value, &found);
    if (!found) {
        if (qres_alphabet_is_full(&page->alphabet)) {
            return 0;
        }
        insert(page, (size_t)*rank, value);
        qres_alphabet_insert(
            &added, qres_alphabet_search(&added, value, &found), value);
        page->added_count++;
    }
    return 1;
}

/* Writes the ranks to `packed`. Most values are the first of their stretch. */
static size_t rank_rows(struct page *page) {
    const struct page_ranks table = page->ranks;
    const int64_t *alphabet = page->alphabet.values;
    const int64_t *values = page->values;
    uint64_t *ranks = page->packed;
    uint8_t *nearness = page->marks;
    size_t refused = 0;

    for (size_t i = 0, count = page->count; i < count; i++) {
        uint64_t stretch;
        size_t rank;

        if (nearness[i] == QRES_NEARNESS_NONE) {
            continue;
        }
        stretch = ((uint64_t)values[i] - (uint64_t)table.least) >> table.shift;
        rank = table.starts[stretch < table.stretches ? stretch : 0];
        if (alphabet[rank] == values[i]) {
            ranks[i] = rank;
        } else if (!join_alphabet(page, values[i], &ranks[i])) {
            nearness[i] = QRES_NEARNESS_NONE;
            refused++;
        }
    }
    return refused;
}

size_t qres_page_ranks_find(struct page *page) {
    size_t refused;

    index_alphabet(page);
    refused = rank_rows(page);
    if (page->added_count != 0) {
        (void)rank_rows(page); /* new values have shifted the ranks */
    }
    memcpy(page->values, page->packed, page->count * sizeof *page->values);
    return refused;
}
