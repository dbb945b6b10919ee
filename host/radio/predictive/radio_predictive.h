/*
 * radio_predictive.h: turns the predictive streams of sensors into rows.
 *
 * Module: radio/predictive. It routes datagrams to devices and saves each
 * device's state.
 */
#ifndef QRES_HOST_RADIO_PREDICTIVE_H
#define QRES_HOST_RADIO_PREDICTIVE_H

#include "base_collections.h"
#include "base_os.h"
#include "radio_telemetry.h"
#include "store_row.h"

/* ==== Predictive link (predictive_link.c) ================================= */

/*
 * Turns the samples of a predictive stream into fields. Spec:
 * spec/predictive.md 2.
 */

#define PREDICTIVE_HEARTBEAT_MAX 65536 /* rows; they wait in memory */
#define PREDICTIVE_FIELD_MAX     (2 * QRES_STREAM_COLUMNS_MAX)
#define PREDICTIVE_NO_TIME       UINT32_MAX

struct predictive_link;

/* Bit i is set if field i of such a row is a value that is not exact. */
uint64_t predictive_row_approximate(const struct series_row *row);

/* ==== Predictive catalog (predictive_catalog.c) =========================== */

/*
 * The link files that a stream accepts. A frame identifies its link only by its
 * checksum.
 */

#define PREDICTIVE_LINK_COUNT_MAX 64

/* The caller zeroes it and fills in the first two. */
struct predictive_catalog {
    const char *path; /* a link file, or a directory of them */
    const char *time; /* the name of the timestamp column; or NULL */
    struct predictive_link *links[PREDICTIVE_LINK_COUNT_MAX];
    size_t count;
    size_t turn; /* of predictive_catalog_next() */
    int64_t loaded_s;
    unsigned load_count;  /* in that second */
    struct fault problem; /* of the last load, with the name of the file */
};

/*
 * Replaces the links with those in the files. Returns 0 or the first error,
 * which is also in `problem`; the other files are loaded in either case.
 */
int predictive_catalog_load(struct predictive_catalog *catalog);
/* The same, unless it has no path or was loaded so often in this second. */
void predictive_catalog_refresh(struct predictive_catalog *catalog,
                                unsigned load_count_max, int64_t now_us);
/* Returns each link in turn, or NULL if there is none. */
const struct predictive_link *
predictive_catalog_next(struct predictive_catalog *catalog);
void predictive_catalog_free(struct predictive_catalog *catalog);

/* ==== Predictive device (predictive_device.c) ============================= */

/*
 * Decodes the frames of one sensor into series rows. Spec: spec/predictive.md 3
 * and 4. A decoded row is first *held*, because a digest may still revoke it.
 * It is then *released* into the outbox, where it stays until the caller has
 * made it durable.
 */

#define PREDICTIVE_NAME_SIZE 80 /* an envelope's name, or [IPV6]:PORT */
#define PREDICTIVE_HEAD_SIZE 20 /* bytes of a held row before its samples */

/* Since the recorder started. */
struct predictive_counts {
    uint64_t exact;     /* released rows whose values are all exact */
    uint64_t confirmed; /* the other released rows */
    uint64_t lost;      /* rows that never arrived or were revoked */
    uint64_t bytes;     /* of datagrams */
};

/* The receiver of one link. Zeroed is closed. */
struct predictive_session {
    struct predictive_link *link;
    struct qres_stream_receiver receiver;
    void *memory;
};

struct predictive_clock {
    uint64_t anchor_row; /* the last row that arrived without a known delay */
    int64_t anchor_us;   /* its arrival; 0: there is none in this epoch */
    int64_t period_us;   /* estimated, and rather too long; 0: unknown */
    int64_t source_ns;   /* the timestamp column of the last released row */
    int64_t stored_ns;   /* the timestamp that this row was given */
};

