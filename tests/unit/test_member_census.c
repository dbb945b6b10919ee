/*
 * test_member_census.c: swarms in which somebody asks how all are.
 *
 * Tests: host room member. Spec: spec/census.md. Prints what a question costs.
 */
#include "census_world.h"

#include "swarm_fleet_private.h"

/* Nothing is on its way. */
static void wait(struct world *world, unsigned seconds) {
    for (unsigned i = 0; i < SLOTS; i++) {
        assert_null(world->slots[i]);
    }
    for (unsigned i = 0; i < world->count; i++) {
        assert_true(census_due(&world->people[i].census) == UINT64_MAX);
    }
    world->now_us += seconds * SECOND;
}

static uint64_t bytes_sent(const struct world *world, uint64_t *most) {
    uint64_t sum = 0;

    *most = 0;
    for (unsigned i = 0; i < world->count; i++) {
        uint64_t sent = world->people[i].census.sent;

        sum += sent;
        *most = sent > *most ? sent : *most;
    }
    return sum;
}

static unsigned count_answered(const struct world *world) {
    const struct fleet_view *view = &world->people[ASKER].view;
    unsigned count = 0;

    for (uint32_t i = 0; i < view->members.count; i++) {
        count += view->members.items[i].has_answered;
    }
    return count;
}

/* ---- bytes --------------------------------------------------------------- */

/* That of spec 1. Any other bit makes it somebody else's. */
static void an_answer_is_signed(void **state) {
    static const uint8_t wanted[CENSUS_SIGNATURE] = {
        3,    0, 0, 0, 0, 0, 0, 0, /* serial */
        0x52, 1,                   /* storm, clock; turn */
        40,   0, 0, 0, 0, 0, 0, 0, /* since, storm */
        65,   0, 0, 0, 0, 0, 0, 0, /* healer */
        0xe8, 3, 0, 0, 0, 0, 0, 0, /* sent */
        0,    0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 192, 0, 2, 7, 0x1c, 0x84};
    const struct census_answer said = {
        .serial = 3,
        .healer = 65,
        .sent_bytes = 1000,
        .address = {{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 192, 0, 2, 7,
                     0x1c, 0x84}},
        .since_s = 40,
        .regime = QRES_REGIME_STORM,
        .trouble = 5,
        .turn = 1};
    struct world *world = make(4, 2, 1);
    const struct person *person = &world->people[2];
    struct census_answer heard = {.serial = 0};
    uint8_t bytes[CENSUS_LARGEST];

    (void)state;
    assert_int_equal(census_answer_pack(&said, 9, &person->certificate, 0,
                                        &person->config.signer, bytes),
                     CENSUS_ANSWER);
    assert_memory_equal(bytes, wanted, sizeof wanted);
    assert_true(census_answer_open(&heard, 9, world->policy.swarm,
                                   person->certificate.key,
                                   &person->config.signer, bytes));
    assert_memory_equal(&heard.address, &said.address, sizeof said.address);
    assert_int_equal(heard.healer, said.healer);
    assert_int_equal(heard.regime, said.regime);
    assert_int_equal(heard.trouble, said.trouble);
    assert_false(census_answer_open(&heard, 8, world->policy.swarm,
                                    person->certificate.key,
                                    &person->config.signer, bytes));
    for (unsigned i = 0; i < 8 * CENSUS_ANSWER; i += THINNED) {
        bytes[i / 8] ^= (uint8_t)(1u << i % 8);
        assert_false(census_answer_open(&heard, 9, world->policy.swarm,
                                        person->certificate.key,
                                        &person->config.signer, bytes));
        bytes[i / 8] ^= (uint8_t)(1u << i % 8);
    }
    end(world);
}

/* ---- what a question costs ---------------------------------------------- */

static const struct size {
    const char *name;
    unsigned members;
    unsigned links;
    unsigned mean; /* bytes that a member sends at most for a question, */
    unsigned most; /* and the busiest one */
} sizes[] = {{"10 members", 10, 5, 700, 1600},
             {"100 members", 100, 5, 900, 9000},
             {"1000 members", 1000, 5, 1200, 60000},
             {"100 members of a calm swarm", 100, 3, 1000, 12000}};

/* The first question brings certificates, later ones do not. */
static void all_answer(void **state) {
    const struct size *size = *state;
    struct world *world = make(
        size->members / (size->members > 100 ? THINNED : 1), size->links, 2026);
    struct person *asker = &world->people[ASKER];
    uint64_t first_most;
    uint64_t most;
    uint64_t first;
    uint64_t next;

    census_ask(&asker->census, world->now_us);
    run(world, 3000);
    assert_int_equal(count_answered(world), world->count - 1);
    first = bytes_sent(world, &first_most);
    wait(world, 60);
    census_ask(&asker->census, world->now_us);
    census_ask(&asker->census, world->now_us); /* that was a moment ago */
    run(world, 3000);
    next = bytes_sent(world, &most) - first;
    print_message("# %s: %u bytes a member for the first question, %u for each "
                  "later one; the busiest %u and %u\n",
                  size->name, (unsigned)(first / world->count),
                  (unsigned)(next / world->count), (unsigned)first_most,
                  (unsigned)(most - first_most));
    assert_in_range(next / world->count, 1, size->mean);
    assert_in_range(most - first_most, 1, size->most);
    for (uint32_t i = 0; i < asker->view.members.count; i++) {
        const struct fleet_member *member = &asker->view.members.items[i];

        assert_int_equal(member->question, asker->census.own[0]);
        assert_int_equal(number_of(&member->address) + 1, member->serial);
    }
    end(world);
}

