/*
 * test_planner.c: steps, schema texts, airtime, and the simulated sender.
 *
 * Tests: host/radio/uplink.
 */
#include <math.h>

#include "radio_uplink_private.h"
#include "qres_uplink.h" /* with the firmware's default limits */
#include "rows.h"

#define VALUE_COUNT 300
#define ROW_COUNT   1200

static const struct step_case {
    const char *name;
    double start;
    double step;
    size_t every; /* the values in between are 0 */
    double stray; /* replaces one value, unless it is 0 */
    uint32_t multiplier;
    uint32_t divisor;
} step_cases[] = {
    {"integers", -20, 1, 1, 0, 1, 1},
    {"two decimals", 20, 0.01, 1, 0, 1, 100},
    {"a common divisor", 1, 0.002, 1, 0, 1, 500},
    {"multiples of ten", 0, 10, 1, 0, 10, 1},
    {"three tenths", 0, 0.3, 1, 0, 3, 10},
    {"a binary fraction", 1000, 1.0 / 256, 1, 0, 1, 256},
    {"a stray with many digits", 20, 0.1, 1, 21.333333333, 1, 10},
    {"a stray that exceeds 32 bits", 20, 0.1, 1, 9.9e37, 1, 10},
    {"one more digit is kept", 20, 0.1, 1, 21.37, 1, 100},
    {"rare values among zeros", 0, 0.254, 100, 0.254, 1, 1000},
    {"a constant has no divisor", 3.3, 0, 1, 0, 1, 10},
    {"too large for 32 bits", 1e12, 1, 1, 0, 1000, 1},
    {"too many digits for 32 bits", 1000, 1.0 / 7, 1, 0, 1, 1000000},
};

static void test_step(void **state) {
    const struct step_case *row = *state;
    struct uplink_column column;
    double values[VALUE_COUNT];

    for (size_t i = 0; i < VALUE_COUNT; i++) {
        values[i] =
            i % row->every == 0 ? row->start + row->step * (double)(i % 37) : 0;
    }
    values[7] = (double)NAN;
    values[150] = row->stray != 0 ? row->stray : values[150];
    planner_step_choose(values, VALUE_COUNT, &column);
    assert_int_equal(column.multiplier, row->multiplier);
    assert_int_equal(column.divisor, row->divisor);
}

static void test_float32_digits_are_ignored(void **state) {
    struct uplink_column column;
    double values[VALUE_COUNT];

    (void)state;
    for (size_t i = 0; i < VALUE_COUNT; i++) {
        values[i] = (double)(float)((double)(5827 + i) / 1000);
    }
    planner_step_choose(values, VALUE_COUNT, &column);
    assert_int_equal(column.multiplier, 1);
    assert_int_equal(column.divisor, 1000);
}

static const struct name_case {
    const char *name;
    const char *expected;
} name_cases[] = {{"T (degC)", "T_degC"},
                  {"max. wv (m/s)", "max_wv_m_s"},
                  {"pm2.5", "pm2.5"},
                  {"2m wind", "c2m_wind"},
                  {"(%)", "value"}};

static void test_name(void **state) {
    const struct name_case *row = *state;
    char name[UPLINK_NAME_MAX + 1];

    planner_schema_name(row->name, name);
    assert_string_equal(name, row->expected);
}

/* Each is the shortest text of its content. */
static const struct text_case {
    const char *name;
} text_cases[] = {{"1m a"},
                  {"90s+3 a*3/10=5 b=0,20 c=0,26,12,0,-7"},
                  {"15.625ms a=-2147483647,56,0,1000000 b/2=0,26,12,0,0,0,9"},
                  {"31d+8 a b c=1,2,3,4,5,1,-6"}};

static void test_text_round_trip(void **state) {
    const struct text_case *row = *state;
    struct uplink_schema schema;
    struct fault fault = {0};

    assert_int_equal(uplink_schema_parse(row->name, &schema, &fault), 0);
    schema.text[0] = '\0';
    assert_int_equal(planner_schema_write(&schema, &fault), 0);
    assert_string_equal(schema.text, row->name);
}

/* Full payloads at the data rates of EU868 and US915, in tenths of a ms. */
static void test_airtime(void **state) {
    (void)state;
    assert_int_equal(lround(10 * planner_airtime_ms(51, 12)), 27935);
    assert_int_equal(lround(10 * planner_airtime_ms(51, 11)), 15606);
    assert_int_equal(lround(10 * planner_airtime_ms(11, 10)), 3707);
    assert_int_equal(lround(10 * planner_airtime_ms(115, 9)), 6769);
    assert_int_equal(lround(10 * planner_airtime_ms(222, 7)), 3689);
}

