/*
 * mask_hash.c: BLAKE3 that derives keys, in one call.
 *
 * Module: swarm/masking. Spec: spec/masking.md 1.
 */
#include "mask_round.h"

#include <string.h>

#include "swarm_crypto.h"

void mask_hash(const char *purpose, const struct qres_part *parts, size_t count,
               void *out, size_t size) {
    struct qres_blake3 hash;

    qres_blake3_init_derive(&hash, purpose, strlen(purpose));
    for (size_t i = 0; i < count; i++) {
        qres_blake3_push(&hash, parts[i].data, parts[i].size);
    }
    qres_blake3_pull(&hash, 0, out, size);
    ristretto_wipe(&hash, sizeof hash);
}
