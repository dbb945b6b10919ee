/*
 * web_streams.c: the metrics of streams, columns and series.
 *
 * Module: recorder/serve. A value that was not measured yet is left out.
 */
#include <string.h>

#include "measurement_input.h"
#include "metrics_text.h"
#include "monitor_sink.h"
#include "series_listing.h"
#include "web_parts.h"

struct stream_metric {
    const char *name;
    const char *type;
    const char *help;
    /* False: there is none yet. */
    bool (*read)(const struct stream *stream, double *value);
};

static bool rows_read(const struct stream *stream, double *value) {
    *value = (double)stream->stats.read[STREAM_ROWS];
    return true;
}

static bool rows_safe(const struct stream *stream, double *value) {
    *value = (double)stream->stats.durable[STREAM_ROWS];
    return true;
}

static bool lines_of_text(const struct stream *stream, double *value) {
    *value = (double)stream->stats.durable[STREAM_TEXT];
    return true;
}

static bool dropped(const struct stream *stream, double *value) {
    *value = (double)stream->stats.dropped;
    return true;
}

static bool time_outliers(const struct stream *stream, double *value) {
    *value = (double)stream->stats.time_outliers;
    return true;
}

static bool last_time(const struct stream *stream, double *value) {
    *value = (double)stream->stats.last_input_s;
    return stream->stats.last_input_s != 0;
}

static bool writes(const struct stream *stream, double *value) {
    *value = !stream->is_failing;
    return true;
}

static bool bits_per_sample(const struct stream *stream, double *value) {
    size_t columns = monitor_sink_gauges(stream)->count;
    double samples = (double)stream->stats.gain_rows * (double)(columns - 1);

    if (columns < 2 || stream->stats.gain_rows == 0) {
        return false;
    }
    *value = 8 * (double)stream->stats.gain.after / samples;
    return true;
}

static bool ratio(const struct stream *stream, double *value) {
    if (stream->stats.gain.after == 0) {
        return false;
    }
    *value =
        (double)stream->stats.gain.before / (double)stream->stats.gain.after;
    return true;
}

static bool rows_rejected(const struct stream *stream, double *value) {
    *value = (double)stream->stats.rejected;
    return true;
}

static bool rows_routed(const struct stream *stream, double *value) {
    *value = (double)measurement_input_row_count(stream->config.context);
    return true;
}

static bool series_count(const struct stream *stream, double *value) {
    *value = series_index_count(&stream->series);
    return true;
}

static bool series_stuck(const struct stream *stream, double *value) {
    *value = monitor_sink_series(stream)->counts.stuck_series;
    return stream->series.keys.count != 0;
}

static bool device_count(const struct stream *stream, double *value) {
    *value = stream->series.keys.count;
    return stream->series.keys.count != 0;
}

static bool devices_silent(const struct stream *stream, double *value) {
    *value = monitor_sink_series(stream)->counts.silent_devices;
    return stream->series.keys.count != 0;
}

static bool anomaly_count(const struct stream *stream, double *value) {
    *value = (double)monitor_sink_anomaly_count(stream);
    return true;
}

static const struct stream_metric stream_metrics[] = {
    {"qres_stream_rows_read_total", "counter",
     "Rows read from the source since the recorder started.", rows_read},
    {"qres_stream_rows_safe_total", "counter",
     "Rows synced to disk since the recorder started.", rows_safe},
    {"qres_stream_rows_rejected_total", "counter",
     "Rows that were malformed or exceeded a limit; the log gives the reason.",
     rows_rejected},
    {"qres_stream_rows_routed_total", "counter",
     "Rows of line protocol passed to the streams of their measurements.",
     rows_routed},
    {"qres_stream_text_lines_safe_total", "counter",
     "Unparsed lines synced to the stream NAME.text.", lines_of_text},
    {"qres_stream_datagrams_dropped_total", "counter",
     "Datagrams dropped by the kernel or because the disk was too slow.",
     dropped},
    {"qres_stream_time_outliers_total", "counter",
     "Rows whose timestamp is far from those of the other rows.",
     time_outliers},
    {"qres_stream_last_timestamp_seconds", "gauge",
     "Unix time at which the source last delivered input.", last_time},
    {"qres_stream_writes", "gauge",
     "1 if the stream's rows can be written to disk, 0 while writing fails; "
     "the log gives the reason.",
     writes},
    {"qres_stream_bits_per_sample", "gauge",
     "Compressed bits per sample, including the timestamp column.",
     bits_per_sample},
    {"qres_stream_ratio", "gauge",
     "Compression ratio: CSV bytes divided by compressed bytes.", ratio},
    {"qres_stream_series", "gauge",
     "Series of the stream that count towards max-series.", series_count},
    {"qres_stream_series_stuck", "gauge",
     "Series whose value has repeated for longer than ever before.",
     series_stuck},
    {"qres_stream_anomalies_total", "counter",
     "Anomalies in all columns and series since the recorder started.",
     anomaly_count},
    {"qres_stream_devices", "gauge",
     "Distinct keys (sets of tags) of those series.", device_count},
    {"qres_stream_devices_silent", "gauge",
     "Devices that have stopped reporting while others continue.",
     devices_silent}};

