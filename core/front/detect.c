/*
 * detect.c: finds the front end of a column.
 *
 * Room: front. Spec: spec/format.md 4.3; any front end is valid, the encoder
 * chooses.
 *
 * Costs are estimated in bits from windows of consecutive cells: the bit
 * length of a difference is about what a coded residual takes.
 */
#include "detect.h"
#include "lattice_grid.h"

#include <string.h>

#define NUDGE_BITS       3 /* of a cell beside its decimal, about */
#define NUDGE_SHARE      6 /* one cell in so many must fit */
#define LATTICE_SHARE    8 /* ranks of fewer values are left alone */
#define PLACES_MAX32     9
#define PLACES_MAX64     15
#define ENTROPY_LIMIT_Q8 1920 /* 7.5 bits a byte */

/* Copies up to 8 windows of 64 cells, spread evenly, missing ones left out. */
static void take_windows(struct windows *windows, enum qres_type type,
                         const int64_t *cells, size_t count) {
    int64_t missing = qres_type_missing(type);
    size_t taken = 0;

    windows->type = type;
    for (size_t w = 0; w < WINDOW_COUNT; w++) {
        size_t start = count / WINDOW_COUNT * w;
        size_t limit = (w + 1) * WINDOW_SIZE;

        if (count <= WINDOW_COUNT * WINDOW_SIZE) {
            start = taken;
            limit = w == 0 ? count : 0;
        }
        for (size_t i = start; i < count && taken < limit; i++) {
            if (cells[i] != missing) {
                windows->cells[taken++] = cells[i];
            }
        }
    }
    windows->count = taken;
    QRES_ASSERT(taken <= WINDOW_COUNT * WINDOW_SIZE);
}

/* As qres_detect_measure, but stops after more than `misses_max` escapes. */
static size_t measure_front(const struct windows *windows,
                            const struct qres_front *front, size_t misses_max,
                            size_t *bits) {
    struct qres_front_map map;
    size_t width = 8 * qres_type_width(windows->type);
    size_t matches = 0;
    int64_t last = 0;

    *bits = SIZE_MAX;
    if (qres_front_map_init(&map, windows->type, front) != QRES_OK) {
        return 0;
    }
    *bits = 0;
    for (size_t i = 0; i < windows->count && i - matches <= misses_max; i++) {
        int64_t base;

        if (!qres_front_map_forward(&map, windows->cells[i], &base)) {
            /* To seek is slow, and in vain where hardly a cell fits. */
            if (matches * NUDGE_SHARE < i ||
                qres_nudge_seek(&map, windows->cells[i], &base) ==
                    QRES_NEARNESS_NONE) {
                *bits += width + 8;
                continue;
            }
            *bits += NUDGE_BITS;
        }
        matches++;
        /* The first of a window follows a gap: it says nothing. */
        if (i % WINDOW_SIZE != 0) {
            *bits += qres_bit_length64(qres_abs64(qres_sub64_wrap(base, last)));
        }
        last = base;
    }
    return matches;
}

size_t qres_detect_measure(const struct windows *windows,
                           const struct qres_front *front, size_t *bits) {
    return measure_front(windows, front, SIZE_MAX, bits);
}

/* Tries every number of places that reproduces more cells than the last. */
static void detect_places(struct windows *windows, struct qres_front *best) {
    struct qres_front front = *best;
    size_t best_cost;
    size_t seen = 0;
    unsigned places_max = windows->type == QRES_TYPE_F64 && !front.narrow
                              ? PLACES_MAX64
                              : PLACES_MAX32;

    (void)qres_detect_measure(windows, best, &best_cost);
    front.base = QRES_BASE_DECIMAL;
    for (unsigned places = 0; places <= places_max; places++) {
        size_t matches;
        size_t cost;

        front.places = (uint8_t)places;
        matches = qres_detect_measure(windows, &front, &cost);
        if (matches > seen + windows->count / 64) {
            if (cost < best_cost) {
                best_cost = cost;
                *best = front;
            }
            seen = matches;
        }
        if (matches == windows->count) {
            break;
        }
    }
}

/* The fewest digits that say nearly all; more only repeat them with zeros. */
static void detect_digits(struct windows *windows, struct qres_front *best) {
    struct qres_front front = *best;
    size_t best_cost;
    size_t cost;

    (void)qres_detect_measure(windows, best, &best_cost);
    front.base = QRES_BASE_DIGITS;
    front.places = 0;
    for (unsigned digits = 1; digits <= QRES_BASE_DIGITS_MAX; digits++) {
        front.digits = (uint8_t)digits;
        if (measure_front(windows, &front, windows->count / 16, &cost) >=
            windows->count - windows->count / 16) {
            if (cost < best_cost) {
                *best = front;
            }
            return;
        }
    }
}

