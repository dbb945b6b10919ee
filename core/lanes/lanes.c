/*
 * lanes.c: a run of integers to lanes and back.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 */
#include "lane_state.h"

#include "qres/simd.h"

#if LANES_VECTORS && defined(QRES_SIMD)
#include "order_simd.h"
#endif
#if LANES_VECTORS && defined(QRES_AVX2)
#include "order_sse2.h"
#endif

#include <string.h>

static void set_size(struct lanes *lanes, size_t count) {
    lanes->width = (unsigned)LANES_GROUP << lanes->plan.lane_bits;
    lanes->steps = (count + lanes->width - 1) / lanes->width;
}

/* Steps of eight lanes that a kernel has done. */
#if LANES_VECTORS && defined(QRES_SIMD)

static size_t take_quickly(struct lanes *lanes, size_t first,
                           const struct qres_lanes_run *run, unsigned r) {
    size_t steps = lanes_common_steps(lanes, first, run->count);
    unsigned up = lanes->plan.reference_up[r];

#ifdef QRES_AVX2
    if (!simd_is_available()) {
        return quad_take(lanes, first, steps, run->references[r], up,
                         lanes->references[r]);
    }
#endif
    return wide_take(lanes, first, steps, run->references[r], up,
                     lanes->references[r]);
}

#else

static size_t take_quickly(const struct lanes *lanes, size_t first,
                           const struct qres_lanes_run *run, unsigned r) {
    (void)lanes;
    (void)first;
    (void)run;
    (void)r;
    return 0;
}

#endif

/* Inputs from another column, in the order of steps. */
static void take_signals(struct lanes *lanes, const struct qres_lanes_run *run,
                         unsigned r) {
    unsigned up = lanes->plan.reference_up[r];
    int32_t most = lanes_input_most(up);
    size_t done = 0;

    for (size_t l = 0; l < lanes->width; l++) {
        size_t first = l * lanes->steps;
        size_t left = run->count > first ? run->count - first : 0;
        size_t steps = left < lanes->steps ? left : lanes->steps;
        int16_t *out = lanes->references[r] + l;

        if (l % LANES_GROUP == 0) {
            done = take_quickly(lanes, l, run, r);
        }
        for (size_t t = done; t < steps; t++) {
            int32_t x = run->references[r][first + t];

            x = x > most ? most : x < -most ? -most : x;
            out[t * lanes->width] = (int16_t)(x * (1 << up));
        }
        for (size_t t = done > steps ? done : steps; t < lanes->steps; t++) {
            out[t * lanes->width] = 0;
        }
    }
}

void qres_lanes_arrange_references(struct lanes *lanes,
                                   const struct qres_lanes_run *run) {
    for (unsigned r = 0; r < lanes->plan.references; r++) {
        take_signals(lanes, run, r);
    }
}

static void arrange(struct lanes *lanes, const struct qres_lanes_run *run,
                    const int64_t *values) {
    size_t width = lanes->width;
    size_t steps = lanes->steps;
    size_t t = 0;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        t = wide_arrange(
            lanes, lanes_common_steps(lanes, width - LANES_GROUP, run->count),
            values);
    }
#endif
    for (; t < steps; t++) {
        for (size_t l = 0; l < width; l++) {
            size_t i = l * steps + t;

            lanes->cells[t * width + l] =
                (uint32_t)values[i < run->count ? i : run->count - 1];
        }
    }
}

/* Whether 32 bits hold all; else the leaps, or QRES_E_RANGE for too many. */
static int find_leaps(struct lanes *lanes, const int64_t *values,
                      size_t count) {
    size_t narrow = 0;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (WIDE_SPECIALISES && simd_is_available()) {
        narrow = wide_count_narrow(values, count);
    }
#endif
    while (narrow < count && values[narrow] == lanes_low_part(values[narrow])) {
        narrow++;
    }
    lanes->plan.is_wide = narrow != count;
    lanes->leap_count = 0;
    for (size_t i = 1; lanes->plan.is_wide && i < count; i++) {
        int64_t step = qres_sub64_wrap(values[i], values[i - 1]);

        if (step != lanes_low_part(step) && i % lanes->steps != 0) {
            if (lanes->leap_count == count / LANES_LEAP_RUN) {
                return QRES_E_RANGE;
            }
            step = qres_asr64(qres_sub64_wrap(step, lanes_low_part(step)), 32);
            lanes->leaps[lanes->leap_count++] =
                (struct lanes_leap){(uint32_t)i, (int32_t)step};
        }
    }
    return QRES_OK;
}

static void put_leaps(const struct lanes *lanes, struct qres_bit_writer *out) {
    uint32_t before = 0;

    qres_exponent_put(out, lanes->leap_count);
    for (unsigned i = 0; i < lanes->leap_count; i++) {
        const struct lanes_leap *leap = &lanes->leaps[i];

        qres_exponent_put(out, leap->index - before - 1);
        qres_exponent_put(out, qres_zigzag(leap->high));
        before = leap->index;
    }
}

static int get_leaps(struct lanes *lanes, size_t count,
                     struct qres_bit_reader *in) {
    uint64_t wanted = qres_exponent_get(in);
    uint64_t index = 0;

    lanes->leap_count = 0;
    if (wanted > count / LANES_LEAP_RUN) {
        return QRES_E_DATA;
    }
    while (lanes->leap_count < wanted) {
        uint64_t gap = qres_exponent_get(in);
        int64_t high = qres_unzigzag(qres_exponent_get(in));

        if (gap >= count || high > INT32_MAX || high < INT32_MIN) {
            return QRES_E_DATA;
        }
        index += gap + 1;
        if (index >= count) {
            return QRES_E_DATA;
        }
        lanes->leaps[lanes->leap_count++] =
            (struct lanes_leap){(uint32_t)index, (int32_t)high};
    }
    return in->error;
}

