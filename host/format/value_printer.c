/*
 * value_printer.c: prints the values of batches for the text formats.
 *
 * Module: format.
 */
#include "value_printer.h"

#include "batch_text.h"

void value_printer_prepare(const struct format_writer *writer,
                           const struct qres_batch *batch,
                           struct printed_column *columns) {
    for (uint32_t i = 0; i < writer->count; i++) {
        struct printed_column *column = &columns[i];
        unsigned decimals;

        column->type = batch_type_of(&writer->fields[i], &writer->types[i]);
        column->type.is_general = writer->is_array;
        decimals = batch_text_decimals(&column->type, &batch->cells[i],
                                       batch->row_count);
        if (decimals > column->decimals) {
            column->decimals = (uint8_t)decimals;
        }
    }
}

static int put_hexadecimal(struct qres_cell bytes, struct qres_buffer *out) {
    static const char digits[] = "0123456789abcdef";
    int result = qres_buffer_put(out, "0x", 2);

    for (size_t i = 0; i < bytes.size && result == QRES_OK; i++) {
        const char pair[] = {digits[bytes.text[i] >> 4],
                             digits[bytes.text[i] & 15]};

        result = qres_buffer_put(out, pair, sizeof pair);
    }
    return result;
}

int value_printer_put(const struct printed_column *column,
                      const struct batch_value *value,
                      struct qres_buffer *out) {
    char text[BATCH_TEXT_SIZE];

    return value->form == BATCH_TEXT
               ? put_hexadecimal(value->text, out)
               : qres_buffer_put(out, text,
                                 batch_text_write(&column->type, value,
                                                  column->decimals, text));
}
