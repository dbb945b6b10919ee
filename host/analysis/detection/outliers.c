/*
 * outliers.c: keeps one wild sensor out of the estimates of the others.
 *
 * Module: analysis/detection.
 *
 * Error codes that absent_codes.c does not recognise, and corrupt readings,
 * reach the hourly means. The core check bounds their influence only with three
 * or more neighbours, and only after three weeks of learning.
 */
#include "analysis_detection_private.h"

/* A sensor with a smaller range, in 1/16 steps, mostly rests at one value. */
#define RANGE_MIN 256
/* Two neighbours contradict each other at this many usual deviations. */
#define CONTRADICTION 16
/* A sensor's own outlier counts as an error of at most this many bounds. */
#define OWN_BOUNDS 4

/*
 * Walks outwards from the decile at `from`, to the last mean before a gap that
 * is twice as wide as the range from `base` to it. Returns the end of that gap.
 */
static int64_t find_edge(const int64_t *from, const int64_t *last, int64_t base,
                         int step) {
    for (;; from += step) {
        int64_t range = step * (*from - base);

        if (range >= RANGE_MIN &&
            (from == last || step * (from[step] - *from) > 2 * range)) {
            return qres_abs64(*from) / 2 + (uint64_t)range < INT64_MAX / 2
                       ? *from + step * (2 * range)
                       : *from;
        }
        if (from == last) {
            return step * INT64_MAX;
        }
    }
}

void watch_find_edges(struct watch_post *post, const int64_t *sorted,
                      size_t count) {
    if (count != 0) {
        const int64_t *lower = &sorted[count / 10];
        const int64_t *upper = &sorted[count - 1 - count / 10];

        post->low = find_edge(lower, sorted, *upper, -1);
        post->high = find_edge(upper, &sorted[count - 1], *lower, 1);
    }
}

/*
 * The core check takes the midpoint of two neighbours, however far apart they
 * are. Returns the bit of the one that is further from `reference`, if they
 * contradict each other, and both bits if there is no reference.
 */
static unsigned find_contradiction(const struct qres_watch *watch,
                                   const int32_t *theirs, int32_t reference) {
    int64_t errors[QRES_WATCH_PEERS] = {0};
    unsigned bits[QRES_WATCH_PEERS] = {0};
    uint64_t limit = 0;
    size_t count = 0;

    for (unsigned i = 0; i < QRES_WATCH_PEERS && count <= 2; i++) {
        if (theirs[i] != QRES_WATCH_NONE && watch->peers[i].off != 0) {
            errors[count] =
                64 * ((int64_t)theirs[i] - reference) + watch->peers[i].usual;
            bits[count++] = 1u << i;
            limit += CONTRADICTION * (uint64_t)watch->peers[i].off;
        }
    }
    if (count != 2 || qres_abs64(errors[0] - errors[1]) <= limit) {
        return 0;
    }
    return reference == QRES_WATCH_NONE
               ? bits[0] | bits[1]
               : bits[qres_abs64(errors[1]) > qres_abs64(errors[0])];
}

/* The nearest level to `own` that does not disturb what the sensor learned. */
static int32_t limit_own(struct qres_watch *watch, int32_t own,
                         const int32_t *theirs) {
    struct qres_watch_answer answer;
    int64_t limit;

    qres_watch_step(watch, QRES_WATCH_NONE, theirs, &answer);
    if (answer.voters == 0 || watch->hours < WATCH_DAY) {
        return QRES_WATCH_NONE;
    }
    limit = OWN_BOUNDS * (int64_t)answer.bound;
    return (int32_t)(own > answer.expected + limit   ? answer.expected + limit
                     : own < answer.expected - limit ? answer.expected - limit
                                                     : own);
}

int32_t watch_screen(struct watcher *watcher, size_t sensor, size_t hour,
                     int32_t own, int32_t theirs[QRES_WATCH_PEERS]) {
    struct watch_post *post = &watcher->posts[sensor];
    struct watch_word *word = &post->words[hour];
    bool is_outlier = own != QRES_WATCH_NONE && word->is_outlier;
    unsigned outliers = 0;

    word->ignored = 0;
    watch_hear(watcher, sensor, hour, theirs);
    for (unsigned i = 0; i < post->neighbour_count; i++) {
        if (theirs[i] != QRES_WATCH_NONE &&
            watcher->posts[post->neighbours[i]].words[hour].is_outlier) {
            outliers |= 1u << i;
        }
    }
    /* An outlier that a second sensor shares is a real event. */
    if (!is_outlier && (outliers & (outliers - 1)) == 0) {
        word->ignored = (uint8_t)outliers;
    }
    if (outliers == 0 && !is_outlier && !post->view.is_amount &&
        post->watch.hours >= QRES_WATCH_READY) {
        word->ignored = (uint8_t)find_contradiction(
            &post->watch, theirs,
            own != QRES_WATCH_NONE ? own : word[-1].expected);
    }
    if (word->ignored != 0) {
        watch_hear(watcher, sensor, hour, theirs);
    }
    return is_outlier && outliers == 0 ? limit_own(&post->watch, own, theirs)
                                       : own;
}
