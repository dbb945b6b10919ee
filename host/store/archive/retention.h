/*
 * retention.h: deletes the oldest files of all streams.
 *
 * Module: store/archive. The age of a file counts from its day, or from the
 * last arrival of a row if that is later (stream_catalog.h).
 */
#ifndef QRES_ARCHIVE_RETENTION_H
#define QRES_ARCHIVE_RETENTION_H

#include "archive.h"
#include "databases.h"
#include "retention_clock.h"
#include "stream_catalog.h"
#include "stream_name.h"

/* Rows that arrived within this time are never deleted, even after midnight. */
#define RETENTION_GRACE_S 3600

/*
 * Protects files that are still needed. They are deleted last, and only to meet
 * the limit of bytes or if they have expired and the disk is nearly full.
 */
struct retention_guard {
    /* `is_doomed`: it is about to be deleted even if it is needed. */
    bool (*is_needed)(void *context, const char *stream,
                      const struct catalog_file *file, bool is_doomed);
    /* The file of the last call was deleted although it is needed. */
    void (*on_deleted)(void *context);
    void (*on_end)(void *context); /* of each pass */
    void *context;
};

struct retention {
    const struct retention_clock *clock;
    unsigned days;  /* 0: no limit */
    uint64_t bytes; /* of all .qres files and their rollups; 0: no limit */
    /*
     * The rollup of a deleted file remains up to this age; 0: it does not. A
     * file waits for such a rollup, unless `bytes` is exceeded and maintenance
     * has had its turn.
     */
    unsigned rollup_days;
    /* Its policies limit both ages further for their streams; or NULL. */
    const struct database_catalog *databases;
    bool has_maintenance_run;
    struct retention_guard guard; /* zeroed: none */
};

struct retention_result {
    size_t deleted; /* files */
    uint64_t bytes; /* that remain */
    /* The first stream that was skipped as it cannot be listed; or "". */
    char unlisted[STREAM_NAME_SIZE];
    struct fault unlisted_fault;
};

/*
 * Deletes files, the oldest first, until both limits hold. Files of today and
 * files that a recorder has open remain. On an error, such as an arrival that
 * cannot be read or recorded, nothing is deleted. Rows from the misdated period
 * of the clock, which must not be behind, count as arriving now.
 */
int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault);

#endif
