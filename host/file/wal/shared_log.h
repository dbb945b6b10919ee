/*
 * shared_log.h: reads the write-ahead logs in STATE/wal.
 *
 * Module: file/wal. Spec: spec/wal.md. Each recorder process has one log for all
 * of its streams.
 */
#ifndef QRES_SHARED_LOG_H
#define QRES_SHARED_LOG_H

#include "buffer.h"
#include "fault.h"

#define SHARED_LOG_PAYLOAD_MAX ((size_t)1 << 18)

/* The values are part of the format. */
enum shared_log_kind {
    SHARED_LOG_TABLE = 't', /* text for the -tail of a day file */
    SHARED_LOG_SERIES = 's' /* rows of series_record.h */
};

struct shared_log_record {
    uint8_t kind;      /* enum shared_log_kind */
    const char *name;  /* of a series record: its stream */
    uint64_t position; /* of a series record: the sequence of its first row */
    struct qres_cell payload;
};

/* The record is valid during the call. A result other than 0 ends the read. */
typedef int shared_log_visit(void *context,
                             const struct shared_log_record *record,
                             struct fault *fault);

/*
 * Passes on the records of all logs of a state directory, those of each log
 * oldest first, also while recorders write. Every record that was durable at
 * the call is either passed on or checkpointed before the call returns, and may
 * be both. A directory without logs has no records.
 */
int shared_log_read(const char *state, shared_log_visit *visit, void *context,
                    struct fault *fault);

#endif
