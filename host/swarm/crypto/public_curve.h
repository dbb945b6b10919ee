/*
 * public_curve.h: numbers modulo 2^255 - 19, and points of Ed25519.
 *
 * Module: swarm/crypto. FOR PUBLIC DATA ONLY: time depends on it. Formulas:
 * RFC 8032, 5.1.4.
 *
 * Bounds: products are small, with limbs below 2^51 + 2^13. Sums and
 * differences of a few of them stay below 2^54, which is what a product takes.
 *
 * Private to this module.
 */
#ifndef PUBLIC_CURVE_H
#define PUBLIC_CURVE_H

#include <string.h>

#include "swarm_crypto.h"

typedef struct public_number number;

#define MASK ((UINT64_C(1) << 51) - 1)

#ifdef __SIZEOF_INT128__

__extension__ typedef unsigned __int128 wide;

static inline wide plus(wide sum, uint64_t more) {
    return sum + more;
}

static inline uint64_t limb_of(wide sum) {
    return (uint64_t)sum & MASK;
}

static inline uint64_t above_limb(wide sum) {
    return (uint64_t)(sum >> 51);
}

#else

typedef qres_u128 wide;

static inline wide plus(wide sum, uint64_t more) {
    sum.low += more;
    sum.high += sum.low < more;
    return sum;
}

static inline uint64_t limb_of(wide sum) {
    return sum.low & MASK;
}

static inline uint64_t above_limb(wide sum) {
    return sum.high << 13 | sum.low >> 51;
}

#endif

static const number one = {{1, 0, 0, 0, 0}};
/* The constant d of the curve, 2 d, and a root of -1. */
static const number curve_d = {{929955233495203, 466365720129213,
                                1662059464998953, 2033849074728123,
                                1442794654840575}};
static const number curve_2d = {{1859910466990425, 932731440258426,
                                 1072319116312658, 1815898335770999,
                                 633789495995903}};
static const number root_of_minus_1 = {{1718705420411056, 234908883556509,
                                        2233514472574048, 2117202627021982,
                                        765476049583133}};

static inline number add(const number *a, const number *b) {
    number sum;

    for (int i = 0; i < 5; i++) {
        sum.limbs[i] = a->limbs[i] + b->limbs[i];
    }
    return sum;
}

/* a - b + 4 (2^255 - 19), where the limbs of b are below 2^53 - 76. */
static inline number subtract(const number *a, const number *b) {
    const uint64_t four = UINT64_C(1) << 53;
    number result;

    result.limbs[0] = a->limbs[0] + (four - 76) - b->limbs[0];
    for (int i = 1; i < 5; i++) {
        result.limbs[i] = a->limbs[i] + (four - 4) - b->limbs[i];
    }
    return result;
}

/*
 * Limbs below 2^54 make sums below 2^115, the highest of them below 2^111,
 * so that what it carries, times 19, is below 2^64.
 */
static inline number carry_sums(wide *sums) {
    number result;
    uint64_t carry;

    for (int i = 0; i < 4; i++) {
        sums[i + 1] = plus(sums[i + 1], above_limb(sums[i]));
        result.limbs[i] = limb_of(sums[i]);
    }
    carry = above_limb(sums[4]) * 19 + result.limbs[0];
    result.limbs[4] = limb_of(sums[4]);
    result.limbs[0] = carry & MASK;
    result.limbs[1] += carry >> 51;
    return result;
}

#ifdef __SIZEOF_INT128__

static inline number multiply(const number *a, const number *b) {
    const uint64_t *f = a->limbs, *g = b->limbs;
    const uint64_t f1 = 19 * f[1], f2 = 19 * f[2], f3 = 19 * f[3],
                   f4 = 19 * f[4];
    wide sums[5];

    sums[0] = (wide)f[0] * g[0] + (wide)f1 * g[4] + (wide)f2 * g[3] +
              (wide)f3 * g[2] + (wide)f4 * g[1];
    sums[1] = (wide)f[0] * g[1] + (wide)f[1] * g[0] + (wide)f2 * g[4] +
              (wide)f3 * g[3] + (wide)f4 * g[2];
    sums[2] = (wide)f[0] * g[2] + (wide)f[1] * g[1] + (wide)f[2] * g[0] +
              (wide)f3 * g[4] + (wide)f4 * g[3];
    sums[3] = (wide)f[0] * g[3] + (wide)f[1] * g[2] + (wide)f[2] * g[1] +
              (wide)f[3] * g[0] + (wide)f4 * g[4];
    sums[4] = (wide)f[0] * g[4] + (wide)f[1] * g[3] + (wide)f[2] * g[2] +
              (wide)f[3] * g[1] + (wide)f[4] * g[0];
    return carry_sums(sums);
}

static inline number square(number a, int times) {
    const uint64_t *f = a.limbs;

    while (times-- > 0) {
        const uint64_t twice0 = 2 * f[0], twice1 = 2 * f[1], f3 = 19 * f[3],
                       f4 = 19 * f[4];
        wide sums[5];

        sums[0] = (wide)f[0] * f[0] + (wide)twice1 * f4 + (wide)(2 * f[2]) * f3;
        sums[1] = (wide)twice0 * f[1] + (wide)(2 * f[2]) * f4 + (wide)f[3] * f3;
        sums[2] =
            (wide)twice0 * f[2] + (wide)f[1] * f[1] + (wide)(2 * f[3]) * f4;
        sums[3] = (wide)twice0 * f[3] + (wide)twice1 * f[2] + (wide)f[4] * f4;
        sums[4] = (wide)twice0 * f[4] + (wide)twice1 * f[3] + (wide)f[2] * f[2];
        a = carry_sums(sums);
    }
    return a;
}

