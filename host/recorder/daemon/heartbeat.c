/*
 * heartbeat.c: shows a dead-man service and people that the recorder is alive.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md 7. A heartbeat
 * vouches for the present, so it is never queued.
 */
#include "recorder_daemon_private.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "remote_target.h"
#include "unprotected.h"
#include "utf8.h"
#include "wall_clock.h"

#define HEARTBEAT_CAUSE       "heartbeat"
#define HEARTBEAT_RETRY_MS    30000
#define HEARTBEAT_PATIENCE_MS 600000 /* outlasts the restart of a router */
#define HEARTBEAT_FAILURE_MIN 3

/* Setting the clock must not delay a heartbeat. */
static uint64_t read_run_ms(void) {
    static uint64_t origin_us;

    origin_us = origin_us != 0 ? origin_us : monotonic_us();
    return (monotonic_us() - origin_us) / 1000 * wall_clock_speed();
}

/* ---- requests ----------------------------------------------------------- */

static void note_heartbeat_failure(struct heartbeat *own, const char *reason) {
    uint64_t now_ms = read_run_ms();
    uint64_t wait_ms = own->delivery.pause_s != 0
                           ? UINT64_C(1000) * own->delivery.pause_s
                           : HEARTBEAT_RETRY_MS;

    if (own->delivery.pause_s != 0 || wait_ms < own->interval_ms) {
        own->due_ms = now_ms + wait_ms;
    }
    if (own->failure_count++ == 0) {
        own->failing_ms = now_ms;
        news("cannot send the heartbeat to %s: %s", own->target.label, reason);
    }
    (void)snprintf(own->problem, sizeof own->problem, "%s", reason);
    if (own->failure_count >= HEARTBEAT_FAILURE_MIN &&
        now_ms - own->failing_ms >= HEARTBEAT_PATIENCE_MS) {
        unprotected_raise(own->hook, HEARTBEAT_CAUSE, "The heartbeat fails",
                          "the heartbeat does not reach %s, so an outage of "
                          "the recorder may go unnoticed: %s",
                          own->target.label, reason);
    }
}

static void on_heartbeat_done(struct notify_delivery *delivery,
                              enum delivery_outcome outcome,
                              const char *reason) {
    struct heartbeat *own = delivery->context;

    own->is_running = false;
    if (own->is_closed) {
        return;
    }
    if (outcome != DELIVERY_DONE) {
        note_heartbeat_failure(own, reason);
        return;
    }
    own->sent_s = wall_clock_s();
    own->failure_count = 0;
    own->problem[0] = '\0';
    unprotected_end(own->hook, HEARTBEAT_CAUSE, "The heartbeat works again",
                    "the heartbeat reaches %s again", own->target.label);
}

static void send_heartbeat(struct heartbeat *own, uint64_t now_ms) {
    const struct notification empty = {.title = ""};

    /* Late ticks do not add up, and missed heartbeats are not made up for. */
    own->due_ms =
        own->interval_ms +
        (now_ms - own->due_ms < own->interval_ms / 4 ? own->due_ms : now_ms);
    own->is_running = true;
    own->delivery = (struct notify_delivery){.notification = &empty,
                                             .attempt = 1,
                                             .on_done = on_heartbeat_done,
                                             .context = own};
    own->target.type->send(own->target.context, &own->delivery);
    own->delivery.notification = NULL;
}

/* Returns false and the reason if the recorder could miss or lose an alert. */
static bool is_protecting(struct recorder *recorder,
                          char reason[STATUS_REASON]) {
    const char *problem = NULL;

    if (!recorder_can_record(recorder, reason)) {
        return false;
    }
    /* The alert takes a minute, and every start would send a heartbeat. */
    if (recorder->mqtt != NULL &&
        mqtt_link_stats(recorder->mqtt)->protocol == NULL) {
        problem = "the MQTT broker is not connected";
    } else if (gap_watch_is_looping(&recorder->gaps)) {
        problem = "qresd keeps crashing";
    } else if (!notifier_can_notify(&recorder->notifier)) {
        problem = "notifications cannot be delivered";
    }
    (void)snprintf(reason, STATUS_REASON, "%s", problem != NULL ? problem : "");
    return problem == NULL;
}

static void tick_heartbeat(struct recorder *recorder, struct heartbeat *own) {
    uint64_t now_ms = read_run_ms();
    bool is_due = now_ms >= own->due_ms && !own->is_running;
    bool was_withheld = own->obstacle[0] != '\0';

    if (!is_due) {
        return;
    }
    if (!is_protecting(recorder, own->obstacle)) {
        if (!was_withheld) {
            news("the heartbeat is withheld: %s", own->obstacle);
        }
        return;
    }
    if (was_withheld) {
        news("the heartbeat is no longer withheld");
    }
    send_heartbeat(own, now_ms);
}

/* ---- the daily message -------------------------------------------------- */

struct daily_problems {
    const struct display_names *names;
    char text[HOOK_TEXT_SIZE - 100]; /* follows the counts */
    size_t alert_count;
    bool is_full;
};

