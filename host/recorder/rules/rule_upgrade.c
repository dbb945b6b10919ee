/*
 * rule_upgrade.c: moves the events that release 0.5 kept with the state of its
 * rules into the notification queue.
 *
 * Module: recorder/rules. Spec: spec/alerts.md 7.3.
 */
#include "rule_private.h"

#include <stdio.h>

#include "state_file.h"

/* Only the text names the alert, whose later events must not overtake it. */
static void recover_key(const char *text, char series[ALERT_TEXT_SIZE],
                        struct alert_key *key) {
    static const char *const forms[][2] = {{" is firing: ", " is "},
                                           {" has recovered: ", " is "},
                                           {" ended for ", ": "}};
    char name[128];
    int size = 0;

    if (sscanf(text, "rule %127s%n", name, &size) != 1) {
        return;
    }
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (strncmp(text + size, forms[i][0], strlen(forms[i][0])) == 0) {
            const char *start = text + size + strlen(forms[i][0]);
            const char *brace = strchr(start, '}');
            const char *end =
                strstr(brace != NULL ? brace : start, forms[i][1]);

            (void)snprintf(series, ALERT_TEXT_SIZE, "%.*s",
                           end != NULL ? (int)(end - start) : 0, start);
            key->node = alert_hash(0, name);
        }
    }
}

static void send_old_event(struct hook *hook, char *line, bool was_sent) {
    char series[ALERT_TEXT_SIZE] = "";
    char *fields[3];

    if (alert_split(line, fields, 3)) {
        struct hook_event event = {fields[0], fields[2],
                                   .key = {ALERT_RULE, fields[1], series, 0},
                                   .target = was_sent ? "mqtt" : NULL};

        recover_key(event.text, series, &event.key);
        hook_send(hook, &event);
    }
}

void rule_upgrade_events(struct hook *hook, const struct qres_buffer *text) {
    ARRAY(char *) events = {0};
    size_t sent_count = 0;
    size_t confirmed_count = 0;
    size_t at = 0;
    char *line;

    while ((line = state_file_line(text, &at)) != NULL && at <= text->size) {
        if (strcmp(line, "sent") == 0) {
            sent_count += sent_count < events.count;
        } else if (strcmp(line, "confirmed") == 0) {
            confirmed_count = sent_count;
        } else if (strncmp(line, "firing\t", strlen("firing\t")) == 0 ||
                   strncmp(line, "recovered\t", strlen("recovered\t")) == 0) {
            (void)ARRAY_PUSH(&events, line);
        }
    }
    for (size_t i = confirmed_count; i < events.count; i++) {
        send_old_event(hook, events.items[i], i < sent_count);
    }
    ARRAY_FREE(&events);
}
