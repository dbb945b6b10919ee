/*
 * union.c: the columns of a union: how they come to it and stand in it.
 *
 * Room: host/table.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "union_parts.h"

/* ---- taking it in ---------------------------------------------------- */

/* The header's cell with its quotes, if it has them. */
static struct qres_cell spell_name(const struct qres_dialect *dialect,
                                   uint32_t index) {
    struct qres_cell name = qres_union_name(dialect, index);

    if (name.size != 0 && name.text > dialect->head.data &&
        name.text[-1] == '"') {
        name.text--;
        name.size += 2;
    }
    return name;
}

static int add_column(struct qres_union *table, struct qres_cell name,
                      uint32_t behind) {
    struct qres_union_column *column = &table->columns[table->column_count];
    uint32_t place = 0;
    int result;

    memset(column, 0, sizeof *column);
    result = qres_buffer_put(&column->name, name.text, name.size);
    if (result != QRES_OK) {
        return result;
    }
    while (behind != QRES_UNION_NEW && table->order[place++] != behind) {
    }
    memmove(table->order + place + 1, table->order + place,
            (table->column_count - place) * sizeof *table->order);
    table->order[place] = table->column_count++;
    return QRES_OK;
}

/* The array as it was if there is no memory. */
static void *grow(void *array, size_t count, size_t size, int *result) {
    void *grown = realloc(array, count * size);

    if (grown == NULL) {
        *result = QRES_E_MEMORY;
        return array;
    }
    return grown;
}

static int make_room(struct qres_union *table, uint32_t columns) {
    size_t count = (size_t)table->column_count + columns;
    int result = QRES_OK;

    table->columns =
        grow(table->columns, count, sizeof *table->columns, &result);
    table->order = grow(table->order, count, sizeof *table->order, &result);
    table->layouts = grow(table->layouts, (size_t)table->layout_count + 1,
                          sizeof *table->layouts, &result);
    return result;
}

/* A new column stands behind the one that it stands behind in its table. */
static int take_columns(struct qres_union_candidate *candidate) {
    struct qres_union *table = candidate->table;
    struct qres_union_layout *layout = &candidate->layout;
    const struct qres_dialect *dialect = &layout->dialect;
    uint32_t behind = QRES_UNION_NEW;
    int result = make_room(table, dialect->columns);

    for (uint32_t i = 0; result == QRES_OK && i < dialect->columns; i++) {
        struct qres_cell name = spell_name(dialect, i);
        struct qres_union_column *column;

        if (layout->column[i] == QRES_UNION_NEW) {
            layout->column[i] = table->column_count;
            result = add_column(table, name, behind);
        } else if (candidate->gives_names) {
            result =
                qres_buffer_put(&table->columns[i].name, name.text, name.size);
        } else {
            behind = layout->column[i];
            continue;
        }
        behind = layout->column[i];
        column = &table->columns[behind];
        column->copy = dialect->header ? qres_union_copy(dialect, i) : i;
        column->layout = table->layout_count;
        column->index = i;
    }
    return result;
}

int qres_union_take(struct qres_union_candidate *candidate) {
    struct qres_union *table = candidate->table;
    const struct qres_dialect *dialect = &candidate->layout.dialect;
    int result = take_columns(candidate);

    if (result != QRES_OK) {
        return result;
    }
    if (table->layout_count == 0) {
        table->crlf = dialect->crlf;
    }
    if (table->separator == 0) {
        table->separator = dialect->separator;
    }
    if (!table->named && dialect->header) {
        table->named = true;
        table->titled = table->layout_count;
    }
    candidate->part->layout = table->layout_count;
    table->layouts[table->layout_count++] = candidate->layout;
    memset(&candidate->layout, 0, sizeof candidate->layout);
    return QRES_OK;
}

void qres_union_free_layout(struct qres_union_layout *layout) {
    qres_dialect_free(&layout->dialect);
    qres_buffer_free(&layout->units);
    free(layout->column);
    memset(layout, 0, sizeof *layout);
}

