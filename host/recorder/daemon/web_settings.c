/*
 * web_settings.c: lists, previews and changes the dashboard's rules and names.
 *
 * Module: recorder/daemon. Spec: spec/dashboard_settings.md.
 */
#include "directories.h"
#include "change_notes.h"
#include "day_files.h"
#include "recorder_daemon_private.h"
#include "series_settings.h"
#include "state_file.h"
#include "stream_case.h"
#include "target_names.h"
#include "wall_clock.h"

#define LOG_LINE_SIZE (5 * DASHBOARD_TEXT_MAX)

/* ---- the list ----------------------------------------------------------- */

static void write_rule(struct json *json, const char *name,
                       const char *expression, bool is_from_dashboard,
                       const char *problem) {
    json_open(json, NULL, '{');
    json_text(json, "name", name);
    json_text(json, "expression", expression);
    json_text(json, "origin",
              is_from_dashboard ? "dashboard" : "configuration");
    json_text(json, "problem", problem);
    json_close(json, '}');
}

static void write_all_rules(struct json *json,
                            const struct dashboard_settings *dashboard) {
    json_open(json, "rules", '[');
    for (const struct rule_setting *rule = dashboard->settings->rules;
         rule != NULL && !rule->is_from_dashboard; rule = rule->next) {
        write_rule(json, rule->name, rule->expression, false, NULL);
    }
    for (size_t i = 0; i < dashboard->file.records.count; i++) {
        const struct dashboard_record *record =
            &dashboard->file.records.items[i];
        char problem[REASON_SIZE];

        if (record->kind == DASHBOARD_RULE) {
            write_rule(json, record->values[DASHBOARD_RULE_NAME],
                       record->values[DASHBOARD_EXPRESSION], true,
                       dashboard_settings_explain(dashboard, record, problem));
        }
    }
    json_close(json, ']');
}

static void write_named_devices(struct json *json,
                                const struct dashboard_settings *dashboard) {
    json_open(json, "devices", '[');
    for (size_t i = 0; i < dashboard->file.records.count; i++) {
        const struct dashboard_record *record =
            &dashboard->file.records.items[i];
        const char *stored = record->values[DASHBOARD_STREAM];
        char stream[STREAM_NAME_SIZE];

        if (record->kind == DASHBOARD_DEVICE &&
            strlen(stored) <= STREAM_NAME_MAX &&
            stream_name_is_stored(stored)) {
            stream_name_list(dashboard->state, stored, stream);
            json_open(json, NULL, '{');
            json_text(json, "stream", stream);
            json_text(json, "key", record->values[DASHBOARD_KEY]);
            json_text(json, "name", record->values[DASHBOARD_NAME]);
            json_text(json, "group", record->values[DASHBOARD_GROUP]);
            json_close(json, '}');
        }
    }
    json_close(json, ']');
}

/* The plain names that a rule would also apply to other databases. */
static void write_plain_streams(struct json *json, const char *state) {
    struct name_table written = {0};
    struct dir_list streams;

    json_open(json, "plain_streams", '[');
    (void)archive_list_streams(&streams, state);
    for (const char *each; (each = dir_list_next(&streams)) != NULL;) {
        const uint32_t count = written.count;
        char plain[STREAM_NAME_SIZE];
        char shown[STREAM_NAME_SIZE];
        struct stream_owner owner;

        stream_case_usual(each, shown);
        if (strchr(shown, '@') == NULL || !stream_name_is_stored(each) ||
            !database_resolve_stream(
                state, STATE_PATH("%.*s", (int)strcspn(shown, "@"), shown),
                plain) ||
            name_table_add(&written, qres_cell_of(plain)) != count) {
            continue;
        }
        (void)stream_owner_read(state, plain, &owner, &(struct fault){0});
        stream_name_list(state, plain, shown);
        json_open(json, NULL, '{');
        json_text(json, "stream", shown);
        json_text(json, "database", owner.database);
        json_text(json, "policy", owner.policy);
        json_close(json, '}');
    }
    dir_list_close(&streams);
    name_table_free(&written);
    json_close(json, ']');
}

static void write_targets(struct json *json, const struct settings *settings,
                          const struct notify_queue *queue) {
    json_open(json, "targets", '[');
    for (size_t i = 0; i < queue->lane_count; i++) {
        const struct notify_lane *lane = &queue->lanes[i];

        if (lane->kind != NULL) {
            json_open(json, NULL, '{');
            json_text(json, "name",
                      lane->name != NULL ? lane->name : lane->kind);
            json_bool(json, "is_default",
                      target_names_select(NULL, settings->notify_to, lane->kind,
                                          lane->name));
            json_close(json, '}');
        }
    }
    json_close(json, ']');
    json_text(json, "program", settings->exec == NULL ? "none" : "allowed");
    json_bool(json, "mqtt_events", settings->mqtt.events != NULL);
}

