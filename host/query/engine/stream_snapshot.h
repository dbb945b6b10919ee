/*
 * stream_snapshot.h: reads daily files, segments and the log together.
 *
 * Module: query/engine. The files and logged rows of a stream at one moment. It
 * adds day files and rollups to a series_snapshot.
 */
#ifndef QRES_HOST_STREAM_SNAPSHOT_H
#define QRES_HOST_STREAM_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>

#include "damage_report.h"
#include "day_files.h"
#include "rollup_list.h"
#include "row_sink.h"
#include "series_snapshot.h"

struct day_plan;
struct query_range;
struct series_scan;
struct time_zone;

/* A day file or the rollup of expired rows. Its rows merge with no others. */
struct snapshot_file {
    const char *path;             /* NULL: the rows have expired */
    struct ns_range times;        /* includes those of its rows */
    struct segment_reader rollup; /* without a path if there is none */
    struct rollup_file name;      /* of that rollup */
};

struct stream_snapshot {
    struct segment_summary schema; /* tags, and fields with their types */
    struct time_ranges times;      /* includes those of all rows */
    struct ns_range span;          /* and of all rollups */
    struct series_snapshot series;
    struct rollup_list rollup_files;
    bool has_rollups;                     /* the next two are complete */
    ARRAY(struct segment_reader) rollups; /* of some of its segments */
    struct time_ranges row_hours;      /* that the log or the others overlap */
    ARRAY(struct snapshot_file) files; /* those of `paths` first */
    struct time_zone *zone;
    struct archive_list paths;
    struct damage_list losses; /* in and near its range */
    /*
     * Set by a read whose range has rollups of deleted rows that it cannot use.
     */
    bool omits_expired;
    /* Likewise, if rows may repeat or correct those in such a rollup. */
    bool repeats_expired;
    /* The caller may set it in one of two snapshots, whose rows then merge. */
    bool is_preferred;
    bool is_missing; /* there is no such stream */

    /* For originals. Their `schema` describes only the series. */
    struct day_plan *plans;   /* [paths.count], instead of `files` */
    struct series_scan *scan; /* or NULL; the caller may narrow its filter */
    bool has_series_in_range; /* or may have */
    bool is_hourly;           /* the series are read as hourly summaries */
};

/* Asks for the rows as they were recorded. Rollups are then ignored. */
struct original_request {
    const struct query_range *range; /* replaces that of the snapshot_request */
    bool infers_types;               /* of the columns of day files */
    const char *summarised; /* the stream whose hours are the series; or NULL */
};

/*
 * Opens the files that overlap a time range, and fails if rows of that range
 * are lost. A missing stream is empty. The snapshot must not move. Close it in
 * any case.
 */
int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control);
/*
 * The same with a choice of `log` and `pins_files`. It sets `logged_range`, and
 * leaves the losses to stream_snapshot_require().
 */
int stream_snapshot_open_as(struct stream_snapshot *snapshot,
                            struct snapshot_request request,
                            struct query_control *control);
/* Fails with QRES_E_GAP if a range touches a loss that the opening found. */
int stream_snapshot_require(const struct stream_snapshot *snapshot,
                            struct ns_range range,
                            struct query_control *control);
/*
 * As stream_snapshot_open(), for originals. Without a file in the range, the
 * latest one supplies the columns.
 */
int stream_snapshot_open_originals(struct stream_snapshot *snapshot,
                                   struct snapshot_request request,
                                   const struct original_request *originals,
                                   struct query_control *control);
/*
 * A zeroed snapshot whose `series` the caller has opened can be read unordered.
 * This allows those reads to request rollups.
 */
void stream_snapshot_add_rollups(struct stream_snapshot *snapshot,
                                 const char *state, const char *stream);
/* Opens the rollups of the segments. The first read that uses them calls it. */
int stream_snapshot_open_rollups(struct stream_snapshot *snapshot,
                                 struct query_control *control);
/*
 * A read may also request the timestamp column of day files by its own name,
 * which the schema and rollups lack. Returns its type if the first or last file
 * has that name for it, and otherwise SERIES_NULL.
 */
enum series_type
stream_snapshot_time_type(const struct stream_snapshot *snapshot,
                          struct qres_cell name);
/* Reads all or part of that range. Only ROWS_UNORDERED can use rollups. */
int stream_snapshot_read(struct stream_snapshot *snapshot,
                         struct ns_range range, enum read_order order,
                         const struct row_request *request);
/* The same for the union of snapshots. See `is_preferred`. */
int stream_snapshot_read_all(struct stream_snapshot *snapshots, size_t count,
                             struct ns_range range, enum read_order order,
                             const struct row_request *request);
/*
 * Passes all originals to put_original() in ascending order, once. At equal
 * times, day files precede series, each by snapshot and then by arrival.
 */
int stream_snapshot_read_originals(struct stream_snapshot *snapshots,
                                   size_t count,
                                   const struct row_request *request);
void stream_snapshot_close(struct stream_snapshot *snapshot);

#endif