/* `name` receives the text of the label. */
static struct metric_label label_stream(const struct stream *stream,
                                        char name[STREAM_NAME_SIZE]) {
    stream_name_show(stream->config.name, name);
    return (struct metric_label){"stream", name, strlen(name)};
}

static void write_streams(const struct source_set *set, FILE *out) {
    for (unsigned i = 0; i < sizeof stream_metrics / sizeof stream_metrics[0];
         i++) {
        const struct stream_metric *metric = &stream_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t k = 0; k < set->count; k++) {
            const struct stream *stream = &set->sources[k].stream;
            char name[STREAM_NAME_SIZE];
            struct metric_label label = label_stream(stream, name);
            double value;

            if (metric->read(stream, &value)) {
                metric_put(out, metric->name, &label, 1, value);
            }
        }
    }
}

/* ---- columns and series ------------------------------------------------- */

struct column_metric {
    const char *name;
    const char *type;
    const char *help;
    double (*read)(const struct gauge *gauge);
};

static double read_regime(const struct gauge *gauge) {
    return gauge_regime(gauge);
}

static double read_anomalies(const struct gauge *gauge) {
    return gauge->anomaly != NULL ? gauge->anomaly->event_count : 0;
}

static double read_trend(const struct gauge *gauge) {
    return gauge->trend.direction;
}

static const struct column_metric column_metrics[] = {
    {"qres_anomalies_total", "counter",
     "Anomalies in the column or series since the recorder started.",
     read_anomalies},
    {"qres_trend", "gauge",
     "Early warning: 1 during a sustained rise of the column or series, -1 "
     "during a sustained fall, otherwise 0.",
     read_trend},
    {"qres_regime", "gauge",
     "Regime of the column or series: 0 calm, 1 prestorm, 2 storm (anomaly), 3 "
     "adapting.",
     read_regime}};

struct metric_output {
    const struct column_metric *metric;
    FILE *out;
    struct metric_label stream;
};

static void put_column_metric(const struct metric_output *output,
                              const void *column, size_t size,
                              const struct gauge *gauge) {
    const struct metric_label labels[] = {output->stream,
                                          {"column", column, size}};

    metric_put(output->out, output->metric->name, labels, 2,
               output->metric->read(gauge));
}

static void put_series_metric(void *context, const char *label,
                              const struct gauge *gauge) {
    put_column_metric(context, label, strlen(label), gauge);
}

/* Returns the number of series that were left out. */
static size_t write_column_metric(const struct source_set *set,
                                  const struct column_metric *metric,
                                  FILE *out) {
    struct series_listing listing = series_listing_begin(set);

    metric_begin(out, metric->name, metric->type, metric->help);
    for (size_t i = 0; i < set->count; i++) {
        const struct stream *stream = &set->sources[i].stream;
        const struct gauges *gauges = monitor_sink_gauges(stream);
        struct unique_names columns = web_column_names(gauges);
        char name[STREAM_NAME_SIZE];
        struct metric_output output = {metric, out, label_stream(stream, name)};

        for (size_t k = 0; k < columns.count; k++) {
            if (gauge_has_model(&gauges->columns[k].gauge)) {
                put_column_metric(&output, columns.items[k].data,
                                  columns.items[k].size,
                                  &gauges->columns[k].gauge);
            }
        }
        series_listing_visit(&listing, stream, &columns, put_series_metric,
                             &output);
        unique_names_free(&columns);
    }
    return listing.omitted;
}

void web_write_stream_metrics(const struct source_set *set, FILE *out) {
    const struct settings *settings = set->settings;
    size_t omitted = 0;

    write_streams(set, out);
    for (size_t i = 0; i < sizeof column_metrics / sizeof *column_metrics;
         i++) {
        omitted = write_column_metric(set, &column_metrics[i], out);
    }
    metric_write_one(out, "qres_regime_omitted_series", "gauge",
                     "Series left out of qres_regime by the limits on labels.",
                     (double)omitted);
    metric_write_one(out, "qres_series", "gauge",
                     "Series of all streams that count towards max-series.",
                     set->budget.count);
    metric_write_one(out, "qres_series_limit", "gauge",
                     "The setting max-series.", set->budget.max);
    metric_write_one(out, "qres_measurement_streams", "gauge",
                     "Streams that line protocol has created in this run.",
                     (double)source_set_measurement_count(set));
    metric_write_one(out, "qres_measurement_streams_limit", "gauge",
                     "The setting max-streams.", settings->max_streams);
}
