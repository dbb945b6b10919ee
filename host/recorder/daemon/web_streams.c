/*
 * web_streams.c: the metrics of streams, columns and series.
 *
 * Module: recorder/daemon. A value that was not measured yet is left out.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"

/* In the order of read_stream_metric(). */
static const struct described_metric stream_metrics[] = {
    {"qres_stream_rows_read_total", "counter",
     "Rows read from the source since the recorder started."},
    {"qres_stream_rows_safe_total", "counter",
     "Rows synced to disk since the recorder started."},
    {"qres_stream_rows_rejected_total", "counter",
     "Rows that were malformed or exceeded a limit; the log gives the reason."},
    {"qres_stream_rows_routed_total", "counter",
     "Rows of line protocol passed to the streams of their measurements."},
    {"qres_stream_text_lines_safe_total", "counter",
     "Unparsed lines synced to the stream NAME.text."},
    {"qres_stream_datagrams_dropped_total", "counter",
     "Datagrams dropped by the kernel or because the disk was too slow."},
    {"qres_stream_time_outliers_total", "counter",
     "Rows whose timestamp is far from those of the other rows."},
    {"qres_stream_rows_late_total", "counter",
     "Rows that arrived too late to send notifications; see late-after."},
    {"qres_stream_last_timestamp_seconds", "gauge",
     "Unix time at which the source last delivered input."},
    {"qres_stream_writes", "gauge",
     "1 if the stream's rows can be written to disk, 0 while writing fails; "
     "the log gives the reason."},
    {"qres_stream_bits_per_sample", "gauge",
     "Compressed bits per sample, including the timestamp column."},
    {"qres_stream_ratio", "gauge",
     "Compression ratio: CSV bytes divided by compressed bytes."},
    {"qres_stream_series", "gauge",
     "Series of the stream that count towards max-series."},
    {"qres_stream_series_stuck", "gauge",
     "Series whose value has repeated for longer than ever before."},
    {"qres_stream_anomalies_total", "counter",
     "Anomalies in all columns and series since the recorder started."},
    {"qres_stream_anomalies_unsilenced_total", "counter",
     "Anomalies that no silence covered."},
    {"qres_stream_devices", "gauge",
     "Distinct keys (sets of tags) of those series."},
    {"qres_stream_devices_silent", "gauge",
     "Devices that have stopped reporting while others continue."}};

/* NAN if there is no value yet. */
static double read_stream_metric(const struct stream *stream, size_t metric) {
    const struct stream_stats *stats = &stream->stats;
    const struct stream_monitor *monitor = &stream->monitor;
    double columns = (double)monitor->column_count;
    double samples = (double)stats->gain_rows * (columns - 1);
    double size = (double)stats->gain.after;
    uint32_t devices = stream->series.keys.count;
    const double none = (double)NAN;
    const double values[] = {
        (double)stats->read[STREAM_ROWS],
        (double)stats->durable[STREAM_ROWS],
        (double)stats->rejected,
        (double)((const struct source *)stream->config.context)
            ->measurements.row_count,
        (double)stats->durable[STREAM_TEXT],
        (double)stats->dropped,
        (double)stats->time_outliers,
        (double)monitor->late_count,
        stats->last_input_s != 0 ? (double)stats->last_input_s : none,
        !stream->is_failing,
        samples > 0 ? 8 * size / samples : none,
        size > 0 ? (double)stats->gain.before / size : none,
        series_index_count(&stream->series),
        devices != 0 ? monitor->stuck_series : none,
        (double)monitor->anomaly_count,
        (double)monitor->unsilenced_count,
        devices != 0 ? devices : none,
        devices != 0 ? monitor->silence.silent_count + stats->silent_devices
                     : none};

    _Static_assert(sizeof values / sizeof *values ==
                       sizeof stream_metrics / sizeof *stream_metrics,
                   "each metric has a value");
    return values[metric];
}

/* `name` receives the text of the label. */
static struct metric_label label_stream(const struct stream *stream,
                                        char name[STREAM_NAME_SIZE]) {
    stream_name_list(stream->config.state, stream->config.name, name);
    return (struct metric_label){"stream", name, strlen(name)};
}

