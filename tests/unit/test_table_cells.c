/*
 * test_table_cells.c: the fast printers and parsers, with and without vectors,
 * against qres_shape_write() and qres_shape_read().
 *
 * Tests of host/text. Spec: spec/table.md 3.
 */
#include <stdlib.h>
#include <string.h>

#include "column_slots.h"
#include "number_format.h"
#include "rows.h"
#include "text_shape_private.h"

#define SHAPES  1500
#define COLUMNS 2000
#define CELLS   80

struct kind {
    const char *name;
    uint8_t kind;
    uint8_t type;
};

static const struct kind kinds[] = {
    {"decimals", QRES_SHAPE_DECIMAL, QRES_TYPE_I64},
    {"epochs", QRES_SHAPE_EPOCH, QRES_TYPE_I64},
    {"times", QRES_SHAPE_TIME, QRES_TYPE_I64},
    {"shortest float64", QRES_SHAPE_SHORTEST64, QRES_TYPE_F64},
    {"float32 as float64", QRES_SHAPE_WIDENED, QRES_TYPE_F32},
    {"shortest float32", QRES_SHAPE_SHORTEST32, QRES_TYPE_F32},
    {"significant digits", QRES_SHAPE_SIGNIFICANT, QRES_TYPE_I64},
    {"significant float32", QRES_SHAPE_SIGNIFICANT, QRES_TYPE_F32},
    {"significant float64", QRES_SHAPE_SIGNIFICANT, QRES_TYPE_F64},
    {"scientific decimals", QRES_SHAPE_SCIENTIFIC, QRES_TYPE_I64},
    {"scientific float32", QRES_SHAPE_SCIENTIFIC, QRES_TYPE_F32},
    {"scientific float64", QRES_SHAPE_SCIENTIFIC, QRES_TYPE_F64},
};

static unsigned draw(uint64_t *state, unsigned bound) {
    return (unsigned)(random_u64(state) >> 33) % bound;
}

static void draw_affix(uint64_t *state, struct qres_affix *affix) {
    affix->size = (uint8_t)(draw(state, 4) == 0 ? draw(state, 16) : 0);
    memset(affix->text, '#', affix->size);
}

static void draw_times(uint64_t *state, struct qres_shape *shape) {
    static const uint64_t units[] = {1, 1, 60, 600, 3600, 86400, 1000, 7};
    static const char marks[] = "-/. T:";
    static const char *const formats[] = {
        "%m/%d/%y %I:%M:%S %p",     "%-m/%-d/%Y %-I:%M %~p",
        "%a %b %_d %H:%M:%S%_f %Y", "%A, %-d %^B %Y",
        "%Y%m%d%H%M%S%f",           "%Y-%j %-H%M:%S%-f",
        "%D days %H:%M:%S.%f",      "%-Eh %-Mm %Ss",
        "%d-%b-%y %H.%M.%S.%f",     "%H:%M (%I %p)"};

    shape->unit = units[draw(state, 8)];
    shape->phase = random_u64(state) % shape->unit;
    if (shape->kind == QRES_SHAPE_EPOCH) {
        shape->digits = (uint8_t)draw(state, 10);
        return;
    }
    if (draw(state, 3) == 0) {
        const char *format = formats[draw(state, 10)];

        memcpy(shape->written, format, strlen(format));
        return;
    }
    shape->layout = (struct qres_layout){
        .order = (uint8_t)draw(state, 4),
        .date_mark = (uint8_t)marks[draw(state, 7)],
        .join = (uint8_t)marks[draw(state, 7)],
        .time_mark = (uint8_t)marks[draw(state, 7)],
        .fields = (uint8_t)(draw(state, 4) == 0 ? 0 : 2 + draw(state, 2)),
        .lone_day = draw(state, 4) == 0,
        .lone_month = draw(state, 4) == 0,
        .lone_hour = draw(state, 4) == 0};
    if (shape->layout.fields != 3) {
        shape->scale = 0;
    }
}

