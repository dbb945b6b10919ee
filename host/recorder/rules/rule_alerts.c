/*
 * rule_alerts.c: lists the alerts of firing rules, and sends their events.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.2.
 */
#include <inttypes.h>
#include <math.h>

#include "analysis_hourly.h"
#include "device_message.h"
#include "notification.h"
#include "rule_late_private.h"
#include "settings.h"
#include "utf8.h"
#include "value_math.h"
#include "wall_clock.h"

#define FIRINGS_MAX 30 /* per minute; only a rule without `for` flaps so fast */

/* ---- values ------------------------------------------------------------- */

void rule_text_copy(const char *text, char *out, size_t out_size) {
    size_t size =
        utf8_prefix_size((const uint8_t *)text, strlen(text), out_size - 1);

    memcpy(out, text, size);
    out[size] = '\0';
}

void rule_text_append(const char *text, char *out, size_t out_size) {
    size_t size = strlen(out);

    rule_text_copy(text, out + size, out_size - size);
}

void rule_value_keep(struct rule_value *kept,
                     const struct series_value *value) {
    char text[SERIES_LABEL_SIZE];

    kept->is_number = value->type != SERIES_STRING;
    if (kept->is_number) {
        kept->number = *value;
    } else {
        (void)series_name_label(value->text, qres_cell_of(""), text);
        rule_text_copy(text, kept->text, sizeof kept->text);
    }
}

struct series_value rule_value_view(const struct rule_value *kept) {
    return kept->is_number ? kept->number
                           : value_of_text(qres_cell_of(kept->text));
}

const char *rule_value_text(const struct rule_value *kept,
                            char out[RULE_VALUE_SIZE]) {
    const struct series_value *value = &kept->number;

    if (!kept->is_number) {
        return kept->text;
    }
    if (value->type == SERIES_BOOLEAN) {
        return value->integer != 0 ? "true" : "false";
    }
    if (value->type == SERIES_FLOAT) {
        return rule_number_text(value->real, out);
    }
    if (value->type == SERIES_UNSIGNED) {
        (void)snprintf(out, RULE_VALUE_SIZE, "%" PRIu64, value->natural);
    } else {
        (void)snprintf(out, RULE_VALUE_SIZE, "%" PRId64, value->integer);
    }
    return value->type != SERIES_NULL ? out : "";
}

double rule_value_number(const struct rule_value *kept) {
    const struct series_value value =
        kept->is_number ? kept->number
                        : device_message_value(qres_cell_of(kept->text));

    if (value.type == SERIES_BOOLEAN) {
        return (double)value.integer;
    }
    return value_is_number(&value) ? value_to_real(&value) : 0;
}

const char *rule_number_text(double number, char out[RULE_VALUE_SIZE]) {
    char text[SCALAR_TEXT_SIZE + 1];

    text[scalar_put_real(number, 15, text)] = '\0';
    rule_text_copy(text, out, RULE_VALUE_SIZE);
    return out;
}

static bool is_on_same_side(double a, double b,
                            const struct series_value *threshold) {
    double limit = value_is_number(threshold) ? value_to_real(threshold) : 0;

    return (a < limit) == (b < limit) && (a > limit) == (b > limit);
}

const char *rule_number_round(const struct rule_setting *setting, double number,
                              char out[RULE_VALUE_SIZE]) {
    /* Seven digits hide the rounding of a 32-bit float. */
    for (int digits = fabs(number) < 1e6 ? 7 : 15; digits <= 17; digits++) {
        (void)snprintf(out, RULE_VALUE_SIZE, "%.*g", digits,
                       number != 0 ? number : 0);
        if (is_on_same_side(strtod(out, NULL), number, &setting->limit) &&
            is_on_same_side(strtod(out, NULL), number, &setting->clear)) {
            break;
        }
    }
    return out;
}

/* ---- texts -------------------------------------------------------------- */

