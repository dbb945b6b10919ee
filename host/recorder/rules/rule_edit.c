/*
 * rule_edit.c: passes the alerts of a renamed or edited rule to its new form.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.12. A series moves with all
 * its state, and keeps the node in its alert's key, from which the identifier,
 * the marks and the queued notifications follow.
 */
#include "rule_gate_private.h"
#include "settings.h"
#include "value_math.h"
#include "wall_clock.h"

/* What becomes of the series with one fingerprint. */
struct rule_heir {
    struct rule *rule; /* or NULL */
    bool is_same;      /* it differs only in its name */
    bool is_known;     /* this has been looked up, or the rule still runs */
};

struct rule_succession {
    struct rule *rules; /* [count], the new ones */
    size_t count;
    const struct rule_renaming *renaming; /* or NULL */
    struct name_table fingerprints;       /* of all series */
    ARRAY(struct rule_heir) heirs;        /* numbered likewise */
};

/* ---- rules -------------------------------------------------------------- */

static struct qres_cell view_fingerprint(const uint64_t *fingerprint) {
    return (struct qres_cell){(const uint8_t *)fingerprint,
                              sizeof *fingerprint};
}

/* NULL if no series has the fingerprint. */
static struct rule_heir *find_heir(const struct rule_succession *succession,
                                   uint64_t fingerprint) {
    const uint32_t number = name_table_find(&succession->fingerprints,
                                            view_fingerprint(&fingerprint));

    return number < succession->heirs.count ? &succession->heirs.items[number]
                                            : NULL;
}

/* The rule or its hidden one, if the former name gives it that fingerprint. */
static struct rule *match_renamed(struct rule *rule,
                                  struct rule_subject former) {
    const char *remedy;
    struct rule_setting *twin =
        rule_setting_compose(former.rule, rule->setting->expression, &remedy);
    struct rule *found = NULL;

    if (twin != NULL && twin->fingerprint == former.fingerprint) {
        found = rule;
    } else if (twin != NULL && twin->second != NULL &&
               twin->second->fingerprint == former.fingerprint) {
        found = rule->second;
    }
    rule_setting_free_list(twin);
    return found;
}

/* The same condition counts for more than the same name. */
static struct rule_heir choose_heir(const struct rule_succession *succession,
                                    struct rule_subject former) {
    const struct rule_renaming *renaming = succession->renaming;
    const char *name =
        renaming != NULL && strcmp(renaming->from, former.rule) == 0
            ? renaming->to
            : former.rule;
    struct rule_heir heir = {.is_known = true};

    for (size_t i = 0; i < succession->count; i++) {
        struct rule *rule = &succession->rules[i];
        const bool has_name = strcmp(rule->setting->name, name) == 0;
        struct rule *renamed;

        if (find_heir(succession, rule->setting->fingerprint) != NULL) {
            continue; /* it has series of its own */
        }
        renamed = match_renamed(rule, former);
        if (renamed != NULL && (has_name || !heir.is_same)) {
            heir = (struct rule_heir){renamed, true, true};
        } else if (has_name && !heir.is_same) {
            heir.rule = rule;
        }
    }
    return heir;
}

static void list_fingerprints(struct rule_succession *succession,
                              const struct rule_state *state) {
    for (size_t i = 0; i < state->series.count; i++) {
        const uint64_t fingerprint =
            rule_state_subject(state, &state->series.items[i]).fingerprint;

        (void)name_table_add(&succession->fingerprints,
                             view_fingerprint(&fingerprint));
    }
    if (ARRAY_PAD(&succession->heirs, succession->fingerprints.count) !=
        QRES_OK) {
        return;
    }
    for (size_t i = 0; i < succession->count; i++) {
        for (const struct rule_setting *each = succession->rules[i].setting;
             each != NULL; each = each->second) {
            struct rule_heir *heir = find_heir(succession, each->fingerprint);

            if (heir != NULL) {
                heir->is_known = true;
            }
        }
    }
}

static bool is_node_taken(const struct rule_set *set, uint64_t node) {
    for (size_t i = 0; i < set->rules.count; i++) {
        if (set->rules.items[i].node == node) {
            return true;
        }
    }
    return false;
}

void rule_edit_assign_nodes(struct rule_set *set) {
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];

        /* A renamed rule may still have the node of this name. */
        for (uint64_t node = 0; rule->node == 0;) {
            node = alert_hash(node, rule->setting->name);
            rule->node = is_node_taken(set, node) ? 0 : node;
        }
    }
}

/* ---- series ------------------------------------------------------------- */

