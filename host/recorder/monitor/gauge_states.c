/*
 * gauge_states.c: alerts on alarms, and on the first change of other states.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9.3. Neither requires a
 * finding of the detectors, which judge only after 150 samples.
 */
#include "recorder_monitor_private.h"

#include <math.h>
#include <stdio.h>
#include <strings.h>

#include "number_format.h"
#include "recorder_alerts.h"
#include "rule_report.h"
#include "text_csv.h"

#define CONSTANT_S      86400
#define HEARTBEAT_MAX_S 46800 /* 13 hours */
#define CHANGE_WINDOW_S 3600  /* further findings join its incident */

int state_of_word(struct qres_cell word) {
    static const char words[][6] = {"off", "on", "false", "true"};

    if (qres_row_is_quoted(word)) {
        word = (struct qres_cell){word.text + 1, word.size - 2};
    }
    for (int i = 0; word.size < sizeof *words && i < 4; i++) {
        if (word.size == strlen(words[i]) &&
            strncasecmp((const char *)word.text, words[i], word.size) == 0) {
            return i % 2;
        }
    }
    return -1;
}

/* A rule that fires for the series may have told the same people. */
static bool has_firing_rule(struct hook *hook, struct alert_key key) {
    struct rule_report report;

    key.node = HOOK_ANY_RULE;
    return hook->rules != NULL && hook->report_rule(hook->rules, &key, &report);
}

static void report_state(const struct row_check *check,
                         const struct gauge *gauge,
                         struct incident_finding finding, bool rules_miss_it) {
    finding.onset_s = check->time_s;
    finding.until_s = check->time_s + (finding.is_alarm ? 0 : CHANGE_WINDOW_S);
    finding.is_late = check->is_late;
    if (rules_miss_it || !has_firing_rule(check->hook, finding.key)) {
        monitor_report_anomaly(check, gauge, finding.text, QRES_ANOMALY_ONE);
        incident_add(&check->hook->alerts, &finding);
    }
}

/* ---- alarms ------------------------------------------------------------- */

/* Whether it repeats its value after a pause that suggests a missing "off". */
static bool repeats_late(const struct series_habits *habits, int64_t time_s) {
    return habits->seen_s == time_s && habits->moved_s != time_s &&
           (habits->traits & TRAIT_ENTITY) == 0 &&
           habits->step_s != habits->interval_s &&
           habits->step_s >
               i64_min(3 * habits_former_interval_s(habits), HEARTBEAT_MAX_S);
}

/*
 * Some detectors send only their alarm, so a pause is all that ends one. Smoke
 * cannot wait for a third sample, so no first pause counts as sampling.
 */
static bool is_another_alarm(const struct series_habits *habits,
                             const struct alert *present, int64_t time_s) {
    if (habits == NULL || (present != NULL && present->start_s == time_s) ||
        ((habits->traits & TRAIT_CHANGED) != 0 &&
         !repeats_late(habits, time_s))) {
        return false;
    }
    return alarm_is_new(
        habits->step_s,
        habits->steps < 2 ? 1 : habits_former_interval_s(habits),
        present != NULL ? habits->seen_s - habits->step_s - present->start_s
                        : 0,
        habits->beats);
}

