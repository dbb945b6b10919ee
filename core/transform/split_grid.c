/*
 * split_grid.c: values that were computed from coarser ones, and then rounded.
 *
 * Module: transform. Spec: spec/transforms.md 4.3.
 *
 * The coarse values are integers (a converter's counts times a gain, plus an
 * offset), float32 values, or numbers with few significant digits.
 */
#include "step_search.h"

#include "scan_simd.h"

#include <string.h>

#define PROBE_COUNT   24
#define POINTS_MIN    12 /* distinct values that establish a grid */
#define POSITION_BITS 50
#define FRACTIONS_MAX 24 /* steps in the smallest gap of a sample */

static int64_t coarse_ordinal(const struct candidate *candidate,
                              unsigned format, int64_t ordinal) {
    soft_float x =
        soft_subtract(qres_number_value(format, ordinal), candidate->offset);

    return qres_number_nearest((unsigned)candidate->step.parameters[0],
                               soft_multiply(x, candidate->scale));
}

#ifdef SCAN_SIMD
/* Evaluates the inverse of the grid as a formula, while that decides most
 * values. `cells` is spare memory. Returns the index of the next value. */
static size_t coarsen_by_tiles(const struct page_frame *frame,
                               const struct sequence *sequence,
                               const struct candidate *candidate,
                               int64_t *cells) {
    const struct operands operands = {{cells}, {sequence->format}};
    soft_float shift = soft_multiply(candidate->offset, candidate->scale);
    const struct formula inverse = {
        .coefficients = {candidate->scale, {-shift.mantissa, shift.exponent}},
        .terms = {FACTOR(1, FACTOR_VALUE)},
        .term_count = candidate->offset.mantissa != 0 ? 2 : 1};
    const struct sequence source = {
        .values = cells, .count = FORMULA_TILE, .format = sequence->format};
    const struct sequence tile = {.rows = frame->root.rows,
                                  .operands = &operands,
                                  .count = FORMULA_TILE,
                                  .format = candidate->children[0].format};
    int64_t *coarse = candidate->children[0].values;
    size_t undecided = 0;
    size_t i = 0;

    while (i + FORMULA_TILE <= sequence->count && undecided <= i / 2) {
        const int64_t *sums;

        memcpy(cells, sequence->values + i, FORMULA_TILE * sizeof *cells);
        qres_sequence_to_cells(&source);
        sums = qres_formula_tile(&inverse, &tile, 0, frame->page_work);
        if (sums == NULL) {
            break;
        }
        for (size_t j = 0; j < FORMULA_TILE; j++, i++) {
            coarse[i] = sums[j];
            if (sums[j] == UNDECIDED ||
                operand_is_null(source.format, cells[j])) {
                coarse[i] = coarse_ordinal(candidate, source.format,
                                           sequence->values[i]);
                undecided++;
            }
        }
    }
    return i;
}
#endif

/* Fills the first child from `first` on. Recurring values are looked up. */
static void coarsen_values(const struct sequence *sequence, size_t first,
                           const struct candidate *candidate, uint16_t *slots) {
    enum { SLOT_BITS = 12 };
    const int64_t *values = sequence->values;
    int64_t *coarse = candidate->children[0].values;

    memset(slots, 0, sizeof *slots << SLOT_BITS);
    for (size_t i = first; i < sequence->count; i++) {
        uint16_t *slot =
            &slots[hash_value((uint64_t)values[i]) >> (32 - SLOT_BITS)];

        coarse[i] =
            i != 0 && values[*slot] == values[i]
                ? coarse[*slot]
                : coarse_ordinal(candidate, sequence->format, values[i]);
        *slot = (uint16_t)i;
    }
}

