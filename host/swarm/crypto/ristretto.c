/*
 * ristretto.c: ristretto255 by libsodium, without what that lets through.
 *
 * Module: swarm/crypto. libsodium 1.0.18 ignores bit 255 of a point and of a
 * scalar, takes scalars above the order, and returns an error where a product
 * is the identity.
 */
#include "swarm_crypto.h"

#include <sodium.h>
#include <string.h>

/* 2^252 + 27742317777372353535851937790883648493, little-endian. */
static const uint8_t order[SCALAR_SIZE] = {
    0xed, 0xd3, 0xf5, 0x5c, 0x1a, 0x63, 0x12, 0x58, 0xd6, 0x9c, 0xf7,
    0xa2, 0xde, 0xf9, 0xde, 0x14, 0,    0,    0,    0,    0,    0,
    0,    0,    0,    0,    0,    0,    0,    0,    0,    0x10};

/* 2^64: what makes any int64_t positive. */
static const struct scalar lift = {{[8] = 1}};

int ristretto_start(void) {
    return sodium_init() < 0 ? QRES_E_IO : QRES_OK;
}

void ristretto_random(void *out, size_t size) {
    randombytes_buf(out, size);
}

void ristretto_wipe(void *secret, size_t size) {
    sodium_memzero(secret, size);
}

/* ---- scalars ------------------------------------------------------------- */

/* The borrow of bytes - order is 1 if they are below it. */
int scalar_decode(struct scalar *scalar, const uint8_t bytes[SCALAR_SIZE]) {
    unsigned borrow = 0;

    for (size_t i = 0; i < SCALAR_SIZE; i++) {
        borrow = ((unsigned)bytes[i] - order[i] - borrow) >> 8 & 1u;
    }
    if (borrow == 0) {
        return QRES_E_DATA;
    }
    memcpy(scalar->bytes, bytes, SCALAR_SIZE);
    return QRES_OK;
}

struct scalar scalar_wide(const uint8_t bytes[WIDE_SIZE]) {
    struct scalar out;

    crypto_core_ristretto255_scalar_reduce(out.bytes, bytes);
    return out;
}

struct scalar scalar_unsigned(uint64_t value) {
    struct scalar out = {{0}};

    qres_store64(out.bytes, value);
    return out;
}

/* value = (value + 2^64) - 2^64, both positive. */
struct scalar scalar_signed(int64_t value) {
    struct scalar out = scalar_unsigned((uint64_t)value);

    out.bytes[8] = (uint8_t)(1u - ((uint64_t)value >> 63));
    return scalar_subtract(&out, &lift);
}

struct scalar scalar_add(const struct scalar *a, const struct scalar *b) {
    struct scalar out;

    crypto_core_ristretto255_scalar_add(out.bytes, a->bytes, b->bytes);
    return out;
}

struct scalar scalar_subtract(const struct scalar *a, const struct scalar *b) {
    struct scalar out;

    crypto_core_ristretto255_scalar_sub(out.bytes, a->bytes, b->bytes);
    return out;
}

struct scalar scalar_multiply(const struct scalar *a, const struct scalar *b) {
    struct scalar out;

    crypto_core_ristretto255_scalar_mul(out.bytes, a->bytes, b->bytes);
    return out;
}

struct scalar scalar_negate(const struct scalar *a) {
    struct scalar out;

    crypto_core_ristretto255_scalar_negate(out.bytes, a->bytes);
    return out;
}

void scalar_add_product(struct scalar *sum, const struct scalar *a,
                        const struct scalar *b) {
    struct scalar product = scalar_multiply(a, b);

    *sum = scalar_add(sum, &product);
}

struct scalar scalar_invert(const struct scalar *a) {
    struct scalar out;
    int result = crypto_core_ristretto255_scalar_invert(out.bytes, a->bytes);

    QRES_ASSERT(result == 0);
    (void)result;
    return out;
}

int scalar_is_zero(const struct scalar *a) {
    return sodium_is_zero(a->bytes, SCALAR_SIZE);
}

/* ---- points -------------------------------------------------------------- */

int point_decode_sum(struct point *point, const uint8_t bytes[POINT_SIZE]) {
    if ((bytes[POINT_SIZE - 1] & 0x80) != 0 ||
        crypto_core_ristretto255_is_valid_point(bytes) != 1) {
        return QRES_E_DATA;
    }
    memcpy(point->bytes, bytes, POINT_SIZE);
    return QRES_OK;
}

int point_decode(struct point *point, const uint8_t bytes[POINT_SIZE]) {
    return sodium_is_zero(bytes, POINT_SIZE) ? QRES_E_DATA
                                             : point_decode_sum(point, bytes);
}

struct point point_hash(const uint8_t bytes[WIDE_SIZE]) {
    struct point out;

    (void)crypto_core_ristretto255_from_hash(out.bytes, bytes);
    return out;
}

struct point point_add(const struct point *a, const struct point *b) {
    struct point out;
    int result = crypto_core_ristretto255_add(out.bytes, a->bytes, b->bytes);

    QRES_ASSERT(result == 0);
    (void)result;
    return out;
}

struct point point_subtract(const struct point *a, const struct point *b) {
    struct point out;
    int result = crypto_core_ristretto255_sub(out.bytes, a->bytes, b->bytes);

    QRES_ASSERT(result == 0);
    (void)result;
    return out;
}

int point_is_identity(const struct point *a) {
    return sodium_is_zero(a->bytes, POINT_SIZE);
}

int point_equal(const struct point *a, const struct point *b) {
    return sodium_memcmp(a->bytes, b->bytes, POINT_SIZE) == 0;
}

int point_multiply(struct point *out, const struct scalar *scalar,
                   const struct point *point) {
    struct point product;

    if (crypto_scalarmult_ristretto255(product.bytes, scalar->bytes,
                                       point->bytes) != 0) {
        memset(out->bytes, 0, POINT_SIZE);
        return QRES_E_RANGE;
    }
    *out = product;
    return QRES_OK;
}

/* ---- sums ---------------------------------------------------------------- */

/* Each value is lifted by 2^64, to 2^63 .. 3 * 2^63 - 1: no factor is zero. */
struct point point_combine(const int64_t *values, const struct point *points,
                           size_t count) {
    struct point sum = {{0}};
    struct point lifted = {{0}};
    struct point product;

    for (size_t i = 0; i < count; i++) {
        struct scalar scalar = scalar_unsigned((uint64_t)values[i]);

        scalar.bytes[8] = (uint8_t)(1u - ((uint64_t)values[i] >> 63));
        (void)point_multiply(&product, &scalar, &points[i]);
        sum = point_add(&sum, &product);
        lifted = point_add(&lifted, &points[i]);
        ristretto_wipe(&scalar, sizeof scalar);
    }
    ristretto_wipe(&product, sizeof product);
    (void)point_multiply(&lifted, &lift, &lifted);
    return point_subtract(&sum, &lifted);
}

struct point point_sum(const struct scalar *scalars, const struct point *points,
                       size_t count) {
    struct point sum = {{0}};

    for (size_t i = 0; i < count; i++) {
        struct point product;

        if (!scalar_is_zero(&scalars[i]) &&
            point_multiply(&product, &scalars[i], &points[i]) == QRES_OK) {
            sum = point_add(&sum, &product);
        }
    }
    return sum;
}
