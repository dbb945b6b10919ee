/*
 * dashboard_settings.c: applies the rules and names of the dashboard.
 *
 * Module: recorder/daemon. Spec: spec/dashboard_settings.md. A change waits for
 * the disk in the event loop, as the state of a removed rule has to anyway.
 */
#include "dashboard_settings.h"

#include "notifier.h"
#include "rule_set.h"
#include "source_type.h"
#include "target_names.h"
#include "unprotected.h"

#define CAUSE "dashboard"
#define OTHER_RECORDER                                                         \
    "another recorder runs the rules of this state directory; combine them, "  \
    "or use separate directories. If it has ended, save a rule again"

/* ---- rules -------------------------------------------------------------- */

struct rule_setting *
dashboard_settings_parse_rule(const struct dashboard_settings *dashboard,
                              const struct dashboard_record *record,
                              char problem[REASON_SIZE]) {
    const struct settings *settings = dashboard->settings;
    const char *remedy;
    struct rule_setting *rule =
        rule_setting_compose(record->values[DASHBOARD_RULE_NAME],
                             record->values[DASHBOARD_EXPRESSION], &remedy);

    if (rule != NULL) {
        rule->is_from_dashboard = true;
        remedy = strcmp(rule->name, record->values[DASHBOARD_RULE_NAME]) != 0
                     ? "remove the spaces around the name"
                     : rule_setting_admit(settings, rule);
    }
    (void)snprintf(problem, REASON_SIZE, "%s", remedy != NULL ? remedy : "");
    if (rule == NULL || remedy != NULL) {
        rule_setting_free_list(rule);
        return NULL;
    }
    if (!target_names_check_rule(settings, rule, problem)) {
        rule->targets = "all";
    }
    if (rule->second != NULL) {
        rule->second->targets = rule->targets;
    }
    return rule;
}

/* Of the dashboard's rule with that name, or else the end of the list. */
static struct rule_setting **find_link(struct settings *settings,
                                       const char *name) {
    struct rule_setting **link = &settings->rules;

    while (*link != NULL &&
           !((*link)->is_from_dashboard && strcmp((*link)->name, name) == 0)) {
        link = &(*link)->next;
    }
    return link;
}

const char *
dashboard_settings_explain(const struct dashboard_settings *dashboard,
                           const struct dashboard_record *record,
                           char out[REASON_SIZE]) {
    char problem[REASON_SIZE];
    struct rule_setting *rule =
        dashboard_settings_parse_rule(dashboard, record, problem);
    bool is_running = *find_link(dashboard->settings,
                                 record->values[DASHBOARD_RULE_NAME]) != NULL;
    const char *other =
        dashboard->runs_rules ? "out of memory; restart qresd" : OTHER_RECORDER;

    (void)snprintf(out, REASON_SIZE, "%s: %.*s",
                   is_running ? "it notifies all targets" : "it does not run",
                   REASON_SIZE - 32,
                   is_running || rule == NULL ? problem : other);
    rule_setting_free_list(rule);
    return !is_running || problem[0] != '\0' ? out : NULL;
}

/* The rules of the file that can run, as a list. */
static struct rule_setting *
parse_listed_rules(const struct dashboard_settings *dashboard) {
    struct rule_setting *listed = NULL;
    struct rule_setting **link = &listed;

    for (size_t i = 0; i < dashboard->file.records.count; i++) {
        const struct dashboard_record *record =
            &dashboard->file.records.items[i];
        char problem[REASON_SIZE];

        if (record->kind == DASHBOARD_RULE) {
            *link = dashboard_settings_parse_rule(dashboard, record, problem);
            link = *link != NULL ? &(*link)->next : link;
        }
    }
    return listed;
}

/* Takes `listed`, and frees the dashboard's former rules. */
static void link_listed_rules(struct settings *settings,
                              struct rule_setting *listed) {
    struct rule_setting **link = &settings->rules;

    while (*link != NULL && !(*link)->is_from_dashboard) {
        link = &(*link)->next;
    }
    rule_setting_free_list(*link);
    *link = listed;
}

/* The last events of a removed rule are still routed by it. */
static bool run_listed_rules(struct dashboard_settings *dashboard,
                             const struct rule_renaming *renaming) {
    struct rule_setting *listed =
        dashboard->runs_rules ? parse_listed_rules(dashboard) : NULL;

    if (!rule_set_change(dashboard->rules, dashboard->settings, dashboard->hook,
                         listed, renaming)) {
        rule_setting_free_list(listed);
        return false;
    }
    link_listed_rules(dashboard->settings, listed);
    return true;
}

/* ---- life cycle --------------------------------------------------------- */

/*
 * An import that can tell nobody would swallow the notifications of the rules,
 * and a node without inputs has nothing to check.
 */
static bool is_bystander(const struct settings *settings) {
    const bool can_tell = settings->http != NULL || settings->exec != NULL ||
                          settings->remotes != NULL ||
                          settings->mqtt.events != NULL;

    for (size_t i = 0; i < settings->count; i++) {
        if (can_tell || strcmp(settings->streams[i].type->key, "stdin") != 0) {
            return false;
        }
    }
    return !settings_accept_measurements(settings);
}

/* Whether a saved rule can select rows that only this recorder sees. */
static bool feeds_listed_rules(const struct dashboard_settings *dashboard) {
    const struct settings *settings = dashboard->settings;
    struct rule_setting *listed = parse_listed_rules(dashboard);
    bool is_fed = listed != NULL && settings_accept_measurements(settings);

    for (const struct rule_setting *rule = listed; rule != NULL;
         rule = rule->next) {
        for (size_t i = 0; !is_fed && i < settings->count; i++) {
            is_fed = rule_setting_names_stream(rule, dashboard->state,
                                               settings->streams[i].name);
        }
    }
    rule_setting_free_list(listed);
    return is_fed;
}

