/*
 * settings_check.c: whether settings go together.
 *
 * Module: recorder/config.
 */
#include <stdio.h>

#include "recorder_config_private.h"
#include "remote_settings.h"
#include "source_type.h"

static bool refuse(char reason[REASON_SIZE], const char *text) {
    (void)snprintf(reason, REASON_SIZE, "%s", text);
    return false;
}

static bool check_members(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    bool are_idle = terms_are_idle(&settings->privacy);

    if (settings->record_events != NULL && settings->join_count == 0) {
        return refuse(reason,
                      "record-events requires a swarm: add --join FILE");
    }
    if (settings->contacts != NULL && settings->join_count == 0) {
        return refuse(reason, "contacts requires a swarm: add --join FILE");
    }
    if (settings->first_estimate != NULL && settings->join_count == 0) {
        return refuse(reason, "first-estimate requires a vector swarm: add "
                              "--join FILE");
    }
    if ((settings->privacy.epsilon > 0 || settings->masked || are_idle) &&
        settings->join_count == 0) {
        return refuse(reason,
                      "privacy and masked require a swarm: add --join FILE");
    }
    if (settings->proofs_always && !settings->masked &&
        settings_origin(settings, "proofs-always")->preset == NULL) {
        return refuse(reason, "proofs-always applies only to secure "
                              "aggregation; set masked = yes or remove it");
    }
    /* The epsilon of a preset is meant per member. */
    if (settings->privacy.blocks != 0 &&
        (!(settings->privacy.epsilon > 0) ||
         settings_origin(settings, "privacy")->preset != NULL)) {
        return refuse(
            reason,
            "privacy-blocks requires --privacy EPSILON, the budget per block");
    }
    if (settings->privacy.blocks != 0 && settings->privacy.bound > 0) {
        return refuse(reason, "privacy-blocks is the norm to which sums are "
                              "clipped; remove privacy-bound");
    }
    if (are_idle) {
        return refuse(reason, "privacy-releases, privacy-delta, privacy-bound "
                              "and privacy-days require --privacy EPSILON");
    }
    return true;
}

static bool check_streams(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    const char *idle = settings_idle(settings);
    const char *column;

    for (size_t i = 0; idle != NULL && i < settings->count; i++) {
        if (settings->streams[i].name == idle) {
            (void)snprintf(reason, REASON_SIZE,
                           "stream %.80s has no source; %s", idle,
                           settings->streams[i].type != NULL
                               ? "--post also requires --http"
                               : "add one, or correct the name");
            return false;
        }
    }
    if (settings->speaks != NULL && !settings_has_speaker(settings, &column)) {
        (void)snprintf(
            reason, REASON_SIZE,
            "invalid speaks value \"%.80s\": no such stream is configured",
            settings->speaks);
        return false;
    }
    return predictor_settings_check(settings, reason) &&
           uplink_settings_check(settings, reason) &&
           input_settings_check(settings, reason);
}

static bool check_http(const struct settings *settings,
                       char reason[REASON_SIZE]) {
    if (settings->read_token_file != NULL && settings->token_file == NULL) {
        return refuse(reason, "read-token-file requires token-file, without "
                              "which every client can write");
    }
    if (settings->write_token_file != NULL && settings->token_file == NULL) {
        return refuse(reason, "write-token-file requires token-file, without "
                              "which every client can read and delete");
    }
    if ((settings->tls_cert_file == NULL) != (settings->tls_key_file == NULL)) {
        return refuse(reason, "HTTPS requires both tls-cert-file and "
                              "tls-key-file, which may name the same file");
    }
    if (settings->influx && settings->http == NULL) {
        return refuse(reason, "influx requires the HTTP server: add --http "
                              "PORT, such as 8086");
    }
    for (size_t i = 0; i < settings->count; i++) {
        if (settings->http_read_only &&
            settings->streams[i].type->post != NULL) {
            (void)snprintf(
                reason, REASON_SIZE,
                "stream %.80s: post cannot be combined with http-read-only",
                settings->streams[i].name);
            return false;
        }
    }
    return true;
}

bool settings_have_source(const struct settings *settings) {
    return settings->count != 0 || settings->join_count != 0 ||
           settings_accept_measurements(settings);
}

bool settings_check(const struct settings *settings, char reason[REASON_SIZE]) {
    if (!settings_have_source(settings)) {
        return refuse(reason,
                      "nothing to record: add a source with --stdin, "
                      "--follow, --udp, --post, --topic or --influx yes");
    }
    return check_members(settings, reason) && check_streams(settings, reason) &&
           check_http(settings, reason) &&
           remote_settings_check(settings, reason) &&
           settings_forward_check(settings, reason) &&
           settings_mqtt_check(settings, reason);
}
