/*
 * rule_change.c: adds, replaces and removes rules while the recorder runs.
 *
 * Module: recorder/rules. Spec: spec/dashboard_settings.md 2. The other rules
 * keep all their state.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "wall_clock.h"

#define SCAN_WAIT_TICKS 2 /* in which the buffered rows are written */

struct rule_change {
    struct rule *rules; /* [count], the new ones */
    size_t count;
    struct rule_fate {
        struct rule *successor; /* in `rules`; NULL if the rule is removed */
        bool is_reworded;       /* its text differs, but not its fingerprint */
    } * fates;                  /* numbered like the old rules */
    const struct rule_renaming *renaming; /* or NULL */
    bool is_different; /* in more than the addresses of settings */
};

/* Until move_rules(), a rule that continues has only two of its members. */
static void plan_rule(const struct rule_set *set, struct rule_change *change,
                      const struct rule_setting *setting) {
    struct rule *rule = &change->rules[change->count++];

    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule *old = &set->rules.items[i];

        if (old->setting->fingerprint == setting->fingerprint &&
            strcmp(old->setting->name, setting->name) == 0) {
            const bool is_reworded =
                strcmp(old->setting->text, setting->text) != 0;

            *rule = (struct rule){.setting = setting, .second = old->second};
            change->fates[i] = (struct rule_fate){rule, is_reworded};
            change->is_different |= is_reworded || i != change->count - 1;
            return;
        }
    }
    *rule = (struct rule){.setting = setting,
                          .is_new = true,
                          .added_s = wall_clock_s(),
                          .sound_s = set->reviewed_s,
                          .streamless_s = set->reviewed_s};
    change->is_different = true;
}

/* Gives the new rules their hidden ones. */
static bool open_new_gates(struct rule_set *set,
                           const struct rule_change *change) {
    const bool is_open = rule_gates_open(set, change->rules, change->count);

    for (size_t i = 0; !is_open && i < change->count; i++) {
        if (change->rules[i].is_new) {
            free(change->rules[i].second);
        }
    }
    return is_open;
}

static void adopt_setting(struct rule *rule, const struct rule_setting *setting,
                          bool is_reworded) {
    rule->setting = setting;
    if (is_reworded) {
        rule->near = (struct near_word){0};
    }
}

/*
 * Passes on the series of edited rules. Retires those of removed rules, and
 * those that new quotes around a * exclude. False if all are of removed rules.
 */
static bool retire_series(struct rule_set *set,
                          const struct rule_change *change) {
    bool is_edited =
        rule_edit_pass_on(set, change->rules, change->count, change->renaming);

    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];
        const struct rule *rule = series->rule;
        const struct rule_fate *fate;

        if (rule == NULL) {
            continue;
        }
        fate = &change->fates[(rule->first != NULL ? rule->first : rule) -
                              set->rules.items];
        if (fate->successor == NULL ||
            (fate->is_reworded && !series->is_placeholder &&
             rule_was_narrowed(rule,
                               rule_state_subject(&set->state, series)))) {
            rule_series_retire(set, series,
                               fate->successor != NULL ? RULE_CHANGED_WORDS
                                                       : RULE_REMOVED_WORDS);
            is_edited |= fate->successor != NULL;
        }
    }
    return is_edited;
}

static void update_rules(struct rule_set *set,
                         const struct rule_change *change) {
    bool has_removed = false;

    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule_fate *fate = &change->fates[i];
        struct rule *rule = &set->rules.items[i];
        struct rule *second = rule->second;

        if (fate->successor == NULL) {
            has_removed = true;
            rule_state_note_removed(&set->state, rule->setting->fingerprint);
        } else {
            adopt_setting(rule, fate->successor->setting, fate->is_reworded);
        }
        if (second != NULL && fate->successor == NULL) {
            rule_state_note_removed(&set->state, second->setting->fingerprint);
        } else if (second != NULL) {
            adopt_setting(second, rule->setting->second, fate->is_reworded);
        }
    }
    if (change->is_different && retire_series(set, change)) {
        rule_state_sweep(&set->state);
    } else if (has_removed) {
        rule_state_sweep_removed(&set->state);
    }
}

/* Directs the series and the hidden rules to the successors. */
static void move_rules(struct rule_set *set, const struct rule_change *change) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule **rule = &set->state.series.items[i].rule;

        if (*rule != NULL && (*rule)->first == NULL) {
            *rule = change->fates[*rule - set->rules.items].successor;
        }
    }
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *successor = change->fates[i].successor;
        struct rule *rule = &set->rules.items[i];

        if (successor == NULL) {
            rule_free(rule);
            continue;
        }
        *successor = *rule;
        if (rule->second != NULL) {
            rule->second->first = successor;
        }
    }
    free(set->rules.items);
    set->rules.items = change->rules;
    set->rules.count = set->rules.capacity = change->count;
}

/* A recorder without rules has neither the state nor its lock. */
static bool resume_set(struct rule_set *set, const struct settings *settings,
                       struct hook *hook) {
    const bool lacked_rules = set->lacks_rules;
    bool is_taken;

    rule_state_free(&set->state);
    set->lacks_rules = true; /* until the change has added them */
    is_taken = rule_set_take_state(set, settings, hook);
    set->lacks_rules = lacked_rules;
    if (is_taken) {
        set->ready_s = 0; /* no input has been waiting for a start */
        rule_set_start(set, &(struct string_array){0});
    }
    return is_taken;
}

static void apply_rule_change(struct rule_set *set,
                              const struct rule_change *change) {
    if (change->is_different) {
        rule_scan_stop(set);
        set->generation++;
        set->scan_tick = set->ticks + SCAN_WAIT_TICKS;
    }
    update_rules(set, change);
    move_rules(set, change);
    rule_set_adopt_series(set);
    rule_bind_streams(set);
    rule_class_prune(set);
    rule_watch_open(set, set->hook);
    set->hook->rules = set->rules.count != 0 ? set : NULL;
}

bool rule_set_change(struct rule_set *set, const struct settings *settings,
                     struct hook *hook, const struct rule_setting *listed,
                     const struct rule_renaming *renaming) {
    const struct rule_setting *each;
    struct rule_change change = {.renaming = renaming};
    size_t count = 0;
    bool is_possible;

    rule_set_configure(set, settings);
    for (each = settings->rules; each != NULL; each = each->next) {
        count += !each->is_from_dashboard;
    }
    for (each = listed; each != NULL; each = each->next) {
        count++;
    }
    if (count == 0 && set->rules.count == 0) {
        return true;
    }
    change.rules = calloc(count + 1, sizeof *change.rules);
    change.fates = calloc(set->rules.count + 1, sizeof *change.fates);
    change.is_different = count != set->rules.count;
    is_possible =
        change.rules != NULL && change.fates != NULL &&
        (set->state.directory != NULL || resume_set(set, settings, hook));
    for (each = settings->rules;
         is_possible && each != NULL && !each->is_from_dashboard;
         each = each->next) {
        plan_rule(set, &change, each);
    }
    for (each = listed; is_possible && each != NULL; each = each->next) {
        plan_rule(set, &change, each);
    }
    is_possible = is_possible && open_new_gates(set, &change);
    if (is_possible) {
        apply_rule_change(set, &change);
    } else {
        free(change.rules);
    }
    free(change.fates);
    return is_possible;
}
