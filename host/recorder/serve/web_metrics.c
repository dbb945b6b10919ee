/*
 * web_metrics.c: GET /metrics.
 *
 * Program: qresd. A value that was not measured yet is left out.
 */
#include <stdlib.h>
#include <math.h>
#include <string.h>

#include "forward_status.h"
#include "metrics_text.h"
#include "uplink_status.h"
#include "web_parts.h"

static struct metric_label
label_of(const char *name, const struct unique_names *list, size_t index) {
    return (struct metric_label){name, (const char *)list->items[index].data,
                                 list->items[index].size};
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

static double expiry_of(const struct membership_counts *counts,
                        unsigned which) {
    (void)which;
    return counts->expires_s;
}

static double healthy_of(const struct membership_counts *counts,
                         unsigned which) {
    (void)which;
    return counts->is_healthy;
}

static double revoked_of(const struct membership_counts *counts,
                         unsigned which) {
    (void)which;
    return counts->is_revoked;
}

static double distrusted_of(const struct membership_counts *counts,
                            unsigned which) {
    (void)which;
    return counts->distrusted;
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
    {"qres_node_healthy",
     "gauge",
     "1 if the state of this node is healthy, else 0.",
     NULL,
     {""},
     healthy_of},
    {"qres_node_revoked",
     "gauge",
     "1 if this node has received its own revocation, else 0.",
     NULL,
     {""},
     revoked_of},
    {"qres_distrusted_nodes",
     "gauge",
     "Nodes whose reputation on this node is below 0.2.",
     NULL,
     {""},
     distrusted_of},
    {"qres_certificate_expiry_timestamp_seconds",
     "gauge",
     "Unix time at which the certificate expires, including renewals.",
     NULL,
     {""},
     expiry_of},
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

static void write_process(struct web *web, FILE *out) {
    struct process_load *load = &web->config.status->load;
    struct http_counts counts;

    process_load_look(load);
    http_count(web->server, &counts);
    metric_write_one(out, "qres_uptime_seconds", "gauge",
                     "Time since the recorder started.",
                     (double)(load->now_us - load->start_us) / 1e6);
    metric_write_one(
        out, "process_cpu_seconds_total", "counter",
        "CPU time used by the recorder and its finished child processes.",
        (double)load->cpu_us / 1e6);
    metric_write_one(out, "process_resident_memory_bytes", "gauge",
                     "Resident memory of the recorder.",
                     (double)load->resident);
    metric_write_one(out, "qres_anonymous_memory_bytes", "gauge",
                     "Resident memory that is not backed by a file.",
                     (double)load->anonymous);
    metric_write_one(out, "qres_http_requests_total", "counter",
                     "HTTP requests received.", (double)counts.requests);
    metric_write_one(
        out, "qres_influx_rejected_total", "counter",
        "Lines of InfluxDB writes that were rejected before they reached "
        "a stream.",
        (double)web->ingest.rejected_count);
    metric_write_one(
        out, "qres_http_refused_total", "counter",
        "HTTP requests rejected by the rate limit or the Host, Origin or "
        "token check.",
        (double)counts.refused);
}

static void write_mqtt(const struct mqtt_link *link, FILE *out) {
    const struct mqtt_client_stats *stats = mqtt_link_stats(link);

    metric_write_one(out, "qres_mqtt_connected", "gauge",
                     "1 while the recorder is connected to the MQTT broker.",
                     stats->protocol != NULL);
    metric_write_one(out, "qres_mqtt_connections_total", "counter",
                     "Connections that the MQTT broker accepted.",
                     (double)stats->connections);
    metric_write_one(out, "qres_mqtt_subscriptions_refused", "gauge",
                     "Topic filters that the MQTT broker refused.",
                     (double)stats->refused_subscriptions);
    metric_write_one(out, "qres_mqtt_received_total", "counter",
                     "MQTT messages received.", (double)stats->received);
    metric_write_one(out, "qres_mqtt_unacknowledged", "gauge",
                     "MQTT messages whose acknowledgement waits for a sync.",
                     (double)stats->unacknowledged);
    metric_write_one(out, "qres_mqtt_events_published_total", "counter",
                     "Events that the MQTT broker confirmed.",
                     (double)stats->published);
    metric_write_one(out, "qres_mqtt_events_dropped_total", "counter",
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
        if (web->config.status->mqtt != NULL) {
            write_mqtt(web->config.status->mqtt, out);
        }
        web_write_stream_metrics(web->config.status->set, out);
        uplink_status_write_metrics(web->config.status->set, out);
        web_write_predictive_metrics(web->config.status->set, out);
        forward_status_write_metrics(web->config.status, out);
        if (web->config.status->membership != NULL) {
            write_membership(web->config.status->membership, asks, out);
        }
    }
    web_answer(exchange, METRICS_TYPE, out, &text, &size);
}
