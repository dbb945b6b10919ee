/*
 * replay_line.c: the command that repeats a run, written and read.
 *
 * Program: qres-sim.
 */
#include <stdlib.h>
#include <string.h>

#include "outcome.h"

/* As a shell takes it for one word. */
static void print_word(FILE *file, const char *word, size_t size) {
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz0123456789"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ%+,-./:=@_";

    if (size != 0 && strspn(word, plain) >= size) {
        (void)fprintf(file, " %.*s", (int)size, word);
        return;
    }
    (void)fputs(" '", file);
    for (size_t i = 0; i < size; i++) {
        (void)fputs(word[i] == '\'' ? "'\\'" : "", file);
        (void)fputc(word[i], file);
    }
    (void)fputc('\'', file);
}

static void print_option(FILE *file, const char *name, const char *value) {
    if (value != NULL) {
        (void)fprintf(file, " --%s", name);
        print_word(file, value, strlen(value));
    }
}

void print_replay(FILE *file, const struct sim_options *options,
                  const struct sim_scenario *scenario) {
    const char *slash = strrchr(scenario->name, '/');
    size_t size = slash != NULL ? (size_t)(slash - scenario->name)
                                : strlen(scenario->name);
    bool has_run = slash != NULL && strchr(slash, '.') == NULL;

    (void)fputs("qres-sim run", file);
    print_word(file, scenario->name, has_run ? size : strlen(scenario->name));
    print_option(file, "only", has_run ? slash + 1 : NULL);
    (void)fprintf(file, " --seed %u", scenario->world.seed);
    print_option(file, "nodes", options->nodes);
    print_option(file, "time", options->time);
    for (uint32_t i = 0; i < options->change_count; i++) {
        print_option(file, "set", options->changes[i]);
    }
}

char *replay_text(const struct sim_options *options,
                  const struct sim_scenario *scenario) {
    char *text = NULL;
    size_t size;
    FILE *memory = open_memstream(&text, &size);

    if (memory != NULL) {
        print_replay(memory, options, scenario);
        (void)fclose(memory);
    }
    return text;
}

int cut_replay(char *command, const char **words, int most) {
    int count = 0;

    while (*command != '\0' && count < most) {
        char *end = command;
        int is_quoted = 0;

        words[count++] = command;
        for (; *command != '\0' && (is_quoted || *command != ' '); command++) {
            if (*command == '\'') {
                is_quoted = !is_quoted;
            } else {
                command += *command == '\\' && !is_quoted && command[1] != '\0';
                *end++ = *command;
            }
        }
        command += *command != '\0';
        *end = '\0';
    }
    return count;
}
