/*
 * forward_rejects.h: sets rejected rows aside as line protocol.
 *
 * Module: forward/sender. Internal to the module. Reasons are comments, so the
 * file can be posted as it is.
 */
#ifndef QRES_FORWARD_REJECTS_H
#define QRES_FORWARD_REJECTS_H

#include "forward_rows.h"
#include "forward_sender.h"

/* Those of one batch. Zeroed is empty. */
struct forward_rejects {
    struct qres_buffer text;
    uint64_t count;
    char reason[FORWARD_PROBLEM_SIZE]; /* of the last one */
    bool lacks_memory;
};

/* A row that line protocol cannot express is only named in a comment. */
void forward_rejects_add(struct forward_rejects *rejects,
                         struct qres_cell measurement,
                         const struct series_row *row, const char *reason);
/* Durably appends them to the target's file, and counts them in `report`. */
int forward_rejects_save(const struct forward_rejects *rejects,
                         const struct forward_config *config,
                         struct forward_report *report, struct fault *fault);

#endif
