/*
 * qres/nudge.h: floats that stand next to the decimals that were meant.
 *
 * Room: front (layer 3). Spec: spec/format.md 5.13.
 *
 * Arithmetic leaves 0.30000000000000004 where 0.3 was meant: the decimal and
 * a *nudge*, so many floats further up. Equal numbers tend to be off by the
 * same, as the same arithmetic made them; the coder remembers that.
 */
#ifndef QRES_NUDGE_H
#define QRES_NUDGE_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_NUDGE_MAX         15 /* |nudge| */
#define QRES_NUDGE_TRUST_MAX   4
#define QRES_NUDGE_MEMORY_BITS 14 /* at most */

struct qres_nudge_memory {
    int8_t nudge;  /* the last one of such numbers */
    uint8_t trust; /* 0: none was seen; else 1 more than it held, up to 4 */
};

struct qres_nudge_coder {
    struct qres_nudge_memory *memory; /* [2^memory_bits], the caller's */
    uint8_t memory_bits;
    uint8_t is_off; /* the last nudge was not 0 */
    struct qres_bit_model same[QRES_NUDGE_TRUST_MAX + 1][2];
    struct qres_bit_model zero;
    struct qres_bit_model sign;
    struct qres_bit_model more[QRES_NUDGE_MAX];
};

/* Begins a run; memory_bits is 1..QRES_NUDGE_MEMORY_BITS. */
QRES_API void qres_nudge_init(struct qres_nudge_coder *coder,
                              struct qres_nudge_memory *memory,
                              unsigned memory_bits);

/* One nudge, of the number whose bits are given. Cost: O(1), amortised. */
QRES_API void qres_nudge_put(struct qres_nudge_coder *coder,
                             struct qres_range_encoder *out, uint64_t bits,
                             int nudge);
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

/* How many floats of the column `to` is after `from`. */
static inline int64_t qres_nudge_between(const struct qres_front_map *map,
                                         int64_t from, int64_t to) {
    return map->wide ? qres_sub64_wrap(qres_float64_order((uint64_t)to),
                                       qres_float64_order((uint64_t)from))
                     : (int64_t)qres_float32_order((uint32_t)to) -
                           qres_float32_order((uint32_t)from);
}

/*
 * The decimal that a float was meant to be.
 *
 *   map    in     of a column; only decimals that are not narrow have nudges
 *   cell   inout  the float's bits; those of the decimal if there is a nudge
 *
 * Returns the nudge, 0 if no decimal is so near or the cell is one.
 */
QRES_API int qres_nudge_find(const struct qres_front_map *map, int64_t *cell);

/* How an integer stands for a cell. */
enum qres_nearness {
    QRES_NEARNESS_NONE,
    QRES_NEARNESS_EXACT,
    QRES_NEARNESS_NUDGED /* the cell is next to the integer's */
};

/* The integer of a decimal that a cell without one is next to, or NONE. */
QRES_API enum qres_nearness qres_nudge_seek(const struct qres_front_map *map,
                                            int64_t cell, int64_t *base);

/* As qres_front_map_forward, with decimals that were meant. */
static inline enum qres_nearness
qres_nudge_forward(const struct qres_front_map *map, int64_t cell,
                   int64_t *base) {
    return qres_front_map_forward(map, cell, base)
               ? QRES_NEARNESS_EXACT
               : qres_nudge_seek(map, cell, base);
}

/* The way back: the nudge'th float after a number, or before it. */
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
