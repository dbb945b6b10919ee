/*
 * web_alerts.c: alerts, incidents, rules and silences as JSON and metrics.
 *
 * Module: recorder/daemon.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "notification.h"
#include "protocol_http.h"
#include "recorder_alerts.h"
#include "recorder_daemon_private.h"
#include "silence_plan.h"
#include "value_math.h"
#include "wall_clock.h"

#define ALERT_METRICS_MAX 1000
#define RULE_CHECKS_MAX   1000 /* listed for each rule */

static const char *const phases[] = {"ok", "pending", "firing"};

struct alert_query {
    const struct web_call *call;
    struct alert_list *list;
    const struct alert_marks *marks;
    struct rule_set *rules; /* or NULL */
    const char *state;
    char stream[STREAM_NAME_SIZE]; /* empty: all */
    int64_t from_ms;
    int64_t to_ms;
    bool is_active_only;
    bool wants_incidents;
    struct json json;
};

static bool parse_parameter(struct alert_query *query, const char *word) {
    const char *stream = skip_start(word, "stream=");
    const char *from = skip_start(word, "from=");
    const char *to = skip_start(word, "to=");

    if (stream != NULL) {
        return database_resolve_stream(query->state, stream, query->stream);
    }
    if (from != NULL || to != NULL) {
        return scalar_parse_integer(
            from != NULL ? from : to, INT64_MIN, INT64_MAX,
            from != NULL ? &query->from_ms : &query->to_ms);
    }
    query->is_active_only = strcmp(word, "active=yes") == 0;
    return query->is_active_only;
}

const char *web_show_stream(const char *state, const char *stream,
                            char shown[STREAM_NAME_SIZE]) {
    if (strlen(stream) <= STREAM_NAME_MAX && stream_name_is_stored(stream)) {
        stream_name_list(state, stream, shown);
        return shown;
    }
    return stream;
}

/* Null unless the text is a number. */
static void write_number(struct json *json, const char *key,
                         struct qres_cell text) {
    double number;

    if (scalar_read_real(text, &number)) {
        json_exact(json, key, number);
    } else {
        json_null(json, key);
    }
}

static void write_incident(struct json *json, const struct alert *alert) {
    const struct incident *incident = &alert->incident;
    const char *list = incident->columns;
    struct incident_report report;

    json_integer(json, "number", incident->number);
    json_open(json, "columns", '[');
    for (struct qres_cell name; incident_next_entry(&list, &name);) {
        json_bytes(json, NULL, (const char *)name.text, name.size);
    }
    json_close(json, ']');
    json_open(json, "kinds", '[');
    for (unsigned kind = 0; kind < ALERT_INCIDENT; kind++) {
        if ((incident->kinds >> kind & 1) != 0) {
            json_text(json, NULL, alert_kind_name((enum alert_kind)kind));
        }
    }
    json_close(json, ']');
    json_bool(json, "is_alarm", incident_is_alarm(alert));
    json_bool(json, "is_late", incident->state == INCIDENT_LATE);
    incident_describe(alert, &report);
    write_number(json, "worst", qres_cell_of(report.worst));
    write_number(json, "other_worst", qres_cell_of(report.other_worst));
    json_text(json, "worst_column",
              report.worst[0] != '\0' ? report.column : NULL);
}

static bool has_node(const struct alert_key *key) {
    return key->node != 0 && key->kind != ALERT_RULE &&
           key->kind != ALERT_UNPROTECTED;
}

static void write_key(struct alert_query *query, const struct alert *alert,
                      bool is_device) {
    const struct alert_key *key = &alert->key;
    struct json *json = &query->json;
    char shown[STREAM_NAME_SIZE];

    if (!is_device) {
        json_text(json, "kind", alert_kind_name(key->kind));
    }
    if (key->kind == ALERT_RULE) {
        json_bytes(json, "rule", alert->text, alert_rule_name(alert).size);
        json_bool(json, "no_readings", key->node == 0);
    }
    json_text(json, "stream",
              web_show_stream(query->state, key->stream, shown));
    json_text(json, is_device ? "device" : "series",
              key->series[0] != '\0' ? key->series : NULL);
    json_count_or_null(json, "node", has_node(key), key->node);
}

