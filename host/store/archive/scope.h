/*
 * scope.h: the databases and streams to which a token is limited.
 *
 * Module: store/archive. Spec: spec/tokens.md 3. A scope is a text of the words
 * " database=NAME" and " stream=NAME", with escaped names, so that it can be
 * stored and passed to a child process. "" and NULL cover everything.
 */
#ifndef QRES_HOST_SCOPE_H
#define QRES_HOST_SCOPE_H

#include "state_paths.h"

#define SCOPE_SIZE     4096
#define SCOPE_DATABASE " database="
#define SCOPE_STREAM   " stream="

/* The same for every name, so that it does not reveal which ones exist. */
#define SCOPE_REFUSAL                                                          \
    "this token is limited to other databases or streams; GET /api/v1/token "  \
    "lists them"

static inline bool scope_is_limited(const char *scope) {
    return scope != NULL && scope[0] != '\0';
}

/* `kind` is SCOPE_DATABASE or SCOPE_STREAM. False if the name does not fit. */
bool scope_add(char scope[SCOPE_SIZE], const char *kind, const char *name);
/* Unescapes the next name of that kind, and advances. False at the end. */
bool scope_next(const char **rest, const char *kind,
                char name[STREAM_NAME_SIZE]);
/* Whether it has any name of that kind. */
bool scope_limits(const char *scope, const char *kind);

/* Shared streams have the database "", which a limit to databases excludes. */
bool scope_has_database(const char *scope, const char *database);
bool scope_has_measurement(const char *scope, struct qres_cell measurement);
/* Both tests, for a stored name. A limit to databases makes it read a file. */
bool scope_has_stream(const char *scope, const char *state, const char *stream);

#endif
