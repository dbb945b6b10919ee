/*
 * scenario.c: reads a scenario from text.
 *
 * Simulator. The form is that of INI files: sections and `key = value`. Behind
 * the sections of the world, each [run NAME] says in which keys a run differs:
 * `links.loss = 30 %`.
 */
#include "scenario.h"

#include <ini.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/training.h"
#include "scenario_table.h"
#include "signer.h"
#include "releasing.h"
#include "stations.h"

#define PERIOD_US 5000000 /* the table's first entry */
#define KEYS_MAX  160

#define WRONG_BY_MAX_US (UINT64_C(18250) * 86400000000) /* 50 years */

struct reader {
    struct sim_scenarios *scenarios;
    const char *name;
    const char *period;           /* instead of what the file says, or NULL */
    int seeks_period;             /* 1: of all keys, only swarm.period */
    char problem[SIM_ERROR_SIZE]; /* the first one */
    uint8_t seen[KEYS_MAX];       /* keys of this run */
};

static const struct scenario_key *find(const char *section, size_t size,
                                       const char *name) {
    for (size_t i = 0; i < scenario_key_count; i++) {
        const struct scenario_key *key = &scenario_keys[i];

        if (strlen(key->section) == size &&
            memcmp(key->section, section, size) == 0 &&
            strcmp(key->name, name) == 0) {
            return key;
        }
    }
    return NULL;
}

/* By "section.key". */
static const struct scenario_key *find_whole(const char *key) {
    size_t section = strcspn(key, ".");

    return key[section] == '.' ? find(key, section, key + section + 1) : NULL;
}

int sim_scenario_set(struct sim_scenario *scenario, const char *key,
                     const char *value, char error[SIM_ERROR_SIZE]) {
    const struct scenario_key *found = find_whole(key);

    return found != NULL
               ? scenario_key_set(found, scenario, value, error)
               : scenario_fail(
                     error, "unknown key '%.80s'; see `qres-sim help scenario`",
                     key);
}

/* ---- lines -------------------------------------------------------------- */

/* What keeps inih from reading a line, or NULL. */
static const char *find_fault(const char *line, size_t size) {
    if (size == 0 || line[0] == ';' || line[0] == '#' || line[0] == '\r') {
        return NULL;
    }
    if (size > INI_MAX_LINE - 2) {
        return "line too long";
    }
    if (line[0] == '[') {
        return memchr(line, ']', size) != NULL
                   ? NULL
                   : "missing ']' after the section name";
    }
    return memchr(line, '=', size) != NULL ? NULL : "expected `key = value`";
}

/*
 * The text without blanks before its lines, which inih would take as parts of
 * the lines before; NULL, with `error` set, if it can't read one.
 */
static char *straighten(const char *name, const char *text, char *error) {
    char *straight = malloc(strlen(text) + 1);
    char *out = straight;

    if (straight == NULL) {
        (void)scenario_fail(error, "%s: out of memory", name);
        return NULL;
    }
    for (unsigned line = 1; *text != '\0'; line++) {
        const char *fault;
        size_t size;

        text += strspn(text, " \t");
        size = strcspn(text, "\n");
        fault = find_fault(text, size);
        if (fault != NULL) {
            (void)scenario_fail(error, "%s:%u: %s", name, line, fault);
            free(straight);
            return NULL;
        }
        size += text[size] == '\n';
        memcpy(out, text, size);
        out += size;
        text += size;
    }
    *out = '\0';
    return straight;
}

/* ---- keys --------------------------------------------------------------- */

static int begin_run(struct reader *reader, const char *name) {
    struct sim_scenarios *scenarios = reader->scenarios;
    struct sim_scenario *run = &scenarios->runs[scenarios->count];

    if (scenarios->count == SIM_RUNS_MAX) {
        return scenario_fail(reader->problem,
                             "[run %s]: too many runs; the maximum is %d", name,
                             SIM_RUNS_MAX - 1);
    }
    *run = scenarios->runs[0];
    if ((size_t)snprintf(run->name, sizeof run->name, "%s/%s", reader->name,
                         name) >= sizeof run->name) {
        return scenario_fail(reader->problem,
                             "[run %s]: the name is too long; shorten it",
                             name);
    }
    memset(reader->seen, 0, sizeof reader->seen);
    scenarios->count++;
    return QRES_OK;
}

