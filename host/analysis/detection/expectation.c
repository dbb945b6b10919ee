/*
 * expectation.c: what a sensor should have read, by what its neighbours did.
 *
 * Module: analysis/detection.
 */
#include <math.h>

#include "analysis_detection_private.h"

struct sums {
    double by;
    double apart;
    double logs;
    double count;
};

/* Hours from..to - 1: how far the sensor was off. */
static struct sums add_up(const struct watcher *watcher, size_t sensor,
                          size_t from, size_t to) {
    const struct sensor *own = &watcher->sensors[sensor];
    const struct watch_post *post = &watcher->posts[sensor];
    struct sums sums = {0, 0, 0, 0};

    for (size_t i = from; i < to; i++) {
        int32_t expected = post->words[i].expected;

        if (expected != QRES_WATCH_NONE && post->means[i] != SENSOR_NONE) {
            double by = sensor_value(own, (double)post->means[i] / 16) -
                        view_value(own, &post->view, expected);

            sums.by += by;
            sums.apart += fabs(by);
            sums.logs += (double)watch_own_level(watcher, sensor, i) - expected;
            sums.count++;
        }
    }
    return sums;
}

/* By how much an event's hours were off, and what they should have been. */
void watch_describe(const struct watcher *watcher, struct watch_event *event) {
    const struct sensor *own = &watcher->sensors[event->sensor];
    const struct watch_post *post = &watcher->posts[event->sensor];
    /* Then what it reads became what is expected. */
    int64_t end =
        event->learned_s < event->to_s ? event->learned_s : event->to_s;
    size_t from = watch_hour(watcher, event->from_s);
    size_t to = from;
    struct sums all;
    struct sums last;

    for (; to < watcher->hour_count && watch_time(watcher, to) < end; to++) {
        int32_t expected = post->words[to].expected;

        if (expected != QRES_WATCH_NONE) {
            double value = view_value(own, &post->view, expected);

            event->low = fmin(event->low, value); /* NaN at first */
            event->high = fmax(event->high, value);
        }
    }
    all = add_up(watcher, event->sensor, from, to);
    last = add_up(watcher, event->sensor,
                  to > from + WATCH_DAY ? to - WATCH_DAY : from, to);
    if (event->kind != WATCH_MISSING && all.count > 0) {
        event->by = all.by / all.count;
        event->by_last = last.by / last.count;
        event->apart = all.apart / all.count;
        event->factor = post->view.is_amount
                            ? exp2(all.logs / all.count / 65536)
                            : (double)NAN;
    }
}

/*
 * The level between the middles of two hours, where several readings make an
 * hour; else that of the hour.
 */
static double level_at(const struct watch_post *post, double hours,
                       size_t count) {
    double middle = fmax(hours - 0.5, 0);
    size_t before = (size_t)middle;
    const struct watch_word *word = &post->words[before];

    if (post->is_fine && before + 1 < count &&
        word[0].expected != QRES_WATCH_NONE &&
        word[1].expected != QRES_WATCH_NONE) {
        return word[0].expected +
               (middle - (double)before) *
                   ((double)word[1].expected - word[0].expected);
    }
    return post->words[(size_t)hours].expected;
}

bool watcher_expect(const struct watcher *watcher, size_t sensor,
                    int64_t time_s, struct watch_estimate *estimate) {
    const struct watch_post *post = &watcher->posts[sensor];
    const struct sensor *own = &watcher->sensors[sensor];
    double hours = (double)(time_s - watcher->clock.start_s) /
                   (double)watcher->clock.hour_s;
    const struct watch_word *word;
    double level;

    if (hours < 0 || hours >= (double)watcher->hour_count) {
        return false;
    }
    word = &post->words[(size_t)hours];
    if (word->expected == QRES_WATCH_NONE) {
        return false;
    }
    level = level_at(post, hours, watcher->hour_count);
    estimate->value = view_value(own, &post->view, level);
    estimate->low = view_value(own, &post->view, level - word->bound);
    estimate->high = view_value(own, &post->view, level + word->bound);
    return true;
}
