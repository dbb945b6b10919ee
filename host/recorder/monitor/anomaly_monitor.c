/*
 * anomaly_monitor.c: raises the `anomaly` events of a stream.
 *
 * Module: recorder/monitor.
 */
#include "anomaly_monitor.h"

#include <math.h>
#include <string.h>

#include "anomaly_value.h"
#include "gauge_alerts.h"
#include "number.h"
#include "row_reader.h"
#include "series_monitor.h"
#include "utf8.h"
#include "wall_clock.h"

#define EVENT_NAME_MAX 200 /* bytes, so that the reason fits */

/* Returns whether to report `event`. */
static bool detect(struct anomaly_monitor *monitor,
                   struct stored_detector *detector, double value,
                   int64_t time_ms, struct qres_anomaly_event *event) {
    const struct qres_anomaly_sample sample = anomaly_sample(value, time_ms);

    monitor->store.has_changed = true;
    if (!qres_anomaly_step(&detector->state, &sample, monitor->sensitivity,
                           event) ||
        monitor->hook == NULL) {
        return false;
    }
    detector->event_count++;
    monitor->event_count++;
    return true;
}

static void report_anomaly(struct anomaly_monitor *monitor, const char *noun,
                           struct qres_cell name, int64_t time_s, double value,
                           const struct qres_anomaly_event *event) {
    char reason[ANOMALY_REASON_SIZE];
    char time[40];
    char series[ALERT_TEXT_SIZE];

    anomaly_reason(event, value, reason);
    gauge_alerts_name(name, series);
    alert_store_raise(
        &monitor->hook->alerts,
        (struct alert_key){ALERT_ANOMALY, monitor->store.stream, series, 0},
        time_s, reason);
    if (!event_limit_admit(&monitor->limit, monitor->hook, EVENT_ANOMALY,
                           monitor->now_s)) {
        return;
    }
    (void)wall_clock_format(time_s, WALL_CLOCK_SECOND, time, sizeof time);
    hook_tell(monitor->hook, "anomaly", monitor->store.stream,
              "%s %.*s at %s: %s (score %.1f)", noun,
              (int)utf8_prefix_size(name.text, name.size, EVENT_NAME_MAX),
              (const char *)name.text, time, reason,
              (double)event->score / QRES_ANOMALY_ONE);
}

static double parse_real(struct qres_cell cell) {
    struct qres_number number;

    if (qres_row_is_quoted(cell)) {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return qres_number_scan(&number, cell.text, cell.size, '.')
               ? qres_real_value(&number, cell)
               : (double)NAN;
}

void anomaly_monitor_cell(struct anomaly_monitor *monitor,
                          struct stored_detector **detector,
                          struct qres_cell name, struct qres_cell cell) {
    double value = monitor != NULL ? parse_real(cell) : (double)NAN;
    struct qres_anomaly_event event;

    if (monitor == NULL || !isfinite(value)) {
        return;
    }
    if (*detector == NULL) {
        *detector = detector_store_claim(&monitor->store, name, CLAIM_COLUMN);
    }
    if (*detector != NULL &&
        detect(monitor, *detector, value, monitor->time_s * 1000, &event)) {
        report_anomaly(monitor, "column", name, monitor->time_s, value, &event);
    }
}

static double convert_value(const struct series_value *value) {
    return value->type == SERIES_FLOAT      ? value->real
           : value->type == SERIES_INTEGER  ? (double)value->integer
           : value->type == SERIES_UNSIGNED ? (double)value->natural
                                            : (double)NAN;
}

void anomaly_monitor_field(struct anomaly_monitor *monitor,
                           struct stored_detector **detector,
                           const struct series_row *row,
                           const struct series_field *field) {
    double value = convert_value(&field->value);
    struct qres_anomaly_event event;

    if (monitor == NULL || !isfinite(value)) {
        return;
    }
    if (*detector == NULL) {
        uint8_t text[SERIES_FULL_NAME_SIZE];

        *detector = detector_store_claim(
            &monitor->store, series_name_join(field->name, row->key, text),
            CLAIM_SERIES);
    }
    if (*detector != NULL &&
        series_is_next(&(*detector)->last_ns, row, monitor->now_s) &&
        detect(monitor, *detector, value, row->time_ns / 1000000, &event)) {
        char label[SERIES_LABEL_SIZE];
        struct qres_cell name = {(const uint8_t *)label, 0};

        (void)series_name_label(field->name, row->key, label);
        name.size = strlen(label);
        report_anomaly(monitor, "series", name, series_seconds(row->time_ns),
                       value, &event);
    }
}