static int take_value(struct reader *reader, const struct scenario_key *key,
                      const char *value) {
    struct sim_scenarios *scenarios = reader->scenarios;
    uint8_t *seen = &reader->seen[key - scenario_keys];

    if (*seen && !reader->seeks_period) {
        return scenario_fail(reader->problem, "duplicate key '%s.%s'",
                             key->section, key->name);
    }
    *seen = 1;
    return scenario_key_set(
        key, &scenarios->runs[scenarios->count - 1],
        key == scenario_keys && reader->period != NULL ? reader->period : value,
        reader->problem);
}

static int take_line(struct reader *reader, const char *section,
                     const char *name, const char *value) {
    struct sim_scenarios *scenarios = reader->scenarios;
    struct sim_scenario *last = &scenarios->runs[scenarios->count - 1];
    int is_run = strncmp(section, "run ", 4) == 0;
    const struct scenario_key *key =
        is_run ? find_whole(name) : find(section, strlen(section), name);

    if (is_run) {
        const char *slash = strrchr(last->name, '/');

        if ((slash == NULL || strcmp(slash + 1, section + 4) != 0) &&
            begin_run(reader, section + 4) != QRES_OK) {
            return QRES_E_DATA;
        }
    } else if (scenarios->count != 1) {
        return scenario_fail(
            reader->problem,
            "%s.%s: sections must come before the first [run NAME]", section,
            name);
    } else if (section[0] == '\0' && strcmp(name, "purpose") == 0) {
        (void)snprintf(last->purpose, sizeof last->purpose, "%s", value);
        return QRES_OK;
    }
    return key != NULL
               ? take_value(reader, key, value)
               : scenario_fail(
                     reader->problem,
                     "unknown key '%s%s%s'; see `qres-sim help scenario`",
                     is_run ? "" : section,
                     is_run || section[0] == '\0' ? "" : ".", name);
}

static int handle(void *context, const char *section, const char *name,
                  const char *value) {
    struct reader *reader = context;

    if (reader->seeks_period) {
        return strcmp(section, "swarm") != 0 || strcmp(name, "period") != 0 ||
               take_line(reader, section, name, value) == QRES_OK;
    }
    return reader->problem[0] != '\0' ||
           take_line(reader, section, name, value) == QRES_OK;
}

/* ---- whole ones --------------------------------------------------------- */

static int has_faults(const struct sim_scenario *scenario) {
    const struct sim_fault_part *faults = &scenario->faults;

    return faults->partitions > 1 || faults->sleep_us != 0 ||
           faults->crash_us != 0 || faults->write_cut != 0 ||
           scenario->committee.attackers != 0 ||
           scenario->committee.splits != 0 ||
           (scenario->attack.kind != 0 && scenario->attack.share != 0);
}

static const char *check_problem(const struct sim_scenario *scenario) {
    if (scenario->check.keeps != 0 && scenario->check.gain == 0) {
        return "check.keeps requires check.gain";
    }
    if (scenario->check.excluded != 0 && scenario->swarm.judges == 0) {
        return "check.excluded requires swarm.judges = yes or any";
    }
    if (scenario->check.merged_excess != 0 && scenario->check.merged == 0) {
        return "check.merged_excess requires check.merged";
    }
    if (scenario->check.words != 0 && scenario->swarm.judges == 0) {
        return "check.words requires swarm.judges = yes";
    }
    return NULL;
}

static const char *mask_problem(const struct sim_scenario *scenario) {
    const struct sim_swarm_part *swarm = &scenario->swarm;

    if (scenario->masks.group == 0) {
        return NULL;
    }
    if (!sim_signer_knows(SIM_SIGNATURES_ED25519)) {
        return "masks.group requires a build with libsodium";
    }
    return scenario->masks.group < 9 || swarm->dimension > 16 ||
                   swarm->norm == 0 || scenario->world.nodes > UINT16_MAX
               ? "masks.group must be at least 9, and requires swarm.dimension "
                 "up to 16, swarm.norm above 0 and world.nodes up to 65535"
               : NULL;
}

/* Returns 1 if a key that only gossip swarms implement is set. */
static int needs_gossip(const struct sim_scenario *scenario) {
    const struct sim_swarm_part *swarm = &scenario->swarm;
    const struct sim_check_part *check = &scenario->check;

    return (swarm->learns | swarm->judges | swarm->hourly |
            scenario->attack.kind | scenario->masks.group |
            scenario->privacy.epsilon | check->distrusted | check->regained |
            check->merged | check->merged_min | check->gain | check->drift |
            check->healed | check->sick | check->season | check->seasonless |
            check->burden) != 0;
}

