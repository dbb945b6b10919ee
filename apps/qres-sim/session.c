/*
 * session.c: from the name of a scenario to the outcomes of its runs.
 *
 * Program: qres-sim.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_cli.h"
#include "crew_threads.h"
#include "fault.h"
#include "files.h"
#include "outcome.h"
#include "shelf.h"
#include "store_folder.h"
#include "wall_clock.h"

#define FILE_MAX 65536

/* ---- which runs ---------------------------------------------------------- */

static enum exit_code refuse_name(const char *name) {
    struct near_word meant = {.typed = name, .size = strlen(name)};

    if (errno != ENOENT) {
        return say(EXIT_CODE_IO, "%s: cannot open: %s", name, strerror(errno));
    }
    for (size_t i = 0; i < sim_shelf_count; i++) {
        near_word_try(&meant, sim_shelf[i].name);
    }
    return say(EXIT_CODE_IO, "%s: no such file or built-in scenario%s", name,
               meant.likeness != 0 ? meant.hint : "; see `qres-sim list`");
}

static enum exit_code read_file(const char *path, char text[FILE_MAX]) {
    FILE *file = fopen(path, "rb");
    size_t size;

    if (file == NULL) {
        return refuse_name(path);
    }
    size = fread(text, 1, FILE_MAX - 1, file);
    if (ferror(file) != 0 || size == FILE_MAX - 1) {
        (void)fclose(file);
        return say(EXIT_CODE_IO,
                   "%s: cannot read the file, or it exceeds the 64 KiB limit "
                   "for scenarios",
                   path);
    }
    text[size] = '\0';
    if (fclose(file) != 0) {
        return say(EXIT_CODE_IO, "%s: cannot read the file", path);
    }
    return strlen(text) == size && strchr(text, '=') != NULL
               ? EXIT_CODE_DONE
               : say(EXIT_CODE_DATA,
                     "%s: not a scenario file; see `qres-sim help scenario`",
                     path);
}

static enum exit_code find_text(const char *name, char text[FILE_MAX]) {
    for (size_t i = 0; i < sim_shelf_count; i++) {
        if (strcmp(sim_shelf[i].name, name) == 0) {
            (void)snprintf(text, FILE_MAX, "%s", sim_shelf[i].text);
            return EXIT_CODE_DONE;
        }
    }
    return read_file(name, text);
}

static int is_named(const struct sim_scenario *run, const char *name) {
    const char *slash = strrchr(run->name, '/');

    return slash != NULL && strcmp(slash + 1, name) == 0;
}

/* The first run with this name, or `end` if none of those before it has. */
static uint32_t find_run(const struct sim_scenarios *scenarios,
                         const char *name, uint32_t end) {
    uint32_t i = 0;

    while (i < end && !is_named(&scenarios->runs[i], name)) {
        i++;
    }
    return i;
}

static bool needs_reference(const struct sim_check_part *check) {
    return check->keeps != 0 || check->merged_excess != 0;
}

/* The reference run of run `i`; `i` itself if there is none. */
static uint32_t find_reference(const struct sim_scenarios *scenarios,
                               uint32_t i) {
    const struct sim_check_part *check = &scenarios->runs[i].check;

    if (i == 0 || !needs_reference(check)) {
        return i;
    }
    return check->reference[0] != '\0'
               ? find_run(scenarios, check->reference, i)
               : i - 1;
}

/* The run that run `i` is compared with; `i` itself if there is none. */
static uint32_t find_other(const struct sim_scenarios *scenarios, uint32_t i) {
    const struct sim_check_part *check = &scenarios->runs[i].check;
    uint32_t named = find_run(scenarios, check->against, i);

    if (check->against[0] != '\0' && named != i) {
        return named;
    }
    if (check->burden != 0) {
        return 0;
    }
    return i != 0 && check->gain != 0 ? i - 1 : i;
}

/* Leaves the run that was asked for, and those that it is compared with. */
static enum exit_code pick(struct sim_scenarios *scenarios, const char *only) {
    bool is_wanted[SIM_RUNS_MAX] = {false};
    uint32_t last = find_run(scenarios, only, scenarios->count);

    if (last == scenarios->count) {
        return say(EXIT_CODE_USAGE,
                   "invalid --only value '%s': the scenario has no such [run "
                   "NAME] section",
                   only);
    }
    is_wanted[last] = true;
    for (uint32_t i = last; i != 0; i--) {
        if (is_wanted[i]) {
            is_wanted[find_other(scenarios, i)] = true;
            is_wanted[find_reference(scenarios, i)] = true;
        }
    }
    scenarios->count = 0;
    for (uint32_t i = 0; i <= last; i++) {
        if (is_wanted[i]) {
            scenarios->runs[scenarios->count++] = scenarios->runs[i];
        }
    }
    return EXIT_CODE_DONE;
}

