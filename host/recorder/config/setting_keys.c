/*
 * setting_keys.c: the table of settings.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdlib.h>
#include <string.h>

#include "remote_settings.h"
#include "setting_keys.h"
#include "target_names.h"
#include "uplink_receiver.h"

static const char *get_join(const void *target, size_t index) {
    const struct settings *settings = target;

    return index < settings->join_count ? settings->joins[index] : NULL;
}

static const char *get_predictor(const void *target, size_t index) {
    const struct settings *settings = target;

    return index < settings->predictor_count ? settings->predictors[index].text
                                             : NULL;
}

static const char *get_schema(const void *target, size_t index) {
    const struct uplink_settings *uplinks =
        &((const struct stream_setting *)target)->uplinks;

    return index < uplinks->schemas.count ? uplinks->schemas.items[index]
                                          : NULL;
}

static bool has_swarm(const void *target) {
    return ((const struct settings *)target)->join_count != 0;
}

static bool has_broker(const void *target) {
    return ((const struct settings *)target)->mqtt.url != NULL;
}

static bool has_event_log(const void *target) {
    return ((const struct settings *)target)->record_events != NULL;
}

static bool is_masked(const void *target) {
    return ((const struct settings *)target)->masked;
}

static bool has_http_limits(const void *target) {
    const struct settings *settings = target;

    return settings->http != NULL ||
           settings_origin(settings, "max-body") != NULL ||
           settings_origin(settings, "max-rate") != NULL;
}

static bool has_uplinks(const void *target) {
    return ((const struct stream_setting *)target)->uplinks.is_enabled;
}

const struct setting_topic setting_topics[TOPIC_COUNT] = {
    [TOPIC_STREAM] = {.title = "Stream"},
    [TOPIC_UPLINK] = {.title = "Uplink"},
    [TOPIC_GENERAL] = {.title = "General"},
    [TOPIC_NOTIFICATION] = {.title = "Notification"},
    [TOPIC_MQTT] = {.title = "MQTT", .is_shown = has_broker},
    [TOPIC_FORWARD] = {.title = "Forwarding"},
    [TOPIC_SWARM] = {.title = "Swarm"},
    [TOPIC_PRIVACY] = {"Privacy", "privacy", has_swarm},
    [TOPIC_HTTP] = {.title = "HTTP", .section = "security"}};

/* A member of struct settings or of struct stream_setting. */
#define OF(member) .offset = offsetof(struct settings, member)
#define OF_STREAM(member)                                                      \
    .offset = offsetof(struct stream_setting, member), .is_of_stream = true

/* The type in the reference, the parser and the storage of a value. */
#define TEXT(name)                                                             \
    .type = (name), .put = setting_store_text, .kind = SETTING_TEXT
#define BOOLEAN_BY(parser)                                                     \
    .type = "boolean", .put = (parser), .kind = SETTING_BOOLEAN
#define BOOLEAN                                                                \
    BOOLEAN_BY(setting_store_choice), .choices = "yes no", .initial = "no"
#define INTEGER(parser)                                                        \
    .type = "integer", .put = (parser), .kind = SETTING_NUMBER
#define SIZE(parser) .type = "size", .put = (parser), .kind = SETTING_SIZE
#define SOURCE(name) .type = (name), .is_of_stream = true
#define TERM(name, term)                                                       \
    .type = (name), .put = setting_store_term, .kind = SETTING_TERM,           \
    .offset = (term)
#define TARGET(name, option)                                                   \
    .type = (name), .put = settings_forward_put, .kind = SETTING_TARGET,       \
    .offset = (option), .can_repeat = true