static const char *committee_problem(const struct sim_scenario *scenario) {
    const struct sim_committee_part *committee = &scenario->committee;
    const struct sim_check_part *check = &scenario->check;
    uint32_t nodes = scenario->world.nodes;
    uint32_t seats = scenario->swarm.fleet != 0 ? scenario->swarm.fleet : nodes;

    if (committee->coefficients == 0) {
        return (committee->attackers | committee->splits | check->certified |
                check->included | check->bytes_step) != 0
                   ? "committee.attackers, committee.splits, check.certified, "
                     "check.included and check.bytes_step require "
                     "committee.coefficients"
                   : NULL;
    }
    if (!sim_signer_knows(SIM_SIGNATURES_ED25519)) {
        return "committee.coefficients requires a build with libsodium";
    }
    if (nodes > QRES_TRAINING_MEMBERS_MAX || seats > nodes) {
        return "a committee swarm requires world.nodes up to 256 and "
               "swarm.fleet up to world.nodes";
    }
    if (committee->faults == 0 &&
        (!committee->is_chained || scenario->swarm.rule != QRES_RULE_MEAN)) {
        return "committee.faults = 0 requires committee.chained = yes and "
               "swarm.aggregation = mean";
    }
    if (seats <= 3 * committee->faults || seats <= committee->attackers) {
        return "the number of seats (swarm.fleet or world.nodes) must exceed "
               "both 3 times committee.faults and committee.attackers";
    }
    if (scenario->swarm.datagram < QRES_TRAINING_DATAGRAM_MIN) {
        return "a committee swarm requires a swarm.datagram of at least 256";
    }
    return needs_gossip(scenario)
               ? "committee swarms do not support swarm.learns, swarm.judges, "
                 "swarm.hourly, attack.kind, masks.group, privacy.epsilon or "
                 "their checks; remove these keys"
               : NULL;
}

static const char *find_problem(const struct sim_scenario *scenario) {
    const struct sim_swarm_part *swarm = &scenario->swarm;
    const struct qres_swarm_policy policy = {.datagram =
                                                 (uint16_t)swarm->datagram};

    if (scenario->links.delay_us == 0 || scenario->sensors.interval_us == 0) {
        return "links.delay and sensors.interval must be above zero";
    }
    if (swarm->period_us < 1000000) {
        return "swarm.period must be at least 1 s";
    }
    if (swarm->ripening >= swarm->history) {
        return "swarm.ripening must be less than swarm.history";
    }
    if (swarm->freshness != 0 && swarm->rule == QRES_RULE_TRIMMED) {
        return "swarm.freshness requires swarm.aggregation = clipped or mean";
    }
    if (4 + 2 * QRES_SLOT_SIZE_MAX(swarm->dimension) >
        qres_policy_room(&policy)) {
        return "swarm.dimension is too large for swarm.datagram: a message "
               "must hold two model updates; lower swarm.dimension or raise "
               "swarm.datagram";
    }
    if (scenario->faults.awake_min > scenario->faults.awake_max) {
        return "faults.awake_min must not exceed faults.awake_max";
    }
    if (scenario->faults.wrong_clocks > scenario->world.nodes ||
        scenario->faults.wrong_by_us > WRONG_BY_MAX_US) {
        return "faults.wrong_clocks must not exceed world.nodes, and "
               "faults.wrong_by must not exceed 18250 days";
    }
    if (scenario->join.from_us > scenario->join.until_us) {
        return "join.from must not be later than join.until";
    }
    if (committee_problem(scenario) != NULL) {
        return committee_problem(scenario);
    }
    if (check_problem(scenario) != NULL) {
        return check_problem(scenario);
    }
    if (has_faults(scenario) &&
        scenario->faults.until_us <= scenario->faults.from_us) {
        return "faults and attacks require a faults.until that is later than "
               "faults.from";
    }
    if (releasing_problem(scenario) != NULL) {
        return releasing_problem(scenario);
    }
    if (station_problem(scenario) != NULL) {
        return station_problem(scenario);
    }
    if (mask_problem(scenario) != NULL) {
        return mask_problem(scenario);
    }
    return sim_signer_knows(swarm->signatures)
               ? NULL
               : "swarm.signatures must be 'modelled' in a build without "
                 "libsodium";
}

