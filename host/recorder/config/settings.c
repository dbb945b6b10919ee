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
    KEY_NAME,
    KEY_COUNT
};

static const char *const keys[KEY_COUNT] = {
    "state",        "keep-days",      "keep-size",        "watch-days",
    "exec",         "join",           "listen",           "speaks",
    "http",         "token-file",     "record-events",    "events-size",
    "privacy",      "privacy-delta",  "privacy-releases", "privacy-bound",
    "privacy-days", "masked",         "proofs-always",    "preset",
    "token-always", "http-read-only", "dashboard",        "by-name"};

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
    (void)snprintf(reason, REASON_SIZE, "no key \"%.40s\"%s", word, meant.hint);
    return KEY_COUNT;
}

/* ---- values ------------------------------------------------------------- */

static bool refuse(char reason[REASON_SIZE], const char *wanted,
                   const char *value) {
    (void)snprintf(reason, REASON_SIZE, "%s, not \"%.200s%s\"", wanted, value,
                   strlen(value) > 200 ? "..." : "");
    return false;
}

static bool put_text(char **text, const char *value, char reason[REASON_SIZE]) {
    char *copy = value[0] == '\0' ? NULL : strdup(value);

    if (copy == NULL) {
        return refuse(reason, "a word is wanted", value);
    }
    free(*text);
    *text = copy;
    return true;
}

static bool put_choice(bool *choice, const char *value,
                       char reason[REASON_SIZE]) {
    *choice = strcmp(value, "yes") == 0;
    return *choice || strcmp(value, "no") == 0 ||
           refuse(reason, "yes or no is wanted", value);
}

static bool put_days(unsigned *days, const char *value, bool may_be_none,
                     char reason[REASON_SIZE]) {
    size_t digits = strspn(value, "0123456789");
    unsigned long count = strtoul(value, NULL, 10);

    if (digits == 0 || value[digits] != '\0' || (count == 0 && !may_be_none)) {
        return refuse(reason,
                      may_be_none ? "a number of days is wanted"
                                  : "a number of 1 and more is wanted",
                      value);
    }
    *days = count > DAYS_MOST ? DAYS_MOST : (unsigned)count;
    return true;
}

static bool put_size(uint64_t *number, const char *value,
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
        return refuse(reason, "bytes are wanted, as in 500M", value);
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
        (void)refuse(reason,
                     "a stream is named by 1 to 100 letters, digits, '-', '_' "
                     "and '.'",
                     name);
        return NULL;
    }
    if (settings->count == STREAMS_MOST) {
        (void)refuse(reason, "there are too many streams", name);
        return NULL;
    }
    if (!put_text(&stream->name, name, reason)) {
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
            return refuse(reason,
                          "no part is named as another one with a point and "
                          "more behind it",
                          part->part);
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
        (void)refuse(reason, "out of memory", name);
        return NULL;
    }
    own[slash - name] = '\0';
    table = find_name(settings, own, reason);
    if (table != NULL && (table->by_name || table->part != NULL ||
                          (table->type != NULL && !has_parts(table)))) {
        (void)refuse(reason, "a stream has a source or parts", own);
        table = NULL;
    }
    own[slash - name] = '.';
    part = table == NULL ? NULL : find_name(settings, own, reason);
    free(own);
    if (part != NULL) {
        if (part->part == NULL && part->type != NULL) {
            (void)refuse(reason, "another stream has that name with a point",
                         name);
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
        return refuse(reason,
                      has_parts(stream)
                          ? "a stream has a source or parts"
                          : "a stream has one source; several are its parts, "
                            "as in home/north",
                      name);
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
    return !type->has_place || put_text(&stream->place, place, reason);
}

static bool put_by_name(struct settings *settings, const char *name,
                        const char *value, char reason[REASON_SIZE]) {
    struct stream_setting *stream = find_stream(settings, name, reason);

    if (stream == NULL) {
        return false;
    }
    if (stream->part != NULL || has_parts(stream)) {
        return refuse(reason, "by-name is for a stream without parts", name);
    }
    return put_choice(&stream->by_name, value, reason);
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
        return refuse(reason, "a swarm and a neighbourhood can be joined",
                      value);
    }
    return put_text(&settings->joins[settings->join_count], value, reason) &&
           ++settings->join_count != 0;
}

/* ---- the door ----------------------------------------------------------- */

static bool put_own(struct settings *settings, unsigned key, const char *value,
                    char reason[REASON_SIZE]) {
    switch (key) {
    case KEY_JOIN:
        return put_join(settings, value, reason);
    case KEY_STATE:
        return put_text(&settings->state, value, reason);
    case KEY_EXEC:
        return put_text(&settings->exec, value, reason);
    case KEY_LISTEN:
        return check_address(SOCKET_OF_NODE, value, reason) &&
               put_text(&settings->listen, value, reason);
    case KEY_SPEAKS:
        return put_text(&settings->speaks, value, reason);
    case KEY_HTTP:
        return check_address(SOCKET_OF_HTTP, value, reason) &&
               put_text(&settings->http, value, reason);
    case KEY_TOKEN:
        return put_text(&settings->token_file, value, reason);
    case KEY_DASHBOARD:
        return put_text(&settings->dashboard, value, reason);
    case KEY_EVENTS:
        return put_text(&settings->record_events, value, reason);
    case KEY_EVENTS_SIZE:
        return put_size(&settings->events_size, value, reason);
    case KEY_EPSILON:
    case KEY_DELTA:
    case KEY_RELEASES:
    case KEY_BOUND:
    case KEY_STANDING:
        return terms_put(&settings->privacy,
                         (enum terms_key)(key - KEY_EPSILON), value, reason);
    case KEY_MASKED:
        return put_choice(&settings->masked, value, reason);
    case KEY_PROOFS:
        return put_choice(&settings->proofs_always, value, reason);
    case KEY_PRESET:
        return presets_know(value, reason) &&
               put_text(&settings->preset, value, reason);
    case KEY_TOKEN_ALWAYS:
        return put_choice(&settings->token_always, value, reason);
    case KEY_READ_ONLY:
        return put_choice(&settings->http_read_only, value, reason);
    case KEY_SIZE:
        return put_size(&settings->keep_size, value, reason);
    case KEY_WATCH:
        return put_days(&settings->watch_days, value, true, reason);
    default:
        return put_days(&settings->keep_days, value, false, reason);
    }
}

bool settings_put(struct settings *settings, const char *stream,
                  const char *key, const char *value,
                  char reason[REASON_SIZE]) {
    const struct source_type *type = settings_source_type(settings, key);
    unsigned found = type != NULL ? KEY_COUNT : find_key(settings, key, reason);

    if (stream == NULL && (type != NULL || found == KEY_NAME)) {
        return refuse(reason, "this key belongs below a [stream NAME]", key);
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
    if (stream != NULL ||
        (found != KEY_JOIN && (settings->seen >> found & 1) != 0)) {
        return refuse(reason,
                      stream != NULL ? "this key belongs above all streams"
                                     : "a key is said once",
                      key);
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
    free(settings->exec);
    free(settings->preset);
    *settings = (struct settings){.source_types = settings->source_types};
}
