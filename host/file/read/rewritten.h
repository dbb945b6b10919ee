/*
 * rewritten.h: text between a file's own spelling and lines with tabs.
 *
 * Module: file/read. Spec: spec/table.md 8.
 */
#ifndef QRES_FILE_REWRITTEN_H
#define QRES_FILE_REWRITTEN_H

#include "output.h"
#include "rewrite.h"
#include "source_format.h"
#include "text_layer.h"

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
/* Writes what is held back. */
int rewritten_finish(struct rewritten *output, struct output *out,
                     struct fault *fault);

void rewritten_close(struct rewritten *rewritten);

#endif
