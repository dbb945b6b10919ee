/*
 * forward_rejects.h: sets rejected rows aside as line protocol.
 *
 * Module: replica/forward. Internal to the module. Reasons are comments, so the
 * file can be posted as it is.
 */
#ifndef QRES_FORWARD_REJECTS_H
#define QRES_FORWARD_REJECTS_H

#include "forward_rows.h"
#include "forward_sender.h"

/* Those of one batch. The caller zeroes it and sets the first two. */
struct forward_rejects {
    enum forward_kind kind;
    struct qres_cell measurement;
    struct qres_buffer text;
    uint64_t count;                      /* rows of which nothing was sent */
    uint64_t omitted_count;              /* values */
    char reason[FORWARD_PROBLEM_SIZE];   /* of the last line */
    char omission[FORWARD_PROBLEM_SIZE]; /* the last omitted field, and why */
    bool lacks_memory;
};

/*
 * Sets a row or some of its fields aside; the caller counts them. A row that
 * line protocol cannot express is only named in a comment.
 */
void forward_rejects_add(struct forward_rejects *rejects,
                         const struct series_row *row, const char *reason);
/* Describes why a value of this field was left out; the caller counts it. */
void forward_rejects_explain(struct forward_rejects *rejects,
                             struct qres_cell field, const char *reason);
/* Durably appends them to the target's file, and counts them in `report`. */
int forward_rejects_save(const struct forward_rejects *rejects,
                         const struct forward_config *config,
                         struct forward_report *report, struct fault *fault);

#endif
