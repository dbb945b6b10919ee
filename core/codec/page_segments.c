/*
 * page_segments.c: floats as small integers on lattices, and what those leave.
 *
 * Room: codec. Spec: spec/format.md 5.8.
 *
 * Readings of an instrument lie at a + q k, with k the count of its converter.
 * A page is cut where a or q changes, each segment says its own, and the model
 * sees the k alone. Where a segment is a series that was normalised to mean 0
 * and variance 1, even a and q follow from the k:
 *
 *     k = 0 1 3 4   mean 2, deviation 1.826 (over n - 1)
 *     floats        -1.095 -0.548 0.548 1.095
 *
 * Rounding may leave a float beside its place on the lattice. Then a correction
 * follows, coded like a residual.
 */
#include "page.h"

#include "qres/cells.h"

#include <string.h>

#define EXPONENT_BIAS 128 /* exponents are -128..127 */

/* ---- corrections: residuals whose spread is that of their octave ------ */

static void begin_corrections(struct page *page) {
    for (size_t i = 0; i < QRES_CORRECTION_OCTAVES; i++) {
        page->spreads[i] = 16;
    }
    qres_residual_init(page->coder, page->column->prior);
}

/* ---- the list --------------------------------------------------------- */

struct list_coder {
    struct qres_bit_model same;
    struct qres_bit_model exact;
    unsigned kind; /* of the segment before */
    uint32_t length;
};

static void init_list(struct list_coder *coder) {
    qres_bit_model_init(&coder->same);
    qres_bit_model_init(&coder->exact);
    coder->kind = QRES_SEGMENT_PLAIN;
    coder->length = 0;
}

static void put_number(struct qres_range_encoder *out, uint64_t x) {
    unsigned length = qres_bit_length64(x);

    qres_range_put_bits(out, length, 7);
    qres_range_put_bits(out, x, length);
}

/* Inlining this crashes GCC 12 for Cortex-M3 at -O3. */
#if defined(__GNUC__) && defined(__thumb2__) && !defined(__OPTIMIZE_SIZE__)
#define SEGMENT_NOINLINE __attribute__((noinline))
#else
#define SEGMENT_NOINLINE
#endif

static SEGMENT_NOINLINE uint64_t get_number(struct qres_range_decoder *in,
                                            int *error) {
    unsigned length = (unsigned)qres_range_get_bits(in, 7);

    if (length > 64) {
        *error = QRES_E_DATA;
        return 0;
    }
    return qres_range_get_bits(in, length);
}

static void put_segment(struct list_coder *coder,
                        const struct qres_segment *segment,
                        struct qres_range_encoder *out) {
    unsigned same =
        segment->kind == coder->kind && segment->length == coder->length;

    QRES_ASSERT(segment->length >= 1 && segment->length <= QRES_ROWS_MAX);
    QRES_ASSERT(segment->kind != QRES_SEGMENT_AFFINE ||
                (segment->exponent >= -EXPONENT_BIAS &&
                 segment->exponent < EXPONENT_BIAS));
    qres_range_put(out, &coder->same, same);
    if (!same) {
        qres_range_put_bits(out, segment->kind, 2);
        put_number(out, segment->length);
    }
    coder->kind = segment->kind;
    coder->length = segment->length;
    if (segment->kind != QRES_SEGMENT_PLAIN) {
        qres_range_put(out, &coder->exact, segment->exact);
    }
    if (segment->kind <= QRES_SEGMENT_AFFINE) {
        put_number(out, qres_zigzag(segment->origin));
    }
    if (segment->kind == QRES_SEGMENT_AFFINE) {
        put_number(out, qres_zigzag(segment->scale));
        qres_range_put_bits(out, (uint32_t)(segment->exponent + EXPONENT_BIAS),
                            8);
    }
}

