/*
 * monitor_sink.c: feeds the detectors, and stores hourly summaries of columns.
 *
 * Module: recorder/sink.
 */
#include "monitor_sink.h"

#include "sink_table.h"
#include "wall_clock.h"

struct monitor_state {
    struct gauges table;
    struct series_monitor series;
    struct anomaly_monitor anomalies;
};

static struct anomaly_monitor *anomalies_of(const struct sink *sink) {
    return &((struct monitor_state *)sink->state)->anomalies;
}

/* Prepares for a row. Returns NULL if anomaly detection is off. */
static struct anomaly_monitor *prepare_anomalies(const struct sink *sink,
                                                 int64_t now_s) {
    struct anomaly_monitor *monitor = anomalies_of(sink);
    const struct stream *stream = sink->stream;

    if (monitor->store.saver == NULL && sink->context->detectors != NULL) {
        monitor->store.saver = sink->context->detectors;
        monitor->store.stream = stream->config.name;
        monitor->sensitivity =
            settings_anomaly_sensitivity(sink->context->settings);
    }
    monitor->hook = stream->is_history ? NULL : stream->config.hook;
    monitor->now_s = now_s;
    return monitor->sensitivity != 0 ? monitor : NULL;
}

static struct gauges *table_of(const struct sink *sink) {
    return &((struct monitor_state *)sink->state)->table;
}

static struct series_monitor *series_of(const struct sink *sink) {
    struct series_monitor *monitor =
        &((struct monitor_state *)sink->state)->series;

    monitor->index = &sink->stream->series;
    monitor->stream = sink->stream->config.name;
    monitor->history_hook = sink->stream->config.hook;
    monitor->is_predictive = sink->stream->config.is_predictive;
    monitor->approximate_fields = sink->stream->approximate_fields;
    if (monitor->is_predictive) {
        monitor->counts.silent_devices = sink->stream->stats.silent_devices;
        monitor->counts.storm_devices = sink->stream->stats.storm_devices;
    }
    return monitor;
}

static struct learner_set *learners_of(const struct sink *sink) {
    struct learner_set *set = sink->context->learners;

    return set != NULL && learner_set_covers(set, sink->stream->config.name)
               ? set
               : NULL;
}

static void store_hours(struct sink *sink) {
    struct qres_buffer *past = &table_of(sink)->past;
    struct stream_row row = {.header = qres_cell_of(HOURS_HEADER),
                             .time_s = table_of(sink)->past_s,
                             .has_own_time = true};

    for (size_t start = 0, end = 0; end < past->size; end++) {
        if (past->data[end] != '\n') {
            continue;
        }
        row.cells = (struct qres_cell){past->data + start, end - start};
        if (stream_put_row(sink->stream, STREAM_HOURS, &row) != QRES_OK) {
            news("%s: an hourly summary was lost: out of memory",
                 sink->stream->config.name);
            break;
        }
        start = end + 1;
    }
    qres_buffer_free(past);
}

static void put_row(struct sink *sink, const struct stream_row *row) {
    const struct stream *stream = sink->stream;

    table_of(sink)->learners = learners_of(sink);
    table_of(sink)->anomalies = prepare_anomalies(sink, wall_clock_s());
    anomalies_of(sink)->time_s = row->time_s;
    gauges_row(table_of(sink), row->header, row->cells, row->time_s,
               stream->is_history ? NULL : stream->config.hook,
               stream->config.name);
    store_hours(sink);
}

static void put_series(struct sink *sink, const struct series_row *row,
                       const uint32_t *numbers, int64_t now_s) {
    const struct stream *stream = sink->stream;
    struct series_monitor *monitor = series_of(sink);

    monitor->anomalies = prepare_anomalies(sink, now_s);
    monitor->learners = learners_of(sink);
    series_monitor_put(monitor, row, numbers, now_s,
                       stream->is_history ? NULL : stream->config.hook);
}

static void renumber_series(struct sink *sink, const uint32_t *moved,
                            uint32_t count) {
    series_monitor_renumber(series_of(sink), moved, count);
}

static void tick_monitor(struct sink *sink) {
    const struct stream_config *config = &sink->stream->config;
    int64_t now_s = wall_clock_s();

    series_monitor_tick(series_of(sink), now_s, config->hook);
    event_limit_summarise(&anomalies_of(sink)->limit, config->hook,
                          config->name, now_s);
    detector_store_tick(&anomalies_of(sink)->store, config->hook->loop);
}

/* The current hour is stored too, although it is incomplete. */
static void close_monitor(struct sink *sink) {
    struct series_monitor *series = series_of(sink);

    gauges_end_hour(table_of(sink));
    store_hours(sink);
    series->limit.summarised_s = 0; /* there is no next minute */
    event_limit_summarise(&series->limit, sink->stream->config.hook,
                          series->stream, wall_clock_s());
    anomalies_of(sink)->limit.summarised_s = 0;
    event_limit_summarise(&anomalies_of(sink)->limit, sink->stream->config.hook,
                          series->stream, wall_clock_s());
}

static void release_monitor(struct sink *sink) {
    gauges_free(table_of(sink));
    series_monitor_free(series_of(sink));
    detector_store_close(&anomalies_of(sink)->store);
}

const struct sink_type monitor_sink = {
    .state_size = sizeof(struct monitor_state),
    .put = put_row,
    .put_series = put_series,
    .renumber = renumber_series,
    .tick = tick_monitor,
    .close = close_monitor,
    .release = release_monitor,
};

static const struct sink *find_monitor(const struct stream *stream) {
    const struct sink *sink = sink_find(stream, &monitor_sink);

    QRES_ASSERT(sink != NULL);
    return sink;
}

const struct gauges *monitor_sink_gauges(const struct stream *stream) {
    return table_of(find_monitor(stream));
}

const struct series_monitor *monitor_sink_series(const struct stream *stream) {
    return series_of(find_monitor(stream));
}

struct device_silence *monitor_sink_silence(struct stream *stream,
                                            struct silence_output *output) {
    struct series_monitor *monitor = series_of(find_monitor(stream));

    *output = (struct silence_output){monitor->stream, stream->config.hook,
                                      &monitor->limit};
    return &monitor->silence;
}

uint64_t monitor_sink_anomaly_count(const struct stream *stream) {
    return anomalies_of(find_monitor(stream))->event_count;
}