/* ---- what else may happen ----------------------------------------------- */

static void a_change_needs_no_question(void **state) {
    struct world *world = make(60, 5, 7);
    struct person *asker = &world->people[ASKER];
    const struct fleet_member *member;
    uint64_t stamp;

    (void)state;
    census_ask(&asker->census, world->now_us);
    run(world, 3000);
    member = fleet_view_find(&asker->view, 42);
    assert_int_equal(member->regime, QRES_REGIME_CALM);
    stamp = asker->view.stamp;
    world->people[41].regime = QRES_REGIME_STORM;
    census_change(&world->people[41].census);
    run(world, 2000);
    assert_int_equal(member->regime, QRES_REGIME_STORM);
    assert_true(member->stamp > stamp);
    world->people[41].regime = QRES_REGIME_CALM;
    world->people[41].healer = 9;
    census_change(&world->people[41].census);
    run(world, 2000);
    assert_int_equal(member->regime, QRES_REGIME_CALM);
    assert_int_equal(member->healer, 9);
    end(world);
}

/* Released members hear nothing of it, private ones hand on. */
static void others_are_left_alone(void **state) {
    struct world *world = make(100, 5, 3);
    struct person *asker = &world->people[ASKER];

    (void)state;
    for (unsigned i = 5; i < 100; i += 10) {
        world->people[i].kind = RELEASED;
        world->people[i + 1].kind = PRIVATE;
    }
    census_ask(&asker->census, world->now_us);
    run(world, 3000);
    assert_int_equal(count_answered(world), 79);
    assert_null(fleet_view_find(&asker->view, 7));
    end(world);
}

/* They show old answers, and change new ones. */
static void liars_are_not_believed(void **state) {
    struct world *world = make(40, 5, 11);
    struct person *asker = &world->people[ASKER];

    (void)state;
    for (unsigned i = 2; i < 40; i += 2) {
        world->people[i].kind = LIAR;
    }
    for (unsigned i = 0; i < 12; i++) {
        const struct fleet_member *accused;

        census_ask(&asker->census, world->now_us);
        run(world, 3000);
        accused = fleet_view_find(&asker->view, ACCUSED + 1);
        assert_true(accused == NULL || accused->regime == QRES_REGIME_CALM);
        wait(world, 30);
    }
    assert_true(asker->census.forged != 0);
    end(world);
}

/* Half of all gets lost, and yet most are known after some questions. */
static void losses_cost_copies(void **state) {
    struct world *world = make(100, 5, 5);

    (void)state;
    world->loss = 128;
    for (unsigned i = 0; i < 6; i++) {
        census_ask(&world->people[ASKER].census, world->now_us);
        run(world, 5000);
        wait(world, 30);
    }
    assert_in_range(count_answered(world), 95, 99);
    end(world);
}

/* Whoever asks all the time gets less, and nobody pays for it. */
static void questions_have_a_budget(void **state) {
    enum { MINUTES = 1 };
    struct world *world = make(50, 5, 13);
    struct person *flooder = &world->people[ASKER];

    (void)state;
    for (unsigned i = 0; i < MINUTES * 60 * 2; i++) {
        flooder->census.asked_us = 0;
        census_ask(&flooder->census, world->now_us);
        run(world, 500);
    }
    for (unsigned i = 1; i < world->count; i++) {
        assert_in_range(world->people[i].census.sent, 1,
                        (MINUTES + 1) * (32768 + 512 * 50));
    }
    end(world);
}

/* Node 2 hears a question of node 1, or what node 3 answers. */
static void hear_of(struct world *world, uint64_t name, int is_answer) {
    const struct person *person = &world->people[2];
    const struct census_answer said = {.serial = 3};
    struct qres_address from = address_of(is_answer ? 2 : 0);
    uint8_t bytes[CENSUS_HEAD + CENSUS_LARGEST] = {is_answer ? 0x83 : 0x81};
    size_t size = census_answer_pack(&said, name, &person->certificate, 0,
                                     &person->config.signer, bytes + 10);

    qres_store64(bytes + 2, name);
    assert_true(census_hear(&world->people[1].census, world->now_us, &from,
                            bytes, CENSUS_HEAD + (is_answer ? size : 0)));
}

