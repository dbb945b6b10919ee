/*
 * radio_uplink.h: receives and plans the frames of qres_uplink.h.
 *
 * Module: radio/uplink. The receiver turns frames into timestamped rows. The
 * planner proposes a schema for sample data and measures its cost.
 */
#ifndef QRES_HOST_RADIO_UPLINK_H
#define QRES_HOST_RADIO_UPLINK_H

#include "base_collections.h"
#include "base_io.h"
#include "file_library.h"
#include "qres/fix.h"
#include "store_row.h"

/* ==== Uplink schema (uplink_schema.c) ===================================== */

/*
 * Parses the schema that a sensor and its receivers share. Spec: spec/uplink.md
 * 1.
 */

#define UPLINK_COLUMN_COUNT_MAX 32
#define UPLINK_NAME_MAX         63   /* bytes of a column name */
#define UPLINK_SCHEMA_MAX       4095 /* bytes of the text */
#define UPLINK_GROUP_MAX        8    /* data frames per parity frame */
#define UPLINK_SCALE_MAX        56   /* of `reach` and `scale` */
#define UPLINK_WEIGHT_ONE       1024

/* The initial model of a column. */
struct uplink_prior {
    int32_t centre;
    int32_t reach;      /* scale index of the first row's residual */
    int32_t scale;      /* scale index of the second row's residual */
    int32_t weights[2]; /* of the last change and the one before it */
    int32_t other;      /* an earlier column, counted from 0 */
    int32_t other_weight;
};

struct uplink_column {
    char name[UPLINK_NAME_MAX + 1];
    uint32_t divisor;    /* 1 unless the entry has `/` */
    uint32_t multiplier; /* 1 unless the entry has `*` */
    struct uplink_prior prior;
};

struct uplink_schema {
    char text[UPLINK_SCHEMA_MAX + 1];
    uint32_t hash; /* of the text */
    uint8_t check; /* the first byte of its frames; never 0 */
    uint8_t group; /* data frames per parity frame; 0: no parity */
    int64_t period_ns;
    bool has_clock;      /* a column named `time` gives each row its time */
    size_t clock_column; /* its index */
    size_t column_count;
    struct uplink_column columns[UPLINK_COLUMN_COUNT_MAX];
};

static inline bool uplink_is_clock(const struct uplink_schema *schema,
                                   size_t column) {
    return schema->has_clock && column == schema->clock_column;
}

/* Returns 0, or QRES_E_ARG with the offending entry and a remedy in `fault`. */
int uplink_schema_parse(const char *text, struct uplink_schema *schema,
                        struct fault *fault);

/*
 * Checks texts that are used together. Returns 0, or QRES_E_ARG if one is
 * invalid or two different ones have the same check byte.
 */
int uplink_schema_check_all(const char *const *texts, size_t count,
                            struct fault *fault);

/* ==== Uplink decoder (uplink_decoder.c) =================================== */

/*
 * Decodes one data frame, without knowledge of others. Spec: spec/uplink.md 2
 * to 4.
 */

#define UPLINK_FRAME_MAX     255 /* bytes */
#define UPLINK_ROW_COUNT_MAX 255 /* of a frame */
#define UPLINK_SUM_COUNT     8   /* of the parity */
#define UPLINK_MISSING       INT32_MIN

/* ==== Uplink receiver (uplink_receiver.c) ================================= */

/*
 * Turns the frames of many devices into timestamped rows. Spec: spec/uplink.md
 * 7.
 *
 * The receiver has no clock and does no I/O. The same calls in the same order
 * produce the same rows, also after uplink_receiver_save() and _load(), so a
 * journal of the calls can be replayed after a crash. If the messages have
 * times of arrival, the rows do not depend on the flushes either.
 */

#define UPLINK_DEVICE_NAME_MAX     64    /* bytes */
#define UPLINK_DEVICE_COUNT        1000  /* the default limit */
#define UPLINK_WAITING_MAX         2048  /* frames of a device */
#define UPLINK_WAITING_TOTAL_MAX   16384 /* frames of all devices */
#define UPLINK_UNFLUSHED_FRAME_MAX 4096  /* flush after at most this many */

