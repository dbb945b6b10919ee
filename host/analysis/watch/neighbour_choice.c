/*
 * neighbour_choice.c: who is near whom, by what they read.
 *
 * Host room: watch. Spec: spec/arithmetic.md 8.
 */
#include <stdlib.h>
#include <string.h>

#include "watcher_parts.h"

#define HOURS      672 /* that are compared: four weeks */
#define LEAST      72  /* hours in common */
#define CHANGE     36  /* hours, in which a daily rhythm changes, too */
#define BLOCK      336 /* hours between possible beginnings */
#define BLOCKS_MAX 32
#define WORSE      2    /* times as far off as at best is no beginning */
#define PAIRS_MAX  4096 /* more would take too long */

static bool is_same(const char *a, const char *b) {
    return a == NULL || b == NULL || strcmp(a, b) == 0;
}

static bool may_match(const struct sensor *a, const struct sensor *b) {
    return (a->quantity == NULL) == (b->quantity == NULL) &&
           is_same(a->quantity, b->quantity) && is_same(a->unit, b->unit);
}

/* What two sensors have in common, and how far one moves by itself. */
struct pair {
    struct qres_watch_peer candidate;
    struct qres_watch_peer alone;
};

static void add(struct pair *pair, int32_t own, int32_t theirs,
                uint32_t hours) {
    qres_watch_compare(&pair->candidate, own, theirs, hours);
    qres_watch_compare(&pair->alone, own, 0, hours);
}

static int32_t see(const struct watcher *watcher, size_t own, size_t other,
                   size_t hour) {
    return view_level(&watcher->sensors[own], &watcher->posts[own].view,
                      &watcher->sensors[other], &watcher->posts[other].view,
                      watcher->posts[other].means[hour]);
}

/*
 * Their difference from an hour on, while both have readings. Two that wander
 * may stay close by chance, but then their changes have nothing in common.
 */
static struct pair compare(const struct watcher *watcher, size_t own,
                           size_t other, size_t from) {
    struct pair levels = {{0}, {0}};
    struct pair changes = {{0}, {0}};
    int32_t mine[HOURS];
    int32_t theirs[HOURS];
    uint32_t hours = 0;

    for (size_t i = from; i < watcher->hour_count && hours < HOURS; i++) {
        mine[hours] = watch_own_level(watcher, own, i);
        if (mine[hours] == QRES_WATCH_NONE) {
            continue;
        }
        theirs[hours] =
            other == own ? mine[hours] : see(watcher, own, other, i);
        if (theirs[hours] == QRES_WATCH_NONE) {
            continue;
        }
        add(&levels, mine[hours], theirs[hours], hours);
        if (hours >= CHANGE) {
            add(&changes, mine[hours] - mine[hours - CHANGE],
                theirs[hours] - theirs[hours - CHANGE], hours - CHANGE);
        }
        hours++;
    }
    if (hours < (from == 0 ? LEAST : HOURS / 2) ||
        changes.candidate.off >= changes.alone.off) {
        levels.candidate.off = 0;
    }
    return levels;
}

/*
 * How far off the other is. Beside one that was there in its calmest days only,
 * a sensor seems near to everybody: so it is scaled to how far the sensor moves
 * in all hours.
 */
static uint32_t distance(const struct pair *pair, uint32_t alone) {
    uint64_t off = (uint64_t)pair->candidate.off * alone;

    if (off == 0) {
        return 0;
    }
    off = off / pair->alone.off + 1;
    return off > UINT32_MAX ? UINT32_MAX : (uint32_t)off;
}

/* The neighbours from an hour on; returns how far off the second one is. */
static uint32_t choose_from(struct watcher *watcher, size_t own, size_t from,
                            struct qres_watch_peer *candidates) {
    struct watch_post *post = &watcher->posts[own];
    size_t count = watcher->sensor_count;
    uint32_t alone = compare(watcher, own, own, from).alone.off;

    memset(candidates, 0, count * sizeof *candidates);
    for (size_t i = 0; i < count; i++) {
        if (i != own &&
            may_match(&watcher->sensors[own], &watcher->sensors[i])) {
            struct pair pair = compare(watcher, own, i, from);

            candidates[i].off = distance(&pair, alone);
        }
    }
    post->start = from;
    post->neighbour_count =
        qres_watch_choose(candidates, count, alone, post->neighbours);
    return post->neighbour_count < 2 ? UINT32_MAX
                                     : candidates[post->neighbours[1]].off;
}

/*
 * What is known of neighbours begins with the first four weeks; where those
 * were not like the later ones, as when a fleet is being set up, with the first
 * that are.
 */
static void choose(struct watcher *watcher, size_t own,
                   struct qres_watch_peer *candidates) {
    uint32_t offs[BLOCKS_MAX] = {choose_from(watcher, own, 0, candidates)};
    uint32_t best = offs[0];
    size_t pairs = watcher->sensor_count * watcher->sensor_count;
    size_t count = 1;
    size_t first = 0;

    while (pairs <= PAIRS_MAX && count < BLOCKS_MAX &&
           (count + 1) * BLOCK <= watcher->hour_count) {
        offs[count] = choose_from(watcher, own, count * BLOCK, candidates);
        best = offs[count] < best ? offs[count] : best;
        count++;
    }
    while (best != UINT32_MAX && offs[first] / WORSE > best) {
        first++;
    }
    if (count > 1) {
        (void)choose_from(watcher, own, first * BLOCK, candidates);
    }
}

int watch_choose_neighbours(struct watcher *watcher) {
    struct qres_watch_peer *candidates =
        calloc(watcher->sensor_count + 1, sizeof *candidates);

    if (candidates == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        choose(watcher, i, candidates);
    }
    free(candidates);
    return QRES_OK;
}
