/*
 * rule_series.c: takes one series of a rule from ok to pending to firing.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7.2.
 */
#include <inttypes.h>

#include "analysis_hourly.h"
#include "base_collections.h"
#include "recorder_monitor_private.h"
#include "rule_set.h"
#include "settings.h"
#include "utf8.h"
#include "wall_clock.h"

#define GAP_FACTOR      5
#define CLOCK_SLACK_S   60
#define SAVE_INTERVAL_S 3600 /* of a series that does not change */
#define START_GRACE_S   10   /* a queued message may end a restored state */
#define SETTLE_S        2    /* after the last row of an undated backlog */
#define FIRINGS_MAX     5    /* per minute */

/* ---- texts -------------------------------------------------------------- */

static void copy_text(const char *text, char *out, size_t out_size) {
    size_t size =
        utf8_prefix_size((const uint8_t *)text, strlen(text), out_size - 1);

    memcpy(out, text, size);
    out[size] = '\0';
}

static void keep_value(struct rule_series *series,
                       const struct series_value *value) {
    char text[SERIES_LABEL_SIZE];

    if (value->type == SERIES_STRING) {
        (void)series_name_label(value->text, qres_cell_of(""), text);
    } else if (value->type == SERIES_FLOAT) {
        text[scalar_put_real(value->real, 15, text)] = '\0';
    } else if (value->type == SERIES_BOOLEAN) {
        copy_text(value->integer != 0 ? "true" : "false", text, sizeof text);
    } else if (value->type == SERIES_UNSIGNED) {
        (void)snprintf(text, sizeof text, "%" PRIu64, value->natural);
    } else {
        (void)snprintf(text, sizeof text, "%" PRId64, value->integer);
    }
    copy_text(text, series->value, sizeof series->value);
}

/* `reason` is that of a recovery without a sample, or NULL. */
static void describe_phase(const struct rule_set *set,
                           const struct rule_series *series, const char *reason,
                           char out[HOOK_TEXT_SIZE]) {
    struct rule_subject subject = rule_state_subject(&set->state, series);
    char text[ALERT_RECORD_SIZE];

    if (reason != NULL) {
        (void)snprintf(text, sizeof text, "rule %s ended for %s: %s",
                       subject.rule, subject.series, reason);
    } else if (series->phase == RULE_FIRING) {
        const struct rule_setting *setting = series->rule->setting;

        (void)snprintf(
            text, sizeof text,
            "rule %s is firing: %s is %s%s since %s (value %s)", subject.rule,
            subject.series, setting->comparison->phrase, setting->limit_text,
            UTC_TEXT(series->since_ms / 1000, SECOND), series->value);
    } else {
        (void)snprintf(text, sizeof text, "rule %s has recovered: %s is %s",
                       subject.rule, subject.series, series->value);
    }
    copy_text(text, out, HOOK_TEXT_SIZE);
}

/* ---- alerts and events -------------------------------------------------- */

struct alert_key rule_series_key(const struct rule_set *set,
                                 const struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(&set->state, series);

    return (struct alert_key){ALERT_RULE, subject.stream, subject.series,
                              alert_hash(0, subject.rule)};
}

void rule_series_list(struct rule_set *set, const struct rule_series *series) {
    const struct rule_setting *setting = series->rule->setting;
    const struct alert_key key = rule_series_key(set, series);
    const struct alert *known = alert_list_find(&set->hook->alerts.list, &key);
    bool has_duration = setting->duration_text != NULL;
    char text[ALERT_TEXT_SIZE];

    /* A crash can lose the journal's last second. */
    if (known != NULL && known->start_s != series->since_ms / 1000) {
        alert_store_end(&set->hook->alerts, key, series->since_ms / 1000);
    }
    (void)snprintf(text, sizeof text, "%s: %s%s%s%s (value %s)", setting->name,
                   setting->comparison->phrase, setting->limit_text,
                   has_duration ? " for " : "",
                   has_duration ? setting->duration_text : "", series->value);
    alert_store_raise(&set->hook->alerts, key, series->since_ms / 1000, text);
}

/* A postponed recovery is not sent while the condition is met again. */
static bool is_event_due(const struct rule_series *series) {
    return series->phase == RULE_FIRING
               ? !series->is_reported && !series->is_late && !series->is_undated
               : series->is_reported && series->phase == RULE_OK;
}

/* False if no event is due, or if it has to wait. */
static bool queue_event(struct rule_set *set, struct rule_series *series,
                        const char *reason) {
    const struct alert_key key = rule_series_key(set, series);
    bool is_firing = series->phase == RULE_FIRING;
    char text[HOOK_TEXT_SIZE];

    if (!is_event_due(series) ||
        (reason == NULL && hook_is_silenced(set->hook, key)) ||
        (is_firing &&
         !event_limit_take(&series->quota, FIRINGS_MAX, wall_clock_s()))) {
        return false;
    }
    describe_phase(set, series, reason, text);
    hook_send(set->hook,
              &(struct hook_event){is_firing ? "firing" : "recovered", text,
                                   .key = key});
    series->is_reported = is_firing;
    rule_state_touch(&set->state, series);
    return true;
}