struct rule_words rule_series_words(const struct rule_set *set,
                                    const struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(&set->state, series);
    struct rule_words words = {.rule = subject.rule, .series = subject.series};
    char number[RULE_VALUE_SIZE];
    const char *value = rule_value_text(&series->value, number);
    struct display_name name;
    const char *word;
    double real;

    if (subject.series[0] == '\0' || series->is_placeholder) {
        words.series = "the stream";
    }
    display_name_find(&set->hook->names, subject.stream, subject.series, &name);
    if (series->rule != NULL && !series->rule->setting->is_no_data &&
        series->rule->setting->comparison->is_for_states &&
        (word = display_name_state(&name, series->rule->setting->limit_text)) !=
            NULL) {
        rule_text_copy(word, words.limit, sizeof words.limit);
    }
    word = display_name_state(&name, value);
    words.is_state = word != NULL;
    value = word != NULL ? word : value;
    if (name.unit[0] != '\0' && strspn(value, "+-.0123456789") != 0) {
        (void)snprintf(words.unit, sizeof words.unit, " %s", name.unit);
    }
    (void)snprintf(words.value, sizeof words.value, "%s%s", value, words.unit);
    /* Integers and states keep all their digits. */
    if (series->rule != NULL &&
        value_is_number(&series->rule->setting->limit) &&
        (strchr(value, '.') != NULL || strcmp(value, "-0") == 0) &&
        scalar_read_real(qres_cell_of(value), &real)) {
        value = rule_number_round(series->rule->setting, real, number);
    }
    (void)snprintf(words.shown, sizeof words.shown, "%s%s", value, words.unit);
    return words;
}

static const char *word_limit(const struct rule_words *words,
                              const struct rule_setting *setting) {
    return words->limit[0] != '\0' ? words->limit : setting->limit_text;
}

/* Whether `since_ms` and `worst` still describe an alert that has ended. */
static bool has_just_ended(const struct rule_series *series) {
    return series->phase == RULE_OK && series->ended_ms != 0 &&
           series->ended_ms >= series->since_ms;
}

static void report_extent(const struct rule_series *series,
                          const struct rule_words *words,
                          struct rule_report *report) {
    const struct rule_operator *comparison = series->rule->setting->comparison;
    char text[DISPLAY_TEXT_SIZE];

    if (!comparison->is_for_states && !words->is_state &&
        !series->is_worst_partial) {
        (void)snprintf(
            report->worst, sizeof report->worst, "%.40s%s",
            rule_number_round(series->rule->setting, series->worst, text),
            words->unit);
        report->severity = (comparison->orders & RULE_ABOVE) != 0
                               ? series->worst
                               : -series->worst;
    }
    if (series->phase != RULE_FIRING) {
        report->end_s = series->ended_ms / 1000;
        report->duration_s = report->end_s - series->since_ms / 1000;
        (void)snprintf(
            report->remark, sizeof report->remark, " (lasted %s%s%s)",
            alert_duration(report->duration_s, text),
            report->worst[0] != '\0' ? RULE_WORST_WORDS : "", report->worst);
    }
}