/* First integers of the lanes, each less the one before. */
static void put_starts(const struct lanes *lanes,
                       const struct qres_lanes_run *run, const int64_t *values,
                       uint16_t *lows, struct qres_bit_writer *out) {
    int64_t before = 0;

    for (size_t l = 0; l < lanes->width; l++) {
        size_t i = l * lanes->steps;
        int64_t first = values[i < run->count ? i : run->count - 1];
        uint64_t step = qres_zigzag(qres_sub64_wrap(first, before));

        lows[l] = (uint16_t)step;
        qres_exponent_put(out, step >> 16);
        before = first;
    }
}

enum lanes_search { SEARCH_BRIEF = 1, SEARCH_CURVE = 2 };

static int encode(const struct qres_lanes_run *run, const int64_t *values,
                  unsigned search, struct lanes *lanes,
                  struct qres_bit_writer *bits) {
    int is_curve = (search & SEARCH_CURVE) != 0;
    int error;

    QRES_ASSERT(run->count >= 1 && run->count <= QRES_LANES_ROWS_MAX);
    memset(&lanes->plan, 0, sizeof lanes->plan);
    lanes->is_brief = (search & SEARCH_BRIEF) != 0;
    lanes->plan.lane_bits = run->count < 4096 ? 0 : 1;
    set_size(lanes, run->count);
    error = find_leaps(lanes, values, run->count);
    if (error != QRES_OK) {
        return error;
    }
    arrange(lanes, run, values);
    if (is_curve) {
        error = qres_lanes_curve_choose(lanes, values, run->count);
        if (error != QRES_OK) {
            return error;
        }
    } else {
        qres_lanes_choose(lanes, run, values);
    }
    if (lanes->is_brief && lanes->estimate > bits->size - bits->position) {
        return QRES_E_SPACE;
    }
    qres_lanes_plan_put(&lanes->plan, bits);
    if (is_curve) {
        qres_lanes_curve_put(lanes, bits);
    }
    if (lanes->plan.is_wide) {
        put_leaps(lanes, bits);
    }
    put_starts(lanes, run, values, lanes->lows, bits);
    qres_lanes_favourites_put(lanes, bits);
    qres_lanes_tables_put(lanes, bits);
    error = qres_bit_writer_finish(bits);
    return error == QRES_OK ? qres_lanes_words_put(lanes, lanes->lows, bits)
                            : error;
}

int qres_lanes_encode(const struct qres_lanes_run *run, const int64_t *values,
                      void *work, struct qres_bit_writer *bits) {
    return encode(run, values, 0, work, bits);
}

int qres_lanes_encode_brief(const struct qres_lanes_run *run,
                            const int64_t *values, void *work,
                            struct qres_bit_writer *bits) {
    return encode(run, values, SEARCH_BRIEF, work, bits);
}

int qres_lanes_encode_curve(const struct qres_lanes_run *run,
                            const int64_t *values, void *work,
                            struct qres_bit_writer *bits) {
    return encode(run, values, SEARCH_CURVE, work, bits);
}

int qres_lanes_encode_curve_brief(const struct qres_lanes_run *run,
                                  const int64_t *values, void *work,
                                  struct qres_bit_writer *bits) {
    return encode(run, values, SEARCH_CURVE | SEARCH_BRIEF, work, bits);
}

/* First integers of the lanes, and their low bits to step 0. */
static void get_starts(struct lanes *lanes) {
    int64_t before = 0;

    for (size_t l = 0; l < lanes->width; l++) {
        before = qres_add64_wrap(
            before, qres_unzigzag(lanes->highs[l] << 16 | lanes->lows[l]));
        lanes->firsts[l] = before;
        lanes->cells[l] = (uint32_t)(uint64_t)before;
    }
}

static int decode(const struct qres_lanes_run *run, int is_curve,
                  struct lanes *lanes, struct qres_bit_reader *bits,
                  int64_t *values) {
    int error = qres_lanes_plan_get(&lanes->plan, run->reference_count, bits);

    if (error == QRES_OK && is_curve) {
        error = qres_lanes_curve_get(lanes, bits);
    }
    if (error != QRES_OK) {
        return error;
    }
    set_size(lanes, run->count);
    if (lanes->plan.is_wide) {
        error = get_leaps(lanes, run->count, bits);
        if (error != QRES_OK) {
            return error;
        }
    }
    for (unsigned l = 0; l < lanes->width; l++) {
        lanes->highs[l] = qres_exponent_get(bits);
        if (lanes->highs[l] >> 48 != 0) {
            return QRES_E_DATA;
        }
    }
    error = qres_lanes_favourites_get(lanes, bits);
    if (error == QRES_OK) {
        error = qres_lanes_tables_get(lanes, bits);
    }
    if (error == QRES_OK) {
        error = qres_bit_reader_align(bits);
    }
    if (error == QRES_OK) {
        error = qres_lanes_words_get(lanes, bits, lanes->lows);
    }
    if (error != QRES_OK) {
        return error;
    }
    get_starts(lanes);
    if (is_curve) {
        qres_lanes_curve_restore(lanes);
    } else {
        qres_lanes_arrange_references(lanes, run);
        qres_lanes_restore(lanes);
    }
    if (values != NULL) {
        qres_lanes_take(lanes, run->count, values);
    }
    return QRES_OK;
}

int qres_lanes_decode(const struct qres_lanes_run *run, void *work,
                      struct qres_bit_reader *bits, int64_t *values) {
    return decode(run, 0, work, bits, values);
}

int qres_lanes_decode_curve(const struct qres_lanes_run *run, void *work,
                            struct qres_bit_reader *bits, int64_t *values) {
    return decode(run, 1, work, bits, values);
}
