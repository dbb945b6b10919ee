/*
 * cli_help.c: generates --help from a program's table.
 *
 * Module: base/cli.
 */
#include "cli_help.h"

#include <stdio.h>

#define HELP_WIDTH     79
#define DEFAULT_LABEL  "(default: "
#define HELP_HEAD_SIZE 80 /* bytes for "-o, --output OUT" */

/* Wraps one line of text; the cursor is at `indent`, where each line starts. */
static void print_wrapped(const char *text, size_t indent) {
    size_t column = indent;

    while (*text != '\0' && *text != '\n') {
        /* "(default:" stays on the same line as its value. */
        size_t word = strncmp(text, DEFAULT_LABEL, strlen(DEFAULT_LABEL)) == 0
                          ? strlen(DEFAULT_LABEL)
                          : 0;

        word += strcspn(text + word, " \n");
        if (column > indent && column + 1 + word > HELP_WIDTH) {
            (void)printf("\n%*s", (int)indent, "");
            column = indent;
        } else if (column > indent) {
            (void)putchar(' ');
            column++;
        }
        (void)printf("%.*s", (int)word, text);
        column += word;
        text += word;
        text += strspn(text, " ");
    }
    (void)putchar('\n');
}

static void print_description(const char *text) {
    bool is_in_list = false;
    int width = 0;

    for (const char *at = text; *at != '\0'; at = cli_line_next(at)) {
        width = cli_term_size(at) > width ? cli_term_size(at) : width;
    }
    for (const char *at = text; *at != '\0'; at = cli_line_next(at)) {
        int term = cli_term_size(at);

        if (term == 0 || !is_in_list) {
            (void)putchar('\n');
        }
        is_in_list = term != 0;
        if (is_in_list) {
            (void)printf("  %-*.*s  ", width, term, at);
            print_wrapped(at + term + 1, (size_t)width + 4);
        } else {
            print_wrapped(at, 0);
        }
    }
}

/* Writes "-o, --output OUT" and returns its length. */
static int write_head(const struct cli_option *option, bool has_letters,
                      char head[HELP_HEAD_SIZE]) {
    const char letter[] = {'-', option->letter, ',', ' ', '\0'};
    const char *blank = has_letters ? "    " : "";

    return snprintf(head, HELP_HEAD_SIZE, "%s--%s%s%s",
                    option->letter != 0 ? letter : blank, option->name,
                    option->argument != NULL ? " " : "",
                    option->argument != NULL ? option->argument : "");
}

static void print_option_list(const struct cli_program *program,
                              unsigned command) {
    char head[HELP_HEAD_SIZE];
    bool has_letters = false;
    int width = 0;

    for (size_t i = 0; i < cli_option_count(program); i++) {
        has_letters |= cli_option_at(program, i)->letter != 0;
    }
    for (size_t i = 0; i < cli_option_count(program); i++) {
        int size = write_head(cli_option_at(program, i), has_letters, head);

        if (size > width &&
            cli_accepts(program, command, cli_option_at(program, i))) {
            width = size;
        }
    }
    (void)printf("\nOptions:\n");
    for (size_t i = 0; i < cli_option_count(program); i++) {
        if (cli_accepts(program, command, cli_option_at(program, i))) {
            (void)write_head(cli_option_at(program, i), has_letters, head);
            (void)printf("  %-*s  ", width, head);
            print_wrapped(cli_option_at(program, i)->help, (size_t)width + 4);
        }
    }
}

static void print_examples(const char *examples) {
    (void)printf("\nExamples:\n");
    for (const char *at = examples; *at != '\0'; at = cli_line_next(at)) {
        (void)printf("  %.*s\n", (int)strcspn(at, "\n"), at);
    }
}

void cli_print_command_help(const struct cli_program *program,
                            unsigned command) {
    const struct cli_command *own = &program->commands[command];

    (void)printf("Usage: %s %s [OPTION...]%s%s\n\n%c%s.\n", program->name,
                 own->name, own->operands[0] != '\0' ? " " : "", own->operands,
                 own->purpose[0] - 'a' + 'A', own->purpose + 1);
    print_description(own->text);
    print_option_list(program, command);
    print_examples(own->examples);
}

void cli_print_help(const struct cli_program *program) {
    int width = 0;

    (void)fputs(program->help_head, stdout);
    if (program->command_count == 0) {
        print_option_list(program, 0);
    } else {
        (void)printf("\nCommands:\n");
    }
    for (unsigned i = 0; i < program->command_count; i++) {
        int size = (int)strlen(program->commands[i].name);

        width = size > width ? size : width;
    }
    for (unsigned i = 0; i < program->command_count; i++) {
        (void)printf("  %-*s  %s\n", width, program->commands[i].name,
                     program->commands[i].purpose);
    }
    print_examples(program->examples);
    (void)printf("\n%s", program->help_tail);
}

bool cli_print_topic(struct cli_line *line, const char *topic) {
    if (topic == NULL) {
        cli_print_help(line->program);
    } else if (strcmp(topic, "man") == 0) {
        cli_print_manual(line->program);
    } else if (strcmp(topic, "bash") == 0) {
        cli_print_completion(line->program);
    } else if (line->program->command_count == 0) {
        (void)snprintf(line->message, sizeof line->message,
                       "unknown help topic '%.200s': expected man or bash",
                       topic);
        return false;
    } else if (cli_find_command(line, topic)) {
        cli_print_command_help(line->program, line->command);
    } else {
        return false;
    }
    return true;
}
