/*
 * test_file_pipeline.c: whole files at the levels standard and archive.
 *
 * Tests: module file. Spec: spec/pipeline.md.
 */
#include "drawn_pipeline.h"
#include "qres/file.h"
#include "rows.h"

#include <stdlib.h>
#include <string.h>

enum { COLUMNS = 4, GROUPS = 3, ROWS = 8192, DEVICES = 12 };

struct group {
    int64_t cells[COLUMNS][ROWS];
    uint8_t types[COLUMNS];
    uint32_t rows; /* 0 ends the table */
};

struct written {
    uint8_t bytes[GROUPS * COLUMNS * 9 * ROWS];
    size_t size;
    size_t page_sizes[COLUMNS]; /* in the last row group */
    uint8_t methods[COLUMNS];   /* likewise */
};

static const uint8_t levels[] = {QRES_LEVEL_STANDARD, QRES_LEVEL_ARCHIVE};

static struct group groups[GROUPS];
static struct written first, second;
static struct qres_rng rng;

static int64_t draw(unsigned bound) {
    return (int64_t)qres_rng_below(&rng, bound);
}

/* Makes the table one row group of zeros, and returns a test's level. */
static uint8_t begin_table(void **state, uint32_t rows) {
    memset(groups, 0, sizeof groups);
    for (unsigned i = 0; i < GROUPS; i++) {
        memset(groups[i].types, QRES_TYPE_I64, COLUMNS);
    }
    groups[0].rows = rows;
    qres_rng_init(&rng, 1, 0);
    return *(const uint8_t *)*state;
}

static void fill_column(struct group *group, unsigned column, unsigned shape,
                        unsigned seed) {
    for (size_t row = 0; row < group->rows; row++) {
        group->cells[column][row] =
            pipeline_cell(shape, group->types[column], seed, row);
    }
}

static void run_backwards(void *host, qres_task *task, void *context,
                          uint32_t count) {
    while (count-- != 0) {
        task(context, count, count % *(uint32_t *)host);
    }
}

static void drain(struct qres_encoder *encoder, struct written *out) {
    while (qres_encoder_waits(encoder)) {
        out->size += qres_encoder_pull(encoder, out->bytes + out->size,
                                       sizeof out->bytes - out->size);
    }
}

static struct qres_encoder *begin_file(const struct qres_encoder_config *config,
                                       void **memory, struct written *out) {
    struct qres_encoder *encoder;
    size_t size;

    assert_int_equal(qres_encoder_size(config, &size), QRES_OK);
    *memory = malloc(size);
    assert_int_equal(qres_encoder_init(&encoder, config, *memory, size),
                     QRES_OK);
    qres_encoder_check(encoder);
    out->size = 0;
    return encoder;
}

static void end_file(struct qres_encoder *encoder, void *memory,
                     struct written *out) {
    assert_int_equal(qres_encoder_finish(encoder), QRES_OK);
    drain(encoder, out);
    assert_int_equal(qres_encoder_mended(encoder), 0);
    free(memory);
}

static void put_group(struct qres_encoder *encoder, const struct group *group,
                      struct written *out) {
    for (uint32_t i = 0; group != groups && i < COLUMNS; i++) {
        const struct qres_column column = {.type = group->types[i]};

        if (column.type != group[-1].types[i]) {
            assert_int_equal(qres_encoder_flush(encoder), QRES_OK);
            drain(encoder, out);
            assert_int_equal(qres_encoder_change(encoder, i, &column), QRES_OK);
        }
    }
    for (uint32_t i = 0; i < COLUMNS; i++) {
        memcpy(qres_encoder_cells(encoder, i), group->cells[i],
               group->rows * sizeof(int64_t));
    }
    assert_int_equal(qres_encoder_commit(encoder, group->rows), QRES_OK);
    drain(encoder, out);
}

/* Decodes a file, and compares it with the table. */
static void read_table(const struct written *file) {
    const struct qres_decoder_config config = {
        .chunk_max = sizeof file->bytes,
        .cell_max = (COLUMNS + QRES_TRANSFORM_CELLS) * ROWS,
        .column_max = COLUMNS};
    enum qres_event event = QRES_EVENT_MORE;
    const struct group *group = groups;
    struct qres_decoder *decoder;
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
        for (uint32_t i = 0; event == QRES_EVENT_GROUP && i < COLUMNS; i++) {
            assert_int_equal(qres_decoder_rows(decoder), group->rows);
            assert_true(memcmp(qres_decoder_cells(decoder, i), group->cells[i],
                               group->rows * sizeof(int64_t)) == 0);
        }
        group += event == QRES_EVENT_GROUP;
    }
    assert_true(group == groups + GROUPS || group->rows == 0);
    free(memory);
}

