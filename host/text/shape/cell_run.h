/*
 * cell_run.h: the usual cells of a column, many at a time.
 *
 * Room: host/table, inner header. Spec: spec/table.md 3.
 *
 * A short way round qres_shape_read for what nearly all cells are: a number
 * of a few digits, or a time a little later than the one above it. It reads a
 * cell as qres_shape_read does or leaves it alone.
 */
#ifndef QRES_CELL_RUN_H
#define QRES_CELL_RUN_H

#include "row_reader.h"

#define QRES_CELL_RUN_SLACK 8 /* bytes behind the text that may be loaded */

enum qres_cell_run_kind {
    QRES_CELL_RUN_NONE, /* no cell has a short way */
    QRES_CELL_RUN_DECIMAL,
    QRES_CELL_RUN_EPOCH,
    QRES_CELL_RUN_FLOAT,   /* a float64 by its fewest digits */
    QRES_CELL_RUN_WIDENED, /* a float32 by those of the float64 that it is */
    QRES_CELL_RUN_TIME
};

/* What the cells of one shape have in common. */
struct qres_cell_run {
    struct qres_shape shape;
    enum qres_cell_run_kind kind;
    int64_t absent; /* the number whose text stands for a missing one */
    uint64_t marks; /* eight times the decimal mark, as load_digits has it */
    unsigned width; /* as the shape has them */
    unsigned least;
    unsigned scale;
    uint64_t floor[19]; /* float: below, by decimals, there is an exponent */
    unsigned whole_max; /* float: more digits have an exponent */
    uint8_t date_size;  /* time: bytes up to the hour */
    uint8_t time_size;  /* time: of the whole cell, affixes left out */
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
/* Fills cells [count]; qres_type_missing: was not read. */
void qres_cell_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells);

#endif
