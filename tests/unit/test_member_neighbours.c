/*
 * test_member_neighbours.c: readings of six sensors, and what neighbours know.
 *
 * Tests: host room member. Spec: spec/protocol.md 14, spec/store.md 7.
 */
#include "rows.h"

#include <math.h>
#include <stdlib.h>

#include "made_swarm.h"
#include "swarm_member_private.h"

#define START_S INT64_C(1800000000)
#define HOUR_S  3600

enum { PLACES = 6, COLUMNS = 2, EVENTS = 32 };

enum { DRIFTS = 2, FREEZES = 3, DIES = 4, REPLACED = 5 };
enum {
    DRIFT_H = 400,
    FREEZE_H = 450,
    DEATH_H = 500,
    BACK_H = 560,
    SWAP_H = 600
};

/* What a listener was told. */
struct heard {
    struct neighbour_event events[EVENTS];
    unsigned event_count;
    struct neighbour_value last[PLACES * COLUMNS];
    int64_t last_s;
    uint64_t hours;
    uint64_t wrong; /* exact values that are not what was read */
    double missed;  /* of estimates */
    unsigned estimates;
};

struct made_hood {
    struct made_swarm swarm;
    struct made_member members[PLACES + REPLACED + 1]; /* by serial */
    struct join_file file;
    struct qres_window *window;
};

/* Temperatures in tenths and humidity in whole numbers, around one weather. */
static int64_t read_sensor(uint64_t hour, unsigned who, unsigned column) {
    int64_t at = (int64_t)(hour % 24);
    int64_t noise = (int64_t)((hour * 2654435761u + who * 40503u) % 1009) % 5;
    int64_t day = at < 12 ? at : 24 - at;

    return column == 0 ? 100 + 8 * day + 10 * (int64_t)who + noise
                       : 1080 - 3 * day - (int64_t)who + noise % 2;
}

static int64_t read_fault(uint64_t hour, unsigned who, unsigned column) {
    return who == DRIFTS && column == 0 && hour > DRIFT_H
               ? read_sensor(hour, who, 0) + (int64_t)(hour - DRIFT_H) / 2
           : who == FREEZES && column == 1 && hour > FREEZE_H
               ? read_sensor(FREEZE_H, who, 1)
               : read_sensor(hour, who, column);
}

static void take_event(void *context, const struct neighbour_event *event) {
    struct heard *heard = context;

    assert_in_range(heard->event_count, 0, EVENTS - 1);
    heard->events[heard->event_count++] = *event;
}

static void take_hour(void *context, int64_t time_s,
                      const struct neighbour_value *values) {
    struct heard *heard = context;
    uint64_t hour = (uint64_t)(time_s - START_S) / HOUR_S;

    assert_int_equal((time_s - START_S) % HOUR_S, 0);
    assert_true(heard->last_s == 0 || time_s == heard->last_s + HOUR_S);
    heard->last_s = time_s;
    heard->hours++;
    memcpy(heard->last, values, sizeof heard->last);
    for (unsigned i = 0; i < PLACES * COLUMNS; i++) {
        double truth = (double)read_fault(hour, i / COLUMNS, i % COLUMNS) /
                       (i % COLUMNS == 0 ? 10 : 1);

        if (values[i].status == NEIGHBOUR_ESTIMATED) {
            heard->missed += fabs(values[i].value - truth);
            heard->estimates++;
        } else if (values[i].status != NEIGHBOUR_UNKNOWN) {
            heard->wrong += fabs(values[i].value - truth) > 1e-9;
        }
    }
}

static void open_hood(struct made_hood *own) {
    struct qres_signer port;
    uint8_t bytes[QRES_POLICY_SIZE];

    *own = (struct made_hood){
        .swarm = made_swarm(),
        .file = {.column_count = COLUMNS,
                 .columns = {{.name = "temp", .step = 100000},
                             {.name = "hum",
                              .step = 1000000,
                              .middle = INT64_C(1000000000)}}}};
    port = modelled_signer_port(&own->swarm.authority);
    own->swarm.policy.start_us = (uint64_t)START_S * 1000000;
    own->swarm.policy.period_us = QRES_HOUR_US;
    own->swarm.policy.fleet = PLACES;
    own->swarm.policy.dimension = COLUMNS;
    assert_int_equal(qres_policy_sign(&own->swarm.policy, &port, bytes),
                     QRES_OK);
    for (unsigned i = 0; i < sizeof own->members / sizeof own->members[0];
         i++) {
        own->members[i] = made_member(&own->swarm, PLACES + i);
    }
    own->file.certificate = own->members[0].certificate;
    own->window = malloc(qres_window_size(&own->swarm.policy));
    assert_non_null(own->window);
    qres_window_init(own->window, &own->swarm.policy, 0);
}

