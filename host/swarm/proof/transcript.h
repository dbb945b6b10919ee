/*
 * transcript.h: challenges that depend on all that was said before them.
 *
 * Module: swarm/proof. Spec: spec/proof.md. The prover draws its challenges
 * from the hash of the conversation (Fiat and Shamir); the verifier repeats it.
 * What is not absorbed before a challenge can be chosen after it, and then the
 * proof proves nothing: so the whole statement comes first, and both ends call
 * the same functions in norm_relation.h.
 */
#ifndef TRANSCRIPT_H
#define TRANSCRIPT_H

#include "qres/hash.h"

struct transcript {
    struct qres_blake3 hash;
};

/* Starts the conversation of a purpose, "qres/1/np1". */
void transcript_init(struct transcript *transcript, const char *purpose);

/* Takes in a message; label and size keep any two apart. */
void transcript_absorb(struct transcript *transcript, const char *label,
                       const void *data, size_t size);

/* Gives a challenge of 1..64 bytes; the next one depends on it. */
void transcript_squeeze(struct transcript *transcript, const char *label,
                        uint8_t *out, size_t size);

#endif
