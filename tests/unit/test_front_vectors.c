/*
 * test_front_vectors.c: many cells and points at once against one by one.
 *
 * Tests: room front. Spec: spec/format.md 4.3, 5.8.
 */
#include "qres/cells.h"
#include "qres/kernels.h"
#include "qres/series.h"

#include "rows.h"

#ifdef QRES_AVX2
#include "cells_sse2.h"
#endif

#define RUNS  400
#define COUNT 257

static int64_t random_size(uint64_t *seed, unsigned bits) {
    uint64_t x = random_u64(seed);

    return qres_asr64(qres_int64(x), (unsigned)(63 - random_u64(seed) % bits));
}

/* A front end of each kind; the step is 1 for two thirds. */
static struct qres_front draw_front(uint64_t *seed, enum qres_type type) {
    struct qres_front front = {0};

    if (type == QRES_TYPE_I32) {
        front.base = QRES_BASE_NATIVE;
    } else {
        front.base =
            random_u64(seed) % 3 == 0 ? QRES_BASE_ORDERED : QRES_BASE_DECIMAL;
        front.narrow = type == QRES_TYPE_F64 && random_u64(seed) % 3 == 0;
    }
    front.places = front.base == QRES_BASE_DECIMAL
                       ? (uint8_t)(random_u64(seed) % (QRES_PLACES_MAX + 1))
                       : 0;
    if (front.base != QRES_BASE_ORDERED && random_u64(seed) % 3 == 0) {
        front.step = 2 + random_u64(seed) % 1000;
    }
    return front;
}

static void cells_equal_one_by_one(void **state) {
    const enum qres_type types[] = {QRES_TYPE_I32, QRES_TYPE_F32,
                                    QRES_TYPE_F64};
    uint64_t seed = 31;

    (void)state;
    for (size_t run = 0; run < RUNS; run++) {
        enum qres_type type = types[run % 3];
        struct qres_front front = draw_front(&seed, type);
        unsigned bits = 1 + (unsigned)(random_u64(&seed) % 62);
        struct qres_front_map map;
        int64_t cells[COUNT];
        int64_t wanted[COUNT];

        assert_int_equal(qres_front_map_init(&map, type, &front), QRES_OK);
        for (size_t i = 0; i < COUNT; i++) {
            cells[i] = random_size(&seed, bits);
            wanted[i] = qres_front_map_backward(&map, cells[i]);
        }
        qres_cells_map(&map, cells, COUNT);
        assert_memory_equal(cells, wanted, sizeof cells);
    }
}

/* By the kernel that is taken here, and by that of lesser processors. */
static void narrow_cells_equal_one_by_one(void **state) {
    uint64_t seed = 33;

    (void)state;
    for (size_t run = 0; run < RUNS; run++) {
        struct qres_front front = draw_front(&seed, QRES_TYPE_F32);
        unsigned bits = 1 + (unsigned)(random_u64(&seed) % 32);
        struct qres_front_map map;
        uint32_t cells[COUNT];
        uint32_t wanted[COUNT];
        uint32_t again[COUNT];
        size_t done = 0;

        front.step = 0;
        assert_int_equal(qres_front_map_init(&map, QRES_TYPE_F32, &front),
                         QRES_OK);
        for (size_t i = 0; i < COUNT; i++) {
            int64_t k = random_size(&seed, bits);

            cells[i] = (uint32_t)(uint64_t)k;
            again[i] = cells[i];
            wanted[i] = (uint32_t)(uint64_t)qres_front_map_backward(&map, k);
        }
        qres_cells_map32(&map, cells, COUNT);
        assert_memory_equal(cells, wanted, sizeof cells);
#ifdef QRES_AVX2
        done = front.base == QRES_BASE_DECIMAL
                   ? quad_round32(map.decimal, again, COUNT)
                   : 0;
#endif
        assert_memory_equal(again, wanted, done * sizeof *again);
    }
}

