/*
 * qresd_options.c: the option table of the recorder.
 *
 * Program: qresd.
 */
#include "qresd_options.h"

#include <stdlib.h>

#include "cli_parse.h"
#include "life_cycle.h"
#include "predictive_input.h"
#include "presets.h"
#include "setting_keys.h"
#include "settings_address.h"
#include "source_table.h"

#define FIELD_OF(name) offsetof(struct qresd_options, name)
/* The option is a key of the configuration file. */
#define SETTING FIELD_OF(settings), 0, 0, OPTION_CUSTOM

_Static_assert(CLI_MESSAGE_SIZE == REASON_SIZE, "messages are passed on");

/* A prefix of several settings means the first one, so add new ones last. */
static const struct cli_option qresd_option_table[] = {
    {"stdin", "STREAM", NULL, "record lines from standard input until it ends",
     SETTING},
    {"follow", "STREAM=FILE", NULL,
     "record lines appended to a file, FIFO or serial port", SETTING},
    {"udp", "STREAM=PORT", NULL,
     "record UDP datagrams, each with one or more lines; PORT listens on "
     "127.0.0.1, ADDRESS:PORT on that address",
     SETTING},
    {"post", "STREAM", NULL, "record rows posted over HTTP; requires --http",
     SETTING},
    {"by-name", "STREAM", NULL,
     "each line of STREAM starts with a column name, as in \"north 21.5\"; "
     "values that arrive together form one row",
     SETTING},
    {"state", "DIR", NULL,
     "state directory (default: $QRES_STATE, otherwise /var/lib/qres for root "
     "and "
     "~/.local/state/qres for other users)",
     SETTING},
    {"keep-days", "N", NULL,
     "delete data older than N days (default: keep all)", SETTING},
    {"keep-hours-days", "N", NULL,
     "keep hourly rollups for N days, even after their rows are deleted "
     "(default: as long as the rows)",
     SETTING},
    {"keep-size", "BYTES", NULL,
     "delete the oldest data until the rest fits in BYTES; accepts the "
     "suffixes K, M and G (default: no limit)",
     SETTING},
    {"watch-days", "N", NULL,
     "detect faulty sensors by comparing columns over N days (default: 56; 0 "
     "disables it)",
     SETTING},
    {"exec", "PROGRAM", NULL,
     "run PROGRAM with the arguments KIND STREAM TEXT for each event; KIND is "
     "one of anomaly, "
     "storm, calm, still, moves, silent, back, unwritten, written, new-file, "
     "suspect, frozen, missing, healthy, replaced, joined, banned, healed, "
     "expiring, expired, renewed, revoked, "
     "converged, forward-failed, forward-resumed, forward-rejected, "
     "forward-dropped, duplicate-site",
     SETTING},
    {"join", "FILE", NULL,
     "join a swarm with a join file from `qres swarm init`; may be given "
     "twice, for a swarm and a neighbourhood",
     SETTING},
    {"listen", "PORT", NULL,
     "listen for swarm peers on PORT or ADDRESS:PORT (default: 7300); a second "
     "node "
     "uses the next port",
     SETTING},
    {"speaks", "STREAM", NULL,
     "train the swarm node on the first numeric column of STREAM, or on "
     "STREAM:COLUMN or STREAM:FIELD{TAG=VALUE} (default: the first stream)",
     SETTING},
    {"http", "PORT", NULL,
     "serve the HTTP API and dashboard; PORT listens on 127.0.0.1, and "
     "ADDRESS:PORT requires --token-file unless ADDRESS is a loopback address",
     SETTING},
    {"token-file", "FILE", NULL,
     "require the token in FILE in every HTTP request", SETTING},
    {"read-token-file", "FILE", NULL,
     "also accept the token in FILE, but only for reading and querying; "
     "requires --token-file",
     SETTING},
    {"dashboard", "DIR", NULL,
     "serve the dashboard from DIR (default: the installed one)", SETTING},
    {"first-estimate", "FILE", NULL,
     "in a vector swarm, exchange an approximate global model with joining "
     "nodes, using the gene FILE from `qres gene train-bottleneck`",
     SETTING},
    {"record-events", "FILE", NULL,
     "write the node's event log to FILE for `qres-sim replay`; it excludes "
     "the secret key",
     SETTING},
    {"events-size", "BYTES", NULL, "size limit of the event log (default: 64M)",
     SETTING},
    {"privacy", "EPSILON", NULL,
     "differential privacy budget for everything that the node publishes "
     "(default: no noise is added); see `qres privacy --help`",
     SETTING},
    {"privacy-delta", "P", NULL,
     "probability of exceeding the budget (default: 1e-6)", SETTING},
    {"privacy-releases", "N", NULL,
     "number of model updates that share the budget (default: 4)", SETTING},
    {"privacy-bound", "NORM", NULL,
     "clip each model update to this norm before adding noise (default: 0.25)",
     SETTING},
    {"privacy-days", "N", NULL,
     "days for which a noised update is republished before the next one "
     "(default: 91)",
     SETTING},
    {"masked", "yes|no", "yes no",
     "share the model only through secure aggregation (default: no)", SETTING},
    {"proofs-always", "yes|no", "yes no",
     "with --masked, take part only if every model includes a norm proof, and "
     "reject rosters created with --audit (default: no)",
     SETTING},
    {"preset", "NAME", "minimal production high-security",
     "defaults for privacy and HTTP: minimal, production or high-security; "
     "--show prints the resulting configuration",
     SETTING},
    {"token-always", "yes|no", "yes no",
     "require --token-file even if --http listens on a loopback address "
     "(default: no)",
     SETTING},
    {"http-read-only", "yes|no", "yes no",
     "reject HTTP requests that post rows, or start or stop the node (default: "
     "no)",
     SETTING},
    {"key", "STREAM=FIELDS", NULL,
     "fields that identify a device, such as model,id; they become tags",
     SETTING},
    {"time", "STREAM=FIELD", NULL,
     "field that contains the timestamp (default: detect it)", SETTING},
    {"time-zone", "STREAM=ZONE", NULL,
     "time zone of timestamps that lack one: Europe/Berlin, +02:00 or local "
     "(default: UTC)",
     SETTING},
    {"date-order", "STREAM=ORDER", NULL,
     "order of day, month and year in dates such as 06/11/25: dmy, mdy or ymd "
     "(default: detect it)",
     SETTING},
    {"influx", "yes|no", "yes no",
     "accept InfluxDB line protocol at /write and /api/v2/write, and "
     "InfluxQL at /query; requires "
     "--http (default: no)",
     SETTING},
    {"max-streams", "N", NULL,
     "limit on the streams that line protocol creates (default: 1000)",
     SETTING},
    {"max-series", "N", NULL,
     "limit on active series, each one field of one device (default: 100000)",
     SETTING},
    {"anomaly-sensitivity", "S", NULL,
     "sensitivity of `anomaly` events, from 0.01 to 10, or off (default: 1)",
     SETTING},
    {"mqtt", "URL", NULL,
     "connect to the MQTT broker at mqtt://HOST[:PORT], or with TLS at "
     "mqtts://HOST[:PORT]",
     SETTING},
    {"topic", "STREAM=PATTERN", NULL,
     "record the MQTT messages that match PATTERN, as in tele/+device/SENSOR; "
     "+NAME becomes a tag and +field the field name; may be repeated",
     SETTING},
    {"mqtt-client-id", "ID", NULL,
     "name of the session at the broker (default: generated once and kept in "
     "the state directory)",
     SETTING},
    {"mqtt-credentials-file", "FILE", NULL,
     "log in to the broker with the line USER:PASSWORD in FILE", SETTING},
    {"mqtt-ca-file", "FILE", NULL,
     "trust the PEM certificates in FILE (default: those of the system)",
     SETTING},
    {"mqtt-cert-file", "FILE", NULL,
     "present the PEM client certificate in FILE to the broker", SETTING},
    {"mqtt-key-file", "FILE", NULL,
     "unencrypted PEM key of the client certificate", SETTING},
    {"mqtt-events", "TOPIC", NULL, "publish each event as JSON to TOPIC",
     SETTING},
    {"mqtt-naming", "NAME", "qres telegraf",
     "telegraf joins nested field names with _ and always adds the tag topic "
     "(default: qres)",
     SETTING},
    {"sync", "INTERVAL", NULL,
     "sync rows to the disk this often, such as 200ms, 30s or 5m, unless a "
     "client waits for them (default: 1s)",
     SETTING},
    {"max-body", "SIZE", NULL,
     "limit on an HTTP request body after decompression (default: 16M)",
     SETTING},
    {"max-rate", "N", NULL,
     "limit on HTTP requests per second (default: 10000)", SETTING},
    {"max-query-seconds", "N", NULL,
     "time limit of an InfluxQL request (default: 30)", SETTING},
    {"max-query-points", "N", NULL,
     "limit on the buckets and values that an InfluxQL statement computes or "
     "holds in memory (default: 2000000)",
     SETTING},
    {"http-hosts", "NAMES", NULL,
     "further host names by which HTTP clients reach the recorder, separated "
     "by commas",
     SETTING},
    {"uplinks", "STREAM", NULL,
     "the source of STREAM carries uplink frames, as events of a LoRaWAN "
     "network server or in envelopes",
     SETTING},
    {"schema", "TEXT", NULL,
     "schema of the frames of the preceding --uplinks, exactly as in the "
     "firmware; may be repeated",
     SETTING},
    {"uplink-port", "STREAM=PORT", NULL,
     "accept only the uplinks on this LoRaWAN port (default: any)", SETTING},
    {"max-devices", "STREAM=N", NULL,
     "limit on the devices that send uplinks to STREAM (default: 1000)",
     SETTING},
    {"link", "STREAM=PATH", NULL,
     "the --udp source of STREAM receives predictive streams; PATH is the link "
     "file from `qres stream`, or a directory of *.link files",
     SETTING},
    {"predictor", "STREAM:COLUMN=FILE", NULL,
     "detect anomalies in COLUMN, or in FIELD{TAG=VALUE}, with the gene or "
     "shared library FILE; may be repeated",
     SETTING},
    {"forward", "URL", NULL,
     "send all rows to InfluxDB, VictoriaMetrics or qresd at "
     "http[s]://HOST[:PORT][/PATH], or to qresd through the broker at "
     "mqtt[s]://HOST[:PORT][/TOPIC]; may be repeated, each time followed by "
     "its own settings",
     SETTING},
    {"forward-interval", "INTERVAL", NULL,
     "send new rows this often (default: 10s for HTTP, 1m for MQTT)", SETTING},
    {"forward-credentials-file", "FILE", NULL,
     "log in with the line USER:PASSWORD, or the HTTP token, in FILE", SETTING},
    {"forward-ca-file", "FILE", NULL,
     "trust the PEM certificates in FILE (default: those of the system)",
     SETTING},
    {"forward-cert-file", "FILE", NULL,
     "present the PEM client certificate in FILE", SETTING},
    {"forward-key-file", "FILE", NULL,
     "unencrypted PEM key of that certificate", SETTING},
    {"forward-secret-file", "FILE", NULL,
     "authenticate batches over MQTT with the secret in FILE", SETTING},
    {"site", "NAME", NULL,
     "value of the tag site in forwarded rows (default: the host name with a "
     "random suffix, kept in the state directory)",
     SETTING},
    {"receive", "TOPIC", NULL,
     "store the rows that other recorders forward to TOPIC; requires --mqtt",
     SETTING},
    {"receive-secret-file", "PATH", NULL,
     "file with the secret of all senders, or directory with a file for each "
     "site",
     SETTING},
    {"config", "FILE", NULL,
     "read options from FILE as KEY = VALUE lines, with one [stream NAME] "
     "section per stream",
     FIELD_OF(config), 0, 0, OPTION_CUSTOM},
    {"show", NULL, NULL,
     "print the effective configuration and the origin of each value",
     FIELD_OF(show), 0, 0, OPTION_FLAG},
    {"test", NULL, NULL, "print the first row of each stream and store nothing",
     FIELD_OF(test), 0, 0, OPTION_FLAG},
    {"tend", NULL, NULL,
     "run the hourly maintenance once: compact old days, compare columns and "
     "report the findings",
     FIELD_OF(tend), 0, 0, OPTION_FLAG},
    {"help", NULL, NULL, "show this help", FIELD_OF(help), 0, 0, OPTION_FINAL},
    {"version", NULL, NULL, "print the version", FIELD_OF(version), 0, 0,
     OPTION_FINAL},
};

