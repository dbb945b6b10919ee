/*
 * shift_check.c: finds a large offset or drift within hours of its start.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 *
 * The daily check needs three days to tell a small fault from the weather. A
 * large one shows sooner, as a departure from the same hours of the last days.
 * If a related sensor departs as well, the cause is real: the heating is off.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#define DAY_HOURS       ((size_t)SHIFT_DAY_HOURS)
#define USUAL_DAYS      3 /* whose median is the usual value of an hour */
#define SHIFT_HOURS     3 /* longer than a shower or an open window */
#define DRIFT_HOURS     8 /* longer than the sun shines into a room */
#define LEARNED_MIN     (3 * DAY_HOURS)
#define MEMORY_DAYS     28
#define CORRELATION_MIN 0.3
#define LEVEL_STEP      16 /* the last digit of a reading */
/* Times the normal departure: beside sensors of its quantity, and otherwise. */
#define MARGIN      1.5
#define LONE_MARGIN 4.0

/* What the healthy days of a sensor have shown. */
struct shift_history {
    double products[COLUMN_GROUP_MAX]; /* of its departures and another's */
    double squares[COLUMN_GROUP_MAX];  /* of the other's */
    double sizes;                      /* of its own */
    double record; /* unexplained departure that lasted for SHIFT_HOURS */
    size_t hour_count;
};

/* ---- departures --------------------------------------------------------- */

static float read_level(const struct shift_group *group, size_t sensor,
                        size_t hour) {
    return group->levels[sensor * group->watcher->hour_count + hour];
}

/* The median at that time of day, in the days before `day`; or NaN. */
static float find_usual_level(const struct shift_group *group, size_t sensor,
                              size_t day, size_t hour) {
    size_t last = (day - 1) * DAY_HOURS + hour % DAY_HOURS;
    float a = read_level(group, sensor, last);
    float b = read_level(group, sensor, last - DAY_HOURS);
    float c = read_level(group, sensor, last - 2 * DAY_HOURS);

    if (isnan(a + b + c)) {
        return !isnan(a) ? a : !isnan(b) ? b : c;
    }
    return (a < b) == (b < c) ? b : (b < a) == (a < c) ? a : c;
}

/* The part of departures[0] that no peer shares; 0 if that is under half. */
static float subtract_peers(const struct shift_model *model,
                            const float *departures) {
    float sign = departures[0] < 0 ? -1 : 1;
    float own = sign * departures[0];
    float rest = own;

    for (size_t i = 0; i < model->peer_count; i++) {
        float left = own - sign * model->gains[i] * departures[1 + i];

        rest = left < rest ? left : rest;
    }
    return rest < own / 2 ? 0 : sign * rest;
}

/* Of an hour, from the days before `day`. NaN without a reading. */
static double find_departure(const struct shift_group *group,
                             const struct shift_model *model, size_t day,
                             size_t hour) {
    float departures[1 + SHIFT_PEER_MAX] = {0};

    for (size_t i = 0; i <= model->peer_count; i++) {
        size_t sensor = model->sensors[i];

        departures[i] = read_level(group, sensor, hour) -
                        find_usual_level(group, sensor, day, hour);
    }
    return (double)subtract_peers(model, departures);
}

/* The least of the SHIFT_HOURS up to `hour`; 0 unless it exceeds `limit`. */
static double find_lasting_departure(const struct shift_group *group,
                                     const struct shift_model *model,
                                     size_t hour, double limit) {
    double least = 0;

    for (size_t at = hour; at + SHIFT_HOURS > hour; at--) {
        double own = find_departure(group, model, at / DAY_HOURS, at);

        if (!(fabs(own) > limit) || own * least < 0) {
            return 0;
        }
        least = at == hour || fabs(own) < fabs(least) ? own : least;
    }
    return least;
}

/* ---- learning ----------------------------------------------------------- */

