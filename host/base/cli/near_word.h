/*
 * near_word.h: which word somebody meant who mistyped it.
 *
 * Module: base/cli.
 */
#ifndef QRES_NEAR_WORD_H
#define QRES_NEAR_WORD_H

#include <stddef.h>

struct near_word {
    const char *typed;
    size_t size;
    unsigned likeness; /* of the best one so far; 0: none is like it */
    char hint[100];    /* `; did you mean "level"?`, or nothing */
};

/* Call it with each word that there is. */
void near_word_try(struct near_word *near, const char *word);

#endif
