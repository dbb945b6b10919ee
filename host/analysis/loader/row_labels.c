/*
 * row_labels.c: the distinct labels in some columns, and the label of each row.
 *
 * Module: analysis/loader.
 */
#include "row_labels.h"

#include <stdlib.h>
#include <string.h>

#define BATCH_ROWS 16384
#define PART_MAX   1024 /* bytes of a cell that count, as for a column name */

struct label_reader {
    struct row_labels *labels;
    const struct row_order *order;
    uint32_t field_count;
    size_t row;
    char text[LABEL_FIELDS_MAX * (PART_MAX + 1)];
};

/* Joins the cells of a row without their padding, skipping empty ones. */
static void join_cells(struct label_reader *reader,
                       const struct qres_batch *batch, size_t row) {
    size_t size = 0;

    for (uint32_t i = 0; i < reader->field_count; i++) {
        const char *text = batch->cells[i].values;
        size_t from = (size_t)batch->cells[i].offsets[row];
        size_t end = (size_t)batch->cells[i].offsets[row + 1];

        while (from < end && text[from] == ' ') {
            from++;
        }
        while (from < end && text[end - 1] == ' ') {
            end--;
        }
        end = end - from > PART_MAX ? from + PART_MAX : end;
        if (from < end && size != 0) {
            reader->text[size++] = '.';
        }
        if (from < end) {
            memcpy(reader->text + size, text + from, end - from);
            size += end - from;
        }
    }
    reader->text[size] = '\0';
}

static int find_label(struct name_table *texts, const char *text,
                      uint32_t *label) {
    *label = name_table_add(texts, qres_cell_of(text));
    return *label == NAME_NONE        ? QRES_E_MEMORY
           : *label >= QRES_WORDS_MAX ? QRES_E_RANGE
                                      : QRES_OK;
}

static int take_batch(struct label_reader *reader,
                      const struct qres_batch *batch) {
    const struct row_order *order = reader->order;
    int result = QRES_OK;

    for (size_t i = 0; i < batch->row_count && result == QRES_OK; i++) {
        size_t row = reader->row++;

        if (row < order->row_count && order->stamps[row].time_s != NO_TIME) {
            join_cells(reader, batch, i);
            result =
                find_label(&reader->labels->texts,
                           reader->text[0] != '\0' ? reader->text : LABEL_EMPTY,
                           &reader->labels->of[row]);
        }
    }
    return result;
}

int row_labels_read(struct row_labels *labels, const struct qres_file *file,
                    const struct label_fields *fields,
                    const struct row_order *order, struct qres_error *error) {
    const char *names[LABEL_FIELDS_MAX + 1] = {NULL};
    const struct qres_selection selection = {
        .names = names, .as = QRES_AS_TEXT, .batch_rows = BATCH_ROWS};
    struct label_reader reader = {labels, order, fields->count, 0, ""};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int result;

    QRES_ASSERT(fields->count != 0 && labels->of == NULL);
    for (uint32_t i = 0; i < fields->count; i++) {
        names[i] = qres_file_info(file)->fields[fields->of[i]].name;
    }
    labels->of = calloc(order->row_count + 1, sizeof *labels->of);
    result = labels->of != NULL ? qres_file_read(file, &selection, &rows, error)
                                : QRES_E_MEMORY;
    while (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        result = take_batch(&reader, batch);
    }
    qres_rows_close(rows);
    return result;
}

const char *row_labels_text(const struct row_labels *labels, uint32_t label) {
    return (const char *)name_table_at(&labels->texts, label).text;
}

void row_labels_free(struct row_labels *labels) {
    name_table_free(&labels->texts);
    free(labels->of);
    labels->of = NULL;
}
