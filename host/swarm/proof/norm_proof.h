/*
 * norm_proof.h: proves that a hidden vector is short, and checks such proofs.
 *
 * Module: swarm/proof. Spec: spec/proof.md. Needs libsodium. The statement:
 *
 *     I know integers x_0 .. x_(d-1) and r with V = r H + sum x_j G_j
 *     and x_0^2 + .. + x_(d-1)^2 <= B^2, for this context.
 *
 * The proof says nothing else about x. It is an own composition of published
 * parts (Bulletproofs+, vector commitments) and had no outside review.
 */
#ifndef NORM_PROOF_H
#define NORM_PROOF_H

#include "commitment.h"

#define NORM_DIMENSION_MAX  COMMITMENT_VALUES_MAX
#define NORM_FOLDS_MAX      14   /* of GENERATORS_MAX slots */
#define NORM_PROOF_SIZE_MAX 1088 /* bytes */

/*
 * What is proved, as whoever verifies has it: the rule from the configuration
 * of the round, the context from proof_context_hash over what it knows itself.
 * Nothing of it may come from the prover.
 */
struct norm_statement {
    const struct generators *generators;
    uint32_t dimension;     /* d, 1..NORM_DIMENSION_MAX */
    uint64_t bound_squared; /* B^2, 1..2^62 - 1, in squared units of values */
    uint8_t context[QRES_BLAKE3_SIZE];
};

/* What only the prover has. */
struct norm_witness {
    const int32_t *values; /* [dimension] */
    struct scalar blinding;
    const uint8_t *secret; /* [32] of the device, for this purpose alone */
    const uint8_t *fresh;  /* [32] of ristretto_random, new for each proof */
};

/*
 * Bytes of each proof under these rules, 704 for 8 values of Q16.16 up to a
 * norm of 64; 0 if there is none: the dimension or the bound is out of range,
 * or d (log2 B + 2) + 2 log2 B is above GENERATORS_MAX.
 */
size_t norm_proof_size(uint32_t dimension, uint64_t bound_squared);

/* The slots of such a proof, for generators_make(); 0 if there is none. */
uint32_t norm_proof_slots(uint32_t dimension, uint64_t bound_squared);

/*
 * Proves a statement.
 *
 *   statement    in
 *   witness      in
 *   commitment   out              V, to send with the proof
 *   proof        out  [size]      norm_proof_size bytes
 *
 * Returns 0, or
 *   QRES_E_ARG     norm_proof_size is 0, or there are too few generators
 *   QRES_E_RANGE   the values are longer than the bound
 *   QRES_E_MEMORY
 *   QRES_E_STATE   a random number was zero, which nobody will see: call again
 *                  with another `fresh`
 *
 * Cost at d = 8: 1,600 multiplications of points, about 0.1 s; 70 KB of heap.
 * No branch and no address depends on values or blinding, but for libsodium's
 * question whether a point is the identity.
 */
QRES_MUST_CHECK int norm_prove(const struct norm_statement *statement,
                               const struct norm_witness *witness,
                               struct point *commitment, uint8_t *proof);

/* A proof as it came, and what it has to prove. */
struct norm_claim {
    const struct norm_statement *statement;
    const uint8_t *commitment; /* [32], V */
    const uint8_t *proof;      /* [size] */
    size_t size;
};

/*
 * Checks a proof. Returns 0 if the statement is proved, or
 *   QRES_E_ARG       norm_proof_size is 0, or there are too few generators
 *   QRES_E_DATA      wrong size, or not the bytes of points and numbers
 *   QRES_E_CHECKSUM  it does not prove this statement
 *   QRES_E_MEMORY    nothing is known
 *
 * Cost at d = 8: a sum of 534 multiples of points, 10 ms; four times that on
 * processors without products of 128 bits. 240 KB of heap.
 */
QRES_MUST_CHECK int norm_verify(const struct norm_claim *claim);

/*
 * Checks many proofs at once, with the same verdicts as one by one.
 *
 *   claims       in   [count]     all under the same generators
 *   count        in               1..
 *   verdicts     out  [count]     of each: what norm_verify returns
 *
 * Returns 0 if all are proved, or
 *   QRES_E_ARG       no claims: nothing is proved by that
 *   QRES_E_CHECKSUM  some are not proved
 *   QRES_E_MEMORY    nothing is known
 *
 * Cost: in a batch of 32 a fifth of that each; the first false one costs as
 * much as twelve single checks.
 */
QRES_MUST_CHECK int norm_verify_batch(const struct norm_claim *claims,
                                      size_t count, int *verdicts);

#endif
