/*
 * test_checks.c: each check of a run notices the fault that it is there for.
 *
 * Tests of the simulator. A fault is planted around the shipped node.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* cmocka needs those above it. */
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "adversary.h"
#include "engine.h"
#include "files.h"
#include "founding.h"
#include "runs.h"
#include "invariants.h"
#include "shelf.h"

#define BASE                                                                   \
    "[world]\nnodes = 30\ntime = 30 rounds\n"                                  \
    "[check]\nequal = 100 %\nequal_after = 12\njoined = yes\n"

/* What stands between the world and the nodes. */
struct fault {
    struct sim_run *run;
    struct sim_program program; /* the right one */
    uint32_t count;             /* of what was done */
};

static void open_run(struct sim_run *run, struct sim_scenarios *scenarios,
                     const char *text) {
    char error[SIM_ERROR_SIZE] = "";

    if (sim_scenario_read(scenarios, "test", text, NULL, error) != QRES_OK) {
        fail_msg("%s", error);
    }
    assert_int_equal(sim_run_open(run, &scenarios->runs[0], NULL), QRES_OK);
}

static void finish(struct sim_run *run) {
    while (sim_run_step(run, SIM_NEVER) == 1) {
    }
    sim_run_judge(run);
}

/* Whether something that was found broken begins or ends like this. */
static int is_found(const struct sim_run *run, const char *part) {
    for (uint32_t i = 0; i < run->verdict.count; i++) {
        if (run->verdict.findings[i].broken &&
            strstr(run->verdict.findings[i].text, part) != NULL) {
            return 1;
        }
    }
    return 0;
}

/* Returns the number of checks, passed or failed, that contain this text. */
static uint32_t count_checks(const struct sim_run *run, const char *part) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < run->verdict.count; i++) {
        count += strstr(run->verdict.findings[i].text, part) != NULL;
    }
    return count;
}

static uint32_t count_measurements(const struct sim_run *run,
                                   const char *part) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < run->verdict.measurement_count; i++) {
        count += strstr(run->verdict.measurements[i], part) != NULL;
    }
    return count;
}

static void run_with(const char *text,
                     void (*step)(void *, uint32_t, uint32_t,
                                  const struct qres_node_event *,
                                  struct qres_effects *),
                     struct fault *fault, struct sim_run *run) {
    static struct sim_scenarios scenarios;

    open_run(run, &scenarios, text);
    fault->run = run;
    fault->program = run->program;
    if (step != NULL) {
        run->program = (struct sim_program){step, fault, NULL, 0};
    }
    finish(run);
}

static void a_good_run_has_no_violation(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE, NULL, &fault, &run);
    assert_int_equal(run.verdict.violations, 0);
    assert_true(run.verdict.count >= 3);
    sim_run_close(&run);
}

static void silence_is_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE "[swarm]\ngossips = no\n", NULL, &fault, &run);
    assert_true(is_found(&run, "hold the same global model"));
    assert_true(is_found(&run, "are synchronised"));
    sim_run_close(&run);
}

static void costs_are_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE "bytes_second = 10\nbytes_day = 10000\n", NULL, &fault, &run);
    assert_true(is_found(&run, "bytes per second"));
    assert_true(is_found(&run, "bytes per day"));
    sim_run_close(&run);
}

/* Says everything twice. */
static void repeat_step(void *context, uint32_t host, uint32_t worker,
                        const struct qres_node_event *event,
                        struct qres_effects *effects) {
    struct fault *fault = context;
    uint32_t count;

    fault->program.step(fault->program.context, host, worker, event, effects);
    count = effects->send_count;
    for (uint32_t i = 0; i < count && effects->send_count < QRES_SENDS_MAX;
         i++) {
        effects->sends[effects->send_count++] = effects->sends[i];
    }
}

/* Neighbours of a wrong clock that send twice what others did without it. */
static void burdens_are_noticed(void **state) {
    static struct sim_scenarios scenarios;
    struct fault fault = {0};
    struct sim_run run;
    uint64_t without;

    (void)state;
    run_with(BASE, NULL, &fault, &run);
    without = run.verdict.bytes_mean;
    sim_run_close(&run);
    for (int repeats = 0; repeats < 2; repeats++) {
        open_run(&run, &scenarios,
                 BASE "burden = 20 %\n[faults]\nwrong_clocks = 1\n");
        run.bytes_without = without;
        fault.program = run.program;
        if (repeats) {
            run.program = (struct sim_program){repeat_step, &fault, NULL, 0};
        }
        finish(&run);
        assert_int_equal(is_found(&run, "peers of a node with a wrong clock"),
                         repeats);
        sim_run_close(&run);
    }
}

