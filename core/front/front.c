/*
 * front.c: front ends made ready.
 *
 * Room: front. Spec: spec/format.md 4.3.
 *
 * A front end turns cells into the integers that a model sees, and back without
 * loss; a cell that does not come back bit for bit is an escape.
 *
 *     cells              front end                     integers
 *     21.50 21.55 21.65  decimal, 2 places             2150 2155 2165
 *                        the same, step 5              430 431 433
 *     1.0f, next float   ordered                       1065353216 1065353217
 *     9.99 10.0 10.1     digits, 3                     three in a row
 *     250 0 250 9000     an alphabet of 0 250 9000     1 0 1 2
 */
#include "qres/front.h"

int qres_front_map_init(struct qres_front_map *map, enum qres_type type,
                        const struct qres_front *front) {
    int is_float = type == QRES_TYPE_F32 || type == QRES_TYPE_F64;

    if (type >= QRES_TYPE_BYTES ||
        is_float != (front->base != QRES_BASE_NATIVE) ||
        front->base > QRES_BASE_DIGITS ||
        (front->step != 0 &&
         (front->step < 2 || front->step > QRES_FRONT_STEP_MAX ||
          front->base >= QRES_BASE_ORDERED || front->alphabet_count != 0)) ||
        (front->narrow != 0 && type != QRES_TYPE_F64)) {
        return QRES_E_DATA;
    }
    map->base = front->base;
    map->narrow = front->narrow;
    map->wide = type == QRES_TYPE_F64 && !front->narrow;
    map->step = front->step != 0 ? front->step : 1;
    map->decimal = qres_decimal_at(front->places);
    if (map->base == QRES_BASE_DIGITS) {
        if (!map->wide || front->digits == 0 ||
            front->digits > QRES_BASE_DIGITS_MAX) {
            return QRES_E_DATA;
        }
        map->decimal = qres_decimal_at(front->digits);
    } else if (front->unit.power != 0) {
        map->decimal = &front->unit;
    }
    return map->decimal != NULL ? QRES_OK : QRES_E_DATA;
}

int qres_front_check(enum qres_type type, const struct qres_front *front) {
    struct qres_front_map map;

    return front->places > QRES_PLACES_MAX
               ? QRES_E_DATA
               : qres_front_map_init(&map, type, front);
}

/* Half away from zero, as the exact tie is no cell of the step anyway. */
int qres_front_map_divide(const struct qres_front_map *map, int64_t cell,
                          int64_t *base) {
    QRES_ASSERT(map->step > 1 && map->base <= QRES_BASE_DECIMAL);
    /* At most 2^63 + 2^61. */
    uint64_t size = (qres_abs64(*base) + map->step / 2) / map->step;
    int64_t k = *base < 0 ? -(int64_t)size : (int64_t)size;

#ifndef QRES_SMALL
    /* The base integer is already known to restore the cell. */
    if (size * map->step == qres_abs64(*base)) {
        *base = k;
        return 1;
    }
#endif
    if (qres_front_map_backward(map, k) != cell) {
        return 0;
    }
    *base = k;
    return 1;
}
