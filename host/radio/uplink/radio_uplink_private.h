/*
 * radio_uplink_private.h: declarations that only this module uses.
 *
 * Module: radio/uplink.
 */
#ifndef QRES_HOST_RADIO_UPLINK_PRIVATE_H
#define QRES_HOST_RADIO_UPLINK_PRIVATE_H

#include "planner.h"

/* ==== Uplink schema (uplink_schema.c) ===================================== */

/* The first byte of the frames of the schema with this hash. */
static inline uint8_t uplink_check_byte(uint32_t hash) {
    return hash >> 24 != 0 ? (uint8_t)(hash >> 24) : 1;
}

/* A value in its real unit: a float if the column has a divisor. */
struct series_value uplink_column_value(const struct uplink_column *column,
                                        int32_t value);

/* ==== Uplink decoder (uplink_decoder.c) =================================== */

struct uplink_rows {
    uint32_t number;      /* of the first row since boot, or its low bits */
    unsigned number_bits; /* 8 to 15, or 32 if the frame is marked */
    uint32_t age;         /* of the last row when it was sent, in periods */
    size_t count;
    /* Oldest row first; a row has the schema's number of columns. */
    int32_t values[UPLINK_ROW_COUNT_MAX * UPLINK_COLUMN_COUNT_MAX];
};

/* The number after which the sequence of a schema with parity wraps. */
unsigned uplink_sequence_count(const struct uplink_schema *schema);

/* Whether a frame of this schema contains parity instead of rows. */
bool uplink_is_parity(const struct uplink_schema *schema,
                      struct qres_cell frame);

/* Whether it is a schema frame, which contains only the hash of a schema. */
bool uplink_is_schema_frame(struct qres_cell frame, uint32_t *hash);

/*
 * Returns 0, QRES_E_DATA if no sender produces this data frame for the schema,
 * or QRES_E_CHECKSUM if it is well formed but has a wrong checksum.
 */
int uplink_decode(const struct uplink_schema *schema, struct qres_cell frame,
                  struct uplink_rows *rows);

/* ==== Uplink device (uplink_device.c) ===================================== */

/*
 * The receiver's state, shared by the files of this module. Spec:
 * spec/uplink.md 7.
 */

/* Arrival times are in the years 1970 to 2191, so differences cannot wrap. */
#define UPLINK_TIME_MAX_NS INT64_C(7000000000000000000)
#define UPLINK_CHECK_COUNT 256

/* The values are part of the saved state. */
enum uplink_flag {
    UPLINK_MARKED = 1,   /* it has a checksum */
    UPLINK_PAIRED = 2,   /* another held frame confirms it */
    UPLINK_ECHO = 4,     /* an earlier frame had the same bytes */
    UPLINK_RELEASED = 8, /* it waited for its schema */
    UPLINK_REPAIRED = 16,
    UPLINK_DELAYED = 32,     /* its arrival does not tell when it was sent */
    UPLINK_STORED = 64,      /* its rows were passed on */
    UPLINK_TRIMMED = 128,    /* earlier frames of its boot were forgotten */
    UPLINK_SPENT = 256,      /* parity that covers no missing frame */
    UPLINK_BOUNDED = 256,    /* data of a boot that sends when values change */
    UPLINK_VERIFIED = 512,   /* its boot has shown the hash of its schema */
    UPLINK_UNSTAMPED = 1024, /* its arrival is the time at which it was read */
    UPLINK_MISDATED = 2048,  /* its arrival replaces an impossible date */
    UPLINK_CLOCKED = 4096,   /* its clock column gives the times of its rows */
    UPLINK_COUNTED = 8192,   /* its `dropped` is exact, not a lower bound */
    UPLINK_JOINED = 16384    /* from pieces */
};

/* When the rows of a boot were sampled. */
struct uplink_timeline {
    int64_t row;
    int64_t time_ns;     /* of that row */
    int64_t period_ns;   /* 0: there is no timeline */
    uint32_t wander_ppm; /* recent change of the period per frame */
};

/* The latest time at which a timeline followed a pause or a clock. */
struct uplink_jump {
    int64_t shift_ns;      /* 0: there is none that could still be undone */
    int64_t time_ns;       /* of the last row that was doubtful because of it */
    uint64_t certain_rows; /* of the device at that time */
};

