/*
 * row_inbox.h: receives rows and notices from InfluxQL statements.
 *
 * Module: recorder/daemon. Spec: spec/continuous.md 1. row_delivery.h is the
 * other end. The socket has the permissions of the other state files.
 */
#ifndef QRESD_ROW_INBOX_H
#define QRESD_ROW_INBOX_H

#include "source_set.h"

/* Zeroed, it is closed. */
struct row_inbox {
    struct source_set *set;
    struct inbox_call *calls;
    uv_pipe_t socket;
    uv_check_t check; /* runs while there are calls */
};

/* A failure is logged, and recording continues. */
void row_inbox_open(struct row_inbox *inbox, struct source_set *set);
void row_inbox_close(struct row_inbox *inbox);

#endif
