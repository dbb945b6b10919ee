/*
 * replica_forward.h: forwards recorded rows to another system.
 *
 * Module: replica/forward. The sender reads the archive in order of arrival.
 * Cursors and receipts record how far each side has come.
 */
#ifndef QRES_HOST_REPLICA_FORWARD_H
#define QRES_HOST_REPLICA_FORWARD_H

#include <string.h>

#include "base_collections.h"
#include "protocol_mqtt.h"
#include "state_file.h"
#include "state_paths.h"
#include "store_row.h"

struct row_batch;

/* ==== Forward rows (forward_rows.c) ======================================= */

/*
 * Rows on their way to a target, and their `site` tag. Spec: spec/forwarding.md
 * 1.2.
 */

#define FORWARD_SITE_SIZE 64 /* with a NUL byte */

/* Zeroed is empty. The revision of a row is its position in its queue. */
struct forward_rows {
    struct row_set set;
    struct name_table fields;
};

bool forward_site_is_valid(struct qres_cell site);

/* Adds all rows, tagged. Returns as above, or QRES_E_SPACE beyond a record. */
int forward_rows_batch(const struct forward_rows *rows, const char *site,
                       struct row_batch *batch, struct fault *fault);
/* Leaves it empty. */
void forward_rows_free(struct forward_rows *rows);

/* ==== Forward batch (forward_batch.c) ===================================== */

/*
 * Compresses the rows of a batch, column by column. Spec: spec/forwarding.md 3.
 */

/*
 * Fills empty rows, which the caller frees in any case. Their keys and names
 * are checked by forward_rows_tagged(). Returns 0, QRES_E_DATA or
 * QRES_E_MEMORY.
 */
int forward_batch_decode(struct qres_cell bytes, struct forward_rows *rows);

/* ==== Forward target (forward_target.c) =================================== */

/*
 * The URL of a target, and the files needed to reach it. A valid URL contains
 * no credential, so it may be logged. No error message repeats an invalid one.
 */

#define FORWARD_URL_MAX       512 /* bytes, also of a topic */
#define FORWARD_TOPIC_SIZE    (FORWARD_URL_MAX + 80) /* with level and site */
#define FORWARD_TOPIC_DEFAULT "qres"

/* The settings of a target, which are NULL unless they were given. */
enum forward_option {
    FORWARD_URL,
    FORWARD_INTERVAL,
    FORWARD_CREDENTIALS_FILE,
    FORWARD_CA_FILE,
    FORWARD_CERT_FILE,
    FORWARD_KEY_FILE,
    FORWARD_SECRET_FILE,
    FORWARD_KIND,
    FORWARD_OPTION_COUNT
};

/* What a target is, which decides the values that it gets. */
enum forward_kind {
    FORWARD_TO_UNKNOWN, /* not set, or not detected yet */
    FORWARD_TO_INFLUXDB,
    FORWARD_TO_VICTORIAMETRICS,
    FORWARD_TO_QRESD,
    FORWARD_TO_GENERIC, /* any other server for line protocol */
    FORWARD_KIND_COUNT
};

/* The values of the setting forward-kind. */
extern const char *const forward_kind_names[FORWARD_KIND_COUNT];

struct forward_target {
    char *options[FORWARD_OPTION_COUNT];
};

struct forward_url {
    bool is_mqtt;
    struct mqtt_url server; /* also of HTTP */
    /* The topic, or the complete URL to post to. */
    char place[FORWARD_URL_MAX + 32];
};

/* Returns 0 or QRES_E_ARG. */
int forward_url_parse(struct forward_url *url, const char *text,
                      struct fault *fault);
/* The URL of a target, which must be valid. */
struct forward_url forward_target_url(const struct forward_target *target);
/* Its setting. An invalid one is FORWARD_TO_UNKNOWN, like `auto`. */
enum forward_kind forward_target_kind(const struct forward_target *target);
/* Its server and files, for either protocol. It points into the target. */
struct mqtt_broker forward_target_server(const struct forward_target *target);
/* See server_url.h. */
struct clear_login forward_target_login(const struct forward_target *target);

/* ==== Forward message (forward_message.c) ================================= */

/*
 * The authenticated requests and replies of two recorders. Spec:
 * spec/forwarding.md 2.
 */

#define FORWARD_MAC_SIZE       16
#define FORWARD_TEXT_SIZE      200 /* of a reply, with a NUL byte */
#define FORWARD_REPLY_SIZE_MAX 256

