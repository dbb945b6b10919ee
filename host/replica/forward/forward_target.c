/*
 * forward_target.c: the URL of a target, and the files needed to reach it.
 *
 * Module: replica/forward.
 */
#include "replica_forward.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "protocol_mqtt.h"
#include "server_url.h"

const char *const forward_kind_names[FORWARD_KIND_COUNT] = {
    "auto", "influxdb", "victoriametrics", "qresd", "generic"};

static const struct url_scheme forward_schemes[] = {
    {"http://", 80, false},
    {"https://", 443, true},
    {"http+insecure://", 80, false},
    {"mqtt://", 1883, false},
    {"mqtts://", 8883, true},
    {"mqtt+insecure://", 1883, false},
    {0}};

/* Any other parameter might be a password, or change the unit of time. */
static bool is_known_parameter(const char *text) {
    static const char *const names[] = {
        "db=",    "rp=",     "consistency=", "org=",
        "orgID=", "bucket=", "extra_label="};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strncmp(text, names[i], strlen(names[i])) == 0) {
            return true;
        }
    }
    return false;
}

static int complete_http(struct forward_url *url, const char *text,
                         const char *path, struct fault *fault) {
    const char *query = path + strcspn(path, "?");
    const char *host = strstr(text, "://");
    bool has_path = query - path > 1;

    for (const char *at = query; *at != '\0'; at += 1 + strcspn(at + 1, "&")) {
        if (!is_known_parameter(at + 1)) {
            return fault_set(
                fault, QRES_E_ARG,
                "expected only the parameters db, rp, consistency, org, orgID, "
                "bucket and extra_label; for a password or token, set "
                "forward-credentials-file");
        }
    }
    (void)snprintf(url->place, sizeof url->place, "%.*s%.*s%s%s%cprecision=ns",
                   (int)strcspn(text, "+:"), text,
                   (int)((has_path ? query : path) - host), host,
                   has_path ? "" : "/write", query, *query != '\0' ? '&' : '?');
    return QRES_OK;
}

static int complete_mqtt(struct forward_url *url, const char *path,
                         struct fault *fault) {
    if (strchr(path, '?') != NULL) {
        return fault_set(
            fault, QRES_E_ARG,
            "expected mqtt://HOST[:PORT][/TOPIC] without parameters");
    }
    (void)snprintf(url->place, sizeof url->place, "%s",
                   strlen(path) > 1 ? path + 1 : FORWARD_TOPIC_DEFAULT);
    return mqtt_topic_check(url->place, fault);
}

int forward_url_parse(struct forward_url *url, const char *text,
                      struct fault *fault) {
    struct server_url parts;

    *url = (struct forward_url){.is_mqtt = false};
    if (memchr(text, '@', strcspn(text, "?")) != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "it contains a user name or password, which other "
                         "users could read; put USER:PASSWORD in a file and "
                         "set forward-credentials-file");
    }
    if (strlen(text) > FORWARD_URL_MAX ||
        !server_url_parse(&parts, text, forward_schemes)) {
        return fault_set(fault, QRES_E_ARG,
                         "expected http[s]://HOST[:PORT][/PATH] or "
                         "mqtt[s]://HOST[:PORT][/TOPIC], in at most %d ASCII "
                         "characters without spaces",
                         FORWARD_URL_MAX);
    }
    url->is_mqtt = strncasecmp(text, "mqtt", 4) == 0;
    url->server =
        (struct mqtt_url){parts.address, parts.scheme->is_secure,
                          strstr(parts.scheme->prefix, URL_INSECURE) != NULL};
    return url->is_mqtt ? complete_mqtt(url, parts.path, fault)
                        : complete_http(url, text, parts.path, fault);
}

struct forward_url forward_target_url(const struct forward_target *target) {
    struct fault fault = {0};
    struct forward_url url;

    (void)forward_url_parse(&url, target->options[FORWARD_URL], &fault);
    QRES_ASSERT(fault.result == QRES_OK);
    return url;
}

enum forward_kind forward_target_kind(const struct forward_target *target) {
    const char *name = target->options[FORWARD_KIND];

    for (unsigned i = 0; name != NULL && i < FORWARD_KIND_COUNT; i++) {
        if (strcmp(name, forward_kind_names[i]) == 0) {
            return (enum forward_kind)i;
        }
    }
    return FORWARD_TO_UNKNOWN;
}

struct mqtt_broker forward_target_server(const struct forward_target *target) {
    return (struct mqtt_broker){.url = forward_target_url(target).server,
                                .credentials_file =
                                    target->options[FORWARD_CREDENTIALS_FILE],
                                .ca_file = target->options[FORWARD_CA_FILE],
                                .cert_file = target->options[FORWARD_CERT_FILE],
                                .key_file = target->options[FORWARD_KEY_FILE]};
}

struct clear_login forward_target_login(const struct forward_target *target) {
    return clear_login_of(forward_target_url(target).is_mqtt ? "mqtt" : "http",
                          forward_target_server(target));
}
