/*
 * cli_help.c: generates --help from a program's table.
 *
 * Module: base/cli.
 */
#include "base_cli_private.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#define HELP_WIDTH     79
#define DEFAULT_LABEL  "(default: "
#define HELP_HEAD_SIZE 80 /* bytes for "-o, --output OUT" */

/* Finds a word in a list separated by spaces, in any case; NULL if absent. */
static const char *find_word(const char *list, const char *word) {
    for (const char *at = list; *at != '\0'; at = cli_choice_next(at)) {
        if ((size_t)cli_choice_size(at) == strlen(word) &&
            strncasecmp(at, word, strlen(word)) == 0) {
            return at;
        }
    }
    return NULL;
}

/* Orders the entries of a section. SIZE_MAX: the entry is in another one. */
static size_t rank_in_section(const struct cli_program *program, size_t section,
                              size_t index) {
    const struct cli_section *sections = program->sections;
    const char *name = program->command_count != 0
                           ? program->commands[index].name
                           : cli_option_at(program, index)->name;
    size_t i = 0;

    for (; sections != NULL && sections[i].names != NULL; i++) {
        const char *at = find_word(sections[i].names, name);

        if (at != NULL) {
            return i == section ? (size_t)(at - sections[i].names) : SIZE_MAX;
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
        const struct cli_option *other = cli_option_at(program, i);

        /* A final -h alone does not justify a column for letters. */
        has_letters |= other->letter != 0 && other->kind != OPTION_FINAL;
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

/* Only the names; the help of an action or a topic explains them. */
static void print_option_index(const struct cli_program *program) {
    struct cli_program options = *program;
    int column = 0;

    options.command_count = 0; /* so that the listing has the options */
    for (struct cli_listing at = {0}; cli_listing_next(&options, &at);) {
        struct cli_option option = *cli_option_at(program, at.index);
        char head[HELP_HEAD_SIZE];

        if (repeats_name(program, at.index)) {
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

static bool has_topic(const struct cli_section *section, const char *topic) {
    return find_word(section->title, topic) != NULL ||
           (section->names != NULL && find_word(section->names, topic) != NULL);
}

/*
 * Lists the commands, or else the options: all, or the sections of a topic.
 * Returns false if there are none.
 */
static bool print_listing(const struct cli_program *program,
                          const char *topic) {
    bool is_found = false;
    int width = 0;

    for (unsigned i = 0; i < program->command_count; i++) {
        int size = (int)strlen(program->commands[i].name);

        width = size > width ? size : width;
    }
    for (struct cli_listing at = {0}; cli_listing_next(program, &at);) {
        if (topic != NULL &&
            (program->sections == NULL ||
             !has_topic(&program->sections[at.section], topic))) {
            continue;
        }
        if (at.title != NULL) {
            (void)printf("%s%s:\n", topic == NULL || is_found ? "\n" : "",
                         at.title);
        }
        is_found = true;
        if (program->command_count != 0) {
            (void)printf("  %-*s  %s\n", width,
                         program->commands[at.index].name,
                         program->commands[at.index].purpose);
        } else {
            print_option(program, 0, cli_option_at(program, at.index));
        }
    }
    return is_found;
}

void cli_print_command_help(const struct cli_program *program,
                            unsigned command) {
    const struct cli_command *own = &program->commands[command];
    const struct cli_program *actions = cli_actions(program, command);

    (void)printf("Usage: %s %s [OPTION...]%s%s\n\n%c%s.\n", program->name,
                 own->name, own->operands[0] != '\0' ? " " : "", own->operands,
                 (toupper)((unsigned char)own->purpose[0]), own->purpose + 1);
    print_description(own->text);
    if (actions != NULL) {
        (void)printf("\nActions:\n");
        (void)print_listing(actions, NULL);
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
    (void)print_listing(program, NULL);
    print_examples(program->examples);
    (void)printf("\n%s", program->help_tail);
}

static bool print_option_topic(struct cli_line *line, const char *topic) {
    if (strcmp(topic, "all") == 0) {
        cli_print_help(line->program);
    } else if (!print_listing(line->program, topic)) {
        (void)snprintf(
            line->message, sizeof line->message,
            "unknown help topic '%.200s': expected man or bash, all, "
            "an option's name without dashes, or a listed topic",
            topic);
        return false;
    }
    return true;
}

bool cli_print_topic(struct cli_line *line, const char *topic) {
    if (topic == NULL && line->program->summary != NULL) {
        (void)printf("%s\n%s\nAll options:\n", line->program->help_head,
                     line->program->summary);
        print_option_index(line->program);
    } else if (topic == NULL) {
        cli_print_help(line->program);
    } else if (strcmp(topic, "man") == 0) {
        cli_print_manual(line->program);
    } else if (strcmp(topic, "bash") == 0) {
        cli_print_completion(line->program);
    } else if (line->program->command_count == 0) {
        return print_option_topic(line, topic);
    } else if (cli_find_command(line, topic)) {
        cli_print_command_help(line->program, line->command);
    } else {
        return false;
    }
    return true;
}
