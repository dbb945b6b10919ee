/*
 * masked_outcome.c: a run of groups that add up masked updates.
 *
 * Program: qres-sim.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "ghost.h"
#include "outcome.h"
#include "wall_clock.h"

static void show_round(const struct sim_scenario *scenario, uint32_t number,
                       uint32_t count) {
    (void)fprintf(stderr, "\r\033[K%s: round %u of %u ", scenario->name, number,
                  count);
    (void)fflush(stderr);
}

enum exit_code outcome_mask(struct outcome *outcome,
                            const struct sim_scenario *scenario,
                            const struct sim_options *options) {
    double begun = monotonic_s();
    int result = QRES_E_MEMORY;
    bool shows = !options->quiet && isatty(STDERR_FILENO) == 1;
    uint32_t most =
        (uint32_t)(scenario->world.time_us / scenario->swarm.period_us);

    if (options->view) {
        return say(EXIT_CODE_USAGE,
                   "--view does not support secure aggregation scenarios "
                   "(masks.group); run without --view");
    }
    outcome->scenario = scenario;
    outcome->rows = calloc(most + 1, sizeof *outcome->rows);
    outcome->first_costs =
        calloc(scenario->world.nodes, sizeof *outcome->first_costs);
    if (outcome->rows != NULL && outcome->first_costs != NULL) {
        result = ghost_run(scenario, outcome->rows, most, &outcome->row_count,
                           &outcome->verdict, shows ? show_round : NULL);
        if (shows) {
            live_clear();
        }
    }
    outcome->events = outcome->verdict.total.steps;
    outcome->bytes_without = outcome->verdict.bytes_mean;
    outcome->seconds = monotonic_s() - begun;
    return result == QRES_OK
               ? EXIT_CODE_DONE
               : say(EXIT_CODE_FAULT, "%s: out of memory", scenario->name);
}
