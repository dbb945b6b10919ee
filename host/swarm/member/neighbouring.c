/*
 * neighbouring.c: readings to words, and words to events and hours.
 *
 * Module: swarm/member. Spec: spec/protocol.md 14.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "certificate_file.h"

#include "neighbouring.h"
#include "swarm_member_private.h"

#define MILLION      1000000
#define READING_MOST INT64_C(1000000000000) /* in its own unit */
#define FINE         16  /* words are in 1/16 of a sensor's step */
#define AHEAD        192 /* hours; words need 48 more, at rounds of a day */
#define OFF_HOURS    12  /* of the mean that says by how much one is off */

/* ---- words -------------------------------------------------------------- */

/* Hours since round 0 began; none before that. */
static bool find_hour(const struct neighbours *neighbours, int64_t time_s,
                      uint64_t *hour) {
    int64_t start_s = (int64_t)(neighbours->policy.start_us / MILLION);

    if (time_s < start_s || time_s - start_s > INT64_MAX / MILLION) {
        return false;
    }
    *hour = (uint64_t)(time_s - start_s) * MILLION / neighbours->hour_us;
    return true;
}

static int64_t time_of(const struct neighbours *neighbours, uint64_t hour) {
    return (
        int64_t)((neighbours->policy.start_us + hour * neighbours->hour_us) /
                 MILLION);
}

static void count_in(struct mean *mean, uint64_t hour, int64_t above) {
    if (mean->hour < hour + 1) {
        *mean = (struct mean){.hour = hour + 1};
    }
    if (mean->hour == hour + 1) { /* else it is too late to be told */
        mean->sum += above;
        mean->count++;
    }
}

bool neighbours_read(struct neighbours *neighbours, uint32_t column,
                     int64_t time_s, int64_t reading, uint32_t decimals) {
    const struct join_column *terms = &neighbours->file->columns[column];
    uint64_t round = neighbours->heard == UINT64_MAX ? 0 : neighbours->heard;
    uint64_t hour;

    QRES_ASSERT(column < neighbours->file->column_count && decimals <= 6);
    if (qres_abs64(reading) > READING_MOST) {
        return false;
    }
    for (uint32_t i = decimals; i < 6; i++) {
        reading *= 10;
    }
    if (qres_abs64(reading - terms->middle) / terms->step >=
        QRES_WORD_MOST / FINE) {
        return false;
    }
    if (find_hour(neighbours, time_s, &hour) &&
        (neighbours->heard == UINT64_MAX ||
         hour < round * neighbours->hood->hours + AHEAD)) {
        count_in(&neighbours->means[column][hour % MEANS], hour,
                 reading - terms->middle);
    }
    return true;
}

static int32_t word_of(const struct neighbours *neighbours, uint32_t column,
                       uint64_t hour) {
    const struct mean *mean = &neighbours->means[column][hour % MEANS];

    return mean->hour != hour + 1
               ? QRES_WATCH_NONE
               : (int32_t)round((double)mean->sum / (double)mean->count * FINE /
                                neighbours->file->columns[column].step);
}

void neighbours_speak(const struct neighbours *neighbours, uint64_t round,
                      int32_t *model) {
    uint32_t columns = neighbours->file->column_count;
    uint32_t hours = neighbours->policy.dimension / columns;
    int32_t means[QRES_DIMENSION_MAX];

    for (uint32_t i = 0; i < neighbours->policy.dimension; i++) {
        means[i] = round == 0 ? QRES_WATCH_NONE
                              : word_of(neighbours, i % columns,
                                        (round - 1) * hours + i / columns);
    }
    qres_neighbourhood_speak(&neighbours->policy, means, model);
}

static double value_of(const struct neighbours *neighbours, uint32_t column,
                       int32_t word) {
    const struct join_column *terms = &neighbours->file->columns[column];

    return word == QRES_WATCH_NONE
               ? (double)NAN
               : ((double)terms->middle + (double)word * terms->step / FINE) /
                     MILLION;
}

static double distance_of(const struct neighbours *neighbours, uint32_t column,
                          double words) {
    return words * neighbours->file->columns[column].step / FINE / MILLION;
}

int neighbours_decimals(const struct join_column *column) {
    int decimals = 7;

    for (uint32_t step = column->step; step % 10 == 0 && decimals > 1;
         step /= 10) {
        decimals--;
    }
    return decimals;
}

/* ---- hours -------------------------------------------------------------- */

static enum neighbour_status status_of(const struct qres_sensor *sensor) {
    if (sensor->silent != 0 || sensor->value == QRES_WATCH_NONE) {
        return sensor->expected == QRES_WATCH_NONE ? NEIGHBOUR_UNKNOWN
                                                   : NEIGHBOUR_ESTIMATED;
    }
    return sensor->state == QRES_SENSOR_STILL     ? NEIGHBOUR_FROZEN
           : sensor->state == QRES_SENSOR_SUSPECT ? NEIGHBOUR_SUSPECT
                                                  : NEIGHBOUR_EXACT;
}

