/*
 * words_put_simd.h: rANS encoding, a vector of lanes at a time.
 *
 * Module: lanes. Spec: spec/format.md 5.14. Reference: lanes_words_put.c.
 */
#ifndef QRES_WORDS_PUT_SIMD_H
#define QRES_WORDS_PUT_SIMD_H

#include "lanes_simd.h"
#include "words_put.h"

#ifdef QRES_COMPUTED_TABLES /* bindings/wasm fills it at start-up */
extern const uint8_t spill_table[256][8];
#else
#include "spill_table.h"
#endif

struct wide_encoder {
    simd_u32 states;
    simd_u32 value; /* of the current step */
    simd_u32 raw_bits;
    simd_u32 symbol; /* its index */
};

/* Lanes that are full write their low half, the last lane first. */
SIMD_INLINE simd_u32 wide_spill(simd_u32 states, simd_i32 is_full,
                                uint8_t **words) {
    size_t mask = simd_mask(is_full);
#if defined(QRES_AVX2)
    __m256i order =
        _mm256_cvtepu8_epi32(_mm_loadl_epi64((const void *)spill_table[mask]));
    simd_u32 x = (simd_u32)_mm256_permutevar8x32_epi32((__m256i)states, order);

    simd_store_i16(*words - 16, simd_asr(x << 16, 16));
#else
    /* Lane i has the bytes 4 i and 4 i + 1. Row `mask` is not the last. */
    const simd_u8 twice = {0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7};
    simd_u32 order = wide_pick_bytes(&spill_table[mask], (simd_u32)twice);

    simd_store(*words - 16, wide_pick_bytes(&states, 4 * order + 0x01000100));
#endif
    *words -= 2 * wide_count(mask);
    return simd_select((simd_u32)is_full, states >> 16, states);
}

/* The upper halves of unsigned products. */
SIMD_INLINE simd_u32 wide_multiply_high(simd_u32 a, simd_u32 b) {
#if defined(QRES_AVX2)
    __m256i even = _mm256_mul_epu32((__m256i)a, (__m256i)b);
    __m256i odd = _mm256_mul_epu32((__m256i)((simd_u64)a >> 32),
                                   (__m256i)((simd_u64)b >> 32));

    return (simd_u32)_mm256_blend_epi32(_mm256_srli_epi64(even, 32), odd, 0xaa);
#elif defined(QRES_NEON)
    uint64x2_t low =
        vmull_u32(vget_low_u32((uint32x4_t)a), vget_low_u32((uint32x4_t)b));
    uint64x2_t high = vmull_high_u32((uint32x4_t)a, (uint32x4_t)b);

    return (simd_u32)vuzp2q_u32((uint32x4_t)low, (uint32x4_t)high);
#else
    v128_t low = wasm_u64x2_extmul_low_u32x4((v128_t)a, (v128_t)b);
    v128_t high = wasm_u64x2_extmul_high_u32x4((v128_t)a, (v128_t)b);

    return (simd_u32)wasm_i32x4_shuffle(low, high, 1, 3, 5, 7);
#endif
}

/* Looks up both fields of the symbols. */
SIMD_INLINE void wide_symbols(const struct symbol *symbols, simd_u32 index,
                              simd_u32 fields[2]) {
    uint64_t x[SIMD_LANES];

    SIMD_UNROLL
    for (size_t i = 0; i < SIMD_LANES; i++) {
        __builtin_memcpy(&x[i], &symbols[index[i]], sizeof x[i]);
    }
#if SIMD_LANES == 8
    simd_unzip((simd_u32)(simd_u64){x[0], x[1], x[2], x[3]},
               (simd_u32)(simd_u64){x[4], x[5], x[6], x[7]}, fields);
#else
    simd_unzip((simd_u32)(simd_u64){x[0], x[1]},
               (simd_u32)(simd_u64){x[2], x[3]}, fields);
#endif
}

/* Writes up to 16 raw bits of a group's values, from bit `done` on. */
SIMD_INLINE void wide_put_raw(struct wide_encoder *group, unsigned done,
                              uint8_t **words) {
    SIMD_UNROLL
    for (size_t v = 1; v <= GROUP_VECTORS; v++) {
        struct wide_encoder *encoder = &group[GROUP_VECTORS - v];
        simd_u32 bits = simd_min(
            wide_excess(encoder->raw_bits, simd_splat(done)), simd_splat(16));
        simd_u32 factor = simd_splat(1) << bits;
        simd_i32 is_full = (encoder->states >> 16 << bits) >> 16 != 0;

        encoder->states = wide_spill(encoder->states, is_full, words) << bits |
                          (encoder->value >> done & (factor - 1));
    }
}

SIMD_INLINE int wide_has_raw(const struct wide_encoder *group, unsigned done) {
    simd_u32 most =
        simd_max_signed(group[0].raw_bits, group[GROUP_VECTORS - 1].raw_bits);

    return simd_any(wide_excess(most, simd_splat(done)));
}

