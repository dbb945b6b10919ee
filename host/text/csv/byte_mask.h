/*
 * byte_mask.h: compares bytes of text in vectors, with one result bit for each.
 *
 * Module: text/csv. The first byte has the lowest bit. SSE2, NEON and
 * WebAssembly SIMD are chosen at compile time.
 */
#ifndef QRES_BYTE_MASK_H
#define QRES_BYTE_MASK_H

#include "qres/fix.h"
#include "qres/kernels.h"

#if defined(__SSE2__)
#include <emmintrin.h>
#elif defined(QRES_NEON)
#include <arm_neon.h>
#elif defined(__wasm_simd128__)
#include <wasm_simd128.h>
#endif

#define EIGHT_BYTES(value) ((uint64_t)(value)*0x0101010101010101u)

/* For a function that is specialised by its constant arguments. */
#if defined(__GNUC__) && !defined(__OPTIMIZE_SIZE__)
#define SPECIALISED static inline __attribute__((always_inline))
#else
#define SPECIALISED static inline
#endif

/* The index of the lowest set bit; bits != 0. */
static inline unsigned byte_mask_first(uint64_t bits) {
#if defined(__GNUC__)
    return (unsigned)__builtin_ctzll(bits);
#else
    return 63 - qres_clz64(bits & (0 - bits));
#endif
}

/* Compilers recognise this form where the processor has an instruction. */
static inline unsigned byte_mask_count(uint64_t bits) {
    bits -= bits >> 1 & EIGHT_BYTES(0x55);
    bits = (bits & EIGHT_BYTES(0x33)) + (bits >> 2 & EIGHT_BYTES(0x33));
    bits = (bits + (bits >> 4)) & EIGHT_BYTES(0x0f);
    return (unsigned)(bits * EIGHT_BYTES(1) >> 56);
}

/*
 * Marks the bytes for which byte ^ value <= most, which is below 128: 0 finds
 * the value itself, and '0' with 9 finds digits. `size` is 32 or 64.
 */
static inline uint64_t byte_mask_scalar(const uint8_t *text, unsigned size,
                                        uint8_t value, uint8_t most) {
    uint64_t mask = 0;

    for (unsigned i = 0; i < size; i += 8) {
        uint64_t word = qres_load64(text + i) ^ EIGHT_BYTES(value);
        uint64_t above =
            ((word & EIGHT_BYTES(0x7f)) + EIGHT_BYTES(0x7fu - most)) | word;
        uint64_t hits = (~above & EIGHT_BYTES(0x80)) >> 7;

        /* Bit 8k times 2^(56 - 7k) is bit 56 + k; the rest is below them. */
        mask |= (hits * 0x0102040810204080u) >> 56 << i;
    }
    return mask;
}

#if defined(__SSE2__) || defined(__wasm_simd128__)

SPECIALISED uint64_t byte_mask_16(const uint8_t *text, uint8_t value,
                                  uint8_t most) {
#if defined(__SSE2__)
    __m128i bytes = _mm_loadu_si128((const void *)text);
    __m128i other = _mm_set1_epi8((char)value);

    if (most != 0) {
        bytes = _mm_xor_si128(bytes, other);
        other = _mm_min_epu8(bytes, _mm_set1_epi8((char)most));
    }
    return (uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, other));
#else
    v128_t bytes = wasm_v128_xor(wasm_v128_load(text), wasm_u8x16_splat(value));

    return (uint32_t)wasm_i8x16_bitmask(
        wasm_u8x16_le(bytes, wasm_u8x16_splat(most)));
#endif
}

SPECIALISED uint64_t byte_mask(const uint8_t *text, unsigned size,
                               uint8_t value, uint8_t most) {
    uint64_t mask = byte_mask_16(text, value, most) |
                    byte_mask_16(text + 16, value, most) << 16;

    return size == 32 ? mask
                      : mask | byte_mask_16(text + 32, value, most) << 32 |
                            byte_mask_16(text + 48, value, most) << 48;
}

#elif defined(QRES_NEON)

/* NEON has no instruction for the mask, so pairwise sums collect its bits. */
SPECIALISED uint8x16_t byte_mask_bits(const uint8_t *text, uint8_t value,
                                      uint8_t most) {
    uint8x16_t bytes = vld1q_u8(text);
    uint8x16_t values = vdupq_n_u8(value);

    return vandq_u8(most == 0
                        ? vceqq_u8(bytes, values)
                        : vcleq_u8(veorq_u8(bytes, values), vdupq_n_u8(most)),
                    vreinterpretq_u8_u64(vdupq_n_u64(0x8040201008040201u)));
}

SPECIALISED uint64_t byte_mask(const uint8_t *text, unsigned size,
                               uint8_t value, uint8_t most) {
    uint8x16_t low = vpaddq_u8(byte_mask_bits(text, value, most),
                               byte_mask_bits(text + 16, value, most));
    uint8x16_t high = size == 32
                          ? vdupq_n_u8(0)
                          : vpaddq_u8(byte_mask_bits(text + 32, value, most),
                                      byte_mask_bits(text + 48, value, most));
    uint8x16_t sums = vpaddq_u8(low, high);

    return vgetq_lane_u64(vreinterpretq_u64_u8(vpaddq_u8(sums, sums)), 0);
}

#else
#define byte_mask byte_mask_scalar
#endif

#endif