/* What a network server tells about a device besides its name. 0: unknown. */
struct uplink_identity {
    uint64_t eui;
    uint32_t application; /* a hash of its ID */
};

/* The values are part of the journal. */
enum uplink_stamp {
    UPLINK_STAMP_LINK,   /* the message has the time of arrival */
    UPLINK_STAMP_READER, /* it has none, so it arrived when it was read */
    /* Release 0.4 journalled it, and stored its rows at the next flush. */
    UPLINK_STAMP_LEGACY
};

/* A view of a frame without its envelope. */
struct uplink_frame {
    struct qres_cell device; /* 1 to UPLINK_DEVICE_NAME_MAX bytes, no NUL */
    struct qres_cell bytes;  /* 1 to UPLINK_FRAME_MAX */
    int64_t time_ns;         /* of arrival, since 1970 UTC */
    struct uplink_identity identity;
    enum uplink_stamp stamp;
};

/* Rows whose timestamps may be wrong by more than a period and 5 s. */
struct uplink_doubt {
    uint64_t row_count;
    int64_t first_ns;
    int64_t last_ns;
    int64_t uncertainty_ns;
};

struct uplink_receiver_config {
    /* Receives each row once, with the tag `device` and its own time. */
    series_row_put *put_row;
    /* Receives each frame that is given up, except duplicates and parity. */
    void (*discard)(void *context, const struct uplink_frame *frame,
                    const char *reason);
    void *context;
    /* Optional: a sentence for the log. `doubt` is NULL for other subjects. */
    void (*notice)(void *context, const char *text,
                   const struct uplink_doubt *doubt);
};

/* Counts since the device was first seen. */
struct uplink_device_stats {
    struct qres_cell device; /* valid until the next call that changes state */
    uint64_t frames;
    uint64_t duplicate_frames;
    uint64_t discarded_frames;
    uint64_t received_rows; /* from frames that arrived */
    uint64_t repaired_rows; /* from parity */
    uint64_t lost_rows;     /* known gaps; falls when one is filled */
    uint64_t boots;
    size_t waiting_frames; /* for their schema */
    size_t held_frames;    /* for a frame that confirms position or time */
    uint8_t waiting_check; /* the check byte of the latest waiting frame */
    int64_t last_frame_ns;
    uint64_t doubtful_rows;
    struct uplink_doubt last_doubt;
    int64_t period_ns; /* as measured; 0 before the first row */
    uint64_t period_changes;
    bool is_unverified; /* only a check byte tells its newest rows' schema */
};

struct uplink_receiver;

/* Returns a receiver without schemas, or NULL if memory is exhausted. */
struct uplink_receiver *
uplink_receiver_create(const struct uplink_receiver_config *config);
void uplink_receiver_destroy(struct uplink_receiver *receiver);

/*
 * Flushes, replaces the schemas and the limit on devices (0: the default), and
 * accepts the frames that waited for a new schema. Returns 0, the errors of
 * uplink_schema_check_all() with the receiver unchanged, or those of a flush.
 */
int uplink_receiver_configure(struct uplink_receiver *receiver,
                              const char *const *schemas, size_t schema_count,
                              size_t device_max, struct fault *fault);

/*
 * Accepts any frame, repairs losses, and passes on the rows whose timestamps
 * are decided by then. Returns 0 or QRES_E_MEMORY.
 */
int uplink_receiver_put(struct uplink_receiver *receiver,
                        const struct uplink_frame *frame);

/*
 * Passes on the rows of a burst of messages without times, so call it when the
 * input pauses. Returns 0, or the first error of `put_row` since the last
 * flush; no row is offered twice.
 */
int uplink_receiver_flush(struct uplink_receiver *receiver,
                          struct fault *fault);

/*
 * Flushes at the end of an input that may be continued later. Boots with too
 * few frames for a timeline get one, but frames that contradict theirs wait.
 */
int uplink_receiver_end(struct uplink_receiver *receiver, struct fault *fault);

/*
 * Stops waiting for evidence from the device with this name, or from all if
 * `name` is empty. Returns 0 or QRES_E_MEMORY; flush afterwards.
 */
int uplink_receiver_settle(struct uplink_receiver *receiver,
                           struct qres_cell name);

