/*
 * node_readings.c: passes the readings of a row to a neighbourhood.
 *
 * Module: recorder/node.
 */
#include "recorder_node.h"
#include "stream_monitor.h"
#include "text_csv.h"
#include "wall_clock.h"

#include <string.h>

#include "neighbouring.h"
#include "recorder_node_private.h"

/* The column of a name, and its cell; SIZE_MAX: there is none. */
static size_t find_cell(struct qres_cell head, struct qres_cell row,
                        const char *wanted, struct qres_cell *cell) {
    struct qres_cell name;
    size_t column = 0;

    while (qres_row_next_cell(&head, ',', &name) &&
           qres_row_next_cell(&row, ',', cell)) {
        if (name.size == strlen(wanted) &&
            memcmp(name.text, wanted, name.size) == 0) {
            return column;
        }
        column++;
    }
    return SIZE_MAX;
}

static void say_once(struct node_host *host, uint32_t column,
                     const char *what) {
    if ((host->said >> column & 1) == 0) {
        host->said |= 1u << column;
        news("column %s is not sent to neighbours: %s",
             host->file.columns[column].name, what);
    }
}

static void share_reading(struct node_host *host, uint32_t column,
                          int64_t time_s, int64_t reading, uint32_t decimals) {
    if (!neighbours_read(host->neighbours, column, time_s, reading, decimals)) {
        say_once(host, column,
                 "a reading is outside the range set by `qres swarm init "
                 "--neighbours`; check the sensor and its unit");
    }
}

/* The column that `speaks` names is the one that neighbours share, if any. */
void node_host_tell_neighbours(struct node_host *host,
                               const struct stream_monitor *monitor,
                               struct qres_cell head, struct qres_cell row,
                               int64_t time_s) {
    const char *own = host->file.column_count == 1 ? host->column : NULL;

    for (uint32_t i = 0; i < host->file.column_count; i++) {
        struct qres_cell cell;
        size_t column = find_cell(
            head, row, own != NULL ? own : host->file.columns[i].name, &cell);
        uint32_t decimals = 0;
        int64_t reading;

        if (column == SIZE_MAX) {
            say_once(host, i,
                     "the input has no such column; use the column names given "
                     "to `qres swarm init --neighbours`");
        } else if (column < monitor->column_count &&
                   reading_from_cell(cell, &decimals, &reading) &&
                   !absent_is(&monitor->columns[column].absent,
                              reading_to_real(reading, decimals))) {
            share_reading(host, i, time_s, reading, decimals);
        }
    }
}

/* The value for a column of the neighbourhood, or NULL. */
static const struct series_value *find_value(const struct node_host *host,
                                             uint32_t column,
                                             const struct series_row *row) {
    const char *own = host->file.column_count == 1 ? host->column : NULL;

    for (size_t i = 0; i < row->field_count; i++) {
        struct qres_cell field = row->fields[i].name;

        if (own != NULL ? series_name_is(own, field, row->key)
                        : series_name_is(host->file.columns[column].name, field,
                                         (struct qres_cell){NULL, 0})) {
            return &row->fields[i].value;
        }
    }
    return NULL;
}

/* All columns come from the device of the series that `speaks` names. */
void node_host_share_series(struct node_host *host,
                            const struct series_row *row) {
    const char *named = host->column;

    if (named == NULL && row->key.size != 0) {
        say_once(host, 0,
                 "the rows have tags; select a device with `speaks "
                 "STREAM:FIELD{TAG=VALUE}`");
        return;
    }
    if (named != NULL && !series_name_has_key(named, row->key)) {
        return;
    }
    for (uint32_t i = 0; i < host->file.column_count; i++) {
        const struct series_value *value = find_value(host, i, row);
        uint32_t decimals = 0;
        int64_t reading;

        if (value != NULL && reading_from_value(value, &decimals, &reading) &&
            series_is_next(&host->shared_ns[i], row, wall_clock_s())) {
            share_reading(host, i, series_seconds(row->time_ns), reading,
                          decimals);
        }
    }
}
