/*
 * test_host_watch.c: hours, views and events of sensors side by side.
 *
 * Tests: host room watch. Spec: spec/arithmetic.md 8.
 */
#include "rows.h"

#include <math.h>
#include <string.h>

#include "analysis_detection_private.h"
#include "qres/fix.h"

#define HOUR  3600
#define START 1700000000 /* no full hour */

static const struct sensor_clock hours = {START, HOUR};

/* ---- readings ------------------------------------------------------------ */

struct mean_row {
    const char *name;
    double values[3];
    int64_t mean; /* 1/16 step */
    unsigned decimals;
};
static const struct mean_row mean_rows[] = {
    {"mean of integers", {1, 2, 4}, 37, 0}, /* 7 / 3 */
    {"mean below zero", {-1, -2, -4}, -37, 0},
    {"mean of decimals that come late", {1, 2.5, 1.25}, 2533, 2},
    {"mean without a missing value", {3, (double)NAN, 4}, 56, 0},
    {"mean of float32", {(double)0.1f, (double)0.2f, (double)0.3f}, 32, 1},
};

static void hours_have_means(void **state) {
    const struct mean_row *row = *state;
    struct sensor sensor = {0};

    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(sensor_read(&sensor, &hours, START + 60 * (int64_t)i,
                                     row->values[i]),
                         QRES_OK);
    }
    assert_true(sensor_mean(&sensor, 0) == row->mean);
    assert_int_equal(sensor.decimals, row->decimals);
    sensor_free(&sensor);
}

/* Parts of hours, each kept by a sensor of its own, make the same hours. */
static void hours_are_put_together(void **state) {
    struct sensor whole = {0};
    struct sensor joined = {0};

    (void)state;
    for (int64_t part = 0; part < 12; part++) {
        const struct sensor_clock own = {START + part / 2 * HOUR, HOUR};
        struct sensor piece = {0};

        for (int64_t i = 0; i < 30 && part != 6; i++) {
            int64_t time = START + part * HOUR / 2 + 60 * i;
            double value = part == 3 ? 4.5 : (double)(i * i % 7) / 2;

            value += part == 9 ? 0.25 : 0; /* finer steps from here on */
            assert_int_equal(sensor_read(&whole, &hours, time, value), QRES_OK);
            assert_int_equal(sensor_read(&piece, &own, time, value), QRES_OK);
        }
        if (piece.hours.count != 0) {
            assert_int_equal(sensor_put(&joined, &hours, own.start_s,
                                        &piece.hours.items[0], piece.decimals),
                             QRES_OK);
        }
        sensor_free(&piece);
    }
    assert_int_equal(joined.hours.count, whole.hours.count);
    assert_int_equal(joined.decimals, whole.decimals);
    assert_int_equal(joined.last_s, whole.last_s);
    for (size_t i = 0; i < whole.hours.count; i++) {
        const struct sensor_hour *a = &whole.hours.items[i];
        const struct sensor_hour *b = &joined.hours.items[i];

        assert_int_equal(b->sum, a->sum);
        assert_int_equal(b->count, a->count);
        assert_int_equal(b->last, a->last);
        assert_int_equal(b->first_s, a->first_s);
        assert_int_equal(b->last_s, a->last_s);
        assert_int_equal(b->same_s, a->same_s);
        assert_int_equal(b->changes, a->changes);
    }
    assert_int_equal(sensor_put(&joined, &hours, START - HOUR,
                                &whole.hours.items[0], whole.decimals),
                     QRES_E_RANGE);
    sensor_free(&whole);
    sensor_free(&joined);
}

static void times_are_within_the_clock(void **state) {
    struct sensor sensor = {0};

    (void)state;
    assert_int_equal(sensor_read(&sensor, &hours, START - 1, 1), QRES_E_RANGE);
    assert_int_equal(sensor_read(&sensor, &hours, INT64_MAX, 1), QRES_E_RANGE);
    assert_int_equal(sensor_read(&sensor, &hours, START + 5 * HOUR, 7),
                     QRES_OK);
    assert_int_equal(sensor.hours.count, 6);
    assert_true(sensor_mean(&sensor, 4) == SENSOR_NONE);
    assert_true(sensor_mean(&sensor, 9) == SENSOR_NONE);
    /* What comes late counts in its hour. */
    assert_int_equal(sensor_read(&sensor, &hours, START + HOUR, 3), QRES_OK);
    assert_int_equal(sensor_mean(&sensor, 1), 48);
    assert_true(sensor.last_s == START + 5 * HOUR);
    sensor_free(&sensor);
}

