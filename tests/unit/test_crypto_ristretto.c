/*
 * test_crypto_ristretto.c: points and scalars, and what is none.
 *
 * Tests: host room crypto. Spec: spec/proof.md.
 */
#include "rows.h"

#include "swarm_crypto.h"

#include <string.h>

static const uint8_t order[SCALAR_SIZE] = {
    0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7,
    0xa2, 0xde, 0xf9, 0xde, 0x14, 0,    0,    0,    0,    0,    0,
    0,    0,    0,    0,    0,    0,    0,    0,    0,    0x10};

static struct point drawn_point(uint8_t seed) {
    uint8_t wide[WIDE_SIZE];

    memset(wide, seed, sizeof wide);
    return point_hash(wide);
}

static void second_spellings_of_points_are_refused(void **state) {
    struct point out;

    (void)state;
    for (uint8_t seed = 1; seed < 100; seed++) {
        struct point point = drawn_point(seed);

        assert_int_equal(point_decode(&out, point.bytes), QRES_OK);
        assert_memory_equal(&out, &point, sizeof out);
        point.bytes[POINT_SIZE - 1] |= 0x80;
        assert_int_equal(point_decode(&out, point.bytes), QRES_E_DATA);
        assert_int_equal(point_decode_sum(&out, point.bytes), QRES_E_DATA);
    }
}

static void identity_stands_in_sums_only(void **state) {
    struct point none = {{0}};
    struct point out;

    (void)state;
    assert_int_equal(point_decode(&out, none.bytes), QRES_E_DATA);
    assert_int_equal(point_decode_sum(&out, none.bytes), QRES_OK);
    assert_int_equal(point_is_identity(&out), 1);
    none.bytes[0] = 1; /* odd: never canonical */
    assert_int_equal(point_decode_sum(&out, none.bytes), QRES_E_DATA);
}

static void scalars_end_below_the_order(void **state) {
    uint8_t bytes[SCALAR_SIZE];
    struct scalar out;
    struct scalar one = scalar_unsigned(1);

    (void)state;
    memcpy(bytes, order, sizeof bytes);
    assert_int_equal(scalar_decode(&out, bytes), QRES_E_DATA);
    bytes[0]++;
    assert_int_equal(scalar_decode(&out, bytes), QRES_E_DATA);
    bytes[0] -= 2;
    assert_int_equal(scalar_decode(&out, bytes), QRES_OK);
    out = scalar_add(&out, &one);
    assert_int_equal(scalar_is_zero(&out), 1);
    memset(bytes, 0xff, sizeof bytes);
    assert_int_equal(scalar_decode(&out, bytes), QRES_E_DATA);
    memset(bytes, 0, sizeof bytes);
    assert_int_equal(scalar_decode(&out, bytes), QRES_OK);
    bytes[SCALAR_SIZE - 1] = 0x80; /* ignored by scalar multiplication */
    assert_int_equal(scalar_decode(&out, bytes), QRES_E_DATA);
}

static const int64_t numbers[] = {0,         1,  -1,        7,         -12345,
                                  INT32_MIN, -3, INT64_MIN, INT64_MAX, 2};

/* (a + b) P = a P + b P, by each of the ways to multiply. */
static void sums_agree(void **state) {
    enum { COUNT = sizeof numbers / sizeof numbers[0] };
    struct point points[COUNT];
    struct scalar scalars[COUNT];
    struct point sum = {{0}};
    struct point other;

    (void)state;
    for (size_t i = 0; i < COUNT; i++) {
        uint64_t size = qres_abs64(numbers[i]);
        struct scalar magnitude = scalar_unsigned(size);
        struct point product;

        points[i] = drawn_point((uint8_t)(i + 1));
        scalars[i] = scalar_signed(numbers[i]);
        assert_int_equal(point_multiply(&product, &magnitude, &points[i]),
                         size == 0 ? QRES_E_RANGE : QRES_OK);
        sum = numbers[i] < 0 ? point_subtract(&sum, &product)
                             : point_add(&sum, &product);
    }
    other = point_sum(scalars, points, COUNT);
    assert_int_equal(point_equal(&sum, &other), 1);
    other = point_combine(numbers, points, COUNT);
    assert_int_equal(point_equal(&sum, &other), 1);
    other = point_combine(numbers, points, 1); /* 0 * P */
    assert_int_equal(point_is_identity(&other), 1);
}

static void inverses_multiply_to_one(void **state) {
    (void)state;
    for (size_t i = 1; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct scalar number = scalar_signed(numbers[i]);
        struct scalar inverse = scalar_invert(&number);
        struct scalar product = scalar_multiply(&number, &inverse);
        struct scalar one = scalar_unsigned(1);
        struct scalar negative = scalar_negate(&number);

        assert_memory_equal(&product, &one, sizeof one);
        negative = scalar_add(&negative, &number);
        assert_int_equal(scalar_is_zero(&negative), 1);
    }
}

int main(void) {
    static struct rows rows;

    if (ristretto_start() != QRES_OK) {
        return 1;
    }
    ROWS_TEST(&rows, second_spellings_of_points_are_refused);
    ROWS_TEST(&rows, identity_stands_in_sums_only);
    ROWS_TEST(&rows, scalars_end_below_the_order);
    ROWS_TEST(&rows, sums_agree);
    ROWS_TEST(&rows, inverses_multiply_to_one);
    return rows_run("ristretto", &rows);
}
