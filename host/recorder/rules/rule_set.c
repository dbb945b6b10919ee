/*
 * rule_set.c: restores the rules of a recorder, and saves their state.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3.
 */
#include <unistd.h>

#include "databases.h"
#include "row_time.h"
#include "rule_late_private.h"
#include "settings.h"
#include "wall_clock.h"

#define WARN_AFTER_S     60
#define RETRY_TICKS      10
#define EXPIRY_TICKS     600
#define LOADING_MAX_S    60 /* restored rules wait so long for newer values */
#define DOWNTIME_MIN_S   60 /* a shorter one counts as listening */
#define LOSS_INTERVAL_S  10
#define SLICE_CHANGES    200 /* of series by time, before input has its turn */
#define SERIES_USUAL_MAX 100000 /* files can exceed a smaller max-series */
#define RUNNING_NOTE_S   3600   /* bounds the downtime after a crash */

void rule_set_flush(struct rule_set *set) {
    rule_batch_apply(set);
    /* The list of alerts must survive the same crashes as the state. */
    if (set->state.changed.count != 0) {
        alert_store_flush(&set->hook->alerts, set->hook->loop);
    }
    rule_state_flush(&set->state);
}

/* Follows all input. */
static void on_check(uv_check_t *check) {
    rule_set_flush(check->data);
}

static bool is_slice_full(const struct rule_set *set) {
    return set->state.changed.count >= SLICE_CHANGES && !set->has_input_ended;
}

static void on_idle(uv_idle_t *idle) {
    struct rule_set *set = idle->data;
    const int64_t now_s = wall_clock_s();

    rule_set_flush(set);
    while (set->ticked_count < set->state.series.count && !is_slice_full(set)) {
        rule_series_tick(set, &set->state.series.items[set->ticked_count++],
                         now_s);
    }
    if (set->ticked_count >= set->state.series.count) {
        (void)uv_idle_stop(idle);
    }
}

/* ---- changes from outside ----------------------------------------------- */

void rule_set_repeat(struct rule_set *set, const struct alert_key *key) {
    struct rule_series *series = rule_find_alerting(set, key);

    if (series != NULL && key->node == 0) {
        rule_readings_notify(set, series, 0, "");
    } else if (series != NULL) {
        if (series->is_reported) {
            rule_state_touch(&set->state, series);
        }
        series->is_reported = false;
        series->quota.count = 0;
        if (!is_slice_full(set)) { /* or else the next tick sends it */
            rule_series_tick(set, series, wall_clock_s());
        }
    }
}

void rule_set_note_connection(struct rule_set *set) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        set->state.series.items[i].has_live_row = false;
        set->state.series.items[i].live_row_meets = false;
    }
}

void rule_set_drop(struct rule_set *set, const char *stream,
                   const struct name_table *labels) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];
        struct rule_subject subject = rule_state_subject(&set->state, series);

        if (strcmp(subject.stream, stream) == 0 &&
            (labels == NULL ||
             name_table_find(labels, qres_cell_of(subject.series)) !=
                 NAME_NONE)) {
            rule_series_retire(set, series, "the series was dropped");
        }
    }
    rule_state_sweep(&set->state);
}

/* ---- other recorders of the state directory ----------------------------- */

static bool has_other_owner(const struct rule_set *set,
                            const struct rule_series *series) {
    return (set->lacks_rules ||
            !settings_is_same_recorder(series->owner, set->owner)) &&
           wall_clock_s() - series->seen_s <= ALERT_EXPIRY_S;
}

void rule_set_read_state(struct rule_state *state, const char *path) {
    struct qres_buffer text = {0};
    struct fault fault = {0};

    if (state_file_read(path, &text, &fault) != QRES_OK) {
        news("rules start without their saved state: %s", fault.reason);
    }
    rule_state_parse(state, &text);
    qres_buffer_free(&text);
}

/* Takes no lock, which could keep the owner from starting. */
static bool is_all_foreign(const struct rule_set *set, const char *path) {
    struct rule_state state = {0};
    bool is_foreign;

    rule_set_read_state(&state, path);
    is_foreign = state.series.count != 0;
    for (size_t i = 0; is_foreign && i < state.series.count; i++) {
        is_foreign = has_other_owner(set, &state.series.items[i]);
    }
    rule_state_free(&state);
    return is_foreign;
}

