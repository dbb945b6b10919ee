/*
 * web_metrics.c: GET /metrics.
 *
 * Program: qresd. A value that was not measured yet is left out.
 */
#include <stdlib.h>
#include <math.h>
#include <string.h>

#include "metrics_text.h"
#include "monitor_sink.h"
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

static const struct stream_metric stream_metrics[] = {
    {"qres_stream_rows_read_total", "counter",
     "Rows read from the source since the recorder started.", rows_read},
    {"qres_stream_rows_safe_total", "counter",
     "Rows synced to disk since the recorder started.", rows_safe},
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
     "Compression ratio: CSV bytes divided by compressed bytes.", ratio}};

static void write_streams(const struct status *status, FILE *out) {
    for (unsigned i = 0; i < sizeof stream_metrics / sizeof stream_metrics[0];
         i++) {
        const struct stream_metric *metric = &stream_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t k = 0; k < status->set->count; k++) {
            const struct stream *stream = &status->set->sources[k].stream;
            struct metric_label label = {"stream", stream->config.name,
                                         strlen(stream->config.name)};
            double value;

            if (metric->read(stream, &value)) {
                metric_put(out, metric->name, &label, 1, value);
            }
        }
    }
}

/* ---- columns ------------------------------------------------------------ */

static struct metric_label
label_of(const char *name, const struct unique_names *list, size_t index) {
    return (struct metric_label){name, (const char *)list->names[index].data,
                                 list->names[index].size};
}

static void write_regimes(const struct status *status, FILE *out) {
    static const char name[] = "qres_regime";

    metric_begin(out, name, "gauge",
                 "Regime of the column: 0 calm, 1 prestorm, 2 storm (anomaly), "
                 "3 adapting.");
    for (size_t i = 0; i < status->set->count; i++) {
        const struct stream *stream = &status->set->sources[i].stream;
        const struct gauges *gauges = monitor_sink_gauges(stream);
        struct unique_names columns = web_column_names(gauges);

        for (size_t k = 0; k < columns.count; k++) {
            struct metric_label labels[] = {
                {"stream", stream->config.name, strlen(stream->config.name)},
                label_of("column", &columns, k)};

            if (gauges->columns[k].seen == GAUGE_FIRST) {
                metric_put(out, name, labels, 2,
                           gauges->columns[k].detector.regime);
            }
        }
        unique_names_free(&columns);
    }
}

/* ---- the swarm ---------------------------------------------------------- */

static double bytes_of(const struct membership_counts *counts, unsigned which) {
    return (double)(which == 0 ? counts->sent : counts->heard);
}

static double round_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return (double)counts->round;
}

static double peers_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return counts->peers;
}

static double bans_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return counts->bans;
}

static double epsilon_of(const struct membership_counts *counts,
                         unsigned which) {
    (void)which;
    return counts->epsilon;
}

static double left_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return counts->releases_left;
}

static double masked_of(const struct membership_counts *counts,
                        unsigned which) {
    return counts->masked[which];
}

static double masked_bytes_of(const struct membership_counts *counts,
                              unsigned which) {
    return counts->masked_bytes[which];
}

static double proofs_of(const struct membership_counts *counts,
                        unsigned which) {
    return counts->proofs[which];
}

static double owing_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return counts->owing;
}

static double model_step_of(const struct membership_counts *counts,
                            unsigned which) {
    (void)which;
    return counts->model_step;
}

static double model_members_of(const struct membership_counts *counts,
                               unsigned which) {
    (void)which;
    return counts->model_members;
}

static double model_error_of(const struct membership_counts *counts,
                             unsigned which) {
    (void)which;
    return counts->model_error;
}

static double model_converged_of(const struct membership_counts *counts,
                                 unsigned which) {
    (void)which;
    return counts->model_converged;
}

static double submissions_of(const struct membership_counts *counts,
                             unsigned which) {
    (void)which;
    return counts->submissions;
}

static double scale_of(const struct membership_counts *counts, unsigned which) {
    (void)which;
    return counts->scale;
}

static double vanished_of(const struct membership_counts *counts,
                          unsigned which) {
    (void)which;
    return counts->vanished;
}

