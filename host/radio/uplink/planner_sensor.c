/*
 * planner_sensor.c: a simulated sensor that samples the rows of a table.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.
 */
#include "planner.h"
#include "radio_uplink_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define PERIOD_TOLERANCE 0.05
#define TIME_MAX_NS      INT64_C(9200000000000000000) /* in the year 2261 */

struct sensor_run {
    const struct planner_sensor *sensor;
    struct planner_sender *sender;
    struct planner_link link;
    struct planner_sensor_counts *counts;
    int64_t time_ns; /* of the last row */
    uint64_t tick;
};

static int send_frames(struct sensor_run *run) {
    const struct planner_sensor *sensor = run->sensor;
    uint8_t bytes[UPLINK_FRAME_MAX];
    struct qres_cell frame = {bytes, 0};
    int result = QRES_OK;

    while (result == QRES_OK &&
           (frame.size = planner_sender_poll(run->sender, bytes)) != 0) {
        run->counts->frames++;
        run->counts->bytes += frame.size;
        if (planner_link_loses(&run->link)) {
            run->counts->lost_frames++;
        } else {
            result = sensor->deliver(sensor->context, frame, run->time_ns,
                                     run->tick);
        }
    }
    return result;
}

static int sample_row(struct sensor_run *run, const int32_t *row,
                      int64_t time_ns) {
    run->time_ns = time_ns;
    run->tick++;
    planner_sender_add(run->sender, row);
    return send_frames(run);
}

static int send_rest(struct sensor_run *run) {
    planner_sender_hurry(run->sender);
    return send_frames(run);
}

/* Firmware adds a row in every period, unless it is switched off. */
static int bridge_gap(struct sensor_run *run, int64_t time_ns) {
    int64_t period_ns = run->sensor->schema->period_ns;
    int64_t skipped = (time_ns - run->time_ns + period_ns / 2) / period_ns - 1;
    int32_t missing[UPLINK_COLUMN_COUNT_MAX];
    int result = QRES_OK;

    if (time_ns <= run->time_ns || skipped > PLANNER_GAP_MAX) {
        result = send_rest(run);
        planner_sender_reboot(run->sender);
        run->counts->reboots++;
        return result;
    }
    for (size_t i = 0; i < UPLINK_COLUMN_COUNT_MAX; i++) {
        missing[i] = UPLINK_MISSING;
    }
    for (; skipped > 0 && result == QRES_OK; skipped--) {
        result = sample_row(run, missing, run->time_ns + period_ns);
        run->counts->filled_rows++;
    }
    return result;
}

/* For a table without timestamps. Returns -1 if it would be before 1970. */
static int64_t find_start_ns(const struct planner_sensor *sensor,
                             size_t row_count) {
    int64_t period_ns = sensor->schema->period_ns;

    return (uint64_t)(sensor->now_ns / period_ns) >= row_count
               ? sensor->now_ns - (int64_t)(row_count - 1) * period_ns
               : -1;
}

static int send_rows(struct sensor_run *run, const struct planner_table *table,
                     const struct planner_rows *rows, struct fault *fault) {
    int64_t time_ns = find_start_ns(run->sensor, rows->count);
    int result = QRES_OK;

    for (size_t i = 0; i < rows->count && result == QRES_OK; i++) {
        if (table->times_ns != NULL) {
            time_ns = table->times_ns[i];
        }
        if (time_ns < 0 || time_ns > TIME_MAX_NS) {
            return fault_set(fault, QRES_E_ARG,
                             "the time of row %zu is outside the years 1970 to "
                             "2261; check the timestamps and the period",
                             i + 1);
        }
        result = i != 0 ? bridge_gap(run, time_ns) : QRES_OK;
        if (result == QRES_OK) {
            result = sample_row(run, &rows->values[i * rows->width], time_ns);
        }
        time_ns += run->sensor->schema->period_ns;
        run->counts->rows++;
    }
    return result == QRES_OK ? send_rest(run) : result;
}

static int check_period(const struct planner_table *table, int64_t period_ns,
                        struct fault *fault) {
    char found[PLANNER_PERIOD_SIZE];
    char expected[PLANNER_PERIOD_SIZE];

    if (table->period_ns == 0 ||
        fabs((double)table->period_ns / (double)period_ns - 1) <=
            PERIOD_TOLERANCE) {
        return QRES_OK;
    }
    planner_period_write(table->period_ns, found);
    planner_period_write(period_ns, expected);
    return fault_set(fault, QRES_E_ARG,
                     "the rows are %s apart, but the schema's period is %s; "
                     "begin the schema with %s",
                     found, expected, found);
}

int planner_sensor_run(const struct planner_sensor *sensor,
                       const struct planner_table *table,
                       struct planner_sensor_counts *counts,
                       struct fault *fault) {
    struct planner_rounding roundings[UPLINK_COLUMN_COUNT_MAX];
    struct sensor_run run = {
        .sensor = sensor, .link = sensor->link, .counts = counts};
    struct planner_rows rows = {0};
    int result = check_period(table, sensor->schema->period_ns, fault);

    memset(counts, 0, sizeof *counts);
    if (result == QRES_OK) {
        result =
            planner_rows_make(table, sensor->schema, &rows, roundings, fault);
    }
    if (result == QRES_OK) {
        run.sender = planner_sender_create(sensor->schema, &sensor->firmware);
        result = run.sender != NULL ? send_rows(&run, table, &rows, fault)
                                    : QRES_E_MEMORY;
    }
    if (result == QRES_OK) {
        counts->overflow_rows = planner_sender_overflow(run.sender);
        counts->dropped_rows =
            planner_sender_dropped(run.sender) - counts->overflow_rows;
        for (size_t i = 0; i < rows.width; i++) {
            counts->rounded_values += roundings[i].rounded_count;
            counts->missing_values +=
                roundings[i].missing_count - roundings[i].excess_count;
            counts->excess_values += roundings[i].excess_count;
        }
    }
    planner_sender_destroy(run.sender);
    free(rows.values);
    return fault_code(fault, result);
}
