/*
 * arrivals.h: when late rows arrived, so that retention counts from that day.
 *
 * Module: archive. A file is named for the day of its rows' timestamps, which a
 * device with a wrong clock or a backlog may put far in the past. The empty
 * file STATE/arrivals/STREAM/1970-01-01_2026-12-20 records that rows of the
 * first day arrived on the second. Being only a name, it is written atomically
 * and survives compaction and copying, unlike a modification time.
 */
#ifndef QRES_ARCHIVE_ARRIVALS_H
#define QRES_ARCHIVE_ARRIVALS_H

#include "archive.h"

struct late_day {
    char day[ARCHIVE_DAY_SIZE];
    char arrived[ARCHIVE_DAY_SIZE];
};

/* Sorted by `day`, then `arrived`. */
ARRAY_STRUCT(arrivals, struct late_day);

/* STATE/arrivals/STREAM, allocated; NULL without memory. */
char *arrivals_path(const char *state, const char *stream);
/* Durable on return. Creates the directory if needed. */
int arrivals_add(char *directory, const char *day, const char *arrived,
                 struct fault *fault);
bool arrivals_has(const char *directory, const char *day, const char *arrived);
void arrivals_remove(const char *directory, const struct late_day *arrival);

/* A missing directory has no entries. */
int arrivals_read(struct arrivals *arrivals, const char *directory,
                  struct fault *fault);
/* When rows of `day` last arrived: `day` itself if none was late. */
const char *arrivals_last(const struct arrivals *arrivals, const char *day);

#endif
