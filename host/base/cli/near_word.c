/*
 * near_word.c: Levenshtein's distance, without regard to capitals.
 *
 * Module: base/cli.
 */
#include "base_cli.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define WORD_MOST 64

static int lower_case(char letter) {
    return tolower((unsigned char)letter);
}

/* Letters to add, drop or change to make one word of the other. */
static size_t distance(const char *a, size_t a_size, const char *b,
                       size_t b_size) {
    size_t row[WORD_MOST + 1];

    for (size_t i = 0; i <= b_size; i++) {
        row[i] = i;
    }
    for (size_t line = 0; line < a_size; line++) {
        size_t corner = row[0];

        row[0] = line + 1;
        for (size_t i = 1; i <= b_size; i++) {
            size_t best =
                corner + (lower_case(a[line]) != lower_case(b[i - 1]));

            best = row[i] + 1 < best ? row[i] + 1 : best;
            best = row[i - 1] + 1 < best ? row[i - 1] + 1 : best;
            corner = row[i];
            row[i] = best;
        }
    }
    return row[b_size];
}

void near_word_try(struct near_word *near, const char *word) {
    size_t size = strlen(word);
    size_t most = 1 + near->size / 4; /* a letter in four may be wrong */
    size_t letters;

    if (size > WORD_MOST || near->size > WORD_MOST) {
        return;
    }
    letters = distance(near->typed, near->size, word, size);
    if (letters <= most && letters < near->size &&
        most + 1 - letters > near->likeness) {
        near->likeness = (unsigned)(most + 1 - letters);
        (void)snprintf(near->hint, sizeof near->hint, "; did you mean \"%s\"?",
                       word);
    }
}
