/*
 * files_rows.h: rows on their way to a program.
 *
 * Module: file/library. Cells gather column by column until they are a batch.
 */
#ifndef QRES_FILE_FILES_ROWS_H
#define QRES_FILE_FILES_ROWS_H

#include "column_numbers.h"
#include "files_door.h"
#include "qres-scan.h"

struct qres_rows {
    struct qres_file *file;
    struct input in; /* with a position of its own */
    struct print_job job;
    struct qres_counts counts;
    struct qres_counts *told; /* the program's copy; or NULL */
    struct printer printer;
    struct unconverted unconverted; /* reported after the last row */
    struct qres_threads *threads;   /* for the pages of a single row group */
    struct files_scan *scan;        /* reads instead of the printer; or NULL */
    char *start;                    /* copies: the selection may be gone */
    char *stop;
    uint64_t batch_rows;
    uint64_t as;
    bool is_export; /* numbers among words count, and nothing is noticed */
    /* The chosen columns as they are returned, [printer.chosen_count] each: */
    struct qres_field *fields;
    struct qres_logical *types;
    const struct qres_meaning **meanings; /* of the cells of a text table */
    struct batch_columns columns; /* rows that were read and not yet dropped */
    struct batch_column stored;   /* of a typed column before `as` applies */
    uint64_t count;               /* rows gathered */
    uint64_t given;               /* of them in the last batch */
    bool more;                    /* groups may follow */
    struct fault fault;           /* said when the rows before it were given */
    struct qres_batch batch;
};

/*
 * qres_file_read and qres_rows_next within the library: the fault is in *fault
 * or rows->fault, and the batch in rows->batch. Close *rows in any case.
 */
int files_rows_open(const struct qres_file *file,
                    const struct qres_selection *selection, bool is_export,
                    struct qres_rows **rows, struct fault *fault);
int files_rows_next(struct qres_rows *rows);

/* An iterator for files_rows_decode, without filters or threads. */
int files_rows_open_columns(const struct qres_file *file,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count,
                            struct qres_rows **rows, struct fault *fault);
/* Replaces `columns`, `count` and `counts` by those of a range of rows. */
int files_rows_decode(struct qres_rows *rows, const struct qres_row_group *part,
                      struct fault *fault);

/* files_scan.c. rows->scan stays NULL if the selection gains nothing by it. */
int files_scan_open(struct qres_rows *rows,
                    const struct qres_selection *selection);
/* Like printer_next. */
int files_scan_next(struct qres_rows *rows);
void files_scan_close(struct qres_rows *rows);

/* files_statistics.c. `index` is among the chosen columns. */
int files_rows_statistics(struct qres_rows *rows, uint32_t index,
                          const struct qres_row_group *part,
                          struct qres_statistics *out, struct fault *fault);
/*
 * Call it after files_rows_statistics has found bounds and no nulls. Returns
 * whether both bounds are values of the range.
 */
bool files_rows_reach_bounds(const struct qres_rows *rows, uint32_t index,
                             const struct qres_row_group *part);
/* Whether the range is known to have no malformed rows. */
bool files_rows_are_well_formed(const struct qres_rows *rows,
                                const struct qres_row_group *part);

/* files_numbers.c. Whether the stored numbers of a column are unusable. */
bool files_rows_needs_texts(const struct qres_rows *rows, uint32_t index);
/* Describes a chosen column of a text table for column_numbers.h. */
struct column_numbers files_rows_numbers(struct qres_rows *rows,
                                         uint32_t index);

/* Appends the rows that printer_next selected to `columns`. */
int files_rows_take_group(struct qres_rows *rows);

#endif
