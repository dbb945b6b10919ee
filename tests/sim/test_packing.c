/*
 * test_packing.c: members and datagrams come back as they were.
 *
 * Tests: simulator.
 */
#include "packing.h"

#include <stdlib.h>
#include <string.h>

#include "quotes.h"
#include "rows.h"
#include "world.h"

enum { MEMBERS = 40, ROUNDS = 60, AUTHORS = 30, SAID = 6 };

static const struct qres_swarm_policy policy = {.fleet = AUTHORS,
                                                .speakers = SAID,
                                                .history = 24,
                                                .authors = 16,
                                                .ripening = 2,
                                                .dimension = 8};

struct said {
    struct qres_slot slot;
    uint8_t bytes[QRES_SLOT_SIZE_MAX(8)];
};

/* What an author says in a round: nobody checks it here. */
static void say(struct said *said, uint64_t round, uint64_t author,
                uint64_t *seed) {
    for (size_t i = 0; i < sizeof said->bytes; i++) {
        said->bytes[i] = (uint8_t)random_u64(seed);
    }
    said->bytes[1] = 0; /* accuses nobody */
    said->slot = (struct qres_slot){.author = author,
                                    .round = round,
                                    .ticket = random_u64(seed),
                                    .end = ROUNDS / 2,
                                    .bytes = said->bytes,
                                    .size = QRES_SLOT_SIZE(8, 0)};
    qres_store64(said->slot.name, random_u64(seed));
}

static void check_equal(struct qres_window *window, struct qres_window *other) {
    assert_int_equal(window->round, other->round);
    assert_int_equal(window->count, other->count);
    assert_int_equal(window->banned_count, other->banned_count);
    for (uint32_t i = 0; i < window->count; i++) {
        struct qres_held one = *qres_window_held(window, i);
        struct qres_held two = *qres_window_held(other, i);

        assert_memory_equal(qres_window_bytes(window, one.place),
                            qres_window_bytes(other, two.place), one.size);
        one.place = two.place;
        assert_memory_equal(&one, &two, sizeof one);
    }
    for (uint32_t i = 0; i < window->banned_count; i++) {
        assert_int_equal(window->banned[i].author, other->banned[i].author);
        assert_memory_equal(
            qres_window_bytes(window, window->banned[i].places[1]),
            qres_window_bytes(other, other->banned[i].places[1]),
            QRES_SLOT_SIZE(8, 0));
    }
}

/* A step of a member, and the same with a window of its own. */
static void live(struct packing *packing, struct packed **packed,
                 struct qres_window *plain, const struct said *said,
                 uint64_t round, uint64_t *seed) {
    /* Those that take the places of others when they are packed, too. */
    static const uint64_t times[] = {0,
                                     1,
                                     SIM_NEVER,
                                     SIM_NEVER - 1,
                                     SIM_EPOCH_US - 60000000,
                                     SIM_EPOCH_US - 60000001};
    struct qres_window *window = packing->window;
    struct qres_node node;

    packing_unpack(packing, *packed);
    check_equal(window, plain);
    qres_window_advance(window, round);
    qres_window_advance(plain, round);
    for (unsigned i = 0; i < SAID; i++) {
        if (random_u64(seed) % 4 != 0) {
            assert_int_equal(qres_window_add(window, &said[i].slot),
                             qres_window_add(plain, &said[i].slot));
        }
    }
    for (uint32_t i = 0; i < window->count; i++) {
        uint8_t marks = random_u64(seed) % 4 == 0 ? 5 : 31;
        uint8_t more = random_u64(seed) % 8 == 0 ? 17 : 3;

        qres_window_held(window, i)->marks = marks;
        qres_window_held(plain, i)->marks = marks;
        qres_window_held(window, i)->marks_more = more;
        qres_window_held(plain, i)->marks_more = more;
    }
    packing->own.node.round = round;
    packing->own.node.links[round % 5].due_us = random_u64(seed);
    packing->own.node.idle_us = times[round % 6];
    packing->own.node.passive[round % 30].bytes[3] = (uint8_t)round;
    node = packing->own.node;
    assert_int_equal(packing_pack(packing, packed), QRES_OK);
    packing_unpack(packing, random_u64(seed) % 2 != 0 ? NULL : *packed);
    packing_unpack(packing, *packed);
    assert_memory_equal(&packing->own.node, &node, sizeof node);
    check_equal(window, plain);
}