void gauge_check_alarm(const struct row_check *check, struct gauge *gauge,
                       int64_t sample) {
    static const char *const texts[] = {[ALARM_LEAK] = "leak detected",
                                        [ALARM_SMOKE] = "smoke detected",
                                        [ALARM_GAS] = "gas detected"};
    const struct series_habits *habits = gauge_habits(check, gauge);
    const bool is_change = !gauge->has_sample || sample != gauge->still.last;
    struct hook *hook = check->hook;
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    const struct alert_key key = {ALERT_ANOMALY, check->monitor->store.stream,
                                  series, 0};
    const struct alert *present;
    bool is_another;
    bool is_named;
    bool is_on;

    gauge->is_numeric =
        habits != NULL
            ? (habits->traits & TRAIT_NUMERIC) != 0
            : sample != 0 &&
                  islessgreater(reading_to_real(sample, gauge->decimals), 1);
    is_on = sample != 0 && !gauge->is_numeric;
    if (hook == NULL || (!is_on && !is_change) ||
        (!is_on && hook->alerts.list.incident_count == 0)) {
        return;
    }
    /* Home Assistant can send the class after the first state. */
    is_named = gauge->class_version == hook->names.class_changes + 1;
    if (is_named && gauge->alarm == ALARM_NONE) {
        return;
    }
    unquote_alert_name(name_gauge(check, gauge, label), series);
    if (!is_on) {
        incident_clear_alarm(&hook->alerts, key, check->time_s, false);
        return;
    }
    if (!is_named) {
        gauge->class_version = hook->names.class_changes + 1;
        gauge->alarm = (uint8_t)series_find_alarm(&hook->names, key.stream,
                                                  series, gauge->is_boolean);
    }
    if (gauge->alarm == ALARM_NONE || gauge_is_ignored(check, gauge)) {
        return;
    }
    present = incident_find_alarm(&hook->alerts, &key);
    is_another = is_another_alarm(habits, present, check->time_s);
    if (is_another && !check->is_late) {
        incident_clear_alarm(&hook->alerts, key, check->time_s, true);
    }
    /* A current row is news even if an import has shown the alarm before. */
    if (is_another ||
        (check->is_late
             ? is_change
             : present == NULL || present->incident.state == INCIDENT_LATE)) {
        report_state(check, gauge,
                     (struct incident_finding){key, .text = texts[gauge->alarm],
                                               .is_alarm = true},
                     is_another && (habits->traits & TRAIT_CHANGED) != 0);
    }
}

/* ---- other states ------------------------------------------------------- */

/* The habits can be older than the detector, as can the detector after 0.5. */
static bool ends_constant_day(const struct row_check *check,
                              const struct gauge *gauge) {
    const struct stored_detector *own = gauge->anomaly;
    const struct series_habits *habits = gauge_habits(check, gauge);
    int moves;

    if (habits == NULL) {
        return false;
    }
    moves = habits->rises + habits->falls + habits->resets;
    if (own->history.samples == 1) {
        return moves == 1 && !gauge->is_numeric &&
               (habits->traits & TRAIT_NUMERIC) == 0 &&
               habits->moved_s == habits->seen_s &&
               habits->span_s >= CONSTANT_S;
    }
    return moves <= 1 &&
           (habits->span_s >= CONSTANT_S ||
            (double)own->state.interval / 16e3 * (own->history.samples - 1) >=
                CONSTANT_S);
}

bool gauge_check_first_change(const struct row_check *check,
                              struct gauge *gauge, double previous) {
    const double value = gauge->anomaly->history.last;
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];
    char text[ALERT_TEXT_SIZE];
    struct display_name name;
    const struct alert_key key = {ALERT_ANOMALY, check->monitor->store.stream,
                                  series, 0};
    const char *word = value > 0 ? "on" : "off";
    char number[32];

    /* A state is 0 or has been. A battery that falls to 99 is not one. */
    if (check->hook == NULL ||
        (islessgreater(value, 0) && islessgreater(previous, 0)) ||
        !ends_constant_day(check, gauge) || gauge_is_ignored(check, gauge)) {
        return false;
    }
    unquote_alert_name(name_gauge(check, gauge, label), series);
    display_name_find(&check->hook->names, key.stream, series, &name);
    if ((gauge_habits(check, gauge)->traits & TRAIT_NUMERIC) != 0) {
        const struct behaviour behaviour = gauge_behaviour(check, gauge);

        /* A quantity that is sent on change is no state; it was not in use. */
        if (behaviour.is_operated ||
            (name.unit[0] != '\0' &&
             behaviour.reporting == REPORTING_ON_CHANGE)) {
            return false;
        }
        (void)snprintf(number, sizeof number, "%.7g", value);
        word = number;
    } else if (series_find_alarm(&check->hook->names, key.stream, series,
                                 gauge->is_boolean) != ALARM_NONE) {
        return false;
    } else {
        word = display_name_state(&name, word) != NULL
                   ? display_name_state(&name, word)
                   : word;
    }
    (void)snprintf(text, sizeof text, "changed to %s for the first time", word);
    report_state(check, gauge, (struct incident_finding){key, .text = text},
                 false);
    return true;
}
