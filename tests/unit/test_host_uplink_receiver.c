/*
 * test_host_uplink_receiver.c: schemas, limits and the receiver's hard cases.
 */
#include <stdio.h>
#include <string.h>

#include "qres_uplink.h"
#include "radio_uplink_private.h"
#include "rows.h"

#define MINUTE_NS    (60 * SERIES_SECOND_NS)
#define START_NS     (INT64_C(1790000000) * SERIES_SECOND_NS)
#define FRAME_ROWS   8
#define ROW_CAPACITY 20000
#define PLAIN        "60s v"
#define PARITY       "60s+3 v"

/* ---- schemas ------------------------------------------------------------ */

static const struct bad_schema {
    const char *name; /* the text */
    const char *reason;
} bad_schemas[] = {{"temp hum", "sampling period"},
                   {"60 temp", "sampling period"},
                   {"0s temp", "sampling period"},
                   {"32d temp", "sampling period"},
                   {"99999999999999999999s t", "sampling period"},
                   {"60s", "columns must follow"},
                   {"60s+0 t", "+1 to +8"},
                   {"60s+12 t", "+1 to +8"},
                   {"60s  t", "one space"},
                   {"60s t ", "one space"},
                   {"60s 2t", "begins with a letter"},
                   {"60s a,b", "begins with a letter"},
                   {"60s t t", "must differ"},
                   {"60s device", "must differ"},
                   {"60s time", "column with readings"},
                   {"60s t time/10", "whole seconds"},
                   {"100ms t time", "whole seconds"},
                   {"60s time t time", "must differ"},
                   {"60s t/0", "factor"},
                   {"60s t/0.1", "factor"},
                   {"60s t/10*2", "factor"},
                   {"60s t=", "prior"},
                   {"60s t=1,57", "prior"},
                   {"60s t=-2147483648", "prior"},
                   {"60s t=0,1,1,0,0,0,5", "prior"},
                   {"60s a b=0,1,1,0,0,1,5", "prior"},
                   {"60s a b=0,1,1,0,0,0,5,1", "prior"}};

static void test_bad_schema(void **state) {
    const struct bad_schema *bad = *state;
    struct uplink_schema schema;
    struct fault fault = {0};

    assert_int_equal(uplink_schema_parse(bad->name, &schema, &fault),
                     QRES_E_ARG);
    assert_non_null(strstr(fault.reason, bad->reason));
}

static void test_units(void **state) {
    struct uplink_schema schema;
    struct fault fault = {0};

    (void)state;
    assert_int_equal(
        uplink_schema_parse("15.625ms+2 a/100 b*10 c*3/10", &schema, &fault),
        0);
    assert_int_equal(schema.period_ns, 15625000);
    assert_true(uplink_column_value(&schema.columns[0], -2130).real == -21.3);
    assert_int_equal(uplink_column_value(&schema.columns[1], 7).integer, 70);
    assert_true(uplink_column_value(&schema.columns[2], 1).real == 0.3);
    assert_int_equal(uplink_column_value(&schema.columns[0], QRES_MISSING).type,
                     SERIES_NULL);
}

/* A schema that differs from PLAIN only in the name of its column. */
static const char *colliding_schema(void) {
    static char text[32];
    struct uplink_schema plain;
    struct uplink_schema other = {0};
    struct fault fault = {0};

    assert_int_equal(uplink_schema_parse(PLAIN, &plain, &fault), QRES_OK);
    for (unsigned i = 0; other.check != plain.check; i++) {
        (void)snprintf(text, sizeof text, "60s w%u", i);
        assert_int_equal(uplink_schema_parse(text, &other, &fault), QRES_OK);
    }
    return text;
}

static void test_collision_is_refused(void **state) {
    const char *texts[] = {PLAIN, PLAIN, colliding_schema()};
    struct fault fault = {0};

    (void)state;
    assert_int_equal(uplink_schema_check_all(texts, 2, &fault), QRES_OK);
    assert_int_equal(uplink_schema_check_all(texts, 3, &fault), QRES_E_ARG);
    assert_non_null(strstr(fault.reason, "same check byte"));
}

