/*
 * witness_check.c: finds the starts and ends of faults in the residuals.
 *
 * Module: recorder/monitor. Spec: spec/sensor_check.md 4.2.
 *
 * A series alone cannot tell a stop from a night, nor an offset from a heating
 * that is off. Its peers can. A cumulative sum (CUSUM) of the residuals on each
 * side finds a large fault within hours, and a stop needs no close prediction.
 */
#include "witness_check.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"

#define DAY_HOURS WITNESS_DAY_HOURS
#define DAY_S     (24 * HOUR_SECONDS)

/* In usual errors. */
#define SLACK 2.0f
#define LIMIT 5.0f
/* A level must outlast the sun in a room or, if it is far, a shower. */
#define LEVEL_STEP (LIMIT / 8)
#define FAR_STEP   (LIMIT / 2.9f)
#define FAR        (2 * LIMIT)

#define BUSY     0.25f /* of the peak; then a stopped output is a fault */
#define LOADED   0.5f  /* and beyond doubt, however loose its peers are */
#define ONSET_S  (3 * HOUR_SECONDS) /* a stop can start with a partial hour */
#define RECENT_S (8 * HOUR_SECONDS) /* an older end is no news */

#define SPOILING_S (2 * DAY_S) /* of a fault, for what is learned after it */

#define LEVEL_CALM_HOURS 12
#define MEMORY_DAYS      28 /* after which an offset is the new level */
/* Times the normal departure: beside sensors of its quantity, and otherwise. */
#define MARGIN      1.5f
#define LONE_MARGIN 4.0f

/* The walk through the hours of one series. */
struct trial {
    const struct witness_table *table;
    size_t sensor;
    struct witness_memo *memo;
    struct witness_fault fault; /* the latest so far */
    float sums[2];              /* of the residuals below and above */
    size_t from[2];             /* the hours since which they are positive */
    unsigned calm_count;
    /* What the healthy hours of a level have shown. */
    float departure_sum;
    float record; /* the largest unexplained departure that lasted 3 hours */
    size_t learned_count;
};

static bool is_level(const struct witness_model *model) {
    return !(fabsf(model->peak) > 0);
}

/* ---- levels ------------------------------------------------------------- */

/* The day before which a level is usual; a fault spoils the next two. */
static size_t find_usual_day(const struct trial *trial, size_t hour) {
    const struct witness_fault *fault = &trial->fault;
    const int64_t time_s = witness_time(trial->table, hour);
    const int64_t from_s = fault->from_s - witness_time(trial->table, 0);

    if (time_s < fault->from_s || from_s < 0 ||
        time_s >= fault->from_s + MEMORY_DAYS * DAY_S ||
        (fault->end_s != 0 && time_s / DAY_S > fault->end_s / DAY_S + 2)) {
        return hour / DAY_HOURS;
    }
    return (size_t)(from_s / DAY_S);
}

/* Adds a day to the history of a level, from which its headroom follows. */
static void learn_level(struct trial *trial, size_t day) {
    const struct witness_table *table = trial->table;
    const struct sensor *sensor =
        &table->group->watcher->sensors[trial->sensor];
    struct witness_model *model = &trial->memo->model;
    float sizes[2 + DAY_HOURS] = {0};
    float mean;

    trial->record *= 1 - 0.5f / MEMORY_DAYS;
    for (size_t i = 0, hour = day * DAY_HOURS; i < DAY_HOURS; i++, hour++) {
        size_t usual_day = find_usual_day(trial, hour);
        struct testimony heard = witness_hear(table, model, usual_day, hour);
        float signal =
            witness_signal(table, model, trial->sensor, usual_day, hour);

        if (isnan(signal) || usual_day != day ||
            witness_fault_covers(&trial->fault, witness_time(table, hour))) {
            continue;
        }
        trial->departure_sum += fabsf(signal);
        trial->learned_count++;
        sizes[i + 2] = fmaxf(signal - heard.high, heard.low - signal);
        sizes[i + 2] *= sizes[i + 2] > fabsf(signal) / 2;
        trial->record = fmaxf(
            trial->record, fminf(sizes[i], fminf(sizes[i + 1], sizes[i + 2])));
    }
    if (trial->learned_count < 3 * DAY_HOURS) {
        return;
    }
    mean = trial->departure_sum / (float)trial->learned_count;
    trial->memo->departure = fmaxf(mean, (float)sensor_value(sensor, 1));
    model->headroom =
        (model->peer_count == 0 || sensor->quantity == NULL ? LONE_MARGIN
                                                            : MARGIN) *
        (1 + 2 * (float)DAY_HOURS / (float)trial->learned_count) *
        (fmaxf(trial->record, mean) / 2 + trial->memo->departure);
}

