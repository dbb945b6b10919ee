/*
 * rewritten_input.c: converts JSON Lines or aligned text while it is read.
 *
 * Module: file/write. Spec: spec/table.md 8.
 */
#include "file_write_private.h"

#include "base_collections.h"
#include "fault.h"

static int read_original(void *context, uint8_t *out, size_t size,
                         size_t *got) {
    struct rewritten_input *input = context;

    return pack_read(input->job, input->counts, out, size, got, input->fault);
}

int rewritten_read(void *context, uint8_t *out, size_t size, size_t *got) {
    struct rewritten_input *input = context;
    const struct pack_job *job = input->job;
    int result;

    if (job->convert != NULL) {
        result = job->convert(job->converter, input->counts, out, size, got,
                              input->fault);
        return result == QRES_OK
                   ? progress_tell(&job->progress, input->counts->bytes,
                                   job->in->size, input->fault)
                   : result;
    }
    input->rewriter.how = job->rewrite;
    input->rewriter.skip_names = job->tail != NULL;
    result = qres_rewriter_read(&input->rewriter, read_original, input, out,
                                size, got);
    return result == QRES_OK
               ? result
               : fault_set(input->fault, result, "cannot parse the input: %s",
                           qres_result_text(result));
}
