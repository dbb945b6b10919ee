/*
 * swarm_crypto.h: keys, signatures and the group ristretto255.
 *
 * Module: swarm/crypto. Most functions require libsodium; the modelled signer
 * of the simulator does not. Firmware includes this header too.
 */
#ifndef QRES_HOST_SWARM_CRYPTO_H
#define QRES_HOST_SWARM_CRYPTO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/base.h"
#include "qres/crypto.h"
#include "qres/link.h"
#include "qres/trust.h"

/* ==== Node keys (node_keys.c) ============================================= */

/*
 * A node's secret, kept in a file, and what it signs with. Needs libsodium; not
 * there without it.
 */

/* Both pairs come from one secret; neither is made into the other. */
struct node_keys {
    uint8_t sign_secret[64]; /* Ed25519: seed and public key */
    uint8_t link_secret[QRES_KEY_SIZE];
    uint8_t sign_public[QRES_KEY_SIZE]; /* certificate.key */
    uint8_t link_public[QRES_KEY_SIZE]; /* certificate.transport, X25519 */
};

/*
 * Draws a secret and keeps it in a new file that its owner alone can read.
 * Returns 0, or QRES_E_EXISTS (nothing is touched), QRES_E_IO with errno.
 */
QRES_MUST_CHECK int node_keys_make(struct node_keys *keys, const char *path);

/*
 * Returns 0, or QRES_E_FOUND; QRES_E_IO with errno; QRES_E_STATE (others can
 * read the file: it is no secret); QRES_E_DATA; QRES_E_CHECKSUM (damaged).
 */
QRES_MUST_CHECK int node_keys_read(struct node_keys *keys, const char *path);

/* The keys of a secret, 32 bytes: the same ones each time. */
void node_keys_derive(struct node_keys *keys, const uint8_t *secret);

/* Overwrites them. */
void node_keys_forget(struct node_keys *keys);

/* Signs with these keys, which must outlive it (NULL: none); verifies any. */
struct qres_signer node_keys_signer(struct node_keys *keys);

/* Bytes of the system's source of randomness. */
void node_keys_random(void *out, size_t size);

/* ==== Link config (link_config.c) ========================================= */

/*
 * The table sizes and the cryptography of a host's links. Spec: spec/link.md 8
 * and 11.
 */

enum { LINK_CALLS = 16, LINK_ANSWERS = 32 };

struct link_tables {
    struct qres_link_call calls[LINK_CALLS];
    struct qres_link_handshake answers[LINK_ANSWERS];
    uint8_t revoked[QRES_REVOCATIONS_MAX][QRES_REVOCATION_SIZE];
};

/* For a committee swarm, where all members call the same aggregator at once. */
enum { LINK_COMMITTEE_CALLS = 64, LINK_COMMITTEE_ANSWERS = 256 };

struct link_committee_tables {
    struct qres_link_call calls[LINK_COMMITTEE_CALLS];
    struct qres_link_handshake answers[LINK_COMMITTEE_ANSWERS];
};

/*
 * Completes a configuration with libsodium, these tables and the key pair of
 * `secret`. If `random` is NULL, it becomes the system's random source.
 */
void link_config_complete(struct qres_link_config *config,
                          struct link_tables *tables,
                          const uint8_t secret[QRES_KEY_SIZE]);

/* Replaces the handshake tables of a complete configuration. */
void link_config_enlarge(struct qres_link_config *config,
                         struct link_committee_tables *tables);

/* ==== Modelled signer (modelled_signer.c) ================================= */

/*
 * Signatures for simulated worlds, a hundred times faster. Nobody who lacks the
 * world's secret can forge one, and nothing in a world has it but this signer.
 * Outside of it they mean nothing.
 */

struct modelled_signer {
    uint8_t secret[QRES_BLAKE3_SIZE]; /* of the world, for all the same */
    uint8_t key[QRES_KEY_SIZE];       /* public, of the node */
};

/* The port of one node; `own` must outlive it. Threads may share it. */
struct qres_signer modelled_signer_port(struct modelled_signer *own);

/* ==== Ristretto (ristretto.c) ============================================= */

/*
 * The group ristretto255 and the numbers modulo its order. Needs libsodium,
 * which has the arithmetic; its group functions are called in ristretto.c
 * alone. Spec: spec/proof.md.
 *
 * A `struct point` and a `struct scalar` are valid by construction: they come
 * from a decode, a hash or a calculation here. Bytes from a file or a peer go
 * through point_decode and scalar_decode first, always.
 *
 * Nothing here branches on the value of a scalar or a point, or reads memory
 * by it, except where a function says so. Who keeps a secret wipes it with
 * ristretto_wipe. Call ristretto_start once before anything else.
 */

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

/* ==== Public sum (public_sum.c) =========================================== */

/*
 * Whether a sum of many multiples of points is the identity. Spec:
 * spec/proof.md 8. FOR PUBLIC DATA ONLY: time and memory accesses depend on
 * points and scalars.
 */

/* A number modulo 2^255 - 19: the sum of limbs[i] 2^(51 i). */
struct public_number {
    uint64_t limbs[5];
};

/* A point (x, y) of the curve, as sums want it. */
struct public_point {
    struct public_number plus;    /* y + x */
    struct public_number minus;   /* y - x */
    struct public_number product; /* 2 d x y */
};

/* Takes what point_decode_sum takes. Returns 0 or QRES_E_DATA. */
QRES_MUST_CHECK int public_point_decode(struct public_point *point,
                                        const uint8_t bytes[POINT_SIZE]);

/*
 * Returns 1 if the sum of scalars[i] points[i] over all i < count is the
 * identity, else 0. The scalars are overwritten.
 *
 * Cost: 7 ms for 500 points, a fifth of what libsodium takes; 20 KB of stack.
 */
int public_sum_is_identity(const struct public_point *points,
                           struct scalar *scalars, size_t count);

/* ==== Sodium crypto (sodium_crypto.c) ===================================== */

/*
 * The callbacks of qres/crypto.h, implemented by libsodium. Spec: spec/link.md
 * 12.
 */

extern const struct qres_crypto sodium_crypto;

#endif
