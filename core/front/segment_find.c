/*
 * segment_find.c: cuts a page of floats into lattices.
 *
 * Room: front. Spec: spec/format.md 5.8; any cut is valid, the encoder
 * chooses.
 */
#include "segment_find.h"
#include "significant.h"

#include <string.h>

#define PROBES      16
#define DIGIT_LOOKS 16  /* lattices that say the digits */
#define DIGIT_ROWS  256 /* of each that are compared */

/* Rows of rejected lattices, after which a page tries each lattice once. */
#define RETRIED_ROWS_MAX ((size_t)2 * QRES_ROWS_MAX)

/* ---- what a segment costs -------------------------------------------- */

uint64_t qres_finder_cost(const struct finder *finder,
                          struct qres_segment *segment, size_t start,
                          unsigned digits, uint64_t limit) {
    uint64_t bits = 0;

    QRES_ASSERT(start + segment->length <= finder->track.count);
    segment->exact = 1;
    for (size_t i = 0; i < segment->length && bits < limit; i++) {
        struct qres_point point = qres_segment_point(
            segment, finder->scratch[i] - finder->scratch[0]);
        int64_t correction =
            qres_sub64_wrap(finder->track.values[start + i],
                            qres_point_round(finder->track.map, point, digits));

        bits += 2 * (uint64_t)qres_bit_length64(qres_abs64(correction));
        segment->exact &= correction == 0;
    }
    return bits;
}

/* What a sample may have been before it was rounded: t +- half. */
struct latitude {
    int64_t t;
    int64_t half;
};

/* 2^shift m / 10^places, below 2^63; 0 if that takes more than 128 bits. */
static uint64_t scale_decimal(uint64_t m, unsigned places, int32_t shift) {
    const struct qres_decimal *decimal = qres_decimal_at(places);
    qres_u128 product = {0, 0};

    if (shift < 0 || shift > 96 || places > 19) {
        return 0;
    }
    if (shift < 64) {
        product = qres_multiply64(m, (uint64_t)1 << shift);
    } else {
        product.high = m << (shift - 64);
    }
    return qres_divide128(product.high, product.low, decimal->power << places,
                          NULL);
}

/*
 * The coarser of two roundings says it: that to 24 bits of a binary32 (to 53
 * is nothing here), or that to decimal digits, whose number t is near.
 */
static struct latitude find_latitude(const struct finder *finder, int64_t t,
                                     unsigned digits) {
    uint64_t size = qres_abs64(t);
    unsigned length = qres_bit_length64(size);
    int32_t shift = finder->grid.shift;
    struct latitude latitude = {t, 0};
    struct digits number;

    if (!finder->track.map->wide && length > 25) {
        latitude.half = (int64_t)1 << (length - 25);
    }
    if (digits != 0 && t != 0) {
        struct qres_point point = {size << (64 - length),
                                   (int32_t)length - 64 - shift, 0};

        if (qres_significant_round(digits, point, &number)) {
            uint64_t m = (uint64_t)number.mantissa;
            uint64_t twice = scale_decimal(m, number.places, shift + 1);
            uint64_t half = twice / m / 4;

            if ((int64_t)half > latitude.half) {
                latitude.half = (int64_t)half;
                latitude.t =
                    t < 0 ? -(int64_t)(twice / 2) : (int64_t)(twice / 2);
            }
        }
    }
    return latitude;
}

/* The tightest bounds of each stretch of k, against the step as it is. */
static uint64_t gather_bounds(struct finder *finder, size_t start,
                              size_t length, unsigned digits) {
    const int64_t *k = finder->scratch;
    uint64_t step = lattice_step(&finder->grid);
    int64_t least = k[0];
    int64_t most = k[0];
    uint64_t span;

    for (size_t i = 1; i < length; i++) {
        least = k[i] < least ? k[i] : least;
        most = k[i] > most ? k[i] : most;
    }
    span = (uint64_t)(most - least) + 1;
    for (size_t b = 0; b < BUCKETS; b++) {
        finder->low[b].rest = INT64_MIN;
        finder->high[b].rest = INT64_MAX;
    }
    for (size_t i = 0; i < length; i++) {
        struct latitude latitude = find_latitude(
            finder,
            qres_lattice_value(&finder->track, &finder->grid, start + i),
            digits);
        int64_t half = latitude.half << LATTICE_STEP_BITS;
        int64_t way = k[i] - k[0];
        int64_t rest = qres_int64(((uint64_t)latitude.t << LATTICE_STEP_BITS) -
                                  (uint64_t)way * step);
        size_t b = (size_t)((uint64_t)(k[i] - least) * BUCKETS / span);

        if (rest - half > finder->low[b].rest) {
            finder->low[b].rest = rest - half;
            finder->low[b].k = way;
        }
        if (rest + half < finder->high[b].rest) {
            finder->high[b].rest = rest + half;
            finder->high[b].k = way;
        }
    }
    return span;
}

