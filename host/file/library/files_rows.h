/*
 * files_rows.h: converts the cells of a text table to typed batches.
 *
 * Module: file/library.
 */
#ifndef QRES_HOST_FILES_ROWS_H
#define QRES_HOST_FILES_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "fault.h"
#include "printer.h"
#include "unconverted.h"

struct qres_threads;

/* ==== Files rows (files_rows.c) =========================================== */

/*
 * Rows on their way to a program. Cells gather column by column until they are
 * a batch.
 */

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
    struct batch_column stored;   /* a column before `as`, or a dictionary */
    struct u32_array codes;       /* of that dictionary */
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
/* Returns the cells of a column of a text table as strings, even NA. */
void files_rows_keep_text(struct qres_rows *rows, uint32_t index);

/* An iterator for files_rows_decode, without filters or threads. */
int files_rows_open_columns(const struct qres_file *file,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count,
                            struct qres_rows **rows, struct fault *fault);
/* Replaces `columns`, `count` and `counts` by those of a range of rows. */
int files_rows_decode(struct qres_rows *rows, const struct qres_row_group *part,
                      struct fault *fault);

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

/* ==== Files text (files_text.c) =========================================== */

/*
 * How the text that a file was made from is written. For clients in host/ that
 * read cells with QRES_AS_TEXT and must parse or imitate them. A file that was
 * not made from text has the defaults. Call these after qres_file_info has
 * returned fields.
 */

/* The strings or numbers that say the time, and their format; or none. */
struct time_key files_text_times(const struct qres_file *file);
/* By default a comma. */
char files_text_delimiter(const struct qres_file *file);
/* By default a point. */
char files_text_decimal_mark(const struct qres_file *file, uint32_t field);

/* ==== Files types (files_types.c) ========================================= */

/*
 * Times of day and declared types in text tables. Rules:
 * spec/inference.md.
 */

/*
 * Keeps times of day and durations as timestamps since 1970-01-01, for callers
 * that need only a time axis. Call it before the file is first used.
 */
void files_types_keep_timestamps(struct qres_file *file);

/*
 * Reads the columns of a .qres file that have a declared type, so that `notice`
 * receives the cells that do not fit. Errors are left to later readers.
 */
void files_types_check(const char *path, const struct qres_options *options);

#endif
