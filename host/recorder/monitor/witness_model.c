/*
 * witness_model.c: learns the kind of each series, its peers and its errors.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 */
#include "witness_check.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define DAY_HOURS   WITNESS_DAY_HOURS
#define LEARN_HOURS (WITNESS_LEARN_DAYS * DAY_HOURS)
#define WORKING_MIN 36 /* hours in which a series and its peers have worked */
#define RESTING_MIN 8  /* fewer may be a temperature that has passed zero */
#define STATES_MAX  8  /* different readings of a switch or a mode */

/* Of a peer. A correlation of r gives about sqrt(2 - 2 r). */
#define OUTPUT_DISTANCE_MAX 0.6f
#define LEVEL_DISTANCE_MAX  1.18f
#define DISTANCE_MIN        0.15f /* nearer peers are equally good */
#define LEVEL_PEER_MAX      3

#define ERROR_MIN   0.05f
#define ERROR_MAX   0.5f
#define LEVEL_ERROR 0.2f

/* Yesterday may contain the start of a fault, so it is not learned yet. */
struct lesson {
    const struct witness_table *table;
    size_t first; /* hour of the table; the start of a day */
    size_t count;
    /* [sensor][LEARN_HOURS]. NaN: unknown or faulty. 0: a stopped output. */
    float *outputs;
    float *departures;
};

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

/* The same for at most LEARN_HOURS numbers, of which NaN are skipped. */
static float find_known_quantile(const float *numbers, size_t count,
                                 float share) {
    float known[LEARN_HOURS];
    size_t known_count = 0;

    for (size_t i = 0; i < count; i++) {
        known[known_count] = numbers[i];
        known_count += isnan(numbers[i]) ? 0u : 1u;
    }
    return find_quantile(known, known_count, share);
}

/* ---- single series ------------------------------------------------------ */

static uint32_t count_usual_readings(const struct witness_table *table,
                                     size_t sensor) {
    float counts[2 * DAY_HOURS];
    size_t count = 0;

    /* The latest days suffice, and follow a change of the interval. */
    for (size_t i = table->hour_count; i-- > 0 && count < 2 * DAY_HOURS;) {
        if (witness_find_hour(table, sensor, i) != NULL) {
            counts[count++] = (float)witness_find_hour(table, sensor, i)->count;
        }
    }
    return (uint32_t)fminf(find_quantile(counts, count, 0.25f), 1e9f);
}

/* Its different readings, up to one more than STATES_MAX. */
static size_t count_states(const struct lesson *lesson, size_t sensor) {
    int64_t states[STATES_MAX + 1];
    size_t count = 0;

    for (size_t i = 0; i < lesson->count && count <= STATES_MAX; i++) {
        const struct sensor_hour *own =
            witness_find_hour(lesson->table, sensor, lesson->first + i);
        size_t at = 0;

        while (own != NULL && at < count && states[at] != own->last) {
            at++;
        }
        if (own != NULL && at == count) {
            states[count++] = own->last;
        }
    }
    return count;
}

/* 0 for a state, or a series with both signs. */
static float find_peak(const struct lesson *lesson, size_t sensor) {
    const float *values = witness_values(lesson->table, sensor) + lesson->first;
    float low = find_known_quantile(values, lesson->count, 0.02f);
    float high = find_known_quantile(values, lesson->count, 0.98f);

    return count_states(lesson, sensor) <= STATES_MAX ? 0
           : -low < WITNESS_STOPPED * high            ? high
           : high < WITNESS_STOPPED * -low            ? low
                                                      : 0;
}

static bool ends_stopped(const struct witness_table *table, size_t sensor,
                         size_t hour) {
    return witness_find_last(table, sensor, hour) /
               table->group->members[sensor].memo->peak <=
           WITNESS_STOPPED;
}

