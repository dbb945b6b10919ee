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

#define RECENT_BITS 12
#define SORTED_MIN  16 /* the order of fewer words does not matter */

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
    uint64_t head; /* orders most words; 0: it cannot */
    uint32_t label_size;
    uint32_t number_end;
    uint32_t index;
    bool has_digit;
};

static struct sort_key make_sort_key(struct qres_cell word, uint32_t index) {
    struct sort_key key = {word, 0, 0, 0, index, false};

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
    for (size_t i = 0; NATIVE_ONLY(word.size <= 7) && i < 7; i++) {
        key.head = key.head << 8 | qres_cell_byte(word, i);
    }
    return key;
}

static int compare_starts(const uint8_t *a, size_t a_size, const uint8_t *b,
                          size_t b_size) {
    size_t size = a_size < b_size ? a_size : b_size;
    int order = size != 0 ? memcmp(a, b, size) : 0;

    return order != 0 ? order : (int)a_size - (int)b_size;
}

/* A total order, so the result does not depend on the C library. */
static int compare_sort_keys(const void *first, const void *second) {
    const struct sort_key *a = first;
    const struct sort_key *b = second;
    int order;

    /* Labels of one size decide first, or else the whole words do. */
    if (a->head != b->head && a->head != 0 && b->head != 0 &&
        a->label_size == b->label_size && a->number_end == b->number_end) {
        return a->head < b->head ? -1 : 1;
    }
    order = compare_starts(a->word.text, a->label_size, b->word.text,
                           b->label_size);
    order = order != 0 ? order : (int)a->number_end - (int)b->number_end;
    return order != 0 ? order
                      : compare_starts(a->word.text, a->word.size, b->word.text,
                                       b->word.size);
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

/* Sorts the keys. False, without ranks, if they were already in order. */
static bool rank_words(struct sort_key *keys, uint32_t count, uint32_t *ranks) {
    uint32_t sorted = 1;

    while (NATIVE_ONLY(sorted < count) &&
           compare_sort_keys(&keys[sorted - 1], &keys[sorted]) < 0) {
        sorted++;
    }
    if (sorted == count) {
        return false;
    }
    qsort(keys, count, sizeof *keys, compare_sort_keys);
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
    keys = malloc(count * (sizeof *keys + sizeof *ranks));
    if (keys == NULL) {
        return QRES_E_MEMORY;
    }
    ranks = (void *)(keys + count);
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
