/*
 * recorder_daemon.h: starts, reloads and stops the recorder.
 *
 * Module: recorder/daemon. This is the top of host/; only qresd uses it.
 */
#ifndef QRES_HOST_RECORDER_DAEMON_H
#define QRES_HOST_RECORDER_DAEMON_H

#include <uv.h>

#include "base_collections.h"
#include "base_io.h"
#include "base_os.h"
#include "recorder_config.h"
#include "recorder_monitor.h"
#include "recorder_node.h"
#include "recorder_serve.h"
#include "recorder_source.h"
#include "recorder_stream.h"
#include "store_archive.h"

/* ==== Cadence store (cadence_store.c) ===================================== */

/*
 * Keeps the cadences of streams and devices across restarts. Spec:
 * spec/alerts.md 4. It saves them in STATE/cadence, and completes them with the
 * results of "Cadence scan".
 */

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

/* ==== Row inbox (row_inbox.c) ============================================= */

/*
 * Receives rows and notices from InfluxQL statements. Spec: spec/continuous.md
 * 1. "Row delivery" in store_archive.h is the other end. The socket has the
 * permissions of the other state files.
 */

/* Zeroed, it is closed. */
struct row_inbox {
    struct source_set *set;
    struct inbox_call *calls;
    uv_pipe_t socket;
    uv_check_t check; /* runs while there are calls */
};

/* ==== Life cycle (life_cycle.c) =========================================== */

/* Starts, ticks, reloads and stops the recorder. */

struct recorder {
    struct settings settings;
    struct database_routes routes;
    struct source_set set;
    struct group_commit group;
    uv_loop_t loop;
    uv_timer_t timer;
    struct status status;
    struct hook hook;
    struct rule_set rules;
    struct membership *joined; /* NULL while it is in no swarm */
    struct learner_set learners;
    struct detector_saver detectors;
    struct cadence_store cadences;
    struct tending tending;
    struct forwarders forwarders;
    struct forward_receiver receiver;
    struct receiver_link receiving;
    struct row_inbox inbox;
    struct continuous_timer continuous;
    char *state;
    unsigned last_ticks; /* in vain, since all sources are over */
    bool is_test;
    bool is_stopped; /* somebody waits for its end */
    bool is_again;   /* with the settings as they are now */
    bool is_ending;
    bool is_joining; /* again, once nothing is left of the last time */
    struct membership *membership;     /* or NULL */
    struct mqtt_link *mqtt;            /* or NULL */
    struct web *web;                   /* or NULL */
    struct forecast_sharing *forecast; /* or NULL */
    int word_count;
    char **words;
    /* Supplied by the program: are the settings valid if read again now? */
    bool (*check_settings)(const struct recorder *recorder);
    /* Supplied by the program: releases its own handles on the loop. */
    void (*on_finish)(struct recorder *recorder);
};

/* Whether the files of brokers and targets can be used. */
bool recorder_check_files(const struct settings *settings,
                          char reason[REASON_SIZE]);

/* Starts the tick on the initialised loop. Returns 0 or a libuv error. */
int recorder_start_timer(struct recorder *recorder);

/*
 * Opens the sources, the swarm node and the servers. Returns 0, or non-zero
 * after logging the failure; run the loop to its end in either case.
 */
int recorder_open(struct recorder *recorder);

/* Ends all sources. The loop returns once their rows are durable. */
void recorder_stop(struct recorder *recorder);

/* Stops with `is_again` set, if the settings are valid and no data is lost. */
void recorder_reload(struct recorder *recorder);

void recorder_leave_swarm(struct recorder *recorder);

/* Frees everything, after the loop has returned. */
void recorder_close(struct recorder *recorder);

/* ==== Cadence scan (cadence_scan.c) ======================================= */

/*
 * The child process that derives cadences from stored rows. Spec:
 * spec/alerts.md 4. Saved cadences lack the rows before a crash, and release
 * 0.4 saved none.
 */

/* STATE START_S DEVICE_MAX STREAM... */
#define CADENCE_SCAN_OPTION "--scan-cadences"
#define CADENCE_SCAN_STREAM "stream\t"

/*
 * For each stream with recent rows before START_S, prints CADENCE_SCAN_STREAM
 * with its name, its record, and those of its devices. Unreadable files are
 * skipped. Returns the exit status.
 */
int cadence_scan_print(char **words);

#endif
