/*
 * text_export.h: writes the rows that a printer selects as CSV or JSON Lines.
 *
 * Module: file/read. The cells of a text table keep their original format.
 */
#ifndef QRES_TEXT_EXPORT_H
#define QRES_TEXT_EXPORT_H

#include "printer.h"
#include "typed_export.h"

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
