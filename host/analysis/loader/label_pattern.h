/*
 * label_pattern.h: how the labels of a table's rows alternate in time.
 *
 * Module: analysis/loader. The pattern tells the sensor names of a long table
 * from a status column in a wide one.
 */
#ifndef QRES_LABEL_PATTERN_H
#define QRES_LABEL_PATTERN_H

#include "row_labels.h"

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

#endif
