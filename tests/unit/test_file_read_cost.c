/*
 * test_file_read_cost.c: tables use slow methods only where they save enough.
 *
 * Tests: module file. Spec: spec/transforms.md.
 */
#include "internal/encoder_borrow.h"
#include "qres/file.h"
#include "rows.h"

#include <stdlib.h>
#include <string.h>

#define COLUMNS    5
#define SMALL_ROWS 8192
#define SYMBOLS    (1u << QRES_TRANSFORM_SYMBOLS)

/* Columns that `fill` leaves alone are constant. */
struct table {
    void (*fill)(int64_t *first, int64_t *second, size_t rows,
                 unsigned setting);
    unsigned setting;
    uint32_t rows; /* of each of two row groups */
    uint8_t type;
};

/* Of the second row group. */
struct outcome {
    unsigned references;
    unsigned steps; /* of the first column */
    size_t size;
    uint64_t cost; /* the highest of reading one column, in any row group */
};

/* A decoded page. */
struct reading {
    int64_t cells[QRES_ROWS_MAX];
    int16_t signal[QRES_ROWS_MAX];
    uint64_t cost;
    unsigned pages; /* bits of the columns that it needs, including its own */
};

static struct qres_rng rng;
static struct reading readings[COLUMNS];
static struct qres_encoder *encoder;
static int has_text; /* in the first two columns */

static int64_t draw(unsigned bound) {
    return (int64_t)qres_rng_below(&rng, bound);
}

static void read_page(const struct qres_group_view *group,
                      const struct qres_column *columns, unsigned index) {
    static uint64_t page_work[QRES_PAGE_WORK_SIZE(QRES_ROWS_MAX) / 8 + 1];
    static uint64_t work[QRES_TRANSFORM_DECODE_SIZE(QRES_ROWS_MAX) / 8];
    struct reading *own = &readings[index];
    struct qres_transform_context context = {.page_work = page_work,
                                             .work = work};
    struct qres_page_output output = {.column = columns + index,
                                      .cells = own->cells,
                                      .count = group->row_count,
                                      .links.signal = own->signal};
    size_t size;
    const uint8_t *page = qres_group_page(group, index, &size);
    unsigned used = qres_transform_signals(page, size) |
                    qres_transform_operands(page, size);

    own->pages = 1u << index;
    for (unsigned i = 0; i < output.column->reference_count; i++) {
        unsigned source = output.column->references[i];

        output.links.references[i] = readings[source].signal;
        context.cells[i] = readings[source].cells;
        context.types[i] = columns[source].type;
        own->pages |= used >> i & 1 ? readings[source].pages : 0;
    }
    assert_int_equal(qres_transform_decode(&output, &context, page, size),
                     QRES_OK);
    own->cost = page[0] == QRES_METHOD_TRANSFORMED
                    ? qres_transform_cost(&context)
                    : qres_transform_leaf_cost(page, output.count,
                                               output.column->reference_count);
}

/* Decodes a row group, and raises *highest to the cost of each column. */
static void read_group(const struct qres_group_view *group,
                       const struct qres_schema *schema, uint64_t *highest) {
    for (unsigned i = 0; i < COLUMNS * (QRES_DEPTH_MAX + 1); i++) {
        if (qres_schema_depth(schema, i % COLUMNS) == i / COLUMNS) {
            read_page(group, schema->columns, i % COLUMNS);
        }
    }
    for (unsigned i = 0; i < COLUMNS; i++) {
        uint64_t cost = 0;

        for (unsigned j = 0; j < COLUMNS; j++) {
            cost += readings[i].pages >> j & 1 ? readings[j].cost : 0;
        }
        *highest = cost > *highest ? cost : *highest;
    }
}

static struct outcome inspect(const uint8_t *file, size_t size) {
    static int64_t alphabets[COLUMNS * QRES_ALPHABET_MAX];
    struct qres_column columns[COLUMNS];
    const struct qres_schema_space space = {columns, COLUMNS, alphabets,
                                            COLUMNS * QRES_ALPHABET_MAX};
    struct outcome outcome = {0};
    struct qres_schema schema = {0};
    struct qres_chunk_view chunk;

    for (size_t at = QRES_MAGIC_SIZE; at < size; at += chunk.size) {
        struct qres_group_view group;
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
            read_group(&group, &schema, &outcome.cost);
        }
    }
    return outcome;
}

