/*
 * neighbour_news.h: what neighbours find out, for people and for the archive.
 *
 * Module: recorder/node. Needs libsodium. Events are told as any others. The
 * hours of all places are a stream that has the name of the neighbourhood: a
 * dead sensor's column goes on there, with what the others say that it would
 * read.
 */
#ifndef QRESD_NEIGHBOUR_NEWS_H
#define QRESD_NEIGHBOUR_NEWS_H

#include "archive.h"
#include "hook.h"
#include "neighbouring.h"

/* The loop fills `waiting`; the rest is the worker's while it writes. */
struct neighbour_news {
    const struct join_file *file;
    const char *state; /* folder */
    struct hook *hook;
    uint32_t places;
    struct qres_buffer waiting; /* rows, as CSV */
    struct qres_buffer writing;
    struct qres_buffer head;
    struct archive archive;
    struct fault fault; /* why rows are not safe; that was said */
    char last[32];      /* time of the last row; "": there is none */
};

/* False: out of memory. `file`, `state` and `hook` must outlive it. */
bool neighbour_news_open(struct neighbour_news *own,
                         const struct join_file *file, uint32_t places,
                         const char *state, struct hook *hook);
/* For neighbours_open(). */
struct neighbours_port neighbour_news_port(struct neighbour_news *own);
/* "missing", "frozen", "suspect", "healthy" or "new". */
const char *neighbour_news_state(unsigned state);

/* The loop's: false if there is nothing to write. */
bool neighbour_news_take(struct neighbour_news *own);
/* The worker's: rows are safe, or stay for the next time. */
void neighbour_news_keep(struct neighbour_news *own);
void neighbour_news_free(struct neighbour_news *own);

#endif
