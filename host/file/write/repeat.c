/*
 * repeat.c: whether rows that are appended are in the file already.
 *
 * Module: file/write.
 */
#include "file_write_private.h"

#include "base_collections.h"

struct qres_cell repeat_last(const struct qres_buffer *text) {
    struct qres_cell rest = {text->data, text->size};
    struct qres_cell none = {NULL, 0};
    struct qres_cell before = none;
    struct qres_cell last = none;

    for (size_t at = 0; at < rest.size;) {
        struct qres_cell line = qres_text_next_line(rest, &at);

        if (line.size != 0) {
            before = last;
            last = line;
        }
    }
    return before.text != NULL && qres_cell_same(before, last) ? none : last;
}

static bool tells_time(const struct qres_table_group *group) {
    bool has_date = false;
    bool has_clock = false;

    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_shape *shape = &group->column[i].shape;
        bool is_time = shape->kind == QRES_SHAPE_TIME;
        /* A format of its own mostly has both. */
        bool is_whole = shape->kind == QRES_SHAPE_EPOCH ||
                        (is_time && shape->written[0] != '\0');

        has_date = has_date || is_whole ||
                   (is_time && shape->layout.order != (uint8_t)QRES_ORDER_NONE);
        has_clock =
            has_clock || is_whole || (is_time && shape->layout.fields != 0);
    }
    return has_date && has_clock;
}

uint32_t repeat_find(const struct qres_table_group *group,
                     struct qres_cell row) {
    struct qres_cell rest = {group->text, group->text_size};
    uint32_t found = 0;
    size_t at = 0;

    if (row.text == NULL || !tells_time(group)) {
        return 0;
    }
    for (uint32_t i = 1; at < rest.size; i++) {
        found = qres_cell_same(qres_text_next_line(rest, &at), row) ? i : found;
    }
    return found < group->rows ? found : group->rows;
}
