/*
 * rewritten.c: text between a file's own spelling and lines with tabs.
 *
 * Host room: file. Spec: spec/table.md 8.
 */
#include "rewritten.h"

static int tell(int result, struct fault *fault) {
    return result == QRES_OK || fault->result != QRES_OK
               ? result
               : fault_set(fault, result, "cannot restore the text: %s",
                           qres_result_text(result));
}

int rewritten_open(struct rewritten *output, const struct source_format *source,
                   struct fault *fault) {
    int result = QRES_OK;

    if (source->rewrite != NULL) {
        result = qres_rewrite_unpack(&output->how, source->rewrite,
                                     source->rewrite_size);
        output->rewriter.how = &output->how;
        output->rewriter.back = true;
        output->is_open = result == QRES_OK;
    }
    return tell(result, fault);
}

static int write_on(struct rewritten *output, struct output *out, int result,
                    struct fault *fault) {
    size_t size = output->text.size;

    output->text.size = 0;
    return result == QRES_OK ? output_write(out, output->text.data, size, fault)
                             : tell(result, fault);
}

int rewritten_write(struct rewritten *output, struct output *out,
                    const uint8_t *text, size_t size, struct fault *fault) {
    return output->is_open ? write_on(output, out,
                                      qres_rewriter_put(&output->rewriter, text,
                                                        size, &output->text),
                                      fault)
                           : output_write(out, text, size, fault);
}

int rewritten_finish(struct rewritten *output, struct output *out,
                     struct fault *fault) {
    return output->is_open
               ? write_on(output, out,
                          qres_rewriter_end(&output->rewriter, &output->text),
                          fault)
               : QRES_OK;
}

void rewritten_close(struct rewritten *rewritten) {
    qres_rewriter_free(&rewritten->rewriter);
    qres_rewrite_free(&rewritten->how);
    qres_buffer_free(&rewritten->text);
}
