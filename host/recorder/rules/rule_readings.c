/*
 * rule_readings.c: finds the rules that have lost their readings.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.4. Such a rule cannot fire,
 * which must not be mistaken for good news. recorder/silence has it reported.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "target_names.h"
#include "wall_clock.h"

#define UNKNOWN_MAX_S      900 /* outlasts a bad reading or a hub's restart */
#define HOLD_MIN_S         300
#define STALE_MIN_S        3600 /* a newer value is better evidence than none */
#define MISSED_MAX         4    /* samples in a row */
#define TOGETHER_S         60   /* between series that stop together */
#define CONDITION_MAX_S    86400 /* for which a second one hides a loss */
#define UPLOAD_SLACK_S     10    /* between delays that count as equal */
#define UPLOAD_HABIT_COUNT 64    /* bursts for which a slow one counts */
#define UPLOAD_MAX_S       86400
#define UPLOAD_GROWTH      4 /* bounds what one outage can teach */

#define OTHER_REMARK "; other checks of this device have none either"
#define MORE_REMARK  "; more devices may be affected"

#define RULE_PRIORITY_USUAL 4 /* of a start, in ntfy */

static bool is_omitted(const struct rule_series *series) {
    return (series->present_rows == RULE_PRESENT_ROWS ||
            series->column_rows == RULE_COLUMN_ROWS) &&
           series->absent_rows == RULE_ABSENT_ROWS;
}

/* Whether its device reports without it, which is not its habit. */
static bool is_unusual_dropout(const struct rule_series *series) {
    return series->dropouts < RULE_USUAL_DROPOUTS &&
           (series->unknown_s != 0 || is_omitted(series));
}

static struct entity_status find_entity(const struct rule_set *set,
                                        const struct rule_series *series) {
    return hook_find_entity(set->hook, rule_series_key(set, series));
}

/* Whether Home Assistant has called its entity unavailable for a while. */
static bool is_unavailable(const struct rule_set *set,
                           const struct rule_series *series) {
    return find_entity(set, series).state == ENTITY_LOST;
}

/* ---- audience ----------------------------------------------------------- */

static struct device_identity identify(const struct rule_set *set,
                                       const struct rule_series *series) {
    const struct alert_key key = rule_series_key(set, series);

    return device_identify(key.stream, key.series);
}

static bool is_routed(const struct rule_set *set) {
    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule_setting *setting = set->rules.items[i].setting;

        if (setting->targets != NULL || setting->priority != 0) {
            return true;
        }
    }
    return false;
}

static void add_audience(struct rule_set *set,
                         const struct rule_setting *setting,
                         struct rule_report *report) {
    /* A low priority must not hide the report from a rule that has none. */
    unsigned priority =
        setting->priority != 0 ? setting->priority : RULE_PRIORITY_USUAL;

    target_names_join(set->loss_targets, sizeof set->loss_targets,
                      setting->targets);
    if (report->priority != 0 || setting->priority > RULE_PRIORITY_USUAL) {
        report->priority = (unsigned)i64_max(report->priority, priority);
    }
    report->targets = set->loss_targets;
}

/* One report stands for all rules whose series on the device have stopped. */
static void widen_audience(struct rule_set *set,
                           const struct rule_series *series,
                           struct rule_report *report) {
    const struct device_identity own = identify(set, series);
    const int64_t latest_s = rule_readings_since_s(series) + TOGETHER_S;

    if (!is_routed(set)) {
        return;
    }
    set->loss_targets[0] = '\0';
    report->priority = series->rule->setting->priority;
    for (size_t i = 0; i < set->state.series.count; i++) {
        const struct rule_series *other = &set->state.series.items[i];
        struct device_identity device;

        if (other->rule == NULL || other->rule->setting->is_no_data ||
            (other->rule->first != NULL && other->loss == LOSS_NONE &&
             (other->gate == NULL || !other->gate->is_partner)) ||
            rule_readings_since_s(other) > latest_s) {
            continue;
        }
        device = identify(set, other);
        if (device_is_same(&own, &device)) {
            add_audience(set, other->rule->setting, report);
        }
    }
}

/* ---- alerts and events -------------------------------------------------- */