static void list_pages(struct written *file, uint32_t column_count) {
    struct qres_chunk_view chunk;

    for (size_t at = QRES_MAGIC_SIZE; at < file->size; at += chunk.size) {
        struct qres_group_view view;

        assert_int_equal(qres_chunk_unpack(file->bytes + at, file->size - at,
                                           file->size, &chunk),
                         QRES_OK);
        if (chunk.type != QRES_CHUNK_GROUP) {
            continue;
        }
        assert_int_equal(qres_group_unpack(&view, chunk.payload,
                                           chunk.payload_size, column_count),
                         QRES_OK);
        for (uint32_t i = 0; i < COLUMNS; i++) {
            file->methods[i] = *qres_group_page(&view, i, &file->page_sizes[i]);
        }
    }
}

/* Encodes the table, and checks that the file restores it. */
static void write_table(uint8_t level, uint32_t workers, struct written *out) {
    struct qres_column columns[COLUMNS] = {{0}};
    const struct qres_encoder_config config = {
        .columns = columns,
        .column_count = COLUMNS,
        .rows = groups[0].rows,
        .level = level,
        .crew = {run_backwards, &workers, workers},
        .format = QRES_FORMAT_PIPELINE,
        .transforms = QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    void *memory;

    for (unsigned i = 0; i < COLUMNS; i++) {
        columns[i].type = groups[0].types[i];
    }
    encoder = begin_file(&config, &memory, out);
    for (unsigned i = 0; i < GROUPS && groups[i].rows != 0; i++) {
        put_group(encoder, &groups[i], out);
    }
    end_file(encoder, memory, out);
    assert_int_equal(qres_magic_format(out->bytes), level == QRES_LEVEL_QUICK
                                                        ? QRES_FORMAT_QUICK
                                                        : QRES_FORMAT_PIPELINE);
    read_table(out);
    list_pages(out, COLUMNS);
}

/* Columns may change their shape and type. The last row group is short. */
static void draw_table(unsigned seed) {
    static const uint32_t counts[] = {1,   2,   16,  24,   64,  128,
                                      255, 256, 257, 1000, 2049};
    uint32_t rows = counts[seed % (sizeof counts / sizeof *counts)];
    unsigned shapes[COLUMNS] = {seed % 2 ? PIPELINE_NULL_KEYS : PIPELINE_KEYS,
                                QRES_TRANSFORM_KEY, PIPELINE_OPERAND,
                                QRES_TRANSFORM_FORMULA};

    qres_rng_init(&rng, seed, 0);
    for (unsigned i = 0; i < GROUPS; i++) {
        groups[i].rows = i + 1 < GROUPS ? rows : 1 + (uint32_t)draw(rows);
        for (unsigned column = 0; column < COLUMNS; column++) {
            groups[i].types[column] =
                i == 0 ? QRES_TYPE_I64 : groups[i - 1].types[column];
            if (draw(3) == 0) {
                shapes[column] = (unsigned)draw(PIPELINE_SHAPE_COUNT);
            }
            if (draw(i == 0 ? 2 : 8) == 0) {
                groups[i].types[column] = (uint8_t)draw(QRES_TYPE_BYTES);
            }
            fill_column(&groups[i], column, shapes[column], seed + i);
        }
    }
}

static void tables_round_trip_on_any_threads(void **state) {
    uint8_t level = begin_table(state, 0);

    for (unsigned seed = 0; seed < 88 / THINNED; seed++) {
        draw_table(seed);
        write_table(level, 1, &first);
        for (uint32_t workers = 2; workers <= 5; workers += 3) {
            write_table(level, workers, &second);
            if (first.size != second.size ||
                memcmp(first.bytes, second.bytes, first.size) != 0) {
                fail_msg("seed %u, %u workers", seed, (unsigned)workers);
            }
        }
    }
}

/* Devices report in turn, and miss some ticks. */
static void fill_devices(struct group *group) {
    int64_t readings[DEVICES][2];

    for (unsigned device = 0; device < DEVICES; device++) {
        readings[device][0] = draw(9000);
        readings[device][1] = draw(90000);
    }
    for (uint32_t row = 0, turn = 0; row < group->rows; turn++) {
        int64_t *reading = readings[turn % DEVICES];

        if (draw(20) != 0) {
            group->cells[0][row] = 1700000000 + turn / DEVICES * 60;
            group->cells[1][row] = turn % DEVICES;
            group->cells[2][row] = reading[0] += draw(21) - 10;
            group->cells[3][row++] = reading[1] += draw(201) - 100;
        }
    }
}

static void devices_cost_little_in_time_order(void **state) {
    uint8_t level = begin_table(state, ROWS);
    struct group *mixed = &groups[1];
    size_t next = 0;

    fill_devices(groups);
    write_table(level, 1, &first);
    *mixed = groups[0];
    mixed->rows = 0;
    for (size_t i = 0; i < (size_t)DEVICES * ROWS; i++) {
        if (mixed->cells[1][i % ROWS] != (int64_t)(i / ROWS)) {
            continue;
        }
        for (unsigned column = 0; column < COLUMNS; column++) {
            groups[0].cells[column][next] = mixed->cells[column][i % ROWS];
        }
        next++;
    }
    write_table(level, 1, &second);
    assert_in_range(93 * first.size, 1, 100 * second.size);
}

/* Each of 6 sites has 8 devices, whose readings change by under 5 bits. */
static void fill_sites(unsigned gap_share) {
    int64_t readings[48];

    for (unsigned series = 0; series < 48; series++) {
        readings[series] = draw(900000);
    }
    for (uint32_t row = 0, turn = 0; row < groups->rows; turn++) {
        if (gap_share == 0 || draw(gap_share) != 0) {
            groups->cells[0][row] = turn / 8 % 6;
            groups->cells[1][row] = turn % 8;
            groups->cells[2][row++] = readings[turn % 48] += draw(21) - 10;
        }
    }
}

static void two_columns_name_a_device(void **state) {
    uint8_t level = begin_table(state, ROWS);

    fill_sites(5);
    write_table(level, 1, &first);
    assert_in_range(first.page_sizes[2], 1, ROWS * 5 / 8);
}

/* The second column barely changes for each device, so it resembles a key. */
static void three_columns_name_a_device(void **state) {
    uint8_t level = begin_table(state, ROWS);
    int64_t readings[60];

    for (unsigned series = 0; series < 60; series++) {
        readings[series] = draw(900000);
    }
    for (size_t row = 0; row < ROWS; row++) {
        int64_t series = draw(60);

        groups->cells[0][row] = series / 15;
        groups->cells[1][row] = series / 5 % 3;
        groups->cells[2][row] = series % 5;
        groups->cells[3][row] = readings[series] += draw(4);
    }
    write_table(level, 1, &first);
    assert_in_range(first.page_sizes[3], 1, ROWS * 3 / 8);
}

/* Meters that rise by 2 bits, with dropouts or with three states. */
static void dropouts_cost_only_their_positions(void **state) {
    uint8_t level = begin_table(state, ROWS);
    int64_t readings[3] = {1000000, 0, 20000};
    int64_t states[3] = {0, 200000, 500000};

    for (size_t row = 0; row < ROWS; row++) {
        for (unsigned i = 0; i < 3; i++) {
            groups->cells[i][row] = draw(5) == 0 ? 0 : (readings[i] += draw(4));
        }
        groups->cells[2][row] = draw(5) == 0 ? 65535 : groups->cells[2][row];
        groups->cells[3][row] = states[draw(3)] += draw(4);
    }
    write_table(level, 1, &first);
    for (unsigned i = 0; i < COLUMNS; i++) {
        assert_in_range(first.page_sizes[i], 1, ROWS * 4 / 8);
    }
}

static void cycles_of_flags_are_stored_once(void **state) {
    enum { CYCLE = 2500 };
    uint8_t level = begin_table(state, ROWS);

    for (size_t row = 0; row < ROWS; row++) {
        groups->cells[0][row] = row % 7 < 2;
        groups->cells[1][row] = row % 5 == 0;
        groups->cells[2][row] = row % 7 < 3 && row < ROWS - 500;
        groups->cells[3][row] =
            row < CYCLE ? draw(2) : groups->cells[3][row - CYCLE];
    }
    write_table(level, 1, &first);
    for (unsigned i = 0; i < 3; i++) {
        assert_in_range(first.page_sizes[i], 1, 80);
    }
    assert_in_range(first.page_sizes[3], 1, CYCLE * 3 / 16);
}

static void unnamed_devices_take_turns(void **state) {
    uint8_t level = begin_table(state, ROWS);

    fill_sites(0);
    for (size_t row = 0; row < ROWS; row++) {
        groups->cells[0][row] = 0;
        groups->cells[1][row] =
            row < 48 ? draw(400) : groups->cells[1][row - 48] + draw(3) - 1;
    }
    write_table(level, 1, &first);
    assert_in_range(first.page_sizes[2], 1, ROWS * 5 / 8);
}

/* Each hour's value often equals that of the day before. */
static void a_daily_cycle_drifts(void **state) {
    uint8_t level = begin_table(state, ROWS);

    for (size_t row = 0; row < ROWS; row++) {
        groups->cells[0][row] =
            row < 24 ? draw(300) : groups->cells[0][row - 24] + draw(3) - 1;
    }
    write_table(level, 1, &first);
    assert_in_range(first.page_sizes[0], 1, ROWS * 2 / 8);
}

static void a_long_cycle_is_stored_once(void **state) {
    enum { CYCLE = 2500 };
    uint8_t level = begin_table(state, ROWS);

    for (size_t row = 0; row < ROWS; row++) {
        groups->cells[0][row] =
            row < CYCLE ? draw(65536) : groups->cells[0][row - CYCLE];
    }
    write_table(level, 1, &first);
    assert_in_range(first.page_sizes[0], 1, CYCLE * 9 / 4);
}

/* One of the first `count` columns must be derived from the others. */
static void expect_one_cheap_page(const struct written *file, unsigned count) {
    size_t least = SIZE_MAX;
    size_t most = 0;

    for (unsigned i = 0; i < count; i++) {
        least = file->page_sizes[i] < least ? file->page_sizes[i] : least;
        most = file->page_sizes[i] > most ? file->page_sizes[i] : most;
    }
    assert_in_range(least, 1, most / 20);
}

static void a_delayed_copy_costs_little(void **state) {
    uint8_t level = begin_table(state, ROWS);

    for (size_t row = 1; row < ROWS; row++) {
        groups->cells[0][row] = groups->cells[0][row - 1] + draw(2001) - 1000;
        groups->cells[1][row] = groups->cells[0][row - 1];
    }
    write_table(level, 1, &first);
    expect_one_cheap_page(&first, 2);
}

static void fill_product(struct group *group, unsigned target) {
    for (size_t row = 0; row < group->rows; row++) {
        int64_t volts = 2000 + draw(500);
        int64_t amperes = 100 + draw(3000);

        group->cells[target][row] = volts * amperes;
        group->cells[(target + 1) % 3][row] = volts;
        group->cells[(target + 2) % 3][row] = amperes;
    }
}

static void a_product_costs_little(void **state) {
    uint8_t level = begin_table(state, ROWS);

    fill_product(groups, 2);
    write_table(level, 1, &first);
    expect_one_cheap_page(&first, 3);
}

static void relations_are_renewed(void **state) {
    uint8_t level = begin_table(state, ROWS / 4);

    groups[1].rows = groups[2].rows = ROWS / 4;
    /* The first row group is constant. */
    fill_product(&groups[1], 2);
    fill_product(&groups[2], 0);
    write_table(level, 1, &first);
    expect_one_cheap_page(&first, 3);
}

/* Parts of a column differ, so that no sample stands for all of it. */
static void no_page_exceeds_a_quick_page(void **state) {
    uint8_t level = begin_table(state, ROWS / 2);
    unsigned excess_count = 0;

    for (unsigned seed = 0; seed < PIPELINE_SHAPE_COUNT; seed += THINNED) {
        for (size_t i = 0; i < COLUMNS * groups->rows; i++) {
            size_t row = i / COLUMNS;
            uint64_t part = steps_hash(seed, row >> (5 + 2 * (i % COLUMNS)));

            groups->cells[i % COLUMNS][row] =
                pipeline_cell(part % 2 != 0 ? seed : PIPELINE_WAVE,
                              QRES_TYPE_I64, seed + i % COLUMNS, row);
        }
        write_table(QRES_LEVEL_QUICK, 1, &first);
        write_table(level, 1, &second);
        for (unsigned i = 0; i < COLUMNS; i++) {
            if (second.page_sizes[i] > first.page_sizes[i]) {
                print_error("seed %u, column %u: %zu bytes, quick %zu\n", seed,
                            i, second.page_sizes[i], first.page_sizes[i]);
                excess_count++;
            }
        }
    }
    assert_int_equal(excess_count, 0);
}

/* Noise whose scale changes with each block of a quick page. */
static void a_smaller_quick_page_wins(void **state) {
    uint8_t level = begin_table(state, ROWS);

    for (size_t row = 0; row < ROWS; row++) {
        uint64_t mask = ((uint64_t)2 << steps_hash(1, row / 32) % 24) - 1;

        groups->cells[0][row] =
            (int64_t)(steps_hash(2, row) & mask) - (int64_t)(mask / 2);
    }
    write_table(QRES_LEVEL_QUICK, 1, &first);
    write_table(level, 1, &second);
    assert_in_range(second.page_sizes[0], 1, first.page_sizes[0]);
}

/* A reader would lack the memory for pages with steps. */
static void the_widest_row_groups_have_no_steps(void **state) {
    enum { WIDTH = 1024, HEIGHT = QRES_CELLS_MAX / WIDTH };
    static struct qres_column columns[WIDTH];
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = WIDTH,
                                               .rows = HEIGHT,
                                               .level = begin_table(state, 0),
                                               .format = QRES_FORMAT_PIPELINE,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};

    for (uint32_t extra = 0; extra < 2; extra++) {
        uint32_t rows = QRES_TRANSFORM_ROWS_MAX(WIDTH) + extra;
        void *memory;
        struct qres_encoder *encoder = begin_file(&config, &memory, &first);

        for (uint32_t i = 0; i < WIDTH; i++) {
            memset(qres_encoder_cells(encoder, i), 0, rows * sizeof(int64_t));
        }
        for (size_t row = 0; row < rows; row++) {
            qres_encoder_cells(encoder, 0)[row] =
                pipeline_cell(QRES_TRANSFORM_RUNS, QRES_TYPE_I8, 1, row);
        }
        assert_int_equal(qres_encoder_commit(encoder, rows), QRES_OK);
        drain(encoder, &first);
        end_file(encoder, memory, &first);
        list_pages(&first, WIDTH);
        assert_int_equal(first.methods[0] == QRES_METHOD_QUICK, extra);
    }
}

