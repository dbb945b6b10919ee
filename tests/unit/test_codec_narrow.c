/*
 * test_codec_narrow.c: integers of 32 bits to samples and to cells, and signals
 * on the way, against what the encoder got and had.
 *
 * Tests: room codec. Spec: spec/format.md 4.3, 5.14.
 */
#include <string.h>

#include "qres/codec.h"
#include "rows.h"
#include "shapes.h"

#define COUNT  2000
#define STRIDE 12

static int64_t cells[COUNT];
static int64_t back[COUNT];
static int64_t alphabet[QRES_ALPHABET_MAX];
static int16_t signals[2][COUNT];
static uint8_t page[QRES_PAGE_BOUND(COUNT, 8)];
static _Alignas(8) uint8_t samples[STRIDE * COUNT + 1];
static uint64_t work[QRES_PAGE_WORK_SIZE(COUNT) / 8 + 1];

/* Decimals that walk; those of few values get an alphabet. */
struct kind {
    const char *name;
    uint32_t values; /* below 2^24 it is one division */
    uint32_t step;
    unsigned every; /* so many rows one is missing, and one escapes; 0: none */
    uint8_t base;
    uint8_t falls; /* far down before every other missing one */
    uint32_t unit; /* all are multiples of it; 0: none */
};

static const struct kind kinds[] = {
    {"tenths", 4000, 9, 0, QRES_BASE_DECIMAL, 0, 0},
    {"tenths, some missing", 4000, 9, 90, QRES_BASE_DECIMAL, 0, 0},
    {"tenths, one gap", 4000, 9, COUNT, QRES_BASE_DECIMAL, 0, 0},
    {"tenths, the last missing", 4000, 9, 997, QRES_BASE_DECIMAL, 0, 0},
    {"halves", 4000, 9, 90, QRES_BASE_DECIMAL, 0, 5},
    {"beyond 32 bits", 1 << 20, 1 << 12, 300, QRES_BASE_DECIMAL, 0, 1 << 16},
    {"large numbers", UINT32_MAX / 4, 1 << 22, 500, QRES_BASE_DECIMAL, 0, 0},
    {"ranks", 90, 8, 0, QRES_BASE_DECIMAL, 0, 0},
    {"ranks, some missing", 90, 8, 70, QRES_BASE_DECIMAL, 0, 0},
    {"order", 1 << 20, 1 << 12, 0, QRES_BASE_ORDERED, 0, 0},
    {"order, some missing", 1 << 20, 1 << 12, 300, QRES_BASE_ORDERED, 0, 0},
    {"order, far apart", UINT32_MAX / 4, 1 << 26, 0, QRES_BASE_ORDERED, 0, 0},
    {"order, falls", 1 << 30, 1 << 12, 300, QRES_BASE_ORDERED, 1, 0},
};

static void fill(const struct kind *kind, struct qres_column *column) {
    struct qres_front_map map;
    int is_double = column->type == QRES_TYPE_F64;
    uint64_t seed = 6;
    uint32_t x = kind->values / 2;

    column->front.base = kind->base;
    column->front.places = kind->base == QRES_BASE_DECIMAL;
    column->front.step = kind->unit;
    assert_int_equal(
        qres_front_map_init(&map, (enum qres_type)column->type, &column->front),
        QRES_OK);
    for (size_t i = 0; i < COUNT; i++) {
        uint32_t step = (uint32_t)(random_u64(&seed) >> 32) % kind->step;

        /* Small steps more often; at the end it turns. */
        step = (uint32_t)((uint64_t)step * step / kind->step);
        x = i % 64 < 32 ? x + step : x - step;
        x = x < kind->values ? x : kind->values / 2;
        cells[i] = qres_front_map_backward(
            &map, (int64_t)x - (int64_t)(kind->values / 3));
        if (kind->every != 0 && i % kind->every == 5) {
            cells[i] = is_double ? 0x7ff8000000000000 : 0x7fc00000;
        } else if (kind->falls && i % (2 * kind->every) == 4) {
            cells[i] = qres_front_map_backward(&map, -0x7f7fffff);
        } else if (kind->every != 0 && !kind->falls && i % kind->every == 9) {
            cells[i] = is_double ? 0x7ff0000000000000 : 0x7f800000;
        }
    }
    if (kind->values < 100) {
        for (uint32_t i = 0; i < kind->values; i++) {
            alphabet[i] = (int64_t)i - (int64_t)(kind->values / 3);
        }
        column->front.alphabet = alphabet;
        column->front.alphabet_count = kind->values;
    }
}

static void check_samples(const struct kind *kind, enum qres_type type,
                          uint8_t is_narrow) {
    struct qres_column column = {.type = (uint8_t)type,
                                 .front.narrow = is_narrow};
    struct qres_page_input input = {.column = &column,
                                    .cells = cells,
                                    .count = COUNT,
                                    .level = QRES_LEVEL_ARCHIVE};
    struct qres_page_output output = {
        .column = &column, .cells = back, .count = COUNT};
    struct qres_page_summary summary;

    fill(kind, &column);
    input.links.signal = signals[0];
    output.links.signal = signals[1];
    assert_int_equal(
        qres_page_encode(&input, work, page, sizeof page, &summary), QRES_OK);
    assert_int_equal(summary.method, QRES_METHOD_LANES);
    assert_int_equal(qres_page_decode_linked(&output, page, summary.size, work),
                     QRES_OK);
    assert_memory_equal(back, cells, sizeof cells);
    assert_memory_equal(signals[1], signals[0], sizeof signals[0]);
    /* Neighbours, aligned and not, and others between them. */
    for (size_t i = 0; i < 3; i++) {
        size_t stride = i < 2 ? qres_type_width(type) : STRIDE;
        uint8_t *first = samples + (i == 1);

        memset(samples, 0x55, sizeof samples);
        memset(back, 0x55, sizeof back);
        memset(signals[1], 0x55, sizeof signals[1]);
        assert_int_equal(qres_page_decode_samples(&output, page, summary.size,
                                                  work, first, stride),
                         QRES_OK);
        qres_type_load(type, first, stride, COUNT, back);
        assert_memory_equal(back, cells, sizeof cells);
        assert_memory_equal(signals[1], signals[0], sizeof signals[0]);
    }
}

static void samples_are_the_cells(void **state) {
    check_samples(*state, QRES_TYPE_F32, 0);
    check_samples(*state, QRES_TYPE_F64, 0);
    check_samples(*state, QRES_TYPE_F64, 1);
}

/* Pages are shorter than groups where numbers are missing. */
static void short_pages_are_as_at_level_1(void **state) {
    struct qres_column column = {.type = QRES_TYPE_F32};
    struct qres_page_input input = {
        .column = &column, .cells = cells, .level = QRES_LEVEL_ARCHIVE};
    struct qres_page_summary summary;

    (void)state;
    fill(&kinds[0], &column);
    for (size_t count = 767; count <= 768; count++) {
        input.count = count;
        assert_int_equal(
            qres_page_encode(&input, work, page, sizeof page, &summary),
            QRES_OK);
        assert_int_equal(summary.method,
                         count < 768 ? QRES_METHOD_RANGE : QRES_METHOD_LANES);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, samples_are_the_cells, kinds);
    ROWS_TEST(&rows, short_pages_are_as_at_level_1);
    return rows_run("codec narrow", &rows);
}