static int get_segment(struct list_coder *coder, struct qres_segment *segment,
                       struct qres_range_decoder *in) {
    int error = QRES_OK;

    if (!qres_range_get(in, &coder->same)) {
        uint64_t length;

        coder->kind = (unsigned)qres_range_get_bits(in, 2);
        length = get_number(in, &error);
        coder->length = length <= QRES_ROWS_MAX ? (uint32_t)length : 0;
    }
    segment->kind = (uint8_t)coder->kind;
    segment->length = coder->length;
    segment->factor = 1;
    if (segment->kind != QRES_SEGMENT_PLAIN) {
        segment->exact = (uint8_t)qres_range_get(in, &coder->exact);
    }
    if (segment->kind <= QRES_SEGMENT_AFFINE) {
        segment->origin = qres_unzigzag(get_number(in, &error));
    }
    if (segment->kind == QRES_SEGMENT_AFFINE) {
        segment->scale = qres_unzigzag(get_number(in, &error));
        segment->exponent = (int32_t)qres_range_get_bits(in, 8) - EXPONENT_BIAS;
    }
    return segment->length != 0 ? error : QRES_E_DATA;
}

/* ---- writing ---------------------------------------------------------- */

/* Whether the segments are as long as the model's sequence. */
static int covers_all(const struct page *page) {
    size_t covered = 0;

    for (size_t s = 0; s < page->segment_count; s++) {
        covered += page->segments[s].length;
    }
    return covered == page->value_count;
}

/* Row of the model that stands at or behind `row`. */
static size_t skip_rows(const struct page *page, size_t row) {
    while (page->marks[row] != MARK_NORMAL) {
        row++;
    }
    return row;
}

static void put_corrections(struct page *page, const int64_t *cells,
                            struct qres_range_encoder *out) {
    const int64_t *values = page->values;
    size_t row = 0;

    begin_corrections(page);
    for (size_t s = 0; s < page->segment_count; s++) {
        struct qres_segment segment = page->segments[s];
        int corrected = segment.kind != QRES_SEGMENT_PLAIN && !segment.exact;

        if (corrected && segment.kind != QRES_SEGMENT_AFFINE) {
            qres_segment_normalise(&segment, values);
        }
        for (size_t i = 0; i < segment.length; i++) {
            row = skip_rows(page, row);
            if (corrected) {
                struct qres_point point = qres_segment_point(
                    &segment, qres_sub64_wrap(values[i], values[0]));
                uint64_t *spread =
                    qres_correction_spread(page->spreads, point.exponent);
                int64_t correction;
                int64_t base = 0;

                (void)qres_front_map_forward(&page->map, cells[row], &base);
                correction = qres_sub64_wrap(
                    base, qres_point_round(&page->map, point, page->digits));
                qres_residual_put(page->coder, out, correction, *spread, 0);
                qres_correction_learn(spread, correction);
            }
            row++;
        }
        values += segment.length;
    }
}

/*
 * The digits that the section names. Base digits has them in the schema, up
 * to 15, and reads nothing here; but readers of 0.2 want at most 9.
 */
static unsigned digits_field(const struct page *page) {
    if (page->digits <= QRES_SEGMENT_DIGITS_MAX) {
        return page->digits;
    }
    QRES_ASSERT(page->map.base == QRES_BASE_DIGITS);
    return 0;
}

int qres_page_segments_encode(struct page *page, const int64_t *cells,
                              int is_listed, struct qres_writer *out) {
    struct qres_range_encoder range;
    struct list_coder coder;
    int error;

    if (page->segment_count == 0) {
        return out->error;
    }
    QRES_ASSERT(page->segment_count <= QRES_SEGMENTS_MAX(page->count));
    QRES_ASSERT(covers_all(page));
    qres_page_section_begin(page, &range);
    init_list(&coder);
    qres_range_put_bits(&range, digits_field(page), 4);
    put_number(&range, page->segment_count);
    for (size_t i = 0; i < page->segment_count; i++) {
        struct qres_segment segment = page->segments[i];

        segment.exact |= is_listed != 0;
        put_segment(&coder, &segment, &range);
    }
    if (!is_listed) {
        put_corrections(page, cells, &range);
    }
    error = qres_page_section_end(&range, page, out);
    return is_listed && error == QRES_OK
               ? qres_page_list_encode(page, cells, out)
               : error;
}

/* ---- reading ---------------------------------------------------------- */

