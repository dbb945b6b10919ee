/*
 * hook.c: events on standard error, and as words of a program.
 *
 * Module: recorder/config.
 */
#include "hook.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "base_cli.h"
#include "base_os.h"
#include "stream_case.h"
#include "visible.h"
#include "wall_clock.h"

#define LINE_SIZE 4096 /* a longer line is logged in pieces */

bool news_is_due(int64_t *logged_s, int64_t interval_s) {
    int64_t now_s = wall_clock_s();
    bool is_due = *logged_s == 0 || llabs(now_s - *logged_s) >= interval_s;

    *logged_s = is_due ? now_s : *logged_s;
    return is_due;
}

void news(const char *format, ...) {
    char now[40];
    va_list arguments;

    va_start(arguments, format);
    flockfile(stderr);
    (void)fputs("qresd: ", stderr);
    if (wall_clock_speed() != 1) { /* nobody else knows when that was */
        wall_clock_text(now);
        (void)fprintf(stderr, "%s ", now);
    }
    visible_vprint(stderr, format, arguments);
    (void)fputc('\n', stderr);
    funlockfile(stderr);
    va_end(arguments);
}

static size_t on_errors(void *context, void *output, size_t size) {
    const struct hook_run *run = context;
    const char *line = output;
    size_t left = size;

    for (const char *end; (end = memchr(line, '\n', left)) != NULL;) {
        news("%s: %.*s", run->words[0], (int)(end - line), line);
        left -= (size_t)(end + 1 - line);
        line = end + 1;
    }
    if (left == LINE_SIZE) {
        news("%s: %.*s", run->words[0], LINE_SIZE, line);
        left = 0;
    }
    return size - left;
}

static void on_end(void *context, const struct child_result *result) {
    struct hook_run *run = context;

    if (result->size != 0) {
        news("%s: %s", run->words[0], (const char *)result->output);
    }
    if (result->has_failed) {
        news("%s: the exec program %s", run->words[0], result->failure);
    }
    free(run->words);
    run->hook->running--;
}

/*
 * Its standard error goes through a pipe into the log, so a program that hangs
 * does not hold the recorder's own standard error open. It outlives a recorder
 * that is killed, because it may be delivering an alert.
 */
static void start_program(struct hook *hook, const char *kind,
                          const char *stream, const char *text) {
    const char *event[] = {kind, stream, text};
    struct hook_run *run = hook->runs;
    struct child_config config = {.loop = hook->loop,
                                  .channel = CHILD_STDERR,
                                  .output_max = LINE_SIZE,
                                  .on_output = on_errors,
                                  .on_end = on_end};
    size_t count;
    int error;

    while (run->child != NULL) { /* the caller has checked that one is unused */
        run++;
    }
    run->hook = hook;
    run->words = (void *)quoted_split(hook->exec, 3, &count);
    if (run->words == NULL) {
        news("%s: not run: out of memory", hook->exec);
    } else if (count != 0) {
        memcpy(run->words + count, event, sizeof event);
        config.program = run->words[0];
        config.arguments = run->words + 1;
        config.context = run;
        error = child_start(&run->child, &config);
        if (error == 0) {
            hook->running++;
            return;
        }
        news("%s: cannot run the exec program: %s", run->words[0],
             uv_strerror(error));
    }
    free(run->words);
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

static bool is_omitted(const struct hook *hook, const char *kind) {
    static const char *const findings[] = {
        "anomaly", "storm",   "calm",   "still",   "moves",  "silent",
        "back",    "suspect", "frozen", "missing", "healthy"};

    for (size_t i = 0; i < sizeof findings / sizeof findings[0]; i++) {
        if (strcmp(kind, findings[i]) == 0) {
            return hook->omits_findings;
        }
    }
    return hook->omits_incidents &&
           (strcmp(kind, "incident") == 0 || strcmp(kind, "resolved") == 0);
}

/* The name in an event does not depend on the file system. */
static const char *name_event_stream(const char *stream,
                                     char usual[STREAM_NAME_SIZE]) {
    if (!stream_name_is_stored(stream)) {
        return stream;
    }
    stream_case_usual(stream, usual);
    return usual;
}

void hook_pass(struct hook *hook, const char *kind, const char *stream,
               const char *text) {
    char usual[STREAM_NAME_SIZE];

    if (hook == NULL || is_omitted(hook, kind)) {
        return;
    }
    stream = name_event_stream(stream, usual);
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
        start_program(hook, kind, stream, text);
    }
}

void hook_tell(struct hook *hook, const char *kind, const char *stream,
               const char *format, ...) {
    char usual[STREAM_NAME_SIZE];
    char text[HOOK_TEXT_SIZE];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    news("%s: %s", name_event_stream(stream, usual), text);
    hook_pass(hook, kind, stream, text);
}

bool hook_is_silenced(const struct hook *hook, struct alert_key key) {
    return alert_marks_cover_key(&hook->alerts.marks, &key) != NULL;
}

struct hook *hook_for(struct hook *hook, struct alert_key key) {
    return hook == NULL || hook_is_silenced(hook, key) ? NULL : hook;
}

static void is_late(uv_timer_t *timer) {
    struct hook *hook = timer->data;

    for (size_t i = 0; i < HOOK_RUNNING_MAX; i++) {
        child_detach(hook->runs[i].child);
    }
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
