/*
 * quoted_words.c: words separated by blanks and grouped by quotes.
 *
 * Module: base/cli.
 */
#include "base_cli.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

static bool ends_word(char letter) {
    return letter == '\0' || letter == ' ' || letter == '\t';
}

static bool is_escape(const char *at, char quote) {
    return quote == '"' && at[0] == '\\' && at[1] == '"';
}

size_t quoted_size(const char *text, size_t at) {
    const char *start = text + at;

    if ((*start != '"' && *start != '\'') ||
        (at != 0 && !ends_word(start[-1]) && start[-1] != '=')) {
        return 0;
    }
    for (size_t i = 1; start[i] != '\0'; i++) {
        if (start[i] == *start) {
            return ends_word(start[i + 1]) ? i + 1 : 0;
        }
        i += is_escape(start + i, *start);
    }
    return 0;
}

/* Copies the word at text[*at]; returns the byte after its terminator. */
static char *copy_word(const char *text, size_t *at, char *out) {
    while (!ends_word(text[*at])) {
        const char *start = text + *at;
        size_t size = quoted_size(text, *at);

        if (size == 0) {
            *out++ = text[(*at)++];
        }
        for (size_t i = 1; i + 1 < size; i++) {
            i += is_escape(start + i, *start);
            *out++ = start[i];
        }
        *at += size;
    }
    *out = '\0';
    return out + 1;
}

char **quoted_split(const char *text, size_t spare, size_t *count) {
    size_t size = strlen(text) + 1;
    size_t pointers = size / 2 + spare + 1; /* a word takes two bytes or more */
    char **words = calloc(1, pointers * sizeof *words + size);
    char *out;

    *count = 0;
    if (words == NULL) {
        return NULL;
    }
    out = (char *)(words + pointers);
    for (size_t at = strspn(text, " \t"); text[at] != '\0';
         at += strspn(text + at, " \t")) {
        words[(*count)++] = out;
        out = copy_word(text, &at, out);
    }
    return words;
}
