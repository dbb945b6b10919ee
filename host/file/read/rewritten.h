/*
 * rewritten.h: converts between a file's own format and tab-separated rows.
 *
 * Module: file/read. Spec: spec/table.md 8.
 */
#ifndef QRES_HOST_REWRITTEN_H
#define QRES_HOST_REWRITTEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rewrite.h"

struct output;
struct source_format;

struct table_encoding;

/* Zeroed: text goes through as it is. */
struct rewritten {
    struct qres_rewrite how;
    struct qres_rewriter rewriter;
    struct qres_buffer text; /* that waits */
    struct text_layer_state layer;
    struct qres_buffer converted;
    struct table_encoding
        *to_utf8; /* NULL: the original encoding is restored */
    bool is_open;
};

/* For the text of a file that was made so. */
int rewritten_open(struct rewritten *output, const struct source_format *source,
                   struct fault *fault);
int rewritten_write(struct rewritten *output, struct output *out,
                    const uint8_t *text, size_t size, struct fault *fault);

void rewritten_close(struct rewritten *rewritten);

#endif
