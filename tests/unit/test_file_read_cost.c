/*
 * test_file_read_cost.c: tables use slow methods only where they save enough.
 *
 * Tests: module file. Spec: docs/contributing/design-transforms.md.
 */
#include "qres/file.h"
#include "rows.h"

#include <stdlib.h>

#define COLUMNS    5
#define SMALL_ROWS 8192
#define SYMBOLS    (1u << QRES_TRANSFORM_SYMBOLS)

/* Fills the first two columns. The others are constant. */
struct table {
    void (*fill)(int64_t *first, int64_t *second, size_t rows,
                 unsigned setting);
    unsigned setting;
    uint32_t
        rows; /* of each of two row groups; QRES_ROWS_MAX is a large table */
    uint8_t type;
};

/* Of the second row group, which follows the plans of the first. */
struct outcome {
    unsigned references;
    unsigned steps; /* of the first column */
    size_t size;
};

static struct qres_rng rng;

static int64_t draw(unsigned bound) {
    return (int64_t)qres_rng_below(&rng, bound);
}

static struct outcome inspect(const uint8_t *file, size_t size) {
    static int64_t alphabets[COLUMNS * QRES_ALPHABET_MAX];
    struct qres_column columns[COLUMNS];
    const struct qres_schema_space space = {columns, COLUMNS, alphabets,
                                            COLUMNS * QRES_ALPHABET_MAX};
    struct outcome outcome = {0};
    struct qres_chunk_view chunk;

    for (size_t at = QRES_MAGIC_SIZE; at < size; at += chunk.size) {
        struct qres_group_view group;
        struct qres_schema schema;
        const uint8_t *page;

        assert_int_equal(qres_chunk_unpack(file + at, size - at, size, &chunk),
                         QRES_OK);
        if (chunk.type == QRES_CHUNK_SCHEMA) {
            assert_int_equal(qres_schema_unpack(&schema, &space, chunk.payload,
                                                chunk.payload_size),
                             QRES_OK);
            outcome.references = (unsigned)columns[0].reference_count +
                                 columns[1].reference_count;
        } else if (chunk.type == QRES_CHUNK_GROUP) {
            assert_int_equal(qres_group_unpack(&group, chunk.payload,
                                               chunk.payload_size, COLUMNS),
                             QRES_OK);
            page = qres_group_page(&group, 0, &outcome.size);
            outcome.steps = qres_transform_steps(page, outcome.size);
            outcome.size = chunk.size;
        }
    }
    return outcome;
}

static struct outcome write_table(struct table table, uint8_t transforms) {
    static uint8_t file[1 << 21];
    const struct qres_column columns[COLUMNS] = {{.type = table.type},
                                                 {.type = table.type}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = COLUMNS,
                                               .rows = table.rows,
                                               .level = QRES_LEVEL_ARCHIVE,
                                               .blob_max = 1,
                                               .transforms = transforms};
    struct qres_encoder *encoder;
    size_t written = 0;
    size_t size;
    void *memory;

    qres_rng_init(&rng, 1, 0);
    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = calloc(size, 1);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    for (unsigned group = 0; group < 2; group++) {
        table.fill(qres_encoder_cells(encoder, 0),
                   qres_encoder_cells(encoder, 1), table.rows, table.setting);
        assert_int_equal(qres_encoder_commit(encoder, table.rows), QRES_OK);
        while (qres_encoder_waits(encoder)) {
            written += qres_encoder_pull(encoder, file + written,
                                         sizeof file - written);
        }
    }
    assert_int_equal(qres_encoder_mended(encoder), 0);
    free(memory);
    return inspect(file, written);
}

/* Random walks whose steps share a part of size `common`. */
static void fill_walks(int64_t *first, int64_t *second, size_t rows,
                       unsigned common) {
    first[0] = second[0] = 0;
    for (size_t i = 1; i < rows; i++) {
        int64_t step = draw(2 * common + 1) - common;

        first[i] = first[i - 1] + step + draw(201) - 100;
        second[i] = second[i - 1] + step + draw(201) - 100;
    }
}

static void references_must_save_a_share(void **state) {
    struct table table = {fill_walks, 100, QRES_ROWS_MAX, QRES_TYPE_I64};
    struct outcome unpriced = write_table(table, QRES_TRANSFORMS_FAST);
    struct outcome priced = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_int_equal(unpriced.references, 1);
    assert_int_equal(priced.references, 0);
    assert_in_range(priced.size, unpriced.size, unpriced.size * 49 / 48);
    table.setting = 400;
    assert_int_equal(write_table(table, QRES_TRANSFORMS_THOROUGH).references,
                     1);
}

/* Noise in which `percent` of the values follow from their predecessor. */
static void fill_chain(int64_t *first, int64_t *second, size_t rows,
                       unsigned percent) {
    first[0] = second[0] = 0;
    for (size_t i = 1; i < rows; i++) {
        first[i] =
            draw(100) < percent ? (first[i - 1] * 13 + 7) % 32 : draw(32);
    }
}

static void symbols_must_save_a_share(void **state) {
    struct table table = {fill_chain, 16, SMALL_ROWS, QRES_TYPE_I64};

    (void)state;
    assert_int_equal(
        write_table(table, QRES_TRANSFORMS_THOROUGH).steps & SYMBOLS, 0);
    table.setting = 60;
    assert_int_equal(
        write_table(table, QRES_TRANSFORMS_THOROUGH).steps & SYMBOLS, SYMBOLS);
}

/* A walk of two decimal places that repeats. */
static void fill_repeats(int64_t *first, int64_t *second, size_t rows,
                         unsigned period) {
    int64_t level = 0;

    for (size_t i = 0; i < rows; i++) {
        level += draw(201) - 100;
        first[i] =
            i >= period
                ? first[i - period]
                : qres_int64(qres_decimal_round64(qres_decimal_at(2), level));
        second[i] = 0;
    }
}

static void repeated_floats_are_matched(void **state) {
    struct table table = {fill_repeats, 20011, QRES_ROWS_MAX, QRES_TYPE_F64};

    (void)state;
    assert_true(write_table(table, QRES_TRANSFORMS_THOROUGH).steps >>
                    QRES_TRANSFORM_MATCHES &
                1);
}

/* The counts of a converter, scaled by an odd factor, in runs of four. */
static void fill_grid(int64_t *first, int64_t *second, size_t rows,
                      unsigned levels) {
    for (size_t i = 0; i < rows; i++) {
        first[i] = i % 4 != 0 ? first[i - 1] : draw(levels) * 669823 / 10000;
        second[i] = 0;
    }
}

static void grids_yield_to_faster_steps(void **state) {
    struct table table = {fill_grid, 2000, QRES_ROWS_MAX, QRES_TYPE_I64};
    struct outcome unpriced = write_table(table, QRES_TRANSFORMS_FAST);
    struct outcome priced = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_true(unpriced.steps >> QRES_TRANSFORM_GRID & 1);
    assert_false(priced.steps >> QRES_TRANSFORM_GRID & 1);
    assert_in_range(priced.size, 1, unpriced.size * 13 / 12);
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, references_must_save_a_share);
    ROWS_TEST(&rows, symbols_must_save_a_share);
    ROWS_TEST(&rows, repeated_floats_are_matched);
    ROWS_TEST(&rows, grids_yield_to_faster_steps);
    return rows_run("read cost", &rows);
}
