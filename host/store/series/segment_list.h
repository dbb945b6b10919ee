/*
 * segment_list.h: the names of a stream's segments.
 *
 * Module: store/series. Spec: spec/series.md 3.1. A name tells which rows a
 * segment has, and thereby which segments it replaces. The manifest only
 * reveals missing segments.
 */
#ifndef QRES_HOST_SEGMENT_LIST_H
#define QRES_HOST_SEGMENT_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tombstones.h"

/* Days are written as numbers such as 20261220, in UTC. */
struct segment {
    uint32_t first_day; /* of its timestamps */
    uint32_t last_day;
    uint32_t arrival_day; /* of its latest row, or a later one */
    /* It has all rows of its months with first_sequence <= s < end_sequence. */
    uint64_t first_sequence;
    uint64_t end_sequence;
    uint64_t size; /* bytes */
};

ARRAY_STRUCT(segment_array, struct segment);

struct segment_list {
    char *directory;
    char *manifest;               /* its path */
    struct segment_array missing; /* listed there, and covered by no file */
    struct segment *segments;     /* [count], by first month and sequence */
    size_t count;
    uint64_t end_sequence; /* of all segments, deleted ones included */
    bool has_leftovers;    /* replaced segments or temporary files */
    bool has_marker;       /* of `end_sequence`, created through this list */
    bool is_recorded;      /* the manifest lists exactly these segments */
    bool is_forgotten;     /* see segment_list_forget() */
    struct tombstones tombstones;
    bool is_locked;
    int lock;
};

/* Allocated; NULL without memory. */
char *segment_path(const struct segment_list *list,
                   const struct segment *segment);
/* The numbers in a segment's or rollup's name; the fifth has that base. */
void segment_name_split(const char *name, int base, uint64_t numbers[6]);
uint32_t segment_day(int64_t time_s);
/* The first second of a day. */
int64_t segment_day_start(uint32_t day);
/* Saturates. */
int64_t segment_day_start_ns(uint32_t day);
/* Months count from January of the year 0. */
static inline uint32_t segment_month(uint32_t day) {
    return day / 10000 * 12 + day / 100 % 100 - 1;
}

static inline uint32_t segment_month_at(int64_t time_ns) {
    return segment_month(segment_day(series_seconds(time_ns)));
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
/* Durably creates the directory, and calls state_file_lock() for `name`. */
int segment_lock(const char *state, const char *stream, const char *name,
                 const char *busy, struct fault *fault);
enum deleted_part { DELETED_NONE, DELETED_SOME, DELETED_ALL };
/* What the tombstones hide of a segment. DELETED_SOME may be none or all. */
enum deleted_part segment_deleted_part(const struct segment_list *list,
                                       const struct segment *segment);
/* The lowest sequence of a month that is neither stored nor deleted. */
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
/* Under the lock: durably rules out the reuse of sequences below `end`. */
int segment_list_skip_to(struct segment_list *list, uint64_t end,
                         struct fault *fault);
/* Under the lock: stops reporting the segments that are missing. */
int segment_list_accept_loss(struct segment_list *list, struct fault *fault);
/* A writer's list first updates the manifest. */
void segment_list_free(struct segment_list *list);

#endif
