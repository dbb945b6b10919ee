/*
 * test_codec_narrow_list.c: decimals of few values as processors without a
 * kernel make them, by a list.
 *
 * Tests: room codec. Spec: spec/format.md 4.3.
 */
#define NARROW_VECTORS          0
#define qres_page_may_be_narrow listed_may_be_narrow
#define qres_page_narrow_take   listed_narrow_take
#define qres_page_narrow_put    listed_narrow_put
#include "../../core/codec/page_narrow.c"

#include "rows.h"

#define COUNT 2000

struct kind {
    const char *name;
    int32_t least;
    uint32_t span;
};

static const struct kind kinds[] = {
    {"one value", 7, 0},
    {"around 0", -250, COUNT / 2 - 1},
    {"too many", -250, COUNT / 2},
    {"at the lower end", INT32_MIN, 400},
    {"all of 32 bits", INT32_MIN, UINT32_MAX},
};

static void listed_numbers_are_as_one_by_one(void **state) {
    static int32_t numbers[COUNT];
    static int32_t given[COUNT];
    static int64_t cells[COUNT];
    static int64_t list[COUNT];
    static uint8_t marks[COUNT];
    const struct kind *kind = *state;
    struct qres_column column = {.type = QRES_TYPE_F32};
    struct page_side_info side = {0};
    struct page page = {.column = &column, .marks = marks, .side = &side};

    column.front.base = QRES_BASE_DECIMAL;
    column.front.places = 2;
    assert_int_equal(
        qres_front_map_init(&page.map, QRES_TYPE_F32, &column.front), QRES_OK);
    page.narrow = given;
    page.direct = list;
    page.count = COUNT;
    page.value_count = COUNT;
    for (uint32_t i = 0; i < COUNT; i++) {
        uint32_t step = i * 2654435761u;

        step = kind->span == UINT32_MAX ? step : step % (kind->span + 1);
        step = i == 1 ? 0 : i == 2 ? kind->span : step;
        numbers[i] = qres_int32((uint32_t)kind->least + step);
        given[i] = numbers[i];
    }
    assert_int_equal(list_cells(&page).cells != NULL, kind->span < COUNT / 2);
    qres_page_narrow_put(&page, cells);
    for (size_t i = 0; i < COUNT; i++) {
        assert_int_equal(cells[i],
                         qres_front_map_backward(&page.map, numbers[i]));
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, listed_numbers_are_as_one_by_one, kinds);
    return rows_run("codec narrow list", &rows);
}
