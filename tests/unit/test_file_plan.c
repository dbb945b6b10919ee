/*
 * test_file_plan.c: plans that pass between row groups and between encoders.
 *
 * Tests: module file. Spec: spec/transforms.md 7.
 */
#include "drawn_steps.h"
#include "internal/encoder_plan.h"
#include "rows.h"

#include <stdlib.h>
#include <string.h>

enum { COLUMNS = 4, ROWS = 1024, GROUPS = 3, PLAN_MAX = 1 << 14 };

/* Shapes besides those of drawn_steps.h. */
enum { OPERAND = STEPS_SHAPE_COUNT, BLURRED_GRID, KEYS, SHAPE_COUNT };

struct series {
    unsigned shape;
    unsigned seed; /* a formula or key needs an OPERAND with the same one */
    uint8_t type;
    uint8_t scale;
    uint8_t has_nulls;
};

struct table {
    struct series groups[GROUPS][COLUMNS];
    uint32_t rows[GROUPS]; /* 0 ends the table */
    uint16_t format;
    uint8_t no_cross;
    uint32_t workers;
};

struct written {
    uint8_t bytes[GROUPS * COLUMNS * 9 * ROWS];
    size_t size;
    uint64_t plan[PLAN_MAX / 8];
    unsigned references; /* in the last row group */
};

static int64_t cell_at(const struct series *series, size_t row) {
    if (series->has_nulls && steps_hash(series->seed + 9, row) % 16 == 0) {
        return qres_type_missing((enum qres_type)series->type);
    }
    if (series->shape == KEYS) {
        return (int64_t)steps_operand(QRES_TRANSFORM_KEY, series->seed, row);
    }
    if (series->shape == BLURRED_GRID) {
        uint64_t noise = steps_hash(series->seed + 8, row);

        return steps_narrow(series->type,
                            steps_cell(QRES_TRANSFORM_GRID, series->seed, row) +
                                (noise % 2 == 0 ? noise >> 58 : 0));
    }
    return steps_narrow(
        series->type,
        series->shape == OPERAND
            ? steps_operand(QRES_TRANSFORM_FORMULA, series->seed, row)
            : steps_cell(series->shape, series->seed, row));
}

static void run_backwards(void *host, qres_task *task, void *context,
                          uint32_t count) {
    (void)host;
    while (count-- != 0) {
        task(context, count, count % 8);
    }
}

static void drain(struct qres_encoder *encoder, struct written *out) {
    while (qres_encoder_waits(encoder)) {
        out->size += qres_encoder_pull(encoder, out->bytes + out->size,
                                       sizeof out->bytes - out->size);
    }
}

static void put_group(struct qres_encoder *encoder, const struct table *table,
                      unsigned group, struct written *out) {
    const struct series *series = table->groups[group];

    for (uint32_t i = 0; group != 0 && i < COLUMNS; i++) {
        const struct series *before = &table->groups[group - 1][i];
        const struct qres_column column = {.type = series[i].type,
                                           .scale = series[i].scale};

        if (column.type != before->type || column.scale != before->scale) {
            assert_int_equal(qres_encoder_flush(encoder), QRES_OK);
            drain(encoder, out);
            assert_int_equal(qres_encoder_change(encoder, i, &column), QRES_OK);
        }
    }
    for (uint32_t i = 0; i < COLUMNS; i++) {
        for (size_t row = 0; row < table->rows[group]; row++) {
            qres_encoder_cells(encoder, i)[row] = cell_at(&series[i], row);
        }
    }
    assert_int_equal(qres_encoder_commit(encoder, table->rows[group]), QRES_OK);
    drain(encoder, out);
}

static void compare_group(const struct qres_decoder *decoder,
                          const struct series *series, struct written *file) {
    file->references = 0;
    for (uint32_t i = 0; i < COLUMNS; i++) {
        const int64_t *cells = qres_decoder_cells(decoder, i);

        file->references +=
            qres_decoder_schema(decoder)->columns[i].reference_count;
        for (size_t row = 0; row < qres_decoder_rows(decoder); row++) {
            assert_true(cells[row] == cell_at(&series[i], row));
        }
    }
}

static void read_table(const struct table *table, struct written *file) {
    const struct qres_decoder_config config = {
        .chunk_max = sizeof file->bytes,
        .cell_max = 2 * QRES_TRANSFORM_CELLS * ROWS,
        .column_max = COLUMNS,
        .alphabet_max = COLUMNS * ROWS};
    struct qres_decoder *decoder;
    enum qres_event event = QRES_EVENT_MORE;
    unsigned group = 0;
    size_t size;
    void *memory;

    assert_int_equal(qres_decoder_size(&config, &size), QRES_OK);
    memory = malloc(size);
    assert_int_equal(qres_decoder_init(&decoder, &config, memory, size),
                     QRES_OK);
    for (size_t at = 0; event != QRES_EVENT_END;) {
        if (event == QRES_EVENT_MORE) {
            assert_int_equal(qres_decoder_push(decoder, file->bytes + at,
                                               file->size - at, &size),
                             QRES_OK);
            assert_true(size != 0);
            at += size;
        }
        assert_int_equal(qres_decoder_next(decoder, &event), QRES_OK);
        if (event == QRES_EVENT_GROUP) {
            assert_int_equal(qres_decoder_rows(decoder), table->rows[group]);
            compare_group(decoder, table->groups[group++], file);
        }
    }
    assert_true(group == GROUPS || table->rows[group] == 0);
    free(memory);
}