/* Any that a file may have: what its bytes do not keep is drawn again. */
static void draw_shape(uint64_t *state, const struct kind *kind,
                       struct qres_shape *shape) {
    struct qres_buffer pack = {0};
    int result;

    do {
        memset(shape, 0, sizeof *shape);
        shape->kind = kind->kind;
        shape->type = kind->type;
        shape->scale = (uint8_t)draw(state, draw(state, 2) == 0 ? 19 : 5);
        shape->least = (uint8_t)draw(state, draw(state, 2) == 0 ? 19 : 5);
        shape->width = (uint8_t)(draw(state, 3) != 0 ? 1 : draw(state, 20));
        shape->digits = (uint8_t)(1 + draw(state, 19));
        shape->plus = draw(state, 4) == 0;
        shape->comma = draw(state, 4) == 0;
        draw_affix(state, &shape->prefix);
        draw_affix(state, &shape->suffix);
        shape->notation =
            (struct qres_notation){.low = (int16_t) - (int)draw(state, 20),
                                   .high = (int16_t)draw(state, 25),
                                   .exponent = (uint8_t)(1 + draw(state, 4)),
                                   .upper = draw(state, 2) == 0,
                                   .plus = draw(state, 2) == 0,
                                   .point = draw(state, 2) == 0,
                                   .keep = draw(state, 4) == 0};
        shape->nudged = draw(state, 8) == 0;
        if (draw(state, 3) == 0) {
            shape->dress = (struct qres_dress){
                .pad = (uint8_t)draw(state, 4),
                .width = (uint8_t)draw(state, draw(state, 4) == 0 ? 65 : 16),
                .mark = draw(state, 8) == 0 ? '\'' : 0,
                .quoted = draw(state, 8) == 0};
        }
        if (shape->kind == QRES_SHAPE_TIME || shape->kind == QRES_SHAPE_EPOCH) {
            draw_times(state, shape);
        }
        pack.size = 0;
        result = qres_shape_pack(shape, &pack);
        assert_int_equal(result, QRES_OK);
        result = qres_shape_unpack(shape, pack.data, pack.size);
    } while (result != QRES_OK);
    qres_buffer_free(&pack);
}

/* Round powers of ten and of two, zero, and all magnitudes between. */
static int64_t draw_integer(uint64_t *state) {
    int64_t value = (int64_t)(random_wide(state) >> 1);
    unsigned digits = draw(state, 19);

    if (draw(state, 3) == 0) {
        value = (int64_t)draw(state, 3) - 1;
        while (digits-- > 0) {
            value = value * 10;
        }
        value += (int64_t)draw(state, 3) - 1;
    }
    return draw(state, 2) == 0 ? -value : value;
}

static uint64_t draw_float(uint64_t *state) {
    static const double powers[] = {1, 10, 100, 1e4, 1e8, 1e15, 1e22};
    double value = (double)draw_integer(state);
    uint64_t bits;

    value = draw(state, 2) == 0 ? (double)(int)draw(state, 2000000) : value;
    value /= powers[draw(state, 7)];
    value = draw(state, 20) == 0 ? 0 : value;
    memcpy(&bits, &value, sizeof bits);
    if (value != 0 && draw(state, 8) == 0) { /* beside a power of two */
        bits = (bits >> 52 << 52) + draw(state, 80) - 40;
    }
    return draw(state, 4) == 0 ? bits ^ (uint64_t)1 << 63 : bits;
}

