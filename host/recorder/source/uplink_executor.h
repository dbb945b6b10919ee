/*
 * uplink_executor.h: executes the records of a journal on the receiver.
 *
 * Module: recorder/source. Spec: spec/uplink_journal.md 3. New records and
 * those of an earlier run take the same path, so both give the same rows.
 */
#ifndef QRESD_UPLINK_EXECUTOR_H
#define QRESD_UPLINK_EXECUTOR_H

#include "stream.h"
#include "journal_record.h"
#include "uplink_log.h"

/* Zeroed, with `stream` and `log` set, is ready for uplink_executor_reset(). */
struct uplink_executor {
    struct stream *stream; /* receives the rows and the lines of text */
    struct uplink_log *log;
    struct uplink_receiver *receiver;
    uint64_t record_count; /* executed, also by earlier runs */
    uint64_t message_count;
    uint64_t stored_count;  /* records whose output an earlier run stored */
    uint64_t history_count; /* records whose rows raise no events */
    uint64_t flushed_count; /* records up to the last flush */
    bool is_replaying;      /* rejections were counted by an earlier run */
    struct qres_buffer line;
};

/* Starts again with a new receiver. Returns 0 or QRES_E_MEMORY. */
int uplink_executor_reset(struct uplink_executor *executor);
/* Returns 0, QRES_E_MEMORY, or another error if the receiver refuses it. */
int uplink_executor_run(struct uplink_executor *executor,
                        const struct journal_record *record,
                        struct fault *fault);
/* Appends the state as a record, after a flush. Returns 0 or QRES_E_MEMORY. */
int uplink_executor_save(const struct uplink_executor *executor,
                         struct qres_buffer *out);
void uplink_executor_free(struct uplink_executor *executor);

#endif