/* ---- one sensor and its receiver ---------------------------------------- */

static struct {
    struct uplink_receiver *receiver;
    qres_uplink sender;
    const char *device;
    int64_t now_ns;
    int64_t clock_offset_ns;
    int32_t step; /* of the value, per minute */
    bool is_misplaced;
    size_t row_count;
    int64_t times_ns[ROW_CAPACITY];
    size_t discard_count;
    uint8_t packet[QRES_UPLINK_ROOM];
    struct uplink_frame last; /* data frame */
} rig;

/* The value tells when a row was sampled. */
static int32_t value_at(int64_t time_ns) {
    int64_t minutes = (time_ns - START_NS) / MINUTE_NS;

    return (int32_t)(minutes * minutes % 1009) * rig.step;
}

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    (void)context;
    (void)fault;
    assert_true(rig.row_count < ROW_CAPACITY);
    for (size_t i = 0; i < rig.row_count && i < 500; i++) {
        assert_true(rig.times_ns[i] != row->time_ns || row->key.size != 8);
    }
    rig.times_ns[rig.row_count++] = row->time_ns;
    rig.is_misplaced |= row->fields[0].value.integer !=
                        value_at(row->time_ns - rig.clock_offset_ns);
    return QRES_OK;
}

static void on_discard(void *context, const struct uplink_frame *frame,
                       const char *reason) {
    (void)context;
    (void)frame;
    (void)reason;
    rig.discard_count++;
}

static void configure(const char *first, const char *second,
                      size_t device_max) {
    const char *schemas[] = {first, second};
    struct fault fault = {0};

    assert_int_equal(uplink_receiver_configure(rig.receiver, schemas,
                                               second != NULL ? 2 : 1,
                                               device_max, &fault),
                     QRES_OK);
    assert_int_equal(uplink_receiver_flush(rig.receiver, &fault), QRES_OK);
}

static void boot(const char *schema) {
    qres_uplink_init(&rig.sender, schema, FRAME_ROWS - 1);
}

static void start(const char *schema) {
    static const struct uplink_receiver_config config = {.put_row = on_row,
                                                         .discard = on_discard};

    uplink_receiver_destroy(rig.receiver);
    memset(&rig, 0, sizeof rig);
    rig.receiver = uplink_receiver_create(&config);
    rig.device = "a";
    rig.now_ns = START_NS;
    rig.step = 1;
    configure(schema, NULL, 0);
    boot(schema);
}

static void put(const struct uplink_frame *frame) {
    struct fault fault = {0};

    assert_int_equal(uplink_receiver_put(rig.receiver, frame), QRES_OK);
    assert_int_equal(uplink_receiver_flush(rig.receiver, &fault), QRES_OK);
}

/* Sends data frames and the parity after them; the link may lose either. */
static void send(unsigned count, bool has_data, bool has_parity) {
    for (unsigned i = 0; i < count * FRAME_ROWS; i++) {
        int32_t value = value_at(rig.now_ns += MINUTE_NS);
        uint8_t packet[QRES_UPLINK_ROOM];
        struct uplink_frame frame = {
            .device = {(const uint8_t *)rig.device, strlen(rig.device)},
            .bytes = {rig.packet, 0},
            .time_ns = rig.now_ns + rig.clock_offset_ns};

        qres_uplink_add(&rig.sender, &value);
        frame.bytes.size = qres_uplink_poll(&rig.sender, rig.packet, 51);
        rig.last = frame;
        if (frame.bytes.size != 0 && has_data) {
            put(&frame);
        }
        frame.bytes = (struct qres_cell){
            packet, qres_uplink_poll(&rig.sender, packet, 51)};
        if (frame.bytes.size != 0 && has_parity) {
            put(&frame);
        }
    }
}

static struct uplink_device_stats stats(void) {
    return uplink_receiver_stats(rig.receiver, 0);
}