SIMD_INLINE void wide_put_token(struct wide_encoder *encoder,
                                const struct symbol *symbols,
                                unsigned slot_bits, uint8_t **words) {
    simd_u32 bits = simd_min(encoder->raw_bits, simd_splat(16 - slot_bits));
    simd_u32 raw = encoder->value & (wide_left_each(simd_splat(1), bits) - 1);
    simd_u32 states = encoder->states;
    simd_u32 fields[2];
    simd_u32 frequency;
    simd_u32 limit; /* of the upper half of a state */
    simd_u32 quotient;
    simd_u32 is_short;

    wide_symbols(symbols, encoder->symbol, fields);
    frequency = fields[1] & 0xffff;
    limit = wide_left_each(frequency, 16 - slot_bits - bits) - 1;
    states =
        wide_spill(states, (simd_i32)(states >> 16) > (simd_i32)limit, words);
    /* The reciprocal gives a quotient that is at most one too small. */
    quotient = wide_multiply_high(states, fields[0]);
    states -= quotient * frequency;
    is_short = (simd_u32)((simd_i32)states > (simd_i32)(frequency - 1));
    quotient = wide_left_each(quotient - is_short, bits) | raw;
    encoder->states = wide_left(quotient, slot_bits) + states -
                      (frequency & is_short) + (fields[1] >> 16);
}

/* Encodes the eight cells from `at` on: first what is read last. */
SIMD_INLINE void wide_put_group(const struct lanes *lanes,
                                const struct lanes_plan *plan,
                                const struct symbol *symbols, size_t at,
                                uint32_t *states, uint8_t **words) {
    struct wide_encoder group[GROUP_VECTORS];
    unsigned done = 16u - plan->slot_bits;

    SIMD_UNROLL
    for (size_t v = 0; v < GROUP_VECTORS; v++, at += SIMD_LANES) {
        simd_u32 code = simd_load_u16(lanes->codes + at);
        simd_u32 token = code % LANES_TOKENS;
        simd_u32 context =
            simd_min(wide_excess(code / LANES_TOKENS, simd_splat(plan->lowest)),
                     simd_splat(plan->contexts - 1u));

        group[v].states = simd_load(states + v * SIMD_LANES);
        group[v].value =
            wide_right(simd_load(lanes->residuals + at), plan->cut);
        group[v].raw_bits = wide_raw_bits(token, plan->mantissa) &
                            (simd_u32)((simd_i32)token < LANES_REGULAR);
        group[v].symbol = context * LANES_TOKENS + token;
    }
    if (wide_has_raw(group, done)) {
        if (wide_has_raw(group, done + 16)) {
            wide_put_raw(group, done + 16, words);
        }
        wide_put_raw(group, done, words);
    }
    SIMD_UNROLL
    for (size_t i = 1; i <= GROUP_VECTORS; i++) {
        size_t v = GROUP_VECTORS - i;

        wide_put_token(&group[v], symbols, plan->slot_bits, words);
        simd_store(states + v * SIMD_LANES, group[v].states);
    }
}

/* Writes the low bits of the residuals; there are 1 to 31 of each. */
QRES_SIMD static void wide_put_planes(const struct lanes *lanes, uint8_t *out) {
    unsigned cut = lanes->plan.cut;
    size_t width = lanes->width;
    size_t end = lanes->steps * width;

    for (size_t l = 0; l < width; l += SIMD_LANES) {
        uint8_t *to = out + 4 * l;
        simd_u32 word = {0};
        unsigned used = 0;

        for (size_t at = width + l; at < end; at += width) {
            simd_u32 low = simd_load(lanes->residuals + at) & ((1u << cut) - 1);

            word |= low << used;
            used += cut;
            if (used >= 32) {
                simd_store(to, word);
                to += 4 * width;
                used -= 32;
                word = low >> (cut - used);
            }
        }
        if (used != 0) {
            simd_store(to, word);
        }
    }
}

/* Encodes from the last step down while there is room; returns those left. */
QRES_SIMD static size_t wide_put(const struct lanes *lanes,
                                 struct word_writer *out, uint32_t *states,
                                 const struct symbol *symbols) {
    const struct lanes_plan plan = lanes->plan; /* stores cannot alias a copy */
    const uint8_t *least = out->data + out->least;
    uint8_t *words = out->data + out->position;
    size_t width = lanes->width;
    size_t t = lanes->steps;

    for (; t > 1 && words >= least; t--) {
        for (size_t l = width; l != 0;) {
            l -= LANES_GROUP;
            wide_put_group(lanes, &plan, symbols, (t - 1) * width + l,
                           states + l, &words);
        }
    }
    out->position = (size_t)(words - out->data);
    return t;
}

#endif
