/*
 * coverage.c: withholds a message from the targets that know of its device.
 *
 * Module: recorder/silence. Spec: spec/alerts.md 7.6. The queue remembers which
 * targets were sent each active alert. A set of targets has a bit for each.
 */
#include "recorder_silence_private.h"

#include <stdlib.h>
#include <string.h>

#include "notify_queue.h"
#include "settings.h"

/* The log and WebSocket clients, which no list of targets excludes. */
#define LISTENERS  (1u << NOTIFY_TARGET_MAX)
#define TOGETHER_S 900 /* between series of a device that stop together */
#define REVIEW_S   60

/* ---- targets ------------------------------------------------------------ */

/* `to` is the list of a rule, or NULL. */
static unsigned select_targets(const struct silence_pass *pass,
                               enum notification_class class, const char *to) {
    const struct notification model = {
        .class = class, .kind = "", .series = "", .to = to};

    return notify_route_select(pass->site.queue, &model) | LISTENERS;
}

/* Those that receive notices get every incident. */
static unsigned select_incident_targets(const struct silence_pass *pass) {
    return select_targets(pass, NOTIFY_INCIDENT, NULL) &
           ~notify_queue_route(pass->site.queue, NOTIFY_NOTICE);
}

/* The targets that `broker-lost` has told of the device. */
static unsigned find_broker_targets(const struct silence_pass *pass,
                                    struct alert_key device) {
    const struct alert_key broker = {ALERT_BROKER_LOST, "mqtt", "", 0};

    return mqtt_link_is_cut_off(pass->site.mqtt, device) &&
                   !hook_is_silenced(pass->hook, broker)
               ? select_targets(pass, NOTIFY_FAILURE, NULL)
               : 0;
}

static bool is_acknowledged(const struct silence_pass *pass,
                            const struct alert *alert) {
    return alert != NULL &&
           alert_marks_find(&pass->hook->alerts.marks, alert_id(alert)) != NULL;
}

/* ---- reports of rules --------------------------------------------------- */

static void add_report(struct silence_pass *pass,
                       const struct rule_lack *lack) {
    const struct entity_status entity = hook_find_entity(pass->hook, lack->key);
    struct sent_report report = {
        *lack, device_identify(lack->key.stream, lack->key.series),
        i64_max(lack->since_s, lack->seen_s) + i64_max(lack->gap_s, TOGETHER_S),
        notify_route_audience(
            pass->site.queue,
            alert_list_find(&pass->hook->alerts.list, &lack->key))};

    report.until_s = i64_min(report.until_s, lack->sent_s);
    if (entity.state != ENTITY_AVAILABLE) { /* it can be marked hours later */
        report.until_s = i64_max(report.until_s, entity.since_s + TOGETHER_S);
    }
    /* A full queue forgets delivered entries, which must not be sent again. */
    if (report.targets == 0 && !hook_is_silenced(pass->hook, lack->key)) {
        report.targets =
            select_targets(pass, NOTIFY_RULE, lack->setting->targets);
    }
    report.targets |= LISTENERS;
    if (ARRAY_PUSH(&pass->reports, report) == QRES_OK) {
        device_index_add(&pass->reported, &report.device,
                         pass->reports.count - 1);
    }
}

static void collect_reports(struct silence_pass *pass) {
    struct rule_lack lack = {0};

    while (!pass->has_reports && rule_readings_next(pass->hook->rules, &lack)) {
        if (lack.sent_s != 0) {
            add_report(pass, &lack);
        }
    }
    pass->has_reports = true;
}

/* The targets that rules have told of a device, or of its whole stream. */
static unsigned find_told(struct silence_pass *pass, struct alert_key key,
                          int64_t seen_s) {
    const struct device_identity devices[] = {
        device_identify(key.stream, key.series),
        device_identify(key.stream, "")};
    unsigned targets = 0;

    collect_reports(pass);
    for (size_t i = 0; i < 2; i++) {
        struct device_cursor at = {0};

        while (device_index_next(&pass->reported, &devices[i], &at)) {
            const struct sent_report *report = &pass->reports.items[at.item];

            if (seen_s <= report->until_s &&
                device_is_same(&report->device, &devices[i]) &&
                (i == 0 || report->lack.key.series[0] == '\0')) {
                targets |= report->targets;
            }
        }
    }
    return targets;
}

/* ---- lost readings ------------------------------------------------------ */

/* Nothing has arrived since the report, or one rule has lost both at once. */
static bool shares_outage(const struct silence_pass *pass,
                          const struct rule_lack *lack,
                          const struct rule_lack *sent) {
    if (sent->setting->is_no_data || lack->is_error_code ||
        lack->seen_s > sent->sent_s) {
        return false;
    }
    return (!lack->is_unavailable && pass->watch->row_s < sent->sent_s) ||
           (lack->setting == sent->setting &&
            (stops_overlap(lack->since_s, lack->gap_s, sent->since_s,
                           sent->gap_s) ||
             (lack->is_unavailable && sent->is_unavailable)));
}

/* Finds the targets that were sent at least 1, 2 and 3 reports of an outage. */
static void count_reports(const struct silence_pass *pass,
                          const struct rule_lack *lack, unsigned wanted,
                          unsigned told[3]) {
    for (size_t i = 0; i < pass->reports.count && (wanted & ~told[2]) != 0;
         i++) {
        const struct sent_report *report = &pass->reports.items[i];

        if (shares_outage(pass, lack, &report->lack)) {
            told[2] |= told[1] & report->targets;
            told[1] |= told[0] & report->targets;
            told[0] |= report->targets;
        }
    }
}