void qres_union_free(struct qres_union *table) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        qres_buffer_free(&table->columns[i].name);
    }
    for (uint32_t i = 0; i < table->layout_count; i++) {
        qres_union_free_layout(&table->layouts[i]);
    }
    free(table->columns);
    free(table->order);
    free(table->layouts);
    memset(table, 0, sizeof *table);
}

int qres_union_begin(struct qres_union *table,
                     const struct qres_dialect *dialect) {
    struct qres_union_part part;
    struct qres_union_candidate candidate;
    struct qres_buffer copy = {0};
    int result = qres_dialect_pack(dialect, &copy);

    memset(&candidate, 0, sizeof candidate);
    candidate.table = table;
    candidate.part = &part;
    if (result == QRES_OK) {
        result = qres_dialect_unpack(&candidate.layout.dialect, copy.data,
                                     copy.size);
    }
    if (result == QRES_OK) {
        candidate.layout.column =
            malloc((dialect->columns + (size_t)1) * sizeof(uint32_t));
        result = candidate.layout.column != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    for (uint32_t i = 0; result == QRES_OK && i < dialect->columns; i++) {
        candidate.layout.column[i] = QRES_UNION_NEW;
    }
    if (result == QRES_OK) {
        result = qres_union_find_units(&candidate.layout);
    }
    if (result == QRES_OK) {
        result = qres_union_take(&candidate);
    }
    table->fixed = true;
    qres_union_free_layout(&candidate.layout);
    qres_buffer_free(&copy);
    return result;
}

/* ---- the columns as they stand --------------------------------------- */

/* Columns without names are called as everywhere. */
static int make_names(struct qres_union *table) {
    int result = QRES_OK;

    for (uint32_t i = 0; result == QRES_OK && i < table->column_count; i++) {
        char name[16];
        int size = snprintf(name, sizeof name, "c%u", (unsigned)i);

        table->columns[table->order[i]].copy = 0;
        result = qres_buffer_put(&table->columns[table->order[i]].name, name,
                                 (size_t)size);
    }
    table->named = true;
    return result;
}

static int add_source(struct qres_union *table, struct qres_cell name) {
    uint32_t last = QRES_UNION_NEW;
    uint32_t found;
    int result = table->named ? QRES_OK : make_names(table);

    found = qres_union_find(table, name, 0);
    if (result != QRES_OK || table->fixed != (found != QRES_UNION_NEW)) {
        return result != QRES_OK ? result : QRES_E_ARG;
    }
    if (!table->fixed) {
        found = table->column_count;
        last = found != 0 ? table->order[found - 1] : QRES_UNION_NEW;
        result = make_room(table, 1);
    }
    if (result == QRES_OK && !table->fixed) {
        result = add_column(table, name, last);
        table->columns[found].index = UINT32_MAX;
    }
    table->source = found;
    return result;
}

int qres_union_settle(struct qres_union *table, struct qres_cell source) {
    int result = QRES_OK;

    table->source = UINT32_MAX;
    if (source.size != 0) {
        result = add_source(table, source);
    }
    for (uint32_t i = 0; result == QRES_OK && i < table->column_count; i++) {
        table->columns[table->order[i]].place = i;
    }
    if (result == QRES_OK && table->source != UINT32_MAX) {
        table->source = table->columns[table->source].place;
    }
    /* Lines of one column are not cut, unless another one comes to them. */
    if (table->separator == 0 && table->column_count > 1) {
        table->separator = ',';
    }
    return result;
}

bool qres_union_is_plain(const struct qres_union *table,
                         const struct qres_union_layout *layout) {
    const struct qres_dialect *dialect = &layout->dialect;

    if (dialect->columns != table->column_count ||
        dialect->crlf != table->crlf ||
        dialect->separator != table->separator) {
        return false;
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        if (table->columns[layout->column[i]].place != i) {
            return false;
        }
    }
    return true;
}
