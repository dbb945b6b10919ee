/*
 * page_side_info.c: what a page is predicted from besides its own past: signals
 * of other columns, coefficients that its encoder found, a season.
 *
 * Room: codec. Spec: spec/format.md 5.9, 5.10.
 *
 * A *signal* is what the model of a column saw last: its newest difference,
 * scaled to 16 bits. Taps are weights that learn on both ends
 * (qres_cross_learn); fixed coefficients stand in the page:
 *
 *     shape      lags in bits 0..4, then what else there is a coefficient for
 *     fraction   bits of the coefficients behind the point
 *     [period]   samples of a season
 *     coefficients
 */
#include "page.h"

#include "qres/simd.h"

#include <string.h>

/* 0: the portable form, for tests. */
#ifndef STEPS_VECTORS
#define STEPS_VECTORS 1
#endif

#if STEPS_VECTORS && defined(QRES_SIMD)
#include "steps_simd.h"
#endif

#define STEPS_TRY 16 /* rows between two tries to be quick */

/* Format: the bytes `shape` and `fraction`. */
#define FORWARD_LAGS       0x1f
#define FORWARD_BEFORE     0x20
#define FORWARD_REFERENCES 0x40
#define FORWARD_PERIOD     0x80
#define FORWARD_FRACTION   0x1f
#define FORWARD_NO_TAPS    0x80

/* Choices of the encoder. */
#define LAGS_WITH_REFERENCES 12
#define SAMPLES_MIN          512 /* for which coefficients are looked for */

static int16_t saturate(int64_t x) {
    return (int16_t)(x > INT16_MAX ? INT16_MAX : x < INT16_MIN ? INT16_MIN : x);
}

void qres_page_side_init(struct page *page, int64_t first, unsigned scale) {
    struct page_side_info *side = page->side;

    QRES_ASSERT(scale <= QRES_SCALE_MAX);
    qres_model_init(page->model, first, scale);
    memset(side->sums, 0, sizeof side->sums);
    if (side->has_taps) {
        qres_cross_init(&side->cross, page->column->reference_count);
    }
    if (side->has_fixed) {
        struct qres_fixed_plan plan = side->fixed.plan;

        qres_fixed_init(&side->fixed, &plan);
    }
}

void qres_page_side_pass(struct page *page, size_t row) {
    for (unsigned i = 0; i < page->column->reference_count; i++) {
        /* 65,536 rows of 16 bits: 32 bits hold them. */
        page->side->sums[i] += page->links->references[i][row];
    }
}

void qres_page_side_foresee(struct page *page, size_t row, size_t index) {
    struct page_side_info *side = page->side;

    for (unsigned i = 0; i < page->column->reference_count; i++) {
        side->signals[i] =
            saturate(side->sums[i] + page->links->references[i][row]);
        side->sums[i] = 0;
    }
    if (side->has_taps) {
        qres_cross_predict(&side->cross, page->model, side->signals);
    }
    if (side->has_fixed) {
        uint32_t period = side->fixed.plan.period;

        qres_fixed_predict(
            &side->fixed, page->model, side->signals,
            period != 0 && index >= period ? side->own[index - period] : 0);
    }
}

void qres_page_side_learn(struct page *page, size_t index, int64_t value) {
    struct page_side_info *side = page->side;

    if (side->has_fixed) {
        qres_fixed_learn(&side->fixed, side->has_taps ? &side->cross : NULL,
                         page->model, value);
    } else if (side->has_taps) {
        qres_cross_learn(&side->cross, page->model, value);
    } else {
        qres_model_learn(page->model, value);
    }
    side->own[index] = qres_model_signal(page->model);
}

/* ---- signals ---------------------------------------------------------- */

static unsigned input_shift(unsigned scale) {
    struct qres_model model;

    qres_model_init(&model, 0, scale);
    return model.neuron.shift;
}

#if STEPS_VECTORS && defined(QRES_SIMD)

/* The first step is for the portable form, and those that are too large. */
static size_t put_quickly(const int64_t *values, size_t count, unsigned shift,
                          int16_t *steps) {
    return simd_is_available() ? wide_put_steps(values, count, shift, steps)
                               : 0;
}

static size_t put_quickly32(const int32_t *values, size_t count, unsigned shift,
                            int16_t *steps) {
    return simd_is_available() ? wide_put_narrow(values, count, shift, steps)
                               : 0;
}

#else

