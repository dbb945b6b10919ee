/*
 * detect_unit.c: whether floats are whole multiples of some unit.
 *
 * Room: front. Spec: spec/format.md 4.3; any unit is valid, the encoder
 * chooses.
 *
 * Firmware makes floats of whole readings: reading * 0.01f is tried as such.
 * For others the lattice of some cells tells the unit about. Then the reading
 * k of each cell is certain, and the cell says between which bounds 1 / unit
 * is: k / value, the value half a gap of the format up and down.
 */
#include "detect.h"
#include "lattice_grid.h"
#include "qres/divisor.h"

#include <string.h>

#define CERTAIN       16 /* a reading is known within a step / so many */
#define OTHER_SHARE   16 /* one cell in so many may be something else */
#define ODD_SHARE     64 /* decimals with fewer others are no readings */
#define UNIT_BITS     64 /* of a schema, and some for the doubt */
#define STEP_BITS     47 /* leaves 16 to the readings */
#define MANTISSA_BITS 53
#define TRIES_MAX     2  /* lattices */
#define PRECISION32   23 /* of a lattice's values */
#define PRECISION64   46

#define ONE (((uint64_t)1 << 62) - 1) /* upper half of 2^126 - 1 */

/* 1 / unit = divisor x 2^places, and the divisor is between these. */
struct bounds {
    uint64_t low;
    uint64_t high;
    int32_t places;
};

/* A positive finite value: mantissa x 2^exponent, mantissa of 53 bits. */
struct parts {
    uint64_t mantissa;
    int32_t exponent;
};

static struct parts take_apart(uint64_t bits) {
    const uint64_t hidden = (uint64_t)1 << 52;
    struct parts parts = {(bits & (hidden - 1)) | hidden,
                          (int32_t)(bits >> 52 & 0x7ff) - 1075};

    return parts;
}

/* ---- the choice --------------------------------------------------------- */

/* Whether at most some cells have no integer. */
static int fits(const struct windows *windows, const struct qres_front *front,
                size_t others_max) {
    struct qres_front_map map;
    size_t others = 0;
    int64_t base;

    if (qres_front_map_init(&map, windows->type, front) != QRES_OK) {
        return 0;
    }
    for (size_t i = 0; i < windows->count && others <= others_max; i++) {
        others +=
            (size_t)!qres_front_map_forward(&map, windows->cells[i], &base);
    }
    return others <= others_max;
}

/*
 * Whether a front end says all but some cells, and not only as any floats
 * below 1 are decimals of more places than these.
 */
static int is_certain(const struct windows *windows,
                      const struct qres_front *front, size_t others_max) {
    unsigned places_max =
        windows->type == QRES_TYPE_F64 && !front->narrow ? 13 : 5;

    return front->base != QRES_BASE_ORDERED && front->places <= places_max &&
           fits(windows, front, others_max);
}

/*
 * Takes the unit step / (divisor x 2^places), and returns 1, if the column
 * gets smaller by it.
 */
static int try_unit(const struct windows *windows, uint64_t step,
                    uint64_t divisor, int32_t places, struct qres_front *best) {
    struct qres_front front = {.base = QRES_BASE_DECIMAL,
                               .narrow = best->narrow,
                               .step = step > 1 ? step : 0};
    size_t best_cost;
    size_t cost;

    while (divisor % 2 == 0) {
        divisor /= 2;
        places++;
    }
    if (qres_divisor_init(&front.unit, divisor, places) != QRES_OK ||
        !fits(windows, &front, windows->count / OTHER_SHARE)) {
        return 0;
    }
    (void)qres_detect_measure(windows, best, &best_cost);
    (void)qres_detect_measure(windows, &front, &cost);
    cost += best->unit.power == 0 ? UNIT_BITS : 0;
    if (cost >= best_cost) {
        return 0;
    }
    *best = front;
    return 1;
}

/*
 * A unit close to factor x 2^exponent, 2^63 <= factor: a small step whose
 * divisor is nearly odd. 3 x factor may be a tie: whether that rounds up.
 */
