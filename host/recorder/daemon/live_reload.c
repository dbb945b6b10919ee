/*
 * live_reload.c: applies new rules, targets and limits while rows keep coming.
 *
 * Module: recorder/daemon. Spec: spec/recorder.md 9.1.
 */
#include "recorder_daemon_private.h"

#include <stdlib.h>

#include "setting_keys.h"
#include "target_check.h"

#define RELOAD_POLL_MS 10

void recorder_limit_series(struct recorder *recorder) {
    const unsigned max = recorder->settings.max_series;
    const uint64_t behaviour_max = 2 * (uint64_t)max + BEHAVIOUR_COLUMN_MAX;

    recorder->set.budget.max = max;
    recorder->behaviours.budget.max =
        behaviour_max < UINT32_MAX ? (uint32_t)behaviour_max : UINT32_MAX;
}

/* The queue passes to the new targets through its file, as at a start. */
static bool reopen_targets(struct recorder *recorder) {
    const struct settings *settings = &recorder->settings;
    bool has_all;

    recorder->hook.omitted_classes = ~event_classes_select(settings->notify);
    target_check_program(settings->exec);
    has_all = recorder_add_targets(recorder);
    notifier_open(&recorder->notifier, settings, &recorder->hook);
    mqtt_link_attach(recorder->mqtt, &recorder->mqtt_events);
    return heartbeat_open(recorder) && has_all;
}

static bool change_rules(struct recorder *recorder, struct settings *former) {
    struct rule_setting *rejected = recorder->settings.rules;

    if (!dashboard_settings_reload(&recorder->dashboard)) {
        recorder->settings.rules = former->rules;
        former->rules = rejected;
        return false;
    }
    /* A new rule starts from the stored values. */
    for (size_t i = 0; i < recorder->set.count; i++) {
        stream_flush(&recorder->set.sources[i].stream);
    }
    return true;
}

/* No event can come between the end of the old queue and the new one. */
static void apply_live_keys(struct recorder *recorder, struct settings *next) {
    char reason[] = "a target or rule could not be started; see the log";
    bool is_complete;

    heartbeat_close(recorder);
    notifier_reset(&recorder->notifier);
    settings_swap_live(&recorder->settings, next);
    settings_warn(&recorder->settings);
    tending_warn(&recorder->settings);
    is_complete = reopen_targets(recorder);
    is_complete &= change_rules(recorder, next);
    notifier_start(&recorder->notifier);
    recorder_limit_series(recorder);
    recorder->tending.trim_ticks = 0;
    recorder->check.rules_due_s = 0;
    recorder->daily_message_day = 0; /* its time may have changed */
    settings_log_retention(&recorder->settings, NULL);
    if (is_complete) {
        self_check_confirm_settings(recorder);
    } else {
        self_check_refuse_reload(recorder, reason);
    }
    dashboard_settings_report(&recorder->dashboard);
    news("recording to %s", recorder->state);
}

static void on_reload_closed(uv_handle_t *timer) {
    struct recorder *recorder = timer->data;

    settings_free(recorder->next);
    free(recorder->next);
    recorder->next = NULL;
}

static void on_reload_timer(uv_timer_t *timer) {
    struct recorder *recorder = timer->data;
    const struct target_check *test =
        recorder->web != NULL ? recorder->web->target_check : NULL;

    if (test != NULL && test->is_running) {
        return;
    }
    if (!recorder->notifier.is_reloading) {
        notifier_pause(&recorder->notifier);
    }
    if (notifier_is_paused(&recorder->notifier)) {
        apply_live_keys(recorder, recorder->next);
        uv_close((uv_handle_t *)timer, on_reload_closed);
    }
}

void live_reload_begin(struct recorder *recorder, struct settings *next) {
    recorder->next = next;
    recorder->reload_timer.data = recorder;
    (void)uv_timer_init(&recorder->loop, &recorder->reload_timer);
    (void)uv_timer_start(&recorder->reload_timer, on_reload_timer,
                         RELOAD_POLL_MS, RELOAD_POLL_MS);
    on_reload_timer(&recorder->reload_timer);
}
