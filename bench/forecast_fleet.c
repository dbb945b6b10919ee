/*
 * forecast_fleet.c: replays a fleet's history through the forecast library.
 *
 * Usage: forecast_fleet STATIONS HOURS TRIALS <VALUES, where VALUES are native
 * doubles, [STATIONS][HOURS], with NaN for gaps. run_forecast.py reads the
 * output: one line of sums for each scenario and horizon.
 *
 * A day before each trial, every station fits its vector. Each station in turn
 * then plays a node of some age and forecasts for a day with the aggregate of
 * those vectors, which are as old as in the second half of a swarm's cycle.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "analysis_hourly.h"
#include "qres/aggregate.h"

#define DAY            24
#define LENGTH         FORECAST_VECTOR_LENGTH
#define HORIZON_COUNT  3
#define SCENARIO_COUNT 7

static const unsigned horizons[HORIZON_COUNT] = {1, 6, 24};

static const struct scenario {
    const char *name;
    size_t age;    /* hours of history */
    size_t stride; /* hours between forecasts */
    bool has_fleet;
} scenarios[SCENARIO_COUNT] = {
    {"joining", 48, 1, true},   {"2-alone", 48, 6, false},
    {"2-fleet", 48, 6, true},   {"7-alone", 168, 6, false},
    {"7-fleet", 168, 6, true},  {"90-alone", 2160, 6, false},
    {"90-fleet", 2160, 6, true}};

struct sums {
    double error;
    double persistence;
    unsigned count;
    unsigned inside;
    unsigned repeated;
};

struct replay {
    double *values;
    size_t stations;
    size_t hours;
    int32_t vectors[QRES_AUTHORS_MAX][LENGTH]; /* Q16.16, as published */
    size_t authors[QRES_AUTHORS_MAX];
    size_t vector_count;
    struct sums sums[SCENARIO_COUNT][HORIZON_COUNT];
};

static void fit_vectors(struct replay *replay, size_t end) {
    replay->vector_count = 0;
    for (size_t station = 0; station < replay->stations; station++) {
        const double *values = replay->values + station * replay->hours;
        struct forecaster forecaster = {0};
        struct fault fault = {0};
        double vector[LENGTH];
        size_t count = end;

        while (count != 0 && isnan(values[count - 1])) {
            count--;
        }
        if (end - count <= (size_t)7 * DAY &&
            forecaster_init(&forecaster, values, count, &fault) == QRES_OK &&
            forecaster_fit_vector(&forecaster, vector, &fault) == QRES_OK) {
            for (size_t i = 0; i < LENGTH; i++) {
                replay->vectors[replay->vector_count][i] =
                    (int32_t)lround(vector[i] * 65536);
            }
            replay->authors[replay->vector_count++] = station;
        }
        forecaster_free(&forecaster);
    }
}

/* Without the vector of station `absent`. False: too few members. */
static bool aggregate(const struct replay *replay, size_t absent,
                      double model[LENGTH]) {
    static int32_t rows[QRES_AUTHORS_MAX][LENGTH];
    struct qres_aggregate_work work;
    struct qres_updates updates = {
        .context = rows, .length = LENGTH, .work = &work};
    int32_t result[LENGTH];

    for (size_t member = 0; member < replay->vector_count; member++) {
        if (replay->authors[member] != absent) {
            for (size_t i = 0; i < LENGTH; i++) {
                rows[updates.count][i] = replay->vectors[member][i];
            }
            updates.count++;
        }
    }
    if (updates.count < QRES_STATE_AUTHORS_MIN) {
        return false;
    }
    qres_aggregate(&updates, QRES_RULE_CLIPPED, result);
    for (size_t i = 0; i < LENGTH; i++) {
        model[i] = result[i] / 65536.0;
    }
    return true;
}

/* The forecaster gets `age` hours up to `*now`; later ones only score it. */
static void score(const double *now, size_t age,
                  const struct forecast_fleet *fleet, struct sums *sums) {
    struct forecaster forecaster = {0};
    struct fault fault = {0};

    if (!isnan(*now) &&
        forecaster_init(&forecaster, now + 1 - age, age, &fault) == QRES_OK) {
        for (size_t i = 0; i < HORIZON_COUNT; i++) {
            double actual = now[horizons[i]];
            struct forecast_point point;

            if (isnan(actual)) {
                continue;
            }
            forecaster_predict(&forecaster, fleet, horizons[i], &point);
            sums[i].error += fabs(actual - point.blend.value);
            sums[i].persistence += fabs(actual - *now);
            sums[i].inside += point.low <= actual && actual <= point.high;
            sums[i].repeated += point.blend.method == FORECAST_PERSISTENCE;
            sums[i].count++;
        }
    }
    forecaster_free(&forecaster);
}

static void run_station(struct replay *replay, size_t station, size_t start) {
    const double *values = replay->values + station * replay->hours;
    double of_others[LENGTH];
    double of_all[LENGTH];

    if (!aggregate(replay, station, of_others) ||
        !aggregate(replay, SIZE_MAX, of_all)) {
        return;
    }
    for (size_t i = 0; i < SCENARIO_COUNT; i++) {
        const struct scenario *scenario = &scenarios[i];
        const double *model =
            scenario->age >= FORECAST_SHARING_MIN ? of_all : of_others;
        const struct forecast_fleet fleet = {scenario->has_fleet ? model : NULL,
                                             true};

        for (size_t hour = 0; hour < DAY && start >= scenario->age;
             hour += scenario->stride) {
            score(values + start + hour, scenario->age, &fleet,
                  replay->sums[i]);
        }
    }
}

static void print_sums(const struct replay *replay) {
    for (size_t i = 0; i < SCENARIO_COUNT; i++) {
        for (size_t k = 0; k < HORIZON_COUNT; k++) {
            const struct sums *sums = &replay->sums[i][k];

            (void)printf("%s %u %u %.17g %.17g %u %u\n", scenarios[i].name,
                         horizons[k], sums->count, sums->error,
                         sums->persistence, sums->inside, sums->repeated);
        }
    }
}

int main(int argc, char **argv) {
    static struct replay replay;
    size_t trials = argc == 4 ? strtoul(argv[3], NULL, 10) : 0;
    size_t first;
    size_t count;

    replay.stations = argc == 4 ? strtoul(argv[1], NULL, 10) : 0;
    replay.hours = argc == 4 ? strtoul(argv[2], NULL, 10) : 0;
    if (trials == 0 || replay.stations == 0 ||
        replay.stations > QRES_AUTHORS_MAX || replay.hours < 720 ||
        replay.hours > 1000000) {
        (void)fputs("usage: forecast_fleet STATIONS HOURS TRIALS <VALUES\n",
                    stderr);
        return 2;
    }
    count = replay.stations * replay.hours;
    replay.values = calloc(count, sizeof *replay.values);
    if (replay.values == NULL ||
        fread(replay.values, sizeof *replay.values, count, stdin) != count) {
        (void)fprintf(stderr, "forecast_fleet: cannot read %zu values\n",
                      count);
        return 1;
    }
    first = replay.hours >= (size_t)2 * FORECAST_HISTORY_MAX
                ? FORECAST_HISTORY_MAX
                : FORECAST_SHARING_MIN + 2 * DAY;
    for (size_t trial = 0; trial < trials; trial++) {
        size_t start =
            first + (replay.hours - (size_t)2 * DAY - first) * trial / trials;

        fit_vectors(&replay, start - DAY);
        for (size_t station = 0; station < replay.stations; station++) {
            run_station(&replay, station, start);
        }
    }
    print_sums(&replay);
    free(replay.values);
    return 0;
}