/*
 * With the step `more` larger: what is missing for one origin to satisfy
 * all bounds, none if negative. Convex in `more`.
 */
static int64_t find_gap(const struct finder *finder, int64_t more,
                        int64_t *origin) {
    int64_t low = INT64_MIN;
    int64_t high = INT64_MAX;

    for (size_t b = 0; b < BUCKETS; b++) {
        if (finder->low[b].rest != INT64_MIN) {
            int64_t from = finder->low[b].rest - more * finder->low[b].k;
            int64_t to = finder->high[b].rest - more * finder->high[b].k;

            low = from > low ? from : low;
            high = to < high ? to : high;
        }
    }
    *origin = low + (high - low) / 2;
    return low - high;
}

static int64_t round_bits(int64_t x, unsigned drop) {
    return drop == 0 ? x : qres_asr64(qres_asr64(x, drop - 1) + 1, 1);
}

uint64_t qres_finder_refine(struct finder *finder, size_t start, size_t length,
                            unsigned digits, uint64_t *step, int64_t *origin) {
    uint64_t middle = lattice_step(&finder->grid);
    int64_t from = (int64_t)(finder->grid.low - middle);
    int64_t to = (int64_t)(finder->grid.high - middle);
    uint64_t span;

    QRES_ASSERT(length != 0 && start + length <= finder->track.count);
    span = gather_bounds(finder, start, length, digits);
    while (to - from > 2) {
        int64_t third = (to - from) / 3;

        if (find_gap(finder, from + third, origin) <
            find_gap(finder, to - third, origin)) {
            to -= third;
        } else {
            from += third;
        }
    }
    from += (to - from) / 2;
    (void)find_gap(finder, from, origin);
    *step = middle + (uint64_t)from;
    return span;
}

/* Origin and scale, with no more bits than an eighth of a step needs. */
static int find_numbers(struct finder *finder, struct qres_segment *segment,
                        size_t start, unsigned digits) {
    uint64_t step;
    int64_t origin;
    uint64_t span = qres_finder_refine(finder, start, segment->length, digits,
                                       &step, &origin);
    int32_t width = LATTICE_VALUE_BITS - 25;
    int32_t more;

    if (digits != 0 && finder->track.map->wide) {
        width = LATTICE_VALUE_BITS - 10 * (int32_t)digits / 3 - 2;
    }
    more = (int32_t)qres_bit_length64(span) + 3 - width;
    if (more > LATTICE_STEP_BITS) {
        more = LATTICE_STEP_BITS;
    }
    segment->kind = QRES_SEGMENT_AFFINE;
    segment->factor = 1;
    segment->exponent = -(finder->grid.shift + more);
    segment->origin = round_bits(origin, (unsigned)(LATTICE_STEP_BITS - more));
    segment->scale =
        round_bits((int64_t)step, (unsigned)(LATTICE_STEP_BITS - more));
    return segment->exponent >= -128 && segment->exponent <= 127;
}

/* A segment whose k say all; 0 if that does not pay. */
static int make_normal(struct finder *finder, struct qres_segment *segment,
                       size_t start) {
    static const uint8_t kinds[2] = {QRES_SEGMENT_SAMPLE,
                                     QRES_SEGMENT_STANDARD};
    uint64_t limit = 4 * (uint64_t)segment->length;

    for (size_t i = 0; i < 2; i++) {
        segment->kind = kinds[i];
        qres_segment_normalise(segment, finder->scratch);
        if (qres_finder_cost(finder, segment, start, finder->digits, limit) <
            limit) {
            return 1;
        }
    }
    return 0;
}

/* One whose numbers are given. */
static int make_affine(struct finder *finder, struct qres_segment *segment,
                       size_t start) {
    uint64_t limit = 8 * (uint64_t)segment->length;

    return segment->length >= 2 * LATTICE_WINDOW &&
           find_numbers(finder, segment, start, finder->digits) &&
           qres_finder_cost(finder, segment, start, finder->digits, limit) <
               limit;
}

/* Model integers of a segment: the first equals the last one before it. */
static void put_lattice(struct finder *finder,
                        const struct qres_segment *segment, size_t start) {
    int64_t first = finder->scratch[0];

    QRES_ASSERT(segment->length != 0);
    for (size_t i = 0; i < segment->length; i++) {
        finder->track.values[start + i] =
            qres_add64_wrap(finder->last, finder->scratch[i] - first);
    }
    finder->last = finder->track.values[start + segment->length - 1];
}

