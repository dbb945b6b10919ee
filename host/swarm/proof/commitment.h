/*
 * commitment.h: 32 bytes that fix a vector of integers and hide it.
 *
 * Host room: proof. Spec: spec/proof.md. Needs libsodium. The commitment to
 * x_0 .. x_(d-1) under the blinding r is the point
 *
 *     V = r H + x_0 G_0 + .. + x_(d-1) G_(d-1)
 *
 * It says nothing about x, not even to someone with unlimited time, and
 * nobody can open it in two ways without a discrete logarithm (Pedersen). It
 * adds up: the sum of commitments is the commitment to the sum of the vectors
 * under the sum of the blindings. A group that knows only the sum of its
 * updates checks it so:
 *
 *     sum = point_add(&sum, &commitment) over all members
 *     commitment_sum(&expected, &generators, totals, count, &blindings)
 *     point_equal(&sum, &expected)
 */
#ifndef COMMITMENT_H
#define COMMITMENT_H

#include "qres/hash.h"
#include "public_sum.h"

#define GENERATORS_MAX 512 /* of each kind, and values of a commitment */

/*
 * The fixed points, all hashed, so that nobody knows how they relate. 160 KB;
 * a program has one and hands it to all functions.
 */
struct generators {
    struct point h;                 /* blinds */
    struct point u;                 /* inner products */
    struct point g[GENERATORS_MAX]; /* values */
    struct point k[GENERATORS_MAX]; /* the proof's second half */
    uint8_t id[QRES_BLAKE3_SIZE];   /* names them in every proof */
    /* All of them in this order, for verifiers. */
    struct public_point sum[2 + 2 * GENERATORS_MAX];
};

/* Computes them: 20 ms. Returns 0, or QRES_E_IO: libsodium does not start. */
QRES_MUST_CHECK int generators_make(struct generators *generators);

/*
 * Commits to the values of one member.
 *
 *   out          out           the point V; not a secret
 *   generators   in
 *   values       in   [count]  any; the same unit for all members
 *   count        in            1..GENERATORS_MAX
 *   blinding     in            secret, new for every commitment: with one used
 *                              twice, anyone can test guesses of the difference
 *
 * Returns 0, or QRES_E_ARG (count), QRES_E_RANGE (values and blinding give the
 * identity, which every verifier refuses: take another blinding).
 *
 * Cost: about 0.1 ms a value. No branch on values or blinding.
 */
QRES_MUST_CHECK int commitment_make(struct point *out,
                                    const struct generators *generators,
                                    const int32_t *values, size_t count,
                                    const struct scalar *blinding);

/* The same for sums over members or rounds, which may be the identity. */
QRES_MUST_CHECK int commitment_sum(struct point *out,
                                   const struct generators *generators,
                                   const int64_t *values, size_t count,
                                   const struct scalar *blinding);

/* What a blinding is drawn from. */
struct blinding_source {
    const uint8_t *secret;  /* [32] of the device, for this purpose alone */
    const uint8_t *fresh;   /* [32] of ristretto_random, new each time */
    const uint8_t *context; /* [32] of proof_context_hash */
};

/*
 * A blinding for these values: unpredictable as long as either the secret or
 * the source of randomness holds.
 */
struct scalar commitment_blinding(const struct blinding_source *source,
                                  const int32_t *values, size_t count);

#endif
