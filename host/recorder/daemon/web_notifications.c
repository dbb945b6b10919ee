/*
 * web_notifications.c: sends a test notification on request.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md 5.
 */
#include <stdlib.h>

#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "target_check.h"

static void write_test_results(const struct target_check *check,
                               struct json *json) {
    json_open(json, "results", '[');
    for (size_t i = 0; i < check->notifier->target_count; i++) {
        const struct notifier_target *target = &check->notifier->targets[i];
        const char *error = check->results[i].error;

        json_open(json, NULL, '{');
        json_text(json, "target", target->name);
        json_text(json, "label", target->config.label);
        json_bool(json, "delivered", error[0] == '\0');
        json_text(json, "error", error[0] != '\0' ? error : NULL);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void on_targets_checked(const struct target_check *check) {
    const struct http_worker none = {0};
    struct model_text out;

    http_wait(check->context, &none);
    if (web_open_model_text(&out)) {
        write_test_results(check, &out.json);
        web_close_model_text(&out);
    }
    web_answer_model(check->context, &out);
    free(out.text);
}

static void on_check_abandoned(void *context) {
    ((struct target_check *)context)->on_done = NULL;
}

void web_test_notifications(const struct web_call *call) {
    struct web *web = call->web;

    if (web->target_check == NULL) {
        web->target_check = calloc(1, sizeof *web->target_check);
    }
    if (web->target_check == NULL) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else if (web->target_check->is_running) {
        http_refuse(call->exchange, 503, "busy",
                    "another test is running; try again in 30 s");
    } else {
        const struct http_worker worker = {.stop = on_check_abandoned,
                                           .context = web->target_check};

        web->target_check->on_done = on_targets_checked;
        web->target_check->context = call->exchange;
        http_wait(call->exchange, &worker);
        target_check_start(web->target_check, web->config.status->notifier,
                           web->config.loop);
    }
}