static void wide_tables_have_short_constants(void **state) {
    enum { WIDTH = 32, HEIGHT = 100 };
    static struct qres_column columns[WIDTH];
    const struct qres_encoder_config config = {.columns = columns,
                                               .column_count = WIDTH,
                                               .rows = HEIGHT,
                                               .level = begin_table(state, 0),
                                               .format = QRES_FORMAT_PIPELINE,
                                               .transforms =
                                                   QRES_TRANSFORMS_THOROUGH};
    struct qres_encoder *encoder;
    void *memory;

    for (uint32_t i = 0; i < WIDTH; i++) {
        columns[i].type = QRES_TYPE_I64;
    }
    encoder = begin_file(&config, &memory, &first);
    for (size_t i = 0; i < WIDTH * HEIGHT; i++) {
        qres_encoder_cells(encoder, i % WIDTH)[i / WIDTH] =
            i % WIDTH == 0 ? INT64_MAX : 7;
    }
    assert_int_equal(qres_encoder_commit(encoder, HEIGHT), QRES_OK);
    drain(encoder, &first);
    end_file(encoder, memory, &first);
    list_pages(&first, WIDTH);
    assert_int_equal(first.methods[0], QRES_METHOD_CONSTANT);
    assert_int_equal(first.page_sizes[1], 4);
}

