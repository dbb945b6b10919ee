/*
 * test_host_forecast.c: the forecast model and the choice of methods.
 *
 * Tests: module analysis/forecast, on seeded synthetic series.
 */
#include "rows.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly_private.h"
#include "input.h"

#define DAY   ((size_t)24)
#define HOURS (60 * DAY)
#define PI    3.14159265358979323846

enum shape { DAILY, WALK, CONSTANT, SWELL };

static double values[HOURS];

/* A random walk, with a cycle of 24 or (SWELL) 17 hours if asked for. */
static void make_series(enum shape shape, uint64_t seed) {
    double half_period = shape == SWELL ? 8.5 : 12;
    double walk = 0;

    for (size_t i = 0; i < HOURS; i++) {
        walk += (double)(random_u64(&seed) >> 11) / 0x1p53 - 0.5;
        values[i] = shape == CONSTANT ? 0.1
                    : shape == WALK
                        ? walk
                        : walk + 6 * sin(PI * (double)i / half_period);
    }
}

static int fit_vector(size_t count, double vector[FORECAST_VECTOR_LENGTH]) {
    struct forecaster forecaster;
    struct fault fault = {0};
    int result;

    assert_int_equal(forecaster_init(&forecaster, values, count, &fault), 0);
    result = forecaster_fit_vector(&forecaster, vector, &fault);
    forecaster_free(&forecaster);
    return result;
}

/* The weights of another sensor with a daily cycle. Overwrites `values`. */
static struct forecast_fleet make_fleet(bool is_trusted) {
    static double vector[FORECAST_VECTOR_LENGTH];

    make_series(DAILY, 99);
    assert_int_equal(fit_vector(HOURS, vector), 0);
    return (struct forecast_fleet){vector, is_trusted};
}

static struct forecast_point predict(const double *history, size_t count,
                                     struct forecast_fleet fleet,
                                     unsigned hours) {
    struct forecaster forecaster;
    struct forecast_point point;
    struct fault fault = {0};

    assert_int_equal(forecaster_init(&forecaster, history, count, &fault), 0);
    forecaster_predict(&forecaster, &fleet, hours, &point);
    forecaster_free(&forecaster);
    assert_true(isfinite(point.blend.value) && isfinite(point.blend.radius) &&
                point.blend.radius >= 0);
    return point;
}

/* The model in a combination, or else the method. */
static enum forecast_method source_of(struct forecast_point point) {
    const double *shares = point.blend.shares;

    assert_true(shares[FORECAST_OWN] == 0 || shares[FORECAST_FLEET] == 0);
    return shares[FORECAST_OWN] > 0     ? FORECAST_OWN
           : shares[FORECAST_FLEET] > 0 ? FORECAST_FLEET
                                        : point.blend.method;
}

enum offer { NONE, TRUSTED, UNTRUSTED };

static const struct choice {
    const char *name;
    size_t days;
    enum shape shape;
    enum offer offer;
    enum forecast_method method;
    bool is_verified;
} choices[] = {
    {"young, alone", 2, DAILY, NONE, FORECAST_DAILY_MEDIAN, false},
    {"one day, alone", 1, DAILY, NONE, FORECAST_PERSISTENCE, false},
    {"young, fleet", 2, DAILY, TRUSTED, FORECAST_FLEET, false},
    {"one day, fleet", 1, DAILY, TRUSTED, FORECAST_FLEET, false},
    {"young, other quantity", 2, DAILY, UNTRUSTED, FORECAST_DAILY_MEDIAN,
     false},
    {"other quantity, proven", 5, DAILY, UNTRUSTED, FORECAST_FLEET, true},
    {"old, alone", 60, DAILY, NONE, FORECAST_COMBINED, true},
    {"no rule fits", 60, SWELL, NONE, FORECAST_OWN, true},
    {"old, equal fleet", 60, DAILY, TRUSTED, FORECAST_FLEET, true},
    {"old, other quantity", 60, DAILY, UNTRUSTED, FORECAST_COMBINED, true},
    {"random walk, alone", 60, WALK, NONE, FORECAST_PERSISTENCE, true},
    {"random walk, fleet", 60, WALK, TRUSTED, FORECAST_PERSISTENCE, true},
    {"constant, fleet", 60, CONSTANT, TRUSTED, FORECAST_PERSISTENCE, true},
};

