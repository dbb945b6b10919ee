/*
 * neighbour_choice.c: who is near whom, by what they read.
 *
 * Module: analysis/detection. Spec: spec/arithmetic.md 8.
 */
#include <stdlib.h>
#include <string.h>

#include "analysis_detection_private.h"
#include "qres/kernels.h"

#define HOURS      672 /* that are compared: four weeks */
#define LEAST      72  /* hours in common */
#define CHANGE     36  /* hours, in which a daily rhythm changes, too */
#define BLOCK      336 /* hours between possible beginnings */
#define BLOCKS_MAX 32
#define WORSE      2    /* times as far off as at best is no beginning */
#define PAIRS_MAX  4096 /* more would take too long */
#define EXACT_MAX  128  /* sensors; more are compared with a shortlist only */
#define PAIR_LANES 8    /* pairs that are compared at once */

static bool is_same(const char *a, const char *b) {
    return a == NULL || b == NULL || strcmp(a, b) == 0;
}

static bool may_match(const struct sensor *a, const struct sensor *b) {
    return (a->quantity == NULL) == (b->quantity == NULL) &&
           is_same(a->quantity, b->quantity) && is_same(a->unit, b->unit);
}

/* Levels are kept times four, with these flags in the lowest bits. */
#define LEVEL_OUTLIER 1
#define LEVEL_MISSING 2
#define LEVEL_FLAGS   3

/* The levels of each pair in the hours that both sensors have. */
struct pair_lanes {
    int32_t mine[HOURS][PAIR_LANES];
    int32_t theirs[HOURS][PAIR_LANES];
    int32_t counts[PAIR_LANES];
};

/* A struct qres_watch_peer for each pair, and for its first sensor alone. */
struct peer_lanes {
    int32_t usual[2 * PAIR_LANES];
    int32_t off[2 * PAIR_LANES];
};

static inline int32_t limit_size(int32_t value, int32_t max) {
    value = value > max ? max : value;
    return value < -max ? -max : value;
}

/* Rounds half away from zero. */
static inline int32_t divide_by(int32_t value, int32_t half, double inverse) {
    return (int32_t)((value + (value < 0 ? -half : half)) * inverse);
}

/*
 * Gives the results of qres_watch_compare() for the levels or, with a `lag`,
 * for their changes. The lanes share each divisor, so the loops vectorise.
 */
static inline __attribute__((always_inline)) struct peer_lanes
compare_lanes_loop(const struct pair_lanes *pairs, int32_t lag) {
    struct peer_lanes peers = {{0}, {0}};
    int32_t counts[2 * PAIR_LANES];
    int32_t mask = lag != 0 ? ~LEVEL_FLAGS : 0;
    int32_t end = 0;

    for (size_t k = 0; k < 2 * PAIR_LANES; k++) {
        counts[k] = pairs->counts[k % PAIR_LANES] - lag;
        end = counts[k] > end ? counts[k] : end;
    }
    for (int32_t i = 0; i < end; i++) {
        int32_t hours = i < 2 ? 2 : i;
        /* The excess keeps a whole quotient from being rounded down. */
        double inverse = (1 + 0x1p-40) / hours;
        int32_t values[2 * PAIR_LANES];

        for (size_t k = 0; k < PAIR_LANES; k++) {
            int32_t mine = (pairs->mine[i + lag][k] & ~LEVEL_FLAGS) -
                           (pairs->mine[i][k] & mask);
            int32_t theirs = (pairs->theirs[i + lag][k] & ~LEVEL_FLAGS) -
                             (pairs->theirs[i][k] & mask);

            mine = 16 * limit_size(mine, 4 * QRES_WATCH_MOST);
            values[k] = mine - 16 * limit_size(theirs, 4 * QRES_WATCH_MOST);
            values[PAIR_LANES + k] = mine;
        }
        if (i == 0) {
            memcpy(peers.usual, values, sizeof values);
        }
        for (size_t k = 0; k < 2 * PAIR_LANES; k++) {
            int32_t beside = limit_size(values[k] - peers.usual[k], 1 << 25);
            int32_t step =
                divide_by(abs(beside) - peers.off[k], hours / 2, inverse);
            int32_t off = peers.off[k] + (step & -(int32_t)(i < counts[k]));

            peers.usual[k] += divide_by(beside, hours / 2, inverse);
            peers.off[k] = off > 1 ? off : 1;
        }
    }
    return peers;
}

#ifdef QRES_AVX2
QRES_AVX2 static struct peer_lanes
compare_lanes_avx2(const struct pair_lanes *pairs, int32_t lag) {
    return compare_lanes_loop(pairs, lag);
}
#endif