/* An hour with a start or a stop says little about proportions. */
static void fill_signals(const struct lesson *lesson, size_t sensor) {
    static const struct witness_model level;
    const struct witness_table *table = lesson->table;
    const struct witness_member *member = &table->group->members[sensor];
    const struct witness_fault *fault =
        witness_faults_find(table->group->faults, member->id);
    const float peak = member->memo->peak;
    float *outputs = lesson->outputs + sensor * LEARN_HOURS;
    float *departures = lesson->departures + sensor * LEARN_HOURS;
    float sizes[LEARN_HOURS] = {0};
    float limit;

    for (size_t i = 0, hour = lesson->first; i < lesson->count; i++, hour++) {
        float share = witness_values(table, sensor)[hour] / peak;

        outputs[i] = departures[i] = sizes[i] = NAN;
        if (i == 0 || witness_fault_covers(fault, witness_time(table, hour))) {
            continue;
        }
        if (!member->is_counter) {
            departures[i] =
                witness_signal(table, &level, sensor, hour / DAY_HOURS, hour);
            sizes[i] = fabsf(departures[i]);
        }
        if (isfinite(share) && share <= WITNESS_STOPPED) {
            outputs[i] = 0;
        } else if (isfinite(share) && !ends_stopped(table, sensor, hour - 1) &&
                   !ends_stopped(table, sensor, hour + member->is_counter)) {
            outputs[i] = share * fabsf(peak);
        }
    }
    /* One wild reading, or an unknown fault, would dominate the distances. */
    limit = 2 * find_known_quantile(sizes, lesson->count, 0.75f);
    for (size_t i = 0; i < lesson->count; i++) {
        departures[i] =
            sizes[i] > limit ? copysignf(limit, departures[i]) : departures[i];
    }
}

/*
 * A machine stays at one value while it rests, or sends nothing from dusk to
 * dawn. An angle or a temperature merely passes through values near zero.
 */
static bool has_rests(const struct lesson *lesson, size_t sensor,
                      size_t count_min) {
    const float *values = witness_values(lesson->table, sensor) + lesson->first;
    const float peak = lesson->table->group->members[sensor].memo->peak;
    float stopped[LEARN_HOURS];
    size_t count = 0;
    bool is_low = false;

    for (size_t i = 0; i < lesson->count && fabsf(peak) > 0; i++) {
        is_low = isnan(values[i]) ? is_low : values[i] / peak < 0.25f;
        if (is_low && !(values[i] / peak > WITNESS_STOPPED)) {
            stopped[count++] = values[i] / peak > 0 ? values[i] / peak : 0;
        }
    }
    return count >= count_min && find_quantile(stopped, count, 0.4f) -
                                         find_quantile(stopped, count, 0.1f) <
                                     WITNESS_STOPPED / 10;
}

static bool are_alike(const struct witness_group *group, size_t sensor,
                      size_t other) {
    const struct sensor *a = &group->watcher->sensors[sensor];
    const struct sensor *b = &group->watcher->sensors[other];

    return group->members[other].is_counter ==
               group->members[sensor].is_counter &&
           (a->quantity == NULL || b->quantity == NULL
                ? a->quantity == b->quantity
                : strcmp(a->quantity, b->quantity) == 0) &&
           (a->unit == NULL || b->unit == NULL ||
            strcmp(a->unit, b->unit) == 0);
}

/* Whether its readings fit a circle, and its field has been on both ends. */
static bool is_angle(const struct witness_table *table, size_t sensor) {
    const struct watcher *watcher = table->group->watcher;
    double low = HUGE_VAL;
    double high = -HUGE_VAL;

    for (size_t i = 0; i < watcher->sensor_count; i++) {
        const struct sensor *own = &watcher->sensors[i];
        int64_t least = INT64_MAX;
        int64_t most = INT64_MIN;

        if (i != sensor &&
            (own->quantity == NULL || !are_alike(table->group, sensor, i))) {
            continue;
        }
        for (size_t k = 0; k < own->hours.count; k++) {
            const struct sensor_hour *hour = &own->hours.items[k];

            least = hour->count != 0 && hour->last < least ? hour->last : least;
            most = hour->count != 0 && hour->last > most ? hour->last : most;
        }
        low = fmin(low, sensor_value(own, (double)least));
        high = fmax(high, sensor_value(own, (double)most));
        if (high - low > 360) {
            return false;
        }
    }
    return high - low > 330 &&
           ((low >= 0 && high <= 360) || (low >= -180 && high <= 180));
}

