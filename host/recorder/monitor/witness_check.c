/*
 * witness_check.c: finds a machine that falls behind while its peers work.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.4.
 *
 * A series alone cannot tell a stop from a night. Peers that are proportional
 * to it can, so it is faulty while it stays far below their prediction. Only a
 * shortfall counts: of two series that disagree, just one is reported, and a
 * peer that has failed accuses nobody.
 */
#include "witness_check.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"

#define DAY_HOURS   ((size_t)WITNESS_DAY_HOURS)
#define LEARN_HOURS (WITNESS_LEARN_DAYS * DAY_HOURS)
#define WORKING_MIN 36 /* hours in which a series and its peers have worked */
#define RESTING_MIN 12 /* fewer may be a temperature that has passed zero */

/* Parts of the peak. */
#define STOPPED 0.02f  /* standby consumption is no work */
#define TELLING 0.125f /* less does not show whether a machine is healthy */

#define DISTANCE_MAX 0.5f  /* of a peer; a constant has 1 */
#define DISTANCE_MIN 0.15f /* nearer peers are equally good */
#define ERROR_MIN    0.05f
#define ERROR_MAX    0.15f
/* The usual error per interquartile range, if the series rests and if not. */
#define CLOSENESS       0.35f
#define LEVEL_CLOSENESS 0.2f

/* Parts of the learned working hours in which a series was far behind. */
#define FAILURES_MAX        0.01f
#define DRIVEN_FAILURES_MAX 0.1f
#define FLEET_FAILURES_MAX  0.5f
#define FLEET_MIN           2 /* peers */

/* The cumulative sum of the shortfalls, which count in usual errors. */
#define SLACK      2.0f
#define LIMIT      5.0f
#define AGREEMENT  0.9f /* of the prediction */
#define CALM_HOURS 2
#define ONSET_S    (3 * HOUR_SECONDS) /* a stop can start with a partial hour */
#define RECENT_S   (8 * HOUR_SECONDS) /* an older end is no news */

enum activity { ACTIVITY_UNCLEAR, ACTIVITY_STOPPED, ACTIVITY_WORKING };

/* The hours of a group, from the first one that is learned or judged. */
struct witness_table {
    const struct witness_group *group;
    size_t first;      /* on the group's clock; the start of a day */
    size_t hour_count; /* from there on */
    size_t learned_count;
    float *values;       /* [sensor][hour], with their own sign; NaN: unknown */
    uint8_t *activities; /* [sensor][hour], for the learned hours */
};

/* What the peers of a series show in one hour. */
struct testimony {
    float expected;   /* output; 0: they are at rest; NaN: unknown */
    float peer_value; /* from which that follows */
    size_t peer;
    unsigned working_count;
    bool is_unanimous;
};

static int64_t time_of(const struct witness_table *table, size_t hour) {
    return table->group->watcher->clock.start_s +
           (int64_t)(table->first + hour) * HOUR_SECONDS;
}

static float *values_of(const struct witness_table *table, size_t sensor) {
    return table->values + sensor * table->hour_count;
}

static uint8_t *activities_of(const struct witness_table *table,
                              size_t sensor) {
    return table->activities + sensor * table->hour_count;
}

static float output_of(const struct witness_model *model, float value) {
    return model->peak < 0 ? -value : value;
}

/* Reorders the numbers, which contain no NaN. 0 if there are none. */
static float find_quantile(float *numbers, size_t count, float share) {
    size_t rank = (size_t)(share * (float)count);

    for (size_t low = 0, high = count; high - low > 1;) {
        float pivot = numbers[rank];
        size_t less = low;
        size_t more = high;

        for (size_t i = low; i < more;) {
            float own = numbers[i];
            size_t place = own < pivot ? less++ : own > pivot ? --more : i;

            numbers[i] = numbers[place];
            numbers[place] = own;
            i += own <= pivot;
        }
        if (rank >= less && rank < more) {
            break;
        }
        low = rank < less ? low : more;
        high = rank < less ? less : high;
    }
    return count != 0 ? numbers[rank] : 0;
}

