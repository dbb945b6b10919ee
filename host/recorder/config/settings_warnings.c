/*
 * settings_warnings.c: logs settings that may not mean what the user intends.
 *
 * Module: recorder/config.
 */
#include <sys/stat.h>

#include "hook.h"
#include "recorder_config_private.h"
#include "remote_settings.h"
#include "secret_file.h"

/* Unlike a token file it is not refused, because release 0.4 accepted it. */
static void warn_if_mode(const char *key, const char *path, mode_t mask) {
    struct stat status;

    if (path != NULL && stat(path, &status) == 0 &&
        (status.st_mode & mask) != 0 && secret_file_is_exposed(path)) {
        news("%s: warning: other users can access this secret file (%s); run "
             "chmod 600 on it",
             path, key);
    }
}

static void warn_if_exposed(const char *key, const char *path) {
    warn_if_mode(key, path, S_IRWXG | S_IRWXO);
}

static void warn_of_secrets(const struct settings *settings) {
    /* Debian shares server keys through the group ssl-cert. */
    warn_if_mode("tls-key-file", settings->tls_key_file, S_IRWXO);
    warn_if_exposed("mqtt-credentials-file", settings->mqtt.credentials_file);
    warn_if_exposed("mqtt-key-file", settings->mqtt.key_file);
    for (size_t i = 0; i < settings->forward.count; i++) {
        char *const *options = settings->forward.targets[i].options;

        warn_if_exposed("forward-credentials-file",
                        options[FORWARD_CREDENTIALS_FILE]);
        warn_if_exposed("forward-key-file", options[FORWARD_KEY_FILE]);
    }
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        for (unsigned k = REMOTE_URL; k <= REMOTE_CREDENTIALS_FILE; k++) {
            if (at->options[k] != NULL) {
                warn_if_exposed(remote_settings_key(at->kind, k)->name,
                                at->options[k]);
            }
        }
    }
}

static void report_old_defaults(const struct settings *settings) {
    if (settings->exec != NULL &&
        settings_origin(settings, "exec-retry") == NULL) {
        news("the state directory is from release 0.5 or earlier, so a failed "
             "exec program is not run again; set exec-retry = yes if it exits "
             "with status 0 on success, or exec-retry = no to confirm this");
    }
    if (settings->keep_size != 0 &&
        settings_origin(settings, "eviction-order") == NULL) {
        news("the state directory is from release 0.5 or earlier, so keep-size "
             "deletes whole files in their order of arrival; set "
             "eviction-order = timestamp to delete the oldest days, or "
             "eviction-order = arrival to confirm this");
    }
}

/* A service or a container often runs in UTC. */
static void report_zone(const struct rule_setting *rule) {
    char zone[SCHEDULE_ZONE_SIZE];

    while (rule != NULL && rule->schedule.count == 0) {
        rule = rule->next;
    }
    if (rule != NULL) {
        news("the schedules of rules use the time zone %s; for another one, "
             "set the environment variable TZ, as in TZ=Europe/Berlin",
             rule_schedule_zone(zone));
    }
}

void settings_warn(const struct settings *settings) {
    for (size_t i = 0; i < settings->warning_count; i++) {
        news("%s", settings->warnings[i]);
    }
    warn_of_secrets(settings);
    report_zone(settings->rules);
    if (settings->has_old_defaults) {
        report_old_defaults(settings);
    }
    if (settings->anomaly_peers != NULL &&
        settings_anomaly_sensitivity(settings) == 0) {
        news("warning: anomaly-peers has no effect while anomaly-sensitivity "
             "is off; remove one of the two settings");
    }
    for (size_t i = 0; i < settings->count; i++) {
        const struct uplink_settings *uplinks = &settings->streams[i].uplinks;

        if (uplinks->is_enabled && uplinks->schemas.count == 0) {
            news("%s: warning: no schema is set, so frames will wait; add the "
                 "schema text of the firmware with --schema",
                 settings->streams[i].name);
        }
    }
}
