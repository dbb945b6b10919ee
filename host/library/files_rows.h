/*
 * files_rows.h: rows on their way to a program.
 *
 * Host room: file. Cells gather column by column until they are a batch.
 */
#ifndef QRES_FILE_FILES_ROWS_H
#define QRES_FILE_FILES_ROWS_H

#include "files_door.h"

/* The cells of a column that were read and not yet dropped. */
struct gathered {
    uint64_t kind; /* enum qres_kind */
    unsigned width;
    uint8_t type;  /* enum qres_type, of samples */
    bool is_taken; /* of the group at hand; see files_rows_columns */
    const struct qres_meaning *meaning;
    struct qres_buffer values;
    struct qres_buffer ends;  /* of texts: int64_t [rows + 1] */
    struct qres_buffer marks; /* [rows] 1: there is a value */
    struct qres_buffer bits;  /* the same as the batch has them */
};

struct qres_rows {
    struct qres_file *file;
    struct input in; /* with a position of its own */
    struct print_job job;
    struct qres_counts counts;
    struct qres_counts *told; /* the program's copy; or NULL */
    struct printer printer;
    struct qres_threads *threads;
    char *start; /* copies: the selection may be gone */
    char *stop;
    uint64_t batch_rows;
    uint64_t as;
    struct gathered *columns; /* [printer.chosen_count] */
    uint64_t count;           /* rows gathered */
    uint64_t given;           /* of them in the last batch */
    bool more;                /* groups may follow */
    struct fault fault;       /* said when the rows before it were given */
    struct qres_cells *cells;
    struct qres_batch batch;
};

/* The cell of printer.row[index] behind its column's others, from its text. */
int files_rows_cell(struct qres_rows *rows, uint32_t index);

/* A sample of that enum qres_type as a number. */
double files_rows_sample(uint8_t type, int64_t cell);

/*
 * Takes whole columns of a group where the numbers that are stored say what
 * their texts do: that is ten times as fast. See print_take_columns.
 */
int files_rows_columns(void *context, struct printer *printer);

#endif
