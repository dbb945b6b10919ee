/*
 * recorder_config.h: the settings of a recorder, and its shared services.
 *
 * Module: recorder/config. One table defines all keys. The event hook and the
 * interface of a source are here because all higher modules use them.
 */
#ifndef QRES_HOST_RECORDER_CONFIG_H
#define QRES_HOST_RECORDER_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <uv.h>

#include "base_collections.h"
#include "base_io.h"
#include "base_os.h"
#include "protocol_mqtt.h"
#include "recorder_alerts.h"
#include "replica_forward.h"
#include "store_archive.h"
#include "store_row.h"
#include "swarm_privacy.h"

/* ==== Privacy settings (terms.c) ========================================== */

/* The keys of a privacy budget. */

#define REASON_SIZE 1024

/* ==== Source type ========================================================= */

/*
 * The interface of one kind of source. The settings use only the first group of
 * members. The types and their table are in recorder/source.
 */

struct fault;
struct source;

/* What the Content-Type of a request announces. */
enum post_format {
    POST_TABLE, /* CSV or JSON Lines */
    POST_JSON,
    POST_LINE_PROTOCOL
};

/* Any function may be NULL. All run on the thread of the event loop. */
struct source_type {
    const char *key; /* of the option, the configuration file and the API */
    bool has_place;  /* the key has an argument, as in --udp STREAM=PORT */
    /* False, with the reason, if the argument is invalid. */
    bool (*check)(const char *place, char reason[REASON_SIZE]);
    /* The same for what requires a lookup, before a start or a reload. */
    bool (*resolve)(const char *place, char reason[REASON_SIZE]);
    bool is_unique;  /* at most one stream can have such a source */
    bool is_joined;  /* its rows come from the stream's parts */
    bool can_repeat; /* `place` has each argument on its own line */

    size_t state_size; /* of source->state, which starts zeroed */
    /* Starts reading. Returns 0 or a libuv error; `close` follows either. */
    int (*open)(struct source *source);
    /* Once a second, until the source is closed. */
    void (*poll)(struct source *source);
    /* Stops or restarts its callbacks. Also called if nothing changes. */
    void (*pause)(struct source *source, bool is_paused);
    /* Reads what is already queued, then closes its handles. */
    void (*close)(struct source *source);
    /* Frees what the state holds, after the loop and the stream have ended. */
    void (*release)(struct source *source);

    /* Continues with input that a full stream held up; false: there is none. */
    bool (*read_backlog)(struct source *source);
    /* Whether input from before the start is not durable yet. */
    bool (*is_behind)(const struct source *source);
    /* For --test: false while it is worth waiting for a first row. */
    bool (*is_exhausted)(struct source *source);
    /*
     * Accepts the body of an HTTP request, entirely or not at all. Returns 0,
     * QRES_E_DATA if it is invalid, QRES_E_LIMIT, QRES_E_MEMORY, or
     * QRES_E_SPACE if the stream is full.
     */
    int (*post)(struct source *source, enum post_format format,
                struct qres_cell body, uint64_t *row_count,
                struct fault *fault);
    /* False, with a log line, if a restart of the program would lose input. */
    bool (*can_restart)(const struct source *source);
    /* Keeps its sockets open for the restarted program. */
    void (*hand_over)(struct source *source);
    /* At exit: logs the input that it lost, and returns whether it lost any. */
    bool (*report_loss)(const struct source *source);
};

/* ==== Uplink settings (uplink_settings.c) ================================= */

/*
 * The settings of a stream whose source carries frames. A function that returns
 * false writes the reason.
 */

struct setting_key;
struct settings;

struct uplink_settings {
    bool is_enabled;
    struct string_array schemas;
    unsigned port;        /* 0: any */
    unsigned max_devices; /* 0 unless enabled */
};

bool uplink_settings_add_schema(struct uplink_settings *uplinks,
                                const char *text, char reason[REASON_SIZE]);
void uplink_settings_free(struct uplink_settings *uplinks);

/* Parsers for the table of keys; `target` is a struct stream_setting. */
bool uplink_settings_put_enabled(const struct setting_key *key, void *target,
                                 const char *value, char reason[REASON_SIZE]);
