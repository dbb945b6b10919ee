/*
 * sim_options.c: the words of a command line to struct sim_options.
 *
 * Program: qres-sim.
 */
#include "sim_options.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base_cli.h"
#include "scenario.h"

enum exit_code say(enum exit_code code, const char *format, ...) {
    char text[1024];
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    /* A file may have anything in it: nothing of that commands a terminal. */
    for (char *at = text; *at != '\0'; at++) {
        *at = (unsigned char)*at < ' ' || *at == 127 ? '?' : *at;
    }
    (void)fprintf(stderr, "qres-sim: %s\n", text);
    return code;
}

static bool is_stdout(const char *path) {
    return path != NULL && strcmp(path, "-") == 0;
}

bool sim_options_talk(const struct sim_options *options) {
    return !options->quiet && !is_stdout(options->json) &&
           !is_stdout(options->csv) && !is_stdout(options->html);
}

enum exit_code sim_options_parse(struct sim_options *options,
                                 enum sim_command_id command, int word_count,
                                 const char **words) {
    struct cli_line line = {.program = &sim_program,
                            .command = command,
                            .words = words,
                            .word_count = (size_t)word_count};

    *options = (struct sim_options){.threads = 1, .minutes = 10};
    if (!cli_parse(&line, options)) {
        return say(EXIT_CODE_USAGE, "%s", line.message);
    }
    options->operand = line.operand_count != 0 ? words[0] : NULL;
    return EXIT_CODE_DONE;
}

enum exit_code run_sim_help(const struct sim_options *options) {
    struct cli_line line = {.program = &sim_program};
    const char *topic = options->operand != NULL ? options->operand : "";

    if (strcmp(topic, "scenario") == 0) {
        sim_scenario_explain();
    } else if (!cli_print_topic(&line, *topic != '\0' ? topic : NULL)) {
        return say(EXIT_CODE_USAGE, "%s", line.message);
    }
    return EXIT_CODE_DONE;
}
