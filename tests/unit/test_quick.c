/*
 * test_quick.c: round trips, sizes, kernels and corrupt quick pages.
 *
 * Tests: module quick. Spec: spec/quick.md.
 */
#include <fenv.h>
#include <string.h>

#include "drawn_quick.h"
#include "quick_kernels.h"
#include "rows.h"

#define STRIDE 11

static uint64_t work[QRES_QUICK_WORK_SIZE / 8];
static int64_t cells[QRES_ROWS_MAX];
static int64_t back[QRES_ROWS_MAX + 1];
static uint8_t samples[STRIDE * (QRES_ROWS_MAX + 1)];
static uint8_t pages[2][16 * QRES_ROWS_MAX];

static size_t encode(const struct qres_quick *page, uint8_t *bytes) {
    int64_t null = qres_type_missing((enum qres_type)page->type);
    struct qres_writer out;
    size_t nulls;

    qres_writer_init(&out, bytes, sizeof pages[0]);
    assert_int_equal(qres_quick_encode(page, cells, &out, &nulls), QRES_OK);
    for (size_t i = 0; i < page->count; i++) {
        nulls -= cells[i] == null;
    }
    assert_int_equal(nulls, 0);
    return out.position;
}

/* Decodes pages[0] into `back`, through samples unless `stride` is 0. */
static int decode(const struct qres_quick *page, size_t size, size_t stride) {
    struct qres_reader in;
    int result;

    memset(back, 7, (page->count + 1) * sizeof *back);
    memset(samples, 7, page->count * stride + 1);
    qres_reader_init(&in, pages[0], size);
    result =
        qres_quick_decode(page, &in, back, stride ? samples : NULL, stride);
    if (stride != 0) {
        qres_type_load((enum qres_type)page->type, samples, stride, page->count,
                       back);
    }
    assert_int_equal(back[page->count], 0x0707070707070707);
    assert_int_equal(samples[page->count * stride], 7);
    return result;
}

/* With both sets of kernels, and different contents of the working memory. */
static size_t round_trip(uint8_t type, size_t count) {
    const size_t strides[] = {0, qres_type_width((enum qres_type)type), STRIDE};
    size_t sizes[2];

    for (uint8_t is_scalar = 0; is_scalar < 2; is_scalar++) {
        struct qres_quick page = {work, count, type, is_scalar};

        memset(work, is_scalar * 0xff, sizeof work);
        sizes[is_scalar] = encode(&page, pages[is_scalar]);
        for (size_t i = 0; i < 3; i++) {
            assert_int_equal(decode(&page, sizes[0], strides[i]), QRES_OK);
            assert_true(memcmp(back, cells, count * sizeof *cells) == 0);
        }
    }
    assert_int_equal(sizes[0], sizes[1]);
    assert_true(memcmp(pages[0], pages[1], sizes[0]) == 0);
    return sizes[0];
}

/* Each limit, in tenths of a bit per value, requires the named feature. */
static const struct shape_case {
    const char *name;
    unsigned shape;
    size_t limit;
} shapes[] = {{"differences", DRAWN_WALK, 45},
              {"a constant predictor", DRAWN_NOISE, 46},
              {"a short filter", DRAWN_WAVE, 55},
              {"a long filter", DRAWN_ECHO, 55},
              {"a step and a slope", DRAWN_CLOCK, 1},
              {"sparse streams", DRAWN_HELD, 3},
              {"a dictionary", DRAWN_LEVELS, 70},
              {"nulls", DRAWN_GAPS, 42},
              {"ULP offsets", DRAWN_ULPS, 66},
              {"every Rice parameter", DRAWN_BURSTS, 520},
              {"patches", DRAWN_SPECIAL, 200},
              {"raw streams", DRAWN_RANDOM, 642}};

static void restores_shape(void **state) {
    static const size_t counts[] = {1, 15, 16, 33, 257, 4095, 4096, 4097, 8240};
    const struct shape_case *row = *state;

    for (uint8_t type = 0; type < QRES_TYPE_BYTES; type++) {
        for (size_t i = type % THINNED; i < sizeof counts / sizeof *counts;
             i += THINNED) {
            quick_draw(row->shape, (enum qres_type)type, i, cells, counts[i]);
            (void)round_trip(type, counts[i]);
        }
    }
    quick_draw(row->shape, QRES_TYPE_F64, 2, cells, QRES_ROWS_MAX);
    assert_in_range(round_trip(QRES_TYPE_F64, QRES_ROWS_MAX) * 80 /
                        QRES_ROWS_MAX,
                    0, row->limit);
}

static void decimals_have_64_bits(void **state) {
    (void)state;
    quick_draw(DRAWN_WALK, QRES_TYPE_I64, 1, cells, 8000);
    for (size_t i = 0; i < 8000; i++) {
        cells[i] =
            qres_int64(qres_decimal_to_float64(cells[i] - 523456789012345, 13));
    }
    assert_in_range(round_trip(QRES_TYPE_F64, 8000), 3900, 4500);
}

static void dictionary_may_overflow(void **state) {
    (void)state;
    for (size_t rare = 8120; rare < 8136; rare += THINNED) {
        quick_draw(DRAWN_LEVELS, QRES_TYPE_I32, 1, cells, 60000);
        for (size_t i = 0; i < rare; i++) {
            cells[i] = -1000 * (int64_t)(i + 1);
        }
        (void)round_trip(QRES_TYPE_I32, 60000);
        assert_int_equal(pages[0][0] != 0, rare + 64 < QUICK_DICTIONARY_MAX);
    }
}

