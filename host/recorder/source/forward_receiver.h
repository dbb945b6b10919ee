/*
 * forward_receiver.h: stores the batches of other recorders exactly once.
 *
 * Module: recorder/source. Spec: spec/forwarding.md 2 and 4. It runs on the
 * event loop, and serves HTTP and MQTT alike.
 */
#ifndef QRESD_FORWARD_RECEIVER_H
#define QRESD_FORWARD_RECEIVER_H

#include "forward_receipts.h"
#include "source_set.h"

#define RECEIVER_SITES_MAX 10000 /* in the status; further ones still work */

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

#endif
