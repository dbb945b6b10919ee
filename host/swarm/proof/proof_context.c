/*
 * proof_context.c: the hash of what a proof is bound to.
 *
 * Module: swarm/proof. Spec: spec/proof.md.
 */
#include "swarm_proof.h"

static void push_number(struct qres_blake3 *hash, uint64_t value, size_t size) {
    uint8_t bytes[8];

    qres_store64(bytes, value);
    qres_blake3_push(hash, bytes, size);
}

void proof_context_hash(const struct proof_context *context,
                        uint8_t out[QRES_BLAKE3_SIZE]) {
    static const char purpose[] = "qres/1/ctx";
    struct qres_blake3 hash;

    qres_blake3_init_derive(&hash, purpose, sizeof purpose - 1);
    qres_blake3_push(&hash, context->swarm, sizeof context->swarm);
    qres_blake3_push(&hash, context->roster, sizeof context->roster);
    push_number(&hash, context->epoch, 8);
    push_number(&hash, context->round, 8);
    push_number(&hash, context->group, 2);
    push_number(&hash, context->profile, 1);
    qres_blake3_push(&hash, context->sender, sizeof context->sender);
    qres_blake3_push(&hash, context->parent, sizeof context->parent);
    push_number(&hash, context->purpose, 1);
    qres_blake3_pull(&hash, 0, out, QRES_BLAKE3_SIZE);
}