static void name_problem(struct daily_problems *problems, const char *subject,
                         const char *problem) {
    const size_t used = strlen(problems->text);
    const size_t room = sizeof problems->text - used;
    const char *value = strstr(problem, " (value "); /* that of its start */
    const size_t size =
        value != NULL ? (size_t)(value - problem) : strcspn(problem, ";");

    if ((size_t)snprintf(
            problems->text + used, room, "; %s: %.*s", subject,
            (int)utf8_prefix_size((const uint8_t *)problem, size, 100),
            problem) >= room) {
        problems->text[used] = '\0';
        problems->is_full = true;
    }
}

static void name_open_alert(void *context, struct alert *alert) {
    struct daily_problems *problems = context;
    struct display_name subject;

    if (alert->key.kind == ALERT_RULE || alert->key.kind == ALERT_UNPROTECTED ||
        (alert->key.kind == ALERT_INCIDENT &&
         alert->incident.state == INCIDENT_REPORTED)) {
        problems->alert_count++;
        display_name_find(problems->names, alert->key.stream, alert->key.series,
                          &subject);
        name_problem(problems,
                     alert->key.kind == ALERT_UNPROTECTED ? "recorder"
                                                          : subject.name,
                     alert->text);
    }
}

static void send_daily_message(struct recorder *recorder) {
    const struct rule_set *rules = &recorder->rules;
    const size_t total = rules->rules.count;
    struct daily_problems problems = {.names = &recorder->hook.names};
    char text[HOOK_TEXT_SIZE];
    char title[128];
    size_t rule_count = total;

    alert_list_visit_active(&recorder->hook.alerts.list, name_open_alert,
                            &problems);
    for (size_t i = 0; i < total; i++) {
        if (rule_explain(&rules->rules.items[i], text) != NULL) {
            rule_count--;
            name_problem(&problems, rule_word_failure(&rules->rules.items[i]),
                         rules->rules.items[i].setting->name);
        }
    }
    if (problems.alert_count == 0 && rule_count == total) {
        (void)snprintf(title, sizeof title, TITLE_ALL_WELL "%zu rule%s", total,
                       total == 1 ? "" : "s");
    } else {
        (void)snprintf(
            title, sizeof title,
            "Daily check: %zu active alert%s, %zu of %zu rules in effect",
            problems.alert_count, problems.alert_count == 1 ? "" : "s",
            rule_count, total);
    }
    (void)snprintf(text, sizeof text,
                   "rules in effect: %zu of %zu; active alerts: %zu%s%s",
                   rule_count, total, problems.alert_count, problems.text,
                   problems.is_full ? "; and more" : "");
    hook_send(&recorder->hook,
              &(struct hook_event){"watching", text, .key.stream = "recorder",
                                   .title = title});
}

/* Counts local days that begin at `notify-daily`. */
static int64_t count_days(const struct settings *settings) {
    const time_t now = (time_t)wall_clock_s();
    int start_min = setting_time_of_day_min(settings->notify_daily);
    struct tm local = {0};
    int64_t years;

    (void)localtime_r(&now, &local);
    years = local.tm_year - 1;
    return 365 * years + years / 4 + local.tm_yday -
           (60 * local.tm_hour + local.tm_min < start_min);
}

/* The hour that repeats in autumn sends no second message. */
static void tick_daily_message(struct recorder *recorder) {
    int64_t day = count_days(&recorder->settings);
    int64_t *last_day = &recorder->daily_message_day;
    char reason[STATUS_REASON];

    if (*last_day == 0 || day < *last_day - 1) {
        *last_day = day;
    } else if (day > *last_day && recorder_can_record(recorder, reason)) {
        *last_day = day;
        send_daily_message(recorder);
    }
}

/* ---- life cycle --------------------------------------------------------- */

bool heartbeat_open(struct recorder *recorder) {
    const struct settings *settings = &recorder->settings;
    const struct remote_setting *setting =
        remote_settings_find_last(settings, REMOTE_HEARTBEAT);
    struct heartbeat *own;

    if (setting == NULL) {
        unprotected_end(&recorder->hook, HEARTBEAT_CAUSE,
                        "The heartbeat was removed",
                        "no heartbeat is configured any more");
        return true;
    }
    own = calloc(1, sizeof *own);
    if (own == NULL) {
        news("out of memory");
        return false;
    }
    if (!remote_target_open(&own->target, settings, setting, 0,
                            &recorder->loop)) {
        free(own);
        return false;
    }
    own->hook = &recorder->hook;
    own->interval_ms = setting_duration_ms(settings->heartbeat_interval);
    recorder->status.heartbeat = own;
    return true;
}

void heartbeat_tick(struct recorder *recorder, bool is_over) {
    if (is_over || recorder->is_test) {
        return;
    }
    if (recorder->status.heartbeat != NULL) {
        tick_heartbeat(recorder, recorder->status.heartbeat);
    }
    if (recorder->settings.notify_daily != NULL) {
        tick_daily_message(recorder);
    }
}

void heartbeat_close(struct recorder *recorder) {
    struct heartbeat *own = recorder->status.heartbeat;

    if (own != NULL) {
        own->is_closed = true;
        own->target.type->close(own->target.context);
        free(own);
        recorder->status.heartbeat = NULL;
    }
}