/* The third report of an outage says that there may be more, and is last. */
static void report_loss(struct silence_pass *pass, struct rule_lack *lack) {
    const unsigned cut_off = find_broker_targets(pass, lack->key);
    unsigned wanted =
        select_targets(pass, NOTIFY_RULE, lack->setting->targets) & ~cut_off;
    const struct alert *alert =
        alert_list_find(&pass->hook->alerts.list, &lack->key);
    unsigned in_outage[3] = {0};
    unsigned told;

    if (hook_is_silenced(pass->hook, lack->key)) {
        wanted &= LISTENERS; /* the end of the silence sends it */
    }
    if (wanted == 0) {
        return;
    }
    told = find_told(pass, lack->key, lack->sent_s != 0 ? 0 : lack->seen_s);
    count_reports(pass, lack, wanted & ~told, in_outage);
    told |= in_outage[2];
    wanted &= ~told;
    if (wanted == 0 || is_acknowledged(pass, alert)) {
        rule_readings_defer(pass->hook->rules, lack, pass->now_s);
    } else if (rule_readings_admit(pass->hook->rules, lack, pass->now_s)) {
        rule_readings_raise(pass->hook->rules, lack, told | cut_off,
                            (wanted & in_outage[1]) != 0);
        add_report(pass, lack);
    }
}

void coverage_report_losses(struct silence_pass *pass) {
    struct rule_lack lack = {0};

    while (rule_readings_next(pass->hook->rules, &lack)) {
        if (lack.is_due) {
            report_loss(pass, &lack);
        }
    }
}

/* ---- incidents ---------------------------------------------------------- */

bool coverage_is_complete(struct silence_pass *pass, struct alert_key device,
                          int64_t seen_s) {
    return (select_incident_targets(pass) & ~find_told(pass, device, seen_s)) ==
           0;
}

/* The targets that rules have told of every device of a stream. */
static unsigned find_stream_targets(struct silence_pass *pass,
                                    const struct alert *incident) {
    const struct source *source =
        source_set_find(pass->site.set, incident->key.stream);
    const struct device_silence *silence =
        source != NULL ? &source->stream.monitor.silence : NULL;
    unsigned targets = silence != NULL && silence->entries.count != 0 ? ~0u : 0;

    for (uint32_t i = 0; targets != 0 && i < silence->entries.count; i++) {
        const struct silence_entry *entry = &silence->entries.items[i];

        if (!entry->is_silent) { /* otherwise it has an incident of its own */
            targets &= find_told(pass, device_silence_key(silence, i),
                                 cadence_seen_s(&entry->cadence));
        }
    }
    return targets != ~0u ? targets : 0;
}

static unsigned find_covered(struct silence_pass *pass,
                             const struct alert *incident) {
    unsigned targets;

    if (!incident_is_offline(incident)) {
        return 0;
    }
    targets = find_broker_targets(pass, incident->key);
    /* Any other text names further devices, or gives other advice. */
    if (strstr(incident->text, SILENCE_TEXT) == NULL &&
        strstr(incident->text, UNAVAILABLE_ADVICE) == NULL) {
        return targets;
    }
    if (incident->key.series[0] == '\0') {
        targets |= find_stream_targets(pass, incident);
    }
    return targets | find_told(pass, incident->key, incident->start_s);
}

static void withhold_incident(void *context, struct alert *alert) {
    struct silence_pass *pass = context;

    if (alert->incident.state == INCIDENT_PENDING) {
        bool is_withheld = find_covered(pass, alert) != 0;

        pass->watch->has_withheld |= is_withheld;
        incident_set_withheld(&pass->hook->alerts, alert, is_withheld);
    }
}

static void send_incident(void *context, struct alert *alert) {
    struct silence_pass *pass = context;
    struct hook *hook = pass->hook;
    char text[ALERT_TEXT_SIZE];
    struct hook_event event = {"incident", text, alert->key, alert,
                               .reach = EVENT_ESCALATION};
    unsigned covered;

    if (!incident_is_held_back(alert, pass->now_s) ||
        alert_marks_cover(&hook->alerts.marks, alert) != NULL) {
        return;
    }
    covered = find_covered(pass, alert);
    event.withheld = covered | notify_route_audience(pass->site.queue, alert);
    if ((select_incident_targets(pass) & ~event.withheld) != 0 &&
        event_limit_take(&hook->incidents[0].events, RECORDER_EVENTS_MAX,
                         pass->now_s)) {
        incident_format(alert, INCIDENT_START, text);
        hook_send(hook, &event);
        incident_set_withheld(&hook->alerts, alert, covered != 0);
    }
}

void coverage_route_incidents(struct silence_pass *pass) {
    struct outage_watch *watch = pass->watch;
    struct alert_list *list = &pass->hook->alerts.list;

    if (list->incident_count == 0) {
        return;
    }
    if (watch->has_withheld ||
        llabs(pass->now_s - watch->reviewed_s) >= REVIEW_S) {
        watch->has_withheld = false;
        watch->reviewed_s = pass->now_s;
        alert_list_visit_active(list, send_incident, pass);
    }
    alert_list_visit_active(list, withhold_incident, pass);
}

void coverage_free(struct silence_pass *pass) {
    ARRAY_FREE(&pass->reports);
    item_index_free(&pass->reported);
}
