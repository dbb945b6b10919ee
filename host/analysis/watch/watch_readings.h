/*
 * watch_readings.h: passes the cells of tables to their sensors in time order.
 *
 * Module: analysis/watch. The functions return 0 or an error code, and do not
 * set `fault` for QRES_E_MEMORY.
 */
#ifndef QRES_WATCH_READINGS_H
#define QRES_WATCH_READINGS_H

#include "watch_tables.h"

/* The first pass over each table: finds all->absents and all->is_on_change. */
int watch_readings_survey(struct watch_tables *all, struct watch_table *table,
                          struct fault *fault);
/* The second pass, once the watcher has its sensors and its clock. */
int watch_readings_feed(struct watch_tables *all, struct watch_table *table,
                        struct fault *fault);

struct watch_reading {
    const struct watch_table *table;
    size_t row;
    uint32_t sensor;
    int64_t time_s;
    double value; /* NaN: missing */
};
typedef int watch_visitor(void *context, const struct watch_reading *reading);

/* Instead of those passes: gives every reading, as it is, to `visit`. */
int watch_readings_visit(struct watch_tables *all, watch_visitor *visit,
                         void *context, struct qres_error *error);

#endif