/* ---- peers -------------------------------------------------------------- */

/*
 * The error of a proportional fit, relative to that of a constant. Hours in
 * which only one of the two works are left out, so stops do not hide a peer.
 */
static float measure_distance(const float *own, const float *other,
                              size_t hour_count, float *gain) {
    float pairs[LEARN_HOURS][2];
    float sums[3] = {0};
    float errors[2] = {0};
    size_t count = 0;
    size_t working_count = 0;

    for (size_t i = 0; i < hour_count; i++) {
        bool is_working = fabsf(own[i]) > 0;

        if (!isnan(own[i] + other[i]) && is_working == (fabsf(other[i]) > 0)) {
            sums[0] += fabsf(pairs[count][0] = own[i]);
            sums[1] += fabsf(pairs[count++][1] = other[i]);
            sums[2] += own[i];
            working_count += is_working;
        }
    }
    if (working_count < WORKING_MIN) {
        return INFINITY;
    }
    *gain = sums[0] / sums[1];
    for (size_t i = 0; i < count; i++) {
        errors[0] += fabsf(pairs[i][0] - *gain * pairs[i][1]);
        errors[1] += fabsf(pairs[i][0] - sums[2] / (float)count);
    }
    return errors[0] / errors[1];
}

/* The peers of an output have its field; any quantity can explain a level. */
static void choose_peers(const struct lesson *lesson, size_t sensor,
                         struct witness_model *model) {
    const struct witness_group *group = lesson->table->group;
    const bool is_output = fabsf(model->peak) > 0;
    const float *signals = is_output ? lesson->outputs : lesson->departures;
    const size_t count_max = is_output ? WITNESS_PEER_MAX : LEVEL_PEER_MAX;
    struct {
        float distance;
        float gain;
        size_t sensor;
    } best[WITNESS_PEER_MAX + 1] = {{0}};
    size_t count = 0;

    for (size_t i = 0; i < group->watcher->sensor_count; i++) {
        size_t at = count;
        float gain = 0;
        float distance = INFINITY;

        if (i != sensor && (!is_output || are_alike(group, sensor, i))) {
            distance = measure_distance(signals + sensor * LEARN_HOURS,
                                        signals + i * LEARN_HOURS,
                                        lesson->count, &gain);
        }
        for (; at != 0 && best[at - 1].distance > distance; at--) {
            best[at] = best[at - 1];
        }
        best[at].distance = distance;
        best[at].gain =
            is_output ? copysignf(gain, group->members[i].memo->peak) : gain;
        best[at].sensor = i;
        count +=
            count < count_max &&
            distance <= (is_output ? OUTPUT_DISTANCE_MAX : LEVEL_DISTANCE_MAX);
    }
    /* The nearest may be another field of the same machine. */
    while (count > 2 && best[count - 1].distance >
                            fmaxf(2 * best[1].distance, DISTANCE_MIN)) {
        count--;
    }
    for (size_t i = 0; i < count; i++) {
        model->peers[i] = (uint8_t)best[i].sensor;
        model->gains[i] = best[i].gain;
    }
    model->peer_count = (uint8_t)count;
}

/* ---- outputs ------------------------------------------------------------ */

/* The learned hours of an output beside its peers. */
struct comparison {
    const float *outputs;        /* as in the lesson */
    float expected[LEARN_HOURS]; /* as in a testimony */
    size_t count;
    size_t known_count; /* since its first known hour */
    size_t busy_count;  /* in which the peers had work to do */
    size_t joint_count; /* of those, in which none was stopped */
    size_t idle_count;  /* in which no peer worked */
    size_t lone_count;  /* in which it had work, and no peer did */
};

/* Shade or a late start recur at their hour, and so does a daily break. */
static void fit_shares(struct witness_model *model,
                       const struct comparison *past) {
    for (size_t first = 0; first < DAY_HOURS; first++) {
        float ratios[WITNESS_LEARN_DAYS];
        size_t count = 0;
        size_t stop_count = 0;
        float low;

        for (size_t i = first; i < past->count; i += DAY_HOURS) {
            if (past->expected[i] > 0 && past->outputs[i] > 0) {
                ratios[count++] = past->outputs[i] / past->expected[i];
            }
            stop_count += past->expected[i] > 0 && past->outputs[i] <= 0;
        }
        low = count == 0 && stop_count < 2
                  ? 1
                  : find_quantile(ratios, count, 0.25f);
        model->low_shares[first] = (uint8_t)(100 * fminf(low, 1));
        model->high_shares[first] = (uint8_t)fminf(
            100 * fmaxf(find_quantile(ratios, count, 0.75f), 1), UINT8_MAX);
    }
}

