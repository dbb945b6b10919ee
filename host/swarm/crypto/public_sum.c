/*
 * public_sum.c: the sum of many multiples of points, by buckets (Pippenger).
 *
 * Module: swarm/crypto. Formulas of ristretto255: RFC 9496, 4.3.
 */
#include "public_curve.h"

/* Even ones stay. */
static number make_even(const number *a) {
    return is_odd(a) ? negate(a) : *a;
}

/* 1 and the even root of 1 / v, or 0 if there is none. */
static int find_inverse_root(number *root, const number *v) {
    const number v2 = square(*v, 1), v3 = multiply(&v2, v), v4 = square(v2, 1),
                 v7 = multiply(&v3, &v4);
    number check, minus_1 = negate(&one);

    *root = power(&v7);
    *root = multiply(root, &v3);
    check = square(*root, 1);
    check = multiply(&check, v);
    if (equal(&check, &minus_1)) {
        *root = multiply(root, &root_of_minus_1);
    } else if (!equal(&check, &one)) {
        return 0;
    }
    *root = make_even(root);
    return 1;
}

/* 1 if the bytes are the one form of an even number. */
static int load_even(number *s, const uint8_t *bytes) {
    number form;

    *s = load_number(bytes);
    form = reduce(s);
    return bytes[31] < 128 && (bytes[0] & 1) == 0 &&
           memcmp(&form, s, sizeof form) == 0;
}

int public_point_decode(struct public_point *point,
                        const uint8_t bytes[POINT_SIZE]) {
    number s, u, v, v2, w, root, x, y, product;

    if (!load_even(&s, bytes)) {
        return QRES_E_DATA;
    }
    w = square(s, 1);
    u = subtract(&one, &w);
    v = add(&one, &w);
    v2 = square(v, 1);
    /* w = -d u^2 - v^2 */
    w = square(u, 1);
    w = multiply(&w, &curve_d);
    w = add(&w, &v2);
    w = negate(&w);
    x = multiply(&w, &v2);
    if (!find_inverse_root(&root, &x)) {
        return QRES_E_DATA;
    }
    /* x = |2 s root v|, y = u root^2 v w */
    x = multiply(&root, &v);
    y = multiply(&root, &x);
    y = multiply(&y, &w);
    y = multiply(&y, &u);
    x = multiply(&x, &s);
    x = add(&x, &x);
    x = multiply(&x, &one);
    x = make_even(&x);
    product = multiply(&x, &y);
    if (is_odd(&product) || is_zero(&y)) {
        return QRES_E_DATA;
    }
    point->plus = add(&y, &x);
    point->minus = subtract(&y, &x);
    point->product = multiply(&product, &curve_2d);
    return QRES_OK;
}

static void add_point(struct total *sum, const struct public_point *point,
                      int minus) {
    const number d = add(&sum->z, &sum->z);

    add_parts(sum, point, &d, minus);
}

static void add_total(struct total *sum, const struct total *other) {
    const struct public_point parts = {.plus = add(&other->y, &other->x),
                                       .minus = subtract(&other->y, &other->x),
                                       .product =
                                           multiply(&other->t, &curve_2d)};
    number d = multiply(&sum->z, &other->z);

    d = add(&d, &d);
    add_parts(sum, &parts, &d, 0);
}

/* Adds 8080..80 or 8888..88: a digit less its offset is then signed. */
static void shift_digits(struct scalar *scalar, uint8_t offset) {
    unsigned carry = 0;

    for (int i = 0; i < SCALAR_SIZE; i++) {
        carry += (unsigned)scalar->bytes[i] + offset;
        scalar->bytes[i] = (uint8_t)carry;
        carry >>= 8;
    }
}

enum { BUCKETS = 128 };

/* Adds digit times point for all points; a digit is `bits` bits from `low`. */
static void add_digits(struct total *sum, const struct public_point *points,
                       const struct scalar *scalars, size_t count, int low,
                       int bits) {
    const int half = 1 << (bits - 1);
    struct total buckets[BUCKETS], above = identity;

    for (int i = 0; i < half; i++) {
        buckets[i] = identity;
    }
    for (size_t i = 0; i < count; i++) {
        const int digit =
            (scalars[i].bytes[low / 8] >> low % 8 & (2 * half - 1)) - half;

        if (digit > 0) {
            add_point(&buckets[digit - 1], &points[i], 0);
        } else if (digit < 0) {
            add_point(&buckets[-digit - 1], &points[i], 1);
        }
    }
    /* Bucket i counts i + 1 times. */
    for (int i = half - 1; i >= 0; i--) {
        add_total(&above, &buckets[i]);
        add_total(sum, &above);
    }
}

int public_sum_is_identity(const struct public_point *points,
                           struct scalar *scalars, size_t count) {
    struct total sum = identity;
    size_t used = 0;
    int bits;

    for (size_t i = 0; i < count; i++) {
        used += !scalar_is_zero(&scalars[i]);
    }
    bits = used < 100 ? 4 : 8;
    for (size_t i = 0; i < count; i++) {
        shift_digits(&scalars[i], bits == 8 ? 0x80 : 0x88);
    }
    for (int low = 256 - bits; low >= 0; low -= bits) {
        for (int i = 0; i < bits; i++) {
            double_total(&sum);
        }
        add_digits(&sum, points, scalars, count, low, bits);
    }
    /* Points that differ by one of order 4 are the same in ristretto255. */
    return is_zero(&sum.x) || is_zero(&sum.y);
}