static void put_plain(struct finder *finder, struct qres_segment *segment,
                      size_t start) {
    segment->kind = QRES_SEGMENT_PLAIN;
    segment->origin = finder->track.values[start];
    for (size_t i = 0; i < segment->length; i++) {
        finder->track.values[start + i] = qres_add64_wrap(
            finder->last,
            qres_sub64_wrap(finder->track.values[start + i], segment->origin));
    }
    finder->last = finder->track.values[start + segment->length - 1];
}

/* ---- the cut ---------------------------------------------------------- */

/* How many of some windows show a lattice; 0 if nearly none. */
static size_t look(struct finder *finder, unsigned precision) {
    size_t windows = finder->track.count / LATTICE_WINDOW;
    size_t probes = windows < PROBES ? windows : PROBES;
    size_t found = 0;

    finder->track.precision = precision;
    for (size_t i = 0; i < probes; i++) {
        found += (size_t)qres_lattice_fit(
            &finder->track, finder->track.count / probes * i, &finder->grid);
    }
    return found >= probes / 5 ? found : 0;
}

/*
 * Base digits say how exact a number is. A binary32 may have gone through
 * a text: of 8 digits and more, which cost it nothing, of 7 or of 6. Less
 * is taken only if it shows more.
 */
static int find_precision(struct finder *finder) {
    static const uint8_t guesses[] = {23, 20, 16};
    const struct qres_front_map *map = finder->track.map;
    unsigned best = guesses[0];
    size_t most;

    if (map->base == QRES_BASE_DIGITS) {
        finder->digits = (unsigned)map->decimal->places;
        return look(finder, (finder->digits - 1) * 10 / 3) != 0;
    }
    most = look(finder, best);
    for (size_t i = 1; i < sizeof guesses; i++) {
        size_t found = look(finder, guesses[i]);

        if (found > most + most / 8) {
            most = found;
            best = guesses[i];
        }
    }
    finder->track.precision = best;
    return most != 0;
}

/* The end of the lattice that starts at `start`. */
static size_t follow(struct finder *finder, size_t start) {
    while (start < finder->track.count &&
           qres_lattice_take(&finder->track, &finder->grid, start, start + 1)) {
        start++;
    }
    return start;
}

int qres_finder_locate(struct finder *finder, size_t at, struct reach *reach) {
    QRES_ASSERT(at >= reach->from && at < finder->track.count);
    if (!qres_lattice_fit(&finder->track, at, &finder->grid)) {
        return 0;
    }
    reach->end = follow(finder, at);
    while (at > reach->from &&
           qres_lattice_take(&finder->track, &finder->grid, at - 1,
                             at - 1 > reach->from ? at - 2 : SIZE_MAX)) {
        at--;
    }
    reach->start = at;
    return reach->end - at >= finder->track.window;
}

void qres_finder_number(struct finder *finder, const struct reach *reach) {
    QRES_ASSERT(reach->start < reach->end && reach->end <= finder->track.count);
    for (size_t i = reach->start; i < reach->end; i++) {
        finder->scratch[i - reach->start] = lattice_nearest(
            &finder->grid,
            qres_lattice_value(&finder->track, &finder->grid, i));
    }
}

/* What each number of digits costs a segment; 0 if none is good. */
static int weigh_digits(struct finder *finder, struct qres_segment segment,
                        size_t start, uint64_t *bits) {
    uint64_t limit;
    int good = 0;

    segment.length = segment.length < DIGIT_ROWS ? segment.length : DIGIT_ROWS;
    limit = 4 * (uint64_t)segment.length;
    for (unsigned digits = 0; digits <= QRES_SEGMENT_DIGITS_MAX; digits++) {
        uint64_t more =
            qres_finder_cost(finder, &segment, start, digits, limit);

        good |= more < limit;
        bits[digits] += more < limit ? more : limit;
    }
    return good;
}

/*
 * The number of digits is the one that leaves the fewest corrections, best
 * seen where mean and deviation say all the rest.
 */