void qres_split_grid(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    struct sequence *coarse =
        qres_child_add(search, candidate, sequence, sequence->count, 1);
    struct sequence operand = *coarse;
    struct sequence target = *sequence;

    coarse->format = (uint8_t)candidate->step.parameters[0];
    operand.format = coarse->format;
    operand.values =
        SCRATCH_ARRAY(&search->frame.scratch, int64_t, sequence->count);
    coarsen_values(sequence,
                   SCAN_VECTORS(coarsen_by_tiles(&search->frame, sequence,
                                                 candidate, operand.values)),
                   candidate, search->frame.page_work);
    if (coarse->format <= NUMBER_DIGITS_MAX) {
        operand.values = coarse->values;
    } else {
        memcpy(operand.values, coarse->values, coarse->count * sizeof(int64_t));
        qres_sequence_to_cells(&operand);
    }
    qres_frame_sibling(&search->frame, &target, &operand);
    qres_split_formula(search, &target, candidate);
}

static void store_grid(struct candidate *candidate,
                       const struct formula *formula) {
    candidate->offset = soft_make(0, 0);
    for (unsigned i = 0; i < formula->term_count; i++) {
        if (formula->terms[i] == 0) {
            candidate->offset = formula->coefficients[i];
        } else {
            candidate->scale =
                qres_soft_divide(soft_make(1, 0), formula->coefficients[i]);
        }
    }
    (void)qres_formula_store(formula, &candidate->step);
}

/* ---- narrower number formats --------------------------------------------- */

/* Sets the ordinals, in the format `own`, of the nearest number of `format`
 * and of its successor. The unit of the digits of integers is 1. */
static void find_near_ordinals(unsigned own, int64_t ordinal, unsigned format,
                               const soft_float *unit, int64_t *near) {
    int64_t coarse;

#ifndef QRES_SMALL
    if (own == NUMBER_INTEGER && format <= NUMBER_DIGITS_MAX) {
        coarse = number_round_digits(format, ordinal);
        near[0] = number_expand_digits(format, coarse);
        near[1] = number_expand_digits(format, coarse + 1);
        if (near[0] != INT64_MAX && near[1] != INT64_MAX) {
            return;
        }
    }
#endif
    coarse = qres_number_nearest(
        format, qres_soft_divide(qres_number_value(own, ordinal), *unit));
    for (unsigned j = 0; j < 2; j++) {
        near[j] = qres_number_nearest(
            own,
            soft_multiply(qres_number_value(format, qres_add64_wrap(coarse, j)),
                          *unit));
    }
}

/* Returns the bits that `format` saves on a few values; 0 if many miss it. */
static int32_t weigh_format(const struct sequence *sample, unsigned format,
                            const soft_float *unit) {
    unsigned misses = 0;
    int32_t saved = 0;

    for (size_t i = 0; i < PROBE_COUNT; i++) {
        int64_t ordinal = sample->values[i * sample->count / PROBE_COUNT];
        int64_t near[2];

        /* These neither miss nor save. */
        if (ordinal == 0 ||
            (sample->format == NUMBER_INTEGER && format == NUMBER_FLOAT32 &&
             qres_abs64(ordinal) < 1 << 22)) {
            continue;
        }
        find_near_ordinals(sample->format, ordinal, format, unit, near);
        if (near[0] != ordinal && difference_bits(near[0], ordinal) + 4 >
                                      difference_bits(near[0], near[1])) {
            if (++misses > PROBE_COUNT / 8) {
                return 0;
            }
        } else if (near[0] != near[1]) {
            saved += (int32_t)difference_bits(near[0], near[1]) -
                     (int32_t)difference_bits(near[0], ordinal) - 3;
        }
    }
    return saved;
}

static struct formula *begin_conversion(struct step_search *search) {
    struct formula *formula =
        SCRATCH_ARRAY(&search->frame.scratch, struct formula, 1);

    formula->term_count = 1;
    formula->terms[0] = FACTOR(1, FACTOR_VALUE);
    formula->coefficients[0] = soft_make(1, 0);
    return formula;
}

