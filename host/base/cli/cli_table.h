/*
 * cli_table.h: describes the commands and options of a program.
 *
 * Module: base/cli. The parser, the help, the manual page and the shell
 * completion all read this one description.
 */
#ifndef QRES_CLI_TABLE_H
#define QRES_CLI_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define CLI_MESSAGE_SIZE 1024

/* The type of an option's field in the program's own struct. */
enum cli_option_kind {
    OPTION_FLAG,   /* bool */
    OPTION_FINAL,  /* bool; the rest of the command line is ignored */
    OPTION_TEXT,   /* const char * */
    OPTION_COUNT,  /* uint32_t, at least 1 */
    OPTION_NUMBER, /* uint32_t */
    OPTION_CHOICE, /* uint32_t: the number of the word in `choices` */
    OPTION_CUSTOM  /* any: each occurrence goes to the program's `store` */
};

struct cli_option {
    const char *name;
    const char *argument; /* its name in the help; NULL: there is none */
    /*
     * The accepted values, or NULL. OPTION_CHOICE: "a=0 b=1". OPTION_COUNT and
     * OPTION_NUMBER: the maximum, in decimal. Others: "a b", for completion.
     */
    const char *choices;
    const char *help;
    size_t field;      /* offset in the program's struct */
    unsigned commands; /* a bit for each command that accepts the option */
    char letter;       /* or 0 */
    uint8_t kind;
};

/* Options that a program defines in another source file. */
struct cli_option_group {
    const struct cli_option *options;
    size_t count;
};

struct cli_command {
    const char *name;
    const char *operands; /* as in the usage line */
    const char *purpose;  /* one line, starting with a lower-case letter */
    /*
     * The description in the help and the manual page: one paragraph per line.
     * A line with a tab is a list item, "term\tdefinition".
     */
    const char *text;
    size_t operand_min;
    size_t operand_max;
    const char *examples; /* shell commands and comments, each ending in \n */
};

/* A heading in the help: over commands, or over options if there are none. */
struct cli_section {
    const char *title;
    const char *names; /* separated by spaces; NULL: all remaining entries */
};

struct cli_program {
    const char *name;
    /* Without commands, all options apply and operands are rejected. */
    const struct cli_command *commands;
    unsigned command_count;
    const struct cli_option *options;
    size_t option_count;
    const struct cli_option_group *const *groups; /* follow `options` */
    size_t group_count;

    /* Stores an OPTION_CUSTOM, or writes a message and returns false. */
    bool (*store)(void *target, const struct cli_option *option,
                  const char *value, char message[CLI_MESSAGE_SIZE]);
    uint32_t number_max; /* 0: UINT32_MAX */
    /*
     * Accepts a prefix of a long option, as getopt_long does: if it is unique,
     * or if all matches share a field, in which case the first one is meant.
     */
    bool accepts_prefixes;

    /* Ends with the section whose `names` is NULL. NULL: a single list. */
    const struct cli_section *sections;
    const char *help_head;   /* above the list of commands or options */
    const char *help_tail;   /* below it */
    const char *examples;    /* of the program; the format of a command's */
    const char *manual_head; /* roff, from .TH to the generated sections */
    const char *manual_description; /* roff, follows the commands' synopsis */
    const char *manual_tail;        /* roff, follows commands and options */
    const char *operand_words; /* shell command that lists operands; or NULL */
};

static inline size_t cli_option_count(const struct cli_program *program) {
    size_t count = program->option_count;

    for (size_t i = 0; i < program->group_count; i++) {
        count += program->groups[i]->count;
    }
    return count;
}

/* `index` is less than cli_option_count(). */
static inline const struct cli_option *
cli_option_at(const struct cli_program *program, size_t index) {
    const struct cli_option *options = program->options;
    size_t count = program->option_count;

    for (size_t i = 0; index >= count; i++) {
        index -= count;
        options = program->groups[i]->options;
        count = program->groups[i]->count;
    }
    return options + index;
}

static inline bool cli_accepts(const struct cli_program *program,
                               unsigned command,
                               const struct cli_option *option) {
    return program->command_count == 0 ||
           (option->commands >> command & 1) != 0;
}

static inline bool cli_has_choices(const struct cli_option *option) {
    return option->choices != NULL && option->kind != OPTION_COUNT &&
           option->kind != OPTION_NUMBER;
}

/* The start of the line after the first; empty at the end. */
static inline const char *cli_line_next(const char *text) {
    text += strcspn(text, "\n");
    return text + (*text == '\n');
}

/* The length of the term if the first line is a list item, otherwise 0. */
static inline int cli_term_size(const char *text) {
    size_t size = strcspn(text, "\t\n");

    return text[size] == '\t' ? (int)size : 0;
}

/* The length of the word at the start of `choices`. */
static inline int cli_choice_size(const char *choices) {
    return (int)strcspn(choices, "= ");
}

/* The choices after the first one; empty at the end. */
static inline const char *cli_choice_next(const char *choices) {
    choices += strcspn(choices, " ");
    return choices + strspn(choices, " ");
}

#endif