static void follow_off(struct told *told, const struct qres_sensor *sensor) {
    if (sensor->silent == 0 && sensor->value != QRES_WATCH_NONE &&
        sensor->expected != QRES_WATCH_NONE) {
        told->off +=
            ((sensor->value - sensor->expected) * 64 - told->off) / OFF_HOURS;
    }
}

static void take_hour(void *context, uint64_t round, unsigned hour,
                      const struct qres_sensor *sensors) {
    struct neighbours *neighbours = context;
    uint32_t columns = neighbours->file->column_count;
    uint32_t places = neighbours->policy.fleet;
    struct neighbour_value values[COLUMNS_MOST];
    bool is_heard = false;

    for (uint32_t i = 0; i < places * columns; i++) {
        const struct qres_sensor *sensor = &sensors[i];
        struct neighbour_value *value =
            &values[i % places * columns + i / places];
        enum neighbour_status status = status_of(sensor);

        *value = (struct neighbour_value){
            .value = value_of(neighbours, i / places,
                              status <= NEIGHBOUR_ESTIMATED ? sensor->expected
                                                            : sensor->value),
            .bound = status == NEIGHBOUR_ESTIMATED
                         ? distance_of(neighbours, i / places, sensor->bound)
                         : 0,
            .status = (uint8_t)status};
        is_heard |= status > NEIGHBOUR_ESTIMATED;
        follow_off(&neighbours->told[i], sensor);
    }
    if (is_heard && round != 0) {
        neighbours->port.hour(
            neighbours->port.context,
            time_of(neighbours, (round - 1) * neighbours->hood->hours + hour),
            values);
    }
}

/* ---- events ------------------------------------------------------------- */

static struct told *told_of(struct neighbours *neighbours, uint32_t place,
                            uint32_t column) {
    return &neighbours->told[column * neighbours->policy.fleet + place];
}

/* Who was dead for weeks is forgotten by the verdicts, but not here. */
static uint8_t state_of(const struct neighbours *neighbours, uint32_t place,
                        uint32_t column) {
    const struct qres_sensor *sensor =
        qres_neighbourhood_look(neighbours->hood, place, column);

    return sensor->value != QRES_WATCH_NONE
               ? sensor->state
               : neighbours->told[column * neighbours->policy.fleet + place]
                     .state;
}

/* When the state of a sensor began, by the words up to this round. */
static int64_t find_since(const struct neighbours *neighbours,
                          const struct qres_sensor *sensor) {
    uint64_t round = neighbours->heard < 2 ? 0 : neighbours->heard - 1;
    uint64_t end = round * neighbours->hood->hours;
    uint64_t hours = sensor->state == QRES_SENSOR_MISSING ? sensor->silent
                     : sensor->state == QRES_SENSOR_STILL
                         ? sensor->same + 1u
                         : sensor->watch.suspect;

    return time_of(neighbours, end > hours ? end - hours : 0);
}

static bool is_bad(unsigned state) {
    return state >= QRES_SENSOR_MISSING;
}

static void tell(struct neighbours *neighbours, uint32_t place, uint32_t column,
                 uint8_t was) {
    uint32_t known = column == NEIGHBOURS_ALL ? 0 : column;
    const struct qres_sensor *sensor =
        qres_neighbourhood_look(neighbours->hood, place, known);
    const struct told *told = told_of(neighbours, place, known);
    struct neighbour_event event = {
        .author = node_number(neighbours->authors[place]),
        .column = column,
        .state = told->state,
        .was = was,
        .is_anew =
            was == QRES_SENSOR_SUSPECT && sensor->state == QRES_SENSOR_NEW,
        .since_s = told->since_s,
        .off = distance_of(neighbours, known, told->off / 64.0),
        .expected = value_of(neighbours, known, sensor->expected),
        .bound = distance_of(neighbours, known, sensor->bound)};

    neighbours->port.event(neighbours->port.context, &event);
}

static bool is_missing(const struct neighbours *neighbours, uint32_t place) {
    for (uint32_t i = 0; i < neighbours->file->column_count; i++) {
        if (state_of(neighbours, place, i) != QRES_SENSOR_MISSING) {
            return false;
        }
    }
    return true;
}

/* Who hears nobody but itself is alone, and the others may be well. */
static bool is_alone(const struct neighbours *neighbours) {
    uint32_t own = (uint32_t)(neighbours->file->certificate.serial %
                              neighbours->policy.fleet);

    for (uint32_t i = 0; i < neighbours->policy.fleet; i++) {
        if (i != own && neighbours->authors[i] != 0 &&
            !is_missing(neighbours, i)) {
            return false;
        }
    }
    return true;
}