int qres_detect_float32(struct step_search *search,
                        const struct sequence *sequence,
                        struct candidate *candidate) {
    struct formula *formula = begin_conversion(search);

    formula->coefficients[0] = qres_soft_power_of_ten(sequence->places);
    candidate->step.parameters[0] = NUMBER_FLOAT32;
    store_grid(candidate, formula);
    return sequence->format != NUMBER_FLOAT32 &&
           weigh_format(candidate->sample, NUMBER_FLOAT32,
                        formula->coefficients) > PROBE_COUNT / 2;
}

/* The most decimal digits among the probes. So many digits would save nothing.
 */
static unsigned longest_probe(const struct sequence *sample) {
    uint64_t most = 0;

    for (size_t i = 0; i < PROBE_COUNT; i++) {
        uint64_t size =
            qres_abs64(sample->values[i * sample->count / PROBE_COUNT]);

        most = size > most ? size : most;
    }
    return qres_figures_length(most);
}

int qres_detect_digits(struct step_search *search,
                       const struct sequence *sequence,
                       struct candidate *candidate) {
    enum { FLOAT_PLACES = 26 }; /* the most whose power of ten is exact */
    struct formula *formula = begin_conversion(search);
    unsigned digits_max = sequence->format == NUMBER_FLOAT32 ? 6 : 15;

    if (sequence->format > NUMBER_DIGITS_MAX) {
        formula->coefficients[0] = qres_soft_divide(
            formula->coefficients[0], qres_soft_power_of_ten(FLOAT_PLACES));
    }
    store_grid(candidate, formula);
    if (search->effort->prunes && sequence->format == NUMBER_INTEGER) {
        unsigned length = longest_probe(candidate->sample);

        digits_max = length <= digits_max ? length - (length != 0) : digits_max;
    }
    for (unsigned digits = 2; digits <= digits_max; digits++) {
        if (weigh_format(candidate->sample, digits, formula->coefficients) >
            2) {
            /* Its own gain may be small, but it makes later steps exact. */
            candidate->flags = search->input->is_thorough ? TRANSFORM_ALWAYS
                               : search->effort->reserve_share != 0
                                   ? TRANSFORM_ENABLER
                                   : 0;
            candidate->step.parameters[0] = digits;
            return 1;
        }
    }
    return 0;
}

/* ---- evenly spaced values ------------------------------------------------ */

/* The distinct values of a sample, without the extremes. */
struct points {
    struct sequence sorted;
    struct sequence counts; /* their positions, and later their grid indexes */
    struct formula formula;
    int32_t exponent; /* of a unit of position */
};

static int is_near_multiple(int64_t gap, int64_t step, int64_t *multiple) {
    *multiple = (gap + step / 2) / step;
    return qres_abs64(gap - *multiple * step) <= (uint64_t)step / 8;
}

/* Refines a step over ascending gaps. Returns 0 unless most are multiples. */
static int64_t refine_step(const int64_t *gaps, const uint16_t *order,
                           size_t count, int64_t step) {
    int64_t length = 0;
    int64_t steps = 0;
    size_t misses = 0;
    size_t hits = 0;

    for (size_t i = 0; i < count && step >= 256; i++) {
        int64_t multiple;

        if (!is_near_multiple(gaps[order[i]], step, &multiple)) {
            if (++misses > 2 + count / 32 + hits / 8) {
                return 0;
            }
        } else if (multiple != 0) {
            hits++;
            length += gaps[order[i]];
            steps += multiple;
            step = length / steps;
        }
    }
    return step >= 256 && hits >= POINTS_MIN / 2 ? step : 0;
}

static int64_t find_step(struct scratch scratch, const struct points *points) {
    size_t count = points->counts.count - 1;
    int64_t *gaps = SCRATCH_ARRAY(&scratch, int64_t, count);
    const uint16_t *order;
    int64_t step = 0;

    for (size_t i = 0; i < count; i++) {
        gaps[i] = points->counts.values[i + 1] - points->counts.values[i];
    }
    order = qres_sequence_sort(&scratch, gaps, count);
    /* The smallest gaps may be rounding noise, or several steps wide. */
    for (size_t rank = count * 3 / 4; step == 0 && rank != 0; rank /= 3) {
        step = refine_step(gaps, order, count, gaps[order[rank]]);
    }
    for (int64_t parts = 1; step == 0 && parts <= FRACTIONS_MAX; parts++) {
        step = refine_step(gaps, order, count, gaps[order[0]] / parts);
    }
    return step;
}

