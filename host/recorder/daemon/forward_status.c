/*
 * forward_status.c: forwarding in the status, the metrics and the settings.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include "base_json.h"
#include "protocol_http.h"

/* In the order of read_target(). */
static const struct described_metric target_metrics[] = {
    {"qres_forward_up", "gauge", "1 if the last attempt to forward succeeded."},
    {"qres_forward_backlog_rows", "gauge",
     "Rows that the target has not confirmed, counted at least once a minute "
     "unless "
     "the recorder is sending."},
    {"qres_forward_last_contact_timestamp_seconds", "gauge",
     "When the target last accepted a request; 0 if it has not yet."},
    {"qres_forward_sent_rows_total", "counter",
     "Rows that the target accepted."},
    {"qres_forward_rejected_rows_total", "counter",
     "Rows that were rejected and set aside."},
    {"qres_forward_dropped_rows_total", "counter",
     "Upper bound of the unsent rows that were deleted or unreadable."},
    {"qres_forward_sent_bytes_total", "counter",
     "Compressed bytes of requests, with retries."},
    {"qres_forward_failures_total", "counter", "Failed attempts to forward."},
    {"qres_forward_omitted_values_total", "counter",
     "Values that were left out of their rows, because the target cannot store "
     "them or their field has another type."},
    {"qres_forward_held_values", "gauge",
     "Words that wait until the type of their field is known."}};

static const struct described_metric site_metrics[] = {
    {"qres_receive_rows_total", "counter",
     "Rows received from another recorder."},
    {"qres_receive_last_batch_timestamp_seconds", "gauge",
     "When the last new rows of the site arrived."}};

static bool is_up(const struct forward_report *total) {
    return total->problem[0] == '\0' && total->contact_s != 0;
}

static uint64_t read_target(const struct forward_report *total, size_t metric) {
    const uint64_t values[] = {
        is_up(total),     total->backlog,  (uint64_t)total->contact_s,
        total->sent,      total->rejected, total->dropped,
        total->sent_size, total->failures, total->omitted,
        total->held};

    return values[metric];
}

static bool is_receiving(const struct receiver_link *link) {
    const struct forward_receiver *receiver = link->receiver;

    return receiver != NULL &&
           (link->client != NULL || receiver->site_names.count != 0 ||
            receiver->duplicate_count != 0 || receiver->refused_count != 0);
}

static bool is_subscribed(const struct receiver_link *link) {
    return link->client != NULL &&
           mqtt_client_stats(link->client)->subscriptions != 0;
}

/* ---- JSON --------------------------------------------------------------- */

static void write_target(const struct forwarder *forwarder, struct json *json) {
    const struct forward_report *total = &forwarder->total;
    const char *directory =
        FORWARD_PATH(forwarder->set->state, forwarder->url, "");

    json_open(json, NULL, '{');
    json_text(json, "url", forwarder->url);
    json_bytes(json, "directory", directory, strlen(directory) - 1);
    json_bool(json, "is_up", is_up(total));
    json_text(json, "problem",
              total->problem[0] != '\0' ? total->problem : NULL);
    json_count_or_null(json, "last_contact", total->contact_s != 0,
                       (uint64_t)total->contact_s);
    json_count(json, "backlog", total->backlog);
    json_count(json, "sent", total->sent);
    json_count(json, "rejected", total->rejected);
    json_count(json, "dropped", total->dropped);
    json_count(json, "sent_bytes", total->sent_size);
    json_count(json, "failures", total->failures);
    json_text(json, "kind",
              total->kind != FORWARD_TO_UNKNOWN
                  ? forward_kind_names[total->kind]
                  : NULL);
    json_count(json, "omitted", total->omitted);
    json_count(json, "held", total->held);
    json_close(json, '}');
}

