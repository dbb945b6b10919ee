/*
 * test_table_quantum.c: values rounded within a bound of the error.
 *
 * Tests: host/text. Spec: spec/format.md 4.5.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "quantum.h"
#include "rows.h"
#include "text_table.h"

#define COUNT 4000

static int64_t cells[COUNT];

struct row {
    const char *name;
    enum qres_type type;
    unsigned scale;
    double size;   /* of the values */
    double places; /* 10^decimals they have; 0: all */
    double bound;
    double least; /* of the step in values, that is expected */
};

static const struct row bounds[] = {
    {"bound: i16", QRES_TYPE_I16, 0, 9000, 1, 3.5, 7},
    {"bound: i64 with two decimals", QRES_TYPE_I64, 2, 90, 100, 0.05, 0.09},
    {"bound: i32, below a unit", QRES_TYPE_I32, 0, 5000, 1, 0.9, 0},
    {"bound: u8 to the end of its range", QRES_TYPE_U8, 0, 255, 1, 4, 9},
    {"bound: u64", QRES_TYPE_U64, 0, 1e9, 1, 1000, 2001},
    {"bound: f32, any values", QRES_TYPE_F32, 0, 5, 0, 0.01, 0.0199},
    {"bound: f64, any values", QRES_TYPE_F64, 0, 5, 0, 1e-5, 1.9999e-5},
    {"bound: f32 of one decimal, a wider grid", QRES_TYPE_F32, 0, 500, 10, 0.12,
     0.29},
    {"bound: f64 of two decimals", QRES_TYPE_F64, 0, 50, 100, 0.05, 0.09999},
    {"bound: f32 of one decimal, finer than that", QRES_TYPE_F32, 0, 500, 10,
     0.01, 0},
    {"bound: f32, far finer than its numbers", QRES_TYPE_F32, 0, 1e9, 0, 1e-9,
     0},
    {"bound: beyond the steps that there are", QRES_TYPE_F64, 0, 1e30, 0, 1e27,
     0},
    {"bound: none", QRES_TYPE_F64, 0, 5, 0, 0, 0},
};

static int64_t make_cell(const struct row *row, double value) {
    float narrow = (float)value;
    uint32_t bits;
    int64_t cell;

    if (row->type == QRES_TYPE_F64) {
        memcpy(&cell, &value, sizeof cell);
        return cell;
    }
    if (row->type == QRES_TYPE_F32) {
        memcpy(&bits, &narrow, sizeof bits);
        return bits;
    }
    return (int64_t)nearbyint(value * pow(10, row->scale));
}

/* A walk with noise, between 0 and size, or -size and size. */
static void fill(const struct row *row) {
    bool is_unsigned = row->type >= QRES_TYPE_U8 && row->type <= QRES_TYPE_U64;
    uint32_t state = 1;
    double at = 0.5;

    for (size_t i = 0; i < COUNT; i++) {
        double value;

        state = state * 1664525 + 1013904223;
        at += ((double)(state >> 8) / 16777216 - 0.5) / 20;
        at = at < 0 ? -at : at > 1 ? 2 - at : at;
        value = (is_unsigned ? at : 2 * at - 1) * row->size;
        if (row->places > 0) {
            value = nearbyint(value * row->places) / row->places;
        }
        cells[i] = make_cell(row, value);
    }
    cells[7] = qres_type_missing(row->type);
}

static void keeps_its_bound(void **state) {
    const struct row *row = *state;
    struct qres_quantum quantum;
    double unit = row->type < QRES_TYPE_F32 ? pow(10, row->scale) : 1;
    const struct qres_quantum_goal goal = {row->type, row->scale, row->bound,
                                           false, false};
    static int64_t together[COUNT];
    size_t same = 0;

    fill(row);
    assert_int_equal(qres_quantum_init(&quantum, &goal, cells, COUNT), 0);
    memcpy(together, cells, sizeof cells);
    qres_quantum_round_cells(&quantum, together, COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        int64_t coded = qres_quantum_round(&quantum, cells[i]);
        double from = qres_quantum_value(row->type, unit, cells[i]);
        double to = qres_quantum_value(row->type, unit, coded);
        int64_t k;

        assert_int_equal(together[i], coded);
        same += coded == cells[i];
        assert_true(qres_quantum_allows(&quantum, cells[i], coded));
        assert_true(coded == cells[i] || fabs(to - from) <= row->bound);
        if (quantum.front.step != 0 && coded != cells[i]) {
            assert_true(qres_front_map_forward(&quantum.map, coded, &k));
            assert_int_equal(qres_quantum_round(&quantum, coded), coded);
        }
    }
    assert_int_equal(qres_quantum_round(&quantum, cells[7]), cells[7]);
    if (row->least > 0) {
        double step = (double)quantum.front.step / unit;

        step /= row->type >= QRES_TYPE_F32 ? pow(10, quantum.front.places) : 1;
        assert_true(step >= row->least * (1 - 1e-6));
        assert_true(same < COUNT / 2);
    } else {
        assert_int_equal(quantum.front.step, 0);
        assert_int_equal(same, COUNT);
    }
}

