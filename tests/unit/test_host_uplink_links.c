/*
 * test_host_uplink_links.c: the receiver behind simulated lossy links.
 *
 * The first column numbers the rows across all boots, so each row that comes
 * out is compared with the one that was sampled, and with its true time.
 * UPLINK_SEEDS sets the number of seeds per case.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "radio_uplink_private.h"
#include "rows.h"

#define QRES_UPLINK_ROOM 222
#include "qres_uplink.h"

#define ROW_COUNT   6000
#define FRAME_COUNT (12 * ROW_COUNT)
#define CALM_COUNT  600 /* final rows of a `:split` case, on an ideal radio */
#define PERIOD_NS   (60 * SERIES_SECOND_NS)
#define START_NS    (INT64_C(1790000000) * SERIES_SECOND_NS)

struct link_case {
    const char *name;
    unsigned group;
    uint16_t wait;     /* 0: 1,000 */
    uint16_t room;     /* 0: changes at random */
    unsigned loss;     /* percent */
    unsigned burst;    /* mean frames per loss; 0: independent */
    unsigned repeats;  /* percent of frames that arrive twice */
    unsigned reorder;  /* percent of frames that are late by up to 5 frames */
    bool is_restamped; /* late frames have late arrival times */
    unsigned reboot;   /* mean rows per boot; 0: one boot */
    unsigned foreign;  /* random frames with the right check byte, percent */
    unsigned batch;    /* frames per flush; 0: 1 */
    bool has_no_times; /* all frames arrive at once */
    double clock;      /* error of the device's clock */
    uint32_t bound;    /* of a value that is busy and calm in turn; 0: none */
    bool polls_late;   /* with `splits`: also between two samples */
    bool splits;       /* the schema has `:split`, and some values are huge */
    bool only_silence; /* with `splits`: the schema has `:silence` instead */
    bool is_plain;     /* with `splits`: the schema has neither */
    double duty;       /* with `splits`: percent of the time at SF12; 0: all */
    unsigned jam; /* with `splits`: mean rows between outages of the radio */

    double held_max; /* with a bound: percent of frames not stored on arrival */
    double unused_max; /* percent of the delivered rows that are not stored */
    double lost_max;   /* percent of all rows; 0: not checked */
    double error_max;  /* of timestamps, in periods; 0: not checked */
    bool may_doubt;    /* `error_max` exempts rows within a reported bound */
    bool may_disorder; /* a frame that is delayed across a reboot */
};

