/*
 * test_front_nudge.c: floats next to decimals are found, coded, given back.
 *
 * Tests: room front. Spec: spec/format.md 5.13.
 */
#include <string.h>

#include "qres/nudge.h"
#include "rows.h"

#define COUNT 3000

static struct qres_front_map decimals(enum qres_type type, uint8_t narrow,
                                      uint8_t places) {
    struct qres_front front = {
        .base = QRES_BASE_DECIMAL, .narrow = narrow, .places = places};
    struct qres_front_map map;

    assert_int_equal(qres_front_map_init(&map, type, &front), QRES_OK);
    return map;
}

static int64_t bits64(double value) {
    int64_t bits;

    memcpy(&bits, &value, sizeof bits);
    return bits;
}

static int64_t bits32(float value) {
    uint32_t bits;

    memcpy(&bits, &value, sizeof bits);
    return (int64_t)bits;
}

struct found_row {
    const char *name;
    double value;
    uint8_t places;
    int nudge;
    double meant;
};

static const struct found_row found_rows[] = {
    {"0.1 x 3", 0.30000000000000004, 1, 1, 0.3},
    {"the other side of zero", -0.30000000000000004, 1, -1, -0.3},
    {"below", 0.20199999999999999, 3, -1, 0.202},
    {"a decimal", 0.3, 1, 0, 0.3},
    {"a third", 1.0 / 3, 3, 0, 1.0 / 3},
    {"too many digits", 123456789012.34567, 5, 0, 123456789012.34567},
    {"nothing", 0.0, 1, 0, 0.0},
    {"a denormal", 4.9e-324, 1, 0, 4.9e-324},
    {"large", 1e300, 1, 0, 1e300},
};

static void finds_what_was_meant(void **state) {
    const struct found_row *row = *state;
    struct qres_front_map map = decimals(QRES_TYPE_F64, 0, row->places);
    int64_t cell = bits64(row->value);

    assert_int_equal(qres_nudge_find(&map, &cell), row->nudge);
    assert_true(cell == bits64(row->meant));
    assert_true(qres_nudge_apply(&map, cell, row->nudge) == bits64(row->value));
}

static void knows_no_nudge_of_other_bases(void **state) {
    struct qres_front_map map = decimals(QRES_TYPE_F64, 1, 1);
    int64_t cell = bits64(0.30000000000000004);

    (void)state;
    assert_int_equal(qres_nudge_find(&map, &cell), 0);
    map = decimals(QRES_TYPE_F64, 0, 1);
    map.base = QRES_BASE_ORDERED;
    assert_int_equal(qres_nudge_find(&map, &cell), 0);
}

/* Whatever a gain of a tenth makes of a reading is next to a decimal. */
static void finds_all_multiples_of_a_gain(void **state) {
    struct qres_front_map wide = decimals(QRES_TYPE_F64, 0, 1);
    struct qres_front_map small = decimals(QRES_TYPE_F32, 0, 1);
    int64_t k;

    (void)state;
    for (int64_t i = -30000; i < 30000; i++) {
        assert_true(qres_nudge_forward(&wide, bits64(0.1 * (double)i), &k) !=
                        QRES_NEARNESS_NONE &&
                    k == i);
        if (i != 0) {
            assert_true(qres_nudge_forward(&small, bits32(0.1F * (float)i),
                                           &k) != QRES_NEARNESS_NONE &&
                        k == i);
        }
    }
}

static void nudges_come_back(void **state) {
    static struct qres_nudge_memory memory[1 << QRES_NUDGE_MEMORY_BITS];
    static uint8_t bytes[32 * COUNT];
    static int nudges[COUNT];
    struct qres_nudge_coder coder;
    struct qres_range_encoder out;
    struct qres_range_decoder in;
    uint64_t seed = 11;

    (void)state;
    qres_nudge_init(&coder, memory, 7);
    qres_range_encoder_init(&out, bytes, sizeof bytes);
    for (unsigned i = 0; i < COUNT; i++) {
        uint64_t x = random_u64(&seed);

        nudges[i] = i < 100 ? (int)(i % 31) - 15 : (int)(x >> 40) % 16;
        nudges[i] *= x % 3 == 0;
        qres_nudge_put(&coder, &out, i % 211, nudges[i]);
    }
    assert_int_equal(qres_range_encoder_finish(&out), QRES_OK);
    qres_nudge_init(&coder, memory, 7);
    qres_range_decoder_init(&in, bytes, out.position);
    for (unsigned i = 0; i < COUNT; i++) {
        assert_int_equal(qres_nudge_get(&coder, &in, i % 211), nudges[i]);
    }
    assert_true(qres_range_decoder_is_done(&in));
}

static void runs_equal_single_nudges(void **state) {
    static struct qres_nudge_memory memory[1 << 7];
    static int64_t cells[2][60000];
    static uint8_t bytes[60000];
    const struct qres_front_map map = {.wide = 1};
    struct qres_nudge_coder coder;
    struct qres_range_encoder out;
    struct qres_range_decoder in;
    uint64_t seed = 12;

    (void)state;
    for (unsigned odds = 3; odds < 100000; odds *= 7) {
        qres_nudge_init(&coder, memory, 7);
        qres_range_encoder_init(&out, bytes, sizeof bytes);
        for (unsigned i = 0; i < 60000; i++) {
            uint64_t x = random_u64(&seed);
            int nudge = x % odds == 0 ? (int)(x >> 62) - 2 : 0;

            cells[0][i] = (int64_t)(x >> 20 & 63);
            /* In the second half, some numbers of each sign are always off. */
            if (i >= 30000) {
                nudge += cells[0][i] % 5 == 0 ? -3 : 0;
                cells[0][i] |= cells[0][i] % 2 == 0 ? INT64_MIN : 0;
            }
            cells[1][i] = qres_nudge_apply(&map, cells[0][i], nudge);
            qres_nudge_put(&coder, &out, (uint64_t)cells[0][i], nudge);
        }
        assert_int_equal(qres_range_encoder_finish(&out), QRES_OK);
        qres_nudge_init(&coder, memory, 7);
        qres_range_decoder_init(&in, bytes, out.position);
        qres_nudge_restore(&coder, &in, &map, cells[0], cells[0], 60000);
        assert_memory_equal(cells[0], cells[1], sizeof cells[0]);
        assert_true(qres_range_decoder_is_done(&in));
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, finds_what_was_meant, found_rows);
    ROWS_TEST(&rows, runs_equal_single_nudges);
    ROWS_TEST(&rows, knows_no_nudge_of_other_bases);
    ROWS_TEST(&rows, finds_all_multiples_of_a_gain);
    ROWS_TEST(&rows, nudges_come_back);
    return rows_run("front nudge", &rows);
}