static void write_receiver(const struct receiver_link *link,
                           struct json *json) {
    const struct forward_receiver *receiver = link->receiver;

    json_open(json, "receive", '{');
    json_text(json, "topic", receiver->set->settings->forward.receive);
    json_bool(json, "is_subscribed", is_subscribed(link));
    json_count(json, "duplicates", receiver->duplicate_count);
    json_count(json, "refused", receiver->refused_count);
    json_open(json, "sites", '[');
    for (uint32_t i = 0; i < receiver->site_names.count; i++) {
        const struct receiver_site *site = forward_receiver_site(receiver, i);

        json_open(json, NULL, '{');
        json_text(json, "site",
                  (const char *)name_table_at(&receiver->site_names, i).text);
        json_count(json, "rows", site->row_count);
        json_integer(json, "last_batch", site->stored_s);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}

void forward_status_write(const struct status *status, struct json *json) {
    const struct forwarders *set = status->forwarders;

    if (set->count != 0) {
        json_open(json, "forward", '{');
        json_text(json, "site", set->site);
        json_open(json, "targets", '[');
        for (size_t i = 0; i < set->count; i++) {
            write_target(&set->list[i], json);
        }
        json_close(json, ']');
        json_close(json, '}');
    }
    if (is_receiving(status->receiving)) {
        write_receiver(status->receiving, json);
    }
}

void forward_status_write_settings(const struct status *status,
                                   struct json *json) {
    const struct forward_settings *forward = &status->set->settings->forward;

    json_text(json, "site",
              forward->count != 0 ? status->forwarders->site : forward->site);
    json_open(json, "forward", '[');
    for (size_t i = 0; i < forward->count; i++) {
        json_open(json, NULL, '{');
        for (unsigned k = 0; k < FORWARD_OPTION_COUNT; k++) {
            json_text(json, settings_forward_key(k),
                      settings_forward_value(&forward->targets[i], k));
        }
        json_close(json, '}');
    }
    json_close(json, ']');
}

/* ---- metrics ------------------------------------------------------------ */

static void write_target_metrics(const struct forwarders *set, FILE *out) {
    for (size_t i = 0; i < sizeof target_metrics / sizeof *target_metrics;
         i++) {
        const struct described_metric *metric = &target_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t k = 0; k < set->count; k++) {
            const struct forwarder *forwarder = &set->list[k];
            const struct metric_label label = {"target", forwarder->url,
                                               strlen(forwarder->url)};

            metric_put(out, metric->name, &label, 1,
                       (double)read_target(&forwarder->total, i));
        }
    }
}

static void write_receiver_metrics(const struct receiver_link *link,
                                   FILE *out) {
    const struct forward_receiver *receiver = link->receiver;

    if (link->client != NULL) {
        metric_write_one(
            out, "qres_receive_subscribed", "gauge",
            "1 while the recorder can receive batches from the broker.",
            is_subscribed(link));
    }
    metric_write_one(out, "qres_receive_duplicates_total", "counter",
                     "Forwarded batches that were already stored.",
                     (double)receiver->duplicate_count);
    metric_write_one(
        out, "qres_receive_refused_total", "counter",
        "Forwarding requests that were malformed, not authentic or rejected.",
        (double)receiver->refused_count);
    for (size_t i = 0; i < sizeof site_metrics / sizeof *site_metrics; i++) {
        const struct described_metric *metric = &site_metrics[i];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (uint32_t k = 0; k < receiver->site_names.count; k++) {
            const struct receiver_site *site =
                forward_receiver_site(receiver, k);
            const struct qres_cell name =
                name_table_at(&receiver->site_names, k);
            const struct metric_label label = {"site", (const char *)name.text,
                                               name.size};
            const double values[] = {(double)site->row_count,
                                     (double)site->stored_s};

            metric_put(out, metric->name, &label, 1, values[i]);
        }
    }
}

void forward_status_write_metrics(const struct status *status, FILE *out) {
    if (status->forwarders->count != 0) {
        write_target_metrics(status->forwarders, out);
    }
    if (is_receiving(status->receiving)) {
        write_receiver_metrics(status->receiving, out);
    }
}
