/*
 * test_frames_sender.c: the documented behaviour of qres_uplink.h.
 *
 * Tests: module protocol/frames. The host's decoder checks every data frame.
 */
#define QRES_UPLINK_SPLIT 0 /* tests/reference covers the splitting sender */
#include "qres_uplink.h"

#include <stdlib.h>
#include <string.h>

#include "radio_uplink_private.h"
#include "rows.h"

#define PLAIN  "60s a b"
#define PARITY "60s+2 a b"

enum { ROOM = QRES_UPLINK_ROOM, LONG_WAIT = 60000 };

static qres_uplink sender;
static struct uplink_schema schema;
static struct uplink_rows rows;
static uint8_t frame[ROOM];

static void start(const char *text, uint16_t wait) {
    struct fault fault = {0};

    assert_int_equal(uplink_schema_parse(text, &schema, &fault), QRES_OK);
    qres_uplink_init(&sender, text, wait);
}

static void add(int32_t a, int32_t b) {
    qres_uplink_add(&sender, (const int32_t[]){a, b});
}

/* Adds the rows (first, -first) to (end - 1, 1 - end). */
static void add_range(int32_t first, int32_t end) {
    for (int32_t i = first; i < end; i++) {
        add(i, -i);
    }
}

/* The buffer has the documented size, so that a sanitizer sees an overrun. */
static size_t poll_with(uint16_t room) {
    size_t capacity = room < ROOM ? room : ROOM;
    uint8_t *packet = capacity != 0 ? malloc(capacity) : NULL;
    size_t size = qres_uplink_poll(&sender, packet, room);

    assert_true(size <= capacity);
    if (packet != NULL) {
        memcpy(frame, packet, size);
    }
    free(packet);
    return size;
}

static bool is_schema_frame(size_t size) {
    uint32_t hash;

    return uplink_is_schema_frame((struct qres_cell){frame, size}, &hash) &&
           hash == schema.hash;
}

static void expect_data(uint16_t room) {
    struct qres_cell bytes = {frame, poll_with(room)};

    if (is_schema_frame(bytes.size)) {
        bytes.size = poll_with(room);
    }
    assert_int_equal(uplink_decode(&schema, bytes, &rows), QRES_OK);
}

/* Expects a frame of add_range()'s rows from `first`, and returns its end. */
static int32_t expect_range(uint16_t room, int32_t first) {
    expect_data(room);
    assert_int_equal(rows.number & 255, first & 255);
    for (size_t i = 0; i < rows.count; i++, first++) {
        assert_int_equal(rows.values[2 * i], first);
        assert_int_equal(rows.values[2 * i + 1], -first);
    }
    return first;
}

static void expect_all(uint16_t room, int32_t first, int32_t end) {
    qres_uplink_hurry(&sender);
    while (first < end) {
        first = expect_range(room, first);
        assert_int_equal(rows.age, end - first);
    }
    assert_int_equal(poll_with(room), 0);
}

/* ---- when rows are sent ------------------------------------------------- */

static void nothing_is_sent_before_the_first_row(void **state) {
    (void)state;
    start(PARITY, 0);
    qres_uplink_hurry(&sender);
    assert_int_equal(poll_with(ROOM), 0);
}

static void a_row_waits_for_the_given_periods(void **state) {
    (void)state;
    start(PLAIN, 3);
    for (int32_t i = 0; i < 3; i++) {
        add(i, -i);
        assert_int_equal(poll_with(ROOM), 0);
    }
    add(3, -3);
    assert_int_equal(expect_range(ROOM, 0), 4);
}

static void a_full_packet_does_not_wait(void **state) {
    int32_t count = 0;

    (void)state;
    start(PLAIN, LONG_WAIT);
    for (; poll_with(20) == 0; count++) {
        assert_true(count < 100);
        add(count, -count);
    }
    expect_all(ROOM, count - 1, count);
}

static void a_busy_radio_loses_nothing(void **state) {
    (void)state;
    start(PLAIN, 0);
    add_range(0, 100);
    qres_uplink_hurry(&sender);
    for (uint16_t room = 0; room < 5; room++) {
        assert_int_equal(poll_with(room), 0);
    }
    expect_all(ROOM, 0, 100);
    assert_int_equal(qres_uplink_dropped(&sender), 0);
}