static void write_streams(const struct source_set *set, const bool *is_shown,
                          FILE *out) {
    for (unsigned i = 0; i < sizeof stream_metrics / sizeof stream_metrics[0];
         i++) {
        const struct described_metric *metric = &stream_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t k = 0; k < set->count; k++) {
            const struct stream *stream = &set->sources[k].stream;
            char name[STREAM_NAME_SIZE];
            struct metric_label label = label_stream(stream, name);
            double value = read_stream_metric(stream, i);

            if (!isnan(value) && is_shown[k]) {
                metric_put(out, metric->name, &label, 1, value);
            }
        }
    }
}

/* ---- columns and series ------------------------------------------------- */

/* In the order of put_column_metric(). */
static const struct described_metric column_metrics[] = {
    {"qres_anomalies_total", "counter",
     "Anomalies in the column or series since the recorder started."},
    {"qres_trend", "gauge",
     "Early warning: 1 during a sustained rise of the column or series, -1 "
     "during a sustained fall, otherwise 0."},
    {"qres_regime", "gauge",
     "Regime of the column or series: 0 calm, 1 prestorm, 2 storm (anomaly), 3 "
     "adapting."}};

struct metric_output {
    const struct described_metric *metric;
    FILE *out;
    struct metric_label stream;
};

static void put_column_metric(void *context, const void *column, size_t size,
                              const struct gauge *gauge) {
    const struct metric_output *output = context;
    const struct metric_label labels[] = {output->stream,
                                          {"column", column, size}};
    const double values[] = {
        gauge->anomaly != NULL ? gauge->anomaly->event_count : 0,
        gauge->trend.direction, gauge_regime(gauge)};

    metric_put(output->out, output->metric->name, labels, 2,
               values[output->metric - column_metrics]);
}

/* Returns the number of series that were left out. */
static size_t write_column_metric(const struct source_set *set,
                                  const bool *is_shown,
                                  const struct described_metric *metric,
                                  FILE *out) {
    struct series_listing listing = series_listing_begin(set);

    metric_begin(out, metric->name, metric->type, metric->help);
    for (size_t i = 0; i < set->count; i++) {
        const struct stream *stream = &set->sources[i].stream;
        char name[STREAM_NAME_SIZE];
        struct metric_output output = {metric, out, label_stream(stream, name)};

        if (is_shown[i]) {
            series_listing_visit(&listing, stream, put_column_metric, &output);
        }
    }
    return listing.omitted;
}

void web_write_stream_metrics(const struct web_call *call, FILE *out) {
    const struct source_set *set = call->web->config.status->set;
    bool *is_shown = calloc(set->count + 1, sizeof *is_shown);
    size_t omitted = 0;

    if (is_shown == NULL) {
        return;
    }
    for (size_t i = 0; i < set->count; i++) {
        is_shown[i] = !set->sources[i].is_dropped &&
                      web_covers(call, set->sources[i].stream.config.name);
    }
    write_streams(set, is_shown, out);
    for (size_t i = 0; i < sizeof column_metrics / sizeof *column_metrics;
         i++) {
        omitted = write_column_metric(set, is_shown, &column_metrics[i], out);
    }
    free(is_shown);
    metric_write_one(out, "qres_regime_omitted_series", "gauge",
                     "Series left out of qres_regime by the limits on labels.",
                     (double)omitted);
}

void web_write_limit_metrics(const struct source_set *set, FILE *out) {
    metric_write_one(out, "qres_series", "gauge",
                     "Series of all streams that count towards max-series.",
                     set->budget.count);
    metric_write_one(out, "qres_series_limit", "gauge",
                     "The setting max-series.", set->budget.max);
    metric_write_one(out, "qres_measurement_streams", "gauge",
                     "Streams that line protocol has created in this run.",
                     (double)source_set_measurement_count(set));
    metric_write_one(out, "qres_measurement_streams_limit", "gauge",
                     "The setting max-streams.", set->settings->max_streams);
}
