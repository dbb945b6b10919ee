/*
 * privacy_command.c: qres privacy: what noise does to the model of a fleet.
 *
 * Program: qres.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "privacy_options.h"
#include "qres/training.h"

static const char *const verdicts[] = {"useful", "weak", "useless"};
static const char *const verdict_texts[] = {
    "useful: noise and clipping remove at most half of the model's expected "
    "gain",
    "weak: noise and clipping remove more than half of the model's expected "
    "gain",
    "useless: noise outweighs the model's expected gain"};

/* Writes the command for a useful roster, if the plan calls for another. */
static bool suggest(const struct privacy_fleet *fleet,
                    const struct privacy_plan *plan,
                    char command[PRIVACY_TEXT_SIZE]) {
    struct privacy_fleet better;

    if (privacy_verdict(plan) == PRIVACY_USEFUL || fleet->is_training ||
        !privacy_suggest(&better, fleet)) {
        return false;
    }
    privacy_format_roster(&better, command);
    return true;
}

/* The terms of a fleet with another epsilon. */
static struct privacy_terms with_epsilon(const struct privacy_fleet *fleet,
                                         double epsilon) {
    struct privacy_terms terms = fleet->terms;

    terms.epsilon = epsilon;
    return terms;
}

static double per_member(const struct privacy_fleet *fleet, double epsilon) {
    const struct privacy_terms terms = with_epsilon(fleet, epsilon);

    return epsilon > 0
               ? privacy_member_budget(&terms, privacy_fleet_honest(fleet))
               : 0;
}

static struct privacy_phrase describe_epsilon(const struct privacy_fleet *fleet,
                                              double epsilon) {
    const struct privacy_terms terms = with_epsilon(fleet, epsilon);

    return privacy_describe(&terms, privacy_fleet_honest(fleet));
}

static void write_json(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    struct json json = {0};
    char command[PRIVACY_TEXT_SIZE];

    json_open(&json, NULL, '{');
    json_count(&json, "nodes", fleet->nodes);
    json_count(&json, "releases", fleet->terms.releases);
    json_real(&json, "epsilon", per_member(fleet, fleet->terms.epsilon), 6);
    json_real(&json, "delta", fleet->terms.delta, 15);
    json_real(&json, "bound", fleet->terms.bound, 6);
    json_count(&json, "group", fleet->group);
    json_real(&json, "noise_said", plan->deviation, 6);
    json_real(&json, "noise_merged", plan->noise, 6);
    if (fleet->is_training) {
        json_count(&json, "coefficients", fleet->terms.dimension);
        json_real(&json, "noise_ratio", plan->ratio, 6);
    } else {
        json_bool(&json, "is_cut", plan->is_cut);
        json_real(&json, "added_error", plan->harm, 6);
    }
    json_text(&json, "verdict", verdicts[privacy_verdict(plan)]);
    json_real(&json, "epsilon_between_devices", plan->epsilon_between, 6);
    if (!fleet->is_training) {
        json_count(&json, "releases_most", plan->releases_most);
    }
    json_real(&json, "epsilon_least", per_member(fleet, plan->epsilon_least),
              6);
    json_count(&json, "nodes_least", plan->nodes_least);
    json_count(&json, "groups", plan->groups);
    json_count(&json, "honest_min", plan->honest);
    json_real(&json, "noise_share", plan->share, 6);
    json_text(&json, "suggestion",
              suggest(fleet, plan, command) ? command : NULL);
    if (fleet->terms.blocks != 0) {
        json_open(&json, "block", '{');
        json_count(&json, "blocks", fleet->terms.blocks);
        json_real(&json, "epsilon", fleet->terms.epsilon, 6);
        json_real(&json, "epsilon_replaced", plan->epsilon_replaced, 6);
        json_real(&json, "epsilon_least", plan->epsilon_least, 6);
        json_close(&json, '}');
    }
    json_close(&json, '}');
}

/* Rounds up to three digits, so that the printed minimum is sufficient. */
static double round_up_for_print(double value) {
    double unit = pow(10, floor(log10(value)) - 2);

    return ceil(value / unit) * unit;
}

static void say_advice(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    (void)printf("%s, changing one setting at a time:\n",
                 privacy_verdict(plan) == PRIVACY_USEFUL
                     ? "the model stays useful with"
                     : "the model would be useful with");
    if (plan->epsilon_least > 0) {
        (void)printf("  epsilon %.3g or more\n",
                     round_up_for_print(plan->epsilon_least));
    } else {
        (void)printf(
            "  (a larger epsilon is not enough: raise --bound or --rounds)\n");
    }
    if (plan->releases_most == 0) {
        (void)printf("  (no number of noised updates is enough)\n");
    } else if (privacy_verdict(plan) != PRIVACY_USEFUL &&
               plan->releases_most > fleet->terms.releases) {
        /* Too few updates cannot move the clipped weights far enough. */
        (void)printf("  %u noised updates\n", plan->releases_most);
    } else {
        (void)printf("  up to %u noised update%s\n", plan->releases_most,
                     plan->releases_most == 1 ? "" : "s");
    }
    if (plan->nodes_least == 0) {
        (void)printf("  (more nodes are not enough: a global model aggregates "
                     "at most %u updates)\n",
                     fleet->authors);
    } else {
        (void)printf("  %u nodes or more\n", plan->nodes_least);
    }
}

