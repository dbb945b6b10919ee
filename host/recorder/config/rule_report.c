/*
 * rule_report.c: joins the parts of a rule's event into a sentence.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.2.
 */
#include "rule_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "utf8.h"
#include "wall_clock.h"

void rule_report_join(const struct rule_report *report, const char *series,
                      const char *since, char out[ALERT_RECORD_SIZE]) {
    static const char *const verbs[] = {
        [REPORT_FIRING] = "is firing:",
        [REPORT_RECOVERED] = "has recovered:",
        [REPORT_NO_READINGS] = "has no readings:",
        [REPORT_READINGS_AGAIN] = "has readings again:",
        [REPORT_ENDED] = "ended for"};
    bool has_time = rule_report_is_start(report) || report->is_past;
    char value[sizeof report->value + 16] = "";

    if (report->value[0] != '\0') {
        (void)snprintf(value, sizeof value, " (%svalue %s)",
                       report->is_stale ? "last " : "", report->value);
    }
    (void)snprintf(out, ALERT_RECORD_SIZE, "rule %s %s %s%s%s%s%s%s",
                   report->rule, verbs[report->kind], series, report->statement,
                   has_time ? " since " : "", has_time ? since : "", value,
                   report->remark);
}

const char *rule_report_text(const struct rule_report *report,
                             char out[HOOK_TEXT_SIZE]) {
    char text[ALERT_RECORD_SIZE];
    size_t size;

    rule_report_join(report, report->series, UTC_TEXT(report->since_s, SECOND),
                     text);
    size = utf8_prefix_size((const uint8_t *)text, strlen(text),
                            HOOK_TEXT_SIZE - 1);
    memcpy(out, text, size);
    out[size] = '\0';
    return out;
}