/* ---- hourly values ------------------------------------------------------ */

static const struct sensor_hour *find_hour(const struct witness_table *table,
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
    const struct sensor_hour *own = find_hour(table, sensor, hour);
    int64_t start_s = time_of(table, hour);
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
        return before->last_s != 0 &&
                       fabs(sensor_value(whole, last)) <=
                           (double)(STOPPED * fabsf(member->memo->model.peak))
                   ? last
                   : (double)NAN;
    }
    /* A part of an hour is comparable only while no peer has the rest. */
    return member->is_held ||
                   own->count >= member->memo->reading_count *
                                     (span_s < HOUR_SECONDS ? 0.5 : 0.6)
               ? (double)own->sum / own->count
               : (double)NAN;
}

static void fill_values(const struct witness_table *table, size_t sensor) {
    const struct witness_member *member = &table->group->members[sensor];
    const struct sensor *whole = &table->group->watcher->sensors[sensor];
    struct watch_repeat before = {0};

    if (table->group->is_resumed) {
        before = *member->morning;
    }
    for (size_t hour = 0; hour < table->hour_count; hour++) {
        const struct sensor_hour *own = find_hour(table, sensor, hour);

        values_of(table, sensor)[hour] =
            member->is_ignored
                ? NAN
                : (float)sensor_value(
                      whole, measure_hour(table, sensor, hour, &before));
        if (own != NULL) {
            before.value = own->last;
            before.last_s = time_of(table, hour) + own->last_s;
        }
    }
}

/* ---- testimony ---------------------------------------------------------- */

static bool is_faulty(const struct witness_fault *fault, int64_t time_s) {
    return fault != NULL && time_s >= fault->from_s &&
           (fault->end_s == 0 || time_s < fault->end_s);
}

static const struct witness_fault *find_fault(const struct witness_table *table,
                                              size_t sensor) {
    return witness_faults_find(table->group->faults,
                               table->group->members[sensor].id);
}

/* The lower median of the working peers, if enough of them work. */
static struct testimony hear_peers(const struct witness_table *table,
                                   const struct witness_model *model,
                                   size_t hour) {
    struct testimony working[WITNESS_PEER_MAX];
    float peak = fabsf(model->peak);
    unsigned count = 0;
    unsigned voter_count = 0;

    for (size_t i = 0; i < model->peer_count; i++) {
        float value = values_of(table, model->peers[i])[hour];
        struct testimony own = {.expected = model->gains[i] * value,
                                .peer_value = value,
                                .peer = model->peers[i]};
        unsigned at = count;

        if (!(own.expected > STOPPED * peak)) {
            /* A broken peer does not show that it is time to rest. */
            if (!isnan(value) && !is_faulty(find_fault(table, model->peers[i]),
                                            time_of(table, hour))) {
                voter_count++;
            }
            continue;
        }
        for (; at != 0 && working[at - 1].expected > own.expected; at--) {
            working[at] = working[at - 1];
        }
        working[at] = own;
        count++;
        voter_count++;
    }
    /* A few may work overtime, or be wrong themselves. */
    if (count == 0 || (count == 1 && voter_count > 1) ||
        5 * count < voter_count) {
        return (struct testimony){.expected = voter_count != 0 ? 0 : NAN};
    }
    /* A lone peer may have risen, so the series' own past is a witness too. */
    if (count == 1 && working[0].expected > peak) {
        working[0].expected = peak;
    }
    working[(count - 1) / 2].working_count = count;
    working[(count - 1) / 2].is_unanimous = count == voter_count;
    return working[(count - 1) / 2];
}

static float apply_share(const struct witness_model *model, size_t hour,
                         float expected) {
    return expected * (float)model->shares[hour % DAY_HOURS] / 100;
}

/* In usual errors. */
static float measure_shortfall(const struct witness_model *model,
                               float expected, float output) {
    return (expected - output) / (model->error * (expected + model->headroom));
}