static struct rule_report report_phase(const struct rule_set *set,
                                       const struct rule_series *series) {
    const struct rule_setting *setting = series->rule->setting;
    const struct rule_words words = rule_series_words(set, series);
    struct rule_report report = {REPORT_FIRING, words.rule, words.series,
                                 .since_s = series->since_ms / 1000,
                                 .is_stale = series->loss != LOSS_NONE};
    const size_t size = sizeof report.statement;
    char hint[HOOK_TEXT_SIZE];
    char number[RULE_VALUE_SIZE];
    const char *state =
        words.is_state ? rule_value_text(&series->value, number) : words.value;

    if (!setting->is_no_data && strlen(state) < sizeof report.state) {
        rule_text_copy(state, report.state, sizeof report.state);
    }
    if (!setting->is_no_data) {
        rule_text_copy(words.shown, report.shown, sizeof report.shown);
    }
    if (series->phase == RULE_FIRING || has_just_ended(series)) {
        report_extent(series, &words, &report);
    }
    if (series->phase != RULE_FIRING) {
        report.kind = REPORT_RECOVERED;
        (void)snprintf(report.statement, size, " is %s",
                       setting->is_no_data ? "sending data again"
                                           : words.value);
        if (series->gate != NULL) {
            rule_gate_amend_report(series, words.shown, &report);
        }
    } else if (series->is_placeholder) {
        const char *problem = rule_explain(series->rule, hint);

        report.series = "";
        rule_text_copy("no data has matched it", report.statement, size);
        (void)snprintf(report.remark, sizeof report.remark, ": %.*s",
                       (int)sizeof report.remark - 3,
                       problem != NULL ? problem : "check the device");
    } else if (setting->is_no_data) {
        rule_text_copy(" has sent no data", report.statement, size);
    } else {
        (void)snprintf(report.statement, size, " is %s%s%s",
                       setting->comparison->phrase, word_limit(&words, setting),
                       words.unit);
        rule_text_copy(words.value, report.value, sizeof report.value);
    }
    return report;
}

struct rule_report rule_series_report_end(const struct rule_set *set,
                                          const struct rule_series *series,
                                          const char *reason) {
    const struct rule_words words = rule_series_words(set, series);
    struct rule_report report = {REPORT_ENDED, words.rule,
                                 .series = words.series};

    (void)snprintf(report.remark, sizeof report.remark, ": %s", reason);
    return report;
}

static bool is_selected(const struct hook *hook,
                        const struct rule_series *series, uint64_t node) {
    if (node != HOOK_ANY_RULE) {
        return node == series->node;
    }
    return hook->queue == NULL ||
           hook->reaches_usual_targets(hook->queue_context,
                                       series->rule->setting->targets);
}

struct rule_series *rule_find_alerting(struct rule_set *set,
                                       const struct alert_key *key) {
    for (const struct rule *rule = rule_set_next(set, NULL); rule != NULL;
         rule = rule_set_next(set, rule)) {
        const bool is_placeholder =
            rule->has_placeholder && key->series[0] == '\0';
        struct rule_series *series = rule_find_series(
            set, rule, key->stream, is_placeholder ? "{}" : key->series);

        if (series != NULL &&
            (key->node == 0 ? series->loss == LOSS_REPORTED
                            : series->phase == RULE_FIRING &&
                                  is_selected(set->hook, series, key->node))) {
            return series;
        }
    }
    return NULL;
}

bool rule_set_report(struct rule_set *set, const struct alert_key *key,
                     struct rule_report *report) {
    const struct rule_series *series;

    /* The monitor asks about a sample that may still be in the batch. */
    if (key->node == HOOK_ANY_RULE) {
        rule_batch_apply(set);
    }
    series = rule_find_alerting(set, key);
    if (series != NULL && key->node == 0) {
        *report = rule_readings_report(set, series);
    } else if (series != NULL) {
        *report = report_phase(set, series);
        report->is_reported = series->is_reported;
    }
    return series != NULL;
}

const char *rule_set_worst(struct rule_set *set, const struct alert_key *key,
                           char out[RULE_VALUE_SIZE]) {
    for (size_t i = 0; i < set->rules.count; i++) {
        const struct rule *rule = &set->rules.items[i];
        const struct rule_series *series =
            key->node == rule->node
                ? rule_find_series(set, rule, key->stream, key->series)
                : NULL;

        if (series != NULL && series->phase == RULE_FIRING &&
            !rule->setting->comparison->is_for_states &&
            !series->is_worst_partial) {
            return rule_number_text(series->worst, out);
        }
    }
    return "";
}

/* ---- alerts and events -------------------------------------------------- */

struct alert_key rule_series_key(const struct rule_set *set,
                                 const struct rule_series *series) {
    struct rule_subject subject = rule_state_subject(&set->state, series);

    return (struct alert_key){ALERT_RULE, subject.stream,
                              series->is_placeholder ? "" : subject.series,
                              series->node};
}

