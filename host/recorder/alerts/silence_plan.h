/*
 * silence_plan.h: a silence of a selector or the whole site, with a start.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 8.1. Its mark has the end.
 */
#ifndef QRES_HOST_SILENCE_PLAN_H
#define QRES_HOST_SILENCE_PLAN_H

#include "recorder_alerts.h"
#include "series_selector.h"

#define SILENCE_PLAN_MAX      1000
#define SILENCE_PLAN_TEXT_MAX 1000 /* bytes of the selector or the comment */

/* No string has a tab or a line feed. */
struct silence_terms {
    int64_t start_s;
    const char *scope;    /* of the token that planned it; see scope.h */
    const char *selector; /* empty: the whole site */
    const char *comment;
};

struct silence_plan {
    struct silence_terms terms;
    struct series_selector selector;
    /* Matching a stream reads files, so each is matched once. */
    struct name_table streams;
    ARRAY(const char *) fields; /* by stream: a pattern, or NULL for none */
    char words[]; /* of the selector; 8 bytes longer than its text */
};

/* Copies the terms. Returns NULL with the remedy if they are invalid. */
struct silence_plan *silence_plan_create(const struct silence_terms *terms,
                                         const char **remedy);
/* Accepts NULL. */
void silence_plan_free(struct silence_plan *plan);

/* How much of a key a plan selects. */
enum plan_match { PLAN_NOTHING, PLAN_STREAM, PLAN_FIELD, PLAN_SERIES };

/* It ignores the start. */
enum plan_match silence_plan_match(struct silence_plan *plan,
                                   const struct alert_marks *marks,
                                   const struct alert_key *key);

#endif
