/*
 * hour_cache.h: reads the hourly summaries of whole days, with a cache.
 *
 * Module: series/hours. Days with far more rows than summaries are cached in
 * STATE/archive/STREAM/hours-cache. A file's name has the day and the sequence
 * range of that day's segments, so a late row invalidates it at the next
 * checkpoint. The files can be deleted at any time; queries do not use them.
 */
#ifndef QRES_HOUR_CACHE_H
#define QRES_HOUR_CACHE_H

#include "hour_track.h"
#include "name_table.h"

/* Days count from 1970, in UTC. */
struct day_track {
    int64_t day;
    struct qres_cell field;
    struct qres_cell key;
    struct qres_cell track; /* see hour_track.h */
};

/* A result other than 0 ends the reading. */
typedef int day_track_put(void *context, const struct day_track *track);

struct hour_request {
    const char *state;
    const char *stream;
    int64_t first_day;
    int64_t now_s; /* later hours are left out, and its day is not cached */
    /* Other fields may be left out, and nothing is cached. NULL: all. */
    const struct name_table *fields;
    bool is_read_only; /* the cache is used but not changed */
    day_track_put *put;
    /* A segment is unreadable and skipped. Such a reading caches nothing. */
    void (*on_damage)(void *context, const char *reason);
    void *context;
};

/*
 * Passes on the track of each series and day, by day. Returns 0, an error of
 * series_scan.h or the result of `put`. A cache that cannot be read or written
 * is not an error.
 */
int hour_cache_read(const struct hour_request *request, struct fault *fault);
/* Deletes the files that are outdated, or of days before `first_day`. */
void hour_cache_prune(const char *state, const char *stream, int64_t first_day);

/*
 * Passes on the tracks of a file's body: for each series its field, key and
 * track, each after its size. Returns 0, QRES_E_DATA or the result of `put`.
 */
int hour_cache_parse(struct qres_cell body, int64_t day, day_track_put *put,
                     void *context);

#endif
