/*
 * settings_warnings.c: logs settings that may not mean what the user intends.
 *
 * Module: recorder/config.
 */
#include "hook.h"
#include "recorder_config_private.h"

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
