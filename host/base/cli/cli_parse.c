/*
 * cli_parse.c: parses a command line according to a program's table.
 *
 * Module: base/cli.
 */
#include "base_cli_private.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base_platform.h"

struct cli_parser {
    struct cli_line *line;
    const struct cli_program
        *program; /* the line's, or its command's actions */
    void *target;
    size_t next; /* index of a word */
    bool is_final;
    bool has_help;
};

/* Appends to the message and returns false. */
static bool complain(struct cli_line *line, const char *format, ...)
    PRINTF_LIKE(2, 3);
static bool complain(struct cli_line *line, const char *format, ...) {
    size_t size = strlen(line->message);
    va_list arguments;

    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(line->message + size, sizeof line->message - size, format,
                    arguments);
    va_end(arguments);
    return false;
}

bool cli_find_command(struct cli_line *line, const char *name) {
    struct near_word meant = {.typed = name, .size = strlen(name)};

    line->message[0] = '\0';
    for (unsigned i = 0; i < line->program->command_count; i++) {
        if (strcmp(name, line->program->commands[i].name) == 0) {
            line->command = i;
            return true;
        }
        near_word_try(&meant, line->program->commands[i].name);
    }
    return complain(line, "unknown command \"%s\"%s", name, meant.hint);
}

/* ---- values ------------------------------------------------------------- */

static uint32_t number_max(const struct cli_program *program,
                           const struct cli_option *option) {
    if (option->choices != NULL) {
        return (uint32_t)strtoul(option->choices, NULL, 10);
    }
    return program->number_max != 0 ? program->number_max : UINT32_MAX;
}

static bool store_number(const struct cli_parser *parser,
                         const struct cli_option *option, const char *text,
                         uint32_t *field) {
    uint32_t min = option->kind == OPTION_COUNT;
    uint32_t max = number_max(parser->program, option);
    size_t digits = strspn(text, "0123456789");
    unsigned long long number = strtoull(text, NULL, 10); /* saturates */
    bool is_number = digits != 0 && text[digits] == '\0';

    if (!is_number || number < min || number > max) {
        (void)complain(parser->line,
                       "invalid --%s value '%.200s': expected an integer ",
                       option->name, text);
        return max == UINT32_MAX && (!is_number || number < min)
                   ? complain(parser->line, "of at least %" PRIu32, min)
                   : complain(parser->line, "from %" PRIu32 " to %" PRIu32, min,
                              max);
    }
    *field = (uint32_t)number;
    return true;
}

static bool store_choice(struct cli_line *line, const struct cli_option *option,
                         const char *text, uint32_t *field) {
    size_t size = strlen(text);
    const char *at;

    for (at = option->choices; *at != '\0'; at = cli_choice_next(at)) {
        if ((size_t)cli_choice_size(at) == size &&
            strncasecmp(at, text, size) == 0) {
            *field = (uint32_t)strtoul(at + size + 1, NULL, 10);
            return true;
        }
    }
    (void)complain(line, "invalid --%s value '%.200s': expected", option->name,
                   text);
    for (at = option->choices; *at != '\0'; at = cli_choice_next(at)) {
        const char *before = at == option->choices          ? ""
                             : *cli_choice_next(at) != '\0' ? ","
                                                            : " or";

        (void)complain(line, "%s %.*s", before, cli_choice_size(at), at);
    }
    return false;
}

/* `value` is the rest of the option's own word, or NULL. */
static bool store_option(struct cli_parser *parser,
                         const struct cli_option *option, const char *value) {
    struct cli_line *line = parser->line;
    void *field = (char *)parser->target + option->field;

    if (option->argument == NULL) {
        if (value != NULL) {
            return complain(
                line, "--%s does not accept a value, but '%.200s' was given",
                option->name, value);
        }
        *(bool *)field = true;
        parser->is_final = option->kind == OPTION_FINAL;
        parser->has_help |= strcmp(option->name, "help") == 0;
        return true;
    }
    if (value == NULL && parser->next == line->word_count) {
        return complain(line, "missing value: expected --%s %s", option->name,
                        option->argument);
    }
    value = value != NULL ? value : line->words[parser->next++];
    switch (option->kind) {
    case OPTION_TEXT:
        *(const char **)field = value;
        return true;
    case OPTION_CHOICE:
        return store_choice(line, option, value, field);
    case OPTION_CUSTOM:
        return parser->program->store(parser->target, option, value,
                                      line->message);
    default:
        return store_number(parser, option, value, field);
    }
}

/* ---- names -------------------------------------------------------------- */

static bool is_accepted(const struct cli_parser *parser,
                        const struct cli_option *option) {
    return parser->program != parser->line->program ||
           cli_accepts(parser->program, parser->line->command, option);
}