/* ---- learning ----------------------------------------------------------- */

static uint32_t count_usual_readings(const struct witness_table *table,
                                     size_t sensor) {
    float counts[LEARN_HOURS];
    size_t count = 0;

    /* The latest days suffice, and follow a change of the interval. */
    for (size_t i = table->hour_count; i-- > 0 && count < 2 * DAY_HOURS;) {
        if (find_hour(table, sensor, i) != NULL) {
            counts[count++] = (float)find_hour(table, sensor, i)->count;
        }
    }
    return (uint32_t)fminf(find_quantile(counts, count, 0.25f), 1e9f);
}

/* 0 for a series with both signs, or a setting that seldom changes. */
static float find_peak(const struct witness_table *table, size_t sensor) {
    const float *values = values_of(table, sensor);
    float known[LEARN_HOURS];
    size_t count = 0;
    size_t change_count = 0;
    float low;
    float high;

    for (size_t hour = 0; hour < table->learned_count; hour++) {
        const struct sensor_hour *own = find_hour(table, sensor, hour);

        known[count] = values[hour];
        count += isnan(values[hour]) ? 0u : 1u;
        change_count += own != NULL && own->changes;
    }
    low = find_quantile(known, count, 0.02f);
    high = find_quantile(known, count, 0.98f);
    return change_count < WORKING_MIN ? 0
           : -low < STOPPED * high    ? high
           : high < STOPPED * -low    ? low
                                      : 0;
}

/* Whether the last reading or the whole of an hour shows a stop. */
static bool ends_stopped(const struct witness_table *table, size_t sensor,
                         size_t hour) {
    const struct witness_member *member = &table->group->members[sensor];
    const struct witness_model *model = &member->memo->model;
    const struct sensor_hour *own = find_hour(table, sensor, hour);
    float value = values_of(table, sensor)[hour];

    if (own != NULL && !member->is_counter) {
        value = (float)sensor_value(&table->group->watcher->sensors[sensor],
                                    (double)own->last);
    }
    return output_of(model, value) <= STOPPED * fabsf(model->peak);
}

/* Hours of a known fault, and those with a start or a stop, are unclear. */
static void classify_hours(const struct witness_table *table, size_t sensor) {
    const struct witness_member *member = &table->group->members[sensor];
    const struct witness_model *model = &member->memo->model;
    const struct witness_fault *fault = find_fault(table, sensor);

    for (size_t hour = 1; hour < table->learned_count; hour++) {
        float output = output_of(model, values_of(table, sensor)[hour]);
        uint8_t *activity = &activities_of(table, sensor)[hour];

        if (isnan(output) || is_faulty(fault, time_of(table, hour))) {
            continue;
        }
        if (output <= STOPPED * fabsf(model->peak)) {
            *activity = ACTIVITY_STOPPED;
        } else if (!ends_stopped(table, sensor, hour - 1) &&
                   !ends_stopped(table, sensor, hour + member->is_counter)) {
            *activity = ACTIVITY_WORKING;
        }
    }
}

/*
 * The error of a proportional fit, relative to that of a constant. Hours in
 * which only one of the two works are left out, so stops do not hide a peer.
 */
static float measure_distance(const struct witness_table *table, size_t sensor,
                              size_t peer) {
    const uint8_t *own = activities_of(table, sensor);
    const uint8_t *other = activities_of(table, peer);
    float pairs[LEARN_HOURS][2];
    float sums[2] = {0};
    float errors[2] = {0};
    size_t count = 0;
    size_t stopped_count = 0;
    float mean;
    float gain;

    for (size_t hour = 0; hour < table->learned_count; hour++) {
        stopped_count += (own[hour] & other[hour]) == ACTIVITY_STOPPED;
        if ((own[hour] & other[hour]) == ACTIVITY_WORKING) {
            sums[0] += pairs[count][0] = values_of(table, sensor)[hour];
            sums[1] += pairs[count++][1] = values_of(table, peer)[hour];
        }
    }
    if (count < WORKING_MIN) {
        return INFINITY;
    }
    mean = sums[0] / (float)(count + stopped_count);
    gain = sums[0] / sums[1];
    for (size_t i = 0; i < count; i++) {
        errors[0] += fabsf(pairs[i][0] - gain * pairs[i][1]);
        errors[1] += fabsf(pairs[i][0] - mean);
    }
    return errors[0] / (errors[1] + (float)stopped_count * fabsf(mean));
}