/* `--udp oven=5140` is `udp = 5140` in the section [stream oven]. */
static bool store_source(struct settings *settings,
                         const struct cli_option *option, const char *value,
                         char message[CLI_MESSAGE_SIZE]) {
    const char *equals = strchr(value, '=');
    char *stream;
    bool is_valid;

    if (equals == NULL) {
        (void)snprintf(message, CLI_MESSAGE_SIZE,
                       "invalid --%s value '%.80s': expected %s", option->name,
                       value, option->argument);
        return false;
    }
    stream = strndup(value, (size_t)(equals - value));
    if (stream == NULL) {
        (void)snprintf(message, CLI_MESSAGE_SIZE, "out of memory");
        return false;
    }
    is_valid =
        settings_put(settings, stream, option->name, equals + 1, message);
    free(stream);
    return is_valid;
}

static bool names_stream_and_value(const struct cli_option *option) {
    return strncmp(option->argument, "STREAM=", strlen("STREAM=")) == 0;
}

static bool store_schema(struct qresd_options *options, const char *text,
                         char message[CLI_MESSAGE_SIZE]) {
    return options->uplink_stream != NULL
               ? settings_put(options->settings, options->uplink_stream,
                              "schema", text, message)
               : uplink_settings_add_schema(&options->early, text, message);
}

