/*
 * recorder_daemon_private.h: declarations that only this module uses.
 *
 * Module: recorder/daemon. Other modules include recorder_daemon.h.
 */
#ifndef QRES_HOST_RECORDER_DAEMON_PRIVATE_H
#define QRES_HOST_RECORDER_DAEMON_PRIVATE_H

#include "qres/committee.h"
#include "base_json.h"
#include "protocol_http.h"
#include "recorder_daemon.h"
#include "token_table.h"

struct http_exchange;
struct http_request;
struct http_server;
struct tls_server;

/* ==== Protection status (protection_status.c) ============================= */

/* Adds the array "unprotected" to the open JSON object. */
void protection_write_status(struct hook *hook, struct json *json);
/* The same with only the causes, and without names, if there are any. */
void protection_write_health(struct hook *hook, struct json *json);
void protection_write_metrics(struct hook *hook, FILE *out);

/* ==== Status socket (status.c) ============================================ */

#define STATUS_REASON 320

/* Adds members to the open JSON object. `stamp`: see membership_write(). */
void status_write(struct status *status, uint64_t stamp, struct json *json);
/* Adds the array "streams", with those of a scope, to the open JSON object. */
void status_write_streams(const struct status *status, const char *scope,
                          struct json *json);
/*
 * Whether all that comes can be kept; else `reason` says what is wrong with
 * the disk.
 */
bool status_writes(const struct status *status, char reason[STATUS_REASON]);

/* ==== Gaps in recording (gap_watch.c) ===================================== */

/* Modifies the lines, which are from checked_file_read(). False if unusable. */
bool gap_note_parse(const struct qres_buffer *text,
                    int64_t note[LIFE_FIELD_COUNT]);
/* For a failed start: false for a pipeline, or if it is running already. */
bool gap_watch_is_missed(const struct recorder *recorder);
/* Whether several runs in a row have crashed, and this one is still young. */
bool gap_watch_is_looping(const struct gap_watch *watch);
void gap_watch_open(struct recorder *recorder);
/* With `is_over`, it notes a clean stop or a reload, and closes the file. */
void gap_watch_tick(struct recorder *recorder, bool is_over);

/* ==== Self-check (self_check.c) =========================================== */

/* After a successful start. */
void self_check_open(struct recorder *recorder);
/* Once a second. */
void self_check_tick(struct recorder *recorder, bool is_over);
/* After a start or a reload: announces the problems that remain. */
void self_check_confirm_settings(struct recorder *recorder);
/* After a failed start, whose cause may be another recorder with rules. */
void self_check_report_lockout(struct recorder *recorder);
/* Modifies `reason`. */
void self_check_refuse_reload(struct recorder *recorder, char *reason);
/*
 * Whether a row that is sent now would be stored. Fills `reason` if not. A
 * reached limit and a nearly full disk do not count. Makes two system calls.
 */
bool recorder_can_record(struct recorder *recorder, char reason[STATUS_REASON]);

/* ==== Live reload (live_reload.c) ========================================= */

/* Takes `next`, and applies its live keys as soon as the notifier is idle. */
void live_reload_begin(struct recorder *recorder, struct settings *next);
/* Sets the limits that follow from max-series. */
void recorder_limit_series(struct recorder *recorder);

/* ==== Forward status (forward_status.c) =================================== */

/*
 * Forwarding in the status, the metrics and the settings. The status and the
 * metrics have these entries only if the recorder forwards or receives.
 */

/* Both add members to the open JSON object. */
void forward_status_write(const struct status *status, struct json *json);
void forward_status_write_settings(const struct status *status,
                                   struct json *json);
void forward_status_write_metrics(const struct status *status, FILE *out);

/* ==== Notifier status (notifier_status.c) ================================= */

void notifier_status_write(const struct notifier *notifier, struct json *json);
/* Accepts NULL. */
void notifier_status_write_heartbeat(const struct heartbeat *own,
                                     struct json *json);
void notifier_status_write_health(const struct notifier *notifier,
                                  struct json *json);
void notifier_status_write_metrics(const struct notifier *notifier, FILE *out);

/* ==== Heartbeat (heartbeat.c) ============================================= */

