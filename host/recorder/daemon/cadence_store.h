/*
 * cadence_store.h: keeps the cadences of streams and devices across restarts.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 4. It saves them in
 * STATE/cadence, and completes them with the results of cadence_scan.h.
 */
#ifndef QRESD_CADENCE_STORE_H
#define QRESD_CADENCE_STORE_H

#include "child_process.h"
#include "source_set.h"

/* The content of a file, for the worker. */
struct cadence_file {
    char stream[STREAM_NAME_SIZE]; /* its source may be reused meanwhile */
    struct qres_buffer text;
};

/* Zeroed, it is closed and does nothing. */
struct cadence_store {
    struct source_set *set;
    int64_t start_s;
    size_t device_count; /* that were restored */
    uint32_t ticks;

    struct string_array unscanned; /* streams */
    struct child *child;           /* or NULL */
    char stream[STREAM_NAME_SIZE]; /* of the child's next records */

    uint32_t save_tick;
    int64_t saved_s;
    ARRAY(struct cadence_file) files; /* the worker's while `is_busy` */
    struct fault fault;               /* the worker's */
    bool is_busy;
    bool has_logged_error;
    uv_work_t work;
};

/* Loads the saved cadences. Call it before the first input. */
void cadence_store_open(struct cadence_store *store, struct source_set *set);
/* Once a second: starts the scan, and saves on a worker thread when due. */
void cadence_store_tick(struct cadence_store *store);
/* Ends the scan, for which the loop would wait. */
void cadence_store_stop(struct cadence_store *store);
/* Saves and frees all. Call it after the loop, and before the set is freed. */
void cadence_store_close(struct cadence_store *store);

#endif
