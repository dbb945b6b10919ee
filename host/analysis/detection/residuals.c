/*
 * residuals.c: the part of a deviation that the neighbours cannot explain.
 *
 * Module: analysis/detection.
 *
 * The core check assumes a constant difference between two sensors. Real
 * differences follow the weather: barometers with different altitudes or
 * temperature coefficients diverge in a cold week. The same weather also
 * separates the neighbours from each other, so a linear regression on their
 * deviations from the estimate predicts the sensor's own deviation. A fault
 * does not affect the neighbours and remains in the residual.
 */
#include <math.h>

#include "analysis_detection_private.h"

/* Hours before an alarm that may contain the fault and are not fitted. */
#define GUARD_HOURS (5 * WATCH_DAY)
/* Stopping early regularises the fit, whose inputs are collinear. */
#define PASS_COUNT 8
/* Limits a faulty neighbour's input, in its mean absolute deviations. */
#define INPUT_MAX 4
/*
 * An alarm is confirmed if the last day's residual exceeds either a multiple of
 * the normal residual or a fraction of the measured quantity's variation. The
 * second limit preserves the sensitivity of the core check for noisy sensors.
 */
#define RESIDUAL_FACTOR    4
#define VARIATION_FRACTION (1.0 / 16)
#define WANDER_MAX         5
#define SLOWNESS_MIN       0.4
#define HALF_DAY           12

/* Returns false if the hour has no usable reading or no estimate. */
static bool read_row(const struct watcher *watcher, size_t sensor, size_t hour,
                     struct qres_watch *state, struct watch_fit_row *row) {
    int32_t own = watch_own_level(watcher, sensor, hour);
    int32_t theirs[QRES_WATCH_PEERS];
    struct qres_watch_answer answer;

    if (own == QRES_WATCH_NONE ||
        (watcher->posts[sensor].words[hour].state & WORD_STILL) != 0) {
        return false;
    }
    watch_hear(watcher, sensor, hour, theirs);
    qres_watch_step(state, QRES_WATCH_NONE, theirs, &answer);
    row->hour = hour;
    row->expected = answer.expected;
    row->residual = own - row->expected;
    row->inputs[0] = 1;
    for (size_t i = 0; i < QRES_WATCH_PEERS; i++) {
        const struct qres_watch_peer *peer = &state->peers[i];
        double input = theirs[i] + peer->usual / 64.0 - row->expected;
        double limit =
            theirs[i] == QRES_WATCH_NONE ? 0 : peer->off / 64.0 * INPUT_MAX;

        row->inputs[i + 1] = fmax(-limit, fmin(input, limit));
    }
    return answer.voters != 0;
}

/*
 * Fills watcher->fit with the hours before `end`, newest first, and returns
 * their number. Skips earlier faults, wild hours and the time before a move.
 */
static size_t read_rows(const struct watcher *watcher, size_t sensor,
                        size_t alarm, size_t end) {
    const struct watch_post *post = &watcher->posts[sensor];
    struct qres_watch state = post->past[alarm / WATCH_DAY];
    size_t count = 0;

    for (size_t hour = end; hour-- > post->start && count < WATCH_FIT_COUNT;) {
        if (hour + WATCH_DAY <= alarm) {
            const struct qres_watch *day = &post->past[hour / WATCH_DAY];

            if (day[0].hours > day[1].hours) {
                break;
            }
            if ((post->words[hour].state & WORD_SUSPECT) != 0 ||
                (post->words[hour].is_outlier && hour + GUARD_HOURS < alarm)) {
                continue;
            }
        }
        count += read_row(watcher, sensor, hour, &state, &watcher->fit[count]);
    }
    return count;
}

/*
 * Fits the older rows by coordinate descent, and subtracts the fit from all
 * rows. Returns the first row that was fitted.
 */
static size_t regress(struct watch_fit_row *rows, size_t count, size_t guard) {
    size_t first = guard < count / 2 ? guard : count / 2;

    for (size_t step = 0; step < PASS_COUNT * WATCH_INPUT_COUNT; step++) {
        size_t input = step % WATCH_INPUT_COUNT;
        double xx = 1; /* not 0: an absent neighbour has only zeros */
        double xy = 0;

        for (size_t i = first; i < count; i++) {
            xx += rows[i].inputs[input] * rows[i].inputs[input];
            xy += rows[i].inputs[input] * rows[i].residual;
        }
        for (size_t i = 0; i < count; i++) {
            rows[i].residual -= xy / xx * rows[i].inputs[input];
        }
    }
    return first;
}

static double mean_residual(const struct watch_fit_row *rows, size_t count) {
    double sum = 0;

    for (size_t i = 0; i < count; i++) {
        sum += fabs(rows[i].residual);
    }
    return sum / (double)count;
}

/* The mean absolute deviation of the measured quantity itself. */
static double variation(const struct watch_fit_row *rows, size_t count) {
    double sum = 0;
    double spread = 0;

    for (size_t i = 0; i < count; i++) {
        sum += rows[i].expected;
    }
    for (size_t i = 0; i < count; i++) {
        spread += fabs(rows[i].expected - sum / (double)count);
    }
    return spread / (double)count;
}

/*
 * How many normal residuals a healthy sensor can stray for days. That is far if
 * its residual is both large beside the daily swing and slow to change, as
 * between rooms. Otherwise the result is 0.
 */
static double wander_factor(const struct watch_fit_row *rows, size_t count,
                            double normal) {
    double hours = (double)(count - HALF_DAY);
    double swing = 1;
    double change = 1;
    double slowness;

    for (size_t i = HALF_DAY; i < count; i++) {
        swing += fabs(rows[i].expected - rows[i - HALF_DAY].expected);
        change += fabs(rows[i].residual - rows[i - 1].residual);
    }
    slowness = (normal * hours / swing) * (normal * hours / change);
    return slowness < SLOWNESS_MIN ? 0 : WANDER_MAX * fmin(1, slowness);
}

bool watch_confirm(struct watcher *watcher, size_t sensor, size_t hour) {
    struct watch_fit_row *rows = watcher->fit;
    size_t count = read_rows(watcher, sensor, hour, hour + 1);
    size_t first;
    double normal;
    double recent;

    if (count < WATCH_WEEK) {
        return true;
    }
    first = regress(rows, count, GUARD_HOURS);
    normal = mean_residual(rows + first, count - first);
    recent = mean_residual(rows, WATCH_DAY);
    if (!watcher->posts[sensor].view.is_amount &&
        recent < normal * wander_factor(rows + first, count - first, normal)) {
        return false;
    }
    return recent > fmin(RESIDUAL_FACTOR * normal,
                         VARIATION_FRACTION * variation(rows, count));
}

void watch_residuals(struct watcher *watcher, size_t sensor, size_t from,
                     size_t alarm, size_t end, double *residuals) {
    struct watch_fit_row *rows = watcher->fit;
    size_t count = read_rows(watcher, sensor, alarm, end);

    QRES_ASSERT(from <= alarm && alarm < end);
    (void)regress(rows, count, GUARD_HOURS + end - alarm);
    for (size_t i = from; i < end; i++) {
        residuals[i - from] = (double)NAN;
    }
    for (size_t i = 0; i < count && rows[i].hour >= from; i++) {
        residuals[rows[i].hour - from] = rows[i].residual;
    }
}