static struct neighbours *open_listener(const struct made_hood *own,
                                        struct heard *heard) {
    const struct neighbours_port port = {take_event, take_hour, heard};
    struct neighbours *neighbours =
        neighbours_open(&own->file, &own->swarm.policy, &port);

    assert_non_null(neighbours);
    return neighbours;
}

/* Its readings of an hour, as the words of the round behind it. */
static void speak(struct made_hood *own, unsigned who, unsigned member,
                  uint64_t round) {
    struct heard nothing = {.event_count = 0};
    struct neighbours *sensor = open_listener(own, &nothing);
    struct qres_statement statement = {.error = 0};
    struct made_slot made;

    for (unsigned i = 0; i < COLUMNS && round != 0; i++) {
        int64_t reading = read_fault(round - 1, who, i);
        int64_t time_s = START_S + (int64_t)(round - 1) * HOUR_S;

        /* Two readings whose mean it is, and one of another hour. */
        assert_true(
            neighbours_read(sensor, i, time_s, reading - 3, i == 0 ? 1 : 0));
        assert_true(neighbours_read(sensor, i, time_s + HOUR_S - 1, reading + 3,
                                    i == 0 ? 1 : 0));
        assert_true(
            neighbours_read(sensor, i, time_s + HOUR_S, 1000, i == 0 ? 1 : 0));
    }
    neighbours_speak(sensor, round, statement.values);
    made_slot(&own->swarm, &own->members[member], round, &statement, &made);
    assert_int_equal(qres_window_add(own->window, &made.slot), QRES_WINDOW_NEW);
    neighbours_close(sensor);
}

static void pass_hour(struct made_hood *own, uint64_t round) {
    qres_window_advance(own->window, round);
    for (unsigned who = 0; who < PLACES; who++) {
        if (who == REPLACED && round >= SWAP_H) {
            speak(own, who, who + PLACES, round);
        } else if (who != DIES || round < DEATH_H || round >= BACK_H) {
            speak(own, who, who, round);
        }
    }
}

static void assert_event(const struct neighbour_event *event, unsigned who,
                         unsigned state, unsigned was, uint64_t since) {
    int64_t since_s = since == 0 ? 0 : START_S + (int64_t)since * HOUR_S;

    assert_int_equal(event->author, PLACES + who);
    assert_int_equal(event->state, state);
    assert_int_equal(event->was, was);
    assert_in_range(event->since_s - since_s + 24 * HOUR_S, 0, 48 * HOUR_S);
}

/* Each fault is told once, and what was read stays apart from what is meant. */
static void faults_are_told(void **state) {
    struct made_hood own;
    struct heard heard = {.event_count = 0};
    struct neighbours *one;
    const struct neighbour_event *events = heard.events;

    (void)state;
    open_hood(&own);
    one = open_listener(&own, &heard);
    for (uint64_t round = 0; round < SWAP_H + 20; round++) {
        pass_hour(&own, round);
        neighbours_listen(one, own.window);
        neighbours_listen(one, own.window);
        if (round == DEATH_H + 20) {
            const struct neighbour_value *dead = &heard.last[DIES * COLUMNS];

            assert_int_equal(dead[0].status, NEIGHBOUR_ESTIMATED);
            assert_int_equal(dead[1].status, NEIGHBOUR_ESTIMATED);
            assert_true(dead[0].bound > 0 && dead[0].bound < 1.5);
            assert_int_equal(heard.last[DRIFTS * COLUMNS].status,
                             NEIGHBOUR_SUSPECT);
            assert_int_equal(heard.last[DRIFTS * COLUMNS + 1].status,
                             NEIGHBOUR_EXACT);
            assert_int_equal(heard.last[FREEZES * COLUMNS + 1].status,
                             NEIGHBOUR_FROZEN);
        }
    }
    assert_int_equal(heard.event_count, 5);
    assert_event(&events[0], DRIFTS, QRES_SENSOR_SUSPECT, 0, DRIFT_H + 24);
    assert_int_equal(events[0].column, 0);
    assert_true(events[0].off > 0.5);
    assert_event(&events[1], FREEZES, QRES_SENSOR_STILL, 0, FREEZE_H);
    assert_int_equal(events[1].column, 1);
    assert_event(&events[2], DIES, QRES_SENSOR_MISSING, 0, DEATH_H);
    assert_int_equal(events[2].column, NEIGHBOURS_ALL);
    assert_event(&events[3], DIES, 0, QRES_SENSOR_MISSING, 0);
    assert_int_equal(events[4].author, 2 * PLACES + REPLACED);
    assert_int_equal(events[4].before, PLACES + REPLACED);
    assert_int_equal(heard.wrong, 0);
    assert_int_equal(heard.hours, SWAP_H + 20 - 3);
    assert_in_range(heard.estimates, 2 * (BACK_H - DEATH_H), 1000);
    assert_true(heard.missed / heard.estimates < 1);
    neighbours_close(one);
    free(own.window);
}