static bool store_setting(void *target, const struct cli_option *option,
                          const char *value, char message[CLI_MESSAGE_SIZE]) {
    struct qresd_options *options = target;
    const char *key = option->name;
    const struct source_type *type =
        settings_source_type(options->settings, key);

    if (option->field == FIELD_OF(config)) {
        options->config = value;
        return settings_read(options->settings, value, message);
    }
    if (strcmp(key, "schema") == 0) {
        return store_schema(options, value, message);
    }
    if (strcmp(key, "uplinks") == 0) {
        options->uplink_stream = value;
        return settings_put(options->settings, value, key, "yes", message);
    }
    if (names_stream_and_value(option)) {
        return store_source(options->settings, option, value, message);
    }
    if (type != NULL || strcmp(key, "by-name") == 0) {
        return settings_put(options->settings, value, key, "yes", message);
    }
    return settings_put(options->settings, NULL, key, value, message);
}

const struct cli_program qresd_program = {
    .name = "qresd",
    .options = qresd_option_table,
    .option_count = sizeof qresd_option_table / sizeof qresd_option_table[0],
    .store = store_setting,
    .accepts_prefixes = true,
    .help_head = "Usage: qresd SOURCE... [OPTION...]\n"
                 "\n"
                 "Record sensor time series until stopped. Rows are synced to "
                 "disk every second\n"
                 "by default, and `qres query` reads them.\n",
    .help_tail =
        "A SOURCE is --stdin, --follow, --udp, --post, --topic or --influx. "
        "Streams\n"
        "named home/north and home/south share the table home. An "
        "ADDRESS is an IPv4\n"
        "address, an IPv6 address in brackets or a host name.\n"
        "\n"
        "`qresd help man` prints the manual page, and `qresd help "
        "bash` prints the bash\n"
        "completion script.\n"
        "\n"
        "Exit status: 0 success, 2 usage or configuration error, 3 "
        "I/O error.\n",
    .examples =
        "# Record standard input as the stream oven\n"
        "qresd --stdin oven < oven.csv\n"
        "# Follow a log file, keep 90 days and serve the dashboard\n"
        "qresd --follow oven=oven.csv --keep-days 90 --http 7380\n"
        "# Record MQTT messages, with one level of the topic as the tag "
        "device\n"
        "qresd --mqtt mqtt://localhost --topic 'plugs=tele/+device/SENSOR'\n"
        "# Decode uplink frames that arrive as UDP datagrams\n"
        "qresd --udp field=5150 --uplinks field --schema '60s+3 temp/100 hum'\n"
        "# Accept writes from Telegraf and InfluxDB clients\n"
        "qresd --http 8086 --influx yes\n"
        "# Also forward all rows to a central database\n"
        "qresd --udp hut=5140 --forward 'http://central:8086/write?db=plant'\n"
        "# Check that the sources in a configuration file deliver rows\n"
        "qresd --config qresd.ini --test\n",
    .manual_head = ".TH QRESD 8 2026-12-21 \"QRES\" \"System Administration\"\n"
                   ".SH NAME\n"
                   "qresd \\- recorder daemon for sensor time series\n"
                   ".SH SYNOPSIS\n"
                   ".B qresd\n"
                   "\\fISOURCE\\fR... [\\fIOPTION\\fR...]\n"
                   ".br\n"
                   ".B qresd \\-\\-config\n"
                   "\\fIFILE\\fR [\\fB\\-\\-test\\fR]\n",
    .manual_description =
        ".B qresd\n"
        "records lines of sensor readings from standard input, files, FIFOs,\n"
        "serial ports, UDP, HTTP and MQTT.\n"
        "Rows are synced to disk every second by default, and stored "
        "compressed.\n"
        ".B qres query\n"
        "reads them, even while the recorder is running.\n"
        ".PP\n"
        "A SOURCE is \\-\\-stdin, \\-\\-follow, \\-\\-udp, \\-\\-post, "
        "\\-\\-topic or \\-\\-influx.\n"
        "Streams named home/north and home/south share the table home.\n"
        "An ADDRESS is an IPv4 address, an IPv6 address in brackets or a host\n"
        "name.\n"
        ".PP\n"
        "A configuration file uses the option names, without the leading\n"
        "dashes, as keys.\n"
        "The keys of a stream belong in its section:\n"
        ".PP\n"
        ".nf\n"
        "    keep\\-size = 2G\n"
        "    [stream oven]\n"
        "    follow = /var/log/oven.csv\n"
        ".fi\n",
    .manual_tail =
        ".SH RUNNING AS A SERVICE\n"
        "Define the streams in\n"
        ".IR /etc/qres/qresd.ini ,\n"
        "check their first rows, then enable and start the service:\n"
        ".PP\n"
        ".EX\n"
        "qresd \\-\\-config /etc/qres/qresd.ini \\-\\-test\n"
        "systemctl enable \\-\\-now qresd\n"
        ".EE\n"
        ".PP\n"
        "The service runs as a dedicated user that can read only\n"
        "world-readable files.\n"
        "To grant more access, run\n"
        ".B systemctl edit qresd\n"
        "and add a line such as\n"
        ".B SupplementaryGroups=adm\n"
        "to the\n"
        ".B [Service]\n"
        "section.\n"
        ".SH SIGNALS\n"
        ".TP\n"
        ".B SIGHUP\n"
        "Reload the configuration.\n"
        "If it is invalid, the previous configuration stays in effect.\n"
        "Ignored while standard input, a FIFO or a serial port is being read.\n"
        ".TP\n"
        ".BR SIGTERM \", \" SIGINT\n"
        "Write all pending rows and exit.\n"
        ".TP\n"
        ".B SIGUSR1\n"
        "Leave the swarm and continue recording.\n"
        ".SH EXIT STATUS\n"
        ".TP\n"
        "0\n"
        "Success.\n"
        ".TP\n"
        "2\n"
        "The command line or the configuration is invalid.\n"
        ".TP\n"
        "3\n"
        "An I/O error occurred, some rows could not be stored, or a stream\n"
        "delivered no row with \\-\\-test.\n"
        ".SH FILES\n"
        ".TP\n"
        ".I /etc/qres/qresd.ini\n"
        "Configuration of the service.\n"
        ".TP\n"
        ".I /var/lib/qres\n"
        "State directory with the recorded data.\n"
        "It is kept when the package is removed or purged.\n"
        ".SH SEE ALSO\n"
        ".BR qres (1),\n"
        ".BR qres\\-sim (1)\n",
};

