/*
 * verdicts.h: what a review found, each event told once.
 *
 * Program: qresd.
 */
#ifndef QRESD_VERDICTS_H
#define QRESD_VERDICTS_H

#include "settings.h"
#include "table.h"
#include "watcher.h"

/* A column of a stream, beside its sensor. */
struct column {
    size_t stream;
    char *name;  /* in its table */
    char *shown; /* "oven:temp_c" where there are several streams */
    char *unit;
};

struct review {
    const struct settings *settings;
    struct watcher watcher;
    struct column *columns; /* [watcher.sensor_count] */
    size_t stream;          /* that is read */
    int64_t now_s;
    struct qres_buffer line; /* begun */
    bool is_past_head;
};

/* "FIRST:SECOND", allocated; NULL without memory. */
char *review_join(const char *first, const char *second);
/*
 * Prints the events of review->stream that last, and the ends of others.
 * FOLDER/STREAM has those that were told before, and gets these.
 */
void verdicts_tell(const struct review *review, const char *folder);

#endif
