/*
 * base_cli_private.h: declarations that only this module uses.
 *
 * Module: base/cli. Other modules include base_cli.h.
 */
#ifndef QRES_HOST_BASE_CLI_PRIVATE_H
#define QRES_HOST_BASE_CLI_PRIVATE_H

#include "base_cli.h"

/* ==== CLI table =========================================================== */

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

/* Returns NULL unless the command has actions. */
static inline const struct cli_program *
cli_actions(const struct cli_program *program, unsigned command) {
    return program->actions != NULL ? program->actions[command] : NULL;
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

/* ==== CLI help (cli_help.c) =============================================== */

/* Iterates over the commands, or else the options, by section. Start at {0}. */
struct cli_listing {
    size_t index;      /* out: of the command or option */
    const char *title; /* out: of the section that it opens; or NULL */
    size_t section;
    size_t rank; /* the lowest that the next entry of the section can have */
};

/* Returns false after the last entry. */
bool cli_listing_next(const struct cli_program *program,
                      struct cli_listing *listing);

/* A script for bash. */
void cli_print_completion(const struct cli_program *program);

#endif
