/*
 * test_host_recorder_witness.c: machines that fall behind their peers.
 *
 * Tests: host/recorder/monitor.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "rows.h"
#include "witness_check.h"

#define START_S     (INT64_C(20790) * 86400)
#define MACHINE_MAX 8
#define FAULT_HOUR  (10 * 24 + 10)

enum load { LOAD_SUN, LOAD_SHIFT, LOAD_OWN_SHIFT, LOAD_WEATHER };

enum {
    IS_COUNTER = 1,
    IS_HELD = 2,
    IS_NEGATIVE = 4,
    SLEEPS = 8,     /* it sends nothing at night */
    IS_SHADED = 16, /* machine 0, on each morning */
    FAILS_OFTEN = 32,
    TAKES_TURNS = 64,  /* each day, another one is on standby */
    HAS_WEEKENDS = 128 /* machine 0 */
};

/* From FAULT_HOUR on, `faulty_count` machines yield `share` of their output. */
static const struct fleet_case {
    const char *name;
    enum load load;
    unsigned count;
    unsigned traits;
    unsigned faulty_count;
    double share;
    unsigned reported_count;
} cases[] = {
    {"dead", LOAD_SUN, 8, 0, 1, 0, 1},
    {"halved", LOAD_SUN, 8, 0, 1, 0.5, 1},
    {"most are dead", LOAD_SUN, 8, 0, 6, 0, 6},
    {"all stop together", LOAD_SUN, 8, 0, 8, 0, 0},
    {"one runs alone", LOAD_SUN, 8, 0, 7, 0, 0},
    {"one is ahead", LOAD_SUN, 8, 0, 1, 2, 0},
    {"two are one disagreement", LOAD_SUN, 2, 0, 1, 0.5, 1},
    {"energy counters", LOAD_SUN, 4, IS_COUNTER, 1, 0.5, 1},
    {"counters on change", LOAD_SUN, 4, IS_COUNTER | IS_HELD, 1, 0, 1},
    {"power on change", LOAD_SUN, 4, IS_HELD, 1, 0, 1},
    {"negative power", LOAD_SUN, 4, IS_NEGATIVE, 1, 0.5, 1},
    {"asleep at night", LOAD_SUN, 8, SLEEPS | FAILS_OFTEN, 1, 0.5, 1},
    {"shade", LOAD_SUN, 4, IS_SHADED, 0, 0, 0},
    {"frequent stops", LOAD_SUN, 8, FAILS_OFTEN, 1, 0, 1},
    {"standby", LOAD_SUN, 5, TAKES_TURNS, 1, 0, 0},
    {"a tariff and its total", LOAD_SUN, 2, HAS_WEEKENDS, 1, 0, 0},
    {"steady loads in one shift", LOAD_SHIFT, 4, 0, 1, 0, 1},
    {"independent steady loads", LOAD_OWN_SHIFT, 4, 0, 1, 0, 0},
    {"temperatures of both signs", LOAD_WEATHER, 4, 0, 1, 0, 0},
};

static struct {
    const struct fleet_case *row;
    struct sensor sensors[MACHINE_MAX];
    struct witness_member members[MACHINE_MAX];
    struct witness_memo memos[MACHINE_MAX];
    struct witness_faults faults;
    double totals[MACHINE_MAX];
    double lasts[MACHINE_MAX];
    uint64_t seed;
    int64_t hour;
} fleet;

static double draw(void) {
    return (double)(random_u64(&fleet.seed) % 1000) / 1000;
}

static double find_load(unsigned machine, double weather) {
    const struct fleet_case *row = fleet.row;
    int64_t hour = fleet.hour % 24;
    double sun = sin((double)(hour - 6) * 0.2618);

    if (row->load == LOAD_WEATHER) {
        return sun + weather - 0.5;
    }
    if (row->load != LOAD_SUN) {
        return hour >= 6 && hour < 18 &&
               (row->load == LOAD_SHIFT || draw() < 0.8);
    }
    if ((row->traits & FAILS_OFTEN) != 0 && machine == 0 && hour == 12 &&
        fleet.hour / 24 % 2 == 1) {
        return 0;
    }
    if (((row->traits & TAKES_TURNS) != 0 && fleet.hour / 24 % 5 == machine) ||
        ((row->traits & HAS_WEEKENDS) != 0 && machine == 0 &&
         fleet.hour / 24 % 7 >= 5)) {
        return 0;
    }
    return fmax(sun, 0) * (1 + weather) / 2 *
           ((row->traits & IS_SHADED) != 0 && machine == 0 && hour == 8 ? 0.3
                                                                        : 1);
}