static float fit_gain(const struct witness_table *table, size_t sensor,
                      size_t peer) {
    float ratios[LEARN_HOURS];
    size_t count = 0;

    for (size_t hour = 0; hour < table->learned_count; hour++) {
        if ((activities_of(table, sensor)[hour] &
             activities_of(table, peer)[hour]) == ACTIVITY_WORKING) {
            ratios[count++] =
                values_of(table, sensor)[hour] / values_of(table, peer)[hour];
        }
    }
    return find_quantile(ratios, count, 0.5f);
}

static bool may_witness(const struct witness_group *group, size_t sensor,
                        size_t peer) {
    const struct sensor *a = &group->watcher->sensors[sensor];
    const struct sensor *b = &group->watcher->sensors[peer];

    return peer != sensor &&
           group->members[peer].is_counter ==
               group->members[sensor].is_counter &&
           fabsf(group->members[peer].memo->model.peak) > 0 &&
           (a->quantity == NULL || b->quantity == NULL
                ? a->quantity == b->quantity
                : strcmp(a->quantity, b->quantity) == 0) &&
           (a->unit == NULL || b->unit == NULL ||
            strcmp(a->unit, b->unit) == 0);
}

static void choose_peers(const struct witness_table *table, size_t sensor,
                         struct witness_model *model) {
    float distances[WITNESS_PEER_MAX + 1];
    uint8_t peers[WITNESS_PEER_MAX + 1];
    size_t count = 0;

    for (size_t i = 0; i < table->group->watcher->sensor_count; i++) {
        float distance = may_witness(table->group, sensor, i)
                             ? measure_distance(table, sensor, i)
                             : INFINITY;
        size_t at = count;

        for (; at != 0 && distances[at - 1] > distance; at--) {
            distances[at] = distances[at - 1];
            peers[at] = peers[at - 1];
        }
        distances[at] = distance;
        peers[at] = (uint8_t)i;
        count += count < WITNESS_PEER_MAX && distance <= DISTANCE_MAX;
    }
    /* The nearest may be another field of the same machine. */
    while (count > 2 &&
           distances[count - 1] > fmaxf(2 * distances[1], DISTANCE_MIN)) {
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        model->peers[i] = peers[i];
        model->gains[i] = output_of(model, fit_gain(table, sensor, peers[i]));
    }
    model->peer_count = (uint8_t)count;
}

/* The learned hours of a series beside its peers. */
struct comparison {
    float outputs[LEARN_HOURS];
    float expected[LEARN_HOURS]; /* as in a testimony */
    bool is_clear[LEARN_HOURS];  /* both have worked throughout */
    size_t count;
    size_t known_count; /* since its first known hour */
    size_t rest_count;  /* hours in which all were stopped */
    size_t busy_count;  /* in which the peers had work to do */
    size_t joint_count; /* of those, in which none was stopped */
};

/* Shade or a late start recur at their hour, and so does a daily break. */
static void fit_shares(struct witness_model *model,
                       const struct comparison *past) {
    for (size_t first = 0; first < DAY_HOURS; first++) {
        float ratios[WITNESS_LEARN_DAYS];
        size_t count = 0;
        size_t stop_count = 0;
        float share;

        for (size_t hour = first; hour < past->count; hour += DAY_HOURS) {
            if (past->expected[hour] > 0 &&
                past->outputs[hour] > STOPPED * fabsf(model->peak)) {
                ratios[count++] = past->outputs[hour] / past->expected[hour];
            } else {
                stop_count += past->expected[hour] > 0;
            }
        }
        share = count == 0 && stop_count < 2
                    ? 1
                    : fminf(find_quantile(ratios, count, 0.25f), 1);
        model->shares[first] = (uint8_t)(100 * share);
    }
}

