/*
 * settings_show.c: the settings as they hold, and who said each.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base_cli.h"
#include "hook.h"
#include "protocol_mqtt.h"
#include "remote_settings.h"
#include "setting_keys.h"
#include "source_type.h"

#define HIDDEN_ARGUMENTS " ***"

#define NUMBER_SIZE 32   /* of a number as text */
#define ORIGIN_SIZE 4200 /* a path and a line number */

struct shown {
    const struct settings *settings;
    const char *state;
    FILE *out;
    const struct setting_key *keys[SETTING_KEYS]; /* sorted; ends with NULL */
};

static int compare_keys(const void *first, const void *second) {
    const struct setting_key *a = *(const struct setting_key *const *)first;
    const struct setting_key *b = *(const struct setting_key *const *)second;

    if (a->topic != b->topic) {
        return a->topic < b->topic ? -1 : 1;
    }
    if (a->rank != b->rank) {
        return b->rank == 0 || (a->rank != 0 && a->rank < b->rank) ? -1 : 1;
    }
    return (a > b) - (a < b);
}

static void sort_keys(const struct setting_key *keys[SETTING_KEYS]) {
    size_t count = 0;

    for (; setting_keys[count].name != NULL; count++) {
        keys[count] = &setting_keys[count];
    }
    keys[count] = NULL;
    qsort((void *)keys, count, sizeof(const struct setting_key *),
          compare_keys);
}

/* The quote that keeps " ;" from starting a comment; or "". */
static const char *choose_quote(const char *value) {
    return strstr(value, " ;") == NULL && strstr(value, "\t;") == NULL ? ""
           : strchr(value, '"') == NULL                                ? "\""
                                                                       : "'";
}

static const char *format_origin(const struct setting_origin *origin,
                                 char text[ORIGIN_SIZE]) {
    if (origin == NULL) {
        return "default";
    }
    if (origin->preset != NULL) {
        (void)snprintf(text, ORIGIN_SIZE, "preset %s", origin->preset);
    } else if (origin->file != NULL) {
        (void)snprintf(text, ORIGIN_SIZE, "%s:%u", origin->file, origin->line);
    } else {
        return "command line";
    }
    return text;
}

const char *settings_hide_arguments(const char *command,
                                    char out[STATE_PATH_SIZE]) {
    size_t end;

    if (command == NULL) {
        return NULL;
    }
    end = strspn(command, " \t");
    while (strchr(" \t", command[end]) == NULL) {
        size_t size = quoted_size(command, end);

        end += size != 0 ? size : 1;
    }
    return command[end + strspn(command + end, " \t")] == '\0'
               ? command
               : state_path(out, "%.*s" HIDDEN_ARGUMENTS, (int)end, command);
}

bool setting_check_command(const char *value, char reason[REASON_SIZE]) {
    char shown[STATE_PATH_SIZE];

    return settings_hide_arguments(value, shown) == value ||
           strcmp(shown, value) != 0 ||
           setting_refuse(reason, "invalid command", value,
                          "--show has hidden its arguments; put them back");
}

/* The keys of a stream have no origin. */
static void show_line(const struct shown *shown, const struct setting_key *key,
                      const struct setting_origin *origin, const char *value) {
    const char *name = key->alias != NULL ? key->alias : key->name;
    const char *quote;
    char place[ORIGIN_SIZE];
    char command[STATE_PATH_SIZE];
    int width;

    if (value == NULL) {
        return;
    }
    value = key->is_command ? settings_hide_arguments(value, command) : value;
    quote = key->is_command ? "" : choose_quote(value);
    width = (int)(strlen(name) + strlen(value));
    (void)fprintf(shown->out, "%s = %s%s%s", name, quote, value, quote);
    if (key->is_of_stream) {
        (void)fputc('\n', shown->out);
        return;
    }
    (void)fprintf(shown->out, "%*s ; %s\n", width < 34 ? 34 - width : 0, "",
                  format_origin(origin, place));
}

