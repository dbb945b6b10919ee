/*
 * node_keys.h: a node's secret, kept in a file, and what it signs with.
 *
 * Module: swarm/crypto. Needs libsodium; not there without it.
 */
#ifndef NODE_KEYS_H
#define NODE_KEYS_H

#include "qres/trust.h"

/* Both pairs come from one secret; neither is made into the other. */
struct node_keys {
    uint8_t sign_secret[64]; /* Ed25519: seed and public key */
    uint8_t link_secret[QRES_KEY_SIZE];
    uint8_t sign_public[QRES_KEY_SIZE]; /* certificate.key */
    uint8_t link_public[QRES_KEY_SIZE]; /* certificate.transport, X25519 */
};

/*
 * Draws a secret and keeps it in a new file that its owner alone can read.
 * Returns 0, or QRES_E_EXISTS (nothing is touched), QRES_E_IO with errno.
 */
QRES_MUST_CHECK int node_keys_make(struct node_keys *keys, const char *path);

/*
 * Returns 0, or QRES_E_FOUND; QRES_E_IO with errno; QRES_E_STATE (others can
 * read the file: it is no secret); QRES_E_DATA; QRES_E_CHECKSUM (damaged).
 */
QRES_MUST_CHECK int node_keys_read(struct node_keys *keys, const char *path);

/* The keys of a secret, 32 bytes: the same ones each time. */
void node_keys_derive(struct node_keys *keys, const uint8_t *secret);

/* Overwrites them. */
void node_keys_forget(struct node_keys *keys);

/* Signs with these keys, which must outlive it (NULL: none); verifies any. */
struct qres_signer node_keys_signer(struct node_keys *keys);

/* Bytes of the system's source of randomness. */
void node_keys_random(void *out, size_t size);

#endif
