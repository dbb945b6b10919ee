/*
 * stream_delete.h: deletes rows of a stream.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_STREAM_DELETE_H
#define QRES_HOST_STREAM_DELETE_H

#include <stdbool.h>
#include <stdint.h>

#include "series_log.h"

/* ==== Day delete (day_delete.c) =========================================== */

/* Deletes rows from the day files of a stream. Spec: spec/deletion.md 3. */

/* Must succeed before a damaged file is replaced. */
typedef int day_salvage_notice(void *context, uint64_t kept_count, bool is_loss,
                               struct fault *fault);
/*
 * Under the deletion lock: removes the unreadable rows of a day file, or the
 * file if it has no others. The rows of its tail stay.
 */
int day_salvage(const char *state, const char *stream, const char *path,
                day_salvage_notice *notice, void *context, struct fault *fault);

/* ==== Stream delete (stream_delete.c) ===================================== */

/*
 * Deletes rows from all files of a stream. Spec: spec/deletion.md. Recorders
 * may be running.
 */

struct stream_deletion {
    const char *state;
    const char *stream;
    struct ns_range range;
    /* NULL selects all keys. It reports errors in the fault of the deletion. */
    bool (*selects_key)(void *context, struct qres_cell key);
    void *context;
};

/*
 * Changes nothing. Returns QRES_E_ARG if the range has only part of an hour
 * whose rows have expired, because stream_delete() would keep its rollup.
 */
int stream_delete_check(const struct stream_deletion *deletion,
                        struct fault *fault);
/*
 * Durably deletes the selected rows that were durable at the call. After an
 * error, some of them may be deleted, and the call can be repeated. Segments
 * keep their size until segment_purge_stream().
 */
int stream_delete(const struct stream_deletion *deletion, struct fault *fault);
/* Deletes and purges all rows. The directory stays, if there is one. */
int stream_drop(const char *state, const char *stream, struct fault *fault);

/* The logs, which are read on first use. Zero it, and free `log`. */
struct dropped_probe {
    struct series_log log;
    bool is_read;
};

/* Whether deletions have left nothing of a stream, so that listings omit it. */
bool stream_is_dropped(struct dropped_probe *probe, const char *state,
                       const char *stream);

#endif
