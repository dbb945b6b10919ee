/*
 * tick.c: a column for each name, and the cells of a row.
 *
 * Host room: ingest.
 */
#include "tick.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "row_reader.h"

static struct tick_column *find(const struct tick *tick,
                                struct qres_cell name) {
    uint32_t number = name_table_find(&tick->names, name);

    return number != NAME_NONE ? &tick->columns.items[number] : NULL;
}

static int add(struct tick *tick, struct qres_cell name) {
    RETURN_IF_ERROR(ARRAY_RESERVE(&tick->columns, 1));
    return name_table_add(&tick->names, name) == NAME_NONE
               ? QRES_E_MEMORY
               : ARRAY_PUSH(&tick->columns,
                            (struct tick_column){.is_there = false});
}

bool tick_is_begun(const struct tick *tick) {
    bool is_begun = tick->time.size != 0;

    for (size_t i = 0; i < tick->columns.count && !is_begun; i++) {
        is_begun = tick->columns.items[i].is_there;
    }
    return is_begun;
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
    return find(tick, name) != NULL;
}

int tick_put(struct tick *tick, struct qres_cell name, struct qres_cell value) {
    struct tick_column *column = find(tick, name);

    if (column == NULL) {
        if (add(tick, name) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        column = &tick->columns.items[tick->columns.count - 1];
    }
    column->cell.size = 0;
    column->is_there = true;
    return qres_buffer_put(&column->cell, value.text, value.size);
}

int tick_know(struct tick *tick, struct qres_cell head) {
    struct qres_cell name;
    int result = QRES_OK;
    bool is_time = true;

    while (result == QRES_OK && qres_row_next_cell(&head, ',', &name)) {
        if (!is_time && find(tick, name) == NULL) {
            result = add(tick, name);
        }
        is_time = false;
    }
    return result;
}

int tick_end(struct tick *tick, struct qres_buffer *head,
             struct qres_buffer *row) {
    int result;

    head->size = 0;
    row->size = 0;
    result = qres_buffer_put(head, "time", 4);
    if (result == QRES_OK) {
        result = qres_buffer_put(row, tick->time.data, tick->time.size);
    }
    for (size_t i = 0; i < tick->columns.count && result == QRES_OK; i++) {
        struct tick_column *column = &tick->columns.items[i];
        struct qres_cell name = name_table_at(&tick->names, (uint32_t)i);

        result = qres_buffer_put(head, ",", 1);
        if (result == QRES_OK) {
            result = qres_buffer_put(head, name.text, name.size);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(row, ",", 1);
        }
        if (result == QRES_OK && column->is_there) {
            result = qres_buffer_put(row, column->cell.data, column->cell.size);
        }
        column->is_there = false;
    }
    tick->time.size = 0;
    return result;
}

void tick_free(struct tick *tick) {
    for (size_t i = 0; i < tick->columns.count; i++) {
        qres_buffer_free(&tick->columns.items[i].cell);
    }
    ARRAY_FREE(&tick->columns);
    qres_buffer_free(&tick->time);
    name_table_free(&tick->names);
    *tick = (struct tick){0};
}