/*
 * Whether the device has frames that wait for evidence, and has been silent
 * for so long that it should be settled; true once per silence. `now_ms` is
 * any increasing time above 0. This call has no effect on the rows.
 */
bool uplink_receiver_is_overdue(struct uplink_receiver *receiver, size_t index,
                                uint64_t now_ms);

/* Devices are sorted by name. */
size_t uplink_receiver_device_count(const struct uplink_receiver *receiver);
struct uplink_device_stats
uplink_receiver_stats(const struct uplink_receiver *receiver, size_t index);

/*
 * Appends the whole state, with the configuration. Call it after a flush.
 * Returns 0 or QRES_E_MEMORY.
 */
int uplink_receiver_save(const struct uplink_receiver *receiver,
                         struct qres_buffer *out);
/* Restores a new receiver. Returns 0, QRES_E_DATA or QRES_E_MEMORY. */
int uplink_receiver_load(struct uplink_receiver *receiver,
                         struct qres_cell state, struct fault *fault);

/* ==== Journal record (journal_record.c) =================================== */

/*
 * Encodes and parses the blocks and records of a journal. Spec:
 * spec/uplink_journal.md 2, 3 and 5.
 */

/* The values are part of the format. */
enum journal_record_kind {
    JOURNAL_STATE = 'S',
    JOURNAL_CONFIGURE = 'C',
    JOURNAL_PUT = 'U',
    JOURNAL_LEGACY_PUT = 'P', /* is read as JOURNAL_PUT */
    JOURNAL_END = 'E',
    JOURNAL_TIMEOUT = 'T',
    JOURNAL_FLUSH = 'F',
    JOURNAL_REJECTED = 'R',
    JOURNAL_IGNORED = 'I',
    JOURNAL_DURABLE = 'D'
};

/* A view. Members that a kind does not have are zero. */
struct journal_record {
    enum journal_record_kind kind;
    uint64_t record_count;     /* STATE and DURABLE */
    uint64_t message_count;    /* STATE */
    uint32_t device_max;       /* CONFIGURE */
    struct uplink_frame frame; /* PUT */
    const char *reason;        /* REJECTED */
    /* The saved receiver, NUL-terminated schemas, a message or a device. */
    struct qres_cell data;
};

static inline bool journal_record_is_message(enum journal_record_kind kind) {
    return kind == JOURNAL_PUT || kind == JOURNAL_REJECTED ||
           kind == JOURNAL_IGNORED;
}

/* Appends a record. Returns 0, or QRES_E_MEMORY with `out` unchanged. */
int journal_record_write(const struct journal_record *record,
                         struct qres_buffer *out);
/* Takes the first record off `rest`; false if it is missing or invalid. */
bool journal_record_next(struct qres_cell *rest, struct journal_record *record);

/*
 * Appends a block to a journal, after the file header if `journal` is empty.
 * Returns 0, or QRES_E_MEMORY with `journal` unchanged.
 */
int journal_add_block(struct qres_buffer *journal, struct qres_cell records);

/* What the accepted blocks of a journal contain. */
struct journal_contents {
    struct qres_buffer records; /* the caller frees it, also after an error */
    size_t accepted_size;       /* bytes of the file; 0 without a block */
    uint64_t message_count;
    uint64_t durable_count; /* records whose output is durable */
    bool is_damaged;        /* otherwise any further bytes are a torn append */
};

/* Returns 0, QRES_E_VERSION or QRES_E_MEMORY. Damage is not an error. */
int journal_parse(struct qres_cell journal, struct journal_contents *out,
                  struct fault *fault);

/* ==== Uplink message (uplink_message.c) =================================== */

/*
 * Extracts frames from network-server events and envelopes. Spec:
 * spec/uplink.md 6.
 */

/* A message without a frame for us, such as a join event; not an error. */
#define UPLINK_IGNORED 1

/* Owns what `frame` points to, so it must not be copied. */
struct uplink_message {
    struct uplink_frame frame;
    bool has_time; /* otherwise frame.time_ns is `now_ns` */
    uint8_t device[UPLINK_DEVICE_NAME_MAX];
    uint8_t bytes[UPLINK_FRAME_MAX];
};