#else

/* f[0] g[0] + f[-1] g[1] + .. + f[-4] g[4], below 2^115. */
static inline wide dot(const uint64_t *f, const uint64_t *g) {
    wide sum = {0, 0};

    for (int i = 0; i < 5; i++) {
        const wide product = qres_multiply64(f[-i], g[i]);

        sum = plus(sum, product.low);
        sum.high += product.high;
    }
    return sum;
}

static inline number multiply(const number *a, const number *b) {
    const uint64_t *f = a->limbs;
    /* From f[0] on, and before it what is worth 19 times as much. */
    const uint64_t all[9] = {19 * f[1], 19 * f[2], 19 * f[3], 19 * f[4], f[0],
                             f[1],      f[2],      f[3],      f[4]};
    wide sums[5];

    for (int i = 0; i < 5; i++) {
        sums[i] = dot(all + 4 + i, b->limbs);
    }
    return carry_sums(sums);
}

static inline number square(number a, int times) {
    while (times-- > 0) {
        a = multiply(&a, &a);
    }
    return a;
}

#endif

/* a^(2^252 - 3); ones_n is a^(2^n - 1). */
static inline number power(const number *a) {
    number ones_5, ones_10, ones_50, ones, next = square(*a, 1);

    ones = multiply(&next, a);
    next = square(ones, 2);
    ones = multiply(&next, &ones);
    next = square(ones, 1);
    ones_5 = multiply(&next, a);
    next = square(ones_5, 5);
    ones_10 = multiply(&next, &ones_5);
    next = square(ones_10, 10);
    ones = multiply(&next, &ones_10);
    next = square(ones, 20);
    ones = multiply(&next, &ones);
    next = square(ones, 10);
    ones_50 = multiply(&next, &ones_10);
    next = square(ones_50, 50);
    ones = multiply(&next, &ones_50);
    next = square(ones, 100);
    ones = multiply(&next, &ones);
    next = square(ones, 50);
    ones = multiply(&next, &ones_50);
    next = square(ones, 2);
    return multiply(&next, a);
}

/* The one form whose limbs are below 2^51 and that is below 2^255 - 19. */
static inline number reduce(const number *a) {
    number result = multiply(a, &one);
    uint64_t carry = 19;

    /* It is below 2^255 + 2^64: count how often the modulus fits. */
    for (int i = 0; i < 5; i++) {
        carry = (result.limbs[i] + carry) >> 51;
    }
    carry *= 19;
    for (int i = 0; i < 5; i++) {
        carry += result.limbs[i];
        result.limbs[i] = carry & MASK;
        carry >>= 51;
    }
    return result;
}

static inline int equal(const number *a, const number *b) {
    const number first = reduce(a), second = reduce(b);

    return memcmp(&first, &second, sizeof first) == 0;
}

static inline int is_zero(const number *a) {
    const number zero = {{0}};

    return equal(a, &zero);
}

static inline int is_odd(const number *a) {
    return (int)(reduce(a).limbs[0] & 1);
}

static inline number negate(const number *a) {
    const number zero = {{0}}, result = subtract(&zero, a);

    return multiply(&result, &one);
}

/* 255 bits; the last one of the bytes is left out. */
static inline number load_number(const uint8_t bytes[32]) {
    return (number){{qres_load64(bytes) & MASK,
                     qres_load64(bytes + 6) >> 3 & MASK,
                     qres_load64(bytes + 12) >> 6 & MASK,
                     qres_load64(bytes + 19) >> 1 & MASK,
                     qres_load64(bytes + 24) >> 12 & MASK}};
}

/* x / z, y / z on the curve, and t = x y / z. */
struct total {
    number x, y, z, t;
};

static const struct total identity = {.y = {{1}}, .z = {{1}}};

/* The point of e / g, h / f in the formulas of addition and doubling. */
static inline void finish(struct total *sum, const number *e, const number *f,
                          const number *g, const number *h) {
    sum->x = multiply(e, f);
    sum->y = multiply(g, h);
    sum->z = multiply(f, g);
    sum->t = multiply(e, h);
}

/* sum + point, whose 2 z is `twice_z` times the z of sum; or sum - point. */
static inline void add_parts(struct total *sum,
                             const struct public_point *point, const number *d,
                             int minus) {
    number a = subtract(&sum->y, &sum->x), b = add(&sum->y, &sum->x),
           c = multiply(&sum->t, &point->product), e, f, g, h;

    a = multiply(&a, minus ? &point->plus : &point->minus);
    b = multiply(&b, minus ? &point->minus : &point->plus);
    e = subtract(&b, &a);
    h = add(&b, &a);
    f = subtract(d, &c);
    g = add(d, &c);
    finish(sum, &e, minus ? &g : &f, minus ? &f : &g, &h);
}

static inline void double_total(struct total *sum) {
    const number a = square(sum->x, 1), b = square(sum->y, 1);
    number c = square(sum->z, 1), e = add(&sum->x, &sum->y), f, g, h;

    c = add(&c, &c);
    h = add(&a, &b);
    e = square(e, 1);
    e = subtract(&h, &e);
    g = subtract(&a, &b);
    f = add(&c, &g);
    finish(sum, &e, &f, &g, &h);
}

#endif