static void describe_alert(const struct rule_set *set,
                           const struct rule_series *series,
                           char text[ALERT_TEXT_SIZE]) {
    const struct rule_setting *setting = series->rule->setting;
    const struct rule_words words = rule_series_words(set, series);
    bool has_duration = setting->duration_text != NULL;

    if (setting->is_no_data) {
        (void)snprintf(text, ALERT_TEXT_SIZE, "%s: no data for %s",
                       setting->name, setting->duration_text);
    } else {
        (void)snprintf(text, ALERT_TEXT_SIZE, "%s: %s%s%s%s%s (value %s)",
                       setting->name, setting->comparison->phrase,
                       word_limit(&words, setting), words.unit,
                       has_duration ? " for " : "",
                       has_duration ? setting->duration_text : "", words.value);
    }
}

void rule_series_list(struct rule_set *set, const struct rule_series *series) {
    const struct alert_key key = rule_series_key(set, series);
    const struct alert *known = alert_list_find(&set->hook->alerts.list, &key);
    char text[ALERT_TEXT_SIZE];

    /* A crash can lose the journal's last second. */
    if (known != NULL && known->start_s != series->since_ms / 1000) {
        alert_store_end(&set->hook->alerts, key, series->since_ms / 1000);
    }
    describe_alert(set, series, text);
    alert_store_raise(&set->hook->alerts, key, series->since_ms / 1000, text);
}

/* Completes the text of a past alert. */
static void describe_end(const struct rule_set *set,
                         const struct rule_series *series, const char *remark,
                         char text[ALERT_TEXT_SIZE]) {
    const struct rule_subject subject = rule_state_subject(&set->state, series);
    char number[RULE_VALUE_SIZE];
    struct display_name name;
    const char *word;

    rule_text_append(remark, text, ALERT_TEXT_SIZE);
    if (series->rule != NULL && !series->is_worst_partial &&
        !series->rule->setting->comparison->is_for_states) {
        rule_text_append(RULE_WORST_WORDS, text, ALERT_TEXT_SIZE);
        rule_text_append(rule_number_text(series->worst, number), text,
                         ALERT_TEXT_SIZE);
        display_name_find(&set->hook->names, subject.stream, subject.series,
                          &name);
        /* The number stays, because the API and later reviews read it here. */
        word = display_name_state(&name, number);
        rule_text_append(word != NULL ? STATE_PATH(" (%s)", word)
                                      : rule_series_words(set, series).unit,
                         text, ALERT_TEXT_SIZE);
    }
}

static void end_alert(struct rule_set *set, struct rule_series *series,
                      int64_t end_ms, const char *remark) {
    const struct alert_key key = rule_series_key(set, series);
    const struct alert *known = alert_list_find(&set->hook->alerts.list, &key);
    char text[ALERT_TEXT_SIZE];

    if (known != NULL) {
        struct alert ended = *known;

        rule_text_copy(known->text, text, sizeof text);
        describe_end(set, series, remark, text);
        ended.text = text;
        ended.end_s = i64_max(end_ms / 1000, ended.start_s);
        alert_store_put(&set->hook->alerts, &ended);
    }
}

static void send_event(struct rule_set *set, struct rule_series *series,
                       struct hook_event event) {
    char text[HOOK_TEXT_SIZE];

    event.text = rule_report_text(event.report, text);
    hook_send(set->hook, &event);
    rule_state_touch(&set->state, series);
}

void rule_series_send(struct rule_set *set, struct rule_series *series,
                      struct hook_event event) {
    char text[HOOK_TEXT_SIZE];

    if (hook_is_silenced(set->hook, event.key)) {
        news("%s: %s; not sent: silenced", event.key.stream,
             rule_report_text(event.report, text));
    } else {
        send_event(set, series, event);
    }
}

