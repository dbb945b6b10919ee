/*
 * uplink_receiver.h: turns uplink frames into timestamped rows.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_HOST_UPLINK_RECEIVER_H
#define QRES_HOST_UPLINK_RECEIVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store_row.h"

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

/* The reasons of frames that are discarded at a limit. */
#define UPLINK_DEVICE_LIMIT_TEXT "the limit on devices is reached"
#define UPLINK_WAITING_LIMIT_TEXT                                              \
    "too many frames are waiting for an unknown schema"

#define UPLINK_DROPPING_REMEDY                                                 \
    "sample less often, use coarser steps or a higher data rate, or raise "    \
    "QRES_UPLINK_RING"
#define UPLINK_SCHEMA_REMEDY                                                   \
    "add the exact schema text of its firmware with --schema, then reload"
#define UPLINK_SILENCE_REMEDY                                                  \
    "shorten the firmware's wait, or correct :silence in the schema"
#define UPLINK_EXCESS_TEXT                                                     \
    "the schema has more columns than the firmware allows; define "            \
    "QRES_UPLINK_COLUMNS as their number before including qres_uplink.h"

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

#define UPLINK_UNKNOWN_RUN 3 /* so many waiting frames are no strays */

/* Counts since the device was first seen. */
struct uplink_device_stats {
    struct qres_cell device; /* valid until the next call that changes state */
    uint64_t frames;         /* each piece counts as one */
    uint64_t duplicate_frames;
    uint64_t discarded_frames;
    uint64_t received_rows; /* from frames that arrived */
    uint64_t repaired_rows; /* from parity */
    uint64_t lost_rows;     /* known gaps; falls when one is filled */
    uint64_t dropped_rows;  /* by the sender; these are not lost rows */
    int64_t last_drop_ns;   /* arrival of the latest report of further ones */
    int64_t last_slow_ns;   /* this boot last contradicted `:silence`; or 0 */
    uint64_t boots;
    size_t piece_count;    /* of incomplete frames, among the latest pieces */
    size_t waiting_frames; /* for their schema */
    size_t held_frames;    /* for a frame that confirms position or time */
    uint8_t waiting_check; /* the check byte of the latest waiting frame */
    uint8_t unknown_run;   /* of those, after its last rows; at most 3 */
    int64_t last_frame_ns;
    uint64_t doubtful_rows;
    struct uplink_doubt last_doubt;
    int64_t period_ns; /* as measured; 0 before the first row */
    uint64_t period_changes;
    bool is_unverified; /* only a check byte tells its newest rows' schema */
    bool has_excess_columns; /* its firmware cannot send its schema */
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

/* With either flag, a longer silence is an outage, whatever the cadence is. */
struct uplink_quiet {
    uint32_t seconds; /* for which a working device may be silent; 0: unknown */
    bool has_bounds;  /* it sends changes at once */
    bool is_stated;   /* its schema has `:silence` */
};

struct uplink_quiet
uplink_receiver_quiet(const struct uplink_receiver *receiver, size_t index);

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

#endif
