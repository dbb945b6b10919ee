/*
 * setting_keys.h: the table of all configuration keys, and presets.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_SETTING_KEYS_H
#define QRES_HOST_SETTING_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "settings.h"
#include "state_file.h"

/* ==== Setting keys (setting_keys.c) ======================================= */

/*
 * The table of settings, with one row for each key. The options, the help, the
 * configuration file, --show and docs/reference/configuration.md all follow
 * from the rows.
 */

/* In the order of --show. */
enum setting_topic_id {
    TOPIC_STREAM,
    TOPIC_UPLINK,
    TOPIC_GENERAL,
    TOPIC_NOTIFICATION,
    TOPIC_MQTT,
    TOPIC_FORWARD,
    TOPIC_SWARM,
    TOPIC_PRIVACY,
    TOPIC_HTTP,
    TOPIC_COUNT
};

/* How a value is stored. */
enum setting_kind {
    SETTING_OTHER,   /* as `put` and `get` define it */
    SETTING_TEXT,    /* an allocated char * */
    SETTING_BOOLEAN, /* bool */
    SETTING_NUMBER,  /* unsigned */
    SETTING_SIZE,    /* uint64_t */
    SETTING_TERM,    /* `offset` is an enum terms_key */
    SETTING_REMOTE,  /* `offset` is a REMOTE_KEY() */
    SETTING_TARGET   /* `offset` is an enum forward_option */
};

/* `target` is a struct stream_setting if `is_of_stream`, or struct settings. */
struct setting_key {
    const char *name;
    /* Of the option. For a stream key, STREAM=VALUE, or STREAM for yes. */
    const char *argument;
    enum setting_topic_id topic;
    unsigned rank; /* its place in the topic; 0: after those, in table order */

    const char *help;    /* a phrase, for the help and the reference */
    const char *details; /* further Markdown for the reference; or NULL */
    const char *type;    /* for the reference */
    const char *initial; /* the default value, which `put` stores; or NULL */
    const char *unset;   /* or else a phrase for the default; or NULL */
    const char *choices; /* the accepted words, separated by spaces; or NULL */
    const char *alias;   /* its name in the section of its topic; or NULL */

    /* Stores a value. False: `reason` has the error. NULL for a source. */
    bool (*put)(const struct setting_key *key, void *target, const char *value,
                char reason[REASON_SIZE]);
    /* For SETTING_OTHER: value number `index`, or NULL after the last. */
    const char *(*get)(const void *target, size_t index);
    /* Validates a text before it is stored; or NULL. */
    bool (*check)(const char *value, char reason[REASON_SIZE]);
    /* False: the key gets neither `initial` nor a line in --show. Or NULL. */
    bool (*applies)(const void *target);
    /* False: the key gets `initial`, but no line in --show. Or NULL. */
    bool (*is_shown)(const void *target);
    size_t offset; /* of its member in the target */
    enum setting_kind kind;
    bool is_of_stream;
    bool can_repeat;
    bool is_command; /* its quotes are kept, and its arguments not shown */
    bool can_be_no;  /* the text `no` leaves it unset */
    bool is_quiet;   /* --show omits its default */
};

/* Ends with a NULL name. */
extern const struct setting_key setting_keys[];

/* NULL if there is no such key. */
const struct setting_key *setting_key_find(const char *name);
bool setting_key_is_shown(const struct setting_key *key,
                          const struct settings *settings, const void *target);
/* Stores the defaults of the keys that were not set. Call it after presets. */
bool setting_keys_put_defaults(struct settings *settings,
                               char reason[REASON_SIZE]);

/* Parses a count with the unit ms, s, m, h or d; 0 if the text is invalid. */
uint64_t setting_duration_ms(const char *text);
/* Parses 200ms, 30s or 5m, up to an hour; 0 if the text is invalid. */
uint64_t setting_interval_ms(const char *text);
/* Parses HH:MM into minutes after midnight; -1 if the text is invalid. */
int setting_time_of_day_min(const char *text);
/* Writes `PROBLEM "VALUE": REMEDY` and returns false. */
bool setting_refuse(char reason[REASON_SIZE], const char *problem,
                    const char *value, const char *remedy);

/* ==== Presets (presets.c) ================================================= */

/* Settings by the name of what a recorder is for. */

/*
 * Puts what settings->preset has and nobody has said. Call it when all else was
 * taken: without a swarm there is nobody to keep a secret from.
 */
bool presets_apply(struct settings *settings, char reason[REASON_SIZE]);

/* ==== Settings show (settings_show.c) ===================================== */

/* The settings as they hold, and who said each. */

/* A command for reports, whose arguments may be secret. Accepts NULL. */
const char *settings_hide_arguments(const char *command,
                                    char out[STATE_PATH_SIZE]);

/* Lines that `--config` takes. Files of secrets are named, not read. */
void settings_show(const struct settings *settings, const char *state,
                   FILE *out);
/*
 * Logs the retention limits and their origins. With `next`, logs only those
 * that it removes, because the start after a reload logs the others.
 */
void settings_log_retention(const struct settings *settings,
                            const struct settings *next);
/* The table of settings as tab-separated values, for the reference. */
void settings_describe(FILE *out);

#endif