static void detect_base(struct windows *windows, const int64_t *cells,
                        size_t count, struct qres_front *front) {
    size_t bits;

    memset(front, 0, sizeof *front);
    if (windows->type != QRES_TYPE_F32 && windows->type != QRES_TYPE_F64) {
        return;
    }
    front->base = QRES_BASE_ORDERED;
    if (windows->type == QRES_TYPE_F64 && windows->count != 0) {
        front->narrow = 1;
        if (measure_front(windows, front, windows->count / 32, &bits) <
            windows->count - windows->count / 32) {
            front->narrow = 0;
        }
    }
    detect_places(windows, front);
    if (windows->type == QRES_TYPE_F64 && !front->narrow) {
        detect_digits(windows, front);
    }
    qres_detect_unit(windows, cells, count, front);
}

/* ---- a value that says "no sample" ------------------------------------ */

struct ends {
    int64_t least;
    int64_t most;
    size_t count;
    uint64_t travel; /* between neighbours */
};

/* Base integers of the windows' cells that have one. */
struct bases {
    int64_t *values; /* [WINDOW_COUNT * WINDOW_SIZE] */
    size_t count;
};

/* Ends of the base integers other than `but`, and how often that comes. */
static size_t find_ends(const struct bases *bases, int64_t but,
                        struct ends *ends) {
    size_t others = 0;
    int64_t last = 0;

    ends->count = 0;
    ends->travel = 0;
    ends->least = INT64_MAX;
    ends->most = INT64_MIN;
    for (size_t i = 0; i < bases->count; i++) {
        int64_t base = bases->values[i];

        if (base == but) {
            others++;
            continue;
        }
        if (ends->count++ != 0) {
            uint64_t step = qres_abs64(qres_sub64_wrap(base, last));

            ends->travel += step < INT64_MAX / 1024 ? step : INT64_MAX / 1024;
        }
        last = base;
        ends->least = base < ends->least ? base : ends->least;
        ends->most = base > ends->most ? base : ends->most;
    }
    return others;
}

/*
 * The lowest or highest value, if it comes often, and stands away from the
 * rest by more than these move and by a good part of their range.
 */
static int is_sentinel(const struct windows *windows, const struct bases *bases,
                       int64_t value) {
    struct ends rest;
    size_t often = find_ends(bases, value, &rest);
    uint64_t gap;
    uint64_t range;

    if (often < 4 || often < windows->count / 64 || rest.count < 32) {
        return 0;
    }
    gap = value < rest.least ? (uint64_t)rest.least - (uint64_t)value
                             : (uint64_t)value - (uint64_t)rest.most;
    range = (uint64_t)rest.most - (uint64_t)rest.least;
    return range >= 16 && gap > range / 16 &&
           gap / 2 > rest.travel / rest.count;
}

static void detect_missing(struct windows *windows, struct qres_front *front) {
    struct bases bases = {(int64_t *)(windows + 1), 0};
    struct qres_front_map map;
    struct ends all;
    size_t kept = 0;
    int64_t value;

    if (front->base >= QRES_BASE_ORDERED ||
        qres_front_map_init(&map, windows->type, front) != QRES_OK) {
        return;
    }
    for (size_t i = 0; i < windows->count; i++) {
        bases.count += (size_t)qres_front_map_forward(
            &map, windows->cells[i], &bases.values[bases.count]);
    }
    (void)find_ends(&bases, INT64_MIN, &all);
    if (all.count < 64) {
        return;
    }
    value = is_sentinel(windows, &bases, all.least)  ? all.least
            : is_sentinel(windows, &bases, all.most) ? all.most
                                                     : INT64_MIN;
    if (value == INT64_MIN) {
        return;
    }
    front->has_missing = 1;
    front->missing = qres_front_map_backward(&map, value);
    for (size_t i = 0; i < windows->count; i++) {
        if (windows->cells[i] != front->missing) {
            windows->cells[kept++] = windows->cells[i];
        }
    }
    windows->count = kept;
}

/* ---- step ------------------------------------------------------------- */

/* The greatest common divisor of the base integers, and of `so_far`. */
static uint64_t common_step(const struct qres_front_map *map, int64_t missing,
                            const int64_t *cells, size_t count,
                            uint64_t so_far) {
    for (size_t i = 0; i < count && so_far != 1; i++) {
        int64_t base;

        if (cells[i] != missing && qres_front_map_base(map, cells[i], &base)) {
            uint64_t size = qres_abs64(base);

            /* A division of 32 bits is several times faster. */
            if (so_far == 0 || (size | so_far) >> 32 != 0 ||
                (uint32_t)size % (uint32_t)so_far != 0) {
                so_far = qres_gcd64(size, so_far);
            }
        }
    }
    return so_far;
}