/* A lattice as series have it, or any; t may be a power of two or nothing. */
static struct qres_segment draw_segment(uint64_t *seed, int64_t *values) {
    struct qres_segment segment = {.kind = QRES_SEGMENT_AFFINE, .factor = 1};
    unsigned bits = 1 + (unsigned)(random_u64(seed) % 12);

    for (size_t i = 0; i < COUNT; i++) {
        values[i] = random_size(seed, bits);
    }
    segment.length = COUNT;
    if (random_u64(seed) % 2 == 0) {
        segment.kind = (uint8_t)(QRES_SEGMENT_SAMPLE + random_u64(seed) % 2);
        qres_segment_normalise(&segment, values);
        segment.origin =
            qres_sub64_wrap(segment.origin, qres_int64((uint64_t)segment.scale *
                                                       (uint64_t)values[0]));
        return segment;
    }
    segment.scale = random_size(seed, 30);
    segment.origin = random_u64(seed) % 2 == 0 ? 0 : random_size(seed, 40);
    segment.exponent = (int32_t)(random_u64(seed) % 256) - 128;
    return segment;
}

static void points_equal_one_by_one(void **state) {
    struct qres_front front = {.base = QRES_BASE_ORDERED};
    uint64_t seed = 32;

    (void)state;
    for (size_t run = 0; run < 4 * RUNS; run++) {
        enum qres_type type = run % 8 == 0 ? QRES_TYPE_F64 : QRES_TYPE_F32;
        struct qres_front_map map;
        int64_t values[COUNT];
        int64_t wanted[COUNT];
        uint8_t octaves[COUNT];
        struct qres_segment segment = draw_segment(&seed, values);
        struct qres_lattice lattice = {
            &map, &segment,
            (unsigned)(random_u64(&seed) % (QRES_SEGMENT_DIGITS_MAX + 1))};

        assert_int_equal(qres_front_map_init(&map, type, &front), QRES_OK);
        for (size_t i = 0; i < COUNT; i++) {
            wanted[i] = values[i];
        }
        qres_points_round(&lattice, values, COUNT, octaves);
        for (size_t i = 0; i < COUNT; i++) {
            struct qres_point point = qres_segment_point(&segment, wanted[i]);

            assert_int_equal(values[i],
                             qres_point_round(&map, point, lattice.digits));
            assert_int_equal(octaves[i], (uint32_t)point.exponent % 16);
        }
    }
}

/* Significant digits at the ends of each decade, and float32 as float64. */
static void wide_cells_equal_single_ones(void **state) {
    uint64_t seed = 5;
    int64_t span = 9;

    (void)state;
    for (uint8_t digits = 1; digits <= QRES_BASE_DIGITS_MAX;
         digits++, span *= 10) {
        const struct qres_front fronts[] = {
            {.base = QRES_BASE_DIGITS, .digits = digits},
            {.base = QRES_BASE_DECIMAL, .narrow = 1, .places = digits},
            {.base = QRES_BASE_ORDERED, .narrow = 1}};

        for (int64_t round = 0; round < 90; round++) {
            struct qres_front_map map;
            int64_t cells[2][203];

            assert_int_equal(
                qres_front_map_init(&map, QRES_TYPE_F64, &fronts[round % 3]),
                QRES_OK);
            for (unsigned i = 0; i < 203; i++) {
                int64_t x = (int64_t)(random_u64(&seed) >> 1);

                cells[0][i] = (round / 3 * span + x % (i % 2 ? span : 3)) *
                              (x >> 62 ? -1 : 1);
                cells[1][i] = qres_front_map_backward(&map, cells[0][i]);
            }
            qres_cells_map(&map, cells[0], 203);
            assert_memory_equal(cells[0], cells[1], sizeof cells[0]);
        }
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, wide_cells_equal_single_ones);
    ROWS_TEST(&rows, cells_equal_one_by_one);
    ROWS_TEST(&rows, narrow_cells_equal_one_by_one);
    ROWS_TEST(&rows, points_equal_one_by_one);
    return rows_run("front vectors", &rows);
}
