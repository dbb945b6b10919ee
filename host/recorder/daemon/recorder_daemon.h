/*
 * recorder_daemon.h: runs the recorder, with its HTTP API and status socket.
 *
 * Module: recorder/daemon. This is the top of host/; only qresd uses it.
 * Queries run in child processes.
 */
#ifndef QRES_HOST_RECORDER_DAEMON_H
#define QRES_HOST_RECORDER_DAEMON_H

#include <stdio.h>
#include <uv.h>

#include "anomaly_peers.h"
#include "base_collections.h"
#include "base_os.h"
#include "dashboard_settings.h"
#include "mqtt_target.h"
#include "notifier.h"
#include "query_influxql.h"
#include "recorder_silence.h"
#include "recorder_source.h"
#include "recorder_stream.h"
#include "rule_set.h"
#include "secret_watch.h"

struct forecast_sharing;

/* ==== Continuous timer (continuous_timer.c) =============================== */

/*
 * Starts a child process when continuous queries are due. Spec:
 * spec/continuous.md 3. The child has a low priority, and is not one of the
 * processes that answer HTTP queries.
 */

/* STATE NOW SECONDS POINTS */
#define CONTINUOUS_OPTION         "--continuous-queries"
#define CONTINUOUS_ARGUMENT_COUNT 4

/* Zeroed is ready. */
struct continuous_timer {
    struct child *child;
    uint64_t version; /* of the definitions when the last child started */
    int64_t started_ns;
    struct continuous_report total;
    bool is_stopped;
};

/* Once a second. */
void continuous_timer_tick(struct continuous_timer *timer,
                           const struct source_set *set);
/* An interrupted run is repeated after the next start. */
void continuous_timer_stop(struct continuous_timer *timer);
void continuous_timer_write_metrics(const struct continuous_timer *timer,
                                    FILE *out);

/* The child process. Returns its exit code. */
int continuous_child_run(char **words);

/* ==== Status socket (status.c) ============================================ */

/*
 * Says what is recorded to who asks at a local socket. Several recorders may
 * share a state folder, so each has a socket of its own, STATE/run/PID; `qres
 * node status` asks them all.
 */

struct status {
    const char *state; /* folder */
    struct source_set *set;
    const struct tending *tending;
    const struct learner_set *learners;
    struct membership *membership; /* or NULL */
    const struct mqtt_link *mqtt;  /* or NULL */
    const struct forwarders *forwarders;
    const struct receiver_link *receiving;
    struct notifier *notifier;
    struct heartbeat *heartbeat; /* or NULL */
    const struct continuous_timer *continuous;
    struct process_load load;
    struct damage_watch damage;
    uv_pipe_t socket;
    char *path;
    uv_pipe_t check_socket; /* answers without a census */
    char *check_path;       /* NULL: there is none */
    bool is_open;
    bool has_failure; /* `path` is a file with the reason instead */
    int failure;      /* its descriptor */
};

/* The caller has filled in what it tells of. Without it recording goes on; why
 * is said. */
void status_open(struct status *status, uv_loop_t *loop, const char *state);
/* If the program starts again its socket stays, and is taken over then. */
void status_close(struct status *status, bool is_again);

/* ==== HTTP API (web.c) ==================================================== */

/*
 * The recorder seen from outside, by HTTP. docs/openapi.json describes it. It
 * requires the libraries of the HTTP server.
 */

struct web;

struct web_config {
    const struct settings *settings;
    struct status *status;
    struct hook *hook; /* whose events are told */
    uv_loop_t *loop;
    /* Leaves the swarm or joins it again; false: it is so already. */
    bool (*steer)(void *context, bool is_member);
    void *context;
    struct dashboard_settings *dashboard;
};

/* Logs an invalid certificate or key, which would make web_open() fail. */
bool web_check_tls(const struct settings *settings);
/* False: it cannot be, which is said. */
bool web_open(struct web **web, const struct web_config *config);
/* Applies any change of the named tokens. Accepts NULL. */
void web_check_tokens(struct web *web);
/* The program starts again: who asks from now on waits for that. */
void web_hand_on(struct web *web);
/* Closes its handles; NULL: nothing. */
void web_close(struct web *web);
/* The loop is over. */
void web_free(struct web *web);

/* ==== Dashboard child (dashboard_child.c) ================================= */

/*
 * The child processes for pins and for storage figures. They wait for the disk,
 * which the recorder must not. Both answer as stream_query_print() does.
 */

/* STATE [VIEW [TITLE]]: lists the pins, after removing or setting one. */
#define PINS_OPTION "--pinned-views"
int pins_print(char **words);