#define FORWARD_HTTP_HEADER   "X-Qres-Forward"
#define FORWARD_HTTP_TYPE     "application/vnd.qres.forward"
#define FORWARD_REQUEST_LEVEL "/request/"
#define FORWARD_REPLY_LEVEL   "/reply/"

/* Zeroed for HTTP. */
struct forward_key {
    uint8_t bytes[32];
};

struct forward_request {
    char site[FORWARD_SITE_SIZE];
    uint64_t session;
    uint64_t number;
    uint64_t epoch; /* 0: a hello, which lacks the next four */
    uint64_t first;
    uint64_t end;
    struct qres_cell measurement;
    struct qres_cell rows;         /* see forward_batch.c */
    uint8_t mac[FORWARD_MAC_SIZE]; /* set by writing and by reading */
};

/* The values are part of the format. */
enum forward_status { FORWARD_ACCEPTED, FORWARD_UNAVAILABLE, FORWARD_REJECTED };

/* The position in the reply to a hello. Earlier releases send 0. */
#define FORWARD_KEEPS_READINGS 1

struct forward_reply {
    enum forward_status status;
    uint64_t position;
    char text[FORWARD_TEXT_SIZE];
};

/* Derives the key from a file, which secret_watch.h checks for exposure. */
int forward_key_read(struct forward_key *key, const char *path,
                     struct fault *fault);
/* Whether an MQTT message belongs to this protocol, in any version. */
bool forward_message_is_one(const char *topic, struct qres_cell payload);

/*
 * The request points into `bytes`. It is not authenticated yet, because the key
 * may depend on its site. False if it is malformed or of another version.
 */
bool forward_request_read(struct forward_request *request,
                          struct qres_cell bytes);
bool forward_request_is_authentic(struct qres_cell bytes,
                                  const struct forward_key *key);

/* `mac` is that of the request. Returns the size. */
size_t forward_reply_write(const struct forward_reply *reply,
                           const struct forward_key *key,
                           const uint8_t mac[FORWARD_MAC_SIZE],
                           uint8_t out[FORWARD_REPLY_SIZE_MAX]);
/* Copies the start of a peer's text, with spaces for control characters. */
void forward_copy_text(struct qres_cell text, char out[FORWARD_TEXT_SIZE]);

/* ==== Forward files (forward_cursor.c) ==================================== */

/*
 * The files in STATE/forward, and the default site. Spec: spec/forwarding.md 4
 * and 5.
 */

/* STATE/forward/TARGET/NAME, valid as the result of STATE_PATH(). */
#define FORWARD_PATH(state, url, name)                                         \
    STATE_PATH("%s/forward/%016llx/%s", state, forward_url_hash(url), name)
unsigned long long forward_url_hash(const char *url);

/* A random number other than 0. Returns 0 or QRES_E_IO. */
int forward_random(uint64_t *number, struct fault *fault);
/*
 * The host name with a random suffix, which is chosen once and stored, because
 * gateways that were installed alike often share their host name.
 */
int forward_default_site(const char *state, char site[FORWARD_SITE_SIZE],
                         struct fault *fault);

/* ==== Forward cursor (forward_cursor.c) =================================== */

/*
 * How far a target has confirmed each queue of a sender. Spec:
 * spec/forwarding.md 1 and 5.
 */

#define FORWARD_SERIES_QUEUE "series"
#define FORWARD_QUEUE_SIZE   (STREAM_NAME_SIZE + 32) /* of STREAM/FILE */

/* One line of the file. */
struct queue_mark {
    uint64_t position;
    uint64_t end;
    uint64_t epoch; /* 0: none */
    uint64_t limit; /* 0: the epoch is open */
    uint64_t fingerprint;
    uint64_t stamp;
};

struct forward_queue {
    struct queue_mark mark;
    struct queue_mark saved;
    bool is_present; /* in the archive, at the last survey */
    /* Not stored; see "Forward types" in replica_forward_private.h. */
    uint64_t counted;     /* the values at lower positions are counted */
    uint64_t counted_for; /* its epoch plus the kind of target, at that time */
    uint64_t waiting_ms;  /* since when it waits for a type; or 0 */
};

/* Zeroed is empty. */
struct forward_cursor {
    struct name_table names;
    ARRAY(struct forward_queue) queues; /* numbered like them */
    uint64_t file_size;                 /* 0: the file must be replaced */
    size_t line_count;
};