static int try_near(const struct windows *windows, uint64_t factor,
                    int32_t exponent, struct qres_front *best) {
    /* NOLINTNEXTLINE(clang-analyzer-core.DivideZero): factor is not 0 */
    uint64_t is_up = 3 * (factor / (factor & (0 - factor))) >> 1 & 1;
    uint64_t least = UINT64_MAX;
    uint64_t divisor = 1;
    uint64_t step = 0;

    for (uint64_t i = 64; i < 128; i++) {
        uint64_t rest;
        uint64_t quotient = qres_divide128(i << 56, 0, factor, &rest);
        uint64_t is_far = quotient % 2 != is_up; /* one more to an odd one */

        rest = (is_up ? rest : factor - rest) / 2 + is_far * (factor / 2);
        if (rest < least) {
            least = rest;
            divisor = is_up ? quotient - is_far : quotient + 1 + is_far;
            step = i;
        }
    }
    return try_unit(windows, step, divisor, -120 - exponent, best);
}

/*
 * The unit factor x 2^exponent, factor not 0. A factor of few bits is a step
 * itself. One of more is if that saves escapes, as other numbers than 3 may
 * be ties, and if readings twice as large would fit too.
 */
static int try_factor(const struct windows *windows, uint64_t factor,
                      int32_t exponent, struct qres_front *best) {
    unsigned bits = 65 - qres_bit_length64(factor & (0 - factor));
    uint64_t step = factor >> (64 - bits);
    int32_t places = (int32_t)bits - 64 - exponent;
    struct qres_front twice;
    int found;

    if (bits <= STEP_BITS) {
        return try_unit(windows, step, 1, places, best);
    }
    found = try_near(windows, factor, exponent, best);
    twice = *best;
    return (bits <= MANTISSA_BITS &&
            try_unit(windows, 2 * step, 1, places + 1, &twice) &&
            try_unit(windows, step, 1, places, best)) ||
           found;
}

/* 0.1f, 0.01 and such: no powers of ten, but the nearest of the format. */
static void try_constant(const struct windows *windows, int is_wide,
                         struct qres_front *best) {
    unsigned places = best->places;
    struct parts unit = take_apart(
        is_wide ? qres_decimal_to_float64(1, places)
                : qres_float32_widen(qres_decimal_to_float32(1, places)));

    (void)try_factor(windows, unit.mantissa << 11, unit.exponent - 11, best);
}

/* ---- any unit ----------------------------------------------------------- */

/* The bounds that the lattice of cells from `start` on gives. */
static int take_lattice(struct track *track, size_t start,
                        struct bounds *bounds) {
    struct lattice_grid grid;
    unsigned zeros;

    if (!qres_lattice_fit(track, start, &grid)) {
        return 0;
    }
    for (size_t i = 0; i + 1 < track->count; i++) {
        struct lattice_grid next = grid;

        /* A finer step would only be that of cells of another source. */
        if (qres_lattice_take(track, &next, i, i + 1) &&
            next.high >= grid.low) {
            grid = next;
        }
    }
    if (grid.high - grid.low > grid.low / CERTAIN) {
        return 0;
    }
    zeros = qres_clz64(grid.high);
    bounds->low = qres_divide128(ONE, UINT64_MAX, grid.high << zeros, NULL);
    bounds->high = qres_divide128(ONE, UINT64_MAX, grid.low << zeros, NULL) + 1;
    bounds->places = grid.shift + LATTICE_STEP_BITS + (int32_t)zeros - 126;
    return 1;
}

/* Narrows the bounds by one value, if its reading is at most `certain`. */
static void narrow_by(struct bounds *bounds, struct parts value, uint64_t gap,
                      uint64_t certain) {
    uint64_t middle = bounds->low + (bounds->high - bounds->low) / 2;
    uint64_t size = qres_multiply64(value.mantissa, middle).high;
    /* value x divisor = size / 2^shift */
    int32_t shift = -64 - value.exponent - bounds->places;
    uint64_t k;
    uint64_t low;
    uint64_t high;

    if (shift < 1 || shift > 52) {
        return;
    }
    k = ((size >> (shift - 1)) + 1) >> 1;
    high = k << (shift + 1);
    if (k == 0 || k > certain || high >= 2 * value.mantissa - gap) {
        return;
    }
    /* Most values change neither bound, which products show sooner. */
    if (qres_multiply64(bounds->low, 2 * value.mantissa + gap).high >= high &&
        qres_multiply64(bounds->high - 1, 2 * value.mantissa - gap).high <
            high) {
        return;
    }
    low = qres_divide128(high, 0, 2 * value.mantissa + gap, NULL);
    high = qres_divide128(high, 0, 2 * value.mantissa - gap, NULL) + 1;
    if (low <= bounds->high && high >= bounds->low) {
        bounds->low = low > bounds->low ? low : bounds->low;
        bounds->high = high < bounds->high ? high : bounds->high;
    }
}

