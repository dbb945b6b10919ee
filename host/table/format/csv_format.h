/*
 * csv_format.h: the parts of the CSV writer, for rows that are appended to a
 * text table.
 *
 * Module: table/format.
 */
#ifndef QRES_CSV_FORMAT_H
#define QRES_CSV_FORMAT_H

#include "value_printer.h"

/* Seconds since 1970 of the years 1 and 10000: text tables hold no others. */
#define CSV_SECONDS_MIN INT64_C(-62135596800)
#define CSV_SECONDS_END INT64_C(253402300800)

/* Quotes whatever would otherwise be split, trimmed or read as null. */
int csv_put_string(struct qres_buffer *out, const uint8_t *text, size_t size);
/* Appends the header row, and the units row if there is one; counts both. */
int csv_put_header(const struct format_writer *writer, struct qres_buffer *out,
                   uint32_t *lines);
/* Appends one cell. `is_alone`: it is the only one in its row. */
int csv_put_cell(const struct format_writer *writer, uint32_t column,
                 const struct printed_column *printed,
                 const struct series_value *value, bool is_alone,
                 struct qres_buffer *out);

#endif
