/*
 * uplink_status.c: the status and the metrics of devices that send uplinks.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <string.h>

#include "base_json.h"
#include "protocol_http.h"
#include "recorder_source.h"
#include "unprotected.h"
#include "uplink_receiver.h"
#include "wall_clock.h"

#define DAY_S INT64_C(86400)

enum { FIGURE_COUNT = 13 };

/* In the order of list_figures(). */
static const struct {
    const char *key; /* in the status; NULL: it has another form there */
    const char *metric;
    const char *type;
    const char *help;
} figures[FIGURE_COUNT] = {
    {"rows_received", "qres_uplink_rows_received_total", "counter",
     "Rows decoded from the frames that arrived from the device."},
    {"rows_repaired", "qres_uplink_rows_repaired_total", "counter",
     "Rows of lost frames that were restored from parity."},
    {"rows_lost", "qres_uplink_rows_lost", "gauge",
     "Rows known to be missing; it falls when a gap is filled."},
    {"rows_dropped", "qres_uplink_rows_dropped_total", "counter",
     "Rows that the device reports as dropped; they do not count as lost."},
    {"frames", "qres_uplink_frames_total", "counter",
     "Frames that arrived from the device."},
    {"frames_duplicate", "qres_uplink_frames_duplicate_total", "counter",
     "Frames that had already arrived."},
    {"frames_discarded", "qres_uplink_frames_discarded_total", "counter",
     "Frames that were given up and kept in the stream NAME.text."},
    {"frames_waiting", "qres_uplink_frames_waiting", "gauge",
     "Frames that wait for an unknown schema."},
    {"frames_held", "qres_uplink_frames_held", "gauge",
     "Frames that wait for a later frame to confirm their position or "
     "time."},
    {"boots", "qres_uplink_boots_total", "counter",
     "Boots of the device that its frames have shown."},
    {"rows_doubtful", "qres_uplink_rows_doubtful_total", "counter",
     "Rows whose timestamps may be wrong by more than one sampling period."},
    {"period_changes", "qres_uplink_period_changes_total", "counter",
     "Lasting changes of the device's sampling period."},
    {NULL, "qres_uplink_last_frame_timestamp_seconds", "gauge",
     "Unix time at which the latest frame of the device arrived."}};

static void list_figures(const struct uplink_device_stats *stats,
                         int64_t out[FIGURE_COUNT]) {
    const int64_t values[FIGURE_COUNT] = {(int64_t)stats->received_rows,
                                          (int64_t)stats->repaired_rows,
                                          (int64_t)stats->lost_rows,
                                          (int64_t)stats->dropped_rows,
                                          (int64_t)stats->frames,
                                          (int64_t)stats->duplicate_frames,
                                          (int64_t)stats->discarded_frames,
                                          (int64_t)stats->waiting_frames,
                                          (int64_t)stats->held_frames,
                                          (int64_t)stats->boots,
                                          (int64_t)stats->doubtful_rows,
                                          (int64_t)stats->period_changes,
                                          series_seconds(stats->last_frame_ns)};

    memcpy(out, values, sizeof values);
}

static void write_time(struct json *json, const char *key, int64_t time_ns) {
    json_text(json, key, UTC_TEXT(series_seconds(time_ns), SECOND));
}

static void write_doubt(const struct uplink_doubt *doubt, struct json *json) {
    if (doubt->row_count == 0) {
        json_null(json, "last_doubtful");
        return;
    }
    json_open(json, "last_doubtful", '{');
    json_count(json, "rows", doubt->row_count);
    write_time(json, "from", doubt->first_ns);
    write_time(json, "to", doubt->last_ns);
    json_integer(json, "uncertainty_s",
                 series_seconds(doubt->uncertainty_ns + SERIES_SECOND_NS - 1));
    json_close(json, '}');
}

static void write_device(const struct uplink_device_stats *stats,
                         struct json *json) {
    int64_t values[FIGURE_COUNT];

    list_figures(stats, values);
    json_open(json, NULL, '{');
    json_bytes(json, "name", stats->device.text, stats->device.size);
    for (size_t i = 0; i < FIGURE_COUNT; i++) {
        if (figures[i].key != NULL) {
            json_integer(json, figures[i].key, values[i]);
        }
    }
    json_count_or_null(json, "waiting_check", stats->waiting_frames != 0,
                       stats->waiting_check);
    write_time(json, "last_frame", stats->last_frame_ns);
    json_count_or_null(json, "period_ms", stats->period_ns != 0,
                       (uint64_t)(stats->period_ns + 500000) / 1000000);
    write_doubt(&stats->last_doubt, json);
    json_bool(json, "schema_unverified", stats->is_unverified);
    json_bool(json, "has_excess_columns", stats->has_excess_columns);
    json_close(json, '}');
}

void uplink_status_write(const struct source *source, struct json *json) {
    const struct uplink_receiver *receiver;

    if (source->uplinks == NULL) {
        return;
    }
    receiver = uplink_input_receiver(source->uplinks);
    json_open(json, "uplinks", '{');
    json_count(json, "messages_ignored",
               uplink_input_tally(source->uplinks)->ignored);
    json_count(json, "max_devices", source->uplink_settings->max_devices);
    json_open(json, "devices", '[');
    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);

        write_device(&stats, json);
    }
    json_close(json, ']');
    json_close(json, '}');
}

/* ---- alerts ------------------------------------------------------------- */

