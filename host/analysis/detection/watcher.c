/*
 * watcher.c: hour by hour, each sensor beside its neighbours.
 *
 * Module: analysis/detection. Spec: spec/arithmetic.md 8.
 */
#include "analysis_detection_private.h"
#include "watcher.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- swaps --------------------------------------------------------------- */

/*
 * Two sensors that changed places. Each then reads what the neighbours expect
 * of the other.
 */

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

/* watcher.c */
static void watch_find_swaps(struct watcher *watcher) {
    for (size_t i = 0; i < watcher->events.count; i++) {
        if (watcher->events.items[i].kind == WATCH_SUSPECT &&
            watcher->events.items[i].swapped_with == WATCH_NOBODY) {
            look(watcher, &watcher->events.items[i]);
        }
    }
}

/* ---- watcher ------------------------------------------------------------- */

int64_t watch_time(const struct watcher *watcher, size_t hour) {
    return watcher->clock.start_s + (int64_t)hour * watcher->clock.hour_s;
}

size_t watch_hour(const struct watcher *watcher, int64_t time_s) {
    return (size_t)((time_s - watcher->clock.start_s) / watcher->clock.hour_s);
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
            theirs[i] = watch_level(watcher, sensor, other, hour);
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
                                watch_level(watcher, sensor, other, i));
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

/* Judges the hours from the start of `day` on, with the state of that time. */
static void judge_from(struct watcher *watcher, size_t day) {
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        watcher->posts[i].watch = watcher->posts[i].past[day];
    }
    for (size_t hour = day * WATCH_DAY; hour < watcher->hour_count; hour++) {
        speak(watcher, hour);
        for (size_t i = 0; i < watcher->sensor_count; i++) {
            if (watcher->posts[i].neighbour_count != 0) {
                judge_hour(watcher, i, hour);
            }
        }
    }
}

/* The last day that starts before any sensor is stuck, or else the first. */
static size_t find_day_before_still(const struct watcher *watcher) {
    size_t first = watcher->hour_count;

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        for (size_t hour = 0; hour < first; hour++) {
            if ((watcher->posts[i].words[hour].state & WORD_STILL) != 0) {
                first = hour;
            }
        }
    }
    return first == 0 ? 0 : (first - 1) / WATCH_DAY;
}

/* ---- all of it ---------------------------------------------------------- */

static bool has_same_scale(const struct watcher *watcher, size_t a, size_t b) {
    const struct sensor_view *first = &watcher->posts[a].view;
    const struct sensor_view *second = &watcher->posts[b].view;

    return watcher->sensors[a].decimals == watcher->sensors[b].decimals &&
           first->lift == second->lift &&
           (first->is_amount || first->shift == second->shift);
}

static void restore_post(struct watch_post *post, const struct watch_memo *memo,
                         size_t hours) {
    post->view = memo->view;
    post->low = memo->low;
    post->high = memo->high;
    post->past[1] = memo->watch;
    post->neighbour_count = memo->neighbour_count;
    for (size_t i = 0; i < QRES_WATCH_PEERS; i++) {
        post->neighbours[i] = memo->neighbours[i];
    }
    for (size_t i = 0; i < hours && (memo->kinds >> WATCH_STILL & 1) != 0;
         i++) {
        post->words[i].state = WORD_STILL;
    }
}

/* `known` is a workspace for three numbers per hour. `memo` may be NULL. */
static int open_post(struct watcher *watcher, size_t index,
                     const struct watch_memo *memo, int64_t *known) {
    const struct sensor *sensor = &watcher->sensors[index];
    struct watch_post *post = &watcher->posts[index];
    size_t hours = watcher->hour_count;
    int64_t *sorted = known + hours;
    size_t count = 0;

    post->words = calloc(hours + 1, sizeof *post->words);
    post->past = calloc(hours / WATCH_DAY + 1, sizeof *post->past);
    post->means = calloc(hours + 1, sizeof *post->means);
    post->interval_s = sensor_interval(sensor, &watcher->clock);
    if (post->words == NULL || post->past == NULL || post->means == NULL ||
        post->interval_s < 0) {
        return QRES_E_MEMORY;
    }
    qres_watch_init(&post->past[0]);
    post->is_fine = 2 * post->interval_s <= watcher->clock.hour_s;
    for (size_t i = 0; i < hours; i++) {
        known[count] = sorted[count] = post->means[i] = sensor_mean(sensor, i);
        count += post->means[i] != SENSOR_NONE;
    }
    if (memo == NULL) {
        sensor_sort(sorted, count);
        post->view = view_choose(known, sorted, count);
        watch_find_edges(post, sorted, count);
    } else {
        restore_post(post, memo, hours);
    }
    while (!has_same_scale(watcher, post->scale, index)) {
        post->scale++;
    }
    for (size_t i = 0; i < hours; i++) {
        post->words[i].level = view_level(sensor, &post->view, sensor,
                                          &post->view, post->means[i]);
        post->words[i].expected = QRES_WATCH_NONE;
        post->words[i].is_outlier =
            post->means[i] != SENSOR_NONE &&
            (post->means[i] < post->low || post->means[i] > post->high);
    }
    return QRES_OK;
}

