/*
 * target_names.c: the names by which `to` and `notify-to` select targets.
 *
 * Module: recorder/config. Spec: spec/notifications.md 1.1.
 */
#include "target_names.h"

#include <string.h>
#include <strings.h>

#include "remote_settings.h"

#define NAME_SEPARATORS ", \t"

/* Returns the next name of a list and moves past it, or returns NULL. */
static const char *take_name(const char **list, size_t *size) {
    const char *name = *list + strspn(*list, NAME_SEPARATORS);

    *size = strcspn(name, NAME_SEPARATORS);
    *list = name + *size;
    return *size != 0 ? name : NULL;
}

static bool is_name(const char *word, size_t size, const char *name) {
    return name != NULL && strlen(name) == size &&
           strncasecmp(word, name, size) == 0;
}

static bool lists_name(const char *list, const char *name) {
    const char *word;
    size_t size;

    while ((word = take_name(&list, &size)) != NULL) {
        if (is_name(word, size, name)) {
            return true;
        }
    }
    return false;
}

static bool lists_target(const char *list, const char *kind, const char *name) {
    return lists_name(list, "all") || lists_name(list, kind) ||
           lists_name(list, name);
}

bool target_names_select(const char *list, const char *usual, const char *kind,
                         const char *name) {
    if (list != NULL && lists_target(list, kind, name)) {
        return true;
    }
    return (list == NULL || lists_name(list, TARGET_NAMES_USUAL)) &&
           (usual == NULL || lists_target(usual, kind, name));
}

void target_names_join(char *out, size_t out_size, const char *list) {
    const char *word;
    size_t size;

    list = list != NULL ? list : TARGET_NAMES_USUAL;
    while ((word = take_name(&list, &size)) != NULL) {
        char name[EMAIL_ADDRESS_MAX + 1];
        size_t used = strlen(out);

        (void)snprintf(name, sizeof name, "%.*s", (int)size, word);
        if (!lists_name(out, name) &&
            (size_t)snprintf(out + used, out_size - used, "%s,", name) >=
                out_size - used) {
            (void)snprintf(out, out_size, "all,");
        }
    }
}

/* ---- checks ------------------------------------------------------------- */

/* Unnamed targets are called "ntfy", "ntfy-2" and so on. */
static bool is_reserved_name(const char *name) {
    size_t size = strcspn(name, "-");
    const char *number = name + size + (name[size] != '\0');
    bool is_reserved = is_name(name, size, "all") ||
                       is_name(name, size, "exec") ||
                       is_name(name, size, "mqtt");

    for (size_t kind = 0; kind < REMOTE_KIND_COUNT; kind++) {
        is_reserved |= is_name(name, size, remote_types[kind].name);
    }
    return is_reserved && number[strspn(number, "0123456789")] == '\0';
}

bool target_names_check_name(const char *value, char reason[REASON_SIZE]) {
    size_t size = strlen(value);

    if (size == 0 || size > TARGET_NAME_MAX ||
        strspn(value, REMOTE_WORD_BYTES) != size) {
        return setting_refuse(reason, "invalid target name", value,
                              "expected up to 23 letters, digits, '-' and '_'");
    }
    return !is_reserved_name(value) ||
           setting_refuse(reason, "reserved target name", value,
                          "choose another one, such as owner");
}

/* Each word of `items` selects a target. */
struct known_names {
    const char *items[REMOTE_TARGET_MAX + REMOTE_KIND_COUNT];
    size_t count;
};

static bool is_known(const struct known_names *known, const char *word,
                     size_t size) {
    for (size_t i = 0; i < known->count; i++) {
        if (is_name(word, size, known->items[i])) {
            return true;
        }
    }
    return false;
}

/* Returns false if the name is known already. */
static bool add_known(struct known_names *known, const char *name) {
    if (is_known(known, name, strlen(name))) {
        return false;
    }
    QRES_ASSERT(known->count < sizeof known->items / sizeof *known->items);
    known->items[known->count++] = name;
    return true;
}

static void append_known(const struct known_names *known,
                         char reason[REASON_SIZE]) {
    for (size_t i = 0; i < known->count; i++) {
        size_t size = strlen(reason);

        (void)snprintf(reason + size, REASON_SIZE - size, "%s%s",
                       i == 0 ? "" : ", ", known->items[i]);
    }
}

/* The list belongs to the rule with this name, or else to `notify-to`. */
static bool check_name_list(const struct known_names *known, const char *list,
                            const char *rule, char reason[REASON_SIZE]) {
    size_t size;
    const char *word = take_name(&list, &size);
    bool is_empty = word == NULL;

    while (word != NULL &&
           (is_name(word, size, "all") || is_known(known, word, size))) {
        word = take_name(&list, &size);
    }
    if (word == NULL && !is_empty) {
        return true;
    }
    (void)snprintf(
        reason, REASON_SIZE, "%s%s: unknown target \"%.*s\"; %s",
        rule != NULL ? "rule " : "notify-to", rule != NULL ? rule : "",
        size < 80 ? (int)size : 80, is_empty ? "" : word,
        known->count != 0 ? "the known names are all, "
                          : "add ntfy, webhook or email, because exec and "
                            "mqtt-events always receive everything");
    append_known(known, reason);
    return false;
}

/* Returns a name that several targets have, or NULL. */
static const char *list_known_names(const struct settings *settings,
                                    struct known_names *known) {
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        const char *name = at->options[REMOTE_NAME];

        if (name != NULL && !add_known(known, name)) {
            return name;
        }
    }
    for (size_t i = 0; i < settings->recipients.count; i++) {
        (void)add_known(known, settings->recipients.items[i]);
    }
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        if (at->kind != REMOTE_HEARTBEAT) {
            (void)add_known(known, remote_types[at->kind].name);
        }
    }
    return NULL;
}

bool target_names_check_rule(const struct settings *settings,
                             const struct rule_setting *rule,
                             char reason[REASON_SIZE]) {
    struct known_names known = {0};

    (void)list_known_names(settings, &known);
    return rule->targets == NULL ||
           check_name_list(&known, rule->targets, rule->name, reason);
}

bool target_names_check(const struct settings *settings,
                        char reason[REASON_SIZE]) {
    struct known_names known = {0};
    const char *repeated = list_known_names(settings, &known);

    if (repeated != NULL) {
        return setting_refuse(reason, "duplicate target name", repeated,
                              "give each target its own name");
    }
    for (const struct rule_setting *rule = settings->rules; rule != NULL;
         rule = rule->next) {
        if (!target_names_check_rule(settings, rule, reason)) {
            return false;
        }
    }
    return settings->notify_to == NULL ||
           check_name_list(&known, settings->notify_to, NULL, reason);
}
