/*
 * qres/cells.h: many integers to cells at once.
 *
 * Room: front (layer 3). Spec: spec/format.md 4.3.
 */
#ifndef QRES_CELLS_H
#define QRES_CELLS_H

#include "qres/front.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * What qres_front_map_backward gives, for each integer in its place.
 *
 *   map    in
 *   cells  inout  [count]  integers, then their cells
 */
QRES_API void qres_cells_map(const struct qres_front_map *map, int64_t *cells,
                             size_t count);

/*
 * The same for binary32, from int32 to the float's bits. Each integer times the
 * step has to fit 32 bits as well.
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

/* Where the numbers of a segment stand, and to how many digits. */
struct qres_lattice {
    const struct qres_front_map *map; /* of QRES_BASE_ORDERED or _DIGITS */
    const struct qres_segment *segment;
    unsigned digits;
};

/*
 * What qres_segment_point and qres_point_round give, for many.
 *
 *   values   inout  [count]  k, then base integers
 *   octaves  out    [count]  exponents of the points, mod 16; may be NULL
 */
QRES_API void qres_points_round(const struct qres_lattice *lattice,
                                int64_t *values, size_t count,
                                uint8_t *octaves);

#ifdef __cplusplus
}
#endif

#endif