static void chooses_method(void **state) {
    const struct choice *row = *state;
    struct forecast_fleet fleet = make_fleet(row->offer == TRUSTED);
    struct forecast_point point;

    fleet.vector = row->offer == NONE ? NULL : fleet.vector;
    make_series(row->shape, 7);
    point = predict(values, row->days * DAY, fleet, 6);
    assert_int_equal(source_of(point), row->method);
    assert_int_equal(point.is_verified, row->is_verified);
    assert_true((point.blend.value == values[row->days * DAY - 1]) ==
                (row->method == FORECAST_PERSISTENCE));
    assert_true((point.blend.radius == 0) == (row->shape == CONSTANT));
}

static void young_node_beats_persistence_with_honest_intervals(void **state) {
    struct forecast_fleet fleet = make_fleet(true);
    double error = 0;
    double persistence = 0;
    unsigned inside = 0;

    (void)state;
    make_series(DAILY, 7);
    for (size_t i = 0; i < 1000; i++) {
        struct forecast_point point = predict(values + i, 48, fleet, 6);

        error += fabs(values[i + 53] - point.blend.value);
        persistence += fabs(values[i + 53] - values[i + 47]);
        inside +=
            fabs(values[i + 53] - point.blend.value) <= point.blend.radius;
    }
    assert_true(error < 0.2 * persistence);
    assert_in_range(inside, 840, 960);
}

static void harmful_weights_are_dropped_after_two_days(void **state) {
    double vector[FORECAST_VECTOR_LENGTH];
    const double *good = make_fleet(true).vector;

    (void)state;
    for (size_t i = 0; i < FORECAST_VECTOR_LENGTH; i++) {
        vector[i] = -good[i];
    }
    make_series(DAILY, 7);
    assert_int_equal(source_of(predict(
                         values, 48, (struct forecast_fleet){vector, true}, 6)),
                     FORECAST_DAILY_MEDIAN);
    assert_int_equal(
        source_of(
            predict(values, HOURS, (struct forecast_fleet){vector, true}, 6)),
        FORECAST_COMBINED);
}

static void weights_do_not_depend_on_the_unit(void **state) {
    const double *celsius = make_fleet(true).vector;
    double fahrenheit[FORECAST_VECTOR_LENGTH];

    (void)state;
    for (size_t i = 0; i < HOURS; i++) {
        values[i] = 1.8 * values[i] + 32;
    }
    assert_int_equal(fit_vector(HOURS, fahrenheit), 0);
    for (size_t i = 0; i < FORECAST_VECTOR_LENGTH; i++) {
        assert_true(fabs(celsius[i] - fahrenheit[i]) < 1e-4);
    }
}

static void survives_gaps_and_a_spike(void **state) {
    const struct forecast_fleet none = {0};
    struct forecast_point point;
    double actual;

    (void)state;
    make_series(DAILY, 7);
    actual = values[HOURS - 1];
    for (size_t i = 1; i < HOURS - 7; i++) {
        values[i] = i % 7 == 0 || i / 100 == 9 ? (double)NAN : values[i];
    }
    values[300] = -9999; /* among the hours of the fit */
    values[1200] = 9999; /* and of the tests */
    point = predict(values, HOURS - 6, none, 6);
    assert_int_equal(source_of(point), FORECAST_COMBINED);
    assert_true(point.own_error < 0.25 && point.blend.radius < 3);
    assert_true(fabs(point.blend.value - actual) < 3);
}

static void uses_rules_after_a_long_gap(void **state) {
    struct forecast_fleet fleet = make_fleet(true);
    struct forecast_point point;

    (void)state;
    for (size_t i = HOURS - 3 * DAY; i < HOURS - 2; i++) {
        values[i] = NAN;
    }
    point = predict(values, HOURS, fleet, 6);
    assert_int_equal(source_of(point), FORECAST_COMBINED);
    /* The daily cycle rises by 7.35 in these hours. */
    assert_true(fabs(point.blend.value - values[HOURS - 1] - 7.35) < 1 &&
                point.blend.radius < 3);
}

/* 75 in working hours and otherwise 15, with noise. Hour 0 begins a Monday. */
static void make_office(void) {
    uint64_t seed = 3;

    for (size_t i = 0; i < HOURS; i++) {
        bool is_open = i / DAY % 7 < 5 && i % DAY >= 8 && i % DAY < 18;

        values[i] =
            (is_open ? 74 : 14) + (double)(random_u64(&seed) >> 11) / 0x1p52;
    }
}