static const struct link_case cases[] = {
    {"perfect link", .room = 51, .error_max = 0.05},
    {"slow clock", .room = 51, .loss = 10, .clock = 0.03, .error_max = 1},
    {"fast clock, +3", .group = 3, .room = 51, .loss = 10, .clock = -0.03,
     .lost_max = 1, .error_max = 2},
    {"+1 at 30 %", .group = 1, .room = 51, .loss = 30, .lost_max = 2,
     .error_max = 0.1},
    {"+8", .group = 8, .room = 51, .loss = 3, .lost_max = 2, .error_max = 0.1},
    {"bursts", .group = 2, .room = 51, .loss = 30, .burst = 4,
     .error_max = 0.1},
    {"outages", .group = 3, .room = 11, .loss = 50, .burst = 300,
     .unused_max = 1, .error_max = 0.1},
    {"sparse rows in one batch", .wait = 1, .room = 8, .loss = 85, .burst = 150,
     .batch = 4096, .unused_max = 10, .error_max = 1},
    {"changing payload", .group = 3, .loss = 10, .error_max = 1},
    {"one row per frame", .group = 2, .wait = 1, .room = 51, .loss = 10,
     .lost_max = 0.5, .error_max = 0.1},
    {"reordered events", .group = 3, .room = 51, .loss = 10, .repeats = 30,
     .reorder = 20, .error_max = 0.1},
    {"delayed frames", .group = 3, .room = 51, .loss = 10, .repeats = 30,
     .reorder = 20, .is_restamped = true, .unused_max = 1},
    {"reboots", .group = 3, .room = 51, .loss = 10, .reboot = 300,
     .clock = 0.03, .unused_max = 1, .error_max = 2},
    {"reboot loop", .group = 3, .wait = 15, .room = 51, .loss = 30,
     .reboot = 70, .unused_max = 4, .error_max = 0.1},
    {"reboot loop, +1, bursts", .group = 1, .wait = 7, .room = 51, .loss = 40,
     .burst = 4, .reboot = 60, .unused_max = 3, .error_max = 0.1},
    {"reboots and reordered events", .group = 3, .wait = 15, .room = 51,
     .loss = 10, .repeats = 30, .reorder = 20, .reboot = 200, .unused_max = 1,
     .error_max = 0.1},
    {"reboots and delayed frames", .group = 3, .wait = 15, .room = 51,
     .loss = 10, .repeats = 10, .reorder = 10, .is_restamped = true,
     .reboot = 600, .unused_max = 1, .may_disorder = true},
    {"foreign traffic", .group = 3, .room = 51, .loss = 10, .foreign = 200,
     .unused_max = 3, .error_max = 0.1},
    {"batches", .group = 3, .room = 51, .loss = 10, .reboot = 500, .batch = 100,
     .unused_max = 1, .error_max = 0.1},
    {"bounds", .room = 222, .bound = 5, .error_max = 0.05},
    {"bounds, changing payload", .bound = 5, .error_max = 0.5},
    {"bounds, loss", .room = 51, .bound = 5, .loss = 30, .held_max = 0.3,
     .error_max = 0.5},
    {"bounds, bursts", .group = 2, .room = 51, .bound = 5, .loss = 30,
     .burst = 4, .repeats = 30, .held_max = 0.6, .unused_max = 0.1,
     .error_max = 0.5},
    {"bounds, slow clock", .room = 222, .bound = 5, .loss = 10, .held_max = 0.2,
     .clock = 0.03, .error_max = 1},
    {"bounds, reboots", .group = 3, .room = 51, .bound = 5, .loss = 10,
     .reboot = 1000, .held_max = 3, .error_max = 0.5},
    {"file without times", .group = 3, .room = 51, .loss = 10, .repeats = 10,
     .reorder = 10, .batch = 4096, .has_no_times = true, .unused_max = 1},
    {"slow file with reboots", .group = 3, .room = 51, .loss = 10,
     .reboot = 700, .batch = 7, .has_no_times = true, .unused_max = 1},

    {"split", .splits = true, .room = 8, .wait = 15, .error_max = 0.1},
    {"split, changing payload, duty cycle", .splits = true, .group = 3,
     .wait = 15, .duty = 1, .error_max = 1.1},
    {"split, overloaded", .splits = true, .room = 11, .wait = 15, .duty = 0.5,
     .error_max = 1.1},
    {"split, overloaded, late polls", .splits = true, .room = 11, .wait = 15,
     .duty = 0.5, .polls_late = true, .may_doubt = true, .error_max = 1.1},
    {"split, changing payload, late polls", .splits = true, .group = 3,
     .wait = 15, .duty = 1, .jam = 500, .polls_late = true, .may_doubt = true,
     .error_max = 1.1},
    {"plain schema, changing payload, late polls", .splits = true,
     .is_plain = true, .group = 3, .wait = 15, .duty = 1, .jam = 500,
     .polls_late = true, .may_doubt = true, .error_max = 1.1},
    {"silence, late polls", .splits = true, .only_silence = true, .group = 1,
     .room = 20, .wait = 3, .duty = 1, .polls_late = true, .error_max = 1.1},
    {"split, jammed, slow clock", .splits = true, .group = 2, .wait = 3,
     .jam = 300, .clock = 0.03, .may_doubt = true, .error_max = 1.1},
    {"split, jammed, reboots", .splits = true, .group = 3, .wait = 7, .duty = 2,
     .jam = 300, .reboot = 500, .error_max = 1.1},
    {"split, jammed, reordered events", .splits = true, .group = 3, .wait = 7,
     .jam = 500, .repeats = 30, .reorder = 20, .error_max = 1.1},
    {"split, jammed, file without times", .splits = true, .wait = 15,
     .jam = 300, .batch = 4096, .has_no_times = true},
    {"split, loss, +1", .splits = true, .group = 1, .room = 11, .wait = 7,
     .loss = 5, .lost_max = 1, .unused_max = 0.1, .error_max = 0.1},
    {"split, loss, duty cycle", .splits = true, .group = 3, .wait = 15,
     .duty = 1, .jam = 500, .loss = 20, .repeats = 10, .unused_max = 1,
     .error_max = 1.1},
    {"split, bursts, reboots", .splits = true, .group = 3, .wait = 7, .duty = 2,
     .jam = 500, .reboot = 300, .loss = 30, .burst = 4, .repeats = 10,
     .reorder = 10, .unused_max = 5, .may_doubt = true, .error_max = 1.1}};

