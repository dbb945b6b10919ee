/*
 * test_file_measure.c: the statistics of a page against their definition.
 *
 * Tests: module file. Spec: spec/format.md 3.5.
 */
#include "drawn_quick.h"
#include "index.h"
#include "rows.h"

static void expect_statistics(enum qres_type type, const int64_t *cells,
                              size_t count) {
    const struct qres_column column = {.type = (uint8_t)type};
    struct qres_index_column expected = {0};
    struct qres_index_column found;

    for (size_t i = 0; i < count; i++) {
        int64_t order;

        if (cells[i] == qres_type_missing(type)) {
            expected.missing++;
        } else if (qres_type_order(type, cells[i], &order)) {
            expected.min = !expected.has_range || order < expected.min
                               ? order
                               : expected.min;
            expected.max = !expected.has_range || order > expected.max
                               ? order
                               : expected.max;
            expected.has_range = 1;
        }
    }
    qres_index_measure(&column, cells, count, &found);
    assert_memory_equal(&found, &expected, sizeof found);
}

static void every_type_and_shape(void **state) {
    int64_t cells[1000];

    (void)state;
    for (enum qres_type type = 0; type < QRES_TYPE_BYTES; type++) {
        for (unsigned shape = 0; shape < DRAWN_COUNT; shape++) {
            quick_draw(shape, type, 1, cells, 1000);
            for (size_t first = 0; first < 900; first += 7) {
                expect_statistics(type, cells + first, 1 + first % 41);
            }
        }
    }
}

static void infinities_are_in_the_range(void **state) {
    const int64_t narrow[8] = {0x7f800000, 0x7f800001, 0xff800000, 0xff800001};
    const int64_t wide[8] = {0x7ff0000000000000, 0x7ff0000000000001,
                             -0x10000000000000, -0xfffffffffffff};

    (void)state;
    expect_statistics(QRES_TYPE_F32, narrow, 8);
    expect_statistics(QRES_TYPE_F64, wide, 8);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, every_type_and_shape);
    ROWS_TEST(&rows, infinities_are_in_the_range);
    return rows_run("file_measure", &rows);
}