/* The value in KEY=VALUE, with spaces around the sign or not. */
static const char *value_of(const char *text) {
    size_t size = strcspn(text, "= ");

    return text + size + strspn(text + size, "= ");
}

int session_change(struct sim_scenario *scenario, const char *text,
                   char error[SIM_ERROR_SIZE]) {
    char key[SIM_TEXT_SIZE];
    size_t size = strcspn(text, "= ");

    if (size >= sizeof key || text[size] == '\0') {
        (void)snprintf(error, SIM_ERROR_SIZE,
                       "invalid setting '%.40s': expected KEY=VALUE", text);
        return QRES_E_DATA;
    }
    memcpy(key, text, size);
    key[size] = '\0';
    return sim_scenario_set(scenario, key, value_of(text), error);
}

/* Times in rounds go with the length of one, so it has to be known first. */
static const char *find_period(const struct sim_options *options) {
    const char *period = NULL;

    for (uint32_t i = 0; i < options->change_count; i++) {
        if (strncmp(options->changes[i], "swarm.period", 12) == 0) {
            period = value_of(options->changes[i]);
        }
    }
    return period;
}

static enum exit_code make_changes(struct sim_scenario *scenario,
                                   const struct sim_options *options) {
    const char *const named[][2] = {{"world.nodes", options->nodes},
                                    {"world.seed", options->seed},
                                    {"world.time", options->time}};
    char error[SIM_ERROR_SIZE];

    for (size_t i = 0; i < 3; i++) {
        if (named[i][1] != NULL &&
            sim_scenario_set(scenario, named[i][0], named[i][1], error) != 0) {
            return say(EXIT_CODE_USAGE, "%s", error);
        }
    }
    for (uint32_t i = 0; i < options->change_count; i++) {
        if (session_change(scenario, options->changes[i], error) != QRES_OK) {
            return say(EXIT_CODE_USAGE, "--set: %s", error);
        }
    }
    return sim_scenario_check(scenario, error) == QRES_OK
               ? EXIT_CODE_DONE
               : say(EXIT_CODE_USAGE, "%s", error);
}

static enum exit_code check_references(const struct sim_scenarios *scenarios) {
    for (uint32_t i = 0; i < scenarios->count; i++) {
        const struct sim_scenario *run = &scenarios->runs[i];

        if (needs_reference(&run->check) && run->check.reference[0] != '\0' &&
            find_reference(scenarios, i) == i) {
            return say(EXIT_CODE_USAGE,
                       "%s: invalid check.reference '%s': expected the name of "
                       "an earlier run",
                       run->name, run->check.reference);
        }
    }
    return EXIT_CODE_DONE;
}

enum exit_code session_open(struct session *session,
                            const struct sim_options *options,
                            const char *name) {
    static char text[FILE_MAX];
    char error[SIM_ERROR_SIZE];
    enum exit_code code = find_text(name, text);

    memset(session, 0, sizeof *session);
    session->options = options;
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (sim_scenario_read(&session->scenarios, name, text, find_period(options),
                          error) != QRES_OK) {
        return say(EXIT_CODE_DATA, "%s", error);
    }
    if (options->only != NULL) {
        code = pick(&session->scenarios, options->only);
    }
    for (uint32_t i = 0; i < session->scenarios.count && code == EXIT_CODE_DONE;
         i++) {
        code = make_changes(&session->scenarios.runs[i], options);
    }
    if (code == EXIT_CODE_DONE) {
        code = check_references(&session->scenarios);
    }
    for (uint32_t i = 0; i < session->scenarios.count && code == EXIT_CODE_DONE;
         i++) {
        int result = sim_files_open(&session->scenarios.runs[i], error);

        if (result != QRES_OK) {
            code = say(result == QRES_E_IO ? EXIT_CODE_IO : EXIT_CODE_DATA,
                       "%s", error);
        }
    }
    return code;
}

void outcome_close(struct outcome *outcome) {
    free(outcome->rows);
    free(outcome->first_costs);
    outcome->rows = NULL;
    outcome->first_costs = NULL;
}

void session_close(struct session *session) {
    for (uint32_t i = 0; i < SIM_RUNS_MAX; i++) {
        sim_files_close(&session->scenarios.runs[i]);
        outcome_close(&session->outcomes[i]);
    }
}

/* ---- runs ---------------------------------------------------------------- */

static int move_on(struct sim_run *run, const struct sim_crew *crew,
                   const struct sim_options *options) {
    double begun = monotonic_s();
    double shown = begun;
    bool shows = !options->quiet && isatty(STDERR_FILENO) == 1;
    int result;

    if (options->view) {
        return view_run(run, crew);
    }
    do {
        result = sim_run_step(run, SIM_NEVER);
        if (shows && monotonic_s() - shown > 0.1) {
            shown = monotonic_s();
            live_show(run, begun);
        }
    } while (result > 0 && !(options->check && run->verdict.violations != 0));
    if (shows) {
        live_clear();
    }
    return result < 0 ? result : QRES_OK;
}

