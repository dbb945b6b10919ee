/*
 * rewritten_input.c: converts JSON Lines or aligned text while it is read.
 *
 * Module: file/write. Spec: spec/table.md 8.
 */
#include "rewritten_input.h"

#include "cell_text.h"

#define PIECE_SIZE 16384

static int read_on(struct rewritten_input *input) {
    uint8_t piece[PIECE_SIZE];
    size_t got = 0;
    int result = pack_read(input->job, input->counts, piece, sizeof piece, &got,
                           input->fault);

    input->text.size = 0;
    input->used = 0;
    if (result != QRES_OK) {
        return result;
    }
    input->is_ended = got == 0;
    result = input->is_ended ? qres_rewriter_end(&input->rewriter, &input->text)
                             : qres_rewriter_put(&input->rewriter, piece, got,
                                                 &input->text);
    return result == QRES_OK
               ? result
               : fault_set(input->fault, result, "cannot parse the input: %s",
                           qres_result_text(result));
}

int rewritten_read(struct rewritten_input *input, void *out, size_t size,
                   size_t *got) {
    const struct pack_job *job = input->job;
    int result = QRES_OK;

    if (job->convert != NULL) {
        result = job->convert(job->converter, input->counts, out, size, got,
                              input->fault);
        return result == QRES_OK
                   ? progress_tell(&job->progress, input->counts->bytes,
                                   job->in->size, input->fault)
                   : result;
    }
    if (job->rewrite == NULL) {
        return pack_read(job, input->counts, out, size, got, input->fault);
    }
    input->rewriter.how = job->rewrite;
    input->rewriter.skip_names = job->tail != NULL;
    while (result == QRES_OK && input->used == input->text.size &&
           !input->is_ended) {
        result = read_on(input);
    }
    *got = qres_buffer_drain(&input->text, &input->used, out, size);
    return result;
}

void rewritten_input_close(struct rewritten_input *input) {
    qres_rewriter_free(&input->rewriter);
    qres_buffer_free(&input->text);
}
