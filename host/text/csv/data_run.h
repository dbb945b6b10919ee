/*
 * data_run.h: locates the data rows of a text below a preamble.
 *
 * Module: text/csv. A run is a sequence of lines with the same delimiter and
 * with numbers or timestamps in the same places. Settings form runs too, but
 * they begin with a key that does not repeat.
 */
#ifndef QRES_DATA_RUN_H
#define QRES_DATA_RUN_H

#include "text_line.h"

#define QRES_LOOK_SIZE ((size_t)1 << 16) /* suffices for most texts */
/* The longest preamble and enough rows after it. */
#define QRES_LONG_LOOK_SIZE (QRES_TABLE_PREAMBLE_MAX + QRES_LOOK_SIZE)

/* Offsets are those of lines in the text. */
struct qres_data_run {
    size_t above; /* the last non-empty line before the run; else `from` */
    size_t from;
    size_t to;
    uint32_t rows;     /* 0: the text has no recognisable data rows */
    uint8_t separator; /* a first guess, possibly QRES_BLANKS */
    /* The start of an earlier run that may be a table too, or SIZE_MAX. */
    size_t rival;
};

/* Finds the first run of data rows that starts within the preamble limit. */
void qres_data_run_find(struct qres_data_run *run, struct qres_cell text);

/*
 * The line of words above a later table of another kind, within QRES_LOOK_SIZE
 * bytes after the run; else SIZE_MAX.
 */
size_t qres_data_run_next_table(struct qres_cell text,
                                const struct qres_data_run *run);

/*
 * Whether the first QRES_LOOK_SIZE bytes of a longer text may all be preamble,
 * so that detection needs QRES_LONG_LOOK_SIZE bytes.
 */
bool qres_data_run_needs_more(struct qres_cell text,
                              const struct qres_head_choice *choice);

/* The text from its header row on, or from the line above its data rows. */
struct qres_cell qres_data_run_rows(const struct qres_dialect *dialect,
                                    struct qres_cell text);

#endif