static size_t put_quickly(const int64_t *values, size_t count, unsigned shift,
                          const int16_t *steps) {
    (void)values;
    (void)count;
    (void)shift;
    (void)steps;
    return 0;
}

static size_t put_quickly32(const int32_t *values, size_t count, unsigned shift,
                            const int16_t *steps) {
    (void)values;
    (void)count;
    (void)shift;
    (void)steps;
    return 0;
}

#endif

void qres_signal_make(const int64_t *values, size_t count, int64_t last,
                      unsigned shift, int16_t *steps) {
    for (size_t i = 0; i < count; i++) {
        size_t done = i % STEPS_TRY == 1
                          ? put_quickly(values + i, count - i, shift, steps + i)
                          : 0;

        if (done != 0) {
            i += done - 1;
            last = values[i];
            continue;
        }
        steps[i] =
            saturate(qres_asr64(qres_sub64_wrap(values[i], last), shift));
        last = values[i];
    }
}

/* The same of integers of 32 bits; the first one's step is 0. */
static void put_narrow_steps(const int32_t *values, size_t count, int is_first,
                             unsigned shift, int16_t *steps) {
    size_t i = 0;

    if (is_first) {
        steps[i++] = 0;
    }
    while (i < count) {
        size_t end;

        i += shift < 32 ? put_quickly32(values + i, count - i, shift, steps + i)
                        : 0;
        end = count - i < STEPS_TRY ? count : i + STEPS_TRY;
        for (; i < end; i++) {
            steps[i] = saturate(
                qres_asr64((int64_t)values[i] - *(values + i - 1), shift));
        }
    }
}

void qres_page_signal_put(const struct page *page) {
    unsigned shift = input_shift(page->scale);
    const int64_t *values = page->values;
    int16_t *signal = page->links->signal;
    size_t j = 0;

    if (signal == NULL) {
        return;
    }
    for (size_t i = 0; i < page->count; i++) {
        size_t end = qres_page_next_mark(page, i);

        if (!NARROW_LEFT_OUT && end != i && page->narrow != NULL) {
            put_narrow_steps(page->narrow + j, end - i, j == 0, shift,
                             signal + i);
        } else if (end != i) {
            qres_signal_make(values + j, end - i, values[j != 0 ? j - 1 : 0],
                             shift, signal + i);
        }
        j += end - i;
        if (end < page->count) {
            signal[end] = 0;
        }
        i = end;
    }
}

int qres_page_signal_with(const struct qres_page_input *input,
                          const struct effort *effort, void *work,
                          int16_t *signal) {
    struct qres_page_links links = {{NULL}, NULL};
    struct page page;

    if (input->count == 0 || input->count > QRES_ROWS_MAX ||
        input->column->type >= QRES_TYPE_BYTES ||
        qres_page_init(&page, input->column, input->count, work) != QRES_OK) {
        return QRES_E_ARG;
    }
    links.signal = signal;
    page.links = &links;
    qres_page_take(&page, input->cells);
    if (!effort->doubts_segments) {
        qres_page_segments_find(&page);
    }
    qres_page_signal_put(&page);
    return QRES_OK;
}

int qres_page_signal(const struct qres_page_input *input, void *work,
                     int16_t *signal) {
    return qres_page_signal_with(input, &qres_efforts[EFFORT_EDGE], work,
                                 signal);
}

/* ---- coefficients ------------------------------------------------------ */

/* What the shape of a plan may say, for both sides. */
static int plan_fits(const struct qres_fixed_plan *plan) {
    unsigned count = qres_fixed_plan_count(plan);

    return count != 0 && count <= QRES_COEFFICIENTS_MAX &&
           plan->fraction <= QRES_FRACTION_MAX &&
           plan->period <= QRES_ROWS_MAX &&
           (!plan->before || plan->references != 0);
}

static int coefficient_fits(int64_t coefficient) {
    return qres_abs64(coefficient) <= QRES_COEFFICIENT_MAX;
}

