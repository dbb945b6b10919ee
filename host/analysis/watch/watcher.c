/*
 * watcher.c: hour by hour, each sensor beside its neighbours.
 *
 * Host room: watch. Spec: spec/arithmetic.md 8.
 */
#include "watcher.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "watcher_parts.h"

int64_t watch_time(const struct watcher *watcher, size_t hour) {
    return watcher->clock.start_s + (int64_t)hour * watcher->clock.hour_s;
}

size_t watch_hour(const struct watcher *watcher, int64_t time_s) {
    return (size_t)((time_s - watcher->clock.start_s) / watcher->clock.hour_s);
}

int32_t watch_own_level(const struct watcher *watcher, size_t sensor,
                        size_t hour) {
    const struct sensor *own = &watcher->sensors[sensor];
    const struct sensor_view *view = &watcher->posts[sensor].view;

    return view_level(own, view, own, view, watcher->posts[sensor].means[hour]);
}

void watch_hear(const struct watcher *watcher, size_t sensor, size_t hour,
                int32_t theirs[QRES_WATCH_PEERS]) {
    const struct watch_post *post = &watcher->posts[sensor];

    for (size_t i = 0; i < QRES_WATCH_PEERS; i++) {
        size_t other = post->neighbours[i];

        theirs[i] = QRES_WATCH_NONE;
        if (i < post->neighbour_count &&
            (post->words[hour].ignored >> i & 1) == 0 &&
            (watcher->posts[other].words[hour].state & WORD_SPOKEN) != 0) {
            theirs[i] = view_level(&watcher->sensors[sensor], &post->view,
                                   &watcher->sensors[other],
                                   &watcher->posts[other].view,
                                   watcher->posts[other].means[hour]);
        }
    }
}

/* Who is missing, stands still or was suspect in the last hour has no vote. */
static void speak(struct watcher *watcher, size_t hour) {
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        struct watch_word *word = &watcher->posts[i].words[hour];
        bool is_suspect = hour != 0 && (word[-1].state & WORD_SUSPECT) != 0;

        word->state &= WORD_STILL;
        if ((word->state & WORD_STILL) == 0 && !is_suspect &&
            hour >= watcher->posts[i].start &&
            watcher->posts[i].means[hour] != SENSOR_NONE) {
            word->state |= WORD_SPOKEN;
        }
    }
}

/* What is usual between a sensor and another one, by the last week of both. */
static struct qres_watch_peer compare(const struct watcher *watcher,
                                      size_t sensor, size_t other,
                                      size_t hour) {
    const struct watch_post *own = &watcher->posts[sensor];
    const struct watch_post *post = &watcher->posts[other];
    int64_t away[WATCH_WEEK];
    int64_t count = 0;
    int64_t sum = 0;
    int64_t off = 0;

    for (size_t i = hour < WATCH_WEEK ? 0 : hour - WATCH_WEEK + 1; i <= hour;
         i++) {
        if (own->means[i] != SENSOR_NONE && post->means[i] != SENSOR_NONE &&
            ((own->words[i].state | post->words[i].state) & WORD_STILL) == 0) {
            away[count] = 64 * ((int64_t)watch_own_level(watcher, sensor, i) -
                                view_level(&watcher->sensors[sensor],
                                           &own->view, &watcher->sensors[other],
                                           &post->view, post->means[i]));
            sum += away[count++];
        }
    }
    if (count == 0) {
        return (struct qres_watch_peer){0};
    }
    for (int64_t i = 0; i < count; i++) {
        off += llabs(away[i] - sum / count);
    }
    return (struct qres_watch_peer){.usual = (int32_t)(sum / count),
                                    .off = (uint32_t)(off / count + 1)};
}

/* It was moved or replaced: what was usual between it and others is not. */
static void learn_anew(struct watcher *watcher, size_t sensor, size_t hour) {
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        struct watch_post *post = &watcher->posts[i];

        for (size_t k = 0; k < post->neighbour_count; k++) {
            if (post->neighbours[k] == sensor) {
                post->watch.peers[k] = compare(watcher, i, sensor, hour);
            }
        }
    }
}

