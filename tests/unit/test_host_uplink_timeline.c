/*
 * test_host_uplink_timeline.c: timestamps behind links that delay or misdate.
 *
 * The first column numbers the rows across all boots, so each row that comes
 * out is compared with the one that was sampled, and with its true time. Frames
 * are flushed one at a time, and again in one batch and with restarts.
 * UPLINK_SEEDS sets the number of random histories, and UPLINK_SEED the first.
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres_uplink.h"
#include "radio_uplink_private.h"
#include "rows.h"

#define ROW_MAX   12000
#define FRAME_MAX (3 * ROW_MAX)
#define SECOND    SERIES_SECOND_NS
#define MINUTE    (60 * SECOND)
#define HOUR      (60 * MINUTE)
#define START     (INT64_C(1790000000) * SECOND)
#define TO_1980   (INT64_C(320000000) * SECOND - START)
#define COLUMNS   " i=0,34,2,1024 v=0,30,12"
#define PLAIN     "60s" COLUMNS
#define PARITY    "60s+3" COLUMNS
#define CLOCKED   "60s" COLUMNS " time=1790000000,40,20,1024"

struct sent_frame {
    int64_t delivery_ns; /* decides the order */
    int64_t arrival_ns;  /* as the link reports it */
    size_t index;
    int32_t first; /* row */
    size_t count;  /* 0 unless it is a data frame */
    uint8_t size;
    uint8_t bytes[QRES_UPLINK_ROOM];
};

/* A sensor and its link. Tests change the members up to `is_down` at will. */
static struct {
    int64_t period_ns;
    double wander;          /* amplitude of the period over a day */
    int64_t clock_error_ns; /* of the sensor's clock column */
    int64_t delay_ns;       /* of each frame */
    int64_t jitter_ns;      /* the most that is added to that */
    int64_t misdating_ns;   /* the error of the gateway's clock */
    int64_t backlog_end_ns; /* until which the gateway keeps the frames */
    unsigned loss;          /* percent */
    bool is_down;           /* all frames are lost */

    struct uplink_schema schema;
    qres_uplink sender;
    uint64_t random;
    int64_t now_ns;
    size_t data_count; /* of frames, with the lost ones */
    size_t frame_count;
    struct sent_frame frames[FRAME_MAX];
    int32_t row_count;
    int32_t values[ROW_MAX];
    int64_t true_ns[ROW_MAX];
    int64_t periods_ns[ROW_MAX];
} world;

/* What a receiver made of the frames. */
static struct outcome {
    int64_t times_ns[ROW_MAX];       /* 0: not stored */
    int64_t uncertainty_ns[ROW_MAX]; /* 0: not reported as doubtful */
    size_t wrong_count;
    size_t stored_count;
    size_t discard_count;
    struct uplink_device_stats stats;
} got;

static int64_t below(int64_t limit) {
    return (int64_t)((random_u64(&world.random) >> 1) % (uint64_t)limit);
}

/* ---- sensor and link ---------------------------------------------------- */

static void reboot(uint16_t wait) {
    qres_uplink_init(&world.sender, world.schema.text, wait);
}

static void start(const char *schema, uint16_t wait) {
    struct fault fault = {0};

    memset(&world, 0, sizeof world);
    assert_int_equal(uplink_schema_parse(schema, &world.schema, &fault), 0);
    world.period_ns = world.schema.period_ns;
    world.now_ns = START;
    world.random = 1;
    reboot(wait);
}

static void poll_at(int64_t time_ns) {
    static struct uplink_rows rows;
    struct sent_frame frame = {0};

    while ((frame.size = (uint8_t)qres_uplink_poll(&world.sender, frame.bytes,
                                                   QRES_UPLINK_ROOM)) != 0) {
        struct qres_cell bytes = {frame.bytes, frame.size};
        bool is_data = uplink_decode(&world.schema, bytes, &rows) == QRES_OK;

        frame.first = rows.values[0];
        frame.count = is_data ? rows.count : 0;
        frame.index = world.frame_count;
        world.data_count += is_data;
        frame.delivery_ns =
            time_ns + world.delay_ns + below(world.jitter_ns + 1);
        if (frame.delivery_ns < world.backlog_end_ns) {
            frame.delivery_ns = world.backlog_end_ns += SECOND / 2;
        }
        frame.arrival_ns = frame.delivery_ns + world.misdating_ns;
        if (!world.is_down && below(100) >= world.loss) {
            assert_true(world.frame_count < FRAME_MAX);
            world.frames[world.frame_count++] = frame;
        }
    }
}

