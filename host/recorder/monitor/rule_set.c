/*
 * rule_set.c: restores the rules of a recorder, and delivers their events.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 7.3.
 */
#include "recorder_monitor_private.h"

#include <unistd.h>

#include "rule_set.h"
#include "source_type.h"
#include "wall_clock.h"

#define RUNNING_MAX     (HOOK_RUNNING_MAX * 2 / 3) /* other events need room */
#define HANG_MS         60000
#define ORDER_MS        5000
#define UNCONFIRMED_MAX 500 /* half of the broker's outbox */
#define WARN_AFTER_S    60
#define RETRY_TICKS     10
#define EXPIRY_TICKS    600

/* ---- delivery ----------------------------------------------------------- */

/* Whether the `exec` program has left no room for HANG_MS. */
static bool is_hook_stalled(const struct rule_set *set) {
    return set->hook->running >= RUNNING_MAX &&
           uv_now(set->hook->loop) - set->progress_ms >= HANG_MS;
}

/* An event waits for room, and so that it cannot overtake its predecessor. */
static bool must_wait(struct rule_set *set, const struct rule_event *event) {
    uint64_t now_ms = uv_now(set->hook->loop);

    if (set->hook->running >= RUNNING_MAX) {
        /* A program that hangs must not hold up the broker. */
        return !is_hook_stalled(set) ||
               (set->hook->running == HOOK_RUNNING_MAX &&
                set->hook->broker.context == NULL);
    }
    set->progress_ms = now_ms;
    for (size_t i = 0; set->hook->running != 0 && i < HOOK_RUNNING_MAX; i++) {
        if (set->runs[i].key_id == event->key_id &&
            now_ms < set->runs[i].until_ms) {
            return true;
        }
    }
    return false;
}

static void confirm_events(struct rule_set *set) {
    const struct hook_broker *broker = &set->hook->broker;

    if (set->state.sent_count != 0 &&
        (broker->context == NULL || broker->is_idle(broker->context))) {
        rule_state_confirm(&set->state);
    }
}

static void send_events(struct rule_set *set) {
    struct rule_state *state = &set->state;
    uint64_t now_ms = uv_now(set->hook->loop);

    confirm_events(set);
    rule_state_flush(state);
    while (state->sent_count < state->events.count) {
        const struct rule_event *event =
            &state->events.items[state->sent_count];

        if (state->sent_count >= UNCONFIRMED_MAX) {
            const struct hook_broker *broker = &set->hook->broker;

            /* An unreachable broker must not hold up the `exec` program. */
            if (broker->context != NULL &&
                broker->is_connected(broker->context)) {
                return;
            }
            rule_state_confirm(state);
            continue;
        }
        if (must_wait(set, event)) {
            return;
        }
        set->runs[set->run_count++ % HOOK_RUNNING_MAX] =
            (struct rule_run){event->key_id, now_ms + ORDER_MS};
        hook_tell(set->hook, event->is_firing ? "firing" : "recovered",
                  event->stream, "%s", event->text);
        rule_state_note_sent(state);
        rule_state_flush(state);
    }
    if (set->hook->running < RUNNING_MAX) {
        set->progress_ms = now_ms;
    }
}

/* Follows all input, the exit of a program and the broker's confirmation. */
static void on_check(uv_check_t *check) {
    send_events(check->data);
}

/* ---- changes from outside ----------------------------------------------- */

void rule_set_repeat(struct rule_set *set, const struct alert_key *key) {
    for (size_t i = 0; i < set->state.series.count; i++) {
        struct rule_series *series = &set->state.series.items[i];
        struct rule_subject subject = rule_state_subject(&set->state, series);

        if (series->phase == RULE_FIRING &&
            strcmp(subject.series, key->series) == 0 &&
            strcmp(subject.stream, key->stream) == 0 &&
            alert_hash(0, subject.rule) == key->node && !series->is_late) {
            series->is_reported = false;
            series->quota.count = 0;
            rule_state_touch(&set->state, series);
            rule_series_tick(set, series, wall_clock_s());
        }
    }
    rule_state_flush(&set->state);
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

/* The high half is for the configuration file, the low one for the inputs. */
static uint64_t identify_recorder(const struct settings *settings) {
    uint64_t inputs = alert_hash(settings_accept_measurements(settings),
                                 settings->http != NULL ? settings->http : "");
    uint64_t file = 0;

    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        inputs += alert_hash(alert_hash(0, stream->name), stream->type->key);
    }
    for (size_t i = 0; i < SETTING_KEYS && file == 0; i++) {
        const char *name = settings->origins[i].file;
        uv_fs_t path = {0};

        if (name != NULL && uv_fs_realpath(NULL, &path, name, NULL) == 0) {
            file = alert_hash(0, path.ptr);
        }
        uv_fs_req_cleanup(&path);
    }
    return (file != 0 ? file : inputs) << 32 | (inputs & UINT32_MAX);
}

static bool has_other_owner(const struct rule_set *set,
                            const struct rule_series *series) {
    uint64_t difference = series->owner ^ set->owner;

    return difference >> 32 != 0 && (difference & UINT32_MAX) != 0 &&
           wall_clock_s() - series->seen_s <= ALERT_EXPIRY_S;
}

