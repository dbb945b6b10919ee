/*
 * settings.c: strict keys; a wrong one stops the start.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "databases.h"
#include "day_files.h"
#include "remote_settings.h"
#include "settings.h"
#include "source_type.h"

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

static const struct setting_key *find_key(const char *word,
                                          char reason[REASON_SIZE]) {
    const struct setting_key *key = setting_key_find(word);
    struct near_word meant = {.typed = word, .size = strlen(word)};

    if (key != NULL) {
        return key;
    }
    if (strcmp(word, "dashboard-exec") == 0) {
        (void)snprintf(
            reason, REASON_SIZE,
            "the key dashboard-exec was removed; " DASHBOARD_EXEC_REMEDY);
        return NULL;
    }
    for (key = setting_keys; key->name != NULL; key++) {
        near_word_try(&meant, key->name);
    }
    (void)snprintf(reason, REASON_SIZE, "unknown key \"%.40s\"%s", word,
                   meant.hint);
    return NULL;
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
        (void)setting_refuse(
            reason, "invalid stream name", name,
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
    if (!setting_put_text(&stream->name, "stream", name, reason)) {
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
    QRES_ASSERT(part->part != NULL);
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
        (void)setting_refuse(reason, "cannot add stream", name,
                             "out of memory");
        return NULL;
    }
    own[slash - name] = '\0';
    table = find_name(settings, own, reason);
    if (table != NULL && (table->by_name || table->part != NULL ||
                          (table->type != NULL && !has_parts(table)))) {
        (void)setting_refuse(
            reason, "cannot add a part to stream", own,
            "a stream has either its own source or parts ([stream "
            "NAME/PART] sections), not both; remove one or the other");
        table = NULL;
    }
    own[slash - name] = '.';
    part = table == NULL ? NULL : find_name(settings, own, reason);
    free(own);
    if (part != NULL) {
        if (part->part == NULL && part->type != NULL) {
            (void)setting_refuse(
                reason, "cannot add part", name,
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

static bool add_place(struct stream_setting *stream, const char *place,
                      char reason[REASON_SIZE]) {
    size_t size = strlen(stream->place);
    char *places = realloc(stream->place, size + strlen(place) + 2);

    if (places == NULL) {
        return setting_refuse(reason, "cannot add", place, "out of memory");
    }
    places[size] = '\n';
    memcpy(places + size + 1, place, strlen(place) + 1);
    stream->place = places;
    return true;
}

static bool put_source(struct settings *settings, const char *name,
                       const struct source_type *type, const char *place,
                       char reason[REASON_SIZE]) {
    struct stream_setting *stream = find_stream(settings, name, reason);

    if (stream == NULL ||
        (type->check != NULL && !type->check(place, reason))) {
        return false;
    }
    if (stream->type == type && type->can_repeat) {
        return add_place(stream, place, reason);
    }
    if (stream->type != NULL) {
        return setting_refuse(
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
    return !type->has_place ||
           setting_put_text(&stream->place, type->key, place, reason);
}

static bool put_stream_key(struct settings *settings, const char *name,
                           const struct setting_key *key, const char *value,
                           char reason[REASON_SIZE]) {
    struct stream_setting *stream = find_stream(settings, name, reason);
    size_t number = (size_t)(key - setting_keys);

    QRES_ASSERT(key->put != NULL); /* or else its source type is missing */
    if (stream == NULL) {
        return false;
    }
    stream->seen[number / 8] |= (uint8_t)(1U << number % 8);
    return key->put(key, stream, value, reason);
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

/* In a file of release 0.3, `speaks` has only so many bytes of a long name. */
#define OLD_NAME_SIZE 42

static size_t find_target(const struct settings *settings, const char *target,
                          const char **column) {
    const char *speaks = target == NULL ? "" : target;
    const char *colon = strchr(speaks, ':');
    size_t size = strcspn(speaks, ":");
    size_t by_old_name = settings->count;

    *column = colon != NULL ? colon + 1 : NULL;
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (stream->part == NULL &&
            (size == 0 || (strlen(stream->name) == size &&
                           memcmp(stream->name, speaks, size) == 0))) {
            return i;
        }
        if (stream->part == NULL && size == OLD_NAME_SIZE &&
            strncmp(stream->name, speaks, size) == 0) {
            by_old_name = i;
        }
    }
    return by_old_name;
}

