/*
 * replay_events.c: repeats what a node of a daemon did, from its log.
 *
 * Program: qres-sim.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "outcome.h"

#include "event_log.h"
#include "events_report.h"

/* "12", or "12-20" where `last` is wanted. */
static bool read_numbers(const char *text, uint64_t *first, uint64_t *last) {
    char *end = NULL;

    *first = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9') {
        return false;
    }
    if (last != NULL) {
        *last = *first;
        if (*end == '-' && end[1] >= '0' && end[1] <= '9') {
            *last = strtoull(end + 1, &end, 10);
        }
    }
    return *end == '\0' && *first != 0 && (last == NULL || *last >= *first);
}

static volatile sig_atomic_t is_alone;

static void is_trapped(int number) {
    (void)number;
    is_alone = 1;
}

/* A debugger stops here, and has `replay` with the event and its node. */
static enum exit_code stop_debugger(const struct event_replay *replay) {
    (void)replay;
    (void)signal(SIGTRAP, is_trapped); /* which a debugger takes first */
    (void)raise(SIGTRAP);
    return is_alone == 0 ? EXIT_CODE_DONE
                         : say(EXIT_CODE_USAGE,
                               "--break requires a debugger, for example `gdb "
                               "--args qres-sim replay FILE --break 5`");
}

/* Looks at all of the log. Returns how many bytes could not be read. */
static size_t run(struct event_replay *replay, struct events_report *report,
                  const struct sim_options *options, uint64_t stop,
                  enum exit_code *code) {
    size_t left_out = 0;

    while (report->to == 0 || report->all.events < report->to) {
        enum event_look look = event_replay_look(replay);

        if (look == EVENT_LOOK_EVENT && report->all.events + 1 == stop) {
            *code = stop_debugger(replay);
            if (*code != EXIT_CODE_DONE) {
                return left_out;
            }
        }
        if (look == EVENT_LOOK_EVENT) {
            events_report_event(report, replay, event_replay_handle(replay));
            continue;
        }
        events_report_part(report, replay);
        if (look == EVENT_LOOK_FAULT) {
            size_t size = replay->reader.position - replay->position;

            left_out += size;
            *code =
                say(EXIT_CODE_DATA, "%s: skipped %zu bytes at offset %zu: %s",
                    options->operand, size, replay->position, replay->reason);
        } else if (look != EVENT_LOOK_NODE) {
            *code = look == EVENT_LOOK_MISSING
                        ? say(EXIT_CODE_FAULT, "out of memory")
                        : *code;
            return left_out;
        }
    }
    events_report_part(report, replay);
    return left_out;
}

enum exit_code replay_events(const struct sim_options *options,
                             const uint8_t *bytes, size_t size) {
    static struct event_replay replay;
    struct events_report report = {0};
    enum exit_code code = reports_check(options);
    uint64_t stop = 0;
    size_t left_out;

    if (options->events != NULL &&
        !read_numbers(options->events, &report.from, &report.to)) {
        return say(EXIT_CODE_USAGE,
                   "invalid --events value '%s': expected an event number or a "
                   "range, such as 12 or 12-20",
                   options->events);
    }
    if (options->stop != NULL && !read_numbers(options->stop, &stop, NULL)) {
        return say(
            EXIT_CODE_USAGE,
            "invalid --break value '%s': expected an event number of 1 or more",
            options->stop);
    }
    report.words = sim_options_talk(options) ? stdout : NULL;
    if (code == EXIT_CODE_DONE && options->json != NULL) {
        report.json.to = report_open(options->json);
        code = report.json.to == NULL ? EXIT_CODE_IO : code;
    }
    if (code != EXIT_CODE_DONE) {
        return code;
    }
    events_report_begin(&report);
    event_replay_open(&replay, bytes, size);
    replay.is_trusted = options->trust;
    left_out = run(&replay, &report, options, stop, &code);
    event_replay_close(&replay);
    events_report_end(&report, left_out);
    if (report.json.to != NULL &&
        report_close(report.json.to, options->json) != EXIT_CODE_DONE) {
        return EXIT_CODE_IO;
    }
    return report.all.others != 0 && code != EXIT_CODE_FAULT ? EXIT_CODE_NO
                                                             : code;
}