static void say_groups(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    struct noise_rules rules;
    char command[PRIVACY_TEXT_SIZE];

    (void)printf("  noise shared in %u group%s of %u%s\n", plan->groups,
                 plan->groups == 1 ? "" : "s", plan->members,
                 fleet->nodes % plan->groups == 0 ? "" : " or more");
    privacy_print_honest(plan->members);
    if (fleet->is_training) {
        return;
    }
    if (fleet->nodes < PRIVACY_NODES_MIN || fleet->group > PRIVACY_GROUP_MAX ||
        (fleet->group < PRIVACY_GROUP_MIN && plan->groups > 1) ||
        noise_rules_make(&rules, &fleet->terms) != QRES_OK) {
        (void)printf("  recorders cannot run this plan: a roster requires at "
                     "least %d nodes, groups of %d to %d, epsilon up to %d, "
                     "delta of at least %g and up to %d updates\n",
                     PRIVACY_NODES_MIN, PRIVACY_GROUP_MIN, PRIVACY_GROUP_MAX,
                     NOISE_EPSILON_MAX, 1.0 / NOISE_ODDS_MAX,
                     NOISE_RELEASES_MAX);
        return;
    }
    privacy_format_roster(fleet, command);
    (void)printf("  requires `masked = yes` and `%s`\n", command);
}

static void say_blocks(const struct privacy_fleet *fleet,
                       const struct privacy_plan *plan) {
    (void)printf(
        "  " PRIVACY_BLOCK_CAVEAT "\n"
        "  if data is replaced, not removed: epsilon %.3g per block (%.0f per "
        "member)\n"
        "  the estimate assumes that each node lacks some classes, and has a "
        "sum of norm %u: about %u blocks\n",
        round_up_for_print(plan->epsilon_replaced), ceil(plan->epsilon_between),
        fleet->terms.blocks, 2 * fleet->terms.blocks);
}

static void say_training(const struct privacy_fleet *fleet,
                         const struct privacy_plan *plan) {
    static const char *const texts[] = {
        "useful: expect a better model than one node trains alone",
        "weak: only a small model with a tuned --bound is likely to beat one "
        "node alone",
        "useless: the swarm is too small for this epsilon; one node alone "
        "trains a better model"};
    enum privacy_verdict verdict = privacy_verdict(plan);

    (void)printf("  noise ratio: %.3g (useful up to %g, useless above %g, on a "
                 "reference task)\n",
                 plan->ratio, PRIVACY_RATIO_MAX / 2, PRIVACY_RATIO_MAX);
    if (fleet->terms.blocks == 0) {
        (void)printf(
            "  epsilon between two devices with different samples: %.3g\n",
            plan->epsilon_between);
    }
    (void)printf(
        "%s\nthe model %s useful with, changing one setting at a time:\n",
        fleet->terms.blocks != 0 && verdict == PRIVACY_WEAK
            ? "weak: expect little gain over one node alone"
            : texts[verdict],
        verdict == PRIVACY_USEFUL ? "stays" : "would be");
    if (plan->epsilon_least > 0 && plan->epsilon_least <= NOISE_EPSILON_MAX) {
        (void)printf(
            "  %s or more\n",
            describe_epsilon(fleet, round_up_for_print(plan->epsilon_least))
                .text);
    } else {
        (void)printf("  (no epsilon up to %d%s is enough)\n", NOISE_EPSILON_MAX,
                     fleet->terms.blocks != 0 ? " per block" : "");
    }
    if (plan->nodes_least != 0) {
        (void)printf("  %u nodes or more\n", plan->nodes_least);
    } else {
        (void)printf("  (the maximum of %d nodes is not enough)\n",
                     QRES_TRAINING_MEMBERS_MAX);
    }
    if (plan->groups == 0) {
        (void)puts("each node adds the full noise; add --masked to share it");
    }
}

