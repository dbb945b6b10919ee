/*
 * rule_change.c: adds, replaces and removes a rule while the recorder runs.
 *
 * Module: recorder/rules. Spec: spec/dashboard_settings.md 2. The other rules
 * keep all their state, which a reload would partly forget.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "wall_clock.h"

#define SCAN_WAIT_TICKS 2 /* in which the buffered rows are written */

static struct rule *find_rule(const struct rule_set *set,
                              const struct rule_setting *setting) {
    struct rule *rule = set->rules.items;

    for (; rule->setting != setting; rule++) {
        QRES_ASSERT(rule + 1 < set->rules.items + set->rules.count);
    }
    return rule;
}

/* Copies a rule, and directs its series and its hidden rule to the copy. */
static void move_rule(struct rule_set *set, const struct rule *from,
                      struct rule *to) {
    *to = *from;
    if (to->second != NULL) {
        to->second->first = to;
    }
    for (size_t i = 0; i < set->state.series.count; i++) {
        if (set->state.series.items[i].rule == from) {
            set->state.series.items[i].rule = to;
        }
    }
}

static bool append_rule(struct rule_set *set,
                        const struct rule_setting *setting) {
    const size_t count = set->rules.count;
    struct rule *grown = calloc(count + 1, sizeof *grown);

    if (grown == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        move_rule(set, &set->rules.items[i], &grown[i]);
    }
    grown[count] = (struct rule){.setting = setting,
                                 .is_new = true,
                                 .added_s = wall_clock_s(),
                                 .sound_s = set->reviewed_s,
                                 .streamless_s = set->reviewed_s};
    free(set->rules.items);
    set->rules.items = grown;
    set->rules.count = set->rules.capacity = count + 1;
    if (!rule_gates_open(set)) {
        set->rules.count = count;
        return false;
    }
    rule_set_adopt_series(set, setting->name);
    return true;
}

/* With `keeps_unaffected`, only those that new quotes around a * exclude. */
static void retire_series(struct rule_set *set, const struct rule *rule,
                          bool keeps_unaffected) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];

        if (series->rule != NULL &&
            (series->rule == rule || series->rule == rule->second) &&
            (!keeps_unaffected ||
             (!series->is_placeholder &&
              rule_was_narrowed(series->rule,
                                rule_state_subject(&set->state, series))))) {
            rule_series_retire(set, series, "the rule was changed or removed");
        }
    }
    rule_state_sweep(&set->state);
}

static void remove_rule(struct rule_set *set, struct rule *rule) {
    const struct rule *last = &set->rules.items[set->rules.count - 1];

    retire_series(set, rule, false);
    rule_partner_forget(rule);
    free(rule->unpaired);
    free(rule->misfit);
    free(rule->second != NULL ? rule->second->misfit : NULL);
    free(rule->second);
    for (; rule != last; rule++) {
        move_rule(set, rule + 1, rule);
    }
    set->rules.count--;
}

/* For a setting with the same fingerprint. */
static void update_rule(struct rule_set *set, struct rule *rule,
                        const struct rule_setting *setting) {
    rule->setting = setting;
    rule->near = (struct near_word){0};
    if (rule->second != NULL) {
        rule->second->setting = setting->second;
        rule->second->near = (struct near_word){0};
    }
    retire_series(set, rule, true);
}

/* A recorder without rules has neither the state nor its lock. */
static bool resume_set(struct rule_set *set, const struct settings *settings,
                       struct hook *hook) {
    rule_state_free(&set->state);
    if (!rule_set_take_state(set, settings, hook)) {
        return false;
    }
    set->ready_s = 0; /* no input has been waiting for a start */
    rule_set_start(set, &(struct string_array){0});
    return true;
}

bool rule_set_change(struct rule_set *set, const struct settings *settings,
                     struct hook *hook, const struct rule_setting *removed,
                     const struct rule_setting *added) {
    bool is_changed = true;

    if (set->state.directory == NULL && !resume_set(set, settings, hook)) {
        return false;
    }
    rule_scan_stop(set);
    set->generation++;
    if (removed != NULL && added != NULL &&
        removed->fingerprint == added->fingerprint) {
        update_rule(set, find_rule(set, removed), added);
    } else {
        is_changed = added == NULL || append_rule(set, added);
        if (is_changed && removed != NULL) {
            remove_rule(set, find_rule(set, removed));
        }
    }
    rule_bind_streams(set);
    rule_class_prune(set);
    rule_watch_open(set, hook);
    hook->rules = set->rules.count != 0 ? set : NULL;
    set->scan_tick = set->ticks + SCAN_WAIT_TICKS;
    return is_changed;
}