/* `values` are those of a further label; none has one value. */
static const struct swarm_metric {
    const char *name;
    const char *type;
    const char *help;
    const char *label;
    const char *values[2];
    double (*read)(const struct membership_counts *counts, unsigned which);
} swarm_metrics[] = {
    {"qres_gossip_bytes_total",
     "counter",
     "Gossip payload bytes sent and received, excluding link overhead.",
     "dir",
     {"out", "in"},
     bytes_of},
    {"qres_round",
     "gauge",
     "Current round according to the clock of this node.",
     NULL,
     {""},
     round_of},
    {"qres_peers",
     "gauge",
     "Peers with an open link to this node.",
     NULL,
     {""},
     peers_of},
    {"qres_bans_total",
     "counter",
     "Nodes banned for signing conflicting model updates.",
     "reason",
     {"equivocation"},
     bans_of},
    {"qres_model_step",
     "gauge",
     "Training step of the newest global model.",
     NULL,
     {""},
     model_step_of},
    {"qres_model_contributors",
     "gauge",
     "Members whose updates are in the newest global model.",
     NULL,
     {""},
     model_members_of},
    {"qres_model_error",
     "gauge",
     "Global error: the trimmed mean of the errors that members report.",
     NULL,
     {""},
     model_error_of},
    {"qres_model_converged",
     "gauge",
     "1 if the global model has converged (error below 0.01), else 0.",
     NULL,
     {""},
     model_converged_of},
    {"qres_model_submissions_total",
     "counter",
     "Weight vectors submitted to this node, excluding retries.",
     NULL,
     {""},
     submissions_of},
    {"qres_model_scale",
     "gauge",
     "Factor that keeps the last submission from rounding to zero.",
     NULL,
     {""},
     scale_of},
    {"qres_model_vanished_weights",
     "gauge",
     "Nonzero weights of the last submission that became 0 in Q16.16.",
     NULL,
     {""},
     vanished_of},
    {"qres_privacy_epsilon",
     "gauge",
     "Differential privacy budget (epsilon) spent so far.",
     NULL,
     {""},
     epsilon_of},
    {"qres_privacy_releases_left",
     "gauge",
     "Noised updates that the remaining privacy budget allows.",
     NULL,
     {""},
     left_of},
    {"qres_masked_rounds_total",
     "counter",
     "Secure aggregation rounds that produced a sum or failed (void).",
     "result",
     {"sum", "void"},
     masked_of},
    {"qres_masked_bytes_total",
     "counter",
     "Bytes sent for secure aggregation, including UDP and IP headers.",
     "part",
     {"own", "aggregator"},
     masked_bytes_of},
    {"qres_masked_proofs_total",
     "counter",
     "Norm proofs from other nodes that were valid (good) or invalid (false).",
     "result",
     {"good", "false"},
     proofs_of},
    {"qres_masked_owing",
     "gauge",
     "Nodes excluded from secure aggregation until they send a norm proof.",
     NULL,
     {""},
     owing_of}};

/* Of one swarm; what it lacks is NAN, and left out. */
static void write_values(const struct swarm_metric *metric,
                         const struct membership_counts *counts,
                         struct metric_label swarm, FILE *out) {
    for (unsigned n = 0; n < 2 && metric->values[n] != NULL; n++) {
        struct metric_label labels[] = {
            swarm,
            {metric->label, metric->values[n], strlen(metric->values[n])}};
        double value = metric->read(counts, n);

        if (!isnan(value)) {
            metric_put(out, metric->name, labels, metric->label == NULL ? 1 : 2,
                       value);
        }
    }
}

static void write_swarms(struct membership *membership,
                         const struct unique_names *swarms, FILE *out) {
    struct membership_counts counts;

    for (unsigned i = 0; i < sizeof swarm_metrics / sizeof *swarm_metrics;
         i++) {
        const struct swarm_metric *metric = &swarm_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t k = 0; membership_count(membership, k, &counts); k++) {
            write_values(metric, &counts, label_of("swarm", swarms, k), out);
        }
    }
}

/* A swarm has one node here, and a neighbourhood has no such counts. */
static void write_fleet(struct membership *membership,
                        const struct unique_names *swarms, bool asks,
                        FILE *out) {
    static const char name[] = "qres_members";
    static const char *const states[MEMBERSHIP_STATES] = {
        "calm", "prestorm", "storm", "adapting", "unknown", "silent"};
    uint32_t counts[MEMBERSHIP_STATES];
    const char *swarm;

    metric_begin(
        out, name, "gauge",
        "Swarm nodes by regime; /metrics?fleet=yes polls all nodes for it.");
    for (size_t i = 0; i < JOINS_MOST; i++) {
        if (!membership_fleet(membership, i, asks, &swarm, counts)) {
            continue;
        }
        for (unsigned k = 0; k < MEMBERSHIP_STATES; k++) {
            struct metric_label labels[] = {
                label_of("swarm", swarms, i),
                {"state", states[k], strlen(states[k])}};

            metric_put(out, name, labels, 2, counts[k]);
        }
    }
}

/* Each bucket has what the ones before it have, too. */
static void write_delivery(struct membership *membership,
                           const struct unique_names *swarms, FILE *out) {
    struct membership_counts counts;

    metric_begin(
        out, "qres_slot_delivery_seconds", "histogram",
        "Delay from the start of a round to the arrival of a model update.");
    for (size_t k = 0; membership_count(membership, k, &counts); k++) {
        struct metric_label labels[] = {label_of("swarm", swarms, k),
                                        {"le", "+Inf", 4}};
        uint64_t count = 0;
        char bound[24];

        for (unsigned i = 0; i <= counts.bound_count; i++) {
            count += counts.within[i];
            if (i < counts.bound_count) {
                (void)snprintf(bound, sizeof bound, "%g", counts.bounds[i]);
            }
            labels[1].text = i < counts.bound_count ? bound : "+Inf";
            labels[1].size = strlen(labels[1].text);
            metric_put(out, "qres_slot_delivery_seconds_bucket", labels, 2,
                       (double)count);
        }
        metric_put(out, "qres_slot_delivery_seconds_sum", labels, 1,
                   counts.sum_s);
        metric_put(out, "qres_slot_delivery_seconds_count", labels, 1,
                   (double)count);
    }
}

