/*
 * transcript.c: a hash that is absorbed into and squeezed.
 *
 * Module: swarm/proof. Spec: spec/proof.md. A message is the size of its label,
 * the label, the size of the data, the data; sizes have 8 bytes.
 */
#include "swarm_proof_private.h"

#include <string.h>

enum { CHALLENGE_MAX = 64, RATCHET_SIZE = 32 };

void transcript_init(struct transcript *transcript, const char *purpose) {
    qres_blake3_init_derive(&transcript->hash, purpose, strlen(purpose));
}

static void push_sized(struct qres_blake3 *hash, const void *data,
                       size_t size) {
    uint8_t bytes[8];

    qres_store64(bytes, size);
    qres_blake3_push(hash, bytes, sizeof bytes);
    qres_blake3_push(hash, data, size);
}

void transcript_absorb(struct transcript *transcript, const char *label,
                       const void *data, size_t size) {
    push_sized(&transcript->hash, label, strlen(label));
    push_sized(&transcript->hash, data, size);
}

/* What is absorbed back was never shown: the state cannot be run backwards. */
void transcript_squeeze(struct transcript *transcript, const char *label,
                        uint8_t *out, size_t size) {
    uint8_t bytes[CHALLENGE_MAX + RATCHET_SIZE];

    QRES_ASSERT(size > 0 && size <= CHALLENGE_MAX);
    transcript_absorb(transcript, label, "", 0);
    qres_blake3_pull(&transcript->hash, 0, bytes, size + RATCHET_SIZE);
    memcpy(out, bytes, size);
    transcript_absorb(transcript, "ratchet", bytes + size, RATCHET_SIZE);
}
