/*
 * settings_mqtt.h: the settings of the connection to an MQTT broker.
 *
 * Module: recorder/config.
 */
#ifndef QRESD_SETTINGS_MQTT_H
#define QRESD_SETTINGS_MQTT_H

#include "mqtt_broker.h"
#include "settings.h"

#define MQTT_CLIENT_ID_MAX 64 /* bytes */

/* The values of single keys. False: `reason` has the error. */
bool settings_mqtt_check_url(const char *value, char reason[REASON_SIZE]);
bool settings_mqtt_check_id(const char *value, char reason[REASON_SIZE]);
bool settings_mqtt_check_events(const char *value, char reason[REASON_SIZE]);

/* Whether the keys fit together. */
bool settings_mqtt_check(const struct settings *settings,
                         char reason[REASON_SIZE]);
/* Whether the library and the files can be used, before a start or a reload. */
bool settings_mqtt_check_files(const struct settings *settings,
                               char reason[REASON_SIZE]);

/* The broker of checked settings that have one. It points into them. */
struct mqtt_broker settings_mqtt_broker(const struct settings *settings);

#endif
