/*
 * stream_catalog.h: the files of a stream, and its missing rows.
 *
 * Module: store/archive.
 */
#ifndef QRES_HOST_STREAM_CATALOG_H
#define QRES_HOST_STREAM_CATALOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rollup_list.h"
#include "segment_list.h"

struct damage_list;
struct series_snapshot;

/* ==== Log gaps (log_gaps.c) =============================================== */

/*
 * Finds rows that have left the log and are in no segment. Spec: spec/damage.md
 * 3.
 */

/*
 * Appends a report for each stream with a gap. If it `settles` them, it also
 * records each report and moves the stream's sequence past the gap.
 */
int log_gaps_find(const char *state, bool settles, struct damage_list *found,
                  struct fault *fault);

/* ==== Stream catalog (stream_catalog.c) =================================== */

/*
 * The segments and day files of a stream, with their ages. A day file is named
 * for its rows' timestamps, which a wrong clock or a backlog may put far in the
 * past. The empty file STATE/arrivals/STREAM/1970-01-01_2026-12-20 records that
 * rows of the first day arrived on the second. Being only a name, it is written
 * atomically and survives compaction and copying, unlike a modification time.
 */

/* An empty file that marks a stream of summaries (spec/continuous.md 1). */
#define SUMMARY_MARK_PATH "%s/archive/%s/summary"

struct catalog_file {
    char *path;
    struct segment extent; /* a day file has no sequences */
};

static inline bool catalog_is_segment(const struct catalog_file *file) {
    return file->extent.end_sequence != 0;
}

struct stream_catalog {
    const char *state;
    const char *stream;
    ARRAY(struct catalog_file) files; /* the segments, then the day files */
    struct segment_list segments;
    struct rollup_list rollups; /* zeroed if the stream never has any */
};

/*
 * Lists what it can, and borrows both names. An error that concerns only the
 * rollups goes to `rollup_fault`. Free the catalog in any case.
 */
int stream_catalog_read(struct stream_catalog *catalog, const char *state,
                        const char *stream, struct fault *rollup_fault,
                        struct fault *fault);
/*
 * Sets the arrival days of late day files. Of the records before `kept_day`, it
 * removes those of deleted files and those that a later one replaces.
 */
int stream_catalog_read_arrivals(struct stream_catalog *catalog,
                                 uint32_t kept_day, struct fault *fault);
/* The name that the current rollup of a file has; see rollup_of_day(). */
struct rollup_file stream_catalog_rollup(const struct stream_catalog *catalog,
                                         size_t index, bool *has_tail);
void stream_catalog_free(struct stream_catalog *catalog);

/* ==== Stream losses (stream_catalog.c) ==================================== */

/*
 * The rows that a query of a stream cannot find any more. Spec: spec/damage.md
 * 5.
 */

/* Appends the missing segments of `list` and day files that overlap a range. */
int stream_losses_missing(const char *state, const char *stream,
                          const struct segment_list *list,
                          struct ns_range range, struct damage_list *found);
/* The same, and the losses that were not accepted. `series` may be NULL. */
int stream_losses_find(const char *state, const char *stream,
                       const struct series_snapshot *series,
                       struct ns_range range, struct damage_list *found);

/* Durably records that a day, such as 2026-12-20, got rows today. */
int archive_note_arrival(const char *state, const char *stream, const char *day,
                         struct fault *fault);

#endif