/* ---- onsets -------------------------------------------------------------- */

static void onsets_are_found(void **state) {
    double step[100];
    double bend[100];
    double flat[100] = {0};

    (void)state;
    for (size_t i = 0; i < 100; i++) {
        double noise = (double)(i * 7 % 5) / 4;

        step[i] = noise + (i >= 60 ? 3 : 0);
        bend[i] = noise + (i >= 60 ? 0.4 * (double)(i - 60) : 0);
    }
    step[30] = (double)NAN;
    assert_int_equal(watch_onset(step, 100, true), 60);
    assert_in_range(watch_onset(bend, 100, true), 57, 63);
    assert_int_equal(watch_onset(flat, 100, true), 100);
    assert_int_equal(watch_onset(flat, 0, true), 0);
}

/* ---- sensors side by side ------------------------------------------------ */

#define SENSORS 5
#define DAYS    40

/* What sensor `index` reads; the weather is that of all. */
static double weather(size_t index, size_t hour) {
    uint32_t noise = (uint32_t)(hour * SENSORS + index + 1) * 2654435761u;
    double day = (double)(hour % 24) / 12 - 1;
    double front = (double)(hour * 5 % 700) / 50;

    return (double)index + 6 * day * day + front + (double)(noise >> 24) / 300;
}

typedef double spoil(size_t index, size_t hour, double value);

static void watch_all(struct watcher *watcher, struct sensor *sensors,
                      spoil *change) {
    static const char *const names[SENSORS] = {"a", "b", "c", "d", "e"};

    *watcher = (struct watcher){
        .sensors = sensors, .sensor_count = SENSORS, .clock = hours};
    memset(sensors, 0, SENSORS * sizeof *sensors);
    for (size_t i = 0; i < SENSORS; i++) {
        sensors[i].name = names[i];
        sensors[i].end_s = START + (int64_t)(DAYS * 24 - 1) * HOUR;
        for (size_t hour = 0; hour < (size_t)DAYS * 24; hour++) {
            double value = rint(10 * change(i, hour, weather(i, hour))) / 10;

            assert_int_equal(sensor_read(&sensors[i], &hours,
                                         START + (int64_t)hour * HOUR, value),
                             QRES_OK);
        }
    }
    assert_int_equal(watcher_judge(watcher), QRES_OK);
}

static void free_all(struct watcher *watcher) {
    watcher_free(watcher);
    for (size_t i = 0; i < SENSORS; i++) {
        sensor_free(&watcher->sensors[i]);
    }
}

static double keep(size_t index, size_t hour, double value) {
    (void)index;
    (void)hour;
    return value;
}

static double add_two(size_t index, size_t hour, double value) {
    return index == 2 && hour >= 500 && hour < 700 ? value + 2 : value;
}

static double freeze(size_t index, size_t hour, double value) {
    return index == 2 && hour >= 500 && hour < 560 ? weather(2, 500) : value;
}

static double die(size_t index, size_t hour, double value) {
    return index == 2 && hour >= 500 ? (double)NAN : value;
}

/* Silent for twelve hours every night. */
static double sleep_at_night(size_t index, size_t hour, double value) {
    return index == 2 && hour % 24 < 12 ? (double)NAN : value;
}

static double be_short(size_t index, size_t hour, double value) {
    return index == 2 && hour >= 500 && hour < 504 ? (double)NAN : value;
}

/* All are being set up in the first days. */
static double begin_wildly(size_t index, size_t hour, double value) {
    uint32_t noise = (uint32_t)(hour / 7 * SENSORS + index + 9) * 2654435761u;

    value += hour < 300 ? (double)(noise >> 24) / 8 : 0;
    return index == 2 && hour >= 750 && hour < 900 ? value + 2 : value;
}

struct event_row {
    const char *name;
    spoil *change;
    int kind; /* enum watch_kind, or -1: no event */
    int64_t from_h;
    int64_t to_h; /* 0: it lasts */
};
static const struct event_row event_rows[] = {
    {"all are calm", keep, -1, 0, 0},
    {"one reads too much", add_two, WATCH_SUSPECT, 500, 700},
    {"one reads too much after a wild beginning", begin_wildly, WATCH_SUSPECT,
     750, 900},
    {"one is frozen", freeze, WATCH_STILL, 500, 560},
    {"one is dead", die, WATCH_MISSING, 500, 0},
    {"one sleeps at night", sleep_at_night, -1, 0, 0},
    {"one has a short gap", be_short, -1, 0, 0},
};

