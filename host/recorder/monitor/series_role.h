/*
 * series_role.h: which findings of the detectors are faults of a series.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9.
 */
#ifndef QRES_HOST_SERIES_ROLE_H
#define QRES_HOST_SERIES_ROLE_H

#include <stdbool.h>
#include <stdint.h>

#include "behaviour.h"

struct alert_store;
struct behaviour_set;
struct display_names;
struct hook;

enum alerting_role {
    ROLE_LEVEL,   /* such as a temperature; every detector applies */
    ROLE_IDLE,    /* a switch, setpoint or lamp, which people change at will */
    ROLE_COUNTER, /* a meter */
    ROLE_IGNORED  /* exempt, or the strength of a radio link */
};

enum alarm_type { ALARM_NONE, ALARM_LEAK, ALARM_SMOKE, ALARM_GAS };

/* What a state of 0 and 1 is an alarm for, by its device class or its name. */
enum alarm_type series_find_alarm(const struct display_names *names,
                                  const char *stream, const char *label,
                                  bool is_boolean);
/*
 * Whether the name of its quantity ends with one of the terms, which are in
 * lower case and end with NULL. `label` is as in the key of an alert.
 */
bool series_is_named(const char *stream, const char *label,
                     const char *const *terms);
bool series_is_radio(const char *stream, const char *label);
enum alerting_role series_role_of(const struct behaviour *behaviour,
                                  bool is_radio);
/* Whether a series that is expected to move may repeat a value for so long. */
bool series_may_rest(const struct behaviour *behaviour, double value,
                     int64_t length_s);

/* Ends the restored alerts of series and devices that have alerts=off. */
void series_end_exempt_alerts(struct alert_store *store,
                              const struct settings *settings);
/* The same for the series that entities have left. */
void series_end_moved_alerts(struct alert_store *store,
                             const struct behaviour_set *behaviours);
/* Once a second: applies the `series` settings to devices with a new class. */
void series_apply_classes(struct hook *hook);

#endif
