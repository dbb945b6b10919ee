/*
 * test_stream.c: frames of a stream, and what is known of samples.
 *
 * Tests: room stream. Spec: spec/stream.md. Faults of links and ends are in
 * tests/property/stream_faults.c, bad input is in test_stream_hostile.c.
 */
#include "made_stream.h"

/* ---- the way of a row --------------------------------------------------- */

static void what_is_expected_is_not_sent(void **state) {
    struct effect effect;

    (void)state;
    begin(2);
    for (int i = 1; i < HEARTBEAT - 1; i++) {
        push(100 + i % 2, 7);
        pull_frames();
        assert_int_equal(frames.count, 0);
    }
    qres_stream_receiver_tick(&receiver, 5);
    for (uint64_t i = 1; i < 5; i++) {
        assert_int_equal(pull(&effect), 1);
        assert_int_equal(effect.what.index, i);
        assert_in_range(effect.a, 98, 102);
        assert_int_equal(effect.statuses[0], QRES_STATUS_PROVISIONAL);
    }
    assert_int_equal(pull(&effect), 0);
    push(100, 7);
    pull_frames(); /* the heartbeat */
    assert_int_equal(frames.count, 1);
    assert_int_equal(frames.bytes[0][0] & 7, QRES_FRAME_SILENT);
    assert_int_equal(give(0), QRES_OK);
    for (uint64_t i = 1; i < HEARTBEAT; i++) {
        assert_int_equal(pull(&effect), 1);
        assert_int_equal(effect.what.index, i);
        assert_int_equal(effect.statuses[0], QRES_STATUS_CONFIRMED);
        assert_int_equal(effect.statuses[1], QRES_STATUS_EXACT);
        assert_int_equal(effect.b, 7);
    }
    assert_int_equal(pull(&effect), 0);
    assert_int_equal(receiver.checked, HEARTBEAT);
}

static void surprise_is_sent_at_once(void **state) {
    struct effect effect;

    (void)state;
    begin(2);
    push(100, 7);
    push(100, 7);
    push(160, 7);
    pull_frames();
    assert_int_equal(frames.count, 1);
    assert_int_equal(frames.bytes[0][0] & 7, QRES_FRAME_WARM);
    assert_int_equal(give(0), QRES_OK);
    assert_int_equal(pull(&effect), 1);
    assert_int_equal(pull(&effect), 1);
    assert_int_equal(effect.what.index, 2);
    assert_int_equal(pull(&effect), 1);
    assert_int_equal(effect.what.index, 3);
    assert_in_range(effect.a, 158, 162);
    assert_int_equal(effect.statuses[0], QRES_STATUS_CONFIRMED);
    assert_int_equal(pull(&effect), 0);
    assert_int_equal(qres_stream_digest(&sender.twin, sender.row),
                     qres_stream_digest(&receiver.twin, receiver.row));
}

/* Cells that are told in unusual ways, at bound 0 and above. */
struct cell_row {
    const char *name;
    int32_t a;
    int16_t b;
    uint64_t bound;
    enum qres_status status;
};
static const struct cell_row cell_rows[] = {
    {"near", 101, 7, 2, QRES_STATUS_CONFIRMED},
    {"far", 5000, -7, 2, QRES_STATUS_CONFIRMED},
    {"very far", 2000000000, 7, 2, QRES_STATUS_EXACT},
    {"lowest", INT32_MIN + 1, 7, 2, QRES_STATUS_EXACT},
    {"highest", INT32_MAX, INT16_MAX, 1000, QRES_STATUS_EXACT},
    {"missing", INT32_MIN, 7, 2, QRES_STATUS_EXACT},
    {"exact", 101, 8, 0, QRES_STATUS_EXACT},
    {"other column missing", 300, INT16_MIN, 0, QRES_STATUS_EXACT},
};

/* Odd rows are the row's, even ones 100 and 7. */
static void check_cells(const struct cell_row *row) {
    struct effect effect;

    while (pull(&effect)) {
        int is_odd = effect.what.index % 2 == 1;
        int64_t wanted = is_odd ? row->a : 100;

        assert_in_range(effect.a - wanted + (int64_t)row->bound, 0,
                        2 * row->bound);
        assert_int_equal(effect.b, is_odd ? row->b : 7);
        if (effect.what.index == 1) {
            assert_int_equal(effect.statuses[0], row->status);
        }
    }
}