/* Each row adds `change` to some of the last hours of the office. */
static const struct disturbance {
    const char *name;
    size_t days; /* of history */
    size_t age;  /* of the first changed hour */
    size_t length;
    double change;
} disturbances[] = {
    {"Saturday", 54, 0, 0, 0},
    {"Monday", 56, 0, 0, 0},
    {"third Saturday", 19, 0, 0, 0},
    {"third day", 2, 0, 0, 0},
    {"last Saturday is missing", 54, 168, 24, NAN},
    {"three days are missing", 54, 73, 72, NAN},
    {"error code yesterday", 54, 12, 1, -9999},
    {"error code in a young series", 3, 12, 1, -9999},
    {"fill value last week", 54, 156, 3, 1e36},
    {"last Monday was a holiday", 56, 160, 10, -60},
    {"new level", 52, 60, 84, 500},
};

static void follows_the_office(void **state) {
    const struct disturbance *row = *state;
    const struct forecast_fleet none = {0};
    size_t count = row->days * DAY;

    make_office();
    for (size_t i = 0; i < row->length; i++) {
        values[count - row->age + i] += row->change;
    }
    for (unsigned hours = 1; hours <= DAY; hours += 3) {
        struct forecast_point point = predict(values, count, none, hours);

        assert_in_range(
            lround(fabs(point.blend.value - values[count - 1 + hours])), 0, 6);
    }
}

static void predicts_a_weekly_peak_of_any_size(void **state) {
    const struct forecast_fleet none = {0};

    (void)state;
    make_office();
    for (size_t i = 2; i < HOURS; i += 7 * DAY) {
        values[i] = 1e6;
    }
    assert_true(fabs(predict(values, 56 * DAY, none, 3).blend.value - 1e6) < 5);
    assert_true(predict(values, 57 * DAY, none, 3).high < 20);
}

static void tells_a_weekend_from_a_shutdown(void **state) {
    const struct forecast_fleet none = {0};

    (void)state;
    make_office();
    for (size_t i = 0; i < HOURS; i++) {
        values[i] = values[i] > 50 ? 60 : 0;
    }
    assert_true(predict(values, 56 * DAY, none, 12).blend.value == 60);
    make_series(DAILY, 7);
    memset(values + 57 * DAY, 0, 3 * DAY * sizeof *values);
    assert_true(predict(values, HOURS, none, 6).blend.value == 0);
}

static void solar_intervals_follow_the_hour_of_day(void **state) {
    const struct forecast_fleet none = {0};
    uint64_t seed = 3;
    double peak = 0;

    (void)state;
    for (size_t i = 0; i < HOURS; i++) {
        peak = i % DAY == 0 ? (double)(random_u64(&seed) % 900) : peak;
        values[i] = round(peak * fmax(0, -cos(PI * (double)i / 12)));
    }
    for (size_t days = 3; days < 60; days *= 4) {
        for (unsigned hours = 1; hours <= DAY; hours++) {
            struct forecast_point point =
                predict(values, days * DAY + 13, none, hours);

            assert_true(point.low >= 0 && point.blend.value >= point.low);
            assert_int_equal(point.high == 0, hours >= 6 && hours <= 18);
        }
    }
    assert_true(2 * predict(values, HOURS, none, 8).blend.radius <
                predict(values, HOURS, none, 13).blend.radius);
}

static void sparse_values_still_get_an_interval(void **state) {
    const struct forecast_fleet none = {0};

    (void)state;
    for (size_t apart = 3; apart <= 2 * DAY; apart *= 4) {
        make_series(WALK, 7);
        for (size_t i = 0; i < HOURS; i++) {
            values[i] = i % apart == 0 ? values[i] : (double)NAN;
        }
        assert_true(predict(values, HOURS - apart + 1, none, 1).blend.radius >
                    0);
    }
}

static void refuses_too_little_history(void **state) {
    double vector[FORECAST_VECTOR_LENGTH];
    struct forecaster forecaster;
    struct fault fault = {0};

    (void)state;
    make_series(DAILY, 7);
    assert_int_equal(forecaster_init(&forecaster, values, 23, &fault),
                     QRES_E_STATE);
    assert_non_null(strstr(fault.reason, "23 hours"));
    forecaster_free(&forecaster);
    assert_int_equal(fit_vector(FORECAST_SHARING_MIN - 1, vector),
                     QRES_E_STATE);
    assert_int_equal(fit_vector(FORECAST_SHARING_MIN, vector), 0);
    make_series(CONSTANT, 7);
    assert_int_equal(fit_vector(HOURS, vector), QRES_E_STATE);
}

