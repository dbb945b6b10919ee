/*
 * watch_report.c: what the watch found, in words and as JSON.
 *
 * Program: qres.
 */
#include "watch_report.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base_json.h"
#include "say.h"

/* By enum watch_kind: the values in JSON, and the labels in the text report. */
static const char *const kinds[] = {"missing", "still", "suspect"};
static const char *const kind_labels[] = {"offline", "stuck", "faulty"};

/* ---- words -------------------------------------------------------------- */

#define GAPS_MAX  4 /* of a column, told one by one */
#define SPAN_SIZE (2 * QRES_MOMENT_TEXT_SIZE + 8)

static void write_time(const struct watch_tables *all, int64_t time_s,
                       char out[QRES_MOMENT_TEXT_SIZE]) {
    struct qres_moment moment = watch_tables_moment(all, time_s);

    qres_moment_write(&moment, out);
}

/* "since 2025-06-01 12:00:00", "2025-06-01 12:00:00 to 2025-06-02 08:00:00" */
static int write_span(const struct watch_tables *all,
                      const struct watch_event *event, char out[SPAN_SIZE]) {
    char from[QRES_MOMENT_TEXT_SIZE];
    char to[QRES_MOMENT_TEXT_SIZE];

    write_time(all, event->from_s, from);
    if (event->to_s == WATCH_LASTS) {
        return snprintf(out, SPAN_SIZE, "since %s", from);
    }
    write_time(all, event->to_s, to);
    return snprintf(out, SPAN_SIZE, "%s to %s", from, to);
}

/* What several columns have in common is said once. */
static const char *name_of(const struct watcher *watcher,
                           const struct watch_event *event) {
    return event->is_common ? "all columns"
                            : watcher->sensors[event->sensor].name;
}

static void print_words(const struct watch_tables *all,
                        const struct watch_event *event) {
    char words[WATCH_WORDS_SIZE];
    char time[QRES_MOMENT_TEXT_SIZE];

    watch_event_words(&all->watcher, event, words);
    print_visible("%s", words);
    if (event->learned_s != WATCH_LASTS) {
        write_time(all, event->learned_s, time);
        (void)printf("; treated as moved or replaced since %s", time);
    }
}

/* The longest gap of a column that has many; its others are only counted. */
static size_t count_gaps(const struct watcher *watcher,
                         const struct watch_event *event, bool *is_longest) {
    int64_t length = event->to_s - event->from_s;
    size_t end = watcher_first_event(watcher, event->sensor + 1);
    size_t count = 0;

    *is_longest = true;
    for (size_t i = watcher_first_event(watcher, event->sensor); i < end; i++) {
        const struct watch_event *other = &watcher->events.items[i];

        if (other->kind == WATCH_MISSING && !other->is_common) {
            int64_t theirs = other->to_s - other->from_s;

            *is_longest = *is_longest && (theirs < length ||
                                          (theirs == length && other >= event));
            count++;
        }
    }
    return count;
}

/* Whether it is told on a line of its own; `others`: gaps that are not. */
static bool is_told(const struct watcher *watcher,
                    const struct watch_event *event, size_t *others) {
    bool is_longest;
    size_t gaps;

    *others = 0;
    if (event->kind != WATCH_MISSING) {
        return true;
    }
    if (event->is_common) {
        return event->sensor == 0;
    }
    gaps = count_gaps(watcher, event, &is_longest);
    if (gaps <= GAPS_MAX) {
        return true;
    }
    *others = is_longest ? gaps - 1 : 0;
    return is_longest;
}

static void print_event(const struct watch_tables *all,
                        const struct watch_event *event, size_t others,
                        int name_width, int span_width) {
    const struct watcher *watcher = &all->watcher;
    const char *name = name_of(watcher, event);
    char span[SPAN_SIZE];
    int width = write_span(all, event, span);
    bool has_more = event->kind == WATCH_SUSPECT || !isnan(event->low);

    print_padded(name, name_width);
    print_visible("  %-7s  %s", kind_labels[event->kind], span);
    if (has_more && !event->is_common) {
        (void)printf("%*s  ", span_width - width, "");
    }
    if (event->kind == WATCH_SUSPECT || !event->is_common) {
        print_words(all, event);
    }
    if (others != 0) {
        (void)printf("%splus %zu shorter gaps", isnan(event->low) ? "  " : "; ",
                     others);
    }
    (void)putchar('\n');
}

static void print_events(const struct watch_tables *all) {
    const struct watcher *watcher = &all->watcher;
    size_t others;
    int name_width = 0;
    int span_width = 0;

    for (size_t i = 0; i < watcher->events.count; i++) {
        char span[SPAN_SIZE];
        int name = shown_width(name_of(watcher, &watcher->events.items[i]));
        int width = write_span(all, &watcher->events.items[i], span);

        if (is_told(watcher, &watcher->events.items[i], &others)) {
            name_width = name > name_width ? name : name_width;
            span_width = width > span_width ? width : span_width;
        }
    }
    /* What all have in common stands above, not among those of the first. */
    for (size_t i = 0; i < 2 * watcher->events.count; i++) {
        const struct watch_event *event =
            &watcher->events.items[i % watcher->events.count];

        if (event->is_common == (i < watcher->events.count) &&
            is_told(watcher, event, &others)) {
            print_event(all, event, others, name_width, span_width);
        }
    }
}