static void cells_come_as_they_are(void **state) {
    const struct cell_row *row = *state;

    begin(row->bound);
    for (unsigned i = 0; i < 3; i++) {
        push(row->a, row->b);
        push(100, 7);
        qres_stream_sender_flush(&sender);
        pull_frames();
        for (unsigned f = 0; f < frames.count; f++) {
            assert_int_equal(give(f), QRES_OK);
            check_cells(row);
        }
    }
}

static void rows_wait_for_each_other(void **state) {
    struct effect effect;

    (void)state;
    begin(0);
    link.wait = 4;
    for (int i = 1; i < 6; i++) {
        pull_frames();
        assert_int_equal(frames.count, 0);
        push(i * i * 10, (int16_t)(i * i));
    }
    pull_frames();
    assert_int_equal(frames.count, 1);
    assert_int_equal(give(0), QRES_OK);
    for (int i = 1; i < 6; i++) {
        assert_int_equal(pull(&effect), 1);
        assert_int_equal(effect.a, i * i * 10);
        assert_int_equal(effect.b, i * i);
    }
    assert_int_equal(pull(&effect), 0);
}

/* A wave that standing still misses, and the neuron does not. */
static void better_weights_are_installed(void **state) {
    unsigned spoken = 0;

    (void)state;
    begin(8);
    for (int i = 0; i < 4000; i++) {
        int turn = i % 100;

        push(100 + 20 * (turn < 50 ? turn : 100 - turn), 7);
        pull_frames();
        for (unsigned f = 0; f < frames.count; f++) {
            assert_int_equal(give(f), QRES_OK);
            drain();
        }
        if (i > 3000) {
            spoken += sender.run == 0 && frames.count == 1;
        }
    }
    assert_true(sender.installs > 0);
    qres_stream_sender_flush(&sender);
    pull_frames();
    for (unsigned f = 0; f < frames.count; f++) {
        assert_int_equal(give(f), QRES_OK); /* the digest, too */
        drain();
    }
    assert_in_range(spoken, 0, 500);
}

/* ---- signs of life ------------------------------------------------------ */

/* Who speaks in the second half of a heartbeat needs no DIGEST. */
static void digests_ride_on_rows(void **state) {
    unsigned riding = 0;

    (void)state;
    begin(0);
    for (int i = 1; i < 10 * HEARTBEAT; i++) {
        push(i % 7 == 0 ? 100 + i : 100, 7);
        pull_frames();
        for (unsigned f = 0; f < frames.count; f++) {
            assert_int_equal(frames.bytes[f][0] & 7, QRES_FRAME_WARM);
            riding += frames.bytes[f][0] >> 5 & 1;
            assert_int_equal(give(f), QRES_OK);
            drain();
        }
        assert_true(receiver.row - receiver.checked < HEARTBEAT);
    }
    assert_int_equal(riding, sender.digests);
    assert_in_range(riding, 10, 20);
}

static void a_digest_that_rides_is_looked_at(void **state) {
    unsigned differs = 0;

    (void)state;
    begin(0);
    sender.twin.channels[1].model.errors[1] += 1 << 20; /* a fault of memory */
    for (int i = 1; i < HEARTBEAT; i++) {
        push(i * i, 7);
        pull_frames();
        assert_int_equal(frames.count, 1);
        differs += give(0) == QRES_E_CHECKSUM;
        drain();
    }
    assert_int_equal(differs, 1);
    assert_int_equal(receiver.wants_key, 1);
}

static void a_storm_allows_less_silence(void **state) {
    uint64_t random = 5;
    unsigned gap = 0;
    unsigned longest = 0;

    (void)state;
    make_link(1000);
    link.heartbeat = 600;
    assert_int_equal(qres_stream_pace(&link, QRES_REGIME_CALM), 600);
    assert_int_equal(qres_stream_pace(&link, QRES_REGIME_ADAPTING), 100);
    assert_int_equal(qres_stream_pace(&link, QRES_REGIME_STORM), 10);
    link.heartbeat = 30;
    assert_int_equal(qres_stream_pace(&link, QRES_REGIME_STORM), 1);
    link.heartbeat = 600;
    start(0);
    for (int i = 0; i < 3000; i++) {
        int is_storm = i >= 2400;

        /* Nothing leaves the bound, but in a storm the noise is hundredfold. */
        push(100 + (int32_t)(random_u64(&random) % 13 * (is_storm ? 60 : 1)),
             7);
        pull_frames();
        gap = frames.count != 0 ? 0 : gap + 1;
        longest = i == 2420 || gap > longest ? gap : longest;
        for (unsigned f = 0; f < frames.count; f++) {
            assert_int_equal(give(f), QRES_OK);
            drain();
        }
        if (i == 2399) {
            assert_int_equal(sender.regime, QRES_REGIME_CALM);
            assert_true(longest >= 599);
        }
        if (i == 2430) {
            assert_int_equal(sender.regime, QRES_REGIME_STORM);
            assert_int_equal(receiver.twin.marks.regime, QRES_REGIME_STORM);
            assert_in_range(longest, 1, 9);
            /* The receiver hears nothing: it waits for two paces only. */
            qres_stream_receiver_tick(&receiver, receiver.row + 21);
            for (int j = 0; j < 20; j++) {
                struct effect effect;

                assert_int_equal(pull(&effect), 1);
                assert_int_equal(effect.statuses[0], QRES_STATUS_PROVISIONAL);
            }
            assert_unknown(receiver.row + 20, 1);
        }
    }
}

