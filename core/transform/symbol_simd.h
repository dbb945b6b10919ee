/*
 * symbol_simd.h: a decision of the symbol coder, with one context per lane.
 *
 * Module: transform. Spec: spec/transforms.md 6.1. Reference: symbol_coder.c.
 */
#ifndef QRES_SYMBOL_SIMD_H
#define QRES_SYMBOL_SIMD_H

#include "qres/simd.h"
#include "symbol_coder.h"

#include <string.h>

#ifdef QRES_AVX2

#define COUNTERS_COLLIDE 2 /* instead of a bit */

/*
 * Reads `count` entries of `size` bytes; the other lanes are 0. The gather
 * instruction is slower on many processors.
 */
SIMD_INLINE simd_u32 contexts_gather(const void *table, size_t size,
                                     simd_u32 indexes, unsigned count) {
    uint32_t entries[CONTEXT_COUNT] = {0};

    SIMD_UNROLL
    for (unsigned i = 0; i < count; i++) {
        uint64_t pair = ((simd_u64)indexes)[i / 2];
        const uint8_t *from =
            (const uint8_t *)table + size * (uint32_t)(pair >> i % 2 * 32);
        uint16_t half;

        if (size == sizeof half) {
            memcpy(&half, from, sizeof half);
            entries[i] = half;
        } else {
            memcpy(&entries[i], from, sizeof *entries);
        }
    }
    return (simd_u32){entries[0], entries[1], entries[2], entries[3],
                      entries[4], entries[5], entries[6], entries[7]};
}

SIMD_INLINE int contexts_collide(simd_u32 places) {
    const simd_u32 lanes = {0, 1, 2, 3, 4, 5, 6, 7};
    simd_u32 equal = {0};

    SIMD_UNROLL
    for (unsigned turn = 1; turn <= CONTEXT_COUNT / 2; turn++) {
        equal |=
            (simd_u32)(places == (simd_u32)_mm256_permutevar8x32_epi32(
                                     (__m256i)places, (__m256i)(lanes + turn)));
    }
    return simd_any(equal);
}

/* The products of the signed low halves, plus those of the high halves. */
SIMD_INLINE simd_u32 contexts_multiply(simd_u32 a, simd_u32 b) {
    return (simd_u32)_mm256_madd_epi16((__m256i)a, (__m256i)b);
}

/* Chances and their results are in the low halves of the lanes. */
SIMD_INLINE simd_u32 contexts_stretch(simd_u32 chances, unsigned count) {
    return contexts_gather(qres_logistic_stretch_table, 2,
                           ((chances ^ 0x8000) >> 4 & 0xfff) | 1, count);
}

SIMD_INLINE simd_u32 contexts_adapt(simd_u32 chances, unsigned bit,
                                    simd_u32 rates) {
    simd_u32 errors = 65535 * bit - ((chances ^ 0x8000) & 0xffff);

    return (chances + simd_asr(errors * rates, 15)) & 0xffff;
}

/* The indexes into by_history[decision]. */
SIMD_INLINE simd_u32 contexts_histories(simd_u32 counters, simd_u32 seen) {
    const simd_u32 rows = {0, 7, 14, 21, 28, 35, 42, 49};
    /* The exponent of an exact conversion is the bit length. */
    simd_u32 lengths = ((simd_u32)simd_f32_from_int(2 * seen + 1) >> 23) - 127;

    return 16 * (rows + lengths) + (counters >> 16 & 15);
}

SIMD_INLINE unsigned contexts_mix(struct symbol_coder *coder, int32_t *weights,
                                  simd_u32 own, simd_u32 shared, unsigned bit) {
    simd_u32 first = simd_load(weights);
    simd_u32 second = simd_load(weights + CONTEXT_COUNT);
    uint32_t sum =
        simd_sum(contexts_multiply((first >> 16) + WEIGHT_START, own) +
                 contexts_multiply((second >> 16) + WEIGHT_START, shared));
    simd_u32 error =
        simd_splat((uint32_t)code_mixed(coder, qres_int32(sum), &bit));

    simd_store(weights, first + contexts_multiply(error, own));
    simd_store(weights + CONTEXT_COUNT,
               second + contexts_multiply(error, shared));
    return bit;
}

/* Changes nothing if two contexts select one counter, where order matters. */
SIMD_INLINE unsigned contexts_decide(struct symbol_coder *coder, unsigned count,
                                     unsigned decision, uint32_t node,
                                     unsigned bit) {
    const simd_i32 lanes = {0, 1, 2, 3, 4, 5, 6, 7};
    simd_u32 used = (simd_u32)(lanes < (int32_t)count);
    simd_u32 hashes = (simd_load(coder->contexts) ^ node) * 0x9e3779b1u;
    simd_u32 places = hashes >> (32 - coder->table_bits);
    simd_u32 checks = hashes >> 9 << 26;
    simd_u32 counters = contexts_gather(coder->counters, 4, places, count);
    uint8_t *table = (uint8_t *)&coder->by_history[decision];
    simd_u32 seen, histories, shared;
    int known;

    if (contexts_collide(simd_select(used, places, (simd_u32)~lanes))) {
        return COUNTERS_COLLIDE;
    }
    counters = (counters & (simd_u32)((counters ^ checks) >> 26 == 0)) | checks;
    seen = counters >> 20 & SEEN_MAX;
    histories = contexts_histories(counters, seen);
    shared = contexts_gather(table, 2, histories, count);
    known = __builtin_popcount(simd_mask((simd_i32)seen > 0));
    bit = contexts_mix(coder, coder->weights[decision][known],
                       contexts_stretch(counters, count),
                       contexts_stretch(shared, count), bit);
    shared = contexts_adapt(shared, bit, simd_splat(SHARED_RATE));
    counters = checks | simd_min(seen + 1, simd_splat(SEEN_MAX)) << 20 |
               (counters << 1 & 0xe0000) | bit << 16 |
               contexts_adapt(counters, bit,
                              contexts_gather(coder->rates, 4, seen, count));
    SIMD_UNROLL
    for (unsigned i = 0; i < count; i++) {
        uint32_t counter = counters[i];
        uint16_t chance = (uint16_t)shared[i];

        memcpy(&coder->counters[places[i]], &counter, sizeof counter);
        memcpy(table + sizeof chance * histories[i], &chance, sizeof chance);
    }
    return bit;
}

QRES_SIMD static inline unsigned decide_at_once(struct symbol_coder *coder,
                                                unsigned decision,
                                                uint32_t node, unsigned bit) {
    return coder->context_count == CONTEXT_COUNT
               ? contexts_decide(coder, CONTEXT_COUNT, decision, node, bit)
               : contexts_decide(coder, OWN_CONTEXT_COUNT, decision, node, bit);
}

#endif
#endif
