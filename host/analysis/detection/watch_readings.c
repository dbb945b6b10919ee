/*
 * watch_readings.c: passes the cells of tables to their sensors in time order.
 *
 * Module: analysis/detection. A sorted table is streamed. Any other is loaded a
 * few columns at a time.
 */
#include "analysis_detection_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "watch_tables.h"

#define LOADED_MAX ((size_t)1 << 25) /* values, unless one column has more */
#define HOLD_MIN_S 300               /* between repetitions of a held value */
#define STEPS_MIN  10 /* in each direction, to judge how values are recorded */

/* ---- cells in time order ------------------------------------------------ */

struct pass {
    struct watch_table *table;
    watch_visitor *visit;
    void *context;
};

static int visit_cell(const struct pass *pass, size_t row, size_t index,
                      double value) {
    const struct watch_table *table = pass->table;
    const struct watch_reading reading = {
        table, row, watch_table_sensor(table, row, index),
        table->order.stamps[row].time_s, value};

    return reading.time_s != NO_TIME && reading.sensor != NO_SENSOR
               ? pass->visit(pass->context, &reading)
               : QRES_OK;
}

static int visit_unsorted(const struct pass *pass, struct fault *fault) {
    struct watch_table *table = pass->table;
    size_t most = LOADED_MAX / table->order.row_count + 1;

    for (size_t k = 0; k < table->field_count; k++) {
        size_t rest = table->field_count - k;
        const double *values;

        if (k % most == 0) {
            RETURN_IF_ERROR(number_table_load(&table->data, table->fields + k,
                                              rest < most ? rest : most,
                                              QRES_AS_F64, fault));
        }
        values = number_table_values(&table->data, table->fields[k]);
        for (size_t i = 0; i < table->order.count; i++) {
            uint32_t row = table->order.rows[i];

            RETURN_IF_ERROR(visit_cell(pass, row, k, values[row]));
        }
    }
    number_table_unload(&table->data);
    return QRES_OK;
}

/* An error of `visit` leaves the fault for the caller to set. */
static int visit_table(struct watch_table *table, watch_visitor *visit,
                       void *context, struct fault *fault) {
    const struct pass pass = {table, visit, context};
    struct table_cursor cursor;
    int result = QRES_OK;

    if (!table->order.is_sorted && !NATIVE_ONLY(table->keeps_file_order)) {
        return visit_unsorted(&pass, fault);
    }
    cursor = table_cursor_open(&table->data, table->fields, table->field_count,
                               QRES_AS_F64, fault);
    while (result == QRES_OK && table_cursor_next(&cursor)) {
        for (size_t k = 0; k < table->field_count; k++) {
            const double *values = cursor.cells[k].values;

            for (size_t i = 0; i < cursor.count && result == QRES_OK; i++) {
                result = visit_cell(&pass, cursor.first + i, k, values[i]);
            }
        }
    }
    RETURN_IF_ERROR(table_cursor_close(&cursor, QRES_OK));
    return result;
}

int watch_readings_visit(struct watch_tables *all, watch_visitor *visit,
                         void *context, struct qres_error *error) {
    struct fault fault = {0};

    for (size_t i = 0; i < all->count; i++) {
        int result = visit_table(&all->tables[i], visit, context, &fault);

        RETURN_IF_ERROR(
            watch_table_fail(&all->tables[i], result, &fault, error));
    }
    return QRES_OK;
}

/* The columns from..end - 1 belong to a table, and to no other file's. */
static void find_columns(const struct watch_tables *all,
                         const struct watch_table *table, size_t *from,
                         size_t *end) {
    *from = all->is_one_table ? 0 : all->columns.count;
    *end = all->is_one_table ? all->columns.count : 0;
    for (size_t i = 0;
         i < row_labels_count(&table->labels) * table->field_count; i++) {
        size_t sensor = table->sensors[i];

        if (sensor != NO_SENSOR) {
            *from = sensor < *from ? sensor : *from;
            *end = sensor >= *end ? sensor + 1 : *end;
        }
    }
    *from = *from < *end ? *from : *end;
}

static bool ends_columns(const struct watch_tables *all,
                         const struct watch_table *table) {
    return !all->is_one_table || table == &all->tables[all->count - 1];
}

static bool may_hold(const struct watch_table *table) {
    return watch_table_is_long(table) && table->field_count == 1;
}

/* ---- the survey --------------------------------------------------------- */

static void count_step(struct watch_steps *steps, double change, bool is_late) {
    double size = fabs(change);

    steps->late += is_late;
    if (!(size > 0)) {
        steps->repeats++;
        return;
    }
    if (!(steps->smallest > 0) || size < 0.75 * steps->smallest) {
        steps->smallest = size;
        memset(steps->by_smallest, 0, sizeof steps->by_smallest);
    }
    steps->by_smallest[change > 0] += size < 1.5 * steps->smallest;
}