/* `word` includes its dashes. */
static bool reject_option(const struct cli_parser *parser, const char *word,
                          size_t size) {
    const struct cli_program *program = parser->program;
    struct cli_line *line = parser->line;
    struct near_word meant = {.typed = word, .size = size};

    for (const char *const *pair = line->program->removed;
         pair != NULL && *pair != NULL; pair += 2) {
        if (strncmp(pair[0], word, size) == 0 && pair[0][size] == '\0') {
            return complain(line, "option %s was removed; %s", pair[0],
                            pair[1]);
        }
    }
    for (size_t i = 0; i < cli_option_count(program); i++) {
        char name[64];

        if (is_accepted(parser, cli_option_at(program, i))) {
            (void)snprintf(name, sizeof name, "--%s",
                           cli_option_at(program, i)->name);
            near_word_try(&meant, name);
        }
    }
    if (program->command_count == 0) {
        return complain(line, "unknown option %.*s%s", (int)size, word,
                        meant.hint);
    }
    return complain(line, "unknown option %.*s for %s%s", (int)size, word,
                    line->program->commands[line->command].name, meant.hint);
}

static bool parse_long_option(struct cli_parser *parser, const char *word) {
    const struct cli_program *program = parser->program;
    const char *name = word + 2;
    size_t size = strcspn(name, "=");
    const char *value = name[size] == '=' ? name + size + 1 : NULL;

    for (size_t i = 0; i < cli_option_count(program); i++) {
        const struct cli_option *option = cli_option_at(program, i);

        if (is_accepted(parser, option) &&
            strncmp(option->name, name, size) == 0 &&
            option->name[size] == '\0') {
            return store_option(parser, option, value);
        }
    }
    return reject_option(parser, word, size + 2);
}

static const struct cli_option *find_letter(const struct cli_parser *parser,
                                            char letter) {
    for (size_t i = 0; i < cli_option_count(parser->program); i++) {
        const struct cli_option *option = cli_option_at(parser->program, i);

        if (option->letter == letter && is_accepted(parser, option)) {
            return option;
        }
    }
    return NULL;
}

static bool parse_letters(struct cli_parser *parser, const char *word) {
    for (const char *at = word + 1; *at != '\0' && !parser->is_final; at++) {
        const struct cli_option *option = find_letter(parser, *at);
        const char unknown[] = {'-', *at, '\0'};

        /* The whole word may be a long option that lacks a dash: -http. */
        if (option == NULL || (option->kind == OPTION_FINAL && at[1] != '\0')) {
            return at == word + 1
                       ? reject_option(parser, word, strcspn(word, "="))
                       : reject_option(parser, unknown, 2);
        }
        if (option->argument != NULL) {
            return store_option(parser, option, at[1] != '\0' ? at + 1 : NULL);
        }
        (void)store_option(parser, option, NULL);
    }
    return true;
}

/* ---- the line ----------------------------------------------------------- */

static bool check_operand_count(struct cli_line *line) {
    const struct cli_command *command;

    if (line->program->command_count == 0) {
        return line->operand_count == 0 ||
               complain(line, "unexpected argument '%s': expected an option",
                        line->words[0]);
    }
    command = &line->program->commands[line->command];
    if (line->operand_count < command->operand_min) {
        return complain(line, "missing argument: expected %s %s", command->name,
                        command->operands);
    }
    if (line->operand_count <= command->operand_max) {
        return true;
    }
    return complain(line, "unexpected argument '%.200s': %s accepts only %s",
                    line->words[command->operand_max], command->name,
                    command->operands[0] != '\0' ? command->operands
                                                 : "options");
}

bool cli_parse(struct cli_line *line, void *target) {
    const struct cli_program *actions =
        cli_actions(line->program, line->command);
    struct cli_parser parser = {.line = line,
                                .program =
                                    actions != NULL ? actions : line->program,
                                .target = target};
    bool has_only_operands = false;

    line->operand_count = 0;
    line->message[0] = '\0';
    while (parser.next < line->word_count && !parser.is_final) {
        const char *word = line->words[parser.next++];

        if (has_only_operands || word[0] != '-' || word[1] == '\0') {
            line->words[line->operand_count++] = word;
        } else if (strcmp(word, "--") == 0) {
            has_only_operands = true;
        } else if (word[1] == '-' ? !parse_long_option(&parser, word)
                                  : !parse_letters(&parser, word)) {
            return false;
        }
    }
    line->after_final =
        parser.next < line->word_count ? line->words[parser.next] : NULL;
    return parser.has_help || parser.is_final || check_operand_count(line);
}

bool cli_is_set(const struct cli_option *option, const void *target) {
    const void *field = (const char *)target + option->field;

    if (option->argument == NULL) {
        return *(const bool *)field;
    }
    return option->kind == OPTION_TEXT ? *(const char *const *)field != NULL
                                       : *(const uint32_t *)field != 0;
}

unsigned cli_commands_with(const struct cli_program *program, size_t index) {
    const char *name = cli_option_at(program, index)->name;
    unsigned commands = 0;

    for (size_t i = 0; i < cli_option_count(program); i++) {
        if (strcmp(cli_option_at(program, i)->name, name) == 0) {
            if (i < index) {
                return 0;
            }
            commands |= cli_option_at(program, i)->commands;
        }
    }
    return commands;
}
