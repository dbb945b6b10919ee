/*
 * rule_updates.c: keeps what people know about a firing series true.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2.
 */
#include <math.h>

#include "notification.h"
#include "rule_late_private.h"
#include "settings.h"

#define TOLD_MAX   4       /* the start of an alert, and three updates */
#define RELAPSE_MS 3600000 /* a flapping alert must not repeat its updates */

/* ---- ends --------------------------------------------------------------- */

/* The rule's series with the same name, or its field of the same device. */
static struct rule_series *find_sibling(struct rule_set *set,
                                        const struct rule *rule,
                                        struct rule_subject subject) {
    const char *label = subject.series;
    const char *field;

    if (label[0] != '{' && label[0] != '\0') {
        return rule_find_series(set, rule, subject.stream, label);
    }
    field = series_selector_field(&rule->setting->selector, set->directory,
                                  subject.stream);
    label = strcmp(label, "{}") != 0 ? label : "";
    return field != NULL ? rule_find_series(set, rule, subject.stream,
                                            STATE_PATH("%s%s", field, label))
                         : NULL;
}

void rule_update_end(struct rule_set *set, const struct rule_series *series,
                     struct rule_report *report) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);

    for (size_t i = 0; i < set->rules.count && report->heading == NULL; i++) {
        const struct rule_setting *setting = set->rules.items[i].setting;
        struct rule_series *other =
            setting->is_no_data
                ? NULL
                : find_sibling(set, &set->rules.items[i], subject);
        struct rule_words words;
        enum rule_fit fit;

        if (other == NULL || other->phase != RULE_FIRING) {
            continue;
        }
        /* That rule may not have seen the row yet. */
        fit = rule_try_value(set, other, &series->value);
        if (fit == FIT_ENDS || fit == FIT_OTHER_TYPE) {
            continue;
        }
        words = rule_series_words(set, fit == FIT_CONTINUES ? series : other);
        report->heading = TITLE_STILL_FIRING;
        (void)snprintf(
            report->headline, sizeof report->headline, "%s is %s%.30s%s",
            strcmp(words.series, report->series) == 0 ? ""
                                                      : " has a value that",
            setting->comparison->phrase, setting->limit_text, words.unit);
        rule_text_append(
            STATE_PATH("; still %s%s%s: %s%s (rule %s)",
                       setting->comparison->phrase, setting->limit_text,
                       words.unit,
                       fit == FIT_CONTINUES || other->last_ms == series->last_ms
                           ? ""
                           : "last value ",
                       words.shown, setting->name),
            report->remark, sizeof report->remark);
    }
}

/* ---- worse values ------------------------------------------------------- */

void rule_update_begin(struct rule_series *series) {
    double value = rule_value_number(&series->value);

    if (series->told_count == 0 ||
        series->since_ms - series->ended_ms > RELAPSE_MS) {
        series->told_count = 1;
        series->told = value;
    } else if (rule_is_worse(series->rule->setting, value, series->told)) {
        series->told = value;
    }
}

/* The unit is how far the series has been on the good side of its limit. */
bool rule_is_much_worse(const struct rule_series *series, double value,
                        double told) {
    const struct rule_setting *setting = series->rule->setting;
    double limit;
    double room;

    if (!rule_is_worse(setting, value, told)) {
        return false;
    }
    limit = value_to_real(&setting->limit);
    room =
        value > told ? limit - series->probe.low : series->probe.high - limit;
    return fabs(value - told) >
           fabs(told - limit) + fmax(room, fabs(limit) / 4);
}

void rule_update_value(struct rule_set *set, struct rule_series *series,
                       double value) {
    if (series->told_count == 0) { /* an earlier run has sent `firing` */
        series->told_count = 1;
        series->told = series->worst;
    }
    if (rule_is_worse(series->rule->setting, value, series->worst)) {
        series->worst = value;
        rule_state_touch(&set->state, series);
    }
    if (rule_is_much_worse(series, value, series->told) &&
        series->told_count < TOLD_MAX && series->is_reported &&
        !series->is_backlog &&
        !hook_is_silenced(set->hook, rule_series_key(set, series))) {
        series->told_count++;
        series->told = value;
        rule_series_repeat(set, series, EVENT_TALLY, true);
    }
}
