/*
 * test_front_segments.c: the search for lattices in long pages.
 *
 * Tests: module front. Spec: spec/format.md 5.8.
 */
#include "qres/front.h"
#include "rows.h"

#include <string.h>

#define COUNT QRES_ROWS_MAX

/*
 * Widened float32 values lie near a lattice, but too far for it to pay. Without
 * a limit on retries, this page takes minutes.
 */
static void rejected_lattice_leaves_values_unchanged(void **state) {
    static struct qres_segment segments[QRES_SEGMENTS_MAX(COUNT)];
    static int64_t work[QRES_SEGMENTS_WORK_SIZE / 8];
    static int64_t values[3][COUNT];
    const struct qres_segments_space space = {values[2], segments, work};
    const struct qres_front front = {.base = QRES_BASE_ORDERED};
    struct qres_front_map map;
    struct qres_rng rng;
    unsigned digits;

    (void)state;
    qres_rng_init(&rng, 1, 0);
    for (size_t i = 0; i < COUNT; i++) {
        int64_t level = 67 * (int64_t)(20 + qres_rng_below(&rng, 30));

        values[0][i] = qres_float64_order(qres_float32_widen(
            qres_decimal_round32(qres_decimal_at(3), level)));
    }
    memcpy(values[1], values[0], sizeof values[0]);
    assert_int_equal(qres_front_map_init(&map, QRES_TYPE_F64, &front), QRES_OK);
    assert_int_equal(
        qres_segments_find(&map, values[0], COUNT, &space, &digits), 0);
    assert_memory_equal(values[0], values[1], sizeof values[0]);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, rejected_lattice_leaves_values_unchanged);
    return rows_run("front segments", &rows);
}
