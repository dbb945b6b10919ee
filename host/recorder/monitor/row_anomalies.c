/*
 * row_anomalies.c: weighs the findings of a row, and adds them to incidents.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9.1.
 */
#include "recorder_monitor_private.h"

#include "recorder_alerts.h"
#include "stream_monitor.h"

#define SWITCH_WINDOW_S 3600 /* further changes join its incident */
#define CONSTANT_DAYS   2    /* a night or a day of rest is ordinary */

/* It bypasses the grouping, which decides what people receive. */
static void report_switch(const struct row_check *check,
                          const struct row_anomaly *found) {
    const struct incident_finding finding = {
        .key = {ALERT_ANOMALY, check->monitor->store.stream, found->series, 0},
        .onset_s = check->time_s,
        .until_s = check->time_s + SWITCH_WINDOW_S,
        .text = found->reason,
        .is_late = check->is_late,
        .is_switch = true};

    incident_add(&check->hook->alerts, &finding);
}

/* Whether it is a first change that would open an event in a lone series. */
static bool ends_constant(const struct row_anomaly *found, double caution) {
    const struct anomaly_history *history = &found->gauge->anomaly->history;
    const struct anomaly_evidence *evidence = &found->evidence;

    return history->changes == 0 && history->step > 0 &&
           (evidence->age_days * evidence->sensitivity >= CONSTANT_DAYS ||
            evidence->strength * caution >= 1);
}

void monitor_weigh_anomaly(const struct row_check *check, struct gauge *gauge,
                           double value,
                           const struct qres_anomaly_event *event) {
    enum anomaly_triage triage = gauge_triage_anomaly(check, gauge, event);
    double caution = gauge_caution(check, gauge);
    struct row_anomaly found = {.gauge = gauge,
                                .is_stuck = event->kind == ANOMALY_FROZEN,
                                .is_minor = triage != TRIAGE_FAULT};
    bool has_tripped = check->hook != NULL && triage != TRIAGE_FAULT &&
                       gauge_has_tripped(check, gauge);
    char label[SERIES_LABEL_SIZE];

    if (triage == TRIAGE_ORDINARY && !has_tripped) {
        return;
    }
    unquote_alert_name(name_gauge(check, gauge, label), found.series);
    anomaly_reason(event, value, found.reason);
    if (has_tripped) {
        monitor_report_anomaly(check, gauge, value, event);
        report_switch(check, &found);
    }
    if (triage == TRIAGE_ORDINARY) {
        return;
    }
    found.evidence = anomaly_weigh(&gauge->anomaly->history,
                                   &gauge->anomaly->state, found.series, event,
                                   check->monitor->sensitivity, caution);
    found.is_minor |=
        !found.is_stuck && gauge_follows_peers(check, gauge, &found.evidence);
    found.ends_constant = !has_tripped && ends_constant(&found, caution);
    if (check->hook != NULL && !has_tripped &&
        (found.ends_constant || anomaly_is_listed(&found, event, caution))) {
        monitor_report_anomaly(check, gauge, value, event);
    }
    found.is_minor |= caution > 1 && found.evidence.strength < 1;
    if (found.evidence.strength > 0) {
        gauge->anomaly->finding_ms = found.evidence.time_ms;
        (void)ARRAY_PUSH(&check->monitor->row_anomalies, found);
    }
}

static int compare_strengths(const void *left, const void *right) {
    const struct row_anomaly *a = left;
    const struct row_anomaly *b = right;
    int order = (a->evidence.strength < b->evidence.strength) -
                (a->evidence.strength > b->evidence.strength);

    return order != 0 ? order
                      : (a->gauge->number > b->gauge->number) -
                            (a->gauge->number < b->gauge->number);
}

/*
 * Returns whether it is part of an event. Every series is a chance of a weak
 * finding, so one opens an event only after a pause in the whole recorder.
 */
static bool add_to_event(const struct row_check *check,
                         const struct row_anomaly *found) {
    struct detector_saver *site = check->monitor->store.saver;
    struct anomaly_grouper *grouper = &check->group->grouper;

    if (gauge_behaviour(check, found->gauge).is_unfiltered) {
        return anomaly_grouper_add(grouper, &found->evidence,
                                   check->group->count) != ANOMALY_WEAK;
    }
    grouper->finding_ms = site->finding_ms;
    grouper->has_finding = site->finding_ms != 0;
    site->finding_ms = found->evidence.time_ms;
    return !found->is_minor &&
           anomaly_grouper_add(grouper, &found->evidence,
                               site->detector_count) != ANOMALY_WEAK;
}

/* The strongest anomaly of a row comes first, so that weak ones can join it. */
void monitor_group_anomalies(const struct row_check *check) {
    struct stream_monitor *monitor = check->monitor;
    struct anomaly_grouper *grouper = &check->group->grouper;

    ARRAY_SORT(&monitor->row_anomalies, compare_strengths);
    for (size_t i = 0; i < monitor->row_anomalies.count; i++) {
        const struct row_anomaly *found = &monitor->row_anomalies.items[i];
        struct incident_finding finding = {
            .key = {ALERT_ANOMALY, monitor->store.stream, found->series, 0},
            .onset_s = found->is_stuck && found->gauge->has_sample
                           ? found->gauge->moved_s
                           : check->time_s,
            .is_stuck = found->is_stuck,
            .text = found->reason,
            .is_late = check->is_late};

        finding.is_weak = !add_to_event(check, found);
        finding.until_s = anomaly_grouper_end_ms(grouper) / 1000;
        if (check->hook != NULL) {
            incident_add(&check->hook->alerts, &finding);
            if (finding.is_weak && found->ends_constant) {
                report_switch(check, found);
            }
        }
    }
    ARRAY_FREE(&monitor->row_anomalies);
}
