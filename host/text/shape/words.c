/*
 * words.c: the dictionary of a column of words.
 *
 * Module: text/shape. Spec: spec/table.md 3.5.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "qres/fix.h"
#include "text_shape_private.h"

#define RECENT_BITS  12
#define SORTED_MIN   16 /* the order of fewer words does not matter */
#define RADIX_MIN    24 /* fewer keys are sorted by comparisons */
#define SYMBOL_COUNT 257

static struct qres_cell word_at(const void *cells, uint32_t number) {
    return ((const struct qres_cell *)cells)[number];
}

static struct hash_keys word_keys(const struct qres_words *words) {
    return (struct hash_keys){word_at, words->cells.items, words->count};
}

int qres_words_reset(struct qres_words *words, size_t capacity) {
    words->cells.count = 0;
    words->count = 0;
    free(words->recent);
    words->recent = NULL;
    hash_table_refill(&words->index, word_keys(words));
    return hash_table_reserve(&words->index, word_keys(words), capacity);
}

int qres_words_find(struct qres_words *words, struct qres_cell cell,
                    uint32_t limit, uint32_t *index) {
    uint32_t *slot = hash_table_slot(&words->index, word_keys(words), cell);

    if (slot == NULL) {
        return QRES_E_MEMORY;
    }
    if (*slot == 0) {
        if (words->count >= limit) {
            return QRES_E_LIMIT;
        }
        RETURN_IF_ERROR(ARRAY_PUSH(&words->cells, cell));
        *slot = ++words->count;
    }
    *index = *slot - 1;
    return QRES_OK;
}

int qres_words_find_all(struct qres_words *words, const struct qres_cell *cells,
                        size_t count, uint32_t limit, int64_t *indices) {
    uint32_t *recent = words->recent;

    if (recent == NULL) {
        recent = words->recent =
            calloc((size_t)1 << RECENT_BITS, sizeof *recent);
        RETURN_IF_ERROR(recent != NULL ? QRES_OK : QRES_E_MEMORY);
    }
    for (size_t i = 0; i < count; i++) {
        struct qres_cell cell = cells[i];
        uint32_t *word = NULL;

        cell_class_prefetch(cells, i, count);
        if (cell.text != NULL) {
            word = &recent[qres_cell_hash_ends(cell) >> (64 - RECENT_BITS)];
        }
        if (word != NULL &&
            (*word == 0 ||
             !qres_cell_same_in_text(words->cells.items[*word - 1], cell))) {
            RETURN_IF_ERROR(qres_words_find(words, cell, limit, word));
            ++*word;
        }
        if (indices != NULL) {
            indices[i] = word != NULL ? (int64_t)*word - 1 : INT64_MIN;
        }
    }
    return QRES_OK;
}

void qres_words_free(struct qres_words *words) {
    ARRAY_FREE(&words->cells);
    hash_table_free(&words->index);
    free(words->recent);
    words->recent = NULL;
    words->count = 0;
}

uint32_t qres_words_limit(size_t count) {
    size_t limit = count / 4 + 2;

    return limit < QRES_WORDS_MAX ? (uint32_t)limit : QRES_WORDS_MAX;
}

/* ---- natural order ------------------------------------------------------- */

/* A word is a label, a decimal or hexadecimal number, and a rest. */
struct sort_key {
    struct qres_cell word;
    uint32_t label_size;
    uint32_t number_end;
    uint32_t index;
    bool has_digit;
};

static struct sort_key make_sort_key(struct qres_cell word, uint32_t index) {
    struct sort_key key = {word, 0, 0, index, false};

    for (; key.number_end < word.size; key.number_end++) {
        uint8_t byte = word.text[key.number_end];

        key.has_digit |= qres_hex_value(byte) < 10;
        if (qres_hex_value(byte) == QRES_NOT_HEX && byte != 'x') {
            if (key.has_digit) {
                break;
            }
            key.label_size = key.number_end + 1;
        }
    }
    return key;
}

/* A total order, so the result does not depend on the C library. */
static int compare_sort_keys(const void *first, const void *second) {
    const struct sort_key *a = first;
    const struct sort_key *b = second;
    int order =
        qres_cell_compare((struct qres_cell){a->word.text, a->label_size},
                          (struct qres_cell){b->word.text, b->label_size});

    order = order != 0 ? order : (int)a->number_end - (int)b->number_end;
    order = order != 0 ? order : qres_cell_compare(a->word, b->word);
    return order != 0 ? order : (a->index > b->index) - (a->index < b->index);
}