static void sample_row(void) {
    double day = (double)(world.now_ns - START) / (double)(24 * HOUR);
    int32_t i = world.row_count++;
    int32_t row[3] = {i, (i != 0 ? world.values[i - 1] : 0) +
                             (int32_t)below(5) - 2};

    assert_true(i < ROW_MAX);
    world.periods_ns[i] = llround((double)world.period_ns *
                                  (1 + world.wander * sin(6.2832 * day)));
    world.true_ns[i] = world.now_ns += world.periods_ns[i];
    world.values[i] = row[1];
    row[2] = (int32_t)((world.now_ns + world.clock_error_ns) / SECOND);
    qres_uplink_add(&world.sender, row);
}

static void send_rows(int64_t count) {
    while (count-- != 0) {
        sample_row();
        poll_at(world.now_ns);
    }
}

static void send_frames(size_t count) {
    for (count += world.data_count; world.data_count < count;) {
        send_rows(1);
    }
}

/* Sets a member of the world for some frames. */
static void disturb(int64_t *member, int64_t value, size_t frame_count) {
    *member = value;
    send_frames(frame_count);
    *member = 0;
}

static void raise_alarm(int64_t after_ns) {
    sample_row();
    qres_uplink_hurry(&world.sender);
    poll_at(world.now_ns + after_ns);
}

/* The radio is busy, and becomes free between two samples. */
static void pause_radio(int64_t row_count, int64_t after_ns) {
    while (row_count-- != 0) {
        sample_row();
    }
    poll_at(world.now_ns + after_ns);
}

static void keep_frames(int64_t frame_count) {
    int64_t rows = frame_count * (world.sender.wait + 1);

    world.backlog_end_ns =
        world.now_ns + rows * world.period_ns + below(5 * world.period_ns);
    send_rows(rows);
}

/* ---- receiver ----------------------------------------------------------- */

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    int64_t index = row->fields[0].value.integer;

    (void)context;
    (void)fault;
    if (row->field_count != 2 || index < 0 || index >= world.row_count ||
        got.times_ns[index] != 0 ||
        world.values[index] != row->fields[1].value.integer) {
        got.wrong_count++;
    } else {
        got.times_ns[index] = row->time_ns;
        got.stored_count++;
    }
    return QRES_OK;
}

static void on_discard(void *context, const struct uplink_frame *frame,
                       const char *reason) {
    (void)context;
    (void)frame;
    (void)reason;
    got.discard_count++;
}

static void on_notice(void *context, const char *text,
                      const struct uplink_doubt *doubt) {
    (void)context;
    assert_non_null(strstr(text, "device a "));
    for (int32_t i = 0; doubt != NULL && i < world.row_count; i++) {
        if (got.times_ns[i] >= doubt->first_ns &&
            got.times_ns[i] <= doubt->last_ns &&
            doubt->uncertainty_ns > got.uncertainty_ns[i]) {
            got.uncertainty_ns[i] = doubt->uncertainty_ns;
        }
    }
}

static struct uplink_receiver *restart(struct uplink_receiver *old) {
    static const struct uplink_receiver_config config = {on_row, on_discard,
                                                         NULL, on_notice};
    struct uplink_receiver *receiver = uplink_receiver_create(&config);
    const char *schema = world.schema.text;
    struct qres_buffer state = {0};
    struct fault fault = {0};

    if (old != NULL) {
        assert_int_equal(uplink_receiver_save(old, &state), QRES_OK);
        assert_int_equal(
            uplink_receiver_load(receiver, qres_buffer_view(&state), &fault),
            0);
    }
    assert_int_equal(uplink_receiver_configure(receiver, &schema, 1, 0, &fault),
                     QRES_OK);
    uplink_receiver_destroy(old);
    qres_buffer_free(&state);
    return receiver;
}

static int compare_delivery(const void *a, const void *b) {
    const struct sent_frame *x = a;
    const struct sent_frame *y = b;

    if (x->delivery_ns != y->delivery_ns) {
        return x->delivery_ns < y->delivery_ns ? -1 : 1;
    }
    return x->index < y->index ? -1 : 1;
}