/* If it must run them and another recorder has their lock, its start fails. */
static bool must_run_rules(const struct dashboard_settings *dashboard) {
    const struct settings *settings = dashboard->settings;

    return dashboard->file.counts[DASHBOARD_RULE] == 0 ||
           settings->rules != NULL ||
           (!is_bystander(settings) &&
            (rule_set_can_lock(dashboard->rules, dashboard->state) ||
             feeds_listed_rules(dashboard)));
}

/* If the file cannot be read, what was read earlier stays in effect. */
static void load_dashboard_file(struct dashboard_settings *dashboard) {
    struct dashboard_file file = {0};
    size_t count;

    dashboard->fault = (struct fault){0};
    dashboard->rules->lacks_rules =
        dashboard_file_read(&file, dashboard->state, &dashboard->fault) !=
        QRES_OK;
    dashboard_file_free(dashboard->rules->lacks_rules ? &file
                                                      : &dashboard->file);
    if (!dashboard->rules->lacks_rules) {
        dashboard->file = file;
    }
    dashboard->runs_rules = must_run_rules(dashboard);
    count = dashboard->file.counts[DASHBOARD_RULE];
    if (count != 0 && dashboard->runs_rules) {
        news("rules from the dashboard: %zu", count);
    } else if (count != 0) {
        news("the dashboard's rules are left to another recorder");
    }
}

void dashboard_settings_open(struct dashboard_settings *dashboard) {
    dashboard->hook->names.dashboard = &dashboard->file;
    load_dashboard_file(dashboard);
    if (dashboard->runs_rules) {
        link_listed_rules(dashboard->settings, parse_listed_rules(dashboard));
    }
}

bool dashboard_settings_reload(struct dashboard_settings *dashboard) {
    load_dashboard_file(dashboard);
    return run_listed_rules(dashboard, NULL);
}

void dashboard_settings_report(struct dashboard_settings *dashboard) {
    const struct dashboard_file *file = &dashboard->file;
    char problem[REASON_SIZE];

    /* An import would leave an alert that no later run ends. */
    if (dashboard->fault.result != QRES_OK &&
        dashboard->settings->http == NULL &&
        dashboard->notifier->target_count == 0) {
        news("warning: %s", dashboard->fault.reason);
        return;
    }
    if (dashboard->fault.result != QRES_OK) {
        unprotected_raise(
            dashboard->hook, CAUSE,
            file->counts[DASHBOARD_RULE] != 0
                ? "The dashboard's rules will not run after a restart"
                : "The dashboard's rules are not running",
            "%s", dashboard->fault.reason);
        return;
    }
    for (size_t i = 0; dashboard->runs_rules && i < file->records.count; i++) {
        const struct dashboard_record *record = &file->records.items[i];

        if (record->kind == DASHBOARD_RULE &&
            dashboard_settings_explain(dashboard, record, problem) != NULL) {
            unprotected_raise(dashboard->hook, CAUSE,
                              "A rule of the dashboard has a problem",
                              "check the dashboard's rule %s, because %s",
                              record->values[DASHBOARD_RULE_NAME], problem);
            return;
        }
    }
    unprotected_end(dashboard->hook, CAUSE,
                    "The dashboard's settings are in effect",
                    "the problem with the dashboard's settings is over; its "
                    "rules now number %zu",
                    file->counts[DASHBOARD_RULE]);
}

int dashboard_settings_change(struct dashboard_settings *dashboard,
                              const struct dashboard_record *removed,
                              const struct dashboard_record *added,
                              struct fault *fault) {
    const bool is_rule =
        (added != NULL ? added : removed)->kind == DASHBOARD_RULE;
    const struct dashboard_edit edit = {removed, added};
    struct dashboard_file changed = {0};
    struct dashboard_file former; /* `removed` may point into it */
    struct rule_renaming renaming = {"", ""};

    if (!is_rule && added != NULL &&
        dashboard_file_append(&dashboard->file, dashboard->state, added,
                              fault) != QRES_E_FOUND) {
        return fault->result;
    }
    if (is_rule && !rule_set_can_lock(dashboard->rules, dashboard->state)) {
        return fault_set(fault, QRES_E_STATE, OTHER_RECORDER);
    }
    if (dashboard_file_change(&changed, dashboard->state, &edit, fault) !=
        QRES_OK) {
        dashboard_file_free(&changed);
        return fault->result;
    }
    if (is_rule && removed != NULL && added != NULL) {
        renaming = (struct rule_renaming){removed->values[DASHBOARD_RULE_NAME],
                                          added->values[DASHBOARD_RULE_NAME]};
    }
    former = dashboard->file;
    dashboard->file = changed;
    dashboard->rules->lacks_rules = false;
    /* A replaced file may have other rules, even if only a name has changed. */
    dashboard->runs_rules =
        (dashboard->runs_rules || is_rule) &&
        rule_set_can_lock(dashboard->rules, dashboard->state);
    if (dashboard->runs_rules && run_listed_rules(dashboard, &renaming)) {
        notifier_reroute(dashboard->notifier);
    }
    dashboard_file_free(&former);
    dashboard->fault = (struct fault){0};
    dashboard_settings_report(dashboard);
    return QRES_OK;
}
