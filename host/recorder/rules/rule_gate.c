/*
 * rule_gate.c: opens and closes the gate of a series as its time advances.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.7. The gate follows the
 * timestamps of its series, not the clock, so a batch is judged as if its rows
 * had arrived at once.
 */
#include "rule_gate_private.h"

#include "row_time.h"
#include "settings.h"
#include "wall_clock.h"

#define WINDOW_MAX_S (8 * 86400) /* exceeds any stay in one state */
/* An older sample does not vouch for the windows before its arrival. */
#define HISTORY_MS INT64_C(86400000)
/* After a crash, a gate resumes from a time whose changes are still kept. */
#define GATE_SAVE_MS (INT64_C(6) * 3600000)

/* ---- life cycle --------------------------------------------------------- */

bool rule_gates_open(struct rule_set *set) {
    struct fault fault = {0};

    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];

        if (rule->setting->schedule.count != 0 && set->zone == NULL &&
            time_zone_open(&set->zone, "local", &fault) != QRES_OK) {
            news("rule %s: %s", rule->setting->name, fault.reason);
            return false;
        }
        if (rule->setting->second == NULL || rule->second != NULL) {
            continue;
        }
        rule->second = calloc(1, sizeof *rule->second);
        if (rule->second == NULL) {
            news("out of memory");
            return false;
        }
        rule->second->setting = rule->setting->second;
        rule->second->first = rule;
    }
    return true;
}

void rule_gates_close(struct rule_set *set) {
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];

        rule_partner_forget(rule);
        free(rule->unpaired);
        free(rule->second);
    }
    time_zone_close(set->zone);
    set->zone = NULL;
}

struct rule *rule_set_next(const struct rule_set *set,
                           const struct rule *rule) {
    size_t number;

    if (rule != NULL && rule->first != NULL) {
        return rule->first;
    }
    number = rule != NULL ? (size_t)(rule - set->rules.items) + 1 : 0;
    if (number == set->rules.count) {
        return NULL;
    }
    return set->rules.items[number].second != NULL
               ? set->rules.items[number].second
               : &set->rules.items[number];
}

bool rule_gate_claim(struct rule_series *series) {
    const struct rule *rule = series->rule;

    if (series->gate != NULL || (rule->setting->schedule.count == 0 &&
                                 rule->second == NULL && rule->first == NULL)) {
        return true;
    }
    series->gate = calloc(1, sizeof *series->gate);
    if (series->gate != NULL) {
        series->gate->created_s = wall_clock_s();
        series->gate->unsaved_ms = INT64_MAX;
    }
    return series->gate != NULL;
}

/* ---- the state at a time ------------------------------------------------ */

static struct rule_window measure_window(const struct rule_schedule *schedule,
                                         const struct time_zone *zone,
                                         int64_t time_s) {
    struct rule_window window = {.end_s = time_s - WINDOW_MAX_S};

    while (window.end_s <= time_s) {
        window.start_s = window.end_s;
        window.end_s = rule_schedule_next_s(schedule, zone, window.start_s);
    }
    window.is_open = rule_schedule_is_open(schedule, zone, time_s);
    return window;
}

/* Two are kept, because delayed senders are in the one before the present. */
struct rule_window rule_find_window(const struct rule_set *set,
                                    struct rule *rule, int64_t time_s) {
    struct rule_window *known;

    rule = rule->first != NULL ? rule->first : rule;
    known = rule->windows;
    if (rule->setting->schedule.count == 0) {
        return (struct rule_window){.end_s = INT64_MAX, .is_open = true};
    }
    for (size_t i = 0; i < 2; i++) {
        if (known[i].start_s <= time_s && time_s < known[i].end_s) {
            return known[i];
        }
    }
    known[1] = known[0];
    known[0] = measure_window(&rule->setting->schedule, set->zone, time_s);
    return known[0];
}

static enum gate_state find_partner_state(const struct rule_gate *partner,
                                          int64_t time_ms, int64_t *next_ms) {
    const struct gate_change *changes = partner->changes.items;
    size_t count = rule_partner_count_changes(partner, time_ms);

    if (count < partner->changes.count) {
        *next_ms = rule_min(*next_ms, changes[count].time_ms);
    }
    /* Where changes were forgotten, a false alert is the lesser evil. */
    if (count == 0) {
        return partner->changes.count == GATE_CHANGE_MAX ? GATE_OPEN
                                                         : GATE_UNPAIRED;
    }
    return changes[count - 1].is_met ? GATE_OPEN : GATE_UNMET;
}

