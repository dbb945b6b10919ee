/*
 * rewritten_input.h: converts JSON Lines or aligned text while it is read.
 *
 * Module: file/write. Spec: spec/table.md 8.
 */
#ifndef QRES_REWRITTEN_INPUT_H
#define QRES_REWRITTEN_INPUT_H

#include "packer.h"
#include "rewrite.h"

/* The caller zeroes it and sets the first three fields. */
struct rewritten_input {
    const struct pack_job *job;
    struct pack_counts *counts;
    struct fault *fault;
    struct qres_rewriter rewriter;
    struct qres_buffer text; /* converted, not yet returned */
    size_t used;             /* bytes of `text` that were returned */
    bool is_ended;
};

/* Like pack_read(), but returns tab-delimited lines if job->rewrite is set. */
int rewritten_read(struct rewritten_input *input, void *out, size_t size,
                   size_t *got);
void rewritten_input_close(struct rewritten_input *input);

#endif
