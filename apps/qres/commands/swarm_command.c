/*
 * swarm_command.c: qres swarm: selects the action; roster.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "mask_storage.h"
#include "option_table.h"
#include "privacy_options.h"
#include "swarm_actions.h"
#include "swarm_founding.h"

/* "day", "12 h", "300 s" */
static void write_span(uint32_t seconds, char out[16]) {
    if (seconds == ROSTER_PERIOD_S) {
        (void)snprintf(out, 16, "day");
    } else {
        (void)snprintf(
            out, 16, seconds % 3600 == 0 ? "%u h" : "%u s",
            (unsigned)(seconds % 3600 == 0 ? seconds / 3600 : seconds));
    }
}

static enum exit_code read_noise(const struct options *options,
                                 struct roster_founding *founding) {
    struct options own = *options;

    if (options->group != 0 && (options->group < PRIVACY_GROUP_MIN ||
                                options->group > PRIVACY_GROUP_MAX)) {
        return say_usage("swarm",
                         "invalid --group value '%u': expected %d to %d",
                         options->group, PRIVACY_GROUP_MIN, PRIVACY_GROUP_MAX);
    }
    founding->most = (uint8_t)options->group;
    if (options->epsilon != NULL && strcmp(options->epsilon, "off") == 0) {
        founding->removes_noise = true;
        own.epsilon = NULL;
    }
    return privacy_options_read(&own, true, &founding->noise);
}

static void print_noise(const struct roster_summary *summary, bool is_quiet) {
    const struct privacy_terms *terms = &summary->fleet.terms;
    char warning[PRIVACY_TEXT_SIZE];

    if (summary->fleet.is_training && !is_quiet) {
        printf("  each change is clipped to norm %.4g; set it with %s\n",
               terms->bound,
               terms->blocks != 0 ? "--privacy-blocks" : "--bound");
    }
    if (!(terms->epsilon > 0)) {
        if (!is_quiet) {
            puts("  no shared noise; add --epsilon E for differential privacy "
                 "at a lower cost");
        }
        return;
    }
    if (!is_quiet) {
        printf(
            "  shared noise: %s and delta %g cover %u sum%s, one ",
            privacy_describe(terms, privacy_fleet_honest(&summary->fleet)).text,
            terms->delta, terms->releases, terms->releases == 1 ? "" : "s");
        if (summary->fleet.is_training) {
            puts("per step; training then ends");
        } else {
            printf("every %g days\n", (double)terms->standing_s / 86400);
        }
        if (terms->blocks != 0) {
            puts("  " PRIVACY_BLOCK_CAVEAT);
            puts("  the first sum makes the model final and does not wait for "
                 "late nodes; start all scripts together, and keep them "
                 "running");
            puts("  a round that is aborted after the uploads also costs a "
                 "sum; --releases allows for more attempts, with more noise");
        }
        privacy_print_honest(summary->least);
        if (summary->members % summary->groups != 0) {
            privacy_print_honest(summary->least + 1u);
        }
    }
    privacy_format_warning(&summary->fleet, warning);
    if (warning[0] != '\0') {
        say("warning: %s", warning);
    }
}

enum exit_code read_roster_options(const struct options *options,
                                   uint32_t period_s,
                                   struct roster_founding *founding) {
    *founding = (struct roster_founding){
        .folder = options->operands[1],
        .period_s = period_s,
        .share = (uint16_t)((options->audit * 256 + 50) / 100)};
    if ((founding->period_s != 0 && founding->period_s < ROSTER_PERIOD_MIN_S) ||
        founding->period_s > ROSTER_PERIOD_S) {
        return say_usage(
            "swarm",
            "invalid --round value '%u': expected 4 to %d seconds for a roster",
            (unsigned)founding->period_s, ROSTER_PERIOD_S);
    }
    if (options->audit > 100) {
        return say_usage(
            "swarm",
            "invalid --audit value '%u': expected a percentage of at most 100",
            (unsigned)options->audit);
    }
    return read_noise(options, founding);
}

void report_roster(const struct options *options,
                   const struct roster_summary *summary) {
    const char *folder = options->operands[1];
    char span[16];

    if (!options->quiet) {
        write_span(summary->period_s, span);
        printf(
            "%s: %u nodes in %u group%s of %u%s, secure aggregation every %s\n",
            folder, summary->members, summary->groups,
            summary->groups == 1 ? "" : "s", summary->least,
            summary->members % summary->groups == 0 ? "" : " or more", span);
    }
    if (!options->quiet && !summary->binds_parent) {
        puts("  no transition proofs; they require a new swarm from `qres "
             "swarm init --masked`");
    }
    print_noise(summary, options->quiet);
    if (!options->quiet) {
        printf("%s/" MASK_ROSTER_NAME
               ": copy it next to the join file on each node\n",
               folder);
    }
}

