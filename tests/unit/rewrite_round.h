/*
 * rewrite_round.h: a text as lines with tabs, and back.
 *
 * Tests.
 */
#ifndef QRES_REWRITE_ROUND_H
#define QRES_REWRITE_ROUND_H

#include <string.h>

#include "rewrite.h"

/* All of a text, `piece` bytes at a time. */
static inline int rewrite_all(const struct qres_rewrite *how, bool back,
                              struct qres_cell text, size_t piece,
                              struct qres_buffer *out) {
    struct qres_rewriter rewriter = {.how = how, .back = back};
    int result = QRES_OK;

    for (size_t at = 0; result == QRES_OK && at < text.size; at += piece) {
        size_t rest = text.size - at;

        result = qres_rewriter_put(&rewriter, text.text + at,
                                   rest < piece ? rest : piece, out);
    }
    if (result == QRES_OK) {
        result = qres_rewriter_end(&rewriter, out);
    }
    qres_rewriter_free(&rewriter);
    return result;
}

static inline int rewrite_read(void *context, uint64_t offset, uint8_t *out,
                               size_t size, size_t *got) {
    const struct qres_cell *text = context;

    *got = offset < text->size ? text->size - (size_t)offset : 0;
    *got = *got < size ? *got : size;
    if (*got != 0) {
        memcpy(out, text->text + offset, *got);
    }
    return QRES_OK;
}

/* What a text is, through the bytes of its note. */
static inline int rewrite_find(struct qres_rewrite *how, struct qres_cell text,
                               bool *found) {
    struct qres_dialect dialect;
    struct qres_rewrite seen;
    struct qres_buffer note = {0};
    int result = qres_dialect_detect(&dialect, text.text, text.size, true);

    *found = false;
    if (result != QRES_OK) {
        return result;
    }
    result = qres_rewrite_detect(&seen, &dialect, text, true, found);
    if (result == QRES_OK && qres_json_needs_survey(&seen, text)) {
        struct qres_json_survey survey = {
            .read = rewrite_read, .context = &text, .start = text};

        result = qres_json_survey(&survey, &seen, found);
    }
    if (result == QRES_OK && *found) {
        result = qres_rewrite_pack(&seen, &note);
        if (result == QRES_OK) {
            result = qres_rewrite_unpack(how, note.data, note.size);
        }
        how->crlf = seen.crlf;
        how->rows_from = seen.rows_from;
        how->rows_end = seen.rows_end;
        qres_rewrite_free(&seen);
    }
    qres_buffer_free(&note);
    qres_dialect_free(&dialect);
    return result;
}

#endif
