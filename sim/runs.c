/*
 * runs.c: a scenario from its beginning to its verdict.
 *
 * Simulator.
 */
#include "runs.h"

#include <stdlib.h>
#include <string.h>

#include "invariants.h"

void sim_run_close(struct sim_run *run) {
    sim_world_close(run->world);
    sim_members_close(run->members);
    if (run->protocol != NULL) {
        run->protocol->close(run);
    }
    free(run->rows);
    free(run->faces);
    free(run->sent_before);
    free(run->burden.sent);
    free(run->stormed_us);
    free(run->exclusions);
    memset(run, 0, sizeof *run);
}

/* Leaves run->world NULL if there is no memory. */
static void open_world(struct sim_run *run, const struct sim_crew *crew) {
    const struct sim_scenario *scenario = run->scenario;
    uint32_t workers =
        crew != NULL && crew->worker_count > 1 ? crew->worker_count : 1;

#ifdef SIM_HAVE_COMMITTEE
    if (scenario->committee.coefficients != 0) {
        run->protocol = &sim_committee_protocol;
        if (run->protocol->open(run) == QRES_OK) {
            /* One thread, because all members write to one ledger. */
            run->world = sim_world_open(scenario, &run->program, NULL);
        }
        return;
    }
#endif
    run->members = sim_members_open(scenario, workers);
    if (run->members != NULL) {
        run->program = sim_members_program(run->members);
        run->world = sim_world_open(scenario, &run->program, crew);
    }
}

int sim_run_open(struct sim_run *run, const struct sim_scenario *scenario,
                 const struct sim_crew *crew) {
    size_t nodes = scenario->world.nodes;

    memset(run, 0, sizeof *run);
    run->scenario = scenario;
    run->row_max =
        (uint32_t)(scenario->world.time_us / scenario->swarm.period_us) + 1;
    run->rows = calloc(run->row_max, sizeof *run->rows);
    run->faces = calloc(nodes, sizeof *run->faces);
    run->sent_before = calloc(nodes, sizeof *run->sent_before);
    run->burden.sent = calloc(nodes, sizeof *run->burden.sent);
    run->stormed_us = calloc(nodes, sizeof *run->stormed_us);
    run->exclusions = calloc(nodes, sizeof *run->exclusions);
    open_world(run, crew);
    if (run->rows == NULL || run->faces == NULL || run->sent_before == NULL ||
        run->burden.sent == NULL || run->stormed_us == NULL ||
        run->exclusions == NULL || run->world == NULL) {
        sim_run_close(run);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

/* The middle of the next round, or before a trusting leader can propose. */
static uint64_t next_look(const struct sim_run *run) {
    const struct sim_committee_part *committee = &run->scenario->committee;
    int is_trusting = committee->is_chained && committee->faults == 0;
    uint64_t period = run->scenario->swarm.period_us;

    return run->row_count * period + period / (is_trusting ? 4 : 2);
}

int sim_run_act(struct sim_run *run) {
    const struct sim_deeds *deeds = &run->scenario->deeds;
    int result = QRES_OK;

    while (result == QRES_OK && run->deed_count < deeds->count &&
           deeds->list[run->deed_count].time_us <= sim_world_now(run->world)) {
        const struct sim_deed *deed = &deeds->list[run->deed_count++];

        sim_world_act(run->world, deed);
        if (deed->kind == SIM_DEED_LIARS) {
            result = sim_members_act(run->members, deed);
        }
    }
    return result;
}

/* The sooner one of a time and the next deed. */
static uint64_t until_deed(const struct sim_run *run, uint64_t time_us) {
    const struct sim_deeds *deeds = &run->scenario->deeds;

    return run->deed_count < deeds->count &&
                   deeds->list[run->deed_count].time_us < time_us
               ? deeds->list[run->deed_count].time_us
               : time_us;
}

/* A run that is stopped is as the whole one was until then, to the bit. */
static uint64_t end_of(const struct sim_scenario *scenario) {
    uint64_t stop = scenario->world.stop_us;
    uint64_t time = scenario->world.time_us;

    return stop != 0 && stop < time ? stop : time;
}

int sim_run_step(struct sim_run *run, uint64_t until_us) {
    uint64_t end = end_of(run->scenario);
    uint64_t look = next_look(run);
    uint64_t to = look < until_us ? look : until_us;
    int result = sim_run_act(run);

    to = until_deed(run, to > end ? end : to);
    if (result == QRES_OK) {
        result = sim_world_run(run->world, to);
    }
    if (result == QRES_OK && run->members != NULL) {
        result = sim_members_result(run->members);
    }
    if (result == QRES_E_LIMIT) {
        watch_find(run, 1,
                   "node %u is stuck in a timer loop at %.3f s; this is an "
                   "internal error, please report this bug",
                   sim_world_stuck(run->world),
                   (double)sim_world_now(run->world) / 1e6);
        return 0;
    }
    if (result != QRES_OK) {
        return result;
    }
    if (to == look) {
        watch_look(run);
    }
    return to < end;
}
