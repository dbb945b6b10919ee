/*
 * privacy_command.c: qres privacy: what noise does to the model of a fleet.
 *
 * Program: qres.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "json_writer.h"
#include "options.h"
#include "privacy_plan.h"

static const char *const verdicts[] = {"useful", "weak", "useless"};
static const char *const verdict_texts[] = {
    "useful: noise removes at most half of the model's expected gain",
    "weak: noise removes more than half of the model's expected gain",
    "useless: noise outweighs the model's expected gain"};

/* A number above 0; NULL leaves `value` as it is. */
static bool read_amount(const char *text, double *value) {
    char *end = NULL;

    if (text != NULL) {
        *value = strtod(text, &end);
    }
    return text == NULL ||
           (end != text && *end == '\0' && isfinite(*value) && *value > 0);
}

static void write_json(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_count(&json, "nodes", fleet->nodes);
    json_count(&json, "releases", fleet->terms.releases);
    json_real(&json, "epsilon", fleet->terms.epsilon, 6);
    json_real(&json, "delta", fleet->terms.delta, 15);
    json_real(&json, "bound", fleet->terms.bound, 6);
    json_count(&json, "group", fleet->group);
    json_real(&json, "noise_said", plan->deviation, 6);
    json_real(&json, "noise_merged", plan->noise, 6);
    json_bool(&json, "is_cut", plan->is_cut);
    json_real(&json, "added_error", plan->harm, 6);
    json_text(&json, "verdict", verdicts[privacy_verdict(plan)]);
    json_real(&json, "epsilon_between_devices", plan->epsilon_between, 6);
    json_count(&json, "releases_most", plan->releases_most);
    json_real(&json, "epsilon_least", plan->epsilon_least, 6);
    json_count(&json, "nodes_least", plan->nodes_least);
    json_close(&json, '}');
}

static void say_advice(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    (void)printf(
        "%s, changing one setting at a time:\n  epsilon %.3g or more\n",
        privacy_verdict(plan) == PRIVACY_USEFUL
            ? "the model stays useful with"
            : "the model would be useful with",
        plan->epsilon_least);
    if (plan->releases_most == 0) {
        (void)printf("  (fewer noised updates are not enough)\n");
    } else {
        (void)printf("  %u noised updates or fewer\n", plan->releases_most);
    }
    if (plan->nodes_least == 0) {
        (void)printf("  (more nodes are not enough: a global model aggregates "
                     "at most %u updates)\n",
                     fleet->authors);
    } else {
        (void)printf("  %u nodes or more\n", plan->nodes_least);
    }
}

static void say_plan(const struct privacy_fleet *fleet,
                     const struct privacy_plan *plan) {
    const struct privacy_terms *terms = &fleet->terms;
    enum privacy_verdict verdict = privacy_verdict(plan);

    (void)printf(
        "%u nodes, %u noised updates each, total epsilon %g, delta %g\n",
        fleet->nodes, terms->releases, terms->epsilon, terms->delta);
    (void)printf("  noise per weight in an update:     +/-%.3g (added after "
                 "clipping to norm %g)\n",
                 plan->deviation, terms->bound);
    (void)printf("  noise per weight in the aggregate: +/-%.3g (adds %.3g %% "
                 "to the squared error)\n",
                 plan->noise, 100 * plan->harm);
    (void)printf("  epsilon between two devices with different samples: %.3g\n",
                 plan->epsilon_between);
    if (plan->is_cut) {
        (void)printf("  the noise has norm %.3g, but the swarm clips updates "
                     "to %g: no signal remains\n",
                     plan->length, fleet->norm);
    }
    (void)printf("%s\n", verdict_texts[verdict]);
    say_advice(fleet, plan);
}

static enum exit_code reject(const char *option, const char *value,
                             const char *expected) {
    return say_usage("privacy", "invalid --%s value '%s': expected %s", option,
                     value, expected);
}

/* Reads the numeric options, and reports the first invalid one. */
static enum exit_code read_terms(const struct options *options,
                                 struct privacy_fleet *fleet) {
    struct privacy_terms *terms = &fleet->terms;

    if (!read_amount(options->epsilon, &terms->epsilon) ||
        terms->epsilon > 1000) {
        return reject("epsilon", options->epsilon,
                      "a number above 0 and at most 1000");
    }
    if (!read_amount(options->delta, &terms->delta) || terms->delta > 0.5) {
        return reject("delta", options->delta,
                      "a number above 0 and at most 0.5");
    }
    if (!read_amount(options->bound, &terms->bound)) {
        return reject("bound", options->bound, "a number above 0");
    }
    if (fleet->nodes > 1000000) {
        return say_usage("privacy",
                         "invalid --nodes value '%u': expected 1 to 1000000",
                         fleet->nodes);
    }
    if (fleet->group == 1 || fleet->group > fleet->nodes) {
        return say_usage("privacy",
                         "invalid --group value '%u': expected 2 to the value "
                         "of --nodes (%u)",
                         fleet->group, fleet->nodes);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_privacy(const struct options *options) {
    struct qres_swarm_policy policy;
    struct privacy_fleet fleet = {
        .terms = {.epsilon = 8,
                  .delta = 1e-6,
                  .bound = 0.25,
                  .releases = options->releases != 0 ? options->releases : 4,
                  .standing_s = 1},
        .nodes = options->nodes,
        .group = options->group};
    struct privacy_plan plan;
    enum exit_code code;

    if (strcmp(options->operands[0], "plan") != 0) {
        return say_usage("privacy", "unknown action '%s': expected plan",
                         options->operands[0]);
    }
    if (options->nodes == 0) {
        return say_usage("privacy", "plan requires --nodes N");
    }
    code = read_terms(options, &fleet);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    qres_policy_init(&policy);
    fleet.authors = policy.authors;
    fleet.norm = (double)policy.norm / QRES_Q16_ONE;
    fleet.terms.dimension = policy.dimension;
    if (privacy_plan(&plan, &fleet) != QRES_OK) {
        return say_usage(
            "privacy",
            "no noise level satisfies this combination of --epsilon, --delta, "
            "--bound and --rounds; raise --epsilon or lower --rounds");
    }
    if (options->json) {
        write_json(&fleet, &plan);
    } else if (!options->quiet) {
        say_plan(&fleet, &plan);
    }
    return privacy_verdict(&plan) == PRIVACY_USELESS ? EXIT_CODE_NO
                                                     : EXIT_CODE_DONE;
}
