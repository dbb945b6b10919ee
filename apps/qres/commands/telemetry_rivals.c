/*
 * telemetry_rivals.c: what others would send of the same rows.
 *
 * Program: qres.
 */
#include <string.h>

#include "telemetry_rivals.h"

struct rows {
    const struct telemetry_link *link;
    const struct sample_set *set;
};

#define MESSAGE_EXTRA 4 /* head, number and checksum, as frames have */

/* A column's integers as send-on-delta knows them. */
struct delta_column {
    int64_t sent;
    int64_t low;
    int64_t high;
    int is_sent;
    int is_whole; /* the last one sent was no number of the front end */
};

static int64_t cell_at(const struct rows *rows, uint64_t row, uint32_t i) {
    size_t width = qres_type_width(rows->set->type);
    int64_t cell;

    qres_type_load(rows->set->type,
                   rows->set->samples + row * rows->link->packets.row_size +
                       i * width,
                   width, 1, &cell);
    return cell;
}

/* The model integer of a cell; false for missing and escapes. */
static bool integer_at(const struct rows *rows, uint64_t row, uint32_t i,
                       int64_t *x) {
    const struct qres_column *column = &rows->link->packets.columns[i];
    struct qres_front_map map;
    int64_t cell = cell_at(rows, row, i);

    return qres_front_map_init(&map, rows->set->type, &column->front) ==
               QRES_OK &&
           cell != qres_front_missing(rows->set->type, &column->front) &&
           qres_front_map_forward(&map, cell, x);
}

static unsigned width_of(const struct delta_column *column) {
    uint64_t range = (uint64_t)column->high - (uint64_t)column->low;

    return range < 256 ? 1 : range < 65536 ? 2 : range < UINT32_MAX ? 4 : 8;
}

/* Whether the column speaks in this row. */
static bool does_change(const struct rows *rows, struct delta_column *column,
                        uint64_t row, uint32_t i) {
    int64_t x = 0;
    bool is_number = integer_at(rows, row, i, &x);
    uint64_t off = x > column->sent ? (uint64_t)x - (uint64_t)column->sent
                                    : (uint64_t)column->sent - (uint64_t)x;

    if (column->is_sent && is_number != (column->is_whole != 0) &&
        (!is_number || off <= rows->link->bounds[i])) {
        return false;
    }
    column->is_sent = 1;
    column->is_whole = !is_number;
    column->sent = x;
    return true;
}

/*
 * Send-on-delta: a row's columns that moved by more than their bound since
 * they were sent: gap, which of them, each as the narrowest integer that has
 * the whole column.
 */
static void send_on_delta(const struct rows *rows, struct delta_column *columns,
                          struct telemetry_rivals *rivals) {
    uint32_t count = rows->link->packets.schema.column_count;
    uint64_t gap = 0;

    for (uint64_t row = 0; row < rows->set->rows; row++) {
        uint64_t bytes = 0;

        for (uint32_t i = 0; i < count; i++) {
            bytes += does_change(rows, &columns[i], row, i)
                         ? width_of(&columns[i])
                         : 0;
        }
        gap++;
        if (bytes != 0) {
            rivals->delta_bytes += bytes + MESSAGE_EXTRA + (gap < 128 ? 1 : 2) +
                                   (count > 1 ? (count + 7) / 8 : 0);
            rivals->delta_rows++;
            gap = 0;
        }
    }
}

void telemetry_rivals_count(const struct telemetry_link *link,
                            const struct sample_set *set,
                            struct telemetry_rivals *rivals) {
    struct delta_column columns[QRES_STREAM_COLUMNS_MAX] = {{0}};
    const struct rows rows = {link, set};

    memset(rivals, 0, sizeof *rivals);
    for (uint32_t i = 0; i < link->packets.schema.column_count; i++) {
        for (uint64_t row = 0; row < set->rows; row++) {
            int64_t x = columns[i].low;

            if (integer_at(&rows, row, i, &x)) {
                columns[i].low = x < columns[i].low ? x : columns[i].low;
                columns[i].high = x > columns[i].high ? x : columns[i].high;
            }
        }
        rivals->raw_bytes += set->rows * width_of(&columns[i]);
    }
    send_on_delta(&rows, columns, rivals);
}