struct uplink_message_options {
    int64_t now_ns;
    unsigned port; /* the LoRaWAN port of the frames; 0: any of 1 to 223 */
};

/* Whether it has 1 to 64 printable ASCII characters, none of them a space. */
bool uplink_device_is_valid(struct qres_cell name);

/*
 * Parses one JSON event of The Things Stack or ChirpStack, or one line of the
 * form `[TIME ]DEVICE HEX`. Returns 0, UPLINK_IGNORED, QRES_E_DATA,
 * QRES_E_CHECKSUM or QRES_E_MEMORY; `fault` has the reason of an error.
 * Words before an event, such as its MQTT topic, are skipped. A blank line is
 * ignored.
 */
int uplink_message_parse(struct qres_cell text,
                         const struct uplink_message_options *options,
                         struct uplink_message *message, struct fault *fault);

/* The same for a datagram: a binary envelope, or else such a text. */
int uplink_message_parse_datagram(struct qres_cell datagram,
                                  const struct uplink_message_options *options,
                                  struct uplink_message *message,
                                  struct fault *fault);

enum uplink_message_format {
    UPLINK_FORMAT_LINE,       /* DEVICE HEX */
    UPLINK_FORMAT_TIMED_LINE, /* TIME DEVICE HEX */
    UPLINK_FORMAT_DATAGRAM,
    UPLINK_FORMAT_TTN,       /* on port 1 */
    UPLINK_FORMAT_CHIRPSTACK /* on port 1 */
};

/*
 * Appends a message without a line ending. The device name must be valid.
 * Returns 0, or QRES_E_MEMORY with `out` unchanged.
 */
int uplink_message_write(const struct uplink_frame *frame,
                         enum uplink_message_format format,
                         struct qres_buffer *out);

/* ==== Uplink formatter (uplink_formatter.c) =============================== */

/*
 * Generates a payload formatter for LoRaWAN consoles. Spec: spec/uplink.md 1 to
 * 4.
 */

/*
 * Appends an ECMAScript 5.1 `decodeUplink` for these schema texts. Returns 0,
 * QRES_E_MEMORY, or QRES_E_ARG if a schema is invalid, two of them collide or
 * the script would be too large. On error the size of `out` is unchanged.
 */
int uplink_formatter_write(const char *const *texts, size_t count,
                           struct qres_buffer *out, struct fault *fault);

/* ==== Planner sender (planner_sender.c) =================================== */

/*
 * The firmware's sender with limits that are set at run time, and a link that
 * loses its frames. Spec: spec/uplink.md 5.
 */

/* The defaults and limits of qres_uplink.h. */
#define PLANNER_DEFAULT_COLUMNS 8
#define PLANNER_DEFAULT_RING    512
#define PLANNER_DEFAULT_ROOM    51
#define PLANNER_RING_MAX        30000
#define PLANNER_PAYLOAD_MIN     5

struct planner_firmware {
    unsigned payload; /* the room of each poll, in bytes */
    unsigned wait;    /* periods */
    unsigned ring;    /* QRES_UPLINK_RING; 0: PLANNER_RING_MAX */
};

/* Gilbert's model: a good state, and a bad one that loses every frame. */
struct planner_link {
    struct qres_rng rng;
    double after_loss; /* the probability of a loss */
    double after_success;
    double next;
};

/* `loss` is below 1. `burst` is the mean run of losses; 0: independent. */
void planner_link_init(struct planner_link *link, double loss, unsigned burst,
                       uint64_t seed);
bool planner_link_loses(struct planner_link *link);

/* ==== Planner table (planner_table.c) ===================================== */

/* The numeric columns of a file, as a sensor would sample them. */

struct planner_column {
    const char *title;              /* as in the file */
    char name[UPLINK_NAME_MAX + 1]; /* valid in a schema, and unique */
    double *values;                 /* [row_count]; NaN: missing */
};

struct planner_table {
    struct number_table data; /* owns the titles and the values */
    struct planner_column *columns;
    size_t column_count;
    size_t row_count;
    const char *time_title; /* of the timestamp column */
    int64_t *times_ns;      /* [row_count]; NULL: no column */
    double *clock_s;        /* the values of a clock column, or NULL */
    int64_t period_ns;      /* the usual interval; 0: unknown */
    size_t irregular_count; /* intervals that are half a period off, or more */
    size_t timeless_rows;   /* omitted */
    struct qres_buffer skipped; /* titles of columns without numbers: "a, b" */
};

