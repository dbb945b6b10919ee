/*
 * replica_forward_private.h: declarations that only this module uses.
 *
 * Module: replica/forward. Other modules include replica_forward.h.
 */
#ifndef QRES_HOST_REPLICA_FORWARD_PRIVATE_H
#define QRES_HOST_REPLICA_FORWARD_PRIVATE_H

#include "qres/front.h"
#include "replica_forward.h"
#include "series_log.h"

/* ==== Forward rows (forward_rows.c) ======================================= */

/* Stands for the empty key in a batch, where the rows are to merge. */
#define FORWARD_POINT_KEY "site="

/* How many levels of the key's `site` tag are `site`. */
unsigned forward_site_count(struct qres_cell key, const char *site);

/* Copies a row without its nulls. Returns 0 or QRES_E_MEMORY. */
int forward_rows_add(struct forward_rows *rows, const struct series_row *row);
/* Adds a value to the last row. Returns 0 or QRES_E_MEMORY. */
int forward_rows_add_value(struct forward_rows *rows, struct qres_cell name,
                           const struct series_value *value);
/* Valid until the rows change. */
static inline struct series_field
forward_rows_field(const struct forward_rows *rows,
                   const struct packed_value *value) {
    return (struct series_field){name_table_at(&rows->fields, value->field),
                                 row_set_value(&rows->set, value)};
}

/* Builds a row as the target stores it. Returns as series_builder_finish(). */
int forward_rows_tagged(const struct forward_rows *rows, size_t index,
                        const char *site, struct series_builder *builder,
                        struct series_row *row, struct fault *fault);
/* Whether they fit into a plain record, which limits the size of a batch. */
bool forward_rows_fit(const struct forward_rows *rows, const char *site);

/* ==== Forward batch (forward_batch.c) ===================================== */

#define FORWARD_BATCH_ROWS_MAX 8192 /* part of the format */

/*
 * Appends the rows, which have values and should be grouped by key. Returns 0,
 * QRES_E_LIMIT if there are too many rows or columns, or QRES_E_MEMORY.
 */
int forward_batch_encode(const struct forward_rows *rows,
                         struct qres_buffer *out);

/* ==== Forward group (forward_group.c) ===================================== */

/*
 * A compressed row group without the framing of a file. Spec:
 * spec/forwarding.md 3. Internal to the module.
 */

struct forward_group {
    size_t row_count;
    uint32_t column_count;
    struct qres_column *columns; /* int64, unless the caller sets the type */
    int64_t *cells;              /* column after column */
    int64_t *alphabets;          /* the same, as is the next */
    int16_t *signals;
    void *work;
};

static inline int64_t *forward_group_cells(const struct forward_group *group,
                                           uint32_t column) {
    return group->cells + column * group->row_count;
}

/* The cells are 0. Returns 0 or QRES_E_MEMORY; free the group in any case. */
int forward_group_init(struct forward_group *group, size_t row_count,
                       uint32_t column_count);
/* Appends the group. Returns 0 or QRES_E_MEMORY. */
int forward_group_write(struct forward_group *group, struct qres_buffer *out);
/* Fills the cells. Returns 0 or an error of the codec. */
int forward_group_read(struct forward_group *group, struct qres_reader *in);
void forward_group_free(struct forward_group *group);

/* A varint size and the bytes. Empty, with in->error set, if truncated. */
struct qres_cell forward_take_text(struct qres_reader *in);

/* ==== Forward line (forward_line.c) ======================================= */

/* Writes a row as InfluxDB line protocol. */

/* Why a kind of target cannot get a value, as a sentence; NULL if it can. */
const char *forward_line_obstacle(enum forward_kind kind,
                                  const struct series_field *field);
/* Returns 0, or QRES_E_DATA if it would misread the measurement or a tag. */
int forward_line_check(enum forward_kind kind, struct qres_cell measurement,
                       struct qres_cell key, struct fault *fault);
/*
 * Appends a line with a timestamp in nanoseconds. Values with an obstacle are
 * left out. Unsigned ones are signed if they fit, as InfluxDB 1 has none.
 *
 * Returns 0, QRES_E_MEMORY, or QRES_E_DATA if the check fails or no value
 * remains. On an error `out` is unchanged.
 */
