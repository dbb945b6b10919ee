/*
 * test_world.c: the world keeps its promises, whatever runs in it.
 *
 * Tests of the simulator.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka needs those above it. */
#include <cmocka.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "flood.h"

static const char harsh[] = "[world]\nnodes = 60\ntime = 40 rounds\n"
                            "[links]\nloss = 30 %\nduplicate = 5 %\n"
                            "reorder = 5 %\n"
                            "[faults]\nuntil = 30 rounds\nclock = 40 %\n"
                            "crash = 60 s\nwrite_cut = 10 %\nsleep = 20 s\n"
                            "awake_min = 30 %\nawake_max = 90 %\n";

struct outcome {
    uint8_t digest[QRES_BLAKE3_SIZE];
    struct sim_tally total;
    uint64_t in_flight;
    uint64_t events;
    uint32_t backwards;
    uint32_t strange;
};

static void read(struct sim_scenario *scenario, const char *text) {
    static struct sim_scenarios scenarios;
    char error[SIM_ERROR_SIZE] = "";

    if (sim_scenario_read(&scenarios, "test", text, NULL, error) != QRES_OK) {
        fail_msg("%s", error);
    }
    *scenario = scenarios.runs[0];
}

static void run(const struct sim_scenario *scenario,
                const struct sim_crew *crew, struct outcome *outcome) {
    struct flood flood;
    struct sim_program program;
    struct sim_world *world;

    assert_int_equal(flood_open(&flood, scenario), QRES_OK);
    program = flood_program(&flood);
    world = sim_world_open(scenario, &program, crew);
    assert_non_null(world);
    /* In pieces: where one ends changes nothing. */
    assert_int_equal(sim_world_run(world, scenario->world.time_us / 3), 0);
    assert_int_equal(sim_world_run(world, scenario->world.time_us), 0);
    memset(outcome, 0, sizeof *outcome);
    sim_world_digest(world, outcome->digest);
    sim_world_total(world, &outcome->total);
    outcome->in_flight = sim_world_in_flight(world);
    outcome->events = sim_world_events(world);
    for (uint32_t i = 0; i < scenario->world.nodes; i++) {
        outcome->backwards += flood.hosts[i].backwards;
        outcome->strange += flood.hosts[i].strange;
    }
    sim_world_close(world);
    flood_close(&flood);
}

/* ---- threads ------------------------------------------------------------ */

/* One after the other, last first. */
static void run_backwards(void *host, void (*task)(void *, uint32_t),
                          void *context, uint32_t count) {
    (void)host;
    while (count != 0) {
        task(context, --count);
    }
}

struct job {
    void (*task)(void *, uint32_t);
    void *context;
    uint32_t index;
};

static void *do_job(void *context) {
    struct job *job = context;

    job->task(job->context, job->index);
    return NULL;
}

static void run_threads(void *host, void (*task)(void *, uint32_t),
                        void *context, uint32_t count) {
    pthread_t threads[SIM_WORKERS_MAX];
    struct job jobs[SIM_WORKERS_MAX];

    (void)host;
    for (uint32_t i = 0; i < count; i++) {
        jobs[i] = (struct job){task, context, i};
        assert_int_equal(pthread_create(&threads[i], NULL, do_job, &jobs[i]),
                         0);
    }
    for (uint32_t i = 0; i < count; i++) {
        (void)pthread_join(threads[i], NULL);
    }
}

static void threads_change_nothing(void **state) {
    const struct sim_crew crews[] = {{run_backwards, NULL, 3},
                                     {run_threads, NULL, 2}};
    struct sim_scenario scenario;
    struct outcome alone;
    struct outcome other;

    (void)state;
    read(&scenario, harsh);
    scenario.world.nodes = 900; /* windows that are worth a second thread */
    run(&scenario, NULL, &alone);
    for (size_t i = 0; i < 2; i++) {
        run(&scenario, &crews[i], &other);
        assert_memory_equal(&alone, &other, sizeof alone);
    }
    scenario.world.seed++;
    run(&scenario, NULL, &other);
    assert_memory_not_equal(alone.digest, other.digest, sizeof alone.digest);
}

/* ---- what is promised --------------------------------------------------- */

