/*
 * modelled_signer.c: a keyed hash that stands for a signature.
 *
 * Module: swarm/crypto.
 */
#include "swarm_crypto.h"

#include <string.h>

static void make(const struct modelled_signer *own, const uint8_t *key,
                 const uint8_t *message, size_t size, uint8_t *signature) {
    struct qres_blake3 hash;

    qres_blake3_init_keyed(&hash, own->secret);
    qres_blake3_push(&hash, key, QRES_KEY_SIZE);
    qres_blake3_push(&hash, message, size);
    qres_blake3_pull(&hash, 0, signature, QRES_SIGNATURE_SIZE);
}

static int verify(void *context, const uint8_t key[QRES_KEY_SIZE],
                  const uint8_t *message, size_t size,
                  const uint8_t signature[QRES_SIGNATURE_SIZE]) {
    uint8_t right[QRES_SIGNATURE_SIZE];

    make(context, key, message, size, right);
    return memcmp(right, signature, sizeof right) == 0;
}

static void sign(void *context, const uint8_t *message, size_t size,
                 uint8_t signature[QRES_SIGNATURE_SIZE]) {
    const struct modelled_signer *own = context;

    make(own, own->key, message, size, signature);
}

struct qres_signer modelled_signer_port(struct modelled_signer *own) {
    struct qres_signer port = {verify, sign, own};

    return port;
}
