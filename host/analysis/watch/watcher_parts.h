/*
 * watcher_parts.h: what the files behind watcher.h share.
 *
 * Module: analysis/watch.
 */
#ifndef QRES_WATCH_WATCHER_PARTS_H
#define QRES_WATCH_WATCHER_PARTS_H

#include "watcher.h"

#define WATCH_DAY  24 /* hours */
#define WATCH_WEEK 168

/* daily_references.c: sets `references`, `is_related` and `has_pattern`. */
int watch_choose_references(struct watcher *watcher);
/* daily_check.c: after the hourly check, adds events and sets each `method`. */
int watch_check_days(struct watcher *watcher);

/* neighbour_choice.c: who is near whom, by what they read at first. */
int watch_choose_neighbours(struct watcher *watcher);

/* What the neighbours of a sensor said in an hour. */
void watch_hear(const struct watcher *watcher, size_t sensor, size_t hour,
                int32_t theirs[QRES_WATCH_PEERS]);

static inline int32_t watch_own_level(const struct watcher *watcher,
                                      size_t sensor, size_t hour) {
    return watcher->posts[sensor].words[hour].level;
}

/* The level of another sensor in the view of `sensor`. */
static inline int32_t watch_level(const struct watcher *watcher, size_t sensor,
                                  size_t other, size_t hour) {
    const struct watch_post *own = &watcher->posts[sensor];
    const struct watch_post *post = &watcher->posts[other];

    return own->scale == post->scale
               ? post->words[hour].level
               : view_level(&watcher->sensors[sensor], &own->view,
                            &watcher->sensors[other], &post->view,
                            post->means[hour]);
}

/* outliers.c: sets `low` and `high`, from the sorted means. */
void watch_find_edges(struct watch_post *post, const int64_t *sorted,
                      size_t count);
/*
 * Decides which neighbours the sensor ignores in this hour, and writes the
 * levels of the others. Returns `own`, limited if it is an outlier.
 */
int32_t watch_screen(struct watcher *watcher, size_t sensor, size_t hour,
                     int32_t own, int32_t theirs[QRES_WATCH_PEERS]);

struct watch_event watch_event_of(size_t sensor, enum watch_kind kind,
                                  int64_t from_s, int64_t to_s);
int64_t watch_time(const struct watcher *watcher, size_t hour);
size_t watch_hour(const struct watcher *watcher, int64_t time_s);

/*
 * standstill.c: finds where a sensor stands still, marks these hours and adds
 * the events, which exclude the gaps that were added before.
 */
int watch_find_still(struct watcher *watcher, size_t sensor);
static inline int64_t watch_least_gap(const struct watch_post *post) {
    return 6 * post->interval_s > WATCH_LEAST_S ? 6 * post->interval_s
                                                : WATCH_LEAST_S;
}
/* gaps.c */
int watch_find_gaps(struct watcher *watcher, size_t sensor);
int64_t watch_find_end(const struct watcher *watcher, size_t sensor);
/* suspicion.c: the events of hours that are suspect. */
int watch_find_suspects(struct watcher *watcher, size_t sensor);
/*
 * Ends a fault at the hour `end`, or with the last reading before it, and
 * returns that hour. A fault of four weeks since `noticed` counts as learned.
 */
size_t watch_set_end(const struct watcher *watcher, size_t noticed, size_t end,
                     struct watch_event *event);
/* expectation.c: what the words say of an event's hours. */
void watch_describe(const struct watcher *watcher, struct watch_event *event);

#define WATCH_FIT_COUNT   (7 * WATCH_WEEK)
#define WATCH_INPUT_COUNT (1 + QRES_WATCH_PEERS)

/* residuals.c: one hour of the regression on the neighbours, in levels. */
struct watch_fit_row {
    double inputs[WATCH_INPUT_COUNT]; /* 1, then each neighbour's deviation */
    double expected;
    double residual;
    size_t hour;
};

/*
 * Tests an alarm that the core check raised in `hour`. Returns false if the
 * deviation is small and within the normal error of the regression.
 */
bool watch_confirm(struct watcher *watcher, size_t sensor, size_t hour);
/*
 * Writes the residuals of the hours from..end - 1, or NaN where there is none.
 * The regression is fitted to the weeks before the hour `alarm`.
 */
void watch_residuals(struct watcher *watcher, size_t sensor, size_t from,
                     size_t alarm, size_t end, double *residuals);

/*
 * suspicion.c: the index at which a step or, if `may_grow`, a drift starts in
 * the differences, or `count` if there is neither. NaN marks a missing
 * difference. For a drift, the result is the latest start that fits the data.
 */
size_t watch_onset(const double *differences, size_t count, bool may_grow);

#endif