static void drift_is_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    for (int asked = 0; asked < 2; asked++) {
        run_with(asked ? BASE "drift = 1\n[faults]\nuntil = 17 rounds\n"
                              "[attack]\nkind = extreme\nshare = 25 %\n"
                       : BASE "[faults]\nuntil = 17 rounds\n"
                              "[attack]\nkind = extreme\nshare = 25 %\n",
                 NULL, &fault, &run);
        assert_int_equal(is_found(&run, "attackers move the global model"),
                         asked);
        sim_run_close(&run);
    }
}

/* Adds 1 to `times` of each of them. A stranger is none. */
static uint32_t count_attackers(const struct sim_scenario *scenario,
                                uint32_t *times) {
    struct qres_rng rng;
    uint32_t count = 0;

    for (uint32_t host = 0; host < scenario->world.nodes; host++) {
        if (attack_recruits(scenario, host, &rng)) {
            times[host]++;
            count++;
        }
    }
    assert_false(attack_recruits(scenario, scenario->world.nodes, &rng));
    return count;
}

/* Whatever the seed there are so many, and each node is one at times. */
static void attackers_are_counted_out(void **state) {
    static const uint32_t rows[][3] = {
        {5, 50, 3}, {64, 25, 16}, {65, 77, 50}, {100, 100, 100}, {129, 40, 52}};
    static struct sim_scenario scenario = {.attack = {.kind = 1, .exact = 1}};

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint32_t times[129] = {0};

        scenario.world.nodes = rows[i][0];
        scenario.attack.share = SIM_ALL * rows[i][1] / 100;
        for (scenario.world.seed = 0; scenario.world.seed < 400;
             scenario.world.seed++) {
            assert_int_equal(count_attackers(&scenario, times), rows[i][2]);
        }
        for (uint32_t host = 0; host < rows[i][0]; host++) {
            uint32_t mean = 400 * rows[i][2] / rows[i][0];

            assert_in_range(times[host], mean - 50, mean + 50);
        }
    }
}

#define JUDGED                                                                 \
    "[world]\nnodes = 12\ntime = 12 rounds\n[faults]\nuntil = 12 rounds\n"     \
    "[swarm]\nperiod = 60 s\nlearns = yes\njudges = yes\n"                     \
    "[sensors]\nstream = data\ndata = jena\ncolumns = 2\n"                     \
    "[attack]\nkind = shift\nshare = 25 %\nexact = yes\n"

static void run_with_data(const char *text, struct sim_scenarios *scenarios,
                          struct sim_run *run) {
    char error[SIM_ERROR_SIZE];

    assert_int_equal(sim_scenario_read(scenarios, "test", text, NULL, error),
                     QRES_OK);
    assert_int_equal(sim_files_open(&scenarios->runs[0], error), QRES_OK);
    assert_int_equal(sim_run_open(run, &scenarios->runs[0], NULL), QRES_OK);
    finish(run);
}

/* The fourth word that does harm ends trust, unless nobody judges it. */
static void late_distrust_is_noticed(void **state) {
    static const struct {
        const char *text;
        int is_broken;
    } rows[] = {{JUDGED "[check]\nwords = 4\n", 0},
                {JUDGED "[check]\nwords = 3\n", 1},
                {JUDGED "open = yes\n[check]\nwords = 4\n", 1}};
    static struct sim_scenarios scenarios;
    struct sim_run run;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct sim_scenario *scenario = &scenarios.runs[0];

        run_with_data(rows[i].text, &scenarios, &run);
        assert_int_equal(is_found(&run, "attacker is trusted"),
                         rows[i].is_broken);
        assert_int_equal(run.trust.liars, scenario->attack.open ? 0 : 9 * 3);
        sim_run_close(&run);
        sim_files_close(scenario);
    }
}

static void a_figure_is_a_check_only_with_a_requirement(void **state) {
    static const char *const figures[] = {"a node distrusts an attacker",
                                          "error with the global model",
                                          "attackers move the global model"};
    static const struct {
        const char *text;
        uint32_t is_check;
        uint32_t violations;
    } rows[] = {{JUDGED, 0, 0},
                {JUDGED
                 "[check]\ndistrusted = 90 %\nmerged = 100 %\ndrift = 900\n",
                 1, 0},
                {JUDGED "shift = 0\n[check]\ndistrusted = 90 %\nmerged_min = "
                        "95 %\ndrift = 1\n",
                 1, 3}};
    static struct sim_scenarios scenarios;
    struct sim_run run;

    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        run_with_data(rows[i].text, &scenarios, &run);
        for (size_t k = 0; k < sizeof figures / sizeof figures[0]; k++) {
            assert_int_equal(count_checks(&run, figures[k]), rows[i].is_check);
            assert_int_equal(count_measurements(&run, figures[k]),
                             !rows[i].is_check);
        }
        assert_int_equal(run.verdict.violations, rows[i].violations);
        sim_run_close(&run);
        sim_files_close(&scenarios.runs[0]);
    }
}

