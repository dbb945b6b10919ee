/*
 * watch_sensor.h: the readings of a sensor, hour by hour.
 *
 * Module: analysis/watch. An hour here is a step of the watch's clock: sixty
 * minutes, or more where readings come less often. Of each there are the mean
 * and when its readings changed, so that days of them take little room.
 */
#ifndef QRES_WATCH_SENSOR_H
#define QRES_WATCH_SENSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/base.h"
#include "typed_array.h"

#define SENSOR_HOURS_MAX ((size_t)1 << 20) /* 119 years */
#define SENSOR_NONE      INT64_MIN         /* instead of a mean */

/* When hours begin, in seconds since 1970. */
struct sensor_clock {
    int64_t start_s;
    int64_t hour_s;
};

struct sensor_hour {
    int64_t sum;       /* steps: 1 / 10^decimals */
    int64_t last;      /* reading */
    uint32_t count;    /* of readings; 0: none, and nothing else holds */
    uint32_t first_s;  /* seconds from the hour's start */
    uint32_t last_s;   /* the same of the last reading */
    uint32_t change_s; /* the first that differs from the one before it */
    uint32_t same_s;   /* the first of those that are as the last is */
    bool changes;      /* change_s holds */
};

/* Zeroed, but for what the caller knows of it, which must stay. */
struct sensor {
    const char *name;
    const char *unit;     /* NULL: unknown */
    const char *quantity; /* compared with those of the same; NULL: any */
    int64_t end_s;        /* until then it could be read */
    ARRAY(struct sensor_hour) hours;
    int64_t last_s; /* time of the latest reading, if there are hours */
    unsigned decimals;
};

/*
 * One reading more. Readings should come in the order of time: one that comes
 * late counts in its hour's mean only. What is no number is passed over.
 * QRES_E_RANGE: the time is outside the clock; QRES_E_MEMORY.
 */
QRES_MUST_CHECK int sensor_read(struct sensor *sensor,
                                const struct sensor_clock *clock,
                                int64_t time_s, double value);
/*
 * A whole hour, or a part of one, as another sensor kept it in steps of so many
 * decimals. Errors as above.
 */
QRES_MUST_CHECK int sensor_put(struct sensor *sensor,
                               const struct sensor_clock *clock, int64_t time_s,
                               const struct sensor_hour *hour,
                               unsigned decimals);
/* Empties the hours that end in an error code; for unfiltered summaries. */
void sensor_drop_codes(struct sensor *sensor);
/*
 * "degC" of "T (degC)", "hPa" of "p [hPa]", as a copy; NULL: there is none, or
 * no memory, and then the column is compared with more than it need be.
 */
char *sensor_unit_of(const char *name);
void sensor_free(struct sensor *sensor);

/* Mean of an hour in 1/16 of the sensor's step, half away from zero. */
int64_t sensor_mean(const struct sensor *sensor, size_t hour);
/* Sorts in linear time. The array must have room for twice the count. */
void sensor_sort(int64_t *numbers, size_t count);
/* A number of steps as a value. */
double sensor_value(const struct sensor *sensor, double steps);
/* Seconds between readings, mostly; 0: fewer than two; or QRES_E_MEMORY. */
int64_t sensor_interval(const struct sensor *sensor,
                        const struct sensor_clock *clock);

#endif