/* Times are monotonic, unless noted. */
struct heartbeat {
    struct notify_target target;
    struct notify_delivery delivery;
    struct hook *hook;
    uint64_t interval_ms;
    uint64_t due_ms;
    uint64_t failing_ms;    /* of the first failure in a row */
    unsigned failure_count; /* in a row */
    int64_t sent_s;         /* time of day of the last success; or 0 */
    bool is_running;
    bool is_closed;
    char obstacle[STATUS_REASON];      /* why it is withheld; or empty */
    char problem[NOTIFY_PROBLEM_SIZE]; /* of the last request; or empty */
};

/* After the notifier is open. Returns false after logging an error. */
bool heartbeat_open(struct recorder *recorder);
/* Once a second: sends the heartbeat and the daily message if they are due. */
void heartbeat_tick(struct recorder *recorder, bool is_over);
/* Abandons a running request. May be repeated. */
void heartbeat_close(struct recorder *recorder);

/* ==== Model request (model_request.c) ===================================== */

/* Parses the body of POST /api/v1/model. */

struct model_request {
    double *weights; /* [capacity], the caller's */
    size_t capacity;
    int fraction_bits;   /* of the integers in "packed_change" */
    size_t count;        /* in the body; only the first `capacity` are stored */
    double error;        /* NAN: absent or null */
    double loss;         /* the same */
    uint32_t examples;   /* 0: absent or null */
    uint8_t initial[32]; /* digest of the initial weights */
    uint8_t parent[32];  /* digest of the model from which training started */
    enum qres_submission_kind kind;
    struct qres_metric metrics[QRES_METRICS_MAX];
    uint32_t metric_count; /* in the body; only the first ones are stored */
    bool is_binary;  /* set by the caller: the body has the type HTTP_MODEL */
    bool is_exact;   /* the same: its values are binary64 instead of units */
    bool has_arrays; /* the same: they are models (spec/exact_steps.md 2) */
    struct qres_cell trained; /* in the body, and then without its bytes */
    struct qres_cell base;    /* the same; it may be empty */
    uint32_t checksum;        /* of `trained` */
    bool has_initial;
    bool has_parent;
    bool is_change;    /* `weights` holds a change, or nothing */
    bool is_packed;    /* it came from "packed_change" */
    bool is_block_sum; /* "privacy_unit" is "block" */
};

/*
 * Parses {"weights":[...],"error":NUMBER}, where "change" or "packed_change"
 * may replace "weights" and the other fields of `Submission` in
 * docs/openapi.json may be added. All returned numbers are finite.
 * Returns 0, or QRES_E_DATA with the reason in `fault`.
 */
int model_request_parse(struct model_request *request, const void *body,
                        size_t size, struct fault *fault);

/* ==== Query child (query_child.c) ========================================= */

/* Precedes the answer to a request that changes data, which may take long. */
#define QUERY_UNLIMITED 'u'

/* ==== Series listing (series_listing.c) =================================== */

/*
 * Selects the series that metrics and analytics name. Devices choose their own
 * names, so both the number and the length of labels are limited. Anomalous and
 * stuck series come first.
 */

#define LISTED_SERIES_MAX 1000 /* of all streams */

typedef void series_listing_put(void *context, const void *label, size_t size,
                                const struct gauge *gauge);

struct series_listing {
    size_t faulty_left; /* places that are reserved for those */
    size_t others_left;
    size_t omitted; /* series with a model that were not listed */
};

struct series_listing series_listing_begin(const struct source_set *set);
/*
 * Passes on the columns of a stream that have a model, and then its selected
 * series. A series whose label is too long or already taken is omitted.
 */
void series_listing_visit(struct series_listing *listing,
                          const struct stream *stream, series_listing_put *put,
                          void *context);

/* ==== Storage survey (storage_survey.c) =================================== */

/*
 * Disk use, the compression ratio and the rate of growth.
 * docs/guides/dashboard.md defines the figures. All follow from the stored
 * files, so no counter has to survive a restart, a delete or an upgrade. It
 * opens every file: call it in a child process.
 */

struct storage_request {
    const char *state;
    int64_t now_s;
    uint64_t keep_size; /* the settings of retention; 0: none */
    unsigned keep_days;
    unsigned keep_hours_days;
};

