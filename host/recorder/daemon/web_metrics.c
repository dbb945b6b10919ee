/*
 * web_metrics.c: GET /metrics.
 *
 * Module: recorder/daemon. A value that was not measured yet is left out.
 */
#include <math.h>
#include <string.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "recorder_node.h"
#include "recorder_source.h"
#include "unique_names.h"

static struct metric_label
label_of(const char *name, const struct unique_names *list, size_t index) {
    return (struct metric_label){name, (const char *)list->items[index].data,
                                 list->items[index].size};
}

static struct metric_label text_label(const char *name, const char *text) {
    return (struct metric_label){name, text, strlen(text)};
}

/* ---- the swarm ---------------------------------------------------------- */

#define SWARM_VALUE(member) offsetof(struct membership_counts, member)

/* `values` are those of a further label; none has one value. */
static const struct swarm_metric {
    const char *name;
    const char *type;
    const char *help;
    const char *label;
    const char *values[2];
    size_t offset; /* of a double for each value */
} swarm_metrics[] = {
    {"qres_gossip_bytes_total",
     "counter",
     "Gossip payload bytes sent and received, excluding link overhead.",
     "dir",
     {"out", "in"},
     .offset = SWARM_VALUE(bytes)},
    {"qres_round", "gauge",
     "Current round according to the clock of this node.",
     .offset = SWARM_VALUE(round)},
    {"qres_peers", "gauge", "Peers with an open link to this node.",
     .offset = SWARM_VALUE(peers)},
    {"qres_node_healthy", "gauge",
     "1 if the state of this node is healthy, else 0.",
     .offset = SWARM_VALUE(is_healthy)},
    {"qres_node_revoked", "gauge",
     "1 if this node has received its own revocation, else 0.",
     .offset = SWARM_VALUE(is_revoked)},
    {"qres_distrusted_nodes", "gauge",
     "Nodes whose reputation on this node is below 0.2.",
     .offset = SWARM_VALUE(distrusted)},
    {"qres_certificate_expiry_timestamp_seconds", "gauge",
     "Unix time at which the certificate expires, including renewals.",
     .offset = SWARM_VALUE(expires_s)},
    {"qres_bans_total",
     "counter",
     "Nodes banned for signing conflicting model updates.",
     "reason",
     {"equivocation"},
     .offset = SWARM_VALUE(bans)},
    {"qres_model_step", "gauge", "Training step of the newest global model.",
     .offset = SWARM_VALUE(model_step)},
    {"qres_model_applied_steps", "gauge",
     "Steps that were applied in the newest global model.",
     .offset = SWARM_VALUE(applied_steps)},
    {"qres_model_loss", "gauge",
     "Loss that the contributors of the newest global model report.",
     .offset = SWARM_VALUE(loss)},
    {"qres_training_stalled", "gauge",
     "1 if training is stalled on this node, else 0.",
     .offset = SWARM_VALUE(is_stalled)},
    {"qres_training_clock_offset_seconds", "gauge",
     "During a stall, how far the wrong clock, model or vote is ahead.",
     .offset = SWARM_VALUE(stall_ahead_s)},
    {"qres_training_budget_bytes", "gauge",
     "Bytes that this node may send per day in a swarm with a stored budget.",
     .offset = SWARM_VALUE(daily_bytes)},
    {"qres_training_over_budget", "gauge",
     "1 if this node has recently had to save traffic to keep that budget.",
     .offset = SWARM_VALUE(is_over_budget)},
    {"qres_training_group_faults_total", "counter",
     "Wrong keys and corrupt uploads of masked groups that this node found.",
     .offset = SWARM_VALUE(group_faults)},
    {"qres_model_contributors", "gauge",
     "Members whose updates are in the newest global model.",
     .offset = SWARM_VALUE(model_members)},
    {"qres_model_error", "gauge",
     "Global error: the trimmed mean of the errors that members report.",
     .offset = SWARM_VALUE(model_error)},
    {"qres_model_converged", "gauge",
     "1 if the global model has converged (error below 0.01), else 0.",
     .offset = SWARM_VALUE(model_converged)},
    {"qres_model_discarded_total", "counter",
     "Global models that were replaced by a separately trained one.",
     .offset = SWARM_VALUE(discarded_models)},
    {"qres_model_gaps_total", "counter",
     "Times this node missed models, so that its own may have been discarded.",
     .offset = SWARM_VALUE(model_gaps)},
    {"qres_model_submissions_total", "counter",
     "Weight vectors submitted to this node, excluding retries.",
     .offset = SWARM_VALUE(submissions)},
    {"qres_model_scale", "gauge",
     "Factor that keeps the last submission from rounding to zero.",
     .offset = SWARM_VALUE(scale)},
    {"qres_model_vanished_weights", "gauge",
     "Nonzero weights of the last submission that became 0 in Q16.16.",
     .offset = SWARM_VALUE(vanished)},
    {"qres_privacy_epsilon", "gauge",
     "Differential privacy budget spent so far, as epsilon per member, even "
     "with privacy-blocks.",
     .offset = SWARM_VALUE(epsilon)},
    {"qres_privacy_releases_left", "gauge",
     "Noised updates that the remaining privacy budget allows.",
     .offset = SWARM_VALUE(releases_left)},
    {"qres_masked_rounds_total",
     "counter",
     "Secure aggregation rounds that produced a sum or failed (void).",
     "result",
     {"sum", "void"},
     .offset = SWARM_VALUE(masked)},
    {"qres_masked_bytes_total",
     "counter",
     "Bytes sent for secure aggregation, including UDP and IP headers.",
     "part",
     {"own", "aggregator"},
     .offset = SWARM_VALUE(masked_bytes)},
    {"qres_masked_proofs_total",
     "counter",
     "Norm proofs from other nodes that were valid (good) or invalid (false).",
     "result",
     {"good", "false"},
     .offset = SWARM_VALUE(proofs)},
    {"qres_masked_owing", "gauge",
     "Nodes excluded from secure aggregation until they send a norm proof.",
     .offset = SWARM_VALUE(owing)}};