/* Notes the state of a column; true: people should know. */
static bool note_state(struct neighbours *neighbours, uint32_t place,
                       uint32_t column) {
    struct told *told = told_of(neighbours, place, column);
    uint8_t state = state_of(neighbours, place, column);
    bool is_news = is_bad(state) ? state != told->state : told->state != 0;

    if (is_news) {
        told->state = is_bad(state) ? state : 0;
        told->since_s =
            is_bad(state)
                ? find_since(neighbours, qres_neighbourhood_look(
                                             neighbours->hood, place, column))
                : 0;
    }
    return is_news;
}

/* All columns of a place that are missing are one event. */
static void tell_place(struct neighbours *neighbours, uint32_t place) {
    bool is_gone = is_missing(neighbours, place);
    bool is_news = is_gone != neighbours->is_gone[place];

    neighbours->is_gone[place] = is_gone;
    for (uint32_t i = 0; i < neighbours->file->column_count; i++) {
        uint8_t was = told_of(neighbours, place, i)->state;
        bool is_back = is_news && was == QRES_SENSOR_MISSING;

        if (note_state(neighbours, place, i) && !is_gone && !is_back) {
            tell(neighbours, place, i,
                 told_of(neighbours, place, i)->state == 0 ? was : 0);
        }
    }
    if (is_news) {
        tell(neighbours, place, NEIGHBOURS_ALL,
             is_gone ? 0 : QRES_SENSOR_MISSING);
    }
}

/* The device with the greater serial has the place. */
static void find_authors(struct neighbours *neighbours,
                         struct qres_window *window) {
    for (uint32_t i = 0; i < window->count; i++) {
        struct neighbour_event event = {.column = NEIGHBOURS_ALL};
        uint64_t *author;
        struct qres_slot slot;

        qres_window_slot(window, i, &slot);
        author = &neighbours->authors[slot.author % neighbours->policy.fleet];
        if (slot.author > *author) {
            event.author = node_number(slot.author);
            event.before = node_number(*author);
            *author = slot.author;
            if (event.before != 0 && event.before != event.author) {
                neighbours->port.event(neighbours->port.context, &event);
            }
        }
    }
}

void neighbours_listen(struct neighbours *neighbours,
                       struct qres_window *window) {
    const struct qres_settled settled = {take_hour, neighbours};

    if (window->round == neighbours->heard) {
        return;
    }
    neighbours->heard = window->round;
    find_authors(neighbours, window);
    qres_neighbourhood_follow(neighbours->hood, window, &settled);
    for (uint32_t i = 0; i < neighbours->policy.fleet && !is_alone(neighbours);
         i++) {
        tell_place(neighbours, i);
    }
}

/* ---- what it knows ------------------------------------------------------ */

uint32_t neighbours_places(const struct neighbours *neighbours) {
    return neighbours->policy.fleet;
}

uint32_t neighbours_wait(const struct neighbours *neighbours) {
    uint32_t most = 0;

    for (uint32_t i = 0; i < neighbours->policy.fleet; i++) {
        uint32_t hours =
            qres_neighbourhood_look(neighbours->hood, i, 0)->watch.hours;

        most = hours > most ? hours : most;
    }
    return most > QRES_WATCH_READY ? 0 : QRES_WATCH_READY + 1 - most;
}

void neighbours_look(const struct neighbours *neighbours, uint32_t place,
                     uint32_t column, struct neighbour_view *view) {
    const struct qres_sensor *sensor =
        qres_neighbourhood_look(neighbours->hood, place, column);

    *view = (struct neighbour_view){
        .author = node_number(neighbours->authors[place]),
        .state = state_of(neighbours, place, column),
        .value = value_of(neighbours, column, sensor->value),
        .expected = value_of(neighbours, column, sensor->expected),
        .bound = distance_of(neighbours, column, sensor->bound),
        .since_s = neighbours->told[column * neighbours->policy.fleet + place]
                       .since_s};
}

/* ---- open and close ----------------------------------------------------- */

struct neighbours *neighbours_open(const struct join_file *file,
                                   const struct qres_swarm_policy *policy,
                                   const struct neighbours_port *port) {
    struct neighbours *neighbours = calloc(1, sizeof *neighbours);

    QRES_ASSERT(file->column_count != 0 &&
                qres_neighbourhood_size(policy) != 0);
    if (neighbours == NULL) {
        return NULL;
    }
    neighbours->file = file;
    neighbours->policy = *policy;
    neighbours->port = *port;
    neighbours->hour_us =
        policy->period_us / (policy->dimension / file->column_count);
    neighbours->heard = UINT64_MAX;
    neighbours->hood = malloc(qres_neighbourhood_size(policy));
    if (neighbours->hood == NULL) {
        free(neighbours);
        return NULL;
    }
    qres_neighbourhood_init(neighbours->hood, policy);
    return neighbours;
}

void neighbours_close(struct neighbours *neighbours) {
    if (neighbours != NULL) {
        free(neighbours->hood);
        free(neighbours);
    }
}
