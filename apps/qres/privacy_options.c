/*
 * privacy_options.c: the options that describe a privacy budget.
 *
 * Program: qres.
 */
#include "privacy_options.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base_collections.h"

/* Accepts a number above 0. */
static bool read_amount(const char *text, double *value) {
    return scalar_read_real(qres_cell_of(text), value) && isfinite(*value) &&
           *value > 0;
}

enum exit_code privacy_options_read(const struct options *options,
                                    bool is_for_roster,
                                    struct privacy_terms *terms) {
    const char *command = is_for_roster ? "swarm" : "privacy";
    double days = 0;
    const struct {
        const char *name;
        const char *text;
        double *value;
        double least;
        double most;
    } amounts[] = {{"epsilon", options->epsilon, &terms->epsilon, 0,
                    is_for_roster ? NOISE_EPSILON_MAX : 1000},
                   {"delta", options->delta, &terms->delta,
                    is_for_roster ? 1.0 / NOISE_ODDS_MAX : 0, 0.5},
                   {"bound", options->bound, &terms->bound, 0, HUGE_VAL},
                   {"days", options->days, &days, 0, 36500}};

    for (size_t i = 0; i < sizeof amounts / sizeof amounts[0]; i++) {
        char least[32] = "above 0";
        char most[32] = "";

        if (amounts[i].text == NULL ||
            (read_amount(amounts[i].text, amounts[i].value) &&
             *amounts[i].value >= amounts[i].least &&
             *amounts[i].value <= amounts[i].most)) {
            continue;
        }
        if (amounts[i].least > 0) {
            (void)snprintf(least, sizeof least, "of at least %g",
                           amounts[i].least);
        }
        if (isfinite(amounts[i].most)) {
            (void)snprintf(most, sizeof most, " and at most %g",
                           amounts[i].most);
        }
        return say_usage(command,
                         "invalid --%s value '%s': expected a number %s%s",
                         amounts[i].name, amounts[i].text, least, most);
    }
    if (is_for_roster && options->releases > NOISE_RELEASES_MAX) {
        return say_usage(command,
                         "invalid --releases value '%u': expected 1 to %d",
                         options->releases, NOISE_RELEASES_MAX);
    }
    if (options->privacy_blocks != 0 && options->epsilon == NULL) {
        return say_usage(
            command,
            "--privacy-blocks requires --epsilon E, the budget per block");
    }
    if (options->privacy_blocks != 0 && options->bound != NULL) {
        return say_usage(command, "--privacy-blocks is the norm to which sums "
                                  "are clipped; omit --bound");
    }
    terms->blocks = options->privacy_blocks;
    terms->releases = options->releases;
    terms->standing_s = (uint64_t)ceil(days * 86400);
    return EXIT_CODE_DONE;
}

void privacy_print_honest(uint32_t members) {
    (void)printf("  each sum must contain %u honest nodes: of a group of %u, "
                 "at least %u must take part and at most %u may collude\n",
                 noise_honest(members), members,
                 noise_honest(members) + noise_colluders(members),
                 noise_colluders(members));
}
