/*
 * witness_table.c: the hourly signals of a group, and what peers predict.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 */
#include "witness_check.h"

#include <math.h>

#include "analysis_hourly.h"

#define DAY_HOURS WITNESS_DAY_HOURS
#define HOLD_S    (12 * HOUR_SECONDS) /* of a level that is sent on change */

/* ---- hourly values ------------------------------------------------------ */

const struct sensor_hour *witness_find_hour(const struct witness_table *table,
                                            size_t sensor, size_t hour) {
    const struct sensor *own = &table->group->watcher->sensors[sensor];

    hour += table->first;
    return hour < own->hours.count && own->hours.items[hour].count != 0
               ? &own->hours.items[hour]
               : NULL;
}

/* In steps of the sensor. `before` is the last reading of earlier hours. */
static double measure_hour(const struct witness_table *table, size_t sensor,
                           size_t hour, const struct watch_repeat *before) {
    const struct witness_member *member = &table->group->members[sensor];
    const struct sensor *whole = &table->group->watcher->sensors[sensor];
    const struct sensor_hour *own = witness_find_hour(table, sensor, hour);
    int64_t start_s = witness_time(table, hour);
    int64_t span_s = whole->end_s - start_s;
    double last = (double)(own != NULL ? own->last : before->value);

    if (member->is_held ? span_s < HOUR_SECONDS / 2 : own == NULL) {
        return (double)NAN;
    }
    if (member->is_counter) {
        span_s = !member->is_held ? start_s + own->last_s - before->last_s
                 : span_s < HOUR_SECONDS ? span_s
                                         : HOUR_SECONDS;
        return before->last_s != 0 && last >= (double)before->value &&
                       span_s >= HOUR_SECONDS / 2 && span_s < 2 * HOUR_SECONDS
                   ? (last - (double)before->value) * HOUR_SECONDS /
                         (double)span_s
                   : (double)NAN;
    }
    if (own == NULL) { /* any other value may be that of a lost device */
        bool is_stopped = fabs(sensor_value(whole, last)) <=
                          (double)(WITNESS_STOPPED * fabsf(member->memo->peak));
        bool is_recent = member->is_level && start_s - before->last_s < HOLD_S;

        return before->last_s != 0 && (is_stopped || is_recent) ? last
                                                                : (double)NAN;
    }
    /* A part of an hour is comparable only while no peer has the rest. */
    return member->is_held ||
                   own->count >= member->memo->reading_count *
                                     (span_s < HOUR_SECONDS ? 0.5 : 0.6)
               ? (double)own->sum / own->count
               : (double)NAN;
}

void witness_fill(const struct witness_table *table, size_t sensor) {
    const struct witness_member *member = &table->group->members[sensor];
    const struct sensor *whole = &table->group->watcher->sensors[sensor];
    struct watch_repeat before = {0};

    if (table->group->is_resumed) {
        before = *member->morning;
    }
    for (size_t hour = 0; hour < table->hour_count; hour++) {
        const struct sensor_hour *own = witness_find_hour(table, sensor, hour);

        witness_values(table, sensor)[hour] =
            member->is_ignored
                ? NAN
                : (float)sensor_value(
                      whole, measure_hour(table, sensor, hour, &before));
        if (own != NULL) {
            before.value = own->last;
            before.last_s = witness_time(table, hour) + own->last_s;
        }
    }
}

float witness_find_last(const struct witness_table *table, size_t sensor,
                        size_t hour) {
    const struct sensor_hour *own = witness_find_hour(table, sensor, hour);

    return own != NULL && !table->group->members[sensor].is_counter
               ? (float)sensor_value(&table->group->watcher->sensors[sensor],
                                     (double)own->last)
               : witness_values(table, sensor)[hour];
}

float witness_find_usual(const struct witness_table *table, size_t sensor,
                         size_t day, size_t hour) {
    const float *values = witness_values(table, sensor) + hour % DAY_HOURS;
    float a;
    float b;
    float c;

    if (table->group->is_resumed) {
        return table->group->members[sensor].memo->usual[hour];
    }
    if (day < WITNESS_USUAL_DAYS) {
        return NAN;
    }
    a = values[(day - 1) * DAY_HOURS];
    b = values[(day - 2) * DAY_HOURS];
    c = values[(day - 3) * DAY_HOURS];
    if (isnan(a + b + c)) {
        return !isnan(a) ? a : !isnan(b) ? b : c;
    }
    return (a < b) == (b < c) ? b : (b < a) == (a < c) ? a : c;
}

