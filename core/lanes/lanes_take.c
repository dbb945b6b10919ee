/*
 * lanes_take.c: from the steps of all lanes to the rows of a run.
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

#define STEPS 64 /* at a time */

/* Steps that every lane has. */
static size_t count_full_steps(const struct lanes *lanes, size_t count) {
    return lanes_common_steps(lanes, lanes->width - LANES_GROUP, count);
}

/* Transposes the first steps of all lanes, and returns how many. */
static size_t give_quickly32(const struct lanes *lanes, size_t count,
                             int32_t *values) {
    size_t steps = count_full_steps(lanes, count);

#if LANES_VECTORS && defined(QRES_AVX2)
    return simd_is_available() ? wide_give(lanes, steps, sizeof *values, values)
                               : quad_give32(lanes, steps, values);
#elif LANES_VECTORS && defined(QRES_SIMD)
    return wide_give(lanes, steps, sizeof *values, values);
#else
    /* A few steps of each lane, so that their cells stay in the cache. */
    for (size_t from = 0; from < steps; from += STEPS) {
        size_t end = steps - from < STEPS ? steps : from + STEPS;

        for (size_t l = 0; l < lanes->width; l++) {
            for (size_t t = from; t < end; t++) {
                values[l * lanes->steps + t] =
                    qres_int32(lanes->cells[t * lanes->width + l]);
            }
        }
    }
    return steps;
#endif
}

/* Steps to rows. */
static void give_values(const struct lanes *lanes, size_t count,
                        int64_t *values) {
    size_t done = 0;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        done = wide_give(lanes, count_full_steps(lanes, count), sizeof *values,
                         values);
    }
#endif
    for (size_t l = 0; l * lanes->steps < count; l++) {
        const uint32_t *cell = lanes->cells + l;
        size_t from = l * lanes->steps;
        size_t steps =
            count - from < lanes->steps ? count - from : lanes->steps;

        for (size_t t = done; t < steps; t++) {
            values[from + t] = qres_int32(cell[t * lanes->width]);
        }
    }
}

/*
 * Integers whose low 32 bits are in `values`, each within 2^31 of the one
 * before; the first of those is `last`.
 */
static void widen_run(int64_t *values, size_t count, int64_t last) {
    size_t i = 0;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (WIDE_SPECIALISES && simd_is_available()) {
        i = wide_widen(values, count, lanes_low_part(last),
                       qres_sub64_wrap(last, lanes_low_part(last)));
        last = i != 0 ? values[i - 1] : last;
    }
#endif
    for (int64_t low = last; i < count; i++) {
        last = qres_add64_wrap(last,
                               lanes_low_part(qres_sub64_wrap(values[i], low)));
        low = values[i];
        values[i] = last;
    }
}

/*
 * What is above 32 bits: each integer is within 2^31 of the last, or a leap
 * says by how much more it is away. A lane begins with what it says itself.
 */
static void widen(const struct lanes *lanes, size_t count, int64_t *values) {
    const struct lanes_leap *leap = lanes->leaps;
    const struct lanes_leap *end = leap + lanes->leap_count;

    for (size_t l = 0; l * lanes->steps < count; l++) {
        size_t at = l * lanes->steps;
        size_t left = count - at;
        size_t stop = at + (left < lanes->steps ? left : lanes->steps);

        values[at] = lanes->firsts[l];
        while (leap < end && leap->index == at) {
            leap++; /* without a meaning here */
        }
        for (at++; at < stop;) {
            size_t next = leap < end && leap->index < stop ? leap->index : stop;

            widen_run(values + at, next - at, values[at - 1]);
            at = next;
            if (at < stop) {
                int64_t step =
                    lanes_low_part(qres_sub64_wrap(values[at], values[at - 1]));
                uint64_t high = (uint64_t)leap->high << 32;

                values[at] = qres_int64((uint64_t)values[at - 1] +
                                        (uint64_t)step + high);
                leap++;
                at++;
            }
        }
    }
}

void qres_lanes_take(const void *work, size_t count, int64_t *values) {
    const struct lanes *lanes = work;

    give_values(lanes, count, values);
    if (lanes->plan.is_wide) {
        widen(lanes, count, values);
    }
}

int qres_lanes_take32(const void *work, size_t count, int32_t *values) {
    const struct lanes *lanes = work;
    size_t done;

    if (lanes->plan.is_wide) {
        return QRES_E_RANGE;
    }
    done = give_quickly32(lanes, count, values);
    for (size_t l = 0; l * lanes->steps < count; l++) {
        size_t from = l * lanes->steps;
        size_t steps =
            count - from < lanes->steps ? count - from : lanes->steps;

        for (size_t t = done; t < steps; t++) {
            values[from + t] = qres_int32(lanes->cells[t * lanes->width + l]);
        }
    }
    return QRES_OK;
}