static enum exit_code make_roster(const struct options *options) {
    struct roster_founding founding;
    struct roster_summary summary;
    struct fault fault = {0};

    if (read_roster_options(options, options->round, &founding) !=
        EXIT_CODE_DONE) {
        return EXIT_CODE_USAGE;
    }
    if (roster_found(&founding, &summary, &fault) != QRES_OK) {
        return fault_say(&fault, founding.folder);
    }
    report_roster(options, &summary);
    return EXIT_CODE_DONE;
}

static command_run *const action_runs[ACTION_COUNT] = {
    [ACTION_CREATE] = run_swarm_create,   [ACTION_RUN] = run_swarm_trial,
    [ACTION_INIT] = run_swarm_init,       [ACTION_ADD] = run_swarm_add,
    [ACTION_REPLACE] = run_swarm_replace, [ACTION_ROSTER] = make_roster,
    [ACTION_AVERAGE] = run_swarm_average, [ACTION_MODEL] = run_swarm_model,
    [ACTION_HISTORY] = run_swarm_history,
};

bool has_shared_noise(const struct options *options) {
    return options->epsilon != NULL && strcmp(options->epsilon, "off") != 0;
}

bool is_masked_init(const struct options *options) {
    return options->masked || has_shared_noise(options);
}

/* Refuses an option that the action would ignore. */
static enum exit_code check_options(const struct options *options,
                                    enum swarm_action action) {
    const char *name = swarm_program.commands[action].name;

    if (action == ACTION_CREATE &&
        (options->epsilon != NULL ||
         (options->privacy_blocks != 0 && options->block_epsilon == NULL))) {
        return say_usage(
            "swarm",
            "for differential privacy, use --block-epsilon E (per block of "
            "time) or `qres swarm init --epsilon E` (per member)%s",
            options->masked ? " instead of `create --masked`" : "");
    }
    if (action == ACTION_INIT && options->privacy_blocks != 0 &&
        !is_masked_init(options)) {
        return say_usage(
            "swarm", "--privacy-blocks requires --vector K and --epsilon E");
    }
    for (size_t i = 0; i < swarm_program.option_count; i++) {
        const struct cli_option *option = &swarm_program.options[i];
        unsigned actions = cli_commands_with(&swarm_program, i);
        bool lacks_masking = action == ACTION_INIT &&
                             (actions == (ACTION(INIT) | ACTION(ROSTER)) ||
                              strcmp(option->name, "group") == 0) &&
                             !is_masked_init(options);

        if (actions == 0 || !cli_is_set(option, options) ||
            ((actions >> action & 1) != 0 && !lacks_masking)) {
            continue;
        }
        if (lacks_masking && options->epsilon == NULL) {
            return say_usage("swarm", "--%s requires --masked or --epsilon E",
                             option->name);
        }
        return say_usage("swarm", "--%s does not apply to %s; omit it",
                         option->name, name);
    }
    return EXIT_CODE_DONE;
}

static enum exit_code run_action(const struct options *options,
                                 enum swarm_action id) {
    const struct cli_command *action = &swarm_program.commands[id];
    size_t operand_count = options->operand_count - 1;
    struct options parsed = *options;
    enum exit_code code;

    if (operand_count < action->operand_min) {
        return say_usage("swarm", "%s requires %s", action->name,
                         action->operands);
    }
    if (action->operand_max == 0 && operand_count != 0) {
        return say_usage("swarm",
                         "unexpected argument '%s': give the recorder's "
                         "address with --url, or its directory with --state",
                         options->operands[1]);
    }
    if (operand_count > action->operand_max) {
        return say_usage("swarm",
                         "unexpected argument '%.200s': %s accepts only one",
                         options->operands[2], action->name);
    }
    if (options->round_text != NULL && id != ACTION_CREATE) {
        parsed.round =
            (uint32_t)scalar_parse_count(options->round_text, UINT32_MAX);
        if (parsed.round == 0) {
            return say_usage("swarm",
                             "invalid --round value '%.200s': expected an "
                             "integer of at least 1",
                             options->round_text);
        }
    }
    code = check_options(options, id);
    return code != EXIT_CODE_DONE ? code : action_runs[id](&parsed);
}

enum exit_code run_swarm(const struct options *options) {
    struct cli_line line = {.program = &swarm_program};

    if (cli_find_command(&line, options->operands[0])) {
        say_set_action(options->operands[0]);
        return run_action(options, (enum swarm_action)line.command);
    }
    return say_usage(
        "swarm",
        "unknown action '%s': expected create, run, init, add, average, model, "
        "history, replace or roster",
        options->operands[0]);
}