/* Sizes are in bytes. NAN: unknown. */
struct storage_figures {
    double used_size; /* of the state directory */
    double disk_size; /* of the archive's file system */
    double free_size;
    double raw_size; /* of the rows in `compressed_size` */
    double compressed_size;
    double ratio;
    double daily_size; /* that is added, before retention */
    double full_s;     /* INFINITY: retention stops the growth in time */
};

struct storage_figures storage_survey(const struct storage_request *request);

/* ==== Uplink status (uplink_status.c) ===================================== */

/* The status and the metrics of devices that send uplinks. */

/* Writes the member `uplinks` if the source carries frames. */
void uplink_status_write(const struct source *source, struct json *json);
/* Raises and ends the alerts about devices that drop rows, or might. */
void uplink_status_review(const struct source_set *set, struct hook *hook);
/* Writes nothing unless a source carries frames. */
void uplink_status_write_metrics(const struct source_set *set, FILE *out);

/* ==== Web parts =========================================================== */

/* What the pages of the recorder share. */

/* The name of a token's limit, which unprotected_limit() does not truncate. */
#define QUOTA_LIMIT_FORMAT "quota %.27s"

/* The holder of a token, or local users without one. */
struct web_caller {
    struct http_caller http; /* first, so that the pointers convert */
    struct web_caller *next;
    struct token token;
    bool is_stranger; /* a local user who is neither root nor the recorder's */
    struct series_budget series;
    int64_t contact_s;         /* of its last write; or 0 */
    struct net_address client; /* of that write */
};

/* The state of web_callers.c. */
struct web_callers {
    struct web_caller *first;
    struct http_caller revoked; /* stands for all unknown named tokens */
    uint64_t version;           /* of the file of named tokens */
    struct token_files files;   /* to hide them in the log */
};

/* What a route requires. A route without one is for the full role alone. */
enum web_right {
    RIGHT_FULL,
    RIGHT_OPERATE,
    RIGHT_READ,
    RIGHT_WRITE,
    RIGHT_ANY
};

/* The state of web_ingest.c. Zeroed is ready. */
struct web_ingest {
    struct web_write *writes; /* that have not been answered */
    struct line_protocol parser;
    uint64_t rejected_count; /* lines that reached no stream */
    int64_t logged_s;
};

#define QUERY_PROCESS_MAX 4

struct query_process {
    struct web *web;
    struct child *child;   /* NULL: the place is free */
    struct reader *reader; /* NULL: it is idle, or about to exit */
    unsigned reuse_count;  /* further queries that it may run */
    const struct http_caller *caller;
    uint64_t idle_ms; /* time of the loop at the end of its last query */
};

/* The state of web_child.c. */
struct web_readers {
    struct query_process processes[QUERY_PROCESS_MAX];
    struct reader *running; /* the newest first */
    struct reader *waiting; /* a queue */
    uv_timer_t timer; /* runs while a request waits or a process is idle */
};

/* The state of web_storage.c. */
struct web_survey {
    uv_timer_t timer;
    struct child *child;
    uint64_t due_ms; /* time of the loop; while the child runs, its start */
    char *metrics;   /* or NULL */
};

#define REFUSAL_LOG_COUNT 8 /* lines per minute */

/* The state of web_access.c. */
struct web_refusals {
    struct logged_refusal {
        char key[96]; /* the code and the client */
        int64_t logged_s;
    } recent[REFUSAL_LOG_COUNT];
    uint64_t write_count; /* with a 4xx status */
};

struct web {
    struct web_config config;
    struct target_check *target_check; /* NULL until the first test */
    struct http_server *server;
    struct qres_buffer aliases; /* with the host of `dashboard-url` */
    struct tls_server *tls;     /* or NULL */
    struct net_address address; /* as configured */
    int socket;                 /* the server's */
    int dashboard;              /* its folder; -1: there is none */
    struct web_callers callers;
    struct web_refusals refusals;
    struct web_submission *submission; /* web_submission.c; or NULL */
    struct web_ingest ingest;
    struct web_readers readers;
    struct web_survey survey;
};

struct web_call {
    struct web *web;
    const struct http_request *request;
    const char *name; /* what stands in the path for {name} */
    struct http_exchange *exchange;
    struct web_caller *caller;
};

typedef void web_page(const struct web_call *call);
/* Adds members to the open JSON object. */
typedef void web_writer(const struct web_call *call, struct json *json);

