/*
 * settings_forward.c: the settings of forwarding and of receiving.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdlib.h>

#include "protocol_mqtt.h"
#include "replica_forward.h"
#include "settings.h"
#include "visible.h"

static bool refuse(char reason[REASON_SIZE], const char *subject,
                   const char *problem) {
    (void)snprintf(reason, REASON_SIZE, "%s: %s", subject, problem);
    return false;
}

static bool add_target(struct forward_settings *forward, const char *url,
                       char reason[REASON_SIZE]) {
    struct fault fault = {0};
    struct forward_url parsed;

    if (forward_url_parse(&parsed, url, &fault) != QRES_OK) {
        return refuse(reason, "invalid forward URL", fault.reason);
    }
    for (size_t i = 0; i < forward->count; i++) {
        if (forward_url_hash(forward->targets[i].options[FORWARD_URL]) ==
            forward_url_hash(url)) {
            return setting_refuse(reason, "duplicate forward URL", url,
                                  "set it only once");
        }
    }
    if (forward->count == FORWARD_TARGETS_MAX) {
        return setting_refuse(reason, "cannot forward to", url,
                              "the limit is 8 targets");
    }
    return setting_put_text(
               &forward->targets[forward->count].options[FORWARD_URL],
               "forward", url, reason) &&
           ++forward->count != 0;
}

static bool add_option(struct forward_settings *forward,
                       const struct setting_key *key, const char *value,
                       char reason[REASON_SIZE]) {
    char **option;

    if (forward->count == 0) {
        return setting_refuse(
            reason, "misplaced key", key->name,
            "put it after the forward URL that it applies to");
    }
    option = &forward->targets[forward->count - 1].options[key->offset];
    if (*option != NULL) {
        return setting_refuse(reason, "duplicate key", key->name,
                              "set it only once after each forward URL");
    }
    if (key->offset == FORWARD_INTERVAL && setting_interval_ms(value) == 0) {
        return setting_refuse(
            reason, "invalid forward-interval value", value,
            "expected an interval from 1ms to 60m, such as 10s or 5m");
    }
    if (key->choices != NULL && !setting_check_choices(key, value, reason)) {
        return false;
    }
    return setting_put_text(option, key->name, value, reason);
}

bool settings_forward_put(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]) {
    struct settings *settings = target;
    struct forward_settings *forward = &settings->forward;
    bool is_valid = key->offset == FORWARD_URL
                        ? add_target(forward, value, reason)
                        : add_option(forward, key, value, reason);

    if (is_valid) {
        forward->origins[forward->count - 1][key->offset] = settings->origin;
    }
    return is_valid;
}

/* The name also appears in a header of e-mail, within quotes. */
bool settings_forward_check_site(const char *value, char reason[REASON_SIZE]) {
    const size_t size = strcspn(value, "/\\\"");
    size_t at = 0;

    for (size_t step = 1; at < size && step != 0; at += step) {
        step = visible_size((const uint8_t *)value + at, size - at);
    }
    return (value[at] == '\0' && size != 0 && size < FORWARD_SITE_SIZE) ||
           setting_refuse(reason, "invalid site value", value,
                          "expected 1 to 63 bytes of UTF-8 text without "
                          "slashes or double quotes");
}

bool settings_forward_check_topic(const char *value, char reason[REASON_SIZE]) {
    struct fault fault = {0};

    if (strlen(value) > FORWARD_URL_MAX || strstr(value, "://") != NULL) {
        return refuse(
            reason, "invalid receive value",
            "expected a topic of at most 512 bytes, such as qres; the mqtt "
            "setting names the broker");
    }
    return mqtt_topic_check(value, &fault) == QRES_OK ||
           setting_refuse(reason, "invalid receive value", value, fault.reason);
}

/* NULL if there is none. */
static const char *find_conflict(const struct forward_target *target) {
    const struct mqtt_broker server = forward_target_server(target);
    bool is_mqtt = forward_target_url(target).is_mqtt;

    if (is_mqtt != (target->options[FORWARD_SECRET_FILE] != NULL)) {
        return is_mqtt
                   ? "MQTT requires forward-secret-file, with the secret of "
                     "the "
                     "receiver's receive-secret-file"
                   : "forward-secret-file applies only to MQTT; for a token or "
                     "password, set forward-credentials-file";
    }
    if (is_mqtt && forward_target_kind(target) != FORWARD_TO_UNKNOWN &&
        forward_target_kind(target) != FORWARD_TO_QRESD) {
        return "only qresd receives over MQTT; remove forward-kind";
    }
    if ((server.cert_file == NULL) != (server.key_file == NULL)) {
        return "forward-cert-file and forward-key-file must be set together";
    }
    return !server.url.is_secure &&
                   (server.ca_file != NULL || server.cert_file != NULL)
               ? "certificates require TLS; use https:// or mqtts://"
               : NULL;
}

bool settings_forward_check(const struct settings *settings,
                            char reason[REASON_SIZE]) {
    const struct forward_settings *forward = &settings->forward;

    if (forward->count != 0 && forward->site != NULL &&
        !forward_site_is_valid(qres_cell_of(forward->site))) {
        return setting_refuse(reason, "invalid site value", forward->site,
                              "forwarding requires letters, digits, '-', '_' "
                              "or '.', not starting with '.'");
    }
    for (size_t i = 0; i < forward->count; i++) {
        const char *conflict = find_conflict(&forward->targets[i]);

        if (conflict != NULL) {
            return setting_refuse(reason, "cannot forward to",
                                  forward->targets[i].options[FORWARD_URL],
                                  conflict);
        }
    }
    if (forward->receive != NULL && settings->mqtt.url == NULL) {
        return refuse(reason, "receive requires a broker",
                      "add --mqtt mqtt://HOST:PORT");
    }
    return (forward->receive == NULL) ==
               (forward->receive_secret_file == NULL) ||
           refuse(reason, "receive and receive-secret-file",
                  "set both or neither");
}

const char *settings_forward_key(enum forward_option option) {
    const struct setting_key *key = setting_keys;

    while (key->put != settings_forward_put || key->offset != (size_t)option) {
        key++;
    }
    return key->name;
}

const char *settings_forward_value(const struct forward_target *target,
                                   enum forward_option option) {
    if (option == FORWARD_INTERVAL && target->options[option] == NULL) {
        return forward_target_url(target).is_mqtt ? MQTT_INTERVAL_DEFAULT
                                                  : HTTP_INTERVAL_DEFAULT;
    }
    return target->options[option];
}

void settings_forward_free(struct settings *settings) {
    for (size_t i = 0; i < settings->forward.count; i++) {
        for (unsigned k = 0; k < FORWARD_OPTION_COUNT; k++) {
            free(settings->forward.targets[i].options[k]);
        }
    }
}