static void choose_peers(const struct shift_history *history, size_t count,
                         struct shift_model *model) {
    double own = history->squares[model->sensors[0]];
    double correlations[COLUMN_GROUP_MAX] = {0};

    for (size_t i = 0; i < count; i++) {
        if (i != model->sensors[0] && history->products[i] > 0) {
            correlations[i] =
                history->products[i] / sqrt(own * history->squares[i]);
        }
    }
    for (model->peer_count = 0; model->peer_count < SHIFT_PEER_MAX;) {
        size_t best = 0;

        for (size_t i = 1; i < count; i++) {
            best = correlations[i] > correlations[best] ? i : best;
        }
        if (correlations[best] < CORRELATION_MIN) {
            break;
        }
        correlations[best] = 0;
        model->gains[model->peer_count] =
            (float)sqrt(own / history->squares[best]);
        model->sensors[++model->peer_count] = (uint8_t)best;
    }
}

static void learn_departures(const struct shift_group *group, size_t day,
                             struct shift_history *history,
                             struct shift_model *model) {
    size_t count = group->watcher->sensor_count;
    size_t sensor = model->sensors[0];
    size_t end = (day + 1) * DAY_HOURS;

    for (size_t hour = day * DAY_HOURS; hour < end; hour++) {
        const float *row = group->departures + hour * count;

        if (isnan(read_level(group, sensor, hour) -
                  find_usual_level(group, sensor, day, hour))) {
            continue;
        }
        for (size_t i = 0; i < count; i++) {
            history->products[i] += (double)row[i] * (double)row[sensor];
            history->squares[i] += (double)row[i] * (double)row[i];
        }
        history->sizes += fabs((double)row[sensor]);
        history->hour_count++;
    }
    choose_peers(history, count, model);
    history->record *= 1 - 0.5 / MEMORY_DAYS;
    for (size_t hour = day * DAY_HOURS + SHIFT_HOURS - 1; hour < end; hour++) {
        double size =
            find_lasting_departure(group, model, hour, history->record);

        history->record = fmax(history->record, fabs(size));
    }
    if (history->hour_count >= LEARNED_MIN) {
        bool is_lone = model->peer_count == 0 ||
                       group->watcher->sensors[sensor].quantity == NULL;
        double mean = history->sizes / (double)history->hour_count;
        double youth =
            1 + (double)(2 * DAY_HOURS) / (double)history->hour_count;

        model->mean = (float)fmax(mean, LEVEL_STEP);
        model->limit =
            (float)((is_lone ? LONE_MARGIN : MARGIN) * youth *
                    (fmax(history->record, mean) / 2 + (double)model->mean));
    }
}

/* ---- faults ------------------------------------------------------------- */

/*
 * A departure beyond the limit, or 0. Unless it is twice as large, it must have
 * stayed above a line that rises to the limit in DRIFT_HOURS.
 */
static double find_shift(const struct shift_group *group,
                         const struct shift_model *model, size_t hour) {
    double limit = (double)model->limit;
    double size = find_departure(group, model, hour / DAY_HOURS, hour);

    if (!(fabs(size) > limit)) {
        return 0;
    }
    for (size_t age = 1; age < DRIFT_HOURS; age++) {
        size_t at = hour - age;
        double share = find_departure(group, model, at / DAY_HOURS, at) /
                       copysign(limit, size);

        if (!(share > 1 - (double)age / DRIFT_HOURS)) {
            return find_lasting_departure(group, model, hour, 2 * limit);
        }
    }
    return size;
}

/* The peers of a sunny room are outdoors, but it cools with the other rooms. */
static bool is_widespread(const struct shift_group *group, size_t sensor,
                          size_t hour, double size) {
    const struct watcher *watcher = group->watcher;
    const char *quantity = watcher->sensors[sensor].quantity;
    size_t count = 0;
    size_t moved = 0;

    for (size_t i = 0; quantity != NULL && i < watcher->sensor_count; i++) {
        const char *other = watcher->sensors[i].quantity;

        if (i != sensor && other != NULL && strcmp(other, quantity) == 0) {
            float departure =
                read_level(group, i, hour) -
                find_usual_level(group, i, hour / DAY_HOURS, hour);

            count += fabsf(departure) > 0;
            moved += (double)departure / size > 0.5;
        }
    }
    return moved >= 2 && 2 * moved > count;
}

