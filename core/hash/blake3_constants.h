/*
 * blake3_constants.h: what the scalar and the vector code of BLAKE3 share.
 *
 * Module: hash. Spec: spec/arithmetic.md 3.2.
 */
#ifndef QRES_BLAKE3_CONSTANTS_H
#define QRES_BLAKE3_CONSTANTS_H

#include "qres/hash.h"

enum { BLOCK_SIZE = 64, BLOCKS_PER_CHUNK = 16, ROUNDS = 7 };
enum { CHUNK_SIZE = BLOCKS_PER_CHUNK * BLOCK_SIZE };

/* Domain flags of the BLAKE3 specification, 2.2. */
enum {
    CHUNK_START = 1,
    CHUNK_END = 2,
    PARENT = 4,
    ROOT = 8,
    KEYED_HASH = 16,
    DERIVE_CONTEXT = 32,
    DERIVE_MATERIAL = 64
};

static const uint32_t start_words[8] = {0x6a09e667, 0xbb67ae85, 0x3c6ef372,
                                        0xa54ff53a, 0x510e527f, 0x9b05688c,
                                        0x1f83d9ab, 0x5be0cd19};

#endif
