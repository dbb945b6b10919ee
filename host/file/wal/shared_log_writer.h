/*
 * shared_log_writer.h: writes the write-ahead log of one recorder.
 *
 * Module: file/wal. Spec: spec/wal.md 5. One thread at a time may use a writer.
 */
#ifndef QRES_SHARED_LOG_WRITER_H
#define QRES_SHARED_LOG_WRITER_H

#include "shared_log.h"

/* A place between two commits. */
struct shared_log_mark {
    uint64_t number; /* of the next record */
    uint64_t used;   /* bytes of the ring that were passed since it opened */
    size_t offset;
};

/* Zeroed, it is closed. */
struct shared_log_writer {
    char *path; /* NULL: closed */
    char file[16];
    int fd;
    uint32_t salt;
    size_t size;                  /* of the file */
    size_t size_max;              /* the caller may change it, up to 64 MiB */
    struct shared_log_mark begin; /* the last checkpoint */
    struct shared_log_mark end;   /* the last commit */
    uint64_t added_size;          /* bytes of all records so far */
    uint32_t extent_end;          /* as it is durable; 0: unknown */
    struct qres_buffer staged;    /* records of the next commit */
    uint32_t staged_count;
    size_t staged_offset; /* where a failed commit wrote them; otherwise 0 */
    uint64_t modified_ns; /* of the file, after the last own write */
    bool is_suspect;      /* another program wrote to it before that */
    unsigned false_hint_count; /* of those two, since the last checkpoint */
};

/* Creates and locks a new log in STATE/wal. Returns 0 or QRES_E_IO. */
int shared_log_create(struct shared_log_writer *log, const char *state,
                      struct fault *fault);
/*
 * Adds a record to the next commit. Returns 0, QRES_E_MEMORY, QRES_E_SPACE if
 * it must wait for a commit or a checkpoint (`fault` is unchanged), or
 * QRES_E_IO if the file could not grow. On an error nothing is added.
 */
int shared_log_add(struct shared_log_writer *log,
                   const struct shared_log_record *record, struct fault *fault);
/*
 * Makes the added records durable. After an error they stay added, readers may
 * see them, and the next call writes the same bytes again.
 */
int shared_log_commit(struct shared_log_writer *log, struct fault *fault);
/* The size that the file can reach before records must be freed. */
size_t shared_log_capacity(const struct shared_log_writer *log);
/* Frees the records before `mark`, an earlier value of log->end. */
int shared_log_release(struct shared_log_writer *log,
                       const struct shared_log_mark *mark, struct fault *fault);
/* Whether the file was deleted, moved, truncated or overwritten. */
bool shared_log_is_lost(struct shared_log_writer *log);
/* A quick hint that another program has changed or deleted the file. */
bool shared_log_is_touched(const struct shared_log_writer *log);
/*
 * Leaves the remains of a lost log where readers and recovery find them.
 * Returns whether no record is missing. The caller then closes the log.
 */
bool shared_log_salvage(struct shared_log_writer *log, const char *state);
/* Removes the file if the caller has checkpointed all of its records. */
void shared_log_close(struct shared_log_writer *log, bool is_checkpointed);

/* Locks a log that no process has locked. Returns its descriptor, or -1. */
int shared_log_lock(const char *path);

#endif
