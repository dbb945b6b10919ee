/*
 * forward_cursor.h: how far a target has confirmed each queue of a sender.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1 and 5.
 */
#ifndef QRES_FORWARD_CURSOR_H
#define QRES_FORWARD_CURSOR_H

#include "forward_files.h"
#include "stream_name.h"

#define FORWARD_SERIES_QUEUE "series"
#define FORWARD_QUEUE_SIZE   (STREAM_NAME_SIZE + 32) /* of STREAM/FILE */

/* One line of the file. */
struct queue_mark {
    uint64_t position;
    uint64_t end;
    uint64_t epoch; /* 0: none */
    uint64_t limit; /* 0: the epoch is open */
    uint64_t fingerprint;
    uint64_t stamp;
};

struct forward_queue {
    struct queue_mark mark;
    struct queue_mark saved;
    bool is_present; /* in the archive, at the last survey */
    /* Not stored; see forward_types.h. */
    uint64_t counted;     /* the values at lower positions are counted */
    uint64_t counted_for; /* its epoch plus the kind of target, at that time */
    uint64_t waiting_ms;  /* since when it waits for a type; or 0 */
};

/* Zeroed is empty. */
struct forward_cursor {
    struct name_table names;
    ARRAY(struct forward_queue) queues; /* numbered like them */
    uint64_t file_size;                 /* 0: the file must be replaced */
    size_t line_count;
};

static inline struct forward_queue *
forward_cursor_at(const struct forward_cursor *cursor, uint32_t number) {
    return cursor->queues.items + number;
}

/* The number of the queue STREAM/FILE, or NAME_NONE. */
uint32_t forward_cursor_find(const struct forward_cursor *cursor,
                             const char *stream, const char *file);
/* The same, but adds a new one; NAME_NONE only without memory. */
uint32_t forward_cursor_add(struct forward_cursor *cursor, const char *stream,
                            const char *file);
/* Splits the name of a queue, and returns FILE, valid until the next change. */
const char *forward_cursor_name(const struct forward_cursor *cursor,
                                uint32_t number, char stream[STREAM_NAME_SIZE]);
/* Removes the queues that are not present. Returns 0 or QRES_E_MEMORY. */
int forward_cursor_prune(struct forward_cursor *cursor);
/* The positions that remain to be sent. */
uint64_t forward_cursor_backlog(const struct forward_cursor *cursor);

/* Skips damaged lines. Returns 0, QRES_E_VERSION or QRES_E_MEMORY. */
int forward_cursor_parse(struct forward_cursor *cursor, struct qres_cell text);
/* The same for the file of a target, which may be missing. */
int forward_cursor_load(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault);
/* Makes the changes durable. A queue that has only grown is not a change. */
int forward_cursor_save(struct forward_cursor *cursor, const char *state,
                        const char *url, struct fault *fault);
void forward_cursor_free(struct forward_cursor *cursor);

/* Changes whenever a day file does; 0 if it has a tail or is missing. */
uint64_t forward_day_stamp(const char *path);

#endif
