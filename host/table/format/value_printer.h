/*
 * value_printer.h: prints the values of batches for the text formats.
 *
 * Module: table/format.
 */
#ifndef QRES_VALUE_PRINTER_H
#define QRES_VALUE_PRINTER_H

#include "format_table.h"

/* What is remembered of a column between batches. */
struct printed_column {
    struct batch_type type;
    uint8_t decimals; /* of the second; it only grows, so rows stay alike */
};

/* Takes the type of each column from the writer, for the rows of this batch. */
void value_printer_prepare(const struct format_writer *writer,
                           const struct qres_batch *batch,
                           struct printed_column *columns);
/* Appends a value that is neither null nor a string; bytes in hexadecimal. */
int value_printer_put(const struct printed_column *column,
                      const struct series_value *value,
                      struct qres_buffer *out);

/* Steps of both text formats. Their state is a printed_column per column. */
int value_printer_begin(struct format_writer *writer);
format_take value_printer_write;

static inline bool
value_printer_is_string(const struct printed_column *column) {
    return column->type.kind == QRES_TEXT &&
           column->type.logical != QRES_LOGICAL_BINARY;
}

#endif
