/*
 * day_copy.h: the steps of day_delete.c that a restore needs too.
 *
 * Module: query/engine. Spec: spec/deletion.md 3. All require the deletion
 * lock.
 */
#ifndef QRES_HOST_DAY_COPY_H
#define QRES_HOST_DAY_COPY_H

#include "store_row.h"

struct time_zone;

struct day_copy {
    const char *state;
    const char *stream;
    struct time_zone *zone;
    bool (*keeps)(void *context,
                  int64_t time_ns); /* called once for each row */
    void *context;
};

/*
 * Durably adds a file with the kept rows of `source` to `archive`, unless there
 * are none. It has the day of `source`, and appears atomically.
 */
int day_copy_add(const struct day_copy *copy, const char *source,
                 const char *archive, struct fault *fault);
/* Computes an hour of STREAM.hours again, if it is stored. */
int day_copy_summarise(const struct day_copy *copy, struct ns_range hour,
                       struct fault *fault);

#endif
