/*
 * sink.c: the list of a stream's sinks.
 *
 * Module: recorder/stream.
 */
#include "sink.h"

#include <stdlib.h>

int sink_attach(struct stream *stream, const struct sink_type *type,
                const struct sink_context *context) {
    struct sink **last = &stream->sinks;
    struct sink *sink = malloc(sizeof *sink);
    void *state = type->state_size == 0 ? NULL : calloc(1, type->state_size);

    QRES_ASSERT(type->put != NULL);
    if (sink == NULL || (state == NULL && type->state_size != 0)) {
        free(sink);
        free(state);
        return QRES_E_MEMORY;
    }
    *sink = (struct sink){type, context, stream, NULL, state};
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = sink;
    return QRES_OK;
}

const struct sink *sink_find(const struct stream *stream,
                             const struct sink_type *type) {
    const struct sink *sink = stream->sinks;

    while (sink != NULL && sink->type != type) {
        sink = sink->next;
    }
    return sink;
}

void sink_free_all(struct stream *stream) {
    while (stream->sinks != NULL) {
        struct sink *sink = stream->sinks;

        stream->sinks = sink->next;
        if (sink->type->release != NULL) {
            sink->type->release(sink);
        }
        free(sink->state);
        free(sink);
    }
}
