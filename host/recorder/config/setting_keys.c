/*
 * setting_keys.c: the table of keys, and the parsers of their values.
 *
 * Module: recorder/config.
 */
#include "setting_keys.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "anomaly_value.h"
#include "byte_size.h"
#include "input_settings.h"
#include "predictor_settings.h"
#include "presets.h"
#include "settings_address.h"
#include "settings_forward.h"
#include "settings_mqtt.h"

#define DAYS_MOST   100000
#define SYNC_MAX_MS 3600000
#define COUNT_MAX   100000000

static void *member_of(const struct setting_key *key, void *target) {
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

static bool put_text(const struct setting_key *key, void *target,
                     const char *value, char reason[REASON_SIZE]) {
    return (key->check == NULL || key->check(value, reason)) &&
           setting_put_text(member_of(key, target), key->name, value, reason);
}

static bool put_choice(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]) {
    bool *choice = member_of(key, target);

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

static bool put_size(const struct setting_key *key, void *target,
                     const char *value, char reason[REASON_SIZE]) {
    return byte_size_read(value, member_of(key, target)) ||
           refuse_value(reason, key->name, value, BYTE_SIZE_EXPECTED);
}

static bool put_count(const struct setting_key *key, void *target,
                      const char *value, char reason[REASON_SIZE]) {
    size_t digits = strspn(value, "0123456789");
    unsigned long count = strtoul(value, NULL, 10);

    if (value[digits] != '\0' || count == 0 || count > COUNT_MAX) {
        return refuse_value(reason, key->name, value,
                            "expected a number from 1 to 100000000");
    }
    *(unsigned *)member_of(key, target) = (unsigned)count;
    return true;
}

static bool put_days(const struct setting_key *key, void *target,
                     const char *value, char reason[REASON_SIZE]) {
    return parse_days(member_of(key, target), key->name, value, false, reason);
}

static bool put_days_or_zero(const struct setting_key *key, void *target,
                             const char *value, char reason[REASON_SIZE]) {
    return parse_days(member_of(key, target), key->name, value, true, reason);
}

/* ---- single keys -------------------------------------------------------- */

static bool check_listen(const char *value, char reason[REASON_SIZE]) {
    struct net_address ignored;

    return settings_parse_address(SOCKET_OF_NODE, value, &ignored, reason);
}

static bool check_http(const char *value, char reason[REASON_SIZE]) {
    struct net_address ignored;

    return settings_parse_address(SOCKET_OF_HTTP, value, &ignored, reason);
}

uint64_t setting_interval_ms(const char *text) {
    size_t digits = strspn(text, "0123456789");
    const char *unit = text + digits;
    uint64_t count = digits < 10 ? strtoul(text, NULL, 10) : 0;
    uint64_t ms = strcmp(unit, "ms") == 0  ? count
                  : strcmp(unit, "s") == 0 ? count * 1000
                  : strcmp(unit, "m") == 0 ? count * 60000
                                           : 0;

    return ms <= SYNC_MAX_MS ? ms : 0;
}

static bool check_sync(const char *value, char reason[REASON_SIZE]) {
    return setting_interval_ms(value) != 0 ||
           refuse_value(reason, "sync", value,
                        "expected an interval from 1ms to 60m, such as 200ms, "
                        "30s or 5m");
}

uint64_t settings_sync_ms(const struct settings *settings) {
    return setting_interval_ms(settings->sync != NULL ? settings->sync
                                                      : SYNC_DEFAULT);
}

static bool check_sensitivity(const char *value, char reason[REASON_SIZE]) {
    return strcmp(value, "off") == 0 || anomaly_sensitivity_parse(value) != 0 ||
           refuse_value(reason, "anomaly-sensitivity", value,
                        "expected " ANOMALY_SENSITIVITY_RANGE ", or off");
}

uint32_t settings_anomaly_sensitivity(const struct settings *settings) {
    return settings->anomaly_sensitivity != NULL
               ? anomaly_sensitivity_parse(settings->anomaly_sensitivity)
               : QRES_ANOMALY_ONE;
}

static bool check_hosts(const char *value, char reason[REASON_SIZE]) {
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_, ";

    return value[strspn(value, allowed)] == '\0' ||
           refuse_value(reason, "http-hosts", value,
                        "expected host names without a scheme, port or "
                        "wildcard, as in qres.example.org,recorder");
}

static bool put_body_size(const struct setting_key *key, void *target,
                          const char *value, char reason[REASON_SIZE]) {
    return put_size(key, target, value, reason) &&
           (*(uint64_t *)member_of(key, target) <= (uint64_t)1 << 30 ||
            refuse_value(reason, key->name, value, "expected at most 1G"));
}

static bool put_join(const struct setting_key *key, void *target,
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

/* The offset is an enum terms_key. */
static bool put_term(const struct setting_key *key, void *target,
                     const char *value, char reason[REASON_SIZE]) {
    return terms_put(&((struct settings *)target)->privacy,
                     (enum terms_key)key->offset, value, reason);
}

static bool put_by_name(const struct setting_key *key, void *target,
                        const char *value, char reason[REASON_SIZE]) {
    const struct stream_setting *stream = target;

    if (stream->part != NULL ||
        (stream->type != NULL && stream->type->is_joined)) {
        return setting_refuse(
            reason, "cannot set by-name for stream", stream->name,
            "by-name requires a stream with a single source, not one "
            "joined from NAME/PART sources");
    }
    return put_choice(key, target, value, reason);
}

/* ---- the table ---------------------------------------------------------- */

#define VALUE(parser, member)                                                  \
    .put = (parser), .offset = offsetof(struct settings, member)
#define TEXT(member) VALUE(put_text, member), .is_text = true
#define STREAM_VALUE(parser, member)                                           \
    .put = (parser), .offset = offsetof(struct stream_setting, member),        \
    .is_of_stream = true
#define OF_TARGET(option)                                                      \
    .put = settings_forward_put, .offset = (option), .can_repeat = true
#define STREAM_TEXT(member) STREAM_VALUE(put_text, member), .is_text = true

const struct setting_key setting_keys[] = {
    {"state", TEXT(state)},
    {"keep-days", VALUE(put_days, keep_days)},
    {"keep-size", VALUE(put_size, keep_size)},
    {"watch-days", VALUE(put_days_or_zero, watch_days)},
    {"max-streams", VALUE(put_count, max_streams)},
    {"max-series", VALUE(put_count, max_series)},
    {"sync", TEXT(sync), .check = check_sync},
    {"exec", TEXT(exec)},
    {"join", .put = put_join, .can_repeat = true},
    {"listen", TEXT(listen), .check = check_listen},
    {"speaks", TEXT(speaks)},
    {"http", TEXT(http), .check = check_http},
    {"token-file", TEXT(token_file)},
    {"record-events", TEXT(record_events)},
    {"events-size", VALUE(put_size, events_size)},
    {"privacy", .put = put_term, .offset = TERMS_EPSILON},
    {"privacy-delta", .put = put_term, .offset = TERMS_DELTA},
    {"privacy-releases", .put = put_term, .offset = TERMS_RELEASES},
    {"privacy-bound", .put = put_term, .offset = TERMS_BOUND},
    {"privacy-days", .put = put_term, .offset = TERMS_DAYS},
    {"masked", VALUE(put_choice, masked)},
    {"proofs-always", VALUE(put_choice, proofs_always)},
    {"preset", TEXT(preset), .check = presets_know},
    {"token-always", VALUE(put_choice, token_always)},
    {"http-read-only", VALUE(put_choice, http_read_only)},
    {"influx", VALUE(put_choice, influx)},
    {"dashboard", TEXT(dashboard)},
    {"first-estimate", TEXT(first_estimate)},
    {"mqtt", TEXT(mqtt.url), .check = settings_mqtt_check_url},
    {"mqtt-client-id", TEXT(mqtt.client_id), .check = settings_mqtt_check_id},
    {"mqtt-credentials-file", TEXT(mqtt.credentials_file)},
    {"mqtt-ca-file", TEXT(mqtt.ca_file)},
    {"mqtt-cert-file", TEXT(mqtt.cert_file)},
    {"mqtt-key-file", TEXT(mqtt.key_file)},
    {"mqtt-events", TEXT(mqtt.events), .check = settings_mqtt_check_events},
    {"mqtt-naming", TEXT(mqtt.naming), .check = settings_mqtt_check_naming},
    {"max-body", VALUE(put_body_size, max_body)},
    {"max-rate", VALUE(put_count, max_rate)},
    {"keep-hours-days", VALUE(put_days, keep_hours_days)},
    {"read-token-file", TEXT(read_token_file)},
    {"max-query-seconds", VALUE(put_count, max_query_seconds)},
    {"max-query-points", VALUE(put_count, max_query_points)},
    {"http-hosts", TEXT(http_hosts), .check = check_hosts},
    {"predictor", .put = predictor_settings_put, .can_repeat = true},
    {"anomaly-sensitivity", TEXT(anomaly_sensitivity),
     .check = check_sensitivity},
    {"site", TEXT(forward.site), .check = settings_forward_check_site},
    {"forward", OF_TARGET(FORWARD_URL)},
    {"forward-interval", OF_TARGET(FORWARD_INTERVAL)},
    {"forward-credentials-file", OF_TARGET(FORWARD_CREDENTIALS_FILE)},
    {"forward-ca-file", OF_TARGET(FORWARD_CA_FILE)},
    {"forward-cert-file", OF_TARGET(FORWARD_CERT_FILE)},
    {"forward-key-file", OF_TARGET(FORWARD_KEY_FILE)},
    {"forward-secret-file", OF_TARGET(FORWARD_SECRET_FILE)},
    {"receive", TEXT(forward.receive), .check = settings_forward_check_topic},
    {"receive-secret-file", TEXT(forward.receive_secret_file)},
    {"by-name", STREAM_VALUE(put_by_name, by_name)},
    {"key", STREAM_TEXT(key), .check = input_settings_check_key},
    {"time", STREAM_TEXT(time), .check = input_settings_check_time},
    {"time-zone", STREAM_TEXT(time_zone), .check = input_settings_check_zone},
    {"date-order", STREAM_TEXT(date_order),
     .check = input_settings_check_dates},
    {"uplinks", .put = uplink_settings_put_enabled, .is_of_stream = true},
    {"schema", .put = uplink_settings_put_schema, .is_of_stream = true,
     .can_repeat = true},
    {"uplink-port", .put = uplink_settings_put_port, .is_of_stream = true},
    {"max-devices", STREAM_VALUE(put_count, uplinks.max_devices)},
    {"link", STREAM_TEXT(link)},
    {.name = NULL}};

_Static_assert(sizeof setting_keys / sizeof setting_keys[0] <= SETTING_KEYS,
               "each key has an origin");

const struct setting_key *setting_key_find(const char *name) {
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (strcmp(key->name, name) == 0) {
            return key;
        }
    }
    return NULL;
}

void setting_keys_free(void *target, bool is_stream) {
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (key->is_text && key->is_of_stream == is_stream) {
            free(*(char **)member_of(key, target));
        }
    }
}