/* STATE KEEP_SIZE KEEP_DAYS KEEP_HOURS_DAYS json|metrics */
#define STORAGE_OPTION         "--storage-figures"
#define STORAGE_ARGUMENT_COUNT 5
int storage_print(char **words);

/* ==== Query child (query_child.c) ========================================= */

/*
 * The child process that runs a query for the HTTP API. A query requires
 * megabytes of memory and can take long, and must not delay recording.
 */

/* STATE samples|forecast|estimates STREAM [NAME=VALUE...] */
#define STREAM_QUERY_OPTION "--stream-query"
#define NO_STREAM_TEXT      "no such stream; GET /api/v1/streams lists them"

/*
 * Prints 'y' and the answer of that route; or else 'n', the HTTP status, the
 * API's error code and the message, separated by spaces. Returns the exit code,
 * which is 0 if the answer is complete.
 */
int stream_query_print(char **words);

/*
 * STATE TEXT DATABASE EPOCH SECONDS POINTS read|streams|skip|write POLICY
 * PARAMETERS plain|typed create|add|all ORIGIN public|secret SCOPE CALLER
 */
#define INFLUXQL_PACKED_OPTION  "--influxql-msgpack"
#define INFLUXQL_OPTION         "--influxql-json"
#define INFLUXQL_ARGUMENT_COUNT 15

/*
 * The same for InfluxQL. The error of a statement is in its result.
 * Standard input is a socket, and gets the answer followed by a NUL byte, which
 * JSON cannot contain. Further queries arrive there until it ends: the option
 * and its arguments, each followed by a NUL byte.
 */
int influxql_print(char **words);
/* As stream_query_print(), for one InfluxQL request in MessagePack. */
int influxql_print_packed(char **words);

/* ==== Cadence store (cadence_store.c) ===================================== */

/*
 * Keeps the cadences of streams and devices across restarts. Spec:
 * spec/alerts.md 4. It saves them in STATE/cadence, and completes them with the
 * results of "Cadence scan".
 */

/* The content of a file, for the worker. */
struct cadence_file {
    char stream[STREAM_NAME_SIZE]; /* its source may be reused meanwhile */
    struct qres_buffer text;
};

/* Zeroed, it is closed and does nothing. */
struct cadence_store {
    struct source_set *set;
    struct outage_watch outages;
    int64_t start_s;
    size_t device_count; /* that were restored */
    uint32_t ticks;
    uint32_t move_count; /* of entities, when old alerts were last ended */

    struct string_array unscanned; /* streams */
    struct child *child;           /* or NULL */
    char stream[STREAM_NAME_SIZE]; /* of the child's next records */
    struct behaviour_reader reader;
    struct cadence_breaks breaks; /* of the next record, also in a file */
    int64_t scan_s;               /* the end of its rows */
    uint64_t backfill_count;      /* of all tables, when last checked */
    uint32_t rescan_tick;         /* the earliest */

    uint32_t save_tick;
    int64_t saved_s;
    int64_t imported_s;               /* as saved */
    ARRAY(struct cadence_file) files; /* the worker's while `is_busy` */
    struct fault fault;               /* the worker's */
    bool is_busy;
    bool has_logged_error;
    uv_work_t work;
};

/* ==== Row inbox (row_inbox.c) ============================================= */

/*
 * Receives rows and notices from InfluxQL statements. Spec: spec/continuous.md
 * 1. row_delivery.h is the other end. The socket has the permissions of the
 * other state files.
 */

/* Zeroed, it is closed. */
struct row_inbox {
    struct source_set *set;
    struct inbox_call *calls;
    uv_pipe_t socket;
    uv_pipe_t early_socket;
    uv_check_t check; /* runs while there are calls */
};

/* ==== Life cycle (life_cycle.c) =========================================== */

/* Starts, ticks, reloads and stops the recorder. */

/* What a run leaves for the next. Spec: spec/notification-targets.md 6.1. */
enum life_field {
    LIFE_OWNER,
    LIFE_INODE,
    LIFE_BOOT,
    LIFE_PROCESS,
    LIFE_END,
    LIFE_SEEN,
    LIFE_DUE,
    /* These seven describe the last interruption. */
    LIFE_FROM,
    LIFE_UNTIL, /* 0 once it has been judged */
    LIFE_RESUMED,
    LIFE_REBOOTED,
    LIFE_STOPPED,
    LIFE_CRASHES,
    LIFE_HELD,
    LIFE_REPORTED,
    LIFE_FIELD_COUNT
};

struct gap_watch {
    int64_t note[LIFE_FIELD_COUNT];
    int64_t tick_s;
    int64_t uptime_s;   /* of the machine, at the last tick */
    uint64_t commit_ms; /* of the last commit before the note */
    int file;
    bool is_open;
};