static struct outcome write_table(struct table table, uint8_t transforms) {
    static uint8_t file[1 << 21];
    static int64_t cells[COLUMNS][QRES_ROWS_MAX];
    const struct qres_column columns[COLUMNS] = {{.type = table.type},
                                                 {.type = table.type},
                                                 {.type = QRES_TYPE_I64},
                                                 {.type = QRES_TYPE_I64}};
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = COLUMNS,
                                               .rows = table.rows,
                                               .level = QRES_LEVEL_ARCHIVE,
                                               .blob_max = 1,
                                               .transforms = transforms};
    struct outcome outcome;
    size_t written = 0;
    size_t size;
    void *memory;

    qres_rng_init(&rng, 1, 0);
    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = calloc(size, 1);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    qres_encoder_mark_text(encoder, 0, has_text);
    qres_encoder_mark_text(encoder, 1, has_text);
    for (unsigned group = 0; group < 2; group++) {
        table.fill(qres_encoder_cells(encoder, 0),
                   qres_encoder_cells(encoder, 1), table.rows, table.setting);
        for (unsigned i = 0; i < COLUMNS; i++) {
            memcpy(cells[i], qres_encoder_cells(encoder, i),
                   table.rows * sizeof **cells);
        }
        assert_int_equal(qres_encoder_commit(encoder, table.rows), QRES_OK);
        while (qres_encoder_waits(encoder)) {
            written += qres_encoder_pull(encoder, file + written,
                                         sizeof file - written);
        }
    }
    assert_int_equal(qres_encoder_mended(encoder), 0);
    free(memory);
    outcome = inspect(file, written);
    for (unsigned i = 0; i < COLUMNS; i++) {
        assert_memory_equal(readings[i].cells, cells[i],
                            table.rows * sizeof **cells);
    }
    return outcome;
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

/* Two meters that rise together, in counts scaled by a large odd factor. */
static void fill_meters(int64_t *first, int64_t *second, size_t rows,
                        unsigned common) {
    int64_t level = 0;

    for (size_t i = 0; i < rows; i++) {
        level += draw(common);
        first[i] = (5000 + level + draw(2)) * 66982317 / 100;
        second[i] = (6000 + level + draw(2)) * 66982317 / 100;
    }
}

static void small_tables_keep_references_for_transforms(void **state) {
    struct table table = {fill_meters, 24, 2000, QRES_TYPE_I64};
    struct outcome unpriced = write_table(table, QRES_TRANSFORMS_FAST);
    struct outcome priced = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_int_equal(priced.references, 1);
    assert_in_range(priced.size, 1, unpriced.size);
}

/* Two scaled columns that differ by noise of so many bits. */
static void fill_twins(int64_t *first, int64_t *second, size_t rows,
                       unsigned bits) {
    for (size_t i = 0; i < rows; i++) {
        second[i] = draw(1 << 28);
        first[i] = (second[i] + draw(1u << bits)) * 1000 + 7;
        second[i] = second[i] * 1000 + 7;
    }
}

static void long_formulas_must_save_a_third(void **state) {
    enum { FORMULA = 1 << QRES_TRANSFORM_FORMULA };
    struct table table = {fill_twins, 2, 50000, QRES_TYPE_I64};

    (void)state;
    assert_true(write_table(table, QRES_TRANSFORMS_THOROUGH).steps & FORMULA);
    table.setting = 14;
    assert_false(write_table(table, QRES_TRANSFORMS_THOROUGH).steps & FORMULA);
    table.rows = 20000;
    assert_true(write_table(table, QRES_TRANSFORMS_THOROUGH).steps & FORMULA);
}

static void fill_float_walks(int64_t *first, int64_t *second, size_t rows,
                             unsigned common) {
    fill_walks(first, second, rows, common);
    for (size_t i = 0; i < rows; i++) {
        first[i] =
            qres_int64(qres_decimal_round64(qres_decimal_at(2), first[i]));
        second[i] =
            qres_int64(qres_decimal_round64(qres_decimal_at(2), second[i]));
    }
}

