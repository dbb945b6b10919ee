/*
 * daily_check.c: offsets and drifts of sensors without close neighbours.
 *
 * Module: analysis/detection.
 *
 * Rooms are heated and aired at different hours, so the hourly check finds no
 * neighbours among them. Their daily levels are still related. Each day, a
 * ridge regression on the sensor's references and its weekly pattern is fitted
 * to the previous weeks, and tested on the last three days. Only complete days
 * count, so watcher_resume() need not repeat this check.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_detection_private.h"
#include "fault.h"

#define REFERENCE_MAX 4
#define TEST_DAYS     3
#define TEST_MASK     7u
#define GUARD_DAYS    6 /* may contain the fault, and are not fitted */
#define FIT_DAYS_MIN  10
#define YOUNG_DAYS    15 /* a fit this short shows half the true variance */
#define HISTORY_DAYS  64 /* the bits of a mask */
#define LEARN_DAYS    28 /* after these, an offset is the new normal */
#define ONSET_HOURS   (2 * WATCH_WEEK)
#define RIDGE         0.1
#define PASS_COUNT    16
/* Of a fault, in standard errors: with related sensors, and without. */
#define SCORE_MIN      4
#define LONE_SCORE_MIN 5

/* In a mask of days, bit i stands for the day that was i days ago. */
struct daily_sensor {
    float profile[WATCH_DAY]; /* the mean level at each time of day */
    float *days;              /* median above the profile; NaN: unusable */
    uint64_t usable;
    size_t checked_hour; /* the end of its last test or event */
    size_t free_hour;    /* the end of its last event */
    size_t last_event;   /* its index, if `free_hour` is not 0 */
    double score;        /* of today; above 1 is a fault */
    double rank;         /* of two that disagree, the higher one is blamed */
};

struct daily_check {
    struct watcher *watcher;
    struct daily_sensor *sensors;
    size_t day_count;
    size_t today;
};

/* Term 0 is the sensor itself, with weight 1. Their sum is the residual. */
struct daily_term {
    size_t sensor;
    double mean;
    double squares; /* of its deviations from the mean */
    double weight;
};

struct daily_model {
    struct daily_term terms[1 + REFERENCE_MAX];
    size_t term_count;
    size_t days[HISTORY_DAYS]; /* that are fitted */
    size_t day_count;
    double weekly[7];
    double variance; /* of the residual */
    bool is_related; /* to one of its terms, beyond chance */
};

/* ---- daily levels ------------------------------------------------------- */

static double hour_level(const struct daily_check *check, size_t sensor,
                         size_t hour) {
    const struct watch_word *word = &check->watcher->posts[sensor].words[hour];

    return word->level == QRES_WATCH_NONE ||
                   (word->state & (WORD_STILL | WORD_FAULTY)) != 0
               ? (double)NAN
               : word->level -
                     (double)check->sensors[sensor].profile[hour % WATCH_DAY];
}

/* Ignores NaN, and returns it if more than half are. Overwrites the values. */
static double median_of(double *values, size_t count) {
    size_t known = 0;

    for (size_t i = 0; i < count; i++) {
        double value = values[i];
        size_t at = known;

        for (; at != 0 && values[at - 1] > value; at--) {
            values[at] = values[at - 1];
        }
        values[at] = value;
        known += isnan(value) ? 0u : 1u;
    }
    return 2 * known < count
               ? (double)NAN
               : (values[(known - 1) / 2] + values[known / 2]) / 2;
}

static void read_days(const struct daily_check *check, size_t sensor) {
    const struct watch_word *words = check->watcher->posts[sensor].words;
    struct daily_sensor *own = &check->sensors[sensor];

    for (size_t hour = 0; hour < WATCH_DAY; hour++) {
        double sum = 0;
        double count = 0;

        for (size_t i = hour; i < check->day_count * WATCH_DAY;
             i += WATCH_DAY) {
            if (words[i].level != QRES_WATCH_NONE && !words[i].is_outlier) {
                sum += words[i].level;
                count++;
            }
        }
        own->profile[hour] = (float)(sum / count);
    }
    for (size_t day = 0; day < check->day_count; day++) {
        double levels[WATCH_DAY];

        for (size_t i = 0; i < WATCH_DAY; i++) {
            levels[i] = hour_level(check, sensor, day * WATCH_DAY + i);
        }
        own->days[day] = (float)median_of(levels, WATCH_DAY);
    }
}

