/*
 * setting_values.c: parses and checks the values of single settings.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdlib.h>
#include <string.h>

#include "anomaly_events.h"
#include "base_cli.h"
#include "base_collections.h"
#include "contact_list.h"
#include "remote_kinds.h"
#include "source_type.h"

#define DAYS_MOST   100000
#define SYNC_MAX_MS 3600000
#define COUNT_MAX   100000000

void *setting_member(const struct setting_key *key, void *target) {
    return (char *)target + key->offset;
}

bool setting_refuse(char reason[REASON_SIZE], const char *problem,
                    const char *value, const char *remedy) {
    (void)snprintf(reason, REASON_SIZE, "%s \"%.200s%s\": %s", problem, value,
                   strlen(value) > 200 ? "..." : "", remedy);
    return false;
}

static bool refuse_value(char reason[REASON_SIZE], const char *key,
                         const char *value, const char *remedy) {
    char problem[48];

    (void)snprintf(problem, sizeof problem, "invalid %s value", key);
    return setting_refuse(reason, problem, value, remedy);
}

bool setting_put_text(char **text, const char *key, const char *value,
                      char reason[REASON_SIZE]) {
    char *copy = value[0] == '\0' ? NULL : strdup(value);

    if (copy == NULL) {
        return refuse_value(reason, key, value,
                            value[0] == '\0' ? "it must not be empty"
                                             : "out of memory");
    }
    free(*text);
    *text = copy;
    return true;
}

bool setting_check_choices(const struct setting_key *key, const char *value,
                           char reason[REASON_SIZE]) {
    char remedy[REASON_SIZE / 2] = "expected";

    for (const char *at = key->choices; *at != '\0'; at = cli_choice_next(at)) {
        size_t size = strlen(remedy);

        if (strlen(value) == (size_t)cli_choice_size(at) &&
            strncmp(at, value, strlen(value)) == 0) {
            return true;
        }
        (void)snprintf(remedy + size, sizeof remedy - size, "%s %.*s",
                       at == key->choices             ? ""
                       : *cli_choice_next(at) != '\0' ? ","
                                                      : " or",
                       cli_choice_size(at), at);
    }
    return refuse_value(reason, key->name, value, remedy);
}

bool setting_store_text(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    return (key->choices == NULL ||
            setting_check_choices(key, value, reason)) &&
           (key->check == NULL || key->check(value, reason)) &&
           setting_put_text(setting_member(key, target), key->name, value,
                            reason);
}

bool setting_store_choice(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]) {
    bool *choice = setting_member(key, target);

    *choice = strcmp(value, "yes") == 0;
    return *choice || strcmp(value, "no") == 0 ||
           refuse_value(reason, key->name, value, "expected yes or no");
}

static bool parse_days(unsigned *days, const char *key, const char *value,
                       bool may_be_none, char reason[REASON_SIZE]) {
    size_t digits = strspn(value, "0123456789");
    unsigned long count = strtoul(value, NULL, 10);

    if (digits == 0 || value[digits] != '\0' || (count == 0 && !may_be_none)) {
        return refuse_value(reason, key, value,
                            may_be_none
                                ? "expected a number of days"
                                : "expected a number of days, at least 1");
    }
    *days = count > DAYS_MOST ? DAYS_MOST : (unsigned)count;
    return true;
}

bool setting_store_size(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    return byte_size_read(value, setting_member(key, target)) ||
           refuse_value(reason, key->name, value, BYTE_SIZE_EXPECTED);
}

bool setting_store_count(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]) {
    uint64_t count = scalar_parse_count(value, COUNT_MAX);

    if (count == 0) {
        return refuse_value(reason, key->name, value,
                            "expected a number from 1 to 100000000");
    }
    *(unsigned *)setting_member(key, target) = (unsigned)count;
    return true;
}

bool setting_store_days(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    return parse_days(setting_member(key, target), key->name, value, false,
                      reason);
}

bool setting_store_days_or_zero(const struct setting_key *key, void *target,
                                const char *value, char reason[REASON_SIZE]) {
    return parse_days(setting_member(key, target), key->name, value, true,
                      reason);
}

/* ---- single keys -------------------------------------------------------- */

