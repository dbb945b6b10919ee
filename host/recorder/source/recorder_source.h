/*
 * recorder_source.h: the inputs of a recorder, and its links to others.
 *
 * Module: recorder/source. A source reads one input and puts its rows into a
 * stream. Forwarding sends rows to other recorders and receives theirs.
 */
#ifndef QRES_HOST_RECORDER_SOURCE_H
#define QRES_HOST_RECORDER_SOURCE_H

#include <uv.h>

#include "base_collections.h"
#include "lines.h"
#include "radio_predictive.h"
#include "recorder_stream.h"
#include "replica_forward.h"
#include "settings.h"
#include "store_row.h"
#include "stream_case.h"

struct uplink_receiver;

/* ==== Database routes (database_routes.c) ================================= */

/*
 * Remembers which stream gets the rows of a database. Spec:
 * spec/database_catalog.md 1. A *writer* is the number of a database and policy
 * in this run; 0 stands for no database.
 */

struct source;
struct source_set;

/* Zeroed is empty. */
struct database_routes {
    struct database_catalog catalog;
    int file; /* of the catalog; while it is open, its inode is not reused */
    bool has_file;
    bool is_loaded;
    ARRAY(struct stream_owner) writers; /* from writer 1 on */
    struct name_table keys;             /* a writer and a measurement */
    struct u32_array sources;           /* numbered like the keys */
};

/* Stores the catalog if the state directory has no current one. */
void database_routes_open(struct database_routes *routes, const char *state);
/* Logs the configured streams that will take a name over from a database. */
void database_routes_warn(const struct source_set *set);
/* Finds the writer of a request. Returns as database_begin_write(). */
int database_routes_select(struct database_routes *routes, const char *database,
                           const char *policy, uint32_t *writer,
                           struct fault *fault);
void database_routes_free(struct database_routes *routes);

/* ==== Measurement input (measurement_input.c) ============================= */

/*
 * Passes line protocol to the streams of its measurements. HTTP, standard input
 * and UDP do so. The last two list the stored names in
 * STATE/archive/NAME/measurements, one per line.
 */

/* Zeroed, with the first three filled in. */
struct measurement_input {
    struct source_set *set;
    struct source *origin; /* NULL for HTTP */
    int64_t now_s;
    const char *protocol;     /* for HTTP, as the status names it */
    uint32_t writer;          /* from database_routes_select(), or 0 */
    const char *scope;        /* that limits the measurements; or NULL */
    struct stream *last;      /* of the last row; NULL if it has none */
    struct u32_array targets; /* the other sources that got rows, by number */
    ARRAY(bool) is_target;    /* numbered like the sources */
    uint64_t row_count;       /* that those got */
    size_t saved_count;       /* targets in the list */
    bool has_logged_failure;
    bool is_refused; /* a stream was unwritable, so only rules see the rest */
    bool is_import;  /* the sender states that the rows are history */
};

/*
 * Returns 0, QRES_E_IO if the stream is unwritable, or an error of
 * source_set_stream() or stream_put_series().
 */
int measurement_input_put(struct measurement_input *input,
                          struct qres_cell measurement,
                          const struct series_row *row, struct row_memo *memo,
                          struct fault *fault);
/* Adds the streams that the source fed in any run, as far as they are known. */
void measurement_input_list(const struct source *source,
                            struct name_table *names);
void measurement_input_free(struct measurement_input *input);

/* ==== Repeated times (repeated_times.c) =================================== */

/*
 * Finds devices whose clock has stopped, and bridges that repeat a cached time.
 * Their timestamp is stale: it cannot be that of their readings.
 */

/* The last timestamp of a series. */
struct series_time {
    int64_t time_ns;
    int64_t arrival_ns; /* of its first row */
    uint64_t values;    /* a bit for each value at that time, to know retries */
    bool is_stale;
};

/* Zeroed is empty. */
struct repeated_times {
    struct series_index index;
    ARRAY(struct series_time) series; /* numbered by the index */
};

/* ==== Source time (source_time.c) ========================================= */

/*
 * Applies the settings about time, and checks time and key. source_dialect.c
 * stores what the rows have decided.
 */

struct source;

