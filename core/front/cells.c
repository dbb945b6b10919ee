/*
 * cells.c: integers to cells, as fast as the processor can divide.
 *
 * Room: front. Spec: spec/format.md 4.3, spec/arithmetic.md 2.1.
 */
#include "qres/cells.h"
#include "qres/simd.h"

/* 0: the portable form, for tests. */
#ifndef CELLS_VECTORS
#define CELLS_VECTORS 1
#endif

/* Small builds omit the fast paths for binary32. */
#ifdef QRES_SMALL
#define CELLS_SHORTCUTS 0
#else
#define CELLS_SHORTCUTS 1
#endif

#define RUN 64 /* integers between two tries to be quick */

#if CELLS_VECTORS && defined(QRES_SIMD)

#include "cells_simd.h"
#ifdef QRES_AVX2
#include "cells_sse2.h"
#endif

static int can_divide(const struct qres_front_map *map) {
    return simd_is_available() && map->decimal->power >> 53 == 0 &&
           simd_rounds_to_nearest();
}

static size_t map_quickly(const struct qres_front_map *map, int64_t *cells,
                          size_t count) {
    if (!can_divide(map)) {
        return 0;
    }
    if (map->base == QRES_BASE_DIGITS) {
        return wide_round_digits((unsigned)map->decimal->places, cells, count);
    }
    return map->wide ? wide_round64(map->decimal, cells, count)
                     : wide_round32(map->decimal, cells, count);
}

static size_t map_quickly32(const struct qres_front_map *map, uint32_t *cells,
                            size_t count) {
#ifdef QRES_AVX2
    if (!simd_is_available()) {
        return quad_round32(map->decimal, cells, count);
    }
#endif
    return can_divide(map) ? wide_round_narrow(map->decimal, cells, count) : 0;
}

static size_t scale_quickly32(const struct qres_front_map *map, uint32_t *cells,
                              size_t count) {
    return CELLS_SHORTCUTS && simd_is_available()
               ? wide_scale32(map, cells, count)
               : 0;
}

#else

#define scale_quickly32 map_quickly32

static size_t map_quickly32(const struct qres_front_map *map,
                            const uint32_t *cells, size_t count) {
    (void)map;
    (void)cells;
    (void)count;
    return 0;
}

static size_t map_quickly(const struct qres_front_map *map,
                          const int64_t *cells, size_t count) {
    (void)map;
    (void)cells;
    (void)count;
    return 0;
}

#endif

/* The way back of ordered binary32, without a branch: for vectors. */
static void unorder32(int64_t *cells, size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint32_t order = (uint32_t)(uint64_t)cells[i];

        cells[i] = (int64_t)(order ^ (0 - (order >> 31)) >> 1);
    }
}

static void unorder64(int64_t *cells, size_t count) {
    for (size_t i = 0; i < count; i++) {
        uint64_t order = (uint64_t)cells[i];

        cells[i] = qres_int64(order ^ (0 - (order >> 63)) >> 1);
    }
}

/*
 * What numbers k / (power x 2^places) between two powers of two share: their
 * floats are in line, so that a product and a sum make one. Neighbours are
 * mostly of the same octave.
 */
struct octave {
    uint64_t reciprocal;
    uint32_t least; /* |k| */
    uint32_t span;
    uint32_t head; /* the float of `least`, less the hidden bit */
    unsigned up;   /* |k| is shifted by so much, to the top of 32 bits */
};

#define OCTAVE_REST 39 /* bits behind the 24 of a binary32 */

/* The least k with k / power >= 2^n. */
static uint64_t octave_least(uint64_t power, int n) {
    return n >= 0 ? power << n : ((power - 1) >> -n) + 1;
}

/*
 * That of size > 0; returns 0 where 64 bits do not tell on which side of the
 * middle between two floats a number lies. Quotients are up to two units of
 * 2^-39 too low, and middles are 1 / (2 power) away. They are hit by numbers of
 * 2^24 and more alone.
 */
static int find_octave(const struct qres_decimal *decimal, uint32_t size,
                       struct octave *octave) {
    int n =
        (int)qres_bit_length64(size) - (int)qres_bit_length64(decimal->power);
    int up;
    uint64_t end;

    n -= size < octave_least(decimal->power, n);
    up = decimal->shift - n - 33;
    if (decimal->power >> (OCTAVE_REST - 3) != 0 || n >= 24 || up < 0) {
        return 0;
    }
    octave->reciprocal = decimal->reciprocal;
    octave->least = (uint32_t)octave_least(decimal->power, n);
    end = octave_least(decimal->power, n + 1);
    octave->span =
        (uint32_t)(end < UINT32_MAX ? end : UINT32_MAX) - octave->least;
    octave->head = (uint32_t)(n - decimal->places + 126) << 23;
    octave->up = (unsigned)up;
    return 1;
}

