/*
 * value_printer.c: prints the values of batches for the text formats.
 *
 * Module: table/format.
 */
#include "table_format_private.h"

#include "base_collections.h"
#include "fault.h"
#include "format_table.h"
#include "table_batch.h"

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
    int result = qres_buffer_put(out, "0x", 2);

    for (size_t i = 0; i < bytes.size && result == QRES_OK; i++) {
        result = qres_buffer_put(out, HEX_TEXT(bytes.text + i, 1), 2);
    }
    return result;
}

int value_printer_put(const struct printed_column *column,
                      const struct series_value *value,
                      struct qres_buffer *out) {
    char text[BATCH_TEXT_SIZE];

    return value->type == SERIES_STRING
               ? put_hexadecimal(value->text, out)
               : qres_buffer_put(out, text,
                                 batch_text_write(&column->type, value,
                                                  column->decimals, text));
}

int value_printer_begin(struct format_writer *writer) {
    for (uint32_t i = 0; i < writer->count; i++) {
        RETURN_IF_ERROR(
            format_add_prefix(writer, qres_cell_of(writer->fields[i].name)));
    }
    writer->state = calloc(writer->count + 1u, sizeof(struct printed_column));
    return writer->state != NULL ? QRES_OK : QRES_E_MEMORY;
}

int value_printer_write(struct format_writer *writer,
                        const struct qres_batch *batch) {
    const struct format_entry *format = writer->format;
    const size_t end_size = strlen(format->row_end);
    struct printed_column *columns = writer->state;

    value_printer_prepare(writer, batch, columns);
    for (uint64_t row = 0; row < batch->row_count; row++) {
        for (uint32_t i = 0; i < writer->count; i++) {
            struct series_value value =
                batch_value_at(&columns[i].type, &batch->cells[i], row);

            RETURN_IF_ERROR(format_put_prefix(writer, i));
            RETURN_IF_ERROR(format->put_value(writer, i, &value));
        }
        RETURN_IF_ERROR(
            qres_buffer_put(&writer->text, format->row_end, end_size));
        RETURN_IF_ERROR(format_flush(writer, FORMAT_FLUSH_SIZE));
    }
    return format_flush(writer, 0);
}