void qresd_usage_error(const char *reason) {
    bool is_question = reason[strlen(reason) - 1] == '?';

    news("%s%s qresd --help", reason, is_question ? " See" : "; see");
}

/* The order of the options matters only if several streams carry frames. */
static bool assign_early_schemas(const struct qresd_options *options,
                                 char reason[REASON_SIZE]) {
    struct settings *settings = options->settings;
    struct uplink_settings *owner = NULL;
    size_t owner_count = 0;

    for (size_t i = 0; i < settings->count; i++) {
        if (settings->streams[i].uplinks.is_enabled) {
            owner = &settings->streams[i].uplinks;
            owner_count++;
        }
    }
    for (size_t i = 0; i < options->early.schema_count; i++) {
        const char *text = options->early.schemas[i];

        if (owner_count != 1) {
            return setting_refuse(reason, "no stream for the schema", text,
                                  "put --uplinks STREAM before --schema");
        }
        if (!uplink_settings_add_schema(owner, text, reason)) {
            return false;
        }
    }
    return true;
}

static bool complete_settings(const struct qresd_options *options,
                              char reason[REASON_SIZE]) {
    struct settings *settings = options->settings;
    /* Presets can be shown before there is anything to record. */
    bool is_empty = settings->count == 0 && settings->join_count == 0 &&
                    !settings_accept_measurements(settings);

    if (!assign_early_schemas(options, reason) ||
        !presets_apply(settings, reason)) {
        return false;
    }
    if (options->show && is_empty) {
        return true;
    }
    /* Maintenance opens no socket, and must work without a name server. */
    return settings_check(settings, reason) &&
           predictive_input_check(settings, !options->tend && !options->show,
                                  reason) &&
           (options->tend || settings_check_addresses(settings, reason)) &&
           (options->tend || options->show ||
            recorder_check_files(settings, reason));
}

bool qresd_options_parse(struct qresd_options *options, int count,
                         char **words) {
    struct cli_line line = {.program = &qresd_program,
                            .words = (void *)(words + 1),
                            .word_count = count > 0 ? (size_t)count - 1 : 0};
    bool is_valid;

    options->settings->source_types = source_table;
    is_valid =
        cli_parse(&line, options) && (options->help || options->version ||
                                      complete_settings(options, line.message));
    uplink_settings_free(&options->early);
    if (!is_valid) {
        qresd_usage_error(line.message);
    }
    return is_valid;
}
