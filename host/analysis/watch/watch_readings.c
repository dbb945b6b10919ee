/*
 * watch_readings.c: passes the cells of tables to their sensors in time order.
 *
 * Module: analysis/watch. A sorted table is streamed. Any other is loaded a few
 * columns at a time.
 */
#include "watch_readings.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "native_only.h"

#define BATCH_ROWS 16384
#define LOADED_MAX ((size_t)1 << 25) /* values, unless one column has more */
#define HOLD_MIN_S 300               /* between repetitions of a held value */
#define STEPS_MIN  10 /* in each direction, to judge how values are recorded */

struct pass;
typedef int take_reading(struct pass *pass, uint32_t sensor, int64_t time_s,
                         double value);

struct pass {
    struct watch_tables *all;
    const struct watch_table *table;
    take_reading *take;
    watch_visitor *visit; /* replaces `take`; or NULL */
    void *context;
    size_t first; /* the index of the first of the fields that are read */
    size_t count;
    double *loaded;     /* [count][row_count]; NULL while streaming */
    int64_t last_row_s; /* of the readings so far, or NO_TIME */
};

/* ---- cells in time order ------------------------------------------------ */

static int take_cell(struct pass *pass, size_t row, size_t index,
                     double value) {
    const struct watch_table *table = pass->table;
    int64_t time_s = table->order.stamps[row].time_s;
    uint32_t sensor = watch_table_sensor(table, row, pass->first + index);

    if (time_s == NO_TIME || sensor == NO_SENSOR) {
        return QRES_OK;
    }
    if (NATIVE_ONLY(pass->visit != NULL)) {
        const struct watch_reading reading = {table, row, sensor, value};

        return pass->visit(pass->context, &reading);
    }
    return pass->take(pass, sensor, time_s, value);
}

static int take_batch(struct pass *pass, const struct qres_batch *batch,
                      size_t first_row) {
    size_t row_count = pass->table->order.row_count;
    size_t rest = first_row < row_count ? row_count - first_row : 0;
    size_t count = batch->row_count < rest ? (size_t)batch->row_count : rest;
    int result = QRES_OK;

    for (size_t k = 0; k < pass->count && count != 0; k++) {
        const double *values = batch->cells[k].values;

        if (pass->loaded != NULL) {
            memcpy(pass->loaded + k * row_count + first_row, values,
                   count * sizeof *values);
            continue;
        }
        for (size_t i = 0; i < count && result == QRES_OK; i++) {
            result = take_cell(pass, first_row + i, k, values[i]);
        }
    }
    return result;
}

static int read_fields(struct pass *pass, struct qres_error *error) {
    const struct watch_table *table = pass->table;
    const struct qres_field *fields = qres_file_info(table->file)->fields;
    const char **names = calloc(pass->count + 1, sizeof *names);
    const struct qres_selection selection = {
        .names = names, .as = QRES_AS_F64, .batch_rows = BATCH_ROWS};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    size_t row = 0;
    int result;

    if (names == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < pass->count; i++) {
        names[i] = fields[table->fields[pass->first + i]].name;
    }
    result = qres_file_read(table->file, &selection, &rows, error);
    while (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        result = take_batch(pass, batch, row);
        row += (size_t)batch->row_count;
    }
    qres_rows_close(rows);
    free((void *)names);
    return result;
}

static int read_unsorted(struct pass *pass, struct qres_error *error) {
    const struct row_order *order = &pass->table->order;
    int result;

    pass->loaded = calloc(pass->count * order->row_count, sizeof *pass->loaded);
    result = pass->loaded != NULL ? read_fields(pass, error) : QRES_E_MEMORY;
    for (size_t k = 0; k < pass->count; k++) {
        for (size_t i = 0; i < order->count && result == QRES_OK; i++) {
            result =
                take_cell(pass, order->rows[i], k,
                          pass->loaded[k * order->row_count + order->rows[i]]);
        }
    }
    free(pass->loaded);
    pass->loaded = NULL;
    return result;
}

static int read_table(struct pass *pass, const struct watch_table *table,
                      struct qres_error *error) {
    bool is_sorted =
        table->order.is_sorted || NATIVE_ONLY(table->keeps_file_order);
    size_t most = is_sorted ? table->field_count
                            : LOADED_MAX / table->order.row_count + 1;
    int result = QRES_OK;

    pass->table = table;
    for (pass->first = 0; pass->first < table->field_count && result == QRES_OK;
         pass->first += most) {
        size_t rest = table->field_count - pass->first;

        pass->count = rest < most ? rest : most;
        result =
            is_sorted ? read_fields(pass, error) : read_unsorted(pass, error);
    }
    return result;
}

int watch_readings_visit(struct watch_tables *all, watch_visitor *visit,
                         void *context, struct qres_error *error) {
    struct pass pass = {.all = all, .visit = visit, .context = context};
    int result = QRES_OK;

    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        result = read_table(&pass, &all->tables[i], error);
    }
    return result;
}

