/*
 * presets.c: settings by the name of what a recorder is for.
 *
 * Module: recorder/config. docs/concepts/security-and-privacy.md says what each
 * of them protects.
 */
#include "recorder_config_private.h"
#include "setting_keys.h"

#include <string.h>

static const char *const names[] = {"minimal", "production", "high-security"};

/* In the order of the names; the first one has what holds without any. */
static const struct row {
    const char *key;
    const char *values[sizeof names / sizeof names[0]];
    bool is_of_members;
} rows[] = {
    {"privacy", {"off", "8", "4"}, true},
    {"masked", {"no", "no", "yes"}, true},
    {"proofs-always", {"no", "no", "yes"}, true},
    {"token-always", {"no", "yes", "yes"}, false},
    {"http-read-only", {"no", "no", "yes"}, false},
};

enum { PRESETS = sizeof names / sizeof names[0] };

static unsigned find(const char *name) {
    unsigned i = 0;

    while (i < PRESETS && strcmp(names[i], name) != 0) {
        i++;
    }
    return i;
}

bool presets_apply(struct settings *settings, char reason[REASON_SIZE]) {
    unsigned preset =
        settings->preset == NULL ? PRESETS : find(settings->preset);
    bool is_right = true;

    for (unsigned i = 0;
         preset != PRESETS && i < sizeof rows / sizeof rows[0] && is_right;
         i++) {
        const struct row *row = &rows[i];

        if (settings_origin(settings, row->key) == NULL &&
            (!row->is_of_members || settings->join_count != 0)) {
            settings->origin = (struct setting_origin){.preset = names[preset]};
            is_right = settings_put(settings, NULL, row->key,
                                    row->values[preset], reason);
        }
    }
    return is_right;
}