/* Sets the usual error, and returns the distance from the prediction. */
static float fit_error(struct witness_model *model,
                       const struct comparison *past) {
    float errors[LEARN_HOURS];
    float working[LEARN_HOURS];
    float gain;

    for (size_t i = 0; i < past->count; i++) {
        working[i] = past->outputs[i] > 0 && past->expected[i] > 0
                         ? past->outputs[i]
                         : NAN;
        errors[i] = fabsf(working[i] - past->expected[i]) /
                    (past->expected[i] + model->headroom);
    }
    model->error =
        fmaxf(find_known_quantile(errors, past->count, 0.9f), ERROR_MIN);
    return measure_distance(working, past->expected, past->count, &gain);
}

/* The share of the busy hours in which it was stopped at an unusual time. */
static float measure_failures(const struct witness_model *model,
                              const struct comparison *past) {
    float count = 0;

    for (size_t i = 0; i < past->count; i++) {
        count += past->outputs[i] <= 0 &&
                 past->expected[i] * model->low_shares[i % DAY_HOURS] / 100 >=
                     WITNESS_TELLING * fabsf(model->peak);
    }
    return count / (float)past->busy_count;
}

static void compare_output(const struct lesson *lesson,
                           const struct witness_model *model,
                           struct comparison *past) {
    const float telling = WITNESS_TELLING * fabsf(model->peak);

    for (size_t i = 0; i < past->count; i++) {
        const struct testimony heard =
            witness_hear(lesson->table, model, 0, lesson->first + i);
        const float output = past->outputs[i];

        past->expected[i] = heard.expected;
        past->idle_count += !(heard.expected > 0);
        past->known_count += past->known_count != 0 || !isnan(output);
        past->lone_count += heard.expected >= telling
                                ? output <= 0 && heard.working_count == 1 &&
                                      model->peer_count > 1
                                : output >= telling && heard.expected <= 0;
        if (heard.expected >= telling && !isnan(output)) {
            past->busy_count++;
            past->joint_count += heard.is_unanimous && output > 0;
        }
    }
}

/* In two windy weeks, one turbine can have too few calm hours of its own. */
static bool have_most_peers_rested(const struct lesson *lesson,
                                   const struct witness_model *model) {
    size_t count = 0;

    for (size_t i = 0; i < model->peer_count; i++) {
        count += has_rests(lesson, model->peers[i], RESTING_MIN);
    }
    return count >= 2 && 2 * count > model->peer_count;
}

/* Completes the model, and returns whether the peers confirm an output. */
static bool fit_output(const struct lesson *lesson, size_t sensor,
                       struct witness_model *model, bool may_be_angle) {
    bool rests = lesson->table->group->members[sensor].memo->rests;
    struct comparison past = {lesson->outputs + sensor * LEARN_HOURS,
                              .count = lesson->count};
    float distance;
    float failures;

    choose_peers(lesson, sensor, model);
    rests = rests || (!may_be_angle && have_most_peers_rested(lesson, model));
    compare_output(lesson, model, &past);
    /* Without rests, zero may be arbitrary, and ratios near it mean nothing. */
    model->headroom = fabsf(model->peak) * (rests ? WITNESS_TELLING : 1);
    distance = fit_error(model, &past);
    fit_shares(model, &past);
    failures = measure_failures(model, &past);
    /*
     * Machines fail one at a time, but work together. A brake or a bypass does
     * the opposite. Any loads can run together for a few days, a part is
     * proportional to its total until the weekend, and rooms are roughly as
     * bright as each other until the sky clears.
     */
    if (!isfinite(distance) || model->error > ERROR_MAX ||
        60 * past.lone_count > past.busy_count ||
        past.known_count <=
            (model->peer_count > 1 && model->error <= WITNESS_CLOSE
                 ? 4 * DAY_HOURS
                 : 7 * DAY_HOURS - 2)) {
        return false;
    }
    /* One vane can stay just east of north, while the others are west of it. */
    if (may_be_angle && 4 * past.idle_count < past.count) {
        return false;
    }
    /* Any two steady loads are proportional, even if they are independent. */
    if (!rests || distance > OUTPUT_DISTANCE_MAX) {
        return (rests ? model->error <= ERROR_MIN : distance < 0.25f) &&
               failures < 0.01f;
    }
    /*
     * Peers that explain its ups and downs share a cause with it, like the sun.
     * Then even frequent stops are faults, unless the machines take turns.
     */
    return 4 * past.joint_count > past.busy_count &&
           failures < (model->peer_count > 1 ? 0.5f : 0.1f);
}

