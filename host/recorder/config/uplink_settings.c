/*
 * uplink_settings.c: the settings of a stream whose source carries frames.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "settings.h"
#include "source_type.h"
#include "uplink_schema.h"

#define PORT_MAX 223 /* of LoRaWAN applications */

bool uplink_settings_add_schema(struct uplink_settings *uplinks,
                                const char *text, char reason[REASON_SIZE]) {
    struct fault fault = {0};

    if (uplink_schema_check_all(&text, 1, &fault) != QRES_OK) {
        return setting_refuse(reason, "invalid schema value", text,
                              fault.reason);
    }
    return string_array_add(&uplinks->schemas, text) == QRES_OK ||
           setting_refuse(reason, "cannot add schema", text, "out of memory");
}

void uplink_settings_free(struct uplink_settings *uplinks) {
    string_array_free(&uplinks->schemas);
    *uplinks = (struct uplink_settings){0};
}

/* ---- keys --------------------------------------------------------------- */

bool uplink_settings_put_enabled(const struct setting_key *key, void *target,
                                 const char *value, char reason[REASON_SIZE]) {
    struct uplink_settings *uplinks =
        &((struct stream_setting *)target)->uplinks;

    (void)key;
    uplinks->is_enabled =
        strcmp(value, "yes") == 0 || strcmp(value, "true") == 0;
    return uplinks->is_enabled || strcmp(value, "no") == 0 ||
           strcmp(value, "false") == 0 ||
           setting_refuse(reason, "invalid uplinks value", value,
                          "expected yes or no");
}

bool uplink_settings_put_schema(const struct setting_key *key, void *target,
                                const char *value, char reason[REASON_SIZE]) {
    (void)key;
    return uplink_settings_add_schema(
        &((struct stream_setting *)target)->uplinks, value, reason);
}

bool uplink_settings_put_port(const struct setting_key *key, void *target,
                              const char *value, char reason[REASON_SIZE]) {
    uint64_t port = scalar_parse_count(value, PORT_MAX);

    (void)key;
    if (port == 0) {
        return setting_refuse(reason, "invalid uplink-port value", value,
                              "expected a LoRaWAN port from 1 to 223");
    }
    ((struct stream_setting *)target)->uplinks.port = (unsigned)port;
    return true;
}

/* ---- combinations ------------------------------------------------------- */

static bool check_disabled(const struct stream_setting *stream,
                           char reason[REASON_SIZE]) {
    const struct uplink_settings *uplinks = &stream->uplinks;
    const char *given = uplinks->schemas.count != 0 ? "schema"
                        : uplinks->port != 0        ? "uplink-port"
                        : uplinks->max_devices != 0 ? "max-devices"
                                                    : NULL;

    if (given != NULL) {
        (void)snprintf(reason, REASON_SIZE,
                       "stream %.100s: %s applies only to uplinks; add "
                       "--uplinks %.100s, or uplinks = yes in its section",
                       stream->name, given, stream->name);
    }
    return given == NULL;
}

/* Why a stream cannot carry frames, or NULL. */
static const char *find_conflict(const struct stream_setting *stream) {
    if (stream->part != NULL || stream->type->is_joined) {
        return "uplinks cannot be combined with NAME/PART; each device is "
               "already a series, so use a plain stream name";
    }
    if (stream->by_name || stream->key != NULL) {
        return "uplinks cannot be combined with by-name or key; the schema "
               "names the fields, and the tag is always device";
    }
    if (stream->time != NULL || stream->time_zone != NULL) {
        return "uplinks cannot be combined with time or time-zone; timestamps "
               "come from the arrival times of the frames";
    }
    return NULL;
}

static bool check_enabled(const struct stream_setting *stream,
                          char reason[REASON_SIZE]) {
    const char *problem = find_conflict(stream);
    struct fault fault = {0};

    if (problem == NULL &&
        uplink_schema_check_all(
            (const char *const *)stream->uplinks.schemas.items,
            stream->uplinks.schemas.count, &fault) != QRES_OK) {
        problem = fault.reason;
    }
    if (problem != NULL) {
        (void)snprintf(reason, REASON_SIZE, "stream %.100s: %s", stream->name,
                       problem);
    }
    return problem == NULL;
}

bool uplink_settings_check(const struct settings *settings,
                           char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (!(stream->uplinks.is_enabled ? check_enabled
                                         : check_disabled)(stream, reason)) {
            return false;
        }
    }
    return true;
}
