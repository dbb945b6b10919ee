/*
 * split_numbers.c: decimals, remainders, wraparound and differences.
 *
 * Module: transform. Spec: spec/transforms.md 4.2.
 */
#include "step_search.h"

#include "qres/cells.h"
#include "qres/nudge.h"
#include "value_scans.h"

#include <string.h>

#define PROBE_COUNT 32 /* values by which parameters are compared */

/* Adds the children for coarse values and their corrections. */
static void add_pair(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    const struct sequence *coarse =
        qres_child_add(search, candidate, sequence, sequence->count, 1);

    qres_frame_sibling(
        &search->frame,
        qres_child_add(search, candidate, sequence, sequence->count, 0),
        coarse);
}

/* ---- decimals ------------------------------------------------------------ */

static void round_decimals(const struct sequence *sequence, unsigned places,
                           int64_t *decimals, int64_t *corrections) {
    soft_float power = qres_soft_power_of_ten(places);
    struct sequence rounded = *sequence;

    for (size_t i = 0; i < sequence->count; i++) {
        decimals[i] = soft_round(soft_multiply(
            qres_number_value(sequence->format, sequence->values[i]), power));
        corrections[i] = decimals[i];
    }
    rounded.values = corrections;
    qres_sequence_from_decimals(&rounded, places);
    for (size_t i = 0; i < sequence->count; i++) {
        corrections[i] = qres_sub64_wrap(sequence->values[i], corrections[i]);
    }
}

/* Each place costs 10/3 bits for every value, and must save more. */
int qres_detect_decimal(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    enum { COUNT = 2 * PROBE_COUNT };
    int64_t *decimals =
        SCRATCH_ARRAY(&search->frame.scratch, int64_t, 3 * COUNT);
    int64_t *corrections = decimals + COUNT;
    struct sequence probe = *sequence;
    uint32_t least = UINT32_MAX;
    int is_exact = 0;
    size_t at = 0;

    if (sequence->format <= NUMBER_DIGITS_MAX) {
        return 0;
    }
    probe.values = corrections + COUNT;
    for (probe.count = 0; probe.count < COUNT && at < sequence->count; at++) {
        if (at == 0 || sequence->values[at] != sequence->values[at - 1]) {
            probe.values[probe.count++] = sequence->values[at];
            at += (sequence->count - at) / (COUNT + 1 - probe.count);
        }
    }
    for (unsigned places = 0;
         places <= QRES_PLACES_MAX && places * probe.count * 10 / 3 < least;
         places++) {
        uint32_t bits = 0;

        round_decimals(&probe, places, decimals, corrections);
        for (size_t i = 0; i < probe.count; i++) {
            bits += difference_bits(corrections[i], 0);
        }
        if (bits + places * probe.count * 10 / 3 < least) {
            least = bits + places * probe.count * 10 / 3;
            candidate->step.parameters[0] = places;
            candidate->hints[0] = bits > 4 * probe.count; /* mostly inexact */
            is_exact = bits <= probe.count;
        }
    }
    /* Exact decimals show all their structure as integers. */
    if (search->effort->prunes && is_exact &&
        candidate->step.kind == QRES_TRANSFORM_DECIMAL) {
        candidate->flags |= TRANSFORM_CERTAIN;
    }
    return 1;
}

/* Rounds only the values that are not exact decimals. */
static void match_decimals(struct scratch scratch,
                           const struct sequence *sequence,
                           const struct sequence *children) {
    struct qres_front_map map = {.decimal = qres_decimal_at(children[0].places),
                                 .step = 1,
                                 .base = QRES_BASE_DECIMAL,
                                 .wide = sequence->format == NUMBER_FLOAT64};
    uint8_t *nearness = SCRATCH_ARRAY(&scratch, uint8_t, sequence->count);
    struct sequence part = *sequence;

    part.values = children[1].values;
    memcpy(part.values, sequence->values, part.count * sizeof *part.values);
    qres_sequence_to_cells(&part);
    (void)qres_cells_forward(&map, INT64_MIN, part.values, part.count,
                             children[0].values, nearness);
    memset(part.values, 0, part.count * sizeof *part.values);
    part.count = 1;
    for (size_t i = 0; i < sequence->count; i++) {
        if (nearness[i] != QRES_NEARNESS_EXACT) {
            part.values = sequence->values + i;
            round_decimals(&part, children[0].places, children[0].values + i,
                           children[1].values + i);
        }
    }
}

void qres_split_decimal(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    struct sequence *children = candidate->children;

    add_pair(search, sequence, candidate);
    children[0].places = (uint8_t)candidate->step.parameters[0];
    if (search->effort->prunes) {
        match_decimals(search->frame.scratch, sequence, children);
    } else {
        round_decimals(sequence, children[0].places, children[0].values,
                       children[1].values);
    }
}

/* ---- quotients and remainders -------------------------------------------- */

static uint64_t distance(int64_t a, int64_t b) {
    return a < b ? (uint64_t)b - (uint64_t)a : (uint64_t)a - (uint64_t)b;
}

int qres_detect_multiples(struct step_search *search,
                          const struct sequence *sequence,
                          struct candidate *candidate) {
    uint64_t divisor = sequence->format == NUMBER_INTEGER ? 0 : 1;

    (void)search;
    for (size_t i = 1; i < sequence->count && divisor != 1; i++) {
        uint64_t step = distance(sequence->values[i], sequence->values[i - 1]);

        if (step != 0 && step != divisor) {
            divisor = qres_gcd64(step, divisor);
        }
    }
    candidate->step.parameters[0] = qres_int64(divisor);
    return qres_int64(divisor) > 1;
}

