/*
 * union_order.c: whether tables were given in the order of their times.
 *
 * Module: text/codec. One first row has one time, which may be read in more
 * than one way; those of all tables together show what comes first in a date.
 */
#include <stdlib.h>
#include <string.h>

#include "table_union.h"
#include "text_csv.h"

#define COLUMNS_TRIED 8

/* The cell of a column, if all of it was kept. */
static struct qres_cell find_cell(const struct qres_union *table,
                                  const struct qres_union_part *part,
                                  uint32_t column) {
    const struct qres_union_layout *layout =
        &table->layouts.items[part->layout];
    const struct qres_cut cut = {layout->dialect.separator, false, true};
    struct qres_span spans[2 * COLUMNS_TRIED];
    struct qres_cell cell = {NULL, 0};
    struct qres_row row;

    if (!qres_row_cut(&row, &cut, part->start, part->start_size, spans,
                      2 * COLUMNS_TRIED) ||
        row.irregular) {
        return cell;
    }
    for (uint32_t i = 0;
         i < row.cells && i < 2 * COLUMNS_TRIED && i < layout->dialect.columns;
         i++) {
        if (layout->columns.items[i] == column &&
            spans[i].from + spans[i].size < QRES_UNION_START_MAX) {
            cell.text = part->start + spans[i].from;
            cell.size = spans[i].size;
        }
    }
    return cell;
}

static bool is_date(const struct qres_shape *shape) {
    return shape->kind == QRES_SHAPE_EPOCH ||
           (shape->kind == QRES_SHAPE_TIME &&
            shape->layout.order != QRES_ORDER_NONE);
}

/* True if these are times, and then where the first step back is. */
static bool find_step(const struct qres_shape *shape,
                      const struct qres_cell *cells, size_t count, size_t *at) {
    int64_t before = INT64_MIN;

    *at = count;
    for (size_t i = 0; i < count; i++) {
        uint64_t bits;
        int64_t time;
        int nudge;

        if (cells[i].text == NULL) {
            continue;
        }
        if (qres_shape_read(shape, cells[i], &bits, &nudge) != QRES_OK ||
            !qres_shape_time(shape, bits, &time)) {
            return false;
        }
        if (time < before && *at == count) {
            *at = i;
        }
        before = time;
    }
    return true;
}

int qres_union_is_ascending(const struct qres_union *table,
                            const struct qres_union_part *const *parts,
                            size_t count, bool *is_ascending, size_t *at) {
    struct qres_cell *cells = malloc((count + 1) * sizeof *cells);
    int result = cells != NULL ? QRES_OK : QRES_E_MEMORY;

    *is_ascending = true;
    *at = count;
    for (uint32_t place = 0; result == QRES_OK && place < COLUMNS_TRIED &&
                             place < table->order.count;
         place++) {
        struct qres_shape shape;
        size_t found = 0;

        for (size_t i = 0; i < count; i++) {
            cells[i].text = NULL;
            if (parts[i]->rows != 0) {
                cells[i] =
                    find_cell(table, parts[i], table->order.items[place]);
            }
            found += cells[i].text != NULL;
        }
        if (found < 2) {
            continue;
        }
        result = qres_shape_detect(&shape, cells, count);
        if (result == QRES_OK && is_date(&shape) &&
            find_step(&shape, cells, count, at)) {
            *is_ascending = *at == count;
            break;
        }
    }
    free(cells);
    return result;
}
