/*
 * test_codec_choice.c: the choice between a quick page and slower coders.
 *
 * Tests: module codec. Spec: spec/quick.md 5.
 */
#include <string.h>

#include "drawn_quick.h"
#include "internal/effort.h"
#include "rows.h"

#define COUNT 9000

static uint64_t work[QRES_PAGE_WORK_SIZE(COUNT) / 8 + 1];
static int64_t cells[COUNT];
static int64_t back[COUNT];
static int64_t alphabet[QRES_ALPHABET_MAX];
static uint8_t page[QRES_PAGE_BOUND(COUNT, 8) + 1];
static struct qres_column column;

/* Encodes and decodes the cells. The size is 0 if they exceed `room`. */
static struct qres_page_summary round_trip(uint8_t level, int is_referenced,
                                           size_t room) {
    static int16_t signal[COUNT];
    struct qres_page_input input = {.column = &column,
                                    .cells = cells,
                                    .count = COUNT,
                                    .level = level,
                                    .links.signal =
                                        is_referenced ? signal : NULL,
                                    .is_brief = 1};
    struct qres_page_summary summary;
    int result;

    page[room] = 85;
    result = qres_page_encode_with(&input, &qres_efforts[EFFORT_ARRAY], work,
                                   page, room, &summary);
    assert_int_equal(page[room], 85);
    if (result == QRES_E_SPACE) {
        return (struct qres_page_summary){0};
    }
    assert_int_equal(result, QRES_OK);
    assert_int_equal(summary.method, page[0] & 15);
    assert_int_equal(
        qres_page_decode(&column, page, summary.size, work, back, COUNT),
        QRES_OK);
    assert_true(memcmp(back, cells, sizeof cells) == 0);
    return summary;
}

/* Returns the method of the page. */
static unsigned check_choice(void) {
    struct qres_page_summary quick =
        round_trip(QRES_LEVEL_QUICK, 0, sizeof page - 1);
    struct qres_page_summary slow =
        round_trip(QRES_LEVEL_ARCHIVE, 1, sizeof page - 1);
    struct qres_page_summary chosen =
        round_trip(QRES_LEVEL_ARCHIVE, 0, sizeof page - 1);

    assert_int_not_equal(slow.method, QRES_METHOD_QUICK);
    assert_int_equal(chosen.missing, slow.missing);
    if (chosen.method == QRES_METHOD_QUICK) {
        assert_int_equal(chosen.size, quick.size);
        assert_true(quick.size <= 256 || slow.method != QRES_METHOD_LANES ||
                    slow.size > quick.size - quick.size / 9);
        assert_int_equal(round_trip(QRES_LEVEL_ARCHIVE, 0, quick.size).size,
                         quick.size);
    } else if (quick.method == QRES_METHOD_QUICK) {
        assert_in_range(chosen.size, 1, quick.size - quick.size / 10);
    }
    for (size_t room = quick.size - 1; room != 0; room /= 8) {
        assert_in_range(round_trip(QRES_LEVEL_ARCHIVE, 0, room).size, 0, room);
    }
    return chosen.method;
}

static void slower_coders_save_a_tenth(void **state) {
    static const enum qres_type types[] = {QRES_TYPE_I32, QRES_TYPE_F32,
                                           QRES_TYPE_F64};
    unsigned methods = 0;

    (void)state;
    for (unsigned i = 0; i < 3 * DRAWN_COUNT; i++) {
        column.type = (uint8_t)types[i % 3];
        quick_draw(i / 3, types[i % 3], i, cells, COUNT);
        qres_front_detect(types[i % 3], cells, COUNT, &column.front, alphabet,
                          work);
        methods |= 1u << check_choice();
    }
    assert_true(methods >> QRES_METHOD_QUICK & 1);
    assert_true(methods >> QRES_METHOD_LANES & 1);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, slower_coders_save_a_tenth);
    return rows_run("codec_choice", &rows);
}