/*
 * Lowers the scores to just below their thresholds. The sensor keeps its vote
 * and goes on learning, and a lasting deviation is tested again within hours.
 */
static void dismiss_alarm(struct qres_watch *watch) {
    watch->suspect = 0;
    watch->slow = (int16_t)(watch->slow - watch->slow / 32);
    watch->rough = (uint16_t)(watch->rough - watch->rough / 32);
}

static void judge_hour(struct watcher *watcher, size_t sensor, size_t hour) {
    struct watch_post *post = &watcher->posts[sensor];
    struct watch_word *word = &post->words[hour];
    bool was_suspect = post->watch.suspect != 0;
    struct qres_watch_answer answer;
    int32_t theirs[QRES_WATCH_PEERS];
    int32_t own = (word->state & WORD_STILL) != 0
                      ? QRES_WATCH_NONE
                      : watch_own_level(watcher, sensor, hour);

    if (hour % WATCH_DAY == 0) {
        post->past[hour / WATCH_DAY] = post->watch;
    }
    if (hour < post->start) {
        word->expected = QRES_WATCH_NONE;
        return;
    }
    own = watch_screen(watcher, sensor, hour, own, theirs);
    qres_watch_step(&post->watch, own, theirs, &answer);
    if (!was_suspect && answer.suspect != 0 &&
        !watch_confirm(watcher, sensor, hour)) {
        dismiss_alarm(&post->watch);
    }
    if (own != QRES_WATCH_NONE && post->watch.hours == 0) {
        learn_anew(watcher, sensor, hour);
    }
    /* What is usual takes a day to know. */
    word->expected =
        post->watch.hours < WATCH_DAY ? QRES_WATCH_NONE : answer.expected;
    word->bound = answer.bound;
    word->state |= post->watch.suspect != 0 ? WORD_SUSPECT : 0;
}

static void judge_all(struct watcher *watcher) {
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        qres_watch_init(&watcher->posts[i].watch);
    }
    for (size_t hour = 0; hour < watcher->hour_count; hour++) {
        speak(watcher, hour);
        for (size_t i = 0; i < watcher->sensor_count; i++) {
            judge_hour(watcher, i, hour);
        }
    }
}

/* ---- all of it ---------------------------------------------------------- */

static int open_posts(struct watcher *watcher) {
    size_t hours = 0;
    int result = QRES_OK;

    /* Once; to judge anew, free it first. */
    QRES_ASSERT(watcher->clock.hour_s > 0 && watcher->posts == NULL);
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        hours = watcher->sensors[i].hours.count > hours
                    ? watcher->sensors[i].hours.count
                    : hours;
    }
    watcher->hour_count = hours;
    watcher->fit = malloc(WATCH_FIT_COUNT * sizeof *watcher->fit);
    watcher->posts = calloc(watcher->sensor_count + 1, sizeof *watcher->posts);
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        struct watch_post *post =
            watcher->posts != NULL ? &watcher->posts[i] : NULL;

        if (post == NULL || watcher->fit == NULL) {
            return QRES_E_MEMORY;
        }
        post->words = calloc(hours + 1, sizeof *post->words);
        post->past = calloc(hours / WATCH_DAY + 1, sizeof *post->past);
        post->means = calloc(hours + 1, sizeof *post->means);
        if (post->words == NULL || post->past == NULL || post->means == NULL) {
            return QRES_E_MEMORY;
        }
        for (size_t k = 0; k < hours; k++) {
            post->means[k] = sensor_mean(&watcher->sensors[i], k);
        }
        post->interval_s =
            sensor_interval(&watcher->sensors[i], &watcher->clock);
        if (post->interval_s < 0) {
            return QRES_E_MEMORY;
        }
        post->is_fine = 2 * post->interval_s <= watcher->clock.hour_s;
        RETURN_IF_ERROR(view_choose(&post->view, &watcher->sensors[i]));
        result = watch_mark_outliers(watcher, i);
    }
    return result;
}