/* A frame, and what is known of it so far. */
struct uplink_entry {
    int64_t arrival_ns;
    int64_t order;    /* of arrival from its device; breaks ties in time */
    int64_t row;      /* of its first row, from an arbitrary origin per boot */
    int64_t slot;     /* its sequence number without wrapping; positive */
    int64_t first_ns; /* timestamps of its first and last rows */
    int64_t last_ns;
    int64_t uncertainty_ns;          /* of those */
    struct uplink_timeline timeline; /* of its boot, once it is stored */
    uint32_t boot;
    uint32_t gap;     /* rows that are missing right before it */
    uint32_t number;  /* of its first row, modulo 2^number_bits */
    uint32_t dropped; /* earlier rows of its boot that the sender dropped */
    uint16_t age;
    uint16_t flags;
    uint8_t number_bits;
    uint8_t count; /* of rows */
    uint8_t size;
    uint8_t bytes[]; /* the first is 0 if its schema has been removed */
};

/* Owns its entries. Zeroed is empty. */
ARRAY_STRUCT(uplink_list, struct uplink_entry *);

/* The values are part of the saved state. */
enum uplink_list_kind {
    UPLINK_PLACED,  /* data frames, by boot and row */
    UPLINK_HELD,    /* data frames without a position yet */
    UPLINK_LOOSE,   /* parity frames without a boot yet */
    UPLINK_SUMS,    /* parity frames with a boot and a slot */
    UPLINK_WAITING, /* frames without a schema */
    UPLINK_PIECES,  /* of incomplete messages, by position */
    UPLINK_LIST_COUNT
};

struct uplink_device {
    uint8_t name[UPLINK_DEVICE_NAME_MAX];
    struct uplink_list lists[UPLINK_LIST_COUNT];
    struct uplink_device_stats stats; /* `lost_rows`: of forgotten frames */
    int64_t order;                    /* of the latest valid frame */
    int64_t latest_ns;                /* the highest timestamp of a row */
    struct uplink_identity identity;
    struct uplink_jump jump;
    int64_t piece_position;     /* of the latest piece */
    uint64_t excused_rows;      /* of its gaps, that the sender dropped */
    int64_t reported_period_ns; /* 0: the schema's */
    uint64_t silent_since_ms; /* not saved; see uplink_receiver_is_overdue() */
    uint8_t announced_check;  /* of a schema frame, up to the next data frame */
    bool lacks_clock; /* the newest rows have none, unlike their schema */
    bool was_reported_unverified; /* not saved, so each run reports it */
    bool was_reported_dropping;   /* likewise */
    bool has_legacy_frames;       /* since the last flush */
    uint8_t doubts;               /* frames to be placed under stricter rules */
    uint8_t wrong_check;          /* of a frame with a wrong checksum; or 0 */
    bool has_forgotten;           /* frames have left UPLINK_PLACED */
    bool has_new_rows;            /* since the last flush */
    bool needs_repair;
};

struct uplink_receiver {
    struct uplink_receiver_config config;
    struct uplink_schema *schemas[UPLINK_CHECK_COUNT]; /* by check byte */
    size_t device_max;
    ARRAY(struct uplink_device *) devices; /* sorted by name */
    size_t waiting_count;
    struct series_builder builder; /* scratch memory */
    struct uplink_rows rows;       /* scratch memory */
    struct fault row_fault;        /* the first since the last flush */
};

static inline bool uplink_has(const struct uplink_entry *entry,
                              unsigned flags) {
    return (entry->flags & flags) != 0;
}

/* Whether its arrival time tells when it was sent. */
static inline bool uplink_is_timed(const struct uplink_entry *entry) {
    return !uplink_has(entry, UPLINK_REPAIRED | UPLINK_DELAYED);
}

/* The position after its last row. */
static inline int64_t uplink_end_row(const struct uplink_entry *entry) {
    return entry->row + entry->count;
}

static inline struct qres_cell uplink_bytes(const struct uplink_entry *entry) {
    return (struct qres_cell){entry->bytes, entry->size};
}

static inline bool uplink_arrived_before(const struct uplink_entry *a,
                                         const struct uplink_entry *b) {
    return a->arrival_ns != b->arrival_ns ? a->arrival_ns < b->arrival_ns
                                          : a->order < b->order;
}

/* Returns NULL if memory is exhausted. */
struct uplink_entry *uplink_entry_create(struct qres_cell bytes,
                                         int64_t arrival_ns);
/* Decodes it into `rows` and notes their numbers; errors of uplink_decode(). */
int uplink_entry_decode(struct uplink_entry *entry,
                        const struct uplink_schema *schema,
                        struct uplink_rows *rows);

/* Returns 0, or QRES_E_MEMORY after freeing the entry. */
int uplink_list_insert(struct uplink_list *list, size_t index,
                       struct uplink_entry *entry);
