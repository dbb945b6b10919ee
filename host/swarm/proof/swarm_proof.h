/*
 * swarm_proof.h: commitments, and proofs that a model update is bounded.
 *
 * Module: swarm/proof. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_PROOF_H
#define QRES_HOST_SWARM_PROOF_H

#include <stdbool.h>

#include "qres/hash.h"
#include "qres/model.h"
#include "swarm_crypto.h"

struct fault;

/* ==== Commitment (commitment.c) =========================================== */

/*
 * 32 bytes that fix a vector of integers and hide it. Spec: spec/proof.md.
 * Needs libsodium. The commitment to x_0 .. x_(d-1) under the blinding r is the
 * point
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

/* ==== Learned step (transition.c) ========================================= */

/*
 * A step that anyone can take again who has the samples. Spec: spec/proof.md
 * 10. A member can have the blinding of its commitment depend on what it
 * learned from. If it is audited it shows samples and nonce, and the auditor
 * learns them anew: to the bit, on any processor.
 */

struct learned_step {
    int32_t parent[QRES_LAG_COUNT]; /* weights at first, Q16.16, -8..8 */
    const int64_t *samples;         /* oldest first */
    size_t count;                   /* 2.. */
};

/*
 * Learns the samples: `values` gets how far each of the QRES_LAG_COUNT weights
 * has moved. Returns 0, or QRES_E_RANGE: a weight of the parent is outside
 * -8..8, or there are fewer than 2 samples.
 */
QRES_MUST_CHECK int learned_step_take(const struct learned_step *step,
                                      int32_t *values);

/*
 * The blinding that says what was learned. `nonce` are 32 bytes of
 * ristretto_random, new each time and secret until an audit.
 */
struct scalar learned_step_blinding(const struct learned_step *step,
                                    const uint8_t nonce[32]);

/* ==== Norm proof ========================================================== */

/*
 * Proves that a hidden vector is short, and checks such proofs. Spec:
 * spec/proof.md. Needs libsodium. The statement:
 *
 *     I know integers x_0 .. x_(d-1) and r with V = r H + sum x_j G_j
 *     and x_0^2 + .. + x_(d-1)^2 <= B^2, for this context.
 *
 * The proof says nothing else about x. It is an own composition of published
 * parts (Bulletproofs+, vector commitments) and had no outside review.
 */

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

/* ==== Proof context (proof_context.c) ===================================== */

/*
 * What a commitment and its proof are bound to. Spec: spec/proof.md. A proof
 * holds for one step of one member from one parent state: whoever verifies
 * fills this in from what it knows itself, never from what the sender says.
 */

enum proof_purpose {
    PROOF_UPLOAD = 1,        /* the parent is a state that everyone knows */
    PROOF_HIDDEN_PARENT = 2, /* the parent is a chain of commitments */
    PROOF_NOISE = 3          /* noise that is drawn and opened */
};

struct proof_context {
    uint8_t swarm[32];  /* id of the swarm */
    uint8_t roster[32]; /* hash of the list of members */
    uint64_t epoch;
    uint64_t round;
    uint16_t group;
    uint8_t profile;    /* 0 open, 1 masked, 2 masked with proofs on demand */
    uint8_t purpose;    /* enum proof_purpose */
    uint8_t sender[32]; /* its public key, Ed25519 */
    uint8_t parent[32]; /* digest of the state that the step starts from */
};

/* The 32 bytes that stand for all of it. */
void proof_context_hash(const struct proof_context *context,
                        uint8_t out[QRES_BLAKE3_SIZE]);

/* ==== Proof file (proof_file.c) =========================================== */

/*
 * The proof of a step in a file, and the secret that opens it. Spec:
 * spec/proof.md 14. A proof file names the step that it was made for; that is a
 * claim, from which a checker learns why a proof fails, never a rule to check
 * it by.
 */

#define PROOF_SENDER_MAX 64 /* letters, digits and . _ - */

