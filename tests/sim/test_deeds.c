/*
 * test_deeds.c: what a person does to a world, at once or written down before.
 *
 * Tests: simulator.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "runs.h"

#define BASE                                                                   \
    "[swarm]\nlearns = yes\n"                                                  \
    "[world]\nnodes = 25\nlayout = grid\ntime = 60 s\n"                        \
    "[sensors]\ninterval = 50 ms\n"                                            \
    "[zone]\nfrom = 30 s\nuntil = 60 s\nradius = 40 %\n"

static const char deeds[] =
    "cut 31.25 s 50 % 50 % 30 %; split 35 s; liars 40 s 20 %; "
    "move 40 s 10 % 90 %; cut 42 s 0 % 0 % 30 % for 5 s; join 45.5 s";

static struct sim_scenario *read_base(struct sim_scenarios *scenarios) {
    char error[SIM_ERROR_SIZE] = "";

    assert_int_equal(sim_scenario_read(scenarios, "test", BASE, NULL, error),
                     QRES_OK);
    return &scenarios->runs[0];
}

static void set(struct sim_scenario *scenario, const char *value) {
    char error[SIM_ERROR_SIZE] = "";

    if (sim_scenario_set(scenario, "world.deeds", value, error) != QRES_OK ||
        sim_scenario_check(scenario, error) != QRES_OK) {
        fail_msg("%s", error);
    }
}

static void run_until(struct sim_run *run, uint64_t time_us) {
    while (sim_world_now(run->world) < time_us &&
           sim_run_step(run, time_us) == 1) {
    }
}

static void take_digest(struct sim_run *run, uint8_t digest[QRES_BLAKE3_SIZE]) {
    run_until(run, run->scenario->world.time_us);
    sim_world_digest(run->world, digest);
    sim_run_close(run);
}

/* Shards one after the other: as with threads, but that these take turns. */
static void take_turns(void *host, void (*work)(void *, uint32_t),
                       void *context, uint32_t count) {
    (void)host;
    while (count-- != 0) {
        work(context, count);
    }
}

static void a_deed_is_the_same_at_once_and_written_down(void **state) {
    static struct sim_scenarios written;
    static struct sim_scenarios live;
    const struct sim_crew crew = {.worker_count = 3, .run = take_turns};
    struct sim_scenario *scenario = read_base(&live);
    uint8_t expected[QRES_BLAKE3_SIZE];
    uint8_t digest[QRES_BLAKE3_SIZE];
    static char text[SIM_DEEDS_TEXT_SIZE];
    struct sim_run run;

    (void)state;
    set(read_base(&written), deeds);
    assert_int_equal(sim_run_open(&run, &written.runs[0], NULL), QRES_OK);
    take_digest(&run, expected);

    assert_int_equal(sim_run_open(&run, &written.runs[0], &crew), QRES_OK);
    take_digest(&run, digest);
    assert_memory_equal(digest, expected, sizeof digest);

    scenario->deeds.is_open = 1;
    assert_int_equal(sim_run_open(&run, scenario, NULL), QRES_OK);
    for (uint32_t i = 0; i < written.runs[0].deeds.count; i++) {
        struct sim_deeds one = {.count = 1};
        char error[SIM_ERROR_SIZE] = "";

        one.list[0] = written.runs[0].deeds.list[i];
        sim_deeds_write(&one, text);
        run_until(&run, one.list[0].time_us);
        assert_int_equal(
            sim_deeds_add(scenario, text, sim_world_now(run.world), error), 0);
        assert_int_equal(sim_run_act(&run), QRES_OK);
    }
    take_digest(&run, digest);
    assert_memory_equal(digest, expected, sizeof digest);

    sim_deeds_write(&scenario->deeds, text);
    set(read_base(&written), text);
    assert_int_equal(sim_run_open(&run, &written.runs[0], NULL), QRES_OK);
    take_digest(&run, digest);
    assert_memory_equal(digest, expected, sizeof digest);
}

/* Nodes of the grid of 5 x 5 that have power, as bits. */
static uint32_t find_power(const struct sim_run *run) {
    uint32_t bits = 0;

    for (uint32_t i = 0; i < 25; i++) {
        bits |= (uint32_t)(sim_world_power(run->world, i) == SIM_POWER_ON) << i;
    }
    return bits;
}