struct source_time {
    const char *zone_name;  /* the setting; or NULL */
    struct time_zone *zone; /* or NULL */
    char *readings_path;    /* for the options; or NULL */
    struct stream_dialect dialect;
    char chosen_zone[64]; /* by the rows; or empty */
    bool has_dialect_to_save;
    uint64_t reported_refusals;
    bool is_saved; /* and the file time-zone is up to date */
    bool has_logged_save;
    bool has_checked_field;
    bool has_checked_key;
    bool has_logged_arrival;
    struct qres_buffer stored_fields; /* see source_stored_names() */

    struct repeated_times repeats;
    int64_t stale_logged_s;
};

/* ==== Source (source.c) =================================================== */

/*
 * Reads one input and puts its rows into a stream. This is the part that all
 * kinds of source share; source_type.h describes what each of them adds.
 */

struct part;
struct predictive_input;
struct uplink_input;

struct source {
    const struct source_type *type;
    void *state;       /* [type->state_size] */
    const char *place; /* the argument of its key, for messages too; or NULL */
    uv_loop_t *loop;
    struct source_set *set; /* that it belongs to */
    struct measurement_input measurements;
    const struct uplink_settings *uplink_settings; /* NULL: it carries rows */
    struct uplink_input *uplinks;        /* with those, once it is open */
    struct predictive_input *predictive; /* if its stream has a link */
    char *own_name;         /* of the stream of a measurement; else NULL */
    const char *last_input; /* how such a stream last got rows; or NULL */
    struct message_options options; /* the stream's settings for its input */
    struct source_time time;
    struct stream stream;
    struct lines lines; /* the parser of text input */
    struct part *part;  /* if its rows are joined into a table; or NULL */
    /* Replayed rows that the archive has already. */
    uint64_t skip[STREAM_INPUT_COUNT];
    unsigned probe_count; /* reads that were checked for uplink envelopes */
    int read_error;       /* the errno that was logged last; or 0 */
    bool is_replayable;   /* the next run reads what this one leaves */
    bool is_dormant;      /* a measurement that only earlier runs received */
    bool is_superseded;   /* since then, its rows go to a database's stream */
    bool is_dropped;      /* dormant and unlisted; see source_set_drop() */
    bool is_open;
    bool is_over; /* no more input follows */
    bool has_logged_wait;
};

/* ---- for the recorder --------------------------------------------------- */

/* Starts reading. Returns 0, or a libuv error after logging it. */
int source_open(struct source *source);
/* Once a second: polls the source and flushes its stream. */
void source_tick(struct source *source);
/* Whether input from before the start is not durable yet. */
bool source_is_behind(const struct source *source);
/* Whether it is closed and all of its rows are durable. */
bool source_is_done(const struct source *source);

/* ==== Source set (source_set.c) =========================================== */

/*
 * All sources of a recorder, and the streams of measurements. The configured
 * sources come first. Line protocol adds one for each measurement, which has a
 * stream but reads nothing itself.
 */

/* The caller fills in the first four. */
struct source_set {
    const struct settings *settings;
    struct database_routes *routes;
    struct stream_config config; /* of every stream, but for name and budget */
    bool is_closed;              /* no more measurements are added */

    struct source *sources; /* [count]; they never move */
    size_t count;
    size_t slot_count;     /* allocated sources */
    size_t restored_count; /* see source_set_restore() */
    size_t
        dormant_count; /* of those, and dropped ones; exempt from max-streams */
    /* The stream, if max-streams made the last source_set_stream() fail. */
    char refused[STREAM_NAME_SIZE];
    struct series_budget budget;
    uint32_t row_width;      /* the series that a new stream would start with */
    struct name_table names; /* of the streams, numbered like the sources */
    struct stream_locator locator;
    int64_t swept_s;
};

/*
 * Reserves the streams that the settings name; see stream_case_reserve(). Logs
 * the reason and returns false if a configured stream cannot have its name.
 */
bool source_set_reserve(const struct settings *settings, const char *state);

/*
 * Initialises the configured sources. Returns 0 or QRES_E_MEMORY; close and
 * free the set in either case.
 */
int source_set_init(struct source_set *set);
/* The source of a stream with this stored name, or NULL. */
struct source *source_set_find(const struct source_set *set, const char *name);
/*
 * The stream of a measurement, which is created if needed. `origin` is the
 * source that read the row, or NULL for HTTP; for `writer`, see
 * "Database routes". Returns NULL with QRES_E_DATA if the stream belongs to
 * another source, QRES_E_LIMIT, QRES_E_STATE if the set is closed, QRES_E_IO or
 * QRES_E_MEMORY. It does not check whether the stream is full.
 */
