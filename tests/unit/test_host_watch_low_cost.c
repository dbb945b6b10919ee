/*
 * test_host_watch_low_cost.c: faults among sensors whose errors follow the
 * weather.
 *
 * Tests: analysis/detection. Each case runs on seeded networks of barometers.
 */
#include "rows.h"

#include <math.h>

#include "analysis_detection_private.h"

#define HOUR_S       3600
#define SENSOR_COUNT 7
#define HOUR_COUNT   (52 * 24)
#define FAULT_HOUR   (45 * 24)
#define SEED_COUNT   (1 + 4 / THINNED)

struct network_row {
    const char *name;
    size_t faulty_count; /* the first sensors have the fault */
    double offset;       /* hPa */
    double drift;        /* hPa per day */
    double cooling;      /* degrees, from FAULT_HOUR */
    double settling;     /* hPa: a harmless shift of sensor 0 */
    bool has_gaps;
    unsigned late_max_h; /* of the reported start */
};
static const struct network_row network_rows[] = {
    {"a cold week is not a fault", .cooling = 25},
    {"a cold week with gaps is not a fault", .cooling = 25, .has_gaps = true},
    {"a shift near the noise is not a fault", .settling = 0.1},
    {"an upward drift is not dated early", 1, .drift = 0.1, .late_max_h = 48},
    {"a downward drift is not dated early", 1, .drift = -0.1, .late_max_h = 48},
    {"a drift with gaps is not dated early", 1, .drift = 0.1, .has_gaps = true,
     .late_max_h = 48},
    {"an offset is dated exactly", 1, .offset = 1},
    {"a small offset is found", 1, .offset = 0.3, .late_max_h = 3},
    {"an offset in a cold week is found", 1, .offset = -1, .cooling = 25},
    {"two equal offsets do not hide each other", 2, .offset = 1},
};

/* Uniform in -1..1. */
static double draw(uint64_t *seed) {
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (double)(*seed >> 40) / (1 << 23) - 1;
}

static double injected_error(const struct network_row *row, size_t sensor,
                             int hour) {
    if (hour < FAULT_HOUR) {
        return 0;
    }
    if (sensor < row->faulty_count) {
        return row->offset + row->drift * (hour - FAULT_HOUR) / 24;
    }
    return sensor == 0 ? row->settling : 0;
}

static void simulate(struct watcher *watcher, const struct network_row *row,
                     uint64_t seed) {
    static const double hpa_per_degree[SENSOR_COUNT] = {
        0, 0.002, -0.002, 0.004, -0.004, -0.012, 0.012};

    for (int hour = 0; hour < HOUR_COUNT; hour++) {
        double pressure = 1010 + 10 * sin(hour / 27.0) + 6 * sin(hour / 61.0);
        double degrees = 6 * sin(hour * 0.2618) + 3 * sin(hour / 19.0) -
                         (hour >= FAULT_HOUR ? row->cooling : 0);

        for (size_t i = 0; i < SENSOR_COUNT; i++) {
            double value = pressure + (double)i + hpa_per_degree[i] * degrees +
                           0.07 * draw(&seed) + injected_error(row, i, hour);

            if (row->has_gaps && draw(&seed) > 0.8) {
                continue;
            }
            assert_int_equal(sensor_read(&watcher->sensors[i], &watcher->clock,
                                         (int64_t)hour * HOUR_S,
                                         rint(100 * value) / 100),
                             QRES_OK);
        }
    }
}

static void check_network(const struct network_row *row, unsigned seed) {
    struct sensor sensors[SENSOR_COUNT] = {{0}};
    struct watcher watcher = {
        .sensors = sensors, .sensor_count = SENSOR_COUNT, .clock = {0, HOUR_S}};

    simulate(&watcher, row, seed);
    assert_int_equal(watcher_judge(&watcher), QRES_OK);
    if (watcher.events.count != row->faulty_count) {
        fail_msg("seed %u: %zu events", seed, watcher.events.count);
    }
    for (size_t i = 0; i < watcher.events.count; i++) {
        const struct watch_event *event = &watcher.events.items[i];
        int64_t late_h = event->from_s / HOUR_S - FAULT_HOUR;

        if (event->sensor != i || event->kind != WATCH_SUSPECT || late_h < 0 ||
            late_h > row->late_max_h) {
            fail_msg("seed %u: sensor %zu, kind %d, %d hours after the fault",
                     seed, event->sensor, (int)event->kind, (int)late_h);
        }
    }
    watcher_free(&watcher);
    for (size_t i = 0; i < SENSOR_COUNT; i++) {
        sensor_free(&sensors[i]);
    }
}

static void only_faults_are_reported(void **state) {
    for (unsigned seed = 1; seed <= SEED_COUNT; seed++) {
        check_network(*state, seed);
    }
}

int main(void) {
    struct rows rows = {.count = 0};

    ROWS_TABLE(&rows, only_faults_are_reported, network_rows);
    return rows_run("host_watch_low_cost", &rows);
}
