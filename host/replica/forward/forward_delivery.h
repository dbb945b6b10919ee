/*
 * forward_delivery.h: sends the rows of a window, batch by batch.
 *
 * Module: replica/forward. Internal to the module.
 */
#ifndef QRES_FORWARD_DELIVERY_H
#define QRES_FORWARD_DELIVERY_H

#include "forward_queues.h"
#include "forward_transport.h"
#include "forward_types.h"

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

#endif