size_t settings_speaker(const struct settings *settings, const char **column) {
    return find_target(settings, settings->speaks, column);
}

bool settings_speaker_name(const struct settings *settings,
                           char name[STREAM_NAME_SIZE]) {
    return settings_target_stream(settings, settings->speaks, name);
}

bool settings_target_stream(const struct settings *settings, const char *target,
                            char name[STREAM_NAME_SIZE]) {
    const char *column;
    size_t index = find_target(settings, target, &column);
    char typed[STREAM_NAME_SIZE];
    char *state;
    bool is_valid;

    if (index != settings->count) {
        (void)snprintf(name, STREAM_NAME_SIZE, "%s",
                       settings->streams[index].name);
        return true;
    }
    if (target == NULL || !(settings_accept_measurements(settings) ||
                            (column != NULL && strchr(column, '{') != NULL))) {
        return false;
    }
    (void)snprintf(typed, sizeof typed, "%.*s", (int)strcspn(target, ":"),
                   target);
    state = state_folder(settings->state);
    is_valid = state != NULL && database_resolve_stream(state, typed, name);
    free(state);
    return is_valid;
}

bool settings_has_speaker(const struct settings *settings,
                          const char **column) {
    char name[STREAM_NAME_SIZE];

    (void)settings_speaker(settings, column);
    return settings_speaker_name(settings, name);
}

/* ---- all keys ----------------------------------------------------------- */

bool settings_put(struct settings *settings, const char *stream,
                  const char *key, const char *value,
                  char reason[REASON_SIZE]) {
    const struct source_type *type = settings_source_type(settings, key);
    const struct setting_key *found =
        type != NULL ? NULL : find_key(key, reason);
    size_t number;

    if (type == NULL && found == NULL) {
        return false;
    }
    settings_digest_key(settings, stream, key, value);
    if (stream == NULL && (type != NULL || found->is_of_stream)) {
        return setting_refuse(reason, "misplaced key", key,
                              "put it in a [stream NAME] section");
    }
    if (type != NULL) {
        return put_source(settings, stream, type, value, reason);
    }
    if (found->is_of_stream) {
        return put_stream_key(settings, stream, found, value, reason);
    }
    if (stream != NULL) {
        return setting_refuse(reason, "misplaced key", key,
                              "put it before the first [stream NAME] section");
    }
    if (!found->can_repeat && settings_origin(settings, key) != NULL) {
        return setting_refuse(reason, "duplicate key", key, "set it only once");
    }
    if (found->can_be_no && strcmp(value, "no") == 0) {
        return true;
    }
    number = (size_t)(found - setting_keys);
    settings->is_seen[number] = true;
    settings->origins[number] = settings->origin;
    return found->put(found, settings, value, reason);
}

const struct setting_origin *settings_origin(const struct settings *settings,
                                             const char *key) {
    const struct setting_key *found = setting_key_find(key);

    return found != NULL && settings->is_seen[found - setting_keys]
               ? &settings->origins[found - setting_keys]
               : NULL;
}

bool settings_exec_retries(const struct settings *settings) {
    return settings_origin(settings, "exec-retry") != NULL
               ? settings->exec_retry
               : !settings->has_old_defaults;
}

bool settings_deletes_by_arrival(const struct settings *settings) {
    return settings_origin(settings, "eviction-order") != NULL
               ? strcmp(settings->eviction_order, "arrival") == 0
               : settings->has_old_defaults;
}

bool settings_watch_in_vain(const struct settings *settings) {
    return settings->watch_days != 0 &&
           settings->watch_days < SETTINGS_WATCH_LEAST;
}

void settings_free(struct settings *settings) {
    for (size_t i = 0; i < settings->count; i++) {
        free(settings->streams[i].name);
        free(settings->streams[i].place);
        setting_keys_free(&settings->streams[i], true);
        uplink_settings_free(&settings->streams[i].uplinks);
    }
    for (size_t i = 0; i < settings->join_count; i++) {
        free(settings->joins[i]);
    }
    predictor_settings_free(settings);
    rule_settings_free(settings);
    series_settings_free(settings);
    remote_settings_free(settings);
    settings_forward_free(settings);
    setting_keys_free(settings, false);
    *settings = (struct settings){.source_types = settings->source_types};
}