int uplink_list_append(struct uplink_list *list, struct uplink_entry *entry);
/* Removes an entry and passes it to the caller. */
struct uplink_entry *uplink_list_take(struct uplink_list *list, size_t index);
/* Removes and frees `count` entries. */
void uplink_list_delete(struct uplink_list *list, size_t index, size_t count);
/* The last entry with the same bytes, or NULL. */
const struct uplink_entry *uplink_list_twin(const struct uplink_list *list,
                                            const struct uplink_entry *entry);

/* Adds a device at this index. Returns NULL if memory is exhausted. */
struct uplink_device *uplink_device_create(struct uplink_receiver *receiver,
                                           size_t index, struct qres_cell name);
void uplink_device_delete(struct uplink_receiver *receiver, size_t index);
/* The rows in the gaps before its stored frames, less dropped ones. */
uint64_t uplink_device_lost_rows(const struct uplink_device *device);
/* Reports an entry that is given up, and frees it. */
void uplink_device_discard(const struct uplink_receiver *receiver,
                           struct uplink_device *device,
                           struct uplink_entry *entry, const char *reason);

/* ---- stages; each returns 0 or QRES_E_MEMORY ---------------------------- */

/* Takes a decoded data frame, and places it and held frames if it can. */
int uplink_place(const struct uplink_receiver *receiver,
                 struct uplink_device *device, struct uplink_entry *entry);
/*
 * Places the held frames that it can, and gives up the oldest of the rest.
 * `is_final`: no further frames are expected.
 */
int uplink_place_held(const struct uplink_receiver *receiver,
                      struct uplink_device *device, bool is_final);
/* Assigns the loose parity frames to boots, as far as that is certain. */
int uplink_assign_parity(const struct uplink_receiver *receiver,
                         struct uplink_device *device);
/* Rebuilds the data frames that the parity determines. */
int uplink_repair(struct uplink_receiver *receiver,
                  struct uplink_device *device);

/* Which frames may go on waiting for evidence of their times. */
enum uplink_urgency {
    UPLINK_ON_EVIDENCE, /* all */
    UPLINK_AT_FLUSH,    /* not a burst without times */
    UPLINK_AT_END,      /* nor a boot without a timeline */
    UPLINK_AT_ONCE      /* none */
};

/* Passes on the rows of the placed frames whose times are decided. */
void uplink_store(struct uplink_receiver *receiver,
                  struct uplink_device *device, enum uplink_urgency urgency);
/* Forgets the oldest stored frames. */
void uplink_forget(const struct uplink_receiver *receiver,
                   struct uplink_device *device);

/* ==== Uplink pieces (uplink_pieces.c) ===================================== */

/* Joins the pieces of a split frame. Spec: spec/uplink.md 2.2. */

bool uplink_is_piece(struct qres_cell packet);
/* The check byte of the frame that a packet begins as a first piece; or 0. */
uint8_t uplink_piece_check(struct qres_cell packet);
/*
 * Takes a piece. Sets `frame` to the one that it completes, which the caller
 * owns, or to NULL. Returns 0 or QRES_E_MEMORY.
 */
int uplink_join_piece(struct uplink_device *device, struct uplink_entry *piece,
                      struct uplink_entry **frame);

/* ==== Uplink boot (uplink_boot.c) ========================================= */

/*
 * The placed frames of one boot, and where another would fit. Spec:
 * spec/uplink.md 7.1. Durations are doubles in nanoseconds, because a row count
 * times a period can exceed 64 bits.
 */

#define UPLINK_CLOCK_ERROR 0.12 /* of a device's sampling period */
#define UPLINK_JITTER_NS   2e9  /* of arrival times */

/* A view of a list, valid until the list changes. */
struct uplink_boot {
    struct uplink_entry *const *entries; /* [count], at least one */
    size_t count;
    size_t begin;                       /* the index of the first in the list */
    const struct uplink_schema *schema; /* NULL if it has been removed */
    double period_ns;                   /* as measured */
};

/* A free position in a boot. */
struct uplink_fit {
    int64_t row;
    int64_t slot;
    size_t index;     /* of the entry that would follow it in the boot */
    int64_t distance; /* rows to the nearer neighbour, less dropped ones */
    const struct uplink_entry *reference; /* from which `row` was derived */
};

/* The boot of the entry at `index` of a device's placed frames. */
struct uplink_boot uplink_boot_at(const struct uplink_receiver *receiver,
                                  const struct uplink_list *placed,
                                  size_t index);

static inline const struct uplink_entry *
uplink_boot_tail(const struct uplink_boot *boot) {
    return boot->entries[boot->count - 1];
}

