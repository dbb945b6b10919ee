/*
 * segment_list.h: the names of a stream's segments.
 *
 * Module: series/store. Spec: spec/series.md 3.1. There is no catalogue: a name
 * tells which rows a segment has, and thereby which segments it replaces.
 */
#ifndef QRES_SEGMENT_LIST_H
#define QRES_SEGMENT_LIST_H

#include "series_row.h"

#define SEGMENT_NAME_SIZE  96
#define SEGMENT_CLAIM_LOCK "record.lock"

/* Days are written as numbers such as 20261220, in UTC. */
struct segment {
    uint32_t first_day; /* of its timestamps, which are in one month */
    uint32_t last_day;
    uint32_t arrival_day; /* of its latest row, or a later one */
    /* It has all rows of its month with first_sequence <= s < end_sequence. */
    uint64_t first_sequence;
    uint64_t end_sequence;
    uint64_t size; /* bytes */
};

struct segment_list {
    char *directory;
    struct segment *segments; /* [count], by month and sequence */
    size_t count;
    uint64_t end_sequence; /* of all segments, deleted ones included */
    bool has_leftovers;    /* replaced segments or temporary files */
    bool has_marker;       /* of `end_sequence`, created through this list */
    bool is_locked;
    int lock;
};

/* STATE/archive/STREAM/series, allocated; NULL without memory. */
char *segment_directory(const char *state, const char *stream);
/* Allocated; NULL without memory. */
char *segment_path(const struct segment_list *list,
                   const struct segment *segment);
uint32_t segment_day(int64_t time_s);
/* The first second of a day. */
int64_t segment_day_start(uint32_t day);
static inline uint32_t segment_month(uint32_t day) {
    return day / 100;
}

/* The day from which retention counts. */
static inline uint32_t segment_expiry_day(const struct segment *segment) {
    return segment->last_day > segment->arrival_day ? segment->last_day
                                                    : segment->arrival_day;
}

/* A missing directory is empty. Free the list in any case. */
int segment_list_read(struct segment_list *list, const char *state,
                      const char *stream, struct fault *fault);
/*
 * The same for a writer, who has the lock until the list is freed. Creates the
 * directory and removes what a crash has left. Unless it `waits`, it returns
 * QRES_E_STATE if another writer is at work.
 */
int segment_list_lock(struct segment_list *list, const char *state,
                      const char *stream, bool waits, struct fault *fault);
/*
 * Durably creates the directory, and opens a lock file in it without locking.
 */
int segment_lock_open(int *lock, const char *state, const char *stream,
                      const char *name, struct fault *fault);
/* The lowest sequence of a month that no segment covers. */
uint64_t segment_list_stored(const struct segment_list *list, uint32_t month);
/* For retention, under the lock: keeps the sequence from going backwards. */
int segment_list_delete(struct segment_list *list,
                        const struct segment *segment, struct fault *fault);
/*
 * Under the lock: renames a segment that was stored while the clock was wrong.
 */
int segment_list_redate(const struct segment_list *list,
                        const struct segment *segment, uint32_t arrival_day,
                        struct fault *fault);
void segment_list_free(struct segment_list *list);

#endif
