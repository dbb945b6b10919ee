/*
 * settings.c: strict keys; a wrong one stops the start.
 *
 * Program: qresd.
 */
#include "settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive.h"
#include "near_word.h"
#include "presets.h"
#include "settings_address.h"

#define DAYS_MOST  100000
#define WATCH_DAYS 56 /* four weeks to know neighbours by, four to judge */

enum key {
    KEY_STATE,
    KEY_DAYS,
    KEY_SIZE,
    KEY_WATCH,
    KEY_EXEC,
    KEY_JOIN,
    KEY_LISTEN,
    KEY_SPEAKS,
    KEY_HTTP,
    KEY_TOKEN,
    KEY_EVENTS,
    KEY_EVENTS_SIZE,
    KEY_EPSILON,
    KEY_DELTA,
    KEY_RELEASES,
    KEY_BOUND,
    KEY_STANDING,
    KEY_MASKED,
    KEY_PROOFS,
    KEY_PRESET,
    KEY_TOKEN_ALWAYS,
    KEY_READ_ONLY,
    KEY_DASHBOARD,
    KEY_FIRST_ESTIMATE,
    KEY_NAME,
    KEY_COUNT
};

static const char *const keys[KEY_COUNT] = {
    "state",        "keep-days",      "keep-size",        "watch-days",
    "exec",         "join",           "listen",           "speaks",
    "http",         "token-file",     "record-events",    "events-size",
    "privacy",      "privacy-delta",  "privacy-releases", "privacy-bound",
    "privacy-days", "masked",         "proofs-always",    "preset",
    "token-always", "http-read-only", "dashboard",        "first-estimate",
    "by-name"};

/* ---- keys ---------------------------------------------------------------- */

const struct source_type *settings_source_type(const struct settings *settings,
                                               const char *key) {
    for (size_t i = 0; settings->source_types[i] != NULL; i++) {
        const struct source_type *type = settings->source_types[i];

        if (!type->is_joined && strcmp(type->key, key) == 0) {
            return type;
        }
    }
    return NULL;
}

/* The type of a stream that has parts. */
static const struct source_type *joined_type(const struct settings *settings) {
    const struct source_type *const *type = settings->source_types;

    while (*type != NULL && !(*type)->is_joined) {
        type++;
    }
    QRES_ASSERT(*type != NULL);
    return *type;
}

static bool has_parts(const struct stream_setting *stream) {
    return stream->type != NULL && stream->type->is_joined;
}

static unsigned find_key(const struct settings *settings, const char *word,
                         char reason[REASON_SIZE]) {
    struct near_word meant = {.typed = word, .size = strlen(word)};

    for (unsigned i = 0; i < KEY_COUNT; i++) {
        if (strcmp(keys[i], word) == 0) {
            return i;
        }
        near_word_try(&meant, keys[i]);
    }
    for (size_t i = 0; settings->source_types[i] != NULL; i++) {
        if (!settings->source_types[i]->is_joined) {
            near_word_try(&meant, settings->source_types[i]->key);
        }
    }
    (void)snprintf(reason, REASON_SIZE, "unknown key \"%.40s\"%s", word,
                   meant.hint);
    return KEY_COUNT;
}

/* ---- values ------------------------------------------------------------- */

/* Writes `PROBLEM "VALUE": REMEDY` and returns false. */
static bool refuse(char reason[REASON_SIZE], const char *problem,
                   const char *value, const char *remedy) {
    (void)snprintf(reason, REASON_SIZE, "%s \"%.200s%s\": %s", problem, value,
                   strlen(value) > 200 ? "..." : "", remedy);
    return false;
}

static bool refuse_value(char reason[REASON_SIZE], const char *key,
                         const char *value, const char *remedy) {
    char problem[48];

    (void)snprintf(problem, sizeof problem, "invalid %s value", key);
    return refuse(reason, problem, value, remedy);
}

static bool put_text(char **text, const char *key, const char *value,
                     char reason[REASON_SIZE]) {
    char *copy = value[0] == '\0' ? NULL : strdup(value);

    if (copy == NULL) {
        return refuse_value(reason, key, value,
                            value[0] == '\0' ? "it must not be empty"
                                             : "out of memory");
    }
    free(*text);
    *text = copy;
    return true;
}