/* The position of the newest row of the sender when it sent this frame. */
static inline int64_t uplink_sent_row(const struct uplink_entry *entry) {
    return uplink_end_row(entry) - 1 + entry->age;
}

/* By how much the time between two rows may differ from the prediction. */
double uplink_boot_tolerance(const struct uplink_boot *boot, double rows);
/* Whether `later` arrived so soon that the interval says nothing. */
bool uplink_is_burst(const struct uplink_schema *schema,
                     const struct uplink_entry *earlier,
                     const struct uplink_entry *later);
/* Whether both are lines of a file without times, read in one go. */
bool uplink_is_read_at_once(const struct uplink_schema *schema,
                            const struct uplink_entry *earlier,
                            const struct uplink_entry *later);
/* The slot of the boot's first frame, or 0 if that was too long ago. */
int64_t uplink_boot_origin(const struct uplink_boot *boot);
/* The number of data frames before a slot. */
int64_t uplink_data_index(const struct uplink_schema *schema, int64_t slot);
/* The number that is congruent to `residue` and nearest to `target`. */
int64_t uplink_unwrap(int64_t residue, int64_t modulus, int64_t target);
/* The modulus to which the row numbers of two frames can be compared. */
int64_t uplink_row_modulus(const struct uplink_entry *a,
                           const struct uplink_entry *b);

/*
 * Unwraps the entry's row number, relative to `reference`, to the position
 * nearest to `target`. Returns false if that overlaps another frame or
 * contradicts the sequence numbers.
 */
bool uplink_boot_fit(const struct uplink_boot *boot,
                     const struct uplink_entry *entry,
                     const struct uplink_entry *reference, int64_t target,
                     struct uplink_fit *fit);

/* Both take the entry, and return 0 or QRES_E_MEMORY. */
int uplink_boot_insert(struct uplink_device *device,
                       const struct uplink_boot *boot,
                       const struct uplink_fit *fit,
                       struct uplink_entry *entry);
/* Begins a boot at `index` of the placed frames. */
int uplink_boot_open(struct uplink_device *device,
                     const struct uplink_schema *schema, size_t index,
                     struct uplink_entry *entry);

/* ==== Uplink silence (uplink_silence.c) =================================== */

/* Recognises a sender with bounds. Spec: spec/uplink.md 7.8. */

/* Whether `entry`, which is about to join the boot, is UPLINK_BOUNDED. */
bool uplink_shows_bounds(const struct uplink_boot *boot,
                         const struct uplink_entry *entry);
/* The periods between frames, if they exceed the stated silence; or 0. */
int64_t uplink_exceeded_silence(const struct uplink_boot *boot);

/* ==== Uplink arrival (uplink_arrival.c) =================================== */

/*
 * Compares the row numbers of frames with their arrival. Spec: spec/uplink.md
 * 7.1.
 */

#define UPLINK_DELAY_FRAMES_MAX 16 /* by which a link may reorder a frame */
#define UPLINK_GAP_FRAMES_MAX   4  /* between two frames that are near */

/* How two frames without a position confirm each other. */
enum uplink_relation { UPLINK_UNRELATED, UPLINK_ADJACENT, UPLINK_ON_TIME };

/* Whether no row was sent before it, as far as its row number tells. */
static inline bool uplink_is_first_frame(const struct uplink_entry *entry) {
    return entry->number == entry->dropped;
}

/* Whether it is certain to be a frame of its schema. */
static inline bool uplink_is_confirmed(const struct uplink_entry *entry) {
    return uplink_has(entry, UPLINK_PAIRED) ||
           ((uplink_has(entry, UPLINK_MARKED) ||
             (uplink_has(entry, UPLINK_VERIFIED) &&
              uplink_is_first_frame(entry))) &&
            !uplink_has(entry, UPLINK_ECHO));
}

/* Whether a sender with bounds can have left the gap in a few frames. */
static inline bool uplink_is_bounded_gap(const struct uplink_fit *fit) {
    return uplink_has(fit->reference, UPLINK_BOUNDED) &&
           fit->distance <=
               (int64_t)UPLINK_GAP_FRAMES_MAX * UPLINK_ROW_COUNT_MAX;
}

/* Finds the position that agrees with its arrival time, if that is evidence. */
bool uplink_fit_on_time(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit);

/* The latest time at which the boot of a frame can have begun. */
double uplink_latest_start_ns(const struct uplink_entry *entry,
                              double period_ns);

/* The first or last frame with a meaningful arrival time, if there is one. */
const struct uplink_entry *uplink_timed_edge(const struct uplink_boot *boot,
                                             bool is_last);