#define REMOTE(name, server, option)                                           \
    .type = (name), .put = remote_settings_put, .kind = SETTING_REMOTE,        \
    .offset = REMOTE_KEY(REMOTE_##server, REMOTE_##option)

#define QUOTE(word)    #word
#define DIGITS(number) QUOTE(number)
#define NO_PARTS       "Not available for parts."

/* A prefix of several options means the first one, so add new rows last. */
const struct setting_key setting_keys[] = {
    {"stdin", "STREAM", TOPIC_STREAM, 1, SOURCE("boolean"),
     .help = "record lines from standard input until it ends",
     .details = "Only one stream can."},
    {"follow", "STREAM=FILE", TOPIC_STREAM, 2, SOURCE("path"),
     .help = "record the existing and appended lines of a file, or the lines "
             "from a FIFO or serial port"},
    {"udp", "STREAM=PORT", TOPIC_STREAM, 3, SOURCE("address"),
     .help = "record UDP datagrams, each with one or more lines; PORT listens "
             "on 127.0.0.1, ADDRESS:PORT on that address"},
    {"post", "STREAM", TOPIC_STREAM, 4, SOURCE("boolean"),
     .help = "record rows posted over HTTP; requires --http"},
    {"by-name", "STREAM", TOPIC_STREAM, BOOLEAN_BY(setting_store_by_name),
     OF_STREAM(by_name),
     .help = "each line of the stream starts with a column name, as in "
             "\"north 21.5\"; values that arrive together form one row",
     .details = NO_PARTS},
    {"state", "DIR", TOPIC_GENERAL, 2, TEXT("path"), OF(state),
     .help = "state directory",
     .unset = "$QRES_STATE, otherwise /var/lib/qres for root and "
              "~/.local/state/qres for other users"},
    {"keep-days", "N", TOPIC_GENERAL, 3, INTEGER(setting_store_days),
     OF(keep_days), .help = "delete data older than N days",
     .unset = "keep all", .details = "At least 1."},
    {"keep-hours-days", "N", TOPIC_GENERAL, 4, INTEGER(setting_store_days),
     OF(keep_hours_days),
     .help = "keep hourly rollups for N days, even after --keep-days or "
             "--keep-size has deleted their rows",
     .unset = "as long as the rows",
     .details = "See [Rollups](data-types.md#rollups)."},
    {"keep-size", "BYTES", TOPIC_GENERAL, 5, SIZE(setting_store_size),
     OF(keep_size),
     .help = "delete the oldest days until the archive fits in BYTES; accepts "
             "the suffixes K, M and G",
     .unset = "no limit",
     .details = "Rows that arrived today are never deleted."},
    {"watch-days", "N", TOPIC_GENERAL, 6, INTEGER(setting_store_days_or_zero),
     OF(watch_days), .initial = "56", /* four weeks to learn, four to judge */
     .help = "detect faulty sensors by comparing columns over N days; 0 "
             "disables it",
     .details = "Detection needs at least " DIGITS(SETTINGS_WATCH_LEAST) "."},
    {"exec", "PROGRAM", TOPIC_GENERAL, TEXT("command"), OF(exec),
     .is_command = true, .check = setting_check_command, .can_be_no = true,
     .help = "run PROGRAM with the arguments KIND STREAM TEXT for each "
             "notification; the manual lists the kinds under Metrics and "
             "events",
     .details = "The [event](metrics-and-events.md) is appended to the "
                "command's own arguments. Quotes group words; no shell is "
                "used. Reports show the command's arguments as `***`."},
    {"join", "FILE", TOPIC_SWARM, 1, .type = "path", .put = setting_store_join,
     .get = get_join, .can_repeat = true,
     .help = "join a swarm with a join file from `qres swarm create` or "
             "`init`; may be given twice, for a swarm and a neighbourhood"},
    {"listen", "PORT", TOPIC_SWARM, 2, TEXT("address"), OF(listen),
     .check = setting_check_listen, .initial = "7300", .applies = has_swarm,
     .help = "listen for swarm peers on UDP PORT or ADDRESS:PORT; the node of "
             "a second join file uses the next port"},
    {"speaks", "STREAM", TOPIC_SWARM, 3, TEXT("stream or column"), OF(speaks),
     .help = "train the swarm node on the first numeric column of STREAM, or "
             "on STREAM:COLUMN or STREAM:FIELD{TAG=VALUE}",
     .unset = "the first stream",
     .details = "The tags of a series are sorted by name, as in "
                "`climate:temp{device=a}`; the stream can then be a "
                "measurement."},
    {"http", "PORT", TOPIC_HTTP, 1, TEXT("address"), OF(http),
     .check = setting_check_http,
     .help = "serve the HTTP API and dashboard; PORT listens on 127.0.0.1, "
             "and ADDRESS:PORT requires a token unless ADDRESS is a "
             "loopback address",
     .details = "See [HTTP API](http-api.md)."},
    {"token-file", "FILE", TOPIC_HTTP, 2, TEXT("path"), OF(token_file),
     .help = "require a token in every HTTP request, and give the one in "
             "FILE full access; see also `qres token`",
     .details = "It has 16 or more printable ASCII characters without spaces. "
                "Only its owner may have access to the file."},
    {"read-token-file", "FILE", TOPIC_HTTP, 3, TEXT("path"),
     OF(read_token_file),
     .help = "also accept the token in FILE, but only for GET requests and "
             "queries; requires --token-file",
     .details = "The same rules apply to both files."},
    {"dashboard", "DIR", TOPIC_HTTP, 6, TEXT("path"), OF(dashboard),
     .help = "serve the dashboard from DIR", .unset = "the installed one",
     .details = "Clients can read every file in it."},
    {"first-estimate", "FILE", TOPIC_SWARM, TEXT("path"), OF(first_estimate),
     .help = "in a vector swarm, exchange an approximate global model with "
             "joining nodes, using the gene FILE from `qres gene "
             "train-bottleneck`",
     .details = "Requires `join`."},
    {"record-events", "FILE", TOPIC_SWARM, TEXT("path"), OF(record_events),
     .can_be_no = true,
     .help = "write the node's event log to FILE for `qres-sim replay`; it "
             "excludes the secret key",
     .details = "Requires `join`."},
    {"events-size", "BYTES", TOPIC_SWARM, SIZE(setting_store_size),
     OF(events_size), .initial = "64M", .is_shown = has_event_log,
     .help = "size limit of the event log"},
    {"privacy", "EPSILON", TOPIC_PRIVACY, 1,
     TERM("number or `off`", TERMS_EPSILON), .alias = "epsilon",
     .help = "differential privacy budget for all model updates of the node; "
             "see `qres privacy --help`",
     .unset = "off, so no noise is added",
     .details = "The budget is epsilon, above 0 and at most 1000. Requires "
                "`join`, and does not protect readings sent to a "
                "neighbourhood. A node that has added noise starts without it "
                "only with an explicit `off`."},
    {"privacy-delta", "P", TOPIC_PRIVACY, TERM("number", TERMS_DELTA),
     .alias = "delta", .help = "probability of exceeding the budget",
     .unset = "1e-6",
     .details = "The delta of the (epsilon, delta) guarantee; above 0 and at "
                "most 0.5."},
    {"privacy-releases", "N", TOPIC_PRIVACY, 2, TERM("integer", TERMS_RELEASES),
     .alias = "releases", .unset = "4",
     .help = "number of noised model updates that share the budget",
     .details = "From 1 to 1000000."},
    {"privacy-bound", "NORM", TOPIC_PRIVACY, TERM("number", TERMS_BOUND),
     .alias = "bound", .unset = "0.25",
     .help = "clip each model update to this norm before adding noise",
     .details = "Above 0 and at most 16."},
    {"privacy-days", "N", TOPIC_PRIVACY, 3, TERM("number", TERMS_DAYS),
     .alias = "days", .unset = "91",
     .help = "days for which a noised update is republished before the next "
             "one",
     .details = "Above 0 and at most 100000."},
    {"masked", "yes|no", TOPIC_PRIVACY, BOOLEAN, OF(masked),
     .help = "share the model only through secure aggregation",
     .details = "Requires `join`. A swarm from `swarm init` also requires "
                "`masked.roster` next to the join file. A node that has used "
                "it starts without it only with an explicit `no`."},
    {"proofs-always", "yes|no", TOPIC_PRIVACY, BOOLEAN, OF(proofs_always),
     .is_shown = is_masked,
     .help = "take part only if every model includes a norm proof, and reject "
             "rosters created with --audit; requires --masked",
     .details = "Such a roster audits only a sample of the updates."},
    {"preset", "NAME", TOPIC_GENERAL, 1, TEXT("name"), OF(preset),
     .choices = PRESET_NAMES,
     .help = "defaults for privacy and HTTP: minimal, production or "
             "high-security; --show prints the resulting configuration",
     .details = "See [Presets](#presets)."},
    {"token-always", "yes|no", TOPIC_HTTP, 7, BOOLEAN, OF(token_always),
     .help = "require a token even if --http listens on a loopback "
             "address"},
    {"http-read-only", "yes|no", TOPIC_HTTP, 8, BOOLEAN, OF(http_read_only),
     .help = "reject HTTP requests that post rows, change rules or names, or "
             "start or stop the node",
     .details = "These are all POST requests other than queries. Cannot be "
                "combined with `post`."},
    {"key", "STREAM=FIELDS", TOPIC_STREAM,
     TEXT("field names, separated by commas"), OF_STREAM(key),
     .check = input_settings_check_key,
     .help = "fields that identify a device, such as model,id; they become "
             "tags",
     .details = "See [Tags]"
                "(../guides/recorder-input.md#tell-devices-apart). " NO_PARTS},
    {"time", "STREAM=FIELD", TOPIC_STREAM, TEXT("field name"), OF_STREAM(time),
     .check = input_settings_check_time, .unset = "detect it",
     .help = "field that contains the timestamp, such as params.ts",
     .details = "See [Timestamps]"
                "(../guides/recorder-input.md#set-the-timestamp). " NO_PARTS},
    {"time-zone", "STREAM=ZONE", TOPIC_STREAM,
     TEXT("`UTC`, `local`, offset or IANA name"), OF_STREAM(time_zone),
     .check = input_settings_check_zone,
     .unset = "UTC, or the machine's zone if the newest row is in it",
     .help = "time zone of timestamps that lack one: Europe/Berlin, +02:00 or "
             "local",
     .details = "See [Time zones]"
                "(../guides/recorder-input.md#set-the-timestamp). " NO_PARTS},
    {"date-order", "STREAM=ORDER", TOPIC_STREAM, TEXT("`dmy`, `mdy` or `ymd`"),
     OF_STREAM(date_order), .check = input_settings_check_dates,
     .help = "order of day, month and year in dates such as 06/11/25: dmy, "
             "mdy or ymd",
     .unset = "detect it",
     .details = "See [Dates](input-formats.md#dates-in-the-recorder)."},
    {"decimal-mark", "STREAM=MARK", TOPIC_STREAM, TEXT("`point` or `comma`"),
     OF_STREAM(decimal_mark), .check = input_settings_check_mark,
     .help = "decimal mark of numbers such as 1.234: point or comma",
     .unset = "detect it",
     .details = "See [Tables](../guides/recorder-input.md#record-a-table)."},
    {"influx", "yes|no", TOPIC_HTTP, 9, BOOLEAN, OF(influx),
     .help = "accept InfluxDB line protocol at /write, /api/v2/write and "
             "/api/v3/write_lp, and InfluxQL at /query; requires --http, but "
             "no other source",
     .details = "See [Line protocol]"
                "(../guides/recorder-input.md#receive-line-protocol) and "
                "[InfluxQL](influxql.md)."},
    {"max-streams", "N", TOPIC_GENERAL, 7, INTEGER(setting_store_count),
     OF(max_streams), .initial = "10000",
     .help = "limit on the streams that line protocol creates in one run",
     .details =
         "Each [measurement]"
         "(../guides/recorder-input.md#receive-line-protocol) is a stream."},
    {"max-series", "N", TOPIC_GENERAL, 8, INTEGER(setting_store_count),
     OF(max_series), .initial = "100000",
     .help = "limit on the active series of all streams, each one field of "
             "one set of tags",
     .details = "Rows that would exceed it are rejected, unless their "
                "series are [established](limits.md#series-and-streams)."},
    {"anomaly-sensitivity", "S", TOPIC_GENERAL, 10, TEXT("number or `off`"),
     OF(anomaly_sensitivity), .check = setting_check_sensitivity,
     .initial = "1",
     .help = "sensitivity of anomaly detection, from 0.01 to 10, or off",
     .details = "With `off`, each series needs 1 KB less memory. See "
                "[Find anomalies](../guides/find-anomalies.md)."},
    {"mqtt", "URL", TOPIC_MQTT, TEXT("URL"), OF(mqtt.url),
     .check = settings_mqtt_check_url,
     .help = "connect to the MQTT broker at mqtt://HOST[:PORT], or with TLS "
             "at mqtts://HOST[:PORT]",
     .details = "The default port is 1883, or 8883 with TLS. Requires "
                "`topic`, `mqtt-events` or `receive`. Credentials for a "
                "public address require TLS or `mqtt+insecure://`."},
    {"topic", "STREAM=PATTERN", TOPIC_STREAM, 5, SOURCE("pattern"),
     .help = "record the MQTT messages that match PATTERN, as in "
             "tele/+device/SENSOR; +NAME becomes a tag and +field the field "
             "name; may be repeated",
     .details = "See [Topic patterns](../guides/mqtt.md#topic-patterns). "
                "Requires `mqtt`. " NO_PARTS},
    {"mqtt-client-id", "ID", TOPIC_MQTT, TEXT("text"), OF(mqtt.client_id),
     .check = settings_mqtt_check_id,
     .help = "name of the session at the broker",
     .unset = "generated once and kept in the state directory",
     .details = "The default is in `STATE/mqtt/client-id`."},
    {"mqtt-credentials-file", "FILE", TOPIC_MQTT, TEXT("path"),
     OF(mqtt.credentials_file),
     .help = "log in to the broker with the line USER:PASSWORD in FILE",
     .details = "The two can also be on separate lines."},
    {"mqtt-ca-file", "FILE", TOPIC_MQTT, TEXT("path"), OF(mqtt.ca_file),
     .help = "trust the PEM certificates in FILE",
     .unset = "those of the system"},
    {"mqtt-cert-file", "FILE", TOPIC_MQTT, TEXT("path"), OF(mqtt.cert_file),
     .help = "present the PEM client certificate in FILE to the broker"},
    {"mqtt-key-file", "FILE", TOPIC_MQTT, TEXT("path"), OF(mqtt.key_file),
     .help = "unencrypted PEM key of the client certificate"},
    {"mqtt-events", "TOPIC", TOPIC_MQTT, TEXT("topic"), OF(mqtt.events),
     .can_be_no = true, .check = settings_mqtt_check_events,
     .help = "publish each notification as JSON to TOPIC"},
    {"mqtt-naming", "NAME", TOPIC_MQTT, TEXT("`qres` or `telegraf`"),
     OF(mqtt.naming), .choices = "qres telegraf", .initial = "qres",
     .help = "with telegraf, join nested field names with `_` instead of `.`, "
             "and add the tag `topic` to every row"},
    {"sync", "INTERVAL", TOPIC_GENERAL, 9, TEXT("interval"), OF(sync),
     .check = setting_check_sync, .initial = "1s",
     .help = "longest time that a row waits to be synced to disk, such as "
             "200ms, 30s or 5m; rows that a client waits for are synced at "
             "once"},
    {"max-body", "SIZE", TOPIC_HTTP, SIZE(setting_store_body_size),
     OF(max_body), .initial = "16M", .is_shown = has_http_limits,
     .help = "limit on an HTTP request body after decompression, up to 1G"},
    {"max-rate", "N", TOPIC_HTTP, INTEGER(setting_store_count), OF(max_rate),
     .initial = "10000", .is_shown = has_http_limits,
     .help = "limit on HTTP requests per second"},
    {"max-query-seconds", "N", TOPIC_HTTP, 4, INTEGER(setting_store_count),
     OF(max_query_seconds), .initial = "30", .is_quiet = true,
     .help = "time limit of an InfluxQL request",
     .details = "See [InfluxQL](influxql.md)."},
    {"max-query-points", "N", TOPIC_HTTP, 5, INTEGER(setting_store_count),
     OF(max_query_points), .initial = "2000000", .is_quiet = true,
     .help = "limit on the buckets and values that an InfluxQL statement "
             "computes or holds in memory",
     .details = "See [Limits](influxql.md#limits)."},
    {"http-hosts", "NAMES", TOPIC_HTTP, 10, TEXT("names"), OF(http_hosts),
     .check = setting_check_hosts,
     .help = "further host names by which HTTP clients reach the recorder, "
             "separated by commas",
     .details = "Examples are the names of a proxy, a container or a DNS "
                "alias. A request with a valid token may use any name, but a "
                "browser asks for the token only under a known name."},
    {"uplinks", "STREAM", TOPIC_UPLINK, BOOLEAN_BY(uplink_settings_put_enabled),
     OF_STREAM(uplinks.is_enabled),
     .help = "the source of the stream carries uplink frames instead of rows, "
             "as events of a LoRaWAN network server or in envelopes",
     .details = "Cannot be combined with parts, `by-name`, `key`, `time` or "
                "`time-zone`."},
    {"schema", "TEXT", TOPIC_UPLINK, .type = "text", .is_of_stream = true,
     .put = uplink_settings_put_schema, .get = get_schema, .can_repeat = true,
     .help = "schema of the frames, exactly as in the firmware; may be "
             "repeated; on the command line, it belongs to the preceding "
             "`--uplinks`"},
    {"uplink-port", "STREAM=PORT", TOPIC_UPLINK,
     INTEGER(uplink_settings_put_port), OF_STREAM(uplinks.port),
     .help = "accept only the uplinks on this LoRaWAN port", .unset = "any",
     .details = "Ports range from 1 to 223. Other events are ignored."},
    {"max-devices", "STREAM=N", TOPIC_UPLINK, INTEGER(setting_store_count),
     OF_STREAM(uplinks.max_devices), .initial = DIGITS(UPLINK_DEVICE_COUNT),
     .applies = has_uplinks,
     .help = "limit on the devices that send uplinks to the stream",
     .details = "Frames of further devices are rejected."},
    {"link", "STREAM=PATH", TOPIC_STREAM, TEXT("path"), OF_STREAM(link),
     .help = "the --udp source of the stream receives predictive streams; "
             "PATH is the link file from `qres stream`, or a directory of "
             "`*.link` files",
     .details = "See [Predictive streams]"
                "(../guides/radio-formats.md#record-predictive-streams)."},
    {"predictor", "STREAM:COLUMN=FILE", TOPIC_SWARM, 4, .type = "text",
     .put = predictor_settings_put, .get = get_predictor, .can_repeat = true,
     .help = "detect anomalies in COLUMN, or in FIELD{TAG=VALUE}, with the "
             "gene or shared library FILE; may be repeated",
     .details = "FILE predicts the column, with or without a swarm. The "
                "column is written as for `speaks`. Up to " DIGITS(
                    PREDICTORS_MAX) " columns."},
    {"forward", "URL", TOPIC_FORWARD, TARGET("URL", FORWARD_URL),
     .help = "send all rows to InfluxDB, VictoriaMetrics or qresd at "
             "http[s]://HOST[:PORT][/PATH], or to qresd through the broker at "
             "mqtt[s]://HOST[:PORT][/TOPIC]; may be repeated, each time "
             "followed by its own settings",
     .details = "The default path is `/write`, and the default topic `qres`. "
                "Credentials for a public address require TLS, or "
                "`+insecure` after the scheme."},
    {"forward-interval", "INTERVAL", TOPIC_FORWARD,
     TARGET("interval", FORWARD_INTERVAL), .help = "send new rows this often",
     .unset =
         HTTP_INTERVAL_DEFAULT " for HTTP, " MQTT_INTERVAL_DEFAULT " for MQTT"},
    {"forward-credentials-file", "FILE", TOPIC_FORWARD,
     TARGET("path", FORWARD_CREDENTIALS_FILE),
     .help = "log in with the line USER:PASSWORD, or the HTTP token, in FILE"},
    {"forward-ca-file", "FILE", TOPIC_FORWARD, TARGET("path", FORWARD_CA_FILE),
     .help = "trust the PEM certificates in FILE",
     .unset = "those of the system"},
    {"forward-cert-file", "FILE", TOPIC_FORWARD,
     TARGET("path", FORWARD_CERT_FILE),
     .help = "present the PEM client certificate in FILE"},
    {"forward-key-file", "FILE", TOPIC_FORWARD,
     TARGET("path", FORWARD_KEY_FILE),
     .help = "unencrypted PEM key of the client certificate"},
    {"forward-secret-file", "FILE", TOPIC_FORWARD,
     TARGET("path", FORWARD_SECRET_FILE),
     .help = "authenticate batches over MQTT with the secret in FILE",
     .details = "Required for MQTT. The file has 16 to 1,024 bytes, and only "
                "its owner may have access to it."},
    {"site", "NAME", TOPIC_FORWARD, 1, TEXT("name"), OF(forward.site),
     .check = settings_forward_check_site,
     .help = "name of this site in notifications, and value of the tag `site` "
             "in forwarded rows",
     .unset = "the host name with a random suffix, kept in the state directory",
     .details = "Up to 63 bytes; with `forward`, only letters, digits, `-`, "
                "`_` or `.`. The default is in "
                "`STATE/forward/site`; notifications use the plain host name."},
    {"receive", "TOPIC", TOPIC_FORWARD, TEXT("topic"), OF(forward.receive),
     .can_be_no = true, .check = settings_forward_check_topic,
     .help = "store the rows that other recorders forward to TOPIC; requires "
             "--mqtt and --receive-secret-file, but no other source"},
    {"receive-secret-file", "PATH", TOPIC_FORWARD, TEXT("path"),
     OF(forward.receive_secret_file),
     .help = "file with the secret of all senders, or directory with a file "
             "named after each site"},
    {"forward-kind", "KIND", TOPIC_FORWARD, TARGET("name", FORWARD_KIND),
     .choices = "auto influxdb victoriametrics qresd generic",
     .help = "kind of the target, which decides the values that it gets: auto, "
             "influxdb, victoriametrics, qresd or generic",
     .unset = "detect it",
     .details = "See [Text and types](../guides/forward.md#text-and-types)."},
    {"arrival-time", "STREAM", TOPIC_STREAM, BOOLEAN_BY(setting_store_choice),
     OF_STREAM(arrival_time),
     .help = "give each row of the stream its time of arrival; a timestamp in "
             "the input remains a field",
     .details = "See [Stale timestamps]"
                "(../guides/recorder-input.md#set-the-timestamp). Cannot be "
                "combined with parts, `time`, `by-name`, `uplinks` or `link`."},
    {"tls-cert-file", "FILE", TOPIC_HTTP, TEXT("path"), OF(tls_cert_file),
     .help = "serve HTTPS instead of HTTP, with the PEM certificate chain in "
             "FILE; requires --tls-key-file",
     .details = "Both files are loaded again when they change."},
    {"tls-key-file", "FILE", TOPIC_HTTP, TEXT("path"), OF(tls_key_file),
     .help = "unencrypted PEM key of the HTTPS certificate"},
    {"notify", "WHICH", TOPIC_GENERAL, TEXT("name"), OF(notify),
     .choices = "all incidents findings alerts rules", .initial = "findings",
     .is_quiet = true,
     .help = "notifications for --exec, MQTT and WebSocket clients: rules "
             "(only those), alerts (all alerts, one per cause), incidents "
             "(also notices, such as swarm changes), findings (like incidents, "
             "but one per reason) or all",
     .details = "See [Choose what is sent]"
                "(../guides/send-notifications.md#choose-what-is-sent)."},
    {"late-after", "DURATION", TOPIC_GENERAL, TEXT("duration or `off`"),
     OF(late_after), .check = setting_check_late_after, .initial = "1h",
     .is_quiet = true,
     .help = "send no notifications for rows that arrive this long after their "
             "timestamps, unless they are a known device's batch or backlog; "
             "rules still report at least the last day to ntfy, e-mail and "
             "webhooks; off sends all",
     .details = "The units are s, m, h and d. See "
                "[Late rows](../guides/alerting.md#late-rows)."},
    {"anomaly-shape", "yes|no", TOPIC_GENERAL, BOOLEAN, OF(anomaly_shape),
     .is_quiet = true,
     .help = "also detect anomalies of shape and texture, such as a "
             "malformed cycle within the usual range",
     .details = "See [Changes of shape]"
                "(../guides/find-anomalies.md)."},
    {"anomaly-peers", "FIELDS", TOPIC_GENERAL, TEXT("names"), OF(anomaly_peers),
     .check = setting_check_anomaly_peers, .is_quiet = true,
     .help = "let a new series of these comma-separated fields inherit the "
             "anomaly detector of an established one",
     .details = "See [Check a new sensor]"
                "(../guides/find-anomalies.md#check-a-new-sensor)."},
    {"rule", "RULE", TOPIC_GENERAL, .type = "text", .put = rule_settings_put,
     .get = rule_settings_get, .can_repeat = true,
     .help = "raise an alert while a condition holds, as in 'freezer: "
             "kitchen:temp{device=f1} > -15 for 10m', 'low: *:battery < 20' "
             "or 'dead: kitchen:temp no data for 30m'; may be repeated",
     .details = "See [Alert rules](../guides/alerting.md#write-a-rule)."},
    {"series", "SETTING", TOPIC_GENERAL, .type = "text",
     .put = series_settings_put, .get = series_settings_get, .can_repeat = true,
     .help = "describe the selected series, as in 'plugs:power{device=tv} "
             "alerts=off'; accepts reporting=sampled|on-change, "
             "kind=measurement|counter|state, hold=DURATION|forever, "
             "alerts=on|off|all, name=TEXT, unit=TEXT and group=TEXT; may be "
             "repeated",
     .details = "The selector is that of a rule; without a field, it selects "
                "whole devices. Later settings override earlier ones."},
    {"write-token-file", "FILE", TOPIC_HTTP, TEXT("path"), OF(write_token_file),
     .help = "also accept the token in FILE, but only to add rows and create "
             "missing databases; requires --token-file",
     .details = "Give it to devices. See "
                "[Tokens](../guides/access.md#use-token-files)."},
    {"acknowledge", "WHEN", TOPIC_HTTP, TEXT("name"), OF(acknowledge),
     .choices = "synced early", .initial = "synced", .is_quiet = true,
     .help = "when to acknowledge HTTP writes: synced (once they are durable) "
             "or early (before the next periodic sync, which reduces flash "
             "wear; a crash or power cut loses the last --sync interval, "
             "whose default becomes 5s)",
     .details = "See [Reduce flash wear]"
                "(../concepts/durability.md#reduce-flash-wear)."},
    {"contacts", "LIST", TOPIC_SWARM, TEXT("addresses"), OF(contacts),
     .check = setting_check_contacts, .unset = "those in the join file",
     .help = "look for the swarm of the first join file at up to 4 addresses, "
             "as HOST:PORT,...",
     .details = "A host name is resolved in the background, and again while "
                "its node does not answer."},
    {"model-history", "N", TOPIC_SWARM, INTEGER(setting_store_count),
     OF(model_history), .initial = "128", .is_quiet = true,
     .help = "number of past global models to keep",
     .details =
         "Half are the most recent ones; older ones are thinned. Up to a "
         "quarter is reserved for discarded models. At least 4 are kept."},
    {"model-history-size", "BYTES", TOPIC_SWARM, SIZE(setting_store_size),
     OF(model_history_size), .initial = "64M", .is_quiet = true,
     .help = "size limit of the past global models",
     .details = "A model requires 4 bytes per coefficient. At least 4 models "
                "are kept."},
    {"submission-expiry", "STEPS", TOPIC_SWARM, INTEGER(setting_store_count),
     OF(submission_expiry), .initial = "8", .is_quiet = true,
     .help = "withdraw a change for which no client has waited in this many "
             "training steps",
     .details = "Applies to swarms with aggregators. A change that "
                "is submitted with a timeout of 0 stays an hour longer."},
    {"notify-repeat", "DURATION", TOPIC_GENERAL, TEXT("duration or `off`"),
     OF(notify_repeat), .check = setting_check_notify_repeat, .initial = "off",
     .is_quiet = true,
     .help = "repeat the notification of an alert at this interval, until the "
             "alert ends or is acknowledged",
     .details = "The units are m, h and d."},
    {"ntfy", "URL", TOPIC_NOTIFICATION, REMOTE("URL or path", NTFY, URL),
     .can_repeat = true,
     .help = "send notifications to the ntfy topic at http[s]://HOST/TOPIC; "
             "may be repeated",
     .details = "The path of the URL is a secret. To keep it out of the "
                "configuration, give the absolute path of a file that contains "
                "the URL."},
    {"ntfy-credentials-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", NTFY, CREDENTIALS_FILE), .can_repeat = true,
     .help = "log in to the preceding ntfy URL with the line USER:PASSWORD, or "
             "the token, in FILE"},
    {"ntfy-ca-file", "FILE", TOPIC_NOTIFICATION, REMOTE("path", NTFY, CA_FILE),
     .can_repeat = true,
     .help = "trust the PEM certificates in FILE for the preceding ntfy URL",
     .unset = "those of the system"},
    {"webhook", "URL", TOPIC_NOTIFICATION, REMOTE("URL or path", WEBHOOK, URL),
     .can_repeat = true,
     .help = "post notifications to URL as JSON; may be repeated",
     .details = "The path of the URL is a secret. To keep it out of the "
                "configuration, give the absolute path of a file that contains "
                "the URL."},
    {"webhook-credentials-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", WEBHOOK, CREDENTIALS_FILE), .can_repeat = true,
     .help = "log in to the preceding webhook URL with the line USER:PASSWORD, "
             "or the token, in FILE"},
    {"webhook-ca-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", WEBHOOK, CA_FILE), .can_repeat = true,
     .help = "trust the PEM certificates in FILE for the preceding webhook URL",
     .unset = "those of the system"},
    {"email", "ADDRESSES", TOPIC_NOTIFICATION, .type = "list",
     .put = remote_settings_put_email, .get = remote_settings_get_email,
     .can_repeat = true,
     .help = "send notifications to these comma-separated e-mail addresses; "
             "requires --smtp"},
    {"email-from", "ADDRESS", TOPIC_NOTIFICATION, TEXT("text"), OF(email_from),
     .check = remote_settings_check_email, .help = "sender of e-mail",
     .unset =
         "the SMTP user if that is an address, or else the first recipient"},
    {"smtp", "URL", TOPIC_NOTIFICATION, REMOTE("URL", SMTP, URL),
     .help = "send e-mail through smtp://HOST[:PORT] with STARTTLS (port 587), "
             "or smtps://HOST[:PORT] with TLS (port 465)",
     .details =
         "A server on this machine has port 25 and needs no encryption. For "
         "another server without encryption, use `smtp+insecure://HOST`."},
    {"smtp-credentials-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", SMTP, CREDENTIALS_FILE), .can_repeat = true,
     .help = "log in to the preceding smtp URL with the line USER:PASSWORD in "
             "FILE"},
    {"smtp-ca-file", "FILE", TOPIC_NOTIFICATION, REMOTE("path", SMTP, CA_FILE),
     .can_repeat = true,
     .help = "trust the PEM certificates in FILE for the preceding smtp URL",
     .unset = "those of the system"},
    {"privacy-blocks", "N", TOPIC_PRIVACY, TERM("integer", TERMS_BLOCKS),
     .alias = "blocks", .unset = "the budget is per member",
     .help = "make `privacy` a budget per block of time, accept only sums from "
             "qres.class_sums, and clip them to the norm of N blocks",
     .details =
         "From 1 to 1000, and fixed after the first release. It replaces "
         "`privacy-bound`, and `privacy-releases` defaults to 1. The epsilon "
         "per member is far larger and grows with N; `qres privacy plan` "
         "prints both. The recorder cannot check what one block contributes."},
    {"eviction-order", "ORDER", TOPIC_GENERAL, 5, TEXT("name"),
     OF(eviction_order), .choices = "timestamp arrival", .initial = "timestamp",
     .is_quiet = true,
     .help = "what --keep-size deletes first: timestamp (the oldest days) or "
             "arrival (the files that were stored first, which is the default "
             "after an upgrade from release 0.5)",
     .details = "See [Limit disk use](../guides/retention.md#limit-disk-use)."},
    {"exec-retry", "yes|no", TOPIC_GENERAL, BOOLEAN_BY(setting_store_choice),
     OF(exec_retry), .choices = "yes no", .initial = "yes", .is_quiet = true,
     .help = "run the --exec program again unless it exits with status 0; the "
             "default is no after an upgrade from release 0.5",
     .details = "See [Run a program]"
                "(../guides/send-notifications.md#run-a-program)."},
    {"ntfy-name", "NAME", TOPIC_NOTIFICATION, REMOTE("name", NTFY, NAME),
     .can_repeat = true, .check = target_names_check_name,
     .help = "name of the preceding ntfy URL, for --notify-to and the `to` of "
             "rules"},
    {"webhook-name", "NAME", TOPIC_NOTIFICATION, REMOTE("name", WEBHOOK, NAME),
     .can_repeat = true, .check = target_names_check_name,
     .help = "name of the preceding webhook URL, for --notify-to and the `to` "
             "of rules"},
    {"notify-to", "NAMES", TOPIC_NOTIFICATION, TEXT("names"), OF(notify_to),
     .unset = "all",
     .help = "comma-separated targets of all alerts other than those of rules "
             "with `to`: names, e-mail addresses, ntfy, webhook or email",
     .details = "The program and MQTT receive everything. See [Choose who is "
                "notified](../guides/send-notifications.md#choose-who-is-"
                "notified)."},
    {"dashboard-url", "URL", TOPIC_NOTIFICATION, TEXT("URL"), OF(dashboard_url),
     .check = setting_check_dashboard_url, .unset = "no links",
     .help = "address at which people open the dashboard; notifications link "
             "to their alert there",
     .details = "Include the path prefix of a proxy, if there is one. The host "
                "counts as one of `http-hosts`."},
    {"webhook-template-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", WEBHOOK, TEMPLATE_FILE), .can_repeat = true,
     .unset = "the standard body",
     .help = "post the JSON in FILE to the preceding webhook URL, with "
             "placeholders such as {{text}} filled in",
     .details = "The file is read at each start and reload."},
    {"webhook-accept-redirect", "yes|no", TOPIC_NOTIFICATION,
     REMOTE("boolean", WEBHOOK, ACCEPT_REDIRECT), .can_repeat = true,
     .choices = "yes no", .unset = "no",
     .help = "take status 302 or 303, or a web page, from the preceding "
             "webhook URL as a confirmation",
     .details = "A redirect is never followed."},
    {"smtp-hello-name", "NAME", TOPIC_NOTIFICATION,
     REMOTE("text", SMTP, HELLO_NAME), .can_repeat = true,
     .check = remote_settings_check_hello,
     .unset = "the host name if it has a domain, or else the IP address",
     .help =
         "name of this machine in the EHLO greeting to the preceding smtp URL"},
    {"heartbeat", "URL", TOPIC_NOTIFICATION,
     REMOTE("URL or path", HEARTBEAT, URL), .unset = "no heartbeat",
     .help = "request URL regularly while the recorder can record and notify, "
             "so that a dead-man service reports its outage",
     .details = "The path of the URL is a secret; it can be in a file, as for "
                "`ntfy`. See [Send a heartbeat]"
                "(../guides/send-notifications.md#send-a-heartbeat)."},
    {"heartbeat-interval", "DURATION", TOPIC_NOTIFICATION, TEXT("interval"),
     OF(heartbeat_interval), .check = setting_check_heartbeat_interval,
     .initial = "1m", .is_quiet = true,
     .help = "time between heartbeats, from 1s to 1d"},
    {"heartbeat-credentials-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", HEARTBEAT, CREDENTIALS_FILE),
     .help = "log in to the preceding heartbeat URL with the line "
             "USER:PASSWORD, or the token, in FILE"},
    {"heartbeat-ca-file", "FILE", TOPIC_NOTIFICATION,
     REMOTE("path", HEARTBEAT, CA_FILE),
     .help = "trust the PEM certificates in FILE for the preceding heartbeat "
             "URL",
     .unset = "those of the system"},
    {"notify-daily", "HH:MM", TOPIC_NOTIFICATION, TEXT("time of day"),
     OF(notify_daily), .check = setting_check_notify_daily, .unset = "never",
     .help = "send the message \"Still watching N rules\" at this local time "
             "each day"},
    {"webhook-group", "yes|no", TOPIC_NOTIFICATION,
     REMOTE("boolean", WEBHOOK, GROUP), .can_repeat = true, .choices = "yes no",
     .unset = "no",
     .help = "merge and summarise the notifications for the preceding webhook "
             "URL, as for ntfy and e-mail",
     .details = "See [Grouping and flapping](../guides/send-notifications.md#"
                "grouping-and-flapping)."},
    {.name = NULL},
};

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