static void hurry_survives_a_busy_radio_and_then_ends(void **state) {
    (void)state;
    start(PLAIN, LONG_WAIT);
    add(0, 0);
    qres_uplink_hurry(&sender);
    assert_int_equal(poll_with(0), 0);
    assert_int_equal(expect_range(ROOM, 0), 1);
    add(1, -1);
    assert_int_equal(poll_with(ROOM), 0);
}

static void each_packet_fits_the_room_of_its_poll(void **state) {
    static const uint16_t rooms[] = {11, 51, 20, 256, 12, 65535};
    int32_t next = 0;

    (void)state;
    start(PLAIN, 0);
    for (int32_t i = 0; i < 6; i++) {
        add_range(40 * i, 40 * i + 40);
        next = expect_range(rooms[i], next);
    }
    expect_all(ROOM, next, 240);
}

static void parity_follows_its_group(void **state) {
    (void)state;
    start(PARITY, 0);
    for (int32_t i = 0; i < 400; i++) {
        add(i, -i);
        expect_range(ROOM, i);
        if (i % 2 == 1) {
            struct qres_cell bytes = {frame, poll_with(ROOM)};

            assert_true(bytes.size != 0 && uplink_is_parity(&schema, bytes));
            assert_int_equal(frame[1], (i / 2 * 3 + 2) % 240);
        }
        assert_int_equal(poll_with(ROOM), 0);
    }
}

static void parity_that_does_not_fit_keeps_its_number(void **state) {
    (void)state;
    start("60s+1 a b", 0);
    add_range(0, 20);
    assert_int_equal(expect_range(ROOM, 0), 20);
    add(20, -20);
    expect_range(11, 20);
    assert_int_equal(frame[1], 2);
}

/* The first four data frames and every 64th have a mark or a schema frame. */
static void every_payload_size_shows_the_schema(void **state) {
    (void)state;
    for (uint16_t room = 5; room <= ROOM; room++) {
        start("60s a=0,0,0 b=0,0,0", 0);
        for (unsigned i = 0; i < 200; i++) {
            size_t size;
            bool is_announced;

            add(0, 0);
            size = poll_with(room);
            is_announced = is_schema_frame(size);
            size = is_announced ? poll_with(room) : size;
            assert_int_equal(
                uplink_decode(&schema, (struct qres_cell){frame, size}, &rows),
                QRES_OK);
            assert_int_equal(is_announced + (rows.number_bits == 32),
                             i < 4 || i % 64 == 3);
            assert_int_equal(poll_with(room), 0);
        }
    }
}

/* ---- dropped rows ------------------------------------------------------- */

static void a_full_ring_drops_the_oldest_rows(void **state) {
    int32_t dropped;

    (void)state;
    start(PLAIN, 0);
    add_range(0, 1000);
    dropped = qres_uplink_dropped(&sender);
    /* Two bytes per row; the last row began with room for five per value. */
    assert_int_equal(1000 - dropped, (QRES_UPLINK_RING - 10) / 2 + 1);
    expect_all(ROOM, dropped, 1000);
}

static void a_ring_that_is_nearly_full_is_sent(void **state) {
    (void)state;
    start("60s a=0,0,0 b=0,0,0", LONG_WAIT);
    for (int i = 0; i < 2000; i++) {
        add(0, 0);
        poll_with(ROOM);
    }
    assert_int_equal(qres_uplink_dropped(&sender), 0);
}

static void a_row_that_does_not_fit_blocks_no_other(void **state) {
    (void)state;
    start(PLAIN, 0);
    add(INT32_MAX, -INT32_MAX);
    add(1, -1);
    assert_int_equal(expect_range(11, 1), 2);
    assert_int_equal(qres_uplink_dropped(&sender), 1);
}

static void a_row_outlasts_a_small_room_until_it_is_due(void **state) {
    (void)state;
    start(PLAIN, 1);
    add_range(0, 2);
    expect_range(ROOM, 0);
    add(INT32_MAX, -INT32_MAX);
    assert_int_equal(poll_with(11), 0);
    assert_int_equal(qres_uplink_dropped(&sender), 0);
    add(3, -3);
    assert_int_equal(poll_with(11), 0);
    assert_int_equal(qres_uplink_dropped(&sender), 1);
    expect_all(11, 3, 4);
}

