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
    for (unsigned kind = 0; kind < STEPS_KIND_COUNT; kind++) {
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
    for (unsigned kind = 0; kind < STEPS_KIND_COUNT; kind++) {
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
        t.page[2] = STEPS_KIND_COUNT;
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

/* Returns the size of a page at the default level. */
static size_t search_archive(unsigned shape, uint8_t is_brief,
                             unsigned skipped) {
    struct trial t;

    trial_init(&t, shape, steps_type(shape), COUNT, 1);
    free(t.input.context.page_work);
    t.input.context.page_work = trial_allocate(QRES_PAGE_WORK_SIZE(COUNT));
    t.input.page.level = QRES_LEVEL_ARCHIVE;
    t.input.page.is_brief = is_brief;
    t.input.is_thorough = !is_brief;
    t.input.plan.is_promising = 1;
    t.input.skipped_steps = (uint16_t)skipped;
    t.output.level_end = 0;
    assert_true(trial_is_lossless(&t));
    assert_int_equal(qres_transform_steps(t.page, t.size) & skipped, 0);
    trial_free(&t);
    return t.size;
}

static void brief_search_loses_little(void **state) {
    (void)state;
    for (unsigned kind = 0; kind < STEPS_KIND_COUNT; kind++) {
        size_t size = search_archive(kind, 0, 1 << QRES_TRANSFORM_SYMBOLS);

        assert_in_range(search_archive(kind, 1, 0), size != 0,
                        size + size / 10);
    }
}

static void screening_finds_long_periods(void **state) {
    struct qres_page_summary summary;
    struct qres_rng rng;
    struct trial t;

    (void)state;
    qres_rng_init(&rng, 1, 0);
    trial_init(&t, QRES_TRANSFORM_PAGE, QRES_TYPE_I64, COUNT, 1);
    free(t.input.context.page_work);
    t.input.context.page_work = trial_allocate(QRES_PAGE_WORK_SIZE(COUNT));
    t.input.page.level = QRES_LEVEL_ARCHIVE;
    t.input.page.is_brief = 1;
    t.input.is_thorough = 0;
    t.input.plan = (struct qres_transform_plan){0};
    for (size_t i = 0; i < COUNT; i++) {
        t.cells[i] =
            i < 360 ? (int64_t)qres_rng_below(&rng, 30000) : t.cells[i - 360];
    }
    assert_int_equal(qres_page_encode(&t.input.page, t.input.context.page_work,
                                      t.page, 8 * COUNT, &summary),
                     QRES_OK);
    t.input.rival_size = summary.size;
    assert_int_equal(
        qres_transform_encode(&t.input, t.page, summary.size / 2, &t.size),
        QRES_OK);
    trial_free(&t);
}

static void skipped_steps_are_not_used(void **state) {
    (void)state;
    for (unsigned kind = QRES_TRANSFORM_SYMBOLS; kind < STEPS_KIND_COUNT;
         kind++) {
        (void)search_archive(kind, 0, 1u << kind);
        (void)search_archive(kind, 1, 1u << kind);
    }
}

static void run_backwards(void *host, qres_task *task, void *context,
                          uint32_t count) {
    (void)host;
    while (count-- != 0) {
        task(context, count, count % 4);
    }
}

enum { GROUP_COUNT = 6, FILE_MAX = 2 * GROUP_COUNT * 9 * COUNT };

/* Two columns whose shape changes after the first row group. Returns the size.
 */
static size_t write_groups(unsigned first, unsigned later, uint32_t workers,
                           uint16_t format, uint8_t *file) {
    static const struct qres_column columns[] = {{.type = QRES_TYPE_I64},
                                                 {.type = QRES_TYPE_I64}};
    const struct qres_encoder_config config = {
        .columns = columns,
        .column_count = 2,
        .rows = COUNT,
        .level = QRES_LEVEL_ARCHIVE,
        .blob_max = 1,
        .crew = {run_backwards, NULL, workers},
        .format = format,
        .transforms =
            format != 0 ? QRES_TRANSFORMS_THOROUGH : QRES_TRANSFORMS_FAST};
    struct qres_encoder *encoder;
    size_t written = 0;
    size_t size;
    void *memory;

    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = trial_allocate(size);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    for (unsigned group = 0; group < GROUP_COUNT; group++) {
        for (unsigned i = 0; i < 2 * COUNT; i++) {
            qres_encoder_cells(encoder, i % 2)[i / 2] = qres_int64(steps_cell(
                group == 0 ? first : later, 2 * group + i % 2, i / 2));
        }
        assert_int_equal(qres_encoder_commit(encoder, COUNT), QRES_OK);
        if (group + 1 == GROUP_COUNT) {
            assert_int_equal(qres_encoder_finish(encoder), QRES_OK);
        }
        while (qres_encoder_waits(encoder)) {
            written +=
                qres_encoder_pull(encoder, file + written, FILE_MAX - written);
        }
    }
    assert_int_equal(qres_encoder_mended(encoder), 0);
    free(memory);
    return written;
}

static void reused_steps_do_not_depend_on_threads(void **state) {
    static uint8_t files[2][FILE_MAX];

    (void)state;
    for (unsigned later = 0; later < STEPS_SHAPE_COUNT; later++) {
        size_t size =
            write_groups(QRES_TRANSFORM_PERIOD, later, 1, 0, files[0]);

        assert_int_equal(
            write_groups(QRES_TRANSFORM_PERIOD, later, 4, 0, files[1]), size);
        assert_memory_equal(files[0], files[1], size);
    }
}

static void outdated_steps_are_replaced(void **state) {
    static uint8_t file[FILE_MAX];
    size_t before =
        write_groups(QRES_TRANSFORM_RUNS, QRES_TRANSFORM_RUNS, 1, 0, file);
    size_t after =
        write_groups(QRES_TRANSFORM_PERIOD, QRES_TRANSFORM_PERIOD, 1, 0, file);

    (void)state;
    assert_in_range(
        write_groups(QRES_TRANSFORM_RUNS, QRES_TRANSFORM_PERIOD, 1, 0, file), 1,
        before / 2 + after);
}

static void quick_pages_respect_the_format(void **state) {
    static uint8_t files[2][FILE_MAX];
    unsigned quick_count = 0;

    (void)state;
    for (unsigned i = 0; i < 2 * STEPS_SHAPE_COUNT; i++) {
        uint16_t format = i % 2 ? QRES_FORMAT_QUICK : QRES_FORMAT_TRANSFORMS;
        size_t size =
            write_groups(i / 2, QRES_TRANSFORM_PAGE, 1, format, files[0]);
        struct qres_chunk_view chunk;

        assert_int_equal(
            write_groups(i / 2, QRES_TRANSFORM_PAGE, 4, format, files[1]),
            size);
        assert_memory_equal(files[0], files[1], size);
        assert_in_range(qres_magic_format(files[0]), 1, format);
        for (size_t at = QRES_MAGIC_SIZE; at < size; at += chunk.size) {
            struct qres_group_view group;
            size_t page_size;

            assert_int_equal(
                qres_chunk_unpack(files[0] + at, size - at, size, &chunk),
                QRES_OK);
            if (chunk.type == QRES_CHUNK_GROUP &&
                qres_group_unpack(&group, chunk.payload, chunk.payload_size,
                                  2) == QRES_OK &&
                *qres_group_page(&group, 0, &page_size) == QRES_METHOD_QUICK) {
                assert_int_equal(qres_magic_format(files[0]),
                                 QRES_FORMAT_QUICK);
                quick_count++;
            }
        }
    }
    assert_true(quick_count != 0);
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
    ROWS_TEST(&rows, brief_search_loses_little);
    ROWS_TEST(&rows, screening_finds_long_periods);
    ROWS_TEST(&rows, skipped_steps_are_not_used);
    ROWS_TEST(&rows, reused_steps_do_not_depend_on_threads);
    ROWS_TEST(&rows, outdated_steps_are_replaced);
    ROWS_TEST(&rows, quick_pages_respect_the_format);
    return rows_run("transform", &rows);
}
