/*
 * standstill.c: where a sensor repeats itself while the world goes on.
 *
 * Module: analysis/detection. A dead sensor repeats one reading. So does a
 * healthy one at night, in fog or in a dry week: those are told apart by the
 * neighbours, who stand still as well, and by what the sensor did before.
 */
#include <math.h>
#include <stdlib.h>

#include "analysis_detection_private.h"
#include "fault.h"

#define LEAST_S      (6 * 3600)  /* beside neighbours that move */
#define LEAST_LONE_S (24 * 3600) /* without */

/* Readings that are all the same. */
struct run {
    int64_t value;
    int64_t from_s; /* the first of them */
    int64_t last_s; /* the last */
    int64_t gaps_s; /* between them, without any */
    int64_t to_s;   /* the next that differs, or WATCH_LASTS */
    size_t hour;    /* of from_s */
    size_t end;     /* behind the last hour that has only these */
};

static size_t find_runs(const struct watcher *watcher,
                        const struct sensor *sensor, int64_t pause,
                        struct run *runs) {
    size_t count = 0;

    for (size_t i = 0; i < sensor->hours.count; i++) {
        const struct sensor_hour *hour = &sensor->hours.items[i];
        int64_t start = watch_time(watcher, i);

        if (hour->count == 0) {
            continue;
        }
        if (count != 0 && !hour->changes &&
            start + hour->first_s - runs[count - 1].last_s > pause) {
            /* Nobody knows what it read meanwhile. */
            runs[count - 1].gaps_s +=
                start + hour->first_s - runs[count - 1].last_s;
        }
        if (count != 0 && hour->changes) {
            runs[count - 1].to_s = start + hour->change_s;
        }
        if (count == 0 || hour->changes) {
            runs[count++] = (struct run){.value = hour->last,
                                         .from_s = start + hour->same_s,
                                         .to_s = WATCH_LASTS,
                                         .hour = i};
        }
        runs[count - 1].last_s = start + hour->last_s;
        runs[count - 1].end = i + 1;
    }
    return count;
}

static int64_t length(const struct run *run) {
    return run->last_s - run->from_s - run->gaps_s;
}

/* How far the expected value moved, in bounds; negative: nobody knows. */
static double movement(const struct watch_post *post, const struct run *run) {
    double low = HUGE_VAL;
    double high = -HUGE_VAL;

    for (size_t i = run->hour; i < run->end; i++) {
        const struct watch_word *word = &post->words[i];

        if (word->expected != QRES_WATCH_NONE &&
            post->means[i] != SENSOR_NONE) {
            low = fmin(low, word->expected);
            high = fmax(high, word->expected);
        }
    }
    return high < low ? -1 : (high - low) / post->words[run->hour].bound;
}

/* Whether the sensor has rested at this value at other times: zero, 100 %. */
static bool is_rest(const struct run *runs, size_t count,
                    const struct run *run) {
    for (size_t i = 0; i < count; i++) {
        if (&runs[i] != run && runs[i].value == run->value &&
            length(&runs[i]) >= length(run) / 4) {
            return true;
        }
    }
    return false;
}

static bool is_still(const struct watch_post *post, const struct run *runs,
                     size_t count, const struct run *run, int64_t longest) {
    double moved;
    bool rests;

    if (length(run) < LEAST_S || 2 * length(run) < 3 * longest) {
        return false;
    }
    moved = movement(post, run);
    rests = is_rest(runs, count, run);
    if (moved >= 0) {
        /* In the first week the bound is a guess. */
        return moved > (rests || run->hour < WATCH_WEEK ? 6 : 2);
    }
    return !rests && length(run) >= LEAST_LONE_S && length(run) > 3 * longest &&
           run->hour >= WATCH_WEEK;
}

/* The least length at which is_still() can accept this run or a later one. */
static int64_t find_least_length(const struct watch_post *post,
                                 const struct run *run, int64_t longest) {
    if (post->neighbour_count != 0) {
        return 3 * longest / 2 > LEAST_S ? 3 * longest / 2 : LEAST_S;
    }
    longest =
        run->hour < WATCH_WEEK && length(run) > longest ? length(run) : longest;
    return 3 * longest > LEAST_LONE_S ? 3 * longest : LEAST_LONE_S;
}

static int add_event(struct watcher *watcher, size_t sensor, int64_t from_s,
                     int64_t to_s) {
    struct watch_event event =
        watch_event_of(sensor, WATCH_STILL, from_s, to_s);

    return ARRAY_PUSH(&watcher->events, event);
}

/*
 * Adds an event for each part of the run between the sensor's gaps. A short
 * first or last part is no evidence: it may be a correct reading.
 */
static int tell(struct watcher *watcher, size_t sensor, const struct run *run) {
    int64_t from_s = run->from_s;

    for (size_t i = run->hour; i < run->end; i++) {
        watcher->posts[sensor].words[i].state |= WORD_STILL;
    }
    for (size_t i = 0; i < watcher->events.count; i++) {
        struct watch_event gap = watcher->events.items[i];

        if (gap.sensor != sensor || gap.kind != WATCH_MISSING ||
            gap.from_s <= from_s || gap.from_s >= run->to_s) {
            continue;
        }
        if (from_s != run->from_s || gap.from_s - from_s >= LEAST_S) {
            RETURN_IF_ERROR(add_event(watcher, sensor, from_s, gap.from_s));
        }
        from_s = gap.to_s;
    }
    return from_s < run->to_s &&
                   (run->to_s == WATCH_LASTS || run->to_s - from_s >= LEAST_S)
               ? add_event(watcher, sensor, from_s, run->to_s)
               : QRES_OK;
}

int watch_find_still(struct watcher *watcher, size_t sensor) {
    const struct sensor *own = &watcher->sensors[sensor];
    struct run *runs = malloc((own->hours.count + 1) * sizeof *runs);
    int64_t pause =
        3 * watcher->posts[sensor].interval_s + watcher->clock.hour_s;
    int64_t longest = 0;
    size_t count;
    int result = QRES_OK;

    if (runs == NULL) {
        return QRES_E_MEMORY;
    }
    count = find_runs(watcher, own, pause, runs);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct watch_post *post = &watcher->posts[sensor];

        post->rest_s = find_least_length(post, &runs[i], longest);
        if (is_still(post, runs, count, &runs[i], longest)) {
            result = tell(watcher, sensor, &runs[i]);
        } else if (length(&runs[i]) > longest) {
            longest = length(&runs[i]);
        }
    }
    free(runs);
    return result;
}