static void a_steady_link_reports_a_storm_once(void **state) {
    uint64_t random = 5;
    uint8_t request[QRES_STREAM_FRAME_MAX];
    unsigned storm_rows = 0;
    unsigned storm_frames = 0;

    (void)state;
    make_link(1000);
    link.heartbeat = 64;
    schema.note = (const uint8_t *)QRES_STREAM_STEADY;
    schema.note_size = sizeof QRES_STREAM_STEADY - 1;
    start(0);
    for (unsigned i = 0; i < 2450; i++) {
        push(100 + (int32_t)(random_u64(&random) % 13 * (i < 2400 ? 1 : 60)),
             7);
        pull_frames();
        for (unsigned f = 0; f < frames.count; f++) {
            assert_int_equal(give(f), QRES_OK);
            drain();
        }
        qres_stream_receiver_tick(&receiver, i + 1);
        drain();
        assert_int_equal(qres_stream_receiver_ask(&receiver, request), 0);
        if (sender.regime == QRES_REGIME_STORM) {
            assert_int_equal(receiver.twin.marks.regime, QRES_REGIME_STORM);
            storm_rows++;
            storm_frames += frames.count;
        }
    }
    schema.note_size = 0;
    assert_in_range(storm_rows, 20, 50);
    assert_int_equal(storm_frames, 1);
}

/* The sender knows; the air does not, as silence is as long as in any calm. */
static void a_sensor_that_stands_still_is_told(void **state) {
    uint64_t random = 5;
    struct qres_still saved;

    (void)state;
    begin(3);
    for (int i = 0; i < 1000; i++) {
        push(100 + (int32_t)(random_u64(&random) % 13), 7);
        pull_frames();
        assert_int_equal(qres_stream_sender_still(&sender, 0)->is_still, 0);
    }
    saved = *qres_stream_sender_still(&sender, 0);
    start(0);
    *qres_stream_sender_still(&sender, 0) = saved;
    for (int i = 0; i < 100; i++) {
        push(104, 7);
        pull_frames();
    }
    assert_int_equal(qres_stream_sender_still(&sender, 0)->is_still, 1);
    assert_int_equal(qres_stream_sender_still(&sender, 1)->is_still, 0);
    assert_int_equal(sender.regime, QRES_REGIME_CALM);
    push(105, 7);
    assert_int_equal(qres_stream_sender_still(&sender, 0)->is_still, 0);
}

/* ---- losses ------------------------------------------------------------- */

static void a_loss_is_asked_for_and_filled(void **state) {
    uint8_t lost[QRES_STREAM_FRAME_MAX];
    uint8_t ask[QRES_STREAM_ASK_MAX];
    size_t size;

    (void)state;
    begin(0);
    push(200, 7);
    pull_frames();
    memcpy(lost, frames.bytes[0], frames.sizes[0]);
    qres_stream_receiver_tick(&receiver, 2);
    assert_row(1, 100, QRES_STATUS_PROVISIONAL);
    push(300, 7);
    pull_frames();
    assert_int_equal(give(0), QRES_E_GAP);
    assert_unknown(1, 1);
    qres_stream_receiver_tick(&receiver, 4);
    assert_unknown(2, 2);
    size = qres_stream_receiver_ask(&receiver, ask);
    assert_true(size > 0);
    assert_int_equal(qres_stream_receiver_ask(&receiver, ask), 0);
    assert_int_equal(qres_stream_sender_hear(&sender, ask, size), QRES_OK);
    pull_frames();
    assert_int_equal(frames.count, 2);
    assert_memory_equal(frames.bytes[0], lost, frames.sizes[0]);
    assert_int_equal(give(0), QRES_OK);
    assert_row(1, 200, QRES_STATUS_EXACT);
    drain();
    assert_int_equal(give(1), QRES_OK);
    assert_row(2, 300, QRES_STATUS_EXACT);
    drain();
    assert_int_equal(give(1), QRES_E_DUPLICATE);
}

