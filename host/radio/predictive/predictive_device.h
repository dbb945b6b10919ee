/*
 * predictive_device.h: decodes the frames of one sensor into series rows.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 3 and 4. A decoded row is
 * first *held*, because a digest may still revoke it. It is then *released*
 * into the outbox, where it stays until the caller has made it durable.
 */
#ifndef QRES_PREDICTIVE_DEVICE_H
#define QRES_PREDICTIVE_DEVICE_H

#include "net_address.h"
#include "predictive_link.h"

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

/* Copies the link and starts a receiver. On an error the session is closed. */
int predictive_session_open(struct predictive_session *session,
                            struct qres_cell link, const char *time,
                            struct fault *fault);
void predictive_session_close(struct predictive_session *session);

/*
 * Decodes a frame. Returns a result of qres_stream_receiver_push(); the device
 * must have a session.
 */
int predictive_device_put(struct predictive_device *device,
                          struct qres_cell frame, int64_t now_us);
/*
 * Starts a new session with a key frame. If the frame is invalid, it returns
 * the error and the device is unchanged.
 */
int predictive_device_start(struct predictive_device *device,
                            const struct predictive_link *link,
                            const char *time, struct qres_cell frame,
                            int64_t now_us);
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
/* Also frees the struct; accepts NULL. */
void predictive_device_free(struct predictive_device *device);

#endif