/* `by` names the token of a mark, which may differ. Both may be NULL. */
static void write_mark(struct json *json, const char *time_key,
                       const struct alert_mark *mark, const char *name_key,
                       const struct alert_mark *by) {
    json_count_or_null(json, time_key, mark != NULL,
                       mark != NULL ? (uint64_t)mark->time_s * 1000 : 0);
    json_text(json, name_key, by != NULL && by->by[0] != '\0' ? by->by : NULL);
}

static void write_marks(struct alert_query *query, const struct alert *alert) {
    const struct alert_mark *silence = alert_marks_cover(query->marks, alert);
    struct json *json = &query->json;
    uint64_t id = alert_id(alert);
    const struct alert_mark *seen = alert_marks_find(query->marks, id);

    notification_write_id(json, "id", id);
    write_mark(json, "acknowledged_ms", seen, "acknowledged_by", seen);
    write_mark(json, "silenced_until_ms", silence, "silenced_by",
               silence != NULL && alert->end_s == ALERT_ACTIVE
                   ? silence
                   : alert_marks_find(query->marks, ~id));
    notification_write_id(json, "silence", silence != NULL ? silence->id : 0);
    json_bool(json, "is_silence_planned",
              silence != NULL && silence->plan != NULL);
}

/* The journal has that of a past alert in the text, before any unit. */
static void write_worst(struct alert_query *query, const struct alert *alert) {
    struct qres_cell value = alert_worst_text(alert);
    struct json *json = &query->json;
    char number[RULE_VALUE_SIZE];

    if (value.size != 0) {
        json_bytes(json, "worst_value", value.text, value.size);
    } else {
        json_null(json, "worst_value");
    }
    if (alert->end_s == ALERT_ACTIVE && query->rules != NULL) {
        value = qres_cell_of(rule_set_worst(query->rules, &alert->key, number));
    }
    write_number(json, "worst", value);
}

static void write_alert(void *context, struct alert *alert) {
    struct alert_query *query = context;
    struct json *json = &query->json;
    const struct alert_key *key = &alert->key;
    const char *stream = key->stream;

    if ((key->kind == ALERT_INCIDENT) != query->wants_incidents ||
        (query->stream[0] != '\0' && strcmp(query->stream, stream) != 0) ||
        alert->start_s * 1000 > query->to_ms ||
        (alert->end_s != ALERT_ACTIVE &&
         alert->end_s * 1000 < query->from_ms) ||
        !web_covers_alert(query->call, alert)) {
        return;
    }
    json_open(json, NULL, '{');
    if (query->wants_incidents) {
        write_incident(json, alert);
    }
    write_key(query, alert, query->wants_incidents);
    json_integer(json, "start_ms", alert->start_s * 1000);
    if (alert->end_s == ALERT_ACTIVE) {
        json_null(json, "end_ms");
    } else {
        json_integer(json, "end_ms", alert->end_s * 1000);
    }
    json_bytes(json, "text", alert->text,
               scope_is_limited(query->call->caller->token.scope)
                   ? web_measure_own_text(alert->text)
                   : strlen(alert->text));
    if (key->kind == ALERT_RULE) {
        write_worst(query, alert);
    }
    json_bool(json, "is_grouped",
              incident_role(query->list, alert) != OUTAGE_LEADER);
    write_marks(query, alert);
    json_close(json, '}');
}

static void write_terms(struct json *json, const struct silence_terms *terms) {
    json_text(json, "selector",
              terms->selector[0] != '\0' ? terms->selector : NULL);
    json_bool(json, "is_limited", scope_is_limited(terms->scope));
    json_text(json, "comment", terms->comment);
    json_integer(json, "from_ms", terms->start_s * 1000);
}

