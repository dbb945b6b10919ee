/*
 * test_file_transform.c: the choice of steps, round trips and malformed pages.
 *
 * Tests: module transform. Spec: spec/transforms.md.
 */
#include "qres/file.h"
#include "rows.h"
#include "transform_round.h"

#define COUNT 1024

/* Returns the steps of the page, or 0 if none was found. */
static unsigned round_trip(unsigned shape, unsigned type, size_t count) {
    struct trial t;
    unsigned steps;

    trial_init(&t, shape, type, count, 1);
    assert_true(trial_is_lossless(&t));
    steps = qres_transform_steps(t.page, t.size);
    trial_free(&t);
    return steps;
}

static void each_step_is_chosen(void **state) {
    unsigned missing = 0;

    (void)state;
    for (unsigned kind = 0; kind < QRES_TRANSFORM_COUNT; kind++) {
        missing |= ~round_trip(kind, steps_type(kind), COUNT) & 1u << kind;
    }
    assert_int_equal(missing, 0);
}

static void noise_is_not_transformed(void **state) {
    (void)state;
    assert_int_equal(round_trip(STEPS_NOISE, QRES_TYPE_I64, COUNT), 0);
}

static void extremes_round_trip(void **state) {
    (void)state;
    for (unsigned type = 0; type < QRES_TYPE_BYTES; type++) {
        assert_true(round_trip(STEPS_EXTREME, type, 300) != 0);
    }
}

static void counts_round_trip(void **state) {
    static const size_t counts[] = {1,   2,   23,   24,           25,
                                    255, 256, 4097, QRES_ROWS_MAX};

    (void)state;
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        assert_true(
            round_trip(QRES_TRANSFORM_CONSTANT, QRES_TYPE_I64, counts[i]) != 0);
        (void)round_trip(QRES_TRANSFORM_RUNS, QRES_TYPE_I64, counts[i]);
    }
}

static void malformed_pages_are_rejected(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < QRES_TRANSFORM_COUNT; kind++) {
        struct trial t;

        trial_init(&t, kind, steps_type(kind), 256, 1);
        assert_true(trial_is_lossless(&t) && t.size != 0);
        for (size_t size = 0; size < t.size; size += 1 + size / 2) {
            assert_true(trial_decode(&t, t.page, size) < 0);
        }
        t.page[t.size] = 0;
        assert_int_equal(trial_decode(&t, t.page, t.size + 1), QRES_E_DATA);
        t.page[1] ^= 2; /* an operand that the column lacks */
        assert_int_equal(trial_decode(&t, t.page, t.size), QRES_E_DATA);
        t.page[1] ^= 2;
        t.page[2] = QRES_TRANSFORM_COUNT;
        assert_int_equal(trial_decode(&t, t.page, t.size), QRES_E_VERSION);
        memset(t.page + 2, QRES_TRANSFORM_DELTA, 10); /* one too deep */
        t.page[12] = QRES_TRANSFORM_CONSTANT;
        assert_int_equal(trial_decode(&t, t.page, 13), QRES_E_DATA);
        trial_free(&t);
    }
}

static void floats_require_a_base(void **state) {
    struct trial t;

    (void)state;
    trial_init(&t, QRES_TRANSFORM_CONSTANT, QRES_TYPE_F64, COUNT, 1);
    assert_true(trial_is_lossless(&t) && t.size != 0);
    t.column.front.base = QRES_BASE_NATIVE;
    assert_int_equal(trial_decode(&t, t.page, t.size), QRES_E_DATA);
    trial_free(&t);
}

static void drain(struct qres_encoder *encoder) {
    uint8_t bytes[256];

    while (qres_encoder_pull(encoder, bytes, sizeof bytes) != 0) {
    }
}

static void wide_table_passes_self_check(void **state) {
    enum { WIDTH = 70, HEIGHT = QRES_TRANSFORM_ROWS_MIN };
    static struct qres_column columns[WIDTH];
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = WIDTH,
                                               .rows = HEIGHT,
                                               .level = QRES_LEVEL_EDGE,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    size_t size;
    void *memory;

    (void)state;
    for (unsigned i = 0; i < WIDTH; i++) {
        columns[i].type = steps_type(i % STEPS_SHAPE_COUNT);
    }
    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = trial_allocate(size);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    drain(encoder);
    for (unsigned i = 0; i < WIDTH; i++) {
        int64_t *cells = qres_encoder_cells(encoder, i);

        for (size_t row = 0; row < HEIGHT; row++) {
            cells[row] =
                qres_int64(steps_cell(i % STEPS_SHAPE_COUNT, i / 32, row));
        }
    }
    assert_int_equal(qres_encoder_commit(encoder, HEIGHT), QRES_OK);
    drain(encoder);
    assert_int_equal(qres_encoder_finish(encoder), QRES_OK);
    drain(encoder);
    assert_int_equal(qres_encoder_mended(encoder), 0);
    free(memory);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, each_step_is_chosen);
    ROWS_TEST(&rows, noise_is_not_transformed);
    ROWS_TEST(&rows, extremes_round_trip);
    ROWS_TEST(&rows, counts_round_trip);
    ROWS_TEST(&rows, malformed_pages_are_rejected);
    ROWS_TEST(&rows, floats_require_a_base);
    ROWS_TEST(&rows, wide_table_passes_self_check);
    return rows_run("transform", &rows);
}