static uint64_t draw_cell(uint64_t *state, const struct qres_shape *shape,
                          uint64_t last) {
    uint64_t bits = draw_float(state);
    double wide;
    float narrow;
    uint32_t word;

    switch (shape->type) {
    case QRES_TYPE_F64:
        return bits;
    case QRES_TYPE_F32:
        memcpy(&wide, &bits, sizeof wide);
        narrow = wide < 1e30 && wide > -1e30 ? (float)wide : 0;
        memcpy(&word, &narrow, sizeof word);
        return word;
    default:
        break;
    }
    /* Times go on from the last one, and back, over days and seconds. */
    return shape->kind == QRES_SHAPE_DECIMAL || draw(state, 8) == 0
               ? (uint64_t)draw_integer(state)
               : last + draw(state, 5000) - 1000;
}

static void test_cells(void **context) {
    const struct kind *kind = *context;
    struct qres_cell_writer writer;
    uint64_t state = 23 + kind->kind;
    uint64_t written = 0;

    for (unsigned i = 0; i < SHAPES; i++) {
        struct qres_shape shape;
        uint64_t bits = random_u64(&state) >> 33;

        draw_shape(&state, kind, &shape);
        qres_cell_writer_open(&writer, &shape);
        for (unsigned j = 0; j < CELLS; j++) {
            uint8_t expected[QRES_SHAPE_CELL_MAX];
            uint8_t text[QRES_SHAPE_CELL_MAX];
            size_t size;

            bits = draw_cell(&state, &shape, bits);
            size = qres_shape_write(&shape, bits, 0, expected);
            assert_int_equal(qres_cell_writer_put(&writer, bits, text), size);
            assert_memory_equal(text, expected, size);
            written += size != 0;
        }
    }
    assert_true(written >= SHAPES * CELLS / 4);
}

/* ---- whole columns ------------------------------------------------------ */

struct column {
    struct qres_shape shape;
    unsigned seed;
    int64_t values[CELLS];
    struct qres_span spans[CELLS];
    uint8_t text[CELLS * (QRES_SHAPE_CELL_MAX + 2) + QRES_CELL_RUN_SLACK];
};

/* A kernel stops at the first long cell, so a column has one magnitude. */
static void draw_values(uint64_t *state, struct column *column) {
    const struct qres_shape *shape = &column->shape;
    int64_t bound = (int64_t)qres_number_power(1 + draw(state, 18));
    unsigned step = 1 + draw(state, draw(state, 2) == 0 ? 3 : 5000);
    uint64_t bits = random_wide(state);

    for (size_t i = 0; i < CELLS; i++) {
        int64_t *value = &column->values[i];

        bits = shape->kind >= QRES_SHAPE_TIME && i % 16 != 15
                   ? bits + draw(state, step + 1)
                   : draw_cell(state, shape, bits);
        *value = qres_int64(bits);
        if (shape->type == QRES_TYPE_I64) {
            *value %= bound;
        } else if (draw(state, 4) == 0) {
            *value ^= (int64_t)draw(state, 4);
        }
        if (draw(state, 40) == 0) {
            *value = qres_type_missing(shape->type);
        }
    }
}

static void compare_slots(const struct column *column, bool uses_vectors) {
    struct qres_cell_slot slots[CELLS + QRES_CELL_SLOT_SLACK];
    struct qres_cell_writer writer;

    qres_cell_writer_open(&writer, &column->shape);
    writer.uses_vectors &= uses_vectors;
    qres_cell_writer_fill(&writer, column->values, CELLS, slots);
    for (size_t i = 0; i < CELLS; i++) {
        uint8_t text[QRES_SHAPE_CELL_MAX];
        size_t size =
            column->values[i] == qres_type_missing(column->shape.type)
                ? 0
                : qres_shape_write(&column->shape, (uint64_t)column->values[i],
                                   0, text);

        size = size <= QRES_CELL_SLOT_TEXT_MAX ? size : 0;
        if (slots[i].size != size || memcmp(slots[i].text, text, size) != 0) {
            fail_msg("seed %u: %.*s is printed as %.*s", column->seed,
                     (int)size, (char *)text, slots[i].size,
                     (char *)slots[i].text);
        }
    }
}

