/*
 * qresd_options.c: the command line of the recorder.
 *
 * Program: qresd.
 */
#include "qresd_options.h"

#include <stdlib.h>

#include "base_cli.h"
#include "recorder_daemon.h"
#include "recorder_source.h"
#include "release_guard.h"
#include "remote_settings.h"
#include "setting_keys.h"
#include "target_names.h"

#define FIELD_OF(name) offsetof(struct qresd_options, name)
#define HELP_SIZE      512 /* of an option's help with its default */

_Static_assert(CLI_MESSAGE_SIZE == REASON_SIZE, "messages are passed on");

/* They follow the settings, which are in setting_keys.c. */
static const struct cli_option own_options[] = {
    {"config", "FILE", NULL,
     "read options from FILE as KEY = VALUE lines, with one [stream NAME] "
     "section per stream",
     FIELD_OF(config), 0, 0, OPTION_CUSTOM},
    {"show", NULL, NULL,
     "print the effective configuration and the origin of each value",
     FIELD_OF(show), 0, 0, OPTION_FLAG},
    {"test", NULL, NULL, "print the first row of each stream and store nothing",
     FIELD_OF(test), 0, 0, OPTION_FLAG},
    {"check-notifications", NULL, NULL,
     "send a test notification to every target, print the results and exit",
     FIELD_OF(check_notifications), 0, 0, OPTION_FLAG},
    {"tend", NULL, NULL,
     "run the hourly maintenance once: compact old days, compare columns and "
     "report faulty sensors; without a source, compact all streams",
     FIELD_OF(tend), 0, 0, OPTION_FLAG},
    {"trust-clock", NULL, NULL,
     "confirm that the clock is right and exit, so that retention resumes "
     "after a long stop or a jump of the clock",
     FIELD_OF(trust_clock), 0, 0, OPTION_FLAG},
    {"help", NULL, NULL,
     "show a summary; if a topic or an option's name follows, show its "
     "section, or with `all` every section",
     FIELD_OF(help), 0, 'h', OPTION_FINAL},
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
    const char *name = option->name;
    const struct setting_key *key = setting_key_find(name);

    if (key == NULL) {
        options->config = value;
        return settings_read(options->settings, value, message);
    }
    if (!key->is_of_stream) {
        return settings_put(options->settings, NULL, name, value, message);
    }
    if (key->put == uplink_settings_put_schema) {
        return store_schema(options, value, message);
    }
    if (key->put == uplink_settings_put_enabled) {
        options->uplink_stream = value;
    }
    return strcmp(key->argument, "STREAM") == 0
               ? settings_put(options->settings, value, name, "yes", message)
               : store_source(options->settings, option, value, message);
}

static const struct cli_option_group own_group = {
    own_options, sizeof own_options / sizeof own_options[0]};
static const struct cli_option_group *const groups[] = {&own_group};

static const struct cli_section help_sections[] = {
    {"Sources", "stdin follow udp post topic influx"},
    {"Configuration", "config preset show test"},
    {"Tags and timestamps",
     "key by-name time time-zone date-order decimal-mark arrival-time"},
    {"Storage and retention",
     "state sync acknowledge keep-days keep-hours-days keep-size "
     "eviction-order "
     "max-streams max-series tend trust-clock"},
    {"Detection and alerts",
     "rule series exec exec-retry notify notify-repeat late-after "
     "anomaly-sensitivity anomaly-shape anomaly-peers predictor watch-days"},
    {"Notifications",
     "ntfy ntfy-credentials-file ntfy-ca-file webhook webhook-credentials-file "
     "webhook-ca-file email email-from smtp smtp-credentials-file smtp-ca-file "
     "smtp-hello-name webhook-template-file webhook-accept-redirect "
     "ntfy-name webhook-name webhook-group notify-to dashboard-url "
     "notify-daily "
     "check-notifications"},
    {"Heartbeat", "heartbeat heartbeat-interval heartbeat-credentials-file "
                  "heartbeat-ca-file"},
    {"HTTP and dashboard", "http http-hosts dashboard max-body max-rate "
                           "max-query-seconds max-query-points"},
    {"HTTP security", "token-file read-token-file write-token-file "
                      "token-always http-read-only tls-cert-file tls-key-file"},
    {"MQTT", "mqtt mqtt-events mqtt-naming mqtt-client-id "
             "mqtt-credentials-file mqtt-ca-file mqtt-cert-file mqtt-key-file"},
    {"Battery devices", "uplinks schema uplink-port max-devices link"},
    {"Forwarding",
     "forward forward-kind forward-interval forward-credentials-file "
     "forward-ca-file forward-cert-file forward-key-file forward-secret-file "
     "site receive receive-secret-file"},
    {"Federated learning in a swarm",
     "join listen contacts speaks first-estimate record-events events-size "
     "model-history model-history-size submission-expiry"},
    {"Privacy of model updates",
     "privacy privacy-delta privacy-releases privacy-bound privacy-days "
     "privacy-blocks masked proofs-always"},
    {"Other", NULL},
};