static void trust_that_was_never_lost_is_not_regained(void **state) {
    static struct sim_scenarios scenarios;
    struct sim_run run;

    (void)state;
    run_with_data(JUDGED "shift = 0\n[check]\nregained = 100 %\n", &scenarios,
                  &run);
    assert_true(run.trust.liars != 0 && run.trust.regained == run.trust.liars);
    assert_true(is_found(&run, "no attacker lost trust"));
    sim_run_close(&run);
    sim_files_close(&scenarios.runs[0]);
}

#define PARTITIONED                                                            \
    "[world]\nnodes = 20\ntime = 24 rounds\n"                                  \
    "[faults]\nfrom = 8 rounds\nuntil = 20 rounds\npartitions = "              \
    "2\n[check]\nequal = 100 %\n"

static void agreement_can_be_required_during_a_fault(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    for (int during = 0; during < 2; during++) {
        run_with(during ? PARTITIONED "equal_from = 16 rounds\n" : PARTITIONED,
                 NULL, &fault, &run);
        assert_int_equal(is_found(&run, "hold the same global model"), during);
        sim_run_close(&run);
    }
}

/* A plain mean goes where few liars want it; the shipped rule never does. */
static void a_wrong_rule_is_noticed(void **state) {
    static struct drift_words words = {.values = {{1}, {2}, {3}, {4}, {90}},
                                       .is_lie = {0, 0, 0, 0, 1},
                                       .count = 5,
                                       .lies = 1,
                                       .dimension = 1};
    struct drift drift;

    (void)state;
    words.merged[0] = 3;
    assert_int_equal(drift_measure(&words, &drift), 1);
    assert_int_equal(drift.is_broken, 0);
    assert_true(drift.merged > 0.44 && drift.merged < 0.45); /* .5 / 1.118 */
    words.merged[0] = 20;
    assert_int_equal(drift_measure(&words, &drift), 1);
    assert_int_equal(drift.is_broken, 1);
}

/* Signs another model in the name of a slot's author. */
static void forge(struct fault *fault, uint8_t *place, size_t size) {
    const struct sim_scenario *scenario = fault->run->scenario;
    uint64_t now = sim_round(scenario, sim_world_now(fault->run->world));
    static struct qres_statement statement;
    struct qres_node_config config;
    struct sim_signer keys;
    struct qres_signer signer = sim_signer_port(&keys);
    struct qres_slot slot;

    sim_found_member(scenario, 0, &config, &keys);
    if (qres_slot_read(&slot, &config.policy, now, place, size) != QRES_OK) {
        return;
    }
    sim_found_member(scenario, (uint32_t)slot.author - 1, &config, &keys);
    qres_slot_open(&slot, &config.policy, &statement);
    statement.values[0] += 4096;
    (void)qres_slot_write(&config.policy, &config.certificate, slot.round,
                          &statement, &signer, place);
    fault->count++;
}

/* All slots that a datagram carries. */
static void forge_slots(struct fault *fault, struct qres_send *send) {
    struct qres_node_config config;
    struct sim_signer keys;
    size_t at = WIRE_HEAD;
    size_t frame;

    sim_found_member(fault->run->scenario, 0, &config, &keys);
    frame = wire_frame(&config.policy, send->bytes, send->size, at);
    while (frame != 0) {
        if (send->bytes[at] == WIRE_SLOT) {
            forge(fault, send->bytes + at + 1, frame - 1);
        }
        at += frame;
        frame = wire_frame(&config.policy, send->bytes, send->size, at);
    }
}

static void forge_step(void *context, uint32_t host, uint32_t worker,
                       const struct qres_node_event *event,
                       struct qres_effects *effects) {
    struct fault *fault = context;

    fault->program.step(fault->program.context, host, worker, event, effects);
    for (uint32_t i = 0; i < effects->send_count; i++) {
        if (host == 3) {
            forge_slots(fault, &effects->sends[i]);
        }
    }
}