void rule_series_repeat(struct rule_set *set, struct rule_series *series,
                        enum event_reach reach, bool is_worse) {
    struct rule_report report = report_phase(set, series);

    if (is_worse) {
        report.is_reported = true;
        report.heading = TITLE_MUCH_WORSE;
        rule_text_copy(report.statement, report.headline,
                       sizeof report.headline);
    }
    if (is_worse && !series->is_worst_partial) {
        (void)snprintf(report.remark, sizeof report.remark, " (worst value %s)",
                       report.worst);
    }
    rule_series_send(set, series,
                     (struct hook_event){.kind = "firing",
                                         .key = rule_series_key(set, series),
                                         .is_repeat = true,
                                         .reach = reach,
                                         .report = &report});
}

static void send_phase(struct rule_set *set, struct rule_series *series,
                       struct rule_report report) {
    series->is_reported = series->phase == RULE_FIRING;
    if (series->is_reported) {
        rule_update_begin(series);
    } else if (report.kind == REPORT_RECOVERED) {
        rule_update_end(set, series, &report);
    }
    report.unsent_count = series->unsent_count;
    series->unsent_count = 0;
    send_event(set, series,
               (struct hook_event){.kind = series->is_reported ? "firing"
                                                               : "recovered",
                                   .key = rule_series_key(set, series),
                                   .report = &report});
}

void rule_series_tally_unsent(struct rule_set *set,
                              struct rule_series *series) {
    const struct alert_key key = rule_series_key(set, series);
    struct rule_report report = report_phase(set, series);
    char text[HOOK_TEXT_SIZE];

    report.unsent_count = series->unsent_count;
    series->unsent_count = 0;
    hook_pass_event(
        hook_for(set->hook, key),
        (struct hook_event){"recovered", rule_report_text(&report, text), key,
                            .reach = EVENT_TALLY, .report = &report});
}

bool rule_series_notify(struct rule_set *set, struct rule_series *series) {
    bool is_firing = series->phase == RULE_FIRING;

    /* A postponed recovery is not sent while the condition is met again. */
    if (series->phase == RULE_PENDING || is_firing == series->is_reported ||
        (is_firing && series->is_backlog) ||
        hook_is_silenced(set->hook, rule_series_key(set, series))) {
        return false;
    }
    /* By the sender's clock, so that a batch loses no excursion. */
    if (is_firing && !event_limit_take(&series->quota, FIRINGS_MAX,
                                       series->last_ms / 1000 + wall_clock_s() -
                                           series->seen_s)) {
        return false;
    }
    send_phase(set, series, report_phase(set, series));
    return true;
}

/* An alert that ends before its `firing` was sent is counted or sent later. */
static void note_end(struct rule_set *set, struct rule_series *series) {
    bool is_unsent = !series->is_reported &&
                     !hook_is_silenced(set->hook, rule_series_key(set, series));
    bool is_late = is_unsent && series->is_withheld;

    series->unsent_count += is_unsent && !is_late && !series->is_backlog;
    end_alert(set, series, series->ended_ms, is_late ? LATE_WORDS : "");
    if (is_late) {
        rule_late_withhold(set, series);
    }
}

/* Empty if the series has no such tag. */
static struct qres_cell find_entity_id(const struct rule_state *state,
                                       const struct rule_series *series) {
    const char *id =
        strstr(rule_state_subject(state, series).series, "entity_id=");

    return (struct qres_cell){(const uint8_t *)id,
                              id != NULL ? strcspn(id, ",}") : 0};
}