static void confirm_foreign_alerts(struct rule_set *set, bool is_confirmed) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        const struct rule_series *series = &set->state.series.items[i];
        const struct alert_key keys[] = {rule_series_key(set, series),
                                         rule_readings_key(set, series)};

        for (size_t k = 0; series->is_foreign && k < 2; k++) {
            struct alert *alert =
                alert_list_find(&set->hook->alerts.list, &keys[k]);

            if (alert != NULL) {
                alert->is_confirmed = is_confirmed;
            }
        }
    }
}

/* ---- life cycle --------------------------------------------------------- */

static void end_stale_alert(void *context, struct alert *alert) {
    if (alert->key.kind == ALERT_RULE && !alert->is_confirmed) {
        alert_store_end(context, alert->key, wall_clock_s());
    }
}

static void restore_series(struct rule_set *set, struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(&set->state, series);
    bool is_foreign = has_other_owner(set, series);
    bool is_narrowed = false;

    for (struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        const struct rule_setting *setting = rule->setting;

        is_foreign &= strcmp(setting->name, subject.rule) != 0;
        is_narrowed |= setting->fingerprint == subject.fingerprint;
        if (setting->fingerprint == subject.fingerprint &&
            (series->is_placeholder || !rule_was_narrowed(rule, subject))) {
            series->owner = set->owner;
            series->is_foreign = false;
            series->rule = rule;
            (rule->first != NULL ? rule->first : rule)->node = series->node;
            (void)rule_gate_claim(series);
            series->rule->counts[series->phase]++;
            series->rule->lost_count += series->loss != LOSS_NONE;
            series->rule->has_placeholder |= series->is_placeholder;
            if (series->loss == LOSS_REPORTED) {
                rule_readings_list(set, series);
            }
            if (series->phase == RULE_FIRING) {
                rule_series_list(set, series);
            }
            return;
        }
    }
    series->is_foreign = is_foreign;
    if (!is_foreign) {
        rule_series_retire(
            set, series, is_narrowed ? RULE_CHANGED_WORDS : RULE_REMOVED_WORDS);
    }
}

void rule_set_adopt_series(struct rule_set *set) {
    bool is_found = false;

    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];

        if (series->is_foreign) {
            restore_series(set, series);
            is_found |= !series->is_foreign;
        }
    }
    rule_edit_assign_nodes(set);
    if (is_found) {
        rule_state_sweep(&set->state);
    }
}

/* What remains of the wait after the previous downtime carries over. */
void rule_state_note_downtime(struct rule_state *state, int64_t start_s) {
    int64_t downtime_s = llabs(start_s - state->saved_s);

    if (downtime_s >= DOWNTIME_MIN_S) {
        state->downtime_s =
            state->saved_s == 0
                ? 0
                : i64_max(downtime_s,
                          state->downtime_s -
                              llabs(state->saved_s - state->listening_s));
        state->listening_s = start_s;
    }
}

static void restore_state(struct rule_set *set, const char *path) {
    struct qres_buffer text = {0};
    struct fault ignored = {0}; /* rule_set_read_state() reports it */

    (void)state_file_read(path, &text, &ignored);
    rule_upgrade_events(set->hook, &text);
    qres_buffer_free(&text);
    rule_set_read_state(&set->state, path);
    rule_state_note_downtime(&set->state, set->start_s);
    (void)rule_edit_pass_on(set, set->rules.items, set->rules.count, NULL);
    for (size_t i = 0; i < set->state.series.count; i++) {
        if (set->state.series.items[i].node != 0) {
            restore_series(set, &set->state.series.items[i]);
        }
    }
    rule_edit_assign_nodes(set);
    set->state.directory = set->hook->alerts.state;
    set->state.hook = set->hook;
    rule_state_sweep(&set->state);
}

static int lock_rules(const char *state) {
    return state_file_lock(STATE_PATH("%s/alerts/.lock-rules", state), "locked",
                           &(struct fault){0});
}

void rule_set_log_lockout(const char *state) {
    news("%s: another recorder with rules uses this state directory, and would "
         "not check the rows of this one; combine them, or use separate "
         "directories",
         state);
}

bool rule_set_can_lock(const struct rule_set *set, const char *state) {
    int lock = set->state.directory == NULL ? lock_rules(state) : -1;

    if (lock >= 0) {
        (void)close(lock);
    }
    return lock != QRES_E_STATE;
}