/* As after a long silence. */
static void settle(void) {
    assert_int_equal(
        uplink_receiver_settle(rig.receiver, (struct qres_cell){0}), QRES_OK);
}

static void expect_frames(size_t count) {
    assert_false(rig.is_misplaced);
    assert_int_equal(rig.row_count, count * FRAME_ROWS);
}

/* ---- hard cases --------------------------------------------------------- */

/* The second boot's parity would complete the first boot's frames. */
static void test_parity_of_two_boots(void **state) {
    (void)state;
    for (unsigned pattern = 0; pattern < 9 * 12 * 2 * 2; pattern++) {
        unsigned before = 1 + pattern % 9;
        unsigned lost = 1 + pattern / 9 % 12;
        unsigned tail_lost = pattern / 108 % 2;

        start(PARITY);
        rig.step = pattern < 216 ? 1 : 0;
        send(before, true, true);
        send(tail_lost, false, false);
        boot(PARITY);
        send(lost, false, true);
        send(30, true, true);
        assert_false(rig.is_misplaced);
        assert_int_equal(stats().boots, 2);
        /* A lone frame that repeats one of the first boot is a duplicate. */
        assert_in_range(stats().received_rows / FRAME_ROWS,
                        before + 30 - (rig.step == 0), before + 30);
        if (rig.step != 0 && lost <= 3) {
            expect_frames(before + lost + 30);
        }
    }
}

static void test_counts(void **state) {
    (void)state;
    start(PARITY);
    send(30, true, true);
    send(1, false, true);
    send(1, true, true);
    assert_int_equal(stats().lost_rows, FRAME_ROWS);
    put(&rig.last);
    send(1, true, true);
    assert_int_equal(stats().lost_rows, 0);
    assert_int_equal(stats().repaired_rows, FRAME_ROWS);
    assert_int_equal(stats().duplicate_frames, 1);
    send(3000, false, false);
    send(100, true, true);
    expect_frames(133);
    assert_int_equal(stats().lost_rows, 3000 * FRAME_ROWS);
    assert_int_equal(stats().boots, 1);
}

static void test_first_contact_needs_two_frames(void **state) {
    (void)state;
    start(PLAIN);
    send(40, false, false);
    send(1, true, true);
    expect_frames(0);
    assert_int_equal(stats().held_frames, 1);
    send(1, true, true);
    expect_frames(2);
    assert_int_equal(stats().lost_rows, 0);
}

static void test_constant_sensor(void **state) {
    (void)state;
    start(PLAIN);
    rig.step = 0;
    send(10, true, true);
    boot(PLAIN);
    send(700, true, true);
    expect_frames(710);
    assert_int_equal(stats().duplicate_frames, 0);
}

static void test_old_frame_again(void **state) {
    uint8_t bytes[QRES_UPLINK_ROOM];
    struct uplink_frame first;

    (void)state;
    start(PLAIN);
    send(1, true, true);
    first = rig.last;
    first.bytes.text = memcpy(bytes, rig.packet, sizeof bytes);
    send(200, true, true);
    put(&first);
    send(100, true, true);
    expect_frames(301);
    assert_int_equal(rig.discard_count, 1);
}

/* It arrives just when the lost first frame of the next boot would have. */
static void test_first_frame_again_after_a_reboot(void **state) {
    uint8_t bytes[QRES_UPLINK_ROOM];
    struct uplink_frame first;

    (void)state;
    start(PLAIN);
    send(1, true, true);
    first = rig.last;
    first.bytes.text = memcpy(bytes, rig.packet, sizeof bytes);
    send(5, true, true);
    boot(PLAIN);
    send(1, false, false);
    first.time_ns = rig.now_ns;
    put(&first);
    send(3, false, false);
    send(10, true, true);
    expect_frames(16);
}

/* The gap could hide a reboot, until parity closes it. */
static void test_long_gap_after_the_first_frame(void **state) {
    (void)state;
    start(PARITY);
    send(1, true, true);
    send(7, false, false);
    send(28, true, true);
    expect_frames(36);
    assert_int_equal(stats().lost_rows, 0);
}