/* ---- the regression ----------------------------------------------------- */

static double term_value(const struct daily_check *check,
                         const struct daily_term *term, size_t day) {
    return (double)check->sensors[term->sensor].days[day] - term->mean;
}

/* Takes the references that cover the test and most of the sensor's history. */
static bool choose_terms(const struct daily_check *check, size_t sensor,
                         struct daily_model *model) {
    const struct watch_post *post = &check->watcher->posts[sensor];
    uint64_t days = check->sensors[sensor].usable;
    int half = __builtin_popcountll(days) / 2;

    memset(model, 0, sizeof *model);
    for (size_t i = 0;
         i <= post->reference_count && model->term_count <= REFERENCE_MAX;
         i++) {
        size_t other = i == 0 ? sensor : post->references[i - 1];
        uint64_t both = days & check->sensors[other].usable;
        int count = __builtin_popcountll(both);

        if ((both & TEST_MASK) == TEST_MASK && count >= half &&
            count >= FIT_DAYS_MIN + TEST_DAYS) {
            model->terms[model->term_count++].sensor = other;
            model->is_related |= i != 0 && post->is_real[i - 1];
            days = both;
        }
    }
    for (size_t age = HISTORY_DAYS; age-- != 0;) {
        if ((days >> age & 1) != 0 &&
            (age >= GUARD_DAYS || model->day_count < FIT_DAYS_MIN)) {
            model->days[model->day_count++] = check->today - age;
        }
    }
    return model->term_count != 0;
}

/* Keeps the weekdays' mean residuals if that halves the variance. */
static void fit_week(struct daily_model *model, const double *residuals) {
    double freedom = (double)(model->day_count - model->term_count);
    double sums[7] = {0};
    double counts[7] = {0};
    double squares = 0;

    for (size_t i = 0; i < model->day_count; i++) {
        sums[model->days[i] % 7] += residuals[i];
        counts[model->days[i] % 7]++;
        squares += residuals[i] * residuals[i];
    }
    model->variance = squares / freedom;
    memset(model->weekly, 0, sizeof model->weekly);
    for (size_t i = 0; i < 7; i++) {
        sums[i] /= fmax(counts[i], 1);
        squares -= sums[i] * sums[i] * counts[i];
    }
    if (freedom >= 14 && squares / (freedom - 6) < model->variance / 2) {
        model->variance = squares / (freedom - 6);
        memcpy(model->weekly, sums, sizeof sums);
    }
}

/* By coordinate descent. Row 0 of `values` becomes the residuals. */
static void fit_model(const struct daily_check *check,
                      struct daily_model *model) {
    double values[1 + REFERENCE_MAX][HISTORY_DAYS] = {{0}};
    size_t count = model->day_count;

    for (size_t k = 0; k < model->term_count; k++) {
        struct daily_term *term = &model->terms[k];
        double sum = 0;

        term->mean = term->squares = term->weight = 0;
        for (size_t i = 0; i < count; i++) {
            sum += values[k][i] = term_value(check, term, model->days[i]);
        }
        term->mean = sum / (double)count;
        for (size_t i = 0; i < count; i++) {
            values[k][i] -= term->mean;
            term->squares += values[k][i] * values[k][i] + 1;
        }
    }
    model->terms[0].weight = 1;
    for (size_t pass = 0; pass < PASS_COUNT; pass++) {
        for (size_t k = 1; k < model->term_count; k++) {
            struct daily_term *term = &model->terms[k];
            double step = 0;

            for (size_t i = 0; i < count; i++) {
                step += values[k][i] * values[0][i];
            }
            step = (step / term->squares + RIDGE * term->weight) / (1 + RIDGE);
            term->weight -= step;
            for (size_t i = 0; i < count; i++) {
                values[0][i] -= step * values[k][i];
            }
        }
    }
    fit_week(model, values[0]);
}

