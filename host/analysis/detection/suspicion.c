/*
 * suspicion.c: hours of suspicion become an event: since when, until when.
 *
 * Module: analysis/detection. Spec: spec/arithmetic.md 8.
 *
 * The watch notices a fault after hours or days, and while one lasts it slowly
 * takes it for usual. Afterwards both can be corrected: a fault begins where
 * the differences changed, and it lasts until the sensor reads again what was
 * usual before.
 */
#include <math.h>

#include "analysis_detection_private.h"

#define BEFORE (3 * WATCH_WEEK) /* hours that are searched for the beginning */
#define AFTER  (3 * WATCH_DAY)  /* hours after the alarm that show the slope */
#define DAY    WATCH_DAY
#define MONTH  (4 * WATCH_WEEK) /* after that a sensor is learned anew */
#define PAUSE  (2 * DAY)        /* of a suspicion that goes on */

/* A fault of a sensor, in hours. */
struct span {
    size_t sensor;
    size_t noticed;
    size_t calm; /* no longer suspect */
    size_t from;
    size_t to;   /* the hour after */
    double size; /* mean of own - expected from noticed to calm, in levels */
};

/* ---- onset --------------------------------------------------------------- */

/*
 * Since when something is added to a series of differences. A suspicion grows
 * for hours or days before it is one. What was added then, at once or as a
 * slope, began where a step or a bend fits the differences best, by least
 * squares.
 */

/*
 * The loss of fit, in residual variances, at the one-sided 95 % confidence
 * limit of a drift's start: 1.645^2, with one independent residual per day.
 */
#define LOSS_MAX (2.7 * WATCH_DAY)

/*
 * By how much the sum of squares falls if a constant becomes a constant and
 * `slope` times the distance from `at`, or a step there.
 */
static double gain(const double *y, size_t count, size_t at, bool grows) {
    double n = 0;
    double x1 = 0;
    double x2 = 0;
    double y1 = 0;
    double xy = 0;
    double spread;

    for (size_t i = 0; i < count; i++) {
        double x = i < at ? 0 : grows ? (double)(i - at + 1) : 1;

        if (!isnan(y[i])) {
            n++;
            x1 += x;
            x2 += x * x;
            y1 += y[i];
            xy += x * y[i];
        }
    }
    spread = x2 - x1 * x1 / fmax(n, 1);
    xy -= x1 * y1 / fmax(n, 1);
    return spread > 1e-9 ? xy * xy / spread : 0;
}

/* The variance that remains after a fit with the gain `best`. */
static double residual_variance(const double *y, size_t count, double best) {
    double n = 0;
    double sum = 0;
    double squares = 0;

    for (size_t i = 0; i < count; i++) {
        if (!isnan(y[i])) {
            n++;
            sum += y[i];
            squares += y[i] * y[i];
        }
    }
    return (squares - sum * sum / n - best) / n;
}

/*
 * Noise hides the first days of a drift, so the best fit precedes the true
 * start about half the time and would mark healthy readings as faulty.
 */
static size_t latest_start(const double *y, size_t count, size_t onset,
                           double best) {
    double least = best - LOSS_MAX * residual_variance(y, count, best);

    for (size_t at = onset + 1; at < count && gain(y, count, at, true) > least;
         at++) {
        onset = isnan(y[at]) ? onset : at;
    }
    return onset;
}

size_t watch_onset(const double *differences, size_t count, bool may_grow) {
    double best = 0;
    size_t onset = count;
    bool is_drift = false;

    for (size_t at = 1; at < count; at++) {
        double step = gain(differences, count, at, false);
        double bend = may_grow ? gain(differences, count, at, true) : 0;

        if (!isnan(differences[at]) && fmax(step, bend) > best) {
            best = fmax(step, bend);
            onset = at;
            is_drift = bend > step;
        }
    }
    return is_drift ? latest_start(differences, count, onset, best) : onset;
}

/* ---- suspicion ----------------------------------------------------------- */

static bool is_suspect(const struct watch_post *post, size_t hour) {
    return (post->words[hour].state & (WORD_SUSPECT | WORD_STILL)) ==
           WORD_SUSPECT;
}

/* The next hours of suspicion, and those of the same one after a pause. */
static bool find_span(const struct watcher *watcher, size_t start,
                      struct span *span) {
    const struct watch_post *post = &watcher->posts[span->sensor];
    size_t last;

    while (start < watcher->hour_count && !is_suspect(post, start)) {
        start++;
    }
    last = start;
    for (size_t i = start; i < watcher->hour_count && i - last < PAUSE; i++) {
        if ((post->words[i].state & WORD_STILL) != 0) {
            break;
        }
        last = is_suspect(post, i) ? i : last;
    }
    span->noticed = start;
    span->calm = last + 1;
    return start < watcher->hour_count;
}

