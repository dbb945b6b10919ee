/*
 * target_names.h: the names by which `to` and `notify-to` select targets.
 *
 * Module: recorder/config. Spec: spec/notifications.md 1.1. A list has commas
 * between its names.
 */
#ifndef QRES_HOST_TARGET_NAMES_H
#define QRES_HOST_TARGET_NAMES_H

#include "setting_keys.h"

struct rule_setting;

#define TARGET_NAME_MAX 23

/* In a list, it stands for the value of `notify-to`. Users cannot write it. */
#define TARGET_NAMES_USUAL "*"

/*
 * Whether `list` selects a target of this kind, and with this name or NULL.
 * `usual` is the value of `notify-to`, which replaces a `list` of NULL, and
 * selects all targets if it is NULL.
 */
bool target_names_select(const char *list, const char *usual, const char *kind,
                         const char *name);

/* Adds the names of a rule's list, or of NULL, to `out`, or else `all`. */
void target_names_join(char *out, size_t out_size, const char *list);

/* For `ntfy-name` and `webhook-name`. */
bool target_names_check_name(const char *value, char reason[REASON_SIZE]);
/* Whether each name after its `to` selects a target. */
bool target_names_check_rule(const struct settings *settings,
                             const struct rule_setting *rule,
                             char reason[REASON_SIZE]);
/* Whether names are unique, and each name in a list selects a target. */
bool target_names_check(const struct settings *settings,
                        char reason[REASON_SIZE]);

#endif
