/*
 * row_labels.c: the distinct labels in some columns, and the label of each row.
 *
 * Module: file/library.
 */
#include "row_labels.h"

#include "base_collections.h"
#include "fault.h"
#include "number_table.h"
#include "text_shape.h"

#define PART_MAX 1024 /* bytes of a cell that count, as for a column name */

/* Joins the cells of a row without their padding, skipping empty ones. */
static uint32_t add_label(struct name_table *texts,
                          const struct table_cursor *cursor, uint32_t count,
                          size_t row) {
    char text[LABEL_FIELDS_MAX * (PART_MAX + 1)];
    size_t size = 0;

    for (uint32_t i = 0; i < count; i++) {
        struct qres_cell cell =
            qres_cell_trim(table_cursor_text(cursor, i, row), " ", " ");

        if (cell.size != 0 && size != 0) {
            text[size++] = '.';
        }
        cell.size = cell.size < PART_MAX ? cell.size : PART_MAX;
        memcpy(text + size, cell.text, cell.size);
        size += cell.size;
    }
    text[size] = '\0';
    return name_table_add(texts,
                          qres_cell_of(text[0] != '\0' ? text : LABEL_EMPTY));
}

int row_labels_read(struct row_labels *labels, const struct number_table *table,
                    const struct label_fields *fields,
                    const struct row_order *order, struct fault *fault) {
    struct table_cursor cursor;
    uint32_t label = 0;

    QRES_ASSERT(fields->count != 0 && labels->of == NULL);
    labels->of = calloc(order->row_count + 1, sizeof *labels->of);
    if (labels->of == NULL) {
        return fault_memory(fault);
    }
    cursor = table_cursor_open(table, fields->of, fields->count, QRES_AS_TEXT,
                               fault);
    while (label < QRES_WORDS_MAX && table_cursor_next(&cursor)) {
        for (size_t i = 0; i < cursor.count && label < QRES_WORDS_MAX; i++) {
            if (order->stamps[cursor.first + i].time_s != NO_TIME) {
                label = add_label(&labels->texts, &cursor, fields->count, i);
                labels->of[cursor.first + i] = label;
            }
        }
    }
    RETURN_IF_ERROR(table_cursor_close(
        &cursor, label != NAME_NONE ? QRES_OK : QRES_E_MEMORY));
    return label < QRES_WORDS_MAX ? QRES_OK : QRES_E_RANGE;
}

const char *row_labels_text(const struct row_labels *labels, uint32_t label) {
    return (const char *)name_table_at(&labels->texts, label).text;
}

void row_labels_free(struct row_labels *labels) {
    name_table_free(&labels->texts);
    free(labels->of);
    labels->of = NULL;
}