/* web_callers.c */
/* Sets the callers of `config`. Returns false after logging an error. */
bool web_callers_open(struct web *web, bool is_loopback,
                      struct http_config *config);
/* Reads the named tokens of a struct web again. */
void web_callers_refresh(void *context);
void web_callers_free(struct web *web);
void web_write_writers(const struct web *web, struct json *json);
void web_write_writer_metrics(const struct web *web, FILE *out);

/* web_access.c */
#define TOKEN_ADVICE_SIZE 256
/* The command that gives a local user a token for this recorder. */
void web_advise_token(const char *state, const char *role,
                      char out[TOKEN_ADVICE_SIZE]);
/* Returns false after refusing the request. */
bool web_require_right(const struct web_call *call, enum web_right right);
/* Whether the caller's scope has a stream, given by its stored name. */
bool web_covers(const struct web_call *call, const char *stream);
/* The same for a typed name. Returns false after refusing the request. */
bool web_require_stream(const struct web_call *call, const char *typed);
bool web_covers_alert(const struct web_call *call, const struct alert *alert);
/* The size of the start of an alert's or event's text that a scope permits. */
size_t web_measure_own_text(const char *text);
/* As status_writes(), but only a reader without limits gets the reason. */
bool web_can_write(const struct web_call *call, char reason[STATUS_REASON]);
/* Whether a text contains one of the tokens, even a truncated one. */
bool web_has_token(const struct web *web, const char *text);
/* Overwrites them with asterisks. */
void web_hide_tokens(const struct web *web, char *text);
void web_log_refusal(void *context, const struct http_exchange *exchange,
                     const struct http_refusal *refusal);

/* web.c: logs a line without the tokens of a struct web, which may be NULL. */
void web_log_line(void *context, char *line);

/* web_pages.c */
web_page web_health;
web_writer web_write_status;
web_writer web_write_token;
web_writer web_peers;
web_writer web_rounds;
web_writer web_reputation;
web_writer web_genes;
web_page web_swarm_start;
web_page web_swarm_stop;
web_writer web_write_streams;
web_writer web_write_stats;
web_writer web_write_analytics;
web_writer web_write_wisdom;
web_writer web_write_settings;

/* web_events.c */
web_page web_listen;
hook_event_callback web_tell_event;
bool web_may_receive(void *web, const struct http_caller *caller,
                     const char *topic);

/* web_names.c */
web_page web_names;

/* web_behaviour.c */
web_page web_behaviour;

/* web_alerts.c */
web_page web_alerts;
web_page web_alert_history;
/* The name under which the stream of an alert is listed. */
const char *web_show_stream(const char *state, const char *stream,
                            char shown[STREAM_NAME_SIZE]);
void web_write_rule_metrics(const struct web *web, FILE *out);
void web_write_mark_metrics(const struct web *web, FILE *out);

/* web_settings.c */
web_writer web_write_dashboard_settings;
web_writer web_write_changes;
web_page web_put_rule;
web_page web_remove_rule;
web_page web_preview_rule;
web_page web_name_device;

/* web_notifications.c */
web_page web_test_notifications;

/* web_marks.c */
web_page web_acknowledge;
web_page web_unacknowledge;
web_page web_silence;
web_page web_unsilence;
web_page web_plan_silence;
/* Whether the caller may see a silence in the list, and end it. */
bool web_covers_silence(const struct web_call *call,
                        const struct alert_mark *mark);

/* web_metrics.c */
web_page web_metrics;

/* web_streams.c */
void web_write_incident_metrics(const struct web *web, FILE *out);
void web_write_stream_metrics(const struct web_call *call, FILE *out);
void web_write_limit_metrics(const struct source_set *set, FILE *out);

/* web_child.c */
void web_readers_open(struct web *web);
void web_readers_close(struct web *web);

struct web_child {
    const char *const *words; /* its arguments, followed by NULL */
    const char *type;         /* of its output */
    unsigned timeout_s;       /* that it enforces itself; or 0 */
};

/*
 * Answers with the output of a child process ("Query child" in
 * recorder_daemon.h). If too many are running, the request waits for a limited
 * time.
 */
void web_run_child(struct web *web, const struct http_request *request,
                   const struct web_child *child,
                   struct http_exchange *exchange);