struct stream *source_set_stream(struct source_set *set,
                                 const struct source *origin, uint32_t writer,
                                 struct qres_cell measurement,
                                 struct fault *fault);
/* The same for the result of database_stream_for_write(). */
struct stream *source_set_named(struct source_set *set, const char *name,
                                struct fault *fault);
/*
 * Adds the stream of a measurement that an earlier run received. Returns NULL
 * if that is not possible.
 */
struct source *source_set_restore(struct source_set *set, const char *name);
/*
 * After source_set_stream() has failed: passes a row to the rules, if the cause
 * was max-streams. A row visitor, with the set as its context. Returns 0.
 */
int source_set_check_refused(void *context, const struct series_row *row,
                             struct fault *fault);
/* The streams that count towards max-streams. */
static inline size_t
source_set_measurement_count(const struct source_set *set) {
    return set->count - set->settings->count - set->dormant_count;
}
/* Whether too many rows of measurements are waiting for the disk. */
bool source_set_is_full(const struct source_set *set);
/* Once a second: follows deletions, and forgets series idle for a day. */
void source_set_tick(struct source_set *set);
/* Closes all sources, those that feed measurements first. */
void source_set_close(struct source_set *set);
/* After the event loop has ended. For `has_time`, see stream_close(). */
void source_set_free(struct source_set *set, bool has_time);

/* ==== MQTT link (mqtt_link.c) ============================================= */

/*
 * The recorder's one connection to an MQTT broker. It passes messages to the
 * streams whose topics match, and publishes the recorder's events.
 */

struct mqtt_link;

/* Why a message was acknowledged without being stored. */
enum mqtt_skip {
    MQTT_SKIP_RETAINED, /* and without a timestamp */
    MQTT_SKIP_EMPTY,
    MQTT_SKIP_UNMATCHED,
    MQTT_SKIP_OWN_EVENT,
    MQTT_SKIP_COUNT
};

/* For the status and the metrics. */
extern const char *const mqtt_skip_names[MQTT_SKIP_COUNT];

/*
 * Starts connecting if the settings name a broker; otherwise `*link` is NULL.
 * The set's sources must be open. False after logging an error; close and free
 * the link in either case.
 */
bool mqtt_link_open(struct mqtt_link **link, struct source_set *set);
struct mqtt_target;
/* Lets the target publish through this connection. Accepts a NULL link. */
void mqtt_link_attach(struct mqtt_link *link, struct mqtt_target *target);
/* Once a second: reports a lost broker. Accepts NULL. */
void mqtt_link_tick(struct mqtt_link *link);
/* After the last sync: acknowledges and disconnects. Accepts NULL. */
void mqtt_link_close(struct mqtt_link *link);
/* After the event loop has ended. Accepts NULL. */
void mqtt_link_free(struct mqtt_link *link);

/* Whether the stream depends on a broker that is lost. Both accept NULL. */
bool mqtt_link_is_down_for(const struct mqtt_link *link, const char *stream);
/* The same for a device, and also until it has had time to report again. */
bool mqtt_link_is_cut_off(const struct mqtt_link *link, struct alert_key key);
const struct mqtt_client_stats *mqtt_link_stats(const struct mqtt_link *link);
uint64_t mqtt_link_skipped(const struct mqtt_link *link, enum mqtt_skip why);
/* Adds the object "mqtt" to the open JSON object, unless `link` is NULL. */
void mqtt_link_write_status(const struct mqtt_link *link, struct json *json);

/* ==== Source deletes (source_deletes.c) =================================== */

/*
 * Lets the sources follow deletions by other processes. Spec: spec/deletion.md
 * 3.1 and 5.
 */

/*
 * Once a second, and after a statement: pauses and resumes table streams, and
 * discards the state of dropped series.
 */
void source_deletes_refresh(struct source_set *set);

/* ==== Source table (source_table.c) ======================================= */

/* The kinds of source that a stream can have. */

/* For settings.source_types; ends with NULL. */
extern const struct source_type *const source_table[];

/* ==== Uplink input (uplink_input.c) ======================================= */

/*
 * Turns the messages of a source into the rows of its stream. Spec:
 * spec/uplink_journal.md 4. A message becomes a record, which the stream's next
 * commit appends to the journal. The records are executed after that commit,
 * and their rows go into a later one.
 */