static void test_a_new_schema_ends_the_stricter_rule(void **state) {
    (void)state;
    start(PLAIN);
    send(5, true, true);
    boot(PARITY);
    send(6, true, false);
    send(1, false, false);
    send(1, true, false);
    configure(PLAIN, PARITY, 0);
    expect_frames(12);
}

static void test_frames_wait_for_their_schema(void **state) {
    (void)state;
    start(PLAIN);
    send(5, true, true);
    boot(PARITY);
    send(50, true, true);
    send(1, false, true);
    send(50, true, true);
    boot(PLAIN);
    send(100, true, true);
    expect_frames(105);
    assert_int_equal(stats().waiting_frames, 100 + 33);
    configure(PLAIN, PARITY, 0);
    expect_frames(206);
    assert_int_equal(stats().waiting_frames, 0);
}

static void test_unknown_schema_with_a_known_check(void **state) {
    (void)state;
    start(PLAIN);
    send(5, true, true);
    boot(colliding_schema());
    send(100, true, true);
    expect_frames(5);
    configure(colliding_schema(), NULL, 0);
    expect_frames(105);
}

static void test_waiting_frames_are_bounded(void **state) {
    const uint8_t bytes[] = {1, 1, 2}; /* an unknown check byte */

    (void)state;
    start(PLAIN);
    for (unsigned i = 0; i < 10 * (UPLINK_WAITING_MAX + 1); i++) {
        uint8_t name = (uint8_t)('0' + i / (UPLINK_WAITING_MAX + 1));

        put(&(struct uplink_frame){
            .device = {&name, 1}, .bytes = {bytes, 3}, .time_ns = START_NS});
        assert_true(stats().waiting_frames <= UPLINK_WAITING_MAX);
    }
    assert_int_equal(rig.discard_count,
                     10 * (UPLINK_WAITING_MAX + 1) - UPLINK_WAITING_TOTAL_MAX);
}

static void test_devices_are_bounded(void **state) {
    static const char *const names[] = {"other-1", "other-2", "aa", "bb", "cc"};

    (void)state;
    start(PLAIN);
    configure(PLAIN, NULL, 2);
    for (size_t i = 0; i < 5; i++) {
        rig.device = names[i];
        boot(i < 2 ? PARITY : PLAIN);
        send(1, true, true);
    }
    settle();
    expect_frames(2);
    assert_int_equal(uplink_receiver_device_count(rig.receiver), 2);
    assert_int_equal(rig.discard_count, 3);
}

/* Rows keep distinct timestamps, because equal ones would merge. */
static void test_clock_is_set_back(void **state) {
    (void)state;
    start(PLAIN);
    send(40, true, true);
    rig.clock_offset_ns = -240 * MINUTE_NS;
    send(40, true, true);
    assert_int_equal(rig.row_count, 80 * FRAME_ROWS);
    assert_true(rig.times_ns[rig.row_count - 1] / MINUTE_NS ==
                (rig.now_ns + rig.clock_offset_ns) / MINUTE_NS);
}

/* A frame whose time is too early must not move the rows before it. */
static void test_wrong_time_in_a_batch(void **state) {
    struct fault fault = {0};

    (void)state;
    start(PLAIN);
    for (unsigned i = 0; i < 40; i++) {
        send(1, false, false);
        rig.last.time_ns -= i == 39 ? 7 * MINUTE_NS : 0;
        assert_int_equal(uplink_receiver_put(rig.receiver, &rig.last), QRES_OK);
    }
    settle();
    assert_int_equal(uplink_receiver_flush(rig.receiver, &fault), QRES_OK);
    assert_int_equal(rig.row_count, 40 * FRAME_ROWS);
    for (int64_t i = 0; i < 40 * FRAME_ROWS; i++) {
        assert_int_equal(rig.times_ns[i], START_NS + (i + 1) * MINUTE_NS);
    }
}

