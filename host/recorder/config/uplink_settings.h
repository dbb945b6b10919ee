/*
 * uplink_settings.h: the settings of a stream whose source carries frames.
 *
 * Module: recorder/config. A function that returns false writes the reason.
 */
#ifndef QRESD_UPLINK_SETTINGS_H
#define QRESD_UPLINK_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>

#include "terms.h"
#include "typed_array.h"

struct setting_key;
struct settings;

struct uplink_settings {
    bool is_enabled;
    struct string_array schemas;
    unsigned port;        /* 0: any */
    unsigned max_devices; /* 0 unless enabled */
};

bool uplink_settings_add_schema(struct uplink_settings *uplinks,
                                const char *text, char reason[REASON_SIZE]);
void uplink_settings_free(struct uplink_settings *uplinks);

/* Parsers for the table of keys; `target` is a struct stream_setting. */
bool uplink_settings_put_enabled(const struct setting_key *key, void *target,
                                 const char *value, char reason[REASON_SIZE]);
bool uplink_settings_put_schema(const struct setting_key *key, void *target,
                                const char *value, char reason[REASON_SIZE]);
bool uplink_settings_put_port(const struct setting_key *key, void *target,
                              const char *value, char reason[REASON_SIZE]);

/* Whether they suit each other and their streams, once all are known. */
bool uplink_settings_check(const struct settings *settings,
                           char reason[REASON_SIZE]);

#endif