/* Inserts, replaces or deletes a byte. */
static size_t mutate(uint64_t *state, uint8_t *text, size_t size) {
    static const char bytes[] = "00001234569..,--+eE /:\x80\xb0\xff";
    size_t at = draw(state, (unsigned)size + 1);
    size_t removed = at < size && draw(state, 3) != 0;
    size_t added = removed == 0 || draw(state, 3) != 0;

    memmove(text + at + added, text + at + removed, size - at - removed);
    memset(text + at, bytes[draw(state, sizeof bytes)], added);
    return size + added - removed;
}

/* No delimiter follows a cell: the next bytes must not matter. */
static void draw_texts(uint64_t *state, struct column *column) {
    uint32_t from = 0;

    for (size_t i = 0; i < CELLS; i++) {
        uint8_t *text = column->text + from;
        size_t size =
            column->values[i] == qres_type_missing(column->shape.type)
                ? 0
                : qres_shape_write(
                      &column->shape, (uint64_t)column->values[i],
                      column->shape.nudged ? (int)draw(state, 3) - 1 : 0, text);

        /* The neighbours of a long decimal may round to the same float. */
        if (size != 0 && is_ascii_digit(text[size - 1]) &&
            draw(state, 4) == 0) {
            size += size < QRES_SHAPE_CELL_MAX && draw(state, 2) == 0;
            text[size - 1] = (uint8_t)('0' + draw(state, 10));
        }
        for (unsigned j = 0; j < 2 && draw(state, 2) == 0; j++) {
            size = mutate(state, text, size);
        }
        column->spans[i] = (struct qres_span){from, (uint32_t)size};
        from += (uint32_t)size;
    }
}

static struct qres_cell text_of(const struct column *column, size_t row) {
    return (struct qres_cell){column->text + column->spans[row].from,
                              column->spans[row].size};
}

/* Levels quick and archive rely on this, and do not print such cells. */
static unsigned check_accepted_cells(struct column *column) {
    const struct qres_shape *shape = &column->shape;
    struct qres_cell_column texts = {column->text, column->spans, 1, CELLS};
    struct qres_cell_run run;
    int64_t scalar[CELLS];
    unsigned accepted = 0;
    bool has_gaps;

    qres_cell_run_open(&run, shape);
    has_gaps = qres_cell_run_read(&run, &texts, column->values);
    run.uses_vectors = false;
    assert_int_equal(qres_cell_run_read(&run, &texts, scalar), has_gaps);
    for (size_t i = 0; i < CELLS; i++) {
        struct qres_cell cell = text_of(column, i);
        bool is_accepted = scalar[i] != qres_type_missing(shape->type);
        uint8_t room[QRES_SHAPE_CELL_MAX];
        struct qres_cell printed = {
            room, qres_shape_write(shape, (uint64_t)scalar[i], 0, room)};
        uint64_t bits = 0;
        int nudge = 0;

        if (column->values[i] != scalar[i] ||
            (is_accepted &&
             (printed.size == 0 || !qres_cell_same(printed, cell) ||
              qres_shape_read(shape, cell, &bits, &nudge) != QRES_OK ||
              nudge != 0 || qres_int64(bits) != scalar[i]))) {
            fail_msg("seed %u: %.*s is parsed as %.*s", column->seed,
                     (int)cell.size, (const char *)cell.text, (int)printed.size,
                     (char *)room);
        }
        accepted += is_accepted;
    }
    assert_int_equal(has_gaps, accepted != CELLS);
    return accepted;
}