void rule_set_configure(struct rule_set *set, const struct settings *settings) {
    /* A rule keeps a series for 30 days, long after it has left its place. */
    set->series_max =
        2 * (uint64_t)i64_max(settings->max_series, SERIES_USUAL_MAX);
}

bool rule_set_take_state(struct rule_set *set, const struct settings *settings,
                         struct hook *hook) {
    const char *state = hook->alerts.state;

    /* A full disk, which prevents the lock, must not prevent alerts. */
    set->lock = lock_rules(state);
    if (set->lock == QRES_E_STATE) {
        if (settings->rules != NULL) {
            rule_set_log_lockout(state);
        }
        return false;
    }
    set->owner = settings_identify(settings);
    set->hook = hook;
    set->names = &hook->names;
    rule_set_configure(set, settings);
    set->late_after_s = settings_late_after_s(settings);
    set->sync_s = (int64_t)settings_sync_ms(settings) / 1000;
    set->start_s = set->ready_s = wall_clock_s();
    (void)clock_take_step(&set->clock);
    set->directory = state;
    set->on_sample = rule_batch_put;
    set->on_phase = rule_series_set_phase;
    hook->rules = settings->rules != NULL ? set : NULL;
    hook->report_rule = rule_set_report;
    restore_state(set, STATE_PATH(RULE_STATE_PATH, state));
    return true;
}

bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook) {
    const char *state = hook->alerts.state;
    const char *path = STATE_PATH(RULE_STATE_PATH, state);

    for (const struct rule_setting *each = settings->rules; each != NULL;
         each = each->next) {
        if (ARRAY_PUSH(&set->rules, (struct rule){.setting = each}) !=
            QRES_OK) {
            news("out of memory");
            return false;
        }
    }
    if (!rule_gates_open(set, set->rules.items, set->rules.count)) {
        return false;
    }
    if (settings->rules != NULL || access(path, F_OK) == 0) {
        set->owner = settings_identify(settings);
        if (settings->rules == NULL && is_all_foreign(set, path)) {
            return true;
        }
        if (!rule_set_take_state(set, settings, hook)) {
            return settings->rules == NULL;
        }
    }
    confirm_foreign_alerts(set, true);
    alert_list_visit_active(&hook->alerts.list, end_stale_alert, &hook->alerts);
    confirm_foreign_alerts(set, false);
    return true;
}

void rule_set_start(struct rule_set *set, const struct string_array *streams) {
    if (set->hook == NULL || set->is_started) {
        return;
    }
    set->is_started = true;
    set->check.data = set->idle.data = set;
    (void)uv_idle_init(set->hook->loop, &set->idle);
    (void)uv_check_init(set->hook->loop, &set->check);
    (void)uv_check_start(&set->check, on_check);
    rule_scan_start(set, streams);
}

static void warn_of_problems(struct rule_set *set) {
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];
        char text[HOOK_TEXT_SIZE];
        const char *problem =
            rule->has_warned ? NULL : rule_explain(rule, text);

        if (problem != NULL) {
            rule->has_warned = true;
            news("warning: rule %s: %s", rule->setting->name, problem);
        }
    }
}

static void release_state(struct rule_set *set) {
    struct rule_state *state = &set->state;

    if (state->directory == NULL) {
        return;
    }
    if (set->rules.count == 0 && state->series.count == 0) {
        (void)unlink(STATE_PATH(RULE_STATE_PATH, state->directory));
    } else {
        rule_state_rewrite(state);
    }
    if (set->lock >= 0) {
        (void)close(set->lock);
    }
    state->directory = NULL;
}

/* A `no data` rule that has matched nothing needs a series in order to fire. */
static void add_placeholder(struct rule_set *set, struct rule *rule,
                            int64_t since_s) {
    const char *target = rule->setting->selector.target;
    char stream[STREAM_NAME_SIZE] = "";
    char typed[STREAM_NAME_SIZE];
    struct rule_series *series;

    (void)snprintf(typed, sizeof typed, "%.*s", (int)strcspn(target, ":"),
                   target);
    for (char *any; (any = strchr(typed, PATTERN_ANY)) != NULL;) {
        *any = '*';
    }
    series = rule_claim_series(
        set, rule,
        database_resolve_stream(set->directory, typed, stream) ? stream
                                                               : "rules",
        "{}");
    if (series != NULL) {
        rule->has_placeholder = series->is_placeholder = true;
        series->seen_s = since_s;
        series->last_ms = series->newest_ms = since_s * 1000;
        rule_state_touch(&set->state, series);
    }
}

