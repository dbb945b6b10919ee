/*
 * uplink_device.h: the receiver's state, shared by the files of this module.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 7.
 */
#ifndef QRES_UPLINK_DEVICE_H
#define QRES_UPLINK_DEVICE_H

#include "series_builder.h"
#include "uplink_receiver.h"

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
    UPLINK_VERIFIED = 512,   /* its boot has shown the hash of its schema */
    UPLINK_UNSTAMPED = 1024, /* its arrival is the time at which it was read */
    UPLINK_MISDATED = 2048,  /* its arrival replaces an impossible date */
    UPLINK_CLOCKED = 4096    /* its clock column gives the times of its rows */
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
    uint32_t gap;    /* rows that are missing right before it */
    uint32_t number; /* of its first row, modulo 2^number_bits */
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
    int64_t reported_period_ns; /* 0: the schema's */
    uint64_t silent_since_ms; /* not saved; see uplink_receiver_is_overdue() */
    uint8_t announced_check;  /* of a schema frame, up to the next data frame */
    bool lacks_clock; /* the newest rows have none, unlike their schema */
    bool was_reported_unverified; /* not saved, so each run reports it */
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

#endif
