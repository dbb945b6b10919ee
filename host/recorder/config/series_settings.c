/*
 * series_settings.c: the setting `series`, which describes selected series.
 *
 * Module: recorder/config. Spec: spec/behaviour.md 4.
 */
#include "series_settings.h"

#include <stdlib.h>
#include <string.h>

#include "hook.h"
#include "recorder_config_private.h"
#include "series_selector.h"
#include "setting_keys.h"

#define HOLD_MAX_MS  (UINT64_C(28) * 86400000)
#define PROPERTY_MAX 7
#define CAPTION_MAX  100 /* bytes of a name, unit or group */

#define EXPECTED_PROPERTY                                                      \
    "expected reporting=, kind=, hold=, alerts=, name=, unit= or group= "      \
    "after the selector; quote text with spaces"

struct series_setting {
    struct series_setting *next;
    struct series_selector selector;
    const struct display_names *names; /* for its device class; or NULL */
    struct series_property {
        const char *name;
        const char *value;
    } properties[PROPERTY_MAX];
    size_t property_count;
    bool has_matched;
    char text[]; /* as typed, followed by its words */
};

/* These functions return NULL, or the remedy for an error. */

static const char *set_reporting(struct series_overrides *to,
                                 const char *value) {
    if (strcmp(value, "sampled") == 0) {
        to->reporting = REPORTING_SAMPLED;
    } else if (strcmp(value, "on-change") == 0 ||
               strcmp(value, "on_change") == 0) {
        to->reporting = REPORTING_ON_CHANGE;
    } else {
        return "expected reporting=sampled or reporting=on-change";
    }
    return NULL;
}

static const char *set_kind(struct series_overrides *to, const char *value) {
    if (strcmp(value, "measurement") == 0) {
        to->kind = VALUE_MEASUREMENT;
    } else if (strcmp(value, "counter") == 0) {
        to->kind = VALUE_COUNTER;
    } else if (strcmp(value, "state") == 0) {
        to->kind = VALUE_STATE;
    } else {
        return "expected kind=measurement, kind=counter or kind=state";
    }
    to->has_kind = true;
    return NULL;
}

static const char *set_hold(struct series_overrides *to, const char *value) {
    uint64_t hold_ms = setting_duration_ms(value);

    if (strcmp(value, "forever") != 0 &&
        (hold_ms < 1000 || hold_ms > HOLD_MAX_MS)) {
        return "expected hold=forever or a duration from 1s to 28d, such as "
               "hold=90m";
    }
    to->hold_s = hold_ms / 1000 & 0xffffff;
    to->has_hold = true;
    return NULL;
}

static const char *set_alerts(struct series_overrides *to, const char *value) {
    to->is_exempt = strcmp(value, "off") == 0 || strcmp(value, "no") == 0;
    to->is_unfiltered = strcmp(value, "all") == 0;
    return to->is_exempt || to->is_unfiltered || strcmp(value, "on") == 0 ||
                   strcmp(value, "yes") == 0
               ? NULL
               : "expected alerts=all, alerts=on or alerts=off";
}

static const char *set_property(struct series_options *options,
                                struct series_property property,
                                bool is_device) {
    static const struct {
        const char *name;
        const char *(*set)(struct series_overrides *to, const char *value);
    } setters[] = {{"reporting", set_reporting},
                   {"kind", set_kind},
                   {"hold", set_hold},
                   {"alerts", set_alerts}};

    for (size_t i = 0; i < sizeof setters / sizeof *setters; i++) {
        if (strcmp(property.name, setters[i].name) == 0) {
            return setters[i].set(&options->overrides, property.value);
        }
    }
    if (strcmp(property.name, "name") == 0) {
        *(is_device ? &options->device_name : &options->name) = property.value;
    } else if (strcmp(property.name, "unit") == 0) {
        options->unit = property.value;
    } else if (strcmp(property.name, "group") == 0) {
        options->group = property.value;
    } else {
        return EXPECTED_PROPERTY;
    }
    return property.value[0] == '\0' || strlen(property.value) > CAPTION_MAX
               ? "expected a name, unit or group of 1 to 100 bytes"
               : NULL;
}

