/*
 * table_export.h: writes selected rows in another file format.
 *
 * Module: file/read.
 */
#ifndef QRES_HOST_TABLE_EXPORT_H
#define QRES_HOST_TABLE_EXPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "format_table.h"

struct file_reader;
struct print_job;
struct printer;
struct typed_table;

/* ==== Typed export (typed_export.c) ======================================= */

/* Writes the row groups of a typed table or an array in a file format. */

/* The caller zeroes it and sets format, out, counts and fault of the writer. */
struct typed_export {
    struct format_writer writer;
    const uint32_t *chosen;
    struct qres_field *fields; /* [writer.count]; the caller may rename them */
    struct qres_logical *types;
    struct batch_columns columns;
};

/* Writes rows of the current row group; `mask` as in typed_table_read. */
int typed_export_group(struct typed_export *export, struct typed_table *table,
                       struct file_reader *reader, const uint8_t *mask);
void typed_export_close(struct typed_export *export);

/* ==== Text export (text_export.c) ========================================= */

/*
 * Writes the rows that a printer selects as CSV or JSON Lines. The cells of a
 * text table keep their original format.
 */

/* Zeroed before it is opened. Release it with typed_export_close(&table). */
struct text_export {
    struct printer *printer;
    struct typed_export
        table; /* a text table uses only its writer and fields */
    int (*put_cell)(struct text_export *export, uint32_t index,
                    struct qres_cell cell);
    struct qres_cell row_end;
    bool is_row_ended; /* by a cell whose quote is never closed */
};

/* Uses the job's output and format. A typed table always gets its header. */
int text_export_open(struct text_export *export, struct printer *printer,
                     bool has_header);
/* Writes the rows that printer_next selected. */
int text_export_group(struct text_export *export);
/* Runs a whole job. */
int print_rows(const struct print_job *job, struct qres_counts *counts,
               struct fault *fault);

#endif