void web_write_dashboard_settings(const struct web_call *call,
                                  struct json *json) {
    const struct dashboard_settings *dashboard = call->web->config.dashboard;
    char zone[SCHEDULE_ZONE_SIZE];

    write_all_rules(json, dashboard);
    write_named_devices(json, dashboard);
    write_plain_streams(json, dashboard->state);
    write_targets(json, dashboard->settings, &dashboard->notifier->queue);
    json_text(json, "time_zone", rule_schedule_zone(zone));
    json_bool(json, "is_read_only", dashboard->settings->http_read_only);
    json_text(json, "problem",
              dashboard->fault.result != QRES_OK ? dashboard->fault.reason
                                                 : NULL);
}

/* ---- changes ------------------------------------------------------------ */

void web_write_changes(const struct web_call *call, struct json *json) {
    struct qres_buffer text = {0};
    struct fault fault = {0};
    size_t at = 0;

    (void)state_file_read(
        STATE_PATH(CHANGE_RECORD_PATH, call->web->config.status->state), &text,
        &fault);
    json_open(json, "changes", '[');
    for (char *line; (line = state_file_line(&text, &at)) != NULL;) {
        struct change_note note;

        if (at <= text.size && change_note_parse(line, &note)) {
            json_open(json, NULL, '{');
            json_integer(json, "time_ms", note.time_s * 1000);
            json_text(json, "by", note.by[0] != '\0' ? note.by : NULL);
            json_text(json, "text", note.text);
            json_close(json, '}');
        }
    }
    json_close(json, ']');
    json_text(json, "problem", fault.result != QRES_OK ? fault.reason : NULL);
    qres_buffer_free(&text);
}

static const char *describe_record(const struct dashboard_record *record,
                                   char out[LOG_LINE_SIZE / 3]) {
    const char *const *values = record != NULL ? record->values : NULL;

    if (record == NULL) {
        return "none";
    }
    if (record->kind == DASHBOARD_RULE) {
        (void)snprintf(out, LOG_LINE_SIZE / 3, "\"%s: %s\"",
                       values[DASHBOARD_RULE_NAME],
                       values[DASHBOARD_EXPRESSION]);
    } else {
        (void)snprintf(out, LOG_LINE_SIZE / 3,
                       "%.256s{%s} name=\"%s\" group=\"%s\"",
                       values[DASHBOARD_STREAM], values[DASHBOARD_KEY],
                       values[DASHBOARD_NAME], values[DASHBOARD_GROUP]);
    }
    return out;
}

/* Responds, and logs enough to undo the change. */
static void save_change(const struct web_call *call,
                        const struct dashboard_record *previous,
                        const struct dashboard_record *next) {
    const struct dashboard_record *either = next != NULL ? next : previous;
    const bool is_rule = either != NULL && either->kind == DASHBOARD_RULE;
    const struct source_set *set = call->web->config.status->set;
    struct fault fault = {0};
    char texts[2][LOG_LINE_SIZE / 3];
    char line[LOG_LINE_SIZE];

    if (either == NULL) {
        http_answer(call->exchange, 204, NULL, NULL, 0);
        return;
    }
    (void)snprintf(
        line, sizeof line,
        "%s at %.64s (HTTP) changed a %s of the dashboard from %s to %s",
        call->caller->token.name, http_peer(call->exchange).host,
        is_rule ? "rule" : "name", describe_record(previous, texts[0]),
        describe_record(next, texts[1]));
    switch (dashboard_settings_change(call->web->config.dashboard, previous,
                                      next, &fault)) {
    case QRES_OK:
        web_log_line(call->web, line);
        (void)change_record_add(call->web->config.status->state,
                                &(struct change_note){wall_clock_s(),
                                                      call->caller->token.name,
                                                      line});
        /* A new rule starts from the stored values. */
        for (size_t i = 0; is_rule && i < set->count; i++) {
            stream_flush(&set->sources[i].stream);
        }
        http_answer(call->exchange, 204, NULL, NULL, 0);
        break;
    case QRES_E_LIMIT:
        http_refuse(call->exchange, 409, "limit", fault.reason);
        break;
    case QRES_E_STATE:
        http_refuse(call->exchange, 409, "conflict", fault.reason);
        break;
    case QRES_E_DATA:
        http_refuse(call->exchange, 500, "damaged", fault.reason);
        break;
    default:
        http_refuse(call->exchange, 503, "unwritten", fault.reason);
    }
}

static bool accept_record(const struct web_call *call,
                          const struct dashboard_record *record) {
    struct fault fault = {0};

    if (dashboard_record_validate(record, &fault) != QRES_OK) {
        http_refuse(call->exchange, 400, "invalid", fault.reason);
    }
    return fault.result == QRES_OK;
}

/* ---- rules -------------------------------------------------------------- */

