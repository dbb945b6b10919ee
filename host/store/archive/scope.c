/*
 * scope.c: the databases and streams to which a token is limited.
 *
 * Module: store/archive. Spec: spec/tokens.md 3.
 */
#include "scope.h"

#include <stdio.h>
#include <string.h>

#include "databases.h"

bool scope_add(char scope[SCOPE_SIZE], const char *kind, const char *name) {
    char escaped[STREAM_NAME_SIZE];
    size_t used = strlen(scope);

    return stream_name_escape(qres_cell_of(name), escaped) &&
           (size_t)snprintf(scope + used, SCOPE_SIZE - used, "%s%s", kind,
                            escaped) < SCOPE_SIZE - used;
}

bool scope_next(const char **rest, const char *kind,
                char name[STREAM_NAME_SIZE]) {
    const char *start = strstr(*rest, kind);
    char escaped[STREAM_NAME_SIZE];

    if (start == NULL) {
        return false;
    }
    start += strlen(kind);
    *rest = start + strcspn(start, " ");
    (void)snprintf(escaped, sizeof escaped, "%.*s", (int)(*rest - start),
                   start);
    (void)stream_name_unescape(escaped, name);
    return true;
}

bool scope_limits(const char *scope, const char *kind) {
    return scope != NULL && strstr(scope, kind) != NULL;
}

static bool permits_name(const char *scope, const char *kind,
                         struct qres_cell name) {
    char listed[STREAM_NAME_SIZE];

    if (!scope_limits(scope, kind)) {
        return true;
    }
    while (scope_next(&scope, kind, listed)) {
        if (qres_cell_is(name, listed)) {
            return true;
        }
    }
    return false;
}

bool scope_has_database(const char *scope, const char *database) {
    return permits_name(scope, SCOPE_DATABASE, qres_cell_of(database));
}

bool scope_has_measurement(const char *scope, struct qres_cell measurement) {
    return permits_name(scope, SCOPE_STREAM, measurement);
}

bool scope_has_stream(const char *scope, const char *state,
                      const char *stream) {
    char base[STREAM_NAME_SIZE];
    char text[STREAM_NAME_SIZE];
    struct qres_cell measurement = {(const uint8_t *)text, 0};
    struct stream_owner owner = {"", ""};

    if (!scope_is_limited(scope)) {
        return true;
    }
    if (strcmp(stream, ALERT_STREAM) == 0) {
        return false;
    }
    /* TABLE/PART, NAME.text and NAME.hours belong to their stream. */
    (void)snprintf(base, sizeof base, "%.*s", (int)strcspn(stream, "/"),
                   stream);
    if (stream_name_is_internal(base)) {
        *strrchr(base, '.') = '\0';
    }
    measurement.size = stream_name_measurement(base, text);
    if (!scope_has_measurement(scope, measurement)) {
        return false;
    }
    /* Only configured streams have unparsed lines, and those are shared. */
    if (scope_limits(scope, SCOPE_DATABASE) &&
        strcmp(stream + strlen(base), ".text") != 0) {
        (void)stream_owner_read(state, base, &owner, &(struct fault){0});
    }
    return scope_has_database(scope, owner.database);
}
