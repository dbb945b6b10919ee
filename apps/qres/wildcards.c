/*
 * wildcards.c: expands * and ? in operands where the shell does not.
 *
 * Program: qres.
 */
#include "wildcards.h"

#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "directories.h"

/* Brackets are common in names on Windows, and are not wildcards there. */
static char *escape_brackets(const char *operand) {
    char *pattern = calloc(strlen(operand) + 1, strlen("[[]"));

    for (char *out = pattern; out != NULL && *operand != '\0'; operand++) {
        *out++ = *operand;
        if (*operand == '[') {
            *out++ = '[';
            *out++ = ']';
        }
    }
    return pattern;
}

static int expand_operand(const char *operand, struct string_array *paths) {
    struct string_array matches = {0};
    int result = QRES_OK;

    /* The root of a long path contains a question mark. */
    if (strpbrk(operand + platform_root_size(operand), "*?") != NULL) {
        char *pattern = escape_brackets(operand);

        result =
            pattern != NULL ? path_match("", pattern, &matches) : QRES_E_MEMORY;
        free(pattern);
    }
    for (size_t i = 0; result == QRES_OK && i < matches.count; i++) {
        result = string_array_add(paths, matches.items[i]);
    }
    if (result == QRES_OK && matches.count == 0) {
        result = string_array_add(paths, operand);
    }
    string_array_free(&matches);
    return result;
}

enum exit_code wildcards_expand(struct options *options,
                                enum command_id command,
                                struct string_array *paths) {
    const struct cli_command *own = &command_table[command];

    /* cat and merge expand patterns on every system, including **. */
    if (platform_shell_expands_patterns() || command == COMMAND_CAT ||
        command == COMMAND_MERGE) {
        return EXIT_CODE_DONE;
    }
    for (size_t i = 0; i < options->operand_count; i++) {
        const char *operand = options->operands[i];
        size_t before = paths->count;
        int result = expand_operand(operand, paths);
        struct fault fault = {0};

        if (result != QRES_OK) {
            (void)fault_set(&fault, result,
                            "cannot list the matching files; check the "
                            "directory's permissions, or name the files");
            return fault_say(&fault, operand);
        }
        if (paths->count > before + 1 && own->operand_max != SIZE_MAX) {
            return say_usage(
                own->name, "'%s' matches %zu files: %s accepts only %s",
                operand, paths->count - before, own->name, own->operands);
        }
    }
    options->operands = (const char *const *)paths->items;
    options->operand_count = paths->count;
    return EXIT_CODE_DONE;
}
