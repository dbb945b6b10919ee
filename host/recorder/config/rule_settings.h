/*
 * rule_settings.h: the setting `rule`, a condition on the values of series.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.
 */
#ifndef QRESD_RULE_SETTINGS_H
#define QRESD_RULE_SETTINGS_H

#include "series_row.h"
#include "setting_keys.h"

#define RULE_NAME_MAX 64 /* bytes */
#define RULE_TAG_MAX  16

/* How a value relates to a threshold. An operator is a set of these. */
enum { RULE_BELOW = 1, RULE_EQUAL = 2, RULE_ABOVE = 4 };

struct rule_operator {
    const char *symbol;
    const char *phrase;
    unsigned orders;
    bool is_for_states; /* = and != */
};

/* One allocation holds it and its strings. */
struct rule_setting {
    struct rule_setting *next;
    const char *name;
    const char *expression; /* the text after the name */
    const char *target;     /* STREAM:FIELD */
    struct series_tag tags[RULE_TAG_MAX];
    size_t tag_count;
    const struct rule_operator *comparison;
    const char *limit_text;
    struct series_value limit; /* a number or a string */
    struct series_value clear; /* replaces the limit while it fires */
    const char *duration_text; /* or NULL */
    int64_t duration_ms;
    uint64_t fingerprint; /* independent of spacing and quotes */
    char text[];
};

bool rule_settings_put(const struct setting_key *key, void *target,
                       const char *value, char reason[REASON_SIZE]);
const char *rule_settings_get(const void *target, size_t index);
void rule_settings_free(struct settings *settings);

#endif