/* An ADC with fewer bits than the decimals it is told in: 0.2, 0.4, 0.6. */
static void detect_step(const struct windows *windows, const int64_t *cells,
                        size_t count, struct qres_front *front) {
    int64_t missing = qres_front_missing(windows->type, front);
    struct qres_front_map map;
    uint64_t step;

    if (front->base >= QRES_BASE_ORDERED || front->unit.power != 0 ||
        count < WINDOW_SIZE ||
        qres_front_map_init(&map, windows->type, front) != QRES_OK) {
        return;
    }
    step = common_step(&map, missing, windows->cells, windows->count, 0);
    if (step != 1) {
        step = common_step(&map, missing, cells, count, step);
    }
    if (step > 1 && step <= QRES_FRONT_STEP_MAX) {
        front->step = step;
    }
}

/* Whether the two top bytes of all cells are 0 or 255. */
static int is_short(const struct windows *windows) {
    uint64_t any = 0;

    for (size_t i = 0; i < windows->count; i++) {
        any |= qres_zigzag(windows->cells[i]);
    }
    return any >> 49 == 0;
}

/* Whether the order-0 entropy of the windows' bytes is above the limit. */
static int looks_random(const struct windows *windows, uint16_t *histogram) {
    size_t width = qres_type_width(windows->type);
    uint64_t bits = 0;
    uint32_t logs = 0; /* Q8 */
    size_t total = windows->count * width;
    qres_q16 whole = qres_q16_log2_u64(total);

    if (width == 8 && is_short(windows)) {
        return 0; /* at most 7.06 bits */
    }
    memset(histogram, 0, 256 * sizeof histogram[0]);
    for (size_t i = 0; i < windows->count; i++) {
        for (size_t b = 0; b < width; b++) {
            histogram[(uint64_t)windows->cells[i] >> (8 * b) & 0xff]++;
        }
    }
    for (size_t i = 0; i < 256; i++) {
        /* A chord between powers of two lies below the logarithm. */
        uint32_t n = histogram[i];
        unsigned octave = qres_bit_length64(n | 1) - 1;

        logs += n * ((octave - 1) * 256 + (n << 8 >> octave));
    }
    if (total == 0 ||
        (uint32_t)whole.raw / 256 < logs / total + ENTROPY_LIMIT_Q8) {
        return 0;
    }
    for (size_t i = 0; i < 256; i++) {
        if (histogram[i] != 0) {
            bits += histogram[i] *
                    (uint64_t)(whole.raw - qres_q16_log2_u64(histogram[i]).raw);
        }
    }
    return (bits >> 8) / total > ENTROPY_LIMIT_Q8;
}

/* Floats on lattices of their own, which each page finds for itself. */
static int on_lattices(struct windows *windows, const struct qres_front *front,
                       const int64_t *cells, size_t count) {
    struct qres_front_map map;

    _Static_assert(sizeof *windows + LATTICE_LOOK_SIZE <= QRES_DETECT_WORK_SIZE,
                   "work size");
    return front->base >= QRES_BASE_ORDERED &&
           qres_front_map_init(&map, windows->type, front) == QRES_OK &&
           qres_lattice_look(&map, cells, count, windows + 1);
}

void qres_front_detect(enum qres_type type, const int64_t *cells, size_t count,
                       struct qres_front *front, int64_t *alphabet,
                       void *work) {
    struct windows *windows = work;
    int lattices;

    QRES_ASSERT(((uintptr_t)work & 7) == 0 && type < QRES_TYPE_COUNT);
    QRES_ASSERT(alphabet != NULL || type == QRES_TYPE_BYTES);
    take_windows(windows, type, cells, count);
    memset(front, 0, sizeof *front);
    if (type == QRES_TYPE_BYTES) {
        return;
    }
    if (type == QRES_TYPE_F32 || type == QRES_TYPE_F64) {
        front->base = QRES_BASE_ORDERED;
    }
    if (looks_random(windows, (uint16_t *)(windows + 1))) {
        /* Few digits look like noise too, as long as they are binary. */
        if (type == QRES_TYPE_F64) {
            detect_digits(windows, front);
            qres_detect_unit(windows, cells, count, front);
        }
        return;
    }
    detect_base(windows, cells, count, front);
    lattices = on_lattices(windows, front, cells, count);
    if (!lattices) {
        detect_missing(windows, front);
    }
    detect_step(windows, cells, count, front);
    qres_detect_alphabet(windows, cells, count, front, alphabet);
    if (lattices && front->alphabet_count > count / LATTICE_SHARE) {
        front->alphabet = NULL;
        front->alphabet_count = 0;
    }
}