/* A restart forgets nothing, and tells nothing twice. */
static void it_is_kept(void **state) {
    struct made_hood own;
    struct heard heard[2] = {{.event_count = 0}, {.event_count = 0}};
    struct neighbours *listeners[2];
    uint8_t *packed[2] = {malloc(NEIGHBOURS_PACKED_MAX),
                          malloc(NEIGHBOURS_PACKED_MAX)};
    size_t size;

    (void)state;
    open_hood(&own);
    listeners[0] = open_listener(&own, &heard[0]);
    listeners[1] = open_listener(&own, &heard[1]);
    for (uint64_t round = 0; round < DEATH_H + 30; round++) {
        pass_hour(&own, round);
        if (round == DEATH_H + 10) {
            size = neighbours_pack(listeners[0], packed[0]);
            assert_int_equal(
                neighbours_unpack(listeners[1], packed[0], size - 1),
                QRES_E_DATA);
            assert_int_equal(neighbours_unpack(listeners[1], packed[0], size),
                             QRES_OK);
        }
        neighbours_listen(listeners[0], own.window);
        if (round >= DEATH_H + 10) {
            neighbours_listen(listeners[1], own.window);
        }
    }
    size = neighbours_pack(listeners[0], packed[0]);
    assert_int_equal(neighbours_pack(listeners[1], packed[1]), size);
    assert_memory_equal(packed[0], packed[1], size);
    assert_int_equal(heard[0].event_count, 3);
    assert_int_equal(heard[1].event_count, 0);
    assert_int_equal(heard[1].hours, 20);
    for (unsigned i = 0; i < 2; i++) {
        neighbours_close(listeners[i]);
        free(packed[i]);
    }
    free(own.window);
}

/* Who hears nobody is alone: that is no fault of the others. */
static void who_is_alone_blames_nobody(void **state) {
    struct made_hood own;
    struct heard heard = {.event_count = 0};
    struct neighbours *one;

    (void)state;
    open_hood(&own);
    one = open_listener(&own, &heard);
    for (uint64_t round = 0; round < 340; round++) {
        if (round < 300) {
            pass_hour(&own, round);
        } else {
            qres_window_advance(own.window, round);
            speak(&own, 0, 0, round);
        }
        neighbours_listen(one, own.window);
    }
    assert_int_equal(heard.event_count, 0);
    neighbours_close(one);
    free(own.window);
}

/* Words reach so far, and a clock that is weeks ahead spoils nothing. */
static void far_readings_are_refused(void **state) {
    struct made_hood own;
    struct heard heard = {.event_count = 0};
    struct neighbours *one;
    int32_t model[COLUMNS];

    (void)state;
    open_hood(&own);
    one = open_listener(&own, &heard);
    qres_window_advance(own.window, 5);
    neighbours_listen(one, own.window);
    assert_true(neighbours_read(one, 0, START_S + 4 * HOUR_S, 215, 1));
    assert_true(neighbours_read(one, 0, START_S + 260 * HOUR_S, 999, 1));
    assert_true(neighbours_read(one, 0, START_S - 1, 999, 1));
    assert_false(neighbours_read(one, 0, START_S + 4 * HOUR_S, 2048, 1));
    assert_false(neighbours_read(one, 0, START_S + 4 * HOUR_S, INT64_MIN, 0));
    assert_false(neighbours_read(one, 1, START_S + 4 * HOUR_S, -1048, 0));
    neighbours_speak(one, 5, model);
    assert_int_equal(model[0] / 65536, 215 * 16);
    assert_int_equal(model[1] / 65536, -QRES_WORD_MOST - 1);
    neighbours_close(one);
    free(own.window);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, faults_are_told);
    ROWS_TEST(&rows, it_is_kept);
    ROWS_TEST(&rows, who_is_alone_blames_nobody);
    ROWS_TEST(&rows, far_readings_are_refused);
    return rows_run("member neighbours", &rows);
}
