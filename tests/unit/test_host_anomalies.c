/*
 * test_host_anomalies.c: which findings open or join an event.
 *
 * Tests: module analysis/detection. Spec: spec/anomaly-events.md.
 */
#include <float.h>
#include <math.h>
#include <string.h>

#include "anomaly_events.h"
#include "rows.h"

#define STEP_MS INT64_C(600000)
#define DAY     144 /* samples */

enum change {
    SPIKE,
    SPIKES,
    SHIFT_IN_GAP,
    RAMP,
    CREEP,
    FROM_ZERO,
    AFTER_NORTH
};

static const struct scenario {
    const char *name;
    const char *column;
    size_t series_count;
    enum change change;
    int row;
    double size;
    unsigned events;
} scenarios[] = {
    {"large spike, young", "t", 9, SPIKE, 200, 30, 1},
    {"small spike, young", "t", 9, SPIKE, 200, 3.5, 0},
    {"small spike, older", "t", 9, SPIKE, 800, 3.5, 1},
    {"weak, one series", "t", 1, SPIKE, 800, 2.3, 1},
    {"weak, many series", "t", 9, SPIKE, 800, 2.3, 0},
    {"weak, after a quiet week", "t", 9, SPIKE, 1400, 2.3, 1},
    {"extreme value hides no spike", "t", 9, SPIKES, 400, -DBL_MAX, 2},
    {"shift during a gap", "t", 9, SHIFT_IN_GAP, 400, 3, 0},
    {"slow fault escalates", "t", 9, RAMP, 800, 0.06, 1},
    {"reported fault does not", "t", 1, RAMP, 800, 0.06, 1},
    {"clear change of an average", "t", 9, CREEP, 800, 0.01, 1},
    {"first rain", "rain", 9, FROM_ZERO, 400, 5, 0},
    {"first error after a week", "errors", 9, FROM_ZERO, 1100, 5, 1},
    {"angle by name", "Wind Direction", 1, SPIKE, 800, 200, 0},
    {"angle by values", "dd", 1, AFTER_NORTH, 800, 200, 0},
    {"impossible angle", "wd", 1, SPIKE, 800, 999, 1},
    {"part of a word", "fwd", 1, SPIKE, 800, 200, 1},
    {"another quantity", "yaw_motor_temp", 1, SPIKE, 800, 200, 1},
    {"tag", "bytes{direction=in}", 1, SPIKE, 800, 200, 1},
};

static double value_at(const struct scenario *scenario, int row) {
    double usual = 20 + row % 5 / 4.0;
    int since = row - scenario->row;
    double spike = since == 0 ? scenario->size : 0;

    switch (scenario->change) {
    case SPIKE:
        break;
    case SPIKES:
        return usual + spike + (since == 200 ? 30 : 0);
    case SHIFT_IN_GAP:
        return usual + (since >= 0 ? scenario->size : 0);
    case RAMP:
        return usual + sin(row / 9.0) +
               fmin(fmax(since, 0), 200) * scenario->size;
    case CREEP:
        return usual + fmin(fmax(since, 0), 100) * scenario->size;
    case FROM_ZERO:
        return spike;
    case AFTER_NORTH:
        return row == 50 ? 359 : usual + spike;
    }
    return usual + spike;
}

static unsigned count_events(const struct scenario *scenario, bool restarts) {
    struct qres_anomaly detector = {0};
    struct anomaly_history history = {0};
    struct anomaly_grouper grouper = {0};
    unsigned findings = 0;
    unsigned events = 0;

    for (int row = 0; row < scenario->row + 250; row++) {
        bool is_late = scenario->change == SHIFT_IN_GAP && row >= scenario->row;
        double value = value_at(scenario, row);
        struct qres_anomaly_sample sample =
            anomaly_sample(value, (row + is_late * DAY) * STEP_MS);
        struct qres_anomaly_event finding;
        uint8_t bytes[ANOMALY_HISTORY_PACKED_SIZE];

        if (restarts) {
            anomaly_history_pack(&history, bytes);
            memset(&history, 0x55, sizeof history);
            anomaly_history_unpack(&history, bytes);
        }
        anomaly_history_add(&history, value, sample.time_ms);
        if (qres_anomaly_step(&detector, &sample, 0, &finding) ||
            anomaly_escalate(&history, &finding)) {
            struct anomaly_evidence evidence = anomaly_weigh(
                &history, &detector, scenario->column, &finding, 0, 1);

            assert_true(row >= scenario->row);
            findings++;
            events +=
                anomaly_grouper_add(&grouper, &evidence,
                                    scenario->series_count) == ANOMALY_OPENS;
        }
    }
    assert_int_not_equal(findings, 0);
    return events;
}

static void weighs_the_change(void **state) {
    const struct scenario *scenario = *state;

    assert_int_equal(count_events(scenario, false), scenario->events);
    assert_int_equal(count_events(scenario, true), scenario->events);
}

static enum anomaly_verdict add_at(struct anomaly_grouper *grouper, int64_t row,
                                   double strength) {
    const struct anomaly_evidence evidence = {.time_ms = row * STEP_MS,
                                              .cause_ms = row * STEP_MS,
                                              .strength = strength,
                                              .interval_ms = STEP_MS,
                                              .day_ms = DAY * STEP_MS,
                                              .age_days = 30,
                                              .sensitivity = 1};

    return anomaly_grouper_add(grouper, &evidence, 9);
}

static void groups_by_time(void **state) {
    struct anomaly_grouper grouper = {0};

    (void)state;
    assert_int_equal(add_at(&grouper, 0, 2), ANOMALY_OPENS);
    assert_int_equal(add_at(&grouper, -1, 2), ANOMALY_JOINS);
    for (int row = 8; row <= DAY; row += 8) {
        assert_int_equal(add_at(&grouper, row, 0.1), ANOMALY_JOINS);
    }
    assert_int_equal(add_at(&grouper, DAY + 8, 0.1), ANOMALY_WEAK);
    assert_int_equal(add_at(&grouper, 1000, 0.1), ANOMALY_WEAK);
    assert_int_equal(add_at(&grouper, 1000 + 7 * DAY, 0.1), ANOMALY_OPENS);
    /* A wrong clock must not keep an event open. */
    assert_int_equal(add_at(&grouper, INT64_MAX / STEP_MS, 2), ANOMALY_OPENS);
    assert_int_equal(add_at(&grouper, 3000, 2), ANOMALY_OPENS);
}

static void resets_an_invalid_history(void **state) {
    static const uint8_t zeros[ANOMALY_HISTORY_PACKED_SIZE] = {0};
    uint8_t bytes[ANOMALY_HISTORY_PACKED_SIZE];
    struct anomaly_history history;

    (void)state;
    for (size_t i = 0; i < 6; i++) {
        memset(bytes, 1, sizeof bytes);
        memset(bytes + 8 * i, 0xff, 8);
        anomaly_history_unpack(&history, bytes);
        anomaly_history_pack(&history, bytes);
        assert_memory_equal(bytes, zeros, sizeof bytes);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, weighs_the_change, scenarios);
    ROWS_TEST(&rows, groups_by_time);
    ROWS_TEST(&rows, resets_an_invalid_history);
    return rows_run("host_anomalies", &rows);
}