/* For 120 s answers find their way back, also if the clock was set back. */
static void ways_last_two_minutes(void **state) {
    struct world *world = make(3, 2, 19);

    (void)state;
    for (unsigned i = 1; i <= CENSUS_WAYS + 2; i++) {
        world->now_us -= i == CENSUS_WAYS + 1 ? 3600 * SECOND : 0;
        hear_of(world, i, 0);
    }
    run(world, 500);
    hear_of(world, CENSUS_WAYS + 1, 1);
    assert_true(census_due(&world->people[1].census) != UINT64_MAX);
    run(world, 500);
    wait(world, 120);
    hear_of(world, CENSUS_WAYS + 2, 1);
    assert_true(census_due(&world->people[1].census) == UINT64_MAX);
    end(world);
}

/* Datagrams of any bytes: nothing is read beyond their end. */
static void garbage_is_dropped(void **state) {
    struct world *world = make(3, 2, 17);
    struct person *asker = &world->people[ASKER];
    struct qres_address from = address_of(1);

    (void)state;
    census_ask(&asker->census, world->now_us);
    for (unsigned i = 0; i < 20000; i++) {
        size_t size = 1 + random_u64(&world->seed) % 700;
        uint8_t *bytes = malloc(size); /* of its own, for sanitizers */

        assert_non_null(bytes);
        for (size_t k = 0; k < size; k++) {
            bytes[k] = (uint8_t)random_u64(&world->seed);
        }
        bytes[0] = (uint8_t)(0x80 | i % 5);
        if (size >= CENSUS_HEAD && i % 2 != 0) {
            qres_store64(bytes + 2, asker->census.own[0]);
        }
        assert_true(
            census_hear(&asker->census, world->now_us, &from, bytes, size));
        free(bytes);
    }
    assert_int_equal(asker->view.members.count, 0);
    assert_false(census_hear(&asker->census, world->now_us, &from,
                             (const uint8_t *)"\x40", 1));
    assert_false(census_hear(&asker->census, world->now_us, &from,
                             (const uint8_t *)"\xc0", 1));
    end(world);
}

static void describe(void *context, struct census_detail *own) {
    const struct person *person = context;

    own->resident_kib = (uint32_t)person->certificate.serial;
}

/* Polls like a dashboard. Returns how many members are overdue. */
static unsigned watch(struct world *world, unsigned seconds) {
    struct person *asker = &world->people[ASKER];
    unsigned count = 0;

    for (unsigned second = 0; second < seconds; second++) {
        census_watch(&asker->census, world->now_us);
        run(world, 1000);
        count = 0;
        for (uint32_t i = 0; i < asker->view.members.count; i++) {
            struct fleet_member *member = &asker->view.members.items[i];

            member->is_overdue |= (uint8_t)census_is_missed(
                &asker->census, member, world->now_us);
            count += member->is_overdue;
        }
    }
    return count;
}

static void watching_finds_details_and_a_dead_node(void **state) {
    struct world *world = make(7, 2, 19);
    const struct fleet_view *view = &world->people[ASKER].view;

    (void)state;
    world->policy.period_us = 2 * SECOND;
    world->people[3].config.describe = describe; /* three hops away */
    census_ask(&world->people[ASKER].census, world->now_us);
    run(world, 2000);
    assert_int_equal(fleet_view_find(view, 4)->detailed_us, 0);
    assert_int_equal(watch(world, 130), 0);
    assert_int_equal(fleet_view_find(view, 4)->detail.resident_kib, 4);
    assert_int_equal(fleet_view_find(view, 3)->detailed_us, 0);
    assert_int_equal(world->people[ASKER].census.forged, 0);
    world->people[3].kind = RELEASED; /* receives nothing more */
    assert_int_equal(watch(world, 14), 1);
    assert_true(fleet_view_find(view, 4)->is_overdue);
    end(world);
}

static void long_rounds_do_not_hide_a_dead_node(void **state) {
    struct world *world = make(8, 2, 19);

    (void)state;
    world->policy.period_us = 300 * SECOND;
    world->loss = 15; /* the most that gets no copies */
    assert_int_equal(watch(world, 600), 0);
    world->people[4].kind = RELEASED;
    assert_int_equal(watch(world, 60), 1);
    assert_true(fleet_view_find(&world->people[ASKER].view, 5)->is_overdue);
    end(world);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, an_answer_is_signed);
    ROWS_TABLE(&rows, all_answer, sizes);
    ROWS_TEST(&rows, a_change_needs_no_question);
    ROWS_TEST(&rows, others_are_left_alone);
    ROWS_TEST(&rows, liars_are_not_believed);
    ROWS_TEST(&rows, losses_cost_copies);
    ROWS_TEST(&rows, questions_have_a_budget);
    ROWS_TEST(&rows, ways_last_two_minutes);
    ROWS_TEST(&rows, watching_finds_details_and_a_dead_node);
    ROWS_TEST(&rows, long_rounds_do_not_hide_a_dead_node);
    ROWS_TEST(&rows, garbage_is_dropped);
    return rows_run("census", &rows);
}
