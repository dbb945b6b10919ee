/*
 * jsonl_format.c: column batches as JSON Lines, one object a row.
 *
 * Module: table/format.
 */
#include <math.h>

#include "base_json.h"
#include "native_only.h"
#include "table_format_private.h"

static int put_json_value(struct format_writer *writer, uint32_t index,
                          const struct series_value *value) {
    const struct printed_column *column =
        (struct printed_column *)writer->state + index;
    struct qres_buffer *out = &writer->text;
    /* JSON has no times, bytes, infinities or NaNs. */
    size_t quotes = batch_is_time(column->type.kind) ||
                    column->type.logical == QRES_LOGICAL_CLOCK ||
                    value->type == SERIES_STRING ||
                    (value->type == SERIES_FLOAT && !isfinite(value->real));
    int result;

    if (value->type == SERIES_NULL) {
        return qres_buffer_put(out, "null", 4);
    }
    if (value_printer_is_string(column)) {
        return json_put_quoted(out, value->text);
    }
    result = qres_buffer_put(out, "\"", quotes);
    if (result == QRES_OK) {
        result = value_printer_put(column, value, out);
    }
    return result == QRES_OK ? qres_buffer_put(out, "\"", quotes) : result;
}

/*
 * As input, JSON Lines is one layout of a text table (rewrite.h).
 */
const struct format_entry jsonl_format = {.name = "jsonl",
                                          .extensions = {".jsonl", ".ndjson"},
                                          .row_end = "}\n",
                                          .begin = value_printer_begin,
                                          .write = value_printer_write,
                                          .put_value =
                                              NATIVE_FUNCTION(put_json_value)};
