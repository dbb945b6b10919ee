/*
 * masked_trials.c: audits masked groups under seeded random faults, and counts
 * the runs in which a member's view reveals another member's changes.
 *
 * Usage: masked_trials FIRST_SEED [COUNT [known]]. Without COUNT, it prints the
 * faults and events of that seed. `known` adds the documented leaks.
 *
 * Exits with 1 after a leak, and otherwise with 2 after any other failure.
 */
#include <stdlib.h>

#include "trial/fault_trial.h"

struct tally {
    uint32_t runs;
    uint32_t leaks[TRIAL_LEAK_CHANGE + 1]; /* runs by enum trial_leak */
    uint32_t triples; /* runs in which the two colluders have one mate */
    uint32_t collusions[TRIAL_LEAK_CHANGE + 1]; /* among those */
};

static void print_tally(const char *name, const struct tally *tally) {
    printf("%s: %u runs reveal a change, and %u a function, of %u; %u and %u "
           "of %u if two of three mates collude\n",
           name, tally->leaks[TRIAL_LEAK_CHANGE],
           tally->runs - tally->leaks[TRIAL_LEAK_NONE], tally->runs,
           tally->collusions[TRIAL_LEAK_CHANGE],
           tally->triples - tally->collusions[TRIAL_LEAK_NONE], tally->triples);
}

int main(int argc, char **argv) {
    static const char *const names[] = {"random", "deterministic",
                                        "closed form"};
    uint32_t seed = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : 0;
    uint32_t count = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : 1;
    FILE *trace = argc > 2 ? NULL : stdout;
    struct tally tallies[TRIAL_TRAINING_COUNT] = {0};
    uint32_t failures = 0;
    uint32_t models = 0;
    uint32_t leaks = 0;

    for (uint32_t i = 0; i < count; i++, seed++) {
        struct trial_outcome outcome;
        struct trial_plan plan;
        struct tally *tally;

        sim_trial_draw_masked(seed, &plan);
        plan.groups.has_known_leaks = argc > 3;
        if (trace != NULL) {
            sim_trial_print(&plan, trace);
        }
        if (sim_trial_run(&plan, trace, &outcome) != 0) {
            puts("out of memory");
            return 2;
        }
        sim_trial_print_violations(seed, outcome.violations, stdout);
        if (outcome.leak != TRIAL_LEAK_NONE) {
            printf("seed %u: a view reveals another member\n", seed);
            leaks++;
        }
        tally = &tallies[plan.groups.training];
        tally->runs++;
        tally->leaks[outcome.leak]++;
        if (sim_trial_place(&plan, 0).size == GROUP_SIZE_MIN) {
            tally->triples++;
            tally->collusions[outcome.collusion_leak]++;
        }
        failures += outcome.violations != 0;
        models += outcome.models;
    }
    printf("%u of %u trials failed an audit; %u results\n", failures, count,
           models);
    for (unsigned i = 0; i < TRIAL_TRAINING_COUNT; i++) {
        print_tally(names[i], &tallies[i]);
        failures += count > 1 && tallies[i].collusions[TRIAL_LEAK_CHANGE] == 0;
    }
    return leaks != 0 ? 1 : failures != 0 ? 2 : 0;
}