static bool put_choice(bool *choice, const char *key, const char *value,
                       char reason[REASON_SIZE]) {
    *choice = strcmp(value, "yes") == 0;
    return *choice || strcmp(value, "no") == 0 ||
           refuse_value(reason, key, value, "expected yes or no");
}

static bool put_days(unsigned *days, const char *key, const char *value,
                     bool may_be_none, char reason[REASON_SIZE]) {
    size_t digits = strspn(value, "0123456789");
    unsigned long count = strtoul(value, NULL, 10);

    if (digits == 0 || value[digits] != '\0' || (count == 0 && !may_be_none)) {
        return refuse_value(reason, key, value,
                            may_be_none
                                ? "expected a number of days"
                                : "expected a number of days, at least 1");
    }
    *days = count > DAYS_MOST ? DAYS_MOST : (unsigned)count;
    return true;
}

static bool put_size(uint64_t *number, const char *key, const char *value,
                     char reason[REASON_SIZE]) {
    static const char units[] = "KMG";
    char *end;
    const char *unit;
    uint64_t count;

    errno = 0;
    count = strtoull(value, &end, 10);
    unit = *end == '\0' || end[1] != '\0' ? NULL : strchr(units, *end);
    if (errno != 0 || end == value || *value == '-' || count == 0 ||
        count >> 33 != 0 || (*end != '\0' && unit == NULL)) {
        return refuse_value(
            reason, key, value,
            "expected a size in bytes with an optional K, M or G, as in 500M");
    }
    *number = count << (unit == NULL ? 0 : 10 * (unit - units + 1));
    return true;
}

/* ---- streams ------------------------------------------------------------ */

static struct stream_setting *find_name(struct settings *settings,
                                        const char *name,
                                        char reason[REASON_SIZE]) {
    struct stream_setting *stream = settings->streams;

    for (size_t i = 0; i < settings->count; i++, stream++) {
        if (strcmp(stream->name, name) == 0) {
            return stream;
        }
    }
    if (!archive_is_name(name)) {
        (void)refuse(reason, "invalid stream name", name,
                     "expected 1 to 100 letters, digits, '-', '_' or '.', not "
                     "starting with '.'");
        return NULL;
    }
    if (settings->count == STREAMS_MOST) {
        (void)snprintf(reason, REASON_SIZE,
                       "cannot add stream \"%s\": the limit is %d streams",
                       name, STREAMS_MOST);
        return NULL;
    }
    if (!put_text(&stream->name, "stream", name, reason)) {
        return NULL;
    }
    settings->count++;
    return stream;
}

/* Whether both would have a column such as north.2.temp. */
static bool share_names(const char *part, const char *other) {
    size_t size = strlen(part);
    size_t least = strlen(other) < size ? strlen(other) : size;

    return strncmp(part, other, least) == 0 &&
           (part[least] == '.' || other[least] == '.');
}

static bool is_apart(const struct settings *settings,
                     const struct stream_setting *part,
                     char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *other = &settings->streams[i];

        if (other->part != NULL && other->table == part->table &&
            share_names(part->part, other->part)) {
            (void)snprintf(
                reason, REASON_SIZE,
                "ambiguous part name \"%.100s\": its column names "
                "(PART.COLUMN) could clash with those of \"%.100s\" in the "
                "same stream; rename one of these NAME/PART sources",
                part->part, other->part);
            return false;
        }
    }
    return true;
}

/* "home/north" is a part of the table home. */
static struct stream_setting *find_stream(struct settings *settings,
                                          const char *name,
                                          char reason[REASON_SIZE]) {
    const char *slash = strchr(name, '/');
    struct stream_setting *table;
    struct stream_setting *part;
    char *own;

    if (slash == NULL || !archive_is_name(slash + 1)) {
        return find_name(settings, name, reason);
    }
    own = strdup(name);
    if (own == NULL) {
        (void)refuse(reason, "cannot add stream", name, "out of memory");
        return NULL;
    }
    own[slash - name] = '\0';
    table = find_name(settings, own, reason);
    if (table != NULL && (table->by_name || table->part != NULL ||
                          (table->type != NULL && !has_parts(table)))) {
        (void)refuse(reason, "cannot add a part to stream", own,
                     "a stream has either its own source or parts ([stream "
                     "NAME/PART] sections), not both; remove one or the other");
        table = NULL;
    }
    own[slash - name] = '.';
    part = table == NULL ? NULL : find_name(settings, own, reason);
    free(own);
    if (part != NULL) {
        if (part->part == NULL && part->type != NULL) {
            (void)refuse(reason, "cannot add part", name,
                         "NAME/PART is stored as NAME.PART, and another stream "
                         "has that name; rename one of them");
            return NULL;
        }
        table->type = joined_type(settings);
        part->part = part->name + (slash - name) + 1;
        part->table = (size_t)(table - settings->streams);
    }
    return part != NULL && is_apart(settings, part, reason) ? part : NULL;
}