/* When a boot's last frame was sent, allowing for delay of the last frames. */
double uplink_sent_tail_ns(const struct uplink_boot *boot);

/* False for a file or backlog, whose arrival times mean nothing. */
bool uplink_has_times(const struct uplink_schema *schema,
                      const struct uplink_list *placed, size_t end);

/* Later than its position predicts, but by no more than a link reorders. */
bool uplink_fit_delayed(const struct uplink_boot *boot,
                        const struct uplink_entry *entry,
                        struct uplink_fit *fit);

/* Whether both begin a boot, with time for all rows of the later one. */
bool uplink_is_next_wake(const struct uplink_schema *schema,
                         const struct uplink_entry *earlier,
                         const struct uplink_entry *later);

/* Uses the `slot` of `first` as scratch memory. */
enum uplink_relation uplink_relate(const struct uplink_schema *schema,
                                   double period_ns, struct uplink_entry *first,
                                   const struct uplink_entry *second,
                                   bool has_doubts);

/* The rows between two frames by their numbers; negative if none can be. */
int64_t uplink_gap_between(const struct uplink_entry *earlier,
                           const struct uplink_entry *later);

/* ==== Uplink timeline (uplink_timeline.c) ================================= */

/* Decides when the rows of a boot were sampled. Spec: spec/uplink.md 7.4. */

#define UPLINK_CRYSTAL_ERROR 1e-4
#define UPLINK_WANDER_MAX    0.06
#define UPLINK_PERIOD_CHANGE 0.05 /* the least that is reported */
#define UPLINK_BACKLOG_SPEED 16   /* the least, in multiples of real time */

/* The time of any row, from one row and a constant period. */
struct uplink_line {
    int64_t row;
    int64_t time_ns;
    double period_ns;
};

/* The end of a boot: the frames after its last stored one. */
struct uplink_pending {
    const struct uplink_boot *boot;
    size_t first; /* in the boot; 0 if the boot has no timeline yet */
    /* The boot's, or else the best guess of its period and wander. */
    struct uplink_timeline timeline;
};

/* The frames from `first` up to `end` get their times from this timeline. */
struct uplink_decision {
    size_t end;
    struct uplink_timeline timeline;
    double uncertainty_ns; /* because arrivals contradict each other */
    double drift_ns;       /* the error that the measured wander can cause */
};

static inline struct uplink_line
uplink_line_of(const struct uplink_timeline *timeline) {
    return (struct uplink_line){timeline->row, timeline->time_ns,
                                (double)timeline->period_ns};
}

/* Saturates at the years 1970 and 2191. */
int64_t uplink_line_time(struct uplink_line line, int64_t row);
/* By how much `time_ns` is later than the time of that row. */
double uplink_line_lateness(struct uplink_line line, int64_t row,
                            int64_t time_ns);

/* The delay of a prompt frame. A row that may be further off is doubtful. */
static inline double uplink_usual_error_ns(double period_ns) {
    return period_ns + UPLINK_JITTER_NS;
}

/* Returns false if the frames must wait for later ones. */
bool uplink_timeline_decide(const struct uplink_pending *pending,
                            struct uplink_decision *decision);

/*
 * Decides for all frames, because no more evidence can be expected. The last
 * row was not sampled much later than `limit_ns`.
 */
struct uplink_decision
uplink_timeline_settle(const struct uplink_pending *pending, int64_t limit_ns);

/* ==== Uplink doubt (uplink_doubt.c) ======================================= */

/*
 * Bounds the error of timestamps, and reports doubtful rows. Spec:
 * spec/uplink.md 7.4.
 */

/* The doubtful rows of a device that are not reported yet. */
struct uplink_doubts {
    const struct uplink_receiver *receiver;
    struct uplink_device *device;
    struct uplink_doubt range;
};

/*
 * The error that a decision leaves possible for the frame at `index` of the
 * boot, if its last row gets the time `last_ns`.
 */
double uplink_doubt_bound(const struct uplink_pending *pending,
                          const struct uplink_decision *decision, size_t index,
                          int64_t last_ns);

/*
 * Notes the uncertainty of a placed frame that has just been stored, and raises
 * that of the earlier frames that it calls into question.
 */
void uplink_doubt_note(struct uplink_doubts *doubts, size_t index,
                       double uncertainty_ns);

/* After the frames of a decision are stored. */
void uplink_doubt_note_jump(struct uplink_doubts *doubts,
                            const struct uplink_pending *pending,
                            const struct uplink_decision *decision);