static const char *format_term(const struct settings *settings,
                               enum terms_key term, char text[NUMBER_SIZE]) {
    if (!(settings->privacy.epsilon > 0)) {
        return term == TERMS_EPSILON ? "off" : NULL;
    }
    if (term == (settings->privacy.blocks != 0 ? TERMS_BOUND : TERMS_BLOCKS)) {
        return NULL;
    }
    (void)snprintf(text, NUMBER_SIZE, "%.15g",
                   terms_get(settings->privacy, term));
    return text;
}

/* The value of a key that has at most one; NULL if it has none. */
static const char *format_value(const struct shown *shown,
                                const struct setting_key *key,
                                const void *target, char text[NUMBER_SIZE]) {
    const void *member = (const char *)target + key->offset;
    uint64_t number;

    if (key->kind == SETTING_TERM) {
        return format_term(shown->settings, (enum terms_key)key->offset, text);
    }
    if (member == &shown->settings->sync) {
        return settings_sync(shown->settings);
    }
    if (key->kind == SETTING_TEXT) {
        return member == &shown->settings->state ? shown->state
                                                 : *(char *const *)member;
    }
    if (key->kind == SETTING_BOOLEAN) {
        return *(const bool *)member  ? "yes"
               : key->initial != NULL ? "no"
                                      : NULL;
    }
    number = key->kind == SETTING_SIZE ? *(const uint64_t *)member
                                       : *(const unsigned *)member;
    (void)snprintf(text, NUMBER_SIZE, "%" PRIu64, number);
    return number != 0 || key->initial != NULL ? text : NULL;
}

void settings_log_retention(const struct settings *settings,
                            const struct settings *next) {
    static const char *const names[] = {"keep-days", "keep-hours-days",
                                        "keep-size"};
    const struct shown shown = {.settings = settings};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const struct setting_key *key = setting_key_find(names[i]);
        char number[NUMBER_SIZE];
        char place[ORIGIN_SIZE];

        if (format_value(&shown, key, settings, number) != NULL &&
            (next == NULL || format_value(&shown, key, next, place) == NULL)) {
            news("%s %s = %s (%s)",
                 next == NULL ? "applying" : "no longer applying", key->name,
                 number,
                 format_origin(settings_origin(settings, key->name), place));
        }
    }
}

/* Each forward URL is followed by its own keys. */
static void show_targets(const struct shown *shown) {
    const struct forward_settings *forward = &shown->settings->forward;

    for (size_t i = 0; i < forward->count; i++) {
        const struct forward_target *target = &forward->targets[i];

        for (unsigned k = 0; k < FORWARD_OPTION_COUNT; k++) {
            show_line(shown, setting_key_find(settings_forward_key(k)),
                      target->options[k] != NULL ? &forward->origins[i][k]
                                                 : NULL,
                      settings_forward_value(target, k));
        }
    }
}

/* Likewise for the URLs of one notification key. */
static void show_remotes(const struct shown *shown,
                         const struct setting_key *key) {
    struct remote_server server;

    for (const struct remote_setting *at = shown->settings->remotes; at != NULL;
         at = at->next) {
        if (key != remote_settings_key(at->kind, REMOTE_URL)) {
            continue;
        }
        for (unsigned k = 0; k < REMOTE_OPTION_COUNT; k++) {
            if (at->options[k] != NULL) {
                show_line(shown, remote_settings_key(at->kind, k),
                          &at->origins[k],
                          remote_settings_shown(at, k, &server));
            }
        }
    }
}

/* The value from release 0.5 if it differs and has an effect; or NULL. */
static const char *find_old_default(const struct settings *settings,
                                    const struct setting_key *key) {
    if (settings->exec != NULL && strcmp(key->name, "exec-retry") == 0) {
        return "no";
    }
    return settings->keep_size != 0 && strcmp(key->name, "eviction-order") == 0
               ? "arrival"
               : NULL;
}

