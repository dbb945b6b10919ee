/*
 * test_anomaly.c: awkward series cause neither floods of events nor deafness.
 *
 * Tests: module anomaly. Spec: spec/anomaly.md.
 */
#include <string.h>

#include "qres/anomaly.h"
#include "qres/hash.h"
#include "qres/trend.h"
#include "rows.h"

#define DAY_S 86400

/* Nearly normal, with a standard deviation of 100. */
static int64_t draw_noise(uint64_t *rng) {
    int64_t sum = -1020;

    for (unsigned i = 0; i < 8; i++) {
        *rng = *rng * UINT64_C(6364136223846793005) + 1;
        sum += (int64_t)(*rng >> 56);
    }
    return sum * 100 / 209;
}

enum shape {
    CYCLE,
    COARSE,
    NOISE,
    ZERO,
    CONSTANT,
    COUNTER,
    WRAPPING,
    LARGE,
    ON_OFF
};
enum fault { SPIKE, SHIFT, RAMP, NOISY, STUCK };

static const struct scenario {
    const char *name;
    int64_t size;    /* of the fault */
    int64_t delay;   /* samples within which it must be reported */
    int64_t wild_at; /* row plus 1 */
    int64_t wild_count;
    enum shape shape;
    enum fault fault;
    int is_fast; /* 1 Hz, else one sample per minute */
    int has_gaps;
    int exponent;
} scenarios[] = {
    {"spike within the daily range", .size = 1500},
    {"tiny unit", .size = 1500, .exponent = -900},
    {"huge unit", .size = 1500, .exponent = 900},
    {"small shift in noise", .shape = NOISE, .fault = SHIFT, .size = 200,
     .delay = 30},
    {"more noise", .fault = NOISY, .delay = 30},
    {"no more noise", .fault = STUCK, .delay = 60},
    {"gaps", .size = 1500, .has_gaps = 1},
    {"constant", .shape = CONSTANT, .size = 1},
    {"zeros", .shape = ZERO, .size = 1},
    {"zeros and a wild value", .shape = ZERO, .size = 1, .wild_at = 500,
     .wild_count = 1},
    {"constant and a wild value", .shape = CONSTANT, .size = 1, .wild_at = 500,
     .wild_count = 1},
    {"constant and an early wild value", .shape = CONSTANT, .size = 1,
     .wild_at = 50, .wild_count = 1},
    {"counter jumps", .shape = COUNTER, .fault = SHIFT, .size = 2000},
    {"counter stalls", .shape = COUNTER, .fault = STUCK},
    {"counter with gaps", .shape = COUNTER, .fault = SHIFT, .size = 2000,
     .has_gaps = 1},
    {"counter and a wild value", .shape = COUNTER, .fault = STUCK, .wild_at = 9,
     .wild_count = 1},
    {"wrapping counter", .shape = WRAPPING, .fault = STUCK},
    {"wild first value", .size = 1500, .wild_at = 1, .wild_count = 1},
    {"wild second value", .size = 1500, .wild_at = 2, .wild_count = 1},
    {"wild value in the warm-up", .size = 1500, .wild_at = 60, .wild_count = 1},
    {"wild value shortly before", .size = 1500, .wild_at = 11700,
     .wild_count = 1},
    {"wild value just before", .size = 9000, .wild_at = 11860, .wild_count = 1},
    {"fifty wild values", .size = 1500, .wild_at = 11000, .wild_count = 50},
    {"shift just after a wild value", .shape = NOISE, .fault = SHIFT,
     .size = 1000, .wild_at = 11876, .wild_count = 1},
    {"fill values at the start", .size = 1500, .wild_at = 1, .wild_count = 40},
    {"counter with a wild warm-up", .shape = COUNTER, .fault = STUCK,
     .wild_at = 90, .wild_count = 1},
    {"large counter", .shape = LARGE, .fault = STUCK},
    {"half power", .shape = ON_OFF, .size = 50, .wild_at = 500,
     .wild_count = 1},
    {"spike at 1 Hz", .size = 1500, .is_fast = 1},
    {"coarse sensor at 1 Hz", .shape = COARSE, .size = 3000, .is_fast = 1},
    {"slow drift at 1 Hz", .fault = RAMP, .size = 2, .delay = 3600,
     .is_fast = 1},
};

static int64_t normal_value(enum shape shape, int64_t time_s, int64_t noise) {
    int64_t cycle =
        20000 + (int64_t)qres_abs64(time_s % DAY_S - DAY_S / 2) / 8 + noise;
    const int64_t values[] = {cycle,
                              cycle / 1000 * 1000,
                              noise,
                              0,
                              500,
                              30 * time_s + noise,
                              time_s / 60 % 256,
                              INT64_C(1000000000000) + time_s / 10,
                              time_s / 3000 % 2 * 100};

    return values[shape];
}

