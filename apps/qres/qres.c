/*
 * qres.c: the command qres: compresses telemetry and gives it back.
 *
 * Program: qres.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "base_platform.h"
#include "full_command.h"
#include "options.h"
#include "wall_clock.h"
#include "wildcards.h"
#include "output_guard.h"
#ifndef QRES_PORTABLE_ONLY
#include "base_os.h"
#endif

#ifdef QRES_PORTABLE_ONLY
#define OMITTED_TEXT "this command requires Linux or macOS"
#else
#define OMITTED_TEXT                                                           \
    "this qres has only the file tools; on Linux, install the manylinux_2_34 " \
    "wheel (64-bit x86 or ARM, glibc 2.34 or later) or the Debian packages "   \
    "(also 32-bit ARM); or build again with QRES_FILE_TOOLS_ONLY=OFF"
#endif

static bool is_one_of(const char *word, const char *a, const char *b) {
    return strcmp(word, a) == 0 || strcmp(word, b) == 0;
}

/* What was printed but not written, as on a full disk, is an error too. */
static enum exit_code close_output(enum exit_code code) {
    struct fault fault = {0};

    say_flush();
    if (platform_flush_stdout()) {
        return code;
    }
    (void)fault_system(&fault, "cannot write");
    return fault_say(&fault, "standard output");
}

static void print_command_help(const struct options *options,
                               enum command_id command) {
    struct cli_line action = {.program = qres_program.actions[command]};

    if (action.program != NULL && options->operand_count != 0 &&
        cli_find_command(&action, options->operands[0])) {
        cli_print_command_help(action.program, action.command);
    } else {
        cli_print_command_help(&qres_program, command);
    }
}

static enum exit_code run_command(const char *program, enum command_id command,
                                  size_t word_count, const char **words) {
    struct string_array paths = {0};
    struct options options;
    enum exit_code code;

    if (command_runs[command] == NULL &&
        (word_count == 0 ||
         !is_one_of(words[word_count - 1], "--help", "-h"))) {
        say("%s: " OMITTED_TEXT, command_table[command].name);
        return EXIT_CODE_INTERNAL;
    }
    code = options_parse(&options, command, word_count, words);
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    if (options.help || command_runs[command] == NULL) {
        print_command_help(&options, command);
        return EXIT_CODE_DONE;
    }
    options.program = program;
    code = wildcards_expand(&options, command, &paths);
    if (code == EXIT_CODE_DONE) {
        code = output_guard_command(&options, command);
    }
    if (code == EXIT_CODE_DONE) {
        code = command_runs[command](&options);
    }
    string_array_free(&paths);
    return code;
}

int main(int argc, const char **argv) {
    struct cli_line line = {.program = &qres_program};

    platform_program_start(&argc, &argv);
    if (!wall_clock_set(platform_getenv(WALL_CLOCK_NAME))) {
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
#ifndef QRES_PORTABLE_ONLY
    if (command_runs[line.command] == NULL) {
        full_command_run(argv);
    }
    if (line.command == COMMAND_COMPRESS ||
        line.command == COMMAND_DECOMPRESS) {
        heap_use_huge_pages();
    }
#endif
    return (int)close_output(run_command(argv[0], (enum command_id)line.command,
                                         (size_t)argc - 2, argv + 2));
}