static void the_dropped_count_saturates(void **state) {
    (void)state;
    start(PLAIN, 0);
    for (int i = 0; i < 66000; i++) {
        add(i % 2 != 0 ? INT32_MAX : 0, 0);
    }
    assert_int_equal(qres_uplink_dropped(&sender), 65535);
}

static const struct unusable {
    const char *name;
    const char *schema;
} UNUSABLE[] = {{"too_many_columns", "60s+1 a b c d e f g h i"},
                {"no_columns", "60s+1"},
                {"empty_schema", ""}};

static void drops_every_row(void **state) {
    qres_uplink_init(&sender, ((const struct unusable *)*state)->schema, 0);
    for (int32_t i = 1; i <= 3; i++) {
        add(i, i);
        if (i == 1) { /* the report of the schema */
            qres_uplink_hurry(&sender);
            assert_int_equal(poll_with(ROOM), 5);
        }
        assert_int_equal(poll_with(ROOM), 0);
        assert_int_equal(qres_uplink_dropped(&sender), i);
    }
}

/* ---- values and state --------------------------------------------------- */

static void extreme_and_missing_values_are_exact(void **state) {
    static const int32_t values[] = {QRES_MISSING, INT32_MAX, -INT32_MAX,
                                     QRES_MISSING, 0,         QRES_MISSING};

    (void)state;
    start(PLAIN, 0);
    for (size_t i = 0; i < 6; i += 2) {
        qres_uplink_add(&sender, &values[i]);
    }
    expect_data(ROOM);
    assert_int_equal(rows.count, 3);
    assert_memory_equal(rows.values, values, sizeof values);
}

static void the_row_number_wraps(void **state) {
    (void)state;
    start(PLAIN, 0);
    sender.number = UINT32_MAX - 1; /* as after so many rows */
    add_range(-2, 1);
    expect_all(ROOM, -2, 1);
    assert_int_equal(rows.number, UINT32_MAX - 1);
    add(1, -1);
    expect_range(ROOM, 1);
    assert_int_equal(rows.number, 1);
    assert_int_equal(rows.number_bits, 32);
}

/* Both senders get the same rows. If it sleeps, `other` moves for each row. */
static void expect_same_frames(qres_uplink *other, bool sleeps) {
    uint8_t packet[ROOM];
    size_t size, total = 0;

    for (int32_t i = 0; i < 200; i++) {
        qres_uplink retained = *other;
        qres_uplink *awake = sleeps ? &retained : other;

        if (sleeps) {
            memset(other, 0xa5, sizeof *other);
        }
        add(i * i, -i);
        qres_uplink_add(awake, (const int32_t[]){i * i, -i});
        do {
            total += size = poll_with(ROOM);
            assert_int_equal(qres_uplink_poll(awake, packet, ROOM), size);
            assert_memory_equal(packet, frame, size);
        } while (size != 0);
        memmove(other, awake, sizeof *other);
    }
    assert_true(total > 200);
}

static void the_macro_equals_the_function(void **state) {
    qres_uplink other = QRES_UPLINK(PARITY, 5);

    (void)state;
    memset(&sender, 0xa5, sizeof sender);
    start(PARITY, 5);
    expect_same_frames(&other, false);
}

static void a_copy_continues_as_after_deep_sleep(void **state) {
    qres_uplink other;

    (void)state;
    start(PARITY, 5);
    other = sender;
    expect_same_frames(&other, true);
}

/* ---- bounds ------------------------------------------------------------- */