static void test_link_statistics(void **state) {
    (void)state;
    for (unsigned burst = 0; burst <= 4; burst += 4) {
        struct planner_link link;
        unsigned losses = 0;
        unsigned runs = 0;
        bool was_lost = false;

        planner_link_init(&link, 0.2, burst, 1);
        for (unsigned i = 0; i < 100000; i++) {
            bool is_lost = planner_link_loses(&link);

            losses += is_lost;
            runs += is_lost && !was_lost;
            was_lost = is_lost;
        }
        assert_in_range(losses, 19000, 21000);
        assert_in_range(100 * losses / runs, burst != 0 ? 380 : 120,
                        burst != 0 ? 420 : 130);
    }
}

/* Constant rows fill the default ring long before they fill a frame. */
static void test_ring_is_that_of_the_firmware(void **state) {
    static qres_uplink up;
    const struct planner_firmware firmware = {
        .payload = QRES_UPLINK_ROOM, .wait = 255, .ring = QRES_UPLINK_RING};
    struct uplink_schema schema;
    struct fault fault = {0};
    struct planner_sender *sender;
    int32_t row[6] = {0};
    uint64_t seed = 1;

    (void)state;
    assert_int_equal(PLANNER_DEFAULT_COLUMNS, QRES_UPLINK_COLUMNS);
    assert_int_equal(PLANNER_DEFAULT_RING, QRES_UPLINK_RING);
    assert_int_equal(PLANNER_DEFAULT_ROOM, QRES_UPLINK_ROOM);
    assert_int_equal(uplink_schema_parse("1s+2 a b c d e f", &schema, &fault),
                     0);
    sender = planner_sender_create(&schema, &firmware);
    assert_non_null(sender);
    qres_uplink_init(&up, schema.text, 255);
    for (unsigned i = 0; i < 600; i++) {
        uint8_t expected[QRES_UPLINK_ROOM];
        uint8_t frame[UPLINK_FRAME_MAX];
        size_t size;

        row[i % 6] += i % 300 < 60 ? (int32_t)(random_u64(&seed) % 400) : 0;
        qres_uplink_add(&up, row);
        planner_sender_add(sender, row);
        do {
            size = qres_uplink_poll(&up, expected, QRES_UPLINK_ROOM);
            assert_int_equal(planner_sender_poll(sender, frame), size);
            assert_memory_equal(frame, expected, size);
        } while (size != 0);
    }
    assert_true(planner_sender_ring_needed(sender) > QRES_UPLINK_RING);
    planner_sender_destroy(sender);
}

/* a's changes have a momentum of 3/4, and b changes by -2 times as much. */
static void test_prior_finds_weights_despite_outliers(void **state) {
    static int32_t values[ROW_COUNT][2];
    const struct planner_rows rows = {&values[0][0], ROW_COUNT, 2};
    const struct planner_firmware firmware = {.payload = 51, .wait = 255};
    struct uplink_schema schema;
    struct fault fault = {0};
    uint64_t seed = 2;
    int32_t change = 0;
    int32_t level = 100000;

    (void)state;
    for (size_t i = 0; i < ROW_COUNT; i++) {
        change = change * 3 / 4 + (int32_t)(random_u64(&seed) % 81) - 40;
        level += change;
        values[i][0] = i % 200 == 99 ? -9999999 : level;
        values[i][1] = i % 150 == 7 ? UPLINK_MISSING : -2 * level;
    }
    assert_int_equal(uplink_schema_parse("1s a b", &schema, &fault), 0);
    assert_int_equal(planner_prior_fit(&schema, &rows, &firmware, &fault), 0);
    assert_in_range(schema.columns[0].prior.centre, 90000, 110000);
    assert_in_range(schema.columns[0].prior.weights[0], 600, 900);
    assert_in_range(-schema.columns[1].prior.other_weight, 2000, 2100);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_step, step_cases);
    ROWS_TEST(&rows, test_float32_digits_are_ignored);
    ROWS_TABLE(&rows, test_name, name_cases);
    ROWS_TABLE(&rows, test_text_round_trip, text_cases);
    ROWS_TEST(&rows, test_airtime);
    ROWS_TEST(&rows, test_link_statistics);
    ROWS_TEST(&rows, test_ring_is_that_of_the_firmware);
    ROWS_TEST(&rows, test_prior_finds_weights_despite_outliers);
    return rows_run("planner", &rows);
}