/* The peers of a sunny room are outdoors, but it cools with the other rooms. */
static bool is_widespread(const struct trial *trial, size_t hour,
                          float signal) {
    const struct watcher *watcher = trial->table->group->watcher;
    const char *quantity = watcher->sensors[trial->sensor].quantity;
    size_t count = 0;
    size_t moved = 0;

    for (size_t i = 0; quantity != NULL && i < watcher->sensor_count; i++) {
        const char *other = watcher->sensors[i].quantity;
        float own = witness_signal(trial->table, &trial->memo->model, i,
                                   hour / DAY_HOURS, hour);

        if (i != trial->sensor && other != NULL &&
            strcmp(other, quantity) == 0) {
            count += fabsf(own) > 0;
            moved += own / signal > 0.5f;
        }
    }
    return moved >= 2 && 2 * moved > count;
}

/* ---- faults ------------------------------------------------------------- */

static bool is_stop(const struct witness_model *model,
                    const struct testimony *heard, float signal) {
    return !is_level(model) && signal <= WITNESS_STOPPED * fabsf(model->peak) &&
           heard->expected >= BUSY * fabsf(model->peak) &&
           heard->low >= heard->expected / 2;
}

static float rate_error(const struct witness_model *model, float value,
                        float expected) {
    return fabsf(value - expected) /
           (is_level(model) ? 1 : fabsf(expected) + model->headroom);
}

/* In a light wind, a healthy turbine too can rest while its peers work. */
static bool is_doubtful_stop(const struct witness_model *model,
                             float expected) {
    return model->error > WITNESS_CLOSE && expected / model->peak < LOADED;
}

/* Keeps the figures of the hour if it is the worst. Any stop is worse. */
static void note_hour(struct trial *trial, size_t hour,
                      const struct testimony *heard, float signal) {
    struct witness_fault *fault = &trial->fault;
    const struct witness_model *model = &fault->model;
    const float last = witness_find_last(trial->table, trial->sensor, hour);
    const float mean = witness_values(trial->table, trial->sensor)[hour];
    /* The mean of the hour in which a machine stops is not what it reads. */
    const float value = !is_level(model) && signal < heard->low &&
                                last / model->peak <= WITNESS_STOPPED
                            ? last
                            : mean;
    const float expected = is_level(model)
                               ? value - signal
                               : copysignf(heard->expected, model->peak);
    const bool has_stopped =
        !is_level(model) && value / model->peak <= WITNESS_STOPPED;

    fault->last_s = witness_time(trial->table, hour);
    if (has_stopped == fault->has_stopped
            ? rate_error(model, value, expected) <=
                  rate_error(model, fault->value, fault->expected)
            : fault->has_stopped) {
        return;
    }
    if (has_stopped &&
        (!fault->has_stopped || (is_doubtful_stop(model, fault->expected) &&
                                 !is_doubtful_stop(model, expected)))) {
        fault->has_worsened = fault->last_s - fault->from_s >= ONSET_S;
    }
    fault->has_stopped = has_stopped;
    fault->value = value;
    fault->peer_value = heard->peer_value;
    fault->expected = expected;
    fault->working_count = heard->working_count;
}