void qres_page_forward_put(const struct page *page, struct qres_writer *out) {
    const struct qres_fixed_plan *plan = &page->side->fixed.plan;
    unsigned no_taps =
        page->column->reference_count != 0 && !page->side->has_taps
            ? FORWARD_NO_TAPS
            : 0;
    unsigned shape = plan->lags;

    QRES_ASSERT(plan_fits(plan));
    shape |= plan->before ? FORWARD_BEFORE : 0;
    shape |= plan->references != 0 ? FORWARD_REFERENCES : 0;
    shape |= plan->period != 0 ? FORWARD_PERIOD : 0;
    qres_writer_u8(out, (uint8_t)shape);
    qres_writer_u8(out, (uint8_t)(plan->fraction | no_taps));
    if (plan->period != 0) {
        qres_writer_varint(out, plan->period);
    }
    for (unsigned i = 0; i < qres_fixed_plan_count(plan); i++) {
        QRES_ASSERT(coefficient_fits(plan->coefficients[i]));
        qres_writer_varint(out, qres_zigzag(plan->coefficients[i]));
    }
}

static int get_coefficients(struct qres_fixed_plan *plan,
                            struct qres_reader *in) {
    for (unsigned i = 0; i < qres_fixed_plan_count(plan); i++) {
        int64_t coefficient = qres_unzigzag(qres_reader_varint(in));

        if (!coefficient_fits(coefficient)) {
            return QRES_E_DATA;
        }
        plan->coefficients[i] = (int32_t)coefficient;
    }
    return in->error;
}

int qres_page_forward_get(struct page *page, struct qres_reader *in) {
    struct qres_fixed_plan *plan = &page->side->fixed.plan;
    unsigned references = page->column->reference_count;
    unsigned shape = qres_reader_u8(in);
    unsigned fraction = qres_reader_u8(in);

    memset(plan, 0, sizeof *plan);
    plan->lags = shape & FORWARD_LAGS;
    plan->before = (shape & FORWARD_BEFORE) != 0;
    plan->references = (uint8_t)(shape & FORWARD_REFERENCES ? references : 0);
    plan->fraction = fraction & FORWARD_FRACTION;
    if (shape & FORWARD_PERIOD) {
        uint64_t period = qres_reader_varint(in);

        plan->period = period <= QRES_ROWS_MAX ? (uint32_t)period : 0;
    }
    if (in->error != QRES_OK) {
        return in->error;
    }
    if ((fraction & ~(unsigned)(FORWARD_FRACTION | FORWARD_NO_TAPS)) != 0 ||
        !plan_fits(plan) || (shape & FORWARD_PERIOD && plan->period == 0) ||
        ((shape & FORWARD_REFERENCES || fraction & FORWARD_NO_TAPS) &&
         references == 0)) {
        return QRES_E_DATA;
    }
    page->side->has_fixed = 1;
    page->side->has_taps = references != 0 && !(fraction & FORWARD_NO_TAPS);
    return get_coefficients(plan, in);
}

/* Own inputs and signals of a prepared page, in the order of its sequence. */
static void gather(struct page *page) {
    struct page_side_info *side = page->side;
    unsigned shift = input_shift(page->scale);
    size_t j = 0;

    memset(side->sums, 0, sizeof side->sums);
    for (size_t i = 0; j < page->value_count; i++) {
        qres_page_side_pass(page, i);
        if (page->marks[i] == MARK_NORMAL) {
            for (unsigned r = 0; r < page->column->reference_count; r++) {
                side->references[r * page->value_count + j] =
                    saturate(side->sums[r]);
                side->sums[r] = 0;
            }
            j++;
        }
    }
    qres_signal_make(page->values, j, page->values[0], shift, side->own);
}

int qres_page_forward_fit(struct page *page) {
    struct page_side_info *side = page->side;
    struct qres_fixed_plan *plan = &side->fixed.plan;
    struct qres_squares_input input = {side->own, side->references,
                                       page->value_count};
    unsigned lags = QRES_COEFFICIENTS_MAX - 1;
    int is_quiet = page->scale < 2 && page->column->reference_count == 0;

    if (page->value_count < SAMPLES_MIN || (page->is_brief && is_quiet)) {
        return 0;
    }
    gather(page);
    memset(plan, 0, sizeof *plan);
    plan->references = page->column->reference_count;
    plan->before = plan->references != 0;
    if (plan->references != 0) {
        lags -= 2u * plan->references;
        lags = lags < LAGS_WITH_REFERENCES ? lags : LAGS_WITH_REFERENCES;
    }
    plan->lags = (uint8_t)lags;
    plan->period = qres_season_find(side->own, page->value_count, lags + 1,
                                    (int8_t *)page->packed);
    (page->is_brief ? qres_fixed_plan_fit_brief
                    : qres_fixed_plan_fit)(plan, &input, &side->squares);
    QRES_ASSERT(plan_fits(plan));
    return 1;
}