static void write_silences(struct alert_query *query, bool is_planned) {
    struct json *json = &query->json;

    json_open(json, is_planned ? "planned_silences" : "silences", '[');
    for (size_t i = 0; i < query->marks->count; i++) {
        const struct alert_mark *mark = &query->marks->items[i];

        if (mark->kind == MARK_SILENCED && (mark->plan != NULL) == is_planned &&
            web_covers_silence(query->call, mark)) {
            json_open(json, NULL, '{');
            notification_write_id(json, "id", mark->id);
            if (is_planned) {
                write_terms(json, &mark->plan->terms);
            } else {
                write_key(query, mark->alert, false);
            }
            write_mark(json, "until_ms", mark, "by", mark);
            json_close(json, '}');
        }
    }
    json_close(json, ']');
}

static void write_limit(struct json *json, const char *key,
                        const struct series_value *limit) {
    if (limit->type == SERIES_STRING) {
        json_bytes(json, key, (const char *)limit->text.text, limit->text.size);
    } else if (limit->type == SERIES_NULL) {
        json_null(json, key);
    } else {
        json_exact(json, key, value_to_real(limit));
    }
}

static void write_condition(struct json *json,
                            const struct rule_setting *setting) {
    json_text(json, "operator",
              setting->comparison->orders == RULE_EQUAL
                  ? "="
                  : setting->comparison->symbol);
    write_limit(json, "threshold", &setting->limit);
    if (!setting->comparison->is_for_states &&
        value_compare(&setting->clear, &setting->limit) != 0) {
        write_limit(json, "clear", &setting->clear);
    } else {
        json_null(json, "clear");
    }
    json_integer(json, "for_ms", setting->duration_ms);
}

static void write_check(struct alert_query *query, struct rule_subject subject,
                        const struct rule_series *series) {
    bool is_lost = series->loss != LOSS_NONE && series->phase != RULE_FIRING;
    struct json *json = &query->json;
    char shown[STREAM_NAME_SIZE];
    char number[RULE_VALUE_SIZE];
    const char *value = rule_value_text(&series->value, number);

    json_open(json, NULL, '{');
    json_text(json, "stream",
              web_show_stream(query->state, subject.stream, shown));
    json_text(json, "series", subject.series);
    json_text(json, "state", is_lost ? "no_readings" : phases[series->phase]);
    json_text(json, "value", value[0] != '\0' ? value : NULL);
    if (is_lost || series->phase != RULE_OK) {
        json_integer(json, "since_ms",
                     is_lost ? rule_readings_since_s(series) * 1000
                             : series->since_ms);
    } else {
        json_null(json, "since_ms");
    }
    json_integer(json, "last_ms", series->last_ms);
    json_close(json, '}');
}

/* The series that are not ok come first. */
static void write_checks(struct alert_query *query,
                         const struct rule_state *state,
                         const struct rule *rule) {
    size_t left = rule_count_series(rule) < RULE_CHECKS_MAX
                      ? rule_count_series(rule)
                      : RULE_CHECKS_MAX;

    json_open(&query->json, "checks", '[');
    for (unsigned pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < state->series.count && left != 0; i++) {
            const struct rule_series *series = &state->series.items[i];
            bool is_ok = series->phase == RULE_OK && series->loss == LOSS_NONE;
            struct rule_subject subject;

            if (series->rule != rule || series->is_placeholder ||
                is_ok != (pass == 1)) {
                continue;
            }
            subject = rule_state_subject(state, series);
            if (query->stream[0] == '\0' ||
                strcmp(query->stream, subject.stream) == 0) {
                write_check(query, subject, series);
                left--;
            }
        }
    }
    json_close(&query->json, ']');
}

static uint32_t count_lost(const struct rule *rule) {
    return rule->lost_count +
           (rule->second != NULL ? rule->second->lost_count : 0);
}

