/*
 * hour_scan.h: reads the hourly summaries of series from rollups and rows.
 *
 * Module: engine.
 */
#ifndef QRES_HOUR_SCAN_H
#define QRES_HOUR_SCAN_H

#include "hour_track.h"
#include "series_cursor.h"

ARRAY_STRUCT(hour_files, struct segment_reader);

/* The caller fills in the members up to `context`, and zeroes the others. */
struct hour_scan {
    struct ns_range range;
    struct track_budget *budget;
    /* Announces the key of the next tracks. Returns whether it is wanted. */
    bool (*select_key)(void *context, struct qres_cell key);
    /* Valid until the next call. NULL skips the field. */
    struct hour_track *(*find_track)(void *context, struct qres_cell field);
    void *context;

    struct segment_summary summary; /* of the sources that overlap the range */
    uint64_t end_sequence;
    struct fault damage; /* the first reason for skipping unreadable rows */

    /* Private. */
    struct logged_rows logged;
    struct segment_list list;
    struct hour_files segments;
    ARRAY(size_t) places; /* of those in the list */
    struct hour_files rollups;
    struct time_ranges row_hours; /* that some source has no rollup of */
};

/* QRES_E_FOUND: a file has been replaced. Close the scan in any case. */
int hour_scan_open(struct hour_scan *scan, const char *state,
                   const char *stream, const struct series_log *log,
                   struct fault *fault);
/* Faster, but a rollup does not tell the times of readings within an hour. */
void hour_scan_use_rollups(struct hour_scan *scan, const char *state,
                           const char *stream);
/* Adds the hours of these fields to their tracks, and leaves the last open. */
int hour_scan_read(struct hour_scan *scan, const struct name_table *fields,
                   struct fault *fault);
void hour_scan_close(struct hour_scan *scan);

#endif