static void forgery_is_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE, forge_step, &fault, &run);
    assert_true(fault.count != 0);
    assert_true(is_found(&run, "forged model update") ||
                is_found(&run, "holds evidence that honest node"));
    sim_run_close(&run);
}

/* A node begins anew, with a clock that is far behind. */
static void rewind_step(void *context, uint32_t host, uint32_t worker,
                        const struct qres_node_event *event,
                        struct qres_effects *effects) {
    struct fault *fault = context;
    uint64_t period = fault->run->scenario->swarm.period_us;
    struct qres_node_event other = *event;

    if (host == 7 && event->now_us > SIM_EPOCH_US + 20 * period) {
        other.now_us -= 10 * period;
        if (fault->count++ == 0) {
            other.kind = QRES_EVENT_START;
            other.size = 0;
        }
    }
    fault->program.step(fault->program.context, host, worker, &other, effects);
    effects->timer_us += event->now_us - other.now_us;
}

static void time_that_goes_back_is_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE, rewind_step, &fault, &run);
    assert_true(is_found(&run, "node 7 went back"));
    sim_run_close(&run);
}

/* A node that is never content. */
static void spin_step(void *context, uint32_t host, uint32_t worker,
                      const struct qres_node_event *event,
                      struct qres_effects *effects) {
    struct fault *fault = context;

    fault->program.step(fault->program.context, host, worker, event, effects);
    if (host == 11 && event->now_us > SIM_EPOCH_US + 30000000) {
        effects->timer_us = event->now_us;
    }
}

static void a_node_that_spins_is_noticed(void **state) {
    struct fault fault = {0};
    struct sim_run run;

    (void)state;
    run_with(BASE, spin_step, &fault, &run);
    assert_true(is_found(&run, "node 11 is stuck in a timer loop"));
    sim_run_close(&run);
}

static void lost_datagrams_are_noticed(void **state) {
    static struct sim_scenarios scenarios;
    struct sim_run run;

    (void)state;
    open_run(&run, &scenarios, BASE);
    run.world->shards[0].tally.sent++;
    finish(&run);
    assert_true(is_found(&run, "accounted for"));
    sim_run_close(&run);
}

/* Whether a run with liars fails if they cost too much. */
static int asks_what_they_cost(const struct sim_scenario *run) {
    const struct sim_check_part *check = &run->check;

    if (run->swarm.hourly != 0) {
        return check->found_us != 0 && check->estimate != 0;
    }
    if (run->join.share == 0) { /* no joining nodes, so no saving */
        return check->merged != 0 && check->excluded != 0;
    }
    return check->gain != 0 && run->swarm.judges != 0;
}

/* How many of a scenario's runs have liars. */
static uint32_t look_at_liars(const struct sim_scenarios *scenarios) {
    uint32_t count = 0;

    for (uint32_t i = 0; i < scenarios->count; i++) {
        const struct sim_scenario *run = &scenarios->runs[i];

        if (run->attack.kind != 0) {
            count++;
            assert_true(asks_what_they_cost(run));
        }
    }
    return count;
}

static void no_liar_is_for_free(void **state) {
    static struct sim_scenarios scenarios;
    char error[SIM_ERROR_SIZE] = "";
    uint32_t count = 0;

    (void)state;
    for (size_t i = 0; i < sim_shelf_count; i++) {
        int result = sim_scenario_read(&scenarios, sim_shelf[i].name,
                                       sim_shelf[i].text, NULL, error);

        assert_int_equal(result, QRES_OK);
        count += look_at_liars(&scenarios);
    }
    assert_true(count >= 31);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_good_run_has_no_violation),
        cmocka_unit_test(silence_is_noticed),
        cmocka_unit_test(costs_are_noticed),
        cmocka_unit_test(burdens_are_noticed),
        cmocka_unit_test(drift_is_noticed),
        cmocka_unit_test(attackers_are_counted_out),
        cmocka_unit_test(late_distrust_is_noticed),
        cmocka_unit_test(a_figure_is_a_check_only_with_a_requirement),
        cmocka_unit_test(trust_that_was_never_lost_is_not_regained),
        cmocka_unit_test(agreement_can_be_required_during_a_fault),
        cmocka_unit_test(a_wrong_rule_is_noticed),
        cmocka_unit_test(forgery_is_noticed),
        cmocka_unit_test(time_that_goes_back_is_noticed),
        cmocka_unit_test(a_node_that_spins_is_noticed),
        cmocka_unit_test(lost_datagrams_are_noticed),
        cmocka_unit_test(no_liar_is_for_free),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