/* Narrows the bounds by the cells whose readings they tell for certain. */
static void narrow_by_all(struct bounds *bounds, enum qres_type type,
                          int is_wide, const int64_t *cells, size_t count) {
    uint64_t certain = bounds->low / CERTAIN / (bounds->high - bounds->low + 1);
    uint64_t gap = is_wide ? 1 : (uint64_t)1 << 29;

    for (size_t i = 0; i < count; i++) {
        uint64_t bits = type == QRES_TYPE_F32
                            ? qres_float32_widen((uint32_t)cells[i])
                            : (uint64_t)cells[i];

        narrow_by(bounds, take_apart(bits), gap, certain);
    }
}

/* The number from low to high that ends in the most zeros. */
static uint64_t find_roundest(uint64_t low, uint64_t high) {
    unsigned zeros = qres_bit_length64((low - 1) ^ high) - 1;

    return high >> zeros << zeros;
}

/* What the source says is round: reading / 131.0f, or reading * 0.01f. */
static int try_bounds(const struct windows *windows,
                      const struct bounds *bounds, struct qres_front *best) {
    uint64_t divisor = find_roundest(bounds->low, bounds->high);
    uint64_t factor = find_roundest(
        qres_divide128(ONE / 2, UINT64_MAX, bounds->high, NULL),
        qres_divide128(ONE / 2, UINT64_MAX, bounds->low, NULL) + 1);
    unsigned zeros = qres_clz64(factor);
    int found = (divisor & (0 - divisor)) >= (factor & (0 - factor)) &&
                try_unit(windows, 1, divisor, bounds->places, best);

    return try_factor(windows, factor << zeros,
                      -125 - bounds->places - (int32_t)zeros, best) ||
           found;
}

static void take_track(struct track *track, const struct windows *windows,
                       const struct qres_front_map *map) {
    memset(track, 0, sizeof *track);
    track->map = map;
    track->values = (int64_t *)(track + 1);
    track->count = windows->count;
    track->precision = map->wide ? PRECISION64 : PRECISION32;
    track->window = LATTICE_WINDOW;
    for (size_t i = 0; i < windows->count; i++) {
        if (!qres_front_map_forward(map, windows->cells[i],
                                    &track->values[i])) {
            track->values[i] = 0;
        }
    }
}

/* A lattice may begin with cells of another source: more are tried. */
static void try_lattices(const struct windows *windows, struct track *track,
                         const int64_t *cells, size_t count,
                         struct qres_front *best) {
    enum qres_type type = windows->type;
    int is_wide = track->map->wide;
    struct qres_front closer = *best;
    struct bounds bounds;
    unsigned tries = 0;

    for (size_t start = 0; start < windows->count && tries < TRIES_MAX;
         start += WINDOW_SIZE / 2) {
        if (!take_lattice(track, start, &bounds)) {
            continue;
        }
        tries++;
        narrow_by_all(&bounds, type, is_wide, windows->cells + start,
                      windows->count - start);
        narrow_by_all(&bounds, type, is_wide, windows->cells, windows->count);
        if (try_bounds(windows, &bounds, best)) {
            narrow_by_all(&bounds, type, is_wide, cells, count);
            if (try_bounds(windows, &bounds, &closer)) {
                *best = closer;
            }
            return;
        }
    }
}

void qres_detect_unit(struct windows *windows, const int64_t *cells,
                      size_t count, struct qres_front *best) {
    const struct qres_front_map map = {.step = 1,
                                       .base = QRES_BASE_ORDERED,
                                       .narrow = best->narrow,
                                       .wide = windows->type == QRES_TYPE_F64 &&
                                               !best->narrow};
    struct track *track = (struct track *)(windows + 1);

    QRES_ASSERT(windows->type == QRES_TYPE_F32 ||
                windows->type == QRES_TYPE_F64);
    _Static_assert(sizeof *windows + sizeof *track + sizeof windows->cells <=
                       QRES_DETECT_WORK_SIZE,
                   "work size");
    if (is_certain(windows, best, 0)) {
        return;
    }
    if (best->places != 0) {
        try_constant(windows, map.wide, best);
    }
    if (!is_certain(windows, best, windows->count / ODD_SHARE)) {
        take_track(track, windows, &map);
        try_lattices(windows, track, cells, count, best);
    }
}
