/*
 * hook.c: logs events, and passes them to the queue and to a listener.
 *
 * Module: recorder/config.
 */
#include "hook.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_platform.h"
#include "log_output.h"
#include "stream_case.h"
#include "visible.h"
#include "wall_clock.h"

#define NO_MEMORY_LINE "qresd: out of memory\n"

bool news_is_due(int64_t *logged_s, int64_t interval_s) {
    int64_t now_s = wall_clock_s();
    bool is_due = *logged_s == 0 || llabs(now_s - *logged_s) >= interval_s;

    *logged_s = is_due ? now_s : *logged_s;
    return is_due;
}

static _Thread_local char *news_copy;

void news_copy_to(char *out) {
    news_copy = out;
}

void news(const char *format, ...) {
    char now[40];
    char *line = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&line, &size);
    va_list arguments;

    if (news_copy != NULL) {
        va_start(arguments, format);
        (void)vsnprintf(news_copy, HOOK_TEXT_SIZE, format, arguments);
        va_end(arguments);
    }
    if (out == NULL) {
        log_output_put(NO_MEMORY_LINE, strlen(NO_MEMORY_LINE));
        return;
    }
    (void)fputs("qresd: ", out);
    if (wall_clock_speed() != 1) { /* nobody else knows when that was */
        wall_clock_text(now);
        (void)fprintf(out, "%s ", now);
    }
    va_start(arguments, format);
    visible_vprint(out, format, arguments);
    va_end(arguments);
    if (fputc('\n', out) != EOF && fflush(out) == 0) {
        log_output_put(line, size);
    }
    (void)fclose(out);
    free(line);
}

/* A rule that loses its readings uses the kinds of the sensor check. */
enum notification_class hook_event_class(const struct hook_event *event) {
    if (event->reach == EVENT_DETAIL) {
        return NOTIFY_NOTICE;
    }
    return event->key.kind == ALERT_RULE ? NOTIFY_RULE
                                         : event_pair_find(event->kind)->class;
}

/* The name in an event does not depend on the file system. */
const char *hook_name_stream(const char *stream, char *usual) {
    if (!stream_name_is_stored(stream)) {
        return stream;
    }
    stream_case_usual(stream, usual);
    return usual;
}

static void match_past_alert(void *context, struct alert *alert) {
    ((struct hook_event *)context)->alert = alert;
}

/* The alert of an end, or of an anomaly, may be over already. */
static void attach_alert(struct alert_list *list, struct hook_event *event) {
    const char *end = event_pair_find(event->kind)->end;

    event->alert = alert_list_find(list, &event->key);
    if (event->alert == NULL &&
        (end == NULL || strcmp(event->kind, end) == 0)) {
        alert_list_visit_key(list, &event->key, false, match_past_alert, event);
    }
}

void hook_pass_event(struct hook *hook, struct hook_event event) {
    char usual[STREAM_NAME_SIZE];

    if (hook == NULL) {
        return;
    }
    if (hook->queue != NULL) {
        if (event.alert == NULL && event.key.series != NULL) {
            attach_alert(&hook->alerts.list, &event);
        }
        hook->queue(hook->queue_context, &event);
    }
    if (hook->on_event == NULL ||
        (hook->omitted_classes >> hook_event_class(&event) & 1) != 0 ||
        event.reach == EVENT_LATE || event.reach == EVENT_TALLY ||
        (event.reach == EVENT_ESCALATION &&
         (hook->omitted_classes >> NOTIFY_NOTICE & 1) == 0)) {
        return;
    }
    hook->on_event(hook->context, event.kind,
                   hook_name_stream(event.key.stream, usual), event.text);
}

void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text) {
    hook_pass_event(hook,
                    (struct hook_event){kind, text, .key.stream = stream});
}

void hook_send(struct hook *hook, const struct hook_event *event) {
    char usual[STREAM_NAME_SIZE];

    news("%s: %s", hook_name_stream(event->key.stream, usual), event->text);
    hook_pass_event(hook, *event);
}

void hook_alert(struct hook *hook, const char *kind, struct alert_key key,
                const char *format, ...) {
    char text[HOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    hook_send(hook_for(hook, key),
              &(struct hook_event){kind, text, .key = key});
}

void hook_failure(struct hook *hook, const char *kind, struct alert_key key,
                  enum event_reach reach, const char *format, ...) {
    char text[HOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    hook_send(hook_for(hook, key),
              &(struct hook_event){kind, text, key, .reach = reach});
}

void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) {
    char text[HOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    hook_send(hook, &(struct hook_event){kind, text, .key.stream = stream});
}

bool hook_is_silenced(const struct hook *hook, struct alert_key key) {
    return alert_marks_cover_key(&hook->alerts.marks, &key) != NULL;
}

struct hook *hook_for(struct hook *hook, struct alert_key key) {
    return hook == NULL || hook_is_silenced(hook, key) ? NULL : hook;
}

bool hook_sync_file(const char *path) {
    int file = path != NULL ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    bool is_synced = file >= 0 && platform_sync_data(file) == 0;

    if (file >= 0) {
        (void)close(file);
    }
    return is_synced;
}

void hook_tell_written(const struct hook *hook) {
    if (hook->has_written != NULL) {
        hook->has_written(hook->context);
    }
}