/* The hour in which it has been back for half a day, or is the new normal. */
static size_t find_shift_end(const struct shift_group *group,
                             const struct shift_model *model, size_t hour,
                             double size) {
    size_t day = hour / DAY_HOURS;
    size_t calm = 0;

    while (++hour < group->watcher->hour_count && calm < DAY_HOURS / 2 &&
           hour / DAY_HOURS < day + MEMORY_DAYS) {
        double share = find_departure(group, model, day, hour) / size;

        calm = share > 0.4 ? 0 : calm + (isnan(share) ? 0u : 1u);
    }
    return hour;
}

static void describe_shift(const struct shift_group *group,
                           const struct shift_model *model, size_t hour,
                           struct lasting_change *change) {
    const struct watcher *watcher = group->watcher;
    size_t sensor = model->sensors[0];
    double size =
        (double)(read_level(group, sensor, hour - 1) -
                 find_usual_level(group, sensor, hour / DAY_HOURS, hour - 1));

    change->due_s = change->from_s =
        watcher->clock.start_s +
        (int64_t)(hour + 1 - SHIFT_HOURS) * HOUR_SECONDS;
    (void)snprintf(
        change->text, sizeof change->text,
        "reads %.3g %s than on the days before%s",
        sensor_value(&watcher->sensors[sensor], fabs(size) / LEVEL_STEP),
        size < 0 ? "lower" : "higher",
        model->peer_count != 0 ? ", unlike related sensors" : "");
}

void shift_check(const struct shift_group *group, size_t sensor,
                 struct shift_model *model, struct lasting_change *change) {
    const struct watcher *watcher = group->watcher;
    struct shift_history history = {0};
    size_t day = 0; /* the next one to learn */
    size_t fault_day = 0;

    while (day < watcher->hour_count && isnan(read_level(group, sensor, day))) {
        day++;
    }
    day = day / DAY_HOURS + USUAL_DAYS;
    *model = (struct shift_model){.sensors = {(uint8_t)sensor}};
    for (size_t hour = day * DAY_HOURS; hour < watcher->hour_count; hour++) {
        double size = 0;

        /* Yesterday may contain the start of a drift. */
        if (day + 2 <= hour / DAY_HOURS) {
            learn_departures(group, day++, &history, model);
        }
        if (model->limit > 0 &&
            watcher->posts[sensor].means[hour] != SENSOR_NONE) {
            size = find_shift(group, model, hour);
        }
        /* After a fault, the usual levels are its own for some days. */
        if (fabs(size) > 0 && hour / DAY_HOURS < day &&
            !(find_departure(group, model, fault_day, hour) / size > 0.5)) {
            continue;
        }
        if (fabs(size) > 0 && !is_widespread(group, sensor, hour, size)) {
            size_t end = find_shift_end(group, model, hour, size);

            if (end == watcher->hour_count) {
                describe_shift(group, model, hour, change);
            }
            history.record = fmax(history.record, (double)model->limit / 2);
            fault_day = hour / DAY_HOURS;
            hour = end;
            day = hour / DAY_HOURS + USUAL_DAYS;
        }
    }
    day = watcher->hour_count / DAY_HOURS;
    for (size_t i = 0; i < DAY_HOURS && day >= USUAL_DAYS; i++) {
        model->usual[i] = find_usual_level(group, sensor, day, i);
    }
}

/* Adds to zeroed `means` how far the last day is from each sensor's median. */
static void measure_last_day(const struct shift_group *group,
                             const struct shift_model *model, float *means) {
    size_t end = group->watcher->hour_count;

    for (size_t i = 0; i <= model->peer_count; i++) {
        float count = 0;

        for (size_t hour = end - DAY_HOURS; hour < end; hour++) {
            float level = read_level(group, model->sensors[i], hour);

            if (!isnan(level)) {
                means[i] += (level - means[i]) / ++count;
            }
        }
    }
}

