/*
 * secret_branches.c: no branch and no address depends on what a proof hides.
 *
 * Tests: property of host room proof, under valgrind by secret_branches.sh.
 * Secrets count as undefined memory there, so each decision on one is reported.
 * What is sent is public from then on: the linker puts the functions below
 * before those of the library, which see it first. Usage: secret_branches
 * [leak], which decides on a secret, to show that it would be found.
 */
#include <stdio.h>
#include <string.h>
#include <valgrind/memcheck.h>

#include "swarm_proof_private.h"

enum { DIMENSION = 2, BOUND_SQUARED = 100 };

static struct generators generators;

static void publish(const void *bytes, size_t size) {
    (void)VALGRIND_MAKE_MEM_DEFINED(bytes, size);
}

/* ---- what the prover shows ----------------------------------------------- */

int __real_norm_begin(struct transcript *, const struct norm_statement *,
                      const struct norm_shape *, const uint8_t *,
                      const uint8_t *, struct norm_challenges *);
int __wrap_norm_begin(struct transcript *, const struct norm_statement *,
                      const struct norm_shape *, const uint8_t *,
                      const uint8_t *, struct norm_challenges *);
int __wrap_norm_begin(struct transcript *transcript,
                      const struct norm_statement *statement,
                      const struct norm_shape *shape, const uint8_t *commitment,
                      const uint8_t *proof,
                      struct norm_challenges *challenges) {
    publish(commitment, POINT_SIZE);
    publish(proof, POINT_SIZE);
    return __real_norm_begin(transcript, statement, shape, commitment, proof,
                             challenges);
}

int __real_norm_fold(struct transcript *, const uint8_t *, uint32_t,
                     struct norm_challenges *);
int __wrap_norm_fold(struct transcript *, const uint8_t *, uint32_t,
                     struct norm_challenges *);
int __wrap_norm_fold(struct transcript *transcript, const uint8_t *proof,
                     uint32_t fold, struct norm_challenges *challenges) {
    publish(proof + NORM_AT_FOLD(fold), 2 * (size_t)POINT_SIZE);
    return __real_norm_fold(transcript, proof, fold, challenges);
}

int __real_norm_end(struct transcript *, const uint8_t *, uint32_t,
                    struct norm_challenges *);
int __wrap_norm_end(struct transcript *, const uint8_t *, uint32_t,
                    struct norm_challenges *);
int __wrap_norm_end(struct transcript *transcript, const uint8_t *proof,
                    uint32_t folds, struct norm_challenges *challenges) {
    publish(proof + NORM_AT_END(folds), 2 * (size_t)POINT_SIZE);
    return __real_norm_end(transcript, proof, folds, challenges);
}

/* Asked of commitments alone, before they are sent. */
int __real_point_is_identity(const struct point *);
int __wrap_point_is_identity(const struct point *);
int __wrap_point_is_identity(const struct point *point) {
    publish(point, sizeof *point);
    return __real_point_is_identity(point);
}

/* ---- return codes of libsodium ------------------------------------------- */

/* What they say of secret points is never "no", but with odds of 2^-250. */
#define TELL_RESULT(name)                                                      \
    int __real_##name(uint8_t *, const uint8_t *, const uint8_t *);            \
    int __wrap_##name(uint8_t *, const uint8_t *, const uint8_t *);            \
    int __wrap_##name(uint8_t *out, const uint8_t *a, const uint8_t *b) {      \
        int result = __real_##name(out, a, b);                                 \
                                                                               \
        publish(&result, sizeof result);                                       \
        return result;                                                         \
    }

TELL_RESULT(crypto_core_ristretto255_add)
TELL_RESULT(crypto_core_ristretto255_sub)
TELL_RESULT(crypto_scalarmult_ristretto255)

/* ---- a member ------------------------------------------------------------ */

int main(int argc, char **argv) {
    int32_t values[DIMENSION] = {6, -8};
    uint8_t random[2][32] = {{1}, {2}};
    struct norm_statement statement = {
        &generators, DIMENSION, BOUND_SQUARED, {3}};
    struct blinding_source source = {random[0], random[1], statement.context};
    struct norm_witness witness = {values, {{0}}, random[0], random[1]};
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    struct point commitment;
    struct norm_claim claim = {&statement, commitment.bytes, proof,
                               norm_proof_size(DIMENSION, BOUND_SQUARED)};
    int result = generators_make(&generators, GENERATORS_MIN);

    (void)VALGRIND_MAKE_MEM_UNDEFINED(values, sizeof values);
    (void)VALGRIND_MAKE_MEM_UNDEFINED(random, sizeof random);
    if (argc > 1 && strcmp(argv[1], "leak") == 0 && values[0] > 0) {
        (void)puts("a secret was looked at");
    }
    if (result == QRES_OK) {
        witness.blinding = commitment_blinding(&source, values, DIMENSION);
        result = norm_prove(&statement, &witness, &commitment, proof);
    }
    publish(proof, claim.size);
    publish(&commitment, sizeof commitment);
    return result == QRES_OK && norm_verify(&claim) == QRES_OK ? 0 : 2;
}
