/*
 * qres_sim.c: the command qres-sim: runs swarms in a deterministic world.
 *
 * Program: qres-sim.
 */
#include <stdio.h>
#include <string.h>

#include "base_cli.h"
#include "base_platform.h"
#include "qres/base.h"
#include "sim_options.h"

/* What was printed but not written, as on a full disk, is an error too. */
static int close_output(enum exit_code code) {
    if (fflush(stdout) != 0 || ferror(stdout) != 0) {
        return (int)say(EXIT_CODE_IO, "cannot write to standard output");
    }
    return (int)code;
}

int main(int argc, const char **argv) {
    struct cli_line line = {.program = &sim_program};
    struct sim_options options;
    enum exit_code code;

    platform_block_streams();
    if (argc < 2) {
        cli_print_help(&sim_program);
        return (int)EXIT_CODE_USAGE;
    }
    if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0) {
        cli_print_help(&sim_program);
        return close_output(EXIT_CODE_DONE);
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0) {
        (void)printf("qres-sim %s\n", QRES_VERSION_TEXT);
        return close_output(EXIT_CODE_DONE);
    }
    if (!cli_find_command(&line, argv[1])) {
        return (int)say(EXIT_CODE_USAGE, "%s", line.message);
    }
    code = sim_options_parse(&options, (enum sim_command_id)line.command,
                             argc - 2, argv + 2);
    if (code == EXIT_CODE_DONE && options.help) {
        cli_print_command_help(&sim_program, line.command);
    } else if (code == EXIT_CODE_DONE) {
        code = sim_command_runs[line.command](&options);
    }
    return close_output(code);
}
