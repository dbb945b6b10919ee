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
#include "thread_pool.h"

#define PART_CELLS 16384

/* The rows of a batch that one thread prints at a time. */
struct printed_part {
    struct format_writer writer; /* a copy with a text of its own */
    const struct qres_batch *batch;
    uint64_t first;
    uint64_t end;
    int result;
};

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

static int print_part_rows(struct printed_part *part) {
    struct format_writer *writer = &part->writer;
    const struct qres_batch *batch = part->batch;
    const struct format_entry *format = writer->format;
    const size_t end_size = strlen(format->row_end);
    const struct printed_column *columns = writer->state;

    for (uint64_t row = part->first; row < part->end && row < batch->row_count;
         row++) {
        for (uint32_t i = 0; i < writer->count; i++) {
            struct series_value value =
                batch_value_at(&columns[i].type, &batch->cells[i], row);

            RETURN_IF_ERROR(format_put_prefix(writer, i));
            RETURN_IF_ERROR(format->put_value(writer, i, &value));
        }
        RETURN_IF_ERROR(
            qres_buffer_put(&writer->text, format->row_end, end_size));
    }
    return QRES_OK;
}

/* Task: prints one part into its own text. */
static void print_part(void *parts, uint32_t index, uint32_t worker) {
    struct printed_part part = ((struct printed_part *)parts)[index];

    (void)worker; /* the copy keeps threads off each other's cache lines */
    part.result = print_part_rows(&part);
    ((struct printed_part *)parts)[index] = part;
}

int value_printer_write(struct format_writer *writer,
                        const struct qres_batch *batch) {
    uint32_t workers = writer->crew.worker_count + !writer->crew.worker_count;
    uint64_t most = PART_CELLS / (writer->count + 1u) + 1;
    uint64_t step = batch->row_count / workers + 1;
    struct printed_part *parts = calloc(workers, sizeof *parts);
    int result = parts != NULL ? format_flush(writer, 0) : QRES_E_MEMORY;

    value_printer_prepare(writer, batch, writer->state);
    for (uint32_t i = 0; parts != NULL && i < workers; i++) {
        parts[i] = (struct printed_part){.writer = *writer, .batch = batch};
        parts[i].writer.text = (struct qres_buffer){0};
    }
    for (uint64_t row = 0; result == QRES_OK && row < batch->row_count;) {
        uint32_t count = 0;

        for (; count < workers && row < batch->row_count; count++) {
            parts[count].first = row;
            parts[count].end = row += step < most ? step : most;
        }
        qres_threads_run(&writer->crew, print_part, parts, count);
        for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
            result = parts[i].result == QRES_OK
                         ? format_flush(&parts[i].writer, 0)
                         : parts[i].result;
        }
    }
    for (uint32_t i = 0; parts != NULL && i < workers; i++) {
        qres_buffer_free(&parts[i].writer.text);
    }
    free(parts);
    return result;
}