static bool is_recent(int64_t time_ns, int64_t age_s) {
    return wall_clock_s() - series_seconds(time_ns) < age_s;
}

static bool drops_rows(const struct uplink_device_stats *stats) {
    return stats->dropped_rows != 0 && is_recent(stats->last_drop_ns, DAY_S);
}

/* A device that was taken away must not keep the alert active. */
static bool has_excess_columns(const struct uplink_device_stats *stats) {
    return stats->has_excess_columns &&
           is_recent(stats->last_frame_ns, 7 * DAY_S);
}

/* With bounds, the next long silence may be days away. */
static bool is_slow(const struct uplink_device_stats *stats) {
    return stats->last_slow_ns != 0 &&
           is_recent(stats->last_slow_ns, 7 * DAY_S);
}

static bool lacks_schema(const struct uplink_device_stats *stats) {
    return stats->unknown_run == UPLINK_UNKNOWN_RUN &&
           is_recent(stats->last_frame_ns, 7 * DAY_S);
}

/* Each is one alert, however many devices have the problem. */
static const struct problem {
    bool (*affects)(const struct uplink_device_stats *stats);
    const char *cause;
    const char *title;
    const char *text;
    const char *end_title;
    const char *end_text;
} problems[] = {
    {drops_rows, "uplink:dropped", "A sensor drops readings",
     "rows are dropped, because the buffer fills faster than the radio may "
     "send; " UPLINK_DROPPING_REMEDY,
     "Sensors no longer drop readings",
     "no device has reported dropped rows for a day"},
    {lacks_schema, "uplink:schema", "A sensor's frames cannot be decoded",
     "its frames have an unknown schema, so nothing checks its "
     "readings; " UPLINK_SCHEMA_REMEDY ". If the device is not yours, set "
     "--series 'STREAM{device=NAME} alerts=off'",
     "The frames of all sensors can be decoded",
     "no watched device sends frames of an unknown schema"},
    {has_excess_columns, "uplink:columns", "A sensor cannot send its readings",
     UPLINK_EXCESS_TEXT, "The firmware of all sensors suits their schemas",
     "no active device reports too many columns"},
    {is_slow, "uplink:silence", "A sensor is silent for longer than it states",
     "its frames are further apart than the :silence of its schema, so it may "
     "be reported offline by mistake; " UPLINK_SILENCE_REMEDY,
     "Sensors keep to their stated silence",
     "no device has exceeded the :silence of its schema since its reboot, or "
     "for a week"}};

static void review_problem(const struct problem *problem,
                           const struct source_set *set, struct hook *hook) {
    char text[ALERT_TEXT_SIZE] = "";
    size_t count = 0;

    for (size_t i = 0; i < set->settings->count; i++) {
        const struct source *source = &set->sources[i];
        const struct uplink_receiver *receiver =
            source->uplinks != NULL ? uplink_input_receiver(source->uplinks)
                                    : NULL;

        for (size_t k = 0;
             receiver != NULL && k < uplink_receiver_device_count(receiver);
             k++) {
            struct uplink_device_stats stats =
                uplink_receiver_stats(receiver, k);

            if (problem->affects(&stats) &&
                !uplink_input_is_exempt(&source->stream, stats.device) &&
                count++ == 0) {
                (void)snprintf(text, sizeof text, "%.100s: device %.*s",
                               source->stream.config.name,
                               (int)stats.device.size,
                               (const char *)stats.device.text);
            }
        }
    }
    if (count == 0) {
        unprotected_end(hook, problem->cause, problem->end_title, "%s",
                        problem->end_text);
        return;
    }
    if (count > 1) {
        (void)snprintf(strchr(text, '\0'), sizeof text - strlen(text),
                       " and %zu more", count - 1);
    }
    unprotected_raise(hook, problem->cause, problem->title, "%s: %s", text,
                      problem->text);
}

void uplink_status_review(const struct source_set *set, struct hook *hook) {
    for (size_t i = 0; i < sizeof problems / sizeof *problems; i++) {
        review_problem(&problems[i], set, hook);
    }
    /* The state of release 0.7 may contain this alert. */
    unprotected_end(hook, "uplink:unsplit", "Splitting is no longer checked",
                    "a current qres_uplink.h splits rows by default");
}

/* ---- metrics ------------------------------------------------------------ */

static void put_devices(const struct source *source, size_t figure, FILE *out) {
    const struct uplink_receiver *receiver =
        uplink_input_receiver(source->uplinks);
    const char *stream = source->stream.config.name;

    for (size_t i = 0; i < uplink_receiver_device_count(receiver); i++) {
        struct uplink_device_stats stats = uplink_receiver_stats(receiver, i);
        const struct metric_label labels[] = {
            {"stream", stream, strlen(stream)},
            {"device", (const char *)stats.device.text, stats.device.size}};
        int64_t values[FIGURE_COUNT];

        list_figures(&stats, values);
        metric_put(out, figures[figure].metric, labels, 2,
                   (double)values[figure]);
    }
}

void uplink_status_write_metrics(const struct source_set *set, FILE *out) {
    for (size_t figure = 0; figure < FIGURE_COUNT; figure++) {
        bool has_begun = false;

        for (size_t i = 0; i < set->settings->count; i++) {
            if (set->sources[i].uplinks == NULL) {
                continue;
            }
            if (!has_begun) {
                metric_begin(out, figures[figure].metric, figures[figure].type,
                             figures[figure].help);
            }
            has_begun = true;
            put_devices(&set->sources[i], figure, out);
        }
    }
}
