/*
 * swarm_command.c: qres swarm: selects the action; roster.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "swarm_actions.h"

#ifdef QRES_HAVE_SODIUM

#include "mask_storage.h"
#include "privacy_options.h"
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
        printf("  each change is clipped to norm %.3g; set it with --bound\n",
               terms->bound);
    }
    if (!(terms->epsilon > 0)) {
        if (!is_quiet) {
            puts("  no shared noise; add --epsilon E for differential privacy "
                 "at a lower cost");
        }
        return;
    }
    if (!is_quiet) {
        printf("  shared noise: epsilon %g and delta %g cover %u sum%s, one ",
               terms->epsilon, terms->delta, terms->releases,
               terms->releases == 1 ? "" : "s");
        if (summary->fleet.is_training) {
            puts("per step; training then ends");
        } else {
            printf("every %g days\n", (double)terms->standing_s / 86400);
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

#define WITH_SODIUM(run) run
#else
#define WITH_SODIUM(run) NULL
#endif

enum {
    INIT = 1,
    REPLACE = 2,
    ROSTER = 4,
    AVERAGE = 8,
    MODEL = 16,
    ADD = 32,
    HISTORY = 512,
    CREATE = 1024,
    RUN = 2048
};

struct action {
    const char *name;
    unsigned bit;
    const char *operand; /* that it requires, or NULL */
    command_run *run;    /* NULL: not in this build */
};

bool has_shared_noise(const struct options *options) {
    return options->epsilon != NULL && strcmp(options->epsilon, "off") != 0;
}

bool is_masked_init(const struct options *options) {
    return options->masked || has_shared_noise(options);
}

struct option_use { /* NOLINT(clang-analyzer-optin.*.Padding): few exist */
    const char *name;
    bool is_given;
    unsigned actions;
    bool is_released; /* 0.3 ignored it, so scripts may still pass it */
};

static enum exit_code check_uses(const struct options *options,
                                 const struct action *action,
                                 const struct option_use *uses, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (!uses[i].is_given || (uses[i].actions & action->bit) != 0) {
            continue;
        }
        if (!uses[i].is_released && action->bit == INIT &&
            uses[i].actions == ROSTER && options->epsilon == NULL &&
            (options->model != NULL || options->vector != 0)) {
            return say_usage("swarm", "--%s requires --masked or --epsilon E",
                             uses[i].name);
        }
        if (!uses[i].is_released || (action->bit & (AVERAGE | MODEL | HISTORY |
                                                    ADD | CREATE | RUN)) != 0) {
            return say_usage("swarm", "--%s does not apply to %s; omit it",
                             uses[i].name, action->name);
        }
        say("warning: --%s does not apply to %s and is ignored", uses[i].name,
            action->name);
    }
    return EXIT_CODE_DONE;
}