/* ---- columns without events ----------------------------------------------*/

static bool has_own_event(const struct watcher *watcher, size_t sensor) {
    size_t end = watcher_first_event(watcher, sensor + 1);

    for (size_t i = watcher_first_event(watcher, sensor); i < end; i++) {
        if (!watcher->events.items[i].is_common) {
            return true;
        }
    }
    return false;
}

/* "healthy: a, b, c". Unchecked sensors are listed even if they have events. */
static void print_sensors(const struct watcher *watcher,
                          enum watch_method method, const char *title) {
    const char *reason = watch_unchecked_reason(method);
    size_t count = 0;

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        if (watcher->posts[i].method != method ||
            (reason == NULL && has_own_event(watcher, i))) {
            continue;
        }
        if (count++ != 0) {
            (void)printf(", ");
        } else if (reason != NULL) {
            (void)printf("%s (%s): ", title, reason);
        } else {
            (void)printf("%s: ", title);
        }
        print_visible("%s", watcher->sensors[i].name);
    }
    if (count != 0) {
        (void)putchar('\n');
    }
}

void watch_print(const struct watch_tables *all) {
    const struct watcher *watcher = &all->watcher;

    if (watcher->sensor_count == 0) {
        (void)printf("no numeric columns to check\n");
    }
    print_events(all);
    print_sensors(watcher, WATCH_NEIGHBOURS, "healthy");
    print_sensors(watcher, WATCH_RELATED, "consistent with related sensors");
    print_sensors(watcher, WATCH_PATTERN,
                  "checked only for large faults (no related sensor)");
    print_sensors(watcher, WATCH_UNRELATED, "not checked for offset or drift");
    print_sensors(watcher, WATCH_TOO_SHORT, "not checked for offset or drift");
}

/* ---- JSON --------------------------------------------------------------- */

/* "2025-06-01T00:15:00+02:00" */
static void put_time(const struct watch_tables *all, struct json *json,
                     const char *key, int64_t time_s) {
    char text[QRES_MOMENT_TEXT_SIZE];

    write_time(all, time_s, text);
    text[strcspn(text, " ")] = 'T';
    json_text(json, key, text);
}

static void put_event(const struct watch_tables *all, struct json *json,
                      const struct watch_event *event) {
    const struct watcher *watcher = &all->watcher;
    const struct sensor *sensor = &watcher->sensors[event->sensor];
    int decimals = (int)sensor->decimals + 1;

    json_open(json, NULL, '{');
    json_text(json, "kind", kinds[event->kind]);
    put_time(all, json, "from", event->from_s);
    if (event->to_s != WATCH_LASTS) {
        put_time(all, json, "to", event->to_s);
    } else {
        json_real(json, "to", (double)NAN, 0);
    }
    json_real(json, "by", event->by, decimals);
    json_real(json, "by_last", event->by_last, decimals);
    json_real(json, "apart", event->apart, decimals);
    if (!isnan(event->factor)) {
        json_real(json, "factor", event->factor, 3);
    }
    json_real(json, "expected_low", event->low, decimals - 1);
    json_real(json, "expected_high", event->high, decimals - 1);
    if (event->learned_s != WATCH_LASTS) {
        put_time(all, json, "learned", event->learned_s);
    }
    if (event->rival != WATCH_NOBODY) {
        json_text(json, "alternative", watcher->sensors[event->rival].name);
    }
    if (event->swapped_with != WATCH_NOBODY) {
        json_text(json, "swapped_with",
                  watcher->sensors[event->swapped_with].name);
    }
    json_close(json, '}');
}

void watch_print_json(const struct watch_tables *all) {
    const struct watcher *watcher = &all->watcher;
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_open(&json, "columns", '[');
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        const struct watch_post *post = &watcher->posts[i];

        json_open(&json, NULL, '{');
        json_text(&json, "name", watcher->sensors[i].name);
        json_open(&json, "neighbours", '[');
        for (size_t k = 0; k < post->neighbour_count; k++) {
            json_text(&json, NULL, watcher->sensors[post->neighbours[k]].name);
        }
        json_close(&json, ']');
        json_open(&json, "events", '[');
        for (size_t k = watcher_first_event(watcher, i);
             k < watcher_first_event(watcher, i + 1); k++) {
            put_event(all, &json, &watcher->events.items[k]);
        }
        json_close(&json, ']');
        json_text(&json, "check", watch_method_name(post->method));
        if (watch_unchecked_reason(post->method) != NULL) {
            json_text(&json, "unchecked", watch_unchecked_reason(post->method));
        }
        json_close(&json, '}');
    }
    json_close(&json, ']');
    json_close(&json, '}');
}