bool uplink_settings_put_schema(const struct setting_key *key, void *target,
                                const char *value, char reason[REASON_SIZE]);
bool uplink_settings_put_port(const struct setting_key *key, void *target,
                              const char *value, char reason[REASON_SIZE]);

/* ==== Settings (settings.c) =============================================== */

/*
 * What is recorded, from where, and how long it is kept. The command line and a
 * file say the same keys: `--keep-days 90` is `keep-days = 90`, and `--udp
 * oven=5140` is `udp = 5140` below [stream oven].
 */

#define STREAMS_MOST 1000 /* in the configuration */
#define JOINS_MOST   2    /* a swarm, and a neighbourhood */

#define SETTING_KEYS        192 /* at least the size of setting_keys */
#define PREDICTORS_MAX      64
#define FORWARD_TARGETS_MAX 8

#define SETTINGS_WARNINGS_MAX 16

struct stream_setting {
    char *name;
    char *place;                    /* file, or address and port; or NULL */
    const struct source_type *type; /* NULL: none yet */
    bool by_name;                   /* lines begin with names, see lines.c */
    char *key;         /* fields that are tags, as "model,id"; or NULL */
    char *time;        /* the field with the timestamp; or NULL */
    char *time_zone;   /* of timestamps without one; or NULL */
    char *date_order;  /* "dmy", "mdy" or "ymd"; or NULL */
    char *link;        /* of predictive streams: a file or directory; or NULL */
    bool arrival_time; /* rows get it, whatever timestamp they have */
    struct uplink_settings uplinks;
    uint8_t seen[SETTING_KEYS / 8]; /* a bit for each key that was set */
    bool was_truncated;             /* its name, by release 0.3 */
    /* "home/north" is named home.north, and is part north of table home. */
    const char *part; /* in `name`; or NULL */
    size_t table;     /* its index, where there is a part */
};

struct predictor_setting {
    char *text;       /* STREAM:COLUMN=FILE */
    char *target;     /* STREAM:COLUMN */
    const char *path; /* in `text` */
};

/* All but `naming` are NULL unless they were set. */
struct mqtt_settings {
    char *url;
    char *client_id;
    char *credentials_file;
    char *ca_file;
    char *cert_file;
    char *key_file;
    char *events; /* topic */
    char *naming;
};

/* Who said a key: a preset, a line of a file, or else the command line. */
struct setting_origin {
    const char *preset;
    const char *file;
    unsigned line;
};

struct forward_settings {
    struct forward_target targets[FORWARD_TARGETS_MAX];
    struct setting_origin origins[FORWARD_TARGETS_MAX][FORWARD_OPTION_COUNT];
    size_t count;
    char *site;                /* NULL: see forward_default_site() */
    char *receive;             /* a topic; or NULL */
    char *receive_secret_file; /* or a directory with a file for each site */
};