static bool check_address(enum settings_socket socket, const char *text,
                          char reason[REASON_SIZE]) {
    struct net_address ignored;

    return settings_parse_address(socket, text, &ignored, reason);
}

static bool put_source(struct settings *settings, const char *name,
                       const struct source_type *type, const char *place,
                       char reason[REASON_SIZE]) {
    struct stream_setting *stream = find_stream(settings, name, reason);

    if (stream == NULL ||
        (type->check != NULL && !type->check(place, reason))) {
        return false;
    }
    if (stream->type != NULL) {
        return refuse(
            reason, "cannot add a source to stream", name,
            has_parts(stream)
                ? "a stream has either its own source or parts ([stream "
                  "NAME/PART] sections), not both; remove one or the other"
                : "it already has one; to join several sources into one "
                  "stream, name each STREAM/PART, as in home/north");
    }
    for (size_t i = 0; i < settings->count && type->is_unique; i++) {
        if (settings->streams[i].type == type) {
            (void)snprintf(reason, REASON_SIZE,
                           "stream %s: stream %s already reads %s; only one "
                           "stream can",
                           name, settings->streams[i].name, type->key);
            return false;
        }
    }
    stream->type = type;
    stream->was_truncated =
        settings->origin.file != NULL && strlen(name) > SETTINGS_OLD_NAME_MAX;
    return !type->has_place ||
           put_text(&stream->place, type->key, place, reason);
}

static bool put_by_name(struct settings *settings, const char *name,
                        const char *value, char reason[REASON_SIZE]) {
    struct stream_setting *stream = find_stream(settings, name, reason);

    if (stream == NULL) {
        return false;
    }
    if (stream->part != NULL || has_parts(stream)) {
        return refuse(reason, "cannot set by-name for stream", name,
                      "by-name requires a stream with a single source, not one "
                      "joined from NAME/PART sources");
    }
    return put_choice(&stream->by_name, keys[KEY_NAME], value, reason);
}

const char *settings_idle(const struct settings *settings) {
    for (size_t i = 0; i < settings->count; i++) {
        const struct source_type *type = settings->streams[i].type;

        if (type == NULL || (type->post != NULL && settings->http == NULL)) {
            return settings->streams[i].name;
        }
    }
    return NULL;
}

/* ---- the node ------------------------------------------------------------ */

size_t settings_speaker(const struct settings *settings, const char **column) {
    const char *speaks = settings->speaks == NULL ? "" : settings->speaks;
    size_t size = strcspn(speaks, ":");
    size_t by_old_name = settings->count;

    *column = speaks[size] == ':' ? speaks + size + 1 : NULL;
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (stream->part == NULL &&
            (size == 0 || (strlen(stream->name) == size &&
                           memcmp(stream->name, speaks, size) == 0))) {
            return i;
        }
        if (stream->part == NULL && stream->was_truncated &&
            size == SETTINGS_OLD_NAME_MAX &&
            memcmp(stream->name, speaks, size) == 0) {
            by_old_name = i;
        }
    }
    return by_old_name;
}

static bool put_join(struct settings *settings, const char *value,
                     char reason[REASON_SIZE]) {
    if (settings->join_count == JOINS_MOST) {
        return refuse(
            reason, "cannot add join file", value,
            "a recorder can join at most one swarm and one neighbourhood");
    }
    return put_text(&settings->joins[settings->join_count], keys[KEY_JOIN],
                    value, reason) &&
           ++settings->join_count != 0;
}

/* ---- the door ----------------------------------------------------------- */