int forward_line_put_for(enum forward_kind kind, struct qres_cell measurement,
                         const struct series_row *row, struct qres_buffer *out,
                         struct fault *fault);
/* The same for line_protocol.c. */
int forward_line_put(struct qres_cell measurement, const struct series_row *row,
                     struct qres_buffer *out, struct fault *fault);

/* ==== Forward message (forward_message.c) ================================= */

/* Replaces the contents of `out`. Returns 0 or QRES_E_MEMORY. */
int forward_request_write(struct forward_request *request,
                          const struct forward_key *key,
                          struct qres_buffer *out);

/* False, with `reply` unchanged, unless it is an authentic one for `mac`. */
bool forward_reply_read(struct forward_reply *reply,
                        const struct forward_key *key,
                        const uint8_t mac[FORWARD_MAC_SIZE],
                        struct qres_cell bytes);
/* Whether `part`, which is not empty, occurs in the text. */
bool forward_text_has(struct qres_cell text, const char *part);

/* ==== Forward cursor (forward_cursor.c) =================================== */

/* Splits the name of a queue, and returns FILE, valid until the next change. */
const char *forward_cursor_name(const struct forward_cursor *cursor,
                                uint32_t number, char stream[STREAM_NAME_SIZE]);
/* Removes the queues that are not present. Returns 0 or QRES_E_MEMORY. */
int forward_cursor_prune(struct forward_cursor *cursor);
/* The positions that remain to be sent. */
uint64_t forward_cursor_backlog(const struct forward_cursor *cursor);

/* ==== Forward receipts (forward_receipts.c) =============================== */

#define FORWARD_RECEIPTS_KEPT 65536

/* ==== Forward queues (forward_queues.c) =================================== */

/*
 * Reads an archive in the order of arrival. Spec: spec/forwarding.md 1. It
 * takes no lock and works while a recorder writes, compacts and deletes.
 */

#define FORWARD_WINDOW_SIZE ((size_t)8 << 20)

/* The caller zeroes it, sets `state` and loads the cursor. */
struct forward_queues {
    const char *state;
    struct forward_cursor cursor;
    struct fault
        problem; /* of a queue that the last survey could not examine */
    struct series_log log; /* at the last survey */
};

/* The rows of a queue with first <= position < end. */
struct forward_window {
    uint64_t first;
    uint64_t end;
    size_t size_max;       /* bytes of rows, which one row group may exceed */
    bool spreads_readings; /* for a target that has one row per key and time */
    /* By position. Those with the same position are pieces of one row. */
    struct forward_rows rows;
    struct fault damage;
    uint64_t lost_count; /* at most so many rows are missing because of it */
};

/* Finds the queues and their ends. An error concerns all of them. */
int forward_queues_survey(struct forward_queues *queues, struct fault *fault);
/* Limits the open epochs. Call it once, before the recorder accepts input. */
void forward_queues_seal(struct forward_queues *queues);
/*
 * Reads durable rows. The caller sets the first four members of a zeroed
 * window, within the last survey, and frees its rows in any case. `end` is
 * lowered until the rows fit, but stays above `first`.
 */
int forward_queues_read(const struct forward_queues *queues, uint32_t number,
                        struct forward_window *window, struct fault *fault);
/* Frees the memory of the last survey, but not the cursor. */
void forward_queues_rest(struct forward_queues *queues);

/* ==== Queue kinds ========================================================= */

/* The two kinds of queue, series and day files. Internal to the module. */

/* Whether reading the same file again cannot help. */
static inline bool queue_is_damage(int result) {
    return result != QRES_OK && result != QRES_E_IO &&
           result != QRES_E_MEMORY && result != QRES_E_FOUND &&
           result != QRES_E_VERSION;
}

/* ---- series_queue.c ----------------------------------------------------- */

/*
 * Copies the series records of the logs, and raises the ends of their queues.
 */
int series_queue_read_logs(struct forward_queues *queues, struct fault *fault);
int series_queue_read(const struct forward_queues *queues, uint32_t number,
                      struct forward_window *window, struct fault *fault);