/* Starts zeroed but for `source_types`; see setting_keys_put_defaults(). */
struct settings {
    const struct source_type *const *source_types; /* ends with NULL */
    struct stream_setting streams[STREAMS_MOST];
    size_t count;
    char *state;             /* NULL: the default */
    char *exec;              /* a program and its first words; or NULL */
    char *joins[JOINS_MOST]; /* files of `qres swarm init` */
    size_t join_count;
    char *listen; /* port of the node, or address and port; or NULL; the second
                     node has the next port */
    char *speaks; /* "STREAM:COLUMN" that the node learns from; or NULL */
    char *http;   /* where requests are answered; NULL: nowhere */
    char *token_file;      /* what each of them must bring; or NULL */
    char *read_token_file; /* a token that changes nothing; or NULL */
    char *tls_cert_file;   /* NULL: plain HTTP */
    char *tls_key_file;
    char *sync;       /* an interval */
    char *http_hosts; /* comma-separated; or NULL */
    uint64_t max_body;
    unsigned max_rate;
    char *dashboard;      /* folder of its pages; NULL: as installed */
    char *first_estimate; /* file of a bottleneck gene; or NULL */
    char *record_events;  /* file for what happens to the node; or NULL */
    uint64_t events_size; /* that it may take */
    struct privacy_terms privacy; /* epsilon 0: what the node says is its model
                                     as it is */
    bool masked;                  /* it tells its model in masked sums only */
    bool proofs_always;  /* in none of members that need not prove theirs */
    char *preset;        /* one of PRESET_NAMES; or NULL */
    bool token_always;   /* HTTP wants a token from this machine, too */
    bool http_read_only; /* and changes nothing */
    bool influx;         /* HTTP accepts InfluxDB writes */
    bool separate_databases;
    struct mqtt_settings mqtt;
    struct forward_settings forward;
    struct predictor_setting predictors[PREDICTORS_MAX];
    size_t predictor_count;
    struct rule_setting *rules; /* a list */
    uint64_t keep_size;
    unsigned keep_days;
    unsigned keep_hours_days; /* 0: rollups are deleted with their rows */
    unsigned max_query_seconds;
    unsigned max_query_points;
    unsigned watch_days; /* 0: columns are not compared */
    unsigned max_streams;
    char *anomaly_sensitivity;
    char *notify;
    char *late_after;
    bool anomaly_shape;
    unsigned max_series;
    bool is_seen[SETTING_KEYS];   /* keys outside streams */
    struct setting_origin origin; /* of keys that are put from now on */
    struct setting_origin origins[SETTING_KEYS];
    char warnings[SETTINGS_WARNINGS_MAX][REASON_SIZE]; /* the first ones */
    size_t warning_count;
};

/*
 * One key. `stream` is NULL outside of streams. False: `reason` says what is
 * wrong, and what may have been meant.
 */
bool settings_put(struct settings *settings, const char *stream,
                  const char *key, const char *value, char reason[REASON_SIZE]);
/* A whole file, whose name stays in use; `reason` begins with name and line. */
bool settings_read(struct settings *settings, const char *path,
                   char reason[REASON_SIZE]);
bool settings_take(struct settings *settings, FILE *file, const char *name,
                   char reason[REASON_SIZE]);
/* The longest time for which rows wait for the disk. */
uint64_t settings_sync_ms(const struct settings *settings);
/* Too few to tell who lies: verdicts take ten, and a few to judge. */
#define SETTINGS_WATCH_LEAST 14
bool settings_watch_in_vain(const struct settings *settings);
/*
 * The stream whose column the node learns from, the first one unless said;
 * `count` if there is none. `column` is NULL unless said.
 */
size_t settings_speaker(const struct settings *settings, const char **column);
/*
 * The stored name of that stream, or of the measurement that `speaks` names
 * with `influx` or with a column of the form FIELD{KEY}. False: there is none.
 */
bool settings_speaker_name(const struct settings *settings,
                           char name[STREAM_NAME_SIZE]);
/* The same for any STREAM:COLUMN; NULL selects the first stream. */
bool settings_target_stream(const struct settings *settings, const char *target,
                            char name[STREAM_NAME_SIZE]);
/* The same test, with `column` as for settings_speaker(). */
bool settings_has_speaker(const struct settings *settings, const char **column);
/* Whether there is anything to record; `--tend` also runs without. */
bool settings_have_source(const struct settings *settings);
/* Whether they go together; call it when all were taken. */
bool settings_check(const struct settings *settings, char reason[REASON_SIZE]);
/* Logs the warnings, and streams that `state` has under a truncated name. */
void settings_warn(const struct settings *settings, const char *state);
void settings_free(struct settings *settings);

/* Whether clients or other recorders can create streams. */
static inline bool
settings_accept_measurements(const struct settings *settings) {
    return settings->influx || settings->forward.receive != NULL;
}

/* Q8; 0: off. */
uint32_t settings_anomaly_sensitivity(const struct settings *settings);
/* 0: off. */
int64_t settings_late_after_s(const struct settings *settings);

/* ==== Cadence (cadence.c) ================================================= */

/*
 * Learns how often a stream or device reports, and when it is due. Spec:
 * spec/alerts.md 4. A pause is the time between two arrivals, and a gap the
 * time between two timestamps. Both are needed: an import has short pauses, and
 * a device that uploads batches has short gaps.
 */

#define SILENCE_MIN_S 60
#define SILENCE_TEXT  "no data received; check the device and its connection"