void uplink_doubt_report(struct uplink_doubts *doubts);
/*
 * Whether a wrong arrival time may have put `entry` in the wrong boot: it is
 * doubtful, and was received after a frame of another boot at `begin` or later.
 */
bool uplink_doubt_is_stray(const struct uplink_list *placed, size_t begin,
                           const struct uplink_entry *entry);

/* ==== Uplink event (uplink_event.c) ======================================= */

/* The JSON events of LoRaWAN network servers. Spec: spec/uplink.md 6. */

/*
 * Fills in the device, the bytes and, if the event has one, the time. Returns
 * 0, UPLINK_IGNORED or QRES_E_DATA.
 */
int uplink_event_parse(struct qres_cell json, unsigned port,
                       struct uplink_message *message, struct fault *fault);

/* ==== Uplink field (uplink_field.c) ======================================= */

/*
 * The fields that events and envelopes have in common. Spec: spec/uplink.md 6.
 */

#define UPLINK_CRC_SIZE 2
#define UPLINK_TIME_EXPECTED                                                   \
    "RFC 3339 from 1970 to 2261, such as 2026-03-01T12:00:00Z"

/* The checksum of an envelope. */
uint16_t uplink_field_crc(const struct uplink_frame *frame);

/* Parses an RFC 3339 time from 1970 to 2261. */
bool uplink_field_time(struct qres_cell text, int64_t *time_ns);

/* Copies the name into the message. Returns 0 or QRES_E_DATA. */
int uplink_field_set_device(struct uplink_message *message,
                            struct qres_cell name, struct fault *fault);

/* Reports an invalid field with the start of its value. Returns QRES_E_DATA. */
int uplink_field_refuse(struct fault *fault, const char *field,
                        struct qres_cell value, const char *expected);

/* ==== Uplink formatter (uplink_formatter.c) =============================== */

#define UPLINK_FORMATTER_MAX 40960 /* bytes that The Things Stack accepts */

/* ==== Uplink hash ========================================================= */

/* The hash of schemas and frames. Spec: spec/uplink.md 1.2. */

/* Continues from `hash`. Only the high bits of the result are well mixed. */
static inline uint32_t uplink_hash(uint32_t hash, const uint8_t *bytes,
                                   size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = ((hash ^ (hash >> 15)) + bytes[i] + 1) * UINT32_C(0x9e3779b1);
    }
    return hash;
}

/* ==== Uplink notice (uplink_notice.c) ===================================== */

/*
 * The receiver's reports about a device. Spec: spec/uplink.md 7. Each function
 * passes one sentence to the `notice` callback, if there is one.
 */

void uplink_notice_doubt(const struct uplink_receiver *receiver,
                         const struct uplink_device *device,
                         const struct uplink_doubt *doubt);
/* The new period is in the device's statistics. */
void uplink_notice_period(const struct uplink_receiver *receiver,
                          const struct uplink_device *device,
                          const struct uplink_schema *schema, double before_ns);
void uplink_notice_unverified(const struct uplink_receiver *receiver,
                              const struct uplink_device *device,
                              const struct uplink_schema *schema);
void uplink_notice_silence(const struct uplink_receiver *receiver,
                           const struct uplink_device *device,
                           const struct uplink_boot *boot);
void uplink_notice_unset_clock(const struct uplink_receiver *receiver,
                               const struct uplink_device *device);
void uplink_notice_dropping(const struct uplink_receiver *receiver,
                            const struct uplink_device *device);
void uplink_notice_excess_columns(const struct uplink_receiver *receiver,
                                  const struct uplink_device *device);
/* `device` came with the name of `first`, but is another one. */
void uplink_notice_namesake(const struct uplink_receiver *receiver,
                            const struct uplink_device *device,
                            const struct uplink_device *first);

/* ==== Uplink row times (uplink_row_times.c) =============================== */

/* The timestamps of the rows of one frame. Spec: spec/uplink.md 7.4 and 7.5. */

struct uplink_row_times {
    double uncertainty_ns;
    int64_t times_ns[UPLINK_ROW_COUNT_MAX]; /* [the frame's count] */
};

/*
 * Times the rows between two lines: `before` goes through an earlier row, or
 * is NULL, and `after` normally goes through a later one.
 */
void uplink_row_times_between(const struct uplink_entry *frame,
                              const struct uplink_line *before,
                              struct uplink_line after,
                              struct uplink_row_times *out);

/* Times the rows by their clock column; false if it has no plausible value. */
bool uplink_row_times_from_clock(const struct uplink_entry *frame,
                                 const struct uplink_schema *schema,
                                 const struct uplink_rows *rows,
                                 struct uplink_row_times *out);