/* The encoder takes the marks on trust, so both columns can be candidates. */
static void text_refers_to_no_floats(void **state) {
    struct table table = {fill_walks, 400, 1000, QRES_TYPE_I64};
    struct table floats = {fill_float_walks, 400, 1000, QRES_TYPE_F64};
    unsigned references[2];

    (void)state;
    assert_int_equal(write_table(floats, QRES_TRANSFORMS_THOROUGH).references,
                     1);
    has_text = 1;
    references[0] = write_table(table, QRES_TRANSFORMS_THOROUGH).references;
    references[1] = write_table(floats, QRES_TRANSFORMS_THOROUGH).references;
    has_text = 0;
    assert_int_equal(references[0], 1);
    assert_int_equal(references[1], 0);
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

static void no_saving_justifies_symbols(void **state) {
    struct table table = {fill_chain, 60, SMALL_ROWS, QRES_TYPE_I64};

    (void)state;
    assert_int_equal(
        write_table(table, QRES_TRANSFORMS_THOROUGH).steps & SYMBOLS, 0);
    assert_int_equal(write_table(table, QRES_TRANSFORMS_FAST).steps & SYMBOLS,
                     0);
}

/* A walk that is interrupted by stretches of an idle value within its range. */
static void fill_idle(int64_t *first, int64_t *second, size_t rows,
                      unsigned length) {
    int64_t level = 0;
    int is_idle = 0;

    for (size_t i = 0; i < rows; i++) {
        is_idle ^= draw(length) == 0;
        level += is_idle ? 0 : draw(16);
        first[i] = is_idle ? 15000 : level;
        second[i] = 0;
    }
}

static void idle_values_are_set_apart(void **state) {
    struct table table = {fill_idle, 4, SMALL_ROWS, QRES_TYPE_I64};
    struct outcome outcome = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_true(outcome.steps >> QRES_TRANSFORM_PARTITION & 1);
    /* A bit for each label, and four for half of the values. */
    assert_in_range(outcome.size, 1, SMALL_ROWS * 7 / 16);
}

/* Codes whose frequencies are unrelated to their values. */
static void fill_codes(int64_t *first, int64_t *second, size_t rows,
                       unsigned range) {
    for (size_t i = 0; i < rows; i++) {
        first[i] = draw(draw(4) != 0 ? 8 : range) * 37 % range;
        second[i] = 0;
    }
}

static void frequent_codes_are_cheap(void **state) {
    struct table table = {fill_codes, 128, SMALL_ROWS, QRES_TYPE_I64};
    struct outcome outcome = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_true(outcome.steps >> QRES_TRANSFORM_DICTIONARY & 1);
    /* Their entropy is 4.7 bits. */
    assert_in_range(outcome.size, 1, SMALL_ROWS * 21 / 32);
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

/* Decimals that passed through float32, and were then printed imprecisely. */
static void fill_widened(int64_t *first, int64_t *second, size_t rows,
                         unsigned period) {
    for (size_t i = 0; i < rows; i++) {
        int64_t level = draw(500);
        double value =
            (double)(float)((double)(level * 66982 / 1000 + 1) / 1000);

        memcpy(&first[i], &value, sizeof value);
        first[i] =
            i >= period ? first[i - period] : first[i] + (level % 7 == 0);
        second[i] = 0;
    }
}

static void widened_floats_are_quick_to_read(void **state) {
    struct table table = {fill_widened, 20011, QRES_ROWS_MAX, QRES_TYPE_F64};
    struct outcome outcome = write_table(table, QRES_TRANSFORMS_THOROUGH);

    (void)state;
    assert_in_range(outcome.cost, 1, 16 * QRES_ROWS_MAX);
    assert_in_range(outcome.size, 1, 20011 * 10 / 8);
}

/* The size of two row groups of one column, which is never linked. */
static size_t write_array(uint8_t memory_fill) {
    static uint8_t file[1 << 16];
    static int64_t unused[SMALL_ROWS];
    const struct qres_column column = {.type = QRES_TYPE_I64};
    const struct qres_encoder_config config = {.columns = &column,
                                               .column_count = 1,
                                               .rows = SMALL_ROWS,
                                               .level = QRES_LEVEL_ARCHIVE,
                                               .transforms =
                                                   QRES_TRANSFORMS_FAST};
    size_t written = 0;
    size_t size;
    void *memory;

    qres_rng_init(&rng, 1, 0);
    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = malloc(size);
    assert_non_null(memory);
    memset(memory, memory_fill, size);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    for (unsigned i = 0; i < 2; i++) {
        fill_grid(qres_encoder_cells(encoder, 0), unused, SMALL_ROWS, 2000);
        assert_int_equal(qres_encoder_commit(encoder, SMALL_ROWS), QRES_OK);
        while (qres_encoder_waits(encoder)) {
            written += qres_encoder_pull(encoder, file, sizeof file);
        }
    }
    free(memory);
    return written;
}

static void old_memory_contents_skip_no_steps(void **state) {
    (void)state;
    assert_int_equal(write_array(0xFF), write_array(0));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, small_tables_keep_references_for_transforms);
    ROWS_TEST(&rows, long_formulas_must_save_a_third);
    ROWS_TEST(&rows, text_refers_to_no_floats);
    ROWS_TEST(&rows, no_saving_justifies_symbols);
    ROWS_TEST(&rows, idle_values_are_set_apart);
    ROWS_TEST(&rows, frequent_codes_are_cheap);
    ROWS_TEST(&rows, repeated_floats_are_matched);
    ROWS_TEST(&rows, widened_floats_are_quick_to_read);
    ROWS_TEST(&rows, old_memory_contents_skip_no_steps);
    return rows_run("read cost", &rows);
}
