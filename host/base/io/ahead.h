/*
 * ahead.h: a thread that makes things for another which uses them.
 *
 * Module: base/io. There are a few slots, used in turn: while one is in use
 * the thread fills the next ones. The order is that of one thread alone.
 */
#ifndef QRES_HOST_AHEAD_H
#define QRES_HOST_AHEAD_H

#include <stdbool.h>
#include <stdint.h>

#include "qres/base.h"

struct qres_ahead;

/* Fills a slot; false: nothing comes behind it. */
typedef bool qres_ahead_make(void *context, uint32_t slot);

/* QRES_E_MEMORY also if the system gives no thread. */
QRES_MUST_CHECK int qres_ahead_open(struct qres_ahead **ahead,
                                    uint32_t slot_count, qres_ahead_make *make,
                                    void *context);
/*
 * The next slot, which is the caller's until the next call. Not to be called
 * again after the last one.
 */
uint32_t qres_ahead_take(struct qres_ahead *ahead);
/* Waits for the slot that is being made, and ends the thread; NULL: nothing. */
void qres_ahead_close(struct qres_ahead *ahead);

#endif
