/*
 * column_order.c: arranges the columns of a delimited table for storage.
 *
 * Module: protocol/ingest. The timestamp moves to the front, a second column
 * named time is renamed, and columns that the stream's last file has in another
 * order take that order. Positions count in the row as it is read, which begins
 * with the time of arrival unless its first cell is a timestamp.
 */
#include <string.h>

#include "base_collections.h"
#include "protocol_ingest_private.h"

/* Sets order->cells to the cells of a row. */
static int split(struct column_order *order, struct qres_cell row) {
    struct qres_cell cell;
    int result = QRES_OK;

    order->cells.count = 0;
    while (result == QRES_OK && qres_row_next_cell(&row, ',', &cell)) {
        result = ARRAY_PUSH(&order->cells, cell);
    }
    return result;
}

/* The position of the timestamp; 0 also if there is none. */
static size_t find_time(struct lines *lines, struct qres_cell row) {
    const struct qres_cell *names = lines->order.cells.items;
    struct qres_cell cell;
    size_t found = 0;
    unsigned best = 0;

    for (size_t i = !lines->leads_with_time;
         i < lines->order.cells.count &&
         qres_row_next_cell(&row, lines->separator, &cell);
         i++) {
        unsigned rank = lines_rank_time(lines, names[i], i == 0);

        lines->order.awaits_time |= rank != 0;
        /* A leading timestamp has always been the row's; only `time` wins. */
        if (rank > best && (i == 0 || best == 0) &&
            (i == 0 || lines_detect_time(lines, names[i], lines_trim(cell)))) {
            best = rank;
            found = i;
        }
    }
    return found;
}

static int add_column(struct column_order *order, size_t position,
                      struct qres_cell name) {
    RETURN_IF_ERROR(csv_output_next(&order->head, order->positions.count == 0,
                                    csv_output_raw, name));
    return ARRAY_PUSH(&order->positions, position);
}

static struct qres_cell stored_name(const struct lines *lines, size_t position,
                                    size_t time) {
    const struct qres_cell *names = lines->order.cells.items;

    return position != time && !lines->is_part &&
                   lines_is_time_column(names[position]) &&
                   lines_is_time_column(names[time])
               ? qres_cell_of(SECOND_TIME_NAME)
               : names[position];
}

static int arrange_by_input(struct lines *lines, size_t time) {
    struct column_order *order = &lines->order;
    int result = add_column(order, time, lines_trim(order->cells.items[time]));

    for (size_t i = !lines->leads_with_time;
         i < order->cells.count && result == QRES_OK; i++) {
        if (i != time) {
            result = add_column(order, i, stored_name(lines, i, time));
        }
    }
    return result;
}

/* Numbers the names like the positions; false if one occurs twice. */
static bool index_names(const struct lines *lines, size_t time,
                        struct column_union *names) {
    for (size_t i = 0; i < lines->order.cells.count; i++) {
        struct qres_cell name = i == 0 && !lines->leads_with_time
                                    ? qres_cell_of("\n")
                                    : stored_name(lines, i, time);

        if (column_union_add(names, name) != QRES_OK) {
            return false;
        }
    }
    column_union_next_table(names);
    return names->names.count == names->count;
}

/*
 * Takes the order of the stored header, and fails unless that has every column.
 * It may also have the timestamp as an ordinary column, as in release 0.3.
 */
static bool arrange_as_stored(struct lines *lines, size_t time) {
    struct column_order *order = &lines->order;
    struct qres_cell stored = qres_buffer_view(&lines->stored);
    struct column_union names = {0};
    struct qres_cell name;
    size_t missing =
        order->cells.count - 1 - (time != 0 && !lines->leads_with_time);
    bool fits =
        qres_row_next_cell(&stored, ',', &name) &&
        (lines->is_part || qres_cell_same(name, order->cells.items[time]) ||
         (time != 0 && lines_is_time_column(name))) &&
        index_names(lines, time, &names) &&
        add_column(order, time, name) == QRES_OK;

    while (fits && qres_row_next_cell(&stored, ',', &name)) {
        uint32_t position = column_union_take(&names, name, NAMES_EXACT);

        fits =
            position != COLUMN_NONE &&
            (position != time ||
             (time != 0 && (lines->is_part || !lines_is_time_column(name)))) &&
            add_column(order, position, name) == QRES_OK;
        missing -= position != time;
    }
    column_union_free(&names);
    return fits && missing == 0;
}

static void reset(struct column_order *order) {
    order->head.size = 0;
    order->positions.count = 0;
}

int column_order_plan(struct lines *lines, struct qres_cell row) {
    struct column_order *order = &lines->order;
    int result = split(order, qres_buffer_view(&lines->head));
    size_t time;

    order->awaits_time = false;
    time = result == QRES_OK ? find_time(lines, row) : 0;
    order->is_admitted = false;
    order->has_time = lines->leads_with_time || time != 0;
    order->awaits_time &= !order->has_time;
    memcpy(order->time_format, lines->time_format, sizeof order->time_format);
    reset(order);
    if (result == QRES_OK &&
        (lines->stored.size == 0 || !arrange_as_stored(lines, time))) {
        reset(order);
        result = arrange_by_input(lines, time);
    }
    order->is_unchanged =
        time == 0 && qres_cell_same(qres_buffer_view(&order->head),
                                    qres_buffer_view(&lines->head));
    return result;
}

int column_order_update(struct lines *lines, struct qres_cell row) {
    int result;

    if (!lines->order.awaits_time) {
        return QRES_OK;
    }
    result = split(&lines->order, qres_buffer_view(&lines->head));
    return result == QRES_OK && find_time(lines, row) != 0
               ? column_order_plan(lines, row)
               : result;
}

int column_order_apply(struct column_order *order, struct qres_cell *row,
                       const char *time) {
    const size_t *positions = order->positions.items;
    size_t count = order->positions.count;
    int result;

    if (order->is_unchanged) {
        return QRES_OK;
    }
    result = split(order, *row);
    order->row.size = 0;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct qres_cell cell = positions[i] < order->cells.count
                                    ? order->cells.items[positions[i]]
                                    : qres_cell_of("");

        if (i == 0) {
            cell = lines_trim(cell);
            cell = cell.size != 0 ? cell : qres_cell_of(time);
        }
        result = csv_output_next(&order->row, i == 0, csv_output_raw, cell);
    }
    *row = qres_buffer_view(&order->row);
    return result;
}

void column_order_free(struct column_order *order) {
    qres_buffer_free(&order->head);
    ARRAY_FREE(&order->positions);
    ARRAY_FREE(&order->cells);
    qres_buffer_free(&order->row);
}