struct uplink_input;

/* What became of the messages of this run. */
struct uplink_tally {
    uint64_t frames;
    uint64_t ignored;       /* events without a frame, or of another port */
    uint64_t rejected;      /* kept as text */
    uint64_t lost;          /* for lack of memory */
    struct fault rejection; /* of the latest rejected message */
};

/* At exit: logs what is not stored, and returns whether messages were lost. */
bool uplink_input_report_loss(struct uplink_input *input);

const struct uplink_tally *uplink_input_tally(const struct uplink_input *input);
const struct uplink_receiver *
uplink_input_receiver(const struct uplink_input *input);
/* The label that the rows of a device have, or would have. */
void uplink_input_label(struct qres_cell device, char out[SERIES_LABEL_SIZE]);
/* Whether a setting gives the whole device `alerts=off`. */
bool uplink_input_is_exempt(const struct stream *stream,
                            struct qres_cell device);

/* ==== Predictive store (predictive_store.c) =============================== */

/*
 * Keeps the devices' state files in step with their rows. Spec:
 * spec/predictive.md 5. A device's file is synced before the rows of its outbox
 * are, and contains them. After a crash they are put again with the same
 * timestamps, and merge with the stored ones.
 */

/* Between `prepare` and the end of the commit, the worker owns the last two. */
struct predictive_store {
    struct predictive_router *router;
    const struct stream *stream;
    bool is_committed;
    struct predictive_slot {
        struct qres_buffer image; /* not written yet; or empty */
        size_t outbox_size;       /* that the commit covers */
        bool has_failed;          /* to pack the image */
    } slots[PREDICTIVE_DEVICE_MAX];
};

/* ==== Predictive input (predictive_input.c) =============================== */

/*
 * Records the predictive streams that reach a UDP source. Spec:
 * spec/predictive.md.
 */

struct predictive_input {
    struct predictive_router router;
    struct predictive_store store;
    struct stream *stream;
    uv_udp_t *socket;
    struct event_limit limit;
    uint64_t rejected; /* datagrams */
    int64_t logged_s[NOTICE_COUNT];
    int64_t revocation_logged_s;
};

/* Whether the streams with a link have valid settings. */
bool predictive_input_check(const struct settings *settings, bool reads_links,
                            char reason[REASON_SIZE]);

/* ==== Predictive status (predictive_input.c) ============================== */

/* The devices of a predictive stream in the status. */

/* Writes the member "predictive", or nothing if `input` is NULL. */
void predictive_status_write(const struct predictive_input *input,
                             struct json *json);

/* ==== Forward child (forwarders.c) ======================================== */

/*
 * The process that sends to one target. Its standard input is a socket to the
 * recorder. It writes each struct forward_report there. A byte from the
 * recorder asks for a last round, and the end of the input stops it, also if
 * the recorder crashed.
 */

/* STATE, SITE, and each enum forward_option or "". */
#define FORWARD_CHILD_OPTION         "--forward-archive"
#define FORWARD_CHILD_ARGUMENT_COUNT (2 + FORWARD_OPTION_COUNT)

/* Returns the exit code. The process must ignore SIGPIPE. */
int forward_child_run(char **arguments);

/* ==== Forward receiver (forward_receiver.c) =============================== */

/*
 * Stores the batches of other recorders exactly once. Spec: spec/forwarding.md
 * 2 and 4. It runs on the event loop, and serves HTTP and MQTT alike.
 */

/* Since the recorder started. */
struct receiver_site {
    uint64_t row_count;
    int64_t stored_s;     /* when its last new batch arrived */
    uint64_t sessions[2]; /* the current one, and the one before */
    int64_t warned_s;
};

/* Where a reply goes. An empty one means that the batch must be smaller. */
struct reply_route {
    struct forward_key key;
    void (*send)(void *context, const char *site, struct qres_cell reply);
    void *context;
    /* Of the token of an HTTP request; otherwise NULL and 0. */
    const char *scope;
    uint32_t writer; /* from database_routes_select() */
};

