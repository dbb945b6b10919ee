/*
 * settings.h: the settings of a recorder.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_SETTINGS_H
#define QRES_HOST_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "rule_schedule.h"
#include "series_selector.h"
#include "replica_forward.h"
#include "swarm_privacy.h"

struct source_type;

/* ==== Privacy settings (terms.c) ========================================== */

/* The keys of a privacy budget. */

#define REASON_SIZE 1024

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

#define DASHBOARD_EXEC_REMEDY                                                  \
    "delete it, because the exec program now runs for all rules"

struct stream_setting {
    char *name;
    char *place;                    /* file, or address and port; or NULL */
    const struct source_type *type; /* NULL: none yet */
    bool by_name;                   /* lines begin with names, see lines.c */
    char *key;          /* fields that are tags, as "model,id"; or NULL */
    char *time;         /* the field with the timestamp; or NULL */
    char *time_zone;    /* of timestamps without one; or NULL */
    char *decimal_mark; /* "point" or "comma"; or NULL */
    char *date_order;   /* "dmy", "mdy" or "ymd"; or NULL */
    char *link;        /* of predictive streams: a file or directory; or NULL */
    bool arrival_time; /* rows get it, whatever timestamp they have */
    struct uplink_settings uplinks;
    uint8_t seen[SETTING_KEYS / 8]; /* a bit for each key that was set */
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
    char *contacts;   /* replace those of the first join file; or NULL */
    char *speaks;     /* "STREAM:COLUMN" that the node learns from; or NULL */
    char *http;       /* where requests are answered; NULL: nowhere */
    char *token_file; /* what each of them must bring; or NULL */
    char *read_token_file;  /* a token that changes nothing; or NULL */
    char *write_token_file; /* a token that only adds rows; or NULL */
    char *tls_cert_file;    /* NULL: plain HTTP */
    char *tls_key_file;
    char *sync;       /* an interval */
    char *http_hosts; /* comma-separated; or NULL */
    uint64_t max_body;
    unsigned max_rate;
    char *dashboard;      /* folder of its pages; NULL: as installed */
    char *first_estimate; /* file of a bottleneck gene; or NULL */
    char *record_events;  /* file for what happens to the node; or NULL */
    uint64_t events_size; /* that it may take */
    uint64_t model_history_size;
    unsigned model_history;       /* models */
    unsigned submission_expiry;   /* steps */
    struct privacy_terms privacy; /* epsilon 0: what the node says is its model
                                     as it is */
    bool masked;                  /* it tells its model in masked sums only */
    bool proofs_always;  /* in none of members that need not prove theirs */
    char *preset;        /* one of PRESET_NAMES; or NULL */
    bool token_always;   /* HTTP wants a token from this machine, too */
    bool http_read_only; /* and changes nothing */
    bool influx;         /* HTTP accepts InfluxDB writes */
    char *acknowledge;   /* "synced" or "early" */
    struct mqtt_settings mqtt;
    struct forward_settings forward;
    struct predictor_setting predictors[PREDICTORS_MAX];
    size_t predictor_count;
    struct remote_setting *remotes; /* a list */
    struct string_array recipients;
    char *email_from;              /* or NULL */
    struct rule_setting *rules;    /* a list */
    struct series_setting *series; /* likewise */
    bool has_old_defaults; /* the state directory keeps those of release 0.5 */
    bool exec_retry;       /* see settings_exec_retries() */
    char *eviction_order;  /* see settings_deletes_by_arrival() */
    uint64_t keep_size;
    unsigned keep_days;
    unsigned keep_hours_days; /* 0: rollups are deleted with their rows */
    unsigned max_query_seconds;
    unsigned max_query_points;
    unsigned watch_days; /* 0: columns are not compared */
    unsigned max_streams;
    char *anomaly_sensitivity;
    char *anomaly_peers;
    char *notify;
    char *notify_repeat;
    char *notify_to;     /* a list of targets; NULL: all */
    char *dashboard_url; /* for links; or NULL */
    char *notify_daily;  /* a local time; or NULL */
    char *heartbeat_interval;
    char *late_after;
    bool anomaly_shape;
    unsigned max_series;
    bool is_seen[SETTING_KEYS];   /* keys outside streams */
    struct setting_origin origin; /* of keys that are put from now on */
    struct setting_origin origins[SETTING_KEYS];
    char warnings[SETTINGS_WARNINGS_MAX][REASON_SIZE]; /* the first ones */
    size_t warning_count;
    uint32_t fixed_digest; /* see "Settings reload" */
};

