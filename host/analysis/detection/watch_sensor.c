/*
 * watch_sensor.c: the readings of a sensor, hour by hour.
 *
 * Module: analysis/detection.
 */
#include "analysis_detection_private.h"
#include "watcher.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DECIMALS_MAX 6
#define STEPS_MAX    4503599627370496.0 /* 2^52: a double has them all */
#define SUM_MAX      (INT64_MAX / 2)

static const double powers[DECIMALS_MAX + 1] = {1, 10, 1e2, 1e3, 1e4, 1e5, 1e6};

/* ---- decimals ----------------------------------------------------------- */

/* A float32 of 0.1 is 0.1, too. */
static bool is_whole(double steps) {
    return fabs(steps - rint(steps)) <= fmin(fabs(steps) * 6e-8, 1e-3) + 1e-9;
}

/* Another decimal, unless the sums would not hold it. */
static bool refine(struct sensor *sensor) {
    for (size_t i = 0; i < sensor->hours.count; i++) {
        const struct sensor_hour *hour = &sensor->hours.items[i];

        if (hour->count != 0 && qres_abs64(hour->sum) > SUM_MAX / 10) {
            return false;
        }
    }
    for (size_t i = 0; i < sensor->hours.count; i++) {
        sensor->hours.items[i].sum *= 10;
        sensor->hours.items[i].last *= 10;
    }
    sensor->decimals++;
    return true;
}

static int64_t in_steps(struct sensor *sensor, double value) {
    double steps = value * powers[sensor->decimals];

    while (!is_whole(steps) && sensor->decimals < DECIMALS_MAX &&
           fabs(steps) < STEPS_MAX / 10 && refine(sensor)) {
        steps = value * powers[sensor->decimals];
    }
    return (int64_t)rint(fmin(fmax(steps, -STEPS_MAX), STEPS_MAX));
}

double sensor_value(const struct sensor *sensor, double steps) {
    return steps / powers[sensor->decimals];
}

/* ---- names ------------------------------------------------------------- */

char *sensor_unit_of(const char *name) {
    size_t size = strlen(name);
    const char *from;

    if (size < 3 || (name[size - 1] != ')' && name[size - 1] != ']')) {
        return NULL;
    }
    from = strrchr(name, name[size - 1] == ')' ? '(' : '[');
    return from != NULL && from != name && from + 2 < name + size
               ? string_copy(from + 1, (size_t)(name + size - from) - 2)
               : NULL;
}

/* ---- readings ----------------------------------------------------------- */

/* The last reading before this hour; false: there was none. */
static bool find_before(const struct sensor *sensor, size_t hour,
                        int64_t *last) {
    while (hour-- != 0) {
        if (sensor->hours.items[hour].count != 0) {
            *last = sensor->hours.items[hour].last;
            return true;
        }
    }
    return false;
}

static void take(struct sensor *sensor, size_t index, uint32_t second,
                 int64_t steps) {
    struct sensor_hour *hour = &sensor->hours.items[index];
    int64_t before = hour->last;
    bool is_first = hour->count == 0;
    bool differs = is_first
                       ? find_before(sensor, index, &before) && before != steps
                       : before != steps;

    if (is_first) {
        hour->first_s = second;
        hour->same_s = second;
    }
    if (differs) {
        hour->same_s = second;
        hour->change_s = hour->changes ? hour->change_s : second;
        hour->changes = true;
    }
    hour->last = steps;
    hour->last_s = second;
}

int sensor_read(struct sensor *sensor, const struct sensor_clock *clock,
                int64_t time_s, double value) {
    int64_t since = time_s - clock->start_s;
    size_t index;
    int64_t steps;
    int result = QRES_OK;

    QRES_ASSERT(clock->hour_s > 0);
    if (!isfinite(value)) {
        return QRES_OK;
    }
    if (since < 0 || since / clock->hour_s >= (int64_t)SENSOR_HOURS_MAX) {
        return QRES_E_RANGE;
    }
    index = (size_t)(since / clock->hour_s);
    steps = in_steps(sensor, value);
    if (index >= sensor->hours.count) {
        result = ARRAY_PAD(&sensor->hours, index + 1);
    }
    if (result != QRES_OK) {
        return result;
    }
    if (sensor->last_s <= time_s || sensor->hours.items[index].count == 0) {
        take(sensor, index, (uint32_t)(since % clock->hour_s), steps);
        sensor->last_s = time_s > sensor->last_s ? time_s : sensor->last_s;
    }
    if (qres_abs64(sensor->hours.items[index].sum) < SUM_MAX) {
        sensor->hours.items[index].sum += steps;
        sensor->hours.items[index].count++;
    }
    return QRES_OK;
}

/* Steps of so many decimals as those of the sensor, which may get finer. */
static void bring_to(struct sensor *sensor, struct sensor_hour *hour,
                     unsigned decimals) {
    while (sensor->decimals < decimals && refine(sensor)) {
    }
    for (; decimals < sensor->decimals && qres_abs64(hour->sum) <= SUM_MAX / 10;
         decimals++) {
        hour->sum *= 10;
        hour->last *= 10;
    }
    for (; decimals > sensor->decimals; decimals--) {
        hour->sum /= 10;
        hour->last /= 10;
    }
}

