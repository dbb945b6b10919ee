/*
 * rule_report.h: what an event of a rule says, in parts.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.2. The log and notifications
 * name series and times differently, so each joins the parts itself.
 */
#ifndef QRES_HOST_RULE_REPORT_H
#define QRES_HOST_RULE_REPORT_H

#include "hook.h"

enum rule_report_kind {
    REPORT_FIRING,
    REPORT_RECOVERED,
    REPORT_NO_READINGS,
    REPORT_READINGS_AGAIN,
    REPORT_ENDED /* without a recovery, so the freezer can still be warm */
};

/* Unused parts are empty. */
struct rule_report {
    enum rule_report_kind kind;
    const char *rule;
    const char *series; /* as in the log; empty if the rule has matched none */
    char statement[HOOK_TEXT_SIZE]; /* follows the series: " is above 5 °C" */
    int64_t since_s;                /* of a start */
    char value[DISPLAY_TEXT_SIZE];  /* of a start, with its unit */
    char shown[DISPLAY_TEXT_SIZE];  /* that, or one that ends it, for people */
    bool is_stale;                  /* readings have stopped since that value */
    bool is_reported;               /* its `firing` event has been raised */
    char state[6];                  /* the value, if as short as "false" */
    char remark[HOOK_TEXT_SIZE];    /* with its punctuation: ": removed" */
    /* A title in place of the usual one, before and after the series. */
    const char *heading; /* or NULL */
    char headline[DISPLAY_TEXT_SIZE];
    /* The alert was over when its rows arrived; an end has `since_s` too. */
    bool is_past;
    int64_t duration_s;            /* of an alert that is over; 0: unknown */
    int64_t end_s;                 /* likewise, by its rows */
    char worst[DISPLAY_TEXT_SIZE]; /* value of the alert, with its unit */
    double severity;       /* that value, negated if a lower one is worse */
    unsigned unsent_count; /* firings before this one that were too frequent */
    /* If it stands for several rules: their targets and highest priority. */
    const char *targets; /* or NULL; valid until the next such report */
    unsigned priority;
};

static inline bool rule_report_is_start(const struct rule_report *report) {
    return report->kind == REPORT_FIRING || report->kind == REPORT_NO_READINGS;
}

/* One sentence, with these texts for the series and for `since_s`. */
void rule_report_join(const struct rule_report *report, const char *series,
                      const char *since, char out[ALERT_RECORD_SIZE]);
/* The sentence of the log. Returns `out`. */
const char *rule_report_text(const struct rule_report *report,
                             char out[HOOK_TEXT_SIZE]);

#endif
