/*
 * sink_table.c: the consumers of the rows of streams.
 *
 * Module: recorder/sink.
 */
#include "sink_table.h"

/* Each row goes to the sinks in this order. */
static const struct sink_type *const sink_table[] = {
    &monitor_sink, /* detects anomalies and summarises each hour */
    &node_sink,    /* informs a neighbourhood; uses the monitor's results */
    NULL};

int sink_table_attach(struct stream *stream,
                      const struct sink_context *context) {
    int result = QRES_OK;

    for (size_t i = 0; sink_table[i] != NULL && result == QRES_OK; i++) {
        const struct sink_type *type = sink_table[i];

        if (type->accepts == NULL || type->accepts(stream, context)) {
            result = sink_attach(stream, type, context);
        }
    }
    return result;
}
