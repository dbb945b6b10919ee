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
        {"run", "SCENARIO", "run a scenario and judge it",
         "SCENARIO is a name that `qres-sim list` gives, or a file. The same "
         "scenario and seed are the same run on every machine, with any number "
         "of threads. The exit code is 1 if a check does not hold.",
         1, 1},
    [SIM_COMMAND_REPLAY] =
        {"replay", "FILE",
         "repeat the runs of a report, or the events of a node",
         "FILE is a report that `run --json` wrote, or the log of a node that "
         "`qresd --record-events` wrote. The exit code is 1 if anything is "
         "another now; of a log, the first event that differs is named.",
         1, 1},
    [SIM_COMMAND_LIST] = {"list", "", "name the scenarios",
                          "Each with its purpose. `qres-sim help scenario` "
                          "explains what can stand in one.",
                          0, 1},
    [SIM_COMMAND_SOAK] =
        {"soak", "", "draw scenarios, seeds and faults until one fails",
         "Stops at the first violation and prints the command that repeats "
         "it.",
         0, 1},
    [SIM_COMMAND_ATTACK] = {"attack", "list", "name the attacks",
                            "A scenario takes one with attack.kind.", 1, 1},
    [SIM_COMMAND_PROVE] =
        {"prove", "", "let members prove their steps, with liars among them",
         "Up to 64 nodes take steps from a common model, 12 in 6 rounds if "
         "nothing else is said, and prove that they are short. A quarter lies "
         "in five ways. The exit code is 1 if one is believed, or an honest "
         "one is not.",
         0, 1},
    [SIM_COMMAND_BENCH] =
        {"bench", "[SCENARIO]", "measure speed and memory by swarm size",
         "Events a second and peak memory, each size in a process of its own.",
         0, 1},
    [SIM_COMMAND_HELP] = {"help", "[COMMAND|scenario|man|bash]",
                          "explain a command or the keys of a scenario",
                          "man and bash print the manual page and the "
                          "completion.",
                          0, 1},
};

sim_command_run *const sim_command_runs[SIM_COMMAND_COUNT] = {
    [SIM_COMMAND_RUN] = run_run,         [SIM_COMMAND_REPLAY] = run_replay,
    [SIM_COMMAND_LIST] = run_list,       [SIM_COMMAND_SOAK] = run_soak,
    [SIM_COMMAND_ATTACK] = run_attack,   [SIM_COMMAND_PROVE] = run_prove,
    [SIM_COMMAND_BENCH] = run_sim_bench, [SIM_COMMAND_HELP] = run_sim_help,
};

static const struct cli_option sim_option_table[] = {
    {"nodes", "N", NULL, "members of the swarm", FIELD(nodes),
     RUNNERS | KNOWN_BY(PROVE), 'n', OPTION_TEXT},
    {"seed", "N", NULL, "of all chance", FIELD(seed),
     RUNNERS | KNOWN_BY(SOAK) | KNOWN_BY(PROVE), 's', OPTION_TEXT},
    {"time", "T", NULL, "how long: \"72 h\", \"100 rounds\"", FIELD(time),
     RUNNERS | KNOWN_BY(PROVE), 't', OPTION_TEXT},
    {"only", "RUN", NULL, "one run of a scenario that has several", FIELD(only),
     RUNNERS, 0, OPTION_TEXT},
    {"set", "KEY=VALUE", NULL, "any key of the scenario, as links.loss=30%",
     FIELD(changes), RUNNERS, 0, OPTION_CUSTOM},
    {"threads", "N", NULL, "default 1", FIELD(threads), ALL & ~KNOWN_BY(HELP),
     'j', OPTION_COUNT},
    {"json", "FILE", NULL, "write a report as JSON; - is standard output",
     FIELD(json), KNOWN_BY(RUN) | KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"csv", "FILE", NULL, "write a row for each round", FIELD(csv),
     KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"html", "FILE", NULL, "write a report with plots, one file", FIELD(html),
     KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"reputation", "FILE", NULL, "write whom an honest node trusts, as JSON",
     FIELD(reputation), KNOWN_BY(RUN), 0, OPTION_TEXT},
    {"events", "FROM-TO", NULL, "of a log: print these events, and end there",
     FIELD(events), KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"break", "EVENT", NULL, "of a log: stop a debugger before this event",
     FIELD(stop), KNOWN_BY(REPLAY), 0, OPTION_TEXT},
    {"trust", NULL, NULL,
     "of a log: take up a node's memory; only from people you "
     "trust",
     FIELD(trust), KNOWN_BY(REPLAY), 0, OPTION_FLAG},
    {"view", NULL, NULL, "watch the swarm in the terminal", FIELD(view),
     KNOWN_BY(RUN), 'v', OPTION_FLAG},
    {"check", NULL, NULL, "stop at the first violation", FIELD(check),
     KNOWN_BY(RUN), 0, OPTION_FLAG},
    {"minutes", "N", NULL, "of real time, default 10", FIELD(minutes),
     KNOWN_BY(SOAK), 'm', OPTION_COUNT},
    {"force", NULL, NULL, "replace files that exist", FIELD(force),
     KNOWN_BY(RUN) | KNOWN_BY(REPLAY), 'f', OPTION_FLAG},
    {"quiet", NULL, NULL, "say nothing but violations", FIELD(quiet),
     ALL & ~KNOWN_BY(HELP), 'q', OPTION_FLAG},
    {"help", NULL, NULL, "explain the command", FIELD(help), ALL, 'h',
     OPTION_FLAG},
};

static bool store_change(void *target, const struct cli_option *option,
                         const char *value, char message[CLI_MESSAGE_SIZE]) {
    struct sim_options *options = target;

    if (options->change_count == CHANGES_MAX) {
        (void)snprintf(message, CLI_MESSAGE_SIZE, "--%s: more than %d",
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
    .help_head = "Usage: qres-sim COMMAND [OPTION...]\n\n"
                 "Runs swarms of the shipped node in a world of lossy links, "
                 "failing power\nand attackers. One seed, one run.\n",
    .help_tail = "Begin with `qres-sim run agree`, or watch it: `qres-sim "
                 "run storm-cure --view`.\nExit codes: 0 done, 1 a check does "
                 "not hold, 2 usage, 3 input or output,\n4 malformed "
                 "scenario, 5 no memory.\n",
    .manual_head = ".TH QRES-SIM 1 2026-12-17 \"qres " QRES_VERSION_TEXT
                   "\" \"User Commands\"\n"
                   ".SH NAME\nqres\\-sim \\- run a swarm of QRES nodes in a "
                   "deterministic world\n.SH SYNOPSIS\n",
    .manual_description =
        "Runs the shipped node with a virtual clock, lossy links,\n"
        "failing power and attackers, and judges what came of it.\n"
        "The same scenario and seed are the same run everywhere.\n",
    .manual_tail = ".SH EXIT STATUS\n.TP\n0\nDone.\n"
                   ".TP\n1\nA check does not hold.\n"
                   ".TP\n2\nThe command line makes no sense.\n"
                   ".TP\n3\nA file cannot be read or written, or exists.\n"
                   ".TP\n4\nA scenario is malformed.\n"
                   ".TP\n5\nThere is not enough memory.\n",
    .operand_words = "qres-sim list --quiet",
};
