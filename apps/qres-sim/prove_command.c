/*
 * prove_command.c: qres-sim prove: steps that are proved, and lies that fail.
 *
 * Program: qres-sim.
 */
#include "base_collections.h"
#include "sim_options.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proving.h"

enum { NODES = 12, ROUNDS = 6, SEED = 1 };

/* A number from `least` on; what is not given is `otherwise`. */
static bool read_number(const char *text, unsigned long otherwise,
                        unsigned long least, unsigned long *out) {
    char *end = NULL;

    *out = text == NULL ? otherwise : strtoul(text, &end, 10);
    return (end == NULL || *end == '\0' || strcmp(end, " rounds") == 0) &&
           *out >= least;
}

static double distance(const int32_t *a, const int32_t *b) {
    return hypot((double)a[0] - b[0], (double)a[1] - b[1]) / 65536;
}

static void print(const struct proving_result *result) {
    (void)printf("%u of %u honest updates accepted\n", result->accepted,
                 result->steps);
    for (unsigned i = 0; i < PROVING_LIE_COUNT; i++) {
        enum proving_lie lie = (enum proving_lie)i;

        (void)printf("%u of %u rejected as expected: %s\n", result->named[i],
                     result->lies[i], proving_lie_text(lie));
    }
    (void)printf(
        "Distance of the global model from the honest nodes' target: %.3f\n"
        "Distance if every update were accepted: %.0f\n"
        "digest ",
        distance(result->model, result->wanted),
        distance(result->gullible, result->wanted));
    (void)puts(HEX_TEXT(result->digest, 8));
}

enum exit_code run_prove(const struct sim_options *options) {
    struct proving_plan plan;
    struct proving_result result;
    unsigned long nodes;
    unsigned long rounds;
    unsigned long seed;
    bool holds;
    int status;

    if (!read_number(options->nodes, NODES, 2, &nodes) ||
        nodes > PROVING_NODES_MAX) {
        return say(EXIT_CODE_USAGE,
                   "invalid --nodes value '%s': expected 2 to %d",
                   options->nodes, PROVING_NODES_MAX);
    }
    if (!read_number(options->time, ROUNDS, 1, &rounds) || rounds > 1000) {
        return say(EXIT_CODE_USAGE,
                   "invalid --time value '%s': expected 1 to 1000 rounds",
                   options->time);
    }
    if (!read_number(options->seed, SEED, 0, &seed)) {
        return say(EXIT_CODE_USAGE,
                   "invalid --seed value '%s': expected an integer",
                   options->seed);
    }
    plan = (struct proving_plan){(uint32_t)nodes, (uint32_t)rounds, seed};
    status = proving_run(&plan, &result);
    if (status != QRES_OK) {
        return say(EXIT_CODE_FAULT, "cannot run the proof simulation: %s",
                   qres_result_text(status));
    }
    holds = result.accepted == result.steps && result.wrong_sums == 0;
    for (unsigned lie = 0; lie < PROVING_LIE_COUNT; lie++) {
        holds = holds && result.named[lie] == result.lies[lie];
    }
    if (!options->quiet) {
        print(&result);
    }
    return holds ? EXIT_CODE_DONE
                 : say(EXIT_CODE_NO,
                       "check failed: a proof was wrongly accepted or "
                       "rejected, or a sum is wrong; please report this bug");
}
