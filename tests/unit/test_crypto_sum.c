/*
 * test_crypto_sum.c: sums of many points against libsodium, which adds them
 * one by one.
 *
 * Tests: host room crypto, public_sum. Spec: spec/proof.md 8.
 */
#include "rows.h"

#include "swarm_crypto.h"

#include <sodium.h>
#include <string.h>

enum { POINTS_MAX = 534 };

typedef uint8_t bytes32[32];

/* The order of the group, less one. */
static const bytes32 minus_1 = {0xec, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58,
                                0xd6, 0x9c, 0xf7, 0xa2, 0xde, 0xf9, 0xde, 0x14,
                                0,    0,    0,    0,    0,    0,    0,    0,
                                0,    0,    0,    0,    0,    0,    0,    0x10};

static void fill(uint64_t *seed, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(random_u64(seed) >> 56);
    }
}

static void draw_point(uint64_t *seed, uint8_t *point) {
    uint8_t wide[64];

    fill(seed, wide, sizeof wide);
    (void)crypto_core_ristretto255_from_hash(point, wide);
}

/* Small ones, large ones and special ones. */
static void draw_scalar(uint64_t *seed, uint8_t *scalar) {
    uint8_t wide[64] = {0};

    switch (random_u64(seed) >> 61) {
    case 0:
        memset(scalar, 0, 32);
        break;
    case 1:
        memcpy(scalar, minus_1, 32);
        break;
    case 2:
        fill(seed, wide, 16);
        break;
    case 3:
        wide[random_u64(seed) >> 60] = 0x80;
        break;
    default:
        fill(seed, wide, sizeof wide);
    }
    if (sodium_is_zero(wide, sizeof wide) == 0) {
        crypto_core_ristretto255_scalar_reduce(scalar, wide);
    }
}

static int sum_is_identity(bytes32 *points, bytes32 *scalars, size_t count) {
    static struct public_point decoded[POINTS_MAX];
    static struct scalar copies[POINTS_MAX];

    for (size_t i = 0; i < count; i++) {
        assert_int_equal(public_point_decode(&decoded[i], points[i]), QRES_OK);
    }
    memcpy(copies, scalars, count * sizeof *copies);
    return public_sum_is_identity(decoded, copies, count);
}

struct size_row {
    const char *name;
    size_t count;
    int rounds;
};

/* The last point is minus the sum of the others by libsodium. */
static void sums_are_those_of_libsodium(void **state) {
    const struct size_row *row = *state;
    static bytes32 points[POINTS_MAX], scalars[POINTS_MAX];
    const size_t last = row->count - 1;
    uint64_t seed = row->count;

    for (int round = 0; round < (row->rounds + THINNED - 1) / THINNED;
         round++) {
        bytes32 sum = {0}, part;

        for (size_t i = 0; i < last; i++) {
            if (i > 0 && random_u64(&seed) >> 62 == 0) {
                memcpy(points[i], points[i - 1], 32);
            } else {
                draw_point(&seed, points[i]);
            }
            draw_scalar(&seed, scalars[i]);
            if (crypto_scalarmult_ristretto255(part, scalars[i], points[i]) ==
                0) {
                (void)crypto_core_ristretto255_sub(sum, sum, part);
            }
        }
        memcpy(points[last], sum, 32);
        memset(scalars[last], 0, 32);
        scalars[last][0] = 1;
        assert_true(sum_is_identity(points, scalars, row->count));
        scalars[last][random_u64(&seed) >> 60] ^= 2;
        assert_int_equal(sum_is_identity(points, scalars, row->count),
                         sodium_is_zero(sum, sizeof sum));
    }
}

static const struct size_row sizes[] = {
    {"one point", 1, 1},          {"two points", 2, 50},
    {"three points", 3, 50},      {"as with n = 4", 18, 20},
    {"99 points, 4 bits", 99, 3}, {"100 points, 8 bits", 100, 3},
    {"as with n = 256", 534, 1},
};

static void no_points_are_the_identity(void **state) {
    (void)state;
    assert_true(public_sum_is_identity(NULL, NULL, 0));
}

/* Random bytes, mostly almost good ones, and all forms of good ones. */
static void decodes_what_libsodium_does(void **state) {
    struct public_point point;
    uint64_t seed = 1;
    bytes32 bytes;
    int good = 0;

    (void)state;
    for (int i = 0; i < 7000 / THINNED; i++) {
        int valid;

        fill(&seed, bytes, sizeof bytes);
        bytes[0] &= (uint8_t)(i % 7 == 0 ? 255 : 254);
        bytes[31] &= (uint8_t)(i % 11 == 0 ? 255 : 127);
        if (i % 13 == 0) { /* about the modulus */
            memset(bytes + 1, 255, 30);
            bytes[31] = 127;
        }
        valid = crypto_core_ristretto255_is_valid_point(bytes) != 0 &&
                bytes[31] < 128;
        assert_int_equal(public_point_decode(&point, bytes),
                         valid ? QRES_OK : QRES_E_DATA);
        good += valid;
        if (valid) {
            bytes[31] |= 128;
            assert_int_equal(public_point_decode(&point, bytes), QRES_E_DATA);
        }
    }
    assert_true(good > 1000 / THINNED);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, sums_are_those_of_libsodium, sizes);
    ROWS_TEST(&rows, no_points_are_the_identity);
    ROWS_TEST(&rows, decodes_what_libsodium_does);
    return rows_run("crypto_sum", &rows);
}
