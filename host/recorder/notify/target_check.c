/*
 * target_check.c: sends a test notification to every target, past the queue.
 *
 * Module: recorder/notify. Spec: spec/notification-targets.md 5.
 */
#include "target_check.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base_cli.h"
#include "message_text.h"
#include "state_file.h"
#include "wall_clock.h"

#define CHECK_TIMEOUT_MS 29000
#define CHECK_POLL_MS    50

static void on_test_done(struct notify_delivery *delivery,
                         enum delivery_outcome outcome, const char *reason) {
    struct target_result *result = delivery->context;

    result->is_pending = false;
    result->is_unconfirmed = outcome == DELIVERY_UNCONFIRMED;
    (void)snprintf(result->error, sizeof result->error, "%s",
                   outcome == DELIVERY_DONE ? "" : reason);
}

/* Returns whether a delivery can succeed; otherwise it sets the error. */
static bool is_reachable(const struct target_check *check,
                         const struct notify_target *target,
                         struct target_result *result) {
    const char *obstacle = check->notifier->phase >= NOTIFIER_STOPPING
                               ? "the recorder is stopping"
                               : notify_obstacle(target);

    if (obstacle == NULL && monotonic_ms() >= check->deadline_ms) {
        obstacle = "no result in 30 s; check what it is waiting for";
        if (target->type->cancel != NULL) {
            target->type->cancel(target->context, &result->delivery);
        }
    }
    if (obstacle != NULL) {
        (void)snprintf(result->error, sizeof result->error, "%s", obstacle);
    }
    return obstacle == NULL;
}

static void on_check_closed(uv_handle_t *timer) {
    ((struct target_check *)timer->data)->is_running = false;
}

static void on_check_timer(uv_timer_t *timer) {
    struct target_check *check = timer->data;
    struct notifier *notifier = check->notifier;

    for (size_t i = 0; i < notifier->target_count; i++) {
        if (check->results[i].is_pending &&
            is_reachable(check, &notifier->targets[i].config,
                         &check->results[i])) {
            return;
        }
    }
    for (size_t i = 0; i < notifier->target_count; i++) {
        if (notifier->phase == NOTIFIER_RUNNING &&
            check->results[i].error[0] == '\0') {
            notifier->targets[i].resume_ms = 0;
            notifier_target_recover(&notifier->targets[i]);
        }
    }
    uv_close((uv_handle_t *)timer, on_check_closed);
    if (check->on_done != NULL) {
        check->on_done(check);
    }
}

void target_check_start(struct target_check *check, struct notifier *notifier,
                        uv_loop_t *loop) {
    const struct display_names no_names = {.settings =
                                               notifier->queue.settings};
    struct message_address address;
    struct message_texts texts;
    struct notification test = {
        .id = alert_hash(wall_clock_us(), "test"),
        .time_ms = (int64_t)(wall_clock_us() / 1000),
        .class = NOTIFY_NOTICE,
        .kind = "test",
        .stream = "notifications",
        .series = "",
        .text = "this is a test; alerts will arrive in the same way"};

    QRES_ASSERT(!check->is_running);
    message_compose(&no_names, &(struct hook_event){0}, &test, &texts);
    message_address(notifier->queue.settings, &test, &address);
    check->is_running = true;
    check->notifier = notifier;
    check->deadline_ms = monotonic_ms() + CHECK_TIMEOUT_MS;
    for (size_t i = 0; i < notifier->target_count; i++) {
        const struct notify_target *target = &notifier->targets[i].config;
        struct target_result *result = &check->results[i];

        if (!result->is_pending && is_reachable(check, target, result)) {
            result->is_pending = true;
            result->delivery = (struct notify_delivery){.notification = &test,
                                                        .attempt = 1,
                                                        .on_done = on_test_done,
                                                        .context = result};
            target->type->send(target->context, &result->delivery);
            result->delivery.notification = NULL;
        }
    }
    (void)uv_timer_init(loop, &check->timer);
    check->timer.data = check;
    (void)uv_timer_start(&check->timer, on_check_timer, CHECK_POLL_MS,
                         CHECK_POLL_MS);
}

/* ---- the program, without running it ------------------------------------ */

static bool lacks_interpreter(const char *path) {
    FILE *file = fopen(path, "re");
    char line[256] = "";
    char *name;

    if (file != NULL) {
        line[fread(line, 1, sizeof line - 1, file)] = '\0';
        (void)fclose(file);
    }
    if (strncmp(line, "#!", 2) != 0) {
        return false;
    }
    if (line[strcspn(line, "\r\n")] == '\r') {
        return true;
    }
    name = line + 2 + strspn(line + 2, " \t");
    name[strcspn(name, " \t\n")] = '\0';
    return access(name, X_OK) != 0;
}

/* These return the problem with its remedy, or NULL. */
static const char *inspect_program_file(const char *path) {
    struct stat status;

    if (stat(path, &status) != 0) {
        return errno == EACCES
                   ? "is in a directory that this user cannot enter; move it"
                   : "does not exist; check its path";
    }
    if (!S_ISREG(status.st_mode)) {
        return "is not a file; check its path";
    }
    if (access(path, X_OK) != 0) {
        return "is not executable for this user; run chmod +x on it";
    }
    return lacks_interpreter(path) ? "names a missing interpreter; check its "
                                     "first line, which must not end in CRLF"
                                   : NULL;
}

static const char *inspect_program(const char *name) {
    const char *list = getenv("PATH");

    if (strchr(name, '/') != NULL) {
        return inspect_program_file(name);
    }
    list = list != NULL ? list : "/usr/local/bin:/usr/bin:/bin";
    do {
        int size = (int)strcspn(list, ":");

        if (inspect_program_file(STATE_PATH(
                "%.*s%s/%s", size, list, size == 0 ? "." : "", name)) == NULL) {
            return NULL;
        }
        list += size;
    } while (*list++ != '\0');
    return "is not an executable in PATH; give its full path";
}

/* Not an error: releases accepted it, and it may be installed later. */
void target_check_program(const char *exec) {
    size_t count = 0;
    char **words = exec != NULL ? quoted_split(exec, 0, &count) : NULL;
    const char *problem =
        words != NULL && count != 0 ? inspect_program(words[0]) : NULL;

    if (problem != NULL) {
        news(
            "%s: warning: notifications will fail, because the exec program %s",
            words[0], problem);
    }
    free(words);
}
