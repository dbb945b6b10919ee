/*
 * rewritten_input.h: converts JSON Lines or aligned text while it is read.
 *
 * Module: file/write. Spec: spec/table.md 8.
 */
#ifndef QRES_REWRITTEN_INPUT_H
#define QRES_REWRITTEN_INPUT_H

#include "packer.h"
#include "rewrite.h"

/* The caller zeroes it, sets three fields, and frees the rewriter. */
struct rewritten_input {
    const struct pack_job *job;
    struct pack_counts *counts;
    struct fault *fault;
    struct qres_rewriter rewriter;
};

/* Like pack_read(), but returns tab-delimited lines if job->rewrite is set. */
int rewritten_read(void *context, uint8_t *out, size_t size, size_t *got);

#endif