static void events_are_found(void **state) {
    const struct event_row *row = *state;
    struct sensor sensors[SENSORS];
    struct watcher watcher;
    const struct watch_event *event;

    watch_all(&watcher, sensors, row->change);
    event = watcher.events.items;
    assert_int_equal(watcher.events.count, row->kind >= 0);
    if (row->kind >= 0) {
        assert_int_equal(event->sensor, 2);
        assert_int_equal(event->kind, row->kind);
        assert_true(event->from_s == START + row->from_h * HOUR);
        assert_true(event->to_s ==
                    (row->to_h != 0 ? START + row->to_h * HOUR : WATCH_LASTS));
    }
    if (row->kind == WATCH_SUSPECT) {
        assert_true(fabs(event->by - 2) < 0.2);
    }
    free_all(&watcher);
}

static void the_dead_are_estimated(void **state) {
    struct sensor sensors[SENSORS];
    struct watcher watcher;
    struct watch_estimate estimate;
    double off = 0;
    unsigned within = 0;

    (void)state;
    watch_all(&watcher, sensors, die);
    for (size_t hour = 500; hour < 900; hour++) {
        double value = weather(2, hour);

        assert_true(watcher_expect(&watcher, 2, START + (int64_t)hour * HOUR,
                                   &estimate));
        off += fabs(estimate.value - value);
        within += estimate.low <= value && value <= estimate.high;
    }
    assert_true(off / 400 < 0.3);
    assert_in_range(within, 340, 400);
    assert_false(watcher_expect(&watcher, 2, START - HOUR, &estimate));
    assert_false(
        watcher_expect(&watcher, 2, START + 9000 * (int64_t)HOUR, &estimate));
    free_all(&watcher);
}

static void nothing_is_no_event(void **state) {
    struct watcher watcher = {.clock = hours};
    struct sensor silent = {.name = "silent"};

    (void)state;
    assert_int_equal(watcher_judge(&watcher), QRES_OK);
    assert_int_equal(watcher.events.count, 0);
    watcher_free(&watcher);
    watcher =
        (struct watcher){.sensors = &silent, .sensor_count = 1, .clock = hours};
    assert_int_equal(watcher_judge(&watcher), QRES_OK);
    assert_int_equal(watcher.events.count, 0);
    assert_false(watcher_is_ready(&watcher, 0));
    watcher_free(&watcher);
}

/* The host has faster forms of two functions of the core. */
static void levels_and_neighbours_are_those_of_the_core(void **state) {
    const struct sensor_view view = {.is_amount = true};
    struct qres_watch_peer peers[SENSORS] = {{0}};
    size_t chosen[QRES_WATCH_PEERS];
    struct sensor sensors[SENSORS];
    struct watcher watcher;

    (void)state;
    watch_all(&watcher, sensors, keep);
    for (int64_t mean = 1; mean < INT64_MAX / 2; mean += 1 + mean / 9973) {
        assert_int_equal(view_level(sensors, &view, sensors, &view, mean),
                         qres_q16_log2_u64((uint64_t)mean).raw);
    }
    for (uint32_t hour = 0; hour < 4 * WATCH_WEEK; hour++) {
        for (size_t i = 0; i < SENSORS; i++) {
            qres_watch_compare(&peers[i], watch_own_level(&watcher, 0, hour),
                               i == 0 ? 0 : watch_level(&watcher, 0, i, hour),
                               hour);
        }
    }
    assert_int_equal(qres_watch_choose(peers, SENSORS, peers[0].off, chosen),
                     SENSORS - 1);
    assert_memory_equal(watcher.posts[0].neighbours, chosen,
                        (SENSORS - 1) * sizeof *chosen);
    free_all(&watcher);
}

int main(void) {
    struct rows rows = {.count = 0};

    ROWS_TABLE(&rows, hours_have_means, mean_rows);
    ROWS_TEST(&rows, hours_are_put_together);
    ROWS_TEST(&rows, times_are_within_the_clock);
    ROWS_TEST(&rows, onsets_are_found);
    ROWS_TABLE(&rows, events_are_found, event_rows);
    ROWS_TEST(&rows, the_dead_are_estimated);
    ROWS_TEST(&rows, nothing_is_no_event);
    ROWS_TEST(&rows, levels_and_neighbours_are_those_of_the_core);
    return rows_run("host_watch", &rows);
}
