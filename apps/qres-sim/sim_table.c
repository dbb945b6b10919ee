/*
 * sim_table.c: the commands and their options.
 *
 * Program: qres-sim.
 */
#include "sim_options.h"

#include <stdio.h>

#include "qres/base.h"

#define KNOWN_BY(command) (1u << SIM_COMMAND_##command)
#define FIELD(name)       offsetof(struct sim_options, name)
#define RUNNERS           (KNOWN_BY(RUN) | KNOWN_BY(BENCH))
#define ALL               ((1u << SIM_COMMAND_COUNT) - 1)

static const struct cli_command sim_commands[SIM_COMMAND_COUNT] = {
    [SIM_COMMAND_RUN] =
        {"run", "SCENARIO", "run a scenario and evaluate its checks",
         "SCENARIO is a name from `qres-sim list`, or a scenario file. The "
         "same scenario and seed give the same result on every machine and "
         "with any number of threads. Exits with status 1 if a check fails.",
         1, 1,
         "qres-sim run agree --only loss-0 --nodes 20\n"
         "# Change a scenario key and write an HTML report\n"
         "qres-sim run agree --only loss-0 -n 20 --set links.loss=30% --html "
         "run.html\n"},
    [SIM_COMMAND_REPLAY] =
        {"replay", "FILE",
         "replay a simulation report or the event log of a node",
         "FILE is a report from `qres-sim run --json`, or an event log from "
         "`qresd --record-events`. Exits with status 1 if the replay differs "
         "from FILE. For an event log, reports the first event that differs.",
         1, 1,
         "qres-sim run agree --only loss-0 --nodes 20 --json report.json\n"
         "qres-sim replay report.json\n"},
    [SIM_COMMAND_LIST] =
        {"list", "", "list the built-in scenarios",
         "Prints the name and purpose of each scenario. `qres-sim help "
         "scenario` lists the keys of a scenario file.",
         0, 1, "qres-sim list\n"},
    [SIM_COMMAND_SOAK] =
        {"soak", "",
         "run random scenarios, seeds and faults until a check fails",
         "Runs until the time is up or a check fails, and prints the command "
         "that reproduces each run. Exits with status 1 at the first failure.",
         0, 1, "qres-sim soak --minutes 5 --seed 42\n"},
    [SIM_COMMAND_ATTACK] = {"attack", "list",
                            "list the attacks of Byzantine nodes",
                            "Prints the name and a description of each attack. "
                            "A scenario selects one with the key attack.kind.",
                            1, 1, "qres-sim attack list\n"},
    [SIM_COMMAND_PROVE] =
        {"prove", "", "simulate norm proofs with Byzantine nodes",
         "In each round, every node updates the global model and proves that "
         "the norm of its update is within the bound. A quarter of the nodes "
         "cheat, in five different ways. Exits with status 1 if a false proof "
         "is accepted or an honest one is rejected.",
         0, 1, "qres-sim prove --nodes 4 --time 2\n"},
    [SIM_COMMAND_BENCH] =
        {"bench", "[SCENARIO]",
         "measure the speed and memory use of the simulator",
         "Reports events per second and peak memory for each swarm size, "
         "measured in separate processes. Uses the first run of SCENARIO "
         "(default: partition-heal).",
         0, 1, "qres-sim bench agree --nodes 20\n"},
    [SIM_COMMAND_HELP] =
        {"help", "[COMMAND|scenario|man|bash]",
         "show help for a command or for scenario files",
         "With scenario, lists the keys of a scenario file and their defaults. "
         "With man, prints the manual page in roff format. With bash, prints "
         "the bash completion script.",
         0, 1,
         "qres-sim help run\n"
         "qres-sim help scenario\n"},
};

