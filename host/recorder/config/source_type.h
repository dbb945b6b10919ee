/*
 * source_type.h: the interface that each source of a recorder implements.
 *
 * Module: recorder/config. The settings use only the first group of members.
 * The types and their table are in recorder/source.
 */
#ifndef QRES_HOST_SOURCE_TYPE_H
#define QRES_HOST_SOURCE_TYPE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "settings.h"

struct fault;
struct source;

/* What the Content-Type of a request announces. */
enum post_format {
    POST_TABLE, /* CSV or JSON Lines */
    POST_JSON,
    POST_LINE_PROTOCOL
};

/* Any function may be NULL. All run on the thread of the event loop. */
struct source_type {
    const char *key; /* of the option, the configuration file and the API */
    bool has_place;  /* the key has an argument, as in --udp STREAM=PORT */
    /* False, with the reason, if the argument is invalid. */
    bool (*check)(const char *place, char reason[REASON_SIZE]);
    /* The same for what requires a lookup, before a start or a reload. */
    bool (*resolve)(const char *place, char reason[REASON_SIZE]);
    bool is_unique;  /* at most one stream can have such a source */
    bool is_joined;  /* its rows come from the stream's parts */
    bool can_repeat; /* `place` has each argument on its own line */

    size_t state_size; /* of source->state, which starts zeroed */
    /* Starts reading. Returns 0 or a libuv error; `close` follows either. */
    int (*open)(struct source *source);
    /* Once a second, until the source is closed. */
    void (*poll)(struct source *source);
    /* Stops or restarts its callbacks. Also called if nothing changes. */
    void (*pause)(struct source *source, bool is_paused);
    /* Reads what is already queued, then closes its handles. */
    void (*close)(struct source *source);
    /* Frees what the state holds, after the loop and the stream have ended. */
    void (*release)(struct source *source);

    /* Continues with input that a full stream held up; false: there is none. */
    bool (*read_backlog)(struct source *source);
    /* Whether input from before the start is not durable yet. */
    bool (*is_behind)(const struct source *source);
    /* For --test: false while it is worth waiting for a first row. */
    bool (*is_exhausted)(struct source *source);
    /*
     * Accepts the body of an HTTP request, entirely or not at all. Returns 0,
     * QRES_E_DATA if it is invalid, QRES_E_LIMIT, QRES_E_MEMORY, or
     * QRES_E_SPACE if the stream is full.
     */
    int (*post)(struct source *source, enum post_format format,
                struct qres_cell body, uint64_t *row_count,
                struct fault *fault);
    /* False, with a log line, if a restart of the program would lose input. */
    bool (*can_restart)(const struct source *source);
    /* Keeps its sockets open for the restarted program. */
    void (*hand_over)(struct source *source);
    /* At exit: logs the input that it lost, and returns whether it lost any. */
    bool (*report_loss)(const struct source *source);
};

#endif
