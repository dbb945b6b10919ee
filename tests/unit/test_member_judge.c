/*
 * test_member_judge.c: members that try others' weights on their own samples.
 *
 * Tests: host room member. Spec: spec/protocol.md 13.
 */
#include "hosted_swarm.h"

#include "swarm_member_private.h"

/* A level that comes back slowly; or one that swings like a pendulum. */
static void read_on(struct qres_rng *draws, unsigned count, int swings,
                    unsigned liar) {
    static int64_t levels[NODES][2];

    for (unsigned i = 0; i < NODES; i++) {
        struct host *host = &world.hosts[i];
        int64_t *level = levels[i];

        for (unsigned k = 0; k < count; k++) {
            int64_t noise = (int64_t)qres_rng_below(draws, 4093) - 2046;
            int64_t next =
                i == liar && swings
                    ? (190 * level[0] - 97 * level[1]) / 100 + noise / 8
                    : 9 * level[0] / 10 + noise;

            level[1] = level[0];
            level[0] = next;
            member_sample(host->member, clock_of(host), next);
        }
    }
}

/* A pendulum's weights, which it would take months to learn. */
static void know_pendulum(struct host *host) {
    static const int32_t weights[QRES_LAG_COUNT] = {124518, -63570};
    static struct qres_mind_desk desk;
    static struct qres_mind mind;
    uint8_t packed[QRES_MIND_PACKED_MAX];
    struct member_past past = {.mind = packed};
    size_t size = member_pack_mind(host->member, packed);

    assert_int_equal(qres_mind_unpack(&mind, &desk, packed, size), QRES_OK);
    assert_int_equal(qres_mind_install_weights(&mind, &desk, weights), 1);
    assert_int_equal(qres_mind_pack(&mind, packed, sizeof packed, &size),
                     QRES_OK);
    past.mind_size = (uint32_t)size;
    power_off(host);
    power_on_with(host, &past);
}

/* What one member thinks of another: points, 0 to 100. */
static unsigned points_of(unsigned member, unsigned other) {
    return qres_reputation_points(member_reputation(world.hosts[member].member),
                                  other + 1);
}

/* With what it thinks of others, and nothing else. */
static void restart(struct host *host) {
    uint8_t others[MEMBER_OTHERS_MAX];
    struct member_past past = {.others = others};

    past.others_size = (uint32_t)member_pack_others(host->member, others);
    power_off(host);
    power_on_with(host, &past);
}

/*
 * Weights that do harm cost their author the trust of its own kind; members of
 * another kind leave it alone.
 */
static void who_does_harm_is_dropped(void **state) {
    static const struct {
        const char *name;
        unsigned alike;
        int swings;
        int is_dropped;
    } cases[] = {{"one kind", NODES, 1, 1},
                 {"its own kind", NODES - 1, 1, 0},
                 {"no harm", NODES, 0, 0}};
    enum { LIAR = NODES - 1 };

    (void)state;
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        struct qres_rng draws;

        qres_rng_init(&draws, k, 1);
        memset(&world, 0, sizeof world);
        world.now_us = START_US + SECOND_US / 3;
        found_kinds("fleet", 0, NODES, cases[k].alike);
        for (unsigned i = 0; i < NODES; i++) {
            const struct member_past past = {.spoken_size = 0};

            power_on_with(&world.hosts[i], &past);
        }
        read_on(&draws, 400, cases[k].swings, LIAR);
        if (cases[k].swings) {
            know_pendulum(&world.hosts[LIAR]);
        }
        for (unsigned round = 0; round < 20; round++) {
            live(SECOND_US);
            read_on(&draws, 8, cases[k].swings, LIAR);
        }
        unsigned refusing = 0; /* who has no link with it need not */

        for (unsigned i = 0; i < LIAR; i++) {
            refusing += member_refuses(world.hosts[i].member, LIAR + 1) != 0;
            if ((points_of(i, LIAR) < QRES_POINTS_LEAST) !=
                cases[k].is_dropped) {
                fail_msg("%s: %u points", cases[k].name, points_of(i, LIAR));
            }
            assert_true(points_of(i, (i + 1) % LIAR) >= QRES_POINTS_START);
        }
        assert_int_equal(refusing != 0, cases[k].is_dropped);
        restart(&world.hosts[0]);
        assert_int_equal(points_of(0, LIAR) < QRES_POINTS_LEAST,
                         cases[k].is_dropped);
        end();
    }
}

/* Of one kind, but each elsewhere: in units of a sensor's last digit. */
static int64_t read_place(struct qres_rng *draws, unsigned place, int64_t t) {
    int64_t flicker = (int64_t)qres_rng_below(draws, 3) - 1;
    int64_t hill = t % 2000 < 1000 ? t % 2000 : 2000 - t % 2000;

    switch (place) {
    case 0:
        return 200; /* stands still */
    case 1:
        return 200 + (flicker > 0); /* rests, and flickers */
    case 2:
        return 100 + hill / 4 + (flicker > 0); /* warms up and cools down */
    case 3:
        return 100 + hill * hill / 500 + flicker; /* faster and faster */
    case 4:
        return 200 + (t / 40 % 2) * 30 + flicker; /* is switched */
    default:
        return 100 + 3 * hill + flicker; /* comes later */
    }
}

/* Nobody does harm: so nobody is dropped, wherever its sensor stands. */
static void honest_ones_stay(void **state) {
    struct qres_rng draws;
    int64_t time = 0;

    (void)state;
    qres_rng_init(&draws, 5, 1);
    memset(&world, 0, sizeof world);
    world.now_us = START_US + SECOND_US / 3;
    found_kinds("fleet", 0, NODES, NODES);
    for (unsigned round = 0; round < 80; round++) {
        for (unsigned i = 0; i < NODES; i++) {
            const struct member_past past = {.spoken_size = 0};

            if (round == (i == NODES - 1 ? 30 : 0)) {
                power_on_with(&world.hosts[i], &past);
            }
        }
        for (unsigned k = 0; k < 20; k++, time++) {
            for (unsigned i = 0; i < NODES; i++) {
                if (world.hosts[i].member != NULL) {
                    member_sample(world.hosts[i].member,
                                  clock_of(&world.hosts[i]),
                                  read_place(&draws, i, time));
                }
            }
        }
        live(SECOND_US);
    }
    for (unsigned i = 0; i < NODES; i++) {
        for (unsigned k = 0; k < NODES; k++) {
            unsigned points = points_of(i, k);

            /* Who stands still has nothing to judge by. */
            if (i != k && (i == 0 ? points != QRES_POINTS_START
                                  : points <= QRES_POINTS_START)) {
                fail_msg("%u gives %u %u points", i, k, points);
            }
        }
    }
    end();
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, who_does_harm_is_dropped);
    ROWS_TEST(&rows, honest_ones_stay);
    return rows_run("member judge", &rows);
}
