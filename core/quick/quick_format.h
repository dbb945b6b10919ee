/*
 * quick_format.h: the constants and header fields of a quick page.
 *
 * Module: quick. Spec: spec/quick.md. All constants are part of the format.
 */
#ifndef QRES_QUICK_FORMAT_H
#define QRES_QUICK_FORMAT_H

#include "qres/quick.h"

#define QUICK_TILE           4096 /* rows that are decoded together */
#define QUICK_STRIP          256  /* rows between restarts of the filter */
#define QUICK_BLOCK          32   /* values that share a Rice parameter */
#define QUICK_WORDS          8    /* interleaved words of low bits */
#define QUICK_ESCAPE         13   /* quotient that a varint continues */
#define QUICK_CONTINUE       15   /* code that the next code continues */
#define QUICK_ORDER_MAX      8
#define QUICK_SHIFT_MAX      15
#define QUICK_PLACES_MAX     22
#define QUICK_UNARY_MAX      8448 /* bytes in one stream */
#define QUICK_DICTIONARY_MAX 8192
#define QUICK_BLOCKS         (QUICK_TILE / QUICK_BLOCK)

/* Mappings 0 to QUICK_PLACES_MAX are decimals with that many places. */
#define QUICK_ORDERED 30
#define QUICK_NATIVE  31

enum quick_coding { QUICK_ZERO, QUICK_RICE, QUICK_RAW, QUICK_SPARSE };
enum quick_plane { QUICK_LOW, QUICK_HIGH, QUICK_OFFSET, QUICK_PLANES };

/* Kinds 2, 4 and 8 are filters of that order on the differences. */
#define QUICK_CONSTANT 0
#define QUICK_DELTA    1

/* All arithmetic on these fields is mod 2^32. */
struct quick_predictor {
    uint32_t kind;
    uint32_t bias;     /* the constant, or the slope */
    uint32_t previous; /* the value before the next tile */
    uint32_t shift;
    uint32_t coefficients[QUICK_ORDER_MAX];
};

/* The header of a sequence: the cells, or a dictionary's entries or indexes. */
struct quick_header {
    uint64_t step;
    uint64_t base;
    int64_t null;
    struct quick_predictor predictors[QUICK_PLANES];
    uint8_t type;
    uint8_t is_wide; /* the type has 64 bits */
    uint8_t mapping;
};

static inline void quick_header_init(struct quick_header *header,
                                     enum qres_type type) {
    header->step = 1;
    header->base = 0;
    header->null = qres_type_missing(type);
    header->type = (uint8_t)type;
    header->is_wide = qres_type_width(type) == 8;
    header->mapping = QUICK_NATIVE;
}

static inline int quick_has_plane(const struct quick_header *header,
                                  unsigned plane) {
    return plane == QUICK_HIGH     ? header->is_wide
           : plane == QUICK_OFFSET ? header->mapping <= QUICK_PLACES_MAX
                                   : 1;
}

static inline uint32_t quick_zigzag(uint32_t x) {
    return x << 1 ^ (0u - (x >> 31));
}

static inline uint32_t quick_unzigzag(uint32_t z) {
    return z >> 1 ^ (0u - (z & 1));
}

static inline uint64_t quick_extend(uint32_t x) {
    return (uint64_t)(int64_t)qres_int32(x);
}

/* The low plane is signed, so the high plane of small integers is zero. */
static inline uint32_t quick_high(uint64_t x) {
    return (uint32_t)((x + 0x80000000u) >> 32);
}

static inline uint64_t quick_join(uint32_t low, uint32_t high) {
    return ((uint64_t)high << 32) + quick_extend(low);
}

/* The rows of the tile that starts at row `first` of `count`. */
static inline size_t quick_tile_rows(size_t count, size_t first) {
    return count - first < QUICK_TILE ? count - first : QUICK_TILE;
}

/* Rounds up to whole blocks. */
static inline size_t quick_padded(size_t count) {
    return (count + QUICK_BLOCK - 1) / QUICK_BLOCK * QUICK_BLOCK;
}

/* The blocks of a Rice stream. A rest of under half a block is varints. */
static inline size_t quick_block_count(size_t count) {
    return (count + QUICK_BLOCK / 2) / QUICK_BLOCK;
}

/* The position in its block of the value that has the i-th quotient. */
static inline unsigned quick_position(unsigned i) {
    return i % 4 * QUICK_WORDS + i / 4;
}

#endif
