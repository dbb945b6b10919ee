/*
 * transition.c: whether a proof belongs to a step, or else to which.
 *
 * Module: swarm/proof. Spec: spec/proof.md.
 */
#include "swarm_proof.h"

#include <string.h>

#include "qres/hash.h"
#include "qres/neuron.h"

const char *transition_text(enum transition_verdict verdict) {
    static const char *const texts[] = {
#define TRANSITION_TEXT(name, text) [name] = (text),
        TRANSITION_VERDICTS(TRANSITION_TEXT)
#undef TRANSITION_TEXT
    };

    return texts[verdict];
}

enum transition_verdict transition_compare(const struct proof_context *own,
                                           const struct proof_context *other) {
    if (memcmp(own->swarm, other->swarm, sizeof own->swarm) != 0) {
        return TRANSITION_OTHER_SWARM;
    }
    if (memcmp(own->sender, other->sender, sizeof own->sender) != 0) {
        return TRANSITION_OTHER_SENDER;
    }
    if (own->epoch != other->epoch || own->round != other->round) {
        return TRANSITION_OTHER_ROUND;
    }
    if (own->group != other->group) {
        return TRANSITION_OTHER_GROUP;
    }
    if (memcmp(own->roster, other->roster, sizeof own->roster) != 0) {
        return TRANSITION_OTHER_ROSTER;
    }
    if (own->profile != other->profile || own->purpose != other->purpose) {
        return TRANSITION_OTHER_PURPOSE;
    }
    return memcmp(own->parent, other->parent, sizeof own->parent) != 0
               ? TRANSITION_OTHER_PARENT
               : TRANSITION_HOLDS;
}

static int verify_for(const struct norm_claim *claim,
                      const struct proof_context *context) {
    struct norm_statement statement = *claim->statement;
    struct norm_claim bound = *claim;

    proof_context_hash(context, statement.context);
    bound.statement = &statement;
    return norm_verify(&bound);
}

enum transition_verdict transition_check(const struct norm_claim *claim,
                                         const struct proof_context *expected,
                                         const struct proof_context *known,
                                         size_t known_count) {
    int result = verify_for(claim, expected);

    if (result == QRES_OK) {
        return TRANSITION_HOLDS;
    }
    if (result != QRES_E_CHECKSUM) {
        return result == QRES_E_DATA ? TRANSITION_MALFORMED
                                     : TRANSITION_UNKNOWN;
    }
    for (size_t i = 0; i < known_count; i++) {
        enum transition_verdict other = transition_compare(&known[i], expected);

        if (other != TRANSITION_HOLDS &&
            verify_for(claim, &known[i]) == QRES_OK) {
            return other;
        }
    }
    return TRANSITION_UNPROVED;
}

/* ---- learned step -------------------------------------------------------- */

/*
 * A step that anyone can take again who has the samples. Spec: spec/proof.md
 * 10.
 */

int learned_step_take(const struct learned_step *step, int32_t *values) {
    struct qres_model model;

    if (step->count < 2) {
        return QRES_E_RANGE;
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        if (step->parent[i] < -QRES_WEIGHT_MAX ||
            step->parent[i] >= QRES_WEIGHT_MAX) {
            return QRES_E_RANGE;
        }
    }
    qres_model_init(&model, step->samples[0],
                    qres_model_scale(step->samples, step->count));
    qres_weights_install(&model, step->parent);
    for (size_t i = 1; i < step->count; i++) {
        qres_model_learn(&model, step->samples[i]);
    }
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        values[i] = model.neuron.weights[i] - step->parent[i];
    }
    return QRES_OK;
}

struct scalar learned_step_blinding(const struct learned_step *step,
                                    const uint8_t nonce[32]) {
    static const char purpose[] = "qres/1/learned";
    struct qres_blake3 hash;
    struct scalar blinding;
    uint8_t bytes[WIDE_SIZE];

    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, nonce, 32);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        qres_store32(bytes, (uint32_t)step->parent[i]);
        qres_blake3_push(&hash, bytes, 4);
    }
    for (size_t i = 0; i < step->count; i++) {
        qres_store64(bytes, (uint64_t)step->samples[i]);
        qres_blake3_push(&hash, bytes, 8);
    }
    qres_blake3_pull(&hash, 0, bytes, sizeof bytes);
    blinding = scalar_wide(bytes);
    ristretto_wipe(&hash, sizeof hash);
    ristretto_wipe(bytes, sizeof bytes);
    return blinding;
}
