/*
 * column_order.c: arranges the columns of a delimited table for storage.
 *
 * Module: protocol/ingest. The timestamp moves to the front, a second column
 * named time is renamed, and columns that the stream's last file has in another
 * order take that order. Positions count in the row as it is read, which begins
 * with the time of arrival unless its first cell is a timestamp.
 */
#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "protocol_ingest_private.h"

#define SEARCHED_ROWS   4
#define COMBINED_FORMAT "%Y-%m-%dT%H:%M:%S"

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

/* The position of an evident timestamp; 0 also if there is none. */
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
 * It may also have the timestamp as an ordinary column, for example if the
 * setting `time` was added later.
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

static bool is_tag_column(const struct lines *lines, struct qres_cell name) {
    struct qres_cell tag;

    for (const char *rest = lines->options->key;
         message_key_next(&rest, &tag);) {
        if (qres_cell_same(tag, qres_cell_bare(name))) {
            return true;
        }
    }
    return false;
}

/*
 * Tagged rows and parts omit the combined columns unless they already store
 * them. After a restart, stored columns would not be chosen again.
 */
static int arrange_combined(struct lines *lines) {
    struct column_order *order = &lines->order;
    struct qres_cell stored = lines_stored_names(lines);
    struct qres_cell first;

    (void)qres_row_next_cell(&stored, ',', &first);
    RETURN_IF_ERROR(
        add_column(order, 0, qres_cell_of(column_time_name(lines))));
    for (uint32_t i = !lines->leads_with_time; i < order->cells.count; i++) {
        if (order->keeps_parts || !time_key_has(&order->combined, i) ||
            lines_names_include(stored, order->cells.items[i]) ||
            is_tag_column(lines, order->cells.items[i])) {
            RETURN_IF_ERROR(add_column(order, i, order->cells.items[i]));
        }
    }
    return QRES_OK;
}

static void reset(struct column_order *order) {
    order->head.size = 0;
    order->fields.size = 0;
    order->positions.count = 0;
}

/* Sets `time` to the position of a timestamp that is not combined, or to 0. */
static int choose_time(struct lines *lines, struct qres_cell row,
                       size_t *time) {
    struct column_order *order = &lines->order;
    struct time_key *key = &order->combined;

    order->awaits_time = false;
    *time = find_time(lines, row);
    order->has_time = lines->leads_with_time || *time != 0;
    memcpy(order->time_format, lines->time_format, sizeof order->time_format);
    RETURN_IF_ERROR(column_time_choose(
        lines, row, order->has_time ? *time : SIZE_MAX, key));
    order->has_time |= key->count != 0;
    order->awaits_time &= !order->has_time;
    order->keeps_parts = !lines->is_part && lines->options->key == NULL;
    if (key->count == 1 && !qres_moment_is_extended(key->format)) {
        *time = key->columns[0];
        memcpy(order->time_format, key->format, sizeof key->format);
        key->count = 0;
    } else if (key->count != 0) {
        memcpy(order->time_format, COMBINED_FORMAT, sizeof COMBINED_FORMAT);
    }
    return QRES_OK;
}

int column_order_plan(struct lines *lines, struct qres_cell row) {
    struct column_order *order = &lines->order;
    size_t time;

    order->is_admitted = order->is_unchanged = order->lacks_time = false;
    order->searched_numbers = qres_line_numbers(row, lines->separator);
    RETURN_IF_ERROR(split(order, qres_buffer_view(&lines->head)));
    RETURN_IF_ERROR(choose_time(lines, row, &time));
    reset(order);
    if (order->combined.count != 0) {
        return arrange_combined(lines);
    }
    if (lines->stored.size == 0 || !arrange_as_stored(lines, time)) {
        reset(order);
        RETURN_IF_ERROR(arrange_by_input(lines, time));
    }
    order->is_unchanged =
        time == 0 && qres_cell_same(qres_buffer_view(&order->head),
                                    qres_buffer_view(&lines->head));
    return QRES_OK;
}

/* The first rows may be damaged, and a null cell may become a timestamp. */
static bool may_reveal_time(struct lines *lines, struct qres_cell row) {
    struct column_order *order = &lines->order;

    if (order->untimed_rows < SEARCHED_ROWS && order->untimed_rows++ != 0 &&
        qres_cell_has(row, ':')) {
        return true;
    }
    return order->searched_numbers < lines->columns &&
           qres_line_numbers(row, lines->separator) > order->searched_numbers;
}

int column_order_update(struct lines *lines, struct qres_cell row) {
    struct column_order *order = &lines->order;

    if (!order->has_time && lines->named.size != 0 &&
        may_reveal_time(lines, row)) {
        return column_order_plan(lines, row);
    }
    if (!order->awaits_time) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(split(order, qres_buffer_view(&lines->head)));
    return find_time(lines, row) != 0 ? column_order_plan(lines, row) : QRES_OK;
}