static soft_float point_value(const struct points *points, size_t i) {
    return qres_number_value(points->sorted.format, points->sorted.values[i]);
}

/* Converts the points to fixed-point distances from the first one. */
static void place_points(struct points *points) {
    soft_float first = point_value(points, 0);

    for (size_t i = points->sorted.count; i-- != 0;) {
        soft_float distance = soft_subtract(point_value(points, i), first);

        if (i + 1 == points->sorted.count) {
            points->exponent = distance.exponent + SOFT_BITS - POSITION_BITS;
        }
        points->counts.values[i] = soft_align(distance, points->exponent);
    }
}

/* Replaces positions by indexes that count from zero, if that is nearby. */
static void index_points(struct points *points, int64_t step) {
    int64_t *counts = points->counts.values;
    int64_t index = soft_round(qres_soft_divide(
        point_value(points, 0), soft_make(step, points->exponent)));
    int64_t anchor = 0;

    for (size_t i = 0; i < points->counts.count; i++) {
        int64_t position = counts[i];
        int64_t multiple;
        int is_on_grid = is_near_multiple(position - anchor, step, &multiple);

        counts[i] = index + multiple;
        if (is_on_grid) {
            anchor = position;
            index += multiple;
        }
    }
}

static int take_points(struct step_search *search, struct candidate *candidate,
                       struct points *points) {
    size_t count;
    int64_t *sorted =
        qres_sample_distinct(&search->frame.scratch, candidate, &count);
    size_t crowded = 0;

    for (size_t i = 1; i < count; i++) {
        crowded += (uint64_t)sorted[i] - (uint64_t)sorted[i - 1] < 3;
    }
    points->sorted = *candidate->sample;
    points->sorted.values = sorted + count / 16;
    points->sorted.count = (uint32_t)(count - count / 16 * 2);
    points->counts = points->sorted;
    points->counts.format = NUMBER_INTEGER;
    points->counts.values =
        SCRATCH_ARRAY(&search->frame.scratch, int64_t, count);
    return count >= POINTS_MIN && crowded < count / 2;
}

/* Whether all differences from 1 to 7 occur, which speaks against a grid. */
static int has_unit_steps(const struct sequence *sample) {
    uint32_t seen = 0;

    for (size_t i = 1; i < sample->count && (seen & 0xfe) != 0xfe; i++) {
        uint64_t step = qres_abs64(
            qres_sub64_wrap(sample->values[i], sample->values[i - 1]));

        seen |= (uint32_t)1 << (step < 31 ? step : 31);
    }
    return (seen & 0xfe) == 0xfe;
}

int qres_detect_grid(struct step_search *search,
                     const struct sequence *sequence,
                     struct candidate *candidate) {
    struct points *points =
        SCRATCH_ARRAY(&search->frame.scratch, struct points, 1);
    struct formula *formula = &points->formula;
    int64_t step;

    (void)sequence;
    if ((search->effort->trusts_samples && has_unit_steps(candidate->sample)) ||
        !take_points(search, candidate, points)) {
        return 0;
    }
    place_points(points);
    step = find_step(search->frame.scratch, points);
    if (step == 0) {
        return 0;
    }
    index_points(points, step);
    qres_frame_sibling(&search->frame, &points->sorted, &points->counts);
    memset(formula, 0, sizeof *formula);
    formula->terms[1] = FACTOR(1, FACTOR_VALUE);
    formula->term_count = 2;
    if (qres_formula_fit(search->frame.scratch, formula, &points->sorted) <=
        0) {
        return 0;
    }
    store_grid(candidate, formula);
    return 1;
}
