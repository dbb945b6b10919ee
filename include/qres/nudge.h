/*
 * qres/nudge.h: encodes floats that are a few ULPs away from a decimal.
 *
 * Module: front (layer 3). Spec: spec/format.md 5.13.
 *
 * Arithmetic produces 0.30000000000000004 where 0.3 was intended. Such a float
 * is stored as the decimal and a ULP offset (`nudge`), its distance in units in
 * the last place. Equal numbers tend to have equal offsets, because the same
 * arithmetic produced them, so the coder caches offsets.
 *
 * No function allocates. Threads must not share a coder.
 */
#ifndef QRES_NUDGE_H
#define QRES_NUDGE_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_NUDGE_MAX         15 /* the largest |offset| */
#define QRES_NUDGE_TRUST_MAX   4  /* the largest `trust` */
#define QRES_NUDGE_MEMORY_BITS 14 /* the largest `memory_bits` */

/* An entry of the offset cache. */
struct qres_nudge_memory {
    int8_t nudge;  /* the last offset of the numbers that map here */
    uint8_t trust; /* 0: unused; else 1 + its repetitions, up to 4 */
};

/* The adaptive state of an offset encoder or decoder. */
struct qres_nudge_coder {
    struct qres_nudge_memory *memory; /* [2^memory_bits], the caller's */
    uint8_t memory_bits;
    uint8_t is_off; /* 1: the last offset was not 0 */
    struct qres_bit_model same[QRES_NUDGE_TRUST_MAX + 1][2];
    struct qres_bit_model zero;
    struct qres_bit_model sign;
    struct qres_bit_model more[QRES_NUDGE_MAX];
};

/*
 * Initialises a coder. `memory` has 2^memory_bits entries and must outlive it;
 * `memory_bits` is 1..QRES_NUDGE_MEMORY_BITS.
 */
QRES_API void qres_nudge_init(struct qres_nudge_coder *coder,
                              struct qres_nudge_memory *memory,
                              unsigned memory_bits);

/* Encodes the offset of the number `bits`, in amortised constant time. */
QRES_API void qres_nudge_put(struct qres_nudge_coder *coder,
                             struct qres_range_encoder *out, uint64_t bits,
                             int nudge);
/* Decodes and returns the offset of the number `bits`. */
QRES_API int qres_nudge_get(struct qres_nudge_coder *coder,
                            struct qres_range_decoder *in, uint64_t bits);

/*
 * Decodes one nudge for each of `numbers`, as qres_nudge_get does, and applies
 * it to the float in `cells` with qres_nudge_apply. The arrays may be the same.
 */
QRES_API void qres_nudge_restore(struct qres_nudge_coder *coder,
                                 struct qres_range_decoder *in,
                                 const struct qres_front_map *map,
                                 const int64_t *numbers, int64_t *cells,
                                 size_t count);

/* Returns `to` - `from` in ULPs of the column's float type. */
static inline int64_t qres_nudge_between(const struct qres_front_map *map,
                                         int64_t from, int64_t to) {
    return map->wide ? qres_sub64_wrap(qres_float64_order((uint64_t)to),
                                       qres_float64_order((uint64_t)from))
                     : (int64_t)qres_float32_order((uint32_t)to) -
                           qres_float32_order((uint32_t)from);
}

/*
 * Finds the decimal that a float was intended to be.
 *
 *   map   in     only decimal transforms that are not narrow have offsets
 *   cell  inout  the float's bits; the decimal's if the result is not 0
 *
 * Returns the offset, or 0 if the cell is a decimal or none is within
 * QRES_NUDGE_MAX.
 */
QRES_API int qres_nudge_find(const struct qres_front_map *map, int64_t *cell);

/* How an integer represents a cell. */
enum qres_nearness {
    QRES_NEARNESS_NONE,  /* no integer does */
    QRES_NEARNESS_EXACT, /* exactly */
    QRES_NEARNESS_NUDGED /* with a ULP offset */
};

/*
 * For a cell without an exact integer, sets `*base` to that of a nearby
 * decimal. Returns QRES_NEARNESS_NUDGED, or QRES_NEARNESS_NONE if there is
 * none.
 */
QRES_API enum qres_nearness qres_nudge_seek(const struct qres_front_map *map,
                                            int64_t cell, int64_t *base);

/* Like qres_front_map_forward, but falls back to qres_nudge_seek. */
static inline enum qres_nearness
qres_nudge_forward(const struct qres_front_map *map, int64_t cell,
                   int64_t *base) {
    return qres_front_map_forward(map, cell, base)
               ? QRES_NEARNESS_EXACT
               : qres_nudge_seek(map, cell, base);
}

/* Returns the float `nudge` ULPs above `cell`, or below it if negative. */
static inline int64_t qres_nudge_apply(const struct qres_front_map *map,
                                       int64_t cell, int nudge) {
    int64_t order = qres_nudge_between(map, 0, cell) + nudge;

    return qres_int64(map->wide ? qres_float64_unorder(order)
                                : qres_float32_unorder((int32_t)order));
}

#ifdef __cplusplus
}
#endif

#endif