/* Whether the last value puts the series into the same phase under `rule`. */
static bool still_holds(struct rule_set *set, const struct rule_series *series,
                        struct rule *rule) {
    const struct rule_setting *setting = rule->setting;
    const int64_t now_s = wall_clock_s();
    const int64_t now_ms = i64_max(now_s * 1000, series->last_ms);
    const bool is_firing = series->phase == RULE_FIRING;
    struct rule_series trial = *series;
    bool meets;

    if (is_firing &&
        (!rule_find_window(set, rule, now_s).is_open ||
         now_ms - (setting->is_no_data ? series->last_ms : series->since_ms) <
             setting->duration_ms)) {
        return false;
    }
    if (setting->is_no_data) {
        return is_firing;
    }
    trial.rule = rule;
    meets = rule_try_value(set, &trial, &series->value) == FIT_CONTINUES;
    if (rule->first != NULL) {
        return meets == series->gate->meets_limit;
    }
    if (!meets) {
        return series->phase == RULE_OK;
    }
    /* `clear` only continues what has reached the limit. */
    return series->phase != RULE_OK &&
           (setting->comparison->is_for_states ||
            !rule_is_worse(setting, value_to_real(&setting->limit),
                           series->worst) ||
            !rule_is_worse(setting, value_to_real(&setting->limit),
                           rule_value_number(&series->value)));
}

/* The other series start again from their stored values. */
static bool can_continue(struct rule_set *set, const struct rule_series *series,
                         struct rule *rule) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);

    return (series->phase == RULE_FIRING || series->loss == LOSS_REPORTED ||
            rule->first != NULL) &&
           (series->is_placeholder
                ? rule->setting->is_no_data
                : rule_selects_subject(set, rule->setting, subject)) &&
           still_holds(set, series, rule);
}

/* A schedule or second condition may have been added or removed. */
static void refit_gate(struct rule_set *set, struct rule_series *series,
                       struct rule *rule) {
    if (rule->first != NULL) {
        return;
    }
    rule_gate_free(&set->state, series);
    series->rule = rule;
    if (rule_gate_claim(series) && series->gate != NULL) {
        series->gate->is_open = series->gate->meets_limit =
            series->phase != RULE_OK;
        series->gate->at_ms = series->gate->level_ms =
            i64_max(series->last_ms, wall_clock_s() * 1000);
    }
}

static bool pass_series(struct rule_set *set, size_t number,
                        struct rule_heir heir) {
    struct rule_series *series = &set->state.series.items[number];
    struct rule_subject subject = rule_state_subject(&set->state, series);
    /* Only the series of a second condition keep their changes. */
    const bool is_second =
        series->gate != NULL && series->gate->changes.count != 0;
    struct rule *rule =
        is_second && !heir.is_same ? heir.rule->second : heir.rule;
    struct rule_series *moved;

    if (rule == NULL || !(heir.is_same || can_continue(set, series, rule))) {
        return false;
    }
    subject.fingerprint = rule->setting->fingerprint;
    subject.rule = rule->setting->name;
    if (rule_state_find(&set->state, &subject) != NULL ||
        (moved = rule_state_claim(&set->state, &subject)) == NULL) {
        return false;
    }
    series = &set->state.series.items[number];
    *moved = *series;
    *series = (struct rule_series){0};
    if (!heir.is_same) {
        refit_gate(set, moved, rule);
    }
    moved->rule = NULL;
    moved->is_changed = false;
    moved->is_foreign = true; /* until rule_set_adopt_series() */
    return true;
}

bool rule_edit_pass_on(struct rule_set *set, struct rule *rules, size_t count,
                       const struct rule_renaming *renaming) {
    struct rule_succession succession = {rules, count, .renaming = renaming};
    const size_t series_count = set->state.series.count;
    bool has_heirs = false;

    list_fingerprints(&succession, &set->state);
    for (size_t i = 0; i < series_count; i++) {
        const struct rule_subject subject =
            rule_state_subject(&set->state, &set->state.series.items[i]);
        struct rule_heir *heir = find_heir(&succession, subject.fingerprint);

        if (heir != NULL && !heir->is_known) {
            *heir = choose_heir(&succession, subject);
        }
        if (heir == NULL || heir->rule == NULL) {
            continue;
        }
        if (!has_heirs) { /* samples do not follow their series */
            rule_batch_resume(set, 0);
        }
        has_heirs = true;
        if (!pass_series(set, i, *heir)) {
            rule_series_retire(set, &set->state.series.items[i],
                               RULE_CHANGED_WORDS);
            set->state.series.items[i].node = 0;
        }
    }
    name_table_free(&succession.fingerprints);
    ARRAY_FREE(&succession.heirs);
    return has_heirs;
}
