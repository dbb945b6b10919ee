/*
 * monitor_sink.c: feeds the column models and stores their hourly summaries.
 *
 * Module: recorder/sink.
 */
#include "monitor_sink.h"

#include "sink_table.h"

static void store_hours(struct sink *sink) {
    static const char header[] = GAUGES_HOURS;
    struct gauges *gauges = sink->state;
    struct qres_buffer *past = &gauges->past;

    if (past->size != 0) {
        const struct stream_row rows = {
            .header = {(const uint8_t *)header, sizeof header - 1},
            .cells = {past->data, past->size - 1},
            .time_s = gauges->past_s};

        (void)stream_put_row(sink->stream, STREAM_HOURS, &rows);
        past->size = 0;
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
    struct gauges *gauges = sink->state;

    gauges_end_hour(gauges,
                    (struct qres_cell){gauges->names.data, gauges->names.size});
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