/* Sets the usual error, and returns its size per interquartile range. */
static float fit_error(struct witness_model *model,
                       const struct comparison *past) {
    float errors[LEARN_HOURS];
    float relative[LEARN_HOURS];
    float levels[LEARN_HOURS];
    size_t count = 0;

    for (size_t hour = 0; hour < past->count; hour++) {
        if (past->is_clear[hour]) {
            errors[count] = fabsf(past->outputs[hour] - past->expected[hour]);
            relative[count] =
                errors[count] / (past->expected[hour] + model->headroom);
            levels[count++] = past->outputs[hour];
        }
    }
    model->error = count >= WORKING_MIN
                       ? fmaxf(find_quantile(relative, count, 0.9f), ERROR_MIN)
                       : INFINITY;
    return find_quantile(errors, count, 0.9f) /
           fmaxf(find_quantile(levels, count, 0.75f) -
                     find_quantile(levels, count, 0.25f),
                 FLT_MIN);
}

/* The share of the working hours in which the series was far behind. */
static float measure_failures(const struct witness_model *model,
                              const struct comparison *past) {
    float count = 0;
    float behind_count = 0;

    for (size_t hour = 0; hour < past->count; hour++) {
        float expected = apply_share(model, hour, past->expected[hour]);

        if (expected >= TELLING * fabsf(model->peak)) {
            count++;
            behind_count += measure_shortfall(model, expected,
                                              past->outputs[hour]) > 2 * SLACK;
        }
    }
    return count > 0 ? behind_count / count : 1;
}

/* Completes the model, and returns whether the peers predict closely. */
static bool fit_comparison(struct witness_model *model,
                           const struct comparison *past) {
    /* Otherwise zero may be arbitrary, and ratios near it mean nothing. */
    bool rests = past->rest_count >= RESTING_MIN;
    bool is_fleet = model->peer_count >= FLEET_MIN;
    float closeness;
    float failures;

    model->headroom = fabsf(model->peak) / (rests ? 8 : 1);
    closeness = fit_error(model, past);
    /* A part is proportional to its total, but may pause on weekends. */
    if (model->error > ERROR_MAX ||
        (!is_fleet && past->known_count < 7 * DAY_HOURS)) {
        return false;
    }
    fit_shares(model, past);
    failures = measure_failures(model, past);
    if (!rests) {
        return closeness < LEVEL_CLOSENESS && failures < FAILURES_MAX;
    }
    /* Any two steady loads are proportional, even if they are independent. */
    if (closeness >= CLOSENESS) {
        return model->error <= ERROR_MIN && failures < FAILURES_MAX;
    }
    /*
     * Peers that explain its ups and downs share a cause with it, like the sun.
     * Then even frequent stops are faults, unless the machines take turns.
     */
    return 4 * past->joint_count > past->busy_count &&
           failures < (is_fleet ? FLEET_FAILURES_MAX : DRIVEN_FAILURES_MAX);
}

static void fit_model(const struct witness_table *table, size_t sensor) {
    struct witness_model *model = &table->group->members[sensor].memo->model;
    const struct witness_fault *fault = find_fault(table, sensor);
    struct comparison past = {.count = table->learned_count};
    float peak = fabsf(model->peak);
    bool is_low = false;

    if (peak > 0) {
        choose_peers(table, sensor, model);
    }
    for (size_t hour = 0; model->peer_count != 0 && hour < past.count; hour++) {
        struct testimony testimony = hear_peers(table, model, hour);
        float output = output_of(model, values_of(table, sensor)[hour]);
        uint8_t activity = activities_of(table, sensor)[hour];

        past.outputs[hour] = output;
        past.expected[hour] =
            isnan(output) || is_faulty(fault, time_of(table, hour))
                ? NAN
                : testimony.expected;
        past.is_clear[hour] =
            testimony.expected > 0 &&
            (activity & activities_of(table, testimony.peer)[hour]) ==
                ACTIVITY_WORKING;
        past.known_count += past.known_count != 0 || !isnan(output);
        if (past.expected[hour] >= TELLING * peak) {
            past.busy_count++;
            past.joint_count +=
                testimony.is_unanimous && output > STOPPED * peak;
        }
        /* Some machines send nothing from dusk to dawn. */
        is_low = isnan(output) ? is_low : output < peak / 4;
        past.rest_count += is_low && !(testimony.expected > 0) &&
                           (activity == ACTIVITY_STOPPED || isnan(output));
    }
    if (model->peer_count != 0 && !fit_comparison(model, &past)) {
        model->peer_count = 0;
    }
}