static int survey_reading(void *context, const struct watch_reading *reading) {
    struct watch_tables *all = context;
    struct watch_steps *steps = &all->columns.items[reading->sensor].steps;

    absent_look(&all->absents[reading->sensor], reading->value);
    if (may_hold(reading->table)) {
        if (steps->has_last && isfinite(reading->value)) {
            count_step(steps, reading->value - steps->last,
                       2 * (reading->time_s - steps->last_s) >
                           3 * reading->table->interval_s);
        }
        steps->has_last = isfinite(reading->value);
        steps->last_s = reading->time_s;
        steps->last = reading->value;
    }
    return QRES_OK;
}

/*
 * A sensor that is sampled periodically repeats a reading about as often as it
 * rises by its smallest step. If repeats are absent and rows come late instead,
 * only changes were recorded.
 */
static bool is_on_change(const struct watch_tables *all) {
    struct watch_steps sum = {0};
    size_t fewer;

    for (size_t i = 0; i < all->columns.count; i++) {
        const struct watch_steps *steps = &all->columns.items[i].steps;

        sum.repeats += steps->repeats;
        sum.late += steps->late;
        sum.by_smallest[0] += steps->by_smallest[0];
        sum.by_smallest[1] += steps->by_smallest[1];
    }
    fewer = sum.by_smallest[sum.by_smallest[1] < sum.by_smallest[0]];
    return fewer >= STEPS_MIN && sum.repeats <= fewer / 10 &&
           sum.late >= fewer / 5;
}

int watch_readings_survey(struct watch_tables *all, struct watch_table *table,
                          struct fault *fault) {
    size_t from;
    size_t end;

    /* In a long table, text among the numbers is usual. */
    all->is_muted = watch_table_is_long(table);
    RETURN_IF_ERROR(visit_table(table, survey_reading, all, fault));
    all->is_muted = true;
    if (ends_columns(all, table)) {
        find_columns(all, table, &from, &end);
        absent_decide(all->absents + from, end - from);
    }
    all->is_on_change =
        table == &all->tables[all->count - 1] && is_on_change(all);
    return QRES_OK;
}

/* ---- the sensors -------------------------------------------------------- */

static int64_t hold_interval(const struct watch_tables *all,
                             const struct watch_table *table) {
    int64_t hour_s = all->watcher.clock.hour_s;

    return table->interval_s < HOLD_MIN_S ? HOLD_MIN_S
           : table->interval_s > hour_s   ? hour_s
                                          : table->interval_s;
}

/* Repeats the last reading of a sensor up to a time. */
static int hold(struct watch_tables *all, size_t sensor, int64_t interval_s,
                int64_t until_s) {
    struct watcher *watcher = &all->watcher;
    struct watch_steps *steps = &all->columns.items[sensor].steps;

    while (steps->has_last && steps->last_s + interval_s <= until_s) {
        steps->last_s += interval_s;
        RETURN_IF_ERROR(sensor_read(&watcher->sensors[sensor], &watcher->clock,
                                    steps->last_s, steps->last));
    }
    return QRES_OK;
}

/* Holds all of the table's sensors up to `last_s`, and from `next_s` on. */
static int interrupt_holding(struct watch_tables *all,
                             const struct watch_table *table, int64_t last_s,
                             int64_t next_s) {
    size_t from;
    size_t end;

    find_columns(all, table, &from, &end);
    for (size_t i = from; i < end; i++) {
        RETURN_IF_ERROR(hold(all, i, hold_interval(all, table), last_s));
        all->columns.items[i].steps.last_s = next_s - hold_interval(all, table);
    }
    return QRES_OK;
}

static int hold_before(struct watch_tables *all,
                       const struct watch_reading *reading) {
    /* If all sensors are silent for this long, the recorder was off. */
    int64_t outage_s = 6 * all->watcher.clock.hour_s;
    int64_t interval_s = hold_interval(all, reading->table);
    int64_t time_s = reading->time_s;

    if (all->last_row_s != NO_TIME && time_s - all->last_row_s > outage_s) {
        RETURN_IF_ERROR(
            interrupt_holding(all, reading->table, all->last_row_s, time_s));
    }
    all->last_row_s = time_s;
    return hold(all, reading->sensor, interval_s, time_s - interval_s / 2);
}

static int feed_reading(void *context, const struct watch_reading *reading) {
    struct watch_tables *all = context;
    uint32_t sensor = reading->sensor;
    double value = reading->value;
    bool is_known = isfinite(value) && !absent_is(&all->absents[sensor], value);

    if (all->is_on_change && may_hold(reading->table)) {
        RETURN_IF_ERROR(hold_before(all, reading));
        all->columns.items[sensor].steps = (struct watch_steps){
            .last_s = reading->time_s, .last = value, .has_last = is_known};
    }
    return is_known ? sensor_read(&all->watcher.sensors[sensor],
                                  &all->watcher.clock, reading->time_s, value)
                    : QRES_OK;
}

int watch_readings_feed(struct watch_tables *all, struct watch_table *table,
                        struct fault *fault) {
    int result = visit_table(table, feed_reading, all, fault);

    if (result == QRES_OK && ends_columns(all, table) &&
        all->last_row_s != NO_TIME) {
        result = interrupt_holding(all, table, table->last_s, table->last_s);
        all->last_row_s = NO_TIME;
    }
    return result != QRES_E_RANGE
               ? result
               : fault_set(fault, result,
                           "timestamps span more than 100 years; check "
                           "the timestamp column");
}
