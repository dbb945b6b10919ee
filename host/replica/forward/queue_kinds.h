/*
 * queue_kinds.h: the two kinds of queue, series and day files.
 *
 * Module: replica/forward. Internal to the module.
 */
#ifndef QRES_QUEUE_KINDS_H
#define QRES_QUEUE_KINDS_H

#include "forward_queues.h"

/* Whether reading the same file again cannot help. */
static inline bool queue_is_damage(int result) {
    return result != QRES_OK && result != QRES_E_IO &&
           result != QRES_E_MEMORY && result != QRES_E_FOUND &&
           result != QRES_E_VERSION;
}

/* ---- series_queue.c ----------------------------------------------------- */

/*
 * Copies the series records of the logs, and raises the ends of their queues.
 */
int series_queue_read_logs(struct forward_queues *queues, struct fault *fault);
int series_queue_read(const struct forward_queues *queues, uint32_t number,
                      struct forward_window *window, struct fault *fault);

/* ---- day_queue.c -------------------------------------------------------- */

/*
 * Updates the end. The queue starts again if another file has taken the name.
 */
int day_queue_survey(const char *path, struct queue_mark *mark,
                     struct fault *fault);
int day_queue_read(const char *state, const char *stream, const char *path,
                   const struct queue_mark *mark, struct forward_window *window,
                   struct fault *fault);

#endif
