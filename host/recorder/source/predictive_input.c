/*
 * predictive_input.c: records the predictive streams that reach a UDP source.
 *
 * Module: recorder/source. Spec: spec/predictive.md.
 */
#include "recorder_source_private.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base_json.h"
#include "recorder_alerts.h"
#include "unprotected.h"
#include "wall_clock.h"

#define STORM_GROUP_S 3600 /* closer storms are one incident */

#define LOG_INTERVAL_S 60

/* ---- settings ----------------------------------------------------------- */

static const char *find_conflict(const struct stream_setting *stream) {
    if (strcmp(stream->type->key, "udp") != 0 || stream->part != NULL) {
        return "link requires a single udp source; use --udp STREAM=PORT";
    }
    if (stream->uplinks.is_enabled) {
        return "link cannot be combined with uplinks; receive each kind of "
               "frame on its own port";
    }
    if (stream->by_name || stream->key != NULL || stream->time_zone != NULL) {
        return "by-name, key and time-zone do not apply to a stream with a "
               "link; remove them";
    }
    return NULL;
}

bool predictive_input_check(const struct settings *settings, bool reads_links,
                            char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];
        struct predictive_catalog catalog = {.path = stream->link,
                                             .time = stream->time};
        const char *problem;

        if (stream->link == NULL) {
            continue;
        }
        problem = find_conflict(stream);
        if (problem == NULL && reads_links &&
            predictive_catalog_load(&catalog) != QRES_OK) {
            problem = catalog.problem.reason;
        }
        predictive_catalog_free(&catalog);
        if (problem != NULL) {
            (void)snprintf(
                reason, REASON_SIZE, "stream %.80s: %s%s", stream->name,
                catalog.problem.result != QRES_OK ? "invalid link: " : "",
                problem);
            return false;
        }
    }
    return true;
}

/* ---- log lines and events ----------------------------------------------- */

static const char *describe(enum predictive_notice notice) {
    switch (notice) {
    case NOTICE_FOREIGN:
        return "it is not a frame of a predictive stream; send other data to "
               "another port";
    case NOTICE_WRONG_LINK:
        return "its key frame matches no link file; give the recorder the "
               "link file of this sender";
    case NOTICE_NO_KEY:
        return "no key frame has arrived from this sender, so one was "
               "requested; if this repeats, check its link file";
    case NOTICE_INVALID:
        return "the frame is damaged or from another stream; if this repeats, "
               "check that no two senders use the same name";
    case NOTICE_DEVICE_LIMIT:
        return "the stream has reached its limit of active devices; send "
               "further devices to another stream";
    case NOTICE_SHARED:
        return "another sender has the same address, so the name includes the "
               "port; name each sender with --device or qres_uplink_wrap()";
    case NOTICE_INCOMPLETE:
        return "its stream ended while frames were missing, so an unknown "
               "number of its last rows is lost; send more slowly with --pace";
    case NOTICE_MEMORY_LIMIT:
    case NOTICE_COUNT:
    default:
        return "dropped its rows that waited for a digest, because too many "
               "rows were waiting; use a shorter heartbeat";
    }
}

static void on_notice(void *context, enum predictive_notice notice,
                      const char *sender) {
    struct predictive_input *input = context;
    const struct fault *problem = &input->router.catalog.problem;
    const char *stream = input->stream->config.name;

    input->rejected += notice < NOTICE_SHARED;
    if (notice == NOTICE_DEVICE_LIMIT || notice == NOTICE_MEMORY_LIMIT) {
        unprotected_limit(input->stream->config.hook,
                          notice == NOTICE_DEVICE_LIMIT ? "predictive-devices"
                                                        : "predictive-rows",
                          stream, describe(notice));
    }
    if (!news_is_due(&input->logged_s[notice], LOG_INTERVAL_S)) {
        return;
    }
    if (notice >= NOTICE_SHARED) {
        news("%s: device %s: %s", stream, sender, describe(notice));
        return;
    }
    news("%s: rejected a datagram from %s (%llu so far): %s", stream, sender,
         (unsigned long long)input->rejected, describe(notice));
    if (notice == NOTICE_WRONG_LINK && problem->result != QRES_OK) {
        news("%s: skipped an invalid link: %s", stream, problem->reason);
    }
}

/* The key is valid until the end of the enclosing block. */
#define DEVICE_KEY(config, device, kind)                                       \
    ((struct alert_key){kind, (config)->name,                                  \
                        STATE_PATH("{device=%s}", (device)->name), 0})

static bool is_device_exempt(const struct stream_config *config,
                             const struct predictive_device *device) {
    const struct behaviour_set *set = config->hook->behaviours;

    return set != NULL &&
           series_options_find(
               set->settings, set->state, config->name, qres_cell_of(""),
               qres_cell_of(STATE_PATH("device=%s", device->name)))
               .overrides.is_exempt;
}

