/*
 * ristretto.h: the group ristretto255 and the numbers modulo its order.
 *
 * Module: swarm/crypto. Needs libsodium, which has the arithmetic; its group
 * functions are called in ristretto.c alone. Spec: spec/proof.md.
 *
 * A `struct point` and a `struct scalar` are valid by construction: they come
 * from a decode, a hash or a calculation here. Bytes from a file or a peer go
 * through point_decode and scalar_decode first, always.
 *
 * Nothing here branches on the value of a scalar or a point, or reads memory
 * by it, except where a function says so. Who keeps a secret wipes it with
 * ristretto_wipe. Call ristretto_start once before anything else.
 */
#ifndef RISTRETTO_H
#define RISTRETTO_H

#include "qres/base.h"

#define POINT_SIZE  32
#define SCALAR_SIZE 32
#define WIDE_SIZE   64 /* random bytes that give an even point or scalar */

/* The canonical bytes of a point; zeros are the identity. */
struct point {
    uint8_t bytes[POINT_SIZE];
};

/* A number below the order of the group, little-endian. */
struct scalar {
    uint8_t bytes[SCALAR_SIZE];
};

/* Readies libsodium. Returns 0, or QRES_E_IO: there is no randomness. */
QRES_MUST_CHECK int ristretto_start(void);

/* Bytes of the system's source of randomness. */
void ristretto_random(void *out, size_t size);

/* Overwrites a secret. */
void ristretto_wipe(void *secret, size_t size);

/* ---- scalars ------------------------------------------------------------- */

/*
 * Takes 32 bytes from outside. Returns 0, or QRES_E_DATA if they are not below
 * the order: a second spelling of a number that libsodium would accept.
 */
QRES_MUST_CHECK int scalar_decode(struct scalar *scalar,
                                  const uint8_t bytes[SCALAR_SIZE]);

/* 64 random or hashed bytes, modulo the order. */
struct scalar scalar_wide(const uint8_t bytes[WIDE_SIZE]);

/* A number as it is, and one with a sign modulo the order. */
struct scalar scalar_unsigned(uint64_t value);
struct scalar scalar_signed(int64_t value);

struct scalar scalar_add(const struct scalar *a, const struct scalar *b);
struct scalar scalar_subtract(const struct scalar *a, const struct scalar *b);
struct scalar scalar_multiply(const struct scalar *a, const struct scalar *b);
struct scalar scalar_negate(const struct scalar *a);

/* sum += a * b */
void scalar_add_product(struct scalar *sum, const struct scalar *a,
                        const struct scalar *b);

/* 1 / a; `a` is not zero. 300 times as dear as a product. */
struct scalar scalar_invert(const struct scalar *a);

/* 1 or 0. */
int scalar_is_zero(const struct scalar *a);

/* ---- points -------------------------------------------------------------- */

/*
 * Takes 32 bytes from outside. Returns 0, or QRES_E_DATA if they are not the
 * canonical encoding of a point (libsodium ignores bit 255), or are the
 * identity.
 */
QRES_MUST_CHECK int point_decode(struct point *point,
                                 const uint8_t bytes[POINT_SIZE]);

/* The same, where the identity may stand: a sum of points, say. */
QRES_MUST_CHECK int point_decode_sum(struct point *point,
                                     const uint8_t bytes[POINT_SIZE]);

/* The point of 64 hashed bytes; nobody knows how it relates to another. */
struct point point_hash(const uint8_t bytes[WIDE_SIZE]);

struct point point_add(const struct point *a, const struct point *b);
struct point point_subtract(const struct point *a, const struct point *b);

/* 1 or 0. */
int point_is_identity(const struct point *a);
int point_equal(const struct point *a, const struct point *b);

/*
 * out = scalar * point. Returns 0, or QRES_E_RANGE if that is the identity:
 * `out` is the identity then. For a secret scalar: the caller begins again with
 * other random numbers.
 */
int point_multiply(struct point *out, const struct scalar *scalar,
                   const struct point *point);

/*
 * The sum of values[i] * points[i], for secret values that may be zero or
 * negative: what is computed, and so the time, is the same for all of them.
 */
struct point point_combine(const int64_t *values, const struct point *points,
                           size_t count);

/*
 * The sum of scalars[i] * points[i], for public numbers: terms that are zero
 * are left out, and the time tells how many. 54 us a term.
 */
struct point point_sum(const struct scalar *scalars, const struct point *points,
                       size_t count);

#endif
