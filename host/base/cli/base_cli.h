/*
 * base_cli.h: command lines, help and shell completion.
 *
 * Module: base/cli. A program describes its commands and options in one table,
 * from which this module parses arguments and generates documents.
 */
#ifndef QRES_HOST_BASE_CLI_H
#define QRES_HOST_BASE_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* ==== CLI table =========================================================== */

/*
 * Describes the commands and options of a program. The parser, the help, the
 * manual page and the shell completion all read this one description.
 */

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
    const char *purpose;  /* one line, without a final full stop */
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
    /*
     * NULL, or for each command NULL or a program whose commands are its
     * actions. The parser then accepts the options of all these actions.
     */
    const struct cli_program *const *actions;
    const struct cli_option *options;
    size_t option_count;
    const struct cli_option_group *const *groups; /* follow `options` */
    size_t group_count;
    /* NULL, or pairs of a removed option's name and its remedy, then NULL. */
    const char *const *removed;

    /* Stores an OPTION_CUSTOM, or writes a message and returns false. */
    bool (*store)(void *target, const struct cli_option *option,
                  const char *value, char message[CLI_MESSAGE_SIZE]);
    uint32_t number_max; /* 0: UINT32_MAX */

    /* Ends with the section whose `names` is NULL. NULL: a single list. */
    const struct cli_section *sections;
    const char *help_head; /* above the list of commands or options */
    const char *help_tail; /* below it */
    const char *examples;  /* of the program; the format of a command's */
    /*
     * NULL, or the text of a short help, between `help_head` and the names of
     * all options. The complete help is then the topic `all`.
     */
    const char *summary;
    const char *manual_head; /* roff, from .TH to the generated sections */
    const char *manual_description; /* roff, follows the commands' synopsis */
    const char *manual_tail;        /* roff, follows commands and options */
    const char *operand_words; /* shell command that lists operands; or NULL */
};

/* The length of the word at the start of `choices`. */
static inline int cli_choice_size(const char *choices) {
    return (int)strcspn(choices, "= ");
}

/* The choices after the first one; empty at the end. */
static inline const char *cli_choice_next(const char *choices) {
    choices += strcspn(choices, " ");
    return choices + strspn(choices, " ");
}

/* ==== Byte size (byte_size.c) ============================================= */

/* Reads sizes such as 500M. */

#define BYTE_SIZE_EXPECTED                                                     \
    "expected a size in bytes with an optional K, M or G, as in 500M"

/* K, M and G are powers of 1024. Returns false for 0 and for invalid text. */
bool byte_size_read(const char *text, uint64_t *bytes);

/* ==== CLI parse (cli_parse.c) ============================================= */

/*
 * Parses a command line according to a program's table. Accepts `--name value`,
 * `--name=value`, `-n value`, `-nvalue`, grouped letters such as `-qf`, and
 * `--` before operands.
 */

struct cli_line {
    const struct cli_program *program;
    unsigned command; /* index; 0 in a program without commands */
    const char *
        *words; /* after the command's name; operands move to the front */
    size_t word_count;
    size_t operand_count;    /* out */
    const char *after_final; /* out: the word after an OPTION_FINAL; or NULL */
    char message[CLI_MESSAGE_SIZE]; /* out: the usage error */
};

/* Sets `command`. Returns false with a message that suggests a correction. */
bool cli_find_command(struct cli_line *line, const char *name);

/*
 * Stores the options in `target`, in the order given; other fields keep their
 * values. Texts point into `words`. Returns false with a message at the first
 * error. The number of operands is not checked if help was requested.
 */
bool cli_parse(struct cli_line *line, void *target);

/* Whether the option's field is nonzero. Not for OPTION_CUSTOM. */
bool cli_is_set(const struct cli_option *option, const void *target);

/*
 * Returns a bit for each command that accepts an option with the name of option
 * `index`, or 0 if an earlier option has that name.
 */
unsigned cli_commands_with(const struct cli_program *program, size_t index);

/* ==== CLI help (cli_help.c) =============================================== */

/* Prints help, manual page and completion to standard output. */

/* Lists the commands, or the options of a program without commands. */
void cli_print_help(const struct cli_program *program);
void cli_print_command_help(const struct cli_program *program,
                            unsigned command);
void cli_print_manual(const struct cli_program *program);

/*
 * Implements `PROGRAM help [COMMAND|man|bash]`; `topic` may be NULL. A program
 * without commands has the topic `all`, and a section is a topic under each
 * word of its title and the name of each of its options. Returns false with a
 * message in `line` if there is no such topic.
 */
bool cli_print_topic(struct cli_line *line, const char *topic);

/* ==== Spelling suggestions (near_word.c) ================================== */

/* Which word somebody meant who mistyped it. */

struct near_word {
    const char *typed;
    size_t size;
    unsigned likeness; /* of the best one so far; 0: none is like it */
    char hint[100];    /* `; did you mean "level"?`, or nothing */
};

/* Call it with each word that there is. */
void near_word_try(struct near_word *near, const char *word);

/* ==== Quoted words (quoted_words.c) ======================================= */

/*
 * Splits the value of `exec` into arguments. A quote groups words only if it
 * opens at the start of a word or after `=`, and closes at the end of a word.
 * Any other quote is an ordinary character, as in `it's` or `{"a":1}`.
 */

/*
 * The size of the group that opens at text[at], with both quotes; 0 if none
 * opens there.
 */
size_t quoted_size(const char *text, size_t at);

/*
 * Returns the words in one allocation, followed by `spare` + 1 null pointers;
 * NULL without memory. Within double quotes, \" is a quote.
 */
char **quoted_split(const char *text, size_t spare, size_t *count);

#endif