/* Encodes a table, by a plan unless that is NULL, and decodes it. */
static void write_table(const struct table *table, const void *plan,
                        struct written *out) {
    struct qres_column columns[COLUMNS] = {{0}};
    const struct qres_encoder_config config = {
        .columns = columns,
        .column_count = COLUMNS,
        .rows = ROWS,
        .level = QRES_LEVEL_ARCHIVE,
        .no_cross = table->no_cross,
        .crew = {run_backwards, NULL, table->workers},
        .format = table->format != 0 ? table->format : QRES_FORMAT_QUICK,
        .transforms = QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    size_t size;
    void *memory;

    for (unsigned i = 0; i < COLUMNS; i++) {
        columns[i].type = table->groups[0][i].type;
        columns[i].scale = table->groups[0][i].scale;
    }
    assert_int_equal(qres_encoder_size(&config, &size), QRES_OK);
    memory = malloc(size);
    assert_int_equal(qres_encoder_init(&encoder, &config, memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    assert_int_equal(qres_encoder_plan_size(encoder), 0);
    if (plan != NULL) {
        qres_encoder_plan_load(encoder, plan);
    }
    out->size = 0;
    for (unsigned group = 0; group < GROUPS && table->rows[group]; group++) {
        put_group(encoder, table, group, out);
    }
    assert_int_equal(qres_encoder_finish(encoder), QRES_OK);
    drain(encoder, out);
    assert_int_equal(qres_encoder_mended(encoder), 0);
    assert_in_range(qres_magic_format(out->bytes), 1, config.format);
    assert_in_range(qres_encoder_plan_size(encoder), 1, PLAN_MAX);
    qres_encoder_plan_save(encoder, out->plan);
    free(memory);
    read_table(table, out);
}

/* The second column is a formula of column `source`, which is 0 or 2. */
static void relate(struct series *series, unsigned seed, unsigned source) {
    series[0] = (struct series){OPERAND, seed, QRES_TYPE_I64, 0, 0};
    series[1] = (struct series){QRES_TRANSFORM_FORMULA, seed + source,
                                QRES_TYPE_I64, 0, 0};
    series[2] = (struct series){OPERAND, seed + 2, QRES_TYPE_I64, 0, 0};
    series[3] = (struct series){QRES_TRANSFORM_RUNS, seed, QRES_TYPE_I64, 0, 0};
}

static struct written first, second, third;

static void similar_tables_lose_little(void **state) {
    (void)state;
    for (unsigned shape = 0; shape < STEPS_SHAPE_COUNT; shape++) {
        struct table table = {.rows = {ROWS}};

        for (unsigned seed = 1; seed <= 11; seed += 10) {
            relate(table.groups[0], seed, 0);
            table.groups[0][3] =
                (struct series){shape, seed, steps_type(shape), 0, seed != 1};
            write_table(&table, NULL, seed == 1 ? &first : &second);
        }
        write_table(&table, first.plan, &third);
        assert_in_range(third.size, 1, second.size + second.size / 12);
    }
}

/* A search would give constant columns no references. */
static void a_plan_replaces_the_search(void **state) {
    struct table table = {.rows = {ROWS}};

    (void)state;
    relate(table.groups[0], 1, 0);
    write_table(&table, NULL, &first);
    table.groups[0][0].shape = QRES_TRANSFORM_CONSTANT;
    table.groups[0][1].shape = QRES_TRANSFORM_CONSTANT;
    write_table(&table, NULL, &second);
    write_table(&table, first.plan, &third);
    assert_int_equal(second.references, 0);
    assert_int_not_equal(third.references, 0);
}

static void a_change_of_format_keeps_other_relations(void **state) {
    struct table table = {.rows = {ROWS, ROWS}};

    (void)state;
    relate(table.groups[0], 1, 0);
    relate(table.groups[1], 11, 0);
    table.groups[1][0].shape = QRES_TRANSFORM_CONSTANT;
    table.groups[1][1].shape = QRES_TRANSFORM_CONSTANT;
    table.groups[1][3].scale = 2;
    write_table(&table, NULL, &first);
    assert_int_not_equal(first.references, 0);
}

static void lost_relations_are_renewed(void **state) {
    struct table table = {.rows = {ROWS, ROWS, ROWS}};

    (void)state;
    for (unsigned group = 0; group < GROUPS; group++) {
        relate(table.groups[group], 10 * group, 0);
    }
    write_table(&table, NULL, &first);
    relate(table.groups[2], 20, 2);
    table.workers = 8;
    write_table(&table, NULL, &second);
    assert_in_range(second.size, 1, first.size + first.size / 32);
}

static void idle_columns_get_relations_later(void **state) {
    struct table table = {.rows = {ROWS, ROWS}};

    (void)state;
    relate(table.groups[0], 1, 0);
    relate(table.groups[1], 11, 0);
    table.groups[0][1].shape = QRES_TRANSFORM_DELTA;
    write_table(&table, NULL, &first);
    assert_int_not_equal(first.references, 0);
}

/* The search finds no grid in the second row group. */
static void a_worse_search_keeps_the_plan(void **state) {
    struct table table = {.rows = {ROWS, ROWS, ROWS}};

    (void)state;
    for (unsigned group = 0; group < GROUPS; group++) {
        for (unsigned i = 0; i < COLUMNS; i++) {
            table.groups[group][i] = (struct series){
                i == 0 ? QRES_TRANSFORM_GRID : QRES_TRANSFORM_CONSTANT,
                10 * group, QRES_TYPE_I64, 0, 0};
        }
    }
    write_table(&table, NULL, &first);
    table.groups[1][0].shape = BLURRED_GRID;
    write_table(&table, NULL, &second);
    assert_in_range(second.size, first.size, first.size + first.size / 5);
}

/* Neither table's pages grow under the plan of the first. */
static void easier_tables_are_searched(void **state) {
    struct table table = {.rows = {ROWS}};

    (void)state;
    for (unsigned i = 0; i < COLUMNS; i++) {
        table.groups[0][i] =
            (struct series){OPERAND, 10 * i, QRES_TYPE_I64, 0, 0};
    }
    write_table(&table, NULL, &first);
    table.groups[0][3].shape = QRES_TRANSFORM_MATCHES;
    write_table(&table, NULL, &second);
    write_table(&table, first.plan, &third);
    assert_in_range(third.size, 1, second.size + second.size / 32);

    table.groups[0][1].shape = STEPS_NOISE;
    write_table(&table, NULL, &first);
    table.groups[0][1] =
        (struct series){QRES_TRANSFORM_KEY, 0, QRES_TYPE_I64, 0, 0};
    table.groups[0][0] = (struct series){KEYS, 0, QRES_TYPE_I64, 0, 0};
    write_table(&table, NULL, &second);
    write_table(&table, first.plan, &third);
    assert_in_range(third.size, 1, second.size + second.size / 32);
}

static unsigned draw(struct qres_rng *rng, unsigned bound) {
    return (unsigned)qres_rng_below(rng, bound);
}

/* Changes a third of the columns, and the values of all. */
static void mutate(struct qres_rng *rng, struct series *series) {
    static const uint8_t types[] = {QRES_TYPE_I64, QRES_TYPE_I64,
                                    QRES_TYPE_I64, QRES_TYPE_I16,
                                    QRES_TYPE_F32, QRES_TYPE_F64};
    unsigned seed = draw(rng, 1000);

    for (unsigned i = 0; i < COLUMNS; i++) {
        series[i].seed = seed + (i == 2 ? 2 : 0);
        series[i].has_nulls = draw(rng, 4) == 0;
        if (draw(rng, 3) == 0) {
            series[i].shape = draw(rng, SHAPE_COUNT);
        }
        if (draw(rng, 6) == 0) {
            series[i].type = types[draw(rng, sizeof types)];
            series[i].scale = series[i].type == QRES_TYPE_I64 && draw(rng, 2);
        }
    }
}

static void any_plan_restores_any_table(void **state) {
    const char *wanted = getenv("QRES_PLAN_TABLES");
    unsigned count = wanted != NULL ? (unsigned)strtoul(wanted, NULL, 10) : 40;
    struct series series[COLUMNS];
    struct qres_rng rng;

    (void)state;
    print_message("seed 1, %u tables\n", count);
    qres_rng_init(&rng, 1, 0);
    for (unsigned n = 0; n < count; n++) {
        struct table table = {.no_cross = draw(&rng, 8) == 0};

        table.format = draw(&rng, 8) == 0 ? QRES_FORMAT_TRANSFORMS : 0;
        if (n % 4 == 0) {
            relate(series, n, 0);
        }
        for (unsigned group = 0; group < GROUPS; group++) {
            memcpy(table.groups[group], series, sizeof series);
            table.rows[group] = 1 + draw(&rng, ROWS >> draw(&rng, 8) / 6 * 3);
            mutate(&rng, series);
        }
        write_table(&table, n != 0 ? first.plan : NULL, &second);
        table.workers = 8;
        write_table(&table, n != 0 ? first.plan : NULL, &first);
        assert_int_equal(first.size, second.size);
        assert_memory_equal(first.bytes, second.bytes, first.size);
    }
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, similar_tables_lose_little);
    ROWS_TEST(&rows, a_plan_replaces_the_search);
    ROWS_TEST(&rows, a_change_of_format_keeps_other_relations);
    ROWS_TEST(&rows, lost_relations_are_renewed);
    ROWS_TEST(&rows, idle_columns_get_relations_later);
    ROWS_TEST(&rows, a_worse_search_keeps_the_plan);
    ROWS_TEST(&rows, easier_tables_are_searched);
    ROWS_TEST(&rows, any_plan_restores_any_table);
    return rows_run("plan", &rows);
}
