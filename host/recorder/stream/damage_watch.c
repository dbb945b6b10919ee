/*
 * damage_watch.c: follows the reports of damaged and missing data.
 *
 * Module: recorder/stream. Spec: spec/damage.md 4.
 */
#include "recorder_stream_private.h"

#include "replica_backup.h"

#define DAMAGE_SUMMARY_S 86400
#define DAMAGE_LINES_MAX 10 /* between two summaries */

static void log_damage(struct damage_watch *watch,
                       const struct damage_list *now, const char *state) {
    if (now->count == 0) {
        if (watch->reports.count != 0) {
            news("all reports of damaged or missing data have ended");
        }
        watch->summarised_s = 0;
    } else if (news_is_due(&watch->summarised_s, DAMAGE_SUMMARY_S)) {
        news("warning: stored data is damaged or missing (reports: %zu); run "
             "`qres check --state %s`",
             now->count, state);
        watch->logged_count = 0;
    }
    for (size_t i = 0; now != &watch->reports && i < now->count &&
                       watch->logged_count < DAMAGE_LINES_MAX;
         i++) {
        const struct damage_report *report = &now->items[i];

        if (!damage_list_has(&watch->reports, report->kind, report->file)) {
            news("warning: %s: %s", report->file, report->reason);
            watch->logged_count++;
        }
    }
}

void damage_watch_update(struct damage_watch *watch, const char *state) {
    struct damage_list now = {0};
    struct stat facts = {0};

    (void)stat(STATE_PATH("%s/" DAMAGE_REPORTS_FILE, state), &facts);
    if ((facts.st_ino == watch->facts.st_ino &&
         facts.st_size == watch->facts.st_size &&
         facts.st_mtime == watch->facts.st_mtime) ||
        damage_list_read(&now, state, &(struct fault){0}) != QRES_OK) {
        log_damage(watch, &watch->reports, state);
        ARRAY_FREE(&now);
        return;
    }
    log_damage(watch, &now, state);
    ARRAY_FREE(&watch->reports);
    watch->reports = now;
    watch->facts = facts;
}

size_t damage_watch_count(const struct damage_watch *watch,
                          enum damage_kind kind) {
    size_t count = 0;

    for (size_t i = 0; i < watch->reports.count; i++) {
        count += watch->reports.items[i].kind == kind;
    }
    return count;
}

void damage_audit(const char *state, bool is_watching) {
    struct state_check check = {.state = state, .is_audit = true};

    if (state_check_run(&check) != QRES_OK) {
        news("the check of the stored files is incomplete: %s; will retry in "
             "an hour",
             check.fault.reason);
    }
    if (!is_watching || check.fault.result != QRES_OK) {
        log_damage(&(struct damage_watch){0}, &check.problems, state);
    }
    state_check_free(&check);
}
