/*
 * test_threads_ahead.c: a thread that makes things for another.
 *
 * Tests: host room threads. Under the preset tsan, races are failures.
 */
#include "rows.h"
#include "thread_pool.h"

#define SLOTS_MAX 7
#define THINGS    2000

struct shop {
    uint64_t slots[SLOTS_MAX];
    uint64_t made;
};

static bool make_thing(void *context, uint32_t slot) {
    struct shop *shop = context;

    shop->slots[slot] = ++shop->made;
    return shop->made != THINGS;
}

struct slot_row {
    const char *name;
    uint32_t slots;
};

static const struct slot_row slot_rows[] = {
    {"one slot: by turns", 1}, {"two slots", 2}, {"seven slots", SLOTS_MAX}};

static void things_come_in_order(void **state) {
    const struct slot_row *row = *state;
    struct shop shop = {{0}, 0};
    struct qres_ahead *ahead;

    assert_int_equal(qres_ahead_open(&ahead, row->slots, make_thing, &shop),
                     QRES_OK);
    for (uint64_t i = 1; i <= THINGS; i++) {
        uint32_t slot = qres_ahead_take(ahead);

        assert_true(slot < row->slots);
        assert_int_equal(shop.slots[slot], i);
    }
    qres_ahead_close(ahead);
    assert_int_equal(shop.made, THINGS);
}

/* Whoever stops early gets no more than the slots hold. */
static void close_ends_the_thread(void **state) {
    const struct slot_row *row = *state;
    struct shop shop = {{0}, 0};
    struct qres_ahead *ahead;

    assert_int_equal(qres_ahead_open(&ahead, row->slots, make_thing, &shop),
                     QRES_OK);
    for (unsigned i = 0; i < 3; i++) {
        (void)qres_ahead_take(ahead);
    }
    qres_ahead_close(ahead);
    assert_in_range(shop.made, 3, 2 + row->slots);
    qres_ahead_close(NULL);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, things_come_in_order, slot_rows);
    ROWS_TABLE(&rows, close_ends_the_thread, slot_rows);
    return rows_run("threads: ahead", &rows);
}
