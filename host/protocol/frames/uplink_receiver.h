/*
 * uplink_receiver.h: turns the frames of many devices into timestamped rows.
 *
 * Module: protocol/frames. Spec: spec/uplink.md 7.
 *
 * The receiver has no clock and does no I/O. The same calls in the same order
 * produce the same rows, also after uplink_receiver_save() and _load(), so a
 * journal of the calls can be replayed after a crash.
 */
#ifndef QRES_UPLINK_RECEIVER_H
#define QRES_UPLINK_RECEIVER_H

#include "uplink_decoder.h"

#define UPLINK_DEVICE_NAME_MAX     64    /* bytes */
#define UPLINK_DEVICE_COUNT        1000  /* the default limit */
#define UPLINK_WAITING_MAX         2048  /* frames of a device */
#define UPLINK_WAITING_TOTAL_MAX   16384 /* frames of all devices */
#define UPLINK_UNFLUSHED_FRAME_MAX 4096  /* flush after at most this many */

/* A view of a frame without its envelope. */
struct uplink_frame {
    struct qres_cell device; /* 1 to UPLINK_DEVICE_NAME_MAX bytes, no NUL */
    struct qres_cell bytes;  /* 1 to UPLINK_FRAME_MAX */
    int64_t time_ns;         /* of arrival, since 1970 UTC */
};

struct uplink_receiver_config {
    /* Receives each row once, with the tag `device` and its own time. */
    series_row_put *put_row;
    /* Receives each frame that is given up, except duplicates and parity. */
    void (*discard)(void *context, const struct uplink_frame *frame,
                    const char *reason);
    void *context;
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
    size_t held_frames;    /* for a frame that confirms their position */
    uint8_t waiting_check; /* the check byte of the latest waiting frame */
    int64_t last_frame_ns;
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

/* Accepts any frame; its rows follow at a flush. Returns 0 or QRES_E_MEMORY. */
int uplink_receiver_put(struct uplink_receiver *receiver,
                        const struct uplink_frame *frame);

/*
 * Repairs losses, assigns timestamps and passes on the new rows. Frames that
 * arrive in a burst get better timestamps if they are flushed together, so call
 * it when the input pauses. Returns 0, QRES_E_MEMORY or the first error of
 * `put_row`; no row is offered twice.
 */
int uplink_receiver_flush(struct uplink_receiver *receiver,
                          struct fault *fault);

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

#endif