struct watch_event watch_event_of(size_t sensor, enum watch_kind kind,
                                  int64_t from_s, int64_t to_s) {
    QRES_ASSERT(to_s > from_s);
    return (struct watch_event){.sensor = sensor,
                                .kind = kind,
                                .from_s = from_s,
                                .to_s = to_s,
                                .learned_s = WATCH_LASTS,
                                .by = (double)NAN,
                                .by_last = (double)NAN,
                                .apart = (double)NAN,
                                .factor = (double)NAN,
                                .low = (double)NAN,
                                .high = (double)NAN,
                                .swapped_with = WATCH_NOBODY};
}

int watch_add_event(struct watcher *watcher, const struct watch_event *event) {
    return ARRAY_PUSH(&watcher->events, *event);
}

static int by_time(const void *a, const void *b) {
    const struct watch_event *x = a;
    const struct watch_event *y = b;

    return x->sensor != y->sensor   ? (x->sensor > y->sensor) * 2 - 1
           : x->from_s != y->from_s ? (x->from_s > y->from_s) * 2 - 1
                                    : (int)x->kind - (int)y->kind;
}

size_t watcher_first_event(const struct watcher *watcher, size_t sensor) {
    size_t low = 0;
    size_t high = watcher->events.count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (watcher->events.items[middle].sensor < sensor) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static bool is_same_gap(const struct watch_event *a,
                        const struct watch_event *b) {
    return a->kind == WATCH_MISSING && b->kind == WATCH_MISSING &&
           a->from_s == b->from_s && a->to_s == b->to_s;
}

/* A common gap is among the events of the first sensor. */
static void mark_common_gaps(struct watcher *watcher) {
    struct watch_event *events = watcher->events.items;
    size_t first_end = watcher_first_event(watcher, 1);

    for (size_t i = 0; i < first_end && watcher->sensor_count > 1; i++) {
        size_t count = 0;

        for (size_t k = 0; k < watcher->events.count; k++) {
            count += is_same_gap(&events[i], &events[k]);
        }
        for (size_t k = 0;
             k < watcher->events.count && count == watcher->sensor_count; k++) {
            events[k].is_common |= is_same_gap(&events[i], &events[k]);
        }
    }
}

int watcher_judge(struct watcher *watcher) {
    int result = open_posts(watcher);
    size_t gap_count;

    if (result == QRES_OK) {
        result = watch_choose_neighbours(watcher);
    }
    if (result == QRES_OK) {
        judge_all(watcher);
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_gaps(watcher, i);
    }
    gap_count = watcher->events.count;
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_still(watcher, i);
    }
    if (result == QRES_OK && watcher->events.count != gap_count) {
        judge_all(watcher); /* without those who stand still */
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_suspects(watcher, i);
    }
    if (result == QRES_OK && watcher->events.count != 0) {
        ARRAY_SORT(&watcher->events, by_time);
        watch_find_swaps(watcher);
        mark_common_gaps(watcher);
        for (size_t i = 0; i < watcher->events.count; i++) {
            watch_describe(watcher, &watcher->events.items[i]);
        }
    }
    return result;
}

void watcher_drop_lone(struct watcher *watcher) {
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        const char *own = watcher->sensors[i].quantity;
        bool is_alone = own != NULL;

        for (size_t k = 0; k < watcher->sensor_count && is_alone; k++) {
            is_alone = k == i || watcher->sensors[k].quantity == NULL ||
                       strcmp(own, watcher->sensors[k].quantity) != 0;
        }
        if (is_alone) {
            watcher->sensors[i].quantity = NULL;
        }
    }
}

bool watcher_is_ready(const struct watcher *watcher, size_t sensor) {
    size_t count = 0;

    QRES_ASSERT(sensor < watcher->sensor_count && watcher->posts != NULL);
    for (size_t i = 0; i < watcher->hour_count; i++) {
        count += watcher->posts[sensor].means[i] != SENSOR_NONE;
    }
    return count >= QRES_WATCH_READY;
}

void watcher_free(struct watcher *watcher) {
    for (size_t i = 0; watcher->posts != NULL && i < watcher->sensor_count;
         i++) {
        free(watcher->posts[i].words);
        free(watcher->posts[i].past);
        free(watcher->posts[i].means);
    }
    free(watcher->posts);
    ARRAY_FREE(&watcher->events);
    free(watcher->fit);
    watcher->fit = NULL;
    watcher->posts = NULL;
}