struct alert_key rule_readings_key(const struct rule_set *set,
                                   const struct rule_series *series) {
    struct alert_key key = rule_series_key(set, series);

    key.node = 0;
    return key;
}

int64_t rule_readings_since_s(const struct rule_series *series) {
    return series->unknown_s != 0
               ? series->unknown_s
               : i64_min(series->last_ms / 1000, series->seen_s);
}

void rule_readings_list(struct rule_set *set,
                        const struct rule_series *series) {
    char text[ALERT_TEXT_SIZE];

    (void)snprintf(text, sizeof text, "%s: no readings; check the sensor",
                   series->rule->setting->name);
    alert_store_raise(&set->hook->alerts, rule_readings_key(set, series),
                      rule_readings_since_s(series), text);
}

struct rule_report rule_readings_report(struct rule_set *set,
                                        const struct rule_series *series) {
    const struct rule_words words = rule_series_words(set, series);
    struct rule_report report = {REPORT_NO_READINGS, words.rule, words.series,
                                 .since_s = rule_readings_since_s(series),
                                 .is_stale = true};

    (void)snprintf(report.statement, sizeof report.statement,
                   " has had no %svalue",
                   series->unknown_s != 0 ? "valid " : "");
    rule_text_copy(words.value[0] != '\0' ? words.value : "unknown",
                   report.value, sizeof report.value);
    rule_text_copy(words.shown, report.shown, sizeof report.shown);
    if (series->probe.is_doubted) {
        char number[RULE_VALUE_SIZE];

        (void)snprintf(report.remark, sizeof report.remark,
                       "; it now sends %s, which looks like an error code, so "
                       "check the probe",
                       rule_number_round(series->rule->setting,
                                         series->probe.doubted, number));
    } else if (is_unavailable(set, series)) {
        (void)snprintf(report.remark, sizeof report.remark, "; it is %s",
                       find_entity(set, series).text);
    }
    widen_audience(set, series, &report);
    return report;
}

void rule_readings_notify(struct rule_set *set, struct rule_series *series,
                          unsigned withheld, const char *remark) {
    struct rule_report report = rule_readings_report(set, series);

    rule_text_append(remark, report.remark, sizeof report.remark);
    rule_series_send(set, series,
                     (struct hook_event){.kind = "missing",
                                         .key = rule_readings_key(set, series),
                                         .withheld = withheld,
                                         .report = &report});
}

void rule_readings_end_loss(struct rule_set *set, struct rule_series *series,
                            const char *reason) {
    if (series->loss == LOSS_REPORTED) {
        const struct alert_key key = rule_readings_key(set, series);
        const struct rule_words words = rule_series_words(set, series);
        struct rule_report report = {REPORT_READINGS_AGAIN, words.rule,
                                     .series = words.series};

        if (reason != NULL) {
            report = rule_series_report_end(set, series, reason);
        } else {
            (void)snprintf(report.statement, sizeof report.statement, " is %s",
                           words.value);
            rule_text_copy(words.shown, report.shown, sizeof report.shown);
            rule_update_end(set, series, &report);
        }
        alert_store_end(&set->hook->alerts, key, wall_clock_s());
        rule_series_send(set, series,
                         (struct hook_event){
                             .kind = "healthy", .key = key, .report = &report});
    }
    if (series->rule != NULL) {
        series->rule->lost_count -= series->loss != LOSS_NONE;
    }
    if (series->loss != LOSS_NONE || series->is_unknown_saved) {
        rule_state_touch(&set->state, series);
    }
    if (series->loss != LOSS_NONE && is_unusual_dropout(series)) {
        series->dropouts++;
    }
    series->loss = LOSS_NONE;
    series->unknown_s = series->lost_s = 0;
}

/* ---- detection ---------------------------------------------------------- */

struct behaviour rule_readings_behaviour(const struct rule_set *set,
                                         const struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(&set->state, series);

    return behaviour_find(set->hook->behaviours, subject.stream,
                          subject.series);
}

/* Outages of the whole device do not excuse a failed probe. */
static int64_t choose_step_s(struct behaviour known,
                             const struct rule_series *series) {
    return is_unusual_dropout(series) ? known.interval_s : known.gap_s;
}