static inline struct forward_queue *
forward_cursor_at(const struct forward_cursor *cursor, uint32_t number) {
    return cursor->queues.items + number;
}

/* The number of the queue STREAM/FILE, or NAME_NONE. */
uint32_t forward_cursor_find(const struct forward_cursor *cursor,
                             const char *stream, const char *file);
/* The same, but adds a new one; NAME_NONE only without memory. */
uint32_t forward_cursor_add(struct forward_cursor *cursor, const char *stream,
                            const char *file);

/* Skips damaged lines. Returns 0, QRES_E_VERSION or QRES_E_MEMORY. */
int forward_cursor_parse(struct forward_cursor *cursor, struct qres_cell text);
/* The same for the file of a target, which may be missing. */
int forward_cursor_load(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault);
/* Makes the changes durable. A queue that has only grown is not a change. */
int forward_cursor_save(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault);
void forward_cursor_free(struct forward_cursor *cursor);

/* Changes whenever a day file does; 0 if it has a tail or is missing. */
uint64_t forward_day_stamp(const char *path);

/* ==== Forward receipts (forward_receipts.c) =============================== */

/*
 * How far a receiver has stored the rows of its senders. Spec:
 * spec/forwarding.md 4. A receipt is logged in the same record as its rows, and
 * a checkpoint moves it to a file.
 */

/* As it is stored. */
struct forward_receipt {
    uint8_t bytes[32];
};

/* Zeroed is empty. */
struct forward_receipts {
    struct name_table identifiers;
    struct qres_buffer list; /* struct forward_receipt, numbered like them */
};

/* The receipt that applies once this batch is stored. */
struct forward_receipt forward_receipt_of(const struct forward_request *batch,
                                          int64_t now_s);
/* The known position of the same site and epoch, or 0. */
uint64_t forward_receipts_position(const struct forward_receipts *receipts,
                                   const struct forward_receipt *receipt);
/*
 * Merges consecutive receipts into the table, and skips damaged ones. Returns
 * 0, or QRES_E_MEMORY, but not for an identifier that is already there.
 */
int forward_receipts_add(struct forward_receipts *receipts,
                         struct qres_cell bytes);
/* Adds those of the logs and the file. */
int forward_receipts_load(struct forward_receipts *receipts, const char *state,
                          struct fault *fault);
/* Durably merges them with those of the file. Their rows must be durable. */
int forward_receipts_save(struct forward_receipts *receipts, const char *state,
                          struct fault *fault);
void forward_receipts_free(struct forward_receipts *receipts);

/* ==== Forward sender (forward_sender.c) =================================== */

/*
 * Sends an archive to one target until it is stopped. Spec: spec/forwarding.md.
 * It blocks and loads large libraries, so a recorder runs it in a child
 * process.
 */

#define FORWARD_PROBLEM_SIZE  320
#define FORWARD_REJECTED_FILE "rejected.lp"

/* Counts are since the start. A text is empty if there is nothing to report. */
struct forward_report {
    uint64_t backlog; /* rows; those that have merged count separately */
    uint64_t sent;
    uint64_t rejected;
    uint64_t dropped;
    uint64_t omitted;   /* values */
    uint64_t held;      /* values that wait for the type of their field */
    uint64_t sent_size; /* bytes of request bodies */
    uint64_t failures;
    enum forward_kind kind;
    int64_t contact_s;                    /* 0: never */
    char problem[FORWARD_PROBLEM_SIZE];   /* of the last round */
    char rejection[FORWARD_PROBLEM_SIZE]; /* the reason of the last one */
    char omission[FORWARD_PROBLEM_SIZE];  /* the same for omitted values */
    char damage[FORWARD_PROBLEM_SIZE];    /* that dropped the last rows */
};

enum forward_command {
    FORWARD_CONTINUE,
    FORWARD_FINISH, /* after one more round */
    FORWARD_STOP
};

struct forward_config {
    const char *state;
    const char *site;
    const struct forward_target *target;
    uint64_t interval_ms;
    /*
     * Returns the current command, after waiting at most so long for a new one.
     */
    enum forward_command (*wait)(void *context, int timeout_ms);
    /* The first call tells that the recorder may accept input. */
    void (*on_report)(void *context, const struct forward_report *report);
    void *context;
};

/* Checks the target's files, without loading a library. */
int forward_sender_check(const struct forward_target *target,
                         struct fault *fault);
/* Returns when it is told to, or after reporting why it cannot start. */
void forward_sender_run(const struct forward_config *config);

#endif
