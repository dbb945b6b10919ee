/*
 * cli_manual.c: generates a manual page in roff from a program's table.
 *
 * Module: base/cli.
 */
#include <stdio.h>

#include "cli_help.h"

#define ROFF_WIDTH 70

/* Wraps the text, and escapes hyphens, backslashes and a leading dot. */
static void print_roff(const char *text) {
    size_t column = 0;

    while (*text != '\0') {
        size_t word = strcspn(text, " ");

        if (column != 0) {
            bool breaks = column + 1 + word > ROFF_WIDTH;

            (void)putchar(breaks ? '\n' : ' ');
            column = breaks ? 0 : column + 1;
        }
        if (column == 0 && (*text == '.' || *text == '\'')) {
            (void)fputs("\\&", stdout);
        }
        column += word;
        for (; word != 0; word--, text++) {
            if (*text == '-' || *text == '\\') {
                (void)putchar('\\');
                column++;
            }
            (void)putchar(*text == '\\' ? 'e' : *text);
        }
        text += strspn(text, " ");
    }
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
    print_roff(option->help);
    (void)fputs(".\n", stdout);
}

static void print_roff_command(const struct cli_program *program, unsigned id) {
    const struct cli_command *command = &program->commands[id];

    (void)fputs(".SS ", stdout);
    print_roff(program->name);
    (void)printf(" %s \\fR[\\fIoption\\fR...] \\fI%s\\fR\n", command->name,
                 command->operands);
    (void)putchar(command->purpose[0] - 'a' + 'A');
    print_roff(command->purpose + 1);
    (void)fputs(".\n", stdout);
    print_roff(command->text);
    (void)putchar('\n');
    for (size_t i = 0; i < program->option_count; i++) {
        const struct cli_option *option = &program->options[i];

        if (cli_accepts(program, id, option) &&
            strcmp(option->name, "help") != 0) {
            print_roff_option(option);
        }
    }
}

void cli_print_manual(const struct cli_program *program) {
    (void)fputs(program->manual_head, stdout);
    for (unsigned i = 0; i < program->command_count; i++) {
        (void)fputs(i != 0 ? ".br\n\\fB" : "\\fB", stdout);
        print_roff(program->name);
        (void)printf(" %s\\fR [\\fIoption\\fR...] \\fI%s\\fR\n",
                     program->commands[i].name, program->commands[i].operands);
    }
    (void)printf(".SH DESCRIPTION\n%s.SH %s\n", program->manual_description,
                 program->command_count != 0 ? "COMMANDS" : "OPTIONS");
    for (unsigned i = 0; i < program->command_count; i++) {
        print_roff_command(program, i);
    }
    for (size_t i = 0; program->command_count == 0 && i < program->option_count;
         i++) {
        print_roff_option(&program->options[i]);
    }
    (void)fputs(program->manual_tail, stdout);
}