/* The answer is in `frames`. */
static void ask_again(void) {
    uint8_t ask[QRES_STREAM_ASK_MAX];
    size_t size = qres_stream_receiver_ask(&receiver, ask);

    assert_true(size > 0);
    assert_int_equal(qres_stream_sender_hear(&sender, ask, size), QRES_OK);
    pull_frames();
}

/* Frames 1 to 6, of a row each, are lost; a DIGEST tells of them. */
static void lose_six(int is_key, uint64_t due) {
    begin(0);
    sender.is_warm = (uint8_t)!is_key;
    for (int i = 1; i < 7; i++) {
        push(100 + i * i * 37 % 1000, 7);
    }
    qres_stream_sender_flush(&sender);
    pull_frames();
    assert_int_equal(frames.count, 7);
    assert_int_equal(frames.bytes[0][0] & 7,
                     is_key ? QRES_FRAME_COLD : QRES_FRAME_WARM);
    qres_stream_receiver_tick(&receiver, due);
    assert_int_equal(give(6), QRES_E_GAP);
    drain();
    ask_again();
    assert_int_equal(frames.count, 4);
}

static void a_key_sent_again_ends_no_loss(void **state) {
    (void)state;
    for (uint64_t due = 0; due < 8; due += 7) { /* without a clock, with one */
        lose_six(1, due);
        assert_int_equal(give(0), QRES_OK);
        drain();
        assert_int_equal(receiver.row, 2);
        ask_again();
        assert_int_equal(frames.bytes[0][1], 2);
    }
}

/* Also if frames that are sent again come out of order, and one by one. */
static void all_that_was_heard_of_is_asked_for(void **state) {
    (void)state;
    lose_six(0, 7);
    assert_int_equal(give(1), QRES_E_GAP);
    for (unsigned number = 1; number < 7; number++) {
        ask_again();
        assert_int_equal(frames.bytes[0][1], number);
        assert_int_equal(give(0), QRES_OK);
        drain();
    }
    assert_int_equal(receiver.is_lost, 0);
    assert_int_equal(receiver.row, sender.row);
}

static void a_key_ends_a_loss(void **state) {
    uint8_t ask[QRES_STREAM_ASK_MAX];
    size_t size;

    (void)state;
    begin(0);
    for (int i = 1; i < 300; i++) {
        push(100 + i * i * 37 % 1000,
             7); /* all lost, and gone from the buffer */
        pull_frames();
    }
    assert_int_equal(give(0), QRES_E_GAP);
    drain();
    size = qres_stream_receiver_ask(&receiver, ask);
    assert_int_equal(qres_stream_sender_hear(&sender, ask, size), QRES_OK);
    push(-5, 7);
    pull_frames();
    assert_int_equal(frames.bytes[0][0] & 7, QRES_FRAME_COLD);
    assert_int_equal(give(0), QRES_OK);
    /* Number 0 came round: to be safe, the first row is taken back, too. */
    assert_unknown(0, 300);
    assert_row(300, -5, QRES_STATUS_EXACT);
    drain();
    assert_int_equal(sender.keys, 2);
}

static void silence_without_end_is_no_silence(void **state) {
    struct effect effect;
    unsigned provisional = 0;

    (void)state;
    begin(0);
    qres_stream_receiver_tick(&receiver, 1000);
    while (pull(&effect) && effect.statuses[0] == QRES_STATUS_PROVISIONAL) {
        provisional++;
    }
    assert_int_equal(provisional, 2 * HEARTBEAT);
    assert_int_equal(effect.statuses[0], QRES_STATUS_UNKNOWN);
    assert_int_equal(effect.what.index + effect.what.count, 1000);
}

