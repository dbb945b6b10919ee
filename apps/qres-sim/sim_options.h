/*
 * sim_options.h: the one table of commands and options.
 *
 * Program: qres-sim. Parser, --help, man page and shell completion read it.
 */
#ifndef QRES_SIM_OPTIONS_H
#define QRES_SIM_OPTIONS_H

#include "base_cli.h"

enum exit_code {
    EXIT_CODE_DONE = 0,
    EXIT_CODE_NO = 1,    /* a check does not hold */
    EXIT_CODE_USAGE = 2, /* the command line makes no sense */
    EXIT_CODE_IO = 3,    /* a file cannot be read or written */
    EXIT_CODE_DATA = 4,  /* a scenario or report is malformed */
    EXIT_CODE_FAULT = 5, /* no memory */
    EXIT_CODE_LEFT = 6   /* never seen outside: a view was left early */
};

#define CHANGES_MAX 16

/* What the command line said. */
struct sim_options {
    const char *operand; /* NULL: none */
    const char *only;
    const char *nodes; /* as changes of the scenario, see sim_choose() */
    const char *seed;
    const char *time;
    const char *json;
    const char *csv;
    const char *html;
    const char *changes[CHANGES_MAX]; /* KEY=VALUE */
    uint32_t change_count;
    uint32_t threads;
    uint32_t minutes;
    bool view;
    bool check;
    bool quiet;
    bool force;
    bool help;
    const char *reputation;
    const char *events; /* of a log: "FROM-TO" */
    const char *stop;   /* before this one */
    bool trust;         /* it may have a node's memory */
};

enum sim_command_id {
    SIM_COMMAND_RUN,
    SIM_COMMAND_REPLAY,
    SIM_COMMAND_LIST,
    SIM_COMMAND_SOAK,
    SIM_COMMAND_ATTACK,
    SIM_COMMAND_PROVE,
    SIM_COMMAND_BENCH,
    SIM_COMMAND_HELP,
    SIM_COMMAND_COUNT
};

typedef enum exit_code sim_command_run(const struct sim_options *options);

extern const struct cli_program sim_program;
extern sim_command_run *const sim_command_runs[SIM_COMMAND_COUNT];

/* Reads the words behind the command's name. */
enum exit_code sim_options_parse(struct sim_options *options,
                                 enum sim_command_id command, int word_count,
                                 const char **words);

/* Whether standard output is for people, and no report goes there. */
bool sim_options_talk(const struct sim_options *options);

/* Says what is wrong on standard error; returns `code`. */
__attribute__((format(printf, 2, 3))) enum exit_code
say(enum exit_code code, const char *format, ...);

enum exit_code run_run(const struct sim_options *options);
enum exit_code run_replay(const struct sim_options *options);
/* Of a daemon's log of events, whose bytes were read. */
enum exit_code replay_events(const struct sim_options *options,
                             const uint8_t *bytes, size_t size);
enum exit_code run_list(const struct sim_options *options);
enum exit_code run_soak(const struct sim_options *options);
enum exit_code run_attack(const struct sim_options *options);
enum exit_code run_prove(const struct sim_options *options);
enum exit_code run_sim_bench(const struct sim_options *options);
enum exit_code run_sim_help(const struct sim_options *options);

#endif
