/*
 * verdicts.c: what a review found, each event told once.
 *
 * Program: qresd.
 */
#include "verdicts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_paths.h"
#include "event_words.h"
#include "hook.h"
#include "wall_clock.h"

static const char *const kinds[] = {"missing", "frozen", "suspect"};
/* The same states in messages. */
static const char *const labels[] = {"offline", "stuck", "faulty"};

/* Stored in place of a column name when all columns are offline. */
#define WHOLE_STREAM "the stream"

/* ---- events ------------------------------------------------------------- */

/* Whether all columns of its stream say nothing: that is one event. */
static bool is_common(const struct review *review,
                      const struct watch_event *event) {
    const struct watcher *watcher = &review->watcher;
    size_t stream = review->columns[event->sensor].stream;
    size_t columns = 0;
    size_t missing = 0;

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        columns += review->columns[i].stream == stream;
    }
    for (size_t i = 0; i < watcher->event_count; i++) {
        const struct watch_event *other = &watcher->events[i];

        missing += other->kind == WATCH_MISSING && other->to_s == WATCH_LASTS &&
                   review->columns[other->sensor].stream == stream;
    }
    return event->kind == WATCH_MISSING && columns > 1 && missing == columns;
}

static const char *name_of(const struct review *review,
                           const struct watch_event *event) {
    return is_common(review, event) ? WHOLE_STREAM
                                    : review->columns[event->sensor].name;
}

/* After a night without a recorder some streams speak sooner than others. */
static bool is_alone(const struct watcher *watcher,
                     const struct watch_event *event) {
    size_t hours = 0;

    for (size_t hour = (size_t)((event->from_s - watcher->clock.start_s) /
                                watcher->clock.hour_s);
         hour < watcher->hour_count; hour++) {
        bool is_heard = false;

        for (size_t i = 0; i < watcher->sensor_count && !is_heard; i++) {
            is_heard = watcher->posts[i].means[hour] != SENSOR_NONE;
        }
        hours += is_heard;
    }
    return hours >= WATCH_LEAST_S / 3600;
}

static bool lasts(const struct review *review,
                  const struct watch_event *event) {
    size_t sensor = event->sensor;

    if (event->to_s != WATCH_LASTS) {
        return false;
    }
    return event->kind != WATCH_MISSING ||
           (is_alone(&review->watcher, event) &&
            (!is_common(review, event) || sensor == 0 ||
             review->columns[sensor - 1].stream !=
                 review->columns[sensor].stream));
}

static void print_event(const struct review *review, const char *what,
                        const struct watch_event *event) {
    const struct column *column = &review->columns[event->sensor];
    const char *stream = review->settings->streams[column->stream].name;
    const char *name = name_of(review, event);
    char words[WATCH_WORDS_SIZE] = "";
    char time[32];

    (void)wall_clock_format(event->from_s, WALL_CLOCK_MINUTE, time,
                            sizeof time);
    if (!is_common(review, event)) {
        watch_event_words(&review->watcher, event, words);
    }
    if (event->kind == WATCH_SUSPECT && words[0] == '\0') {
        (void)snprintf(words, sizeof words, "deviates from its neighbours");
    }
    (void)printf(
        "%s %s %s: %s%s has been %s since %s%s%s\n", what, kinds[event->kind],
        stream, is_common(review, event) ? "" : "column ", name,
        labels[event->kind], time, words[0] != '\0' ? "; " : "", words);
}

/* ---- what was told ------------------------------------------------------ */

/* A line "suspect temp_c" for each event that lasts. */
static char *read_told(const char *path) {
    FILE *file = fopen(path, "re");
    char *text = NULL;
    size_t room = 0;

    if (file != NULL) {
        if (getdelim(&text, &room, '\0', file) < 0) {
            free(text);
            text = NULL;
        }
        (void)fclose(file);
    }
    return text != NULL ? text : strdup("");
}

/*
 * Takes a line out of the text; false: it is not there. Release 0.3 kept the
 * quotes of a header row around the name.
 */
static bool cross_out(char *text, const char *kind, const char *name) {
    size_t size = strlen(kind) + strlen(name) + 1;

    while (*text != '\0') {
        size_t line = strcspn(text, "\n");
        size_t quote = line == size + 2 && text[strlen(kind) + 1] == '"' &&
                       text[line - 1] == '"';

        if (line == size + 2 * quote &&
            strncmp(text, kind, strlen(kind)) == 0 &&
            memcmp(text + strlen(kind) + 1 + quote, name, strlen(name)) == 0) {
            memset(text, ' ', line);
            return true;
        }
        text += line + (text[line] == '\n');
    }
    return false;
}

/* The label of the kind with which a stored line starts. */
static const char *label_of(const char *line) {
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (strncmp(line, kinds[i], strlen(kinds[i])) == 0) {
            return labels[i];
        }
    }
    return labels[WATCH_SUSPECT];
}

/* What is left of the old lines has ended, if its column is still there. */
static void print_ends(const struct review *review, const char *told) {
    const char *stream = review->settings->streams[review->stream].name;

    for (; *told != '\0'; told += strcspn(told, "\n") + 1) {
        const char *name = told + strcspn(told, " \n") + 1;

        if (*told != ' ' && *told != '\n') {
            bool is_stream =
                strncmp(name, WHOLE_STREAM "\n", sizeof WHOLE_STREAM) == 0;

            (void)printf("end healthy %s: %s%.*s is no longer %s\n", stream,
                         is_stream ? "" : "column ", (int)strcspn(name, "\n"),
                         name, label_of(told));
        }
        if (told[strcspn(told, "\n")] == '\0') {
            break;
        }
    }
}

void verdicts_tell(const struct review *review, const char *folder) {
    const struct watcher *watcher = &review->watcher;
    char *path =
        archive_join(folder, review->settings->streams[review->stream].name);
    char *next = path == NULL ? NULL : review_join(path, "next");
    char *told = path == NULL ? NULL : read_told(path);
    FILE *file = next == NULL ? NULL : fopen(next, "we");
    bool is_kept = file != NULL && told != NULL;

    for (size_t i = 0; i < watcher->event_count && is_kept; i++) {
        const struct watch_event *event = &watcher->events[i];
        const struct column *column = &review->columns[event->sensor];

        if (column->stream == review->stream && lasts(review, event)) {
            const char *name = name_of(review, event);
            bool is_old = cross_out(told, kinds[event->kind], name);

            print_event(review, is_old ? "old" : "new", event);
            (void)fprintf(file, "%s %s\n", kinds[event->kind], name);
        }
    }
    if (is_kept) {
        print_ends(review, told);
        is_kept = fflush(stdout) == 0; /* rather told twice than never */
    }
    is_kept = file != NULL && fclose(file) == 0 && is_kept;
    if (!is_kept || rename(next, path) != 0) {
        news("%s: cannot save the results of the sensor check; its events may "
             "be reported again; check the free space and permissions of the "
             "state directory",
             review->settings->streams[review->stream].name);
    }
    free(told);
    free(next);
    free(path);
}
