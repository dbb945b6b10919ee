/*
 * cell_run.h: the usual cells of a column, many at a time.
 *
 * Module: text/shape. Spec: spec/table.md 3.
 *
 * A short way round qres_shape_read for what nearly all cells are: a number
 * of a few digits, or a time a little later than the one above it. It reads a
 * cell as qres_shape_read does or leaves it alone.
 */
#ifndef QRES_CELL_RUN_H
#define QRES_CELL_RUN_H

#include "row_reader.h"

#define QRES_CELL_RUN_SLACK 32 /* bytes behind the text that may be loaded */

enum qres_cell_run_kind {
    QRES_CELL_RUN_NONE, /* no cell has a short way */
    QRES_CELL_RUN_DECIMAL,
    QRES_CELL_RUN_EPOCH,
    QRES_CELL_RUN_REAL, /* without an exponent */
    QRES_CELL_RUN_SCIENTIFIC,
    QRES_CELL_RUN_TIME
};

/* What the cells of one shape have in common. */
struct qres_cell_run {
    struct qres_shape shape;
    enum qres_cell_run_kind kind;
    int64_t absent;  /* the number whose text stands for a missing one */
    uint64_t marks;  /* eight times the decimal mark, as load_digits has it */
    unsigned width;  /* digits before the mark that may be leading zeros */
    unsigned least;  /* decimals that a cell must have */
    unsigned padded; /* decimals that may be trailing zeros */
    unsigned scale;
    unsigned clock_size; /* time: bytes after the hour, without the suffix */
    bool uses_vectors;
};

void qres_cell_run_open(struct qres_cell_run *run,
                        const struct qres_shape *shape);
/* One column of some rows. */
struct qres_cell_column {
    const uint8_t *text; /* QRES_CELL_RUN_SLACK bytes follow it */
    const struct qres_span *spans;
    size_t stride; /* from the span of a row to that of the next */
    size_t count;
};
/*
 * Fills cells [count], with qres_type_missing where a cell is not accepted.
 * Returns false if all are accepted.
 */
bool qres_cell_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells);

#define QRES_CELL_RUN_LIST_MAX 64

/* The results of qres_shape_read for some cells. */
struct qres_cell_list {
    size_t count;
    int64_t cells[QRES_CELL_RUN_LIST_MAX];
    bool is_read[QRES_CELL_RUN_LIST_MAX]; /* false also if the text is NULL */
    bool is_nudged[QRES_CELL_RUN_LIST_MAX];
};

/*
 * Parses as many of the first cells as the list holds, with the general parser
 * where necessary. The cells must be parts of one text, in its order.
 */
void qres_cell_run_read_list(const struct qres_cell_run *run,
                             const struct qres_cell *cells, size_t count,
                             struct qres_cell_list *list);

/* Affixes are too short for memcmp to pay. */
static inline bool qres_affix_matches(const struct qres_affix *affix,
                                      const uint8_t *text) {
    for (size_t i = 0; i < affix->size; i++) {
        if (text[i] != affix->text[i]) {
            return false;
        }
    }
    return true;
}

/* The cell without the shape's affixes, or an empty one if it lacks them. */
static inline struct qres_cell qres_cell_strip(const struct qres_shape *shape,
                                               struct qres_cell cell) {
    size_t before = shape->prefix.size;
    size_t after = shape->suffix.size;

    return cell.size >= before + after &&
                   qres_affix_matches(&shape->prefix, cell.text) &&
                   qres_affix_matches(&shape->suffix,
                                      cell.text + cell.size - after)
               ? (struct qres_cell){cell.text + before,
                                    cell.size - before - after}
               : (struct qres_cell){cell.text, 0};
}

#endif
