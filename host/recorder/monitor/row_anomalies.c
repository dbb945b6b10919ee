/*
 * row_anomalies.c: weighs the findings of a row, and adds them to incidents.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9.1.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#include "recorder_alerts.h"
#include "stream_monitor.h"

#define SHARED_DISCOUNT 3 /* of a step that peers have also taken */
#define CLEAR_SCORE     (3 * QRES_ANOMALY_ONE) /* noise hardly reaches it */
#define EPISODE_SAMPLES 64
#define CONSTANT_DAYS   2 /* a night or a day of rest is ordinary */
#define STABLE_DAYS     14
#define QUIET_MS        (7 * 864e5)
#define LIMIT_MARGIN    0.1 /* of a stable range */
#define CONFIRMING_ROWS 16

/* Whether it is a first change that would open an event in a lone series. */
static bool ends_constant(const struct row_anomaly *found, double discount) {
    const struct anomaly_history *history = &found->gauge->anomaly->history;
    const struct anomaly_evidence *evidence = &found->evidence;

    return history->changes == 0 && history->step > 0 &&
           (evidence->age_days * evidence->sensitivity >= CONSTANT_DAYS ||
            evidence->strength * discount >= 1);
}

static bool is_excused(const struct row_anomaly *found,
                       const struct peer_evidence *peers) {
    return found->evidence.strength < 1 &&
           (peers->has_switch || (peers->value_count >= PEER_QUORUM &&
                                  found->event.score < CLEAR_SCORE));
}

/*
 * Unlike the weather, a regulated quantity keeps its average and its range. Its
 * range is then a limit, however gently a value passes it.
 */
static void apply_stable_range(struct row_anomaly *found) {
    struct stored_detector *own = found->gauge->anomaly;
    const struct qres_anomaly_baseline *baseline = &own->state.baseline;
    const struct qres_anomaly_range *averages =
        &baseline->envelopes[QRES_ANOMALY_LEVEL].known;
    const struct qres_anomaly_event *event = &found->event;
    struct anomaly_evidence *evidence = &found->evidence;
    double excess = (double)event->observed - (double)event->nearest;
    double width;
    double margin;

    if (found->is_minor || own->history.probation == 0 ||
        baseline->known_count == 0 || evidence->age_days < STABLE_DAYS ||
        averages->low > averages->high ||
        (double)evidence->time_ms - (double)own->finding_ms < QUIET_MS) {
        return;
    }
    width = (double)baseline->known[baseline->known_count - 1].high -
            (double)baseline->known[0].low;
    if ((double)averages->high - (double)averages->low >= width / 4) {
        return;
    }
    /* Noise and rounding must not pass the limit. */
    margin =
        fmax(LIMIT_MARGIN * width,
             fmax((double)baseline->noise, 2 * (double)baseline->resolution)) /
        evidence->sensitivity;
    if (event->kind != QRES_ANOMALY_RANGE && event->kind != QRES_ANOMALY_RARE) {
        anomaly_set_limits(&own->history, &own->state, margin);
    } else if (fabs(excess) <= margin) {
        return;
    } else if (event->kind == QRES_ANOMALY_RARE) {
        evidence->strength = 1;
        own->history.probation = 0;
    } else {
        /* Noise has lone spikes, so another row must soon confirm it. */
        *(excess > 0 ? &own->history.high : &own->history.low) = ldexp(
            (double)event->nearest + copysign(margin, excess), event->exponent);
        own->history.probation = CONFIRMING_ROWS + 1;
    }
}