/* Whether its rule has the same alert by the entity's other route. */
static bool has_twin_alert(struct rule_set *set,
                           const struct rule_series *series) {
    const struct hook *hook = set->hook;
    struct rule_state *state = &set->state;
    const struct alert_key key = rule_series_key(set, series);
    const struct qres_cell id = find_entity_id(state, series);
    struct item_list twins;

    if (hook->entities == NULL || id.size == 0) {
        return false;
    }
    for (; state->entity_count < state->series.count; state->entity_count++) {
        const struct qres_cell own =
            find_entity_id(state, &state->series.items[state->entity_count]);

        if (own.size != 0) {
            item_index_add(&state->entities, own, state->entity_count);
        }
    }
    twins = item_index_find(&state->entities, id);
    for (uint32_t number; item_index_next(&state->entities, &twins, &number);) {
        const struct rule_series *other = &state->series.items[number];

        /* One that has missed a recovery must not hide the next alert. */
        if (other->rule == series->rule &&
            (other->phase == RULE_FIRING
                 ? other->since_ms >= series->ended_ms
                 : other->ended_ms > series->since_ms) &&
            hook->are_twins(hook->entities, key, rule_series_key(set, other))) {
            return true;
        }
    }
    return false;
}

void rule_series_set_phase(struct rule_set *set, struct rule_series *series,
                           enum rule_phase phase) {
    const struct alert_key key = rule_series_key(set, series);
    bool was_firing = series->phase == RULE_FIRING;

    if (phase != RULE_PENDING && !was_firing && has_twin_alert(set, series)) {
        if (phase == RULE_FIRING) {
            return;
        }
        series->ended_ms = series->last_ms;
    }
    series->is_worst_partial &= series->phase != RULE_OK;
    series->rule->counts[series->phase]--;
    series->rule->counts[phase]++;
    series->phase = phase;
    rule_state_touch(&set->state, series);
    if (phase == RULE_FIRING) {
        series->rule->fired_count += !(series->is_late && series->is_backlog);
        series->is_withheld = series->is_backlog && series->late != NULL;
        rule_series_list(set, series);
        if (series->gate != NULL) {
            series->gate->end = GATE_OPEN;
        }
    } else if (was_firing) {
        series->ended_ms = rule_series_end_ms(series);
        if (series->is_superseded) { /* it has not recovered */
            end_alert(set, series, series->ended_ms, "");
            series->is_reported = false;
            return;
        }
        note_end(set, series);
    } else {
        return;
    }
    if (!rule_series_notify(set, series) &&
        event_limit_take(&set->log_quota, RECORDER_EVENTS_MAX,
                         wall_clock_s())) {
        struct rule_report report = report_phase(set, series);
        char text[HOOK_TEXT_SIZE];

        if (report.kind == REPORT_RECOVERED) { /* the event will have it */
            report.remark[0] = '\0';
        }
        news("%s: %s; not sent%s", key.stream, rule_report_text(&report, text),
             hook_is_silenced(set->hook, key) ? ": silenced"
             : series->is_backlog             ? ": late row"
             : was_firing                     ? ""
                          : ": too frequent; add for or clear to the rule");
    }
}

void rule_series_retire(struct rule_set *set, struct rule_series *series,
                        const char *reason) {
    rule_readings_end_loss(set, series, reason);
    if (series->rule != NULL) {
        series->rule->counts[series->phase]--;
        series->rule->has_placeholder &= !series->is_placeholder;
    }
    series->phase = RULE_OK;
    end_alert(set, series, wall_clock_s() * 1000,
              STATE_PATH("; ended because %s", reason));
    if (series->is_reported) {
        send_phase(set, series, rule_series_report_end(set, series, reason));
    }
    series->rule = NULL;
    series->is_foreign = false;
}

/* ---- late excursions ---------------------------------------------------- */

/* A record replaces the active alert with its key, which must then follow. */
static void list_past_alert(struct alert_store *store,
                            const struct alert *past) {
    const struct alert *known = alert_list_find(&store->list, &past->key);
    struct alert *active = known != NULL ? alert_copy(known) : NULL;

    if (known == NULL || active != NULL) {
        alert_store_put(store, past);
    }
    if (active != NULL) {
        alert_store_put(store, active);
    }
    free(active);
}

