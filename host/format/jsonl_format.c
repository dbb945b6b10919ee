/*
 * jsonl_format.c: column batches as JSON Lines, one object a row.
 *
 * Module: format.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "json_text.h"
#include "native_only.h"
#include "value_printer.h"

struct jsonl_state {
    struct qres_buffer keys; /* `{"a": `, `, "b": ` and so on */
    size_t *ends;            /* [count + 1] of each in `keys` */
    struct printed_column columns[];
};

static int put_json_string(struct qres_buffer *out, struct qres_cell text) {
    size_t before = out->size;
    int result = qres_buffer_put(out, NULL, JSON_QUOTE_BOUND(text.size));

    if (result == QRES_OK) {
        out->size = before + json_quote(text.text, text.size,
                                        (char *)out->data + before);
    }
    return result;
}

static int jsonl_begin(struct format_writer *writer) {
    struct jsonl_state *state =
        calloc(1, sizeof *state + writer->count * sizeof *state->columns);
    int result = QRES_OK;

    writer->state = state;
    if (state == NULL) {
        return QRES_E_MEMORY;
    }
    state->ends = calloc((size_t)writer->count + 1, sizeof *state->ends);
    if (state->ends == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < writer->count && result == QRES_OK; i++) {
        const char *name = writer->fields[i].name;

        result =
            qres_buffer_put(&state->keys, i == 0 ? "{" : ", ", i == 0 ? 1 : 2);
        if (result == QRES_OK) {
            result = put_json_string(&state->keys, qres_cell_of(name));
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(&state->keys, ": ", 2);
        }
        state->ends[i + 1] = state->keys.size;
    }
    return result;
}

static int put_json_value(struct format_writer *writer,
                          const struct printed_column *column,
                          const struct batch_value *value) {
    struct qres_buffer *out = &writer->text;
    /* JSON has no times, bytes, infinities or NaNs. */
    size_t quotes = batch_is_time(column->type.kind) ||
                    column->type.logical == QRES_LOGICAL_CLOCK ||
                    value->form == BATCH_TEXT ||
                    (value->form == BATCH_REAL && !isfinite(value->real));
    int result;

    if (value->form == BATCH_NULL) {
        return qres_buffer_put(out, "null", 4);
    }
    if (value_printer_is_string(column)) {
        return put_json_string(out, value->text);
    }
    result = qres_buffer_put(out, "\"", quotes);
    if (result == QRES_OK) {
        result = value_printer_put(column, value, out);
    }
    return result == QRES_OK ? qres_buffer_put(out, "\"", quotes) : result;
}

static int jsonl_write(struct format_writer *writer,
                       const struct qres_batch *batch) {
    struct jsonl_state *state = writer->state;
    int result = QRES_OK;

    value_printer_prepare(writer, batch, state->columns);
    for (uint64_t row = 0; row < batch->row_count && result == QRES_OK; row++) {
        for (uint32_t i = 0; i < writer->count && result == QRES_OK; i++) {
            struct batch_value value =
                batch_value_at(&state->columns[i].type, &batch->cells[i], row);

            result = qres_buffer_put(&writer->text,
                                     state->keys.data + state->ends[i],
                                     state->ends[i + 1] - state->ends[i]);
            if (result == QRES_OK) {
                result = put_json_value(writer, &state->columns[i], &value);
            }
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(&writer->text, "}\n", 2);
        }
        if (result == QRES_OK) {
            result = format_flush(writer, FORMAT_FLUSH_SIZE);
        }
    }
    return result == QRES_OK ? format_flush(writer, 0) : result;
}

static void jsonl_close(struct format_writer *writer) {
    struct jsonl_state *state = writer->state;

    qres_buffer_free(&state->keys);
    free(state->ends);
    free(state);
}

/* As input, JSON Lines is one layout of a text table (rewrite.h). */
const struct format_entry jsonl_format = {.name = "jsonl",
                                          .extensions = ".jsonl .ndjson ",
                                          .keeps_text = true,
                                          .begin = NATIVE_FUNCTION(jsonl_begin),
                                          .write = NATIVE_FUNCTION(jsonl_write),
                                          .close =
                                              NATIVE_FUNCTION(jsonl_close)};
