/*
 * cli_manual.c: generates a manual page in roff from a program's table.
 *
 * Module: base/cli.
 */
#include <ctype.h>
#include <stdio.h>

#include "base_cli_private.h"

#define ROFF_WIDTH 68

/* Escapes the characters that roff would interpret or typeset differently. */
static size_t print_escaped(const char *text, size_t size) {
    size_t printed = 0;

    for (size_t i = 0; i < size; i++) {
        const char plain[] = {text[i], '\0'};
        const char *escaped = text[i] == '-'    ? "\\-"
                              : text[i] == '\\' ? "\\e"
                              : text[i] == '\'' ? "\\(aq"
                              : text[i] == '`'  ? "\\(ga"
                                                : plain;

        (void)fputs(escaped, stdout);
        printed += strlen(escaped);
    }
    return printed;
}

/* Wraps and escapes the first line of the text. */
static void print_roff(const char *text) {
    size_t column = 0;

    while (*text != '\0' && *text != '\n') {
        size_t word = strcspn(text, " \n");

        if (column != 0) {
            bool breaks = column + 1 + word > ROFF_WIDTH;

            (void)putchar(breaks ? '\n' : ' ');
            column = breaks ? 0 : column + 1;
        }
        if (column == 0 && *text == '.') {
            (void)fputs("\\&", stdout);
        }
        column += print_escaped(text, word);
        text += word;
        text += strspn(text, " ");
    }
}

/* Prints a phrase as a sentence. */
static void print_roff_sentence(const char *phrase) {
    if ((islower)((unsigned char)*phrase)) {
        (void)putchar((toupper)((unsigned char)*phrase++));
    }
    print_roff(phrase);
    (void)fputs(".\n", stdout);
}

static void print_roff_description(const char *text) {
    for (const char *at = text; *at != '\0'; at = cli_line_next(at)) {
        int term = cli_term_size(at);

        if (term != 0) {
            (void)fputs(".TP\n.B ", stdout);
            (void)print_escaped(at, (size_t)term);
            (void)putchar('\n');
            print_roff_sentence(at + term + 1);
        } else {
            (void)fputs(".PP\n", stdout);
            print_roff(at);
            (void)putchar('\n');
        }
    }
}

static void print_roff_examples(const char *examples) {
    (void)fputs(".EX\n", stdout);
    for (const char *at = examples; *at != '\0'; at = cli_line_next(at)) {
        (void)print_escaped(at, strcspn(at, "\n"));
        (void)putchar('\n');
    }
    (void)fputs(".EE\n", stdout);
}

/* Prints "COMMAND [option...] OPERANDS" and ends the line. */
static void print_roff_usage(const struct cli_program *program,
                             const struct cli_command *command) {
    print_roff(program->name);
    (void)printf(" %s\\fR [\\fIoption\\fR...]", command->name);
    if (command->operands[0] != '\0') {
        (void)printf(" \\fI%s\\fR", command->operands);
    }
    (void)putchar('\n');
}

static void print_roff_option(const struct cli_option *option) {
    (void)printf(".TP\n");
    if (option->letter != 0) {
        (void)printf("\\fB\\-%c\\fR, ", option->letter);
    }
    (void)fputs("\\fB\\-\\-", stdout);
    print_roff(option->name);
    (void)fputs("\\fR", stdout);
    if (option->argument != NULL) {
        (void)printf(" \\fI%s\\fR", option->argument);
    }
    (void)putchar('\n');
    print_roff_sentence(option->help);
}

static void print_roff_command(const struct cli_program *program, unsigned id) {
    const struct cli_command *command = &program->commands[id];

    (void)fputs(".SS ", stdout);
    print_roff_usage(program, command);
    print_roff_sentence(command->purpose);
    print_roff_description(command->text);
    for (size_t i = 0; i < cli_option_count(program); i++) {
        const struct cli_option *option = cli_option_at(program, i);

        if (cli_accepts(program, id, option) &&
            strcmp(option->name, "help") != 0) {
            print_roff_option(option);
        }
    }
    (void)fputs(".PP\nExamples:\n.PP\n", stdout);
    print_roff_examples(command->examples);
}

static void print_roff_actions(const struct cli_program *actions) {
    for (unsigned i = 0; actions != NULL && i < actions->command_count; i++) {
        print_roff_command(actions, i);
    }
}

static void print_roff_heading(const char *title) {
    (void)fputs(".SH COMMANDS: ", stdout);
    for (const char *at = title; *at != '\0'; at++) {
        (void)putchar((toupper)((unsigned char)*at));
    }
    (void)putchar('\n');
}

void cli_print_manual(const struct cli_program *program) {
    bool has_commands = program->command_count != 0;
    const char *separator = "";

    (void)fputs(program->manual_head, stdout);
    for (struct cli_listing at = {0};
         has_commands && cli_listing_next(program, &at);) {
        (void)printf("%s\\fB", separator);
        print_roff_usage(program, &program->commands[at.index]);
        separator = ".br\n";
    }
    (void)printf(".SH DESCRIPTION\n%s", program->manual_description);
    if (!has_commands || program->sections == NULL) {
        (void)puts(has_commands ? ".SH COMMANDS" : ".SH OPTIONS");
    }
    for (struct cli_listing at = {0}; cli_listing_next(program, &at);) {
        if (at.title != NULL && has_commands) {
            print_roff_heading(at.title);
        } else if (at.title != NULL) {
            (void)printf(".SS %s\n", at.title);
        }
        if (has_commands) {
            print_roff_command(program, (unsigned)at.index);
            print_roff_actions(cli_actions(program, (unsigned)at.index));
        } else {
            print_roff_option(cli_option_at(program, at.index));
        }
    }
    (void)fputs(".SH EXAMPLES\n", stdout);
    print_roff_examples(program->examples);
    (void)fputs(program->manual_tail, stdout);
}