/* The state at a timestamp, and the later one at which it can change. */
static enum gate_state find_state(struct rule_set *set,
                                  struct rule_series *series, int64_t time_ms,
                                  int64_t *next_ms) {
    const struct rule_window window = rule_find_window(
        set, series->rule, time_ms / 1000 - (time_ms % 1000 < 0));
    const struct rule_series *partner;

    *next_ms = INT64_MAX;
    if (series->rule->first != NULL) {
        return GATE_UNMET;
    }
    if (window.end_s != INT64_MAX) {
        *next_ms = window.end_s * 1000;
    }
    if (!window.is_open) {
        return GATE_OUTSIDE;
    }
    if (series->rule->second == NULL || series->is_placeholder) {
        return GATE_OPEN;
    }
    partner = rule_partner_find(set, series);
    /* An edit may have added the condition, whose values are yet to be read. */
    if (partner == NULL && series->phase == RULE_FIRING &&
        !series->rule->is_scanned && set->hook != NULL) {
        return GATE_OPEN;
    }
    return partner != NULL ? find_partner_state(partner->gate, time_ms, next_ms)
                           : GATE_UNPAIRED;
}

/* ---- changes ------------------------------------------------------------ */

/* Whether the gate matters before the next sample. */
static bool is_armed(const struct rule_series *series) {
    return series->rule->first == NULL &&
           (series->gate->meets_limit || series->phase != RULE_OK ||
            series->rule->setting->is_no_data);
}

/* Changes only the gate and a pending condition, at `gate->at_ms`. */
static void turn_gate(struct rule_set *set, struct rule_series *series,
                      bool is_open, bool can_fire) {
    struct rule_gate *gate = series->gate;

    if (is_open == gate->is_open) {
        return;
    }
    if (is_open) {
        gate->opened_ms = gate->at_ms;
    } else if (can_fire) {
        rule_series_hold(set, series, gate->at_ms - series->last_ms);
    }
    gate->is_open = is_open;
    if (!is_open && series->phase == RULE_PENDING) {
        rule_series_set_phase(set, series, RULE_OK);
    }
    if (is_armed(series)) {
        rule_state_touch(&set->state, series);
    }
}

/* Starts or ends the condition of the held value. */
static void apply_state(struct rule_set *set, struct rule_series *series,
                        enum gate_state state) {
    struct rule_gate *gate = series->gate;

    if (state != GATE_OPEN && series->phase == RULE_FIRING) {
        gate->end = state;
        rule_series_set_phase(set, series, RULE_OK);
    } else if (state == GATE_OPEN && series->phase == RULE_OK &&
               gate->meets_limit) {
        if (rule_readings_is_stale(set, series, gate->at_ms)) {
            gate->stale_ms = gate->stale_ms != 0 ? gate->stale_ms : gate->at_ms;
            return;
        }
        gate->stale_ms = 0;
        series->since_ms = gate->at_ms;
        series->worst = rule_value_number(&series->value);
        rule_series_set_phase(set, series, RULE_PENDING);
    }
}

/* A change that arrived after the wait for it takes the gate back. */
static void follow_partner(struct rule_set *set, struct rule_series *series) {
    const struct rule_series *partner = rule_partner_find(set, series);
    struct rule_gate *gate = series->gate;
    const struct gate_change *changes;
    size_t count;
    size_t known;

    if (partner == NULL || partner->gate->changes.count == 0) {
        return;
    }
    changes = partner->gate->changes.items;
    count = partner->gate->changes.count;
    known = rule_partner_count_changes(partner->gate, gate->known_ms);
    if (known < count) {
        gate->at_ms = rule_min(
            gate->at_ms, rule_max(changes[known].time_ms, gate->level_ms));
    }
    gate->known_ms = changes[count - 1].time_ms;
}

/* Applies the changes up to `until_ms`. None up to `void_ms` fires the rule. */
static void move_gate(struct rule_set *set, struct rule_series *series,
                      int64_t until_ms, int64_t void_ms) {
    struct rule_gate *gate = series->gate;
    int64_t before_ms = gate->at_ms;
    int64_t next_ms;

    follow_partner(set, series);
    if (!is_armed(series) || until_ms < gate->at_ms) {
        return;
    }
    for (next_ms = rule_max(gate->at_ms, until_ms - ALERT_EXPIRY_S * 1000);
         next_ms <= until_ms;) {
        enum gate_state state;

        gate->at_ms = next_ms;
        state = find_state(set, series, gate->at_ms, &next_ms);
        turn_gate(set, series, state == GATE_OPEN, gate->at_ms > void_ms);
        apply_state(set, series, state);
    }
    gate->at_ms = until_ms;
    if (series->rule->second != NULL &&
        until_ms / GATE_SAVE_MS != before_ms / GATE_SAVE_MS) {
        rule_state_touch(&set->state, series);
    }
}

/* ---- samples and the clock ---------------------------------------------- */

