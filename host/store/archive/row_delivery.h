/*
 * row_delivery.h: stores rows from a process that is not a recorder.
 *
 * Module: store/archive. Spec: spec/continuous.md 1. Only the holder of a
 * stream's claim numbers its rows. So batches go to a running recorder, and
 * without one this process takes the claim and writes a log of its own.
 * ALERT_STREAM has neither: each of its batches becomes a segment at once.
 */
#ifndef QRES_HOST_ROW_DELIVERY_H
#define QRES_HOST_ROW_DELIVERY_H

#include "file_wal.h"
#include "row_batch.h"
#include "series_store.h"
#include "state_paths.h"

#define INBOX_PREFIX       ".rows-"
#define INBOX_EARLY_PREFIX ".early-"      /* only with early acknowledgements */
#define INBOX_PATH         "%s/run/%s%ld" /* state, prefix and process ID */
#define INBOX_HEAD_SIZE    5 /* the kind of request, and the size of its body */
#define INBOX_BODY_MAX     (STREAM_NAME_SIZE + SHARED_LOG_PAYLOAD_MAX)

enum inbox_request {
    INBOX_NOTICE = 'n',
    INBOX_SYNC = 's',
    INBOX_ROWS = 'r',
    INBOX_RESTORED_ROWS = 'b',
    INBOX_CHILD_ROWS = 'c' /* from a child process of that recorder */
};

enum inbox_reply {
    INBOX_DONE = 'y',
    INBOX_DECLINED = 'd', /* it accepts no measurements, or is stopping */
    INBOX_CLAIMED = 'c',  /* by another process */
    INBOX_REFUSED = 'r',  /* this and the next are followed by a reason */
    INBOX_FAILED = 'f'
};

/* The caller zeroes it and fills in the first three. */
struct row_delivery {
    const char *state;
    char stream[STREAM_NAME_SIZE];
    bool is_restore; /* allows rows that do not merge, and configured streams */
    struct row_batch batch;
    struct shared_log_writer log; /* open while this process has the claim */
    struct series_claim claim;
};

/*
 * Adds a row. Except in a restore, it must merge with a copy of itself: a batch
 * is sent again if its reply is lost. Returns 0, QRES_E_ARG if the stream
 * accepts no such rows, or the error of a file. Earlier batches stay stored
 * after an error.
 */
int row_delivery_put(struct row_delivery *delivery,
                     const struct series_row *row, struct fault *fault);
/*
 * Makes all rows durable and visible, unless `fault` has an error already, and
 * frees the delivery. Returns the result in `fault`.
 */
int row_delivery_close(struct row_delivery *delivery, struct fault *fault);

/* Whether a recorder other than this process runs in the state directory. */
bool row_delivery_has_other_recorder(const char *state);
/* Waits briefly until the running recorders have noticed a changed state. */
void row_delivery_notify(const char *state);
/*
 * Waits briefly until they have synced the rows that they acknowledged early.
 * Returns 0, or QRES_E_IO if some of those rows are not in the files.
 */
int row_delivery_sync(const char *state, struct fault *fault);

#endif