static void put_reading(unsigned machine, double value) {
    unsigned traits = fleet.row->traits;
    int64_t time_s = START_S + fleet.hour * 3600;
    struct sensor_hour hour = {.count = 1, .first_s = 3000, .last_s = 3000};

    fleet.sensors[machine].end_s = time_s + 3600;
    fleet.totals[machine] += value;
    value = (traits & IS_COUNTER) != 0 ? fleet.totals[machine] : value;
    hour.sum = hour.last =
        llround((traits & IS_NEGATIVE) != 0 ? -value : value);
    if (((traits & IS_HELD) == 0 || fabs(value - fleet.lasts[machine]) > 0) &&
        ((traits & SLEEPS) == 0 || (fleet.hour + 18) % 24 <= 11)) {
        assert_int_equal(sensor_put(&fleet.sensors[machine],
                                    &(struct sensor_clock){START_S, 3600},
                                    time_s, &hour, 0),
                         0);
    }
    fleet.lasts[machine] = value;
}

/* Runs the machines up to that hour, and returns the number of faults. */
static unsigned run_until(int64_t end, double share) {
    const struct watcher watcher = {fleet.sensors, fleet.row->count,
                                    .clock = {START_S, 3600}};
    const struct witness_group group = {&watcher, fleet.members, &fleet.faults,
                                        .today_s = START_S + end / 24 * 86400};
    unsigned count = 0;

    for (; fleet.hour < end; fleet.hour++) {
        double weather = draw();

        for (unsigned i = 0; i < fleet.row->count; i++) {
            put_reading(i, (1000 + 200 * i) * find_load(i, weather) *
                               (0.98 + draw() / 25) *
                               (i < fleet.row->faulty_count ? share : 1));
        }
    }
    assert_int_equal(witness_check(&group), 0);
    for (size_t i = 0; i < fleet.faults.list.count; i++) {
        count += fleet.faults.list.items[i].end_s == 0;
    }
    return count;
}

static void begin(const struct fleet_case *row) {
    memset(&fleet, 0, sizeof fleet);
    fleet.row = row;
    fleet.seed = 1;
    for (unsigned i = 0; i < row->count; i++) {
        fleet.members[i] = (struct witness_member){
            i + 1, &fleet.memos[i],
            .is_counter = (row->traits & IS_COUNTER) != 0,
            .is_held = (row->traits & IS_HELD) != 0};
    }
    assert_int_equal(run_until(FAULT_HOUR, 1), 0);
}

static void end(void) {
    for (size_t i = 0; i < MACHINE_MAX; i++) {
        sensor_free(&fleet.sensors[i]);
    }
    ARRAY_FREE(&fleet.faults.list);
}

/* It is found in two hours, outlasts all learned days, and ends on repair. */
static void reports_the_machines_that_are_behind(void **state) {
    const struct fleet_case *row = *state;

    begin(row);
    assert_int_equal(run_until(FAULT_HOUR + 2, row->share),
                     row->reported_count);
    for (int i = 0; i < 24 && row->reported_count != 0; i++) {
        assert_int_equal(run_until(fleet.hour + 23, row->share),
                         row->reported_count);
    }
    for (int i = 0; i < 4 && row->reported_count != 0; i++) {
        assert_int_equal(run_until(fleet.hour + 23, 1), 0);
    }
    end();
}

static void a_fault_is_stored_with_its_model(void **state) {
    const char *scratch = getenv("TMPDIR");
    char text[WITNESS_TEXT_SIZE];
    char directory[256];
    char path[300];

    (void)state;
    (void)snprintf(directory, sizeof directory, "%s/witness-XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    (void)snprintf(path, sizeof path, "%s/faults", mkdtemp(directory));
    begin(&cases[0]);
    assert_int_equal(run_until(FAULT_HOUR + 2, 0), 1);
    fleet.faults.list.items[0].is_kept = true;
    assert_int_equal(
        witness_faults_save(&fleet.faults, path, &(struct fault){0}), 0);
    fleet.faults.list.count = 0;
    assert_int_equal(
        witness_faults_load(&fleet.faults, path, &(struct fault){0}), 0);
    assert_int_equal(run_until(FAULT_HOUR + 30 * 24, 0), 1);
    witness_fault_describe(&fleet.faults.list.items[0], text);
    assert_non_null(strstr(text, "reads 0 while 7 peers read about "));
    assert_int_equal(run_until(fleet.hour + 2, 1), 0);
    assert_false(witness_fault_parse("1 from=1", fleet.faults.list.items));
    end();
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, reports_the_machines_that_are_behind, cases);
    ROWS_TEST(&rows, a_fault_is_stored_with_its_model);
    return rows_run("recorder_witness", &rows);
}