/* Rounding would make the steps of a ramp uneven; the sample must show it. */
static void ramp_stays_exact(void **state) {
    const struct qres_quantum_goal goal = {QRES_TYPE_I64, 0, 63, false, false};
    struct qres_quantum quantum;

    (void)state;
    for (int64_t i = 0; i < COUNT; i++) {
        cells[i] = 50 * i + 1;
    }
    assert_int_equal(qres_quantum_init(&quantum, &goal, cells, COUNT), 0);
    assert_int_equal(quantum.front.step, 0);
}

static void noise_beside_a_ramp_is_rounded(void **state) {
    const struct qres_quantum_goal goal = {QRES_TYPE_I64, 0, 63, false, false};
    struct qres_quantum quantum;

    (void)state;
    fill(&bounds[1]);
    for (int64_t i = COUNT / 3; i < 2 * COUNT / 3; i++) {
        cells[i] = 50 * i + 1;
    }
    assert_int_equal(qres_quantum_init(&quantum, &goal, cells, COUNT), 0);
    assert_int_equal(quantum.front.step, 127);
}

static int init_empty(struct qres_quantum *quantum, enum qres_type type,
                      unsigned scale, double bound) {
    const struct qres_quantum_goal goal = {type, scale, bound, false, false};

    return qres_quantum_init(quantum, &goal, NULL, 0);
}

static void special_values_stay(void **state) {
    static const double special[] = {(double)INFINITY, -(double)INFINITY, 1e300,
                                     -1e300};
    struct qres_quantum quantum;
    int64_t odd_nan = 0x7ff8000000000123;

    (void)state;
    assert_int_equal(init_empty(&quantum, QRES_TYPE_F64, 0, 0.5), 0);
    assert_true(quantum.front.step != 0);
    assert_int_equal(qres_quantum_round(&quantum, odd_nan), odd_nan);
    for (size_t i = 0; i < sizeof special / sizeof special[0]; i++) {
        int64_t cell;

        memcpy(&cell, &special[i], sizeof cell);
        assert_int_equal(qres_quantum_round(&quantum, cell), cell);
        assert_false(qres_quantum_allows(&quantum, cell, odd_nan));
    }
}

static void distance_is_seen(void **state) {
    struct qres_quantum quantum;

    (void)state;
    assert_int_equal(init_empty(&quantum, QRES_TYPE_I64, 1, 0.3), 0);
    /* In float64, 0.3 - 0 is 0.3, but 10.3 - 10 is more. */
    assert_true(qres_quantum_allows(&quantum, 0, 3));
    assert_false(qres_quantum_allows(&quantum, 100, 103));
    assert_true(qres_quantum_allows(&quantum, 100, 102));
    assert_false(qres_quantum_allows(&quantum, 100, 104));
    assert_false(qres_quantum_allows(&quantum, INT64_MIN, INT64_MIN + 1));
    assert_true(qres_quantum_allows(&quantum, INT64_MAX, INT64_MAX - 3));
    assert_int_equal(init_empty(&quantum, QRES_TYPE_U64, 0, 3), 0);
    assert_true(qres_quantum_allows(&quantum, INT64_MAX, INT64_MIN));
    assert_false(qres_quantum_allows(&quantum, -5, 1));
}

/* The last 8 bytes of a shape are its bound. */
static void shape_tells_bound(void **state) {
    static const double wrong[] = {0, -0.5, (double)INFINITY, (double)NAN};
    struct qres_shape shape = {
        .kind = QRES_SHAPE_DECIMAL, .type = QRES_TYPE_I64, .scale = 2};
    struct qres_shape back;
    struct qres_buffer bytes = {0};
    size_t plain;

    (void)state;
    assert_int_equal(qres_shape_pack(&shape, &bytes), 0);
    plain = bytes.size;
    bytes.size = 0;
    shape.bound = 0.05;
    assert_int_equal(qres_shape_pack(&shape, &bytes), 0);
    assert_int_equal(bytes.size, plain + 8);
    assert_int_equal(qres_shape_unpack(&back, bytes.data, bytes.size), 0);
    assert_true(back.bound == shape.bound);
    assert_int_equal(qres_shape_unpack(&back, bytes.data, bytes.size - 1),
                     QRES_E_END);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        uint64_t bits;

        memcpy(&bits, &wrong[i], sizeof bits);
        qres_store64(bytes.data + plain, bits);
        assert_int_equal(qres_shape_unpack(&back, bytes.data, bytes.size),
                         QRES_E_DATA);
    }
    qres_buffer_free(&bytes);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, keeps_its_bound, bounds);
    ROWS_TEST(&tests, ramp_stays_exact);
    ROWS_TEST(&tests, noise_beside_a_ramp_is_rounded);
    ROWS_TEST(&tests, special_values_stay);
    ROWS_TEST(&tests, distance_is_seen);
    ROWS_TEST(&tests, shape_tells_bound);
    return rows_run("table_quantum", &tests);
}
