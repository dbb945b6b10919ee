/*
 * sink.h: the interface of a consumer of a stream's rows.
 *
 * Module: recorder/stream. A sink sees each row once, on the thread of the
 * event loop, when the row is buffered and before it is durable.
 */
#ifndef QRESD_SINK_H
#define QRESD_SINK_H

#include "stream.h"

struct sink_context; /* what the recorder offers; see sink_table.h */

/* Only `put` is required. */
struct sink_type {
    size_t state_size;
    /* Whether a stream gets this sink. NULL: every stream does. */
    bool (*accepts)(const struct stream *stream,
                    const struct sink_context *context);
    /* Must not block. The row is valid during the call only. */
    void (*put)(struct sink *sink, const struct stream_row *row);
    /* The same for series; `numbers` has the series of each field. */
    void (*put_series)(struct sink *sink, const struct series_row *row,
                       const uint32_t *numbers, int64_t now_s);
    /* Numbers have changed: series i is now moved[i], or NAME_NONE if gone. */
    void (*renumber)(struct sink *sink, const uint32_t *moved, uint32_t count);
    /* Once a second, while more rows can follow. */
    void (*tick)(struct sink *sink);
    /* No more rows follow. The sink may still put rows into the stream. */
    void (*close)(struct sink *sink);
    /* Frees what the state points to, after the event loop has ended. */
    void (*release)(struct sink *sink);
};

struct sink {
    const struct sink_type *type;
    const struct sink_context *context;
    struct stream *stream;
    struct sink *next;
    void *state; /* [type->state_size], zeroed at first */
};

/* Adds a sink after the stream's others. Returns 0 or QRES_E_MEMORY. */
int sink_attach(struct stream *stream, const struct sink_type *type,
                const struct sink_context *context);
/* The stream's sink of this type, or NULL. */
const struct sink *sink_find(const struct stream *stream,
                             const struct sink_type *type);
/* For stream_close(). */
void sink_free_all(struct stream *stream);

#endif