struct sent_frame {
    int64_t delivery_ns; /* decides the order */
    int64_t arrival_ns;
    int32_t first; /* row; -1 for parity and foreign frames */
    int32_t count;
    uint8_t size;
    uint8_t bytes[QRES_UPLINK_ROOM];
};

static struct {
    const struct link_case *link;
    uint64_t random;
    char schema[64];
    struct uplink_schema parsed;
    bool is_down;
    size_t frame_count;
    struct sent_frame frames[FRAME_COUNT];
    int32_t values[ROW_COUNT];
    int64_t true_ns[ROW_COUNT];
    int64_t stored_ns[ROW_COUNT]; /* 0: not stored */
    bool is_excused[ROW_COUNT];   /* it is within a reported uncertainty */
    unsigned wrong;
    bool is_busy;
    int32_t last_sent; /* value */
    unsigned held;     /* data frames that were not stored on arrival */
    struct {
        int64_t free_ns; /* when the radio may send again */
        uint16_t room;
        bool has_lost_piece; /* of the current message */
        bool has_report;     /* likewise */
        uint32_t report;
        uint32_t reported; /* in this boot */
        bool has_sent;     /* likewise */
        uint64_t boots;    /* that have sent a data frame */
        uint64_t dropped;  /* rows, as far as they were reported */
    } radio;
} run;

static bool chance(double percent) {
    return (double)(random_u64(&run.random) >> 40) < percent / 100 * (1 << 24);
}

static uint32_t below(uint32_t limit) {
    return (uint32_t)(random_u64(&run.random) >> 32) % limit;
}

/* ---- sensor and link ---------------------------------------------------- */

static bool is_lost(void) {
    const struct link_case *link = run.link;

    if (link->burst == 0) {
        return chance(link->loss);
    }
    run.is_down ^=
        chance(100.0 / link->burst *
               (run.is_down ? 1 : link->loss / (100.0 - link->loss)));
    return run.is_down;
}

static void deliver(struct sent_frame frame, int64_t span_ns) {
    frame.delivery_ns +=
        chance(run.link->reorder) ? span_ns * below(500) / 100 : 0;
    frame.delivery_ns += below(500000000);
    frame.arrival_ns =
        run.link->is_restamped ? frame.delivery_ns : frame.arrival_ns;
    assert_true(run.frame_count < FRAME_COUNT);
    run.frames[run.frame_count++] = frame;
}

static void send_foreign(struct sent_frame frame) {
    frame.first = -1;
    frame.size = (uint8_t)(3 + below(40));
    for (size_t i = 1; i < frame.size; i++) {
        frame.bytes[i] = (uint8_t)below(256);
    }

    frame.arrival_ns = frame.delivery_ns += PERIOD_NS * below(15);
    deliver(frame, 0);
}

static uint8_t poll_sender(qres_uplink *up, uint8_t *bytes, uint16_t room) {
    const uint32_t bounds[QRES_UPLINK_COLUMNS] = {QRES_UNBOUNDED,
                                                  run.link->bound};

    if (run.link->bound != 0) {
        qres_uplink_hurry_beyond(up, bounds);
        /* A poll encodes all buffered rows, so most idle ones are skipped. */
        if (!up->is_hurried && up->row_count < 224 && up->row_count % 32 != 0) {
            return 0;
        }
    }
    return (uint8_t)qres_uplink_poll(up, bytes, room);
}

