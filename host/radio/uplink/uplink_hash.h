/*
 * uplink_hash.h: the hash of schemas and frames.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.2.
 */
#ifndef QRES_UPLINK_HASH_H
#define QRES_UPLINK_HASH_H

#include <stddef.h>
#include <stdint.h>

/* Continues from `hash`. Only the high bits of the result are well mixed. */
static inline uint32_t uplink_hash(uint32_t hash, const uint8_t *bytes,
                                   size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = ((hash ^ (hash >> 15)) + bytes[i] + 1) * UINT32_C(0x9e3779b1);
    }
    return hash;
}

#endif
