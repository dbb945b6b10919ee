/*
 * query_writer.h: writes the rows of a query as CSV, JSON Lines or an array.
 *
 * Module: query/engine. A row lists only the cells that it has.
 */
#ifndef QRES_QUERY_WRITER_H
#define QRES_QUERY_WRITER_H

#include "format_table.h"
#include "query_cell.h"
#include "query_columns.h"

struct query_array;

/* The caller zeroes it and sets the fields above `row_count`. */
struct query_writer {
    const struct query_columns *columns;
    enum qres_form form;
    bool escapes_formulas;
    unsigned time_digits; /* 0, 3, 6 or 9 */
    output_sink *write;
    void *context;
    struct fault *fault;

    uint64_t row_count;
    int result; /* the first error, which all functions return */
    const struct query_cell **slots; /* [output_count] of the current row */
    struct format_writer rows;       /* its text is not yet written */
    struct qres_buffer unquoted;
    struct qres_buffer escaped;
    struct query_array *array;
};

int query_writer_open(struct query_writer *writer);
/* `time_ns` is the row's instant, or INT64_MIN if it has no timestamp. */
int query_writer_row(struct query_writer *writer, int64_t time_ns,
                     const struct query_cell *cells, size_t count);
/* A row of CSV, without its line ending, that has the first `count` columns. */
int query_writer_line(struct query_writer *writer, struct qres_cell line,
                      uint32_t count);
int query_writer_flush(struct query_writer *writer);
/* CSV has a header row even without rows. */
int query_writer_finish(struct query_writer *writer);
void query_writer_close(struct query_writer *writer);

#endif
