/*
 * union_units.c: what stands below the names of columns, above the first row.
 *
 * Room: host/table. Celsius and Fahrenheit do not go into one column.
 */
#include "data_run.h"
#include "union_parts.h"

int qres_union_find_units(struct qres_union_layout *layout) {
    const struct qres_dialect *dialect = &layout->dialect;
    const struct qres_cut cut = {dialect->separator, false, true};
    size_t size = dialect->columns * sizeof(struct qres_span);
    size_t at = dialect->header_from;
    bool is_below = false;
    int result = QRES_OK;

    while (dialect->header && result == QRES_OK && at < dialect->head.size) {
        struct qres_span *spans;
        struct qres_row row;

        result = qres_buffer_put(&layout->units, NULL, size);
        if (result != QRES_OK) {
            break;
        }
        layout->units.size -= size;
        spans = (void *)(layout->units.data + layout->units.size);
        (void)qres_row_cut(&row, &cut, dialect->head.data + at,
                           dialect->head.size - at, spans, dialect->columns);
        if (is_below && !row.irregular && row.cells == dialect->columns &&
            !qres_line_is_setting(
                (struct qres_cell){dialect->head.data + at,
                                   row.size - (row.ending != QRES_ENDING_NONE)},
                dialect->separator)) {
            for (uint32_t i = 0; i < row.cells; i++) {
                spans[i].from += (uint32_t)at;
            }
            layout->units.size += size;
        }
        is_below = true;
        at += row.size;
    }
    return result;
}

uint32_t qres_union_unit_lines(const struct qres_union_layout *layout) {
    return (uint32_t)(layout->units.size / sizeof(struct qres_span) /
                      layout->dialect.columns);
}

struct qres_cell qres_union_unit(const struct qres_union_layout *layout,
                                 uint32_t line, uint32_t column) {
    const struct qres_span *spans = (const void *)layout->units.data;
    struct qres_cell cell = {NULL, 0};

    if (column < layout->dialect.columns &&
        line < qres_union_unit_lines(layout)) {
        spans += (size_t)line * layout->dialect.columns + column;
        cell.text = layout->dialect.head.data + spans->from;
        cell.size = spans->size;
    }
    return cell;
}