/* A flush and a restart follow so many frames; 0: never. */
static struct uplink_receiver *receive(size_t flush_count,
                                       size_t restart_count) {
    struct uplink_receiver *receiver = restart(NULL);
    struct fault fault = {0};

    memset(&got, 0, sizeof got);
    qsort(world.frames, world.frame_count, sizeof *world.frames,
          compare_delivery);
    for (size_t i = 1; i <= world.frame_count; i++) {
        const struct sent_frame *sent = &world.frames[i - 1];
        const struct uplink_frame frame = {.device = qres_cell_of("a"),
                                           .bytes = {sent->bytes, sent->size},
                                           .time_ns = sent->arrival_ns};

        assert_int_equal(uplink_receiver_put(receiver, &frame), QRES_OK);
        if (i == world.frame_count ||
            (flush_count != 0 && i % flush_count == 0)) {
            assert_int_equal(uplink_receiver_flush(receiver, &fault), QRES_OK);
        }
        if (restart_count != 0 && i % restart_count == 0) {
            receiver = restart(receiver);
        }
    }
    got.stats = uplink_receiver_stats(receiver, 0);
    return receiver;
}

/* Plays the frames one at a time, and compares that with the other ways. */
static bool play(void) {
    static struct outcome other;
    bool is_same = true;

    for (size_t way = 0; way < 3; way++) {
        uplink_receiver_destroy(receive(way != 0, way == 1 ? 3 : 0));
        got.stats.device = (struct qres_cell){0};
        is_same &=
            way == 0 ||
            (memcmp(other.times_ns, got.times_ns, sizeof got.times_ns) == 0 &&
             other.stats.doubtful_rows == got.stats.doubtful_rows);
        other = got;
    }
    return is_same;
}

static int64_t error_ns(int32_t row) {
    return got.times_ns[row] != 0
               ? llabs(got.times_ns[row] - world.true_ns[row])
               : 0;
}

/* The first row whose time is outside its stated uncertainty, or -1. */
static int32_t find_misplaced(void) {
    for (int32_t i = 0; i < world.row_count; i++) {
        int64_t period_ns = world.periods_ns[i];

        /* Next to a change, the longer period counts. */
        for (int32_t k = i > 20 ? i - 20 : 0; k < i + 20 && k < world.row_count;
             k++) {
            period_ns = world.periods_ns[k] > period_ns ? world.periods_ns[k]
                                                        : period_ns;
        }
        if (error_ns(i) > got.uncertainty_ns[i] &&
            error_ns(i) > period_ns + 5 * SECOND) {
            return i;
        }
    }
    return -1;
}

/* All rows that were sent are stored, and none is further off than this. */
static void expect_rows(int64_t error_max_ns) {
    assert_true(play());
    assert_int_equal(got.wrong_count, 0);
    assert_int_equal(got.stored_count,
                     world.row_count - world.sender.row_count);
    assert_int_equal(find_misplaced(), -1);
    for (int32_t i = 0; i < world.row_count; i++) {
        if (error_ns(i) > error_max_ns) {
            fail_msg("row %d is %.1f s off", i, (double)error_ns(i) / 1e9);
        }
    }
}

static void expect_exact_rows(void) {
    expect_rows(0);
    assert_int_equal(got.stats.doubtful_rows, 0);
    assert_int_equal(got.stats.held_frames, 0);
}

/* ---- the link ----------------------------------------------------------- */

/* Before the disturbance: none, a young boot, and more than are remembered. */
static const size_t lead_counts[] = {0, 1, 2, 4, 12, 80};

enum { LEAD_COUNT = sizeof lead_counts / sizeof *lead_counts };

static void test_late_frame(void **state) {
    static const int64_t delays_ns[] = {20 * SECOND, 9 * MINUTE, 35 * MINUTE,
                                        2 * HOUR};

    (void)state;
    for (size_t i = 0; i < 4 * LEAD_COUNT; i++) {
        start(PLAIN, 9);
        send_frames(lead_counts[i / 4]);
        disturb(&world.delay_ns, delays_ns[i % 4], 1);
        send_frames(20);
        expect_exact_rows();
        assert_int_equal(got.stats.boots, 1);
    }
}

/* Nothing shows how the clock drifted before the first prompt frame. */
static void expect_backlog(bool is_long_and_first) {
    if (is_long_and_first) {
        expect_rows(0);
        assert_true(got.stats.doubtful_rows != 0);
    } else {
        expect_exact_rows();
    }
}

