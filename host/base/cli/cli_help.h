/*
 * cli_help.h: prints help, manual page and completion to standard output.
 *
 * Module: base/cli.
 */
#ifndef QRES_CLI_HELP_H
#define QRES_CLI_HELP_H

#include "cli_parse.h"

/* Iterates over the commands, or else the options, by section. Start at {0}. */
struct cli_listing {
    size_t index;      /* out: of the command or option */
    const char *title; /* out: of the section that it opens; or NULL */
    size_t section;
    size_t rank; /* the lowest that the next entry of the section can have */
};

/* Returns false after the last entry. */
bool cli_listing_next(const struct cli_program *program,
                      struct cli_listing *listing);

/* Lists the commands, or the options of a program without commands. */
void cli_print_help(const struct cli_program *program);
void cli_print_command_help(const struct cli_program *program,
                            unsigned command);
void cli_print_manual(const struct cli_program *program);
/* A script for bash. */
void cli_print_completion(const struct cli_program *program);

/*
 * Implements `PROGRAM help [COMMAND|man|bash]`; `topic` may be NULL. Returns
 * false with a message in `line` if there is no such topic.
 */
bool cli_print_topic(struct cli_line *line, const char *topic);

#endif