static void a_sender_that_forgot_its_epoch_learns_it(void **state) {
    struct qres_stream_sender_config config = {
        .epoch = 9, .row = 0, .buffer_size = BUFFER_SIZE};
    uint8_t ask[QRES_STREAM_ASK_MAX];
    size_t size;

    (void)state;
    begin(0);
    assert_int_equal(qres_stream_sender_init(&sender, &link, &config,
                                             sender_memory,
                                             sizeof sender_memory),
                     QRES_OK);
    push(1, 1);
    pull_frames();
    assert_int_equal(give(0), QRES_OK); /* a greater one */
    assert_row(0, 1, QRES_STATUS_EXACT);
    drain();
    config.epoch = 2;
    assert_int_equal(qres_stream_sender_init(&sender, &link, &config,
                                             sender_memory,
                                             sizeof sender_memory),
                     QRES_OK);
    push(2, 2);
    pull_frames();
    assert_int_equal(give(0), QRES_E_LATE);
    qres_stream_receiver_tick(&receiver, 100);
    drain();
    size = qres_stream_receiver_ask(&receiver, ask);
    assert_true(size > 0);
    assert_int_equal(qres_stream_sender_hear(&sender, ask, size), QRES_OK);
    assert_int_equal(sender.config.epoch, 10);
    push(3, 3);
    pull_frames();
    assert_int_equal(give(0), QRES_OK);
}

/* The last that a receiver takes; a sender does not begin beyond it. */
static void epochs_and_rows_have_an_end(void **state) {
    struct qres_stream_sender_config config = {
        .epoch = UINT32_MAX, .row = 0, .buffer_size = BUFFER_SIZE};

    (void)state;
    begin(0);
    assert_int_equal(qres_stream_sender_init(&sender, &link, &config,
                                             sender_memory,
                                             sizeof sender_memory),
                     QRES_E_ARG);
    config.epoch = UINT32_MAX - 1;
    config.row = (uint64_t)INT64_MAX + 1;
    assert_int_equal(qres_stream_sender_init(&sender, &link, &config,
                                             sender_memory,
                                             sizeof sender_memory),
                     QRES_E_ARG);
    config.row = 0;
    assert_int_equal(qres_stream_sender_init(&sender, &link, &config,
                                             sender_memory,
                                             sizeof sender_memory),
                     QRES_OK);
    push(1, 1);
    pull_frames();
    assert_int_equal(give(0), QRES_OK);
    assert_row(0, 1, QRES_STATUS_EXACT);
}

static void ends_that_differ_notice(void **state) {
    struct effect effect;
    unsigned unknown = 0;

    (void)state;
    begin(2);
    for (int i = 0; i < 10; i++) {
        push(100, 7);
    }
    qres_stream_receiver_tick(&receiver, 11);
    drain();
    sender.twin.channels[0].model.last++; /* a fault of memory */
    qres_stream_sender_flush(&sender);
    pull_frames();
    assert_int_equal(frames.count, 2);
    assert_int_equal(give(0), QRES_E_CHECKSUM);
    while (pull(&effect)) {
        unknown += (unsigned)effect.what.count *
                   (effect.statuses[0] == QRES_STATUS_UNKNOWN);
    }
    assert_int_equal(unknown, 11); /* all since the key */
    push(500, 7);
    pull_frames();
    assert_int_equal(give(0), QRES_E_GAP); /* only a key will do */
}

int main(void) {
    struct rows rows = {.count = 0};

    ROWS_TEST(&rows, what_is_expected_is_not_sent);
    ROWS_TEST(&rows, surprise_is_sent_at_once);
    ROWS_TABLE(&rows, cells_come_as_they_are, cell_rows);
    ROWS_TEST(&rows, rows_wait_for_each_other);
    ROWS_TEST(&rows, better_weights_are_installed);
    ROWS_TEST(&rows, digests_ride_on_rows);
    ROWS_TEST(&rows, a_digest_that_rides_is_looked_at);
    ROWS_TEST(&rows, a_storm_allows_less_silence);
    ROWS_TEST(&rows, a_steady_link_reports_a_storm_once);
    ROWS_TEST(&rows, a_sensor_that_stands_still_is_told);
    ROWS_TEST(&rows, a_loss_is_asked_for_and_filled);
    ROWS_TEST(&rows, a_key_sent_again_ends_no_loss);
    ROWS_TEST(&rows, all_that_was_heard_of_is_asked_for);
    ROWS_TEST(&rows, a_key_ends_a_loss);
    ROWS_TEST(&rows, silence_without_end_is_no_silence);
    ROWS_TEST(&rows, a_sender_that_forgot_its_epoch_learns_it);
    ROWS_TEST(&rows, epochs_and_rows_have_an_end);
    ROWS_TEST(&rows, ends_that_differ_notice);
    return rows_run("stream", &rows);
}