static void send_frames(qres_uplink *up, int32_t value, int64_t now_ns) {
    static const uint16_t rooms[] = {0, 11, 51, 51, 51, 51, 51, 115, 115, 222};
    static struct uplink_rows rows;
    uint16_t room = run.link->room != 0 ? run.link->room : rooms[below(10)];
    struct sent_frame frame = {now_ns, now_ns, -1, 0, 0, {0}};

    while ((frame.size = poll_sender(up, frame.bytes, room))) {
        struct qres_cell bytes = {frame.bytes, frame.size};
        bool is_data = uplink_decode(&run.parsed, bytes, &rows) == QRES_OK;
        int64_t span_ns = PERIOD_NS * (int64_t)rows.count;

        frame.first = is_data ? rows.values[0] : -1;
        frame.count = (int32_t)rows.count;
        frame.arrival_ns = frame.delivery_ns += SERIES_SECOND_NS / 2;
        if (is_data) {
            run.last_sent = rows.values[2 * rows.count - 1];
        }
        if (!is_lost()) {
            deliver(frame, span_ns);
            if (chance(run.link->repeats)) {
                deliver(frame, span_ns);
            }
        }
        for (unsigned i = 0; i < run.link->foreign; i += 100) {
            send_foreign(frame);
        }
    }
    if (run.link->bound != 0 && room != 0) {
        assert_in_range(abs(value - run.last_sent), 0, run.link->bound);
    }
}

/* Notes the frame whose last piece has just been sent. */
static void note_message(const qres_uplink *up, struct sent_frame *piece) {
    static struct uplink_rows rows;
    struct qres_cell frame = {up->message + QRES_UPLINK_FRAME_AT_,
                              (size_t)up->message_end - QRES_UPLINK_FRAME_AT_};

    if (uplink_decode(&run.parsed, frame, &rows) == QRES_OK) {
        piece->first = run.radio.has_lost_piece ? -1 : rows.values[0];
        piece->count = (int32_t)rows.count;
        run.radio.boots += !run.radio.has_sent;
        run.radio.has_sent = true;
    }
    if (run.radio.has_report) {
        run.radio.dropped += run.radio.report - run.radio.reported;
        run.radio.reported = run.radio.report;
    }
    run.radio.has_lost_piece = run.radio.has_report = false;
}

/* Polls whenever the radio is free, up to the next row. */
static void send_pieces(qres_uplink *up, int64_t now_ns, bool is_calm) {
    static const uint16_t rooms[] = {5, 6, 8, 11, 11, 11, 11, 51, 51, 115, 222};
    const struct link_case *link = run.link;
    int64_t *free_ns = &run.radio.free_ns;

    *free_ns = *free_ns < now_ns || is_calm ? now_ns : *free_ns;
    if (link->jam != 0 && !is_calm && below(link->jam) == 0) {
        *free_ns += PERIOD_NS * below(400);
    }
    if (!link->polls_late && *free_ns != now_ns) {
        return;
    }
    while (*free_ns < now_ns + PERIOD_NS * 9 / 10) {
        struct sent_frame piece = {*free_ns, *free_ns, -1, 0, 0, {0}};
        uint8_t reports = up->reports;
        bool is_missed;

        if (run.radio.room == 0 || chance(10)) {
            run.radio.room = link->room != 0 ? link->room : rooms[below(11)];
        }
        piece.size = (uint8_t)qres_uplink_poll(up, piece.bytes, run.radio.room);
        if (piece.size == 0) {
            return;
        }
        assert_true(piece.size <= run.radio.room);
        if (up->reports < reports) {
            run.radio.has_report = true;
            run.radio.report = up->all_dropped;
        }
        is_missed = is_lost();
        run.radio.has_lost_piece |= is_missed;
        if (up->message_at >= up->message_end) {
            note_message(up, &piece);
        }
        *free_ns += link->duty != 0 && !is_calm
                        ? (int64_t)(1e8 * planner_airtime_ms(piece.size, 12) /
                                    link->duty)
                        : SERIES_SECOND_NS * 6 / 10;
        for (int copies = 1 + chance(link->repeats); !is_missed && copies--;) {
            deliver(piece, *free_ns - piece.arrival_ns);
        }
    }
}