static void write_schedule(struct json *json, const struct rule_set *set,
                           struct rule *rule) {
    const struct rule_window window =
        rule_find_window(set, rule, wall_clock_s());
    char zone[SCHEDULE_ZONE_SIZE];

    if (window.end_s != INT64_MAX) {
        json_open(json, "schedule", '{');
        json_bool(json, "is_open", window.is_open);
        json_integer(json, "until_ms", window.end_s * 1000);
        json_text(json, "time_zone", rule_schedule_zone(zone));
        json_close(json, '}');
    }
}

static void write_rules(struct alert_query *query, const struct rule_set *set) {
    struct json *json = &query->json;

    json_open(json, "rules", '[');
    for (size_t i = 0; set != NULL && i < set->rules.count; i++) {
        const struct rule *rule = &set->rules.items[i];
        const char *state = rule_count_series(rule) != 0 ? "ok" : "unmatched";
        char text[HOOK_TEXT_SIZE];

        for (unsigned k = RULE_PENDING; k < RULE_PHASE_COUNT; k++) {
            state = rule->counts[k] != 0 ? phases[k] : state;
        }
        json_open(json, NULL, '{');
        json_text(json, "name", rule->setting->name);
        json_text(json, "expression", rule->setting->expression);
        json_text(json, "state", state);
        json_count(json, "series", rule_count_series(rule));
        json_count(json, "pending", rule->counts[RULE_PENDING]);
        json_count(json, "firing", rule->counts[RULE_FIRING]);
        json_text(json, "problem", rule_explain(rule, text));
        if (rule_find_warning(rule, text) != NULL) {
            json_text(json, "warning", text);
        }
        json_count(json, "no_readings", count_lost(rule));
        write_schedule(json, set, &set->rules.items[i]);
        if (rule->second != NULL) {
            json_text(json, "second_condition", rule->second->setting->text);
        }
        write_condition(json, rule->setting);
        write_checks(query, &set->state, rule);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static bool parse_alert_query(struct alert_query *query) {
    const struct web_call *call = query->call;

    query->state = call->web->config.status->state;
    query->from_ms = INT64_MIN;
    query->to_ms = INT64_MAX;
    for (unsigned i = 0; i < call->request->word_count; i++) {
        if (!parse_parameter(query, call->request->words[i])) {
            http_refuse(call->exchange, 400, "query",
                        "invalid query parameter: expected stream=NAME, "
                        "active=yes, or from=MS or to=MS in Unix milliseconds");
            return false;
        }
    }
    return true;
}

void web_alert_history(const struct web_call *call) {
    struct alert_query query = {.call = call};
    char from[24];
    char to[24];
    const char *words[] = {STREAM_QUERY_OPTION,
                           call->web->config.status->state,
                           "history",
                           call->caller->token.scope,
                           query.stream,
                           from,
                           to,
                           NULL};

    if (!parse_alert_query(&query)) {
        return;
    }
    if (query.is_active_only) {
        http_refuse(call->exchange, 400, "query",
                    "the history has no active alerts; use /api/v1/alerts");
        return;
    }
    (void)snprintf(from, sizeof from, "%" PRId64, query.from_ms);
    (void)snprintf(to, sizeof to, "%" PRId64, query.to_ms);
    web_run_child(call->web, call->request,
                  &(struct web_child){words, HTTP_JSON, 0}, call->exchange);
}

void web_alerts(const struct web_call *call) {
    struct alert_store *store = &call->web->config.hook->alerts;
    struct alert_query query = {.call = call,
                                .list = &store->list,
                                .marks = &store->marks,
                                .rules = call->web->config.hook->rules};
    struct json *json = &query.json;
    char *text = NULL;
    size_t size = 0;

    if (!parse_alert_query(&query)) {
        return;
    }
    json->to = open_memstream(&text, &size);
    if (json->to != NULL) {
        json_open_compact(json, NULL, '{');
        for (unsigned i = 0; i < 2; i++) {
            query.wants_incidents = i != 0;
            json_open(json, query.wants_incidents ? "incidents" : "alerts",
                      '[');
            alert_list_visit_active(&store->list, write_alert, &query);
            if (!query.is_active_only) {
                alert_list_visit_past(&store->list, write_alert, &query);
            }
            json_close(json, ']');
        }
        /* A rule may name any stream. */
        write_rules(&query, scope_is_limited(call->caller->token.scope)
                                ? NULL
                                : query.rules);
        write_silences(&query, false);
        write_silences(&query, true);
        if (!query.is_active_only) {
            json_integer(json, "complete_from_ms",
                         alert_store_complete_from_s(store) * 1000);
        }
        json_count(json, "dropped", store->dropped_count);
        json_bool(json, "writes", !store->is_failing);
        json_close(json, '}');
    }
    web_answer(call->exchange, HTTP_JSON, json->to, &text, &size);
}

/* ---- metrics ------------------------------------------------------------ */

static struct metric_label make_label(const char *name, const char *text) {
    return (struct metric_label){name, text, strlen(text)};
}

struct alert_metrics {
    const char *state;
    FILE *out;
    unsigned count;
    const struct alert_marks *marks;
};

static void put_incident_metric(void *context, struct alert *alert) {
    struct alert_metrics *metrics = context;
    char shown[STREAM_NAME_SIZE];

    if (alert->key.kind == ALERT_INCIDENT &&
        alert->incident.state != INCIDENT_LATE &&
        ++metrics->count <= ALERT_METRICS_MAX) {
        const struct metric_label labels[] = {
            make_label("stream", web_show_stream(metrics->state,
                                                 alert->key.stream, shown)),
            make_label("device", alert->key.series),
            make_label("node", STATE_PATH("%.0" PRIu64, alert->key.node)),
            make_label("number",
                       STATE_PATH("%" PRId64, alert->incident.number))};

        metric_put(metrics->out, "qres_incident", labels, 4, 1);
    }
}

void web_write_incident_metrics(const struct web *web, FILE *out) {
    struct alert_store *store = &web->config.hook->alerts;
    struct alert_metrics metrics = {web->config.status->state, out, 0, NULL};

    metric_begin(out, "qres_incident", "gauge",
                 "1 for each of up to 1,000 active automatic alerts.");
    alert_list_visit_active(&store->list, put_incident_metric, &metrics);
    metric_write_one(out, "qres_incidents_active", "gauge",
                     "Active automatic alerts, except those of late rows.",
                     metrics.count);
    metric_write_one(out, "qres_incidents_total", "counter",
                     "Automatic alerts since the recorder started.",
                     (double)store->incident_count);
}

static void put_firing_series(const struct web *web,
                              const struct rule_state *state, FILE *out) {
    for (size_t i = 0, count = 0;
         i < state->series.count && count < ALERT_METRICS_MAX; i++) {
        const struct rule_series *series = &state->series.items[i];

        if (series->phase == RULE_FIRING && !series->is_foreign &&
            (!series->is_backlog || series->is_reported)) {
            struct rule_subject subject = rule_state_subject(state, series);
            char shown[STREAM_NAME_SIZE];
            const struct metric_label labels[] = {
                make_label("rule", subject.rule),
                make_label("stream", web_show_stream(web->config.status->state,
                                                     subject.stream, shown)),
                make_label("series", subject.series)};

            metric_put(out, "qres_rule_firing", labels, 3, 1);
            count++;
        }
    }
}

void web_write_rule_metrics(const struct web *web, FILE *out) {
    static const struct described_metric rule_metrics[] = {
        {"qres_rule_series", "gauge", "Series that the rule checks."},
        {"qres_rule_series_pending", "gauge",
         "Series that have met the condition for less than its duration."},
        {"qres_rule_series_firing", "gauge",
         "Series for which the rule fires."},
        {"qres_rule_series_no_readings", "gauge",
         "Series for which the rule has lost its readings."},
        {"qres_rule_problem", "gauge",
         "1 if the rule has matched no value, or too many series."},
        {"qres_rule_firings_total", "counter",
         "Times that the rule began to fire, except for late rows."}};
    const struct rule_set *set = web->config.hook->rules;

    metric_begin(
        out, "qres_rule_firing", "gauge",
        "1 for each of up to 1,000 firing series, except for late rows.");
    if (set != NULL) {
        put_firing_series(web, &set->state, out);
    }
    for (size_t k = 0; k < sizeof rule_metrics / sizeof rule_metrics[0]; k++) {
        const struct described_metric *metric = &rule_metrics[k];

        metric_begin(out, metric->name, metric->type, metric->help);
        for (size_t i = 0; set != NULL && i < set->rules.count; i++) {
            const struct rule *rule = &set->rules.items[i];
            struct metric_label label = make_label("rule", rule->setting->name);
            char text[HOOK_TEXT_SIZE];
            const uint64_t values[] = {
                rule_count_series(rule),          rule->counts[RULE_PENDING],
                rule->counts[RULE_FIRING],        count_lost(rule),
                rule_explain(rule, text) != NULL, rule->fired_count};

            metric_put(out, metric->name, &label, 1, (double)values[k]);
        }
    }
}

/* An incident has its number only if it is meant itself. */
static void put_alert_metric(const struct alert_metrics *metrics,
                             const char *name, const struct alert *alert,
                             bool has_number, double value) {
    char shown[STREAM_NAME_SIZE];
    char series[SERIES_LABEL_SIZE];
    struct metric_label labels[] = {
        make_label("kind", alert_kind_name(alert->key.kind)),
        {"rule", alert->text, alert_rule_name(alert).size},
        make_label("stream",
                   web_show_stream(metrics->state, alert->key.stream, shown)),
        {"series", series, 0},
        make_label("node",
                   STATE_PATH("%.0" PRIu64,
                              has_node(&alert->key) ? alert->key.node : 0)),
        make_label("number",
                   alert->key.kind == ALERT_INCIDENT
                       ? STATE_PATH("%" PRId64, alert->incident.number)
                       : "")};

    (void)series_name_label(qres_cell_of(alert->key.series), qres_cell_of(""),
                            series);
    labels[3].size = strlen(series);
    metric_put(metrics->out, name, labels, has_number ? 6 : 5, value);
}

static void put_silenced(void *context, struct alert *alert) {
    struct alert_metrics *metrics = context;

    if (alert_marks_cover(metrics->marks, alert) != NULL) {
        put_alert_metric(metrics, "qres_alert_silenced", alert, true, 1);
    }
    metrics->count += metrics->marks->count != 0 &&
                      alert_marks_find(metrics->marks, alert_id(alert)) != NULL;
}

void web_write_mark_metrics(const struct web *web, FILE *out) {
    struct alert_store *store = &web->config.hook->alerts;
    struct alert_metrics metrics = {web->config.status->state, out, 0,
                                    &store->marks};

    metric_begin(out, "qres_alert_silenced", "gauge",
                 "1 for each active alert or reason that a silence covers.");
    alert_list_visit_active(&store->list, put_silenced, &metrics);
    metric_write_one(out, "qres_alerts_acknowledged", "gauge",
                     "Active alerts and reasons that are acknowledged.",
                     metrics.count);
    metric_begin(out, "qres_silence_end_timestamp_seconds", "gauge",
                 "Unix time at which a silence ends.");
    for (size_t i = 0; i < store->marks.count; i++) {
        const struct alert_mark *mark = &store->marks.items[i];

        if (mark->kind == MARK_SILENCED && mark->plan == NULL) {
            put_alert_metric(&metrics, "qres_silence_end_timestamp_seconds",
                             mark->alert, false, (double)mark->time_s);
        }
    }
}