static void learn_group(const struct witness_table *table) {
    size_t count = table->group->watcher->sensor_count;

    for (size_t i = 0; i < count; i++) {
        struct witness_memo *memo = table->group->members[i].memo;

        *memo = (struct witness_memo){.reading_count =
                                          count_usual_readings(table, i)};
        fill_values(table, i);
        memo->model.peak = find_peak(table, i);
        if (table->group->members[i].is_held) { /* which depends on the peak */
            fill_values(table, i);
        }
        classify_hours(table, i);
    }
    for (size_t i = 0; i < count; i++) {
        fit_model(table, i);
    }
}

/* ---- judging ------------------------------------------------------------ */

static void note_contradiction(const struct witness_table *table, size_t sensor,
                               size_t hour, struct testimony testimony,
                               struct witness_fault *fault) {
    fault->last_s = time_of(table, hour);
    fault->value = values_of(table, sensor)[hour];
    fault->peer_value = testimony.peer_value;
    fault->expected = output_of(&fault->model, testimony.expected);
    fault->working_count = testimony.working_count;
    if (!fault->has_stopped && output_of(&fault->model, fault->value) <=
                                   STOPPED * fabsf(fault->model.peak)) {
        fault->has_stopped = true;
        fault->has_worsened = fault->last_s - fault->from_s >= ONSET_S;
    }
}

/* Fills `fault` if one starts from `*hour` on, and advances past that hour. */
static bool find_start(const struct witness_table *table, size_t sensor,
                       size_t *hour, struct witness_fault *fault) {
    const struct witness_group *group = table->group;
    struct witness_memo *memo = group->members[sensor].memo;
    const struct witness_model *model = &memo->model;
    float sum = group->is_resumed && *hour == 0 ? memo->morning_sum : 0;
    size_t from = *hour;

    for (; model->peer_count != 0 && *hour < table->hour_count; ++*hour) {
        struct testimony testimony = hear_peers(table, model, *hour);
        float shortfall = measure_shortfall(
            model, apply_share(model, *hour, testimony.expected),
            output_of(model, values_of(table, sensor)[*hour]));

        from = sum > 0 ? from : *hour;
        if (!isnan(shortfall)) {
            sum = fmaxf(sum +
                            (testimony.expected >= TELLING * fabsf(model->peak)
                                 ? shortfall
                                 : 0) -
                            SLACK,
                        0);
        }
        if (sum >= LIMIT) {
            *fault = (struct witness_fault){
                .series = group->members[sensor].id,
                .model = *model,
                .from_s = time_of(table, from),
                .is_counter = group->members[sensor].is_counter};
            for (size_t i = 0; i < model->peer_count; i++) {
                fault->peers[i] = group->members[model->peers[i]].id;
            }
            note_contradiction(table, sensor, (*hour)++, testimony, fault);
            return true;
        }
        if (time_of(table, *hour + 1) == group->today_s) {
            memo->morning_sum = sum;
        }
    }
    return false;
}

