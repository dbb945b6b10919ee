/*
 * meter_check.c: finds leaks, and meters that have stopped counting.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.3.
 *
 * A peak says little about consumption, but a leak raises even the quietest
 * hour of the night. Water suppliers call that the minimum night flow.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#define LEAK_HOURS    18 /* include a part of the night, whenever they start */
#define LAG_HOURS     24 /* may contain the leak, and are not learned yet */
#define HISTORY_HOURS (6 * 24)
#define GAP_HOURS     3  /* a longer one hides the quietest hour */
#define NIGHT_HOURS   12 /* an appliance rests for longer, and for any time */

/* ---- leaks -------------------------------------------------------------- */

/* Consumption per hour, in steps of the meter. Zeroed is a start. */
struct consumption {
    double sum;
    size_t hour_count;
    double base;    /* the highest that lasted for LEAK_HOURS */
    double plateau; /* the highest that lasted for two hours */
    double peak;
};

/* Writes the consumption of each hour from the first reading on. */
static size_t measure_rates(const struct sensor *sensor, size_t first,
                            double *rates) {
    const struct sensor_hour *hours = sensor->hours.items + first;
    size_t count = 0;

    for (size_t i = 1; first + i < sensor->hours.count; i++) {
        double span =
            (double)(i - count) +
            ((double)hours[i].last_s - hours[count].last_s) / HOUR_SECONDS;
        double rise = (double)hours[i].last - (double)hours[count].last;

        if (hours[i].count == 0 || span < 0.5) {
            continue;
        }
        if (rise < 0) { /* a reset, as of a daily total */
            rise = count != 0 ? rates[count - 1] * span : 0;
        }
        while (count < i) {
            rates[count++] = span <= GAP_HOURS ? rise / span : 0;
        }
    }
    return count;
}

static double find_lowest_rate(const double *rates, size_t count) {
    double lowest = HUGE_VAL;

    for (size_t i = 0; i < count; i++) {
        lowest = rates[i] < lowest ? rates[i] : lowest;
    }
    return lowest;
}

/* Learns the first of LEAK_HOURS rates. */
static void learn_consumption(struct consumption *usual, const double *rates) {
    /* A meter that drops out to 0 and returns must not spoil the mean. */
    if (usual->hour_count < LAG_HOURS || rates[0] <= 100 * (usual->peak + 1)) {
        usual->sum += rates[0];
        usual->peak = fmax(usual->peak, rates[0]);
    }
    usual->hour_count++;
    usual->base = fmax(usual->base, find_lowest_rate(rates, LEAK_HOURS));
    usual->plateau = fmax(usual->plateau, find_lowest_rate(rates, 2));
}

static double find_leak_limit(const struct consumption *usual) {
    if (usual->hour_count + LEAK_HOURS < HISTORY_HOURS) {
        return HUGE_VAL;
    }
    return usual->base +
           fmax((usual->base + usual->sum / (double)usual->hour_count) / 6, 1);
}

/* A lamp that is left on consumes as much as it always does when it is on. */
static bool is_left_on(const struct consumption *usual, const double *rates,
                       size_t count) {
    double rate = 0;

    for (size_t i = 0; i < count; i++) {
        rate += rates[i] / (double)count;
    }
    return rate <= 1.25 * usual->plateau && usual->peak <= 1.5 * rate;
}

/* Returns for how many of the last hours the rate has exceeded the limit. */
static size_t follow_rates(const double *rates, size_t count,
                           struct consumption *usual) {
    size_t learned = 0;
    size_t run = 0;

    for (size_t i = 0; i < count; i++) {
        double limit = find_leak_limit(usual);

        if (rates[i] > limit) {
            run++;
            continue;
        }
        if (run >= LEAK_HOURS) { /* a repaired leak must not hide the next */
            usual->base = (usual->base + limit) / 2;
            learned = i;
        }
        run = 0;
        while (learned + LEAK_HOURS + LAG_HOURS <= i) {
            learn_consumption(usual, rates + learned++);
        }
    }
    return run;
}