/* The fault begins after 8.25 days, and so after a change of generation. */
static void finds_the_fault_without_a_flood(void **state) {
    const struct scenario *row = *state;
    const int64_t interval_s = row->is_fast ? 1 : 60;
    const int64_t onset = DAY_S * 33 / 4 / interval_s;
    struct qres_anomaly detector = {0};
    struct qres_anomaly_sample sample = {0};
    unsigned counts[3] = {0}; /* on the first day, later, and in the fault */
    uint64_t rng = 1;

    for (int64_t i = 0; i <= onset + row->delay; i++) {
        int64_t noise = draw_noise(&rng);
        int64_t value = normal_value(row->shape, i * interval_s, noise);
        const int64_t faulty[] = {value + row->size, value + row->size,
                                  value + row->size * (i - onset),
                                  value + 2 * noise, sample.value};
        int is_wild =
            i + 1 >= row->wild_at && i + 1 < row->wild_at + row->wild_count;
        struct qres_anomaly_event event;

        if (row->has_gaps && (i % 900 > 600 || i % 37 == 20)) {
            continue;
        }
        sample.value = is_wild     ? INT64_MAX
                       : i < onset ? value
                                   : faulty[row->fault];
        sample.time_ms = 1000 * i * interval_s;
        sample.exponent = (int16_t)row->exponent;
        if (qres_anomaly_step(&detector, &sample, 0, &event)) {
            counts[i >= onset ? 2 : i * interval_s >= DAY_S]++;
        }
    }
    assert_in_range(counts[0], 0, 10);
    assert_in_range(counts[1], 0, 4);
    assert_in_range(counts[2], 1, 3);
}

static void learns_a_recurring_spike(void **state) {
    struct qres_anomaly detector = {0};
    struct qres_anomaly_event event;
    unsigned count = 0;

    (void)state;
    for (int64_t i = 1; i < DAY_S; i++) {
        const struct qres_anomaly_sample sample = {
            .value = i % 3600 == 0 ? 900 : 100 + i % 7, .time_ms = 1000 * i};

        if (qres_anomaly_step(&detector, &sample, 0, &event)) {
            assert_int_equal(i, 3600 * ++count);
            assert_int_equal(event.kind, QRES_ANOMALY_RANGE);
            assert_int_equal(
                qres_asr64(event.nearest, (unsigned)-event.exponent), 106);
        }
    }
    assert_int_equal(count, 4);
}

static void rejects_damaged_state(void **state) {
    struct qres_anomaly detector = {0};
    uint8_t bytes[QRES_ANOMALY_PACKED_SIZE];

    (void)state;
    qres_anomaly_pack(&detector, bytes);
    for (size_t i = 0; i < sizeof bytes; i++) {
        detector.votes = 1;
        bytes[i] ^= 1;
        assert_int_equal(qres_anomaly_unpack(&detector, bytes), QRES_E_DATA);
        assert_int_equal(detector.votes, 0);
        bytes[i] ^= 1;
    }
    bytes[3] = 2;
    qres_store32(bytes + sizeof bytes - 4,
                 qres_crc32c(0, bytes, sizeof bytes - 4));
    assert_int_equal(qres_anomaly_unpack(&detector, bytes), QRES_E_VERSION);
    detector.baseline.known_count = QRES_ANOMALY_RANGE_COUNT + 1;
    qres_anomaly_pack(&detector, bytes);
    assert_int_equal(qres_anomaly_unpack(&detector, bytes), QRES_E_DATA);
    detector.previous = INT64_MIN;
    qres_anomaly_pack(&detector, bytes);
    assert_int_equal(qres_anomaly_unpack(&detector, bytes), QRES_E_DATA);
}

static void warns_only_of_a_steep_trend(void **state) {
    struct qres_trend trends[4] = {{0}};
    uint64_t rng = 1;
    int64_t walk = 0;
    int64_t wave = 0;

    (void)state;
    for (int64_t i = 0; i < 20000; i++) {
        int64_t noise = draw_noise(&rng);

        walk += noise;
        wave += (i / 100 % 2 != 0 ? -100 : 100) + noise / 10;
        assert_int_equal(qres_trend_step(&trends[0], noise), 0);
        assert_int_equal(qres_trend_step(&trends[1], walk), 0);
        assert_int_equal(qres_trend_step(&trends[2], 1000000000 * i), 0);
        assert_int_equal(qres_trend_step(&trends[3], wave), 0);
    }
    assert_int_equal(qres_trend_step(&trends[3], wave - 300), 0);
    assert_int_equal(qres_trend_step(&trends[3], wave - 600), -1);
    assert_int_equal(qres_trend_step(&trends[3], wave - 600), 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, finds_the_fault_without_a_flood, scenarios);
    ROWS_TEST(&rows, learns_a_recurring_spike);
    ROWS_TEST(&rows, rejects_damaged_state);
    ROWS_TEST(&rows, warns_only_of_a_steep_trend);
    return rows_run("anomaly", &rows);
}
