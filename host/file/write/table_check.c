/*
 * table_check.c: whether the groups of a table give their text back.
 *
 * Host room: file. Spec: spec/table.md 1, 6.
 */
#include "table_check.h"

#include <stdlib.h>
#include <string.h>

#include "side.h"

static int compare(void *context, const uint8_t *text, size_t size) {
    struct table_check *check = context;

    if (check->expected == NULL) {
        return QRES_OK;
    }
    if (size > check->left || memcmp(text, check->expected, size) != 0) {
        return QRES_E_STATE;
    }
    check->expected += size;
    check->left -= size;
    return QRES_OK;
}

static int expect_end(struct table_check *check) {
    int result = qres_table_decoder_finish(check->decoder);

    return result == QRES_OK && check->left != 0 ? QRES_E_STATE : result;
}

int table_check_open(struct table_check *check,
                     const struct qres_dialect *dialect) {
    int result = qres_dialect_pack(dialect, &check->note);

    if (result == QRES_OK) {
        result = qres_dialect_unpack(&check->dialect, check->note.data,
                                     check->note.size);
    }
    if (result == QRES_OK) {
        check->group.columns = dialect->columns;
        check->group.column =
            calloc((size_t)dialect->columns + 1, sizeof *check->group.column);
        result = check->group.column == NULL
                     ? QRES_E_MEMORY
                     : qres_table_decoder_open(&check->decoder, &check->dialect,
                                               compare, check);
    }
    if (result == QRES_OK) {
        check->expected = dialect->head.data;
        check->left = dialect->head.size;
        result = expect_end(check);
    }
    return result;
}

/* The shape through its bytes; the cells are the encoder's to check. */
static int read_column(struct table_check *check,
                       const struct qres_table_column *from,
                       struct qres_table_column *column) {
    int result;

    check->note.size = 0;
    result = qres_shape_pack(&from->shape, &check->note);
    if (result == QRES_OK) {
        result = qres_shape_unpack(&column->shape, check->note.data,
                                   check->note.size);
    }
    column->cells = from->cells;
    column->text.size = 0;
    return result == QRES_OK && from->shape.type == QRES_TYPE_BYTES
               ? qres_buffer_put(&column->text, from->text.data,
                                 from->text.size)
               : result;
}

int table_check_group(struct table_check *check,
                      const struct qres_table_group *group,
                      const struct qres_buffer *side, bool is_rounded) {
    int result = QRES_OK;

    check->group.rows = group->rows;
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        result = read_column(check, &group->column[i], &check->group.column[i]);
    }
    if (result == QRES_OK) {
        result = side_unpack(&check->group, side->data, side->size);
    }
    check->expected = is_rounded ? NULL : group->text;
    check->left = is_rounded ? 0 : group->text_size;
    if (result == QRES_OK) {
        result = qres_table_decoder_group(check->decoder, &check->group);
    }
    if (result == QRES_OK) {
        result = expect_end(check);
    }
    if (result != QRES_OK) {
        check->expected = NULL; /* what is held back is of no use */
        result = qres_table_decoder_finish(check->decoder) != QRES_OK ||
                         result == QRES_E_MEMORY
                     ? QRES_E_MEMORY
                     : QRES_E_STATE;
    }
    return result;
}

int table_check_side(struct table_check *check,
                     const struct qres_table_group *group,
                     struct qres_buffer *side, bool is_rounded) {
    int result;

    side->size = 0;
    result = side_pack(group, side);
    return result == QRES_OK && !check->is_off
               ? table_check_group(check, group, side, is_rounded)
               : result;
}

void table_check_close(struct table_check *check) {
    qres_table_decoder_close(check->decoder);
    for (uint32_t i = 0;
         check->group.column != NULL && i < check->group.columns; i++) {
        qres_buffer_free(&check->group.column[i].text);
        qres_buffer_free(&check->group.column[i].escapes);
    }
    free(check->group.column);
    qres_buffer_free(&check->group.odd);
    qres_buffer_free(&check->note);
    qres_dialect_free(&check->dialect);
}
