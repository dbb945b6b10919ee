/*
 * row_labels.h: the distinct labels in some columns, and the label of each row.
 *
 * Module: analysis/loader. In a long table, a label is the name of a sensor.
 */
#ifndef QRES_ROW_LABELS_H
#define QRES_ROW_LABELS_H

#include "name_table.h"
#include "number_table.h"
#include "words.h"

#define LABEL_FIELDS_MAX 8
#define LABEL_EMPTY      "(unnamed)" /* the label of empty cells */

/* The columns whose cells, joined by dots, are the label of a row. */
struct label_fields {
    uint32_t of[LABEL_FIELDS_MAX];
    uint32_t count;
};

/* Zeroed, it gives every row the label 0. */
struct row_labels {
    struct name_table texts;
    uint32_t *of; /* [row_count] numbers in `texts` */
};

/*
 * Reads the labels of the rows that have a time. Returns 0, an error of
 * reading, or, without a fault, QRES_E_RANGE for more than QRES_WORDS_MAX
 * labels. Free the labels in any case.
 */
int row_labels_read(struct row_labels *labels, const struct number_table *table,
                    const struct label_fields *fields,
                    const struct row_order *order, struct fault *fault);
void row_labels_free(struct row_labels *labels);

const char *row_labels_text(const struct row_labels *labels, uint32_t label);

static inline uint32_t row_labels_of(const struct row_labels *labels,
                                     size_t row) {
    return labels->of != NULL ? labels->of[row] : 0;
}

static inline uint32_t row_labels_count(const struct row_labels *labels) {
    return labels->of != NULL ? labels->texts.count : 1;
}

#endif
