/*
 * predictor_settings.c: the setting `predictor`, STREAM:COLUMN=FILE.
 *
 * Module: recorder/config.
 */
#include "recorder_config_private.h"

#include <stdlib.h>
#include <string.h>

/* The = before FILE, or NULL. Those between braces belong to tags. */
static const char *find_separator(const char *value) {
    const char *mark = value + strcspn(value, "{=");

    if (*mark == '{') {
        mark = strstr(mark, "}=");
        return mark != NULL ? mark + 1 : NULL;
    }
    return *mark == '=' ? mark : NULL;
}

bool predictor_settings_put(const struct setting_key *key, void *target,
                            const char *value, char reason[REASON_SIZE]) {
    struct settings *settings = target;
    const char *separator = find_separator(value);
    const char *colon = strchr(value, ':');
    struct predictor_setting *own;
    size_t size;

    if (separator == NULL || separator[1] == '\0' || colon == NULL ||
        colon == value || colon + 1 >= separator) {
        return setting_refuse(reason, "invalid predictor value", value,
                              "expected STREAM:COLUMN=FILE or "
                              "STREAM:FIELD{TAG=VALUE}=FILE");
    }
    size = (size_t)(separator - value);
    for (size_t i = 0; i < settings->predictor_count; i++) {
        if (strncmp(settings->predictors[i].text, value, size + 1) == 0) {
            return setting_refuse(reason, "duplicate predictor", value,
                                  "give each column only one");
        }
    }
    if (settings->predictor_count == PREDICTORS_MAX) {
        return setting_refuse(reason, "cannot add predictor", value,
                              "a recorder accepts at most 64");
    }
    own = &settings->predictors[settings->predictor_count];
    if (!setting_put_text(&own->text, key->name, value, reason)) {
        return false;
    }
    settings->predictor_count++;
    own->path = own->text + size + 1;
    own->target = strndup(value, size);
    return own->target != NULL || setting_refuse(reason, "cannot add predictor",
                                                 value, "out of memory");
}

bool predictor_settings_check(const struct settings *settings,
                              char reason[REASON_SIZE]) {
    for (size_t i = 0; i < settings->predictor_count; i++) {
        const struct predictor_setting *own = &settings->predictors[i];
        char name[STREAM_NAME_SIZE];

        if (!settings_target_stream(settings, own->target, name)) {
            return setting_refuse(reason, "invalid predictor value", own->text,
                                  "no such stream is configured");
        }
    }
    return true;
}

void predictor_settings_free(struct settings *settings) {
    for (size_t i = 0; i < settings->predictor_count; i++) {
        free(settings->predictors[i].text);
        free(settings->predictors[i].target);
    }
}
