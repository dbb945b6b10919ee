/*
 * test_proof_transition.c: whose step a proof proves.
 *
 * Tests: host room proof. Spec: spec/proof.md.
 */
#include "rows.h"

#include <string.h>

#include "swarm_proof.h"

enum { DIMENSION = 2, BOUND_SQUARED = 100 };

/* A step, proved. */
struct made {
    struct norm_statement statement;
    struct norm_claim claim;
    struct point commitment;
    struct scalar blinding;
    uint8_t proof[NORM_PROOF_SIZE_MAX];
};

static struct generators generators;

static struct proof_context context_of(uint64_t round, uint8_t sender,
                                       uint8_t parent) {
    return (struct proof_context){.swarm = {1},
                                  .epoch = 2,
                                  .round = round,
                                  .profile = 1,
                                  .purpose = PROOF_UPLOAD,
                                  .sender = {sender},
                                  .parent = {parent}};
}

static void make(struct made *made, const struct proof_context *context,
                 const int32_t *values) {
    static const uint8_t secret[32] = {1};
    uint8_t fresh[32];
    struct norm_witness witness = {values, {{0}}, secret, fresh};
    struct blinding_source source = {secret, fresh, made->statement.context};

    ristretto_random(fresh, sizeof fresh);
    made->statement =
        (struct norm_statement){&generators, DIMENSION, BOUND_SQUARED, {0}};
    proof_context_hash(context, made->statement.context);
    made->blinding = commitment_blinding(&source, values, DIMENSION);
    witness.blinding = made->blinding;
    assert_int_equal(
        norm_prove(&made->statement, &witness, &made->commitment, made->proof),
        QRES_OK);
    made->claim = (struct norm_claim){
        &made->statement, made->commitment.bytes, made->proof,
        norm_proof_size(DIMENSION, BOUND_SQUARED)};
}

/* Each is refused with the reason that a person reads. */
static void proofs_of_others_fail_by_name(void **state) {
    static const int32_t values[DIMENSION] = {6, -8};
    const struct proof_context expected = context_of(7, 1, 1);
    const struct proof_context known[] = {
        context_of(6, 1, 0), context_of(7, 2, 1), context_of(7, 1, 9)};
    static const enum transition_verdict verdicts[] = {TRANSITION_OTHER_ROUND,
                                                       TRANSITION_OTHER_SENDER,
                                                       TRANSITION_OTHER_PARENT};
    const struct proof_context strange = context_of(70, 1, 1);
    struct made made;

    (void)state;
    make(&made, &expected, values);
    assert_int_equal(transition_check(&made.claim, &expected, known, 3),
                     TRANSITION_HOLDS);
    for (size_t i = 0; i < 3; i++) {
        make(&made, &known[i], values);
        assert_int_equal(transition_check(&made.claim, &expected, known, 3),
                         verdicts[i]);
        assert_int_equal(transition_check(&made.claim, &expected, known, 0),
                         TRANSITION_UNPROVED);
    }
    make(&made, &strange, values);
    assert_int_equal(transition_check(&made.claim, &expected, known, 3),
                     TRANSITION_UNPROVED);
    made.claim.size--;
    assert_int_equal(transition_check(&made.claim, &expected, known, 3),
                     TRANSITION_MALFORMED);
    assert_string_equal(transition_text(TRANSITION_OTHER_PARENT),
                        "starts from other parent weights");
}

static void contexts_differ_by_name(void **state) {
    const struct proof_context own = context_of(7, 1, 1);
    struct proof_context other = own;

    (void)state;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_HOLDS);
    other.parent[31] = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_PARENT);
    other.purpose = PROOF_NOISE;
    assert_int_equal(transition_compare(&own, &other),
                     TRANSITION_OTHER_PURPOSE);
    other.roster[31] = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_ROSTER);
    other.group = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_GROUP);
    other.epoch = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_ROUND);
    other.sender[31] = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_SENDER);
    other.swarm[31] = 1;
    assert_int_equal(transition_compare(&own, &other), TRANSITION_OTHER_SWARM);
}

int main(void) {
    static struct rows rows;

    if (generators_make(&generators, GENERATORS_MIN) != QRES_OK) {
        return 1;
    }
    ROWS_TEST(&rows, proofs_of_others_fail_by_name);
    ROWS_TEST(&rows, contexts_differ_by_name);
    return rows_run("transition", &rows);
}