/* ---- its beginning ------------------------------------------------------ */

static void find_begin(struct watcher *watcher, size_t earliest,
                       struct span *span) {
    const struct watch_word *words = watcher->posts[span->sensor].words;
    double y[BEFORE + AFTER];
    size_t from = span->noticed;
    size_t end = span->noticed + AFTER;
    size_t onset;

    while (from > earliest && span->noticed - from < BEFORE &&
           (words[from - 1].state & WORD_STILL) == 0) {
        from--;
    }
    end = end < span->calm ? end : span->calm;
    watch_residuals(watcher, span->sensor, from, span->noticed, end, y);
    onset = from + watch_onset(y, end - from, true);
    span->from = onset < span->noticed ? onset : span->noticed;
}

/* ---- its end ------------------------------------------------------------ */

/* Differences from what was usual at the begin of `day`, for hours from.. */
static void compare_with(const struct watcher *watcher, size_t sensor,
                         size_t day, size_t from, size_t count, double *out) {
    struct qres_watch before = watcher->posts[sensor].past[day];

    for (size_t i = 0; i < count; i++) {
        struct qres_watch_answer answer;
        int32_t theirs[QRES_WATCH_PEERS];
        int32_t own = watch_own_level(watcher, sensor, from + i);

        watch_hear(watcher, sensor, from + i, theirs);
        qres_watch_step(&before, QRES_WATCH_NONE, theirs, &answer);
        out[i] = own == QRES_WATCH_NONE || answer.expected == QRES_WATCH_NONE
                     ? (double)NAN
                     : (double)own - answer.expected;
    }
}

static double mean(const double *values, size_t count, double *distance) {
    double sum = 0;
    double sizes = 0;
    double known = 0;

    for (size_t i = 0; i < count; i++) {
        if (!isnan(values[i])) {
            sum += values[i];
            sizes += fabs(values[i]);
            known++;
        }
    }
    *distance = sizes / known;
    return sum / known;
}

/*
 * The first hour before which it was back where it was, for a day, or for three
 * where the fault is older, and stays there as long: their means are far below
 * the largest so far. Two days of other weather are no repair.
 */
static size_t find_return(const struct span *span, const double *y,
                          size_t count) {
    size_t noticed = span->noticed - span->from;
    double sign = span->size < 0 ? -1 : 1;
    double most = 0;

    for (size_t at = noticed + DAY; at < count; at++) {
        size_t days = at - noticed < 3 * DAY ? at - noticed : 3 * DAY;
        size_t rest = count - at < 3 * DAY ? count - at : 3 * DAY;
        double distance;
        double size = sign * mean(y + at - days, days, &distance);

        most = size > most ? size : most;
        /* NaN: nobody knows, it goes on. */
        if (size < 0.4 * most &&
            !(sign * mean(y + at, rest, &distance) > 0.5 * most)) {
            return at;
        }
    }
    return count;
}

/* Around `at` the last hour that was off: as a beginning, backwards. */
static size_t refine_end(const double *y, size_t count, size_t at) {
    double back[4 * DAY];
    size_t from = at > 3 * DAY ? at - 3 * DAY : 0;
    size_t end = at + DAY < count ? at + DAY : count;
    size_t onset;

    for (size_t i = from; i < end; i++) {
        back[end - 1 - i] = y[i];
    }
    onset = watch_onset(back, end - from, false);
    return onset < end - from ? end - onset : at;
}

static void find_end(const struct watcher *watcher, struct span *span) {
    double y[BEFORE + 2 * MONTH + DAY] = {0};
    size_t count = span->noticed - span->from + MONTH + DAY;
    size_t noticed = span->noticed - span->from;
    double distance;
    size_t at;

    if (count > watcher->hour_count - span->from) {
        count = watcher->hour_count - span->from;
    }
    compare_with(watcher, span->sensor, span->from / DAY, span->from, count, y);
    at = span->calm - span->from;
    at = at < count ? at : count;
    span->size = mean(y + noticed, at - noticed, &distance);
    if (fabs(span->size) > 0.5 * distance) {
        at = find_return(span, y, count);
    }
    span->to = span->from + (at < count ? refine_end(y, count, at) : count);
    if (span->to > span->noticed + MONTH) {
        span->to = span->noticed + MONTH;
    }
}

