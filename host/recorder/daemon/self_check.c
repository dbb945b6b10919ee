/*
 * self_check.c: watches the recorder's disk, limits and reloads.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md 6.2.
 */
#include "recorder_daemon_private.h"

#include <inttypes.h>
#include <string.h>
#include <sys/statvfs.h>

#include "unprotected.h"
#include "wall_clock.h"

#define CHECK_INTERVAL_S 60
#define RULE_INTERVAL_S  10
#define MEGABYTE         UINT64_C(1000000)
#define LOW_SIZE_MIN     (64 * MEGABYTE) /* a log, and room to compact */
#define LOW_SIZE_MAX     (1000 * MEGABYTE)
#define LOW_FILES_MAX    2000
#define UPDATE_S         86400 /* of the figure in the alert */
#define QUIET_MIN_S      INT64_C(900)
#define RECURRENCE_S     (INT64_C(7) * 86400)
#define RECURRENCE_MAX   4
#define HUNG_COMMIT_MS   300000

static uint64_t smaller(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

/* ---- the disk ----------------------------------------------------------- */

/* A share alone would be far too early on a large disk, and late on a small. */
static uint64_t find_low_size(uint64_t size) {
    uint64_t least = smaller(LOW_SIZE_MIN, size / 4);

    return size / 20 < least ? least : smaller(size / 20, LOW_SIZE_MAX);
}

static void check_disk(struct recorder *recorder) {
    struct hook *hook = &recorder->hook;
    const struct alert *active = unprotected_find(hook, "disk");
    uint64_t halves = active != NULL ? 3 : 2; /* the hysteresis */
    struct statvfs disk;
    uint64_t size;
    uint64_t free_size;
    bool lacks_files;
    bool is_low;

    if (statvfs(recorder->state, &disk) != 0 || disk.f_blocks == 0) {
        return;
    }
    size = (uint64_t)disk.f_blocks * disk.f_frsize;
    free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
    lacks_files =
        disk.f_favail < smaller(disk.f_files / 20, LOW_FILES_MAX) * halves / 2;
    is_low = lacks_files || free_size < find_low_size(size) / 2 * halves;
    /* A temporary file must cause no message, nor must its removal. */
    if (is_low != recorder->check.was_disk_low) {
        recorder->check.was_disk_low = is_low;
    } else if (!is_low) {
        unprotected_end(hook, "disk", "The recorder's disk has room again",
                        "the disk of %.200s has %" PRIu64 " MB free",
                        recorder->state, free_size / MEGABYTE);
    } else if (active != NULL ? wall_clock_s() - active->raised_s >= UPDATE_S
                              : !recorder->group.is_failing) {
        unprotected_raise(
            hook, "disk", "The recorder's disk is nearly full",
            "the disk of %.200s has only %" PRIu64 " of %" PRIu64 " %s free, "
            "and recording stops when it is full; delete other files, or set "
            "keep-size or keep-days",
            recorder->state,
            lacks_files ? (uint64_t)disk.f_favail : free_size / MEGABYTE,
            lacks_files ? (uint64_t)disk.f_files : size / MEGABYTE,
            lacks_files ? "inodes" : "MB");
    }
}

/* ---- limits ------------------------------------------------------------- */

struct limit_history {
    uint64_t key_id;
    unsigned count;
};

static void count_recurrence(void *context, struct alert *alert) {
    struct limit_history *found = context;

    found->count += alert->key.kind == ALERT_UNPROTECTED &&
                    wall_clock_s() - alert->end_s < RECURRENCE_S &&
                    alert_key_id(&alert->key) == found->key_id;
}

static bool is_still_full(const struct source_set *set, const char *name) {
    if (strcmp(name, "max-series") == 0) {
        return set->budget.count > set->budget.max - set->budget.max / 10 ||
               set->budget.count == set->budget.max;
    }
    return strcmp(name, "max-streams") == 0 &&
           source_set_measurement_count(set) >= set->settings->max_streams;
}

/* A limit that keeps returning has to stay away for longer each time. */
static void review_limit(void *context, struct alert *alert) {
    struct recorder *recorder = context;
    struct limit_history found = {alert_key_id(&alert->key), 0};
    const char *name = alert->key.series + strlen(LIMIT_PREFIX);
    int64_t quiet_s = llabs(wall_clock_s() - alert->raised_s);

    if (alert->is_confirmed && is_still_full(&recorder->set, name)) {
        return;
    }
    alert_list_visit_past(&recorder->hook.alerts.list, count_recurrence,
                          &found);
    if ((int64_t)smaller((uint64_t)quiet_s, (uint64_t)recorder->check.run_s) >=
        QUIET_MIN_S << 2 * smaller(found.count, RECURRENCE_MAX)) {
        unprotected_end(&recorder->hook, alert->key.series,
                        "The recorder is within its limit again",
                        "the limit %s is no longer exceeded", name);
    }
}

/* ---- reloads ------------------------------------------------------------ */

/* A line of the configuration may be quoted, and its URL may be a secret. */
static void hide_urls(char *text) {
    while ((text = strstr(text, "://")) != NULL) {
        size_t size = strcspn(text += strlen("://"), " \"");

        /* A remedy gives the form of a URL. */
        if (size != 0 && strncmp(text, "HOST[", strlen("HOST[")) != 0) {
            *text = '*';
            memmove(text + 1, text + size, strlen(text + size) + 1);
        }
    }
}

void self_check_refuse_reload(struct recorder *recorder, char *reason) {
    char *advice = strstr(reason, "; see qresd --help");

    if (advice != NULL) {
        *advice = '\0';
    }
    hide_urls(reason);
    if (recorder->web != NULL) {
        web_hide_tokens(recorder->web, reason);
    }
    unprotected_raise(&recorder->hook, "reload",
                      "The new configuration is not in effect",
                      "the reload was refused, and the old settings and rules "
                      "still apply. Correct this and try again: %s",
                      reason);
}

/* ---- life cycle --------------------------------------------------------- */

/* The notifier itself announces the reports of failing targets. */
static void announce_problem(void *context, struct alert *alert) {
    if (!target_report_owns(context, alert)) {
        notifier_announce(context, alert);
    }
}

static void review_secrets(struct recorder *recorder) {
    secret_watch_review(&recorder->check.secrets, &recorder->settings,
                        &recorder->hook);
}

void self_check_open(struct recorder *recorder) {
    recorder->check.start_ms = monotonic_ms();
    recorder->check.is_open = true;
    gap_watch_open(recorder);
    rule_watch_open(&recorder->rules, &recorder->hook);
    self_check_confirm_settings(recorder);
}

void self_check_confirm_settings(struct recorder *recorder) {
    unprotected_end(&recorder->hook, "reload", "The configuration is in effect",
                    "the configuration has been loaded");
    review_secrets(recorder);
    unprotected_visit(&recorder->hook, "", announce_problem,
                      &recorder->notifier);
}

/* A service manager restarts it in vain, and nobody reads its log. */
void self_check_report_lockout(struct recorder *recorder) {
    if (recorder->rules.lock == QRES_E_STATE &&
        recorder->settings.rules != NULL && gap_watch_is_missed(recorder)) {
        unprotected_raise(&recorder->hook, RULES_LOCKED_CAUSE,
                          "A recorder cannot start",
                          "this recorder and its rules are not running, "
                          "because another recorder with rules uses %.200s; "
                          "combine them, or use separate directories",
                          recorder->state);
        notifier_start(&recorder->notifier);
    }
}

void self_check_tick(struct recorder *recorder, bool is_over) {
    struct self_check *check = &recorder->check;
    struct hook *hook = &recorder->hook;

    gap_watch_tick(recorder, is_over);
    if (!check->is_open || is_over) {
        return;
    }
    check->run_s = (int64_t)((monotonic_ms() - check->start_ms) *
                             wall_clock_speed() / 1000);
    if (hook->alerts.dropped_count != check->dropped_alerts) {
        unprotected_limit(hook, "alerts", "recorder",
                          "changes of alerts were not saved, because too many "
                          "wait in memory; free space on the disk");
        check->dropped_alerts = hook->alerts.dropped_count;
    }
    if (check->history_result != hook->alerts.history_fault.result) {
        check->history_result = hook->alerts.history_fault.result;
        if (check->history_result != QRES_OK &&
            check->history_result != QRES_E_STATE) { /* only a lock */
            news("cannot add past alerts to " ALERT_STREAM ": %s; the journal "
                 "keeps them, will retry",
                 hook->alerts.history_fault.reason);
        }
    }
    secret_watch_tick(&check->secrets, &recorder->settings, hook);
    if (check->run_s >= check->rules_due_s) {
        check->rules_due_s = check->run_s + RULE_INTERVAL_S;
        rule_watch_review(&recorder->rules, check->run_s);
        uplink_status_review(&recorder->set, hook);
    }
    if (check->run_s >= check->due_s) {
        check->due_s = check->run_s + CHECK_INTERVAL_S;
        check_disk(recorder);
        review_secrets(recorder);
        unprotected_visit(hook, LIMIT_PREFIX, review_limit, recorder);
    }
}

bool recorder_can_record(struct recorder *recorder,
                         char reason[STATUS_REASON]) {
    const struct alert_key broker = {ALERT_BROKER_LOST, "mqtt", "", 0};
    const struct group_commit *group = &recorder->group;
    const char *problem = NULL;

    if (recorder->status.set == NULL || recorder->is_ending) {
        problem = "the recorder is not running";
    } else if (group->is_committing &&
               uv_now(&recorder->loop) - group->started_ms > HUNG_COMMIT_MS) {
        problem = "the disk does not respond";
    } else if (recorder->mqtt != NULL &&
               alert_list_find(&recorder->hook.alerts.list, &broker) != NULL) {
        problem = "the MQTT broker is unreachable";
    } else {
        return status_writes(&recorder->status, reason);
    }
    (void)snprintf(reason, STATUS_REASON, "%s", problem);
    return false;
}
