/*
 * table_plain.c: stores the rows of a group as lines of text.
 *
 * Module: text/codec. Spec: spec/table.md 1, 4.2.
 */
#include "text_codec_private.h"

#include "text_csv.h"

/* A column of which no row has a cell. */
static int empty_column(struct qres_table_column *column, uint32_t rows) {
    int result = QRES_OK;

    column->text.size = 0;
    column->escapes.size = 0;
    column->missing_count = 0;
    if (column->shape.kind == QRES_SHAPE_TEXT) {
        return qres_text_pack(NULL, 0, &column->text);
    }
    for (uint32_t row = 0; row < rows; row++) {
        column->cells[row] = qres_type_missing(column->shape.type);
    }
    column->missing_count = rows;
    if (column->shape.kind == QRES_SHAPE_WORDS) {
        result = qres_buffer_varint(&column->text, 0);
        if (result == QRES_OK) {
            result = qres_text_pack(NULL, 0, &column->text);
        }
    }
    return result;
}

int qres_table_group_plain(struct qres_table_group *group) {
    struct qres_escapes lines = {0};
    int result = QRES_OK;

    for (uint32_t row = 0; row < group->rows && result == QRES_OK; row++) {
        size_t next = (size_t)(row + 1) * group->columns;
        size_t from = group->spans[next - group->columns].from;
        size_t end =
            row + 1 < group->rows ? group->spans[next].from : group->text_size;
        struct qres_cell line = {group->text + from, end - from};

        result = qres_escapes_add(&lines, row, line);
    }
    if (result == QRES_OK) {
        result = qres_escapes_pack_odd(
            &lines, group->is_open, &(struct qres_text_forms){0}, &group->odd);
    }
    for (uint32_t i = 0; i < group->columns && result == QRES_OK; i++) {
        result = empty_column(&group->column[i], group->rows);
    }
    qres_escapes_free(&lines);
    return result;
}