#define CADENCE_GAP_RANK    3 /* the two longest gaps may be outages */
#define CADENCE_RECORD_SIZE (ALERT_TEXT_SIZE + 160)
#define CADENCE_PATH        "%s/cadence/%s"
#define CADENCE_STREAM      "-" /* the subject of a stream's own record */

/* Zeroed is a start. */
struct cadence {
    int64_t last_s;   /* arrival; 0: none */
    int64_t oldest_s; /* timestamps; 0: none */
    int64_t newest_s;
    int64_t pause_end_s;
    uint32_t pause_s;      /* the longest recent one */
    uint32_t next_pause_s; /* the longest since that */
    /* Gaps are ranked in blocks, so that old ones are forgotten. */
    uint32_t gaps_s[CADENCE_GAP_RANK]; /* the longest first */
    uint32_t block_s;                  /* the sum of the block's gaps */
    uint32_t interval_s;               /* the result of the previous block */
    uint8_t gap_count;                 /* of the block; it saturates */
    uint8_t pause_count;               /* it saturates too */
    bool is_restored;                  /* and no input has arrived since */
};

void cadence_note_input(struct cadence *cadence, int64_t now_s);
/* The timestamp of a row that arrived at `now_s`. */
void cadence_note_time(struct cadence *cadence, int64_t time_s, int64_t now_s);

/* Whether there is enough evidence for the times below. */
bool cadence_is_known(const struct cadence *cadence);
/* The same, and not so long ago that the sensor has probably been removed. */
bool cadence_is_current(const struct cadence *cadence, int64_t now_s);
/* The last sign of life: an arrival, or the newest timestamp of an import. */
int64_t cadence_seen_s(const struct cadence *cadence);
/* The time that it needs to report again after an outage. */
int64_t cadence_grace_s(const struct cadence *cadence);
/* Data is missing if there is none for the time after this. */
int64_t cadence_due_s(const struct cadence *cadence);
/* Whether that time has passed, and input has also stopped arriving. */
bool cadence_is_overdue(const struct cadence *cadence, int64_t now_s);

/* Adds what a run before `start_s` saved or stored. */
void cadence_restore(struct cadence *cadence, const struct cadence *earlier,
                     int64_t start_s);
/* Writes a line with its line feed and a NUL byte. Returns its length. */
size_t cadence_format(const struct cadence *cadence, const char *subject,
                      char out[CADENCE_RECORD_SIZE]);
/* Parses a line without its line feed. Returns its subject; NULL if invalid. */
const char *cadence_parse(const char *line, struct cadence *cadence);

/* ==== Event hook (hook.c) ================================================= */

/* What an operator should know, said and passed on. */

#define HOOK_TEXT_SIZE 400 /* of an event; more is cut */

#define HOOK_LISTENER_MAX 4
#define HOOK_RUNNING_MAX  16 /* hanging programs must not fill the machine */

typedef void hook_event_callback(void *context, const char *kind,
                                 const char *stream, const char *text);

struct hook_listener {
    hook_event_callback *on_event; /* NULL: unused */
    void *context;
};

/* The listener for `mqtt-events`, whose deliveries are confirmed. */
struct hook_broker {
    hook_event_callback *publish;
    bool (*is_connected)(const void *context);
    bool (*is_idle)(const void *context); /* no event awaits confirmation */
    void *context;                        /* NULL: there is none */
};

/* Events of the current minute; see "Event limit" in recorder_monitor.h. */
struct hook_quota {
    int64_t start_s;
    unsigned count;
};

/* One run of the `exec` program. */
struct hook_run {
    struct child *child; /* NULL: unused */
    struct hook *hook;
    const char **words;
};