static const char *const removed_options[] = {"--dashboard-exec",
                                              DASHBOARD_EXEC_REMEDY, NULL};

static const struct cli_program program_without_settings = {
    .removed = removed_options,
    .name = "qresd",
    .groups = groups,
    .group_count = 1,
    .store = store_setting,
    .sections = help_sections,
    .help_head = "Usage: qresd SOURCE... [OPTION...]\n"
                 "\n"
                 "Record sensor time series until stopped. Rows are synced to "
                 "disk every second\n"
                 "by default, and `qres query` reads them.\n",
    .summary =
        "Sources (STREAM is a name that you choose):\n"
        "  --stdin STREAM          lines from standard input\n"
        "  --follow STREAM=FILE    lines from a growing file, a FIFO or a "
        "serial port\n"
        "  --udp STREAM=PORT       lines in UDP datagrams\n"
        "  --post STREAM           rows posted to --http\n"
        "  --topic STREAM=PATTERN  messages from the broker at --mqtt\n"
        "  --influx yes            InfluxDB line protocol and queries at "
        "--http\n"
        "\n"
        "Common options:\n"
        "  --config FILE           read options from FILE as KEY = VALUE "
        "lines\n"
        "  --state DIR             store the data in DIR\n"
        "  --keep-days N           delete data older than N days (default: "
        "keep all)\n"
        "  --http PORT             serve the dashboard and the HTTP API on "
        "127.0.0.1\n"
        "  --mqtt URL              connect to the broker at "
        "mqtt[s]://HOST[:PORT]\n"
        "  --rule RULE             raise an alert, as in 'hot: oven:temp > 250 "
        "for 10m'\n"
        "  --ntfy URL              send notifications to an ntfy topic\n"
        "  --forward URL           also send all rows to InfluxDB or another "
        "recorder\n"
        "  --show                  print the effective configuration\n"
        "  --test                  print the first row of each stream and "
        "store nothing\n"
        "\n"
        "Examples:\n"
        "  qresd --follow oven=oven.csv --keep-days 90 --http 7380\n"
        "  qresd --mqtt mqtt://localhost --topic 'plugs=tele/+device/SENSOR'\n"
        "  qresd --http 8086 --influx yes\n"
        "\n"
        "`qresd --help TOPIC` explains an option, such as keep-size, or one of "
        "these:\n"
        "  sources, configuration, timestamps, storage, alerts, "
        "notifications,\n"
        "  heartbeat, http, mqtt, battery, forwarding, swarm, privacy, all\n",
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
        "A change that requires a new start is refused while standard input,\n"
        "a FIFO or a serial port is being read.\n"
        "Postponed while buffered rows cannot be written.\n"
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
        "An I/O error occurred, some rows could not be stored, a stream\n"
        "delivered no row with \\-\\-test, or a test notification failed.\n"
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

/* The result points to `options`, which receives one for each setting. */
static struct cli_program
make_program(struct cli_option options[SETTING_KEYS]) {
    struct cli_program program = program_without_settings;

    program.options = options;
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        options[program.option_count++] = (struct cli_option){
            .name = key->name,
            .argument = key->argument,
            .choices = key->is_of_stream ? NULL : key->choices,
            .help = key->help,
            .field = FIELD_OF(settings),
            .kind = OPTION_CUSTOM};
    }
    return program;
}