bool setting_check_listen(const char *value, char reason[REASON_SIZE]) {
    struct net_address ignored;

    return settings_parse_address(SOCKET_OF_NODE, value, &ignored, reason);
}

bool setting_check_contacts(const char *value, char reason[REASON_SIZE]) {
    struct contact_list ignored;
    const char *problem = contact_list_parse(&ignored, value);

    return problem == NULL ||
           setting_refuse(reason, "invalid contacts", value, problem);
}

bool setting_check_http(const char *value, char reason[REASON_SIZE]) {
    struct net_address ignored;

    return settings_parse_address(SOCKET_OF_HTTP, value, &ignored, reason);
}

uint64_t setting_duration_ms(const char *text) {
    size_t digits = strspn(text, "0123456789");
    const char *unit = text + digits;
    uint64_t count = digits < 10 ? strtoul(text, NULL, 10) : 0;

    return strcmp(unit, "ms") == 0  ? count
           : strcmp(unit, "s") == 0 ? count * 1000
           : strcmp(unit, "m") == 0 ? count * 60000
           : strcmp(unit, "h") == 0 ? count * 3600000
           : strcmp(unit, "d") == 0 ? count * 86400000
                                    : 0;
}

uint64_t setting_interval_ms(const char *text) {
    uint64_t ms = strchr(text, 'h') == NULL ? setting_duration_ms(text) : 0;

    return ms <= SYNC_MAX_MS ? ms : 0;
}

bool setting_check_sync(const char *value, char reason[REASON_SIZE]) {
    return setting_interval_ms(value) != 0 ||
           refuse_value(reason, "sync", value,
                        "expected an interval from 1ms to 60m, such as 200ms, "
                        "30s or 5m");
}

/* Even an almost empty sync writes a page, so the interval decides the wear. */
const char *settings_sync(const struct settings *settings) {
    return settings_acknowledge_early(settings) &&
                   settings_origin(settings, "sync") == NULL
               ? "5s"
               : settings->sync;
}

uint64_t settings_sync_ms(const struct settings *settings) {
    return setting_interval_ms(settings_sync(settings));
}

bool settings_acknowledge_early(const struct settings *settings) {
    return strcmp(settings->acknowledge, "early") == 0;
}

bool setting_check_sensitivity(const char *value, char reason[REASON_SIZE]) {
    return strcmp(value, "off") == 0 || anomaly_sensitivity_parse(value) != 0 ||
           refuse_value(reason, "anomaly-sensitivity", value,
                        "expected " ANOMALY_SENSITIVITY_RANGE ", or off");
}

uint32_t settings_anomaly_sensitivity(const struct settings *settings) {
    return anomaly_sensitivity_parse(settings->anomaly_sensitivity);
}

bool setting_check_anomaly_peers(const char *value, char reason[REASON_SIZE]) {
    const char *at = value;

    do {
        if (strspn(at, " \t") == strcspn(at, ",")) {
            return refuse_value(reason, "anomaly-peers", value,
                                "expected field names, such as temp,hum");
        }
        at += strcspn(at, ",");
    } while (*at++ != '\0');
    return true;
}

bool setting_check_late_after(const char *value, char reason[REASON_SIZE]) {
    return strcmp(value, "off") == 0 || setting_duration_ms(value) >= 1000 ||
           refuse_value(
               reason, "late-after", value,
               "expected a duration such as 90s, 30m, 6h or 2d, or off");
}

int64_t settings_late_after_s(const struct settings *settings) {
    return (int64_t)(setting_duration_ms(settings->late_after) / 1000);
}