struct proof_file {
    char sender[PROOF_SENDER_MAX + 1];
    uint64_t round;
    uint32_t dimension;
    uint64_t bound_squared;
    uint8_t parent[32]; /* digest */
    uint8_t commitment[POINT_SIZE];
    uint8_t proof[NORM_PROOF_SIZE_MAX];
    size_t size;
};

/* What opens a commitment: at an audit, and before that nobody's business. */
struct proof_secret {
    int32_t values[NORM_DIMENSION_MAX];
    uint32_t dimension;
    struct scalar blinding;
    bool is_learned; /* the blinding is that of learned_step_blinding() */
    uint8_t nonce[32];
};

/* Whether a name may stand in a file. */
bool proof_sender_is_valid(const char *name);

/* The context that a file claims; a sender of 64 hex digits is a key. */
void proof_file_context(const struct proof_file *file,
                        struct proof_context *context);

/* They return 0, or what is written down in `fault`. */
int proof_file_write(const struct proof_file *file, const char *path,
                     bool force, struct fault *fault);
int proof_file_read(struct proof_file *file, const char *path,
                    struct fault *fault);
/* The same from the text of a file. */
int proof_file_take(struct proof_file *file, const char *text,
                    struct fault *fault);

/* The secret's file is new, and for its owner alone. */
int proof_secret_write(const struct proof_secret *secret, const char *path,
                       struct fault *fault);
int proof_secret_read(struct proof_secret *secret, const char *path,
                      struct fault *fault);

/* ==== Transition (transition.c) =========================================== */

/*
 * Proofs that a model moved by at most B from a known state. Spec:
 * spec/proof.md. A norm proof over a step x is bound to the parent state, the
 * round, the group and the sender. So it says: "I know x with a norm of at most
 * B, and my new weights are the parent's plus x". It cannot say that x was
 * learned from real data; no proof can.
 */

/*
 * What became of a proof: X(name, text). Text goes on from "the proof ". An
 * older proof differs in round and parent: the first that differs is named.
 */
#define TRANSITION_VERDICTS(X)                                                 \
    X(TRANSITION_HOLDS, "is valid")                                            \
    X(TRANSITION_MALFORMED, "is corrupt or uses other parameters")             \
    X(TRANSITION_UNPROVED, "is not valid for this update")                     \
    X(TRANSITION_OTHER_SWARM, "belongs to another swarm")                      \
    X(TRANSITION_OTHER_SENDER, "belongs to another sender")                    \
    X(TRANSITION_OTHER_ROUND, "belongs to another round")                      \
    X(TRANSITION_OTHER_GROUP, "belongs to another group")                      \
    X(TRANSITION_OTHER_ROSTER, "belongs to another roster")                    \
    X(TRANSITION_OTHER_PURPOSE, "was made for another purpose")                \
    X(TRANSITION_OTHER_PARENT, "starts from other parent weights")             \
    X(TRANSITION_UNKNOWN, "cannot be checked: no memory or bad parameters")

enum transition_verdict {
#define TRANSITION_VERDICT(name, text) name,
    TRANSITION_VERDICTS(TRANSITION_VERDICT)
#undef TRANSITION_VERDICT
};

const char *transition_text(enum transition_verdict verdict);

/*
 * What the first of two contexts has that the second has not:
 * TRANSITION_OTHER_..., or TRANSITION_HOLDS if they are equal.
 */
enum transition_verdict transition_compare(const struct proof_context *own,
                                           const struct proof_context *other);

/*
 * Checks the proof of a step.
 *
 *   claim        in                as it came; the context of its statement is
 *                                  not read
 *   expected     in                from what the verifier knows itself
 *   known        in   [known_count]  what a false proof may have been made for:
 *                                  the round before, other members, old states
 *   known_count  in                may be 0
 *
 * Cost: that of norm_verify; for a false proof, once more for each known one.
 */
enum transition_verdict transition_check(const struct norm_claim *claim,
                                         const struct proof_context *expected,
                                         const struct proof_context *known,
                                         size_t known_count);

#endif