/* A series with a rule matters, so it gets less time than its model allows. */
static int64_t shorten_hold_s(struct behaviour known,
                              const struct rule_series *series) {
    int64_t hold_s = known.hold_s * 15 / 16; /* before its device is offline */

    if (known.has_set_hold) {
        return known.hold_s;
    }
    if (known.has_bounds || known.is_stated) {
        return known.quiet_s * 15 / 16;
    }
    /* A series with few samples has no hold time yet. */
    if (known.is_paced && (known.hold_s != 0 || !is_omitted(series))) {
        return i64_max(
            known.quiet_s,
            i64_min(known.hold_s, MISSED_MAX * choose_step_s(known, series)));
    }
    if (is_omitted(series)) {
        return UNKNOWN_MAX_S;
    }
    if (known.has_heartbeat ||
        (known.is_mature && known.kind == VALUE_MEASUREMENT &&
         !known.can_idle)) {
        return i64_min(hold_s,
                       i64_max(MISSED_MAX * known.gap_s, UNKNOWN_MAX_S));
    }
    return hold_s;
}

void rule_readings_note_burst(struct rule_series *series, int64_t now_s) {
    const int64_t before_s = series->delays_s[1];
    uint8_t *credits = series->slow_credits;
    /* Unlike an import, an upload covers only the pause before it. */
    int64_t delay_s =
        series->seen_s != 0 && !series->is_restored
            ? i64_min(series->delays_s[0], now_s - series->last_ms / 1000)
            : 0;

    credits[0] = (uint8_t)i64_max(credits[0] - 1, 0);
    credits[1] = (uint8_t)i64_max(credits[1] - 1, 0);
    if (delay_s > before_s + before_s / 4 + UPLOAD_SLACK_S) {
        credits[1] = credits[0];
        credits[0] = UPLOAD_HABIT_COUNT;
    }
    if (delay_s > UPLOAD_SLACK_S) {
        int64_t max_s =
            i64_max(UPLOAD_GROWTH * recurrence_usual_s(&series->upload_delays),
                    RULE_FIRST_BATCH_MAX_S);

        recurrence_add(&series->upload_delays,
                       (uint32_t)i64_min(i64_min(delay_s, max_s), UPLOAD_MAX_S),
                       (uint32_t)now_s);
    }
}

int64_t rule_readings_extra_delay_s(const struct rule_series *series) {
    /* The last burst may be the first of regular batches. */
    int64_t delay_s =
        series->delays_s[0] <= RULE_FIRST_BATCH_MAX_S ? series->delays_s[0] : 0;

    /* One slow upload is an outage, but two recent ones are a habit. */
    if (series->slow_credits[1] != 0) {
        delay_s = i64_max(delay_s,
                          recurrence_usual_s(&series->upload_delays) * 5 / 4);
    }
    return i64_max(delay_s - rule_series_delay_s(series), 0);
}

int64_t rule_readings_hold_s(const struct rule_set *set,
                             const struct rule_series *series) {
    int64_t hold_s =
        shorten_hold_s(rule_readings_behaviour(set, series), series);

    return hold_s != 0 ? i64_max(hold_s, HOLD_MIN_S) +
                             rule_readings_extra_delay_s(series)
                       : 0;
}

bool rule_readings_is_stale(const struct rule_set *set,
                            const struct rule_series *series, int64_t time_ms) {
    int64_t age_s = (time_ms - series->last_ms) / 1000;
    struct behaviour known;
    int64_t hold_s;

    if (age_s <= STALE_MIN_S) {
        return false;
    }
    known = rule_readings_behaviour(set, series);
    hold_s = rule_readings_hold_s(set, series);
    return (known.is_paced || known.has_heartbeat || known.has_set_hold) &&
           hold_s != 0 && age_s > hold_s;
}

/*
 * Narrows the window to the second condition. A condition that is stuck, or
 * that keeps changing, must not hide a loss for long.
 */