static void say_plan(const struct privacy_fleet *fleet,
                     const struct privacy_plan *plan) {
    const struct privacy_terms *terms = &fleet->terms;
    enum privacy_verdict verdict = privacy_verdict(plan);
    char command[PRIVACY_TEXT_SIZE];

    (void)printf("%u node%s, %u noised update%s each, total %s, delta %g\n",
                 fleet->nodes, fleet->nodes == 1 ? "" : "s", terms->releases,
                 terms->releases == 1 ? "" : "s",
                 describe_epsilon(fleet, terms->epsilon).text, terms->delta);
    if (terms->blocks != 0) {
        say_blocks(fleet, plan);
    }
    if (plan->groups != 0) {
        say_groups(fleet, plan);
    }
    (void)printf("  noise per weight in an update:     +/-%.3g (added after "
                 "clipping to norm %g)\n",
                 plan->share, terms->bound);
    (void)printf("  noise per weight in the aggregate: +/-%.3g\n", plan->noise);
    if (fleet->is_training) {
        say_training(fleet, plan);
        return;
    }
    (void)printf("  noise and clipping add %.3g %% to the squared error\n",
                 100 * plan->harm);
    (void)printf("  epsilon between two devices with different samples: %.3g\n",
                 plan->epsilon_between);
    if (plan->is_cut) {
        (void)printf("  the noise has norm %.3g, but the swarm clips updates "
                     "to %g: no signal remains\n",
                     plan->length, fleet->norm);
    }
    (void)printf("%s\n", verdict_texts[verdict]);
    say_advice(fleet, plan);
    if (suggest(fleet, plan, command)) {
        (void)printf("it would also be useful with `masked = yes` and noise "
                     "shared by this roster:\n  %s\n",
                     command);
    }
    (void)puts("this plan is for the built-in model; for your own, add "
               "--coefficients K");
}

/* Accepts only a plan that `qres swarm init` accepts too. */
static enum exit_code read_training_terms(const struct options *options,
                                          struct privacy_fleet *fleet) {
    uint32_t least =
        fleet->group != 0 ? PRIVACY_NODES_MIN : QRES_TRAINING_SEATS_MIN;
    struct noise_rules rules;
    uint32_t groups;

    if (options->coefficients > CHANGE_LANES_MAX) {
        return say_usage("privacy",
                         "invalid --coefficients value '%u': expected 1 to %d",
                         options->coefficients, CHANGE_LANES_MAX);
    }
    if (fleet->nodes < least || fleet->nodes > QRES_TRAINING_MEMBERS_MAX) {
        return say_usage("privacy",
                         "invalid --nodes value '%u': expected %u to %d",
                         fleet->nodes, least, QRES_TRAINING_MEMBERS_MAX);
    }
    if (options->group != 0 && (options->group < PRIVACY_GROUP_MIN ||
                                options->group > PRIVACY_GROUP_MAX)) {
        return say_usage("privacy",
                         "invalid --group value '%u': expected %d to %d",
                         options->group, PRIVACY_GROUP_MIN, PRIVACY_GROUP_MAX);
    }
    fleet->group = fleet->group < fleet->nodes ? fleet->group : fleet->nodes;
    fleet->terms.dimension = options->coefficients;
    fleet->is_training = true;
    privacy_complete_training(fleet);
    if (fleet->group == 0) {
        return EXIT_CODE_DONE;
    }
    groups = (fleet->nodes + fleet->group - 1) / fleet->group;
    if (change_lanes_rules(&rules, &fleet->terms, fleet->nodes / groups) !=
        QRES_OK) {
        return say_usage("privacy",
                         "no roster satisfies this plan; use an --epsilon from "
                         "1 to %d, a --delta of at least %g and up to %d "
                         "--rounds",
                         NOISE_EPSILON_MAX, 1.0 / NOISE_ODDS_MAX,
                         NOISE_RELEASES_MAX);
    }
    return EXIT_CODE_DONE;
}

/* Reads the numeric options, and reports the first invalid one. */
static enum exit_code read_terms(const struct options *options,
                                 struct privacy_fleet *fleet) {
    enum exit_code code = privacy_options_read(options, false, &fleet->terms);

    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (options->masked && fleet->group == 0) {
        if (fleet->nodes < PRIVACY_NODES_MIN) {
            return say_usage("privacy", "--masked requires --nodes %d or more",
                             PRIVACY_NODES_MIN);
        }
        fleet->group =
            fleet->nodes < PRIVACY_GROUP_MAX ? fleet->nodes : PRIVACY_GROUP_MAX;
    }
    if (options->coefficients != 0) {
        return read_training_terms(options, fleet);
    }
    if (fleet->terms.blocks != 0) {
        return say_usage("privacy",
                         "--privacy-blocks requires --coefficients K, the "
                         "number of classes times the number of features");
    }
    if (fleet->group != 0) {
        noise_terms_complete(&fleet->terms);
    } else {
        privacy_terms_complete(&fleet->terms);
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
        .terms.epsilon = 8, .nodes = options->nodes, .group = options->group};
    struct privacy_plan plan;
    enum exit_code code;

    if (strcmp(options->operands[0], "plan") != 0) {
        return say_usage("privacy", "unknown action '%s': expected plan",
                         options->operands[0]);
    }
    if (options->nodes == 0) {
        return say_usage("privacy", "plan requires --nodes N");
    }
    qres_policy_init(&policy);
    fleet.authors = policy.authors;
    fleet.norm = (double)policy.norm / QRES_Q16_ONE;
    fleet.terms.dimension = policy.dimension;
    code = read_terms(options, &fleet);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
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