static void come_back(void **state) {
    static struct packing packing;
    static struct packed *packed[MEMBERS];
    static struct said said[SAID];
    struct qres_window *plain[MEMBERS];
    uint64_t seed = 1;

    (void)state;
    assert_int_equal(packing_open(&packing, &policy), QRES_OK);
    for (unsigned i = 0; i < MEMBERS; i++) {
        plain[i] = malloc(qres_window_size(&policy));
        assert_non_null(plain[i]);
        qres_window_init(plain[i], &policy, 0);
    }
    for (uint64_t round = 0; round < ROUNDS; round++) {
        for (unsigned i = 0; i < SAID; i++) { /* now and then one says two */
            say(&said[i], round,
                i == 0 && round % 9 == 0 ? said[1].slot.author
                                         : (5 * round + i) % AUTHORS,
                &seed);
        }
        if (round % 9 == 0) {
            say(&said[0], round, said[1].slot.author, &seed);
        }
        for (unsigned i = 0; i < MEMBERS; i++) {
            live(&packing, &packed[i], plain[i], said, round, &seed);
        }
    }
    assert_true(packing_size(packed[0]) < 800);
    for (unsigned i = 0; i < MEMBERS; i++) {
        packing_clear(&packing, packed[i]);
        packing_free(&packing, packed[i]);
        free(plain[i]);
    }
    for (uint32_t i = 0; i < packing.pool.fresh; i++) { /* nothing is left */
        assert_int_equal(packing.pool.uses[i], 0);
    }
    packing_close(&packing);
}

/* Datagrams that wait while 1,000 slots are said, and their worker reads on. */
static void wait_on_the_way(void **state) {
    enum { WAITING = 20, WAIT = 10, SIZE = 400 };
    static struct quotes quotes = {.window_us = 3};
    static struct quotes other = {.window_us = 3};
    static uint8_t sent[WAITING][SIZE];
    static uint8_t packed[WAITING][QUOTES_BOUND(SIZE)];
    uint8_t slot[106];
    uint8_t back[SIZE];
    uint64_t seed = 1;
    size_t size = 0;

    (void)state;
    for (uint64_t now = 1; now < 1000; now++) {
        uint64_t at = now % WAITING;

        for (size_t i = 0; i < sizeof slot; i++) {
            slot[i] = (uint8_t)random_u64(&seed);
        }
        quotes_note(&quotes, slot, sizeof slot, now);
        for (size_t i = 0; i < SIZE; i++) { /* zeros as well */
            sent[at][i] = i < 60 ? 0 : (uint8_t)random_u64(&seed);
        }
        memcpy(sent[at] + random_u64(&seed) % 290, slot, sizeof slot);
        size += quotes_pack(&quotes, sent[at], SIZE, now + WAIT, packed[at]);
        if (now > WAIT) {
            at = (now - WAIT) % WAITING;
            quotes_unpack(&quotes, packed[at], back, SIZE, &other, now);
            assert_memory_equal(back, sent[at], SIZE);
        }
    }
    assert_true(size < 999 * (SIZE - sizeof slot + 10));
    /* The other worker knows what it has heard. */
    assert_true(quotes_pack(&other, back, SIZE, 1000, packed[0]) <
                SIZE - sizeof slot + 10);
}

/*
 * Datagrams of sums, some of which last for a moment alone. More are about
 * than have a place, and none that waits loses its own.
 */
static void name_sums(void **state) {
    enum { WAITING = 20, WAIT = 10, COUNT = 24, SIZE = 1 + 4 * COUNT };
    static struct quotes quotes = {.window_us = 3};
    static uint8_t sent[WAITING][SIZE];
    static uint8_t packed[WAITING][QUOTES_BOUND(SIZE)];
    uint8_t back[SIZE];
    uint64_t seed = 1;
    size_t size = 0;

    (void)state;
    for (uint64_t now = 1; now < 1000; now++) {
        uint64_t at = now % WAITING;
        uint64_t about = now < 500 ? 300 : 30; /* at a time */

        for (size_t i = 0; i < COUNT; i++) {
            uint64_t which = now / 5 + random_u64(&seed) % about;

            qres_store32(sent[at] + 1 + 4 * i, (uint32_t)random_u64(&which));
        }
        quotes_note_sums(&quotes, sent[at] + 1, COUNT, now);
        size = now == 600 ? 0 : size;
        size += quotes_pack(&quotes, sent[at], SIZE, now + WAIT, packed[at]);
        if (now > WAIT) {
            at = (now - WAIT) % WAITING;
            quotes_unpack(&quotes, packed[at], back, SIZE, NULL, now);
            assert_memory_equal(back, sent[at], SIZE);
        }
    }
    assert_true(size < 400 * (COUNT + 4));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, come_back);
    ROWS_TEST(&rows, wait_on_the_way);
    ROWS_TEST(&rows, name_sums);
    return rows_run("packing", &rows);
}
