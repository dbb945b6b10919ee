/*
 * series_settings.h: the setting `series`, which describes selected series.
 *
 * Module: recorder/config. Spec: spec/behaviour.md 4.
 */
#ifndef QRES_HOST_SERIES_SETTINGS_H
#define QRES_HOST_SERIES_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"

struct display_names;
struct settings;

enum reporting { REPORTING_UNKNOWN, REPORTING_SAMPLED, REPORTING_ON_CHANGE };
enum value_kind { VALUE_MEASUREMENT, VALUE_COUNTER, VALUE_STATE };

/* Small, because each series has a copy. Zeroed overrides nothing. */
struct series_overrides {
    unsigned hold_s : 24; /* 0: forever */
    unsigned reporting : 2;
    unsigned kind : 2;
    bool has_hold : 1;
    bool has_kind : 1;
    bool is_exempt : 1;
    bool is_unfiltered : 1;
};

/* The strings belong to the settings, and are NULL if not set. */
struct series_options {
    struct series_overrides overrides;
    const char *name;
    const char *device_name; /* from a selector that covers all fields */
    const char *unit;
    const char *group;
};

/*
 * Combines the matching settings; later ones win. An empty field is the device.
 * It may read the state directory, so keep the result. `settings` may be NULL.
 */
struct series_options series_options_find(const struct settings *settings,
                                          const char *state, const char *stream,
                                          struct qres_cell field,
                                          struct qres_cell key);
/* Logs the settings that no such call has found. */
void series_settings_log_unmatched(const struct settings *settings);
/* From now on, selectors take device classes from `names`, or NULL. */
void series_settings_use_names(const struct settings *settings,
                               const struct display_names *names);
/* Whether a change of a device class can change the options. */
bool series_settings_need_classes(const struct settings *settings);

#endif