/*
 * `columns` lists titles, names or indices from 0, with commas; NULL: all.
 * Returns 0 or an error of "Number table" in file_library.h. Free the table
 * in either case.
 */
int planner_table_read(struct planner_table *table, const char *path,
                       const char *columns, const struct qres_options *options,
                       struct fault *fault);
void planner_table_free(struct planner_table *table);

/*
 * Keeps the columns of a schema, in its order. They are matched by name, or by
 * position if that fails and their number is the same. A clock column gets the
 * timestamps. Returns 0, QRES_E_ARG or QRES_E_MEMORY.
 */
int planner_table_match(struct planner_table *table,
                        const struct uplink_schema *schema,
                        struct fault *fault);

/* ==== Planner step (planner_step.c) ======================================= */

/*
 * Chooses the step of a column, and turns values into integers. Spec:
 * spec/uplink.md 1.1.
 */

/* The effect of a step on a column. */
struct planner_rounding {
    size_t missing_count;
    size_t excess_count; /* of the missing values: too large for 32 bits */
    size_t rounded_count;
    double max_error;
    uint32_t range; /* the largest integer minus the smallest */
};

/* ==== Planner radio (planner_replay.c) ==================================== */

/* The cost of rows on LoRaWAN, and formats to compare with. */

#define PLANNER_OVERHEAD_SIZE 13 /* bytes that LoRaWAN adds to a payload */
#define PLANNER_SPREADING_MIN 7
#define PLANNER_SPREADING_MAX 12
#define PLANNER_FAIR_USE_S    30 /* of airtime per day on The Things Network */

/* Per row that is sent. */
struct planner_cost {
    double bytes; /* with the overhead; 0: no row fits in the payload */
    double airtime_ms;
};

/* Of the rows that were sampled. */
struct planner_delivery {
    double lost_share;
    double mean_delay; /* in periods, of the rows that arrive */
    double max_delay;
};

/* The factor at which a network usually limits payloads to this size. */
unsigned planner_spreading_factor(unsigned payload_size);

/* ==== Planner (planner.c) ================================================= */

/*
 * Proposes a schema for sample data, and measures what it achieves. Spec:
 * spec/uplink.md.
 */

#define PLANNER_LOSS_TARGET 0.0005 /* share of rows, under independent loss */
#define PLANNER_SPLIT_MIN   400    /* rows, to fit to one half only */
#define PLANNER_ANY_GROUP   UINT32_MAX

struct planner_request {
    const struct uplink_schema *schema; /* to evaluate; NULL: propose one */
    const char *steps; /* see planner_steps_parse(); NULL: lossless */
    int64_t period_ns; /* of a proposed schema */
    size_t fit_rows; /* that are not measured; 0: half, or none with `schema` */
    uint32_t group; /* or PLANNER_ANY_GROUP: the schema's, or as `loss` needs */
    struct planner_firmware firmware;
    unsigned spreading_factor;
    double loss;
    unsigned burst;
    unsigned trials; /* 0: enough to resolve PLANNER_LOSS_TARGET roughly */
    uint64_t seed;
};

enum planner_format {
    PLANNER_UPLINK_PARITY, /* absent if the schema has no group */
    PLANNER_UPLINK,
    PLANNER_STRUCT_BATCH,
    PLANNER_STRUCT_ROW,
    PLANNER_CAYENNE_BATCH,
    PLANNER_CAYENNE_ROW,
    PLANNER_FORMAT_COUNT
};

struct planner_outcome {
    struct planner_cost cost;
    struct planner_delivery independent;
    struct planner_delivery bursts;
    /* Of the uplink only: */
    double dropped_share; /* of rows that do not fit; part of the lost share */
    uint64_t simulated_rows; /* for each kind of loss */
    uint64_t wrong_rows;
    unsigned ring_needed;
};