/* Why the series is no longer needed, or NULL. */
static const char *find_end(const struct rule_set *set,
                            const struct rule_series *series, int64_t now_s) {
    if (series->is_placeholder && series->rule != NULL) {
        return rule_count_series(series->rule) != 0 ? "data has arrived" : NULL;
    }
    return set->ticks % EXPIRY_TICKS == 0 && !rule_gate_keeps_series(series) &&
                   now_s - series->seen_s >
                       ALERT_EXPIRY_S + set->hook->alerts.skipped_s
               ? "no data for 30 days"
               : NULL;
}

void rule_set_tick(struct rule_set *set, enum rule_input input) {
    struct rule_state *state = &set->state;
    int64_t now_s = wall_clock_s();
    bool must_sweep = ++set->ticks % RETRY_TICKS == 0 && state->needs_rewrite;

    if (!set->is_started || state->directory == NULL) {
        return;
    }
    rule_batch_apply(set);
    rule_clock_check(set, now_s);
    rule_batch_resume(set, input == RULE_INPUT_ENDED ? 0 : now_s);
    set->has_input_ended = input == RULE_INPUT_ENDED;
    if ((set->scan != NULL || input == RULE_INPUT_BEHIND) &&
        llabs(now_s - set->start_s) < LOADING_MAX_S) {
        set->ready_s = now_s;
    }
    must_sweep |= rule_units_follow(set);
    must_sweep |= rule_class_tick(set, now_s);
    for (size_t i = 0; i < set->rules.count; i++) {
        struct rule *rule = &set->rules.items[i];

        if (rule->setting->is_no_data && !rule->has_placeholder &&
            !rule->has_unit_alert && rule_count_series(rule) == 0 &&
            rule->is_scanned) {
            add_placeholder(
                set, rule,
                rule->match == MATCH_VALUE ? now_s : rule_start_s(set, rule));
        }
    }
    for (size_t i = 0; i < state->series.count; i++) {
        struct rule_series *series = &state->series.items[i];
        const char *end = find_end(set, series, now_s);

        if (end != NULL) {
            rule_series_retire(set, series, end);
            must_sweep = true;
        }
        if (!is_slice_full(set)) {
            rule_series_tick(set, series, now_s);
        } else if (!uv_is_active((uv_handle_t *)&set->idle)) {
            set->ticked_count = i;
            (void)uv_idle_start(&set->idle, on_idle);
        }
    }
    rule_late_tick(set, now_s);
    if (must_sweep) {
        rule_state_sweep(state);
    }
    if (!set->has_input_ended &&
        llabs(now_s - set->checked_s) >= LOSS_INTERVAL_S) {
        set->checked_s = now_s;
        rule_readings_check(set, now_s);
    }
    if (now_s - set->start_s >= WARN_AFTER_S && set->scan == NULL) {
        warn_of_problems(set);
    }
    if (llabs(now_s - state->saved_s) >= RUNNING_NOTE_S) {
        rule_state_note_running(state);
    }
    rule_state_flush(state);
    if (set->rules.count == 0) {
        release_state(set);
    }
}

void rule_set_stop(struct rule_set *set) {
    if (set->is_started && !uv_is_closing((uv_handle_t *)&set->check)) {
        rule_batch_apply(set);
        rule_batch_resume(set, 0);
        warn_of_problems(set);
        uv_close((uv_handle_t *)&set->check, NULL);
        uv_close((uv_handle_t *)&set->idle, NULL);
        rule_scan_stop(set);
    }
}

void rule_set_close(struct rule_set *set) {
    if (set->hook != NULL) {
        set->hook->rules = NULL;
    }
    release_state(set);
    rule_state_free(&set->state);
    for (size_t i = 0; i < set->rules.count; i++) {
        rule_free(&set->rules.items[i]);
    }
    time_zone_close(set->zone);
    set->zone = NULL;
    name_table_free(&set->streams);
    name_table_free(&set->database_streams);
    ARRAY_FREE(&set->databases);
    ARRAY_FREE(&set->binding_ends);
    ARRAY_FREE(&set->imports_s);
    ARRAY_FREE(&set->bindings);
    name_table_free(&set->held_ids);
    ARRAY_FREE(&set->held);
    ARRAY_FREE(&set->unset_clocks);
    ARRAY_FREE(&set->rules);
    qres_buffer_free(&set->unquoted);
    qres_buffer_free(&set->unquoted_name);
}