/* web_storage.c */
web_page web_storage;
void web_survey_open(struct web *web);
void web_survey_close(struct web *web);

/* web_query.c */
/* Calls `page` with the parameters of a form added to those of the URL. */
void web_with_form(const struct web_call *call, web_page *page);
void web_refuse_long_query(struct http_exchange *exchange);
web_page web_query;
web_page web_influx_query;
web_page web_stream_query;
web_page web_spans;

/* span_child.c: stream_query_print() for STATE spans TIMEOUT SCOPE BODY. */
int span_query_print(const char *state, const char *timeout_s,
                     const char *scope, char *body, FILE *out);

/* history_child.c: the same for STATE history SCOPE STREAM FROM_MS TO_MS. */
int history_query_print(char **words, FILE *out);

/* web_influx.c */
web_page web_influx_ping;
web_page web_influx_ready;
/* Answers a route that only InfluxDB has, and names the alternative. */
void web_influx_refuse_path(struct http_exchange *exchange, const char *path);
/* Adds InfluxDB's headers; false, after answering 404, if `influx` is off. */
bool web_influx_begin(const struct web *web, struct http_exchange *exchange);
/* The value of a parameter in the URL, or "". */
const char *web_influx_parameter(const struct http_request *request,
                                 const char *name);

/* web_ingest.c */

/* web_ingest.c */
web_page web_ingest_write;
web_page web_ingest_write_v3;
web_page web_ingest_prometheus;
web_page web_post;
/* Rows were written, or cannot be. */
void web_ingest_advance(struct web *web);
/* Answers the remaining line protocol with 503. */
void web_ingest_close(struct web *web);

/* web_model.c */
struct swarm_info;
struct swarm_model;

/* A JSON object in allocated memory. */
struct model_text {
    struct json json;
    char *text; /* NULL if memory ran out */
    size_t size;
    bool is_binary; /* it has the type HTTP_MODEL instead */
};

web_page web_get_model;
web_page web_get_model_policy;
web_page web_get_model_history;
bool web_open_model_text(struct model_text *out);
void web_close_model_text(struct model_text *out);
/* Adds a model and closes the text. Only a certified model can be binary. */
void web_close_with_model(struct model_text *out,
                          const struct swarm_model *model, bool is_binary);
void web_answer_model(struct http_exchange *exchange,
                      const struct model_text *out);
/* Returns false if the request was refused. */
bool web_find_swarm(struct web *web, struct http_exchange *exchange,
                    struct swarm_info *info);
bool web_has_projection(const struct swarm_info *info);
void web_refuse_built_in(struct http_exchange *exchange);

/* web_submission.c */
web_page web_post_model_start;
web_page web_post_model_trainer;
web_page web_post_model;
/* Lets the body of that request hold the models of an exact swarm. */
void web_grant_submission(struct web *web, struct http_exchange *exchange);
void web_free_submission(struct web *web);

/* web_dashboard.c */
/* The folder, which was said or else NULL, opened; -1: it has no pages. */
int web_find_dashboard(const char *said);
/* False: there is no such file, and no answer yet. */
bool web_give_dashboard(const struct web *web,
                        const struct http_request *request,
                        struct http_exchange *exchange);

/* Answers what was written to an open_memstream, and frees it. */
void web_answer(struct http_exchange *exchange, const char *type, FILE *out,
                char **text, const size_t *size);

/* ==== Cadence store (cadence_store.c) ===================================== */

/* Appends the stored streams that belong to this recorder. */
void cadence_store_list_streams(struct source_set *set,
                                struct string_array *own);
/* Loads the saved cadences. Call it before the first input. */
void cadence_store_open(struct cadence_store *store, struct source_set *set);
/* Once a second: starts the scan, and saves on a worker thread when due. */
void cadence_store_tick(struct cadence_store *store);
/* Ends the scan, for which the loop would wait. */
void cadence_store_stop(struct cadence_store *store);
/* Saves and frees all. Call it after the loop, and before the set is freed. */
void cadence_store_close(struct cadence_store *store);

/* ==== Row inbox (row_inbox.c) ============================================= */

/* A failure is logged, and recording continues. */
void row_inbox_open(struct row_inbox *inbox, struct source_set *set);
void row_inbox_close(struct row_inbox *inbox);

#endif
