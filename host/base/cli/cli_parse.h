/*
 * cli_parse.h: parses a command line according to a program's table.
 *
 * Module: base/cli. Accepts `--name value`, `--name=value`, `-n value`,
 * `-nvalue`, grouped letters such as `-qf`, and `--` before operands.
 */
#ifndef QRES_CLI_PARSE_H
#define QRES_CLI_PARSE_H

#include "cli_table.h"

struct cli_line {
    const struct cli_program *program;
    unsigned command; /* index; 0 in a program without commands */
    const char *
        *words; /* after the command's name; operands move to the front */
    size_t word_count;
    size_t operand_count;           /* out */
    char message[CLI_MESSAGE_SIZE]; /* out: the usage error */
};

/* Sets `command`. Returns false with a message that suggests a correction. */
bool cli_find_command(struct cli_line *line, const char *name);

/*
 * Stores the options in `target`, in the order given; other fields keep their
 * values. Texts point into `words`. Returns false with a message at the first
 * error. The number of operands is not checked if help was requested.
 */
bool cli_parse(struct cli_line *line, void *target);

#endif