static struct peer_lanes compare_lanes(const struct pair_lanes *pairs,
                                       int32_t lag) {
#ifdef QRES_AVX2
    if ((qres_kernels_here() & QRES_KERNEL_AVX2) != 0) {
        return compare_lanes_avx2(pairs, lag);
    }
#endif
    return compare_lanes_loop(pairs, lag);
}

/* The sensors that one is compared with. */
struct choice {
    struct qres_watch_peer *candidates; /* [sensor_count] */
    size_t *others;                     /* [count] indices of sensors */
    size_t count;
    size_t hours;        /* that are compared, at most HOURS */
    uint32_t alone;      /* how far the sensor moved in them */
    size_t begin;        /* of its readings; earlier blocks repeat the first */
    bool has_short_pair; /* which only the first block accepts */
    struct pair_lanes *pairs;
    /* The levels of all sensors on the current scale, computed on demand. */
    int32_t *levels;      /* [sensor_count][hour_count] */
    size_t *level_counts; /* [sensor_count] */
};

/* The levels of `other`, of which at least those before `end` are set. */
static const int32_t *load_levels(const struct watcher *watcher, size_t own,
                                  size_t other, size_t end,
                                  const struct choice *choice) {
    int32_t *levels = choice->levels + other * watcher->hour_count;

    for (size_t i = choice->level_counts[other]; i < end; i++) {
        int32_t level = watch_level(watcher, own, other, i);

        levels[i] =
            level == QRES_WATCH_NONE
                ? LEVEL_MISSING
                : 4 * level +
                      LEVEL_OUTLIER * watcher->posts[other].words[i].is_outlier;
        choice->level_counts[other] = i + 1;
    }
    return levels;
}

static void fill_lane(const struct watcher *watcher, size_t own, size_t other,
                      size_t from, const struct choice *choice, size_t lane) {
    struct pair_lanes *pairs = choice->pairs;
    size_t count = 0;

    for (size_t i = from > choice->begin ? from : choice->begin;
         i < watcher->hour_count && count < choice->hours;) {
        size_t end = i + choice->hours - count;
        const int32_t *mine;
        const int32_t *theirs;

        end = end < watcher->hour_count ? end : watcher->hour_count;
        mine = load_levels(watcher, own, own, end, choice);
        theirs = load_levels(watcher, own, other, end, choice);
        for (; i < end; i++) {
            int32_t level = mine[i];
            int32_t their_level = theirs[i];

            pairs->mine[count][lane] = level;
            pairs->theirs[count][lane] = their_level;
            count += (((level ^ their_level) & LEVEL_FLAGS) |
                      (level & LEVEL_MISSING)) == 0;
        }
    }
    pairs->counts[lane] = (int32_t)count;
}

/*
 * How far off the other is. Beside one that was there in its calmest days only,
 * a sensor seems near to everybody: so it is scaled to how far the sensor moves
 * in all hours.
 */
static uint32_t distance(const struct peer_lanes *peers, size_t lane,
                         uint32_t alone) {
    uint64_t off = (uint64_t)peers->off[lane] * alone /
                       (uint64_t)peers->off[PAIR_LANES + lane] +
                   1;

    return off > UINT32_MAX ? UINT32_MAX : (uint32_t)off;
}

/*
 * Measures the candidates from `first` on, as many as there are lanes. Number
 * 0 is the sensor itself, and sets `alone`. Two sensors that wander may stay
 * close by chance, but then their changes have nothing in common.
 */
static void measure_lanes(const struct watcher *watcher, size_t own,
                          size_t from, struct choice *choice, size_t first,
                          uint32_t *alone) {
    int32_t *counts = choice->pairs->counts;
    struct peer_lanes levels;
    struct peer_lanes changes;

    memset(counts, 0, sizeof choice->pairs->counts);
    for (size_t k = 0; k < PAIR_LANES && first + k <= choice->count; k++) {
        fill_lane(watcher, own,
                  first + k == 0 ? own : choice->others[first + k - 1], from,
                  choice, k);
    }
    levels = compare_lanes(choice->pairs, 0);
    *alone = first == 0 ? (uint32_t)levels.off[PAIR_LANES] : *alone;
    for (size_t k = 0; k < PAIR_LANES; k++) {
        choice->has_short_pair |= counts[k] >= LEAST && counts[k] < HOURS / 2;
        /* qres_watch_choose() would reject one beyond 7/8. */
        if (first + k == 0 || counts[k] < (from == 0 ? LEAST : HOURS / 2) ||
            8 * (uint64_t)distance(&levels, k, *alone) >=
                7 * (uint64_t)*alone) {
            counts[k] = 0;
        }
    }
    changes = compare_lanes(choice->pairs, CHANGE);
    for (size_t k = 0; k < PAIR_LANES; k++) {
        if (counts[k] != 0 && changes.off[k] < changes.off[PAIR_LANES + k]) {
            choice->candidates[choice->others[first + k - 1]].off =
                distance(&levels, k, *alone);
        }
    }
}

