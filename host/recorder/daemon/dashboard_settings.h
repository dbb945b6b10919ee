/*
 * dashboard_settings.h: applies the rules and names of the dashboard.
 *
 * Module: recorder/daemon. Spec: spec/dashboard_settings.md.
 */
#ifndef QRES_HOST_DASHBOARD_SETTINGS_H
#define QRES_HOST_DASHBOARD_SETTINGS_H

#include "dashboard_file.h"
#include "fault.h"
#include "settings.h"

struct hook;
struct notifier;
struct rule_set;

/* The caller sets the members up to `state`, and frees `file`. */
struct dashboard_settings {
    struct settings *settings; /* its list of rules gains those of `file` */
    struct hook *hook;
    struct rule_set *rules;
    struct notifier *notifier;
    const char *state;
    struct dashboard_file file;
    struct fault fault; /* if the file could not be read */
    bool runs_rules;    /* false if it leaves saved rules to another recorder */
};

/* Precedes rule_set_open(). It does not fail. */
void dashboard_settings_open(struct dashboard_settings *dashboard);
/*
 * Reads the file again, and runs its rules after the newly configured ones.
 * Returns as rule_set_change().
 */
bool dashboard_settings_reload(struct dashboard_settings *dashboard);
/* Raises or ends the alert about settings that are not in effect. */
void dashboard_settings_report(struct dashboard_settings *dashboard);

/*
 * Parses the valid record of a rule. Returns NULL if the rule cannot run.
 * `problem` is empty unless it cannot run, or a target is unknown.
 */
struct rule_setting *
dashboard_settings_parse_rule(const struct dashboard_settings *dashboard,
                              const struct dashboard_record *record,
                              char problem[REASON_SIZE]);
/* Why a stored rule does not run as it was written: `out`, or NULL. */
const char *
dashboard_settings_explain(const struct dashboard_settings *dashboard,
                           const struct dashboard_record *record,
                           char out[REASON_SIZE]);

/*
 * Stores a change durably, and applies it. Either record may be NULL. Returns
 * the errors of dashboard_file_change(), or QRES_E_STATE if another recorder
 * runs the rules. On success, pointers into the previous `file` are invalid.
 */
int dashboard_settings_change(struct dashboard_settings *dashboard,
                              const struct dashboard_record *removed,
                              const struct dashboard_record *added,
                              struct fault *fault);

#endif
