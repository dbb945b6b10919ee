/*
 * test_front_forward.c: qres_cells_forward against the conversion of one cell.
 *
 * Tests: module front. Spec: spec/format.md 4.3.
 */
#include "qres/cells.h"
#include "qres/divisor.h"
#include "qres/nudge.h"
#include "rows.h"

#define COUNT 8195

/* Cells of the front end, their neighbours, powers of two and any bits. */
static int64_t draw_cell(enum qres_type type, const struct qres_front_map *map,
                         uint64_t *seed) {
    uint64_t choice = random_u64(seed);
    int64_t integer =
        qres_asr64(qres_int64(random_u64(seed)), choice >> 8 & 63);
    uint64_t cell = (uint64_t)qres_front_map_backward(map, integer);

    if (choice % 8 == 0) {
        cell = random_u64(seed);
    }
    if ((choice >> 16) % 8 == 0) {
        cell &= ~(uint64_t)0 << (type == QRES_TYPE_F32 ? 23 : 52);
    }
    if ((choice >> 24) % 4 == 0) {
        cell += ((choice >> 32) % 5 - 2)
                << (map->narrow && choice % 2 ? 29 : 0);
    }
    return qres_int64(type == QRES_TYPE_F32 ? (uint32_t)cell : cell);
}

static void compare(enum qres_type type, struct qres_front front) {
    static int64_t cells[COUNT];
    static int64_t integers[COUNT];
    static uint8_t nearness[COUNT];
    static uint64_t seed = 61;
    struct qres_front_map map;
    size_t inexact;

    assert_int_equal(qres_front_map_init(&map, type, &front), QRES_OK);
    for (size_t i = 0; i < COUNT; i++) {
        /* A kernel may hand over to another if many cells fail. */
        cells[i] = i < COUNT / 2 && i % 16 != 0
                       ? qres_front_map_backward(&map, (int64_t)i - 999)
                       : draw_cell(type, &map, &seed);
    }
    inexact =
        qres_cells_forward(&map, cells[5], cells, COUNT, integers, nearness);
    for (size_t i = 0; i < COUNT; i++) {
        int64_t integer = 0;
        enum qres_nearness expected =
            cells[i] == cells[5] ? QRES_NEARNESS_NONE
                                 : qres_nudge_forward(&map, cells[i], &integer);

        assert_int_equal(nearness[i], expected);
        assert_true(expected == QRES_NEARNESS_NONE || integers[i] == integer);
        inexact -= expected != QRES_NEARNESS_EXACT;
    }
    assert_int_equal(inexact, 0);
}

static void compare_floats(struct qres_front front) {
    compare(QRES_TYPE_F32, front);
    compare(QRES_TYPE_F64, front);
    front.narrow = 1;
    compare(QRES_TYPE_F64, front);
}

static void integers_and_decimals_agree(void **state) {
    static const uint64_t steps[] = {
        0, 2, 3, 25, 10737418, 0x7fffffffffff, QRES_FRONT_STEP_MAX};

    (void)state;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        struct qres_front front = {.step = steps[i]};

        compare(QRES_TYPE_I64, front);
        front.base = QRES_BASE_DECIMAL;
        for (; front.places <= QRES_PLACES_MAX; front.places++) {
            compare_floats(front);
        }
    }
}

static void units_agree(void **state) {
    uint64_t seed = 62;

    (void)state;
    for (unsigned i = 0; i < 190; i++) {
        struct qres_front front = {.base = QRES_BASE_DECIMAL,
                                   .step = i % 3 == 0 ? 2 + i : 0};
        uint64_t divisor = random_u64(&seed) >> (i * 5 % 64) | 1;
        int32_t places = (int32_t)i - 63 - (int32_t)qres_bit_length64(divisor);

        assert_int_equal(qres_divisor_init(&front.unit, divisor, places),
                         QRES_OK);
        compare_floats(front);
    }
}

static void bits_and_digits_agree(void **state) {
    (void)state;
    compare_floats((struct qres_front){.base = QRES_BASE_ORDERED});
    for (unsigned i = 0; i < 8 * QRES_BASE_DIGITS_MAX; i++) {
        compare(QRES_TYPE_F64,
                (struct qres_front){.base = QRES_BASE_DIGITS,
                                    .digits = (uint8_t)(1 + i / 8)});
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, integers_and_decimals_agree);
    ROWS_TEST(&rows, units_agree);
    ROWS_TEST(&rows, bits_and_digits_agree);
    return rows_run("front forward", &rows);
}