bool qresd_print_help(const char *topic, bool falls_back) {
    static char texts[SETTING_KEYS][HELP_SIZE];
    struct cli_option options[SETTING_KEYS];
    const struct cli_program program = make_program(options);
    struct cli_line line = {.program = &program};

    for (size_t i = 0; i < program.option_count; i++) {
        const struct setting_key *key = &setting_keys[i];
        const char *value = key->initial != NULL ? key->initial : key->unset;

        if (value != NULL) {
            (void)snprintf(texts[i], HELP_SIZE, "%s (default: %s)", key->help,
                           value);
            options[i].help = texts[i];
        }
    }
    if (topic != NULL && strcmp(topic, "settings") == 0) {
        settings_describe(stdout);
    } else if (!cli_print_topic(&line, topic)) {
        if (falls_back) {
            (void)cli_print_topic(&line, NULL);
            (void)fflush(stdout);
        }
        qresd_usage_error(line.message);
        return false;
    }
    return true;
}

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
    for (size_t i = 0; i < options->early.schemas.count; i++) {
        const char *text = options->early.schemas.items[i];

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

static bool check_targets(const struct settings *settings,
                          char reason[REASON_SIZE]) {
    if (!remote_settings_check(settings, reason)) {
        return false;
    }
    if (settings->remotes == NULL && settings->exec == NULL &&
        settings->mqtt.events == NULL) {
        (void)snprintf(reason, REASON_SIZE,
                       "no notification target: add --config FILE, or --ntfy, "
                       "--webhook, --email, --exec or --mqtt-events");
        return false;
    }
    return remote_settings_check_files(settings, reason) &&
           secrets_check_logins(settings, reason) &&
           (settings->mqtt.events == NULL ||
            (settings_mqtt_check(settings, reason) &&
             settings_mqtt_check_files(settings, reason)));
}

bool qresd_must_keep_recording(const struct qresd_options *options) {
    char *state = state_folder(options->settings->state);
    bool has_rows = state != NULL && state_has_recordings(state);

    free(state);
    return has_rows && !options->test && !options->check_notifications;
}

static bool vet_rules(const struct settings *settings,
                      char reason[REASON_SIZE]) {
    char *state =
        settings->rules != NULL ? state_folder(settings->state) : NULL;
    bool is_valid =
        state == NULL || rule_watch_vet(settings, state, reason, REASON_SIZE);

    free(state);
    return is_valid;
}

static bool complete_settings(const struct qresd_options *options,
                              char reason[REASON_SIZE]) {
    struct settings *settings = options->settings;
    /* Only recording requires a source. */
    bool is_empty = settings->count == 0 && settings->join_count == 0 &&
                    !settings_accept_measurements(settings);

    if (!assign_early_schemas(options, reason) ||
        !presets_apply(settings, reason) ||
        !setting_keys_put_defaults(settings, reason)) {
        return false;
    }
    if (options->check_notifications && !options->show && !options->tend) {
        return check_targets(settings, reason);
    }
    if (options->trust_clock ||
        ((options->show || options->tend) && is_empty)) {
        return !options->show || target_names_check(settings, reason);
    }
    /* Maintenance opens no socket, and must work without a name server. */
    return settings_check(settings, reason) &&
           (options->tend || vet_rules(settings, reason)) &&
           predictive_input_check(settings, !options->tend && !options->show,
                                  reason) &&
           (options->tend || settings_check_addresses(settings, reason)) &&
           (options->tend || options->show ||
            (recorder_check_files(settings, reason) &&
             (qresd_must_keep_recording(options) ||
              secrets_check_logins(settings, reason))));
}

bool qresd_options_parse(struct qresd_options *options, int count,
                         char **words) {
    struct cli_option table[SETTING_KEYS];
    const struct cli_program program = make_program(table);
    struct cli_line line = {.program = &program,
                            .words = (void *)(words + 1),
                            .word_count = count > 0 ? (size_t)count - 1 : 0};
    bool is_valid;

    options->settings->source_types = source_table;
    is_valid =
        cli_parse(&line, options) && (options->help || options->version ||
                                      complete_settings(options, line.message));
    if (line.after_final != NULL && line.after_final[0] != '-') {
        options->help_topic = line.after_final;
    }
    uplink_settings_free(&options->early);
    if (!is_valid) {
        qresd_usage_error(line.message);
    }
    return is_valid;
}