static int32_t draw_change(void) {
    if (run.link->bound == 0) {
        return (int32_t)below(60001) - 30000;
    }
    run.is_busy ^= chance(run.is_busy ? 5 : 0.3);
    if (run.is_busy) {
        return (int32_t)below(41) - 20;
    }
    return chance(20) ? (int32_t)below(3) - 1 : 0;
}

static void sample_rows(void) {
    static qres_uplink up;
    const struct link_case *link = run.link;
    int64_t now_ns = START_NS;
    int32_t value = 0;

    for (int32_t i = 0; i < ROW_COUNT; i++) {
        if (i == 0 || (link->reboot != 0 && below(link->reboot) == 0)) {
            qres_uplink_init(&up, run.schema, link->wait ? link->wait : 1000);
            now_ns += chance(70) ? 0 : PERIOD_NS * below(300);
            run.radio.free_ns = run.radio.reported = 0;
            run.radio.has_sent = run.radio.has_report = false;
            run.radio.has_lost_piece = false;
        }
        now_ns += (int64_t)((double)PERIOD_NS * (1 + link->clock));
        value += draw_change();
        run.values[i] =
            link->splits && chance(10) ? (int32_t)below(INT32_MAX) : value;
        run.true_ns[i] = now_ns;
        qres_uplink_add(&up, (int32_t[]){i, run.values[i]});
        if (i == ROW_COUNT - 1) {
            qres_uplink_hurry(&up);
        }
        if (link->splits) {
            send_pieces(&up, now_ns, i >= ROW_COUNT - CALM_COUNT);
        } else {
            send_frames(&up, value, now_ns);
        }
    }
}

static int compare_delivery(const void *a, const void *b) {
    int64_t left = ((const struct sent_frame *)a)->delivery_ns;
    int64_t right = ((const struct sent_frame *)b)->delivery_ns;

    return (left > right) - (left < right);
}

/* ---- receiver ----------------------------------------------------------- */

static int on_row(void *context, const struct series_row *row,
                  struct fault *fault) {
    int64_t index = row->fields[0].value.integer;

    (void)context;
    (void)fault;
    if (row->fields[0].value.type != SERIES_INTEGER || index < 0 ||
        index >= ROW_COUNT || run.stored_ns[index] != 0 ||
        run.values[index] != row->fields[1].value.integer) {
        run.wrong++;
    } else {
        run.stored_ns[index] = row->time_ns;
    }
    return QRES_OK;
}

static void on_discard(void *context, const struct uplink_frame *frame,
                       const char *reason) {
    (void)context;
    (void)frame;
    assert_true(strlen(reason) != 0);
}

static void on_notice(void *context, const char *text,
                      const struct uplink_doubt *doubt) {
    (void)context;
    (void)text;
    for (size_t i = 0; doubt != NULL && run.link->may_doubt && i < ROW_COUNT;
         i++) {
        run.is_excused[i] |=
            run.stored_ns[i] >= doubt->first_ns &&
            run.stored_ns[i] <= doubt->last_ns &&
            llabs(run.stored_ns[i] - run.true_ns[i]) <= doubt->uncertainty_ns;
    }
}

static const struct uplink_receiver_config config = {
    .put_row = on_row, .discard = on_discard, .notice = on_notice};

static struct uplink_receiver *restart(struct uplink_receiver *old) {
    struct uplink_receiver *receiver = uplink_receiver_create(&config);
    struct qres_buffer state = {0};
    struct fault fault = {0};

    assert_int_equal(uplink_receiver_save(old, &state), QRES_OK);
    assert_int_equal(
        uplink_receiver_load(
            receiver, (struct qres_cell){state.data, state.size}, &fault),
        QRES_OK);
    uplink_receiver_destroy(old);
    qres_buffer_free(&state);
    return receiver;
}