static void test_backlog(void **state) {
    static const int64_t frame_counts[] = {2, 6, 30, 300};

    (void)state;
    for (size_t i = 0; i < 8 * LEAD_COUNT; i++) {
        start(i % 2 != 0 ? PARITY : PLAIN, 9);
        send_frames(lead_counts[i / 8]);
        keep_frames(frame_counts[i / 2 % 4]);
        send_frames(3);
        expect_backlog(i / 8 == 0 && frame_counts[i / 2 % 4] > 6);
        assert_int_equal(got.stats.boots, 1);
    }
}

/* Between two such frames, a backlog gains less than a poll may be late. */
static void test_backlog_of_single_rows(void **state) {
    (void)state;
    for (size_t i = 0; i < LEAD_COUNT; i++) {
        start(PLAIN, 0);
        send_frames(lead_counts[i]);
        keep_frames(100);
        send_frames(10);
        expect_backlog(i == 0);
    }
}

static void test_backlog_after_new_frames(void **state) {
    (void)state;
    start(PLAIN, 9);
    send_frames(10);
    world.backlog_end_ns = world.now_ns + 435 * MINUTE;
    send_frames(40);
    world.backlog_end_ns = 0;
    send_frames(6);
    expect_exact_rows();
}

static void test_wrong_gateway_clock(void **state) {
    static const int64_t errors_ns[] = {
        TO_1980,      30 * MINUTE, -30 * MINUTE, 20 * SECOND,
        -20 * SECOND, 3 * MINUTE,  -3 * HOUR,    400 * 24 * HOUR};

    (void)state;
    for (size_t i = 2 * 16; i < 16 * LEAD_COUNT; i++) {
        start(PLAIN, 9);
        send_frames(lead_counts[i / 16]);
        disturb(&world.misdating_ns, errors_ns[i / 2 % 8], i % 2 != 0 ? 4 : 1);
        send_frames(3);
        expect_exact_rows();
        assert_int_equal(got.stats.boots, 1);
    }
}

/* It is followed like a pause, and reported when the arrivals return. */
static void test_wrong_clock_lasts(void **state) {
    static const int64_t errors_ns[] = {3 * MINUTE,  30 * MINUTE,  24 * HOUR,
                                        -3 * MINUTE, -30 * MINUTE, -9 * HOUR};
    static const size_t frame_counts[] = {5, 6, 8, 12, 20, 150};

    (void)state;
    for (size_t i = 0; i < 72; i++) {
        start(PLAIN, 9);
        send_frames(i < 36 ? 12 : 80);
        disturb(&world.misdating_ns, errors_ns[i % 6], frame_counts[i / 6 % 6]);
        send_frames(80);
        assert_true(play());
        assert_int_equal(got.wrong_count, 0);
        assert_int_equal(find_misplaced(), -1);
        assert_true(got.stats.doubtful_rows <=
                    10 * (frame_counts[i / 6 % 6] + 20));
        /* Only so many frames older than all remembered ones are held. */
        assert_true(
            got.stored_count == (size_t)world.row_count ||
            (errors_ns[i % 6] == -9 * HOUR && frame_counts[i / 6 % 6] > 16));
    }
}

static void test_wrong_date_lasts(void **state) {
    (void)state;
    start(PLAIN, 9);
    send_frames(4);
    disturb(&world.misdating_ns, TO_1980, 100);
    send_frames(1);
    expect_rows(0);
    assert_true(got.stats.doubtful_rows != 0);
}

/* ---- the sensor --------------------------------------------------------- */

/* An alarm is stored at once, because its rows keep their times. */
static void test_poll_between_samples(void **state) {
    (void)state;
    for (int64_t minutes = 1; minutes < 60; minutes += 6) {
        start("1h" COLUMNS, 2);
        send_frames(3);
        raise_alarm(minutes * MINUTE);
        expect_exact_rows();
        send_frames(2);
        pause_radio(40, minutes * MINUTE);
        send_frames(1);
        for (unsigned i = 0; i < 30; i++) {
            pause_radio(3, 10 * MINUTE + below(50 * MINUTE));
        }
        expect_exact_rows();
    }
}

