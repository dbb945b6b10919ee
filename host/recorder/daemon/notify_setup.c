/*
 * notify_setup.c: opens the configured notification targets, and tests them.
 *
 * Module: recorder/daemon. Spec: spec/notification-targets.md.
 */
#include "recorder_daemon_private.h"

#include "program_target.h"
#include "remote_target.h"
#include "target_check.h"

_Static_assert(REMOTE_TARGET_MAX + 2 <= NOTIFY_TARGET_MAX, "exec and MQTT");

bool recorder_add_targets(struct recorder *recorder) {
    const struct settings *settings = &recorder->settings;
    unsigned classes = event_classes_select(settings->notify);
    const char *topic = settings->mqtt.events;
    struct notify_target target;

    recorder->notifier.queue.settings = settings; /* a check opens no queue */
    if (settings->exec != NULL) {
        if (!program_target_open(&target, &recorder->hook, settings->exec,
                                 settings_exec_retries(settings))) {
            news("out of memory");
            return false;
        }
        target.classes = classes;
        notifier_add_target(&recorder->notifier, &target);
    }
    if (topic != NULL) {
        recorder->mqtt_events.topic = topic;
        target = (struct notify_target){
            &mqtt_target_type, &recorder->mqtt_events, topic, topic, classes};
        notifier_add_target(&recorder->notifier, &target);
    }
    return remote_targets_add(&recorder->notifier, settings, &recorder->loop);
}

/* ---- --check-notifications ---------------------------------------------- */

/* A session of its own leaves that of a running recorder alone. */
static bool connect_for_check(struct recorder *recorder) {
    if (recorder->settings.mqtt.events == NULL) {
        return true;
    }
    recorder->set = (struct source_set){
        .settings = &recorder->settings,
        .config = {.state = "", .hook = &recorder->hook, .is_test = true}};
    if (!mqtt_link_open(&recorder->mqtt, &recorder->set)) {
        return false;
    }
    mqtt_link_attach(recorder->mqtt, &recorder->mqtt_events);
    return true;
}

/* Only a check treats the heartbeat as a target. */
static bool add_heartbeat(struct recorder *recorder) {
    const struct remote_setting *setting =
        remote_settings_find_last(&recorder->settings, REMOTE_HEARTBEAT);
    struct notify_target target;

    if (setting == NULL) {
        return true;
    }
    if (!remote_target_open(&target, &recorder->settings, setting, 0,
                            &recorder->loop)) {
        return false;
    }
    notifier_add_target(&recorder->notifier, &target);
    return true;
}

static bool run_check(struct recorder *recorder, struct target_check *check) {
    bool has_passed = true;
    bool has_webhook = false;

    target_check_start(check, &recorder->notifier, &recorder->loop);
    while (check->is_running) {
        (void)uv_run(&recorder->loop, UV_RUN_ONCE);
    }
    for (size_t i = 0; i < recorder->notifier.target_count; i++) {
        const struct notifier_target *target = &recorder->notifier.targets[i];
        const char *error = check->results[i].error;

        (void)printf("%s (%s): %s%s\n", target->name, target->config.label,
                     error[0] == '\0'                   ? "delivered"
                     : check->results[i].is_unconfirmed ? "warning: "
                                                        : "failed: ",
                     error);
        has_passed &= error[0] == '\0';
        has_webhook |= error[0] == '\0' &&
                       strcmp(target->config.type->name, "webhook") == 0;
    }
    if (has_webhook) {
        (void)puts("Check that the message has arrived: Home Assistant and "
                   "Apprise also accept a wrong key.");
    }
    return has_passed;
}

bool recorder_check_notifications(struct recorder *recorder) {
    struct target_check check = {0};
    int error = uv_loop_init(&recorder->loop);
    bool has_passed;

    if (error != 0) {
        news("cannot start the event loop: %s", uv_strerror(error));
        return false;
    }
    recorder->hook.loop = &recorder->loop;
    target_check_program(recorder->settings.exec);
    has_passed = recorder_add_targets(recorder) && add_heartbeat(recorder) &&
                 connect_for_check(recorder) && run_check(recorder, &check);
    notifier_stop(&recorder->notifier, false);
    mqtt_link_close(recorder->mqtt);
    (void)uv_run(&recorder->loop, UV_RUN_DEFAULT);
    mqtt_link_free(recorder->mqtt);
    (void)uv_loop_close(&recorder->loop);
    return has_passed;
}
