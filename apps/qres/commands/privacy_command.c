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
    "useful: members predict better with such a model",
    "weak: noise takes more than half of what the model gains",
    "useless: members predict better without such a model"};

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
    (void)printf("%s, one change at a time:\n"
                 "  epsilon %.3g or more\n",
                 privacy_verdict(plan) == PRIVACY_USEFUL
                     ? "it stays useful with"
                     : "what would be useful",
                 plan->epsilon_least);
    if (plan->releases_most == 0) {
        (void)printf("  no number of releases\n");
    } else {
        (void)printf("  %u releases or fewer\n", plan->releases_most);
    }
    if (plan->nodes_least == 0) {
        (void)printf("  no number of members, as a model is made of %u words\n",
                     fleet->authors);
    } else {
        (void)printf("  %u members or more\n", plan->nodes_least);
    }
}

static void say_plan(const struct privacy_fleet *fleet,
                     const struct privacy_plan *plan) {
    const struct privacy_terms *terms = &fleet->terms;
    enum privacy_verdict verdict = privacy_verdict(plan);

    (void)printf("%u members, %u releases each, epsilon %g with delta %g over "
                 "all of them\n",
                 fleet->nodes, terms->releases, terms->epsilon, terms->delta);
    (void)printf("  said by a member: each weight +-%.3g, where it moves by %g "
                 "at most\n",
                 plan->deviation, terms->bound);
    (void)printf(
        "  merged model:     each weight +-%.3g, which adds %.3g %% to "
        "the squared error\n",
        plan->noise, 100 * plan->harm);
    (void)printf("  between two devices with different samples: epsilon %.3g\n",
                 plan->epsilon_between);
    if (plan->is_cut) {
        (void)printf(
            "  noise alone is %.3g long, and what members say is cut to %g: "
            "nothing is left\n",
            plan->length, fleet->norm);
    }
    (void)printf("%s\n", verdict_texts[verdict]);
    say_advice(fleet, plan);
}

/* Takes the numbers of the options; what is wrong with one, or NULL. */
static const char *find_problem(const struct options *options,
                                struct privacy_fleet *fleet) {
    struct privacy_terms *terms = &fleet->terms;

    if (!read_amount(options->epsilon, &terms->epsilon) ||
        terms->epsilon > 1000) {
        return "--epsilon is a number above 0, at most 1000";
    }
    if (!read_amount(options->delta, &terms->delta) || terms->delta > 0.5) {
        return "--delta is a number above 0, at most 0.5";
    }
    if (!read_amount(options->bound, &terms->bound)) {
        return "--bound is a number above 0";
    }
    if (fleet->nodes > 1000000) {
        return "--nodes: at most 1000000";
    }
    if (fleet->group == 1 || fleet->group > fleet->nodes) {
        return "--group: 2 members or more, at most all of --nodes";
    }
    return NULL;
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
    const char *problem;

    if (strcmp(options->operands[0], "plan") != 0) {
        return say_usage("privacy", "%s is no action", options->operands[0]);
    }
    if (options->nodes == 0) {
        return say_usage("privacy", "plan needs --nodes N");
    }
    problem = find_problem(options, &fleet);
    if (problem != NULL) {
        return say_usage("privacy", "%s", problem);
    }
    qres_policy_init(&policy);
    fleet.authors = policy.authors;
    fleet.norm = (double)policy.norm / QRES_Q16_ONE;
    fleet.terms.dimension = policy.dimension;
    if (privacy_plan(&plan, &fleet) != QRES_OK) {
        return say_usage("privacy", "no noise fits these numbers");
    }
    if (options->json) {
        write_json(&fleet, &plan);
    } else if (!options->quiet) {
        say_plan(&fleet, &plan);
    }
    return privacy_verdict(&plan) == PRIVACY_USELESS ? EXIT_CODE_NO
                                                     : EXIT_CODE_DONE;
}