static void find_digits(struct finder *finder) {
    uint64_t bits[QRES_SEGMENT_DIGITS_MAX + 1] = {0};
    struct reach reach = {0, 0, 0};
    size_t at = 0;
    unsigned looks = 0;

    while (looks < DIGIT_LOOKS && at + LATTICE_WINDOW <= finder->track.count) {
        struct qres_segment segment = {0};

        if (!qres_finder_locate(finder, at, &reach)) {
            at += 4;
            continue;
        }
        qres_finder_number(finder, &reach);
        segment.kind = QRES_SEGMENT_SAMPLE;
        segment.length = (uint32_t)(reach.end - reach.start);
        qres_segment_normalise(&segment, finder->scratch);
        if (!weigh_digits(finder, segment, reach.start, bits) &&
            find_numbers(finder, &segment, reach.start, 0)) {
            (void)weigh_digits(finder, segment, reach.start, bits);
        }
        at = reach.from = reach.end;
        looks++;
    }
    for (unsigned digits = 1; digits <= QRES_SEGMENT_DIGITS_MAX; digits++) {
        if (bits[digits] < bits[finder->digits]) {
            finder->digits = digits;
        }
    }
}

/* A segment at `at`, if it pays; with the length of the last one first. */
static int try_lattice(struct finder *finder, size_t at,
                       struct qres_segment *segment, struct reach *reach) {
    if (!qres_finder_locate(finder, at, reach)) {
        return 0;
    }
    qres_finder_number(finder, reach);
    segment->length = finder->length;
    if (segment->length >= LATTICE_WINDOW &&
        segment->length < reach->end - reach->start &&
        make_normal(finder, segment, reach->start)) {
        reach->end = reach->start + segment->length;
        return 1;
    }
    segment->length = (uint32_t)(reach->end - reach->start);
    return make_normal(finder, segment, reach->start) ||
           make_affine(finder, segment, reach->start);
}

/*
 * Segments from the first row to the last; their number. A rejected lattice may
 * fit from a later window, but unlimited retries take quadratic time.
 */
static size_t cut_rows(struct finder *finder, struct qres_segment *segments) {
    size_t count = finder->track.count;
    struct reach reach = {0, 0, 0};
    struct qres_segment found = {0};
    size_t at = 0;
    size_t used = 0;
    size_t rejected = 0;            /* rows */
    size_t retried_max = count / 2; /* until a lattice is accepted */

    while (at + LATTICE_WINDOW <= count &&
           used + 3 <= QRES_SEGMENTS_MAX(count) && rejected < 3 * retried_max) {
        reach.start = reach.end = at;
        if (!try_lattice(finder, at, &found, &reach)) {
            rejected += reach.end - reach.start;
            at = rejected > retried_max && reach.end > at + 4 ? reach.end
                                                              : at + 4;
            continue;
        }
        if (reach.start > reach.from) {
            segments[used].length = (uint32_t)(reach.start - reach.from);
            put_plain(finder, &segments[used++], reach.from);
        }
        put_lattice(finder, &found, reach.start);
        segments[used++] = found;
        finder->length = found.length;
        retried_max = RETRIED_ROWS_MAX;
        at = reach.from = reach.end;
    }
    if (used != 0 && reach.from < count) {
        segments[used].length = (uint32_t)(count - reach.from);
        put_plain(finder, &segments[used++], reach.from);
    }
    QRES_ASSERT(used <= QRES_SEGMENTS_MAX(count));
    return used;
}

size_t qres_segments_find(const struct qres_front_map *map, int64_t *values,
                          size_t count, const struct qres_segments_space *space,
                          unsigned *digits) {
    struct finder *finder = space->work;

    QRES_ASSERT(((uintptr_t)space->work & 7) == 0);
    QRES_ASSERT(map->base >= QRES_BASE_ORDERED);
    QRES_ASSERT(count <= QRES_ROWS_MAX);
    memset(finder, 0, sizeof *finder);
    finder->track.map = map;
    finder->track.values = values;
    finder->track.window = LATTICE_WINDOW;
    finder->track.count = count;
    finder->scratch = space->scratch;
    if (count < 2 * LATTICE_WINDOW || !find_precision(finder)) {
        return 0;
    }
    if (map->base == QRES_BASE_ORDERED) {
        find_digits(finder);
    }
    *digits = finder->digits;
    return cut_rows(finder, space->segments);
}

int qres_lattice_look(const struct qres_front_map *map, const int64_t *cells,
                      size_t count, void *work) {
    struct finder *finder = work;
    int64_t *values = (int64_t *)(finder + 1);

    QRES_ASSERT(((uintptr_t)work & 7) == 0);
    QRES_ASSERT(map->base >= QRES_BASE_ORDERED);
    memset(finder, 0, sizeof *finder);
    finder->track.map = map;
    finder->track.values = values;
    finder->track.window = LATTICE_WINDOW;
    for (size_t i = 0; i < count && finder->track.count < 2048; i++) {
        int64_t base;

        if (qres_front_map_forward(map, cells[i], &base)) {
            values[finder->track.count++] = base;
        }
    }
    return finder->track.count >= 2 * LATTICE_WINDOW && find_precision(finder);
}