/* Zeroed, with a name, is a device without a link. */
struct predictive_device {
    char name[PREDICTIVE_NAME_SIZE];
    struct net_endpoint peer;      /* the sender of the last valid frame */
    struct net_endpoint displaced; /* the previous one; size 0: none */
    struct predictive_session session;
    struct predictive_clock clock;
    struct predictive_counts counts;
    struct qres_buffer held;
    struct qres_buffer outbox; /* encoded row batches, after a u32 size */
    size_t delivered;          /* bytes of it that the caller has received */
    int64_t heard_us;          /* the last frame, even one out of order */
    int64_t contact_s;   /* set by the recorder; 0: no frame in this run */
    int64_t accepted_us; /* the last valid frame */
    int64_t digest_asked_us;
    unsigned retry_count; /* of requests since the last frame */
    /* The caller reports and clears these two. */
    uint64_t untimed_count; /* rows lost to an invalid timestamp column */
    bool has_revoked;
    bool is_out_of_step; /* the last frame was rejected */
    bool has_ended;      /* the sender announced the end of its stream */
    bool is_silent;      /* the caller maintains the last three */
    bool is_storm;
    bool is_unsaved;
};

/* No digest will follow: releases the held rows without one. */
void predictive_device_settle(struct predictive_device *device, int64_t now_us);
/* Counts the held rows as lost, and frees their memory. */
void predictive_device_discard(struct predictive_device *device);
size_t predictive_device_held_count(const struct predictive_device *device);
/* Whether no frame has arrived for two heartbeats and at least a minute. */
bool predictive_device_is_overdue(const struct predictive_device *device,
                                  int64_t now_us);

/* Passes each row of the outbox to `put` once. */
int predictive_device_deliver(struct predictive_device *device,
                              series_row_put *put, void *context,
                              struct fault *fault);
/* The first `size` bytes of the outbox were delivered and are durable. */
void predictive_device_forget(struct predictive_device *device, size_t size);

/* ==== Predictive router (predictive_router.c) ============================= */

/*
 * Assigns datagrams to devices, and answers them. Spec: spec/predictive.md 1.
 * It has no socket and no clock.
 */

#define PREDICTIVE_DEVICE_MAX    1000
#define PREDICTIVE_HELD_SIZE_MAX ((size_t)32 << 20) /* bytes, of all devices */

/* What a datagram gives reason to log. Those before NOTICE_SHARED reject it. */
enum predictive_notice {
    NOTICE_FOREIGN,
    NOTICE_WRONG_LINK,
    NOTICE_NO_KEY,
    NOTICE_INVALID,
    NOTICE_DEVICE_LIMIT,
    NOTICE_SHARED,
    NOTICE_INCOMPLETE,
    NOTICE_MEMORY_LIMIT,
    NOTICE_COUNT
};

/* The caller zeroes it, loads the catalog, and fills in the next three. */
struct predictive_router {
    struct predictive_catalog catalog;
    void (*send)(void *context, const struct net_endpoint *to,
                 struct qres_cell frame);
    /* `sender` is a device's name or an address. */
    void (*notify)(void *context, enum predictive_notice notice,
                   const char *sender);
    void *context;
    /* Whether more datagrams are waiting to be read. May be NULL. */
    bool (*has_backlog)(void *context);
    /* A device keeps its slot, unless a new one replaces it. NULL: free. */
    struct predictive_device *devices[PREDICTIVE_DEVICE_MAX];
    size_t slot_count; /* the rest is free */
    size_t held_size;  /* at least that of all held rows */
};

/*
 * Handles a datagram. Returns the device that it changed, whose outbox may have
 * new rows, or NULL.
 */
struct predictive_device *
predictive_router_put(struct predictive_router *router,
                      struct qres_cell datagram,
                      const struct net_endpoint *from, int64_t now_us);
/* Once a second: repeats the request of a device that lacks frames. */
void predictive_router_retry(const struct predictive_router *router,
                             struct predictive_device *device);
void predictive_router_free(struct predictive_router *router);

/* ==== Predictive state (predictive_state.c) =============================== */

/*
 * Saves a device, so that its stream survives a restart. Spec:
 * spec/predictive.md 5.
 */

/* Replaces the content of `image`. Returns 0 or QRES_E_MEMORY. */
int predictive_state_pack(const struct predictive_device *device,
                          struct qres_buffer *image);
/*
 * Allocates a device whose outbox is not delivered yet. If the layout differs,
 * or the image's link lacks the column `time`, the device has no session and
 * continues with the next key frame. Returns 0, QRES_E_DATA or QRES_E_MEMORY.
 */
int predictive_state_unpack(struct predictive_device **device,
                            struct qres_cell image, const char *time,
                            int64_t now_us, struct fault *fault);

#endif