struct planner_plan {
    struct uplink_schema schema;
    struct planner_rounding roundings[UPLINK_COLUMN_COUNT_MAX];
    size_t fitted_rows; /* from the start of the table; 0 with a given schema */
    size_t first_measured_row;
    size_t measured_rows;
    struct planner_outcome outcomes[PLANNER_FORMAT_COUNT];
};

/*
 * `table` has the columns of `request->schema`, if that is given. Returns 0 or
 * an error code with the reason in `fault`.
 */
int planner_plan_make(struct planner_plan *plan,
                      const struct planner_table *table,
                      const struct planner_request *request,
                      struct fault *fault);

/* The outcome of `plan->schema` itself. */
static inline const struct planner_outcome *
planner_plan_outcome(const struct planner_plan *plan) {
    return &plan->outcomes[plan->schema.group != 0 ? PLANNER_UPLINK_PARITY
                                                   : PLANNER_UPLINK];
}

/* ==== Planner capture (planner_capture.c) ================================= */

/*
 * Decodes a file of captured events or lines, in memory. Spec: spec/uplink.md 6
 * and 7.
 */

struct planner_row {
    int64_t time_ns;
    char device[UPLINK_DEVICE_NAME_MAX + 1];
    struct series_value values[]; /* one per column, except a clock */
};

/* The caller sets the first five members and zeroes the others. */
struct planner_capture {
    const struct uplink_schema *schema;
    struct uplink_message_options options;
    /* Receives each line or frame that is unusable; lines count from 1. */
    void (*report)(void *context, uint64_t line, const char *reason);
    /* Receives a sentence about a device, such as a change of its period. */
    void (*notice)(void *context, const char *text);
    void *context;

    struct uplink_receiver *receiver; /* for its statistics */
    uint64_t line;
    uint64_t frame_count;
    uint64_t timeless_count; /* of the frames */
    size_t row_count;
    struct qres_buffer rows;
};

/*
 * Reads a file, or "-" for standard input. Returns 0 or an error of reading;
 * free the capture in either case.
 */
int planner_capture_read(struct planner_capture *capture, const char *path,
                         struct fault *fault);
/* Rows are sorted by time, then by device. */
const struct planner_row *
planner_capture_row(const struct planner_capture *capture, size_t index);
void planner_capture_free(struct planner_capture *capture);

/* ==== Planner schema (planner_schema.c) =================================== */

/* Writes schema texts. Spec: spec/uplink.md 1.1. */

#define PLANNER_PERIOD_SIZE 32
#define PLANNER_NO_PRIOR    ((struct uplink_prior){.reach = 26, .scale = 12})

/* Writes a period in the largest unit that divides it, such as "10m". */
void planner_period_write(int64_t period_ns, char out[PLANNER_PERIOD_SIZE]);
/* Parses a schema's period, or a number of seconds. Returns 0 if invalid. */
int64_t planner_period_parse(const char *text);

/* ==== Planner sensor (planner_sensor.c) =================================== */

/*
 * A simulated sensor that samples the rows of a table. Spec: spec/uplink.md 5.
 */

struct planner_sensor {
    const struct uplink_schema *schema;
    struct planner_firmware firmware;
    struct planner_link link;
    int64_t now_ns; /* the time of the last row if the table has no times */
    /* Receives the frames that the link delivers; `tick` counts periods. */
    int (*deliver)(void *context, struct qres_cell frame, int64_t time_ns,
                   uint64_t tick);
    void *context;
};

struct planner_sensor_counts {
    uint64_t rows;
    uint64_t filled_rows; /* sent as missing values, for short gaps */
    uint64_t dropped_rows;
    uint64_t reboots; /* at long gaps, and where the time does not advance */
    uint64_t frames;
    uint64_t lost_frames;
    uint64_t bytes;
    size_t rounded_values;
    size_t missing_values; /* cells without a number */
    size_t excess_values;  /* too large for 32 bits, and sent as missing */
};

/*
 * Sends all rows of a table that has the schema's columns. Returns 0, the first
 * error of `deliver`, those of planner_rows_make(), or QRES_E_ARG if the times
 * do not suit the schema or a receiver.
 */
int planner_sensor_run(const struct planner_sensor *sensor,
                       const struct planner_table *table,
                       struct planner_sensor_counts *counts,
                       struct fault *fault);

#endif