/* Reports an option that the action would ignore. */
static enum exit_code check_options(const struct options *options,
                                    const struct action *action) {
    unsigned masking = is_masked_init(options) ? INIT | ROSTER : ROSTER;
    const struct option_use uses[] = {
        {"members", options->members != 0, CREATE, false},
        {"range", options->range != NULL, CREATE, false},
        {"always-on", options->always_on != 0, CREATE, false},
        {"untrusted", options->untrusted, CREATE, false},
        {"microcontrollers", options->microcontrollers, CREATE, false},
        {"nodes", options->nodes != 0, INIT | ADD, true},
        {"contacts", options->contacts != NULL, CREATE | INIT | ADD | REPLACE,
         true},
        {"network", options->network != 0, INIT, true},
        {"round", options->round_text != NULL, CREATE | INIT | ROSTER, true},
        {"kinds", options->kinds != NULL, INIT, true},
        {"neighbours", options->neighbours != NULL, INIT, true},
        {"vector", options->vector != 0, INIT, false},
        {"forecast", options->forecast, INIT, false},
        {"norm", options->norm != NULL, INIT, false},
        {"aggregation", options->aggregation != 0, INIT, false},
        {"no-freshness", options->no_freshness, INIT, false},
        {"short-storms", options->short_storms, INIT, false},
        {"publishers", options->publishers != NULL, INIT, false},
        {"daily-bytes", options->daily_bytes != NULL, CREATE | INIT, false},
        {"model", options->model != NULL, RUN | CREATE | INIT | AVERAGE | MODEL,
         false},
        {"base", options->base != NULL, AVERAGE, false},
        {"output", options->output != NULL, RUN | AVERAGE | MODEL, false},
        {"coefficients", options->coefficients != 0, INIT, false},
        {"gain", options->gain != NULL, INIT, false},
        {"momentum", options->momentum != NULL, INIT, false},
        {"bits", options->bits != 0, INIT, false},
        {"faults", options->faults != 0, INIT, false},
        {"masked", options->masked, INIT, false},
        {"audit", options->audit != 0, masking, true},
        {"epsilon", options->epsilon != NULL, masking, false},
        {"delta", options->delta != NULL, masking, false},
        {"releases", options->releases != 0, masking, false},
        {"bound", options->bound != NULL, masking, false},
        {"days", options->days != NULL, masking, false},
        {"group", options->group != 0, masking, false},
        {"url", options->url != NULL, AVERAGE | MODEL | HISTORY, false},
        {"token-file", options->token_file != NULL, AVERAGE | MODEL | HISTORY,
         false},
        {"json", options->json, AVERAGE | MODEL | HISTORY, false},
        {"timeout", options->timeout != NULL, AVERAGE | MODEL, false},
        {"error", options->error != NULL, AVERAGE, false},
        {"loss", options->loss != NULL, AVERAGE, false},
        {"examples", options->examples != 0, AVERAGE, false},
        {"applied-steps", options->applied_steps != NULL, MODEL, false},
        {"digest", options->digest != NULL, MODEL, false},
        {"state", options->state != NULL, MODEL | HISTORY, false},
        {"join", options->join_file != NULL, MODEL | HISTORY, false},
        {"validity", options->validity != NULL, INIT | ADD | REPLACE, false},
        {"like", options->like != 0, ADD, false},
        {"force", options->force, RUN | REPLACE | AVERAGE | MODEL, false},
        {"local", options->local, MODEL, false},
    };

    return check_uses(options, action, uses, sizeof uses / sizeof uses[0]);
}

static enum exit_code run_action(const struct options *options,
                                 const struct action *action) {
    struct options parsed = *options;
    enum exit_code code;

    if (action->run == NULL) {
        say("swarm: this command requires a build with libsodium; install the "
            "manylinux_2_34 wheel or the Debian packages, or build again with "
            "libsodium-dev, libuv1-dev, libhttp-parser-dev, libwslay-dev, "
            "libmd-dev and zlib1g-dev");
        return EXIT_CODE_INTERNAL;
    }
    if (action->operand != NULL && options->operand_count < 2) {
        return say_usage("swarm", "%s requires %s", action->name,
                         action->operand);
    }
    if ((action->bit & (MODEL | HISTORY)) != 0 && options->operand_count > 1) {
        return say_usage("swarm",
                         "unexpected argument '%s': give the recorder's "
                         "address with --url, or its directory with --state",
                         options->operands[1]);
    }
    if (action->bit != RUN && options->operand_count > 2) {
        return say_usage("swarm",
                         "unexpected argument '%.200s': %s accepts only one",
                         options->operands[2], action->name);
    }
    if (options->round_text != NULL && action->bit != CREATE) {
        parsed.round =
            (uint32_t)scalar_parse_count(options->round_text, UINT32_MAX);
        if (parsed.round == 0) {
            return say_usage("swarm",
                             "invalid --round value '%.200s': expected an "
                             "integer of at least 1",
                             options->round_text);
        }
    }
    code = check_options(options, action);
    return code != EXIT_CODE_DONE ? code : action->run(&parsed);
}

enum exit_code run_swarm(const struct options *options) {
    static const struct action actions[] = {
        {"create", CREATE, "FOLDER", WITH_SODIUM(run_swarm_create)},
        {"run", RUN, "FOLDER", WITH_SODIUM(run_swarm_trial)},
        {"init", INIT, "NAME", WITH_SODIUM(run_swarm_init)},
        {"add", ADD, "FOLDER", WITH_SODIUM(run_swarm_add)},
        {"replace", REPLACE, "FILE", WITH_SODIUM(run_swarm_replace)},
        {"roster", ROSTER, "FOLDER", WITH_SODIUM(make_roster)},
        {"average", AVERAGE, NULL, run_swarm_average},
        {"model", MODEL, NULL, run_swarm_model},
        {"history", HISTORY, NULL, run_swarm_history},
    };

    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        if (strcmp(options->operands[0], actions[i].name) == 0) {
            return run_action(options, &actions[i]);
        }
    }
    return say_usage(
        "swarm",
        "unknown action '%s': expected create, run, init, add, average, model, "
        "history, replace or roster",
        options->operands[0]);
}