/* Looks for a divisor of many differences: there the remainder is unchanged. */
int qres_detect_remainders(struct step_search *search,
                           const struct sequence *sequence,
                           struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    uint64_t *steps =
        SCRATCH_ARRAY(&search->frame.scratch, uint64_t, PROBE_COUNT);
    uint32_t most = 0;
    uint32_t count = 0;

    (void)sequence;
    for (size_t i = 1; i < sample->count && count < PROBE_COUNT; i++) {
        steps[count] = distance(sample->values[i], sample->values[i - 1]);
        if (steps[count] != 0) {
            count++;
            i += sample->count / PROBE_COUNT - (sample->count >= PROBE_COUNT);
        }
    }
    for (size_t i = 1; i < count; i++) {
        int64_t divisor = qres_int64(qres_gcd64(steps[i - 1], steps[i]));
        uint32_t hits = 0;

        if (divisor <= 2 || count * log2_q8((uint64_t)divisor) <= most ||
            divisor == candidate->step.parameters[0]) {
            continue;
        }
        for (size_t j = 0; j < count; j++) {
            hits += (steps[j] | (uint64_t)divisor) >> 32 == 0
                        ? (uint32_t)steps[j] % (uint32_t)divisor == 0
                        : steps[j] % (uint64_t)divisor == 0;
        }
        if (hits != 0 && hits > count / 4 + 2 * count / (uint64_t)divisor &&
            hits * log2_q8((uint64_t)divisor) > most) {
            most = hits * log2_q8((uint64_t)divisor);
            candidate->step.parameters[0] = divisor;
        }
    }
    return most != 0;
}

void qres_split_divide(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    uint64_t divisor = (uint64_t)candidate->step.parameters[0];
    uint64_t inverse = UINT64_MAX / divisor;
    const struct sequence *children = candidate->children;

    add_pair(search, sequence, candidate);
    for (size_t i = 0; i < sequence->count; i++) {
        uint64_t value = (uint64_t)sequence->values[i];
        uint64_t sign = 0 - (value >> 63); /* floor(x / d) = ~(~x / d) */
        /* The product is too small by 1 at most. */
        uint64_t quotient = qres_multiply64(value ^ sign, inverse).high;

        quotient += (value ^ sign) - quotient * divisor >= divisor;
        quotient ^= sign;
        children[0].values[i] = qres_int64(quotient);
        children[1].values[i] = qres_int64(value - quotient * divisor);
    }
}

/* ---- wraparound ---------------------------------------------------------- */

/* An angle or a counter jumps across its whole range, but not across half. */
static int find_wraps(const struct sequence *sequence, size_t ignored,
                      struct candidate *candidate) {
    const int64_t *values = sequence->values;
    value_bounds bounds = qres_scan_bounds(values, sequence->count);
    uint64_t range = bounds.span + 1;
    size_t wraps;

    if (range < 8 || range > INT64_MAX / QRES_ROWS_MAX) {
        return 0;
    }
    wraps = qres_scan_leaps(values, sequence->count, range - range / 4);
    candidate->step.parameters[0] = (int64_t)range;
    candidate->step.parameters[1] = bounds.least;
    return wraps > ignored &&
           2 * wraps > qres_scan_leaps(values, sequence->count, range / 2);
}

int qres_detect_wrap(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    if (search->effort->trusts_samples && sequence != candidate->sample &&
        !find_wraps(candidate->sample, 0, candidate)) {
        return 0;
    }
    return find_wraps(sequence, sequence->count / 512, candidate);
}

void qres_split_wrap(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    int64_t *unwrapped =
        qres_child_add(search, candidate, sequence, sequence->count, 1)->values;
    int64_t range = candidate->step.parameters[0];

    unwrapped[0] = sequence->values[0] - candidate->step.parameters[1];
    for (size_t i = 1; i < sequence->count; i++) {
        int64_t step = sequence->values[i] - sequence->values[i - 1];

        step += step > range / 2 ? -range : step < -range / 2 ? range : 0;
        unwrapped[i] = unwrapped[i - 1] + step;
    }
}

/* ---- differences --------------------------------------------------------- */

/* The differences of clocks, counters and totals have their own structure. */
int qres_detect_delta(struct step_search *search,
                      const struct sequence *sequence,
                      struct candidate *candidate) {
    const struct sequence *sample = candidate->sample;
    size_t rises = 0;
    size_t falls = 0;
    size_t repeats = 0;
    size_t ratio = search->effort->rises_per_fall;
    int64_t before = 0;

    for (size_t i = 1; i < sample->count; i++) {
        int64_t step =
            qres_sub64_wrap(sample->values[i], sample->values[i - 1]);

        rises += step > 0;
        falls += step < 0;
        repeats += (size_t)(step != 0) & (step == before);
        before = step;
    }
    (void)sequence;
    return rises > ratio * falls || falls > ratio * rises ||
           2 * repeats > rises + falls;
}

void qres_split_delta(struct step_search *search,
                      const struct sequence *sequence,
                      struct candidate *candidate) {
    int64_t *steps =
        qres_child_add(search, candidate, sequence, sequence->count, 0)->values;

    for (size_t i = 1; i < sequence->count; i++) {
        steps[i] =
            qres_sub64_wrap(sequence->values[i], sequence->values[i - 1]);
    }
    steps[0] = steps[1];
    candidate->step.parameters[0] =
        qres_sub64_wrap(sequence->values[0], steps[0]);
}