/* A silenced event is only logged, and must not appear in a summary. */
static bool admit(struct predictive_input *input,
                  const struct predictive_device *device,
                  enum device_event kind) {
    const struct stream_config *config = &input->stream->config;
    struct hook *hook = hook_for(
        config->hook,
        DEVICE_KEY(config, device,
                   kind == EVENT_STORM || kind == EVENT_CALM ? ALERT_STORM
                                                             : ALERT_SILENT));

    return !is_device_exempt(config, device) &&
           (hook == NULL ||
            event_limit_admit(&input->limit, hook, kind, wall_clock_s()));
}

/* Raises an alert of a device, or ends it if `text` is NULL. */
static void set_alert(const struct stream_config *config,
                      const struct predictive_device *device,
                      enum alert_kind kind, const char *text) {
    char series[ALERT_TEXT_SIZE];
    const struct alert_key key = {kind, config->name, series, 0};

    (void)snprintf(series, sizeof series, "{device=%s}", device->name);
    if (text != NULL && !is_device_exempt(config, device)) {
        int64_t now_s = wall_clock_s();
        const struct incident_finding finding = {
            key, now_s, now_s + STORM_GROUP_S, .text = text};

        if (kind == ALERT_STORM &&
            alert_list_find(&config->hook->alerts.list, &key) == NULL) {
            incident_add(&config->hook->alerts, &finding);
        }
        alert_store_raise(&config->hook->alerts, key, now_s, text);
    } else {
        alert_store_end(&config->hook->alerts, key, wall_clock_s());
    }
}

/* Only the sender sees the true samples, so its regime defines a storm. */
static void report_changes(struct predictive_input *input,
                           struct predictive_device *device) {
    const struct stream_config *config = &input->stream->config;
    bool is_storm =
        !device->has_ended &&
        device->session.receiver.twin.marks.regime == QRES_REGIME_STORM;

    if (device->is_silent && admit(input, device, EVENT_BACK)) {
        hook_alert(
            config->hook, "back", DEVICE_KEY(config, device, ALERT_SILENT),
            "receiving data from device {device=%s} again", device->name);
    }
    if (is_storm != device->is_storm &&
        admit(input, device, is_storm ? EVENT_STORM : EVENT_CALM)) {
        hook_alert(config->hook, is_storm ? "storm" : "calm",
                   DEVICE_KEY(config, device, ALERT_STORM),
                   is_storm ? "anomaly detected by device {device=%s}"
                            : "device {device=%s} no longer reports an anomaly",
                   device->name);
    }
    set_alert(config, device, ALERT_SILENT, NULL);
    set_alert(config, device, ALERT_STORM,
              is_storm ? "readings changed unusually" : NULL);
    device->is_silent = false;
    device->is_storm = is_storm;
}

static void report_losses(struct predictive_input *input,
                          struct predictive_device *device) {
    const char *stream = input->stream->config.name;
    char reason[200];

    if (device->has_revoked &&
        news_is_due(&input->revocation_logged_s, LOG_INTERVAL_S)) {
        news("%s: device %s: dropped the rows since the last digest, because "
             "the sender's model may differ; recording continues with a key "
             "frame",
             stream, device->name);
    }
    device->has_revoked = false;
    for (; device->untimed_count != 0; device->untimed_count--) {
        (void)snprintf(reason, sizeof reason,
                       "the timestamp column of device %s is not a Unix time; "
                       "set its clock, or remove the setting time",
                       device->name);
        stream_reject(input->stream, reason);
    }
}

/* ---- rows --------------------------------------------------------------- */

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    struct stream *stream = context;
    struct fault refusal = {0};

    (void)fault;
    stream->approximate_fields = predictive_row_approximate(row);
    if (stream_put_series(stream, row, &refusal) != QRES_OK) {
        stream_reject(stream, refusal.reason);
    }
    return QRES_OK;
}

static void deliver(struct predictive_input *input,
                    struct predictive_device *device) {
    struct fault fault = {0};

    device->is_unsaved = true;
    if (predictive_device_deliver(device, on_row, input->stream, &fault) !=
        QRES_OK) {
        stream_reject(input->stream, fault.reason);
    }
    report_losses(input, device);
}

static void on_send(void *context, const struct net_endpoint *to,
                    struct qres_cell frame) {
    struct predictive_input *input = context;
    char bytes[QRES_STREAM_ASK_MAX];
    uv_buf_t buffer = uv_buf_init(bytes, (unsigned)frame.size);

    memcpy(bytes, frame.text, frame.size);
    /* A request that cannot be sent is repeated like one that was lost. */
    (void)uv_udp_try_send(input->socket, &buffer, 1, &to->any);
}

static bool has_backlog(void *context) {
    const struct predictive_input *input = context;
    struct pollfd socket = {.events = POLLIN};

    return uv_fileno((const uv_handle_t *)input->socket, &socket.fd) == 0 &&
           poll(&socket, 1, 0) > 0;
}

