/*
 * quick_kernels.h: the inner loops of quick pages.
 *
 * Module: quick. Spec: spec/quick.md.
 *
 * quick_scalar.c is the reference, and quick_vector.c gives the same results.
 * Every `count` is a multiple of QUICK_BLOCK, up to QUICK_TILE. A mask has one
 * word per block. Two tables keep the encoder out of programs that only decode.
 */
#ifndef QRES_QUICK_KERNELS_H
#define QRES_QUICK_KERNELS_H

#include "quick_format.h"

#define QUICK_ALIGNMENT   64          /* of the structs with large arrays */
#define QUICK_NOT_DECIMAL 0x80000000u /* in place of an offset */
#define QUICK_LIMIT32     0x4b800000u /* 2^24 as binary32 */
#define QUICK_LIMIT64     UINT64_C(0x4310000000000000) /* 2^50 as binary64 */
#define QUICK_CAP         40 /* limits the weight of a spike in its block */

/* The parts of a Rice stream. */
struct quick_blocks {
    uint8_t low[4 * (QUICK_TILE + 2 * QUICK_WORDS)];
    uint32_t escapes[QUICK_BLOCKS];   /* a mask, in the order of quotients */
    uint8_t parameters[QUICK_BLOCKS]; /* k + 1, or 0 for a block of zeros */
};

struct quick_unary {
    uint8_t *next; /* 8 bytes can be written here */
    uint64_t held;
    unsigned count; /* bits in `held`, below 8 */
};

/* The result of the kernels that make planes: a bit for each plane, which they
 * may clear if the plane is all zero. */
static inline unsigned quick_planes_used(int high, int offsets) {
    return 1u << QUICK_LOW | (unsigned)high << QUICK_HIGH |
           (unsigned)offsets << QUICK_OFFSET;
}

struct quick_write_kernels {
    /* Splits integers into planes; `high` may be NULL. */
    unsigned (*split)(const int64_t *values, size_t count, uint32_t *low,
                      uint32_t *high);
    /* Converts floats to signed magnitudes, or back. */
    void (*order32)(uint32_t *values, size_t count);
    void (*order64)(const int64_t *from, size_t count, int64_t *to);
    /* Converts floats to decimal integers and ULP offsets. 10^places must be
     * exact in the type. */
    unsigned (*decimal32)(unsigned places, uint32_t *values, size_t count,
                          uint32_t *offsets);
    unsigned (*decimal64)(unsigned places, const int64_t *cells, size_t count,
                          uint32_t *const planes[QUICK_PLANES]);
    /* Marks the values that equal `wanted`; returns whether any does. */
    int (*match)(const uint32_t *values, size_t count, uint32_t wanted,
                 uint32_t *mask);
    /* Computes zigzag residuals, and returns whether any is not zero.
     * values[-1] is the previous value. */
    int (*predict)(const struct quick_predictor *predictor,
                   const uint32_t *values, size_t count, uint32_t *residuals);
    /* Chooses the parameter of each block. */
    void (*measure)(const uint32_t *values, size_t count, uint8_t *parameters);
    /* Appends quotients to `unary`, and sets the low bits and the escapes. */
    void (*pack)(const uint32_t *values, size_t count,
                 struct quick_blocks *blocks, struct quick_unary *unary);
};

struct quick_read_kernels {
    /* The inverse of `pack`. `ends` has the position mod 16 of the last bit of
     * each quotient, and ends[-1] that of the code before them. */
    void (*unpack)(struct quick_blocks *blocks, const uint8_t *ends,
                   size_t count, uint32_t *values);
    /* The inverse of `predict`, in place. Both arrays hold a full tile, and
     * `scratch` another QUICK_STRIP values. */
    void (*restore)(const struct quick_predictor *predictor, uint32_t *values,
                    size_t count, uint32_t *scratch);
    /* Applies the step and the base to the planes; a NULL `high` is zeros. */
    void (*scale)(const struct quick_header *header, uint32_t *low,
                  size_t count);
    void (*join)(const struct quick_header *header, const uint32_t *low,
                 const uint32_t *high, size_t count, int64_t *values);
    /* Optional: `join` without a high plane, and the conversion of decimals to
     * binary64, in one pass. Returns 0 if it cannot handle the header. */
    int (*divide)(const struct quick_header *header, const uint32_t *low,
                  size_t count, int64_t *cells);
    void (*order32)(uint32_t *values, size_t count);
    void (*order64)(const int64_t *from, size_t count, int64_t *to);
    /* Adds signed ULP offsets. */
    void (*add32)(const uint32_t *offsets, size_t count, uint32_t *values);
    void (*add64)(const uint32_t *offsets, size_t count, int64_t *values);
    /* Converts to the cells of a type of at most 32 bits. */
    void (*widen)(enum qres_type type, const uint32_t *values, size_t count,
                  int64_t *cells);
};

extern const struct quick_write_kernels qres_quick_write_scalar;
extern const struct quick_read_kernels qres_quick_read_scalar;

/* The fastest kernels that this processor can run. */
const struct quick_write_kernels *qres_quick_write_kernels(void);
const struct quick_read_kernels *qres_quick_read_kernels(void);

/* Appends up to 56 bits. */
static inline void quick_unary_put(struct quick_unary *unary, uint64_t bits,
                                   unsigned count) {
    unary->held |= bits << unary->count;
    count += unary->count;
    qres_store64(unary->next, unary->held);
    unary->next += count / 8;
    unary->held >>= count & 56;
    unary->count = count % 8;
}

/*
 * The parameter of a block whose capped quotients by 2^k add up to `sum`. One
 * more low bit costs 32 bits and saves about sum / 2 + 8.
 */
static inline uint8_t quick_parameter(unsigned k, uint32_t sum) {
    k += (unsigned)((sum > 0) + (sum > 50) + (sum > 116) + (sum > 248));
    return (uint8_t)(k < 32 ? k : 32);
}

/* The index of the lowest set bit; mask != 0. */
static inline unsigned quick_first_bit(uint32_t mask) {
    return 31 ^ qres_clz32((mask & (0u - mask)) | 1);
}

/*
 * Structs begin with their large arrays, which are then aligned for speed.
 * _Alignas would make gcc 12 emit aligned loads for other members at -O3.
 */
static inline void *quick_align(void *work) {
    return (uint8_t *)work + (0 - (uintptr_t)work) % QUICK_ALIGNMENT;
}

#endif