/* ---- the names of fields ------------------------------------------------- */

/* As in a query of table rows: c3 if it is empty, and NAME_2 if it repeats. */
static int add_field_name(struct column_order *order, struct name_table *taken,
                          const struct name_table *all, unsigned index,
                          struct qres_cell name) {
    char text[SERIES_NAME_MAX + 32];
    int size = name.size != 0
                   ? snprintf(text, sizeof text, "%.*s", (int)name.size,
                              (const char *)name.text)
                   : snprintf(text, sizeof text, "c%u", index);

    size = size <= SERIES_NAME_MAX ? size
                                   : SERIES_NAME_MAX + 1; /* refused later */
    text[size] = '\0';
    for (unsigned number = 2;
         name_table_find(taken, qres_cell_of(text)) != NAME_NONE ||
         (number > 2 && name_table_find(all, qres_cell_of(text)) != NAME_NONE);
         number++) {
        (void)snprintf(text + size, sizeof text - (size_t)size, "_%u", number);
    }
    return name_table_add(taken, qres_cell_of(text)) != NAME_NONE
               ? csv_output_next(&order->fields, index == 0, csv_output_string,
                                 qres_cell_of(text))
               : QRES_E_MEMORY;
}

static int list_field_names(struct lines *lines, struct qres_buffer *room,
                            struct name_table *all, struct name_table *taken) {
    struct column_order *order = &lines->order;
    struct qres_cell head = qres_buffer_view(&order->head);
    struct qres_cell name;

    for (struct qres_cell rest = head; qres_row_next_cell(&rest, ',', &name);) {
        if (name_table_add(all, qres_cell_bare(name)) == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    for (unsigned index = 0; qres_row_next_cell(&head, ',', &name); index++) {
        name = message_trim(name);
        RETURN_IF_ERROR(cell_unquote_into(&name, room));
        /* Beside tags, the timestamp is not a field, so its name is free. */
        if (lines_has_key(lines) && qres_cell_is(name, SECOND_TIME_NAME) &&
            !lines_names_include(qres_buffer_view(&lines->head), name)) {
            RETURN_IF_ERROR(csv_output_plain(&order->fields, ",time"));
        } else {
            RETURN_IF_ERROR(add_field_name(order, taken, all, index, name));
        }
    }
    return QRES_OK;
}

/* Releases up to 0.7 kept a leading timestamp of any other name as a field. */
static bool is_time_stored(const struct lines *lines, struct qres_cell name) {
    return lines_has_key(lines) && lines->leads_with_time &&
           lines->order.combined.count == 0 && !row_time_names_row(name) &&
           lines_names_include(lines_stored_names(lines), name);
}

int column_order_name_fields(struct lines *lines) {
    struct column_order *order = &lines->order;
    struct qres_buffer room = {0};
    struct name_table all = {0};
    struct name_table taken = {0};
    int result;

    if (order->fields.size != 0) {
        return QRES_OK;
    }
    result = list_field_names(lines, &room, &all, &taken);
    order->fields.size = result == QRES_OK ? order->fields.size : 0;
    order->stores_time =
        result == QRES_OK && is_time_stored(lines, name_table_at(&taken, 0));
    qres_buffer_free(&room);
    name_table_free(&all);
    name_table_free(&taken);
    return result;
}

/* ---- each row ------------------------------------------------------------ */

static struct qres_cell ordered_cell(const struct column_order *order,
                                     size_t column) {
    size_t position = order->positions.items[column];

    return position < order->cells.count ? order->cells.items[position]
                                         : qres_cell_of("");
}

int column_order_apply(struct lines *lines, struct qres_cell *row,
                       const char *time) {
    struct column_order *order = &lines->order;
    struct qres_cell own;

    if (order->is_unchanged) {
        return QRES_OK;
    }
    if (order->positions.count == 0) {
        return QRES_E_MEMORY; /* the plan has failed */
    }
    RETURN_IF_ERROR(split(order, *row));
    own = ordered_cell(order, 0);
    if (order->combined.count != 0) {
        RETURN_IF_ERROR(column_time_combine(lines, &own));
    }
    own = lines_trim(own);
    order->lacks_time = own.size == 0;
    order->row.size = 0;
    RETURN_IF_ERROR(csv_output_cell(
        &order->row, order->lacks_time ? qres_cell_of(time) : own));
    for (size_t i = 1; i < order->positions.count; i++) {
        RETURN_IF_ERROR(csv_output_next(&order->row, false, csv_output_raw,
                                        ordered_cell(order, i)));
    }
    *row = qres_buffer_view(&order->row);
    return QRES_OK;
}

void column_order_free(struct column_order *order) {
    qres_buffer_free(&order->head);
    qres_buffer_free(&order->fields);
    ARRAY_FREE(&order->positions);
    ARRAY_FREE(&order->cells);
    qres_buffer_free(&order->row);
    qres_buffer_free(&order->time);
}
