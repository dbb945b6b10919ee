/*
 * quantum.h: rounds values as coarsely as an error bound allows.
 *
 * Module: text/number. Spec: spec/format.md 4.5.
 */
#ifndef QRES_HOST_QUANTUM_H
#define QRES_HOST_QUANTUM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "absent_codes.h"
#include "qres/front.h"

/* A column and the error that it may have. */
struct qres_quantum_goal {
    enum qres_type type;
    unsigned scale; /* of integers: value = cell / 10^scale */
    double bound;   /* largest distance, 0: none */
    bool is_narrow; /* the values are also compared as float32 */
    uint8_t level;  /* of the pages */
};

struct qres_quantum {
    struct qres_front front; /* for the encoder; step 0: cells stay as is */
    struct qres_front_map map;
    enum qres_type type;
    unsigned scale;
    bool is_narrow;
    uint8_t level;       /* of the pages */
    double unit;         /* integers: 10^scale, floats: 1 */
    double bound;        /* of the values */
    uint64_t reach;      /* integers: the same in cells */
    struct absent codes; /* for missing values; they stay exact */
};

/*
 * Chooses the quantum of a column.
 *
 *   quantum  out
 *   goal     in
 *   cells    in  [count]  the first ones: their decimals make a better grid
 *
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_quantum_init(struct qres_quantum *quantum,
                                      const struct qres_quantum_goal *goal,
                                      const int64_t *cells, size_t count);
/* Looks for missing-value codes in the cells that will be rounded next. */
void qres_quantum_look(struct qres_quantum *quantum, const int64_t *cells,
                       size_t count);
/* The nearest cell of the quantum; the same cell if none is within the bound:
 * NaNs, infinities and missing cells among them. */
int64_t qres_quantum_round(const struct qres_quantum *quantum, int64_t cell);
/* The same for `count` cells in place. No value becomes the missing cell. */
void qres_quantum_round_cells(const struct qres_quantum *quantum,
                              int64_t *cells, size_t count);
/* Whether `coded` may stand for `cell`: the same, or numbers within bound. */
bool qres_quantum_allows(const struct qres_quantum *quantum, int64_t cell,
                         int64_t coded);
/* The test that a user applies: |a - b| <= bound in float64. */
bool qres_quantum_is_near(const struct qres_quantum *quantum, double original,
                          double restored);
/* A cell as a number; NaN if it is missing. */
double qres_quantum_value(enum qres_type type, double unit, int64_t cell);

#endif