static void list_all(const struct watcher *watcher, size_t own,
                     struct choice *choice) {
    choice->count = 0;
    choice->hours = HOURS;
    choice->has_short_pair = false;
    choice->begin = 0;
    while (choice->begin < watcher->hour_count &&
           watcher->posts[own].means[choice->begin] == SENSOR_NONE) {
        choice->begin++;
    }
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
                            struct choice *choice) {
    struct qres_watch_peer *candidates = choice->candidates;
    struct watch_post *post = &watcher->posts[own];
    size_t count = watcher->sensor_count;

    memset(candidates, 0, count * sizeof *candidates);
    for (size_t i = 0; i <= choice->count; i += PAIR_LANES) {
        measure_lanes(watcher, own, from, choice, i, &choice->alone);
    }
    post->start = from;
    post->neighbour_count =
        qres_watch_choose(candidates, count, choice->alone, post->neighbours);
    return post->neighbour_count < 2 ? UINT32_MAX
                                     : candidates[post->neighbours[1]].off;
}

/*
 * What is known of neighbours begins with the first four weeks; where those
 * were not like the later ones, as when a fleet is being set up, with the first
 * that are.
 */
static void choose(struct watcher *watcher, size_t own, struct choice *choice) {
    uint32_t offs[BLOCKS_MAX] = {choose_from(watcher, own, 0, choice)};
    uint32_t best = offs[0];
    size_t pairs = watcher->sensor_count * watcher->sensor_count;
    size_t count = 1;
    size_t first = 0;
    const struct watch_post earliest = watcher->posts[own];

    while (pairs <= PAIRS_MAX && count < BLOCKS_MAX &&
           (count + 1) * BLOCK <= watcher->hour_count) {
        offs[count] = count * BLOCK <= choice->begin && !choice->has_short_pair
                          ? offs[0]
                          : choose_from(watcher, own, count * BLOCK, choice);
        best = offs[count] < best ? offs[count] : best;
        count++;
    }
    while (best != UINT32_MAX && offs[first] / WORSE > best) {
        first++;
    }
    if (first == 0) {
        watcher->posts[own] = earliest;
    } else if (first != count - 1) {
        (void)choose_from(watcher, own, first * BLOCK, choice);
    }
}

/*
 * A fault in the first weeks hides a sensor's neighbours, but not its
 * references. They become neighbours if they were very close in the first days.
 */
static void choose_early(struct watcher *watcher, size_t own,
                         struct choice *choice) {
    const struct watch_post post = watcher->posts[own];
    uint32_t off;

    choice->count = 0;
    choice->hours = QRES_WATCH_READY;
    for (size_t i = 0; i < post.reference_count; i++) {
        if (may_match(&watcher->sensors[own],
                      &watcher->sensors[post.references[i]])) {
            choice->others[choice->count++] = post.references[i];
        }
    }
    off = choose_from(watcher, own, 0, choice);
    if (off > choice->alone / 4) {
        watcher->posts[own] = post;
    }
}

/* Chooses for all sensors with the scale of `first`, which share levels. */
static void choose_on_scale(struct watcher *watcher, size_t first,
                            struct shortlist *list, struct choice *choice) {
    size_t count = watcher->sensor_count;

    memset(choice->level_counts, 0, count * sizeof *choice->level_counts);
    for (size_t i = first; i < count; i++) {
        if (watcher->posts[i].scale != first) {
            continue;
        }
        list_all(watcher, i, choice);
        if (count > EXACT_MAX && choice->count > SHORTLIST_COUNT) {
            shortlist_measure(list, i, HOURS);
            keep_nearest(list->distances, choice);
        }
        if (choice->count != 0) {
            choose(watcher, i, choice);
        }
        if (watcher->posts[i].neighbour_count < 2 &&
            watcher->posts[i].is_related) {
            choose_early(watcher, i, choice);
        }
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
    choice.pairs = calloc(1, sizeof *choice.pairs);
    choice.levels = calloc(count + 1, watcher->hour_count * sizeof(int32_t));
    choice.level_counts = calloc(count + 1, sizeof *choice.level_counts);
    if (choice.candidates == NULL || choice.others == NULL ||
        choice.pairs == NULL || choice.levels == NULL ||
        choice.level_counts == NULL) {
        result = QRES_E_MEMORY;
    } else if (count > EXACT_MAX) {
        result = shortlist_open(&list, watcher);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        if (watcher->posts[i].scale == i) {
            choose_on_scale(watcher, i, &list, &choice);
        }
    }
    shortlist_close(&list);
    free(choice.candidates);
    free(choice.others);
    free(choice.pairs);
    free(choice.levels);
    free(choice.level_counts);
    return result;
}
