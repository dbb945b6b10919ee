/*
 * neighbour_choice.c: who is near whom, by what they read.
 *
 * Host room: watch. Spec: spec/arithmetic.md 8.
 */
#include <stdlib.h>
#include <string.h>

#include "shortlist.h"
#include "watcher_parts.h"

#define HOURS      672 /* that are compared: four weeks */
#define LEAST      72  /* hours in common */
#define CHANGE     36  /* hours, in which a daily rhythm changes, too */
#define BLOCK      336 /* hours between possible beginnings */
#define BLOCKS_MAX 32
#define WORSE      2    /* times as far off as at best is no beginning */
#define PAIRS_MAX  4096 /* more would take too long */
#define EXACT_MAX  128  /* sensors; more are compared with a shortlist only */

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
        if (theirs[hours] == QRES_WATCH_NONE ||
            watcher->posts[own].words[i].is_outlier !=
                watcher->posts[other].words[i].is_outlier) {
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

/* The sensors that one is compared with. */
struct choice {
    struct qres_watch_peer *candidates; /* [sensor_count] */
    size_t *others;                     /* [count] indices of sensors */
    size_t count;
};

static void list_all(const struct watcher *watcher, size_t own,
                     struct choice *choice) {
    choice->count = 0;
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        if (i != own &&
            may_match(&watcher->sensors[own], &watcher->sensors[i])) {
            choice->others[choice->count++] = i;
        }
    }
}

/* Keeps the nearest, by insertion into the front of the list. */
static void keep_nearest(const float *distances, struct choice *choice) {
    size_t *others = choice->others;
    size_t kept = 0;

    for (size_t i = 0; i < choice->count; i++) {
        size_t other = others[i];
        size_t at = kept;

        for (; at != 0 && distances[others[at - 1]] > distances[other]; at--) {
            others[at] = others[at - 1];
        }
        others[at] = other;
        kept += kept < SHORTLIST_COUNT;
    }
    choice->count = kept;
}

/* The neighbours from an hour on; returns how far off the second one is. */
static uint32_t choose_from(struct watcher *watcher, size_t own, size_t from,
                            const struct choice *choice) {
    struct qres_watch_peer *candidates = choice->candidates;
    struct watch_post *post = &watcher->posts[own];
    size_t count = watcher->sensor_count;
    uint32_t alone = compare(watcher, own, own, from).alone.off;

    memset(candidates, 0, count * sizeof *candidates);
    for (size_t i = 0; i < choice->count; i++) {
        struct pair pair = compare(watcher, own, choice->others[i], from);

        candidates[choice->others[i]].off = distance(&pair, alone);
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
                   const struct choice *choice) {
    uint32_t offs[BLOCKS_MAX] = {choose_from(watcher, own, 0, choice)};
    uint32_t best = offs[0];
    size_t pairs = watcher->sensor_count * watcher->sensor_count;
    size_t count = 1;
    size_t first = 0;

    while (pairs <= PAIRS_MAX && count < BLOCKS_MAX &&
           (count + 1) * BLOCK <= watcher->hour_count) {
        offs[count] = choose_from(watcher, own, count * BLOCK, choice);
        best = offs[count] < best ? offs[count] : best;
        count++;
    }
    while (best != UINT32_MAX && offs[first] / WORSE > best) {
        first++;
    }
    if (count > 1) {
        (void)choose_from(watcher, own, first * BLOCK, choice);
    }
}

int watch_choose_neighbours(struct watcher *watcher) {
    size_t count = watcher->sensor_count;
    struct shortlist list = {0};
    struct choice choice = {0};
    int result = QRES_OK;

    if (watcher->hour_count < LEAST) {
        return QRES_OK; /* no pair has enough hours in common */
    }
    choice.candidates = calloc(count + 1, sizeof *choice.candidates);
    choice.others = calloc(count + 1, sizeof *choice.others);
    if (choice.candidates == NULL || choice.others == NULL) {
        result = QRES_E_MEMORY;
    } else if (count > EXACT_MAX) {
        result = shortlist_open(&list, watcher);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        list_all(watcher, i, &choice);
        if (count > EXACT_MAX && choice.count > SHORTLIST_COUNT) {
            shortlist_measure(&list, i, HOURS);
            keep_nearest(list.distances, &choice);
        }
        choose(watcher, i, &choice);
    }
    shortlist_close(&list);
    free(choice.candidates);
    free(choice.others);
    return result;
}