static struct uplink_device_stats receive(bool restarts) {
    struct uplink_receiver *receiver = uplink_receiver_create(&config);
    const char *schema = run.schema;
    struct uplink_device_stats stats = {0};
    struct fault fault = {0};

    memset(run.stored_ns, 0, sizeof run.stored_ns);
    memset(run.is_excused, 0, sizeof run.is_excused);
    assert_int_equal(uplink_receiver_configure(receiver, &schema, 1, 0, &fault),
                     QRES_OK);
    for (size_t i = 0; i < run.frame_count; i++) {
        const struct sent_frame *sent = &run.frames[i];
        struct uplink_frame frame = {
            .device = {(const uint8_t *)"a", 1},
            .bytes = {sent->bytes, sent->size},
            .stamp = run.link->has_no_times ? UPLINK_STAMP_READER
                                            : UPLINK_STAMP_LINK,
            .time_ns = run.link->has_no_times
                           ? START_NS + (int64_t)i / 5 * 1000000
                           : sent->arrival_ns};

        assert_int_equal(uplink_receiver_put(receiver, &frame), QRES_OK);
        if (i + 1 == run.frame_count && run.link->splits) {
            assert_int_equal(
                uplink_receiver_settle(receiver, (struct qres_cell){0}), 0);
        }
        if (i + 1 == run.frame_count) {
            assert_int_equal(uplink_receiver_end(receiver, &fault), QRES_OK);
        }
        if (run.link->batch == 0 || (i + 1) % run.link->batch == 0 ||
            i + 1 == run.frame_count) {
            assert_int_equal(uplink_receiver_flush(receiver, &fault), QRES_OK);
        }
        /* The first frame waits for the second. */
        run.held += !restarts && i != 0 && sent->first >= 0 &&
                    run.stored_ns[sent->first] == 0;
        receiver = restarts && i % 37 == 0 ? restart(receiver) : receiver;
        stats = uplink_receiver_stats(receiver, 0);
    }
    uplink_receiver_destroy(receiver);
    return stats;
}

/* ---- comparison --------------------------------------------------------- */

struct outcome {
    double stored;
    double delivered;
    double unused;
    double disordered;
    double error;
    double frames;
    double held;
    double doubtful;
    double dropped;
};

static void compare(struct outcome *outcome,
                    const struct uplink_device_stats *stats) {
    static bool is_delivered[ROW_COUNT];
    int64_t previous_ns = 0;
    uint64_t count = 0;
    size_t end = 0;

    memset(is_delivered, 0, sizeof is_delivered);
    for (size_t i = 0; i < run.frame_count; i++) {
        for (int32_t k = 0; run.frames[i].first >= 0 && k < run.frames[i].count;
             k++) {
            is_delivered[run.frames[i].first + k] = true;
        }
    }
    for (size_t i = 0; i < ROW_COUNT; i++) {
        outcome->delivered += is_delivered[i];
        outcome->unused += is_delivered[i] && run.stored_ns[i] == 0;
        if (run.stored_ns[i] != 0) {
            outcome->disordered += run.stored_ns[i] <= previous_ns;
            outcome->error =
                fmax(outcome->error,
                     run.is_excused[i]
                         ? 0
                         : fabs((double)(run.stored_ns[i] - run.true_ns[i])) /
                               PERIOD_NS);
            previous_ns = run.stored_ns[i];
            count++;
            end = i + 1;
        }
    }
    outcome->frames += (double)run.frame_count;
    outcome->held += run.held;
    outcome->doubtful += (double)stats->doubtful_rows;
    outcome->dropped += (double)stats->dropped_rows;
    outcome->stored += (double)count;
    assert_int_equal(stats->received_rows + stats->repaired_rows, count);
    if (run.link->reboot == 0 && run.link->burst < 100 && stats->boots == 1) {
        uint64_t missing = stats->lost_rows + stats->dropped_rows;

        assert_true(missing <= end - count);
        assert_true(missing == end - count || run.stored_ns[0] == 0);
    }
}

