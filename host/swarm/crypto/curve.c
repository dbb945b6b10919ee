/*
 * curve.c: points from keys, their tables, and sums of these.
 *
 * Module: swarm/crypto. Formulas: RFC 8032, 5.1.3 and 5.1.4.
 */
#include "curve.h"

#if CURVE_IS_THERE

#include "public_curve.h"

__extension__ typedef __int128 signed_wide;

/* a^(2^255 - 21): 8 times as far as power(), and 3 more. */
static number invert(const number *a) {
    const number far = square(power(a), 3);
    number cube = square(*a, 1);

    cube = multiply(&cube, a);
    return multiply(&far, &cube);
}

/* x^2 = u / v with u = y^2 - 1, v = d y^2 + 1; the root is there. */
static struct total read_point(const uint8_t key[32]) {
    struct total point = {.y = load_number(key), .z = one};
    const number yy = square(point.y, 1), u = subtract(&yy, &one);
    number v = multiply(&yy, &curve_d), v3, root, check;

    v = add(&v, &one);
    v3 = square(v, 1);
    v3 = multiply(&v3, &v);
    root = square(v3, 1);
    root = multiply(&root, &v);
    root = multiply(&root, &u); /* u v^7 */
    root = power(&root);
    root = multiply(&root, &v3);
    root = multiply(&root, &u);
    check = square(root, 1);
    check = multiply(&check, &v);
    if (!equal(&check, &u)) {
        root = multiply(&root, &root_of_minus_1);
    }
    point.x = is_odd(&root) == key[31] >> 7 ? root : negate(&root);
    point.t = multiply(&point.x, &point.y);
    return point;
}

/* What sums want, with limbs that are small. */
static struct public_point parts_of(const struct total *point) {
    struct public_point parts = {.plus = add(&point->y, &point->x),
                                 .minus = subtract(&point->y, &point->x),
                                 .product = multiply(&point->t, &curve_2d)};

    parts.minus = multiply(&parts.minus, &one);
    return parts;
}

void curve_table_make(struct curve_table *table, const uint8_t key[32],
                      int is_negative) {
    struct total base = read_point(key);

    if (is_negative) {
        base.x = negate(&base.x);
        base.t = negate(&base.t);
    }
    for (unsigned part = 0; part < CURVE_PARTS; part++) {
        struct total multiple = base;
        struct public_point twice;
        number twice_z;

        double_total(&base);
        twice = parts_of(&base);
        twice_z = add(&base.z, &base.z);
        for (unsigned i = 0; i < CURVE_MULTIPLES; i++) {
            number d = multiply(&multiple.z, &twice_z);

            table->terms[part][i].point = parts_of(&multiple);
            table->terms[part][i].twice_z = add(&multiple.z, &multiple.z);
            add_parts(&multiple, &twice, &d, 0);
        }
        for (unsigned i = 1; i < 64; i++) {
            double_total(&base);
        }
    }
}

/* ---- sums --------------------------------------------------------------- */

enum { PLACES = 65, REACH = 2 * CURVE_MULTIPLES }; /* digits are below it */

/* 64 bits as odd digits between zeros, least first: a sum of digit * 2^i. */
static void spread(int16_t digits[PLACES], uint64_t bits) {
    signed_wide left = bits;

    for (unsigned i = 0; i < PLACES; i++) {
        int digit = (int)(left & (2 * REACH - 1));

        digits[i] = 0;
        if ((digit & 1) != 0) {
            digit -= digit > REACH ? 2 * REACH : 0;
            digits[i] = (int16_t)digit;
            left -= digit;
        }
        left /= 2; /* it is even */
    }
}

/* Bytes of a point, whose z is 1 then. */
static void write_point(struct total *point, uint8_t out[32]) {
    const number inverse = invert(&point->z);
    number y;

    point->x = multiply(&point->x, &inverse);
    point->y = multiply(&point->y, &inverse);
    point->z = one;
    y = reduce(&point->y);
    qres_store64(out, y.limbs[0] | y.limbs[1] << 51);
    qres_store64(out + 8, y.limbs[1] >> 13 | y.limbs[2] << 38);
    qres_store64(out + 16, y.limbs[2] >> 26 | y.limbs[3] << 25);
    qres_store64(out + 24, y.limbs[3] >> 39 | y.limbs[4] << 12);
    out[31] |= (uint8_t)(is_odd(&point->x) << 7);
}

int curve_sum(const struct curve_table *table_a, const uint8_t a[32],
              const struct curve_table *table_b, const uint8_t b[32],
              uint8_t out[32]) {
    const struct curve_table *tables[] = {table_a, table_b};
    const uint8_t *factors[] = {a, b};
    struct total sum = identity;
    int16_t digits[2 * CURVE_PARTS][PLACES];

    for (unsigned k = 0; k < 2 * CURVE_PARTS; k++) {
        spread(digits[k], qres_load64(factors[k / CURVE_PARTS] +
                                      8 * (size_t)(k % CURVE_PARTS)));
    }
    for (unsigned i = PLACES; i-- > 0;) {
        double_total(&sum);
        for (unsigned k = 0; k < 2 * CURVE_PARTS; k++) {
            int digit = digits[k][i];
            unsigned at = (unsigned)(digit < 0 ? -digit : digit) / 2;

            if (digit != 0) {
                const struct curve_table *table = tables[k / CURVE_PARTS];
                unsigned part = k % CURVE_PARTS;
                const number d =
                    multiply(&sum.z, &table->terms[part][at].twice_z);

                add_parts(&sum, &table->terms[part][at].point, &d, digit < 0);
            }
        }
    }
    write_point(&sum, out);
    for (unsigned i = 0; i < 3; i++) {
        double_total(&sum);
    }
    return !is_zero(&sum.x) || !equal(&sum.y, &sum.z);
}

#endif
