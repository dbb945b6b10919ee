/*
 * shared_log.h: reads the write-ahead logs in STATE/wal.
 *
 * Module: file/wal. Spec: spec/wal.md. Each recorder process has one log for
 * all of its streams.
 */
#ifndef QRES_SHARED_LOG_H
#define QRES_SHARED_LOG_H

#include "state_file.h"

#define SHARED_LOG_PAYLOAD_MAX ((size_t)1 << 18)

/* The values are part of the format. */
enum shared_log_kind {
    SHARED_LOG_TABLE = 't',   /* text for the -tail of a day file */
    SHARED_LOG_SERIES = 's',  /* rows of release 0.4 */
    SHARED_LOG_NUMBERED = 'n' /* numbered_rows.h; selected along with 's' */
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

/* Zeroed, it selects every record. */
struct shared_log_selection {
    uint8_t kind;        /* or 0 */
    const char *name;    /* or NULL */
    const char *file;    /* only this log, such as "0.wal"; or NULL */
    const int *fd;       /* of that log, if it is open; or NULL */
    struct fault damage; /* out: QRES_E_DATA if durable records are missing */
    uint64_t end_number; /* out: after the last record of the last log */
    /* Gets the checkpointed records that are still in the ring; or NULL. */
    int (*on_released)(void *context, const char *name, uint64_t position);
};

/*
 * Passes on the selected records of all logs of a state directory, those of
 * each log oldest first, also while recorders write. Every such record that was
 * durable at the call is either passed on or checkpointed before the call
 * returns, and may be both. A directory without logs has no records. Damaged
 * records are skipped and reported in `selection->damage`. It needs memory only
 * for the selected records, and does not verify the payloads of the others.
 * Without `visit`, it only looks for damage.
 */
int shared_log_select(const char *state, struct shared_log_selection *selection,
                      shared_log_visit *visit, void *context,
                      struct fault *fault);

/* Calls `visit` with the file name of each log, such as "0.wal". */
int shared_log_list(const char *state,
                    int (*visit)(void *context, const char *file,
                                 struct fault *fault),
                    void *context, struct fault *fault);
#define SHARED_LOG_PATH(state, file) STATE_PATH("%s/wal/%s", state, file)

#endif