/* ---- groups ------------------------------------------------------------- */

/* Its departures are as large as a fault of an output, and would hide one. */
static bool is_erratic(const struct lesson *lesson, size_t sensor, float peak) {
    const float *departures = lesson->departures + sensor * LEARN_HOURS;

    return find_known_quantile(departures, lesson->count, 0.75f) -
               find_known_quantile(departures, lesson->count, 0.25f) >
           fabsf(peak) / 5;
}

/* Also fits the model, but for the headroom of a level. */
static enum witness_kind classify(const struct lesson *lesson, size_t sensor,
                                  struct witness_model *model) {
    const struct witness_member *member =
        &lesson->table->group->members[sensor];
    const bool may_be_angle =
        !member->is_counter && is_angle(lesson->table, sensor);
    /* A vane can stay near north for hours, but not as an inverter rests. */
    const bool rests = has_rests(
        lesson, sensor, RESTING_MIN + (may_be_angle ? lesson->count / 4 : 0));

    member->memo->rests = rests;
    if (fabsf(model->peak) > 0 &&
        (rests ||
         (!may_be_angle &&
          (!member->is_level || is_erratic(lesson, sensor, model->peak)))) &&
        fit_output(lesson, sensor, model, may_be_angle)) {
        return WITNESS_OUTPUT;
    }
    *model = (struct witness_model){.error = LEVEL_ERROR};
    if (may_be_angle) {
        return WITNESS_ANGLE;
    }
    if (rests || !member->is_level || count_states(lesson, sensor) == 2) {
        return WITNESS_OTHER;
    }
    choose_peers(lesson, sensor, model);
    return WITNESS_LEVEL;
}

int witness_learn(const struct witness_table *table) {
    const struct witness_member *members = table->group->members;
    const size_t count = table->group->watcher->sensor_count;
    const size_t end = table->hour_count > 2 * DAY_HOURS
                           ? table->hour_count - 2 * DAY_HOURS
                           : 0;
    struct lesson lesson = {table,
                            .count = end < LEARN_HOURS ? end : LEARN_HOURS};

    lesson.first = end - lesson.count;
    lesson.outputs = calloc(2 * count * LEARN_HOURS + 1, sizeof(float));
    if (lesson.outputs == NULL) {
        return QRES_E_MEMORY;
    }
    lesson.departures = lesson.outputs + count * LEARN_HOURS;
    for (size_t i = 0; i < count; i++) {
        *members[i].memo = (struct witness_memo){
            .reading_count = count_usual_readings(table, i)};
        witness_fill(table, i);
        members[i].memo->peak = find_peak(&lesson, i);
        if (members[i].is_held) { /* which depends on the peak */
            witness_fill(table, i);
        }
        fill_signals(&lesson, i);
    }
    for (size_t i = 0; i < count; i++) {
        struct witness_memo *memo = members[i].memo;

        memo->model.peak = memo->peak;
        memo->kind = (uint8_t)classify(&lesson, i, &memo->model);
        for (size_t hour = 0; hour < DAY_HOURS; hour++) {
            memo->usual[hour] = witness_find_usual(
                table, i, table->hour_count / DAY_HOURS - 1, hour);
        }
    }
    free(lesson.outputs);
    return QRES_OK;
}