/* Members of a swarm must agree on these: spec/forecasting.md 2. */
static void inputs_are_those_of_the_specification(void **state) {
    /* For x(t) = t^2 at t = 48 and a horizon of 6; the scale is 48. */
    static const double changes[FORECAST_INPUT_COUNT] = {
        -95, -188, -540, -1679, -1728, -5543.0 / 6, -9071.0 / 6, 324, 36};
    struct forecast_origin origin;

    (void)state;
    for (size_t i = 0; i <= 48; i++) {
        values[i] = (double)(i * i);
    }
    forecast_origin_init(&origin, values, 48);
    assert_true(origin.scale == 48);
    for (size_t i = 0; i < FORECAST_INPUT_COUNT; i++) {
        double weights[FORECAST_INPUT_COUNT] = {0};

        weights[i] = 48;
        assert_true(fabs(forecast_model_predict(weights, &origin, 6) -
                         changes[i]) < 1e-3);
    }
}

/* A damaged file is refused, or still holds weights that an update can have. */
static void damage_stored_weights(const char *directory, const char *path) {
    static struct fleet_weights loaded;
    struct fault fault = {0};
    uint64_t seed = 5;
    uint8_t *bytes;
    size_t size;

    assert_int_equal(input_read_all(path, &bytes, &size, &fault), 0);
    for (unsigned i = 0; i < 700 / THINNED; i++) {
        bool is_truncated = i % 2 == 0;
        size_t at = (size_t)(random_u64(&seed) % (size - 4));
        uint8_t before = bytes[at];
        FILE *file = fopen(path, "wb");
        int result;

        assert_non_null(file);
        bytes[at] = (uint8_t) "\"\\,:[]{}e9-n\0"[random_u64(&seed) % 13];
        (void)fwrite(bytes, 1, is_truncated ? at : size, file);
        bytes[at] = before;
        assert_int_equal(fclose(file), 0);
        result = fleet_weights_read(&loaded, directory, &fault);
        assert_true(result == QRES_E_DATA || (result == 0 && !is_truncated));
        for (size_t k = 0; k < FORECAST_VECTOR_LENGTH && result == 0; k++) {
            assert_true(fabs(loaded.vector[k]) <= 32768);
        }
    }
    free(bytes);
}

static void stored_weights_are_restored_exactly(void **state) {
    static struct fleet_weights stored = {
        "hill", "oven", "T \"in\" \\ °C", "00ff", 1800000000, 5, {0}};
    static struct fleet_weights loaded;
    const char *scratch = getenv("TMPDIR");
    struct fault fault = {0};
    char directory[4096];
    char path[4200];

    (void)state;
    (void)snprintf(directory, sizeof directory, "%s/forecast-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    assert_non_null(mkdtemp(directory));
    assert_int_equal(fleet_weights_read(&loaded, directory, &fault),
                     QRES_E_FOUND);
    memcpy(stored.vector, make_fleet(true).vector, sizeof stored.vector);
    memset(stored.swarm, 1, sizeof stored.swarm - 1); /* the longest escapes */
    assert_int_equal(fleet_weights_write(&stored, directory, &fault), 0);
    assert_int_equal(fleet_weights_read(&loaded, directory, &fault), 0);
    assert_memory_equal(&loaded, &stored, sizeof stored);
    (void)snprintf(path, sizeof path, "%s/%s", directory, FLEET_WEIGHTS_FILE);
    damage_stored_weights(directory, path);
    assert_int_equal(remove(path), 0);
    assert_int_equal(remove(directory), 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, chooses_method, choices);
    ROWS_TEST(&rows, young_node_beats_persistence_with_honest_intervals);
    ROWS_TEST(&rows, harmful_weights_are_dropped_after_two_days);
    ROWS_TEST(&rows, weights_do_not_depend_on_the_unit);
    ROWS_TEST(&rows, survives_gaps_and_a_spike);
    ROWS_TEST(&rows, uses_rules_after_a_long_gap);
    ROWS_TABLE(&rows, follows_the_office, disturbances);
    ROWS_TEST(&rows, predicts_a_weekly_peak_of_any_size);
    ROWS_TEST(&rows, tells_a_weekend_from_a_shutdown);
    ROWS_TEST(&rows, solar_intervals_follow_the_hour_of_day);
    ROWS_TEST(&rows, sparse_values_still_get_an_interval);
    ROWS_TEST(&rows, refuses_too_little_history);
    ROWS_TEST(&rows, inputs_are_those_of_the_specification);
    ROWS_TEST(&rows, stored_weights_are_restored_exactly);
    return rows_run("forecast", &rows);
}
