/*
 * stream_catalog.h: the segments and day files of a stream, with their ages.
 *
 * Module: store/archive. A day file is named for its rows' timestamps, which a
 * wrong clock or a backlog may put far in the past. The empty file
 * STATE/arrivals/STREAM/1970-01-01_2026-12-20 records that rows of the first
 * day arrived on the second. Being only a name, it is written atomically and
 * survives compaction and copying, unlike a modification time.
 */
#ifndef QRES_STREAM_CATALOG_H
#define QRES_STREAM_CATALOG_H

#include "rollup_list.h"

#define ARRIVALS_DIRECTORY "%s/arrivals/%s"
#define ARRIVAL_NAME       "/%.10s_%.10s"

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

#endif
