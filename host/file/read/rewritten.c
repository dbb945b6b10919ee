/*
 * rewritten.c: text between a file's own spelling and lines with tabs.
 *
 * Module: file/read. Spec: spec/table.md 8.
 */
#include "file_read_private.h"

#include "fault.h"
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
        output->layer.kind = output->how.layer;
        output->is_open = result == QRES_OK;
    }
    return tell(result, fault);
}

/* The last step: to UTF-8, or back to the original encoding. */
static int write_encoded(struct rewritten *output, struct output *out,
                         struct qres_cell text, bool is_last,
                         struct fault *fault) {
    struct qres_buffer *converted = &output->converted;
    int result;

    if (output->to_utf8 == NULL &&
        (!output->is_open || output->layer.kind == TEXT_LAYER_NONE)) {
        return output_write(out, text.text, text.size, fault);
    }
    converted->size = 0;
    result =
        output->to_utf8 != NULL
            ? table_encoding_stream(output->to_utf8, text, is_last, converted)
            : text_layer_remove(&output->layer, text, is_last, converted);
    return result == QRES_OK
               ? output_write(out, converted->data, converted->size, fault)
               : tell(result, fault);
}

static int write_on(struct rewritten *output, struct output *out,
                    struct qres_cell text, bool is_last, struct fault *fault) {
    if (output->is_open) {
        int result;

        output->text.size = 0;
        result = is_last ? qres_rewriter_end(&output->rewriter, &output->text)
                         : qres_rewriter_put(&output->rewriter, text.text,
                                             text.size, &output->text);
        if (result != QRES_OK) {
            return tell(result, fault);
        }
        text = (struct qres_cell){output->text.data, output->text.size};
    }
    return write_encoded(output, out, text, is_last, fault);
}

int rewritten_write(struct rewritten *output, struct output *out,
                    const uint8_t *text, size_t size, struct fault *fault) {
    return write_on(output, out, (struct qres_cell){text, size}, false, fault);
}

int rewritten_finish(struct rewritten *output, struct output *out,
                     struct fault *fault) {
    return output->is_open || output->to_utf8 != NULL
               ? write_on(output, out, (struct qres_cell){NULL, 0}, true, fault)
               : QRES_OK;
}

void rewritten_close(struct rewritten *rewritten) {
    qres_rewriter_free(&rewritten->rewriter);
    qres_rewrite_free(&rewritten->how);
    qres_buffer_free(&rewritten->text);
    qres_buffer_free(&rewritten->converted);
}