static int open_posts(struct watcher *watcher,
                      struct watch_memo *const *memos) {
    size_t hours = memos != NULL ? WATCH_DAY : 0;
    int64_t *workspace;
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
    workspace = calloc(3 * hours + 1, sizeof *workspace);
    if (watcher->fit == NULL || watcher->posts == NULL || workspace == NULL) {
        result = QRES_E_MEMORY;
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result =
            open_post(watcher, i, memos != NULL ? memos[i] : NULL, workspace);
    }
    free(workspace);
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
                                .swapped_with = WATCH_NOBODY,
                                .rival = WATCH_NOBODY};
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
    int result = open_posts(watcher, NULL);
    size_t gap_count;

    if (result == QRES_OK) {
        result = watch_choose_references(watcher);
    }
    if (result == QRES_OK) {
        result = watch_choose_neighbours(watcher);
    }
    if (result == QRES_OK) {
        judge_from(watcher, 0);
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_gaps(watcher, i);
    }
    gap_count = watcher->events.count;
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_still(watcher, i);
    }
    if (result == QRES_OK && watcher->events.count != gap_count) {
        /* Again, without the sensors that are stuck. */
        judge_from(watcher, find_day_before_still(watcher));
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = watch_find_suspects(watcher, i);
    }
    if (result == QRES_OK) {
        result = watch_check_days(watcher);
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

/* ---- continuing within a day -------------------------------------------- */

#define RELAPSE_HOURS (4 * WATCH_DAY) /* later ones can undo a fault's end */

/* Adds the hours before `end`. */
static struct watch_repeat extend_repeat(const struct watcher *watcher,
                                         const struct sensor *sensor,
                                         struct watch_repeat repeat,
                                         size_t end) {
    for (size_t i = 0; i < end && i < sensor->hours.count; i++) {
        const struct sensor_hour *hour = &sensor->hours.items[i];

        if (hour->count == 0) {
            continue;
        }
        if (hour->changes || hour->last != repeat.value || repeat.last_s == 0) {
            repeat.from_s = watch_time(watcher, i) + hour->same_s;
        }
        repeat.value = hour->last;
        repeat.last_s = watch_time(watcher, i) + hour->last_s;
    }
    return repeat;
}

/* Of the last readings of its hours. */
static void find_extremes(const struct sensor *sensor, double *min,
                          double *max) {
    *min = HUGE_VAL;
    *max = -HUGE_VAL;
    for (size_t i = 0; i < sensor->hours.count; i++) {
        double last = (double)sensor->hours.items[i].last;

        if (sensor->hours.items[i].count != 0) {
            *min = last < *min ? last : *min;
            *max = last > *max ? last : *max;
        }
    }
}

void watcher_remember(const struct watcher *watcher, size_t sensor, size_t day,
                      struct watch_memo *memo) {
    static const struct watch_repeat none;
    const struct watch_post *post = &watcher->posts[sensor];
    const struct sensor *own = &watcher->sensors[sensor];
    size_t end = watcher_first_event(watcher, sensor + 1);
    double min;
    double max;

    find_extremes(own, &min, &max);
    *memo = (struct watch_memo){
        .view = post->view,
        .morning = extend_repeat(watcher, own, none, day * WATCH_DAY),
        .judged = extend_repeat(watcher, own, none, SIZE_MAX),
        .low = post->low,
        .high = post->high,
        .rest_s = post->rest_s,
        .gap_s = watch_least_gap(post),
        .min = min - (max - min) / 4,
        .max = max + (max - min) / 4,
        .watch = day * WATCH_DAY < watcher->hour_count ? post->past[day]
                                                       : post->watch,
        .neighbour_count = (uint8_t)post->neighbour_count,
        .method = (uint8_t)post->method,
        .decimals = (uint8_t)own->decimals};
    for (size_t i = 0; i < post->neighbour_count; i++) {
        memo->neighbours[i] = (uint8_t)post->neighbours[i];
    }
    for (size_t i = watcher_first_event(watcher, sensor); i < end; i++) {
        const struct watch_event *event = &watcher->events.items[i];

        if (event->to_s == WATCH_LASTS ||
            (event->kind == WATCH_SUSPECT &&
             watch_hour(watcher, event->to_s) + RELAPSE_HOURS >
                 watcher->hour_count)) {
            memo->kinds |= (uint8_t)(1u << event->kind);
        }
    }
}

/* Whether an event of the sensor may have begun or ended since the memo. */
static bool may_have_changed(const struct watcher *watcher, size_t sensor,
                             const struct watch_memo *memo) {
    const struct watch_post *post = &watcher->posts[sensor];
    const struct sensor *own = &watcher->sensors[sensor];
    struct watch_repeat now =
        extend_repeat(watcher, own, memo->morning, SIZE_MAX);
    bool is_suspect = (memo->kinds >> WATCH_SUSPECT & 1) != 0;
    double min;
    double max;

    if ((memo->kinds >> WATCH_MISSING & 1) != 0) {
        return is_suspect || now.last_s != memo->judged.last_s;
    }
    for (size_t i = 0; i < watcher->hour_count; i++) {
        is_suspect |= (post->words[i].state & (WORD_SUSPECT | WORD_STILL)) ==
                      WORD_SUSPECT;
    }
    find_extremes(own, &min, &max);
    return is_suspect || own->decimals != memo->decimals || min < memo->min ||
           max > memo->max ||
           watch_find_end(watcher, sensor) - now.last_s >= memo->gap_s ||
           ((memo->kinds >> WATCH_STILL & 1) != 0
                ? now.from_s != memo->judged.from_s
                : now.last_s - now.from_s >= memo->rest_s);
}

int watcher_resume(struct watcher *watcher, struct watch_memo *const *memos) {
    if (open_posts(watcher, memos) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    judge_from(watcher, 1);
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        if (may_have_changed(watcher, i, memos[i])) {
            return QRES_E_STATE;
        }
    }
    return QRES_OK;
}
