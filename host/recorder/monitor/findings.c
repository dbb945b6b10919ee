/*
 * findings.c: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>

/* `first` is the hour of the findings at which the sensor's clock starts. */
static int note_hours(struct findings *findings, const struct sensor *sensor,
                      size_t first) {
    RETURN_IF_ERROR(ARRAY_PAD(&findings->heard, first + sensor->hours.count));
    for (size_t i = 0; i < sensor->hours.count; i++) {
        findings->heard.items[first + i] |= sensor->hours.items[i].count != 0;
    }
    return QRES_OK;
}

static bool changes_after(const struct sensor *sensor, size_t hour) {
    bool has_reading = false;
    int64_t previous = 0;

    for (size_t i = hour; i < sensor->hours.count; i++) {
        const struct sensor_hour *own = &sensor->hours.items[i];

        if (own->count == 0) {
            continue;
        }
        if (own->same_s > own->first_s ||
            (has_reading && own->last != previous)) {
            return true;
        }
        has_reading = true;
        previous = own->last;
    }
    return false;
}

static void describe_stuck(const struct watcher *watcher, size_t number,
                           struct finding *finding) {
    const struct sensor *sensor = &watcher->sensors[number];
    const struct watch_post *post = &watcher->posts[number];
    size_t hour = (size_t)((finding->from_s - watcher->clock.start_s) /
                           watcher->clock.hour_s);

    for (size_t i = hour; i < sensor->hours.count; i++) {
        if (sensor->hours.items[i].count != 0) {
            finding->value =
                sensor_value(sensor, (double)sensor->hours.items[i].last);
        }
    }
    finding->decimals = (int)sensor->decimals;
    finding->has_changed = changes_after(sensor, 0);
    for (size_t i = 0; i < post->neighbour_count; i++) {
        finding->changing_count +=
            changes_after(&watcher->sensors[post->neighbours[i]], hour + 1);
    }
}

int findings_add(struct findings *findings, struct finding finding,
                 struct qres_cell details) {
    finding.details = strndup((const char *)details.text, details.size);
    if (finding.details == NULL ||
        ARRAY_PUSH(&findings->list, finding) != QRES_OK) {
        free(finding.details);
        return QRES_E_MEMORY;
    }
    /* cppcheck-suppress memleak ; the list owns the details now */
    return QRES_OK;
}

static int add_event(struct findings *findings, const struct watcher *watcher,
                     const struct watch_event *event, uint32_t number) {
    struct finding finding = {
        .sensor = number, .kind = event->kind, .from_s = event->from_s};
    char words[WATCH_WORDS_SIZE];

    if (event->kind == WATCH_STILL) {
        describe_stuck(watcher, event->sensor, &finding);
    }
    watch_event_words(watcher, event, words);
    return findings_add(
        findings, finding,
        qres_cell_of(event->kind == WATCH_SUSPECT && words[0] == '\0'
                         ? "deviates from its neighbours"
                         : words));
}

static int compare_focus(struct sensor_focus *focus, struct watcher *watcher) {
    for (size_t i = 0; i < watcher->sensor_count && !focus->is_found; i++) {
        if (strcmp(watcher->sensors[i].name, focus->name) == 0) {
            focus->is_found = true;
            RETURN_IF_ERROR(watcher_judge(watcher));
            focus->put(focus->context, watcher, i);
        }
    }
    return QRES_OK;
}

int findings_compare(struct findings *findings, struct watcher *watcher,
                     const uint32_t *numbers,
                     struct watch_memo *const *resumed) {
    size_t first = (size_t)((watcher->clock.start_s - findings->clock.start_s) /
                            findings->clock.hour_s);

    if (findings->focus != NULL) {
        return compare_focus(findings->focus, watcher);
    }
    RETURN_IF_ERROR(resumed != NULL ? watcher_resume(watcher, resumed)
                                    : watcher_judge(watcher));
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        RETURN_IF_ERROR(note_hours(findings, &watcher->sensors[i], first));
    }
    for (size_t i = 0; i < watcher->events.count; i++) {
        const struct watch_event *event = &watcher->events.items[i];

        if (event->to_s == WATCH_LASTS) {
            RETURN_IF_ERROR(
                add_event(findings, watcher, event, numbers[event->sensor]));
        }
    }
    return QRES_OK;
}

static int compare_findings(const void *left, const void *right) {
    const struct finding *a = left;
    const struct finding *b = right;

    if (a->sensor != b->sensor) {
        return a->sensor < b->sensor ? -1 : 1;
    }
    if (a->from_s != b->from_s) {
        return a->from_s < b->from_s ? -1 : 1;
    }
    return (int)a->kind - (int)b->kind;
}

/*
 * A sensor is offline only if others have reported for hours since: after a
 * pause of the recorder, some resume sooner than others.
 */
static bool is_certain(const struct findings *findings,
                       const struct finding *finding) {
    const struct sensor_clock *clock = &findings->clock;
    int64_t hours = 0;

    for (size_t i =
             (size_t)((finding->from_s - clock->start_s) / clock->hour_s);
         i < findings->heard.count; i++) {
        hours += findings->heard.items[i];
    }
    return finding->kind != WATCH_MISSING ||
           hours >= WATCH_LEAST_S / clock->hour_s;
}

void findings_settle(struct findings *findings) {
    size_t count = 0;

    for (size_t i = 0; i < findings->list.count; i++) {
        if (is_certain(findings, &findings->list.items[i])) {
            findings->list.items[count++] = findings->list.items[i];
        } else {
            free(findings->list.items[i].details);
        }
    }
    findings->list.count = count;
    ARRAY_SORT(&findings->list, compare_findings);
}

void findings_free(struct findings *findings) {
    for (size_t i = 0; i < findings->list.count; i++) {
        free(findings->list.items[i].details);
        free(findings->list.items[i].name);
        free(findings->list.items[i].device_name);
    }
    ARRAY_FREE(&findings->list);
    ARRAY_FREE(&findings->heard);
    for (size_t i = 0; i < findings->checks.count; i++) {
        qres_buffer_free(&findings->checks.items[i]);
    }
    ARRAY_FREE(&findings->checks);
}
