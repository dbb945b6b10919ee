/*
 * cli_help.c: generates --help from a program's table.
 *
 * Module: base/cli.
 */
#include "base_cli_private.h"

#include <stdio.h>

#define HELP_WIDTH     79
#define DEFAULT_LABEL  "(default: "
#define HELP_HEAD_SIZE 80 /* bytes for "-o, --output OUT" */

/* Orders the entries of a section. SIZE_MAX: the entry is in another one. */
static size_t rank_in_section(const struct cli_program *program, size_t section,
                              size_t index) {
    const struct cli_section *sections = program->sections;
    const char *name = program->command_count != 0
                           ? program->commands[index].name
                           : cli_option_at(program, index)->name;
    size_t i = 0;

    for (; sections != NULL && sections[i].names != NULL; i++) {
        for (const char *at = sections[i].names; *at != '\0';
             at = cli_choice_next(at)) {
            if ((size_t)cli_choice_size(at) == strlen(name) &&
                strncmp(at, name, strlen(name)) == 0) {
                return i == section ? (size_t)(at - sections[i].names)
                                    : SIZE_MAX;
            }
        }
    }
    return i == section ? index : SIZE_MAX;
}

bool cli_listing_next(const struct cli_program *program,
                      struct cli_listing *listing) {
    const struct cli_section *sections = program->sections;
    size_t count = program->command_count != 0 ? program->command_count
                                               : cli_option_count(program);

    for (;; listing->section++, listing->rank = 0) {
        size_t lowest = SIZE_MAX;

        for (size_t i = 0; i < count; i++) {
            size_t rank = rank_in_section(program, listing->section, i);

            if (rank >= listing->rank && rank < lowest) {
                lowest = rank;
                listing->index = i;
            }
        }
        if (lowest != SIZE_MAX) {
            listing->title = sections != NULL && listing->rank == 0
                                 ? sections[listing->section].title
                                 : NULL;
            listing->rank = lowest + 1;
            return true;
        }
        if (sections == NULL || sections[listing->section].names == NULL) {
            return false;
        }
    }
}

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

/* Aligns the option with the others that the command accepts. */
static void print_option(const struct cli_program *program, unsigned command,
                         const struct cli_option *option) {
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
    (void)write_head(option, has_letters, head);
    (void)printf("  %-*s  ", width, head);
    print_wrapped(option->help, (size_t)width + 4);
}

/* Actions can have their own versions of an option. */
static bool repeats_name(const struct cli_program *actions, size_t index) {
    for (size_t i = 0; i < index; i++) {
        if (strcmp(cli_option_at(actions, i)->name,
                   cli_option_at(actions, index)->name) == 0) {
            return true;
        }
    }
    return false;
}

/* An index; the help of each action explains its own options. */
static void print_option_index(const struct cli_program *actions) {
    int column = 0;

    for (size_t i = 0; i < cli_option_count(actions); i++) {
        struct cli_option option = *cli_option_at(actions, i);
        char head[HELP_HEAD_SIZE];

        if (repeats_name(actions, i)) {
            continue;
        }
        option.argument = NULL;
        if (column + 2 + write_head(&option, false, head) >= HELP_WIDTH) {
            (void)puts(";");
            column = 0;
        }
        column += printf("%s%s", column == 0 ? "  " : "; ", head);
    }
    (void)putchar('\n');
}

static void print_examples(const char *examples) {
    (void)printf("\nExamples:\n");
    for (const char *at = examples; *at != '\0'; at = cli_line_next(at)) {
        (void)printf("  %.*s\n", (int)strcspn(at, "\n"), at);
    }
}

/* Lists the commands, or else the options. */
static void print_listing(const struct cli_program *program) {
    int width = 0;

    for (unsigned i = 0; i < program->command_count; i++) {
        int size = (int)strlen(program->commands[i].name);

        width = size > width ? size : width;
    }
    for (struct cli_listing at = {0}; cli_listing_next(program, &at);) {
        if (at.title != NULL) {
            (void)printf("\n%s:\n", at.title);
        }
        if (program->command_count != 0) {
            (void)printf("  %-*s  %s\n", width,
                         program->commands[at.index].name,
                         program->commands[at.index].purpose);
        } else {
            print_option(program, 0, cli_option_at(program, at.index));
        }
    }
}

void cli_print_command_help(const struct cli_program *program,
                            unsigned command) {
    const struct cli_command *own = &program->commands[command];
    const struct cli_program *actions = cli_actions(program, command);

    (void)printf("Usage: %s %s [OPTION...]%s%s\n\n%c%s.\n", program->name,
                 own->name, own->operands[0] != '\0' ? " " : "", own->operands,
                 own->purpose[0] - 'a' + 'A', own->purpose + 1);
    print_description(own->text);
    if (actions != NULL) {
        (void)printf("\nActions:\n");
        print_listing(actions);
        (void)printf("\nOptions that one or more actions accept:\n");
        print_option_index(actions);
        print_examples(own->examples);
        (void)printf("\nRun `%s ACTION --help` for the options of an action.\n",
                     actions->name);
        return;
    }
    (void)printf("\nOptions:\n");
    for (size_t i = 0; i < cli_option_count(program); i++) {
        if (cli_accepts(program, command, cli_option_at(program, i))) {
            print_option(program, command, cli_option_at(program, i));
        }
    }
    print_examples(own->examples);
}

void cli_print_help(const struct cli_program *program) {
    (void)fputs(program->help_head, stdout);
    if (program->sections == NULL) {
        (void)puts(program->command_count != 0 ? "\nCommands:" : "\nOptions:");
    }
    print_listing(program);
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