/* Neither the cache nor the shortcut for ULP offsets may change a result. */
static void check_shortcuts(const struct column *column) {
    struct qres_cell_column texts = {column->text, column->spans, 1, CELLS};
    struct qres_cell_run run;
    int64_t cached[CELLS];

    qres_cell_run_open(&run, &column->shape);
    qres_cell_run_add_cache(&run, 256);
    for (int pass = 0; pass < 2; pass++) {
        (void)qres_cell_run_read(&run, &texts, cached);
        assert_memory_equal(cached, column->values, sizeof cached);
    }
    for (size_t i = 0; i < CELLS && column->shape.nudged; i++) {
        struct qres_cell cell = text_of(column, i);
        uint64_t bits[2] = {0, 0};
        int nudges[2] = {0, 0};

        assert_int_equal(
            qres_cell_run_read_other(&run, cell, &bits[0], &nudges[0]),
            qres_shape_read(&column->shape, cell, &bits[1], &nudges[1]) ==
                QRES_OK);
        assert_int_equal(bits[0], bits[1]);
        assert_int_equal(nudges[0], nudges[1]);
    }
    free(run.cache);
}

/* Cells of one class differ only in their mantissas. */
static void check_classes(const struct column *column) {
    uint8_t mark = column->shape.comma ? ',' : '.';
    struct qres_number numbers[CELLS] = {{0}};
    uint64_t keys[CELLS];

    for (size_t i = 0; i < CELLS; i++) {
        struct qres_cell cell = text_of(column, i);

        (void)qres_number_scan(&numbers[i], cell.text, cell.size, mark);
        numbers[i].mantissa = numbers[i].mantissa != 0;
        keys[i] = cell_class_key(cell, mark);
        for (size_t j = 0; j < i && keys[i] != 0; j++) {
            if (keys[j] == keys[i]) {
                assert_memory_equal(&numbers[i], &numbers[j],
                                    offsetof(struct qres_number, plus) + 1);
                break;
            }
        }
    }
}

static void test_columns(void **context) {
    const struct kind *kind = *context;
    const unsigned seeds = COLUMNS / THINNED;
    static struct column column;
    unsigned accepted = 0;

    for (column.seed = 1; column.seed <= seeds; column.seed++) {
        uint64_t state = column.seed;

        draw_shape(&state, kind, &column.shape);
        draw_values(&state, &column);
        compare_slots(&column, true);
        compare_slots(&column, false);
        draw_texts(&state, &column);
        accepted += check_accepted_cells(&column);
        check_shortcuts(&column);
        compare_slots(&column, true);
        check_classes(&column);
    }
    assert_true(accepted >= seeds * CELLS / 20);
}

/* ---- blocks of rows ----------------------------------------------------- */

/* Adds decoration, nulls, ULP offsets and repeated values. */
static void vary_column(uint64_t *state, struct column *column,
                        uint8_t *offsets) {
    struct qres_shape *shape = &column->shape;
    unsigned distinct = draw(state, 4) == 0 ? 1 : 1 + draw(state, CELLS);

    if (shape->kind != QRES_SHAPE_TIME && draw(state, 2) == 0) {
        shape->dress.pad = (uint8_t)draw(state, 4);
        shape->dress.width = (uint8_t)draw(state, 36);
        shape->dress.mark = draw(state, 8) == 0 ? '_' : 0;
        shape->dress.quoted = draw(state, 8) == 0;
    }
    shape->absent = draw(state, 2) == 0;
    shape->nudged = shape->kind == QRES_SHAPE_WIDENED && draw(state, 2) == 0;
    shape->nudged |= shape->kind == QRES_SHAPE_DECIMAL && draw(state, 4) == 0;
    draw_affix(state, &shape->missing);
    for (size_t i = 0; i < CELLS; i++) {
        column->values[i] = column->values[i % distinct];
        offsets[i] = (uint8_t)(draw(state, 3) - 1);
    }
}