/*
 * Makes the times of the placed frame at `index` distinct from those of the
 * stored rows, and rounds them. Returns false if no time is left for the rows.
 */
bool uplink_row_times_fit(const struct uplink_device *device, size_t index,
                          double period_ns, struct uplink_row_times *times);

/* ==== Planner sender (planner_sender.c) =================================== */

struct planner_sender;

/* Returns NULL without memory. `schema` must outlive the sender. */
struct planner_sender *
planner_sender_create(const struct uplink_schema *schema,
                      const struct planner_firmware *firmware);
void planner_sender_destroy(struct planner_sender *sender);
/* Forgets the unsent rows and the parity, as a reset of the device does. */
void planner_sender_reboot(struct planner_sender *sender);

/* As in qres_uplink.h. Poll after each row until the result is 0. */
void planner_sender_add(struct planner_sender *sender, const int32_t *row);
void planner_sender_hurry(struct planner_sender *sender);
size_t planner_sender_poll(struct planner_sender *sender,
                           uint8_t frame[UPLINK_FRAME_MAX]);

/* Rows that were dropped, over all boots. */
uint64_t planner_sender_dropped(const struct planner_sender *sender);
/* Those of them that a full ring dropped, because the radio was busy. */
uint64_t planner_sender_overflow(const struct planner_sender *sender);
/* The smallest QRES_UPLINK_RING that would never have been full. */
unsigned planner_sender_ring_needed(const struct planner_sender *sender);

/* The state after a poll, in the current boot. */
struct planner_progress {
    uint32_t end_row;    /* the rows before it were sent or dropped */
    bool has_pieces;     /* of the last frame that are still to be sent */
    bool has_open_group; /* data frames whose parity frame is still to come */
};

struct planner_progress
planner_sender_progress(const struct planner_sender *sender);

/*
 * The encoder's bits for a column that begins a frame with `value`, relative to
 * its centre, and repeats it: bits[i] for i + 1 rows, up to `count`.
 */
void planner_column_bits(const struct uplink_prior *prior, int32_t value,
                         size_t count, double *bits);
/* The same for an age, or the high part of a row number. */
double planner_number_bits(uint32_t number);

/* ==== Planner limits (planner_limits.c) =================================== */

/* The payload size at the slowest data rate. */
unsigned planner_least_payload(const struct planner_firmware *firmware);
/* The time from the start of a packet until the radio is free again. */
double planner_pause_ms(unsigned rates, double airtime_ms);
/* Whether some values need packets faster than the radio can send them. */
bool planner_can_overflow(const struct uplink_schema *schema,
                          const struct planner_firmware *firmware);
bool planner_fits_any_row(const struct uplink_schema *schema, unsigned payload);
/* `sample` has an element per column. */
void planner_fit_find(const struct uplink_schema *schema,
                      const struct planner_rounding *sample, unsigned payload,
                      struct planner_fit *fit);

/* ==== Planner table (planner_table.c) ===================================== */

/* Whether the `size` bytes of `word` are the column's title or name. */
bool planner_column_is(const struct planner_column *column, const char *word,
                       size_t size);

/* ==== Planner step (planner_step.c) ======================================= */

/* The integers that a sensor passes to qres_uplink_add(). */
struct planner_rows {
    int32_t *values; /* [count][width]; may be UPLINK_MISSING */
    size_t count;
    size_t width;
};

/*
 * Sets the multiplier and divisor to the largest step that keeps the values
 * exact, apart from a few with many more digits than the rest. If they have too
 * many digits for 32 bits, it is the finest power of ten that fits.
 */
void planner_step_choose(const double *values, size_t count,
                         struct uplink_column *column);

/*
 * Applies "0.1" to all columns, or "temp=0.1,hum=0.5" to those named. The
 * schema has the table's columns. Returns 0 or QRES_E_ARG.
 */
int planner_steps_parse(const char *text, const struct planner_table *table,
                        struct uplink_schema *schema, struct fault *fault);

/*
 * Rounds the table to the steps of its schema, with one `rounding` per column.
 * A few integers that exceed 32 bits become missing values. Returns 0,
 * QRES_E_MEMORY, or QRES_E_RANGE if more do. Free `rows->values` in either
 * case.
 */
int planner_rows_make(const struct planner_table *table,
                      const struct uplink_schema *schema,
                      struct planner_rows *rows,
                      struct planner_rounding *roundings, struct fault *fault);

/* ==== Planner radio (planner_replay.c) ==================================== */

/* The time on air of an uplink at 125 kHz, with the overhead of LoRaWAN. */
double planner_airtime_ms(size_t payload_size, unsigned spreading_factor);

