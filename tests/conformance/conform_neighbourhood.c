/*
 * conform_neighbourhood.c: conformance of what members think of each other.
 *
 * Tests: conformance of room swarm. Spec: spec/protocol.md 14.
 */
#include "qres/neighbourhood.h"

#include "conform.h"
#include "conform_signer.h"
#include "scratch.h"

enum { PLACES = 5, COLUMNS = 2, HOURS = 8, ROUNDS = 200 };

static struct qres_certificate members[PLACES];

static int32_t draw_mean(struct conform *c, unsigned place, unsigned hour) {
    uint64_t bits = conform_random(c);

    return bits % 64 == 0             ? QRES_WATCH_NONE
           : place == 1 && hour > 900 ? 5000
           : place == 2 && hour % 1000 > 700
               ? (int32_t)hour * 8
               : (int32_t)(bits >> 57) + (int32_t)(hour % 24) * 100;
}

/* One round of a member; some are silent now and then. */
static void tell(struct conform *c, struct qres_window *window, unsigned place,
                 uint64_t round) {
    static struct qres_statement statement;
    static uint8_t bytes[QRES_SLOT_SIZE_MAX(COLUMNS * HOURS)];
    const struct qres_signer signer = conform_signer(members[place].key);
    int32_t means[COLUMNS * HOURS];
    struct qres_slot slot;
    size_t size;

    for (unsigned i = 0; i < COLUMNS * HOURS; i++) {
        means[i] = draw_mean(c, place, (unsigned)round * HOURS + i / COLUMNS);
    }
    qres_neighbourhood_speak(&window->policy, means, statement.values);
    size = qres_slot_write(&window->policy, &members[place], round, &statement,
                           &signer, bytes);
    conform_i32(c, qres_slot_read(&slot, &window->policy, round, bytes, size));
    conform_i32(
        c, qres_slot_check(&slot, &window->policy, &members[place], &signer));
    if (conform_random(c) % 16 != 0) {
        conform_i32(c, qres_window_add(window, &slot));
    }
}

static void fold_verdicts(struct conform *c,
                          const struct qres_neighbourhood *hood) {
    for (unsigned i = 0; i < PLACES * COLUMNS; i++) {
        const struct qres_sensor *each =
            qres_neighbourhood_look(hood, i / COLUMNS, i % COLUMNS);

        conform_i32(c, each->value);
        conform_i32(c, each->expected);
        conform_u32(c, each->bound);
        conform_u32(c, each->same);
        conform_u32(c, each->silent);
        conform_u32(c, each->state);
    }
}

/* Settled hours come in order; what they say is in the verdicts as well. */
static void take_hour(void *context, uint64_t round, unsigned hour,
                      const struct qres_sensor *sensors) {
    uint64_t *next = context;

    QRES_ASSERT(round * HOURS + hour == *next &&
                sensors[PLACES * COLUMNS - 1].state <= QRES_SENSOR_SUSPECT);
    (*next)++;
}

void conform_neighbourhood(struct conform *c) {
    const struct qres_swarm_policy policy = {.period_us = HOURS * QRES_HOUR_US,
                                             .fleet = PLACES,
                                             .speakers = PLACES,
                                             .history = 8,
                                             .authors = PLACES,
                                             .ripening = 2,
                                             .dimension = COLUMNS * HOURS};
    struct qres_neighbourhood *hood =
        (struct qres_neighbourhood *)conform_scratch;
    struct qres_window *window =
        (struct qres_window *)(conform_scratch +
                               (qres_neighbourhood_size(&policy) + 7) / 8);

    uint64_t next = 0;
    const struct qres_settled settled = {take_hour, &next};

    conform_section(c, "swarm.neighbourhood");
    qres_window_init(window, &policy, 0);
    qres_neighbourhood_init(hood, &policy);
    for (unsigned i = 0; i < PLACES; i++) {
        members[i].roles = QRES_ROLE_MEMBER;
        members[i].serial = 3 * PLACES + i;
        members[i].last_epoch = 100;
        members[i].key[0] = (uint8_t)i;
    }
    for (uint64_t round = 0; round < ROUNDS; round++) {
        qres_window_advance(window, round);
        for (unsigned i = 0; i < PLACES; i++) {
            tell(c, window, i, round);
        }
        if (round % 32 != 31) { /* or it has no power */
            qres_neighbourhood_follow(hood, window, &settled);
            qres_neighbourhood_listen(hood, window); /* changes nothing */
        }
        fold_verdicts(c, hood);
    }
    QRES_ASSERT(next == (uint64_t)(ROUNDS - policy.ripening) * HOURS);
}
