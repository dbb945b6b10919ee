/*
 * terms.h: the keys of a privacy budget.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_TERMS_H
#define QRESD_TERMS_H

#include "privacy_budget.h"

#define REASON_SIZE 1024

enum terms_key {
    TERMS_EPSILON, /* privacy */
    TERMS_DELTA,   /* privacy-delta, and so on */
    TERMS_RELEASES,
    TERMS_BOUND,
    TERMS_DAYS
};

/* False: `reason` says what is wanted. */
bool terms_put(struct privacy_terms *terms, enum terms_key key,
               const char *name, const char *value, char reason[REASON_SIZE]);
/* The value of a term, or its default. */
double terms_get(struct privacy_terms terms, enum terms_key key);
/* Whether they say how to be private, but not that the node is to be. */
bool terms_are_idle(const struct privacy_terms *terms);

#endif