static void test_sensor_pauses(void **state) {
    (void)state;
    start(PLAIN);
    send(100, true, true);
    rig.now_ns += 30 * MINUTE_NS;
    send(5, true, true);
    rig.now_ns += 1500 * MINUTE_NS;
    send(5, true, true);
    expect_frames(110);
    assert_int_equal(stats().lost_rows, 0);
}

/* Every frame is the first of a boot, and a constant reading repeats it. */
static void test_sleep_loses_the_sender(void **state) {
    (void)state;
    start(PLAIN);
    rig.step = 0;
    for (unsigned i = 0; i < 100; i++) {
        struct uplink_frame retry;

        boot(PLAIN);
        send(1, true, true);
        retry = rig.last;
        retry.time_ns += 10 * SERIES_SECOND_NS;
        put(&retry);
    }
    expect_frames(100);
    assert_int_equal(stats().boots, 100);
}

/* The rig samples once a minute, whatever the schema says. */
static void test_slow_sensor_reboots(void **state) {
    static const char *const schemas[] = {"46s v", "46s+3 v", "12s v"};

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        start(schemas[i]);
        send(12, true, true);
        for (unsigned boots = 0; boots < 9; boots++) {
            boot(schemas[i]);
            send(1, true, true);
            send(1, false, false);
            send(10, true, true);
        }
        /* Two frames may be discarded before the period is known. */
        assert_in_range(stats().received_rows / FRAME_ROWS, 10 + 9 * 11,
                        12 + 9 * 11);
    }
}

static void test_slow_sensor_loses_its_second_frame(void **state) {
    (void)state;
    start("30s v");
    send(1, true, true);
    send(1, false, false);
    send(10, true, true);
    assert_int_equal(stats().received_rows, 11 * FRAME_ROWS);
}

/* Placed after its neighbours are forgotten, its rows would replace theirs. */
static void test_held_frame_outlasts_its_neighbours(void **state) {
    uint8_t bytes[QRES_UPLINK_ROOM];
    struct uplink_frame stray;

    (void)state;
    start(PLAIN);
    send(4, false, false);
    stray = rig.last;
    stray.bytes.text = memcpy(bytes, rig.packet, sizeof bytes);
    boot(PLAIN);
    send(30, true, true);
    stray.time_ns = rig.now_ns;
    put(&stray);
    send(100, true, true);
    expect_frames(130);
    assert_int_equal(rig.discard_count, 1);
}

int main(void) {
    static struct rows rows;
    int result;

    ROWS_TABLE(&rows, test_bad_schema, bad_schemas);
    ROWS_TEST(&rows, test_units);
    ROWS_TEST(&rows, test_collision_is_refused);
    ROWS_TEST(&rows, test_parity_of_two_boots);
    ROWS_TEST(&rows, test_counts);
    ROWS_TEST(&rows, test_first_contact_needs_two_frames);
    ROWS_TEST(&rows, test_constant_sensor);
    ROWS_TEST(&rows, test_old_frame_again);
    ROWS_TEST(&rows, test_first_frame_again_after_a_reboot);
    ROWS_TEST(&rows, test_long_gap_after_the_first_frame);
    ROWS_TEST(&rows, test_a_new_schema_ends_the_stricter_rule);
    ROWS_TEST(&rows, test_frames_wait_for_their_schema);
    ROWS_TEST(&rows, test_unknown_schema_with_a_known_check);
    ROWS_TEST(&rows, test_waiting_frames_are_bounded);
    ROWS_TEST(&rows, test_devices_are_bounded);
    ROWS_TEST(&rows, test_clock_is_set_back);
    ROWS_TEST(&rows, test_wrong_time_in_a_batch);
    ROWS_TEST(&rows, test_sensor_pauses);
    ROWS_TEST(&rows, test_sleep_loses_the_sender);
    ROWS_TEST(&rows, test_slow_sensor_reboots);
    ROWS_TEST(&rows, test_slow_sensor_loses_its_second_frame);
    ROWS_TEST(&rows, test_held_frame_outlasts_its_neighbours);
    result = rows_run("uplink_receiver", &rows);
    uplink_receiver_destroy(rig.receiver);
    return result;
}