/* As qres_decimal_round32(), for whoever has many neighbours. */
static inline uint32_t round_near(const struct qres_decimal *decimal,
                                  struct octave *octave, int32_t k) {
    uint32_t sign = 0u - ((uint32_t)k >> 31);
    uint32_t size = ((uint32_t)k ^ sign) - sign;
    uint64_t quotient;

    if (size - octave->least >= octave->span) {
        if (size == 0) {
            return 0;
        }
        if (!find_octave(decimal, size, octave)) {
            return qres_decimal_round32(decimal, k);
        }
    }
    size <<= octave->up;
    quotient = size * (octave->reciprocal >> 32) +
               (size * (uint64_t)(uint32_t)octave->reciprocal >> 32);
    quotient += (uint64_t)1 << (OCTAVE_REST - 1);
    return (sign & (uint32_t)1 << 31) + octave->head +
           (uint32_t)(quotient >> OCTAVE_REST);
}

static void round_cells(const struct qres_decimal *decimal, int64_t *cells,
                        size_t count) {
    struct octave octave = {0, 0, 0, 0, 0};

    for (size_t i = 0; i < count; i++) {
        int32_t k = qres_int32((uint32_t)(uint64_t)cells[i]);

        cells[i] = k == cells[i] ? round_near(decimal, &octave, k)
                                 : qres_decimal_round32(decimal, cells[i]);
    }
}

static void round_cells32(const struct qres_decimal *decimal, uint32_t *cells,
                          size_t count) {
    struct octave octave = {0, 0, 0, 0, 0};

    for (size_t i = 0; i < count; i++) {
        cells[i] = round_near(decimal, &octave, qres_int32(cells[i]));
    }
}

static void map_cells(const struct qres_front_map *map, int64_t *cells,
                      size_t count) {
    struct qres_front_map whole = *map; /* once the step is multiplied */
    int is_plain = map->base != QRES_BASE_ORDERED && !map->narrow;
    size_t i = 0;

    QRES_ASSERT(map->step != 0); /* qres_front_map_init made it */
    QRES_ASSERT(map->base != QRES_BASE_DECIMAL || map->decimal != NULL);
    if (map->step != 1) {
        for (size_t k = 0; k < count; k++) {
            cells[k] = qres_int64((uint64_t)cells[k] * map->step);
        }
        whole.step = 1;
        map = &whole;
    }
    if (map->base == QRES_BASE_NATIVE) {
        return;
    }
    if (CELLS_SHORTCUTS && map->base == QRES_BASE_ORDERED && !map->narrow) {
        (map->wide ? unorder64 : unorder32)(cells, count);
        return;
    }
    while (i < count) {
        size_t done = is_plain ? map_quickly(map, cells + i, count - i) : 0;
        size_t end = i + done + RUN < count ? i + done + RUN : count;

        i += done;
        if (CELLS_SHORTCUTS && is_plain && !map->wide) {
            round_cells(map->decimal, cells + i, end - i);
            i = end;
        }
        for (; i < end; i++) {
            cells[i] = qres_front_map_backward(map, cells[i]);
        }
    }
}

/* From binary32 to binary64. Zeros and normal numbers need no branch. */
static void widen_cells(int64_t *cells, size_t count) {
    uint32_t is_special = 0;

    for (size_t i = 0; i < count; i++) {
        uint32_t size = (uint32_t)(uint64_t)cells[i] & 0x7fffffff;

        is_special |=
            (uint32_t)(size - 1 < 0x7fffff) | (uint32_t)(size >= 0x7f800000);
    }
    for (size_t i = 0; is_special && i < count; i++) {
        cells[i] = qres_int64(qres_float32_widen((uint32_t)(uint64_t)cells[i]));
    }
    for (size_t i = 0; !is_special && i < count; i++) {
        uint64_t size = (uint64_t)cells[i] & 0x7fffffff;
        uint64_t bias = (0 - size) & (uint64_t)(1023 - 127) << 52;

        cells[i] =
            qres_int64((uint64_t)cells[i] >> 31 << 63 | ((size << 29) + bias));
    }
}

void qres_cells_map(const struct qres_front_map *map, int64_t *cells,
                    size_t count) {
    struct qres_front_map single = *map;

    if (!CELLS_SHORTCUTS || !map->narrow) {
        map_cells(map, cells, count);
        return;
    }
    single.narrow = 0;
    map_cells(&single, cells, count);
    widen_cells(cells, count);
}

void qres_cells_map32(const struct qres_front_map *map, uint32_t *cells,
                      size_t count) {
    size_t i = 0;

    QRES_ASSERT(!map->wide && !map->narrow);
    QRES_ASSERT(map->base == QRES_BASE_ORDERED ||
                map->base == QRES_BASE_DECIMAL);
    if (map->base == QRES_BASE_ORDERED) {
        for (i = scale_quickly32(map, cells, count); i < count; i++) {
            cells[i] ^= (0 - (cells[i] >> 31)) >> 1;
        }
        return;
    }
    for (size_t k = map->step != 1 ? scale_quickly32(map, cells, count) : count;
         k < count; k++) {
        cells[k] *= (uint32_t)map->step;
    }
    while (i < count) {
        size_t done = map_quickly32(map, cells + i, count - i);
        size_t end = i + done + RUN < count ? i + done + RUN : count;

        round_cells32(map->decimal, cells + i + done, end - i - done);
        i = end;
    }
}
