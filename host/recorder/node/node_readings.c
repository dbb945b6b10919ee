/*
 * node_readings.c: passes the readings of a row to a neighbourhood.
 *
 * Module: recorder/node.
 */
#include "membership.h"

#ifdef QRES_HAVE_SODIUM

#include <string.h>

#include "lines.h"
#include "node_host.h"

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

/* The column that `speaks` names is the one that neighbours share, if any. */
void node_host_tell_neighbours(struct node_host *host,
                               const struct gauges *gauges,
                               struct qres_cell head, struct qres_cell row,
                               int64_t time_s) {
    const char *own =
        host->file.column_count == 1 ? host->speaker.column : NULL;

    for (uint32_t i = 0; i < host->file.column_count; i++) {
        struct qres_cell cell;
        size_t column = find_cell(
            head, row, own != NULL ? own : host->file.columns[i].name, &cell);
        uint32_t decimals;
        int64_t reading;

        if (column == SIZE_MAX) {
            say_once(host, i,
                     "the input has no such column; use the column names given "
                     "to `qres swarm init --neighbours`");
        } else if (gauges_reading(gauges, column, cell, &decimals, &reading) &&
                   !neighbours_read(host->neighbours, i, time_s, reading,
                                    decimals)) {
            say_once(host, i,
                     "a reading is outside the range set by `qres swarm init "
                     "--neighbours`; check the sensor and its unit");
        }
    }
}

#endif
