/*
 * rule_gate.c: finds whether the gate of a series is open at a timestamp.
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

/* ---- life cycle --------------------------------------------------------- */

bool rule_gates_open(struct rule_set *set, struct rule *rules, size_t count) {
    struct fault fault = {0};

    for (size_t i = 0; i < count; i++) {
        struct rule *rule = &rules[i];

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

void rule_free(struct rule *rule) {
    rule_partner_forget(rule);
    free(rule->unpaired);
    free(rule->misfit);
    free(rule->second != NULL ? rule->second->misfit : NULL);
    free(rule->second);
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

void rule_gate_free(struct rule_state *state, struct rule_series *series) {
    if (series->gate != NULL) {
        state->waiting_count -= series->gate->waiting.count;
        ARRAY_FREE(&series->gate->waiting);
        ARRAY_FREE(&series->gate->changes);
        free(series->gate);
        series->gate = NULL;
    }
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

static enum gate_state find_partner_state(const struct rule_set *set,
                                          const struct rule_gate *partner,
                                          int64_t time_ms, int64_t *next_ms) {
    const struct gate_change *changes = partner->changes.items;
    size_t count = rule_partner_count_changes(partner, time_ms);

    if (count < partner->changes.count) {
        *next_ms = i64_min(*next_ms, changes[count].time_ms);
    }
    /* Where changes were forgotten, a false alert is the lesser evil. */
    if (count == 0) {
        return set->hook != NULL && partner->changes.count == GATE_CHANGE_MAX
                   ? GATE_OPEN
                   : GATE_UNPAIRED;
    }
    return changes[count - 1].is_met ? GATE_OPEN : GATE_UNMET;
}

enum gate_state rule_gate_find_state(struct rule_set *set,
                                     struct rule_series *series,
                                     int64_t time_ms, int64_t *next_ms) {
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
    if ((partner == NULL || partner->is_deferred) &&
        series->phase == RULE_FIRING && !series->rule->is_scanned &&
        set->hook != NULL) {
        return GATE_OPEN;
    }
    return partner != NULL
               ? find_partner_state(set, partner->gate, time_ms, next_ms)
               : GATE_UNPAIRED;
}

/* ---- changes ------------------------------------------------------------ */

void rule_gate_rewind(struct rule_set *set, struct rule_series *series) {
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
        gate->at_ms = i64_min(gate->at_ms,
                              i64_max(changes[known].time_ms, gate->level_ms));
    }
    gate->known_ms = changes[count - 1].time_ms;
}

void rule_gate_pass_time(struct rule_set *set, struct rule_series *series,
                         int64_t until_ms, int64_t now_s) {
    const struct rule_series *partner = rule_partner_find(set, series);
    struct rule_gate *gate = series->gate;
    int64_t void_ms = INT64_MIN;

    until_ms -= GATE_SLACK_S * 1000;
    if (partner != NULL && !set->has_input_ended) {
        int64_t extra_s = rule_partner_delay_s(set, partner, now_s) -
                          rule_series_delay_s(series);

        until_ms = i64_min(
            until_ms, i64_max(until_ms - extra_s * 1000, partner->last_ms));
    }
    if (gate->waiting.count != 0) {
        until_ms = i64_min(until_ms, gate->waiting.items[0].row.time_ms - 1);
    }
    if (gate->is_from_scan ||
        (series->is_restored && series->rule->setting->is_no_data)) {
        void_ms = rule_start_s(set, series->rule) * 1000;
    } else if (series->is_late ||
               series->seen_s * 1000 - series->last_ms > HISTORY_MS) {
        void_ms = series->seen_s * 1000;
    }
    rule_evaluate_until(set, series, until_ms, void_ms);
    gate->is_from_scan &= until_ms <= void_ms;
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
