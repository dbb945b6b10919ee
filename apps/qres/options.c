/*
 * options.c: the words of a command line to struct options.
 *
 * Program: qres.
 */
#include "options.h"

#include "qres/codec.h"
#include "qres/file.h"

#include "base_cli.h"

#define LEVEL_NOT_GIVEN UINT32_MAX

/*
 * New files get pipeline pages, unless they use a prior, which only the range
 * coder supports.
 */
static uint32_t default_level(const struct options *options,
                              enum command_id command) {
    return (command == COMMAND_COMPRESS || command == COMMAND_BENCH) &&
                   options->prior == NULL
               ? QRES_LEVEL_STANDARD
               : QRES_LEVEL_DEFAULT;
}

enum exit_code options_parse(struct options *options, enum command_id command,
                             size_t word_count, const char **words) {
    struct cli_line line = {.program = &qres_program,
                            .command = command,
                            .words = words,
                            .word_count = word_count};

    *options = (struct options){.level = LEVEL_NOT_GIVEN,
                                .uplink = {.payload = 51,
                                           .wait = OPTION_NOT_GIVEN,
                                           .region = OPTION_NOT_GIVEN,
                                           .parity = OPTION_NOT_GIVEN,
                                           .pace = OPTION_NOT_GIVEN}};
    if (!cli_parse(&line, options)) {
        return say_usage(qres_program.commands[command].name, "%s",
                         line.message);
    }
    options->operands = words;
    options->operand_count = line.operand_count;
    options->hints = (struct qres_text_hints){.header = options->header,
                                              .skip = options->skip,
                                              .encoding = options->encoding};
    if (options->column_types[0] != '\0') {
        options->hints.column_types = options->column_types;
    }
    options->join = options->join || options->add_columns;
    options->has_level = options->level != LEVEL_NOT_GIVEN;
    if (!options->has_level) {
        options->level = default_level(options, command);
    }
    return EXIT_CODE_DONE;
}

enum exit_code run_help(const struct options *options) {
    struct cli_line line = {.program = &qres_program};
    const char *topic =
        options->operand_count != 0 ? options->operands[0] : NULL;

    return cli_print_topic(&line, topic) ? EXIT_CODE_DONE
                                         : say_usage(NULL, "%s", line.message);
}
