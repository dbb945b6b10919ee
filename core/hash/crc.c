/*
 * crc.c: CRC-32C and CRC-16/IBM-SDLC.
 *
 * Room: hash. Spec: spec/arithmetic.md 3.1.
 */
#include "qres/hash.h"
#include "crc_table.h"

#include "qres/kernels.h"

/* 0: the portable form, for tests. */
#ifndef CRC_VECTORS
#define CRC_VECTORS 1
#endif

#if CRC_VECTORS && !defined(QRES_SMALL) &&                                     \
    (defined(QRES_AVX2) || defined(QRES_NEON))
#include "crc_instruction.h"
#endif

#ifdef QRES_COMPUTED_TABLES /* bindings/wasm fills it at start-up */
extern const uint32_t crc32c_byte_table[8][256];
#define SLICES crc32c_byte_table
#elif !defined(QRES_SMALL)
#define SLICES crc32c_table
#endif

static uint32_t add_byte32(uint32_t crc, uint8_t byte) {
#ifndef SLICES
    crc ^= byte;
    crc = crc >> 4 ^ crc32c_table[crc & 15];
    return crc >> 4 ^ crc32c_table[crc & 15];
#else
    return crc >> 8 ^ SLICES[0][(crc ^ byte) & 255];
#endif
}

static uint32_t add_byte16(uint32_t crc, uint8_t byte) {
#ifdef QRES_SMALL
    crc ^= byte;
    crc = crc >> 4 ^ crc16_table[crc & 15];
    return crc >> 4 ^ crc16_table[crc & 15];
#else
    return crc >> 8 ^ crc16_table[(crc ^ byte) & 255];
#endif
}

#ifdef SLICES
/* Slicing by 8: eight independent look-ups for eight bytes. */
static uint32_t add_eight(uint32_t crc, const uint8_t *p) {
    uint32_t a = crc ^ qres_load32(p);
    uint32_t b = qres_load32(p + 4);

    return SLICES[7][a & 255] ^ SLICES[6][a >> 8 & 255] ^
           SLICES[5][a >> 16 & 255] ^ SLICES[4][a >> 24] ^ SLICES[3][b & 255] ^
           SLICES[2][b >> 8 & 255] ^ SLICES[1][b >> 16 & 255] ^
           SLICES[0][b >> 24];
}
#endif

#ifndef QRES_SMALL
/* Bytes of each of two parts that are summed at once. */
#define PART 1024

/*
 * x^(8 PART) mod the polynomial; its bit 31 is x^0. It is what `crc` becomes in
 * pass_zeros() by 8 PART steps from 0x80000000 on.
 */
#define ZEROS 0xe4172b16u

/* The sum behind PART more zeros: a product mod the polynomial. */
static uint32_t pass_zeros(uint32_t crc) {
    uint32_t product = 0;

    for (unsigned i = 32; i-- > 0;) {
        product ^= (0 - (ZEROS >> i & 1)) & crc;
        crc = crc >> 1 ^ ((0 - (crc & 1)) & 0x82f63b78u);
    }
    return product;
}

/* Two parts at once, since a sum waits for the look-ups of its last step. */
static uint32_t add_parts(uint32_t crc, const uint8_t *p) {
    uint32_t second = 0;

    for (size_t i = 0; i < PART; i += 8) {
        crc = add_eight(crc, p + i);
        second = add_eight(second, p + PART + i);
    }
    return pass_zeros(crc) ^ second;
}
#endif

uint32_t qres_crc32c(uint32_t crc, const void *data, size_t size) {
    const uint8_t *p = data;

    QRES_ASSERT(data != NULL || size == 0);
    crc = ~crc;
#ifdef CRC_TARGET
    if (size >= 8 && has_crc_instruction()) {
        crc = crc_add_words(crc, p, size & ~(size_t)7);
        p += size & ~(size_t)7;
        size &= 7;
    }
#endif
#ifndef QRES_SMALL
    for (; size >= 2 * PART; size -= 2 * PART) {
        crc = add_parts(crc, p);
        p += 2 * PART;
    }
#endif
#ifdef SLICES
    for (; size >= 8; size -= 8) {
        crc = add_eight(crc, p);
        p += 8;
    }
#endif
    for (size_t i = 0; i < size; i++) {
        crc = add_byte32(crc, p[i]);
    }
    return ~crc;
}

uint16_t qres_crc16(uint16_t crc, const void *data, size_t size) {
    const uint8_t *p = data;
    uint32_t state = crc ^ 0xffffu;

    QRES_ASSERT(data != NULL || size == 0);
    for (size_t i = 0; i < size; i++) {
        state = add_byte16(state, p[i]);
    }
    QRES_ASSERT(state <= 0xffff);
    return (uint16_t)(state ^ 0xffff);
}