/* ---- events ------------------------------------------------------------- */

static struct watch_event *last_event(const struct watcher *watcher,
                                      size_t sensor) {
    struct watch_event *last = NULL;

    for (size_t i = watcher->events.count; i-- != 0 && last == NULL;) {
        struct watch_event *event = &watcher->events.items[i];

        if (event->sensor == sensor && event->kind == WATCH_SUSPECT) {
            last = event;
        }
    }
    return last;
}

/* What hours of suspicion are after an earlier event of the sensor. */
enum sequel {
    ANOTHER,
    RETURN,  /* back where it was, which the watch did not expect any more */
    THE_SAME /* which had seemed to be over */
};

static enum sequel compare_with_last(struct watcher *watcher,
                                     const struct span *span,
                                     struct watch_event *event) {
    double y[3 * DAY];
    double distance;
    double part;
    size_t from = event != NULL ? watch_hour(watcher, event->from_s) : 0;
    size_t count = span->calm - span->noticed;

    if (event == NULL || span->noticed > from + 3 * MONTH) {
        return ANOTHER;
    }
    count = count < 3 * DAY ? count : 3 * DAY;
    compare_with(watcher, span->sensor, from / DAY, span->noticed, count, y);
    part = mean(y, count, &distance) / event->size;
    if (event->learned_s != WATCH_LASTS && event->to_s == WATCH_LASTS) {
        event->to_s = watch_time(watcher, span->from);
    }
    /* What jumps to and fro around where it was is another fault. */
    if (fabs(part) < 0.5 && distance < 0.5 * fabs(event->size)) {
        return RETURN;
    }
    return part > 0 && event->learned_s == WATCH_LASTS &&
                   span->from <= watch_hour(watcher, event->to_s) + 7 * DAY &&
                   span->noticed < from + BEFORE + MONTH
               ? THE_SAME
               : ANOTHER;
}

/* The hours of a fault as they look to who knows what was usual before. */
static void correct(struct watcher *watcher, const struct span *span) {
    struct watch_post *post = &watcher->posts[span->sensor];
    struct qres_watch before = post->past[span->from / DAY];

    for (size_t i = span->from; i < span->to; i++) {
        struct qres_watch_answer answer;
        int32_t theirs[QRES_WATCH_PEERS];

        watch_hear(watcher, span->sensor, i, theirs);
        qres_watch_step(&before, QRES_WATCH_NONE, theirs, &answer);
        post->words[i].expected = answer.expected;
        post->words[i].bound = answer.bound;
        post->words[i].state |= WORD_FAULTY;
    }
}

size_t watch_set_end(const struct watcher *watcher, size_t noticed, size_t end,
                     struct watch_event *event) {
    const int64_t *means = watcher->posts[event->sensor].means;
    size_t from = watch_hour(watcher, event->from_s);
    size_t to = end;
    bool is_dead;

    while (to > from + 1 && means[to - 1] == SENSOR_NONE) {
        to--;
    }
    is_dead = end - to >= 6;
    event->to_s = WATCH_LASTS;
    if (!is_dead && end == noticed + MONTH && end < watcher->hour_count) {
        event->learned_s = watch_time(watcher, end);
    } else if (is_dead || end < watcher->hour_count) {
        event->to_s = watch_time(watcher, to);
    }
    return to;
}

int watch_find_suspects(struct watcher *watcher, size_t sensor) {
    struct span span = {.sensor = sensor};
    int result = QRES_OK;

    for (size_t i = 0; result == QRES_OK && find_span(watcher, i, &span);) {
        struct watch_event *last = last_event(watcher, sensor);
        struct watch_event event =
            watch_event_of(sensor, WATCH_SUSPECT, 0, WATCH_LASTS);
        enum sequel sequel;

        find_begin(watcher, i, &span);
        i = span.calm;
        sequel = compare_with_last(watcher, &span, last);
        if (sequel == RETURN) {
            continue;
        }
        if (sequel == THE_SAME) {
            span.from = watch_hour(watcher, last->from_s);
        }
        find_end(watcher, &span);
        i = span.to > i ? span.to : i;
        event.from_s = watch_time(watcher, span.from);
        event.size = span.size;
        span.to = watch_set_end(watcher, span.noticed, span.to, &event);
        correct(watcher, &span);
        if (sequel == THE_SAME) {
            *last = event;
        } else {
            result = ARRAY_PUSH(&watcher->events, event);
        }
    }
    return result;
}