struct self_check {
    uint64_t start_ms;
    int64_t run_s; /* unaffected by steps of the clock */
    int64_t due_s;
    int64_t rules_due_s;
    uint64_t dropped_alerts;
    int history_result; /* the last one that was logged */
    struct secret_watch secrets;
    bool was_disk_low;
    bool is_open;
};

struct recorder {
    struct settings settings;
    struct database_routes routes;
    struct source_set set;
    struct group_commit group;
    uv_loop_t loop;
    uv_timer_t timer;
    struct settings *next;   /* that a reload is about to apply; or NULL */
    uv_timer_t reload_timer; /* waits for the notifier meanwhile */
    struct status status;
    struct hook hook;
    struct notifier notifier;
    struct mqtt_target mqtt_events;
    int64_t daily_message_day; /* the last one that needs no message; or 0 */
    struct rule_set rules;
    struct dashboard_settings dashboard;
    struct membership *joined; /* NULL while it is in no swarm */
    struct learner_set learners;
    struct detector_saver detectors;
    struct anomaly_peers anomaly_peers;
    struct cadence_store cadences;
    struct behaviour_set behaviours;
    struct tending tending;
    struct forwarders forwarders;
    struct forward_receiver receiver;
    struct receiver_link receiving;
    struct row_inbox inbox;
    struct continuous_timer continuous;
    struct gap_watch gaps;
    struct self_check check;
    char *state;
    unsigned last_ticks; /* in vain, since all sources are over */
    bool is_test;
    bool shares_state; /* with another recorder, as seen at the start */
    bool is_stopped;   /* somebody waits for its end */
    bool is_again;     /* with the settings as they are now */
    bool is_ending;
    bool is_reload_due; /* once the buffered rows can be written */
    bool is_joining;    /* again, once nothing is left of the last time */
    struct membership *membership;     /* or NULL */
    struct mqtt_link *mqtt;            /* or NULL */
    struct web *web;                   /* or NULL */
    struct forecast_sharing *forecast; /* or NULL */
    int word_count;
    char **words;
    /* Supplied by the program: reads into zeroed settings; false if invalid. */
    bool (*read_settings)(const struct recorder *recorder,
                          struct settings *next);
    /* Supplied by the program: a reload by a new start has begun. */
    void (*on_reload)(void);
    /* Supplied by the program: has a stop been requested since then? */
    bool (*is_stop_deferred)(void);
    /* Supplied by the program: releases its own handles on the loop. */
    void (*on_finish)(struct recorder *recorder);
};

/* Whether the files of brokers and targets can be used. */
bool recorder_check_files(const struct settings *settings,
                          char reason[REASON_SIZE]);

/* Starts the tick on the initialised loop. Returns 0 or a libuv error. */
int recorder_start_timer(struct recorder *recorder);

/*
 * Opens the sources, the swarm node and the servers. Returns 0, or non-zero
 * after logging the failure; run the loop to its end in either case.
 */
int recorder_open(struct recorder *recorder);

/* Ends all sources. The loop returns once their rows are durable. */
void recorder_stop(struct recorder *recorder);

/*
 * Applies the settings as they are now, if they are valid and no data is lost.
 * If that takes a new start, it stops with `is_again` set.
 */
void recorder_reload(struct recorder *recorder);

void recorder_leave_swarm(struct recorder *recorder);

/* Frees everything, after the loop has returned. */
void recorder_close(struct recorder *recorder);

/* ==== Cadence scan (cadence_scan.c) ======================================= */

/*
 * The child process that derives cadences from stored rows. Spec:
 * spec/alerts.md 4. Saved cadences lack the rows before a crash, and release
 * 0.4 saved none.
 */

/* STATE START_S DEVICE_MAX STREAM... */
#define CADENCE_SCAN_OPTION "--scan-cadences"
#define CADENCE_SCAN_STREAM "stream\t"

/*
 * For each stream with recent rows before START_S, prints CADENCE_SCAN_STREAM
 * with its name, its record, and those of its devices. Unreadable files are
 * skipped. Returns the exit status.
 */
int cadence_scan_print(char **words);

/* ==== Restored failures (restored_failures.c) ============================= */

/* At the start, and once a second. */
void recorder_end_restored_failures(struct recorder *recorder);

/* ==== Notification targets (notify_setup.c) =============================== */

/* Adds the configured ones to the notifier. False after logging an error. */
bool recorder_add_targets(struct recorder *recorder);
/*
 * For a recorder that has only its settings: sends a test notification and
 * prints the results. Returns whether all targets accepted it.
 */
bool recorder_check_notifications(struct recorder *recorder);

#endif
