/*
 * web_predictive.c: the metrics of predictive streams.
 *
 * Module: recorder/daemon.
 */
#include <string.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "recorder_source.h"

typedef void device_writer(const struct predictive_device *device,
                           struct metric_label stream, FILE *out);

static struct metric_label text_label(const char *name, const char *text) {
    return (struct metric_label){name, text, strlen(text)};
}

static void put_rows(const struct predictive_device *device,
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

static void put_bytes(const struct predictive_device *device,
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

void web_write_predictive_metrics(const struct source_set *set, FILE *out) {
    metric_begin(out, "qres_predictive_rows_total", "counter",
                 "Rows of a predictive stream that are exact, confirmed within "
                 "their error bounds, or lost.");
    write_devices(set, put_rows, out);
    metric_begin(out, "qres_predictive_bytes_total", "counter",
                 "UDP payload bytes received from a predictive sender.");
    write_devices(set, put_bytes, out);
    metric_begin(out, "qres_predictive_rejected_total", "counter",
                 "Datagrams that were foreign, damaged or of an unknown link.");
    write_rejected(set, out);
}