/* What follows within the same hour. */
static void join(struct sensor_hour *hour, const struct sensor_hour *next) {
    if (next->first_s >= hour->last_s) {
        bool differs = next->changes || next->last != hour->last;

        hour->same_s = next->changes ? next->same_s
                       : differs     ? next->first_s
                                     : hour->same_s;
        hour->change_s = hour->changes   ? hour->change_s
                         : next->changes ? next->change_s
                                         : next->first_s;
        hour->changes = hour->changes || differs;
        hour->last = next->last;
        hour->last_s = next->last_s;
    }
    hour->sum += next->sum;
    hour->count += next->count;
}

int sensor_put(struct sensor *sensor, const struct sensor_clock *clock,
               int64_t time_s, const struct sensor_hour *hour,
               unsigned decimals) {
    struct sensor_hour own = *hour;
    int64_t since = time_s - clock->start_s;
    int64_t before;
    size_t index;

    QRES_ASSERT(clock->hour_s > 0 && hour->count != 0);
    if (since < 0 || since / clock->hour_s >= (int64_t)SENSOR_HOURS_MAX ||
        qres_abs64(hour->sum) > SUM_MAX || decimals > DECIMALS_MAX) {
        return QRES_E_RANGE;
    }
    index = (size_t)(since / clock->hour_s);
    if (index >= sensor->hours.count &&
        ARRAY_PAD(&sensor->hours, index + 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    bring_to(sensor, &own, decimals);
    if (sensor->hours.items[index].count != 0) {
        join(&sensor->hours.items[index], &own);
    } else {
        if (!own.changes && find_before(sensor, index, &before) &&
            before != own.last) {
            own.changes = true;
            own.change_s = own.first_s;
        }
        sensor->hours.items[index] = own;
    }
    time_s = clock->start_s + (int64_t)index * clock->hour_s + own.last_s;
    sensor->last_s = time_s > sensor->last_s ? time_s : sensor->last_s;
    return QRES_OK;
}

void sensor_drop_codes(struct sensor *sensor) {
    struct sensor_hour *hours = sensor->hours.items;
    struct absent absent = {0};

    for (size_t i = 0; i < sensor->hours.count; i++) {
        if (hours[i].count != 0) {
            absent_look(&absent, sensor_value(sensor, (double)hours[i].last));
        }
    }
    absent_decide(&absent, 1);
    for (size_t i = 0; i < sensor->hours.count; i++) {
        if (absent_is(&absent, sensor_value(sensor, (double)hours[i].last))) {
            hours[i] = (struct sensor_hour){0};
        }
    }
}

void sensor_free(struct sensor *sensor) {
    ARRAY_FREE(&sensor->hours);
}

/* ---- what came of them -------------------------------------------------- */

int64_t sensor_mean(const struct sensor *sensor, size_t hour) {
    int64_t sum;
    int64_t count;
    int64_t rest;

    if (hour >= sensor->hours.count || sensor->hours.items[hour].count == 0) {
        return SENSOR_NONE;
    }
    sum = sensor->hours.items[hour].sum;
    count = sensor->hours.items[hour].count;
    if (count == 1) {
        return 16 * sum;
    }
    rest = 16 * (sum % count);
    rest += rest < 0 ? -count / 2 : count / 2;
    return 16 * (sum / count) + rest / count;
}

void sensor_sort(int64_t *numbers, size_t count) {
    int64_t *sorted = numbers + count;
    int64_t min = INT64_MAX;
    uint64_t bits = 0;

    for (size_t i = 0; i < count; i++) {
        min = numbers[i] < min ? numbers[i] : min;
    }
    for (size_t i = 0; i < count; i++) {
        bits |= (uint64_t)numbers[i] - (uint64_t)min;
    }
    for (unsigned shift = 0; bits != 0; shift += 8, bits >>= 8) {
        size_t starts[257] = {0};

        for (size_t i = 0; i < count; i++) {
            starts[(((uint64_t)numbers[i] - (uint64_t)min) >> shift & 255) +
                   1]++;
        }
        for (size_t i = 1; i < 256; i++) {
            starts[i] += starts[i - 1];
        }
        for (size_t i = 0; i < count; i++) {
            sorted[starts[((uint64_t)numbers[i] - (uint64_t)min) >> shift &
                          255]++] = numbers[i];
        }
        memcpy(numbers, sorted, count * sizeof *numbers);
    }
}

int64_t sensor_interval(const struct sensor *sensor,
                        const struct sensor_clock *clock) {
    int64_t *gaps = malloc((2 * sensor->hours.count + 1) * sizeof *gaps);
    size_t count = 0;
    int64_t before = -1;
    int64_t median = 0;

    if (gaps == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < sensor->hours.count; i++) {
        const struct sensor_hour *hour = &sensor->hours.items[i];
        int64_t start = (int64_t)i * clock->hour_s;

        if (hour->count != 0) {
            if (before >= 0) {
                gaps[count++] = start + hour->first_s - before;
            }
            before = start + hour->last_s;
        }
    }
    if (count != 0) {
        sensor_sort(gaps, count);
        median = gaps[count / 2];
    }
    free(gaps);
    return median;
}