/* The columns from..end - 1 belong to a table, and to no other file's. */
static void find_columns(const struct watch_tables *all,
                         const struct watch_table *table, size_t *from,
                         size_t *end) {
    *from = all->is_one_table ? 0 : all->column_count;
    *end = all->is_one_table ? all->column_count : 0;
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

static bool ends_columns(const struct watch_tables *all, size_t table) {
    return !all->is_one_table || table + 1 == all->count;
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

static int survey_reading(struct pass *pass, uint32_t sensor, int64_t time_s,
                          double value) {
    struct watch_steps *steps = &pass->all->columns[sensor].steps;

    absent_look(&pass->all->absents[sensor], value);
    if (may_hold(pass->table)) {
        if (steps->has_last && isfinite(value)) {
            count_step(steps, value - steps->last,
                       2 * (time_s - steps->last_s) >
                           3 * pass->table->interval_s);
        }
        steps->has_last = isfinite(value);
        steps->last_s = time_s;
        steps->last = value;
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

    for (size_t i = 0; i < all->column_count; i++) {
        const struct watch_steps *steps = &all->columns[i].steps;

        sum.repeats += steps->repeats;
        sum.late += steps->late;
        sum.by_smallest[0] += steps->by_smallest[0];
        sum.by_smallest[1] += steps->by_smallest[1];
    }
    fewer = sum.by_smallest[sum.by_smallest[1] < sum.by_smallest[0]];
    return fewer >= STEPS_MIN && sum.repeats <= fewer / 10 &&
           sum.late >= fewer / 5;
}

int watch_readings_survey(struct watch_tables *all, struct qres_error *error) {
    struct pass pass = {.all = all, .take = survey_reading};
    int result = QRES_OK;

    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        size_t from;
        size_t end;

        /* In a long table, text among the numbers is usual. */
        all->is_muted = watch_table_is_long(&all->tables[i]);
        result = read_table(&pass, &all->tables[i], error);
        all->is_muted = true;
        if (ends_columns(all, i)) {
            find_columns(all, &all->tables[i], &from, &end);
            absent_decide(all->absents + from, end - from);
        }
    }
    all->is_on_change = is_on_change(all);
    return result;
}

/* ---- the sensors -------------------------------------------------------- */

static int64_t hold_interval(const struct pass *pass) {
    int64_t interval_s = pass->table->interval_s;
    int64_t hour_s = pass->all->watcher.clock.hour_s;

    return interval_s < HOLD_MIN_S ? HOLD_MIN_S
           : interval_s > hour_s   ? hour_s
                                   : interval_s;
}

/* Repeats the last reading of a sensor up to a time. */
static int hold(struct pass *pass, size_t sensor, int64_t until_s) {
    struct watcher *watcher = &pass->all->watcher;
    struct watch_steps *steps = &pass->all->columns[sensor].steps;
    int64_t interval_s = hold_interval(pass);
    int result = QRES_OK;

    while (steps->has_last && steps->last_s + interval_s <= until_s &&
           result == QRES_OK) {
        steps->last_s += interval_s;
        result = sensor_read(&watcher->sensors[sensor], &watcher->clock,
                             steps->last_s, steps->last);
    }
    return result;
}

/* Holds all of the table's sensors up to its last row, and from `next_s` on. */
static int interrupt_holding(struct pass *pass, int64_t next_s) {
    size_t from;
    size_t end;
    int result = QRES_OK;

    find_columns(pass->all, pass->table, &from, &end);
    for (size_t i = from; i < end && result == QRES_OK; i++) {
        result = hold(pass, i, pass->last_row_s);
        pass->all->columns[i].steps.last_s = next_s - hold_interval(pass);
    }
    return result;
}

static int hold_before(struct pass *pass, uint32_t sensor, int64_t time_s) {
    /* If all sensors are silent for this long, the recorder was off. */
    int64_t outage_s = 6 * pass->all->watcher.clock.hour_s;
    int result = QRES_OK;

    if (pass->last_row_s != NO_TIME && time_s - pass->last_row_s > outage_s) {
        result = interrupt_holding(pass, time_s);
    }
    pass->last_row_s = time_s;
    return result == QRES_OK
               ? hold(pass, sensor, time_s - hold_interval(pass) / 2)
               : result;
}

static int feed_reading(struct pass *pass, uint32_t sensor, int64_t time_s,
                        double value) {
    struct watch_tables *all = pass->all;
    bool is_known = isfinite(value) && !absent_is(&all->absents[sensor], value);
    int result = QRES_OK;

    if (all->is_on_change && may_hold(pass->table)) {
        result = hold_before(pass, sensor, time_s);
        all->columns[sensor].steps = (struct watch_steps){
            .last_s = time_s, .last = value, .has_last = is_known};
    }
    return result == QRES_OK && is_known
               ? sensor_read(&all->watcher.sensors[sensor], &all->watcher.clock,
                             time_s, value)
               : result;
}

int watch_readings_feed(struct watch_tables *all, struct qres_error *error) {
    struct pass pass = {
        .all = all, .take = feed_reading, .last_row_s = NO_TIME};
    int result = QRES_OK;

    for (size_t i = 0; i < all->column_count; i++) {
        all->columns[i].steps.has_last = false;
    }
    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        result = read_table(&pass, &all->tables[i], error);
        if (result == QRES_OK && ends_columns(all, i) &&
            pass.last_row_s != NO_TIME) {
            pass.last_row_s = all->tables[i].last_s;
            result = interrupt_holding(&pass, pass.last_row_s);
            pass.last_row_s = NO_TIME;
        }
        if (result == QRES_E_RANGE) {
            (void)watch_table_fail(&all->tables[i], error, result,
                                   "timestamps span more than 100 years; check "
                                   "the timestamp column");
        }
    }
    return result;
}