bool setting_check_notify_repeat(const char *value, char reason[REASON_SIZE]) {
    return strcmp(value, "off") == 0 || setting_duration_ms(value) >= 60000 ||
           refuse_value(reason, "notify-repeat", value,
                        "expected a duration of at least 1m, such as 30m, 4h "
                        "or 1d, or off");
}

int64_t settings_notify_repeat_s(const struct settings *settings) {
    return (int64_t)(setting_duration_ms(settings->notify_repeat) / 1000);
}

bool setting_check_heartbeat_interval(const char *value,
                                      char reason[REASON_SIZE]) {
    uint64_t interval_ms = setting_duration_ms(value);

    return (interval_ms >= 1000 && interval_ms <= 86400000) ||
           refuse_value(reason, "heartbeat-interval", value,
                        "expected a duration from 1s to 1d, such as 30s or 5m");
}

int setting_time_of_day_min(const char *text) {
    size_t size = strspn(text, "0123456789");
    long hour = strtol(text, NULL, 10);
    long minute;

    if (size == 0 || size > 2 || text[size] != ':' ||
        strspn(text + size + 1, "0123456789") != 2 || text[size + 3] != '\0') {
        return -1;
    }
    minute = strtol(text + size + 1, NULL, 10);
    return hour < 24 && minute < 60 ? (int)(60 * hour + minute) : -1;
}

bool setting_check_notify_daily(const char *value, char reason[REASON_SIZE]) {
    return setting_time_of_day_min(value) >= 0 ||
           refuse_value(reason, "notify-daily", value,
                        "expected a local time from 00:00 to 23:59");
}

bool setting_check_hosts(const char *value, char reason[REASON_SIZE]) {
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_, ";

    return value[strspn(value, allowed)] == '\0' ||
           refuse_value(reason, "http-hosts", value,
                        "expected host names without a scheme, port or "
                        "wildcard, as in qres.example.org,recorder");
}

/* The error does not quote the URL, which may contain a token by mistake. */
bool setting_check_dashboard_url(const char *value, char reason[REASON_SIZE]) {
    static const struct url_scheme schemes[] = {
        {"https://", 443, true}, {"http://", 80, false}, {0}};
    size_t size = strlen(value);
    struct server_url url;

    if (size <= DASHBOARD_URL_MAX &&
        strspn(value, REMOTE_WORD_BYTES ".:/[]~%+") == size &&
        server_url_parse(&url, value, schemes)) {
        return true;
    }
    (void)snprintf(reason, REASON_SIZE,
                   "invalid dashboard-url value: expected "
                   "http[s]://HOST[:PORT][/PATH] in at most %d characters, "
                   "without a login, token, '?' or '#'",
                   DASHBOARD_URL_MAX);
    return false;
}

bool setting_store_body_size(const struct setting_key *key, void *target,
                             const char *value, char reason[REASON_SIZE]) {
    return setting_store_size(key, target, value, reason) &&
           (*(uint64_t *)setting_member(key, target) <= (uint64_t)1 << 30 ||
            refuse_value(reason, key->name, value, "expected at most 1G"));
}

bool setting_store_join(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    struct settings *settings = target;

    if (settings->join_count == JOINS_MOST) {
        return setting_refuse(
            reason, "cannot add join file", value,
            "a recorder can join at most one swarm and one neighbourhood");
    }
    return setting_put_text(&settings->joins[settings->join_count], key->name,
                            value, reason) &&
           ++settings->join_count != 0;
}

bool setting_store_term(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    return terms_put(&((struct settings *)target)->privacy,
                     (enum terms_key)key->offset, key->name, value, reason);
}

bool setting_store_by_name(const struct setting_key *key, void *target,
                           const char *value, char reason[REASON_SIZE]) {
    const struct stream_setting *stream = target;

    if (stream->part != NULL ||
        (stream->type != NULL && stream->type->is_joined)) {
        return setting_refuse(
            reason, "cannot set by-name for stream", stream->name,
            "by-name requires a stream with a single source, not one "
            "joined from NAME/PART sources");
    }
    return setting_store_choice(key, target, value, reason);
}
