/*
 * crc_instruction.h: CRC-32C by the instructions of x86-64 and ARM64.
 *
 * Module: hash. Spec: spec/arithmetic.md 3.1.
 */
#ifndef QRES_CRC_INSTRUCTION_H
#define QRES_CRC_INSTRUCTION_H

#include "qres/base.h"
#include "qres/kernels.h"

#ifdef QRES_AVX2

#define CRC_TARGET QRES_AVX2

static int has_crc_instruction(void) {
    return (qres_kernels_here() & QRES_KERNEL_AVX2) != 0;
}

CRC_TARGET static inline uint64_t crc_add_word(uint64_t crc, uint64_t word) {
    return __builtin_ia32_crc32di(crc, word);
}

#else

#define CRC_TARGET

/*
 * The instruction is optional in ARMv8.0, which distributions compile for, so
 * Linux is asked. The reference is weak: core still links without a C library.
 */
#if !defined(__ARM_FEATURE_CRC32) && defined(__linux__)
#define CRC_AT_HWCAP    16
#define CRC_HWCAP_CRC32 0x80
extern unsigned long getauxval(unsigned long type) __attribute__((weak));
#endif

static int has_crc_instruction(void) {
#if defined(__ARM_FEATURE_CRC32)
    return 1;
#elif defined(__linux__)
    return getauxval != NULL &&
           (getauxval(CRC_AT_HWCAP) & CRC_HWCAP_CRC32) != 0;
#else
    return 0;
#endif
}

/* Volatile, so that it cannot be moved before the check above. */
static inline uint64_t crc_add_word(uint64_t crc, uint64_t word) {
    __asm__ volatile(".arch_extension crc\n\tcrc32cx %w0, %w0, %1"
                     : "+r"(crc)
                     : "r"(word));
    return crc;
}

#endif

/* Bytes of each of three parts that are summed at once. */
#define CRC_THIRD 1024

/*
 * x^(8 CRC_THIRD - 33) mod the polynomial, found as ZEROS in crc.c is; its bit
 * 31 is x^0. A product of two such numbers has x^0 in bit 62. To the
 * instruction that is x, and it multiplies by x^32 before it takes the rest.
 */
#define CRC_THIRD_ZEROS 0x170076fau

/* The sum after CRC_THIRD more zeros. */
CRC_TARGET static uint64_t crc_skip_third(uint64_t sum) {
    uint64_t product = 0;

#pragma GCC unroll 32
    for (unsigned i = 0; i < 32; i++) {
        product ^= (CRC_THIRD_ZEROS >> i & 1) != 0 ? sum << i : 0;
    }
    return crc_add_word(0, product);
}

/*
 * size: a multiple of 8. The instruction takes up to three cycles and can begin
 * in each, so a long run is summed in three parts.
 */
CRC_TARGET static uint32_t crc_add_words(uint32_t crc, const uint8_t *p,
                                         size_t size) {
    uint64_t first = crc;

    for (; size >= 3 * CRC_THIRD; size -= 3 * CRC_THIRD, p += 3 * CRC_THIRD) {
        uint64_t second = 0;
        uint64_t third = 0;

        for (size_t i = 0; i < CRC_THIRD; i += 8) {
            first = crc_add_word(first, qres_load64(p + i));
            second = crc_add_word(second, qres_load64(p + CRC_THIRD + i));
            third = crc_add_word(third, qres_load64(p + 2 * CRC_THIRD + i));
        }
        first = crc_skip_third(crc_skip_third(first) ^ second) ^ third;
    }
    for (size_t i = 0; i < size; i += 8) {
        first = crc_add_word(first, qres_load64(p + i));
    }
    return (uint32_t)first;
}

#endif
