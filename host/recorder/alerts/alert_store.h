/*
 * alert_store.h: the alerts of a recorder, which survive restarts.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md. An event reports a change and
 * is rate-limited; an alert is the condition of one sensor, device or node.
 */
#ifndef QRESD_ALERT_STORE_H
#define QRESD_ALERT_STORE_H

#include <uv.h>

#include "alert_journal.h"
#include "alert_marks.h"

/* Zeroed, it is closed and ignores all alerts. */
struct alert_store {
    const char *state; /* directory */
    struct alert_list list;
    uint64_t dropped_count;       /* alerts that the list had no room for */
    uint64_t incident_count;      /* reported in this run */
    struct qres_buffer pending;   /* records */
    struct qres_buffer writing;   /* the worker's while `is_busy` */
    struct alert_journal journal; /* likewise */
    bool pending_needs_sync;
    bool writing_needs_sync;
    bool is_busy;
    bool is_written; /* the worker's result */
    bool is_failing;
    int64_t skipped_s; /* jumps of the clock, which expire no alert */
    unsigned ticks;
    uv_work_t work;

    struct alert_marks marks;
    struct mark_change *changes; /* that are not durable yet, oldest first */
    struct mark_change *saving;  /* the worker's; or NULL */
    /* Receives each active alert whose silence ends. If NULL, none ends. */
    alert_visitor *on_unsilenced;
    void *context;
};

/* Loads the journal. `state` must outlive the store. */
void alert_store_open(struct alert_store *store, const char *state);
/* Once a second: saves the changes on a worker thread. */
void alert_store_tick(struct alert_store *store, uv_loop_t *loop);
/* The same at any other time. */
void alert_store_flush(struct alert_store *store, uv_loop_t *loop);
/* Saves the rest and frees all. Call it after the loop has ended. */
void alert_store_close(struct alert_store *store);

/* As alert_list_put(), and saves the change. */
void alert_store_put(struct alert_store *store, const struct alert *alert);
/* Starts an alert. If it is active already, only its text changes. */
void alert_store_raise(struct alert_store *store, struct alert_key key,
                       int64_t start_s, const char *text);
/* Does nothing unless the alert is active. */
void alert_store_end(struct alert_store *store, struct alert_key key,
                     int64_t end_s);
/* Ends the faults of a stream that this hourly check has not raised again. */
void alert_store_end_check(struct alert_store *store, const char *stream);

/* Queues a change, which takes effect when it is durable. */
void alert_store_change(struct alert_store *store, struct mark_change *change);
/* Removes a mark at once, if it exists, and saves that later. */
void alert_store_unmark(struct alert_store *store, uint64_t id);

#endif
