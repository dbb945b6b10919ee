/*
 * size_estimate.c: samples sequences and estimates their encoded size.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 */
#include "step_search.h"

#include "estimate_simd.h"
#include "qres/nudge.h"
#include "value_scans.h"

#include <string.h>

#define SHORT_COUNT 8192 /* sequences below this get half the sample */
#define ULP_BITS    3    /* for a ULP offset that is not 0 */

static size_t sample_count(size_t count) {
    size_t wanted = count < SHORT_COUNT ? SAMPLE_MAX / 2 : SAMPLE_MAX;

    return count < wanted ? count : wanted;
}

/* The distance between the starts of windows. */
static size_t window_stride(size_t count, size_t sampled) {
    return sampled == count
               ? WINDOW_SIZE
               : (count - WINDOW_SIZE) / (sampled / WINDOW_SIZE - 1);
}

const struct sequence *qres_sample_take(struct scratch *scratch,
                                        const struct sequence *sequence) {
    size_t count = sample_count(sequence->count);
    size_t stride = window_stride(sequence->count, count);
    struct sequence *sample;
    uint16_t *rows;

    if (count == sequence->count) {
        return sequence;
    }
    sample = SCRATCH_ARRAY(scratch, struct sequence, 1);
    rows = SCRATCH_ARRAY(scratch, uint16_t, count);
    *sample = *sequence;
    sample->values = SCRATCH_ARRAY(scratch, int64_t, count);
    sample->rows = rows;
    sample->count = (uint32_t)count;
    for (size_t i = 0, from = 0; i < count; i += WINDOW_SIZE, from += stride) {
        memcpy(sample->values + i, sequence->values + from,
               WINDOW_SIZE * sizeof(int64_t));
        memcpy(rows + i, sequence->rows + from, WINDOW_SIZE * sizeof *rows);
    }
    return sample;
}

int qres_sample_copy(const int64_t *cells, int64_t null,
                     const struct sequence *sequence) {
    size_t count = sample_count(sequence->count);
    size_t stride = window_stride(sequence->count, count);

    for (size_t i = 0; i < count; i++) {
        size_t row = i / WINDOW_SIZE * stride + i % WINDOW_SIZE;

        if (cells[row] == null) {
            return 0;
        }
        sequence->values[row] = cells[row];
    }
    return 1;
}

/* Drops most repeated values before it sorts. */
static size_t sort_distinct(struct scratch scratch,
                            const struct sequence *sample, int64_t *sorted) {
    enum { SLOT_BITS = 11 };
    const int64_t *values = sample->values;
    int64_t *kept = SCRATCH_ARRAY(&scratch, int64_t, sample->count);
    uint16_t *slots = SCRATCH_ARRAY(&scratch, uint16_t, 1 << SLOT_BITS);
    const uint16_t *order;
    size_t count = 1;
    size_t found = 1;

    memset(slots, 0, sizeof *slots << SLOT_BITS);
    kept[0] = values[0];
    for (size_t i = 1; i < sample->count; i++) {
        int64_t value = values[i];
        uint16_t *slot =
            &slots[hash_value((uint64_t)value) >> (32 - SLOT_BITS)];

        kept[count] = value;
        count += values[*slot] != value;
        *slot = (uint16_t)i;
    }
    order = qres_sequence_sort(&scratch, kept, count);
    sorted[0] = kept[order[0]];
    for (size_t i = 1; i < count; i++) {
        sorted[found] = kept[order[i]];
        found += kept[order[i]] != kept[order[i - 1]];
    }
    return found;
}

int64_t *qres_sample_distinct(struct scratch *scratch,
                              struct candidate *candidate, size_t *count) {
    const struct sequence *sample = candidate->sample;
    int64_t *sorted = candidate->distinct;

    if (sorted == NULL) {
        sorted = SCRATCH_ARRAY(scratch, int64_t, sample->count);
    } else if (candidate->distinct_count != 0) {
        *count = candidate->distinct_count;
        return sorted;
    }
    *count = qres_scan_dense(*scratch, sample->values, sample->count, sorted);
    if (*count == 0) {
        *count = sort_distinct(*scratch, sample, sorted);
    }
    candidate->distinct_count = *count;
    return sorted;
}

enum { PREDICT_CENTER, PREDICT_LAST, PREDICT_LINE, PREDICTOR_COUNT };

/* The bit lengths of residuals, after a residual of 0 and after any other. */
struct length_counts {
    uint16_t counts[2][65];
};

/* The entropy of the lengths plus the bits within each length, in Q8. */
static uint32_t count_bits(const struct length_counts *lengths) {
    uint32_t bits = 0;

    for (unsigned context = 0; context < 2; context++) {
        uint32_t total = 0;

        for (uint32_t length = 0; length <= 64; length++) {
            uint32_t count = lengths->counts[context][length];

            if (count != 0) {
                total += count;
                bits += count * (256 * length - log2_q8(count));
            }
        }
        bits += total != 0 ? total * log2_q8(total) : 0;
    }
    return bits;
}

