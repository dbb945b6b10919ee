/*
 * test_transform_restore.c: the decoder's shortcuts against their definitions.
 *
 * Tests: module transform. Spec: spec/transforms.md 4.
 */
#include "rows.h"
#include "sequence.h"

#include <string.h>

#define COUNT       300  /* two tiles and a remainder */
#define DEEP_COUNT  6000 /* so that the memory for each row decides */
#define DEEP_SERIES 3

static int64_t page_work[QRES_PAGE_WORK_SIZE(DEEP_COUNT) / 8 + 1];
static int64_t work[QRES_TRANSFORM_DECODE_SIZE(QRES_ROWS_MAX) / 8];
static struct qres_rng rng;

static unsigned draw(unsigned bound) {
    return (unsigned)qres_rng_below(&rng, bound);
}

static int64_t draw_integer(unsigned bits) {
    return qres_asr64(qres_int64(qres_rng_u64(&rng)), 64 - bits);
}

/* Mostly ordinary numbers, among nulls, zeros, infinities and random bits. */
static int64_t draw_cell(unsigned format, unsigned bits) {
    static const int64_t special[] = {
        0,          1,          INT64_MIN,          INT64_MAX,
        0x7fc00000, 0x7f800000, 0x7ff8000000000000, 0x7ff0000000000000};
    unsigned choice = draw(128);

    if (choice <= 8) {
        return choice < 8 ? special[choice] : draw_integer(64);
    }
    return number_to_cell(
        format, qres_number_nearest(format, soft_make(draw_integer(bits), -2)));
}

static unsigned draw_format(void) {
    static const uint8_t formats[8] = {NUMBER_FLOAT64, NUMBER_FLOAT64,
                                       NUMBER_FLOAT32, 4};

    return formats[draw(8)];
}

/* Short coefficients give ties, which a changed last bit just misses. */
static void draw_formula(struct formula *formula) {
    formula->term_count =
        (uint8_t)(draw(64) ? 1 + draw(1 + draw(FORMULA_TERMS_MAX)) : 0);
    formula->is_integral = draw(4) == 0;
    for (unsigned t = 0; t < formula->term_count; t++) {
        int64_t mantissa =
            draw(2) ? draw_integer(60) : draw_integer(4) * ((int64_t)1 << 56);
        unsigned term = 0;

        mantissa += draw_integer(2);
        formula->coefficients[t] =
            soft_make(mantissa, draw(16) ? -58 : (int32_t)draw_integer(11));
        for (unsigned factors = draw(3); factors != 0; factors--) {
            unsigned view = draw(2) ? FACTOR_VALUE : draw(4);

            term = term << FACTOR_BITS | FACTOR(1 + draw(2), view);
        }
        formula->terms[t] = (uint16_t)term;
    }
}

static void formulas_match_soft_floats(void **state) {
    static int64_t cells[2][COUNT];
    static int64_t values[3][COUNT];
    static uint16_t rows[COUNT];

    (void)state;
    for (unsigned seed = 0; seed < 2000; seed++) {
        struct operands operands = {{cells[0], cells[1]}, {0}};
        struct sequence sequence = {.values = values[0],
                                    .rows = rows,
                                    .operands = &operands,
                                    .count = COUNT};
        struct formula formula;

        qres_rng_init(&rng, seed, 0);
        draw_formula(&formula);
        sequence.format = (uint8_t)draw_format();
        operands.formats[0] = (uint8_t)draw_format();
        operands.formats[1] = (uint8_t)draw_format();
        for (size_t i = 0; i < COUNT; i++) {
            cells[0][i] = draw_cell(operands.formats[0], 4 + seed % 53);
            cells[1][i] = draw_cell(operands.formats[1], 4 + seed % 13);
            rows[i] = (uint16_t)draw(COUNT);
            values[0][i] = values[1][i] = draw_integer(1 + seed % 64);
        }
        qres_formula_restore(&formula, &sequence, page_work);
        qres_formula_subtract(&formula, &sequence, page_work, values[2]);
        assert_memory_equal(values[1], values[2], sizeof values[1]);
        sequence.values = values[1];
        for (size_t i = 0; i < COUNT; i++) {
            values[1][i] = qres_add64_wrap(
                values[1][i], qres_formula_predict(&formula, &sequence, i));
            if (values[0][i] != values[1][i]) {
                fail_msg("seed %u: value %zu differs", seed, i);
            }
        }
    }
}