struct hook {
    uv_loop_t *loop;
    const char *exec;     /* a program and its first words; NULL: none */
    bool omits_findings;  /* `notify = incidents` */
    bool omits_incidents; /* `notify = findings` */
    unsigned running;
    struct hook_run runs[HOOK_RUNNING_MAX];
    uv_timer_t timer; /* of hook_end() */
    struct hook_listener listeners[HOOK_LISTENER_MAX];
    /* Called by hook_tell_written(); or NULL. */
    void (*has_written)(void *context);
    void *context;
    struct hook_quotas {
        struct hook_quota device_events;
        struct hook_quota anomalies;
        struct hook_quota summaries;
    } quotas[2]; /* of current rows, and of late ones */
    struct incident_quota {
        struct hook_quota events;
        struct hook_quota summaries;
        uint64_t omitted;
        char stream[ALERT_TEXT_SIZE]; /* of the last omitted one */
    } incidents[2];                   /* that begin, and that are resolved */
    unsigned crowded_ticks; /* since an incident last had room in `runs` */
    struct alert_store alerts;
    struct hook_broker broker;
    struct rule_set *rules; /* NULL without rules */
};

/* Passes every event to `on_event`, until its context is removed. */
void hook_add_listener(struct hook *hook, hook_event_callback *on_event,
                       void *context);
void hook_remove_listener(struct hook *hook, const void *context);

/* "qresd: ..." on standard error. */
void news(const char *format, ...) PRINTF_LIKE(1, 2);
/* Limits a repeated message. If it is due, sets `logged_s` to the time. */
bool news_is_due(int64_t *logged_s, int64_t interval_s);

/*
 * The same for an event of a stream, and for the program of `exec`, which gets
 * the words KIND STREAM TEXT behind its own. No shell is in between; see
 * "Quoted words" in base_cli.h. If `hook` is NULL, the event is only logged.
 */
void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) PRINTF_LIKE(4, 5);

/* The same without a line on standard error, which says it in other words. */
void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text);

bool hook_is_silenced(const struct hook *hook, struct alert_key key);
/* For hook_tell(): NULL while the events of the key are silenced. */
struct hook *hook_for(struct hook *hook, struct alert_key key);

/*
 * The loop is about to end, and waits so long for programs that still run: one
 * of them may hang. They are left alone then.
 */
void hook_end(struct hook *hook, unsigned patience_ms);

/* Rows are safe that were not, or the disk does not take them. */
void hook_tell_written(const struct hook *hook);

/* ==== Listening sockets (listening.c) ===================================== */

/*
 * Sockets where others are heard. They stay open while a recorder starts again:
 * what comes meanwhile waits in them, and nobody finds a port closed.
 */

/*
 * Both need a handle that is initialised, and return a code of libuv. PLACE is
 * "PORT", which listens on this machine only, or "ADDRESS:PORT".
 */
int listening_udp(uv_udp_t *udp, const char *place);
int listening_local(uv_pipe_t *pipe, const char *path);
/* Port 0 is any free port. Returns the socket, or -1 with errno. */
int listening_tcp(const struct net_endpoint *endpoint);
/* Where it is. */
int listening_port(int socket);

/* Before its handle, or itself, is closed: the next start has it. */
void listening_keep(const uv_handle_t *handle);
void listening_keep_socket(int socket);
/*
 * Last thing before execv, and first thing behind it. A SIGHUP in between
 * waits: nobody handles it yet, so it would end the program.
 */
void listening_hand_on(void);
void listening_take_over(void);
/* Signals are handled: closes what the new settings did not ask for. */
void listening_settle(void);

/* ==== Log checkpoint (log_checkpoint.c) =================================== */

/*
 * Stores logged rows in their streams' files. Spec: spec/wal.md 6. A child
 * process does the work, because the recorder would keep the memory that it
 * needs. The functions wait for that process, and any thread may call them.
 */

#define UNSTORED_COUNT_MAX 16

struct checkpoint_report {
    struct fault fault;
    unsigned count; /* 0 unless it failed only for the following streams */
    char names[UNSTORED_COUNT_MAX][STREAM_NAME_SIZE];
    struct fault faults[UNSTORED_COUNT_MAX];
};

/* Why rows of a stream may not have been stored, or NULL. */
const struct fault *checkpoint_failure(const struct checkpoint_report *report,
                                       const char *stream);

/*
 * Stores the rows of all logs, and removes the logs that no recorder has locked
 * unless their rows failed. Damage is logged and is not an error.
 */
void checkpoint_logs(const char *state, struct checkpoint_report *report);
/* The same, if a log is unlocked. Without `report`, errors are logged. */
void checkpoint_unlocked_logs(const char *state,
                              struct checkpoint_report *report);
