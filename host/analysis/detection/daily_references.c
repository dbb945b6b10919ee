/*
 * daily_references.c: finds sensors of any quantity that vary together.
 *
 * Module: analysis/detection.
 *
 * Only the direction of each hour's change since the day before is compared.
 * It does not depend on the unit or the daily pattern, and an offset or a wild
 * reading alters it for one day only.
 */
#include <math.h>
#include <stdlib.h>

#include "analysis_detection_private.h"

#define CANDIDATE_MAX   256 /* adjacent columns that are searched */
#define CORRELATION_MIN 0.1
/* Random walks rarely correlate by more than this / sqrt(days). */
#define CHANCE_MAX  2
#define SLOPE_HOURS 6 /* the changes that show a daily pattern */
#define PATTERN_MIN 0.2

/* A bit for each of 64 hours. */
struct directions {
    uint64_t changes;
    uint64_t rises;
};

/* The changes over `lag` hours, as they were `delay` hours earlier. */
static void read_directions(const struct watch_post *post, size_t hours,
                            size_t lag, size_t delay, struct directions *out) {
    for (size_t i = 0; i <= hours / 64; i++) {
        out[i] = (struct directions){0, 0};
    }
    for (size_t i = lag + delay; i < hours; i++) {
        int64_t now = post->means[i - delay];
        int64_t before = post->means[i - delay - lag];

        if (now != SENSOR_NONE && before != SENSOR_NONE) {
            out[i / 64].changes |= (uint64_t)(now != before) << i % 64;
            out[i / 64].rises |= (uint64_t)(now > before) << i % 64;
        }
    }
}

/* The phi coefficient. Sets `*is_real` if chance does not explain it. */
static double correlate(const struct directions *a, const struct directions *b,
                        size_t size, bool *is_real) {
    double n = 0;
    double x = 0;
    double y = 0;
    double xy = 0;
    double phi;

    for (size_t i = 0; i < size; i++) {
        uint64_t both = a[i].changes & b[i].changes;

        n += __builtin_popcountll(both);
        x += __builtin_popcountll(both & a[i].rises);
        y += __builtin_popcountll(both & b[i].rises);
        xy += __builtin_popcountll(a[i].rises & b[i].rises);
    }
    phi = (n * xy - x * y) / sqrt(x * (n - x) * y * (n - y) + 1);
    *is_real |= fabs(phi) >
                fmax(CORRELATION_MIN, CHANCE_MAX * sqrt(WATCH_DAY / (n + 1)));
    return n < WATCH_WEEK / 2.0 ? 0 : phi;
}

/* `spare` is a workspace for the directions of two sensors. */
static bool has_pattern(const struct watch_post *post, size_t hours,
                        size_t period, struct directions *spare) {
    size_t size = hours / 64 + 1;
    bool is_real = false;

    read_directions(post, hours, SLOPE_HOURS, 0, spare);
    read_directions(post, hours, SLOPE_HOURS, period, spare + size);
    return correlate(spare, spare + size, size, &is_real) > PATTERN_MIN;
}

static void choose_references(struct watcher *watcher, size_t own,
                              const struct directions *all, size_t size) {
    struct watch_post *post = &watcher->posts[own];
    double strengths[QRES_WATCH_PEERS + 1] = {0};
    size_t end =
        own < CANDIDATE_MAX / 2 ? CANDIDATE_MAX : own + CANDIDATE_MAX / 2;

    end = end < watcher->sensor_count ? end : watcher->sensor_count;
    for (size_t i = end > CANDIDATE_MAX ? end - CANDIDATE_MAX : 0; i < end;
         i++) {
        size_t at = post->reference_count;
        bool is_real = false;
        double strength = i == own
                              ? 0
                              : fabs(correlate(all + own * size, all + i * size,
                                               size, &is_real));

        post->is_related |= is_real;
        if (strength <= CORRELATION_MIN) {
            continue;
        }
        for (; at != 0 && strengths[at - 1] < strength; at--) {
            strengths[at] = strengths[at - 1];
            post->references[at] = post->references[at - 1];
            post->is_real[at] = post->is_real[at - 1];
        }
        strengths[at] = strength;
        post->references[at] = i;
        post->is_real[at] = is_real;
        post->reference_count += post->reference_count < QRES_WATCH_PEERS;
    }
}

int watch_choose_references(struct watcher *watcher) {
    size_t count = watcher->sensor_count;
    size_t hours = watcher->hour_count / WATCH_DAY * WATCH_DAY;
    size_t size = hours / 64 + 1;
    struct directions *all = calloc(count + 2, size * sizeof *all);

    if (all == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < count; i++) {
        read_directions(&watcher->posts[i], hours, WATCH_DAY, 0,
                        all + i * size);
    }
    for (size_t i = 0; i < count; i++) {
        struct watch_post *post = &watcher->posts[i];

        choose_references(watcher, i, all, size);
        /* Light or power changes too much with use to be checked alone. */
        post->has_pattern =
            !post->view.is_amount &&
            (has_pattern(post, hours, WATCH_DAY, all + count * size) ||
             has_pattern(post, hours, WATCH_WEEK, all + count * size));
    }
    free(all);
    return QRES_OK;
}
