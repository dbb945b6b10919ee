/*
 * cli_help.c: generates --help from a program's table.
 *
 * Module: base/cli.
 */
#include "cli_help.h"

#include <stdio.h>

#define HELP_WIDTH      78
#define HELP_HEAD_WIDTH 21 /* of "-o, --output OUT"; longer heads overflow */

/* Wraps the text; the cursor is at column `indent`, as each line starts. */
static void print_wrapped(const char *text, size_t indent) {
    size_t column = indent;

    while (*text != '\0') {
        size_t word = strcspn(text, " ");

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

static void print_option_list(const struct cli_program *program,
                              unsigned command) {
    bool has_letters = false;
    int width;

    for (size_t i = 0; i < program->option_count; i++) {
        has_letters |= program->options[i].letter != 0;
    }
    width = has_letters ? HELP_HEAD_WIDTH : HELP_HEAD_WIDTH + 3;
    for (size_t i = 0; i < program->option_count; i++) {
        const struct cli_option *option = &program->options[i];
        const char letter[] = {'-', option->letter, ',', ' ', '\0'};
        const char *blank = has_letters ? "    " : "";
        char head[80];

        if (!cli_accepts(program, command, option)) {
            continue;
        }
        (void)snprintf(head, sizeof head, "%s--%s%s%s",
                       option->letter != 0 ? letter : blank, option->name,
                       option->argument != NULL ? " " : "",
                       option->argument != NULL ? option->argument : "");
        (void)printf("  %-*s ", width, head);
        print_wrapped(option->help, (size_t)width + 3);
    }
}

void cli_print_command_help(const struct cli_program *program,
                            unsigned command) {
    const struct cli_command *own = &program->commands[command];

    (void)printf("Usage: %s %s [OPTION...] %s\n\n", program->name, own->name,
                 own->operands);
    print_wrapped(own->text, 0);
    (void)putchar('\n');
    print_option_list(program, command);
}

void cli_print_help(const struct cli_program *program) {
    int width = 0;

    (void)printf("%s\n", program->help_head);
    if (program->command_count == 0) {
        print_option_list(program, 0);
    }
    for (unsigned i = 0; i < program->command_count; i++) {
        int size = (int)strlen(program->commands[i].name);

        width = size > width ? size : width;
    }
    for (unsigned i = 0; i < program->command_count; i++) {
        (void)printf("  %-*s  %s\n", width, program->commands[i].name,
                     program->commands[i].purpose);
    }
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
                       "unknown help topic \"%.200s\": expected man or bash",
                       topic);
        return false;
    } else if (cli_find_command(line, topic)) {
        cli_print_command_help(line->program, line->command);
    } else {
        return false;
    }
    return true;
}