float witness_signal(const struct witness_table *table,
                     const struct witness_model *model, size_t sensor,
                     size_t day, size_t hour) {
    float value = witness_values(table, sensor)[hour];

    if (fabsf(model->peak) > 0) {
        return model->peak < 0 ? -value : value;
    }
    return value - witness_find_usual(table, sensor, day, hour);
}

/* ---- testimony ---------------------------------------------------------- */

static bool is_faulty(const struct witness_table *table, size_t sensor,
                      size_t hour) {
    return witness_fault_covers(
        witness_faults_find(table->group->faults,
                            table->group->members[sensor].id),
        witness_time(table, hour));
}

/* A level may stay as it was, or follow any of its healthy peers. */
static struct testimony hear_levels(const struct witness_table *table,
                                    const struct witness_model *model,
                                    size_t day, size_t hour) {
    struct testimony all = {.working_count = model->peer_count};

    for (size_t i = 0; i < model->peer_count; i++) {
        float own = model->gains[i] *
                    witness_signal(table, model, model->peers[i], day, hour);

        if (!is_faulty(table, model->peers[i], hour)) {
            all.low = own < all.low ? own : all.low;
            all.high = own > all.high ? own : all.high;
        }
    }
    return all;
}

/* An output lies between the lower median and the top of the working peers. */
static struct testimony hear_outputs(const struct witness_table *table,
                                     const struct witness_model *model,
                                     size_t hour) {
    struct testimony working[WITNESS_PEER_MAX];
    const float peak = fabsf(model->peak);
    struct testimony all;
    unsigned count = 0;
    unsigned voter_count = 0;

    for (size_t i = 0; i < model->peer_count; i++) {
        float value = witness_values(table, model->peers[i])[hour];
        float expected = model->gains[i] * value;
        unsigned at = count;

        if (!(expected > WITNESS_STOPPED * peak)) {
            /* A broken peer does not show that it is time to rest. */
            voter_count +=
                !isnan(value) && !is_faulty(table, model->peers[i], hour);
            continue;
        }
        for (; at != 0 && working[at - 1].expected > expected; at--) {
            working[at] = working[at - 1];
        }
        working[at] =
            (struct testimony){.expected = expected, .peer_value = value};
        count++;
        voter_count++;
    }
    /* A few may work overtime, or be wrong themselves. */
    if (count == 0 || (count == 1 && voter_count > 3) ||
        5 * count < voter_count) {
        return (struct testimony){.low = voter_count != 0 ? 0 : NAN,
                                  .high = INFINITY,
                                  .expected = voter_count != 0 ? 0 : NAN};
    }
    all = working[(count - 1) / 2];
    /* A lone peer may have risen, so the series' own past is a witness too. */
    all.expected = count == 1 ? fminf(all.expected, peak) : all.expected;
    all.working_count = count;
    all.is_unanimous = count == voter_count;
    all.low = all.expected * model->low_shares[hour % DAY_HOURS] / 100;
    /* Of two that disagree, only the lower one is reported. */
    all.high = count == 1 ? INFINITY
                          : working[count - 1 - count / 5].expected *
                                model->high_shares[hour % DAY_HOURS] / 100;
    return all;
}

struct testimony witness_hear(const struct witness_table *table,
                              const struct witness_model *model, size_t day,
                              size_t hour) {
    return fabsf(model->peak) > 0 ? hear_outputs(table, model, hour)
                                  : hear_levels(table, model, day, hour);
}

float witness_residual(const struct witness_model *model,
                       const struct testimony *testimony, float signal) {
    float nearest = signal < testimony->low    ? testimony->low
                    : signal > testimony->high ? testimony->high
                                               : signal;

    if (isnan(signal + testimony->low)) {
        return NAN;
    }
    if (testimony->expected < WITNESS_TELLING * fabsf(model->peak)) {
        return 0;
    }
    return (signal - nearest) / model->error /
           (fabsf(model->peak) > 0 ? fabsf(nearest) + model->headroom
                                   : fmaxf(fabsf(nearest), model->headroom));
}