static void check_sort(size_t count, unsigned distinct, unsigned run) {
    /* Two keys are neighbours, as the labels of nulls and values are. */
    uint64_t spread = distinct == 2 ? 1 : UINT64_C(0xd1342543de82ef95);
    static int64_t keys[QRES_ROWS_MAX];
    struct scratch scratch = {(uint8_t *)work, (uint8_t *)work + sizeof work};
    const uint16_t *order;

    for (size_t i = 0; i < count; i++) {
        keys[i] = i != 0 && draw(run) != 0
                      ? keys[i - 1]
                      : qres_int64(draw(distinct) * spread);
    }
    order = qres_sequence_sort(&scratch, keys, count);
    for (size_t i = 0; i < count; i++) {
        assert_true(order[i] < count);
        assert_true(
            i == 0 || keys[order[i - 1]] < keys[order[i]] ||
            (keys[order[i - 1]] == keys[order[i]] && order[i - 1] < order[i]));
    }
}

static void sorting_is_stable(void **state) {
    static const size_t counts[] = {1, 17, 4095, 4096, QRES_ROWS_MAX};

    (void)state;
    qres_rng_init(&rng, 1, 0);
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        check_sort(counts[i], 2, 1);
        for (unsigned distinct = 1; distinct <= 100000; distinct *= 10) {
            check_sort(counts[i], distinct, 1);
            check_sort(counts[i], distinct, 20);
        }
    }
}

/* Decodes "wrap(delta(constant))", whose sums pass both ends of int64. */
static void wrapping_matches_division(void **state) {
    const struct qres_column column = {.type = QRES_TYPE_I64};
    const struct qres_transform_context context = {.page_work = page_work,
                                                   .work = work};
    int64_t cells[COUNT];
    const struct qres_page_output output = {
        .column = &column, .cells = cells, .count = COUNT};

    (void)state;
    qres_rng_init(&rng, 1, 0);
    for (unsigned i = 0; i < 1000; i++) {
        int64_t range = 1 + (int64_t)qres_abs64(draw_integer(1 + i % 63));
        int64_t stride = draw_integer(1 + draw(64));
        int64_t sum = qres_int64(((uint64_t)i << 63) - 99 * (uint64_t)stride);
        const uint64_t fields[] = {
            QRES_METHOD_TRANSFORMED,      0,
            16 + QRES_TRANSFORM_WRAP,     qres_zigzag(range),
            16 + QRES_TRANSFORM_DELTA,    qres_zigzag(sum),
            16 + QRES_TRANSFORM_CONSTANT, qres_zigzag(stride)};
        struct qres_writer out;
        uint8_t page[64];

        qres_writer_init(&out, page, sizeof page);
        for (size_t j = 0; j < sizeof fields / sizeof *fields; j++) {
            qres_writer_varint(&out, fields[j]);
        }
        assert_int_equal(
            qres_transform_decode(&output, &context, page, out.position),
            QRES_OK);
        for (size_t j = 0; j < COUNT; j++) {
            sum = qres_add64_wrap(sum, stride);
            assert_int_equal(cells[j],
                             sum % range + (sum % range < 0 ? range : 0));
        }
    }
}

/* Interleaved series, each of which follows its signals. */
struct deep_page {
    int16_t signals[QRES_REFERENCES_MAX][DEEP_COUNT];
    int64_t cells[DEEP_COUNT];
    uint8_t bytes[QRES_PAGE_BOUND(DEEP_COUNT, 8) + 1024];
    struct qres_writer out;
};

static void put_step(struct qres_writer *out, unsigned kind, size_t first,
                     size_t second) {
    qres_writer_varint(out, 32 + kind);
    qres_writer_varint(out, 2 * first);
    qres_writer_varint(out, 2 * second);
}

