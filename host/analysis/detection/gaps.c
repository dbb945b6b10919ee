/*
 * gaps.c: where a sensor says nothing.
 *
 * Module: analysis/detection.
 */
#include <stdlib.h>

#include "analysis_detection_private.h"

/*
 * A gap is told from six hours on, and six times as long as usual. Who is
 * silent every night is not missing: what comes more often than every second
 * week must be twice as long.
 */
static int64_t least_gap(const struct watch_post *post, int64_t *gaps,
                         size_t count, int64_t span_s) {
    size_t rank = (size_t)(span_s / (14 * 86400)) + 4;
    int64_t least = watch_least_gap(post);

    sensor_sort(gaps, count);
    if (count > rank && gaps[count - 1 - rank] >= least) {
        least = 2 * gaps[count - 1 - rank];
    }
    return least;
}

/*
 * Until when it should have said something. Where its file ends, only
 * neighbours that go on tell that the sensor does not.
 */
int64_t watch_find_end(const struct watcher *watcher, size_t sensor) {
    const struct watch_post *post = &watcher->posts[sensor];
    int64_t end = watcher->sensors[sensor].end_s;

    for (size_t i = 0; i < post->neighbour_count; i++) {
        const struct sensor *other = &watcher->sensors[post->neighbours[i]];

        end = other->last_s > end ? other->last_s : end;
    }
    return end;
}

struct reading {
    int64_t first_s; /* of an hour */
    int64_t last_s;
};

static size_t find_readings(const struct watcher *watcher, size_t sensor,
                            struct reading *readings) {
    const struct sensor *own = &watcher->sensors[sensor];
    size_t count = 0;

    for (size_t i = 0; i < own->hours.count; i++) {
        int64_t start = watch_time(watcher, i);

        if (own->hours.items[i].count != 0) {
            readings[count++] =
                (struct reading){start + own->hours.items[i].first_s,
                                 start + own->hours.items[i].last_s};
        }
    }
    return count;
}

static int tell_gaps(struct watcher *watcher, size_t sensor,
                     const struct reading *readings, size_t count,
                     int64_t least) {
    int64_t interval = watcher->posts[sensor].interval_s;
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        bool is_last = i + 1 == count;
        int64_t last = readings[i].last_s;
        int64_t next =
            is_last ? watch_find_end(watcher, sensor) : readings[i + 1].first_s;

        if (next - last - (is_last ? 0 : interval) >= least) {
            struct watch_event event =
                watch_event_of(sensor, WATCH_MISSING, last + interval,
                               is_last ? WATCH_LASTS : next);

            result = ARRAY_PUSH(&watcher->events, event);
        }
    }
    return result;
}

/* What came before the first reading is no gap: the sensor was not there. */
int watch_find_gaps(struct watcher *watcher, size_t sensor) {
    size_t room = watcher->sensors[sensor].hours.count + 1;
    struct reading *readings = malloc(room * sizeof *readings);
    int64_t *gaps = malloc(2 * room * sizeof *gaps);
    int result = readings != NULL && gaps != NULL ? QRES_OK : QRES_E_MEMORY;

    if (result == QRES_OK) {
        size_t count = find_readings(watcher, sensor, readings);

        for (size_t i = 1; i < count; i++) {
            gaps[i - 1] = readings[i].first_s - readings[i - 1].last_s;
        }
        if (count != 0) {
            result = tell_gaps(
                watcher, sensor, readings, count,
                least_gap(&watcher->posts[sensor], gaps, count - 1,
                          readings[count - 1].last_s - readings[0].first_s));
        }
    }
    free(readings);
    free(gaps);
    return result;
}