/* Of one swarm; what it lacks is NAN, and left out. */
static void write_values(const struct swarm_metric *metric,
                         const struct membership_counts *counts,
                         struct metric_label swarm, FILE *out) {
    const double *values =
        (const void *)((const char *)counts + metric->offset);

    if (metric->label == NULL && !isnan(values[0])) {
        metric_put(out, metric->name, &swarm, 1, values[0]);
    }
    for (unsigned n = 0; n < 2 && metric->values[n] != NULL; n++) {
        struct metric_label labels[] = {
            swarm,
            {metric->label, metric->values[n], strlen(metric->values[n])}};

        if (!isnan(values[n])) {
            metric_put(out, metric->name, labels, 2, values[n]);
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

static void write_stalls(struct membership *membership,
                         const struct unique_names *swarms, FILE *out) {
    struct membership_counts counts;

    metric_begin(out, "qres_training_stall_info", "gauge",
                 "1 during a stall, with its cause and the numbers of the "
                 "nodes involved.");
    for (size_t k = 0; membership_count(membership, k, &counts); k++) {
        char members[QRES_TRAINING_MEMBERS_MAX * sizeof ",4294967295"] = "";
        size_t size = 0;

        for (uint32_t i = 0; i < counts.stall_member_count; i++) {
            size += (size_t)snprintf(members + size, sizeof members - size,
                                     "%s%u", i == 0 ? "" : ",",
                                     (unsigned)counts.stall_members[i]);
        }
        if (counts.stall_cause != NULL) {
            struct metric_label labels[] = {
                label_of("swarm", swarms, k),
                {"cause", counts.stall_cause, strlen(counts.stall_cause)},
                {"members", members, size}};

            metric_put(out, "qres_training_stall_info", labels, 3, 1);
        }
    }
}

static void write_left_out(struct membership *membership,
                           const struct unique_names *swarms, FILE *out) {
    struct membership_counts counts;

    metric_begin(out, "qres_training_left_out_info", "gauge",
                 "1 for each other member that the models keep leaving out, "
                 "with the cause.");
    for (size_t k = 0; membership_count(membership, k, &counts); k++) {
        for (uint32_t i = 0; i < counts.left_out_count; i++) {
            const struct left_out_member *member = &counts.left_out[i];
            char number[sizeof "4294967295"];
            int size =
                snprintf(number, sizeof number, "%u", (unsigned)member->number);
            struct metric_label labels[] = {
                label_of("swarm", swarms, k),
                {"cause", member->cause, strlen(member->cause)},
                {"member", number, (size_t)size}};

            metric_put(out, "qres_training_left_out_info", labels, 3, 1);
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
        write_stalls(membership, &swarms, out);
        write_left_out(membership, &swarms, out);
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
    metric_write_one(
        out, "qres_http_writes_refused_total", "counter",
        "HTTP requests with rows that were refused as a whole with a 4xx "
        "status, after which most clients discard the rows.",
        (double)web->refusals.write_count);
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
                     "Notifications that the MQTT broker confirmed.",
                     (double)stats->published);
    metric_write_one(out, "qres_mqtt_events_dropped_total", "counter",
                     "Notifications that could not be published.",
                     (double)stats->unpublished);
    metric_begin(out, "qres_mqtt_skipped_total", "counter",
                 "MQTT messages that were not stored, by reason.");
    for (unsigned i = 0; i < MQTT_SKIP_COUNT; i++) {
        struct metric_label labels[] = {
            text_label("reason", mqtt_skip_names[i])};

        metric_put(out, "qres_mqtt_skipped_total", labels, 1,
                   (double)mqtt_link_skipped(link, i));
    }
}

static void write_damage_metrics(struct status *status, FILE *out) {
    damage_watch_update(&status->damage, status->state);
    metric_begin(
        out, "qres_damage_reports", "gauge",
        "Damaged files, missing files and losses that were not accepted.");
    for (unsigned i = 0; i < DAMAGE_KIND_COUNT; i++) {
        struct metric_label labels[] = {
            text_label("kind", damage_kind_names[i])};

        metric_put(
            out, "qres_damage_reports", labels, 1,
            (double)damage_watch_count(&status->damage, (enum damage_kind)i));
    }
}

/* ---- predictive streams ------------------------------------------------- */

typedef void device_writer(const struct predictive_device *device,
                           struct metric_label stream, FILE *out);

static void put_device_rows(const struct predictive_device *device,
                            struct metric_label stream, FILE *out) {
    static const char *const statuses[] = {"exact", "confirmed", "lost"};
    const uint64_t counts[] = {device->counts.exact, device->counts.confirmed,
                               device->counts.lost};

    for (unsigned i = 0; i < sizeof counts / sizeof counts[0]; i++) {
        const struct metric_label labels[] = {
            stream, text_label("device", device->name),
            text_label("status", statuses[i])};

        metric_put(out, "qres_predictive_rows_total", labels, 3,
                   (double)counts[i]);
    }
}

static void put_device_bytes(const struct predictive_device *device,
                             struct metric_label stream, FILE *out) {
    const struct metric_label labels[] = {stream,
                                          text_label("device", device->name)};

    metric_put(out, "qres_predictive_bytes_total", labels, 2,
               (double)device->counts.bytes);
}

static void write_devices(const struct source_set *set, device_writer *put,
                          FILE *out) {
    for (size_t i = 0; i < set->count; i++) {
        const struct predictive_input *input = set->sources[i].predictive;
        char name[STREAM_NAME_SIZE];

        for (size_t k = 0; input != NULL && k < input->router.slot_count; k++) {
            if (input->router.devices[k] != NULL) {
                stream_name_list(input->stream->config.state,
                                 input->stream->config.name, name);
                put(input->router.devices[k], text_label("stream", name), out);
            }
        }
    }
}

static void write_rejected(const struct source_set *set, FILE *out) {
    for (size_t i = 0; i < set->count; i++) {
        const struct predictive_input *input = set->sources[i].predictive;
        char name[STREAM_NAME_SIZE];
        struct metric_label label;

        if (input != NULL) {
            stream_name_list(input->stream->config.state,
                             input->stream->config.name, name);
            label = text_label("stream", name);
            metric_put(out, "qres_predictive_rejected_total", &label, 1,
                       (double)input->rejected);
        }
    }
}

static void write_predictive(const struct source_set *set, FILE *out) {
    metric_begin(out, "qres_predictive_rows_total", "counter",
                 "Rows of a predictive stream that are exact, confirmed within "
                 "their error bounds, or lost.");
    write_devices(set, put_device_rows, out);
    metric_begin(out, "qres_predictive_bytes_total", "counter",
                 "UDP payload bytes received from a predictive sender.");
    write_devices(set, put_device_bytes, out);
    metric_begin(out, "qres_predictive_rejected_total", "counter",
                 "Datagrams that were foreign, damaged or of an unknown link.");
    write_rejected(set, out);
}

/* ---- the response ------------------------------------------------------- */

/* Those that concern the whole recorder, which a limited token does not get. */
static void write_recorder(struct web *web, bool asks, FILE *out) {
    struct status *status = web->config.status;

    write_process(web, out);
    if (web->survey.metrics != NULL) {
        (void)fputs(web->survey.metrics, out);
    }
    write_damage_metrics(status, out);
    if (status->mqtt != NULL) {
        write_mqtt(status->mqtt, out);
    }
    web_write_limit_metrics(status->set, out);
    web_write_writer_metrics(web, out);
    web_write_incident_metrics(web, out);
    web_write_rule_metrics(web, out);
    web_write_mark_metrics(web, out);
    protection_write_metrics(web->config.hook, out);
    notifier_status_write_metrics(status->notifier, out);
    uplink_status_write_metrics(status->set, out);
    write_predictive(status->set, out);
    continuous_timer_write_metrics(status->continuous, out);
    forward_status_write_metrics(status, out);
    if (status->membership != NULL) {
        write_membership(status->membership, asks, out);
    }
}

void web_metrics(const struct web_call *call) {
    const char *fleet = web_influx_parameter(call->request, "fleet");
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    if (out != NULL && !scope_is_limited(call->caller->token.scope)) {
        write_recorder(call->web, strcmp(fleet, "yes") == 0, out);
    }
    if (out != NULL) {
        web_write_stream_metrics(call, out);
    }
    web_answer(call->exchange, METRICS_TYPE, out, &text, &size);
}