static void take(struct outcome *outcome, struct sim_run *run) {
    outcome->scenario = run->scenario;
    outcome->rows = run->rows;
    outcome->row_count = run->row_count;
    run->rows = NULL;
    outcome->verdict = run->verdict;
    outcome->bytes_without = run->scenario->faults.wrong_clocks == 0
                                 ? run->verdict.bytes_mean
                                 : run->bytes_without;
    outcome->events = sim_world_events(run->world);
    if (run->members != NULL) {
        sim_members_sizes(run->members, &outcome->sizes);
        sim_members_kinds(run->members, outcome->kinds);
    }
    outcome->first_costs =
        calloc(run->scenario->world.nodes, sizeof *outcome->first_costs);
    for (uint32_t i = 0; i < run->scenario->world.nodes; i++) {
        if (outcome->first_costs != NULL && run->scenario->swarm.learns != 0) {
            memcpy(outcome->first_costs[i], run->faces[i].first_costs,
                   sizeof outcome->first_costs[i]);
        }
    }
}

/* What the first honest node thinks; of several runs that of the last stays. */
static enum exit_code write_reputation(const struct sim_run *run,
                                       const char *path) {
    struct fault fault = {0};
    uint32_t host = 0;

    while (host + 1 < run->scenario->world.nodes &&
           sim_members_attacks(run->members, host)) {
        host++;
    }
    return reputation_write(sim_members_reputation(run->members, host), path,
                            &fault) == QRES_OK
               ? EXIT_CODE_DONE
               : say(EXIT_CODE_IO, "%s: %s", path, fault.reason);
}

enum exit_code outcome_make(struct outcome *outcome,
                            const struct sim_scenario *scenario,
                            const struct sim_options *options,
                            const struct outcome *before,
                            const struct sim_verdict *reference) {
    struct sim_crew crew;
    struct sim_run run;
    double begun = monotonic_s();
    enum exit_code code = EXIT_CODE_DONE;
    int result;

    if (options->reputation != NULL && scenario->swarm.judges == 0) {
        return say(
            EXIT_CODE_USAGE,
            "%s: --reputation requires a scenario with swarm.judges = yes",
            scenario->name);
    }
    if (options->view && scenario->committee.coefficients != 0) {
        return say(
            EXIT_CODE_USAGE,
            "--view does not support committee swarms; run without --view");
    }
    if (scenario->masks.group != 0) {
        return outcome_mask(outcome, scenario, options);
    }
    result = crew_open(&crew, options->threads);

    if (result == QRES_OK) {
        result = sim_run_open(&run, scenario, &crew);
        if (result == QRES_OK) {
            run.solo = before != NULL && before->scenario->world.nodes ==
                                             scenario->world.nodes
                           ? before->first_costs
                           : NULL;
            run.bytes_without = before != NULL ? before->bytes_without : 0;
            run.reference = reference;
            result = move_on(&run, &crew, options);
            sim_run_judge(&run);
            if (options->reputation != NULL) {
                code = write_reputation(&run, options->reputation);
            }
            take(outcome, &run);
            outcome->seconds = monotonic_s() - begun;
            sim_run_close(&run);
        }
        crew_close(&crew);
    }
    return result == QRES_OK ? code
           : result == QRES_E_STATE
               ? EXIT_CODE_LEFT
               : say(EXIT_CODE_FAULT, "%s: out of memory", scenario->name);
}

enum exit_code session_run(struct session *session) {
    enum exit_code code = EXIT_CODE_DONE;
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    while (session->count < session->scenarios.count &&
           code == EXIT_CODE_DONE &&
           !(session->options->check && session->violations != 0)) {
        struct outcome *outcome = &session->outcomes[session->count];
        uint32_t other = find_other(&session->scenarios, session->count);
        uint32_t reference =
            find_reference(&session->scenarios, session->count);

        code = outcome_make(
            outcome, &session->scenarios.runs[session->count], session->options,
            other != session->count ? &session->outcomes[other] : NULL,
            reference != session->count ? &session->outcomes[reference].verdict
                                        : NULL);
        if (code == EXIT_CODE_DONE) {
            session->count++;
            session->violations += outcome->verdict.violations;
            qres_blake3_push(&hash, outcome->verdict.digest, QRES_BLAKE3_SIZE);
            print_verdict(outcome, session->options);
        }
    }
    qres_blake3_pull(&hash, 0, session->digest, QRES_BLAKE3_SIZE);
    return code;
}