void monitor_weigh_anomaly(const struct row_check *check, struct gauge *gauge,
                           double value,
                           const struct qres_anomaly_event *event) {
    const struct peer_evidence peers = gauge_consult_peers(check, gauge);
    enum anomaly_triage triage =
        gauge_triage_anomaly(check, gauge, &peers, event);
    double discount = peers.have_such_steps ? SHARED_DISCOUNT : 1;
    struct row_anomaly found = {.gauge = gauge,
                                .event = *event,
                                .peer_count = peers.active_count,
                                .is_stuck = event->kind == ANOMALY_FROZEN,
                                .is_minor = triage != TRIAGE_FAULT};
    bool has_tripped = check->hook != NULL && triage != TRIAGE_FAULT &&
                       gauge_has_tripped(check, gauge);
    char label[SERIES_LABEL_SIZE];

    if ((triage == TRIAGE_ORDINARY && !has_tripped) ||
        (gauge->alarm != ALARM_NONE && !gauge->is_numeric)) {
        return;
    }
    unquote_alert_name(name_gauge(check, gauge, label), found.series);
    anomaly_reason(event, value, found.reason);
    if (has_tripped) {
        monitor_report_anomaly(check, gauge, found.reason, event->score);
    }
    if (triage == TRIAGE_ORDINARY) {
        return;
    }
    found.evidence = anomaly_weigh(&gauge->anomaly->history,
                                   &gauge->anomaly->state, found.series, event,
                                   check->monitor->sensitivity, discount);
    apply_stable_range(&found);
    found.is_minor |=
        !found.is_stuck && gauge_follows_peers(check, gauge, &found.evidence);
    found.is_withheld = !has_tripped && !ends_constant(&found, discount) &&
                        !anomaly_is_listed(&found, event, &peers);
    if (check->hook != NULL && !has_tripped && !found.is_withheld) {
        monitor_report_anomaly(check, gauge, found.reason, event->score);
    }
    found.is_minor |= is_excused(&found, &peers);
    if (found.evidence.strength > 0) {
        gauge->anomaly->finding_ms = found.evidence.time_ms;
        (void)ARRAY_PUSH(&check->monitor->row_anomalies, found);
    }
}

void monitor_keep_relapse(const struct row_check *check, struct gauge *gauge,
                          const struct qres_anomaly_event *event) {
    struct stored_detector *own = gauge->anomaly;
    struct row_anomaly found = {.gauge = gauge, .event = *event};
    char label[SERIES_LABEL_SIZE];

    unquote_alert_name(name_gauge(check, gauge, label), found.series);
    found.evidence = anomaly_weigh(&own->history, &own->state, found.series,
                                   event, check->monitor->sensitivity, 1);
    if (found.evidence.strength > 0 && check->hook != NULL &&
        !gauge_is_ignored(check, gauge)) {
        found.evidence.strength = fmax(found.evidence.strength, 1);
        found.evidence.cause_ms = own->finding_ms = found.evidence.time_ms;
        anomaly_reason(event, own->history.last, found.reason);
        monitor_report_anomaly(check, gauge, found.reason, event->score);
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

/* Its score was not saved, so it counts as clear. */
void monitor_resume_finding(struct detector_saver *site,
                            const struct stored_detector *detector) {
    if (detector->finding_ms > site->finding_ms) {
        site->finding_ms = site->clear_ms = detector->finding_ms;
    }
}

/*
 * A weak finding opens an event only after a pause in the whole recorder. Idle
 * series do not lengthen the pause, nor do marginal findings hide a clear one.
 */
static enum anomaly_verdict add_to_event(const struct row_check *check,
                                         const struct row_anomaly *found) {
    struct detector_saver *site = check->monitor->store.saver;
    struct anomaly_grouper *grouper = &check->group->grouper;
    const struct anomaly_evidence *evidence = &found->evidence;
    bool is_clear = found->event.score >= CLEAR_SCORE;
    bool is_repeat =
        fabs((double)evidence->time_ms - (double)grouper->finding_ms) <
        EPISODE_SAMPLES * evidence->interval_ms;

    if (gauge_behaviour(check, found->gauge).is_unfiltered) {
        return anomaly_grouper_add(grouper, evidence, check->group->count);
    }
    grouper->finding_ms =
        is_clear && !is_repeat ? site->clear_ms : site->finding_ms;
    grouper->has_finding = grouper->finding_ms != 0;
    site->finding_ms = evidence->time_ms;
    site->clear_ms = is_clear ? evidence->time_ms : site->clear_ms;
    if (found->is_minor) {
        grouper->finding_ms = evidence->time_ms;
        return ANOMALY_WEAK;
    }
    return anomaly_grouper_add(grouper, evidence,
                               (size_t)check->group->count + found->peer_count);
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
        enum anomaly_verdict verdict = add_to_event(check, found);

        if (verdict == ANOMALY_OPENS && found->evidence.strength >= 1) {
            finding.value = &found->gauge->anomaly->history.last;
        }
        finding.is_weak = verdict == ANOMALY_WEAK;
        finding.until_s = anomaly_grouper_end_ms(grouper) / 1000;
        if (check->hook != NULL) {
            if (verdict == ANOMALY_OPENS && found->is_withheld &&
                found->event.kind < ANOMALY_RUNAWAY) {
                monitor_report_anomaly(check, found->gauge, found->reason,
                                       found->event.score);
            }
            incident_add(&check->hook->alerts, &finding);
        }
    }
    ARRAY_FREE(&monitor->row_anomalies);
}