/* Who said a key outside streams; NULL: nobody, so its default holds. */
const struct setting_origin *settings_origin(const struct settings *settings,
                                             const char *key);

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
const char *settings_sync(const struct settings *settings);
uint64_t settings_sync_ms(const struct settings *settings);
bool settings_acknowledge_early(const struct settings *settings);
/* The defaults of these two depend on the state directory: spec/wal.md 8.1. */
bool settings_exec_retries(const struct settings *settings);
bool settings_deletes_by_arrival(const struct settings *settings);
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
/* Logs the warnings about these settings. */
void settings_warn(const struct settings *settings);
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
int64_t settings_notify_repeat_s(const struct settings *settings);

/* The high half is for the configuration file, the low one for the inputs. */
uint64_t settings_identify(const struct settings *settings);
/* Either half may change between two runs of one recorder. */
bool settings_is_same_recorder(uint64_t left, uint64_t right);

/* ==== Settings reload (settings_reload.c) ================================= */

/*
 * A running recorder can take over the *live* keys. The others are fixed, and
 * so are the files that they name.
 */

/* Adds a key to `fixed_digest` unless it is live. `stream` may be NULL. */
void settings_digest_key(struct settings *settings, const char *stream,
                         const char *key, const char *value);
/* Adds the program and the resolved addresses, after the last key. */
void settings_digest_system(struct settings *settings);
/* Whether settings_swap_live() suffices to make `next` apply. */
bool settings_differ_only_live(const struct settings *settings,
                               const struct settings *next);
void settings_swap_live(struct settings *settings, struct settings *next);

/* ==== Rule settings (rule_settings.c) ===================================== */

/*
 * The setting `rule`, a condition on the values of series. Spec: spec/alerts.md
 * 7.
 */

#define RULE_NAME_MAX 64 /* bytes */

/* How a value relates to a threshold. An operator is a set of these. */
enum { RULE_BELOW = 1, RULE_EQUAL = 2, RULE_ABOVE = 4 };

struct rule_operator {
    const char *symbol;
    const char *phrase;
    unsigned orders;
    bool is_for_states; /* = and != */
};

/* One allocation holds it and its strings, and another one `second`. */
struct rule_setting {
    struct rule_setting *next;
    const char *name;
    const char *expression; /* the text after the name */
    struct series_selector selector;
    bool is_no_data; /* it has a duration, but no limit */
    const struct rule_operator *comparison;
    const char *limit_text;
    bool is_limit_word;     /* that is text without quotes or escapes */
    bool is_limit_selector; /* that is not quoted, and looks like a selector */
    struct series_value limit; /* a number or a string */
    struct series_value clear; /* replaces the limit while it fires */
    const char *duration_text; /* or NULL */
    int64_t duration_ms;
    bool clears_always; /* `clear` also applies while it is pending */
    struct rule_schedule schedule;
    /* The condition after `and`, or NULL. Its `text` is that condition. */
    struct rule_setting *second;
    unsigned priority;   /* 1 to 5; 0: the default */
    const char *targets; /* the names after `to`, with commas; or NULL */
    /* Independent of spacing, quotes, `priority` and `to`. */
    uint64_t fingerprint;
    bool is_from_dashboard; /* such rules follow the others in the list */
    char text[];
};

#define RULE_SELECTOR_REMEDY                                                   \
    "a rule cannot compare two series; write their difference with a "         \
    "continuous query and check that, or quote the value if it is text"

/* Returns a list of one rule, or else NULL and the remedy for the error. */
struct rule_setting *rule_setting_parse(const char *text, const char **remedy);
/* The same as rule_setting_parse(), from a name without escapes. */
struct rule_setting *rule_setting_compose(const char *name,
                                          const char *expression,
                                          const char **remedy);
/* NULL if it can run beside the configured rules; otherwise the remedy. */
const char *rule_setting_admit(const struct settings *settings,
                               const struct rule_setting *rule);
void rule_setting_free_list(struct rule_setting *rules);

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

/* Whether the keys fit together. */
bool settings_mqtt_check(const struct settings *settings,
                         char reason[REASON_SIZE]);

/* Whether the library and the files can be used, before a start or a reload. */
bool settings_mqtt_check_files(const struct settings *settings,
                               char reason[REASON_SIZE]);

/* The broker of checked settings that have one. It points into them. */
struct mqtt_broker settings_mqtt_broker(const struct settings *settings);

/* The character for a value of decimal-mark; 0 if that is invalid. */
uint8_t input_settings_mark(const char *value);

#endif
