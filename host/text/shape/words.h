/*
 * words.h: the dictionary of a column of words.
 *
 * Module: text/shape. Spec: spec/table.md 3.5.
 */
#ifndef QRES_WORDS_H
#define QRES_WORDS_H

#include "hash_table.h"
#include "scalar_text.h"
#include "table.h"

#define QRES_WORDS_MAX 65535

/* Distinct texts in the order they came. */
struct qres_words {
    struct cell_array cells;
    struct hash_table index;
    uint32_t count;
};

/*
 * The index of a word, new ones at the end. QRES_E_LIMIT when there are
 * `limit` others already.
 */
int qres_words_find(struct qres_words *words, struct qres_cell cell,
                    uint32_t limit, uint32_t *index);
/*
 * The same for cells [count] that eight bytes follow. indices [count], unless
 * NULL, gets INT64_MIN where the text is NULL.
 */
int qres_words_find_all(struct qres_words *words, const struct qres_cell *cells,
                        size_t count, uint32_t limit, int64_t *indices);
/* Removes all words and expects up to `capacity`. 0 or QRES_E_MEMORY. */
int qres_words_reset(struct qres_words *words, size_t capacity);
void qres_words_free(struct qres_words *words);

/* How many words a column of `count` cells may have. */
uint32_t qres_words_limit(size_t count);

/*
 * Sorts distinct words by their label and then by their number, so that an
 * index becomes a quantity, unless most have no digits or their present order
 * is much smoother. Renumbers indices[rows], of which negative ones are null.
 * Returns 0 or QRES_E_MEMORY.
 */
int qres_words_sort(struct qres_cell *words, uint32_t count, int64_t *indices,
                    uint32_t rows);

#endif