static void test_new_period(void **state) {
    static const int64_t periods_ns[] = {5 * MINUTE, 90 * SECOND, 30 * SECOND,
                                         2 * SECOND, HOUR};

    (void)state;
    for (size_t i = 2 * 10; i < 10 * LEAD_COUNT; i++) {
        start(PLAIN, 9);
        send_frames(lead_counts[i / 10]);
        send_rows(i % 2 != 0 ? 4 : 0);
        world.period_ns = periods_ns[i / 2 % 5];
        send_frames(6);
        reboot(9);
        send_frames(6);
        expect_exact_rows();
        assert_int_equal(got.stats.boots, 2);
        assert_int_equal(got.stats.period_changes, 1);
        assert_int_equal(got.stats.period_ns, world.period_ns);
    }
}

/* A pause cannot be told from a clock that was set, so it is reported. */
static void test_pause(void **state) {
    (void)state;
    start(PLAIN, 9);
    send_frames(40);
    world.now_ns += 30 * MINUTE;
    send_frames(8);
    expect_rows(0);
    assert_int_equal(got.stats.doubtful_rows, 50);
    assert_in_range(got.stats.last_doubt.uncertainty_ns, 30 * MINUTE,
                    32 * MINUTE);
}

/* Such frames come as fast as a backlog at the schema's period. */
static void test_doubt_ends_at_a_short_period(void **state) {
    (void)state;
    start(PLAIN, 9);
    send_frames(10);
    world.period_ns = 2 * SECOND;
    send_frames(40);
    world.now_ns += 30 * MINUTE;
    send_frames(100);
    expect_rows(0);
    assert_in_range(got.stats.doubtful_rows, 10, 100);
}

static void test_drift(void **state) {
    static const uint16_t waits[] = {0, 9, 19, 59, 1000};

    (void)state;
    for (size_t i = 0; i < 10; i++) {
        start(i % 2 != 0 ? PARITY : PLAIN, waits[i / 2]);
        world.wander = 0.03;
        world.now_ns += (int64_t)i * 5 * HOUR;
        send_frames(4);
        world.loss = i % 2 != 0 ? 10 : 0;
        send_rows(2000);
        world.loss = 0;
        send_frames(30);
        expect_rows(i % 2 != 0 || i >= 8 ? 45 * SECOND : 15 * SECOND);
    }
}

/* ---- waiting ------------------------------------------------------------ */

static void test_silence_ends_the_wait(void **state) {
    struct uplink_receiver *receiver;

    (void)state;
    start(PLAIN, 9);
    send_frames(4);
    disturb(&world.delay_ns, 2 * HOUR, 1);
    receiver = receive(1, 0);
    assert_int_equal(got.stored_count, 40);
    assert_int_equal(got.stats.held_frames, 1);
    assert_false(uplink_receiver_is_overdue(receiver, 0, 1));
    assert_false(uplink_receiver_is_overdue(receiver, 0, 8 * 3600000));
    assert_true(uplink_receiver_is_overdue(receiver, 0, 9 * 3600000));
    assert_false(uplink_receiver_is_overdue(receiver, 0, 99 * 3600000));
    assert_int_equal(uplink_receiver_settle(receiver, qres_cell_of("a")), 0);
    assert_int_equal(got.times_ns[49], world.true_ns[49]);
    assert_in_range(got.uncertainty_ns[49], 2 * HOUR, 2 * HOUR + 12 * MINUTE);
    uplink_receiver_destroy(receiver);
}

static void test_uneven_sampling_is_stored(void **state) {
    (void)state;
    start(PLAIN, 4);
    for (unsigned i = 0; i < 1000; i++) {
        world.period_ns = SECOND + below(10 * MINUTE);
        send_rows(1);
    }
    assert_true(play());
    assert_true(got.stats.held_frames <= 16 && got.discard_count == 0);
    assert_true(got.stats.doubtful_rows > 250);
}

/* ---- a clock column ----------------------------------------------------- */

static void test_clock_column(void **state) {
    (void)state;
    start(CLOCKED, 4);
    world.backlog_end_ns = START + 100 * HOUR;
    for (unsigned i = 0; i < 1500; i++) {
        world.period_ns = (1 + below(600)) * SECOND;
        send_rows(1);
        if (i % 100 == 4 || (i > 1400 && i % 5 == 4)) {
            reboot(4);
        }
    }
    expect_exact_rows();
}

static void test_clock_is_not_set(void **state) {
    (void)state;
    start(CLOCKED, 9);
    world.clock_error_ns = -START;
    send_rows(45);
    world.clock_error_ns = 0;
    send_rows(55);
    disturb(&world.clock_error_ns, 1000 * HOUR, 2);
    send_frames(2);
    expect_rows(0);
}

