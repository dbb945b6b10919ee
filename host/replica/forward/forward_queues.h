/*
 * forward_queues.h: reads an archive in the order of arrival.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1. It takes no lock and
 * works while a recorder writes, compacts and deletes.
 */
#ifndef QRES_FORWARD_QUEUES_H
#define QRES_FORWARD_QUEUES_H

#include "forward_cursor.h"
#include "series_log.h"

#define FORWARD_WINDOW_SIZE ((size_t)8 << 20)

/* The caller zeroes it, sets `state` and loads the cursor. */
struct forward_queues {
    const char *state;
    struct forward_cursor cursor;
    struct fault
        problem; /* of a queue that the last survey could not examine */
    struct series_log log; /* at the last survey */
};

/* The rows of a queue with first <= position < end. */
struct forward_window {
    uint64_t first;
    uint64_t end;
    size_t size_max; /* bytes of rows, which one row group may exceed */
    /* By position. Those with the same position are pieces of one row. */
    struct forward_rows rows;
    struct fault damage;
    uint64_t lost_count; /* at most so many rows are missing because of it */
};

/* Finds the queues and their ends. An error concerns all of them. */
int forward_queues_survey(struct forward_queues *queues, struct fault *fault);
/* Limits the open epochs. Call it once, before the recorder accepts input. */
void forward_queues_seal(struct forward_queues *queues);
/*
 * Reads durable rows. The caller sets the first three members of a zeroed
 * window, within the last survey, and frees its rows in any case. `end` is
 * lowered until the rows fit, but stays above `first`.
 */
int forward_queues_read(const struct forward_queues *queues, uint32_t number,
                        struct forward_window *window, struct fault *fault);
/* Frees the memory of the last survey, but not the cursor. */
void forward_queues_rest(struct forward_queues *queues);

#endif