static const struct bound_case {
    const char *name;
    int32_t sent;
    int32_t next;
    uint32_t bound;
    bool is_beyond;
} BOUND_CASES[] = {
    {"up to the bound", -2, 3, 5, false},
    {"above the bound", -2, 4, 5, true},
    {"down to the bound", 2, -3, 5, false},
    {"below the bound", 2, -4, 5, true},
    {"no change with a bound of 0", 0, 0, 0, false},
    {"a distance does not wrap", INT32_MAX, -INT32_MAX, UINT32_MAX - 2, true},
    {"the largest distance", -INT32_MAX, INT32_MAX, UINT32_MAX - 1, false},
    {"a value goes missing", -INT32_MAX, QRES_MISSING, 5, true},
    {"a value returns", QRES_MISSING, 0, UINT32_MAX - 1, true},
    {"a value stays missing", QRES_MISSING, QRES_MISSING, 0, false},
    {"an exempt column", 7, QRES_MISSING, QRES_UNBOUNDED, false}};

static size_t poll_beyond(uint32_t bound, uint16_t room) {
    const uint32_t bounds[QRES_UPLINK_COLUMNS] = {QRES_UNBOUNDED, bound};

    assert_ptr_equal(qres_uplink_hurry_beyond(&sender, bounds), &sender);
    return poll_with(room);
}

/* The first four rows of a boot do not wait. */
static void start_with_bounds(int32_t value) {
    start(PLAIN, LONG_WAIT);
    assert_int_equal(poll_beyond(0, ROOM), 0);
    for (int32_t i = 0; i < 4; i++) {
        add(i, value);
        assert_int_not_equal(poll_beyond(QRES_UNBOUNDED, ROOM), 0);
        assert_int_equal(poll_beyond(QRES_UNBOUNDED, ROOM), 0);
    }
}

static void sends_beyond_the_bound(void **state) {
    const struct bound_case *test = *state;

    start_with_bounds(test->sent);
    add(1000, test->next);
    assert_int_equal(poll_beyond(test->bound, ROOM) != 0, test->is_beyond);
}

static void a_spike_is_sent_once_the_radio_is_free(void **state) {
    (void)state;
    start_with_bounds(0);
    add(0, 6);
    assert_int_equal(poll_beyond(5, 0), 0);
    add(0, 0);
    assert_int_not_equal(poll_beyond(5, ROOM), 0);
}

static void a_row_left_over_is_compared_with_the_full_packet(void **state) {
    int32_t value = 5;

    (void)state;
    start_with_bounds(0);
    do {
        add(0, value = -value);
    } while (poll_beyond(5, ROOM) == 0);
    assert_int_not_equal(poll_beyond(5, ROOM), 0);
}

int main(void) {
    static struct rows cases;

    ROWS_TEST(&cases, nothing_is_sent_before_the_first_row);
    ROWS_TEST(&cases, a_row_waits_for_the_given_periods);
    ROWS_TEST(&cases, a_full_packet_does_not_wait);
    ROWS_TEST(&cases, a_busy_radio_loses_nothing);
    ROWS_TEST(&cases, hurry_survives_a_busy_radio_and_then_ends);
    ROWS_TEST(&cases, each_packet_fits_the_room_of_its_poll);
    ROWS_TEST(&cases, parity_follows_its_group);
    ROWS_TEST(&cases, parity_that_does_not_fit_keeps_its_number);
    ROWS_TEST(&cases, every_payload_size_shows_the_schema);
    ROWS_TEST(&cases, a_full_ring_drops_the_oldest_rows);
    ROWS_TEST(&cases, a_ring_that_is_nearly_full_is_sent);
    ROWS_TEST(&cases, a_row_that_does_not_fit_blocks_no_other);
    ROWS_TEST(&cases, a_row_outlasts_a_small_room_until_it_is_due);
    ROWS_TEST(&cases, the_dropped_count_saturates);
    ROWS_TABLE(&cases, drops_every_row, UNUSABLE);
    ROWS_TEST(&cases, extreme_and_missing_values_are_exact);
    ROWS_TEST(&cases, the_row_number_wraps);
    ROWS_TEST(&cases, the_macro_equals_the_function);
    ROWS_TEST(&cases, a_copy_continues_as_after_deep_sleep);
    ROWS_TABLE(&cases, sends_beyond_the_bound, BOUND_CASES);
    ROWS_TEST(&cases, a_spike_is_sent_once_the_radio_is_free);
    ROWS_TEST(&cases, a_row_left_over_is_compared_with_the_full_packet);
    return rows_run("frames_sender", &cases);
}