/* The model of a fault, with those of its peers that are still in the group. */
static struct witness_model recall_model(const struct witness_group *group,
                                         const struct witness_fault *fault) {
    struct witness_model model = fault->model;

    model.peer_count = 0;
    for (size_t i = 0; i < fault->model.peer_count; i++) {
        for (size_t k = 0; k < group->watcher->sensor_count; k++) {
            if (group->members[k].id == fault->peers[i]) {
                model.gains[model.peer_count] = fault->model.gains[i];
                model.peers[model.peer_count++] = (uint8_t)k;
                break;
            }
        }
    }
    return model;
}

/*
 * Only the original model ends a fault, and only while there is work to do.
 * Advances `*hour` past the end.
 */
static void find_end(const struct witness_table *table, size_t sensor,
                     size_t *hour, struct witness_fault *fault) {
    const struct witness_model model = recall_model(table->group, fault);
    float peak = fabsf(model.peak);
    unsigned calm_count = 0;

    for (; fault->end_s == 0 && *hour < table->hour_count; ++*hour) {
        struct testimony testimony = hear_peers(table, &model, *hour);
        float output = output_of(&model, values_of(table, sensor)[*hour]);
        float expected = apply_share(&model, *hour, testimony.expected);

        if (isnan(expected)) { /* without peers, its own past is the witness */
            calm_count += output >= peak * 3 / 4;
        } else if (!(expected >= TELLING * peak) || isnan(output)) {
            continue;
        } else if (output >= AGREEMENT * testimony.expected) {
            calm_count++;
        } else if (output < AGREEMENT * expected) {
            calm_count = 0;
            if (measure_shortfall(&model, expected, output) > SLACK) {
                note_contradiction(table, sensor, *hour, testimony, fault);
            }
        }
        if (calm_count == CALM_HOURS) {
            fault->end_s = time_of(table, *hour);
        }
    }
}

/* Hours are judged again in each check, because their rows may be late. */
static int judge_series(const struct witness_table *table, size_t sensor) {
    const struct witness_fault *known = find_fault(table, sensor);
    struct witness_fault fault = {.end_s = 1};
    size_t hour = table->learned_count;

    if (known != NULL) {
        fault = *known;
    }
    while (time_of(table, hour) <
               (fault.end_s != 0 ? fault.end_s : fault.last_s) &&
           hour < table->hour_count) {
        hour++;
    }
    while (hour < table->hour_count &&
           (fault.end_s == 0 || find_start(table, sensor, &hour, &fault))) {
        find_end(table, sensor, &hour, &fault);
    }
    /* A batch of rows can hold a whole fault, which the next check ends. */
    if ((known == NULL || fault.from_s != known->from_s) &&
        table->group->watcher->sensors[sensor].end_s - fault.end_s < RECENT_S) {
        fault.end_s = 0;
    }
    return fault.from_s != 0 ? witness_faults_put(table->group->faults, &fault)
                             : QRES_OK;
}

int witness_check(const struct witness_group *group) {
    const struct watcher *watcher = group->watcher;
    size_t today =
        (size_t)((group->today_s - watcher->clock.start_s) / HOUR_SECONDS);
    struct witness_table table = {.group = group, .first = today};
    size_t size;
    int result = QRES_OK;

    /* Yesterday may contain the start of a fault, so it is not learned yet. */
    if (!group->is_resumed && today >= DAY_HOURS) {
        table.learned_count =
            today < LEARN_HOURS + DAY_HOURS ? today - DAY_HOURS : LEARN_HOURS;
        table.first = today - DAY_HOURS - table.learned_count;
    }
    table.hour_count = today + DAY_HOURS - table.first;
    size = watcher->sensor_count * table.hour_count;
    table.values = calloc(size + 1, sizeof *table.values + 1);
    if (table.values == NULL) {
        return QRES_E_MEMORY;
    }
    table.activities = (uint8_t *)(table.values + size);
    for (size_t i = 0; group->is_resumed && i < watcher->sensor_count; i++) {
        fill_values(&table, i);
    }
    if (!group->is_resumed) {
        learn_group(&table);
    }
    for (size_t i = 0; i < watcher->sensor_count && result == QRES_OK; i++) {
        result = judge_series(&table, i);
    }
    free(table.values);
    return result;
}
