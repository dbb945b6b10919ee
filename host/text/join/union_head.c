/*
 * union_head.c: what stands above the rows of a union, and how it writes rows.
 *
 * Room: host/table. The head is that of the first table that has a header line,
 * byte for byte where no column came to it.
 */
#include <stdlib.h>
#include <string.h>

#include "header.h"
#include "union_parts.h"

/* ---- rows ------------------------------------------------------------ */

int qres_union_quote(struct qres_cell cell, struct qres_buffer *out) {
    int result = qres_buffer_put(out, "\"", 1);

    for (size_t i = 0; result == QRES_OK && i < cell.size; i++) {
        result = qres_buffer_put(out, cell.text + i, 1);
        if (result == QRES_OK && cell.text[i] == '"') {
            result = qres_buffer_put(out, "\"", 1);
        }
    }
    return result == QRES_OK ? qres_buffer_put(out, "\"", 1) : result;
}

/* A cell that the separator would cut gets quotes. */
static int put_cell(struct qres_buffer *out, struct qres_cell cell,
                    uint8_t separator) {
    bool is_quoted = cell.size != 0 && cell.text[0] == '"';

    return is_quoted || cell.size == 0 || separator == 0 ||
                   memchr(cell.text, separator, cell.size) == NULL
               ? qres_buffer_put(out, cell.text, cell.size)
               : qres_union_quote(cell, out);
}

int qres_union_end_row(const struct qres_union *table,
                       struct qres_buffer *out) {
    return table->crlf ? qres_buffer_put(out, "\r\n", 2)
                       : qres_buffer_put(out, "\n", 1);
}

int qres_union_put_row(const struct qres_union *table,
                       const struct qres_cell *cells, struct qres_buffer *out) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < table->column_count; i++) {
        if (i != 0) {
            result = qres_buffer_put(out, &table->separator, 1);
        }
        if (result == QRES_OK) {
            result = put_cell(out, cells[i], table->separator);
        }
    }
    return result == QRES_OK ? qres_union_end_row(table, out) : result;
}

/* ---- the head -------------------------------------------------------- */

/* Names, and below them the lines that have a cell for each. */
static int put_lines(const struct qres_union *table, uint32_t lines,
                     struct qres_buffer *out) {
    struct qres_cell *cells =
        malloc(((size_t)table->column_count + 1) * sizeof *cells);
    int result = cells != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t line = 0; result == QRES_OK && line <= lines; line++) {
        for (uint32_t i = 0; i < table->column_count; i++) {
            const struct qres_union_column *column =
                &table->columns[table->order[i]];

            cells[i].text = column->name.data;
            cells[i].size = column->name.size;
            if (line != 0) {
                cells[i] = qres_union_unit(&table->layouts[column->layout],
                                           line - 1, column->index);
            }
        }
        result = qres_union_put_row(table, cells, out);
    }
    free(cells);
    return result;
}

int qres_union_head(const struct qres_union *table, struct qres_buffer *out) {
    const struct qres_union_layout *layout;
    const struct qres_dialect *dialect;
    int result;

    if (table->layout_count == 0) {
        return QRES_OK;
    }
    layout = &table->layouts[table->titled];
    dialect = &layout->dialect;
    if (qres_union_is_plain(table, layout) || !table->named) {
        return qres_buffer_put(out, dialect->head.data, dialect->head.size);
    }
    result = qres_buffer_put(out, dialect->head.data,
                             dialect->header ? dialect->header_from
                                             : dialect->head.size);
    return result == QRES_OK
               ? put_lines(table, qres_union_unit_lines(layout), out)
               : result;
}

int qres_union_dialect(const struct qres_union *table,
                       const struct qres_buffer *head,
                       struct qres_dialect *dialect) {
    struct qres_header header = {head->size, 0, table->named};

    memset(dialect, 0, sizeof *dialect);
    if (table->layout_count == 0) {
        return QRES_OK;
    }
    if (table->named) {
        const struct qres_dialect *first =
            &table->layouts[table->titled].dialect;

        header.from = first->header ? first->header_from : first->head.size;
    }
    dialect->columns = table->column_count;
    dialect->separator = table->separator;
    dialect->crlf = table->crlf;
    return qres_dialect_take(dialect, &header, head->data);
}
