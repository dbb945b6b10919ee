/*
 * burden.c: what a wrong clock costs those who are linked to it.
 *
 * Simulator.
 */
#include "burden.h"

#include "invariants.h"

#define DAY_US UINT64_C(86400000000)

void burden_look(struct sim_run *run) {
    struct sim_burden *burden = &run->burden;

    if (run->scenario->check.burden == 0) {
        return;
    }
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        uint64_t sent = sim_world_sent(run->world, i);

        if (run->counted_us != 0 && run->faces[i].burdened) {
            burden->bytes += sent - burden->sent[i];
            burden->looks++;
        }
        burden->sent[i] = sent;
    }
}

/* The host of each wrong clock has heard of it from its own node. */
static void judge_told(struct sim_run *run) {
    uint32_t wrong = 0;
    uint32_t told = 0;

    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        if (sim_is_wrong(run->scenario, i)) {
            wrong++;
            told += sim_world_noted(run->world, i, QRES_NOTE_CLOCK) ? 1u : 0u;
        }
    }
    watch_find(run, told < wrong, "%u of %u nodes with a wrong clock report it",
               told, wrong);
}

void judge_burden(struct sim_run *run) {
    const struct sim_scenario *scenario = run->scenario;
    const struct sim_burden *burden = &run->burden;
    uint64_t without = run->bytes_without;
    uint64_t asked = scenario->check.burden;
    double sent;

    if (asked == 0) {
        return;
    }
    if (without == 0 || burden->looks == 0) {
        watch_find(run, 1,
                   "check.burden compares traffic with the first run; set "
                   "faults.wrong_clocks in later runs, but not in the first");
        return;
    }
    sent = (double)burden->bytes / (double)burden->looks * DAY_US /
           (double)scenario->swarm.period_us;
    watch_find(run, sent > (double)without * (1 + (double)asked / SIM_ALL),
               "peers of a node with a wrong clock send %.2f times the normal "
               "traffic (limit: %.2f)",
               sent / (double)without, 1 + (double)asked / SIM_ALL);
    judge_told(run);
}