/* Only the rows in the sender's memory at a reboot may be unaccounted for. */
static void check_drops(uint64_t seed,
                        const struct uplink_device_stats *stats) {
    uint64_t stored = stats->received_rows + stats->repaired_rows;

    if (!run.link->splits || run.link->only_silence) {
        return;
    }
    assert_false(stats->has_excess_columns);
    if (stats->dropped_rows > run.radio.dropped ||
        (run.link->loss == 0 && (stats->dropped_rows != run.radio.dropped ||
                                 stats->boots != run.radio.boots))) {
        fail_msg("seed %u: %u dropped rows and %u boots instead of %u and %u",
                 (unsigned)seed, (unsigned)stats->dropped_rows,
                 (unsigned)stats->boots, (unsigned)run.radio.dropped,
                 (unsigned)run.radio.boots);
    }
    if (run.link->loss == 0 && run.link->reboot == 0) {
        assert_int_equal(stored + stats->dropped_rows, ROW_COUNT);
        assert_int_equal(stats->lost_rows, 0);
    }
}

static void test_link(void **state) {
    static int64_t first_ns[ROW_COUNT];
    const char *seeds = getenv("UPLINK_SEEDS");
    const struct link_case *link = run.link = *state;
    uint64_t usual = link->splits ? 1 : 1 + 2 / THINNED; /* pieces are many */
    uint64_t count = seeds != NULL ? strtoull(seeds, NULL, 10) : usual;
    struct outcome outcome = {0};
    struct fault fault = {0};

    (void)snprintf(run.schema, sizeof run.schema,
                   link->group != 0 ? "60s+%u" : "60s", link->group);
    (void)snprintf(strchr(run.schema, '\0'), 48, "%s i=0,34,2,1024 v=0,52,38",
                   link->only_silence                ? ":silence:1h"
                   : link->splits && !link->is_plain ? ":split"
                                                     : "");
    assert_int_equal(uplink_schema_parse(run.schema, &run.parsed, &fault), 0);
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct uplink_device_stats stats;

        run.random = seed * UINT64_C(0x9e3779b97f4a7c15);
        run.frame_count = run.wrong = run.held = 0;
        run.is_down = run.is_busy = false;
        memset(&run.radio, 0, sizeof run.radio);
        sample_rows();
        qsort(run.frames, run.frame_count, sizeof *run.frames,
              compare_delivery);
        stats = receive(false);
        if (run.wrong != 0) {
            fail_msg("seed %u: %u rows are wrong or repeated", (unsigned)seed,
                     run.wrong);
        }
        compare(&outcome, &stats);
        check_drops(seed, &stats);
        if (outcome.disordered != 0 && !link->may_disorder) {
            fail_msg("seed %u: rows are out of order", (unsigned)seed);
        }
        memcpy(first_ns, run.stored_ns, sizeof first_ns);
        (void)receive(true);
        assert_memory_equal(first_ns, run.stored_ns, sizeof first_ns);
    }
    printf("# %s: lost %.3f %%, unused %.3f %%, error %.2f periods, "
           "%.0f out of order, held %.2f %%, doubtful %.2f %%, "
           "dropped %.2f %%\n",
           link->name, 100 - 100 * outcome.stored / (double)(count * ROW_COUNT),
           100 * outcome.unused / outcome.delivered, outcome.error,
           outcome.disordered, 100 * outcome.held / outcome.frames,
           100 * outcome.doubtful / outcome.stored,
           100 * outcome.dropped / (double)(count * ROW_COUNT));
    assert_true(link->bound == 0 ||
                100 * outcome.held <= link->held_max * outcome.frames);
    assert_true(100 * outcome.unused <= link->unused_max * outcome.delivered);
    assert_true(link->lost_max == 0 ||
                100 * outcome.stored >=
                    (100 - link->lost_max) * (double)(count * ROW_COUNT));
    assert_true(link->error_max == 0 || outcome.error <= link->error_max);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_link, cases);
    return rows_run("uplink_links", &rows);
}
