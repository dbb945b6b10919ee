/*
 * blake3_simd.h: compresses SIMD_LANES chunks of BLAKE3 at once.
 *
 * Module: hash. Spec: spec/arithmetic.md 3.2.
 *
 * Each lane holds one chunk. The scalar code in blake3.c is the reference.
 */
#ifndef QRES_BLAKE3_SIMD_H
#define QRES_BLAKE3_SIMD_H

#include "blake3_constants.h"
#include "qres/simd.h"

/* The message words of each round: `permutation`, applied repeatedly. */
static const uint8_t schedule[ROUNDS][16] = {
    {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
    {2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8},
    {3, 4, 10, 12, 13, 2, 7, 14, 6, 5, 9, 0, 11, 15, 8, 1},
    {10, 7, 12, 9, 14, 3, 13, 15, 4, 0, 11, 2, 5, 8, 1, 6},
    {12, 13, 9, 11, 15, 10, 14, 8, 7, 2, 5, 3, 0, 1, 6, 4},
    {9, 14, 11, 5, 8, 12, 15, 1, 13, 3, 0, 10, 2, 6, 4, 7},
    {11, 15, 5, 0, 1, 9, 8, 6, 14, 10, 2, 12, 3, 4, 7, 13}};

SIMD_INLINE simd_u32 rotate_lanes(simd_u32 x, unsigned n) {
#if defined(QRES_AVX2)
    const simd_u32 words = {0, 0x04040404, 0x08080808, 0x0c0c0c0c,
                            0, 0x04040404, 0x08080808, 0x0c0c0c0c};

    if (n % 8 == 0) { /* one instruction instead of three */
        return (simd_u32)_mm256_shuffle_epi8(
            (__m256i)x,
            (__m256i)(words + (n == 8 ? 0x00030201u : 0x01000302u)));
    }
#endif
    return x >> n | x << (32 - n);
}

SIMD_INLINE void mix_lanes(simd_u32 v[16], unsigned a, unsigned b, unsigned c,
                           unsigned d, const simd_u32 m[2]) {
    v[a] += v[b] + m[0];
    v[d] = rotate_lanes(v[d] ^ v[a], 16);
    v[c] += v[d];
    v[b] = rotate_lanes(v[b] ^ v[c], 12);
    v[a] += v[b] + m[1];
    v[d] = rotate_lanes(v[d] ^ v[a], 8);
    v[c] += v[d];
    v[b] = rotate_lanes(v[b] ^ v[c], 7);
}

/* Replaces the chains by those after one full block per lane. */
QRES_SIMD static void compress_lanes(simd_u32 chain[8], const simd_u32 m[16],
                                     const simd_u32 counter[2],
                                     uint32_t flags) {
    simd_u32 v[16];

    SIMD_UNROLL
    for (unsigned i = 0; i < 8; i++) {
        v[i] = chain[i];
        v[i + 8] = simd_splat(start_words[i]);
    }
    v[12] = counter[0];
    v[13] = counter[1];
    v[14] = simd_splat(BLOCK_SIZE);
    v[15] = simd_splat(flags);
    SIMD_UNROLL
    for (unsigned round = 0; round < ROUNDS; round++) {
        simd_u32 now[16];

        SIMD_UNROLL
        for (unsigned i = 0; i < 16; i++) {
            now[i] = m[schedule[round][i]];
        }
        mix_lanes(v, 0, 4, 8, 12, now);
        mix_lanes(v, 1, 5, 9, 13, now + 2);
        mix_lanes(v, 2, 6, 10, 14, now + 4);
        mix_lanes(v, 3, 7, 11, 15, now + 6);
        mix_lanes(v, 0, 5, 10, 15, now + 8);
        mix_lanes(v, 1, 6, 11, 12, now + 10);
        mix_lanes(v, 2, 7, 8, 13, now + 12);
        mix_lanes(v, 3, 4, 9, 14, now + 14);
    }
    SIMD_UNROLL
    for (unsigned i = 0; i < 8; i++) {
        chain[i] = v[i] ^ v[i + 8];
    }
}

/* Computes the chains of the next SIMD_LANES chunks, at any alignment. */
QRES_SIMD static void compress_chunks(const struct qres_blake3 *hash,
                                      const uint8_t *data,
                                      uint32_t chains[SIMD_LANES][8]) {
    uint32_t blocks[SIMD_LANES * 16];
    simd_u32 counter[2] = {{0}, {0}};
    simd_u32 chain[8];
    simd_u32 m[16];

    for (unsigned lane = 0; lane < SIMD_LANES; lane++) {
        counter[0][lane] = (uint32_t)(hash->chunks + lane);
        counter[1][lane] = (uint32_t)((hash->chunks + lane) >> 32);
    }
    for (unsigned i = 0; i < 8; i++) {
        chain[i] = simd_splat(hash->key[i]);
    }
    for (size_t block = 0; block < BLOCKS_PER_CHUNK; block++) {
        SIMD_UNROLL
        for (size_t at = 0; at < sizeof blocks; at += SIMD_SIZE) {
            simd_store(blocks + at / 4,
                       simd_load(data + at / BLOCK_SIZE * CHUNK_SIZE +
                                 block * BLOCK_SIZE + at % BLOCK_SIZE));
        }
        SIMD_UNROLL
        for (size_t i = 0; i < 16; i += 4) {
            simd_transpose(blocks + i, 16, (uint32_t *)(m + i), SIMD_LANES);
        }
        compress_lanes(chain, m, counter,
                       hash->flags | (block == 0 ? CHUNK_START : 0u) |
                           (block == BLOCKS_PER_CHUNK - 1 ? CHUNK_END : 0u));
    }
    for (unsigned lane = 0; lane < SIMD_LANES; lane++) {
        for (unsigned i = 0; i < 8; i++) {
            chains[lane][i] = chain[i][lane];
        }
    }
}

#endif
