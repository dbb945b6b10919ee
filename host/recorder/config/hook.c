/*
 * hook.c: events on standard error, and as words of a program.
 *
 * Program: qresd.
 */
#include "hook.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hook_process.h"
#include "quoted_words.h"
#include "visible.h"
#include "wall_clock.h"

void news(const char *format, ...) {
    char now[40];
    va_list arguments;

    va_start(arguments, format);
    (void)fputs("qresd: ", stderr);
    if (wall_clock_speed() != 1) { /* nobody else knows when that was */
        wall_clock_text(now);
        (void)fprintf(stderr, "%s ", now);
    }
    visible_vprint(stderr, format, arguments);
    (void)fputc('\n', stderr);
    va_end(arguments);
}

static void run(struct hook *hook, const char *kind, const char *stream,
                const char *text) {
    size_t count;
    char **words = quoted_split(hook->exec, 3, &count);
    char *event[] = {strdup(kind), strdup(stream), strdup(text)};

    if (words == NULL || event[0] == NULL || event[1] == NULL ||
        event[2] == NULL) {
        news("%s: not run: out of memory", hook->exec);
    } else if (count != 0) {
        memcpy(words + count, event, sizeof event);
        hook_process_start(hook, words);
    }
    for (unsigned i = 0; i < 3; i++) {
        free(event[i]);
    }
    free(words);
}

void hook_add_listener(struct hook *hook, hook_event_callback *on_event,
                       void *context) {
    size_t i = 0;

    while (i + 1 < HOOK_LISTENER_MAX && hook->listeners[i].on_event != NULL) {
        i++;
    }
    QRES_ASSERT(hook->listeners[i].on_event == NULL);
    hook->listeners[i] = (struct hook_listener){on_event, context};
}

void hook_remove_listener(struct hook *hook, const void *context) {
    for (size_t i = 0; i < HOOK_LISTENER_MAX; i++) {
        if (hook->listeners[i].context == context) {
            hook->listeners[i] = (struct hook_listener){0};
        }
    }
}

void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text) {
    for (size_t i = 0; i < HOOK_LISTENER_MAX; i++) {
        const struct hook_listener *listener = &hook->listeners[i];

        if (listener->on_event != NULL) {
            listener->on_event(listener->context, kind, stream, text);
        }
    }
    if (hook->exec != NULL && hook->running == HOOK_RUNNING_MAX) {
        news("%s: not run for the %s event of %s: %u instances are still "
             "running; make the exec program finish sooner",
             hook->exec, kind, stream, HOOK_RUNNING_MAX);
    } else if (hook->exec != NULL) {
        run(hook, kind, stream, text);
    }
}

void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) {
    char text[HOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    news("%s: %s", stream, text);
    hook_pass(hook, kind, stream, text);
}

static void is_late(uv_timer_t *timer) {
    struct hook *hook = timer->data;

    hook_process_detach_all(hook);
    uv_close((uv_handle_t *)timer, NULL);
}

void hook_end(struct hook *hook, unsigned patience_ms) {
    if (hook->running != 0 && uv_timer_init(hook->loop, &hook->timer) == 0) {
        hook->timer.data = hook;
        (void)uv_timer_start(&hook->timer, is_late, patience_ms, 0);
        uv_unref((uv_handle_t *)&hook->timer);
    }
}

void hook_tell_written(const struct hook *hook) {
    if (hook->has_written != NULL) {
        hook->has_written(hook->context);
    }
}