static void deeds_do_what_they_say(void **state) {
    static struct sim_scenarios scenarios;
    struct sim_scenario *scenario = read_base(&scenarios);
    struct sim_tally before;
    struct sim_tally after;
    struct sim_run run;
    uint32_t liars = 0;

    (void)state;
    set(scenario,
        "cut 10 s 0 % 0 % 20 % for 4 s; cut 12 s 0 % 0 % 20 % for 1 s; "
        "cut 12 s 100 % 100 % 20 % for 3 s; split 20 s 40 %; "
        "join 25 s; cut 26 s 0 % 100 % 20 % for 213503982.334601 days; "
        "liars 30 s 20 %; move 40 s 100 % 0 %");
    assert_int_equal(sim_run_open(&run, scenario, NULL), QRES_OK);
    run_until(&run, 10000000);
    assert_int_equal(find_power(&run), 0x1ffffff);
    run_until(&run, 12500000);
    assert_int_equal(find_power(&run), 0x0fffffe); /* two corners */
    run_until(&run, 14500000);
    assert_int_equal(find_power(&run), 0x0ffffff); /* a short cut ends none */
    run_until(&run, 20000000);
    assert_int_equal(find_power(&run), 0x1ffffff);
    sim_world_total(run.world, &before);
    assert_int_equal(before.ends[SIM_END_PARTED], 0);
    run_until(&run, 25000000);
    sim_world_total(run.world, &before);
    assert_true(before.ends[SIM_END_PARTED] > 20);
    run_until(&run, 30000000);
    assert_int_equal(find_power(&run), 0x1efffff); /* 2^64 us, about */
    sim_world_total(run.world, &after);
    assert_int_equal(after.ends[SIM_END_PARTED], before.ends[SIM_END_PARTED]);
    run_until(&run, 31000000);
    for (uint32_t i = 0; i < 25; i++) {
        liars += sim_members_attacks(run.members, i) ? 1u : 0u;
    }
    assert_int_equal(liars, 5);
    assert_true(sim_zone_covers(scenario, 12, 39999999));
    assert_false(sim_zone_covers(scenario, 4, 39999999));
    assert_false(sim_zone_covers(scenario, 12, 40000000));
    assert_true(sim_zone_covers(scenario, 4, 40000000));
    sim_run_close(&run);
}

static void bad_deeds_say_what_is_wrong(void **state) {
    static const struct {
        const char *text;
        const char *part;
    } rows[] = {
        {"cutt 5 s", "\"cutt 5 s\": expected cut, split, join"},
        {"join 5 s; cut", "\"cut\": expected"},
        {"cut 5", "a time after the name"},
        {"cut 5 s 10 % 20 %", "a radius from 0 % to 100 %"},
        {"cut 5 s 10 % 20.5 % 130 %", "a radius from 0 % to 100 %"},
        {"cut 5 s 10 % 120 % 30 %", "a y position from 0 % to 100 %"},
        {"cut 5 s 10 % 20 % 30 % for", "[for TIME]"},
        {"cut 5 s 10 % 20 % 30 % for 0 s", "above zero"},
        {"move 5 s 10 %", "a y position from"},
        {"liars 5 s", "a share"},
        {"join 5 s now", "join TIME"},
        {"split 60 s", "\"split 60 s 50 %\": the time must be before the end"},
    };
    static struct sim_scenarios scenarios;
    struct sim_scenario *scenario = read_base(&scenarios);
    char error[SIM_ERROR_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        int result =
            sim_scenario_set(scenario, "world.deeds", rows[i].text, error);

        result =
            result == QRES_OK ? sim_scenario_check(scenario, error) : result;
        assert_int_equal(result, QRES_E_DATA);
        assert_ptr_equal(strstr(error, "world.deeds: \""), error);
        if (strstr(error, rows[i].part) == NULL) {
            fail_msg("%s: %s", rows[i].text, error);
        }
    }
    set(scenario, "");
    assert_int_equal(sim_deeds_add(scenario, "join 5 s", 5000001, error),
                     QRES_E_DATA);
    assert_non_null(strstr(error, "is in the past"));
    assert_int_equal(scenario->deeds.count, 0);
    scenario->zone.radius = 0;
    assert_int_equal(sim_deeds_add(scenario, "move 5 s 1 % 1 %", 0, error), 0);
    assert_int_equal(sim_deeds_check(scenario, error), QRES_E_DATA);
    /* In a file it says in which run, too. */
    assert_int_equal(sim_scenario_read(&scenarios, "test",
                                       BASE
                                       "[run late]\nworld.deeds = join 61 s\n",
                                       NULL, error),
                     QRES_E_DATA);
    assert_ptr_equal(strstr(error, "test/late: world.deeds: \"join 61 s\""),
                     error);
}

/* Who is in a storm fetches the genes of liars, tries them and refuses. */
static void liars_are_tried(void **state) {
    static struct sim_scenarios scenarios;
    struct sim_scenario *scenario = read_base(&scenarios);
    struct sim_run run;
    uint32_t trials = 0;

    (void)state;
    scenario->swarm.evolves = SIM_EVOLVES_NONE; /* nobody has a real cure */
    scenario->swarm.dreams = 0;
    set(scenario, "liars 1 s 40 %");
    assert_int_equal(sim_run_open(&run, scenario, NULL), QRES_OK);
    run_until(&run, 60000000);
    for (uint32_t i = 0; i < 25; i++) {
        trials += sim_members_mind(run.members, i)->evolution.counts.tried;
    }
    assert_true(trials > 0);
    sim_run_close(&run);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_deed_is_the_same_at_once_and_written_down),
        cmocka_unit_test(deeds_do_what_they_say),
        cmocka_unit_test(bad_deeds_say_what_is_wrong),
        cmocka_unit_test(liars_are_tried),
    };

    return cmocka_run_group_tests_name("deeds", tests, NULL, NULL);
}
