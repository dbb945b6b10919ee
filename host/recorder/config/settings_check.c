/*
 * settings_check.c: whether settings go together.
 *
 * Program: qresd.
 */
#include <stdio.h>

#include "settings.h"

static bool refuse(char reason[REASON_SIZE], const char *text) {
    (void)snprintf(reason, REASON_SIZE, "%s", text);
    return false;
}

static bool check_members(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    bool are_idle = terms_are_idle(&settings->privacy);

    if (settings->record_events != NULL && settings->join_count == 0) {
        return refuse(reason, "record-events is for a member of a swarm: "
                              "--join says of which");
    }
    if ((settings->privacy.epsilon > 0 || settings->masked || are_idle) &&
        settings->join_count == 0) {
        return refuse(reason, "privacy and masked are for a member of a swarm: "
                              "--join says of which");
    }
    if (settings->proofs_always && !settings->masked &&
        settings_origin(settings, "proofs-always")->preset == NULL) {
        return refuse(reason, "proofs-always does nothing without masked");
    }
    if (are_idle) {
        return refuse(reason, "privacy-releases, -delta, -bound and -days do "
                              "nothing without privacy, the epsilon");
    }
    return true;
}

static bool check_streams(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    const char *idle = settings_idle(settings);
    const char *column;

    if (idle != NULL) {
        (void)snprintf(
            reason, REASON_SIZE, "stream %.80s has no source%s", idle,
            settings->http == NULL ? "; what is posted needs --http" : "");
        return false;
    }
    if (settings->speaks != NULL &&
        settings_speaker(settings, &column) == settings->count) {
        (void)snprintf(reason, REASON_SIZE, "speaks: there is no stream %.80s",
                       settings->speaks);
        return false;
    }
    return true;
}

static bool check_http(const struct settings *settings,
                       char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        if (settings->http_read_only &&
            settings->streams[i].type->post != NULL) {
            (void)snprintf(reason, REASON_SIZE,
                           "stream %.80s: with http-read-only nothing can be "
                           "posted",
                           settings->streams[i].name);
            return false;
        }
    }
    return true;
}

bool settings_check(const struct settings *settings, char reason[REASON_SIZE]) {
    if (settings->count == 0 && settings->join_count == 0) {
        return refuse(reason, "nothing to record: --stdin, --follow or --udp "
                              "says what");
    }
    return check_members(settings, reason) && check_streams(settings, reason) &&
           check_http(settings, reason);
}