/* Saves the remains of a lost log, records any loss, and closes the log. */
void checkpoint_deleted_log(const char *state, struct shared_log_writer *log);
archive_coder checkpoint_compress;

/* For main(): if this is the child process, does its work and returns true. */
bool checkpoint_run_child(int argc, char **argv);

/* ==== Own program (own_program.c) ========================================= */

/* The program that runs, for its other processes. */

#define OWN_PROGRAM_SIZE 4096

/*
 * Where it can be run from: the very same program, also where an upgrade has
 * put another one in its place. Returns 0, or an error of libuv.
 */
int own_program(char path[OWN_PROGRAM_SIZE]);

/* child_start() with this program as `config.program`. */
int own_program_start(struct child **handle, struct child_config config);

/*
 * Begins anew in this process, with the program that is in its place now.
 * Returns only if that cannot be, with errno.
 */
void own_program_restart(char **words);

/* ==== Setting keys (setting_keys.c) ======================================= */

/*
 * The table of settings, with one row for each key. The options, the help, the
 * configuration file, --show and docs/reference/configuration.md all follow
 * from the rows.
 */

/* In the order of --show. */
enum setting_topic_id {
    TOPIC_STREAM,
    TOPIC_UPLINK,
    TOPIC_GENERAL,
    TOPIC_MQTT,
    TOPIC_FORWARD,
    TOPIC_SWARM,
    TOPIC_PRIVACY,
    TOPIC_HTTP,
    TOPIC_COUNT
};

/* How a value is stored. */
enum setting_kind {
    SETTING_OTHER,   /* as `put` and `get` define it */
    SETTING_TEXT,    /* an allocated char * */
    SETTING_BOOLEAN, /* bool */
    SETTING_NUMBER,  /* unsigned */
    SETTING_SIZE,    /* uint64_t */
    SETTING_TERM,    /* `offset` is an enum terms_key */
    SETTING_TARGET   /* `offset` is an enum forward_option */
};

/* `target` is a struct stream_setting if `is_of_stream`, or struct settings. */
struct setting_key {
    const char *name;
    /* Of the option. For a stream key, STREAM=VALUE, or STREAM for yes. */
    const char *argument;
    enum setting_topic_id topic;
    unsigned rank; /* its place in the topic; 0: after those, in table order */

    const char *help;    /* a phrase, for the help and the reference */
    const char *details; /* further Markdown for the reference; or NULL */
    const char *type;    /* for the reference */
    const char *initial; /* the default value, which `put` stores; or NULL */
    const char *unset;   /* or else a phrase for the default; or NULL */
    const char *choices; /* the accepted words, separated by spaces; or NULL */
    const char *alias;   /* its name in the section of its topic; or NULL */

    /* Stores a value. False: `reason` has the error. NULL for a source. */
    bool (*put)(const struct setting_key *key, void *target, const char *value,
                char reason[REASON_SIZE]);
    /* For SETTING_OTHER: value number `index`, or NULL after the last. */
    const char *(*get)(const void *target, size_t index);
    /* Validates a text before it is stored; or NULL. */
    bool (*check)(const char *value, char reason[REASON_SIZE]);
    /* False: the key gets neither `initial` nor a line in --show. Or NULL. */
    bool (*applies)(const void *target);
    /* False: the key gets `initial`, but no line in --show. Or NULL. */
    bool (*is_shown)(const void *target);
    size_t offset; /* of its member in the target */
    enum setting_kind kind;
    bool is_of_stream;
    bool can_repeat;
    bool is_command; /* its quotes group words, so they are kept */
    bool is_quiet;   /* --show omits its default */
};

/* Ends with a NULL name. */
extern const struct setting_key setting_keys[];

/* NULL if there is no such key. */
const struct setting_key *setting_key_find(const char *name);
bool setting_key_is_shown(const struct setting_key *key,
                          const struct settings *settings, const void *target);
/* Stores the defaults of the keys that were not set. Call it after presets. */
bool setting_keys_put_defaults(struct settings *settings,
                               char reason[REASON_SIZE]);