static void set_phase(struct rule_set *set, struct rule_series *series,
                      enum rule_phase phase) {
    const struct alert_key key = rule_series_key(set, series);
    bool was_firing = series->phase == RULE_FIRING;

    series->rule->counts[series->phase]--;
    series->rule->counts[phase]++;
    series->phase = phase;
    rule_state_touch(&set->state, series);
    if (phase == RULE_FIRING) {
        series->rule->fired_count += !series->is_late;
        rule_series_list(set, series);
    } else if (was_firing) {
        alert_store_end(&set->hook->alerts, key, series->last_ms / 1000);
    } else {
        return;
    }
    if (!queue_event(set, series, NULL) &&
        event_limit_take(&set->log_quota, RECORDER_EVENTS_MAX,
                         wall_clock_s())) {
        char text[HOOK_TEXT_SIZE];

        describe_phase(set, series, NULL, text);
        news("%s: %s; not sent%s", key.stream, text,
             hook_is_silenced(set->hook, key)        ? ": silenced"
             : series->is_late || series->is_undated ? ": late row"
             : was_firing                            ? ""
                          : ": too frequent; add for or clear to the rule");
    }
}

void rule_series_retire(struct rule_set *set, struct rule_series *series,
                        const char *reason) {
    if (series->rule != NULL) {
        series->rule->counts[series->phase]--;
    }
    series->phase = RULE_OK;
    alert_store_end(&set->hook->alerts, rule_series_key(set, series),
                    wall_clock_s());
    (void)queue_event(set, series, reason);
    series->rule = NULL;
    series->is_foreign = false;
}

/* ---- time --------------------------------------------------------------- */

/* Whether a sample is older than the last one only because of a clock. */
static bool is_clock_set_back(struct rule_series *series,
                              const struct rule_row *row) {
    int64_t future_ms = (row->now_s + CLOCK_SLACK_S) * 1000;
    int64_t passed_s = row->now_s - series->behind_s;
    bool keeps_pace = false;

    if (series->behind_s == 0 || llabs(passed_s) >= CLOCK_SLACK_S) {
        keeps_pace = series->behind_s != 0 &&
                     llabs((row->time_ms - series->behind_ms) / 1000 -
                           passed_s) <= passed_s / 4;
        series->behind_s = row->now_s;
        series->behind_ms = row->time_ms;
    }
    return keeps_pace || !row->has_own_time ||
           (series->last_ms > future_ms && row->time_ms <= future_ms &&
            row->time_ms >= (series->seen_s - CLOCK_SLACK_S) * 1000);
}

/* Returns whether the sample interrupts a pending duration. */
static bool advance_time(struct rule_set *set, struct rule_series *series,
                         const struct rule_row *row) {
    const struct rule_setting *setting = series->rule->setting;
    int64_t step_ms = row->time_ms - series->last_ms;
    bool is_gap = !setting->comparison->is_for_states &&
                  series->interval_ms > 0 && step_ms > setting->duration_ms &&
                  step_ms > GAP_FACTOR * series->interval_ms;
    bool is_late = set->late_after_s != 0 &&
                   arrival_is_late(&series->pace, row->time_ms / 1000,
                                   row->now_s, set->late_after_s);

    /* Regular bursts restart the duration only once. */
    if (step_ms > (series->phase == RULE_PENDING ? series->interval_ms : 0)) {
        series->interval_ms = step_ms;
    }
    if (is_late != series->is_late || step_ms < 0 ||
        row->now_s / SAVE_INTERVAL_S != series->seen_s / SAVE_INTERVAL_S) {
        rule_state_touch(&set->state, series);
    }
    series->is_late = is_late;
    series->is_undated = row->is_history && !row->has_own_time;
    series->last_ms = row->time_ms;
    series->seen_s = row->now_s;
    series->behind_s = 0;
    return is_gap || row->time_ms < series->since_ms;
}

/* A state holds until the next sample, which may only report its end. */
static void hold_state(struct rule_set *set, struct rule_series *series,
                       int64_t until_ms) {
    const struct rule_setting *setting = series->rule->setting;

    if (series->phase == RULE_PENDING && setting->comparison->is_for_states &&
        until_ms - series->since_ms > setting->duration_ms) {
        set_phase(set, series, RULE_FIRING);
    }
}

void rule_series_step(struct rule_set *set, struct rule_series *series,
                      const struct rule_sample *sample) {
    const struct rule_row *row = sample->row;
    enum rule_phase phase = sample->is_met ? RULE_FIRING : RULE_OK;
    bool is_interrupted;

    if (row->time_ms < series->last_ms && !is_clock_set_back(series, row)) {
        return;
    }
    hold_state(set, series, row->time_ms);
    is_interrupted = advance_time(set, series, row);
    if (sample->is_met && series->phase != RULE_FIRING) {
        if (series->phase == RULE_OK || is_interrupted) {
            series->since_ms = row->time_ms;
            rule_state_touch(&set->state, series);
        }
        if (row->time_ms - series->since_ms <
            series->rule->setting->duration_ms) {
            phase = RULE_PENDING;
        }
    }
    if (phase != series->phase) {
        keep_value(series, sample->value);
        set_phase(set, series, phase);
    } else if (is_event_due(series)) {
        keep_value(series, sample->value);
        (void)queue_event(set, series, NULL);
    }
}

void rule_series_tick(struct rule_set *set, struct rule_series *series,
                      int64_t now_s) {
    int64_t idle_s = now_s - series->seen_s;

    if (series->is_foreign) {
        return;
    }
    series->is_undated &= llabs(idle_s) < SETTLE_S;
    if (!series->is_late && (series->seen_s > set->start_s ||
                             llabs(now_s - set->start_s) >= START_GRACE_S)) {
        hold_state(set, series, series->last_ms + idle_s * 1000);
    }
    if (is_event_due(series)) {
        (void)queue_event(set, series, NULL);
    }
}