/*
 * A key as a string in the order of compare_sort_keys: the label, a zero, four
 * bytes of number_end, the rest of the word, and zeros.
 */
static inline unsigned key_symbol(const struct sort_key *key, size_t at) {
    size_t beyond = at - key->label_size;

    if (at < key->label_size) {
        return key->word.text[at] + 1u;
    }
    if (beyond <= 4) {
        return (unsigned)((uint64_t)key->number_end >> (32 - 8 * beyond) & 255);
    }
    return at - 5 < key->word.size ? key->word.text[at - 5] + 1u : 0;
}

/*
 * A radix sort of keys that agree before symbol `at`, because the strings of
 * sensors share long starts, which each comparison would read again.
 */
/* NOLINTNEXTLINE(misc-no-recursion): each call has at most half the keys */
static void sort_keys(struct sort_key *keys, struct sort_key *spare,
                      uint32_t count, size_t at) {
    for (; NATIVE_ONLY(count >= RADIX_MIN) && at < keys->word.size + 6; at++) {
        uint32_t starts[SYMBOL_COUNT + 1] = {0};
        unsigned largest = 0;

        for (uint32_t i = 0; i < count; i++) {
            starts[key_symbol(&keys[i], at)]++;
        }
        if (starts[key_symbol(keys, at)] == count) {
            continue;
        }
        for (unsigned i = 0; i < SYMBOL_COUNT; i++) {
            largest = starts[i] > starts[largest] ? i : largest;
        }
        for (unsigned i = 1; i <= SYMBOL_COUNT; i++) {
            starts[i] += starts[i - 1];
        }
        memcpy(spare, keys, count * sizeof *keys);
        while (count-- != 0) {
            keys[--starts[key_symbol(&spare[count], at)]] = spare[count];
        }
        for (unsigned i = 0; i < SYMBOL_COUNT; i++) {
            if (i != largest && starts[i + 1] - starts[i] > 1) {
                sort_keys(keys + starts[i], spare, starts[i + 1] - starts[i],
                          at + 1);
            }
        }
        keys += starts[largest];
        count = starts[largest + 1] - starts[largest];
    }
    qsort(keys, count, sizeof *keys, compare_sort_keys);
}

/*
 * True for names that are polled in a fixed cycle, for example. Other cases
 * favour sorting, whose gain may only appear once series are separated by key.
 */
static bool is_arrival_smoother(const uint32_t *ranks, const int64_t *indices,
                                uint32_t rows) {
    int64_t last = 0;
    uint32_t arrival_bits = 0;
    uint32_t sorted_bits = 0;

    for (uint32_t row = 0; row < rows; row++) {
        int64_t index = indices[row] >= 0 ? indices[row] : last;

        arrival_bits += qres_bit_length64(qres_abs64(index - last));
        sorted_bits +=
            qres_bit_length64(qres_abs64((int64_t)ranks[index] - ranks[last]));
        last = index;
    }
    return 2 * arrival_bits < sorted_bits;
}

/*
 * Sorts the keys, which have room for as many more. False, without ranks, if
 * they were already in order.
 */
static bool rank_words(struct sort_key *keys, uint32_t count, uint32_t *ranks) {
    uint32_t sorted = 1;

    while (NATIVE_ONLY(sorted < count) &&
           compare_sort_keys(&keys[sorted - 1], &keys[sorted]) < 0) {
        sorted++;
    }
    if (sorted == count) {
        return false;
    }
    sort_keys(keys, keys + count, count, 0);
    for (uint32_t i = 0; i < count; i++) {
        ranks[keys[i].index] = i;
    }
    return true;
}

int qres_words_sort(struct qres_cell *words, uint32_t count, int64_t *indices,
                    uint32_t rows) {
    struct sort_key *keys;
    uint32_t *ranks;
    uint32_t numbered = 0;

    if (count < SORTED_MIN) {
        return QRES_OK;
    }
    keys = malloc(count * (2 * sizeof *keys + sizeof *ranks));
    if (keys == NULL) {
        return QRES_E_MEMORY;
    }
    ranks = (void *)(keys + 2 * (size_t)count);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = make_sort_key(words[i], i);
        numbered += keys[i].has_digit;
    }
    if (numbered > count / 2 && rank_words(keys, count, ranks) &&
        !is_arrival_smoother(ranks, indices, rows)) {
        for (uint32_t i = 0; i < count; i++) {
            words[i] = keys[i].word;
        }
        for (uint32_t row = 0; row < rows; row++) {
            indices[row] =
                indices[row] >= 0 ? ranks[indices[row]] : indices[row];
        }
    }
    free(keys);
    return QRES_OK;
}