/* Whether several peers have all moved by the same amount. */
static bool peers_agree(const struct shift_model *model, const float *means,
                        float tolerance) {
    for (size_t i = 2; i <= model->peer_count; i++) {
        if (fabsf(means[i] - means[1]) > tolerance) {
            return false;
        }
    }
    return model->peer_count > 1;
}

bool shift_explains(const struct shift_group *group,
                    const struct shift_model *model,
                    const struct watch_event *event) {
    const struct watcher *watcher = group->watcher;
    float size = (float)(fmax(fabs(event->by), fabs(event->by_last)) /
                         sensor_value(&watcher->sensors[event->sensor],
                                      1.0 / LEVEL_STEP));
    float means[1 + SHIFT_PEER_MAX] = {0};
    bool has_site_changed;

    if (model->limit > 0) {
        measure_last_day(group, model, means);
    }
    has_site_changed = fabsf(means[0]) > 4 * model->mean &&
                       !(fabsf(subtract_peers(model, means)) > 0);
    /* The rooms of an unheated house do not all cool by the same amount. */
    if (watcher->posts[event->sensor].method == WATCH_NEIGHBOURS) {
        return has_site_changed && size < fabsf(means[0]) / 3 &&
               !peers_agree(model, means, size / 10);
    }
    return has_site_changed || size < 2 * model->mean;
}

/* ---- groups ------------------------------------------------------------- */

static float centre_mean(const struct watch_post *post, size_t hour) {
    return post->means[hour] == SENSOR_NONE
               ? NAN
               : (float)((double)post->means[hour] - (double)post->view.middle);
}

bool shift_is_possible(const struct watcher *today,
                       struct reviewed_sensor *const *sensors, size_t index) {
    const struct shift_model *model = &sensors[index]->saved.shift;
    size_t end = today->sensors[index].hours.count;
    float departures[1 + SHIFT_PEER_MAX] = {0};

    if (!(model->limit > 0) || end == 0) {
        return false;
    }
    for (size_t i = 0; i <= model->peer_count; i++) {
        size_t sensor = model->sensors[i];

        departures[i] =
            centre_mean(&today->posts[sensor], end - 1) -
            sensors[sensor]->saved.shift.usual[(end - 1) % DAY_HOURS];
    }
    return fabsf(subtract_peers(model, departures)) > model->limit;
}

/* A value that is reported on change holds for up to half a day. */
static void fill_levels(const struct shift_group *group, size_t sensor,
                        bool is_held) {
    const struct watcher *watcher = group->watcher;
    const struct watch_post *post = &watcher->posts[sensor];
    float *levels = group->levels + sensor * watcher->hour_count;
    size_t held_end = 0;
    double last = 0;

    for (size_t hour = 0; hour < watcher->hour_count; hour++) {
        float departure = NAN;

        levels[hour] = centre_mean(post, hour);
        if (!isnan(levels[hour])) {
            last = (double)watcher->sensors[sensor].hours.items[hour].last;
            held_end = hour + (is_held ? DAY_HOURS / 2 : 2);
        } else if (hour < held_end) {
            levels[hour] =
                (float)(LEVEL_STEP * last - (double)post->view.middle);
        }
        if (hour >= USUAL_DAYS * DAY_HOURS) {
            departure = levels[hour] -
                        find_usual_level(group, sensor, hour / DAY_HOURS, hour);
        }
        /* One wild reading would dominate the correlations. */
        if (!isnan(departure) && !post->words[hour].is_outlier) {
            group->departures[hour * watcher->sensor_count + sensor] =
                departure;
        }
    }
}

int shift_group_open(struct shift_group *group, const struct watcher *watcher,
                     struct reviewed_sensor *const *sensors) {
    size_t count = watcher->sensor_count * watcher->hour_count;

    group->watcher = watcher;
    group->levels = calloc(2 * count + 1, sizeof *group->levels);
    if (group->levels == NULL) {
        return QRES_E_MEMORY;
    }
    group->departures = group->levels + count;
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        if (sensors[i]->role == ROLE_LEVEL) {
            fill_levels(group, i, sensors[i]->is_held);
        }
    }
    return QRES_OK;
}

void shift_group_close(struct shift_group *group) {
    free(group->levels);
}
