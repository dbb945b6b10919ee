/*
 * day_reader.c: reads the rows of a day file as lines of CSV.
 *
 * Module: query.
 */
#include "day_reader.h"

#include <string.h>

#include "csv_output.h"
#include "row_reader.h"

int day_reader_open(struct day_reader *reader, const struct input *file,
                    struct print_job job) {
    int result;

    *reader = (struct day_reader){.in = *file, .job = job};
    input_seek(&reader->in, 0);
    output_memory(&reader->text);
    reader->job.in = &reader->in;
    reader->job.out = &reader->text;
    result = printer_open(&reader->printer, &reader->job, &reader->counts,
                          &reader->fault);
    if (result == QRES_OK && reader->printer.source.kind != SOURCE_CSV) {
        result = printer_begin_typed(&reader->printer);
    }
    return fault_code(&reader->fault, result);
}

int day_reader_group(struct day_reader *reader, bool *has_more) {
    int result = output_restart(&reader->text, 0, &reader->fault);

    reader->at = 0;
    *has_more = true;
    if (result == QRES_OK) {
        result = printer_next(&reader->printer, has_more, &reader->fault);
    }
    return fault_code(&reader->fault, result);
}

static uint8_t delimiter_of(const struct day_reader *reader) {
    return reader->printer.source.kind == SOURCE_CSV
               ? reader->printer.table.dialect.separator
               : ',';
}

/* Only a file that was put into the archive by other means needs this. */
static bool change_delimiter(struct day_reader *reader,
                             struct qres_cell *line) {
    struct qres_cell cell;
    int result = QRES_OK;

    reader->line.size = 0;
    while (result == QRES_OK &&
           qres_row_next_cell(line, delimiter_of(reader), &cell)) {
        result = csv_output_cell(&reader->line, cell);
        if (result == QRES_OK) {
            result = qres_buffer_put(&reader->line, ",", 1);
        }
    }
    *line = (struct qres_cell){reader->line.data, reader->line.size - 1};
    return fault_code(&reader->fault, result) == QRES_OK;
}

/* Returns the size of the first row with its ending. */
static size_t cut_line(const struct day_reader *reader, struct qres_cell text,
                       struct qres_cell *line) {
    const uint8_t *end = memchr(text.text, '\n', text.size);
    size_t size = end != NULL ? (size_t)(end - text.text) + 1 : text.size;

    if (memchr(text.text, '"', size) != NULL) {
        const struct qres_cut cut = {delimiter_of(reader), false, true};
        struct qres_span span;
        struct qres_row row;

        (void)qres_row_cut(&row, &cut, text.text, text.size, &span, 1);
        size = row.size;
    }
    *line = (struct qres_cell){text.text, size};
    if (line->text[size - 1] == '\n') {
        line->size -= size > 1 && line->text[size - 2] == '\r' ? 2 : 1;
    }
    return size;
}

bool day_reader_line(struct day_reader *reader, struct qres_cell *line) {
    size_t size = (size_t)reader->text.size;

    /* An empty line is a row only if it is a single, empty cell. */
    do {
        if (reader->at == size) {
            return false;
        }
        reader->at +=
            cut_line(reader,
                     (struct qres_cell){reader->text.memory + reader->at,
                                        size - reader->at},
                     line);
    } while (line->size == 0 && reader->printer.chosen_count != 1);
    return delimiter_of(reader) == ',' || change_delimiter(reader, line);
}

bool day_reader_header(struct day_reader *reader, struct qres_cell *line) {
    const struct qres_dialect *dialect = &reader->printer.table.dialect;

    if (reader->printer.source.kind != SOURCE_CSV || !dialect->header ||
        dialect->header_from >= dialect->head.size) {
        return false;
    }
    (void)cut_line(
        reader,
        (struct qres_cell){dialect->head.data + dialect->header_from,
                           dialect->head.size - dialect->header_from},
        line);
    return delimiter_of(reader) == ',' || change_delimiter(reader, line);
}

void day_reader_close(struct day_reader *reader) {
    printer_close(&reader->printer);
    output_close(&reader->text);
    qres_buffer_free(&reader->line);
}