/* A swarm and a neighbourhood may have the same name. */
static void write_membership(struct membership *membership, bool asks,
                             FILE *out) {
    struct membership_counts counts;
    struct unique_names swarms = {0};
    bool has_names = true;

    for (size_t i = 0; has_names && membership_count(membership, i, &counts);
         i++) {
        has_names =
            unique_names_add(&swarms, counts.swarm, strlen(counts.swarm));
    }
    if (has_names && unique_names_finish(&swarms)) {
        write_swarms(membership, &swarms, out);
        write_fleet(membership, &swarms, asks, out);
        write_delivery(membership, &swarms, out);
    }
    unique_names_free(&swarms);
}

/* ---- the process -------------------------------------------------------- */

static void write_one(FILE *out, const char *name, const char *type,
                      const char *help, double value) {
    metric_begin(out, name, type, help);
    metric_put(out, name, NULL, 0, value);
}

static void write_process(struct web *web, FILE *out) {
    struct process_load *load = &web->config.status->load;
    struct http_counts counts;

    process_load_look(load);
    http_count(web->server, &counts);
    write_one(out, "qres_uptime_seconds", "gauge",
              "Time since the recorder started.",
              (double)(load->now_us - load->start_us) / 1e6);
    write_one(out, "process_cpu_seconds_total", "counter",
              "CPU time used by the recorder and its finished child processes.",
              (double)load->cpu_us / 1e6);
    write_one(out, "process_resident_memory_bytes", "gauge",
              "Resident memory of the recorder.", (double)load->resident);
    write_one(out, "qres_anonymous_memory_bytes", "gauge",
              "Resident memory that is not backed by a file.",
              (double)load->anonymous);
    write_one(out, "qres_http_requests_total", "counter",
              "HTTP requests received.", (double)counts.requests);
    write_one(out, "qres_influx_rejected_total", "counter",
              "Lines of InfluxDB writes that were rejected before they reached "
              "a stream.",
              (double)web->ingest.rejected_count);
    write_one(out, "qres_http_refused_total", "counter",
              "HTTP requests rejected by the rate limit or the Host, Origin or "
              "token check.",
              (double)counts.refused);
}

static void write_mqtt(const struct mqtt_link *link, FILE *out) {
    const struct mqtt_client_stats *stats = mqtt_link_stats(link);

    write_one(out, "qres_mqtt_connected", "gauge",
              "1 while the recorder is connected to the MQTT broker.",
              stats->protocol != NULL);
    write_one(out, "qres_mqtt_connections_total", "counter",
              "Connections that the MQTT broker accepted.",
              (double)stats->connections);
    write_one(out, "qres_mqtt_subscriptions_refused", "gauge",
              "Topic filters that the MQTT broker refused.",
              (double)stats->refused_subscriptions);
    write_one(out, "qres_mqtt_received_total", "counter",
              "MQTT messages received.", (double)stats->received);
    write_one(out, "qres_mqtt_unacknowledged", "gauge",
              "MQTT messages whose acknowledgement waits for a sync.",
              (double)stats->unacknowledged);
    write_one(out, "qres_mqtt_events_published_total", "counter",
              "Events that the MQTT broker confirmed.",
              (double)stats->published);
    write_one(out, "qres_mqtt_events_dropped_total", "counter",
              "Events that could not be published.",
              (double)stats->unpublished);
    metric_begin(out, "qres_mqtt_skipped_total", "counter",
                 "MQTT messages that were not stored, by reason.");
    for (unsigned i = 0; i < MQTT_SKIP_COUNT; i++) {
        struct metric_label labels[] = {
            {"reason", mqtt_skip_names[i], strlen(mqtt_skip_names[i])}};

        metric_put(out, "qres_mqtt_skipped_total", labels, 1,
                   (double)mqtt_link_skipped(link, i));
    }
}

void web_metrics(struct web *web, const struct http_request *request,
                 const char *name, struct http_exchange *exchange) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    bool asks = false;

    (void)name;
    for (unsigned i = 0; i < request->word_count; i++) {
        asks |= strcmp(request->words[i], "fleet=yes") == 0;
    }
    if (out != NULL) {
        write_process(web, out);
        write_streams(web->config.status, out);
        write_regimes(web->config.status, out);
        if (web->config.status->mqtt != NULL) {
            write_mqtt(web->config.status->mqtt, out);
        }
        if (web->config.status->membership != NULL) {
            write_membership(web->config.status->membership, asks, out);
        }
    }
    web_answer(exchange, METRICS_TYPE, out, &text, &size);
}
