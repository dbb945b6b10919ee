/*
 * pairs.h: lines that name each of their values.
 *
 * Module: protocol/ingest. Devices send {"temp": 21.5, "hum": 40} or print
 * "temp=21.5 hum=40". What is within an object is AM2301.temp, and within an
 * array Power.0.
 */
#ifndef QRES_INGEST_PAIRS_H
#define QRES_INGEST_PAIRS_H

#include <stdbool.h>

#include "table.h"

/* The names and the values of a row, as two lines of CSV. */
struct pairs {
    struct qres_buffer names;
    struct qres_buffer values;
};

struct pairs_options {
    /* The last file's head: a key keeps its escapes if it has them there. */
    struct qres_cell stored;
    /* A JSON string that looks like a number or null is quoted, unless its key
     * is among these columns. */
    struct qres_cell numeric;
    bool keeps_arrays; /* as one cell, if `stored` has such a column */
    bool allows_words; /* before the first pair, and as units */
};

/*
 * False: it is no such line, has no reading, or a name twice; the output is of
 * no use then.
 */
bool pairs_read(struct pairs *pairs, struct qres_cell line,
                const struct pairs_options *options);
/* Whether a line of CSV has this cell. */
bool pairs_has_name(struct qres_cell names, struct qres_cell wanted);
/* Whether a value of pairs_read relies on its quotes to be read as a string. */
bool pairs_is_quoted_string(struct qres_cell name, struct qres_cell value,
                            struct qres_cell numeric);

#endif