static void test_blocks(void **context) {
    struct qres_cell_slot slots[CELLS + QRES_CELL_SLOT_SLACK] = {{{0}, 0}};
    struct slot_cache cache = {0};
    static struct column drawn;
    unsigned printed = 0;

    for (unsigned seed = 1; seed <= COLUMNS / 4; seed++) {
        uint8_t offsets[CELLS];
        struct qres_table_column column = {.cells = drawn.values};
        struct qres_column_cells cells = {.column = &column,
                                          .ulp_offsets.data = offsets};
        uint64_t state = seed;
        uint32_t count = seed % 2 == 0 ? CELLS : 1 + draw(&state, CELLS);

        draw_shape(&state, *context, &drawn.shape);
        draw_values(&state, &drawn);
        vary_column(&state, &drawn, offsets);
        column.shape = drawn.shape;
        cells.missing = qres_type_missing(column.shape.type);
        qres_cell_writer_open(&cells.writer, &column.shape);
        column_slots_fill(&cells, &cache, 0, count, slots);
        for (uint32_t i = 0; i < count; i++) {
            uint8_t room[QRES_SHAPE_CELL_MAX];
            struct qres_cell cell;

            if (slots[i].size != 0 &&
                (qres_column_cells_take(&cells, i, room, &cell) != QRES_OK ||
                 cell.size != slots[i].size % COLUMN_SLOT_EMPTY ||
                 memcmp(cell.text, slots[i].text, cell.size) != 0)) {
                fail_msg("seed %u, row %u", seed, (unsigned)i);
            }
            printed += slots[i].size != 0;
        }
    }
    free(cache.entries);
    assert_true(printed > COLUMNS * CELLS / 32);
}

/* Makes most cells short enough for a piece. */
static void shorten_column(uint64_t *state, struct column *column) {
    struct qres_shape *shape = &column->shape;
    int64_t bound = (int64_t)qres_number_power(draw(state, 8));

    shape->scale %= 5;
    shape->least %= 5;
    shape->missing.size %= 9;
    for (size_t i = 0; i < CELLS; i++) {
        column->values[i] %= column->values[i] != INT64_MIN ? bound : 1;
    }
    column->values[draw(state, CELLS)] = draw(state, 2) ? INT64_MIN : 0;
}

static void test_pieces(void **context) {
    uint8_t texts[CELLS][PIECE_SIZE];
    uint8_t sizes[CELLS][PIECE_SIZE];
    struct cell_pieces pieces = {(uint8_t *)texts, (uint8_t *)sizes, ';'};
    static struct column drawn;
    unsigned filled = 0;

    (void)context;
    for (unsigned seed = 1; seed <= COLUMNS; seed++) {
        struct qres_table_column column = {.cells = drawn.values};
        struct qres_column_cells cells = {.column = &column,
                                          .missing = INT64_MIN};
        uint64_t state = seed;
        uint32_t count = seed % 4 != 0 ? CELLS : 1 + draw(&state, 8);
        uint8_t offsets[CELLS];

        draw_shape(&state, &kinds[0], &drawn.shape);
        draw_values(&state, &drawn);
        vary_column(&state, &drawn, offsets);
        shorten_column(&state, &drawn);
        column.shape = drawn.shape;
        qres_cell_writer_open(&cells.writer, &column.shape);
        if (!column_pieces_fill(&cells, 0, count, &pieces)) {
            continue;
        }
        for (uint32_t i = 0; i < count; i++) {
            uint8_t room[QRES_SHAPE_CELL_MAX];
            struct qres_cell cell;

            if (qres_column_cells_take(&cells, i, room, &cell) != QRES_OK ||
                cell.size + 1 != sizes[i][0] || texts[i][cell.size] != ';' ||
                memcmp(cell.text, texts[i], cell.size) != 0) {
                fail_msg("seed %u, row %u", seed, (unsigned)i);
            }
        }
        filled++;
    }
    assert_true(filled > COLUMNS / 200);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_cells, kinds);
    ROWS_TABLE(&rows, test_columns, kinds);
    ROWS_TABLE(&rows, test_blocks, kinds);
    ROWS_TEST(&rows, test_pieces);
    return rows_run("table_cells", &rows);
}
