/*
 * test_host_recorder_witness.c: series that contradict their peers.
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

enum load {
    LOAD_SUN,
    LOAD_SHIFT,
    LOAD_OWN_SHIFT,
    LOAD_WEATHER,
    LOAD_ALWAYS,
    LOAD_STATE, /* 1 in a shift, and otherwise 0 */
    LOAD_BRAKE  /* of all machines at night, and of one at a time by day */
};

enum {
    IS_COUNTER = 1,
    IS_HELD = 2,
    IS_NEGATIVE = 4,
    SLEEPS = 8,     /* it sends nothing at night */
    IS_SHADED = 16, /* machine 0, on each morning */
    FAILS_OFTEN = 32,
    TAKES_TURNS = 64,   /* each day, another one is on standby */
    HAS_WEEKENDS = 128, /* machine 0 */
    IS_NOISY = 256,
    HAS_STANDBY = 512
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
    {"doubled", LOAD_SUN, 8, 0, 1, 2, 1},
    {"one of three is doubled", LOAD_SUN, 3, 0, 1, 2, 1},
    {"half are halved", LOAD_SUN, 8, 0, 4, 0.5, 4},
    {"dead among noisy peers", LOAD_SUN, 5, IS_NOISY, 1, 0, 1},
    {"noisy peers", LOAD_SUN, 5, IS_NOISY, 0, 0, 0},
    {"dead with standby power", LOAD_SUN, 5, HAS_STANDBY, 1, 0, 1},
    {"one of four runs alone", LOAD_SUN, 4, 0, 3, 0, 3},
    {"loads without a rest", LOAD_ALWAYS, 4, 0, 1, 0, 1},
    {"a state", LOAD_STATE, 4, 0, 1, 0, 0},
    {"a brake", LOAD_BRAKE, 4, 0, 1, 0, 0},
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
    double offsets[MACHINE_MAX]; /* of the other levels */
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
    if (row->load == LOAD_ALWAYS) {
        return 0.4 + weather;
    }
    if (row->load == LOAD_BRAKE) {
        return hour < 6 || hour > 9 || fleet.hour % 4 == machine ? 0.4 + weather
                                                                 : 0;
    }
    if (row->load != LOAD_SUN) {
        return hour >= 6 && hour < 18 &&
               (row->load != LOAD_OWN_SHIFT || draw() < 0.8);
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
    value *= (traits & IS_NOISY) != 0 ? 0.7 + 0.6 * draw() : 1;
    value += (traits & HAS_STANDBY) != 0 ? 10 + 4 * draw() : 0;
    value = fleet.row->load == LOAD_STATE ? value > 0 : value;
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

static void start(const struct fleet_case *row) {
    memset(&fleet, 0, sizeof fleet);
    fleet.row = row;
    fleet.seed = 1;
    for (unsigned i = 0; i < row->count; i++) {
        fleet.members[i] = (struct witness_member){
            i + 1, &fleet.memos[i],
            .is_counter = (row->traits & IS_COUNTER) != 0,
            .is_held = (row->traits & IS_HELD) != 0};
    }
}

static void begin(const struct fleet_case *row) {
    start(row);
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

/* The last hour of this fault has nearly the usual output. */
static void the_worst_hour_is_quoted(void **state) {
    char text[WITNESS_TEXT_SIZE];

    (void)state;
    begin(&cases[0]);
    assert_int_equal(run_until(FAULT_HOUR + 1, 0.5), 1);
    assert_int_equal(run_until(FAULT_HOUR + 2, 0), 1);
    assert_int_equal(run_until(FAULT_HOUR + 3, 0.7), 1);
    witness_fault_describe(&fleet.faults.list.items[0], text);
    assert_non_null(strstr(text, "reads 0 while 7 peers read about "));
    assert_int_equal(run_until(FAULT_HOUR + 4, 1), 0);
    assert_int_equal(run_until(FAULT_HOUR + 5, 0), 1);
    assert_int_equal(fleet.faults.list.items[0].from_s,
                     START_S + (FAULT_HOUR + 4) * 3600);
    end();
}

/* Returns how often the stop of machine 0 has become worse in those hours. */
static unsigned run_stopped(int hours, double wind) {
    unsigned count = 0;

    for (int k = 0; k < hours; k++) {
        for (unsigned i = 0; i < fleet.row->count; i++) {
            put_reading(i, i == 0 ? 0 : (1000 + 200 * i) * wind);
        }
        assert_int_equal(run_until(++fleet.hour, 0), 1);
        count += fleet.faults.list.items[0].has_worsened;
        fleet.faults.list.items[0].has_worsened = false;
    }
    return count;
}

static const struct rising_wind {
    const char *name;
    unsigned traits;
    int light_hours;
    unsigned repeat_count;
} rising_winds[] = {
    {"loose peers confirm a stop later", IS_NOISY, 3, 1},
    {"loose peers confirm it at once", IS_NOISY, 1, 0},
    {"close peers leave no doubt", 0, 3, 0},
};

static void a_doubtful_stop_is_repeated_once(void **state) {
    const struct rising_wind *row = *state;
    const struct fleet_case farm = {"", LOAD_SUN, 5, row->traits, 0, 0, 0};

    begin(&farm);
    assert_int_equal(run_stopped(row->light_hours, 0.38), 0);
    assert_int_equal(run_stopped(2, 0.9) + run_stopped(4, 0.38) +
                         run_stopped(2, 1),
                     row->repeat_count);
    end();
}

/* The learned days then hold almost no healthy hours of that machine. */
static void a_long_repair_hides_no_later_stop(void **state) {
    (void)state;
    begin(&cases[0]);
    for (int day = 0; day < 15; day++) {
        assert_int_equal(run_until(fleet.hour + 24, 0), 1);
    }
    for (int i = 0; i < 6; i++) {
        assert_int_equal(run_until(fleet.hour + 46, 1), 0);
        assert_int_equal(run_until(fleet.hour + 2, 0), 1);
    }
    end();
}

/* Machine 0 has the best site, and is hardly ever becalmed. */
static void a_machine_without_rests_is_checked_beside_others(void **state) {
    static const struct fleet_case farm = {"", LOAD_SUN, 5, IS_NOISY, 0, 0, 0};

    (void)state;
    start(&farm);
    for (; fleet.hour < FAULT_HOUR + 2; fleet.hour++) {
        double wind = fleet.hour % 16 == 3 ? 0 : 0.3 + 2 * draw();

        for (unsigned i = 0; i < farm.count; i++) {
            double own = 1000 * wind + 120 * (i == 0);

            put_reading(i, i == 0 && fleet.hour >= FAULT_HOUR ? 0 : own);
        }
    }
    assert_int_equal(run_until(fleet.hour, 1), 1);
    end();
}

/* Release 0.7 stored no shares above the prediction. */
static void a_fault_of_an_earlier_release_continues(void **state) {
    char line[500];
    struct witness_fault fault;

    (void)state;
    begin(&cases[0]);
    (void)snprintf(line, sizeof line,
                   "0000000000000001 from=%lld end=0 last=%lld value=0 "
                   "peer_value=900 expected=750 working=2 counter=0 stopped=1 "
                   "peak=950 error=0.05 headroom=118.75 shares=%s%s "
                   "peers=0000000000000002:0.8333,0000000000000003:0.7143",
                   (long long)START_S + FAULT_HOUR * 3600,
                   (long long)START_S + FAULT_HOUR * 3600,
                   "99,99,99,99,99,99,99,99,99,99,99,99,",
                   "99,99,99,99,99,99,99,99,99,99,99,99");
    assert_true(witness_fault_parse(line, &fault));
    assert_int_equal(witness_faults_put(&fleet.faults, &fault), 0);
    assert_int_equal(run_until(FAULT_HOUR + 20 * 24, 0), 1);
    assert_int_equal(fleet.faults.list.items[0].from_s, fault.from_s);
    assert_int_equal(run_until(fleet.hour + 1, 1), 0);
    end();
}

/* Runs four levels for some hours. Level 0 is `offset` tenths too high. */
static unsigned run_levels(int hours, double offset, bool is_vane) {
    for (int64_t last = fleet.hour + hours; fleet.hour < last; fleet.hour++) {
        double day = (double)fleet.hour / 24;
        double wind = 200 + 90 * sin(day * 2.1) + 40 * sin(day * 7.3);

        for (unsigned i = 0; i < 4; i++) {
            double own = i == 0 ? offset : fleet.offsets[i];

            fleet.members[i].is_level = true;
            fleet.sensors[i].quantity = "q";
            put_reading(
                i, is_vane ? fmod((offset > 0 ? 358 : wind) + own + draw(), 360)
                           : 10000 + 1000 * sin(day * 6.2832) + 3 * wind +
                                 100 * draw() + own);
        }
    }
    return run_until(fleet.hour, 1);
}

static const struct fleet_case levels = {"", LOAD_SUN, 4, 0, 0, 0, 0};

static void an_offset_lasts_until_its_repair(void **state) {
    char text[WITNESS_TEXT_SIZE];

    (void)state;
    start(&levels);
    assert_int_equal(run_levels(FAULT_HOUR, 0, false), 0);
    assert_int_equal(run_levels(5, -4000, false), 1);
    witness_fault_describe(&fleet.faults.list.items[0], text);
    assert_non_null(strstr(text, " lower than on the days before, unlike "));
    assert_null(strstr(text, "e+"));
    for (int i = 0; i < 20; i++) {
        assert_int_equal(run_levels(23, -4000, false), 1);
    }
    assert_int_equal(run_levels(13, 0, false), 0);
    for (int i = 0; i < 16; i++) {
        assert_int_equal(run_levels(8, 0, false), 0);
    }
    end();
}

/* Its last eight hours count, so a drift need not stay at the limit. */
static void a_drift_is_reported_at_the_limit(void **state) {
    double limit;

    (void)state;
    start(&levels);
    assert_int_equal(run_levels(FAULT_HOUR - 10, 0, false), 0);
    limit = (double)fleet.memos[0].model.headroom;
    for (int i = 1; i < 10; i++) {
        (void)run_levels(1, -limit * i / 8, false);
    }
    assert_int_equal(run_levels(1, -limit * 10 / 8, false), 1);
    end();
}

static void a_faulty_level_excuses_no_other(void **state) {
    (void)state;
    start(&levels);
    assert_int_equal(run_levels(FAULT_HOUR, 0, false), 0);
    assert_int_equal(run_levels(5, -4000, false), 1);
    assert_int_equal(fleet.faults.list.items[0].from_s,
                     START_S + FAULT_HOUR * 3600);
    fleet.offsets[1] = -3000;
    assert_int_equal(run_levels(5, -4000, false), 2);
    end();
}

/* Dry air on two afternoons is one alert. */
static void a_night_does_not_split_an_offset(void **state) {
    (void)state;
    start(&levels);
    assert_int_equal(run_levels(FAULT_HOUR, 0, false), 0);
    assert_int_equal(run_levels(8, -4000, false), 1);
    assert_int_equal(run_levels(10, 0, false), 1);
    assert_int_equal(run_levels(8, -4000, false), 1);
    assert_int_equal(fleet.faults.list.items[0].from_s,
                     START_S + FAULT_HOUR * 3600);
    end();
}

/* After six overcast days, the sun goes round and lights one room at a time. */
static void rooms_are_no_peers_after_a_few_dull_days(void **state) {
    static const struct fleet_case rooms = {"", LOAD_SUN, 6, IS_NOISY, 0, 0, 0};

    (void)state;
    start(&rooms);
    for (int day = 0; day < 20; day++) {
        for (; fleet.hour < 24 * day + 18; fleet.hour++) {
            double weather = draw();

            for (unsigned i = 0; i < rooms.count; i++) {
                bool is_sunny = day >= 6 && fleet.hour % 24 / 2 == 3 + i;
                bool has_blinds = day == 6 && i == 0;

                put_reading(i, (is_sunny ? 2000 : 300) * !has_blinds *
                                   find_load(i, weather));
            }
        }
        assert_int_equal(run_until(fleet.hour, 1), 0);
        assert_int_equal(fleet.faults.list.count, 0);
    }
    end();
}

static void a_vane_may_turn_through_north(void **state) {
    (void)state;
    start(&levels);
    assert_int_equal(run_levels(FAULT_HOUR, 0, true), 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(run_levels(7, 3, true), 0);
    }
    end();
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, reports_the_machines_that_are_behind, cases);
    ROWS_TEST(&rows, a_fault_is_stored_with_its_model);
    ROWS_TEST(&rows, the_worst_hour_is_quoted);
    ROWS_TABLE(&rows, a_doubtful_stop_is_repeated_once, rising_winds);
    ROWS_TEST(&rows, a_long_repair_hides_no_later_stop);
    ROWS_TEST(&rows, a_machine_without_rests_is_checked_beside_others);
    ROWS_TEST(&rows, a_fault_of_an_earlier_release_continues);
    ROWS_TEST(&rows, an_offset_lasts_until_its_repair);
    ROWS_TEST(&rows, a_drift_is_reported_at_the_limit);
    ROWS_TEST(&rows, a_faulty_level_excuses_no_other);
    ROWS_TEST(&rows, a_night_does_not_split_an_offset);
    ROWS_TEST(&rows, rooms_are_no_peers_after_a_few_dull_days);
    ROWS_TEST(&rows, a_vane_may_turn_through_north);
    return rows_run("recorder_witness", &rows);
}