int meter_check_leak(const struct watcher *watcher, size_t index,
                     struct lasting_change *change) {
    const struct sensor *sensor = &watcher->sensors[index];
    double *rates = calloc(sensor->hours.count + 1, sizeof *rates);
    struct consumption usual = {0};
    size_t first = 0;
    size_t count;
    size_t run;
    double rate;
    bool is_leak;

    if (rates == NULL) {
        return QRES_E_MEMORY;
    }
    while (first < sensor->hours.count &&
           sensor->hours.items[first].count == 0) {
        first++;
    }
    count =
        first < sensor->hours.count ? measure_rates(sensor, first, rates) : 0;
    run = follow_rates(rates, count, &usual);
    rate = find_lowest_rate(rates + count - run, run);
    is_leak =
        run >= LEAK_HOURS && !is_left_on(&usual, rates + count - run, run);
    free(rates);
    change->from_s = watcher->clock.start_s +
                     (int64_t)(first + count - run + 1) * HOUR_SECONDS;
    change->due_s = change->from_s + (LEAK_HOURS - 2) * (int64_t)HOUR_SECONDS;
    if (is_leak) {
        char texts[2][WITNESS_NUMBER_SIZE];

        rate = sensor_value(sensor, rate);
        (void)snprintf(
            change->text, sizeof change->text,
            "consumption has not fallen below %.15g per hour, "
            "although it usually falls to %.15g or less; check for a "
            "leak or a device that was left on",
            strtod(witness_format(rate, rate, texts[0]), NULL),
            strtod(witness_format(sensor_value(sensor, usual.base), rate,
                                  texts[1]),
                   NULL));
    }
    return QRES_OK;
}

/* ---- stops -------------------------------------------------------------- */

static bool counts_in(const struct sensor *sensor, size_t hour) {
    return hour < sensor->hours.count && sensor->hours.items[hour].changes;
}

/* Two tariffs take turns: in most hours, exactly one of them counts. */
static bool are_tariffs(const struct sensor *a, const struct sensor *b) {
    size_t hours[2][2] = {{0}};

    for (size_t i = 0; i < a->hours.count; i++) {
        hours[counts_in(a, i)][counts_in(b, i)] += a->hours.items[i].count != 0;
    }
    return hours[0][1] > hours[0][0] && hours[0][1] > 2 * hours[1][1] &&
           hours[1][0] > 2 * hours[1][1];
}

void meter_check_stop(const struct watcher *watcher,
                      struct reviewed_sensor *const *sensors, size_t index,
                      struct lasting_change *change) {
    const struct sensor *own = &watcher->sensors[index];
    const struct sensor *partner = own;
    size_t history = 0; /* these three count hours with readings */
    size_t longest = 0;
    size_t rest = 0;
    size_t moved = 0;
    size_t limit;

    for (size_t i = 0; i < watcher->sensor_count && partner == own; i++) {
        if (sensors[i]->role == ROLE_COUNTER &&
            are_tariffs(own, &watcher->sensors[i])) {
            partner = &watcher->sensors[i];
        }
    }
    for (size_t i = 0; i < own->hours.count; i++) {
        if (counts_in(own, i) || counts_in(partner, i)) {
            longest = rest > longest ? rest : longest;
            history += rest + 1;
            rest = 0;
            moved = i;
        } else {
            rest += own->hours.items[i].count != 0;
        }
    }
    if (history < HISTORY_HOURS || longest > NIGHT_HOURS) {
        return;
    }
    limit = 2 * longest > LEAK_HOURS ? 2 * longest : LEAK_HOURS;
    change->from_s = watcher->clock.start_s + (int64_t)moved * HOUR_SECONDS;
    change->due_s = change->from_s + (int64_t)limit * HOUR_SECONDS;
    if (rest >= limit && counts_in(own, moved)) {
        change->from_s += own->hours.items[moved].same_s;
        (void)snprintf(change->text, sizeof change->text,
                       "the meter has stopped counting; its earlier pauses "
                       "lasted less than %zu hours",
                       longest + 2);
    }
}