/* The size of a row as a struct of the narrowest integers, or in CayenneLPP. */
size_t planner_struct_size(const struct planner_rounding *columns,
                           size_t count);
size_t planner_cayenne_size(const struct planner_rounding *columns,
                            size_t count);

/*
 * Rows of a fixed size, as many per frame as the firmware's payload and wait
 * allow. Several rows need a header byte. `delivery` receives the delays.
 */
void planner_fixed_rows(size_t row_size,
                        const struct planner_firmware *firmware,
                        unsigned spreading_factor, struct planner_cost *cost,
                        struct planner_delivery *delivery);

/* ==== Planner replay (planner_replay.c) =================================== */

/*
 * Sends rows through the real sender, link and receiver. Spec: spec/uplink.md 5
 * and 7.
 *
 * A real sensor does not stop, so the rows continue backwards and forwards
 * until parity covers the last of them. That continuation is not counted.
 */

struct planner_replay {
    const struct uplink_schema *schema;
    const struct planner_rows *rows;
    ARRAY(struct recorded_frame) frames;
    size_t frame_count; /* that are counted */
    size_t row_count;   /* that are counted */
    size_t sent_count;  /* of these; the sender dropped the others */
    size_t split_count; /* of the sent ones, in pieces */
    unsigned ring_needed;
    size_t longest_silence; /* between counted frames, in periods */
};

/*
 * Records the frames of the sender. `schema` and `rows` must outlive the
 * replay. Returns 0 or QRES_E_MEMORY; free the replay in either case.
 */
int planner_replay_record(struct planner_replay *replay,
                          const struct uplink_schema *schema,
                          const struct planner_rows *rows,
                          const struct planner_firmware *firmware);
void planner_replay_free(struct planner_replay *replay);

struct planner_cost planner_replay_cost(const struct planner_replay *replay,
                                        unsigned spreading_factor);
/* The share of the busiest hour for which the sender is on the air. */
double planner_replay_peak_duty(const struct planner_replay *replay,
                                unsigned spreading_factor);

/* Sends the rows at `firmware->busy_factor`. Returns 0 or QRES_E_MEMORY. */
int planner_replay_load(const struct uplink_schema *schema,
                        const struct planner_rows *rows,
                        const struct planner_firmware *firmware,
                        struct planner_load *load);

/* Totals over any number of trials; zeroed at first. */
struct planner_tally {
    uint64_t rows;
    uint64_t delivered_rows;
    uint64_t wrong_rows; /* with other values or another time, or repeated */
    uint64_t delay_sum;  /* in periods */
    uint64_t delay_max;
};

/* Adds one trial with a new receiver. Returns 0 or an error of the receiver. */
int planner_replay_deliver(const struct planner_replay *replay,
                           struct planner_link *link,
                           struct planner_tally *tally, struct fault *fault);

/* ==== Planner estimate (planner_estimate.c) =============================== */

/*
 * A first prior of a column, from robust statistics. Spec: spec/uplink.md 3.3.
 */

#define PLANNER_WEIGHT_MAX 1000000

struct planner_estimate {
    struct uplink_prior prior;
    int32_t drift; /* how far later values may move from those in the sample */
};

/*
 * Sets `estimates[column]`, once those of the earlier columns are set. Returns
 * 0 or QRES_E_MEMORY.
 */
int planner_estimate_column(const struct planner_rows *rows, size_t column,
                            struct planner_estimate *estimates);

/* ==== Planner prior (planner_prior.c) ===================================== */

/*
 * Fits the priors of a schema to sample rows. Spec: spec/uplink.md 1.1 and 3.3.
 */

/*
 * Sets the prior of each column and the text of the schema, for frames that
 * this firmware fills. Returns 0, QRES_E_MEMORY, or QRES_E_ARG if the text gets
 * too long.
 */
int planner_prior_fit(struct uplink_schema *schema,
                      const struct planner_rows *rows,
                      const struct planner_firmware *firmware,
                      struct fault *fault);

/* ==== Planner schema (planner_schema.c) =================================== */

/* Turns a title such as "T (degC)" into a valid name, "T_degC". */
void planner_schema_name(const char *title, char name[UPLINK_NAME_MAX + 1]);

/*
 * Sets the text, hash and check byte from the other members. Returns 0, or
 * QRES_E_ARG if they are not a valid schema.
 */
int planner_schema_write(struct uplink_schema *schema, struct fault *fault);

/* ==== Planner sensor (planner_sensor.c) =================================== */

#define PLANNER_GAP_MAX 32 /* periods without a row that are sent as missing */

#endif