static void seek_start(struct trial *trial, size_t hour) {
    const struct witness_table *table = trial->table;
    const struct witness_member *members = table->group->members;
    const struct witness_model *model = &trial->memo->model;
    const size_t day = find_usual_day(trial, hour);
    const struct testimony heard = witness_hear(table, model, day, hour);
    const float signal = witness_signal(table, model, trial->sensor, day, hour);
    const float residual = is_level(model) || model->error <= WITNESS_CLOSE
                               ? witness_residual(model, &heard, signal)
                               : 0;
    const size_t side = residual > 0;

    /* The sum of a level follows its residual, but rises only slowly. */
    for (size_t i = 0; i < 2 && !isnan(residual); i++) {
        float own = i == 0 ? -residual : residual;
        float sum = trial->sums[i];

        trial->from[i] = is_level(model) && own <= SLACK ? hour + 1
                         : sum > 0                       ? trial->from[i]
                                                         : hour;
        sum = is_level(model)
                  ? fminf(sum + (own > FAR ? FAR_STEP : LEVEL_STEP), own)
                  : sum + own - SLACK;
        trial->sums[i] = fminf(fmaxf(sum, 0), LIMIT);
    }
    if (!is_stop(model, &heard, signal) &&
        (!(fabsf(residual) > SLACK) || trial->sums[side] < LIMIT ||
         (is_level(model) && is_widespread(trial, hour, signal)))) {
        return;
    }
    trial->fault =
        (struct witness_fault){.series = members[trial->sensor].id,
                               .model = *model,
                               .trusted_s = trial->fault.trusted_s,
                               .from_s = witness_time(table, trial->from[side]),
                               .is_counter = members[trial->sensor].is_counter};
    for (size_t i = 0; i < model->peer_count; i++) {
        trial->fault.peers[i] = members[model->peers[i]].id;
    }
    trial->calm_count = 0;
    note_hour(trial, hour, &heard, signal);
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

/* Only the original model ends a fault, and only while there is work to do. */
static void seek_end(struct trial *trial, size_t hour) {
    const struct witness_table *table = trial->table;
    struct witness_fault *fault = &trial->fault;
    const struct witness_model model = recall_model(table->group, fault);
    const size_t day = find_usual_day(trial, hour);
    const struct testimony heard = witness_hear(table, &model, day, hour);
    const float signal =
        witness_signal(table, &model, trial->sensor, day, hour);
    const float peak = fabsf(model.peak);
    const bool is_above = (fault->value > fault->expected) == (model.peak >= 0);
    const float excess =
        witness_residual(&model, &heard, signal) * (is_above ? 1 : -1);
    const int64_t time_s = witness_time(table, hour);
    const bool is_usual = /* of a level, whose earlier days no longer count */
        day == hour / DAY_HOURS && time_s / DAY_S != fault->from_s / DAY_S;

    if (excess > SLACK || is_stop(&model, &heard, signal)) {
        note_hour(trial, hour, &heard, signal);
        trial->calm_count = 0;
    } else if (isnan(heard.low)) { /* its own past is the only witness */
        trial->calm_count += fabsf(signal - peak) <= peak / 4;
    } else if (is_level(&model)) {
        trial->calm_count += isnan(signal) ? 0u : 1u;
    } else if (excess >= 1) {
        trial->calm_count = 0;
    } else if (heard.low >= WITNESS_TELLING * peak) {
        trial->calm_count += signal > WITNESS_STOPPED * peak &&
                             (!is_above || isfinite(heard.high));
    }
    if (is_level(&model) ? trial->calm_count >= LEVEL_CALM_HOURS || is_usual
                         : trial->calm_count >= 2u - fault->has_stopped) {
        fault->end_s = time_s;
    }
}

/* ---- groups ------------------------------------------------------------- */

/*
 * Hours are judged again in each check, because their rows may be late. An
 * output is judged from yesterday on, and a level while it is learned.
 */
static void walk_hours(struct trial *trial, const struct witness_fault *known) {
    const struct witness_table *table = trial->table;
    const size_t today = table->hour_count - DAY_HOURS;
    struct witness_memo *memo = trial->memo;
    const bool is_learning = memo->kind == WITNESS_LEVEL && today != 0;

    for (size_t hour = is_learning || today == 0 ? 0 : today - DAY_HOURS;
         hour < table->hour_count; hour++) {
        const int64_t time_s = witness_time(table, hour);

        if (known != NULL && time_s >= known->from_s) {
            trial->fault = *known;
            known = NULL;
        }
        /* Yesterday may contain the start of a drift. */
        if (is_learning && hour % DAY_HOURS == 0 && hour >= 2 * DAY_HOURS) {
            learn_level(trial, hour / DAY_HOURS - 2);
        }
        if (hour == today && !table->group->is_resumed) {
            memcpy(memo->morning_sums, trial->sums, sizeof trial->sums);
        }
        if (!witness_fault_covers(&trial->fault, time_s)) {
            if (memo->model.headroom > 0) {
                seek_start(trial, hour);
            }
            continue;
        }
        trial->sums[0] = trial->sums[1] = 0;
        if (trial->fault.end_s == 0 && time_s >= trial->fault.last_s) {
            seek_end(trial, hour);
        }
    }
    trial->fault = known != NULL ? *known : trial->fault;
}

/* After a long fault, the learned days cannot show that it is an output. */
static void keep_model(const struct witness_group *group,
                       struct witness_fault *known, struct witness_memo *memo) {
    const int64_t end_s = known->end_s != 0 ? known->end_s : group->today_s;

    if (!is_level(&known->model) && end_s - known->from_s >= SPOILING_S) {
        known->trusted_s = end_s + (WITNESS_LEARN_DAYS + 1) * DAY_S;
    }
    if (group->today_s < known->trusted_s && memo->kind != WITNESS_OUTPUT) {
        memo->model = recall_model(group, known);
        memo->kind = WITNESS_OUTPUT;
    }
}

static int judge_series(const struct witness_table *table, size_t sensor) {
    const struct witness_group *group = table->group;
    struct witness_fault *known =
        witness_faults_find(group->faults, group->members[sensor].id);
    struct trial trial = {table, sensor, group->members[sensor].memo,
                          .fault.end_s = 1};
    struct witness_fault *fault = &trial.fault;
    bool needs_history;
    bool is_new;

    if (known != NULL) {
        keep_model(group, known, trial.memo);
    }
    memcpy(trial.sums, trial.memo->morning_sums, sizeof trial.sums);
    walk_hours(&trial, known);
    needs_history =
        fault->from_s != 0 && is_level(&fault->model) &&
        (fault->end_s == 0 || fault->end_s > group->today_s - 3 * DAY_S);
    is_new = fault->from_s != (known != NULL ? known->from_s : 0);
    /* Today's readings may show that a series without rests is an angle. */
    if (group->is_resumed && (needs_history || trial.memo->needs_history ||
                              (is_new && !trial.memo->rests))) {
        return QRES_E_STATE;
    }
    trial.memo->needs_history = needs_history;
    trial.memo->fault_s = is_level(&fault->model) ? 0 : fault->last_s;
    /* A batch of rows can hold a whole stop, which the next check ends. */
    if (is_new && !is_level(&fault->model) &&
        group->watcher->sensors[sensor].end_s - fault->end_s < RECENT_S) {
        fault->end_s = 0;
    }
    /* A fault that has ended and returned between two checks is news too. */
    fault->has_worsened |= is_new && known != NULL && known->end_s == 0;
    return fault->from_s != 0 ? witness_faults_put(group->faults, fault)
                              : QRES_OK;
}

int witness_check(const struct witness_group *group) {
    const struct watcher *watcher = group->watcher;
    const size_t count = watcher->sensor_count;
    const size_t today =
        (size_t)((group->today_s - watcher->clock.start_s) / HOUR_SECONDS);
    struct witness_table table = {.group = group,
                                  .first = group->is_resumed ? today : 0};
    int result = QRES_OK;

    table.hour_count = today + DAY_HOURS - table.first;
    table.values = calloc(count * table.hour_count + 1, sizeof *table.values);
    if (table.values == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; group->is_resumed && i < count; i++) {
        witness_fill(&table, i);
    }
    if (!group->is_resumed) {
        result = witness_learn(&table);
    }
    /* Series that rest come last, so that their faults start only once. */
    for (size_t i = 0; i < 2 * count && result == QRES_OK; i++) {
        const struct witness_memo *memo = group->members[i % count].memo;

        if (memo->rests == (i >= count) && !memo->is_skipped) {
            result = judge_series(&table, i % count);
        }
    }
    free(table.values);
    return result;
}