void rule_gate_reach(struct rule_set *set, struct rule_series *series,
                     const struct rule_sample *sample, int64_t held_ms) {
    const bool is_no_data = series->rule->setting->is_no_data;
    const int64_t time_ms = sample->row->time_ms;
    struct rule_gate *gate = series->gate;
    /* After a start, a gap may be our own, and an undated row of any age. */
    bool can_fire =
        series->seen_s != 0 && !sample->row->is_retained &&
        (!series->is_restored || (sample->row->has_own_time && !is_no_data));
    bool has_clock_jumped = series->last_ms + held_ms != time_ms;
    int64_t next_ms;

    /* A backlog can show what the clock could not assume. */
    if (rule_gate_is_stale(series) ||
        (gate->stale_ms != 0 && series->phase == RULE_OK)) {
        gate->at_ms = gate->stale_ms != 0 ? gate->stale_ms : gate->at_ms;
        gate->is_open = false;
    }
    if (series->seen_s != 0) {
        move_gate(set, series, series->last_ms + held_ms - 1,
                  !can_fire            ? INT64_MAX
                  : gate->is_from_scan ? rule_start_s(set, series->rule) * 1000
                                       : INT64_MIN);
    }
    gate->is_from_scan = false;
    if (time_ms < gate->at_ms) {
        /* The clock has assumed this very value, and acted on it. */
        if (is_armed(series) && !is_no_data && !has_clock_jumped &&
            sample->meets_limit == gate->meets_limit) {
            return;
        }
        gate->opened_ms = time_ms;
        can_fire = false;
    }
    gate->at_ms = time_ms;
    gate->stale_ms = 0;
    if (is_armed(series) || sample->meets_limit) {
        turn_gate(set, series,
                  find_state(set, series, time_ms, &next_ms) == GATE_OPEN,
                  can_fire && !has_clock_jumped);
    }
}

bool rule_gate_restore(struct rule_series *series,
                       const struct rule_sample *sample) {
    struct rule_gate *gate = series->gate;

    if (gate->waiting.count != 0) {
        return false;
    }
    gate->is_from_scan |= series->seen_s == 0;
    /* The clock opens it, once the partner's stored value is known too. */
    gate->is_open &= is_armed(series) || !sample->meets_limit;
    return true;
}

void rule_gate_note_value(struct rule_set *set, struct rule_series *series,
                          const struct rule_sample *sample, int64_t since_ms) {
    struct rule_gate *gate = series->gate;

    if (series->rule->setting->is_no_data) {
        gate->at_ms = gate->level_ms = series->last_ms;
    } else if (sample->meets_limit != gate->meets_limit) {
        gate->meets_limit = sample->meets_limit;
        gate->at_ms = gate->level_ms = since_ms;
        rule_state_touch(&set->state, series);
    }
    if (series->rule->first != NULL) {
        rule_partner_put(set, series,
                         (struct gate_change){since_ms, sample->meets_limit});
    }
}

void rule_gate_refresh(struct rule_set *set, struct rule_series *series) {
    int64_t next_ms;

    if (series->gate != NULL && !is_armed(series)) {
        series->gate->at_ms = series->last_ms;
        series->gate->is_open =
            find_state(set, series, series->last_ms, &next_ms) == GATE_OPEN;
    }
}

void rule_gate_settle(struct rule_set *set, struct rule_series *series) {
    move_gate(set, series, series->gate->at_ms, INT64_MIN);
}

int64_t rule_gate_pass_time(struct rule_set *set, struct rule_series *series,
                            int64_t held_ms, int64_t now_s) {
    const struct rule_series *partner = rule_partner_find(set, series);
    struct rule_gate *gate = series->gate;
    int64_t until_ms = series->last_ms + held_ms - GATE_SLACK_S * 1000;
    int64_t void_ms = INT64_MIN;

    if (partner != NULL && !set->has_input_ended) {
        int64_t extra_s = rule_partner_delay_s(set, partner, now_s) -
                          rule_series_delay_s(series);

        until_ms = rule_min(
            until_ms, rule_max(until_ms - extra_s * 1000, partner->last_ms));
    }
    if (gate->waiting.count != 0) {
        until_ms = rule_min(until_ms, gate->waiting.items[0].row.time_ms - 1);
    }
    if (gate->is_from_scan ||
        (series->is_restored && series->rule->setting->is_no_data)) {
        void_ms = rule_start_s(set, series->rule) * 1000;
    } else if (series->is_late ||
               series->seen_s * 1000 - series->last_ms > HISTORY_MS) {
        void_ms = series->seen_s * 1000;
    }
    move_gate(set, series, until_ms, void_ms);
    gate->is_from_scan &= until_ms <= void_ms;
    return until_ms - series->last_ms;
}

void rule_gate_amend_report(const struct rule_series *series, const char *value,
                            struct rule_report *report) {
    const struct rule_setting *setting = series->rule->setting;
    const enum gate_state end = series->gate->end;

    if (end == GATE_OPEN) {
        return;
    }
    report->kind = REPORT_ENDED;
    report->statement[0] = report->state[0] = report->shown[0] = '\0';
    (void)snprintf(report->remark, sizeof report->remark, ": %.200s%s; %s%s",
                   end == GATE_OUTSIDE || setting->second == NULL
                       ? "its schedule"
                       : setting->second->text,
                   end == GATE_OUTSIDE ? " has closed"
                   : end == GATE_UNMET ? " no longer holds"
                                       : " has no value for this series",
                   setting->is_no_data         ? "there was still no data"
                   : series->loss != LOSS_NONE ? "the last value was "
                                               : "the value is ",
                   setting->is_no_data ? "" : value);
}