/* The median of a few values. */
static int64_t find_center(const struct sequence *sequence) {
    enum { TAKEN = 9 };
    int64_t sorted[TAKEN] = {0};

    for (size_t i = 0; i < TAKEN; i++) {
        int64_t value = sequence->values[i * sequence->count / TAKEN];
        size_t at = i;

        for (; at != 0 && sorted[at - 1] > value; at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = value;
    }
    return sorted[TAKEN / 2];
}

static inline unsigned count_residual(struct length_counts *lengths,
                                      unsigned context, int64_t a, int64_t b) {
    lengths->counts[context]
                   [qres_bit_length64(qres_abs64(qres_sub64_wrap(a, b)) | 1) -
                    (a == b)]++;
    return a != b;
}

/* The first two values only predict, so that windows may be unrelated. */
static void count_window(struct length_counts *lengths, const int64_t *values,
                         size_t count, int64_t center) {
    int64_t slope = qres_sub64_wrap(values[1], values[0]);
    unsigned contexts[PREDICTOR_COUNT] = {values[1] != center, slope != 0, 0};

    for (size_t i = 2; i < count; i++) {
        int64_t change = qres_sub64_wrap(values[i], values[i - 1]);

        contexts[0] = count_residual(&lengths[PREDICT_CENTER], contexts[0],
                                     values[i], center);
        contexts[1] =
            count_residual(&lengths[PREDICT_LAST], contexts[1], change, 0);
        contexts[2] =
            count_residual(&lengths[PREDICT_LINE], contexts[2], change, slope);
        slope = change;
    }
}

/* The residuals in the windows of `count` values. */
static size_t residual_count(size_t count) {
    size_t rest = count % WINDOW_SIZE;

    return count / WINDOW_SIZE * (WINDOW_SIZE - 2) + (rest > 2 ? rest - 2 : 0);
}

/* Sets the Q8 bits of each predictor for a sample of `count` values. */
static void weigh_predictors(struct scratch scratch,
                             const struct sequence *sequence, size_t count,
                             uint32_t *bits) {
    size_t stride = window_stride(sequence->count, count);
    int64_t center = find_center(sequence);
    struct length_counts *lengths;

#ifdef SCAN_SIMD
    if (scan_has_floats() &&
        scratch_has(scratch, sizeof(struct sample_residuals) + SIMD_SIZE)) {
        struct sample_residuals *residuals;

        scratch.next += -(uintptr_t)scratch.next % SIMD_SIZE;
        residuals = SCRATCH_ARRAY(&scratch, struct sample_residuals, 1);
        residuals_load(residuals, sequence->values, count, stride, center);
        for (unsigned i = 0; i < PREDICTOR_COUNT; i++) {
            bits[i] = residuals_weigh(residuals, residual_count(count),
                                      i == PREDICT_LINE);
        }
        return;
    }
#endif
    lengths = SCRATCH_ARRAY(&scratch, struct length_counts, PREDICTOR_COUNT);
    memset(lengths, 0, PREDICTOR_COUNT * sizeof *lengths);
    for (size_t i = 0, from = 0; i + 2 < count;
         i += WINDOW_SIZE, from += stride) {
        count_window(lengths, sequence->values + from,
                     count - i < WINDOW_SIZE ? count - i : WINDOW_SIZE, center);
    }
    for (unsigned i = 0; i < PREDICTOR_COUNT; i++) {
        bits[i] = count_bits(&lengths[i]);
    }
}

/* The least estimate of the predictors in `mask`. */
static uint32_t estimate_with(struct scratch scratch,
                              const struct sequence *sequence, unsigned mask) {
    size_t count = sequence->count == SAMPLE_MAX
                       ? SAMPLE_MAX
                       : sample_count(sequence->count);
    size_t counted = residual_count(count);
    uint32_t bits[PREDICTOR_COUNT];
    uint32_t least = UINT32_MAX;

    if (counted == 0) {
        return 0;
    }
    weigh_predictors(scratch, sequence, count, bits);
    for (unsigned i = 0; i < PREDICTOR_COUNT; i++) {
        least = (mask >> i & 1) && bits[i] < least ? bits[i] : least;
    }
    return (uint32_t)((uint64_t)least * sequence->count / counted >> 8);
}

uint32_t qres_estimate_bits(struct scratch scratch,
                            const struct sequence *sequence) {
    return estimate_with(scratch, sequence, ~0u);
}

uint32_t qres_estimate_step_bits(struct scratch scratch,
                                 const struct sequence *sequence) {
    return estimate_with(scratch, sequence, 1u << PREDICT_LAST);
}

uint32_t qres_estimate_integers(const struct qres_column *column,
                                int64_t *cells, size_t count) {
    const struct qres_front *front = &column->front;
    enum qres_type type = (enum qres_type)column->type;
    int64_t null = qres_front_missing(type, front);
    struct qres_front_map map;
    uint32_t bits = 0;
    int64_t last = 0;

    if (qres_front_map_init(&map, type, front) != QRES_OK) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) {
        int64_t base = 0;
        int found;

        if (cells[i] != null) {
            enum qres_nearness nearness =
                qres_nudge_forward(&map, cells[i], &base);

            if (nearness == QRES_NEARNESS_NONE) {
                bits += 8 * (uint32_t)qres_type_width(type);
            } else {
                bits += nearness == QRES_NEARNESS_NUDGED ? ULP_BITS : 0;
                last = front->alphabet_count == 0
                           ? base
                           : (int64_t)qres_alphabet_rank(front->alphabet,
                                                         front->alphabet_count,
                                                         base, &found);
            }
        }
        cells[i] = last;
    }
    return bits;
}