/* Sums the signals as the specification does, for the rows of one series. */
static void put_series(struct deep_page *page, size_t phase,
                       unsigned signal_count) {
    enum { LENGTH = DEEP_COUNT / DEEP_SERIES };
    static int16_t sums[QRES_REFERENCES_MAX][LENGTH];
    static int64_t values[LENGTH];
    static uint8_t leaf[QRES_PAGE_BOUND(LENGTH, 8)];
    const struct qres_column column = {
        .type = QRES_TYPE_I64, .reference_count = (uint8_t)signal_count};
    struct qres_page_input input = {
        .column = &column, .cells = values, .count = LENGTH, .level = 2};
    struct qres_page_summary summary;
    int64_t value = 0;

    memset(sums, 0, sizeof sums);
    for (size_t i = 0, row = 0; i < LENGTH; i++) {
        for (; row <= phase + DEEP_SERIES * i; row++) {
            for (unsigned k = 0; k < signal_count; k++) {
                sums[k][i] = (int16_t)(sums[k][i] + page->signals[k][row]);
                value += page->signals[k][row];
                input.links.references[k] = sums[k];
            }
        }
        page->cells[row - 1] = values[i] = value;
    }
    assert_int_equal(
        qres_page_encode(&input, page_work, leaf, sizeof leaf, &summary),
        QRES_OK);
    put_step(&page->out, QRES_TRANSFORM_PAGE, summary.size, signal_count);
    qres_writer_bytes(&page->out, leaf, summary.size);
}

/* Steps by a key take the most memory. The leaves are at `depth`. */
static int decode_deep_page(unsigned depth) {
    static const unsigned signal_counts[DEEP_SERIES] = {2, QRES_REFERENCES_MAX,
                                                        3};
    static struct deep_page page;
    static int64_t keys[DEEP_COUNT];
    static int64_t cells[DEEP_COUNT];
    const struct qres_column column = {.type = QRES_TYPE_I64,
                                       .reference_count = QRES_REFERENCES_MAX};
    const struct qres_transform_context context = {.cells = {keys},
                                                   .types = {QRES_TYPE_I64},
                                                   .page_work = page_work,
                                                   .work = work};
    struct qres_page_output output = {
        .column = &column, .cells = cells, .count = DEEP_COUNT};
    int result;

    for (size_t i = 0; i < DEEP_COUNT; i++) {
        keys[i] = (int64_t)(i % DEEP_SERIES) << 40;
        for (unsigned k = 0; k < QRES_REFERENCES_MAX; k++) {
            page.signals[k][i] = (int16_t)draw_integer(9);
            output.links.references[k] = page.signals[k];
        }
    }
    qres_writer_init(&page.out, page.bytes, sizeof page.bytes);
    qres_writer_u8(&page.out, QRES_METHOD_TRANSFORMED);
    qres_writer_u8(&page.out, 1); /* the operands */
    for (unsigned i = 1; i < depth; i++) {
        put_step(&page.out, QRES_TRANSFORM_KEY, i + 1 < depth, 1);
    }
    for (size_t i = 0; i < DEEP_SERIES; i++) {
        put_series(&page, i, signal_counts[i]);
    }
    result =
        qres_transform_decode(&output, &context, page.bytes, page.out.position);
    if (result == QRES_OK) {
        assert_memory_equal(cells, page.cells, sizeof cells);
    }
    return result;
}

static void series_share_signal_sums_at_any_depth(void **state) {
    (void)state;
    qres_rng_init(&rng, 1, 0);
    assert_int_equal(decode_deep_page(2), QRES_OK);
    assert_int_equal(decode_deep_page(STEP_DEPTH_MAX), QRES_OK);
    assert_int_equal(decode_deep_page(STEP_DEPTH_MAX + 1), QRES_E_DATA);
}

static void pages_list_their_signals(void **state) {
    enum { LEAF = 32 + QRES_TRANSFORM_PAGE };
    uint8_t page[] = {QRES_METHOD_TRANSFORMED,
                      0,
                      QRES_TRANSFORM_DIVIDE,
                      LEAF,
                      0,
                      0,
                      LEAF,
                      0,
                      2 * 3};

    (void)state;
    assert_int_equal(qres_transform_signals(page, 6), 0);
    assert_int_equal(qres_transform_signals(page, sizeof page), 7);
    page[8] = 2 * 40;
    assert_int_equal(qres_transform_signals(page, sizeof page), 63);
    page[0] = QRES_METHOD_LANES;
    assert_int_equal(qres_transform_signals(page, 6), 63);
    page[0] = QRES_METHOD_CONSTANT;
    assert_int_equal(qres_transform_signals(page, sizeof page), 0);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, formulas_match_soft_floats);
    ROWS_TEST(&rows, sorting_is_stable);
    ROWS_TEST(&rows, wrapping_matches_division);
    ROWS_TEST(&rows, series_share_signal_sums_at_any_depth);
    ROWS_TEST(&rows, pages_list_their_signals);
    return rows_run("transform restore", &rows);
}