bool setting_key_is_shown(const struct setting_key *key,
                          const struct settings *settings, const void *target) {
    const struct setting_topic *topic = &setting_topics[key->topic];

    return (topic->is_shown == NULL || topic->is_shown(settings)) &&
           (key->applies == NULL || key->applies(target)) &&
           (key->is_shown == NULL || key->is_shown(target));
}

bool setting_keys_put_defaults(struct settings *settings,
                               char reason[REASON_SIZE]) {
    for (size_t k = 0; setting_keys[k].name != NULL; k++) {
        const struct setting_key *key = &setting_keys[k];
        size_t count = key->is_of_stream ? settings->count : 1;

        for (size_t i = 0; key->initial != NULL && i < count; i++) {
            struct stream_setting *stream = &settings->streams[i];
            void *target = key->is_of_stream ? (void *)stream : settings;
            bool is_seen = key->is_of_stream
                               ? (stream->seen[k / 8] >> k % 8 & 1) != 0
                               : settings->is_seen[k];

            if (!is_seen && (key->applies == NULL || key->applies(target)) &&
                !key->put(key, target, key->initial, reason)) {
                return false;
            }
        }
    }
    return true;
}

void setting_keys_free(void *target, bool is_stream) {
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (key->kind == SETTING_TEXT && key->is_of_stream == is_stream) {
            free(*(char **)setting_member(key, target));
        }
    }
}