static void show_key(const struct shown *shown, const struct setting_key *key,
                     const void *target) {
    const struct setting_origin *origin =
        settings_origin(shown->settings, key->name);
    char text[NUMBER_SIZE];

    if (origin == NULL && shown->settings->has_old_defaults) {
        show_line(shown, key, NULL, find_old_default(shown->settings, key));
    }
    if (!setting_key_is_shown(key, shown->settings, target) ||
        (key->is_quiet && origin == NULL)) {
        return;
    }
    if (key->kind == SETTING_OTHER) {
        for (size_t i = 0; key->get != NULL && key->get(target, i) != NULL;
             i++) {
            show_line(shown, key, origin, key->get(target, i));
        }
    } else if (key->kind == SETTING_REMOTE) {
        show_remotes(shown, key);
    } else if (key->kind != SETTING_TARGET) {
        show_line(shown, key, origin, format_value(shown, key, target, text));
    } else if (key->offset == FORWARD_URL) {
        show_targets(shown);
    }
}

/* A key that can repeat has each of its arguments on a line of `places`. */
static void show_source(const struct source_type *type, const char *places,
                        FILE *out) {
    char place[MQTT_PATTERN_SIZE_MAX + 1];

    while (type->can_repeat && strchr(places, '\n') != NULL) {
        int size = (int)strcspn(places, "\n");

        (void)snprintf(place, sizeof place, "%.*s", size, places);
        (void)fprintf(out, "%s = %s%s%s\n", type->key, choose_quote(place),
                      place, choose_quote(place));
        places += size + 1;
    }
    (void)fprintf(out, "%s = %s%s%s\n", type->key, choose_quote(places), places,
                  choose_quote(places));
}

static void show_stream(const struct shown *shown,
                        const struct stream_setting *stream) {
    const struct stream_setting *streams = shown->settings->streams;
    FILE *out = shown->out;
    const char *place = stream->place == NULL ? "yes" : stream->place;

    if (stream->type->is_joined) {
        return;
    }
    if (stream->part == NULL) {
        (void)fprintf(out, "\n[stream %s]\n", stream->name);
    } else {
        (void)fprintf(out, "\n[stream %s/%s]\n", streams[stream->table].name,
                      stream->part);
    }
    show_source(stream->type, place, out);
    for (size_t k = 0; shown->keys[k] != NULL; k++) {
        if (shown->keys[k]->is_of_stream) {
            show_key(shown, shown->keys[k], stream);
        }
    }
}

void settings_show(const struct settings *settings, const char *state,
                   FILE *out) {
    struct shown shown = {.settings = settings, .state = state, .out = out};
    const struct setting_topic *last = NULL;

    sort_keys(shown.keys);
    for (size_t k = 0; shown.keys[k] != NULL; k++) {
        const struct setting_topic *topic =
            &setting_topics[shown.keys[k]->topic];

        if (topic != last && topic->section != NULL &&
            (topic->is_shown == NULL || topic->is_shown(settings))) {
            (void)fprintf(out, "\n[%s]\n", topic->section);
        }
        last = topic;
        if (!shown.keys[k]->is_of_stream) {
            show_key(&shown, shown.keys[k], settings);
        }
    }
    for (size_t i = 0; i < settings->count; i++) {
        show_stream(&shown, &settings->streams[i]);
    }
}

void settings_describe(FILE *out) {
    const struct setting_key *keys[SETTING_KEYS];

    sort_keys(keys);
    (void)fputs("name\targument\ttopic\ttype\tinitial\tunset\tchoices\talias\th"
                "elp\tdetails\n",
                out);
    for (size_t k = 0; keys[k] != NULL; k++) {
        const struct setting_key *key = keys[k];
        const char *const cells[] = {
            key->argument, setting_topics[key->topic].title,
            key->type,     key->initial,
            key->unset,    key->choices,
            key->alias,    key->help,
            key->details};

        (void)fputs(key->name, out);
        for (size_t i = 0; i < sizeof cells / sizeof *cells; i++) {
            (void)fprintf(out, "\t%s", cells[i] != NULL ? cells[i] : "");
        }
        (void)fputc('\n', out);
    }
}