int qres_page_segments_decode(struct page *page, struct qres_reader *in) {
    struct list_coder coder;
    uint64_t count;
    int error = qres_page_section_open(page, in);

    if (error != QRES_OK) {
        return error;
    }
    if (page->map.base < QRES_BASE_ORDERED ||
        page->column->front.alphabet_count != 0) {
        return QRES_E_DATA;
    }
    init_list(&coder);
    page->digits = (unsigned)qres_range_get_bits(page->corrections, 4);
    count = get_number(page->corrections, &error);
    if (error != QRES_OK || count == 0 ||
        count > QRES_SEGMENTS_MAX(page->count) ||
        (page->map.base == QRES_BASE_ORDERED &&
         page->digits > QRES_SEGMENT_DIGITS_MAX)) {
        return QRES_E_DATA;
    }
    memset(page->segments, 0, (size_t)count * sizeof page->segments[0]);
    for (size_t i = 0; error == QRES_OK && i < count; i++) {
        error = get_segment(&coder, &page->segments[i], page->corrections);
    }
    page->segment_count = (size_t)count;
    return error;
}

/* The decoder is a copy here, which may stay in registers. */
static void add_corrections(struct page *page, int64_t *values, size_t count,
                            const uint8_t *octaves) {
    struct qres_range_decoder in = *page->corrections;

    for (size_t i = 0; i < count; i++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): not exact */
        uint64_t *spread = &page->spreads[octaves[i]];
        int64_t correction = qres_residual_get(page->coder, &in, *spread, 0);

        qres_correction_learn(spread, correction);
        values[i] = qres_add64_wrap(values[i], correction);
    }
    *page->corrections = in;
}

/* Base integers of one segment, in the place of its model integers. */
static void expand_segment(struct page *page, struct qres_segment *segment,
                           int64_t *values) {
    uint8_t *octaves = segment->exact ? NULL : (uint8_t *)page->packed;
    struct qres_lattice lattice = {&page->map, segment, page->digits};
    int64_t less = qres_sub64_wrap(
        segment->kind == QRES_SEGMENT_PLAIN ? segment->origin : 0, values[0]);

    if (segment->kind > QRES_SEGMENT_AFFINE) {
        qres_segment_normalise(segment, values);
    }
    /* k counts from the first integer. */
    for (size_t i = 0; i < segment->length; i++) {
        values[i] = qres_add64_wrap(values[i], less);
    }
    if (segment->kind == QRES_SEGMENT_PLAIN) {
        return;
    }
    qres_points_round(&lattice, values, segment->length, octaves);
    if (!segment->exact) {
        add_corrections(page, values, segment->length, octaves);
    }
}

/* The model's sequence out of the rows, or back. */
static void move_values(struct page *page, int64_t *cells, int is_back) {
    int64_t *values = page->values;

    for (size_t i = 0; i < page->count; i++) {
        size_t end = qres_page_next_mark(page, i);

        if (is_back) {
            memcpy(cells + i, values, (end - i) * sizeof *cells);
        } else {
            memcpy(values, cells + i, (end - i) * sizeof *cells);
        }
        values += end - i;
        i = end;
    }
    page->value_count = (size_t)(values - page->values);
}

int qres_page_segments_expand(struct page *page, int64_t *cells) {
    int64_t *values = page->values;
    int is_apart = qres_page_next_mark(page, 0) != page->count;

    _Static_assert(QRES_CORRECTION_OCTAVES == 16, "octaves of points");
    if (is_apart) {
        move_values(page, cells, 0);
    } else {
        values = cells;
        page->value_count = page->count;
    }
    if (!covers_all(page)) {
        return QRES_E_DATA;
    }
    begin_corrections(page);
    for (size_t s = 0; s < page->segment_count; s++) {
        expand_segment(page, &page->segments[s], values);
        values += page->segments[s].length;
    }
    if (page->list != NULL) {
        int error = qres_page_list_apply(page, is_apart ? page->values : cells);

        if (error != QRES_OK) {
            return error;
        }
    }
    if (is_apart) {
        move_values(page, cells, 1);
    }
    return qres_range_decoder_is_done(page->corrections) ? QRES_OK
                                                         : QRES_E_DATA;
}
