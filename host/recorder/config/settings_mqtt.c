/*
 * settings_mqtt.c: the settings of the connection to an MQTT broker.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <string.h>

#include "protocol_mqtt.h"
#include "settings.h"
#include "source_type.h"

bool settings_mqtt_check_url(const char *value, char reason[REASON_SIZE]) {
    struct fault fault = {0};
    struct mqtt_url url;

    if (mqtt_url_parse(&url, value, &fault) != QRES_OK) {
        (void)snprintf(reason, REASON_SIZE, "invalid mqtt URL: %s",
                       fault.reason);
    }
    return fault.result == QRES_OK;
}

bool settings_mqtt_check_id(const char *value, char reason[REASON_SIZE]) {
    return (mqtt_text_is_valid(value) && strlen(value) <= MQTT_CLIENT_ID_MAX) ||
           setting_refuse(reason, "invalid mqtt-client-id value", value,
                          "expected 1 to 64 bytes of printable UTF-8");
}

bool settings_mqtt_check_events(const char *value, char reason[REASON_SIZE]) {
    struct fault fault = {0};

    return mqtt_topic_check(value, &fault) == QRES_OK ||
           setting_refuse(reason, "invalid mqtt-events value", value,
                          fault.reason);
}

struct mqtt_broker settings_mqtt_broker(const struct settings *settings) {
    const struct mqtt_settings *mqtt = &settings->mqtt;
    struct mqtt_broker broker = {.credentials_file = mqtt->credentials_file,
                                 .ca_file = mqtt->ca_file,
                                 .cert_file = mqtt->cert_file,
                                 .key_file = mqtt->key_file};
    struct fault fault = {0};

    (void)mqtt_url_parse(&broker.url, mqtt->url, &fault);
    QRES_ASSERT(fault.result == QRES_OK);
    return broker;
}

/* ---- combinations ------------------------------------------------------- */

static bool refuse_combination(char reason[REASON_SIZE], const char *subject,
                               const char *problem) {
    (void)snprintf(reason, REASON_SIZE, "%s %s", subject, problem);
    return false;
}

static bool check_topic_streams(const struct settings *settings,
                                bool *has_topic, char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        if (strcmp(stream->type->key, "topic") != 0) {
            continue;
        }
        *has_topic = true;
        if (stream->part != NULL || stream->by_name) {
            return setting_refuse(
                reason, "cannot use topic in stream", stream->name,
                "topic cannot be combined with NAME/PART or by-name; give one "
                "stream several topics, or use +field in the pattern");
        }
    }
    return true;
}

static bool check_without_broker(const struct settings *settings,
                                 bool has_topic, char reason[REASON_SIZE]) {
    const char *user = has_topic ? "topic" : NULL;

    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (strncmp(key->name, "mqtt-", 5) == 0 &&
            settings_origin(settings, key->name) != NULL) {
            user = key->name;
        }
    }
    return user == NULL ||
           refuse_combination(reason, user,
                              "requires a broker: add --mqtt mqtt://HOST:PORT");
}

bool settings_mqtt_check(const struct settings *settings,
                         char reason[REASON_SIZE]) {
    const struct mqtt_settings *mqtt = &settings->mqtt;
    bool has_topic = false;

    if (!check_topic_streams(settings, &has_topic, reason)) {
        return false;
    }
    if (mqtt->url == NULL) {
        return check_without_broker(settings, has_topic, reason);
    }
    if (!has_topic && mqtt->events == NULL &&
        settings->forward.receive == NULL) {
        return refuse_combination(
            reason, "mqtt",
            "is unused: add --topic STREAM=PATTERN or --mqtt-events TOPIC");
    }
    if ((mqtt->cert_file == NULL) != (mqtt->key_file == NULL)) {
        return refuse_combination(reason, "mqtt-cert-file and mqtt-key-file",
                                  "must be set together");
    }
    return settings_mqtt_broker(settings).url.is_secure ||
           (mqtt->ca_file == NULL && mqtt->cert_file == NULL) ||
           refuse_combination(
               reason,
               mqtt->ca_file != NULL ? "mqtt-ca-file" : "mqtt-cert-file",
               "requires TLS: use a URL that starts with mqtts://");
}

bool settings_mqtt_check_files(const struct settings *settings,
                               char reason[REASON_SIZE]) {
    struct fault fault = {0};
    struct mqtt_broker broker;

    if (settings->mqtt.url == NULL) {
        return true;
    }
    broker = settings_mqtt_broker(settings);
    return mqtt_client_check(&broker, &fault) == QRES_OK ||
           refuse_combination(reason, "mqtt:", fault.reason);
}
