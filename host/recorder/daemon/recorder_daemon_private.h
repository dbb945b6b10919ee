/*
 * recorder_daemon_private.h: declarations that only this module uses.
 *
 * Module: recorder/daemon. Other modules include recorder_daemon.h.
 */
#ifndef QRES_HOST_RECORDER_DAEMON_PRIVATE_H
#define QRES_HOST_RECORDER_DAEMON_PRIVATE_H

#include "recorder_daemon.h"

/* ==== Cadence store (cadence_store.c) ===================================== */

/* Loads the saved cadences. Call it before the first input. */
void cadence_store_open(struct cadence_store *store, struct source_set *set);
/* Once a second: starts the scan, and saves on a worker thread when due. */
void cadence_store_tick(struct cadence_store *store);
/* Ends the scan, for which the loop would wait. */
void cadence_store_stop(struct cadence_store *store);
/* Saves and frees all. Call it after the loop, and before the set is freed. */
void cadence_store_close(struct cadence_store *store);

/* ==== Row inbox (row_inbox.c) ============================================= */

/* A failure is logged, and recording continues. */
void row_inbox_open(struct row_inbox *inbox, struct source_set *set);
void row_inbox_close(struct row_inbox *inbox);

#endif