static void test_clock_is_set_back(void **state) {
    (void)state;
    start(CLOCKED, 9);
    send_rows(45);
    world.clock_error_ns = -20 * MINUTE;
    send_rows(55);
    assert_true(play());
    assert_int_equal(got.stored_count, 100);
    for (int32_t i = 0; i < 100; i++) {
        assert_int_equal(got.times_ns[i] / SECOND,
                         (world.true_ns[i] - (i < 45 ? 0 : 20 * MINUTE)) /
                             SECOND);
        for (int32_t k = 0; k < i; k++) {
            assert_true(got.times_ns[k] != got.times_ns[i]);
        }
    }
}

/* ---- random histories --------------------------------------------------- */

static void draw_event(void) {
    static const int64_t periods_s[] = {20, 30, 60, 120, 300};
    int64_t frame_ns = (world.sender.wait + 1) * world.period_ns;

    switch (below(9)) {
    case 0:
        disturb(&world.delay_ns, below(3 * frame_ns), 1);
        break;
    case 1:
        keep_frames(2 + below(24));
        break;
    case 2:
        raise_alarm(below(world.period_ns * 95 / 100));
        break;
    case 3:
        pause_radio(1 + below(40), below(world.period_ns * 95 / 100));
        break;
    case 4:
        disturb(&world.misdating_ns,
                below(4) == 0 ? TO_1980 : below(4 * HOUR) - 2 * HOUR,
                1 + (size_t)below(4));
        break;
    case 5:
        world.period_ns = periods_s[below(5)] * SECOND;
        send_frames(4);
        break;
    case 6:
        reboot(world.sender.wait);
        world.now_ns += below(2) * below(5 * HOUR);
        send_frames((size_t)below(2) * 3);
        break;
    case 7:
        world.is_down = true;
        send_frames(1 + (size_t)below(12));
        world.is_down = false;
        break;
    default:
        world.now_ns += below(3 * HOUR);
        send_frames(6);
    }
}

static void draw_history(uint64_t seed) {
    static const char *const schemas[] = {PLAIN, PARITY, PLAIN, PARITY,
                                          CLOCKED};
    static const uint16_t waits[] = {2, 4, 9, 0, 15};

    start(schemas[seed % 5], waits[seed / 5 % 5]);
    world.random = seed * UINT64_C(0x9e3779b97f4a7c15);
    world.loss = (unsigned)below(3) * 5;
    world.wander = below(2) == 0 ? 0 : (double)below(100) / 10000;
    world.jitter_ns = below(2) * SECOND;
    send_frames((size_t)below(2) * 5);
    for (unsigned i = 0; i < 12; i++) {
        draw_event();
        send_frames(4 + (size_t)below(8));
        send_rows(below(world.sender.wait + 1));
    }
    send_frames(20);
}

static size_t count_missing(void) {
    size_t count = 0;

    for (size_t i = 0; i < world.frame_count; i++) {
        if (world.frames[i].count != 0 &&
            got.times_ns[world.frames[i].first] == 0) {
            count += world.frames[i].count;
        }
    }
    return count;
}

static uint64_t from_environment(const char *name, uint64_t otherwise) {
    const char *text = getenv(name);

    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

/* Plays a history, and prints what is wrong with the outcome. */
static bool passes(uint64_t seed) {
    bool is_same;
    int32_t row;

    draw_history(seed);
    is_same = play();
    row = find_misplaced();
    if (is_same && got.wrong_count == 0 && row < 0) {
        return true;
    }
    printf("# seed %" PRIu64 ": %s, %zu wrong rows, row %d is %.0f s off\n",
           seed, is_same ? "same at any speed" : "depends on the speed",
           got.wrong_count, row, row >= 0 ? (double)error_ns(row) / 1e9 : 0);
    return false;
}

/* Rare coincidences of faults, which a few hundred seeds do not include. */
static void test_overlapping_faults(void **state) {
    static const uint32_t seeds[] = {
        486,   1028,  1272,  1336,  1447,  1577,  1628,  1955,  2640,  2946,
        3136,  3673,  4453,  5022,  5133,  5146,  5177,  5297,  5608,  5670,
        5916,  5997,  6108,  6617,  6881,  6887,  7038,  8270,  8673,  8928,
        9148,  9570,  9773,  9871,  9921,  9948,  10336, 10778, 11201, 11397,
        11413, 11537, 11996, 12013, 12596, 12823, 13291, 13323, 13462, 13675,
        14296, 14778, 15257, 15423, 15445, 15478, 15821, 16128, 16175, 16297,
        16493, 16911, 17337, 18133, 18142, 18837, 19073, 21221, 22116, 22125,
        23317, 24351, 24396, 24643, 26697, 26888, 27703, 28067, 28977, 30218,
        36717, 40531, 42900, 45885, 47972, 48248, 48670, 49118, 49228};

    (void)state;
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i += THINNED) {
        assert_true(passes(seeds[i]));
    }
}