/*
 * The median residual of the three days up to `last`, in standard errors. The
 * error grows when the references leave their fitted range, as in a new season,
 * and is at least half a step of the sensor, or 2 % of an amount.
 */
static double test_days(const struct daily_check *check,
                        const struct daily_model *model, size_t last) {
    double least =
        check->watcher->posts[model->terms[0].sensor].view.is_amount ? 2000 : 8;
    double youth = YOUNG_DAYS / (double)model->day_count;
    double scores[TEST_DAYS];

    for (size_t i = 0; i < TEST_DAYS; i++) {
        double residual = -model->weekly[(last - i) % 7];
        double leverage = 0;

        for (size_t k = 0; k < model->term_count; k++) {
            double value = term_value(check, &model->terms[k], last - i);

            residual += model->terms[k].weight * value;
            leverage += k == 0 ? 0 : value * value / model->terms[k].squares;
        }
        leverage *= (double)model->day_count / (double)model->term_count;
        scores[i] = residual / sqrt(fmax(model->variance, least * least) *
                                    (1 + leverage / 2 + youth * youth));
    }
    return median_of(scores, TEST_DAYS);
}

static double hour_residual(const struct daily_check *check,
                            const struct daily_model *model, size_t hour) {
    double residual = -model->weekly[hour / WATCH_DAY % 7];

    for (size_t k = 0; k < model->term_count; k++) {
        const struct daily_term *term = &model->terms[k];

        residual +=
            term->weight * (hour_level(check, term->sensor, hour) - term->mean);
    }
    return residual;
}

/* ---- events ------------------------------------------------------------- */

/* The largest change within an hour, in the GUARD_DAYS up to `day`. */
static double find_jump(const struct daily_check *check, size_t sensor,
                        size_t day) {
    double jump = 1;

    for (size_t i = 1; i <= GUARD_DAYS * WATCH_DAY; i++) {
        size_t hour = (day + 1) * WATCH_DAY - i;

        jump = fmax(jump, fabs(hour_level(check, sensor, hour) -
                               hour_level(check, sensor, hour - 1)));
    }
    return jump;
}

static void score_sensor(const struct daily_check *check, size_t sensor) {
    struct watch_post *post = &check->watcher->posts[sensor];
    struct daily_sensor *own = &check->sensors[sensor];
    struct daily_model model;

    own->score = own->rank = 0;
    if (post->method == WATCH_NEIGHBOURS ||
        !choose_terms(check, sensor, &model)) {
        return;
    }
    own->checked_hour = (check->today + 1) * WATCH_DAY;
    post->method = model.is_related    ? WATCH_RELATED
                   : post->has_pattern ? WATCH_PATTERN
                                       : WATCH_UNRELATED;
    fit_model(check, &model);
    own->rank = fabs(test_days(check, &model, check->today));
    if (post->method != WATCH_UNRELATED) {
        own->score =
            own->rank / (model.is_related ? SCORE_MIN : LONE_SCORE_MIN);
    }
    /* An offset starts more abruptly than a room changes. */
    if (own->rank > SCORE_MIN / 2.0) {
        own->rank *=
            fmax(1, find_jump(check, sensor, check->today) /
                        find_jump(check, sensor, check->today - GUARD_DAYS));
    }
}

/* The hour in from..end - 1 at which the residual changes, or else `from`. */
static size_t find_change(const struct daily_check *check,
                          const struct daily_model *model, size_t from,
                          size_t end, bool may_grow) {
    double residuals[ONSET_HOURS] = {0};

    from = end - from > ONSET_HOURS ? end - ONSET_HOURS : from;
    for (size_t i = from; i < end; i++) {
        residuals[i - from] = hour_residual(check, model, i);
    }
    return from + watch_onset(residuals, end - from, may_grow) % (end - from);
}

