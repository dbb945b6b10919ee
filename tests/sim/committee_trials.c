/*
 * committee_trials.c: audits committee swarms under seeded random faults.
 *
 * Usage: committee_trials FIRST_SEED [COUNT [STRIDE]]. Without COUNT, it prints
 * the faults and events of that seed. A stride of 3 keeps to one policy.
 */
#include <stdlib.h>

#include "trial/fault_trial.h"

int main(int argc, char **argv) {
    uint32_t seed = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : 0;
    uint32_t count = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : 1;
    uint32_t stride = argc > 3 ? (uint32_t)strtoul(argv[3], NULL, 10) : 1;
    FILE *trace = argc > 2 ? NULL : stdout;
    uint32_t failures = 0;
    uint32_t models = 0;
    uint32_t evaluations = 0;
    uint32_t discards = 0;

    for (uint32_t i = 0; i < count; i++, seed += stride) {
        struct trial_outcome outcome;
        struct trial_plan plan;

        sim_trial_draw(seed, &plan);
        if (trace != NULL) {
            sim_trial_print(&plan, trace);
        }
        if (sim_trial_run(&plan, trace, &outcome) != 0) {
            puts("out of memory");
            return 2;
        }
        sim_trial_print_violations(seed, outcome.violations, stdout);
        failures += outcome.violations != 0;
        models += outcome.models;
        evaluations += outcome.evaluations;
        discards += outcome.discards;
    }
    printf("%u of %u trials failed; %u results, of which %u evaluations; %u "
           "discards\n",
           failures, count, models, evaluations, discards);
    return failures != 0 || models == 0;
}