int sim_scenario_check(const struct sim_scenario *scenario,
                       char error[SIM_ERROR_SIZE]) {
    const char *problem = find_problem(scenario);

    return problem != NULL ? scenario_fail(error, "%s", problem)
                           : sim_deeds_check(scenario, error);
}

/* Sets all keys to what holds without them; times may be in rounds. */
static int begin(struct reader *reader, const char *text, char *error) {
    struct sim_scenario *base = &reader->scenarios->runs[0];

    memset(reader->scenarios, 0, sizeof *reader->scenarios);
    reader->scenarios->count = 1;
    base->swarm.period_us = PERIOD_US;
    reader->seeks_period = 1;
    (void)ini_parse_string(text, handle, reader);
    reader->seeks_period = 0;
    reader->problem[0] = '\0';
    memset(reader->seen, 0, sizeof reader->seen);
    if (reader->period != NULL &&
        scenario_key_set(scenario_keys, base, reader->period, error) !=
            QRES_OK) {
        return QRES_E_DATA;
    }
    for (size_t i = 1; i < scenario_key_count; i++) {
        if (scenario_key_set(&scenario_keys[i], base, scenario_keys[i].value,
                             error) != QRES_OK) {
            return QRES_E_DATA;
        }
    }
    (void)snprintf(base->name, sizeof base->name, "%s", reader->name);
    return QRES_OK;
}

static int read_lines(struct reader *reader, const char *text, char *error) {
    int line;

    if (begin(reader, text, error) != QRES_OK) {
        return QRES_E_DATA;
    }
    line = ini_parse_string(text, handle, reader);
    return line == 0 ? QRES_OK
                     : scenario_fail(error, "%s:%d: %.*s", reader->name, line,
                                     SIM_ERROR_SIZE - 60, reader->problem);
}

int sim_scenario_read(struct sim_scenarios *scenarios, const char *name,
                      const char *text, const char *period,
                      char error[SIM_ERROR_SIZE]) {
    struct reader reader = {scenarios, name, period, 0, "", {0}};
    char *straight = straighten(name, text, error);
    int result;

    if (straight == NULL) {
        return QRES_E_DATA;
    }
    result = read_lines(&reader, straight, error);
    free(straight);
    /* With runs of its own, what they have in common is none. */
    if (result == QRES_OK && scenarios->count > 1) {
        scenarios->count--;
        memmove(&scenarios->runs[0], &scenarios->runs[1],
                scenarios->count * sizeof scenarios->runs[0]);
    }
    for (uint32_t i = 0; i < scenarios->count && result == QRES_OK; i++) {
        const struct sim_scenario *run = &scenarios->runs[i];
        const char *problem = find_problem(run);
        char lack[SIM_ERROR_SIZE];

        if (problem == NULL && sim_deeds_check(run, lack) != QRES_OK) {
            problem = lack;
        }
        if (problem != NULL) {
            result = scenario_fail(error, "%s: %s", run->name, problem);
        }
    }
    return result;
}

void sim_scenario_explain(void) {
    const char *section = "";

    (void)printf("A scenario is an INI file with the sections and keys below, "
                 "shown with their\n"
                 "defaults. A semicolon at the start of a line or after a "
                 "space begins a comment.\n"
                 "Times need a unit (us, ms, s, min, h, days or rounds) and "
                 "percentages need %%.\n"
                 "Each [run NAME] section at the end of the file defines a run "
                 "that overrides\n"
                 "some keys, such as `links.loss = 30 %%`. In [check], a limit "
                 "of 0 turns the\n"
                 "check off, except for `blamed`.\n");
    for (size_t i = 0; i < scenario_key_count; i++) {
        const struct scenario_key *key = &scenario_keys[i];

        if (strcmp(section, key->section) != 0) {
            section = key->section;
            (void)printf("\n[%s]\n", section);
        }
        (void)printf("%-11s = %-9s  %s%s%s%s\n", key->name, key->value,
                     key->help, key->choices != NULL ? " (" : "",
                     key->choices != NULL ? key->choices : "",
                     key->choices != NULL ? ")" : "");
    }
    sim_deeds_explain();
}