/* Returns the parsed rule of the request, or NULL after a refusal. */
static struct rule_setting *read_rule(const struct web_call *call,
                                      struct dashboard_record *record) {
    struct rule_setting *rule;
    char problem[REASON_SIZE];
    char refusal[HOOK_TEXT_SIZE];

    *record = (struct dashboard_record){
        DASHBOARD_RULE,
        {web_influx_parameter(call->request, "name"),
         web_influx_parameter(call->request, "expression")}};
    if (!accept_record(call, record)) {
        return NULL;
    }
    rule = dashboard_settings_parse_rule(call->web->config.dashboard, record,
                                         problem);
    if (problem[0] != '\0' ||
        rule_find_refusal(rule, call->web->config.status->state, refusal) !=
            NULL) {
        http_refuse(call->exchange, 400, "invalid",
                    problem[0] != '\0' ? problem : refusal);
        rule_setting_free_list(rule);
        return NULL;
    }
    return rule;
}

static const struct dashboard_record *find_rule(const struct web_call *call,
                                                const char *name) {
    return dashboard_file_find(
        &call->web->config.dashboard->file,
        &(struct dashboard_record){DASHBOARD_RULE, {name}});
}

static void refuse_unknown_rule(const struct web_call *call) {
    http_refuse(call->exchange, 404, "rule",
                "the dashboard has no such rule; it may have been removed, and "
                "those of the configuration can be changed only there");
}

static void put_rule(const struct web_call *call) {
    const char *replaced = web_influx_parameter(call->request, "replaces");
    const struct dashboard_record *previous = find_rule(call, replaced);
    struct dashboard_record record;
    struct rule_setting *rule = read_rule(call, &record);

    if (rule == NULL) {
        return;
    }
    if (replaced[0] != '\0' && previous == NULL) {
        refuse_unknown_rule(call);
    } else if (strcmp(replaced, rule->name) != 0 &&
               find_rule(call, rule->name) != NULL) {
        http_refuse(call->exchange, 409, "conflict",
                    "another rule has this name; choose another one");
    } else {
        save_change(call, previous, &record);
    }
    rule_setting_free_list(rule);
}

static void remove_named_rule(const struct web_call *call) {
    const struct dashboard_record *previous =
        find_rule(call, web_influx_parameter(call->request, "name"));

    if (previous == NULL) {
        refuse_unknown_rule(call);
    } else {
        save_change(call, previous, NULL);
    }
}

void web_preview_rule(const struct web_call *call) {
    const unsigned limit_s = call->web->config.settings->max_query_seconds;
    struct dashboard_record record;
    struct rule_setting *rule = read_rule(call, &record);
    char seconds[16];

    if (rule != NULL) {
        const char *const words[] = {RULE_PREVIEW_OPTION,
                                     call->web->config.status->state,
                                     rule->text, seconds, NULL};

        (void)snprintf(seconds, sizeof seconds, "%u", limit_s);
        web_run_child(call->web, call->request,
                      &(struct web_child){words, HTTP_JSON, limit_s},
                      call->exchange);
    }
    rule_setting_free_list(rule);
}

void web_put_rule(const struct web_call *call) {
    web_with_form(call, put_rule);
}

void web_remove_rule(const struct web_call *call) {
    web_with_form(call, remove_named_rule);
}

/* ---- names -------------------------------------------------------------- */

/* Whether a `series` setting would hide the new value. */
static bool is_overridden(const char *configured, const char *value) {
    return configured != NULL && value[0] != '\0' &&
           strcmp(configured, value) != 0;
}

static void name_device(const struct web_call *call) {
    const struct dashboard_settings *dashboard = call->web->config.dashboard;
    const char *key = web_influx_parameter(call->request, "key");
    const char *name = web_influx_parameter(call->request, "name");
    const char *group = web_influx_parameter(call->request, "group");
    char stream[STREAM_NAME_SIZE];
    const struct dashboard_record record = {DASHBOARD_DEVICE,
                                            {stream, key, name, group}};
    struct series_options options;

    if (!database_resolve_stream(dashboard->state,
                                 web_influx_parameter(call->request, "stream"),
                                 stream)) {
        http_refuse(call->exchange, 404, "stream", NO_STREAM_TEXT);
        return;
    }
    if (!accept_record(call, &record)) {
        return;
    }
    options = series_options_find(dashboard->settings, dashboard->state, stream,
                                  qres_cell_of(""), qres_cell_of(key));
    if (is_overridden(options.device_name, name) ||
        is_overridden(options.group, group)) {
        http_refuse(call->exchange, 409, "conflict",
                    is_overridden(options.group, group)
                        ? "the configuration sets the group of this device; "
                          "change its `series` setting instead"
                        : "the configuration sets the name of this device; "
                          "change its `series` setting instead");
        return;
    }
    save_change(call, dashboard_file_find(&dashboard->file, &record),
                name[0] != '\0' || group[0] != '\0' ? &record : NULL);
}

void web_name_device(const struct web_call *call) {
    web_with_form(call, name_device);
}
