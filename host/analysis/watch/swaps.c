/*
 * swaps.c: two sensors that changed places.
 *
 * Module: analysis/watch. Each then reads what the neighbours expect of the
 * other.
 */
#include <math.h>

#include "watcher_parts.h"

#define HOURS WATCH_WEEK /* that are looked at */

/* Whether from..to one sensor fits the other's place much better than its. */
static bool fits(const struct watcher *watcher, size_t sensor, size_t other,
                 size_t from, size_t to) {
    const struct watch_post *posts = watcher->posts;
    double own = 0;
    double theirs = 0;
    size_t count = 0;

    for (size_t i = from; i < to && i < watcher->hour_count; i++) {
        int32_t mine = posts[sensor].words[i].expected;
        int32_t yours = posts[other].words[i].expected;
        double value = sensor_value(&watcher->sensors[sensor],
                                    (double)posts[sensor].means[i] / 16);

        if (posts[sensor].means[i] != SENSOR_NONE && mine != QRES_WATCH_NONE &&
            yours != QRES_WATCH_NONE) {
            own += fabs(value - view_value(&watcher->sensors[sensor],
                                           &posts[sensor].view, mine));
            theirs += fabs(value - view_value(&watcher->sensors[other],
                                              &posts[other].view, yours));
            count++;
        }
    }
    return count >= 12 && theirs < 0.6 * own;
}

static struct watch_event *find_beside(struct watcher *watcher, size_t sensor,
                                       int64_t from_s) {
    size_t end = watcher_first_event(watcher, sensor + 1);

    for (size_t i = watcher_first_event(watcher, sensor); i < end; i++) {
        struct watch_event *event = &watcher->events.items[i];
        int64_t apart = event->from_s - from_s;

        if (event->kind == WATCH_SUSPECT &&
            (apart < 0 ? -apart : apart) <= 3 * 86400) {
            return event;
        }
    }
    return NULL;
}

static void look(struct watcher *watcher, struct watch_event *event) {
    const struct watch_post *post = &watcher->posts[event->sensor];
    size_t from = watch_hour(watcher, event->from_s);
    size_t to = event->to_s == WATCH_LASTS ? from + HOURS
                                           : watch_hour(watcher, event->to_s);

    to = to < from + HOURS ? to : from + HOURS;
    for (size_t i = 0; i < post->neighbour_count; i++) {
        size_t other = post->neighbours[i];
        struct watch_event *theirs = find_beside(watcher, other, event->from_s);

        if (theirs != NULL && fits(watcher, event->sensor, other, from, to) &&
            fits(watcher, other, event->sensor, from, to)) {
            event->swapped_with = other;
            theirs->swapped_with = event->sensor;
            return;
        }
    }
}

void watch_find_swaps(struct watcher *watcher) {
    for (size_t i = 0; i < watcher->events.count; i++) {
        if (watcher->events.items[i].kind == WATCH_SUSPECT &&
            watcher->events.items[i].swapped_with == WATCH_NOBODY) {
            look(watcher, &watcher->events.items[i]);
        }
    }
}