/* Describes the excursion as the series would have at its start and its end. */
static void describe_past(const struct rule_set *set,
                          struct rule_series *series,
                          const struct replay_result *found,
                          struct rule_report reports[2],
                          char text[ALERT_TEXT_SIZE]) {
    const struct rule_series present = *series;
    struct rule_gate gate = {.end = (enum gate_state)found->kind};

    series->gate = &gate;
    series->loss = LOSS_NONE;
    series->since_ms = found->excursion.start_ms;
    series->ended_ms = found->excursion.end_ms;
    series->worst = found->excursion.worst;
    series->is_worst_partial = false;
    series->phase = RULE_FIRING;
    series->value = found->fired_value;
    reports[0] = report_phase(set, series);
    describe_alert(set, series, text);
    describe_end(set, series, LATE_WORDS, text);
    series->phase = RULE_OK;
    series->value = found->last_value;
    reports[1] = report_phase(set, series);
    reports[1].since_s = found->excursion.end_ms / 1000;
    *series = present;
}

void rule_series_report_past(struct rule_set *set, struct rule_series *series,
                             const struct replay_result *found,
                             const struct alert *listed,
                             enum event_reach reach) {
    const struct alert_key key = rule_series_key(set, series);
    struct rule_report reports[2];
    char text[ALERT_TEXT_SIZE];
    const struct alert past = {key, found->excursion.start_ms / 1000,
                               found->excursion.end_ms / 1000, wall_clock_s(),
                               .text = text};

    describe_past(set, series, found, reports, text);
    if (listed == NULL) {
        list_past_alert(&set->hook->alerts, &past);
    }
    series->rule->fired_count += reach == EVENT_FOR_ALL;
    /* Only a postponed recovery still needs the end of the last alert. */
    if (!series->is_reported) {
        series->ended_ms = i64_max(series->ended_ms, found->excursion.end_ms);
    }
    for (size_t i = 0; i < 2; i++) {
        struct rule_report *report = &reports[i];

        report->is_past = true;
        rule_text_append(LATE_WORDS, report->remark, sizeof report->remark);
        rule_series_send(
            set, series,
            (struct hook_event){.kind = i == 0 ? "firing" : "recovered",
                                .key = key,
                                .alert = listed != NULL ? listed : &past,
                                .reach = reach,
                                .report = report});
    }
}

void rule_series_correct_past(struct rule_set *set, struct rule_series *series,
                              const struct replay_result *found,
                              const struct alert *listed) {
    const struct rule_words words = rule_series_words(set, series);
    struct rule_report report = {REPORT_RECOVERED,
                                 words.rule,
                                 words.series,
                                 " was much worse than reported",
                                 .since_s = listed->end_s,
                                 .end_s = listed->end_s,
                                 .duration_s = listed->end_s - listed->start_s,
                                 .heading = TITLE_CORRECTION,
                                 .is_past = true};
    const char *end = strstr(listed->text, ALERT_CORRECTED_WORDS);
    struct alert past = *listed;
    char number[RULE_VALUE_SIZE];
    char text[ALERT_TEXT_SIZE];

    end = end != NULL ? end : strstr(listed->text, RULE_WORST_WORDS);
    (void)snprintf(
        text, sizeof text, "%.*s" ALERT_CORRECTED_WORDS RULE_WORST_WORDS "%s%s",
        (int)(end - listed->text), listed->text,
        rule_number_text(found->excursion.worst, number), words.unit);
    (void)snprintf(report.headline, sizeof report.headline, " reached %.30s%s",
                   rule_number_round(series->rule->setting,
                                     found->excursion.worst, number),
                   words.unit);
    (void)snprintf(report.remark, sizeof report.remark, ": it%s" LATE_WORDS,
                   report.headline);
    past.key = rule_series_key(set, series); /* the list frees `listed` */
    past.text = text;
    list_past_alert(&set->hook->alerts, &past);
    rule_series_send(set, series,
                     (struct hook_event){.kind = "recovered",
                                         .key = past.key,
                                         .alert = &past,
                                         .reach = EVENT_TALLY,
                                         .report = &report});
}