/* Refits without the references that are absent on `day`, unless all are. */
static void drop_absent(const struct daily_check *check,
                        struct daily_model *model, size_t day) {
    size_t count = 1;

    for (size_t k = 1; k < model->term_count; k++) {
        if (!isnan(term_value(check, &model->terms[k], day))) {
            model->terms[count++].sensor = model->terms[k].sensor;
        }
    }
    if (count > 1) {
        model->term_count = count;
        fit_model(check, model);
    }
}

/* The hour at which less than half of today's deviation is left. */
static size_t find_recovery(const struct daily_check *check,
                            const struct daily_model *model) {
    for (size_t day = check->today + 1; day < check->day_count; day++) {
        struct daily_model rest = *model;
        double first;

        if (day > check->today + LEARN_DAYS) {
            return day * WATCH_DAY;
        }
        drop_absent(check, &rest, day);
        first = test_days(check, &rest, check->today);
        if (test_days(check, &rest, day) / first < 0.5) {
            return find_change(check, &rest, (day - TEST_DAYS) * WATCH_DAY,
                               (day + 1) * WATCH_DAY, false);
        }
    }
    return check->watcher->hour_count;
}

/* Gives the hours of a fault their estimates, and keeps them out of fits. */
static void mark_fault(const struct daily_check *check,
                       const struct daily_model *model, size_t from,
                       size_t to) {
    size_t sensor = model->terms[0].sensor;
    struct watch_word *words = check->watcher->posts[sensor].words;
    struct daily_sensor *own = &check->sensors[sensor];
    double errors[WATCH_WEEK];
    double bound;

    for (size_t i = 0; i < WATCH_WEEK; i++) {
        errors[i] = fabs(hour_residual(check, model,
                                       model->days[i / WATCH_DAY] * WATCH_DAY +
                                           i % WATCH_DAY));
    }
    /* 95 % of normal errors are within three times their median. */
    bound = fmax(1, 3 * median_of(errors, WATCH_WEEK));
    for (size_t i = from; i < to; i++) {
        double residual = hour_residual(check, model, i);

        if (fabs(residual) < INT32_MAX / 2.0) {
            words[i].expected = words[i].level - (int32_t)residual;
            words[i].bound = (uint32_t)fmin(bound, INT32_MAX);
        }
        own->days[i / WATCH_DAY] = NAN;
    }
    own->usable &= UINT64_MAX << (check->today + 1 - from / WATCH_DAY);
    own->free_hour = own->checked_hour = to;
    own->last_event = check->watcher->events.count;
}

/* Adds an event, unless a reference is more likely to be the cause. */
static int report_fault(const struct daily_check *check, size_t sensor) {
    struct watcher *watcher = check->watcher;
    const struct daily_sensor *own = &check->sensors[sensor];
    struct watch_event event =
        watch_event_of(sensor, WATCH_SUSPECT, 0, WATCH_LASTS);
    size_t noticed = (check->today + 1) * WATCH_DAY;
    struct daily_model model;
    size_t from;
    size_t to;

    score_sensor(check, sensor); /* a reference may have just been blamed */
    if (own->score <= 1 || !choose_terms(check, sensor, &model)) {
        return QRES_OK;
    }
    for (size_t k = 1; k < model.term_count; k++) {
        const struct daily_sensor *other =
            &check->sensors[model.terms[k].sensor];

        /* An unchecked reference has no score, and is never reported. */
        if (other->rank > own->rank && other->score > 0) {
            return QRES_OK;
        }
        if (other->rank > own->rank / 2 && event.rival == WATCH_NOBODY) {
            event.rival = model.terms[k].sensor;
        }
    }
    fit_model(check, &model);
    from = find_change(check, &model, own->free_hour, noticed, true);
    to = find_recovery(check, &model);
    for (size_t i = from; i < to; i++) {
        if ((watcher->posts[sensor].words[i].state & WORD_FAULTY) != 0) {
            return QRES_OK; /* the hourly check has reported it */
        }
    }
    if (to < from + TEST_DAYS * WATCH_DAY && to != watcher->hour_count) {
        return QRES_OK; /* a weekend away, or an open window */
    }
    event.from_s = watch_time(watcher, from);
    if (own->free_hour != 0 &&
        watcher->events.items[own->last_event].to_s == WATCH_LASTS) {
        watcher->events.items[own->last_event].to_s = event.from_s;
    }
    event.is_lone = watcher->posts[sensor].method == WATCH_PATTERN;
    mark_fault(check, &model, from,
               watch_set_end(watcher, noticed, to, &event));
    return ARRAY_PUSH(&watcher->events, event);
}