static void apply_partner(struct rule_set *set, struct rule_series *series,
                          int64_t now_s, struct rule_window *window) {
    const struct rule_series *partner = rule_partner_find(set, series);
    const struct gate_change *last;

    if (partner == NULL || partner->gate->changes.count == 0) {
        return;
    }
    last = &partner->gate->changes.items[partner->gate->changes.count - 1];
    if (!last->is_met) {
        bool has_stopped_too =
            partner->seen_s <= series->seen_s + TOGETHER_S &&
            strcmp(rule_state_subject(&set->state, partner).stream,
                   rule_state_subject(&set->state, series).stream) == 0;

        window->is_open &=
            has_stopped_too || now_s - partner->seen_s > CONDITION_MAX_S;
    } else if (partner->gate->changes.count > 1 &&
               last->time_ms - last[-1].time_ms > UNKNOWN_MAX_S * 1000 &&
               now_s - series->seen_s < CONDITION_MAX_S) {
        window->start_s = i64_max(window->start_s, last->time_ms / 1000);
    }
}

/* A device may be off while its gate is closed, so it gets time to report. */
static bool is_expected(struct rule_set *set, struct rule_series *series,
                        int64_t now_s) {
    struct rule_window window;
    int64_t open_s;
    int64_t wait_s;

    if (series->gate == NULL) {
        return true;
    }
    if (rule_gate_has_waiting(series) ||
        (series->rule->first != NULL && !series->gate->is_partner)) {
        return false;
    }
    window = rule_find_window(set, series->rule, now_s);
    apply_partner(set, series, now_s, &window);
    open_s = now_s - window.start_s;
    if (!window.is_open || open_s >= window.end_s - now_s) {
        return window.is_open;
    }
    wait_s = rule_readings_hold_s(set, series);
    /* The report replaces the alert that the old value would have raised. */
    if (rule_gate_is_stale(series)) {
        wait_s = i64_min(wait_s, series->rule->setting->duration_ms / 1000);
    }
    return open_s >
           i64_max(wait_s, UNKNOWN_MAX_S) + rule_series_delay_s(series);
}

/* In a sparse table, nulls fill the rows before and after each value. */
static bool is_sparse(const struct rule_series *series) {
    return series->follows_unknowns && series->has_unknowns &&
           series->unknown_s - series->last_ms / 1000 <= UNKNOWN_MAX_S;
}

static bool has_exceeded_hold(const struct rule_set *set,
                              const struct rule_series *series, int64_t held_s,
                              int64_t now_s) {
    struct behaviour known = rule_readings_behaviour(set, series);
    int64_t hold_s;

    /* A stated silence is between arrivals, however old their rows are. */
    if (known.is_stated && !known.has_set_hold) {
        return i64_min(now_s - series->seen_s,
                       rule_series_awaited_s(set, series, now_s)) >
               i64_max(shorten_hold_s(known, series), HOLD_MIN_S);
    }
    hold_s = rule_readings_hold_s(set, series);
    return hold_s != 0 && held_s > hold_s;
}

static bool has_lost_readings(struct rule_set *set, struct rule_series *series,
                              int64_t now_s) {
    int64_t held_s = i64_min(rule_series_held_s(series, now_s),
                             rule_series_awaited_s(set, series, now_s));

    if (is_unavailable(set, series) &&
        !rule_readings_behaviour(set, series).has_set_hold) {
        return is_expected(set, series, now_s);
    }
    if (held_s <= HOLD_MIN_S || !rule_series_is_settled(set, series, now_s) ||
        !is_expected(set, series, now_s)) {
        return false;
    }
    if (series->unknown_s != 0 &&
        (series->probe.is_doubted || !is_sparse(series)) &&
        now_s - series->unknown_s >
            UNKNOWN_MAX_S + rule_series_delay_s(series)) {
        struct behaviour known = rule_readings_behaviour(set, series);

        if (series->probe.is_doubted) {
            return true;
        }
        /* An inverter, for example, has no values every night. */
        return known.has_set_hold
                   ? known.hold_s != 0 && held_s > known.hold_s
                   : !known.is_paced ||
                         held_s > choose_step_s(known, series) * 5 / 4;
    }
    return has_exceeded_hold(set, series, held_s, now_s);
}