/* Zeroed is closed. */
struct forward_receiver {
    struct source_set *set;
    const char *own_site; /* "" unless this recorder forwards */
    struct forward_receipts receipts;
    bool has_receipts;
    struct name_table site_names;
    ARRAY(struct receiver_site) sites; /* numbered like them */
    uint64_t duplicate_count;          /* batches */
    uint64_t refused_count;            /* requests */
    int64_t logged_s;
    struct pending_reply *pending; /* that wait for the disk */
    uv_check_t check;
};

static inline struct receiver_site *
forward_receiver_site(const struct forward_receiver *receiver,
                      uint32_t number) {
    return receiver->sites.items + number;
}

void forward_receiver_open(struct forward_receiver *receiver,
                           struct source_set *set, const char *own_site);
/*
 * Handles an authenticated request. Returns NULL if it has replied, and
 * otherwise the reply that will follow once the rows are durable.
 */
struct pending_reply *
forward_receiver_take(struct forward_receiver *receiver,
                      const struct forward_request *request,
                      const struct reply_route *route);
/* The route of a struct pending_reply is gone. */
void forward_receiver_cancel(void *pending);
/* Counts a request that is invalid, and logs that at most once a minute. */
void forward_receiver_refuse(struct forward_receiver *receiver,
                             const char *site, const char *reason);
/* Sends the pending replies. */
void forward_receiver_close(struct forward_receiver *receiver);
/* After the event loop has ended. */
void forward_receiver_free(struct forward_receiver *receiver);

/* ==== Forwarders (forwarders.c) =========================================== */

/* Runs a sending process for each target, and reports its state. */

struct forwarder {
    struct forwarders *set;
    const struct forward_target *target;
    const char *url;
    struct forward_report total; /* since the recorder started */

    struct child *child; /* NULL: no process is running */
    uint64_t restart_ms;
    uint64_t escalation_ms; /* when a failure becomes worth a message; or 0 */
    bool is_brief;          /* its alert has reached no person */
    uint64_t restart_delay_ms;
    struct forward_report last; /* of the current process */
    uint64_t logged_ms;         /* of the last problem */
    uint64_t told_rejected;
    uint64_t told_rejected_ms;
    uint64_t told_omitted;
    uint64_t told_omitted_ms;

    /* During a pass of retention; see forward_retention.c. */
    struct forward_cursor cursor;
    bool has_cursor;
    uint64_t unsent_count; /* of the file that was examined last */
    uint64_t deleted_count;
};

/* The caller zeroes it and fills in the first two. */
struct forwarders {
    const char *state;
    struct hook *hook;
    char site[FORWARD_SITE_SIZE]; /* "" without a target */
    struct forwarder *list;       /* [count] */
    size_t count;
    enum forward_command command;
    bool is_open;
};

/* Whether the targets' files can be used, before a start or a reload. */
bool forwarders_check(const struct settings *settings,
                      char reason[REASON_SIZE]);
/*
 * Starts the processes and waits until they have sealed their epochs, so call
 * it before opening any source. False after logging an error.
 */
bool forwarders_open(struct forwarders *set, const struct settings *settings);
/* At least once a second. Returns whether no process is running. */
bool forwarders_tick(struct forwarders *set, enum forward_command command);
/* Whether it is the alert of a target, or may be one after a failed start. */
bool forwarders_own_alert(const struct forwarders *set,
                          const struct alert_key *key);
/* After the event loop has ended. Logs what remains to be sent. */
void forwarders_close(struct forwarders *set);

/* ---- forward_retention.c ------------------------------------------------ */

/* Lets retention spare unsent rows. */
struct retention_guard forwarders_guard(struct forwarders *set);

/* ==== Receiver link (receiver_link.c) ===================================== */

/*
 * Connects the receiver to an MQTT broker. Spec: spec/forwarding.md 2.1. It has
 * a connection of its own, because that of the topics writes only between
 * syncs.
 */

/* Zeroed is closed. */
struct receiver_link {
    struct forward_receiver *receiver;
    struct mqtt_client *client; /* or NULL */
    struct string_array filters;
    char client_id[24];
};

/* Whether receive-secret-file can be used, before a start or a reload. */
bool receiver_link_check(const struct settings *settings,
                         char reason[REASON_SIZE]);
/* Starts connecting if `receive` is set. False after logging an error. */
bool receiver_link_open(struct receiver_link *link,
                        struct forward_receiver *receiver);
void receiver_link_close(struct receiver_link *link);
/* After the event loop has ended. */
void receiver_link_free(struct receiver_link *link);

#endif