static int check_day(const struct daily_check *check) {
    size_t count = check->watcher->sensor_count;

    for (size_t i = 0; i < count; i++) {
        struct daily_sensor *own = &check->sensors[i];

        /* After a long fault or gap, the earlier history no longer applies. */
        if (own->usable << (HISTORY_DAYS - LEARN_DAYS) == 0 &&
            !isnan(own->days[check->today])) {
            enum watch_method *method = &check->watcher->posts[i].method;

            *method = *method == WATCH_NEIGHBOURS ? *method : WATCH_TOO_SHORT;
            own->usable = 0;
        }
        own->usable <<= 1;
        own->usable |= isnan(own->days[check->today]) ? 0u : 1u;
    }
    for (size_t i = 0; i < count; i++) {
        score_sensor(check, i);
    }
    for (size_t i = 0; i < count; i++) {
        if (check->sensors[i].score > 1) {
            RETURN_IF_ERROR(report_fault(check, i));
        }
    }
    return QRES_OK;
}

/* A sensor with readings over a week after its last test is unchecked. */
static void expire_method(const struct daily_check *check, size_t sensor) {
    struct watch_post *post = &check->watcher->posts[sensor];

    for (size_t i = check->sensors[sensor].checked_hour + WATCH_WEEK;
         i < check->day_count * WATCH_DAY && post->method != WATCH_NEIGHBOURS;
         i++) {
        if (post->means[i] != SENSOR_NONE) {
            post->method = WATCH_TOO_SHORT;
        }
    }
}

/* Whether the hourly check had two votes in half of the sensor's last week. */
static bool has_voters(const struct watcher *watcher, size_t sensor) {
    const struct watch_post *post = &watcher->posts[sensor];
    size_t left = WATCH_WEEK;
    size_t voted = 0;

    for (size_t hour = watcher->hour_count; hour-- != 0 && left != 0;) {
        size_t votes = 0;

        if (post->means[hour] == SENSOR_NONE) {
            continue;
        }
        for (size_t i = 0; i < post->neighbour_count; i++) {
            votes += watcher->posts[post->neighbours[i]].words[hour].state &
                     WORD_SPOKEN;
        }
        voted += votes >= 2;
        left--;
    }
    return 2 * voted >= WATCH_WEEK - left;
}

int watch_check_days(struct watcher *watcher) {
    size_t count = watcher->sensor_count;
    struct daily_check check = {watcher, NULL, watcher->hour_count / WATCH_DAY,
                                0};
    bool is_needed = false;
    float *days;
    int result;

    for (size_t i = 0; i < count; i++) {
        if (watcher_is_ready(watcher, i) && has_voters(watcher, i)) {
            watcher->posts[i].method = WATCH_NEIGHBOURS;
        } else {
            is_needed = true;
        }
    }
    if (!is_needed) {
        return QRES_OK;
    }
    check.sensors = calloc(count, sizeof *check.sensors);
    days = calloc(count, (check.day_count + 1) * sizeof *days);
    result = check.sensors != NULL && days != NULL ? QRES_OK : QRES_E_MEMORY;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        check.sensors[i].days = days + i * (check.day_count + 1);
        read_days(&check, i);
    }
    for (; check.today < check.day_count && result == QRES_OK; check.today++) {
        result = check_day(&check);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        expire_method(&check, i);
    }
    free(check.sensors);
    free(days);
    return result;
}