sim_command_run *const sim_command_runs[SIM_COMMAND_COUNT] = {
    [SIM_COMMAND_RUN] = run_run,         [SIM_COMMAND_REPLAY] = run_replay,
    [SIM_COMMAND_LIST] = run_list,       [SIM_COMMAND_SOAK] = run_soak,
    [SIM_COMMAND_ATTACK] = run_attack,   [SIM_COMMAND_PROVE] = run_prove,
    [SIM_COMMAND_BENCH] = run_sim_bench, [SIM_COMMAND_HELP] = run_sim_help,
};

static const struct cli_option sim_option_table[] = {
    {"nodes", "N", NULL, "number of nodes (default: set by the scenario)",
     FIELD(nodes), KNOWN_BY(RUN), 'n', OPTION_TEXT},
    {"nodes", "N", NULL,
     "measure only this number of nodes (default: 100, 300, 1000 and 3000)",
     FIELD(nodes), KNOWN_BY(BENCH), 'n', OPTION_TEXT},
    {"nodes", "N", NULL, "number of nodes, from 2 to 64 (default: 12)",
     FIELD(nodes), KNOWN_BY(PROVE), 'n', OPTION_TEXT},
    {"seed", "N", NULL, "random seed (default: set by the scenario)",
     FIELD(seed), RUNNERS, 's', OPTION_TEXT},
    {"seed", "N", NULL, "random seed (default: 1)", FIELD(seed),
     KNOWN_BY(SOAK) | KNOWN_BY(PROVE), 's', OPTION_TEXT},
    {"time", "T", NULL,
     "simulated duration, such as '72 h' or '100 rounds' (default: set by the "
     "scenario)",
     FIELD(time), RUNNERS, 't', OPTION_TEXT},
    {"time", "T", NULL, "number of rounds, from 1 to 1000 (default: 6)",
     FIELD(time), KNOWN_BY(PROVE), 't', OPTION_TEXT},
    {"only", "RUN", NULL, "select one of the scenario's runs by name",
     FIELD(only), RUNNERS, 0, OPTION_TEXT},
    {"set", "KEY=VALUE", NULL,
     "override a scenario key, as in links.loss=30%; may be given up to 16 "
     "times",
     FIELD(changes), RUNNERS, 0, OPTION_CUSTOM},
    {"threads", "N", NULL, "number of threads (default: 1)", FIELD(threads),
     RUNNERS | KNOWN_BY(REPLAY) | KNOWN_BY(SOAK), 'j', OPTION_COUNT},
    {"threads", "N", NULL, "has no effect on this command", FIELD(threads),
     KNOWN_BY(LIST) | KNOWN_BY(ATTACK) | KNOWN_BY(PROVE), 'j', OPTION_COUNT},
    {"json", "FILE", NULL,
     "write a JSON report to FILE, or - for standard output", FIELD(json),
     KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"json", "FILE", NULL,
     "for an event log: write a JSON report to FILE, or - for standard output",
     FIELD(json), KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"csv", "FILE", NULL, "write one CSV row per round to FILE", FIELD(csv),
     KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"html", "FILE", NULL,
     "write a self-contained HTML report with plots to FILE", FIELD(html),
     KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"reputation", "FILE", NULL,
     "write the reputation table of an honest node to FILE as JSON; requires a "
     "scenario with swarm.judges=yes",
     FIELD(reputation), KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"events", "FROM-TO", NULL,
     "for an event log: print this range of events, then stop", FIELD(events),
     KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"break", "EVENT", NULL,
     "for an event log: stop in the attached debugger before this event number",
     FIELD(stop), KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"trust", NULL, NULL,
     "for an event log: load the memory snapshot with which a rotated log "
     "begins. This is unsafe unless you trust the source of the log",
     FIELD(trust), KNOWN_BY(REPLAY), 0, OPTION_FLAG},
    {"view", NULL, NULL, "show the swarm live; requires a terminal",
     FIELD(view), KNOWN_BY(RUN), 'v', OPTION_FLAG},
    {"check", NULL, NULL, "stop at the first failed check", FIELD(check),
     KNOWN_BY(RUN), 0, OPTION_FLAG},
    {"minutes", "N", NULL, "wall-clock duration in minutes (default: 10)",
     FIELD(minutes), KNOWN_BY(SOAK), 'm', OPTION_COUNT},
    {"force", NULL, NULL, "overwrite existing files", FIELD(force),
     KNOWN_BY(RUN) | KNOWN_BY(REPLAY), 'f', OPTION_FLAG},
    {"quiet", NULL, NULL, "print only failed checks and errors", FIELD(quiet),
     KNOWN_BY(RUN) | KNOWN_BY(REPLAY) | KNOWN_BY(SOAK) | KNOWN_BY(PROVE), 'q',
     OPTION_FLAG},
    {"quiet", NULL, NULL, "print only the names", FIELD(quiet), KNOWN_BY(LIST),
     'q', OPTION_FLAG},
    {"quiet", NULL, NULL, "has no effect on this command", FIELD(quiet),
     KNOWN_BY(ATTACK) | KNOWN_BY(BENCH), 'q', OPTION_FLAG},
    {"help", NULL, NULL, "show this help", FIELD(help), ALL, 'h', OPTION_FLAG},
};