void rule_readings_check(struct rule_set *set, int64_t now_s) {
    struct rule_series *all = set->state.series.items;
    size_t count = set->state.series.count;

    rule_partner_survey(set, now_s);
    for (size_t i = 0; i < count; i++) {
        struct rule_series *series = &all[i];

        if (series->rule != NULL && series->loss == LOSS_NONE &&
            !series->rule->setting->is_no_data &&
            has_lost_readings(set, series, now_s)) {
            series->loss = LOSS_UNREPORTED;
            series->rule->lost_count++;
            rule_state_touch(&set->state, series);
        }
        /* The InfluxDB integration's last row is only the last change. */
        if (series->rule != NULL && series->loss == LOSS_UNREPORTED &&
            series->unknown_s == 0 && is_unavailable(set, series)) {
            series->unknown_s = find_entity(set, series).since_s;
        }
        /* Saving it with the row would cost a sync for each null. */
        if (series->unknown_s != 0 && !series->is_unknown_saved &&
            !series->follows_unknowns) {
            rule_state_touch(&set->state, series);
        }
    }
}

/* ---- reports ------------------------------------------------------------ */

bool rule_readings_next(struct rule_set *set, struct rule_lack *lack) {
    while (set != NULL && lack->next < set->state.series.count) {
        struct rule_series *series = &set->state.series.items[lack->next++];
        const struct rule *rule = series->rule;

        if (rule == NULL ||
            (rule->setting->is_no_data
                 ? !series->is_reported || series->is_placeholder
                 : series->loss == LOSS_NONE)) {
            continue;
        }
        *lack =
            (struct rule_lack){lack->next,
                               rule_series_key(set, series),
                               rule->setting,
                               rule_readings_since_s(series),
                               series->seen_s,
                               rule_readings_behaviour(set, series).gap_s,
                               .is_unavailable = is_unavailable(set, series),
                               .is_error_code = series->probe.is_doubted};
        if (rule->setting->is_no_data) {
            lack->sent_s = series->seen_s + rule->setting->duration_ms / 1000;
        } else {
            lack->key.node = 0;
            lack->sent_s = series->loss == LOSS_REPORTED ? series->lost_s : 0;
            lack->is_due = is_expected(set, series, set->checked_s);
        }
        return true;
    }
    return false;
}

static struct rule_series *find_lacking(const struct rule_set *set,
                                        const struct rule_lack *lack) {
    return &set->state.series.items[lack->next - 1];
}

void rule_readings_defer(struct rule_set *set, const struct rule_lack *lack,
                         int64_t now_s) {
    if (lack->sent_s == 0) {
        find_lacking(set, lack)->lost_s = now_s;
    }
}

/* The other series of a device that has returned need time to follow. */
bool rule_readings_admit(struct rule_set *set, const struct rule_lack *lack,
                         int64_t now_s) {
    const struct rule_series *series = find_lacking(set, lack);
    const int64_t wait_s =
        i64_max(lack->is_unavailable ? 0 : rule_readings_hold_s(set, series),
                HOLD_MIN_S);

    return (series->lost_s == 0 || lack->sent_s != 0 ||
            llabs(now_s - i64_max(series->lost_s, set->ready_s)) >= wait_s) &&
           event_limit_take(&set->loss_quota, RECORDER_EVENTS_MAX, now_s);
}

void rule_readings_raise(struct rule_set *set, struct rule_lack *lack,
                         unsigned withheld, bool is_last) {
    struct rule_series *series = find_lacking(set, lack);
    const struct device_identity own = identify(set, series);
    const char *remark = "";

    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *other = &set->state.series.items[i];
        struct device_identity device;
        struct alert_key key;

        if (other == series || other->rule == NULL ||
            other->loss == LOSS_NONE) {
            continue;
        }
        device = identify(set, other);
        key = rule_readings_key(set, other);
        if (!lack->is_unavailable && device_is_same(&own, &device)) {
            remark = OTHER_REMARK;
        }
        /* The rules of a series share one such alert, and the last ends it. */
        if (other->loss == LOSS_REPORTED &&
            alert_key_id(&key) == alert_key_id(&lack->key)) {
            other->loss = LOSS_UNREPORTED;
            rule_state_touch(&set->state, other);
        }
    }
    series->loss = LOSS_REPORTED;
    series->lost_s = lack->sent_s = wall_clock_s();
    rule_state_touch(&set->state, series);
    rule_readings_list(set, series);
    rule_readings_notify(set, series, withheld, is_last ? MORE_REMARK : remark);
}