/* No other test covers the rules that these need, so all builds run all. */
static void test_faults_that_hide_each_other(void **state) {
    static const uint32_t seeds[] = {
        48738,  /* a pause of less than a period, then a shorter period */
        61318,  /* misdated frames continue an earlier boot */
        85992,  /* a doubtful timeline ends in a backlog */
        115950, /* rows are squeezed after a pause that may be a reboot */
        117927, /* the start of a backlog confirms a misdated timeline */
        122470, /* a wrong clock while the wander is high */
        122491, /* a frame fills the gap that a pause of 256 rows left */
        124110, /* drift through two backlogs */
        128070, /* a short pause is taken for drift */
        138586, /* a pause after five lost frames is taken for a reboot */
        159486, /* a short pause within a repaired frame */
        160845, /* the timeline is corrected after a doubtful frame */
        162127, /* misdated frames are on time for an earlier boot */
        212787, /* a boot begins in 1980, then its period gets shorter */
        248636, /* repaired frames precede an early change of period */
        407091, /* the same, and the first timeline is not doubtful */
    };

    (void)state;
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        assert_true(passes(seeds[i]));
    }
}

/* Row 90 joins an old boot. The parity that repairs row 98 rebuilds it too. */
static void test_stray_frame_is_stored_once(void **state) {
    (void)state;
    assert_true(passes(170891));
    assert_int_equal(count_missing(), 0);
    assert_true(got.times_ns[98] != 0);
}

static void test_random_histories(void **state) {
    uint64_t first = from_environment("UPLINK_SEED", 1);
    uint64_t count = from_environment("UPLINK_SEEDS", 200 / THINNED);
    double stored = 0;
    double doubtful = 0;
    double missing = 0;
    size_t failures = 0;

    (void)state;
    printf("# seeds %" PRIu64 " to %" PRIu64 "\n", first, first + count - 1);
    for (uint64_t seed = first; seed < first + count; seed++) {
        failures += !passes(seed);
        stored += (double)got.stored_count;
        doubtful += (double)got.stats.doubtful_rows;
        missing += (double)count_missing();
    }
    printf("# %.0f rows, %.2f %% doubtful, %.2f %% arrived but are missing\n",
           stored, 100 * doubtful / stored, 100 * missing / stored);
    assert_int_equal(failures, 0);
    /* Neither doubting nor holding everything may pass the test. */
    assert_true(count < 10 ||
                (doubtful <= 0.1 * stored && missing <= 0.01 * stored));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, test_late_frame);
    ROWS_TEST(&rows, test_backlog);
    ROWS_TEST(&rows, test_backlog_of_single_rows);
    ROWS_TEST(&rows, test_backlog_after_new_frames);
    ROWS_TEST(&rows, test_wrong_gateway_clock);
    ROWS_TEST(&rows, test_wrong_clock_lasts);
    ROWS_TEST(&rows, test_wrong_date_lasts);
    ROWS_TEST(&rows, test_poll_between_samples);
    ROWS_TEST(&rows, test_new_period);
    ROWS_TEST(&rows, test_pause);
    ROWS_TEST(&rows, test_doubt_ends_at_a_short_period);
    ROWS_TEST(&rows, test_drift);
    ROWS_TEST(&rows, test_silence_ends_the_wait);
    ROWS_TEST(&rows, test_uneven_sampling_is_stored);
    ROWS_TEST(&rows, test_clock_column);
    ROWS_TEST(&rows, test_clock_is_not_set);
    ROWS_TEST(&rows, test_clock_is_set_back);
    ROWS_TEST(&rows, test_overlapping_faults);
    ROWS_TEST(&rows, test_faults_that_hide_each_other);
    ROWS_TEST(&rows, test_stray_frame_is_stored_once);
    ROWS_TEST(&rows, test_random_histories);
    return rows_run("uplink_timeline", &rows);
}
