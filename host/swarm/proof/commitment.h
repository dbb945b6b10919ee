/*
 * commitment.h: 32 bytes that fix a vector of integers and hide it.
 *
 * Module: swarm/proof. Spec: spec/proof.md. Needs libsodium. The commitment to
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

#define GENERATORS_MIN        512 /* of each kind; the id covers these */
#define GENERATORS_MAX        16384
#define COMMITMENT_VALUES_MAX GENERATORS_MIN

/*
 * The fixed points, all hashed, so that nobody knows how they relate. They take
 * 304 bytes of heap per slot; a program hands one set to all functions.
 */
struct generators {
    struct point h;               /* blinds */
    struct point u;               /* inner products */
    struct point *g;              /* values; at least GENERATORS_MIN */
    struct point *k;              /* as many for the proof's second half */
    uint8_t id[QRES_BLAKE3_SIZE]; /* names them in every proof */
    /* [2 + 2 count] H, U, G and K, for verifiers. */
    struct public_point *sum;
    uint32_t count; /* the most slots of a proof */
};

/*
 * Ensures that there are generators for proofs of `slots` slots, at most
 * GENERATORS_MAX, and for any commitment. `generators` is zeroed or was
 * made before. Returns 0, QRES_E_MEMORY, or QRES_E_IO if libsodium does not
 * start; `generators` is then unchanged.
 */
QRES_MUST_CHECK int generators_make(struct generators *generators,
                                    uint32_t slots);
void generators_free(struct generators *generators);

/*
 * Commits to the values of one member.
 *
 *   out          out           the point V; not a secret
 *   generators   in
 *   values       in   [count]  any; the same unit for all members
 *   count        in            1..COMMITMENT_VALUES_MAX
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