#define AT_BOTH_LEVELS(rows, test)                                             \
    (rows_add(rows, #test ", standard", test, &levels[0]),                     \
     rows_add(rows, #test ", archive", test, &levels[1]))

int main(void) {
    static struct rows rows;

    AT_BOTH_LEVELS(&rows, tables_round_trip_on_any_threads);
    AT_BOTH_LEVELS(&rows, devices_cost_little_in_time_order);
    AT_BOTH_LEVELS(&rows, two_columns_name_a_device);
    AT_BOTH_LEVELS(&rows, three_columns_name_a_device);
    AT_BOTH_LEVELS(&rows, dropouts_cost_only_their_positions);
    AT_BOTH_LEVELS(&rows, cycles_of_flags_are_stored_once);
    AT_BOTH_LEVELS(&rows, unnamed_devices_take_turns);
    AT_BOTH_LEVELS(&rows, a_daily_cycle_drifts);
    AT_BOTH_LEVELS(&rows, a_long_cycle_is_stored_once);
    AT_BOTH_LEVELS(&rows, a_delayed_copy_costs_little);
    AT_BOTH_LEVELS(&rows, a_product_costs_little);
    AT_BOTH_LEVELS(&rows, relations_are_renewed);
    AT_BOTH_LEVELS(&rows, no_page_exceeds_a_quick_page);
    AT_BOTH_LEVELS(&rows, a_smaller_quick_page_wins);
    AT_BOTH_LEVELS(&rows, the_widest_row_groups_have_no_steps);
    AT_BOTH_LEVELS(&rows, wide_tables_have_short_constants);
    return rows_run("pipeline files", &rows);
}
