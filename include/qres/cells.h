/*
 * qres/cells.h: converts between arrays of cells and arrays of integers.
 *
 * Module: front (layer 3). Spec: spec/format.md 4.3.
 *
 * These are batch forms of the transforms in qres/front.h and qres/nudge.h.
 * They do not allocate and are thread-safe.
 */
#ifndef QRES_CELLS_H
#define QRES_CELLS_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Applies qres_front_map_backward to each integer, in place.
 *
 *   cells  inout  [count]  integers on entry, cells on return
 */
QRES_API void qres_cells_map(const struct qres_front_map *map, int64_t *cells,
                             size_t count);

/*
 * Like qres_cells_map, from int32 to the bits of a binary32. Each integer
 * multiplied by the map's step must also fit in 32 bits.
 */
QRES_API void qres_cells_map32(const struct qres_front_map *map,
                               uint32_t *cells, size_t count);

/*
 * Applies qres_nudge_forward to each cell. Cells equal to `null` have no
 * integer.
 *
 *   cells     in   [count]
 *   integers  out  [count]  undefined where there is none; not `cells`
 *   nearness  out  [count]  enum qres_nearness
 *
 * Returns the number of cells that are not QRES_NEARNESS_EXACT.
 */
QRES_API size_t qres_cells_forward(const struct qres_front_map *map,
                                   int64_t null, const int64_t *cells,
                                   size_t count, int64_t *integers,
                                   uint8_t *nearness);

/* The lattice of a segment, and how its points are rounded. */
struct qres_lattice {
    const struct qres_front_map *map; /* of QRES_BASE_ORDERED or _DIGITS */
    const struct qres_segment *segment;
    unsigned digits; /* as for qres_point_round */
};

/*
 * Applies qres_segment_point and qres_point_round to each value, in place.
 *
 *   values   inout  [count]  lattice indices k on entry, then base integers
 *   octaves  out    [count]  exponents of the points, mod 16; may be NULL
 */
QRES_API void qres_points_round(const struct qres_lattice *lattice,
                                int64_t *values, size_t count,
                                uint8_t *octaves);

#ifdef __cplusplus
}
#endif

#endif