static const char *parse_property(struct series_setting *setting,
                                  struct word_reader *reader) {
    struct series_property property = {
        .name = word_reader_take(reader, "=" WORD_BLANKS)};

    if (!word_reader_skip(reader, "=")) {
        return EXPECTED_PROPERTY;
    }
    if (setting->property_count == PROPERTY_MAX) {
        return "give each property only once";
    }
    property.value = word_reader_take(reader, WORD_BLANKS);
    setting->properties[setting->property_count++] = property;
    return set_property(&(struct series_options){0}, property, false);
}

static const char *parse_series_setting(struct series_setting *setting) {
    struct word_reader reader = {
        .at = setting->text, .out = setting->text + strlen(setting->text) + 1};
    const char *remedy =
        series_selector_parse(&setting->selector, &reader, "=" WORD_BLANKS);

    setting->selector.is_one_stream = true;
    if (strstr(setting->text, "\xc2\xa0") != NULL) {
        return "replace the no-break spaces with ordinary ones";
    }
    if (remedy == NULL && word_reader_skip(&reader, "=")) {
        return "start with a selector, as in \"plugs:power{device=tv} "
               "alerts=off\"";
    }
    while (remedy == NULL &&
           (setting->property_count == 0 ||
            reader.at[strspn(reader.at, WORD_BLANKS)] != '\0')) {
        remedy = parse_property(setting, &reader);
    }
    return reader.is_quoted ? "add the closing quote" : remedy;
}

bool series_settings_put(const struct setting_key *key, void *target,
                         const char *value, char reason[REASON_SIZE]) {
    struct series_setting **link = &((struct settings *)target)->series;
    size_t size = strlen(value) + 1;
    struct series_setting *setting = calloc(1, sizeof *setting + 2 * size + 8);
    const char *remedy = "out of memory";

    (void)key;
    if (setting != NULL) {
        memcpy(setting->text, value, size);
        remedy = parse_series_setting(setting);
    }
    if (remedy != NULL) {
        free(setting);
        return setting_refuse(reason, "invalid series setting", value, remedy);
    }
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = setting;
    return true;
}

const char *series_settings_get(const void *target, size_t index) {
    const struct series_setting *setting =
        ((const struct settings *)target)->series;

    for (; setting != NULL && index != 0; index--) {
        setting = setting->next;
    }
    return setting != NULL ? setting->text : NULL;
}

void series_settings_free(struct settings *settings) {
    while (settings->series != NULL) {
        struct series_setting *setting = settings->series;

        settings->series = setting->next;
        free(setting);
    }
}

struct series_options series_options_find(const struct settings *settings,
                                          const char *state, const char *stream,
                                          struct qres_cell field,
                                          struct qres_cell key) {
    struct series_setting *setting = settings != NULL ? settings->series : NULL;
    struct series_options options = {0};

    for (; setting != NULL; setting = setting->next) {
        const struct series_selector *selector = &setting->selector;
        const struct qres_cell device_class =
            selector->has_class
                ? display_names_class(setting->names, stream, key)
                : qres_cell_of("");

        if (series_selector_matches(selector, state, stream, field, key,
                                    device_class)) {
            bool is_device = series_selector_matches(
                selector, state, stream, qres_cell_of(""), key, device_class);

            setting->has_matched = true;
            for (size_t i = 0; i < setting->property_count; i++) {
                (void)set_property(&options, setting->properties[i], is_device);
            }
        }
    }
    return options;
}

void series_settings_use_names(const struct settings *settings,
                               const struct display_names *names) {
    for (struct series_setting *each = settings->series; each != NULL;
         each = each->next) {
        each->names = names;
    }
}

bool series_settings_need_classes(const struct settings *settings) {
    const struct series_setting *each = settings->series;

    while (each != NULL && !each->selector.has_class) {
        each = each->next;
    }
    return each != NULL;
}

void series_settings_log_unmatched(const struct settings *settings) {
    for (const struct series_setting *each = settings->series; each != NULL;
         each = each->next) {
        if (!each->has_matched) {
            news("the series setting \"%s\" matches no series so far; check "
                 "its stream, field and tags",
                 each->text);
        }
    }
}
