/*
 * table_group.c: the memory of a group of rows.
 *
 * Module: text/codec. Spec: none.
 */
#include <stdlib.h>
#include <string.h>

#include "text_table.h"

int qres_table_group_open(struct qres_table_group *group, uint32_t columns) {
    memset(group, 0, sizeof *group);
    group->column = calloc((size_t)columns + 1, sizeof *group->column);
    group->columns = group->column != NULL ? columns : 0;
    return group->column != NULL ? QRES_OK : QRES_E_MEMORY;
}

void qres_table_group_free(struct qres_table_group *group) {
    for (uint32_t i = 0; i < group->columns; i++) {
        struct qres_table_column *column = &group->column[i];

        free(column->cells);
        qres_buffer_free(&column->text);
        qres_buffer_free(&column->escapes);
        ARRAY_FREE(&column->general_rows);
    }
    free(group->column);
    qres_buffer_free(&group->odd);
    qres_buffer_free(&group->held_text);
    ARRAY_FREE(&group->held_spans);
    memset(group, 0, sizeof *group);
}