/* Arbitrary bits, and floats next to ties and to the limits of the product. */
static void decimal_kernels_agree(void **state) {
    static uint32_t planes[2][5][QUICK_TILE];
    const struct quick_write_kernels *kernels[] = {qres_quick_write_kernels(),
                                                   &qres_quick_write_scalar};
    uint64_t seed = 61;

    (void)state;
    for (unsigned places = 0; places <= QUICK_PLACES_MAX; places++) {
        for (size_t i = 0; i < QUICK_TILE; i++) {
            uint64_t r = random_u64(&seed);
            int64_t k = i % 4 == 0 ? (int64_t)10 << i / 4 % 54
                                   : -5 * (int64_t)(random_wide(&seed) >> 8);
            uint64_t noise = i % 5 == 0 ? r : r % 5 - 2;

            cells[i] =
                qres_int64(qres_decimal_to_float64(k, places + 1) + noise);
            planes[0][3][i] = planes[1][3][i] =
                qres_decimal_to_float32(k, places % 11 + 1) + (uint32_t)noise;
        }
        for (size_t i = 0; i < 2; i++) {
            uint32_t *const wide[] = {planes[i][0], planes[i][1], planes[i][2]};

            (void)kernels[i]->decimal64(places, cells, QUICK_TILE, wide);
            (void)kernels[i]->decimal32(places % 11, planes[i][3], QUICK_TILE,
                                        planes[i][4]);
        }
        assert_true(memcmp(planes[0], planes[1], sizeof planes[0]) == 0);
    }
}

static void fused_division_is_exact(void **state) {
    const struct quick_read_kernels *kernels = qres_quick_read_kernels();
    uint32_t low[QUICK_BLOCK] = {0, 1, UINT32_MAX, INT32_MAX, 0x80000000u};
    uint64_t seed = 85;

    (void)state;
    for (unsigned round = 0; kernels->divide != NULL && round < 2000; round++) {
        struct quick_header header = {
            .mapping = (uint8_t)(round % (QUICK_PLACES_MAX + 1))};

        header.step = 1 + (random_u64(&seed) >> (39 + round % 25));
        header.base =
            round % 3 == 0
                ? header.step
                : (uint64_t)qres_unzigzag(random_u64(&seed) >> (8 + round % 8));
        for (size_t i = 5; i < QUICK_BLOCK; i++) {
            low[i] = (uint32_t)random_u64(&seed);
        }
        if (!kernels->divide(&header, low, QUICK_BLOCK, back)) {
            assert_true(header.step >> 20 != 0 || round % 3 != 0);
            continue;
        }
        qres_quick_read_scalar.join(&header, low, NULL, QUICK_BLOCK, cells);
        for (size_t i = 0; i < QUICK_BLOCK; i++) {
            assert_int_equal(back[i],
                             qres_decimal_to_float64(cells[i], header.mapping));
        }
    }
}

static void ignores_the_rounding_mode(void **state) {
    (void)state;
    assert_int_equal(fesetround(FE_UPWARD), 0);
    for (uint8_t type = QRES_TYPE_F32; type <= QRES_TYPE_F64; type++) {
        quick_draw(DRAWN_WALK, (enum qres_type)type, 3, cells, 5000);
        (void)round_trip(type, 5000);
    }
    assert_int_equal(fesetround(FE_TONEAREST), 0);
}

static void finds_any_changed_cell(void **state) {
    const struct qres_quick page = {work, 5001, QRES_TYPE_F32, 0};
    size_t size;

    (void)state;
    quick_draw(DRAWN_WALK, QRES_TYPE_F32, 2, cells, page.count);
    size = encode(&page, pages[0]);
    for (size_t i = 0; i <= 6000; i += 1000) {
        struct qres_reader in;

        qres_reader_init(&in, pages[0], size);
        cells[i] ^= 1;
        assert_int_equal(qres_quick_matches(&page, &in, cells), i > 5000);
        cells[i] ^= 1;
    }
}

static void rejects_wrong_sizes(void **state) {
    const struct qres_quick page = {work, 300, QRES_TYPE_F64, 0};

    (void)state;
    for (unsigned shape = 0; shape < DRAWN_COUNT; shape++) {
        size_t size;

        quick_draw(shape, QRES_TYPE_F64, 2, cells, page.count);
        size = encode(&page, pages[0]);
        assert_int_equal(decode(&page, size + 1, 0), QRES_E_DATA);
        for (size_t shorter = 0; shorter < size; shorter += THINNED) {
            struct qres_writer out;
            size_t nulls;

            assert_int_equal(decode(&page, shorter, 0), QRES_E_END);
            qres_writer_init(&out, pages[1], shorter);
            assert_int_equal(qres_quick_encode(&page, cells, &out, &nulls),
                             QRES_E_SPACE);
        }
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, restores_shape, shapes);
    ROWS_TEST(&rows, decimals_have_64_bits);
    ROWS_TEST(&rows, dictionary_may_overflow);
    ROWS_TEST(&rows, decimal_kernels_agree);
    ROWS_TEST(&rows, fused_division_is_exact);
    ROWS_TEST(&rows, ignores_the_rounding_mode);
    ROWS_TEST(&rows, finds_any_changed_cell);
    ROWS_TEST(&rows, rejects_wrong_sizes);
    return rows_run("quick", &rows);
}
