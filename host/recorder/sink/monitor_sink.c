/*
 * monitor_sink.c: feeds the column models and stores their hourly summaries.
 *
 * Module: recorder/sink.
 */
#include "monitor_sink.h"

#include "sink_table.h"

static void store_hours(struct sink *sink) {
    struct hour_batch *past = &((struct gauges *)sink->state)->past;

    if (past->row_count != 0) {
        struct qres_cells cells[HOUR_FIELD_COUNT];
        const struct stream_batch batch = {hour_fields, cells, HOUR_FIELD_COUNT,
                                           past->row_count};
        struct fault fault = {0};

        hour_batch_cells(past, cells);
        if (stream_put_batch(sink->stream, STREAM_HOURS, &batch, &fault) !=
            QRES_OK) {
            news("%s: an hourly summary was lost: %s",
                 sink->stream->config.name, fault.reason);
        }
        hour_batch_free(past);
    }
}

static void put_row(struct sink *sink, const struct stream_row *row) {
    const struct stream *stream = sink->stream;

    gauges_row(sink->state, row->header, row->cells, row->time_s,
               stream->is_history ? NULL : stream->config.hook,
               stream->config.name);
    store_hours(sink);
}

/* The current hour is stored too, although it is incomplete. */
static void close_monitor(struct sink *sink) {
    gauges_end_hour(sink->state);
    store_hours(sink);
}

static void release_monitor(struct sink *sink) {
    gauges_free(sink->state);
}

const struct sink_type monitor_sink = {
    .state_size = sizeof(struct gauges),
    .put = put_row,
    .close = close_monitor,
    .release = release_monitor,
};

const struct gauges *monitor_sink_gauges(const struct stream *stream) {
    const struct sink *sink = sink_find(stream, &monitor_sink);

    QRES_ASSERT(sink != NULL);
    return sink->state;
}