void predictive_input_put(struct predictive_input *input,
                          struct qres_cell datagram,
                          const struct sockaddr *from) {
    struct predictive_device *device;
    struct net_endpoint sender;

    memset(&sender, 0, sizeof sender);
    sender.size =
        from->sa_family == AF_INET6 ? sizeof sender.v6 : sizeof sender.v4;
    memcpy(&sender.v6, from, sender.size);
    device = predictive_router_put(&input->router, datagram, &sender,
                                   (int64_t)wall_clock_us());
    if (device != NULL) {
        input->stream->stats.last_input_s = wall_clock_s();
        device->contact_s = wall_clock_s();
        report_changes(input, device);
        deliver(input, device);
    }
}

/* ---- life cycle --------------------------------------------------------- */

static void check_silence(struct predictive_input *input,
                          struct predictive_device *device, int64_t now_us) {
    const struct stream_config *config = &input->stream->config;

    if (device->is_silent || device->has_ended ||
        !predictive_device_is_overdue(device, now_us)) {
        return;
    }
    device->is_silent = true;
    set_alert(config, device, ALERT_SILENT, SILENCE_TEXT);
    predictive_device_settle(device, now_us);
    deliver(input, device);
    if (admit(input, device, EVENT_SILENT)) {
        hook_alert(
            config->hook, "silent", DEVICE_KEY(config, device, ALERT_SILENT),
            "no data received from device {device=%s} for %lld s, which "
            "is more than two heartbeats; check the device and its "
            "connection",
            device->name, (long long)((now_us - device->heard_us) / 1000000));
    }
}

void predictive_input_tick(struct predictive_input *input) {
    struct stream *stream = input->stream;
    int64_t now_us = (int64_t)wall_clock_us();
    bool has_active = false;

    predictive_store_collect(&input->store);
    stream->stats.silent_devices = stream->stats.storm_devices = 0;
    for (size_t i = 0; i < input->router.slot_count; i++) {
        struct predictive_device *device = input->router.devices[i];

        if (device != NULL) {
            predictive_router_retry(&input->router, device);
            check_silence(input, device, now_us);
            stream->stats.silent_devices += device->is_silent;
            stream->stats.storm_devices += device->is_storm;
            has_active |= !device->is_silent && !device->has_ended;
        }
    }
    stream->stats.is_silent = !has_active && stream->stats.silent_devices != 0;
    event_limit_summarise(&input->limit, stream->config.hook,
                          stream->config.name, now_us / 1000000);
}

struct predictive_input *
predictive_input_new(const struct stream_setting *setting,
                     struct stream *stream) {
    struct predictive_input *input = calloc(1, sizeof *input);

    if (input != NULL) {
        input->stream = stream;
        input->router.catalog.path = setting->link;
        input->router.catalog.time = setting->time;
        input->router.send = on_send;
        input->router.notify = on_notice;
        input->router.has_backlog = has_backlog;
        input->router.context = input;
        stream->config.is_predictive = true;
    }
    return input;
}

int predictive_input_open(struct predictive_input *input, uv_udp_t *socket) {
    input->socket = socket;
    (void)predictive_catalog_load(&input->router.catalog); /* was checked */
    if (input->stream->config.is_test) {
        return 0;
    }
    predictive_store_open(&input->store, &input->router, input->stream,
                          (int64_t)wall_clock_us());
    for (size_t i = 0; i < input->router.slot_count; i++) {
        struct predictive_device *device = input->router.devices[i];

        if (device != NULL && device->outbox.size != 0) {
            deliver(input, device);
        }
    }
    return 0;
}

void predictive_input_free(struct predictive_input *input) {
    if (input != NULL) {
        predictive_store_free(&input->store);
        predictive_router_free(&input->router);
        free(input);
    }
}

/* ---- predictive status --------------------------------------------------- */

/* The devices of a predictive stream in the status. */

static const char *state_of(const struct predictive_device *device) {
    if (device->has_ended) {
        return "ended";
    }
    if (device->is_silent) {
        return "silent";
    }
    return device->session.link == NULL || device->session.receiver.is_lost
               ? "repairing"
               : "receiving";
}

static void write_device(const struct predictive_device *device,
                         struct json *json) {
    int64_t now_s = wall_clock_s();

    json_open(json, NULL, '{');
    json_text(json, "device", device->name);
    json_count(json, "rows_exact", device->counts.exact);
    json_count(json, "rows_confirmed", device->counts.confirmed);
    json_count(json, "rows_lost", device->counts.lost);
    json_count(json, "rows_waiting", predictive_device_held_count(device));
    json_count(json, "bytes", device->counts.bytes);
    json_count_or_null(json, "silent_s",
                       device->contact_s != 0 && now_s >= device->contact_s,
                       (uint64_t)(now_s - device->contact_s));
    json_text(json, "state", state_of(device));
    json_close(json, '}');
}

void predictive_status_write(const struct predictive_input *input,
                             struct json *json) {
    if (input == NULL) {
        return;
    }
    json_open(json, "predictive", '{');
    json_count(json, "datagrams_rejected", input->rejected);
    json_open(json, "devices", '[');
    for (size_t i = 0; i < input->router.slot_count; i++) {
        if (input->router.devices[i] != NULL) {
            write_device(input->router.devices[i], json);
        }
    }
    json_close(json, ']');
    json_close(json, '}');
}
