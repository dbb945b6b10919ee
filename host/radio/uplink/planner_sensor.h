/*
 * planner_sensor.h: a simulated sensor that samples the rows of a table.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 5.
 */
#ifndef QRES_PLANNER_SENSOR_H
#define QRES_PLANNER_SENSOR_H

#include "planner_sender.h"
#include "planner_step.h"

#define PLANNER_GAP_MAX 32 /* periods without a row that are sent as missing */

struct planner_sensor {
    const struct uplink_schema *schema;
    struct planner_firmware firmware;
    struct planner_link link;
    int64_t now_ns; /* the time of the last row if the table has no times */
    /* Receives the frames that the link delivers; `tick` counts periods. */
    int (*deliver)(void *context, struct qres_cell frame, int64_t time_ns,
                   uint64_t tick);
    void *context;
};

struct planner_sensor_counts {
    uint64_t rows;
    uint64_t filled_rows; /* sent as missing values, for short gaps */
    uint64_t dropped_rows;
    uint64_t reboots; /* at long gaps, and where the time does not advance */
    uint64_t frames;
    uint64_t lost_frames;
    uint64_t bytes;
    size_t rounded_values;
    size_t missing_values; /* cells without a number */
    size_t excess_values;  /* too large for 32 bits, and sent as missing */
};

/*
 * Sends all rows of a table that has the schema's columns. Returns 0, the first
 * error of `deliver`, those of planner_rows_make(), or QRES_E_ARG if the times
 * do not suit the schema or a receiver.
 */
int planner_sensor_run(const struct planner_sensor *sensor,
                       const struct planner_table *table,
                       struct planner_sensor_counts *counts,
                       struct fault *fault);

#endif
