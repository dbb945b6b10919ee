/*
 * proof_context.h: what a commitment and its proof are bound to.
 *
 * Module: swarm/proof. Spec: spec/proof.md. A proof holds for one step of one
 * member from one parent state: whoever verifies fills this in from what it
 * knows itself, never from what the sender says.
 */
#ifndef PROOF_CONTEXT_H
#define PROOF_CONTEXT_H

#include "qres/hash.h"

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

#endif
