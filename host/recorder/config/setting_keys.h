/*
 * setting_keys.h: the keys of the configuration, other than sources.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_SETTING_KEYS_H
#define QRESD_SETTING_KEYS_H

#include "settings.h"

struct setting_key {
    const char *name;
    /*
     * Stores a value in `target`, a struct stream_setting if the key is that of
     * a stream and otherwise a struct settings. False: `reason` has the error.
     */
    bool (*put)(const struct setting_key *key, void *target, const char *value,
                char reason[REASON_SIZE]);
    size_t offset; /* of its member in the target */
    bool is_text;  /* that member is an allocated string */
    bool is_of_stream;
    bool can_repeat;
    /* Validates a text before it is stored; or NULL. */
    bool (*check)(const char *value, char reason[REASON_SIZE]);
};

/* Ends with a NULL name. */
extern const struct setting_key setting_keys[];

/* NULL if there is no such key. */
const struct setting_key *setting_key_find(const char *name);
/* Frees the strings of a struct stream_setting, or else a struct settings. */
void setting_keys_free(void *target, bool is_stream);

/* Parses 200ms, 30s or 5m, up to an hour; 0 if the text is invalid. */
uint64_t setting_interval_ms(const char *text);
/* Writes `PROBLEM "VALUE": REMEDY` and returns false. */
bool setting_refuse(char reason[REASON_SIZE], const char *problem,
                    const char *value, const char *remedy);
/* Replaces `*text` with a copy of a value that is not empty. */
bool setting_put_text(char **text, const char *key, const char *value,
                      char reason[REASON_SIZE]);

#endif