/* ---- day_queue.c -------------------------------------------------------- */

/*
 * Updates the end. The queue starts again if another file has taken the name.
 */
int day_queue_survey(const char *path, struct queue_mark *mark,
                     struct fault *fault);
int day_queue_read(const char *state, const char *stream, const char *path,
                   const struct queue_mark *mark, struct forward_window *window,
                   struct fault *fault);

/* ==== Forward sender (forward_sender.c) =================================== */

static inline bool forward_must_stop(const struct forward_config *config) {
    return config->wait(config->context, 0) == FORWARD_STOP;
}

/* ==== Forward transport =================================================== */

/*
 * Carries one request at a time to a target. Spec: spec/forwarding.md 2.1 and
 * 2.2. Every function blocks, but returns soon after the sender is asked to
 * stop.
 */

enum forward_outcome {
    OUTCOME_ACCEPTED,
    OUTCOME_REJECTED,  /* because of its rows */
    OUTCOME_TOO_LARGE, /* a smaller request can follow at once */
    OUTCOME_TIMEOUT,   /* a smaller one may succeed later */
    OUTCOME_FAILED
};

/* The caller zeroes it. */
struct forward_answer {
    enum forward_outcome outcome;
    enum forward_kind kind;  /* of the server, if its response shows it */
    bool may_blame_rows;     /* a failure that other rows might not cause */
    bool blames_field;       /* a rejection that other fields might not cause */
    uint64_t position;       /* that a recorder confirmed */
    uint64_t rejected_count; /* 0: unknown */
    uint64_t retry_after_ms;
    size_t sent_size; /* bytes of the request's body */
    char text[FORWARD_PROBLEM_SIZE];
};

struct forward_transport {
    /* `config` outlives the state. Close it also after an error. */
    int (*open)(void **state, const struct forward_config *config,
                struct fault *fault);
    void (*exchange)(void *state, struct forward_request *request,
                     struct forward_answer *answer);
    /* Sends line protocol, or none as a probe. NULL: targets are recorders. */
    void (*write)(void *state, struct qres_cell lines,
                  struct forward_answer *answer);
    /* Keeps the connection alive, without blocking; or NULL. */
    void (*tick)(void *state);
    /* Accepts NULL. */
    void (*close)(void *state);
};

extern const struct forward_transport forward_http;
extern const struct forward_transport forward_mqtt;

void forward_answer_set(struct forward_answer *answer,
                        enum forward_outcome outcome, const char *format, ...)
    PRINTF_LIKE(3, 4);
void forward_answer_of_reply(struct forward_answer *answer,
                             const struct forward_reply *reply);
/*
 * Interprets the response to line protocol. `has_accepted` tells that another
 * request succeeded, so that status 400 can only be about the rows.
 */
void forward_answer_of_http(struct forward_answer *answer, long status,
                            struct qres_cell body, bool has_accepted);

/* ==== Forward types (forward_types.c) ===================================== */

/*
 * Chooses the one type that each field has at a database. Spec:
 * spec/forwarding.md 6. Internal to the module. InfluxDB gives a field the type
 * of its first value, again in each shard, and refuses every row with another.
 * So only values of the usual type are sent. Words such as ERR do not count,
 * and are held while a field has nothing else.
 */

/* How long a stream waits for numbers after the first words of a field. */
#define FORWARD_TYPES_WAIT_MS 5000

/* The values are stored. */
enum field_class {
    FIELD_UNDECIDED,
    FIELD_NUMBER,
    FIELD_BOOLEAN,
    FIELD_TEXT,
    FIELD_CLASS_COUNT
};

struct field_type {
    enum field_class chosen;
    uint64_t counts[FIELD_CLASS_COUNT]; /* of values; the first: held ones */
    int64_t held_s;                     /* when the first was held; or 0 */
    uint64_t settled_ms; /* until then, the choice rests on a few words */
};

/* Zeroed is empty. Functions that return int return 0 or QRES_E_MEMORY. */
struct forward_types {
    struct name_table names;         /* measurement, NUL byte, field */
    ARRAY(struct field_type) fields; /* numbered like them */
    struct qres_buffer name;         /* of the last lookup */
    struct qres_buffer held;         /* a line for each value, without site */
    uint64_t held_count;
    bool may_release; /* a field with held values has got its type */
    bool is_changed;  /* enough to save it */
    bool is_held_changed;
};