/* Parses a count with the unit ms, s, m, h or d; 0 if the text is invalid. */
uint64_t setting_duration_ms(const char *text);
/* Parses 200ms, 30s or 5m, up to an hour; 0 if the text is invalid. */
uint64_t setting_interval_ms(const char *text);
/* Writes `PROBLEM "VALUE": REMEDY` and returns false. */
bool setting_refuse(char reason[REASON_SIZE], const char *problem,
                    const char *value, const char *remedy);

/* ==== Presets (presets.c) ================================================= */

/* Settings by the name of what a recorder is for. */

/*
 * Puts what settings->preset has and nobody has said. Call it when all else was
 * taken: without a swarm there is nobody to keep a secret from.
 */
bool presets_apply(struct settings *settings, char reason[REASON_SIZE]);

/* ==== Rule settings (rule_settings.c) ===================================== */

/*
 * The setting `rule`, a condition on the values of series. Spec: spec/alerts.md
 * 7.
 */

#define RULE_NAME_MAX 64 /* bytes */
#define RULE_TAG_MAX  16

/* How a value relates to a threshold. An operator is a set of these. */
enum { RULE_BELOW = 1, RULE_EQUAL = 2, RULE_ABOVE = 4 };

struct rule_operator {
    const char *symbol;
    const char *phrase;
    unsigned orders;
    bool is_for_states; /* = and != */
};

/* One allocation holds it and its strings. */
struct rule_setting {
    struct rule_setting *next;
    const char *name;
    const char *expression; /* the text after the name */
    const char *target;     /* STREAM:FIELD */
    struct series_tag tags[RULE_TAG_MAX];
    size_t tag_count;
    const struct rule_operator *comparison;
    const char *limit_text;
    struct series_value limit; /* a number or a string */
    struct series_value clear; /* replaces the limit while it fires */
    const char *duration_text; /* or NULL */
    int64_t duration_ms;
    uint64_t fingerprint; /* independent of spacing and quotes */
    char text[];
};

/* ==== Settings address (settings_address.c) =============================== */

/* The addresses of the keys udp, http and listen. */

enum settings_socket { SOCKET_OF_UDP, SOCKET_OF_HTTP, SOCKET_OF_NODE };

/* Checks the syntax only. Returns false with a reason. */
bool settings_parse_address(enum settings_socket socket, const char *text,
                            struct net_address *address,
                            char reason[REASON_SIZE]);

/* Parses and resolves; a port alone is 127.0.0.1. False with a reason. */
bool settings_resolve(enum settings_socket socket, const char *text,
                      struct net_endpoint *endpoint, char reason[REASON_SIZE]);

/*
 * Resolves `http`, and fails if that endpoint requires a token that is not
 * configured. Bind this very endpoint: the next lookup may give another.
 */
bool settings_resolve_http(const struct settings *settings,
                           struct net_endpoint *endpoint,
                           char reason[REASON_SIZE]);

/* Resolves every address, so that a reload fails before anything is closed. */
bool settings_check_addresses(const struct settings *settings,
                              char reason[REASON_SIZE]);

/* ==== Settings forward (settings_forward.c) =============================== */

/*
 * The settings of forwarding and of receiving. A forward-* key belongs to the
 * preceding `forward`.
 */

/* The name of an option, and its value or default; NULL if it has neither. */
const char *settings_forward_key(enum forward_option option);
const char *settings_forward_value(const struct forward_target *target,
                                   enum forward_option option);
void settings_forward_free(struct settings *settings);

/* ==== Settings MQTT (settings_mqtt.c) ===================================== */

/* The settings of the connection to an MQTT broker. */

#define MQTT_CLIENT_ID_MAX 64 /* bytes */

/* Whether the library and the files can be used, before a start or a reload. */
bool settings_mqtt_check_files(const struct settings *settings,
                               char reason[REASON_SIZE]);

/* The broker of checked settings that have one. It points into them. */
struct mqtt_broker settings_mqtt_broker(const struct settings *settings);

/* ==== Settings show (settings_show.c) ===================================== */

/* The settings as they hold, and who said each. */

/* Lines that `--config` takes. Files of secrets are named, not read. */
void settings_show(const struct settings *settings, const char *state,
                   FILE *out);
/* The table of settings as tab-separated values, for the reference. */
void settings_describe(FILE *out);

#endif
