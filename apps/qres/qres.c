/*
 * qres.c: the command qres: compresses telemetry and gives it back.
 *
 * Program: qres.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli_help.h"
#include "options.h"
#include "platform_program.h"
#include "wall_clock.h"

static bool is_one_of(const char *word, const char *a, const char *b) {
    return strcmp(word, a) == 0 || strcmp(word, b) == 0;
}

/* What was printed but not written, as on a full disk, is an error too. */
static enum exit_code close_output(enum exit_code code) {
    struct fault fault = {0};

    if (fflush(stdout) == 0 && ferror(stdout) == 0) {
        return code;
    }
    (void)fault_system(&fault, "cannot write");
    return fault_say(&fault, "standard output");
}

/*
 * A standard stream that the caller closed would lend its number to the next
 * file, and messages would go into that. In its place comes one that cannot
 * be used.
 */
static void hold_streams(void) {
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) == -1) {
            (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
}

int main(int argc, const char **argv) {
    struct cli_line line = {.program = &qres_program};
    struct options options;
    enum exit_code code;

    hold_streams();
    platform_block_streams();
    /* Where a file may not grow, a write fails and can be cleaned up after. */
    (void)signal(SIGXFSZ, SIG_IGN);
    if (!wall_clock_set(getenv(WALL_CLOCK_NAME))) {
        return (int)say_usage(NULL, WALL_CLOCK_WANTED);
    }
    if (argc < 2) {
        return (int)say_usage(NULL, "missing command");
    }
    if (is_one_of(argv[1], "--help", "-h")) {
        cli_print_help(&qres_program);
        return (int)close_output(EXIT_CODE_DONE);
    }
    if (is_one_of(argv[1], "--version", "-V")) {
        (void)printf("qres %s\n", QRES_VERSION_TEXT);
        return (int)close_output(EXIT_CODE_DONE);
    }
    if (!cli_find_command(&line, argv[1])) {
        return (int)say_usage(NULL, "%s", line.message);
    }
    code = options_parse(&options, (enum command_id)line.command,
                         (size_t)argc - 2, argv + 2);
    if (code == EXIT_CODE_DONE && options.help) {
        cli_print_command_help(&qres_program, line.command);
    } else if (code == EXIT_CODE_DONE) {
        code = command_runs[line.command](&options);
    }
    return (int)close_output(code);
}
