/*
 * settings_forward.h: the settings of forwarding and of receiving.
 *
 * Module: recorder/config. A forward-* key belongs to the preceding `forward`.
 */
#ifndef QRESD_SETTINGS_FORWARD_H
#define QRESD_SETTINGS_FORWARD_H

#include "setting_keys.h"

#define HTTP_INTERVAL_DEFAULT "10s"
#define MQTT_INTERVAL_DEFAULT "1m" /* larger batches compress better */

/* Stores a key whose offset is an enum forward_option. */
bool settings_forward_put(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]);
bool settings_forward_check_site(const char *value, char reason[REASON_SIZE]);
bool settings_forward_check_topic(const char *value, char reason[REASON_SIZE]);

/* Whether the keys fit together. */
bool settings_forward_check(const struct settings *settings,
                            char reason[REASON_SIZE]);

/* The name of an option, and its value or default; NULL if it has neither. */
const char *settings_forward_key(enum forward_option option);
const char *settings_forward_value(const struct forward_target *target,
                                   enum forward_option option);
void settings_forward_free(struct settings *settings);

#endif
