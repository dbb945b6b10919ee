/*
 * row_labels.h: finds the labels of the rows of a long table.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_ROW_LABELS_H
#define QRES_HOST_ROW_LABELS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

struct fault;
struct number_table;
struct row_order;

/* ==== Row labels (row_labels.c) =========================================== */

/*
 * The distinct labels in some columns, and the label of each row. In a long
 * table, a label is the name of a sensor.
 */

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

/* ==== Label pattern (label_pattern.c) ===================================== */

/*
 * How the labels of a table's rows alternate in time. The pattern tells the
 * sensor names of a long table from a status column in a wide one.
 */

struct label_pattern {
    uint32_t count;        /* of labels; the next three count some of them */
    uint32_t simultaneous; /* mostly at the same instants as another label */
    uint32_t interleaved;  /* mostly preceded by a row of another label */
    uint32_t periodic;     /* interleaved, and at a steady interval */
    bool is_concurrent;    /* the labels' time ranges overlap */
    bool is_steady;        /* the rows have a steady interval without labels */
    bool is_grouped;       /* the file has all rows of a label together */
    bool is_unique;        /* a label seldom occurs twice at one instant */
    bool is_complete;      /* most instants have most labels */
};

/*
 * Describes `labels` within each of the coarser `groups`, which may be zeroed.
 * Returns 0 or QRES_E_MEMORY.
 */
int label_pattern_find(struct label_pattern *pattern,
                       const struct row_order *order,
                       const struct row_labels *groups,
                       const struct row_labels *labels);

/* ==== Name hint (name_hint.c) ============================================= */

/* What the name of a column suggests about a long table. */

enum name_hint {
    HINT_NONE,
    HINT_ID,       /* "entity_id", "SensorID" */
    HINT_SENSOR,   /* "sensor", "Series", "TagName", "_field" */
    HINT_VALUE,    /* "value", "state" */
    HINT_UNIT,     /* "unit_of_measurement" */
    HINT_ATTRIBUTE /* "quality", "hour": never the name of a sensor */
};

/* Decided by the last word of the name, in any case. */
enum name_hint name_hint_of(const char *name);

#endif
