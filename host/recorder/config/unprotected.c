/*
 * unprotected.c: raises and ends the alerts of the kind `unprotected`.
 *
 * Module: recorder/config. Spec: spec/notification-targets.md 6. The node of
 * the key identifies the recorder, because several can share one journal.
 */
#include "unprotected.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "settings.h"
#include "stream_case.h"
#include "wall_clock.h"

#define DAY_S 86400

/* Half of an identity may change, but the keys of active alerts must not. */
static void adopt_identity(void *context, struct alert *alert) {
    struct hook *hook = context;

    if (alert->key.kind == ALERT_UNPROTECTED &&
        settings_is_same_recorder(alert->key.node, hook->identity)) {
        hook->identity = alert->key.node;
    }
}

void unprotected_open(struct hook *hook, uint64_t identity) {
    hook->identity = identity;
    alert_list_visit_active(&hook->alerts.list, adopt_identity, hook);
}

struct alert_key unprotected_key(const struct hook *hook, const char *cause) {
    return (struct alert_key){ALERT_UNPROTECTED, "recorder", cause,
                              hook->identity};
}

struct alert *unprotected_find(struct hook *hook, const char *cause) {
    const struct alert_key key = unprotected_key(hook, cause);

    return alert_list_find(&hook->alerts.list, &key);
}

void unprotected_raise(struct hook *hook, const char *cause, const char *title,
                       const char *format, ...) {
    const struct alert_key key = unprotected_key(hook, cause);
    bool is_new = unprotected_find(hook, cause) == NULL;
    char text[ALERT_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    alert_store_raise(&hook->alerts, key, wall_clock_s(), text);
    /* Without a stored alert, every call would send the event again. */
    if (is_new && unprotected_find(hook, cause) != NULL) {
        hook_send(
            hook_for(hook, key),
            &(struct hook_event){"unprotected", text, key, .title = title});
    }
}

void unprotected_end(struct hook *hook, const char *cause, const char *title,
                     const char *format, ...) {
    const struct alert_key key = unprotected_key(hook, cause);
    char text[ALERT_TEXT_SIZE];
    va_list arguments;

    if (unprotected_find(hook, cause) == NULL) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    hook_send(hook_for(hook, key),
              &(struct hook_event){"protected", text, key, .title = title});
    alert_store_end(&hook->alerts, key, wall_clock_s());
}

void unprotected_limit(struct hook *hook, const char *name, const char *stream,
                       const char *problem) {
    int64_t now_s = wall_clock_s();
    char cause[40] = LIMIT_PREFIX;
    char usual[STREAM_NAME_SIZE];
    struct alert *alert;

    (void)strncat(cause, name, sizeof cause - sizeof LIMIT_PREFIX);
    alert = unprotected_find(hook, cause);
    if (alert == NULL || alert->raised_s / DAY_S != now_s / DAY_S) {
        if (alert != NULL) {
            alert->raised_s = 0; /* the journal gets the time once a day */
        }
        unprotected_raise(hook, cause, "The recorder has reached a limit",
                          "%.100s: %s", hook_name_stream(stream, usual),
                          problem);
    } else {
        alert->raised_s = now_s;
        alert->is_confirmed = true;
    }
}

struct cause_filter {
    uint64_t identity;
    const char *prefix;
    alert_visitor *visit;
    void *context;
};

static void filter_cause(void *context, struct alert *alert) {
    const struct cause_filter *filter = context;
    const struct alert_key *key = &alert->key;

    if (key->kind == ALERT_UNPROTECTED && key->node == filter->identity &&
        strncmp(key->series, filter->prefix, strlen(filter->prefix)) == 0) {
        filter->visit(filter->context, alert);
    }
}

void unprotected_visit(struct hook *hook, const char *prefix,
                       alert_visitor *visit, void *context) {
    struct cause_filter filter = {hook->identity, prefix, visit, context};

    alert_list_visit_active(&hook->alerts.list, filter_cause, &filter);
}
