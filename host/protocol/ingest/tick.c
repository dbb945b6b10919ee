/*
 * tick.c: a column for each name, and the cells of a row.
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <stdio.h>

#include "lines.h"
#include "text_csv.h"

/* Adds the column if it is new. NULL without memory. */
static struct qres_buffer *find_cell(struct tick *tick, struct qres_cell name) {
    uint32_t number = ARRAY_RESERVE(&tick->columns, 1) == QRES_OK
                          ? name_table_add(&tick->names, name)
                          : NAME_NONE;

    return number != NAME_NONE &&
                   ARRAY_PAD(&tick->columns, tick->names.count) == QRES_OK
               ? &tick->columns.items[number]
               : NULL;
}

bool tick_is_begun(const struct tick *tick) {
    return tick->time.size != 0 || tick->has_cells;
}

int tick_number_name(struct qres_buffer *out, struct qres_cell name,
                     size_t number) {
    bool is_quoted = name.size > 1 && name.text[name.size - 1] == '"';
    char end[32];
    int size =
        snprintf(end, sizeof end, ".%zu%s", number, is_quoted ? "\"" : "");
    int result =
        qres_buffer_put(out, name.text, name.size - (number > 1 && is_quoted));

    return result == QRES_OK && number > 1
               ? qres_buffer_put(out, end, (size_t)size)
               : result;
}

bool tick_knows(const struct tick *tick, struct qres_cell name) {
    return name_table_find(&tick->names, name) != NAME_NONE;
}

int tick_put(struct tick *tick, struct qres_cell name, struct qres_cell value) {
    struct qres_buffer *cell = find_cell(tick, name);

    if (cell == NULL) {
        return QRES_E_MEMORY;
    }
    cell->size = 0;
    tick->has_cells = true;
    return csv_output_raw(cell, value);
}

int tick_know(struct tick *tick, struct qres_cell head) {
    struct qres_cell name;

    for (size_t i = 0; qres_row_next_cell(&head, ',', &name); i++) {
        if (i != 0 && find_cell(tick, name) == NULL) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

int tick_end(struct tick *tick, struct qres_buffer *head,
             struct qres_buffer *row) {
    int result;

    head->size = 0;
    row->size = 0;
    result = csv_output_plain(head, "time") == QRES_OK
                 ? csv_output_raw(row, qres_buffer_view(&tick->time))
                 : QRES_E_MEMORY;
    for (uint32_t i = 0; i < tick->columns.count; i++) {
        struct qres_buffer *cell = &tick->columns.items[i];

        if (csv_output_next(head, false, csv_output_raw,
                            name_table_at(&tick->names, i)) != QRES_OK ||
            csv_output_next(row, false, csv_output_raw,
                            qres_buffer_view(cell)) != QRES_OK) {
            result = QRES_E_MEMORY;
        }
        cell->size = 0;
    }
    tick->time.size = 0;
    tick->has_cells = false;
    return result;
}

void tick_free(struct tick *tick) {
    for (size_t i = 0; i < tick->columns.count; i++) {
        qres_buffer_free(&tick->columns.items[i]);
    }
    ARRAY_FREE(&tick->columns);
    qres_buffer_free(&tick->time);
    name_table_free(&tick->names);
    *tick = (struct tick){0};
}