static void nothing_is_lost_uncounted(void **state) {
    struct sim_scenario scenario;
    struct outcome outcome;
    uint64_t ended = 0;

    (void)state;
    read(&scenario, harsh);
    run(&scenario, NULL, &outcome);
    for (unsigned i = 0; i < SIM_END_COUNT; i++) {
        ended += outcome.total.ends[i];
    }
    assert_int_equal(outcome.total.sent + outcome.total.copies,
                     ended + outcome.in_flight);
    assert_true(outcome.total.ends[SIM_END_SLEEPING] != 0);
    assert_true(outcome.total.ends[SIM_END_DEAD] != 0);
    assert_int_equal(outcome.backwards, 0);
    assert_int_equal(outcome.strange, 0);
    assert_true(outcome.total.crashes > 60);
}

static void loss_is_as_said(void **state) {
    static const char *const losses[] = {"0 %", "10 %", "50 %", "90 %"};
    static const double shares[] = {0, 0.1, 0.5, 0.9};
    char error[SIM_ERROR_SIZE];
    struct sim_scenario scenario;
    struct outcome outcome;

    (void)state;
    read(&scenario, "[world]\nnodes = 300\n");
    for (size_t i = 0; i < 4; i++) {
        double sent;
        double lost;

        assert_int_equal(
            sim_scenario_set(&scenario, "links.loss", losses[i], error), 0);
        run(&scenario, NULL, &outcome);
        sent = (double)outcome.total.sent;
        lost = (double)outcome.total.ends[SIM_END_LOST];
        assert_true(sent > 10000);
        /* Four standard deviations. */
        assert_true((lost / sent - shares[i]) * (lost / sent - shares[i]) <=
                    16 * shares[i] * (1 - shares[i]) / sent);
    }
}

static void partitions_part(void **state) {
    struct sim_scenario scenario;
    struct outcome outcome;

    (void)state;
    read(&scenario, "[faults]\npartitions = 2\nuntil = 30 rounds\n");
    run(&scenario, NULL, &outcome);
    assert_true(outcome.total.ends[SIM_END_PARTED] > 1000);
    scenario.faults.partitions = 0;
    run(&scenario, NULL, &outcome);
    assert_int_equal(outcome.total.ends[SIM_END_PARTED], 0);
}

static void errors_name_line_and_key(void **state) {
    static const char *const texts[][2] = {
        {"[world]\nnodes = many\n", "test:2: invalid world.nodes value 'many': "
                                    "expected an integer from 5 upwards"},
        {"[links]\n\nlos = 3 %\n",
         "test:3: unknown key 'links.los'; see `qres-sim help scenario`"},
        {"[links]\nloss = 101 %\n", "test:2: invalid links.loss value '101 %': "
                                    "expected a percentage from 0 % to 100 %"},
        {"[world]\nlayout = torus\n",
         "test:2: invalid world.layout value 'torus': expected one of: full "
         "grid ring random edges"},
        {"[world]\nnodes = 9\n[run a]\nlinks.x = 2\n",
         "test:4: unknown key 'links.x'; see `qres-sim help scenario`"},
        {"what\n", "test:1: expected `key = value`"},
        {"[world\nnodes = 9\n", "test:1: missing ']' after the section name"},
        {"[world]\nnodes = 9\n  nodes = 10\n",
         "test:3: duplicate key 'world.nodes'"},
        {"[swarm]\nhistory = 3\n", "test:2: invalid swarm.history value '3': "
                                   "expected an integer from 8 to 255"},
        {"[attack]\nkind = flood\nshare = 9 %\n",
         "test: faults and attacks require a faults.until that is later than "
         "faults.from"},
    };
    static struct sim_scenarios scenarios;
    char error[SIM_ERROR_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(
            sim_scenario_read(&scenarios, "test", texts[i][0], NULL, error),
            QRES_E_DATA);
        assert_string_equal(error, texts[i][1]);
    }
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(threads_change_nothing),
        cmocka_unit_test(nothing_is_lost_uncounted),
        cmocka_unit_test(loss_is_as_said),
        cmocka_unit_test(partitions_part),
        cmocka_unit_test(errors_name_line_and_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