static bool store_change(void *target, const struct cli_option *option,
                         const char *value, char message[CLI_MESSAGE_SIZE]) {
    struct sim_options *options = target;

    if (options->change_count == CHANGES_MAX) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "too many --%s options: at most %d are allowed",
                       option->name, CHANGES_MAX);
        return false;
    }
    options->changes[options->change_count++] = value;
    return true;
}

const struct cli_program sim_program = {
    .name = "qres-sim",
    .commands = sim_commands,
    .command_count = SIM_COMMAND_COUNT,
    .options = sim_option_table,
    .option_count = sizeof sim_option_table / sizeof sim_option_table[0],
    .store = store_change,
    .number_max = 1000000,
    .help_head = "Usage: qres-sim COMMAND [OPTION...] [ARGUMENT]\n"
                 "\n"
                 "Deterministic simulator for QRES swarms. Runs the production "
                 "node code with\n"
                 "packet loss, power failures and Byzantine nodes.\n",
    .help_tail =
        "Run `qres-sim COMMAND --help` for the options and examples of a "
        "command, and\n"
        "`qres-sim --version` for the version.\n"
        "\n"
        "Exit status: 0 success, 1 failed check, 2 usage error, 3 I/O error,\n"
        "4 malformed scenario or input, 5 out of memory or internal error.\n",
    .examples = "qres-sim list\n"
                "qres-sim run agree\n"
                "# Watch a simulation in the terminal\n"
                "qres-sim run storm-cure --view\n",
    .manual_head = ".TH QRES-SIM 1 2026-12-17 \"qres " QRES_VERSION_TEXT
                   "\" \"User Commands\"\n"
                   ".SH NAME\n"
                   "qres\\-sim \\- deterministic simulator for QRES swarms\n"
                   ".SH SYNOPSIS\n",
    .manual_description =
        ".B qres\\-sim\n"
        "runs the production node code of a swarm with a virtual clock, "
        "packet\n"
        "loss, power failures and Byzantine nodes, and evaluates the checks "
        "of\n"
        "a scenario.\n"
        "The same scenario and seed give the same result on every machine.\n",
    .manual_tail =
        ".SH EXIT STATUS\n"
        ".TP\n0\nSuccess.\n"
        ".TP\n1\nA check failed, or a replay differs.\n"
        ".TP\n2\nThe command line is invalid.\n"
        ".TP\n3\nA file cannot be read or written, or already exists.\n"
        ".TP\n4\nA scenario, report or event log is malformed.\n"
        ".TP\n5\nOut of memory, an internal error, or a feature that this "
        "build does\n"
        "not include.\n"
        ".SH SEE ALSO\n"
        ".BR qres (1),\n"
        ".BR qresd (8)\n",
    .operand_words = "qres-sim list --quiet",
};