/* Held values of one measurement whose fields now have a type. */
struct forward_release {
    struct qres_buffer measurement;
    struct forward_window window; /* empty if there are none */
    struct qres_buffer kept;      /* the other lines */
};

enum field_class forward_types_class(const struct series_value *value);
/* The class that is sent of a field. */
enum field_class forward_types_find(struct forward_types *types,
                                    struct qres_cell measurement,
                                    struct qres_cell field);
/*
 * Counts the values at `first` and later positions that the kind of target can
 * store, and chooses the types. Sets `*is_settled` to false if the window has a
 * field that may still turn out to be numeric.
 */
int forward_types_count(struct forward_types *types, enum forward_kind kind,
                        struct qres_cell measurement,
                        const struct forward_window *window, uint64_t first,
                        bool *is_settled);

/* Keeps lines that have one value each. */
int forward_types_hold(struct forward_types *types, struct qres_cell lines);
/* Sets `may_release` if values have been held for too long. */
void forward_types_expire(struct forward_types *types);
/*
 * Fills a zeroed release, which the caller ends in any case. A field whose
 * values were held for too long gets their type.
 */
int forward_types_begin_release(struct forward_types *types,
                                struct forward_release *release);
/* Forgets the values if they were delivered, and frees the release. */
void forward_types_end_release(struct forward_types *types,
                               struct forward_release *release,
                               bool is_delivered);

/* Missing files are empty, and damaged lines are skipped. */
int forward_types_load(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault);
/* Makes the changes durable. Call it before saving the cursor. */
int forward_types_save(struct forward_types *types,
                       const struct forward_config *config,
                       struct fault *fault);
void forward_types_free(struct forward_types *types);

/* ==== Forward delivery (forward_delivery.c) =============================== */

/* Sends the rows of a window, batch by batch. Internal to the module. */

/* The connection to a target. The caller zeroes it and sets the first four. */
struct forward_delivery {
    const struct forward_config *config;
    const struct forward_transport *transport;
    void *link; /* the transport's state */
    uint64_t session;

    struct forward_report report;
    struct forward_answer answer; /* the last one */
    uint64_t request_count;
    bool is_greeted;
    enum forward_kind detected; /* from the latest response that showed it */
    struct forward_types types;
    bool has_set_aside; /* rows or values; the caller clears it */
    char receiver_site[FORWARD_SITE_SIZE]; /* or "" */
    bool keeps_readings;   /* the target does, even if they have one time */
    bool is_relay;         /* this recorder has received forwarded rows */
    bool knows_relay;      /* the caller clears it after each survey */
    size_t row_count_max;  /* of a batch; 0: no failure has lowered it */
    unsigned growth_delay; /* batches until it is doubled */
};

/* The rows that a batch takes from. */
struct forward_source {
    struct qres_cell measurement;
    const struct forward_window *window;
    struct queue_mark *mark;
    size_t next;  /* no earlier row of the window remains; at first 0 */
    bool is_held; /* its rows are held values of rows that were counted */
};

/* Both return false after a failure, which delivery->answer describes. */

/* Finds out what the target is, unless that is known: see `report.kind`. */
bool forward_delivery_greet(struct forward_delivery *delivery);
/*
 * Sends one batch, and advances the mark past its accepted and rejected rows.
 */
bool forward_delivery_send(struct forward_delivery *delivery,
                           struct forward_source *source);

/* ==== Forward words (forward_words.c) ===================================== */

/*
 * Guesses whether a field's first values show its type. Internal to the module.
 * A wrong guess only delays values, or leaves the decision to the counts of
 * "Forward types".
 */

/* What a value other than a number tells about its field. */
enum word_evidence {
    WORD_STRONG, /* a long text, a Boolean, or any text in `status` */
    WORD_WEAK,   /* another short text, such as `heating` */
    WORD_NONE    /* it stands in for a reading: `ERR`, or anything in `temp` */
};

enum word_evidence forward_words_judge(const struct series_field *field);

#endif