static void read_state(struct rule_state *state, const char *path) {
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

    read_state(&state, path);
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
        const struct alert_key key = rule_series_key(set, series);
        struct alert *alert = alert_list_find(&set->hook->alerts.list, &key);

        if (series->is_foreign && alert != NULL) {
            alert->is_confirmed = is_confirmed;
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

    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule_setting *setting = set->rules.items[i].setting;

        is_foreign &= strcmp(setting->name, subject.rule) != 0;
        if (setting->fingerprint == subject.fingerprint) {
            series->owner = set->owner;
            series->rule = &set->rules.items[i];
            series->rule->counts[series->phase]++;
            if (series->phase == RULE_FIRING) {
                rule_series_list(set, series);
            }
            return;
        }
    }
    series->is_foreign = is_foreign;
    if (!is_foreign) {
        rule_series_retire(set, series, "the rule was changed or removed");
    }
}

static void restore_state(struct rule_set *set, const char *path) {
    read_state(&set->state, path);
    for (size_t i = 0; i < set->state.series.count; i++) {
        restore_series(set, &set->state.series.items[i]);
    }
    set->state.directory = set->hook->alerts.state;
    rule_state_sweep(&set->state);
}

bool rule_set_open(struct rule_set *set, const struct settings *settings,
                   struct hook *hook) {
    const char *state = hook->alerts.state;
    const char *path = STATE_PATH(RULE_STATE_PATH, state);
    struct fault fault = {0};

    for (const struct rule_setting *each = settings->rules; each != NULL;
         each = each->next) {
        if (ARRAY_PUSH(&set->rules, (struct rule){.setting = each}) !=
            QRES_OK) {
            news("out of memory");
            return false;
        }
    }
    if (settings->rules != NULL || access(path, F_OK) == 0) {
        set->owner = identify_recorder(settings);
        if (settings->rules == NULL && is_all_foreign(set, path)) {
            return true;
        }
        /* A full disk, which prevents the lock, must not prevent alerts. */
        set->lock = state_file_lock(STATE_PATH("%s/alerts/.lock-rules", state),
                                    "locked", &fault);
        if (set->lock == QRES_E_STATE) {
            if (settings->rules != NULL) {
                news("%s: another recorder with rules uses this state "
                     "directory; combine them, or use separate directories",
                     state);
            }
            return settings->rules == NULL;
        }
        set->hook = hook;
        set->late_after_s = settings_late_after_s(settings);
        set->start_s = wall_clock_s();
        hook->rules = settings->rules != NULL ? set : NULL;
        restore_state(set, path);
    }
    confirm_foreign_alerts(set, true);
    alert_list_visit_active(&hook->alerts.list, end_stale_alert, &hook->alerts);
    confirm_foreign_alerts(set, false);
    return true;
}

void rule_set_start(struct rule_set *set) {
    if (set->hook == NULL) {
        return;
    }
    for (size_t i = 0; i < set->state.sent_count; i++) {
        const struct rule_event *event = &set->state.events.items[i];
        const struct hook_broker *broker = &set->hook->broker;

        if (broker->context != NULL) {
            broker->publish(broker->context,
                            event->is_firing ? "firing" : "recovered",
                            event->stream, event->text);
        }
    }
    set->is_sending = true;
    set->check.data = set;
    (void)uv_check_init(set->hook->loop, &set->check);
    (void)uv_check_start(&set->check, on_check);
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

/* The file outlives the last rule only until its events are delivered. */
static void release_state(struct rule_set *set) {
    struct rule_state *state = &set->state;

    if (state->directory == NULL) {
        return;
    }
    if (set->rules.count == 0 && state->events.count == 0 &&
        state->series.count == 0) {
        (void)unlink(STATE_PATH(RULE_STATE_PATH, state->directory));
    } else {
        rule_state_rewrite(state);
    }
    if (set->lock >= 0) {
        (void)close(set->lock);
    }
    state->directory = NULL;
}

bool rule_set_tick(struct rule_set *set) {
    struct rule_state *state = &set->state;
    int64_t now_s = wall_clock_s();
    bool must_sweep = ++set->ticks % RETRY_TICKS == 0 && state->needs_rewrite;

    if (!set->is_sending || state->directory == NULL) {
        return true;
    }
    for (size_t i = 0; i < state->series.count; i++) {
        struct rule_series *series = &state->series.items[i];

        rule_series_tick(set, series, now_s);
        if (set->ticks % EXPIRY_TICKS == 0 &&
            now_s - series->seen_s >
                ALERT_EXPIRY_S + set->hook->alerts.skipped_s) {
            rule_series_retire(set, series, "no data for 30 days");
            must_sweep = true;
        }
    }
    if (must_sweep) {
        rule_state_sweep(state);
    }
    if (now_s - set->start_s >= WARN_AFTER_S) {
        warn_of_problems(set);
    }
    send_events(set);
    if (set->rules.count == 0 && state->events.count == 0) {
        release_state(set);
    }
    /* The next run sends the events for which a stalled program has no room. */
    return state->sent_count == state->events.count || is_hook_stalled(set);
}

void rule_set_stop(struct rule_set *set) {
    if (set->is_sending && !uv_is_closing((uv_handle_t *)&set->check)) {
        send_events(set);
        warn_of_problems(set);
        uv_close((uv_handle_t *)&set->check, NULL);
    }
}

void rule_set_close(struct rule_set *set) {
    if (set->is_sending) {
        confirm_events(set);
    }
    if (set->hook != NULL) {
        set->hook->rules = NULL;
    }
    release_state(set);
    rule_state_free(&set->state);
    name_table_free(&set->streams);
    ARRAY_FREE(&set->binding_ends);
    ARRAY_FREE(&set->bindings);
    ARRAY_FREE(&set->rules);
    qres_buffer_free(&set->unquoted);
}