static bool put_own(struct settings *settings, unsigned key, const char *value,
                    char reason[REASON_SIZE]) {
    const char *name = keys[key];

    switch (key) {
    case KEY_JOIN:
        return put_join(settings, value, reason);
    case KEY_STATE:
        return put_text(&settings->state, name, value, reason);
    case KEY_EXEC:
        return put_text(&settings->exec, name, value, reason);
    case KEY_LISTEN:
        return check_address(SOCKET_OF_NODE, value, reason) &&
               put_text(&settings->listen, name, value, reason);
    case KEY_SPEAKS:
        return put_text(&settings->speaks, name, value, reason);
    case KEY_HTTP:
        return check_address(SOCKET_OF_HTTP, value, reason) &&
               put_text(&settings->http, name, value, reason);
    case KEY_TOKEN:
        return put_text(&settings->token_file, name, value, reason);
    case KEY_DASHBOARD:
        return put_text(&settings->dashboard, name, value, reason);
    case KEY_FIRST_ESTIMATE:
        return put_text(&settings->first_estimate, name, value, reason);
    case KEY_EVENTS:
        return put_text(&settings->record_events, name, value, reason);
    case KEY_EVENTS_SIZE:
        return put_size(&settings->events_size, name, value, reason);
    case KEY_EPSILON:
    case KEY_DELTA:
    case KEY_RELEASES:
    case KEY_BOUND:
    case KEY_STANDING:
        return terms_put(&settings->privacy,
                         (enum terms_key)(key - KEY_EPSILON), value, reason);
    case KEY_MASKED:
        return put_choice(&settings->masked, name, value, reason);
    case KEY_PROOFS:
        return put_choice(&settings->proofs_always, name, value, reason);
    case KEY_PRESET:
        return presets_know(value, reason) &&
               put_text(&settings->preset, name, value, reason);
    case KEY_TOKEN_ALWAYS:
        return put_choice(&settings->token_always, name, value, reason);
    case KEY_READ_ONLY:
        return put_choice(&settings->http_read_only, name, value, reason);
    case KEY_SIZE:
        return put_size(&settings->keep_size, name, value, reason);
    case KEY_WATCH:
        return put_days(&settings->watch_days, name, value, true, reason);
    default:
        return put_days(&settings->keep_days, name, value, false, reason);
    }
}

bool settings_put(struct settings *settings, const char *stream,
                  const char *key, const char *value,
                  char reason[REASON_SIZE]) {
    const struct source_type *type = settings_source_type(settings, key);
    unsigned found = type != NULL ? KEY_COUNT : find_key(settings, key, reason);

    if (stream == NULL && (type != NULL || found == KEY_NAME)) {
        return refuse(reason, "misplaced key", key,
                      "put it in a [stream NAME] section");
    }
    if (type != NULL) {
        return put_source(settings, stream, type, value, reason);
    }
    if (found == KEY_COUNT) {
        return false;
    }
    if (found == KEY_NAME) {
        return put_by_name(settings, stream, value, reason);
    }
    if (stream != NULL) {
        return refuse(reason, "misplaced key", key,
                      "put it before the first [stream NAME] section");
    }
    if (found != KEY_JOIN && (settings->seen >> found & 1) != 0) {
        return refuse(reason, "duplicate key", key, "set it only once");
    }
    settings->seen |= 1u << found;
    settings->origins[found] = settings->origin;
    return put_own(settings, found, value, reason);
}

const struct setting_origin *settings_origin(const struct settings *settings,
                                             const char *key) {
    char reason[REASON_SIZE];
    unsigned found = find_key(settings, key, reason);

    return found != KEY_COUNT && (settings->seen >> found & 1) != 0
               ? &settings->origins[found]
               : NULL;
}

bool settings_watch_in_vain(const struct settings *settings) {
    unsigned days = settings_watch_days(settings);

    return days != 0 && days < SETTINGS_WATCH_LEAST;
}

unsigned settings_watch_days(const struct settings *settings) {
    return (settings->seen >> KEY_WATCH & 1) != 0 ? settings->watch_days
                                                  : WATCH_DAYS;
}

void settings_free(struct settings *settings) {
    for (size_t i = 0; i < settings->count; i++) {
        free(settings->streams[i].name);
        free(settings->streams[i].place);
    }
    free(settings->state);
    for (size_t i = 0; i < settings->join_count; i++) {
        free(settings->joins[i]);
    }
    free(settings->listen);
    free(settings->speaks);
    free(settings->http);
    free(settings->token_file);
    free(settings->dashboard);
    free(settings->record_events);
    free(settings->first_estimate);
    free(settings->exec);
    free(settings->preset);
    *settings = (struct settings){.source_types = settings->source_types};
}
